//! Repeats runs with another kind of failure in place of their outage, before the verdict `holds`.
//!
//! - If retries hid the outage, the code for a failed publish never ran, so the broker refuses that publish.
//!   Correct code may give up on such an error for good, so a violation is only `undecided`.
//! - If the outage may have failed several messages, it ends after the first, which the next can then overtake.

use std::collections::BTreeSet;

use super::findings::Finding;
use super::schedule::Schedule;
use super::{Explorer, breakers, confirmation};
use crate::judge::verdict::Violation;
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::run::{Choice, Halt, OutageTrial};
use crate::step::{Outage, hash};

/// The maximum number of runs that are repeated with another kind of failure.
const TRIALS_MAX: usize = 32;

/// The schedules that end at such a failure, each with a hash of the sender's moves up to there.
/// One more than `TRIALS_MAX` is kept, which shows that the limit was exceeded.
#[derive(Default)]
pub struct Trials(Vec<(u64, Schedule)>);

impl Trials {
    /// Saves the trials that a run asks for, unless an earlier run has reached its outage in the same way.
    pub fn add(&mut self, record: &Record, serial: Option<&Record>) {
        let Some(fault) = record.moves().iter().position(Choice::is_fault) else { return };
        let sender = record.moves()[fault].actor();
        let own = record.moves()[..=fault].iter().filter(|choice| choice.actor() == sender);
        let path = Vec::from_iter(own.map(|choice| choice.offered.shape));
        for trial in record.outage_trials() {
            let is_useful = match trial {
                OutageTrial::Refusal => !record.breaks_an_invariant(),
                OutageTrial::OneMessage => {
                    record.steps().iter().any(|step| matches!(step.outage(), Some(Outage::Call(..))))
                        || serial.into_iter().chain([record]).any(publishes_twice)
                }
            };
            let key = hash((trial, sender, &path));
            if is_useful && self.0.len() <= TRIALS_MAX && self.0.iter().all(|(known, _)| *known != key) {
                let mut schedule = Schedule::of(record);
                schedule.variation.outage_trial = Some(*trial);
                schedule.entries.truncate(fault + 1);
                self.0.push((key, schedule));
            }
        }
    }
}

/// Whether one request or job of the run publishes more than once.
fn publishes_twice(record: &Record) -> bool {
    let mut publishes =
        record.steps().iter().filter(|step| step.broker().is_some() && step.body.is_outgoing());
    let mut tasks = BTreeSet::new();
    publishes.any(|step| !tasks.insert((step.actor, step.line, step.attempt)))
}

impl Explorer<'_> {
    /// Makes the saved trials, until a violation is confirmed or a run cannot end.
    pub(super) async fn try_other_outages(&mut self) -> Result<(), Halt> {
        let trials = std::mem::take(&mut self.attempt.outage_trials.0);
        if trials.len() > TRIALS_MAX {
            self.attempt.doubts.add(Reason::TooManyOutages { tried: TRIALS_MAX }.at(1));
        }
        for (_, schedule) in trials.into_iter().take(TRIALS_MAX) {
            let is_refusal = schedule.variation.outage_trial == Some(OutageTrial::Refusal);
            if self.attempt.findings.confirmed().is_some()
                || is_refusal && self.attempt.findings.has_unconfirmed()
            {
                continue;
            }
            let judged = self.evaluator.play(&schedule).await?;
            let (record, broken) = (&judged.record, judged.ending.broken());
            if broken.is_empty() && record.is_aborted() {
                self.attempt.doubts.extend(record.stall().into_iter().chain(record.doubts()).cloned());
                self.attempt.doubts.extend(record.excuses().iter().cloned());
                break;
            } else if !is_refusal {
                self.consider(judged).await?;
            } else if !broken.is_empty() {
                // Both checks restart the search if a short timer or pause repairs the run.
                let violation = confirmation::bring_to_rest(&mut self.evaluator, &judged, &broken).await?;
                breakers::check(&mut self.evaluator, record, &broken).await?;
                let violation = Violation { is_repeatable: false, ..violation };
                self.attempt.keep(Finding::new(judged, violation, self.budget.runs()));
            }
        }
        Ok(())
    }
}
