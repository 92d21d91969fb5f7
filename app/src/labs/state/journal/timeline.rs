//! Computes the marks above the scrubber: faults, refused or overwritten writes, and violations.

use model::journal::event::{Effect, Entry, Event, FenceRaised, Fields, LeaseReleased, Outcome, Value};
use model::journal::manual::InFlightActionKind;
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::view::fold::FoldedRun;

use super::Journal;
use crate::pictures::run_timeline::decisive;

/// The number of positions on the track. Marks at the same position are drawn once, so even the longest run has few.
const POSITIONS: u64 = 200;
/// The minimum width of a fault, so that an instant one is visible.
const WIDTH_MIN: u64 = 2;

/// The lowest HTTP status that is an error.
const ERROR_STATUS_MIN: u16 = 400;

/// The kind of problem at an entry, in drawing order: the last is drawn on top.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Incident {
    /// An injected fault: a crash, a pause or a loss.
    Fault,
    /// A conflict, a refusal, or a write that replaced one that its writer had not read.
    Conflict,
    /// The entry that broke an invariant.
    Violation,
}

/// The SVG path, starting at the top of the track, and the class of each kind of incident.
const SHAPES: [(&str, &str); 3] =
    [("m0 6h2v4h-2z", "injected"), ("v10", "conflict"), ("m-2 0h4l-2 10z", "violation")];

impl Incident {
    /// The kind of problem at the entry that was folded last, if it has one.
    pub fn of(entry: &Entry, folded: &FoldedRun) -> Option<Self> {
        if folded.loses_update(entry.seq) || is_conflict(&entry.event) {
            Some(Self::Conflict)
        } else if is_fault(&entry.event) {
            Some(Self::Fault)
        } else {
            None
        }
    }
}

fn is_conflict(event: &Event) -> bool {
    match event {
        Event::Conflict { .. }
        | Event::Fenced { .. }
        | Event::FenceRaised(FenceRaised { found: None, .. })
        | Event::EngineRefused { .. }
        | Event::CommitRefused { .. }
        | Event::CallAnswered { status: ERROR_STATUS_MIN.., .. }
        | Event::OperationEnded { outcome: Outcome::Unknown(_) } => true,
        // An earlier number is only a duplicate.
        Event::OutOfSequence { sequence, expected, .. } => sequence >= expected,
        Event::Stored { effect, now, .. } => *effect != Effect::Unchanged && replaces_newer_version(now),
        _ => false,
    }
}

fn replaces_newer_version(row: &Fields) -> bool {
    match (row.get("version"), row.get("previous_version")) {
        (Some(Value::Integer(version)), Some(Value::Integer(previous))) => version < previous,
        _ => false,
    }
}

fn is_fault(event: &Event) -> bool {
    match event {
        Event::Crashed
        | Event::Paused { .. }
        | Event::AckLost { .. }
        | Event::ConfirmLost { .. }
        | Event::SendFailed { .. }
        | Event::CommittedPast { .. }
        | Event::NoAnswer(_)
        | Event::Unreachable { .. }
        | Event::CutOff(_)
        | Event::LeaseRefused { no_majority: Some(_), .. }
        | Event::LeaseReleased(LeaseReleased { no_majority: Some(_), .. })
        | Event::DeadLettered(_)
        | Event::Stuck(_) => true,
        Event::InFlight(action) => action.act == InFlightActionKind::Drop,
        _ => false,
    }
}

/// Returns, for each broken invariant, the entry that broke it.
pub fn violations(verdict: &Verdict, entries: &[Entry]) -> Vec<(u64, Incident)> {
    let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
    let last = |judgement: &Judgement| judgement.evidence.last().map(|piece| piece.seq);
    let at = |judgement| decisive(judgement, entries).or_else(|| last(judgement));
    broken.filter_map(|judgement| Some((at(judgement)?, Incident::Violation))).collect()
}

impl Journal {
    /// Renders the marks as SVG, on a track that spans the loaded entries.
    pub fn timeline(&self) -> String {
        let all = self.len().max(1) as u64;
        let position = |seq: u64| seq.min(all) * POSITIONS / all;
        let mut paths = SHAPES.map(|_| String::new());
        for outage in &self.head.outages {
            let from = position(outage.from);
            let width = (position(outage.until.unwrap_or(all)) - from).max(WIDTH_MIN);
            paths[0] += &format!("M{from} 6h{width}v4h-{width}z");
        }
        let mut last_drawn = SHAPES.map(|_| u64::MAX);
        for &(seq, incident) in &self.incidents {
            let (kind, at) = (incident as usize, position(seq));
            if std::mem::replace(&mut last_drawn[kind], at) != at {
                paths[kind] += &format!("M{at} 0{}", SHAPES[kind].0);
            }
        }
        let paths =
            paths.iter().zip(SHAPES).map(|(path, (_, class))| format!("<path class={class} d=\"{path}\"/>"));
        format!(
            "<svg viewBox=\"0 0 {POSITIONS} 10\" preserveAspectRatio=\"none\">{}</svg>",
            paths.collect::<String>()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lost_update() -> Vec<Entry> {
        let lines = include_str!("../../../../../crates/model/tests/golden/unprotected-sqlite.jsonl").lines();
        lines.map(|line| serde_json::from_str(line).expect("an entry")).collect()
    }

    #[test]
    fn violation_is_marked_at_the_decisive_entry() {
        let entries = lost_update();
        let all = entries.len() as u64;
        let mut journal = Journal::default();
        journal.take(entries);
        // The mark is at the overwriting write, not at the final read of the table.
        let triangle = format!("M{} 0m-2 0h4l-2 10z", 11 * POSITIONS / all);
        assert!(journal.timeline().contains(&triangle), "{triangle} in {}", journal.timeline());
    }

    #[test]
    fn marks_are_bounded_by_track_positions() {
        let mut journal = Journal::default();
        journal.take(lost_update());
        // One problem for each of many entries, whatever their content.
        let entry = journal.entries()[0].clone();
        journal.entries = vec![entry; 5_000];
        journal.incidents = (1..=5_000).map(|seq| (seq, Incident::Conflict)).collect();
        assert_eq!(journal.timeline().matches('M').count(), POSITIONS as usize + 1);
    }
}
