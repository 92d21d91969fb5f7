//! Delays the steps of a scheduled run so that a viewer can follow them.
//!
//! Pacing does not affect the result: run time is virtual, and the schedule decides the order of moves.

use std::collections::BTreeSet;
use std::time::Duration;

use model::journal::event::{Effect, Event};
use model::spec::Pace;

/// This many moves get their full time, which covers the classic failures. Fifty would be too slow to follow.
const FULL_MOVES: usize = 12;
/// Later steps that have not been shown yet run this many times faster.
const NEW_STEP_SPEEDUP: u32 = 2;
/// Later steps that have been shown before run this many times faster.
const KNOWN_STEP_SPEEDUP: u32 = 4;
/// A poll that found nothing always runs this many times faster.
const EMPTY_POLL_SPEEDUP: u32 = 8;
/// This many redeliveries, retries and reactions to them get their full time, however late in a run they come, because
/// the repetition is what the run shows.
const REPEATS_MAX: usize = 12;

/// Chooses the delay after each move from the steps that have been shown so far.
#[derive(Debug, Default)]
pub(super) struct Pacer {
    moves: usize,
    /// The labels of the steps shown so far.
    seen: BTreeSet<String>,
    /// The speedup of the latest move, or `None` before its first event.
    speedup: Option<u32>,
    /// Whether a message was redelivered or a call went unanswered, and nothing has been written since.
    awaits_write: bool,
    repeats: usize,
}

impl Pacer {
    /// Notes an event of the current move. If a move has several events, the one that needs the most time counts.
    pub(crate) fn observe(&mut self, step: &str, event: &Event) {
        let label = step.split('#').next().unwrap_or_default();
        let is_new = self.seen.insert(label.to_owned());
        let is_repeat = self.is_repeat(event);
        let speedup = match event {
            Event::NothingThere => EMPTY_POLL_SPEEDUP,
            _ if is_repeat => 1,
            // A `BEGIN` shows nothing that the next step does not.
            Event::TransactionBegan { .. } if !is_new => KNOWN_STEP_SPEEDUP,
            // Waits, crashes and refusals are rare, and worth watching.
            Event::Blocked { .. } | Event::Queued { .. } | Event::Crashed | Event::EngineRefused { .. } => 1,
            _ if self.moves < FULL_MOVES => 1,
            _ if is_new => NEW_STEP_SPEEDUP,
            _ => KNOWN_STEP_SPEEDUP,
        };
        self.speedup = Some(self.speedup.map_or(speedup, |before| before.min(speedup)));
    }

    /// Whether the event is a repetition or the reaction to one.
    fn is_repeat(&mut self, event: &Event) -> bool {
        let is_repeat = match event {
            Event::Delivered { delivery: 2.., .. } | Event::NoAnswer { .. } => {
                self.awaits_write = true;
                true
            }
            Event::Stored { effect, .. } => {
                std::mem::take(&mut self.awaits_write) || *effect == Effect::Unchanged
            }
            Event::Conflict { .. } | Event::CallAnswered { replayed: true, .. } => true,
            _ => false,
        };
        self.repeats += usize::from(is_repeat);
        is_repeat && self.repeats <= REPEATS_MAX
    }

    /// Returns the delay before the next move.
    pub(crate) fn next_delay(&mut self, pace: Pace) -> Duration {
        self.moves += 1;
        Duration::from_millis(pace.step_ms()) / self.speedup.take().unwrap_or(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_moves_run_faster() {
        let mut tempo = Pacer::default();
        let full = Duration::from_millis(Pace::Watch.step_ms());
        let mut after = |step: &str, event: &Event| {
            tempo.observe(step, event);
            tempo.next_delay(Pace::Watch)
        };
        for number in 1..=FULL_MOVES {
            assert_eq!(after(&format!("commit#{number}"), &Event::Committed), full);
        }
        assert_eq!(after("commit#99", &Event::Committed), full / KNOWN_STEP_SPEEDUP);
        assert_eq!(
            after("abort#1", &Event::RolledBack),
            full / NEW_STEP_SPEEDUP,
            "this has not been seen yet"
        );
    }

    #[test]
    fn write_after_redelivery_gets_full_time() {
        let event = |json| serde_json::from_value::<Event>(json).expect("an event");
        let message = serde_json::json!({ "id": "m", "key": "k", "version": 1, "body": {} });
        let again = event(
            serde_json::json!({ "type": "delivered", "message": message, "partition": 0, "offset": 0, "delivery": 2 }),
        );
        let row = serde_json::json!({ "table": "ledger", "key": "k" });
        let write = event(
            serde_json::json!({ "type": "stored", "row": row, "effect": "inserted", "now": {}, "committed": true }),
        );
        let mut tempo = Pacer { moves: FULL_MOVES, ..Pacer::default() };
        let rests = [&write, &again, &write, &write].map(|event| {
            tempo.observe("step#1", event);
            tempo.next_delay(Pace::Watch)
        });
        let full = Duration::from_millis(Pace::Watch.step_ms());
        assert_eq!(rests, [full / NEW_STEP_SPEEDUP, full, full, full / KNOWN_STEP_SPEEDUP]);
    }

    #[test]
    fn empty_poll_runs_fastest_when_alone() {
        let mut tempo = Pacer::default();
        let full = Duration::from_millis(Pace::Watch.step_ms());
        tempo.observe("claim#1", &Event::NothingThere);
        assert_eq!(tempo.next_delay(Pace::Watch), full / EMPTY_POLL_SPEEDUP);
        tempo.observe("claim#2", &Event::NothingThere);
        tempo.observe("commit#1", &Event::Committed);
        assert_eq!(tempo.next_delay(Pace::Watch), full);
    }
}
