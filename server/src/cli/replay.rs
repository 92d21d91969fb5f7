//! `interleave replay`: executes a journal's schedule again and compares the results.

use model::journal::canon;
use model::journal::choices::of_journal;
use model::journal::event::{DeadLettered, Entry, Event, Header, NoAnswer, Outcome};
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};

use super::arguments::ReplayArguments;
use super::exit::{Exit, Failure};
use super::headless::Headless;
use super::judge::have_same_rulings;
use super::single_line::{self, warn};
use super::{journal, say};

/// The result of comparing a replay with the recorded journal.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Finding {
    /// The same steps, results and rulings.
    Exact,
    /// The same as far as the recorded journal goes, which was cut off.
    ExactSoFar(usize),
    /// The choices were the same, but the engine's results were not.
    Differed(u64),
    /// The choices could not be followed.
    ScheduleMismatch(String),
}

/// A difference that another version of the program may cause. It does not change the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Note {
    /// The text of a statement, a note or a reason differs, first at this entry.
    Text(u64),
    /// The verdict has the same rulings, with other wording, evidence or metrics.
    Verdict,
}

/// Replays the journal's schedule. Only the catalog's steps are executed, never the SQL in the file.
pub(super) async fn replay(arguments: ReplayArguments) -> Result<Exit, Failure> {
    replay_file(&arguments).await.map_err(single_line::failure)
}

async fn replay_file(arguments: &ReplayArguments) -> Result<Exit, Failure> {
    let mut recorded = Vec::new();
    journal::read(&arguments.journal, |entry| recorded.push(entry))?;
    let header = header(&recorded)?;
    if header.spec.schedule == Schedule::Live {
        return Err(Failure::usage(
            "This run was live, so its interleaving cannot be replayed exactly. Use `interleave judge` to check its journal.",
        ));
    }
    let headless = Headless::open(&arguments.engines).await?;
    let replay_spec = Spec {
        schedule: Schedule::Recorded { choices: of_journal(&recorded) },
        pace: Pace::Instant,
        ..header.spec.clone()
    };
    // The header is data from a file: it is checked like any spec.
    let json = serde_json::to_value(&replay_spec).map_err(|error| Failure::usage(error.to_string()))?;
    let spec = Spec::read(&json, &headless.lab.catalog())?;
    let ended = headless.run(spec, |_| {}).await;
    headless.close().await;
    let replayed = ended?;
    headless.check_not_interrupted("The replay was interrupted.")?;
    note_other_versions(header, self::header(&replayed)?);
    let (finding, notes) = compare(&recorded, &replayed);
    notes.into_iter().for_each(print_note);
    Ok(print_finding(finding))
}

fn header(entries: &[Entry]) -> Result<&Header, Failure> {
    match entries.first().map(|entry| &entry.event) {
        Some(Event::Header(header)) => Ok(header),
        _ => Err(Failure::usage("The journal has no header.")),
    }
}

/// Warns if the engines or the catalog have changed since the recording.
fn note_other_versions(recorded: &Header, replayed: &Header) {
    for (port, engine) in &recorded.engines {
        if let Some(now) = replayed.engines.get(port).filter(|now| *now != engine) {
            warn(&format!("The {port} was {engine}; now it is {now}."));
        }
    }
    if recorded.catalog != replayed.catalog {
        warn(&format!("The catalog was {}; now it is {}.", recorded.catalog, replayed.catalog));
    }
}

fn print_note(note: Note) {
    match note {
        Note::Text(seq) => warn(&format!(
            "Note: the text of a statement or an explanation differs, first at entry {seq}; its values and results are the same."
        )),
        Note::Verdict => warn("The rulings are the same; their wording, evidence or metrics differ."),
    }
}

fn print_finding(finding: Finding) -> Exit {
    let (sentence, exit) = match finding {
        Finding::Exact => ("exact".into(), Exit::Fine),
        Finding::ExactSoFar(entries) => (
            format!("exact as far as the journal goes: it was cut off after {entries} entries"),
            Exit::Undecided,
        ),
        Finding::Differed(seq) => (format!("same choices, engine differed at entry {seq}"), Exit::Not),
        Finding::ScheduleMismatch(why) => (format!("does not fit: {why}"), Exit::Not),
    };
    say(&format!("{}\n", single_line::text(&sentence)));
    exit
}

fn compare(recorded: &[Entry], replayed: &[Entry]) -> (Finding, Vec<Note>) {
    let cut = recorded.iter().position(|entry| matches!(entry.event, Event::Interrupted { .. }));
    let is_whole =
        cut.is_none() && matches!(recorded.last().map(|entry| &entry.event), Some(Event::Verdict(_)));
    let recorded = &recorded[..cut.unwrap_or(recorded.len())];
    let replayed = if is_whole { replayed } else { &replayed[..replayed.len().min(recorded.len())] };
    let (mut before, mut now) = (comparable(recorded), comparable(replayed));
    remove_new_settings(&before, &mut now);
    let first_of_any_kind = canon::first_difference(&before, &now);
    before.iter_mut().chain(&mut now).for_each(clear_text);
    let first = canon::first_difference(&before, &now);
    let mut notes: Vec<Note> =
        first_of_any_kind.filter(|seq| Some(*seq) != first).map(Note::Text).into_iter().collect();
    let Some(seq) = first else {
        return (if is_whole { Finding::Exact } else { Finding::ExactSoFar(recorded.len()) }, notes);
    };
    if let (Some(Event::Verdict(one)), Some(Event::Verdict(other))) =
        (event_at(recorded, seq), event_at(replayed, seq))
        && have_same_rulings(one, other)
    {
        notes.push(Note::Verdict);
        return (Finding::Exact, notes);
    }
    (explain_difference(recorded, replayed, seq), notes)
}

/// Why two journals differ at this entry: the schedule could not be followed, or the engine answered differently.
fn explain_difference(recorded: &[Entry], replayed: &[Entry], seq: u64) -> Finding {
    if let Some(why) = replayed.iter().filter(|entry| entry.seq >= seq).find_map(departure) {
        return Finding::ScheduleMismatch(why);
    }
    let (before, now) = (of_journal(recorded), of_journal(replayed));
    match before.iter().zip(&now).find(|(before, now)| before != now) {
        Some((before, now)) => Finding::ScheduleMismatch(format!("expected {before}, but {now} ran")),
        None => Finding::Differed(seq),
    }
}

/// Clears the text that another version may write differently. Bound values, rows and error codes stay.
fn clear_text(entry: &mut Entry) {
    for statement in &mut entry.sql {
        statement.text = Default::default();
    }
    match &mut entry.event {
        Event::Note { text }
        | Event::Nacked { reason: text, .. }
        | Event::CrashLooped { reason: text }
        | Event::Departed { reason: text, .. }
        | Event::NoAnswer(NoAnswer { reason: text, .. })
        | Event::DeadLettered(DeadLettered { reason: text, .. })
        | Event::OperationEnded { outcome: Outcome::Unknown(text) } => text.clear(),
        _ => {}
    }
}

fn event_at(entries: &[Entry], seq: u64) -> Option<&Event> {
    entries.iter().rfind(|entry| entry.seq == seq).map(|entry| &entry.event)
}

fn departure(entry: &Entry) -> Option<String> {
    match &entry.event {
        Event::Departed { choice, reason } => Some(format!("entry {}: {choice}: {reason}", entry.seq)),
        _ => None,
    }
}

/// Removes the settings that an older journal does not have. They had their defaults then, as they do now.
fn remove_new_settings(before: &[Entry], now: &mut [Entry]) {
    if let (Some(Event::Header(before)), Some(Event::Header(now))) =
        (before.first().map(|entry| &entry.event), now.first_mut().map(|entry| &mut entry.event))
    {
        now.spec.workload.retain(|name, _| before.spec.workload.contains_key(name));
    }
}

/// The journal without the fields that a replay changes on purpose: schedule, pace and versions.
fn comparable(entries: &[Entry]) -> Vec<Entry> {
    let mut entries = entries.to_vec();
    for entry in &mut entries {
        if let Event::Header(header) = &mut entry.event {
            header.spec.schedule = Schedule::Live;
            header.spec.pace = Pace::Instant;
            header.catalog.clear();
            header.program.clear();
            header.engines.clear();
            header.remarks.clear();
        }
    }
    entries
}
