//! Tests the text of shared stories. `end2end/tests/share.hydrated.spec.ts` has a browser and Mermaid read them.

use check_report::Step;

use super::*;
use crate::pictures::step_view::{Line, Trace};
use crate::pictures::timeline::{Action, Level};

fn moment(lane: usize, number: usize, action: Action) -> Moment {
    Moment::new(lane, action, Line { number: number.to_string(), ..Line::default() })
}

/// A message that is handled twice.
fn redelivery() -> Story {
    let mut moments = vec![
        moment(0, 1, Action::Message("publishes".into())),
        Moment { source: Some(0), ..moment(1, 2, Action::Other("charges".into())) },
        moment(1, 3, Action::Fault("crashes".into())),
        Moment { source: Some(0), is_repeat: true, ..moment(1, 4, Action::Other("charges\nagain".into())) },
    ];
    moments[3].line.is_cause = true;
    moments[3].line.set_text("update accounts set charged = charged + 49;".into());
    moments[3].line.results.push("1 row".into());
    let level = Level {
        changes: vec![(1, "49".into()), (3, "98".into())],
        anomaly: Some("charged twice".into()),
        ..Level::new("accounts".into(), "charged".into(), Some("0".into()))
    };
    Story {
        verdict: Verdict::Broken,
        headline: "Broken: Ann pays once".into(),
        values: Some("`charged` is 98, expected 49".into()),
        timeline: Timeline {
            level: Some(level),
            ..Timeline::new(vec!["shop".into(), "billing".into()], moments)
        },
        notes: Vec::new(),
        cause: vec!["The message came twice.".into()],
        fix: vec!["Skip a known id.".into()],
        wrong_rows: vec![WrongRows {
            table: "accounts".into(),
            columns: vec!["user_id".into(), "charged".into()],
            rows: vec![vec!["ann".into(), "98".into()]],
        }],
        engines: vec!["PostgreSQL 18".into(), "Kafka".into()],
        link: Some("http://localhost/runs/1".into()),
    }
}

fn headline_of(text: &str) -> String {
    let markdown = Story { headline: text.into(), ..Story::default() }.markdown();
    markdown.lines().next().unwrap().to_owned()
}

#[test]
fn markdown_has_the_whole_story() {
    let expected = "\
## Broken: Ann pays once

`charged` is 98, expected 49

```mermaid
sequenceDiagram
    participant A1 as shop
    participant A2 as billing
    participant V1 as accounts<br/>charged
    Note over V1: 0
    Note over A1: [1] publishes
    A1->>A2: [2] charges
    Note over V1: 49
    Note over A2: [3] \u{26a1} crashes
    rect rgba(230, 90, 20, 0.2)
        A1-->>A2: [4] charges again
        Note over V1: 98 (wrong: charged twice)
    end
```

**Cause:** The message came twice.

- Step 4, billing: `update accounts set charged = charged + 49` \u{2192} 1 row

**Fix:** Skip a known id.

**Rows:** accounts

| user_id | charged |
|---|---|
| ann | 98 |

Run with Interleave on PostgreSQL 18, Kafka. [Open the run](<http://localhost/runs/1>)
";
    assert_eq!(redelivery().markdown(), expected);
}

#[test]
fn markup_in_a_headline_is_escaped() {
    assert_eq!(headline_of("<b>*a*</b> [x](y) &amp; #"), r"## \<b\>\*a\*\</b\> \[x\](y) \&amp; \#");
    assert_eq!(headline_of("one\n\n# two\u{1b}\u{202e}"), "## one \\# two\u{fffd}\u{fffd}");
    assert_eq!(headline_of("_a_ order_id"), r"## \_a\_ order_id");
}

#[test]
fn only_paired_backticks_mark_code() {
    assert_eq!(headline_of("`a < b` and <c>"), r"## `a < b` and \<c\>");
    assert_eq!(headline_of("`a <b>"), r"## \`a \<b\>");
    assert_eq!(headline_of("``<b>``"), r"## \`\`\<b\>\`\`");
}

#[test]
fn paragraph_cannot_become_a_list() {
    let story = Story { notes: vec!["- a".into(), "12. b".into(), "---".into()], ..Story::default() };
    assert!(story.markdown().contains("\n\n\\- a\n\n12\\. b\n\n\\---\n"), "{}", story.markdown());
}

#[test]
fn value_stays_in_its_cell() {
    let mut story = redelivery();
    story.wrong_rows[0].rows[0][0] = "a|b\n`c`\\".into();
    assert!(story.markdown().contains("\n| a\\|b \\`c\\`\\\\ | 98 |\n"), "{}", story.markdown());
}

#[test]
fn statement_with_backticks_stays_code() {
    let mut story = redelivery();
    story.timeline.moments[3].line.set_text("select '``' as `a`".into());
    assert!(story.markdown().contains(": ``` select '``' as `a` ``` "), "{}", story.markdown());
}

#[test]
fn svg_has_markup_only_as_text() {
    let mut story = redelivery();
    story.timeline.lanes[0] = "<a>&\u{0}".into();
    story.headline = "</text>`<b>`".into();
    let svg = story.svg();
    assert!(svg.contains(">&lt;a&gt;&amp;\u{fffd}</text>"), "{svg}");
    assert!(svg.contains("<title>&lt;/text&gt;`&lt;b&gt;`</title>"), "{svg}");
    assert!(svg.contains(">&lt;b&gt;</tspan>"), "{svg}");
}

#[test]
fn table_of_two_sessions_becomes_a_timeline_with_what_was_read() {
    let step = |session: &str, sql: &str| Step {
        session: session.into(),
        sql: sql.into(),
        attempt: 1,
        finished: true,
        row_count: Some(1),
        ..Step::default()
    };
    let read = Step {
        columns: vec!["amount".into()],
        rows: vec![vec![Some("1".into())]],
        ..step("ann", "select amount from stock")
    };
    let steps = [read, step("bob", "delete from stock")];
    let timeline = timeline_of_table(&Trace::of(&["ann".into(), "bob".into()], &steps, None), &steps);
    let chips = Vec::from_iter(timeline.moments.into_iter().map(|moment| (moment.lane, moment.action)));
    assert_eq!(
        chips,
        [(0, Action::Other("reads stock\namount = 1".into())), (1, Action::Write("stock \u{2212}1".into()))]
    );
}
