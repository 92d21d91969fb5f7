//! Shows all details of the selected entry.

use leptos::prelude::*;
use model::journal::event::{Entry, Event, Request, RowRef};
use model::view::tables::is_rolled_back;

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, piece, press};
use crate::testids;
use crate::ui::units::duration;

/// Shown while nothing is selected.
const EMPTY: &str = "Select a step in the timeline or an entry in the list to see its details and SQL.";
/// Precedes the write that the entry overwrote, and the write that overwrote the entry.
const REPLACED: [&str; 2] = ["Overwrote ", "Overwritten by "];

/// The id of the panel's title.
pub const INSPECTOR: &str = "inspector-title";

/// The inspector's panel.
#[component]
pub fn Inspector(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let body = piece(move || match replay.picked() {
        None => view! { <p class="quiet">{EMPTY}</p> }.into_any(),
        Some(entry) => view! { <EntryDetails entry replay /> }.into_any(),
    });
    view! {
        <section class="inspector panel" aria-labelledby=INSPECTOR data-testid=testids::INSPECTOR>
            <h2 id=INSPECTOR>"Inspector"</h2>
            {body}
        </section>
    }
}

#[component]
fn EntryDetails(entry: Entry, replay: Replay) -> impl IntoView {
    let facts = facts(&entry).into_iter().map(|(label, value)| {
        view! {
            <div>
                <dt>{label}</dt>
                <dd>{value}</dd>
            </div>
        }
    });
    let causes = (!entry.causes.is_empty()).then(|| {
        let links = entry.causes.iter().map(|&seq| view! { <JumpLink seq replay /> }).each();
        view! { <p class="causes">"Caused by "{links}</p> }
    });
    let effects: Vec<u64> = replay.with_entries(|entries| {
        let later = entries.iter().filter(|other| other.causes.contains(&entry.seq));
        later.map(|other| other.seq).take(EFFECTS_MAX).collect()
    });
    let effects = (!effects.is_empty()).then(|| {
        let links = effects.iter().map(|&seq| view! { <JumpLink seq replay /> }).each();
        view! { <p class="causes">"Led to "{links}</p> }
    });
    let replaced = replay.with_entries(|entries| replaced(&entry, entries));
    let replaced = REPLACED
        .into_iter()
        .zip(replaced)
        .map(|(words, seq)| seq.map(|seq| view! { <p class="causes">{words}<JumpLink seq replay /></p> }));
    let along = entry.actor.as_deref().map(|actor| {
        let directions = [(earlier_by(actor), false), (later_by(actor), true)];
        let directions = directions.map(|(words, forwards)| {
            view! {
                <button type="button" class="link-button" on:click=press(move || replay.step_along(forwards))>
                    {words}
                </button>
            }
        });
        view! { <p class="along">{directions.each()}</p> }
    });
    let raw: Vec<_> = entry
        .raw
        .iter()
        .map(|(key, value)| view! { <li>{key.clone()}": "<code>{value.clone()}</code></li> })
        .collect();
    let raw = (!raw.is_empty()).then(|| {
        view! {
            <details class="raw">
                <summary>"Values that vary between runs"</summary>
                <ul>{raw}</ul>
            </details>
        }
    });
    view! {
        <h3 class="entry-title">
            "Entry "{entry.seq}" "
            <code>{entry.event.name()}</code>
        </h3>
        <p>{untrack(|| replay.said(&entry))}</p>
        <div data-testid=testids::INSPECTOR_SQL>{sent(&entry, replay)}</div>
        {causes}
        {effects}
        {replaced.collect::<Vec<_>>()}
        {along}
        <dl class="facts">{facts.each()}</dl>
        {raw}
    }
}

/// The most effects of an entry that are listed.
const EFFECTS_MAX: usize = 12;

/// Returns the seqs of the write that this one replaced, and of the write that replaced it.
fn replaced(entry: &Entry, entries: &[Entry]) -> [Option<u64>; 2] {
    let Some((row, overwrote)) = wrote(entry) else { return [None, None] };
    // An operation repeats a write that was rolled back, so its last write is the one that counts.
    let last_by = |by: &str| {
        let is_write_by = |other: &&Entry| {
            other.operation.as_deref() == Some(by) && wrote(other).is_some_and(|(of, _)| of == row)
        };
        entries.iter().rfind(is_write_by)
    };
    let own = entry.operation.as_deref().unwrap_or_default();
    let is_final = last_by(own).is_some_and(|last| last.seq == entry.seq);
    let replaces = |other: &&Entry| wrote(other) == Some((row, own)) && !is_rolled_back(other, entries);
    let by = entries.iter().rfind(replaces).filter(|_| is_final);
    [last_by(overwrote), by].map(|other| other.map(|other| other.seq))
}

/// Returns the row that an entry wrote, and the operation whose write it replaced.
fn wrote(entry: &Entry) -> Option<(&RowRef, &str)> {
    match &entry.event {
        Event::Wrote { row, overwrote, .. } => Some((row, overwrote)),
        _ => None,
    }
}

fn facts(entry: &Entry) -> Vec<(&'static str, String)> {
    let optional = [
        ("Actor", entry.actor.as_deref().map(str::to_owned)),
        ("Step", entry.step.as_deref().map(str::to_owned)),
        ("Operation", entry.operation.as_deref().map(str::to_owned)),
        ("Attempt", entry.attempt.map(|attempt| attempt.to_string())),
        ("Started at", entry.began_us.map(duration)),
    ];
    let known = optional.into_iter().filter_map(|(label, value)| Some((label, value?)));
    known
        .chain([("Ended at (run time)", duration(entry.at_us)), ("Wall-clock time", duration(entry.wall_us))])
        .collect()
}

/// Whether an entry's step sent SQL or a request.
pub fn has_sent(entry: &Entry) -> bool {
    !entry.sql.is_empty() || matches!(entry.event, Event::Called { .. } | Event::ServiceRead { .. })
}

/// Renders what an entry's step sent: its SQL with the values, or its HTTP request. The entry's sentence gives the
/// response.
pub fn sent(entry: &Entry, replay: Replay) -> AnyView {
    if matches!(entry.event, Event::Blocked { .. }) {
        // The journal records a statement together with its result, in a later entry.
        let is_answer = |later: &&Entry| later.seq > entry.seq && later.actor == entry.actor;
        replay.count.track();
        let answer = replay.with_entries(|entries| entries.iter().find(is_answer).cloned());
        let answer = answer.filter(|answer| answer.step == entry.step && !answer.sql.is_empty());
        let words = unanswered(answer.as_ref().map(|answer| answer.seq));
        return view! { {answer.map(|answer| statements(&answer))} <p class="quiet">{words}</p> }.into_any();
    }
    if let Event::Called { request, .. } | Event::ServiceRead { request, .. } = &entry.event {
        let request = as_text(request);
        return view! { <ol class="sql"><li><pre><code>{request}</code></pre></li></ol> }.into_any();
    }
    if entry.sql.is_empty() {
        return view! { <p class="quiet">"No SQL ran in this step."</p> }.into_any();
    }
    statements(entry)
}

fn statements(entry: &Entry) -> AnyView {
    let statements = entry.sql.iter().map(|statement| {
        let values = statement.values.iter().enumerate();
        let values: Vec<_> = values.map(|(i, value)| format!("{}: {value}", i + 1)).collect();
        let values = (!values.is_empty())
            .then(|| view! { <p class="values">"Values "<code>{values.join(", ")}</code></p> });
        view! {
            <li>
                <pre>
                    <code>{statement.text.to_string()}</code>
                </pre>
                {values}
            </li>
        }
    });
    view! { <ol class="sql">{statements.each()}</ol> }.into_any()
}

/// Formats a request as HTTP text.
fn as_text(request: &Request) -> String {
    let key = request.key.as_ref().map_or_else(String::new, |key| format!("\nIdempotency-Key: {key}"));
    let body = serde_json::to_string(&request.body).unwrap_or_default();
    let body = if request.body.is_empty() { String::new() } else { format!("\n\n{body}") };
    format!("{request} HTTP/1.1{key}{body}")
}

#[component]
fn JumpLink(seq: u64, replay: Replay) -> impl IntoView {
    view! {
        <button type="button" class="link-button jump" on:click=press(move || replay.select(seq))>
            "entry "{seq}
        </button>
    }
}

/// Selects the actor's previous entry.
fn earlier_by(actor: &str) -> String {
    format!("Previous by {actor}")
}

/// Selects the actor's next entry.
fn later_by(actor: &str) -> String {
    format!("Next by {actor}")
}

/// The note for a blocked statement, with the entry of its result if there is one.
fn unanswered(answer: Option<u64>) -> String {
    let when = answer.map(|seq| format!("; its result is entry {seq}")).unwrap_or_default();
    format!("The statement was sent and is blocked{when}.")
}
