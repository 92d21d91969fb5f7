//! Delays the steps of a scheduled run so that a viewer can follow them.
//!
//! It decides nothing: time in the run is virtual, and the order of moves is the schedule's.

use std::collections::BTreeSet;
use std::time::Duration;

use lab::event::{Effect, Event};
use lab::spec::Pace;

/// This many moves get their full time, which covers the classic failures. Fifty would be too slow to follow.
const FULL_MOVES: usize = 12;
/// After those goes by so many times as fast what was not seen before,
const NEW: u32 = 2;
/// and so many times what was.
const KNOWN: u32 = 4;
/// And a look that found nothing, at any time.
const NOTHING: u32 = 8;
/// So many times what comes once more, and what is done about it, has its full time, however late in a run: there the repetition
/// is the point.
const REPEATS_MAX: usize = 12;

/// What has been on the screen so far.
#[derive(Debug, Default)]
pub struct Tempo {
    moves: usize,
    /// Labels of steps.
    seen: BTreeSet<String>,
    /// By how much the latest move is hastened; nothing before the first.
    haste: Option<u32>,
    /// Whether something came once more, and nothing was written since.
    awaits_write: bool,
    repeats: usize,
}

impl Tempo {
    /// Takes note of what came of a move. Of several things that came together, the one that needs most time counts.
    pub fn see(&mut self, step: &str, event: &Event) {
        let label = step.split('#').next().unwrap_or_default();
        let is_new = self.seen.insert(label.to_owned());
        let is_repeat = self.is_repeat(event);
        let haste = match event {
            Event::NothingThere => NOTHING,
            _ if is_repeat => 1,
            // It says nothing that its next step does not.
            Event::TransactionBegan { .. } if !is_new => KNOWN,
            // Waits, crashes and refusals are rare, and worth watching.
            Event::Blocked { .. } | Event::Queued { .. } | Event::Crashed | Event::EngineRefused { .. } => 1,
            _ if self.moves < FULL_MOVES => 1,
            _ if is_new => NEW,
            _ => KNOWN,
        };
        self.haste = Some(self.haste.map_or(haste, |before| before.min(haste)));
    }

    /// Whether something comes once more, or this is what is done about that.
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

    /// For how long it stays before the next move.
    pub fn rest(&mut self, pace: Pace) -> Duration {
        self.moves += 1;
        Duration::from_millis(pace.step_ms()) / self.haste.take().unwrap_or(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_moves_have_their_full_time_and_what_is_known_goes_by_faster_later() {
        let mut tempo = Tempo::default();
        let full = Duration::from_millis(Pace::Watch.step_ms());
        let mut after = |step: &str, event: &Event| {
            tempo.see(step, event);
            tempo.rest(Pace::Watch)
        };
        for number in 1..=FULL_MOVES {
            assert_eq!(after(&format!("commit#{number}"), &Event::Committed), full);
        }
        assert_eq!(after("commit#99", &Event::Committed), full / KNOWN);
        assert_eq!(after("abort#1", &Event::RolledBack), full / NEW, "this has not been seen yet");
    }

    #[test]
    fn the_write_after_a_redelivery_has_its_full_time_however_late_it_comes() {
        let event = |json| serde_json::from_value::<Event>(json).expect("an event");
        let message = serde_json::json!({ "id": "m", "key": "k", "version": 1, "body": {} });
        let again = event(
            serde_json::json!({ "type": "delivered", "message": message, "partition": 0, "offset": 0, "delivery": 2 }),
        );
        let row = serde_json::json!({ "table": "ledger", "key": "k" });
        let write = event(
            serde_json::json!({ "type": "stored", "row": row, "effect": "inserted", "now": {}, "committed": true }),
        );
        let mut tempo = Tempo { moves: FULL_MOVES, ..Tempo::default() };
        let rests = [&write, &again, &write, &write].map(|event| {
            tempo.see("step#1", event);
            tempo.rest(Pace::Watch)
        });
        let full = Duration::from_millis(Pace::Watch.step_ms());
        assert_eq!(rests, [full / NEW, full, full, full / KNOWN]);
    }

    #[test]
    fn a_look_that_found_nothing_goes_by_at_once_unless_something_came_with_it() {
        let mut tempo = Tempo::default();
        let full = Duration::from_millis(Pace::Watch.step_ms());
        tempo.see("claim#1", &Event::NothingThere);
        assert_eq!(tempo.rest(Pace::Watch), full / NOTHING);
        tempo.see("claim#2", &Event::NothingThere);
        tempo.see("commit#1", &Event::Committed);
        assert_eq!(tempo.rest(Pace::Watch), full);
    }
}
