//! `--html`: the results as one page without scripts. `--ui` shows the same views.

pub(super) mod ending;
pub(super) mod lanes;

use app::words::playground as words;
use engine::script::{Cause, Verdict};
use leptos::nonce::Nonce;
use leptos::prelude::*;
use service::Tested;

use super::outcome::Outcome;
use super::text;
use crate::cli::exit::Failure;
use crate::cli::sanitize;

/// The parts of the app's style sheet that these pages use, and their own rules. The fonts are the system's.
const STYLE: &str = concat!(
    include_str!("../../../../style/tokens.css"),
    include_str!("../../../../style/inks.css"),
    include_str!("../../../../style/reset.css"),
    include_str!("../../../../style/base.css"),
    include_str!("../../../../style/parts/button.css"),
    include_str!("../../../../style/pages/playground.css"),
    include_str!("../../../../style/pages/playground-results.css"),
    include_str!("html/style.css"),
);

pub(super) fn document(outcomes: &[Outcome]) -> String {
    let is_one = outcomes.len() == 1;
    let section = |(index, outcome): (usize, &Outcome)| {
        let name = (!is_one).then(|| view! { <h2 class="test-file">{outcome.file.clone()}</h2> });
        let details = outcome.result.as_ref().ok().map(details);
        view! {
            <section class="panel sql-result" id=format!("file-{index}")>{name}{verdict(&outcome.result)}{details}</section>
        }
        .into_any()
    };
    let link = |(index, outcome): (usize, &Outcome)| {
        view! {
            <li data-verdict=outcome.word()>
                <b>{outcome.word()}</b>" "<a href=format!("#file-{index}")>{outcome.file.clone()}</a>
            </li>
        }
    };
    let links = (!is_one).then(|| {
        let links = outcomes.iter().enumerate().map(link).collect_view();
        view! { <ul class="panel sql-invariants">{links}</ul> }
    });
    let title = match outcomes {
        [only] => only.file.clone(),
        _ => text::totals(outcomes),
    };
    let sections = outcomes.iter().enumerate().map(section).collect_view();
    page(&title, None, view! { {links}{sections} }.into_any())
}

/// A whole document. A page that is served needs the nonce of its content security policy.
pub(super) fn page(title: &str, nonce: Option<&Nonce>, body: AnyView) -> String {
    let (tab_title, title) = (app::words::titled(title), title.to_owned());
    let page = view! {
        <!DOCTYPE html>
        <html lang="en">
            <head>
                <meta charset="utf-8" />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <title>{tab_title}</title>
                <link rel="icon" href="data:," />
                <style nonce=nonce.map(ToString::to_string) inner_html=STYLE></style>
            </head>
            <body>
                <main class="playground test">
                    <div class="sql-head"><h1>{title}</h1><p>"interleave test"</p></div>
                    {body}
                </main>
            </body>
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
    view! { <div class="sql-verdict" data-testid="test-verdict" data-verdict=kind><h2>{title}</h2>{content}</div> }
        .into_any()
}

/// The lines after the first are a program's output.
pub(super) fn paragraph(text: &str) -> AnyView {
    let text = text::without_colours(text);
    let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
    let rest = (!rest.trim().is_empty()).then(|| view! { <pre>{rest.to_owned()}</pre> });
    view! { <p>{with_code(first)}</p>{rest} }.into_any()
}

/// Shows what stands between backticks as code.
pub(super) fn with_code(text: &str) -> AnyView {
    if text.matches('`').count() % 2 == 1 {
        return text.to_owned().into_any();
    }
    let pieces = text.split('`').enumerate().filter(|(_, piece)| !piece.is_empty());
    let pieces = pieces.map(|(index, piece)| match index % 2 {
        0 => piece.to_owned().into_any(),
        _ => view! { <code>{piece.to_owned()}</code> }.into_any(),
    });
    pieces.collect_view().into_any()
}

pub(super) fn cause(cause: &Cause) -> AnyView {
    view! { <p class="sql-cause">{with_code(&cause.sentence)}</p> }.into_any()
}

pub(super) fn failure(failure: &Failure) -> AnyView {
    banner("error", words::NO_RESULT, vec![paragraph(&failure.sentence)])
}

pub(super) fn verdict(result: &Result<Tested, Failure>) -> AnyView {
    let tested = match result {
        Ok(tested) => tested,
        Err(error) => return failure(error),
    };
    let (verdict, headline) = (tested.report().verdict, text::headline(tested));
    let (title, first) = match verdict {
        Verdict::Broken => ("Broken", words::violated(&tested.report().broken_invariants)),
        Verdict::Holds => (words::HOLDS, format!("There was {headline}")),
        Verdict::Undecided => (words::UNDECIDED, format!("There was {headline}")),
    };
    let why = tested.checked.explanation.iter().flat_map(|explanation| &explanation.cause).map(cause);
    let more = text::coverage(tested).into_iter().chain(text::doubts(tested)).map(|text| paragraph(&text));
    banner(text::word(verdict), title, std::iter::once(paragraph(&first)).chain(why).chain(more).collect())
}

/// The counterexample, and the limits of the verdict.
pub(super) fn details(tested: &Tested) -> AnyView {
    let (report, explanation) = (tested.report(), tested.checked.explanation.as_ref());
    let steps = (!report.counterexample.is_empty()).then(|| {
        let (sessions, steps, kinds) = (&report.sessions, &report.counterexample, &tested.details.step_kinds);
        let lanes = lanes::Lanes { sessions, steps, kinds, explanation, marks_last: false };
        view! { <h3>"Counterexample"</h3>{lanes.view()} }
    });
    let ending = report.ending.as_ref().map(|ending| ending::view(ending, explanation));
    let errors =
        report.errors.iter().map(|error| format!("{} × {}: {}", error.count, error.code, error.message));
    view! {
        {steps}
        {ending}
        {ending::output(&tested.details.output)}
        {notes(words::ERRORS, errors.collect())}
        {notes(words::COVERAGE, text::notes(tested))}
    }
    .into_any()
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

    use engine::script::{Ending, InvariantResult, Step, Table};

    use super::*;

    const HOSTILE: &str = "</title><script>\"`<img src=x>`\u{1b}\u{202e}\n</pre><script>";

    fn assert_is_text(html: &str) {
        assert!(html.contains("&lt;script&gt;"), "{html}");
        assert!(
            !html.contains("<script") && !html.contains("<img") && !html.contains(['\u{1b}', '\u{202e}']),
            "{html}"
        );
    }

    #[test]
    fn file_names_and_errors_stay_text() {
        let outcome = || Outcome {
            file: HOSTILE.into(),
            result: Err(Failure::usage(HOSTILE)),
            duration: Duration::ZERO,
        };
        assert_is_text(&document(&[outcome()]));
        assert_is_text(&document(&[outcome(), outcome()]));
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
            explanation: None,
            marks_last: true,
        };
        assert_is_text(&render(lanes.view()));
        let ending = Ending {
            invariants: vec![InvariantResult { name: text(), returned: text() }],
            tables: vec![Table { name: text(), columns, rows, truncated: false }],
            serial: None,
        };
        assert_is_text(&render(ending::view(&ending, None)));
    }
}
