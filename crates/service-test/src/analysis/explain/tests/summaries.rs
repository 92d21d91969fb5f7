//! The short report shows what matters, stays short, and leaks no secret.

use proptest::prelude::*;

use super::*;
use crate::analysis::explain::lines::{LANES_MAX, LINES_MAX};
use crate::analysis::explain::sql::Sql;
use crate::analysis::explain::{changed_cells, summarize, transcript};
use crate::report::{STATUS_INVARIANT, StepKind, Summary};

fn summary_of(run: &Run) -> Summary {
    summarize(&run.evidence(), run.causes().first().map(|candidate| &candidate.cause), &|_| ())
}

#[test]
fn orm_transcript_is_folded_around_its_cause() {
    let summary = summary_of(&orm_checkout());
    assert_eq!(summary.headline, "`allocated` is 1, expected 2");
    assert_eq!(
        (summary.anomaly.as_deref(), summary.recipe.as_deref()),
        (Some("lost update"), Some("row-locks"))
    );
    let marked: Vec<_> = summary.lines.iter().filter(|line| line.is_marked).collect();
    let select = "SELECT … FROM stock Stock WHERE id = 1";
    let update = "UPDATE stock SET …, allocated = 1 WHERE id = 1; commit";
    assert_eq!(
        marked.iter().map(|line| (ActorId::new(line.lane), line.text.as_str())).collect::<Vec<_>>(),
        [(ANN, select), (BOB, select), (ANN, update), (BOB, update)]
    );
    assert_eq!(marked[1].outcome.as_deref(), Some("allocated = 0"));
    assert_eq!(marked[1].origin.as_deref(), Some("shop/stock.ts:41"));
    assert_eq!(summary.lines.iter().filter(|line| line.text == "… 41 statements").count(), 2, "{summary:#?}");
    assert_eq!(
        summary.rows.iter().map(ToString::to_string).collect::<Vec<_>>(),
        ["stock, id 1: allocated 0 → 1 (a serial order gives 2)"]
    );
}

#[test]
fn headline_has_the_wrong_cell_or_the_failed_request() {
    let mut run = orm_checkout();
    run.values.clear();
    assert_eq!(summary_of(&run).headline, "\"all is well\" is false");
    run.differences.remove(0);
    run.serial_differences.remove(0);
    assert!(summary_of(&run).headline.ends_with("stock, id 1: allocated is 1; a serial order gives 2"));
    run.respond(BOB, 500);
    run.ending.invariants[0].name = STATUS_INVARIANT.into();
    assert_eq!(summary_of(&run).headline, "bob's `POST /checkout` was answered with 500");
}

#[test]
fn long_lists_are_folded_and_conditions_kept() {
    let list = "first_column, second_column, third_column";
    for (sql, folded) in [
        ("select a, b from t where id = 1".to_owned(), "select a, b from t where id = 1"),
        (
            format!("BEGIN; select {list} from t where id = 'a''b' for update"),
            "BEGIN; select … from t where id = 'a''b' for update",
        ),
        (
            format!("insert into t ({list}) values ({list}), ({list}) returning id"),
            "insert into t (…) values (…) returning id",
        ),
        (
            format!("select t.a from t left join u on f({list}) join v on true where t.id in ({list})"),
            "select t.a from t left join … where t.id in (…)",
        ),
        (
            format!(
                "insert into t values ({list}) on conflict (id) do update set n = excluded.n where t.n < excluded.n"
            ),
            "insert into t values (…) on conflict (id) do update set n = excluded.n where t.n < excluded.n",
        ),
        (
            format!("insert into t select {list} on conflict do nothing"),
            "insert into t select … on conflict do nothing",
        ),
        (
            "select pg_try_advisory_xact_lock(hashtext('the-name-of-a-lock'))".into(),
            "select pg_try_advisory_xact_lock(hashtext('the-name-of-a-lock'))",
        ),
        (format!("select {list} from t where note = 'cut in the mid"), "select … from t where note = …"),
    ] {
        assert_eq!(Sql::new(&sql).folded(&[]), folded);
    }
}

#[test]
fn origins_of_rails_and_sqlcommenter_are_read() {
    for (comment, origin) in [
        (
            "application:Shop,source_location:app/models/order.rb:12:in `total'",
            Some("app/models/order.rb:12"),
        ),
        ("file='views.py',line='7'", Some("views.py:7")),
        ("controller='orders'", None),
    ] {
        assert_eq!(Sql::new(&format!("select 1 /*{comment}*/")).origin().as_deref(), origin);
    }
}

#[test]
fn secrets_are_masked_before_they_are_cut() {
    let secret = format!("hunter2{}", "x".repeat(300));
    let account = table("account", &["id", "status"]);
    let mut run = Run::of_clients(&format!("`status` is {secret}"));
    let (old, new) = (format!("1 {secret}"), format!("1 {secret}y"));
    let read =
        run.read(BOB, &format!("select * from account where status = '{secret}'"), "id status", &[&old]);
    let write =
        run.save(ANN, &format!("update account set status = '{secret}y'"), change(&account, &old, &new));
    run.call(BOB, &format!("/{secret}"));
    run.missed = vec![MissedWrite { read, write }];
    run.differences = vec![difference(&account, &[&old], &[&new])];
    let mask = |text: &mut String| *text = text.replace(&secret, "***");
    let cause = run.causes().remove(0).cause;
    let shown = format!(
        "{cause:?} {:?} {:?}",
        summarize(&run.evidence(), Some(&cause), &mask),
        changed_cells(&run.steps, &mask)
    );
    assert!(shown.contains("***") && !shown.contains("hunter2"), "{shown}");
}

#[test]
#[ignore = "slow: ./dev test full rust"]
fn thousands_of_steps_give_a_short_summary() {
    let columns: Vec<String> = (0..200).map(|index| format!("column_{index}")).collect();
    let wide = table("wide", &columns.iter().map(String::as_str).collect::<Vec<_>>());
    let mut run = Run::new(&[ActorKind::Client; 12], "`wide` is 1, expected 2");
    let (old, new) = (["0"; 200].join(" "), format!("0 {}", ["1"; 199].join(" ")));
    for step in 0..1_000 {
        let read = run.read(ActorId::new(step % 12), "select * from wide", "column_1", &["0"]);
        run.save(ActorId::new((step + 1) % 12), "update wide set column_1 = 1", change(&wide, &old, &new));
        if step % 50 == 0 {
            run.missed.push(MissedWrite { read, write: read + 1 });
        }
    }
    run.differences = vec![difference(&wide, &[old.as_str(); 50], &[new.as_str(); 50])];
    let summary = summary_of(&run);
    assert!(summary.lines.len() <= LINES_MAX && summary.lanes.len() == LANES_MAX, "{summary:#?}");
    assert!(summary.lines.iter().any(|line| line.is_marked), "{summary:#?}");
    assert!(summary.rows.len() + summary.notes.len() <= 7 && summary.rows[0].to_string().len() < 200);
    assert!(summary.notes.iter().any(|note| note.contains("8 other actors")), "{summary:#?}");
}

#[test]
fn transcript_keeps_one_entry_for_each_step() {
    let mut run = Run::of_clients("");
    let read = run.read(BOB, "select 1", "n", &["1"]);
    run.wait(read, ANN, read);
    run.push(ANN, StepBody::Notification { channel: "jobs".into(), payload: String::new() });
    run.call(ANN, "/mail");
    run.fault(ANN, Fault::LostResponse(Reply::Answered { status: 201, body: "{}".into() }));
    let (steps, kinds) = transcript(&run.actors, &run.steps);
    assert_eq!(
        steps[1..].iter().map(|step| step.sql.as_str()).collect::<Vec<_>>(),
        [
            "POST /checkout",
            "select 1",
            "is notified on jobs",
            "calls POST /mail",
            "the response is lost: 201 {}"
        ]
    );
    assert_eq!(
        kinds[read.get()..],
        [StepKind::Statement, StepKind::Statement, StepKind::Call, StepKind::Fault]
    );
    assert_eq!(steps[read.get()].waits_for, Some(vec!["ann".to_owned()]));
}

proptest! {
    #[test]
    fn any_tokens_can_be_folded(words in prop::collection::vec(prop::sample::select(vec![
        "select", "from", "set", "values", "in", "join", "where", "(", ")", ",", ".", "=", ";", "'", "/*", "é",
        "a_name_of_more_than_thirty_characters",
    ]), 0..30)) {
        let text = words.join(" ");
        let sql = Sql::new(&text);
        prop_assert!(sql.folded(&["é"]).chars().count() <= text.chars().count() + 1);
        prop_assert!(!sql.replaces("absent"));
    }
}
