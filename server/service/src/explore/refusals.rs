//! Tests the code for a failed publish where the client's retries hide the outage, so that this code never ran.
//!
//! Such runs are repeated with a broker that refuses the publish. That error differs from the one of a long outage,
//! and correct code may give up on it for good, so a violation is only `undecided`.

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use super::{breakers, confirmation};
use crate::judge::Judged;
use crate::judge::verdict::Violation;
use crate::report::doubt::Doubts;
use crate::run::record::Record;
use crate::run::{Choice, Halt};
use crate::step::hash;

/// The maximum number of publishes that are refused, each in a run of its own.
const TRIALS_MAX: usize = 32;

/// The schedules that end at a hidden outage, each with a hash of the publisher's moves up to there.
#[derive(Default)]
pub struct Trials(Vec<(u64, Schedule)>);

impl Trials {
    /// Saves the run's schedule if retries hid its outage, and no earlier run reached that publish in the same way.
    pub fn add(&mut self, record: &Record) {
        let is_wanted =
            record.has_hidden_outage() && !record.breaks_an_invariant() && self.0.len() < TRIALS_MAX;
        let Some(fault) = record.moves().iter().position(Choice::is_fault).filter(|_| is_wanted) else {
            return;
        };
        let mut schedule = Schedule::of(record);
        schedule.variation.refuses_publish = true;
        schedule.entries.truncate(fault + 1);
        let publisher = schedule.entries[fault].actor;
        let own = schedule.entries.iter().filter(|entry| entry.actor == publisher);
        let path = hash((publisher, Vec::from_iter(own.map(|entry| entry.shape))));
        if self.0.iter().all(|(known, _)| *known != path) {
            self.0.push((path, schedule));
        }
    }

    /// Refuses each saved publish, and returns the first run that breaks. A run that cannot end adds to `doubts`.
    pub async fn run(
        &mut self,
        evaluator: &mut RunEvaluator<'_>,
        doubts: &mut Doubts,
    ) -> Result<Option<(Judged, Violation)>, Halt> {
        for (_, schedule) in std::mem::take(&mut self.0) {
            let judged = evaluator.play(&schedule).await?;
            let (record, broken) = (&judged.record, judged.ending.broken());
            if !broken.is_empty() {
                // Both checks restart the search if a short timer or pause repairs the run.
                let violation = confirmation::bring_to_rest(evaluator, &judged, &broken).await?;
                breakers::check(evaluator, record, &broken).await?;
                return Ok(Some((judged, Violation { is_repeatable: false, ..violation })));
            } else if record.is_aborted() {
                doubts.extend(record.stall().into_iter().chain(record.doubts()).cloned());
                doubts.extend(record.excuses().iter().cloned());
                break;
            }
        }
        Ok(None)
    }
}
