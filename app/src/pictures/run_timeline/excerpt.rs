//! Chooses the steps that stand for a run which is too large to draw whole: those of its cause, or a window.
//!
//! The work does not grow with the journal, because only entries near the chosen ones are read.

use model::journal::event::{Entry, Event};

use super::chips;
use super::focus::Focus;
use super::labels::{LOOKAROUND_MAX, Run};
use crate::ui::units::count;

/// The entries of a window. Their labels fit a laptop's screen.
const WINDOW_STEPS_MAX: usize = 12;
/// The actors of a window.
pub(super) const WINDOW_LANES_MAX: usize = 5;
/// The steps of the same operation that are drawn before and after each entry of the evidence.
const CONTEXT_MAX: usize = 2;

/// Some entries of a journal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Excerpt {
    pub kind: ExcerptKind,
    /// The entries' sequence numbers, in order.
    pub seqs: Vec<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ExcerptKind {
    Cause,
    Window,
}

impl Excerpt {
    /// The evidence, each entry with the steps that lead to it and that end its operation.
    pub fn of_cause(run: &Run<'_>, focus: &Focus, evidence: &[u64]) -> Self {
        let mut seqs = Vec::new();
        let is_drawn = |entry: &&Entry| chips::is_drawn(run, focus, entry);
        for cited in evidence.iter().filter_map(|seq| run.entry(*seq)).filter(|entry| entry.actor.is_some()) {
            seqs.push(cited.seq);
            let is_same_operation = |other: &&Entry| other.operation == cited.operation;
            let mut next = cited;
            for earlier in run.before(cited).take_while(is_same_operation).filter(is_drawn).take(CONTEXT_MAX)
            {
                // What precedes a delivery is about another message.
                if matches!(next.event, Event::Delivered { .. }) {
                    break;
                }
                seqs.push(earlier.seq);
                next = earlier;
            }
            let own = run.later(cited).filter(|other| other.actor == cited.actor);
            let ending = own.take_while(is_same_operation).filter(is_drawn).take_while(|it| is_ending(it));
            seqs.extend(ending.take(CONTEXT_MAX).map(|entry| entry.seq));
        }
        seqs.sort_unstable();
        seqs.dedup();
        Self { kind: ExcerptKind::Cause, seqs }
    }

    /// The steps nearest to an entry, by the actors that are nearest to it.
    pub fn around(run: &Run<'_>, focus: &Focus, seq: u64) -> Self {
        let mut actors: Vec<&str> = Vec::new();
        let mut seqs = Vec::new();
        let neighbours = (1..LOOKAROUND_MAX as u64).flat_map(|away| [seq.saturating_sub(away), seq + away]);
        for entry in [seq].into_iter().chain(neighbours).filter_map(|near| run.entry(near)) {
            let newcomer = entry.actor.as_deref().filter(|actor| !actors.contains(actor));
            let has_lane = newcomer.is_none() || actors.len() < WINDOW_LANES_MAX;
            if has_lane && chips::is_drawn(run, focus, entry) {
                actors.extend(newcomer);
                seqs.push(entry.seq);
            }
            if seqs.len() == WINDOW_STEPS_MAX {
                break;
            }
        }
        seqs.sort_unstable();
        Self { kind: ExcerptKind::Window, seqs }
    }

    /// Whether the picture can stay as it is when this entry is selected. A window moves on at its first and last step.
    pub fn stays_for(&self, seq: u64) -> bool {
        let is_edge = [self.seqs.first(), self.seqs.last()].contains(&Some(&seq));
        self.seqs.contains(&seq) && (self.kind == ExcerptKind::Cause || !is_edge)
    }

    /// Says what the picture leaves out of the `loaded` entries. `actors` is the number of actors with a lane.
    pub fn omission(&self, run: &Run<'_>, loaded: &[Entry], actors: usize) -> Option<String> {
        let (first, last) = self.seqs.first().zip(self.seqs.last())?;
        let all_actors = run.header.actors.len();
        let whose =
            if actors < all_actors { format!(", by {actors} of {all_actors} actors") } else { String::new() };
        let drawn = match self.kind {
            ExcerptKind::Cause => format!("Only the steps of the cause are drawn{whose}."),
            ExcerptKind::Window => format!("Only the steps from entry {first} to {last} are drawn{whose}."),
        };
        let entries = count(loaded.len() as u64, "entry", "entries");
        let size = match loaded.last().map(|entry| &entry.event) {
            Some(Event::Verdict(_) | Event::Interrupted { .. }) => entries,
            _ if run.verdict.is_some() => format!("more than {entries}"),
            _ => format!("{entries} so far"),
        };
        Some(format!("{drawn} The run has {size}."))
    }
}

/// Whether an entry says how its actor's operation ended.
fn is_ending(entry: &Entry) -> bool {
    matches!(
        entry.event,
        Event::Committed
            | Event::RolledBack
            | Event::OperationEnded { .. }
            | Event::Crashed
            | Event::CutOff(_)
            | Event::AckLost { .. }
            | Event::ConfirmLost { .. }
    )
}
