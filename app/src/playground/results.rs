//! Shows the verdict of a search, the verdicts of all databases side by side, and the counterexample.

use std::sync::Arc;

use check_report::{Report, Verdict, Violation, is_serial};
use leptos::prelude::*;

use super::shown::Shown;
use super::snapshots::Snapshots;
use super::state::{DatabaseResult, Playground};
use super::{commands, labels, manual, notes, trace};
use crate::client::transport::Failure;
use crate::pictures::step_view::Headline;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::ui::widgets::Button;

const RESULT: &str = "Result";
const NOTHING_YET: &str =
    "Press Find a race to search the interleavings, or Step manually to choose the order yourself.";
const STALE: &str = "The script or the database has changed since this result.";
const HOLDS_WITH_ERROR: &str = "Holds, but a session can fail";

/// The id of the panel.
pub const PANEL: &str = "sql-result";

/// A verdict or a failure, in words.
pub struct Banner {
    /// `broken`, `holds`, `undecided`, `bad-script`, `error`, `manual` or `none`.
    pub kind: &'static str,
    pub title: &'static str,
    /// What the interleaving below has broken. The name follows the title.
    pub violation: Option<Violation>,
    pub sentences: Vec<String>,
    /// Why the interleaving below went wrong. It comes before the sentences.
    pub cause: Option<String>,
}

impl Banner {
    pub fn new(kind: &'static str, title: &'static str, sentences: Vec<String>) -> Self {
        Self { kind, title, violation: None, sentences, cause: None }
    }
}

pub fn panel(page: Playground) -> AnyView {
    let is_manual = Memo::new(move |_| page.manual.with(Option::is_some));
    let is_searching = Memo::new(move |_| page.search.with(Option::is_some));
    let status = piece(move || {
        let banner = match (page.failure(), page.manual.get(), page.outcome().map(|outcome| outcome.result)) {
            (Some(failure), _, _) => of_failure(&failure),
            (_, Some(played), _) => manual::banner(&played),
            (_, _, Some(Ok(report))) => of_report(&report),
            _ if is_searching.get() => Banner::new("none", labels::SEARCHING, Vec::new()),
            _ => Banner::new("none", RESULT, vec![NOTHING_YET.to_owned()]),
        };
        show_banner(banner)
    });
    let body = piece(move || {
        if is_manual.get() {
            return untrack(|| manual::panel(page));
        }
        let report = page.outcome().and_then(|outcome| outcome.result.ok());
        untrack(|| report.map(|report| details(page, report)).into_any())
    });
    let is_comparing = move || page.outcomes.with(Vec::len) > 1 && !is_manual.get();
    view! {
        <section class="panel sql-result" id=PANEL tabindex="-1" aria-label=RESULT>
            {piece_when(move || page.is_stale(), || notes::note("sql-stale", STALE))}
            {piece_when(is_comparing, move || comparison(page))}
            <div role="status">{status}</div>
            {body}
        </section>
    }
    .into_any()
}

pub fn show_banner(Banner { kind, title, violation, sentences, cause }: Banner) -> AnyView {
    let paragraph = |sentence: String| match kind {
        "error" => view! { <p>{notes::with_code(&sentence)}</p> }.into_any(),
        _ => view! { <p>{sentence}</p> }.into_any(),
    };
    let mut sentences: Vec<AnyView> = sentences.into_iter().map(paragraph).collect();
    if let Some(cause) = cause {
        let cause = view! { <p class="sql-cause" data-testid="sql-cause">{notes::with_code(&cause)}</p> };
        sentences.insert(0, cause.into_any());
    }
    view! { <Headline testid="sql-verdict" kind tone=tone(title) title violation content=sentences /> }
        .into_any()
}

/// A script that holds but can fail with an error is no plain success.
fn tone(title: &str) -> Option<&'static str> {
    (title == HOLDS_WITH_ERROR).then_some("warning")
}

pub fn of_failure(failure: &Failure) -> Banner {
    let (kind, title) = if failure.line.is_some() {
        ("bad-script", "Error in the script")
    } else {
        ("error", labels::NO_RESULT)
    };
    Banner::new(kind, title, vec![failure.detail.clone()])
}

pub fn of_report(shown: &Shown) -> Banner {
    let Some(report) = &shown.search else { return manual::banner(shown) };
    let Report { runs, server, broken_runs, verdict, .. } = report;
    let error = report.error_example.as_ref().map(|example| can_fail(&example.headline()));
    let (kind, title, summary) = match (verdict, &report.unfinished) {
        (Verdict::Broken, _) if shown.ends_in_crash() => {
            ("broken", "Broken by a crash", broken(*broken_runs, *runs, server))
        }
        // The search prefers a serial counterexample. One without choices ran without the scheduler.
        (Verdict::Broken, _) if !report.choices.is_empty() && is_serial(&report.counterexample) => {
            ("broken", "Broken in a serial order", broken(*broken_runs, *runs, server))
        }
        (Verdict::Broken, _) => ("broken", labels::BROKEN, broken(*broken_runs, *runs, server)),
        (Verdict::Holds, _) if error.is_some() => ("holds", HOLDS_WITH_ERROR, holds(*runs, server)),
        (Verdict::Holds, _) => ("holds", labels::HOLDS, holds(*runs, server)),
        (_, Some(unfinished)) => {
            ("undecided", labels::UNDECIDED, undecided(*runs, server, &unfinished.reason))
        }
        (_, None) => ("undecided", labels::UNDECIDED, in_doubt(*runs, server)),
    };
    let coverage = report.unfinished.as_ref().and_then(|unfinished| unfinished.coverage());
    let doubts = report.doubts.iter().map(|doubt| labels::doubt(doubt.line, &doubt.message));
    let verdict = error.into_iter().chain([summary]).chain(report.assuming());
    let sentences = verdict.chain(coverage).chain(doubts).collect();
    Banner {
        violation: shown.violation(),
        cause: shown.cause().map(|cause| cause.sentence.clone()),
        ..Banner::new(kind, title, sentences)
    }
}

/// One card for each database. The pressed one has its details below.
fn comparison(page: Playground) -> AnyView {
    let card = move |(index, DatabaseResult { database, result }): (usize, DatabaseResult)| {
        let (Banner { kind, title, .. }, detail) = match &result {
            Ok(report) => {
                let describe =
                    |report: &Report| format!("{}, {}", report.server, labels::interleavings(report.runs));
                (of_report(report), report.search.as_ref().map(describe).unwrap_or_default())
            }
            Err(_) if page.why_unavailable(&database).is_some() => {
                (Banner::new("none", "Not available", Vec::new()), String::new())
            }
            Err(failure) => (of_failure(failure), String::new()),
        };
        let select = press(move || {
            page.selected.set(index);
            page.cursor.set(None);
            page.manual_failure.set(None);
        });
        let name = labels::database(&database).to_owned();
        view! {
            <button
                type="button"
                class="sql-card"
                data-testid=format!("sql-outcome-{database}")
                data-verdict=kind
                data-tone=tone(title)
                aria-pressed=text(move || if page.selected.get() == index { "true" } else { "false" })
                on:click=select
            >
                <b>{name}</b>
                <span class="sql-card-kind">{title}</span>
                <span class="sql-card-text">{detail}</span>
            </button>
        }
        .into_any()
    };
    let cards = piece(move || page.outcomes.get().into_iter().enumerate().map(card).each());
    view! { <div class="sql-cards sql-comparison" role="group" aria-label="Result by database">{cards}</div> }
        .into_any()
}

fn details(page: Playground, report: Arc<Shown>) -> AnyView {
    let coverage = report.search.as_ref().map(coverage).into_any();
    let title = if report.interleaving.ending.is_some() {
        "Shortest counterexample found"
    } else {
        "An interleaving with this error"
    };
    let count = report.interleaving.steps.len();
    if count == 0 {
        return coverage;
    }
    let stepper = stepper(page, &report);
    let snapshots = Snapshots::follow(page, Arc::clone(&report));
    let steps = piece(move || {
        let cursor = page.cursor.get();
        let shown = cursor.unwrap_or(count).min(count);
        let lines = report.trace(shown);
        let lines = if cursor.is_some() { lines.marking_latest() } else { lines.folded() };
        let rows = if shown == count { report.rows() } else { snapshots.rows(shown) };
        trace::steps(page, lines, None, rows)
    });
    view! {
        <div class="sql-row sql-trace-head">
            <h3>{title}</h3>
            {trace::tools(page, move || page.outcome()?.result.ok())}
        </div>
        {stepper}
        {steps}
        {coverage}
    }
    .into_any()
}

fn stepper(page: Playground, report: &Arc<Shown>) -> AnyView {
    let count = report.interleaving.steps.len();
    let shown = move || page.cursor.get().unwrap_or(count);
    let go = move |step: usize| page.cursor.set(Some(step));
    let (has_previous, has_next) = (flag(move || shown() > 1), flag(move || shown() < count));
    let (taken, described) = (Arc::clone(report), Arc::clone(report));
    let take_over = move || {
        commands::play(
            page,
            taken.database.clone(),
            taken.interleaving.choices.iter().copied().take(shown()).collect(),
        );
        browser::move_keyboard_focus(PANEL);
    };
    let summary =
        text(move || page.cursor.get().map(|step| trace::summary(&described, step)).unwrap_or_default());
    let buttons = vec![
        Button::new("sql-first", "First").with_id().enabled(has_previous.clone()).on_press(move || go(1)),
        Button::new("sql-previous", "Previous")
            .with_id()
            .enabled(has_previous)
            .on_press(move || go(shown() - 1)),
        Button::new("sql-next", "Next").with_id().enabled(has_next.clone()).on_press(move || go(shown() + 1)),
        Button::new("sql-last", "Last").with_id().enabled(has_next).on_press(move || go(count)),
    ];
    let take_over = Button::new("sql-take-over", "Step manually from here")
        .with_id()
        .enabled(flag(move || !page.is_busy()))
        .on_press(take_over);
    view! {
        <div class="sql-row sql-stepper">
            {buttons}
            <p class="quiet" data-testid="sql-position">{text(move || position(shown(), count))}</p>
            {take_over}
            <p class="visually-hidden" role="status">{summary}</p>
        </div>
    }
    .into_any()
}

/// The errors that the search met, and the limits of its verdict.
fn coverage(report: &Report) -> AnyView {
    let list = |title: &'static str, lines: Vec<String>| {
        let items = lines.into_iter().map(|line| view! { <li>{line}</li> }).each();
        (!items.is_empty()).then(|| view! { <h3>{title}</h3><ul class="sql-notes">{items}</ul> }.into_any())
    };
    let errors = report.errors.iter();
    let errors =
        errors.map(|error| format!("{} \u{d7} {}: {}", error.count, error.code, error.message)).collect();
    let ignored = (!report.ignored_columns.is_empty()).then(|| ignored_text(&report.ignored_columns));
    let notes = ignored.into_iter().chain(report.notes.iter().cloned()).collect();
    let lists: Vec<AnyView> =
        list(labels::ERRORS, errors).into_iter().chain(list(labels::COVERAGE, notes)).collect();
    view! { <div class="sql-block" data-testid="sql-coverage">{lists}</div> }.into_any()
}

/// How often a search met a violation.
fn broken(broken_runs: u64, runs: u64, server: &str) -> String {
    format!("{broken_runs} of the {} that ran on {server} broke.", labels::interleavings(runs))
}

/// A complete search without a violation.
fn holds(runs: u64, server: &str) -> String {
    format!("No violation in {} on {server}. The search is complete.", labels::interleavings(runs))
}

/// An incomplete search without a violation.
fn undecided(runs: u64, server: &str, reason: &str) -> String {
    format!(
        "No violation in {} on {server}. The result is incomplete, because {reason}.",
        labels::interleavings(runs)
    )
}

/// A search without a violation whose runs cannot be trusted.
fn in_doubt(runs: u64, server: &str) -> String {
    format!(
        "No violation in {} on {server}, but that does not prove that the script holds.",
        labels::interleavings(runs)
    )
}

/// An uncaught error that only concurrency causes.
fn can_fail(headline: &str) -> String {
    format!("Session {}.", headline.trim_end_matches('.'))
}

/// The columns that the comparison with serial orders ignores.
fn ignored_text(columns: &[String]) -> String {
    format!("Left out, because sequences, clocks or random values fill them: {}.", columns.join(", "))
}

/// The position in a counterexample.
fn position(step: usize, steps: usize) -> String {
    format!("Step {step} of {steps}")
}
