//! `--html`: the results as one page, whose only script is that of Share. `--ui` shows the same views.

pub(super) mod lanes;
#[cfg(test)]
#[path = "../../../../crates/service-test-cli/src/report/samples.rs"]
mod samples;
pub(super) mod summary;
pub(super) mod timeline;

use app::pictures::share;
use app::pictures::step_view::{Headline, Rows, StepView, Trace, with_code};
use app::pictures::timeline::{Timeline, TimelineView};
use app::playground::labels as words;
use leptos::nonce::Nonce;
use leptos::prelude::*;
use service_test::{Output, Tested};
use service_test_cli::{FileResult, report};
use sql_check::{Cause, Verdict, Violation};
use text::{counted, sanitize};

use super::story;

/// The parts of the app's style sheet that these pages use, and their own rules. The fonts are the system's.
const STYLE: &str = concat!(
    include_str!("../../../../style/tokens.css"),
    include_str!("../../../../style/inks.css"),
    include_str!("../../../../style/reset.css"),
    include_str!("../../../../style/base.css"),
    include_str!("../../../../style/parts/button.css"),
    include_str!("../../../../style/parts/share.css"),
    include_str!("../../../../style/parts/step-view.css"),
    include_str!("../../../../style/parts/timeline.css"),
    include_str!("../../../../style/pages/recipes.css"),
    include_str!("../../../../style/pages/playground.css"),
    include_str!("../../../../style/pages/playground-results.css"),
    include_str!("html/style.css"),
);

pub(super) fn document(files: &[FileResult]) -> String {
    let is_one = files.len() == 1;
    let section = |(index, file): (usize, &FileResult)| {
        let name = (!is_one).then(|| view! { <h2 class="test-file">{file.file.clone()}</h2> });
        let banner = match &file.result {
            Ok(tested) => verdict(tested, None),
            Err(untested) => failure(&untested.sentence),
        };
        let head = counterexample_of(file).map(counterexample_head);
        let picture = file.result.as_ref().ok().and_then(timeline_of).map(picture);
        let details = file.result.as_ref().ok().map(details);
        let repetition =
            file.result.as_ref().ok().and_then(|tested| report::repetition(tested, &file.style()));
        let repetition = repetition.map(|line| view! { <pre data-testid="test-replay">{line}</pre> });
        view! {
            <section class="panel sql-result" id=format!("file-{index}")>
                {name}{banner}{head}{picture}{details}{repetition}
            </section>
        }
        .into_any()
    };
    let link = |(index, file): (usize, &FileResult)| {
        view! {
            <li data-verdict=file.word()>
                <b>{file.word()}</b>" "<a href=format!("#file-{index}")>{file.file.clone()}</a>
            </li>
        }
    };
    let links = (!is_one).then(|| {
        let links = files.iter().enumerate().map(link).collect_view();
        view! { <ul class="panel sql-invariants">{links}</ul> }
    });
    let title = match files {
        [only] => only.file.clone(),
        _ => report::totals(files),
    };
    let sections = files.iter().enumerate().map(section).collect_view();
    let has_share = files.iter().any(|file| counterexample_of(file).is_some());
    let script = has_share.then(|| share::standalone_script(None));
    page(&title, view! { {links}{sections}{script} }.into_any())
}

/// The file's report, if it has a counterexample.
fn counterexample_of(file: &FileResult) -> Option<&Tested> {
    file.result.as_ref().ok().filter(|tested| !tested.report.counterexample.is_empty())
}

fn counterexample_head(tested: &Tested) -> AnyView {
    let share = share::prepared(&story::of_search(tested));
    view! { <div class="sql-row sql-trace-head"><h3>"The counterexample"</h3>{share}</div> }.into_any()
}

fn page(title: &str, content: AnyView) -> String {
    let body = view! {
        <main class="playground test">
            <div class="sql-head"><h1>{title.to_owned()}</h1><p>"interleave test"</p></div>
            {content}
        </main>
    };
    document_of(title, None, "", body.into_any())
}

/// A whole document, with `style` added to that of a report. A page that is served needs the nonce of its content security
/// policy.
pub(super) fn document_of(title: &str, nonce: Option<&Nonce>, style: &str, body: AnyView) -> String {
    let page = view! {
        <!DOCTYPE html>
        <html lang="en">
            <head>
                <meta charset="utf-8" />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <title>{app::ui::labels::titled(title)}</title>
                <link rel="icon" href="data:," />
                <style nonce=nonce.map(ToString::to_string) inner_html=[STYLE, style].concat()></style>
            </head>
            <body>{body}</body>
        </html>
    };
    render(page.into_any())
}

/// These views are not hydrated, and in `<title>` leptos' markers would show. Users' text is escaped, so it has none.
pub(super) fn render(view: AnyView) -> String {
    sanitize(&view.to_html().replace("<!>", ""))
}

/// `kind` selects the colour.
pub(super) fn banner(kind: &'static str, title: &'static str, content: Vec<AnyView>) -> AnyView {
    view! { <Headline testid="test-verdict" kind title content /> }.into_any()
}

/// The banner of a run that has broken an invariant.
pub(super) fn broken_banner(violation: Option<Violation>, content: Vec<AnyView>) -> AnyView {
    view! { <Headline testid="test-verdict" kind="broken" title=words::BROKEN violation content /> }
        .into_any()
}

pub(super) fn steps(trace: Trace, testid: &'static str, rows: Option<Rows>) -> AnyView {
    view! { <StepView trace label=words::STEPS testid rows /> }.into_any()
}

pub(super) fn picture(timeline: Timeline) -> AnyView {
    view! { <TimelineView timeline /> }.into_any()
}

/// The timeline of the counterexample, if it needs one.
pub(super) fn timeline_of(tested: &Tested) -> Option<Timeline> {
    timeline::of(&Some(lanes_of(tested)).filter(timeline::is_needed)?, tested.details.summary.as_ref(), true)
}

pub(super) fn lanes_of(tested: &Tested) -> lanes::Lanes<'_> {
    lanes::Lanes {
        sessions: &tested.report.sessions,
        steps: &tested.report.counterexample,
        kinds: &tested.details.step_kinds,
        roles: &tested.details.step_roles,
        changes: &tested.details.changes,
        explanation: tested.report.explanation.as_ref(),
    }
}

/// What the service's processes printed.
pub(super) fn output(all: &[Output]) -> AnyView {
    let printed = all.iter().filter(|output| !output.text.trim().is_empty()).map(|output| {
        let title = format!("Output of the service ({})", output.process);
        let text = report::without_colours(&output.text);
        view! { <details data-testid="test-output"><summary>{title}</summary><pre>{text}</pre></details> }
    });
    printed.collect_view().into_any()
}

/// The lines after the first are a program's output.
pub(super) fn paragraph(text: &str) -> AnyView {
    let text = report::without_colours(text);
    let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
    let rest = (!rest.trim().is_empty()).then(|| view! { <pre>{rest.to_owned()}</pre> });
    view! { <p>{with_code(first)}</p>{rest} }.into_any()
}

pub(super) fn cause(cause: &Cause) -> AnyView {
    view! { <p class="sql-cause">{with_code(&cause.sentence)}</p> }.into_any()
}

pub(super) fn failure(sentence: &str) -> AnyView {
    banner("error", words::NO_RESULT, vec![paragraph(sentence)])
}

/// With a `reservation`, a search that holds is not shown as a success.
pub(super) fn verdict(tested: &Tested, reservation: Option<&str>) -> AnyView {
    let verdict = tested.report.verdict;
    let violation = report::violation(tested);
    let mut content = Vec::new();
    if violation.is_none() {
        content.push(paragraph(&no_violation(tested)));
    }
    content.extend(tested.details.summary.as_ref().map(summary::answer));
    content.extend(reservations(tested).iter().map(|text| paragraph(text)));
    let (title, tone) = match reservation {
        Some(reservation) if verdict == Verdict::Holds => {
            (format!("{}: {reservation}", words::HOLDS), Some("warning"))
        }
        _ => (title(tested).to_owned(), None),
    };
    let kind = report::word(verdict);
    view! { <Headline testid="test-verdict" kind tone title violation content /> }.into_any()
}

/// The verdict, as it stands before the name of a broken invariant.
pub(super) fn title(tested: &Tested) -> &'static str {
    match tested.report.verdict {
        Verdict::Broken => words::BROKEN,
        Verdict::Holds => words::HOLDS,
        Verdict::Undecided if tested.is_confirmed => words::UNDECIDED,
        Verdict::Undecided => "Undecided, possibly broken",
    }
}

/// What a search without a violation has shown.
pub(super) fn no_violation(tested: &Tested) -> String {
    format!("There was {}", report::headline(tested))
}

/// How far the search came, the reasons not to trust it, and its further findings.
pub(super) fn reservations(tested: &Tested) -> Vec<String> {
    [report::coverage(tested), report::doubts(tested), report::remarks(tested)].concat()
}

/// The counterexample, and the limits of the verdict. Beside a summary, the rest is folded.
pub(super) fn details(tested: &Tested) -> AnyView {
    let (report, lanes) = (&tested.report, lanes_of(tested));
    let ending = report.ending.as_ref().map(|ending| lanes.ending(ending));
    let output = output(&tested.details.output);
    let errors =
        report.errors.iter().map(|error| format!("{} × {}: {}", error.count, error.code, error.message));
    let limits =
        view! { {notes(words::ERRORS, errors.collect())}{notes(words::COVERAGE, report::notes(tested))} };
    let Some(summary) = &tested.details.summary else {
        let has_steps = !report.counterexample.is_empty();
        let steps = (has_steps || ending.is_some()).then(|| steps(lanes.trace(), "test-lanes", ending));
        return view! { {steps}{output}{limits} }.into_any();
    };
    view! {
        {summary::steps(summary, &tested.details.changes)}
        {all_steps(&lanes, ending)}
        {output}
        {folded("The search".into(), limits.into_any())}
    }
    .into_any()
}

/// Every step and the ending, folded.
pub(super) fn all_steps(lanes: &lanes::Lanes<'_>, ending: Option<Rows>) -> AnyView {
    let title = format!("All {}, and the final rows", counted(lanes.steps.len(), "step"));
    folded(title, steps(lanes.trace(), "test-all-steps", ending))
}

fn folded(title: String, content: AnyView) -> AnyView {
    view! { <details><summary>{title}</summary>{content}</details> }.into_any()
}

fn notes(title: &'static str, lines: Vec<String>) -> Option<AnyView> {
    let items: Vec<_> = lines.iter().map(|line| view! { <li>{with_code(line)}</li> }.into_any()).collect();
    (!items.is_empty()).then(|| {
        view! { <div class="sql-block"><h3>{title}</h3><ul class="sql-notes">{items}</ul></div> }.into_any()
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use service_test_cli::Untested;
    use sql_check::{Ending, InvariantResult, Step, Table};

    use super::*;

    const HOSTILE: &str = "</title><script>\"`<img src=x>`\u{1b}\u{202e}\n</pre><script>";

    fn assert_is_text(html: &str) {
        let html = html.replace(&render(share::standalone_script(None)), "");
        assert!(html.contains("&lt;script&gt;"), "{html}");
        assert!(
            !html.contains("<script") && !html.contains("<img") && !html.contains(['\u{1b}', '\u{202e}']),
            "{html}"
        );
    }

    #[test]
    fn file_names_and_errors_stay_text() {
        let file = || FileResult {
            file: HOSTILE.into(),
            result: Err(Untested { sentence: HOSTILE.into(), was_interrupted: false }),
            duration: Duration::ZERO,
            saved_to: None,
        };
        assert_is_text(&document(&[file()]));
        assert_is_text(&document(&[file(), file()]));
    }

    #[test]
    fn summary_comes_first_and_the_rest_is_folded() {
        let html = document(&[samples::file_result(samples::lost_update())]);
        let (open, folded) = html.split_once("<details><summary>All").unwrap();
        assert!(open.contains("data-recipe=\"row-locks\"") && open.contains("row-locks/queries.sql"));
        assert!(open.contains("/dashboard?scene=lost-update\""), "{open}");
        for text in ["lost update", "read before", "test-lanes", "<del>0</del> → <ins>1</ins>", "stock.ts:41"]
        {
            assert!(open.contains(text), "{text}: {open}");
        }
        assert!(folded.contains("test-all-steps") && folded.contains("test-ending"), "{folded}");
        assert!(!open.contains("from product") && folded.contains("from product"));
    }

    #[test]
    fn summaries_stay_text() {
        assert_is_text(&document(&[samples::file_result(samples::largest(HOSTILE))]));
    }

    #[test]
    fn steps_and_rows_stay_text() {
        let text = || HOSTILE.to_owned();
        let (columns, rows) = (vec![text()], vec![vec![Some(text())]]);
        let step = Step {
            session: text(),
            sql: text(),
            columns: columns.clone(),
            rows: rows.clone(),
            ..Step::default()
        };
        let lanes = lanes::Lanes {
            sessions: &[text()],
            steps: &[step],
            kinds: &[],
            roles: &[],
            changes: &[],
            explanation: None,
        };
        assert_is_text(&render(steps(lanes.trace(), "test-lanes", None)));
        let roles = [service_test::StepRole::Receive(vec![1])];
        assert_is_text(&render(picture(
            timeline::of(&lanes::Lanes { roles: &roles, ..lanes }, None, true).unwrap(),
        )));
        let ending = Ending {
            invariants: vec![InvariantResult { name: text(), returned: text() }],
            tables: vec![Table { name: text(), columns, rows, truncated: false }],
            serial: None,
        };
        assert_is_text(&render(steps(Trace::default(), "test-lanes", Some(lanes.ending(&ending)))));
    }
}
