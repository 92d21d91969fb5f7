//! Draws a vote's run as a timeline: up to the step that decides its outcome, and afterwards the rest.

use std::time::Duration;

use app::labs::recording::{Recording, deciding_seq};
use app::pictures::sql::filled;
use lab_runner::{Error, LabRunner};
use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::spec::catalog::Catalog;
use model::spec::{Pace, Spec};
use tokio::time::timeout;

use super::views::Answering;
use crate::class::ballot::Question;
use crate::class::judged::judged_entries;

/// The time limit of the headless run. The voting page waits for it, and has no picture if it takes longer.
const RUN_MAX: Duration = Duration::from_secs(10);
/// The maximum number of entries to draw; more would be unreadable on a phone.
const ENTRIES_MAX: usize = 60;
/// The maximum number of statements to list.
const STATEMENTS_MAX: usize = 40;
/// The maximum number of lanes that fit on a phone.
const ACTORS_MAX: usize = 6;

/// The HTML of the beginning of a question's run.
pub(super) async fn beginning<'a>(lab: &LabRunner, question: &'a Question) -> Option<&'a str> {
    question.preview.get_or_init(|| draw(lab, question)).await.as_deref()
}

/// The HTML of the pictures that play the rest of a lesson's run; none until the run has answered the question.
pub(super) async fn frames<'a>(
    lab: &LabRunner,
    question: &'a Question,
    run: Option<&Answering>,
) -> Result<&'a [String], Error> {
    let (Some(asked), Some(Answering { run, right: Some(_) })) = (&question.lesson, run) else {
        return Ok(&[]);
    };
    let draw = || async move {
        let entries = judged_entries(lab, &run.id).await?.map(|(entries, _)| entries).unwrap_or_default();
        let recording = recording_of(lab, &asked.key, &entries);
        let html =
            || recording.iter().flat_map(Recording::frames_of_answer).map(RenderHtml::to_html).collect();
        Ok::<Vec<String>, Error>(Owner::new().with(html))
    };
    Ok(question.frames.get_or_try_init(draw).await?.as_slice())
}

/// Runs the spec headless and renders its beginning. A lab's live and manual runs are not repeatable, so they get `None`.
async fn draw(lab: &LabRunner, question: &Question) -> Option<String> {
    let spec = &question.spec;
    if question.lesson.is_none() && (!spec.is_scheduled() || spec.schedule.is_manual()) {
        return None;
    }
    let instant = Spec { pace: Pace::Instant, ..spec.clone() };
    match timeout(RUN_MAX, lab.run_headless(instant, |_| ())).await {
        Ok(Ok(entries)) => match &question.lesson {
            Some(asked) => {
                let recording = recording_of(lab, &asked.key, &entries)?;
                Some(Owner::new().with(|| figure(&recording).to_html()))
            }
            None => render(&entries, &lab.catalog()),
        },
        Ok(Err(error)) => {
            tracing::warn!(%error, "the vote has no picture");
            None
        }
        Err(_) => {
            tracing::warn!("the vote has no picture: its run timed out");
            None
        }
    }
}

fn recording_of(lab: &LabRunner, question: &str, entries: &[Entry]) -> Option<Recording> {
    Recording::of_asked(lab.lessons().question(question)?, entries, &lab.catalog())
}

fn render(entries: &[Entry], catalog: &Catalog) -> Option<String> {
    let deciding = deciding_seq(entries, catalog)?;
    let end = entries.iter().position(|entry| entry.seq == deciding)?.min(ENTRIES_MAX);
    let shown = &entries[..end];
    if shown.iter().all(|entry| entry.actor.is_none()) {
        return None;
    }
    let fits = matches!(&entries[0].event, Event::Header(header) if header.actors.len() <= ACTORS_MAX);
    let recording = fits.then(|| Recording::of_beginning(entries, end)).flatten();
    let html = Owner::new().with(|| {
        let preview = view! {
            {recording.as_ref().map(figure)}
            {next_statement(&entries[end])}
            {statements(shown)}
        };
        preview.to_html()
    });
    Some(html)
}

fn figure(recording: &Recording) -> AnyView {
    view! { <figure class="preview">{recording.view_of_question()}</figure> }.into_any()
}

/// The first statement of the hidden step, not counting BEGIN. Later ones, or a ROLLBACK, would reveal the step's result.
fn next_statement(entry: &Entry) -> Option<AnyView> {
    let label = format!("Next, {} runs:", entry.actor.as_deref()?);
    let first = entry.sql.iter().map(filled).find(|sql| !sql.to_lowercase().starts_with("begin"))?;
    (!first.to_lowercase().starts_with("rollback"))
        .then(|| view! { <p>{label}</p> <pre class="next">{first}</pre> }.into_any())
}

/// The actors' SQL so far. It shows what the strategy does without naming it.
fn statements(entries: &[Entry]) -> Option<AnyView> {
    let mut lines: Vec<String> = Vec::new();
    for entry in entries {
        let Some(actor) = &entry.actor else { continue };
        lines.extend(entry.sql.iter().map(|sql| format!("{actor}: {}", filled(sql))));
    }
    let latest = lines[lines.len().saturating_sub(STATEMENTS_MAX)..].join("\n");
    (!lines.is_empty())
        .then(|| view! { <details><summary>"Recent SQL"</summary><pre>{latest}</pre></details> }.into_any())
}
