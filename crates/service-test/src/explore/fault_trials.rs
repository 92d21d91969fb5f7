//! Repeats runs with faults that the search does not offer, before the verdict `holds`.
//!
//! - If retries hid the outage, the code for a failed publish never ran, so the broker refuses that publish.
//!   Correct code may give up on such an error for good, so a violation is only `undecided`.
//! - If the outage may have failed several messages, it ends after the first, which the next can then overtake.
//! - If a Kafka consumer goes on to another partition without a commit, its record may wait in memory. Only its
//!   real timer shows whether it commits that record, so the run waits for the timer and then crashes it.

use std::collections::BTreeSet;

use fake_brokers::Act;

use super::findings::Finding;
use super::listeners::kind_of_step;
use super::schedule::{Entry, Schedule};
use super::{Explorer, breakers, confirmation};
use crate::judge::verdict::Violation;
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::run::{Choice, Halt, OutageTrial};
use crate::step::ids::{LineNumber, StepId};
use crate::step::{Outage, hash};

/// The maximum number of runs that are repeated with another kind of failure.
const TRIALS_MAX: usize = 32;

/// The schedules that end at such a failure, each with a hash of the struck actor's way there.
/// One more than `TRIALS_MAX` is kept, which shows that the limit was exceeded.
#[derive(Default)]
pub(super) struct Trials(Vec<(u64, Schedule)>);

impl Trials {
    /// Saves the trials that a run asks for, unless an earlier run has reached its outage in the same way.
    pub(crate) fn add_outages(&mut self, record: &Record, serial: Option<&Record>) {
        let Some(fault) = record.moves().position(Choice::is_fault) else { return };
        let sender = record.moves()[fault].actor();
        let own = record.moves()[..=fault].iter().filter(|choice| choice.actor() == sender);
        let path: Vec<_> = own.map(|choice| choice.offered.shape).collect();
        for trial in record.outage_trials() {
            let is_useful = match trial {
                OutageTrial::Refusal => !record.breaks_an_invariant(),
                OutageTrial::OneMessage => {
                    record.steps().iter().any(|step| matches!(step.outage(), Some(Outage::Call(..))))
                        || serial.into_iter().chain([record]).any(publishes_twice)
                }
            };
            let key = hash((trial, sender, &path));
            if is_useful && self.has_room_for(key) {
                let mut schedule = Schedule::of(record);
                schedule.variation.outage_trial = Some(*trial);
                schedule.entries.truncate(fault.get() + 1);
                self.0.push((key, schedule));
            }
        }
    }

    /// Saves a trial for each new kind of job that left its record uncommitted when another partition's came.
    pub(crate) fn add_crashes_between_jobs(&mut self, record: &Record) {
        if record.has_fault() {
            return;
        }
        for (next, step) in record.steps().iter_enumerated() {
            let Some(job) = uncommitted_job_before(record, next) else { continue };
            let key =
                hash((step.line, job.iter().map(|own| kind_of_step(record, *own)).collect::<BTreeSet<_>>()));
            if self.has_room_for(key) {
                let mut schedule = Schedule::of(record);
                schedule.variation.awaits_commit_timer = true;
                schedule.entries.truncate(record.move_of_step()[next].get());
                schedule.entries.push(Entry::of(&Choice::auto_commit_and_crash(step.actor)));
                self.0.push((key, schedule));
            }
        }
    }

    fn has_room_for(&self, key: u64) -> bool {
        self.0.len() <= TRIALS_MAX && self.0.iter().all(|(known, _)| *known != key)
    }
}

/// If the step `next` delivers a Kafka record: the steps of its consumer's last job, if that job is over, was for
/// another partition, and committed no offset.
fn uncommitted_job_before(record: &Record, next: StepId) -> Option<Vec<StepId>> {
    let (steps, moves) = (record.steps(), record.move_of_step());
    let partition = |index: StepId| Some(&steps[index].broker().filter(|own| own.topic.is_some())?.subject);
    partition(next)?;
    let own = steps.keys().filter(|index| steps[*index].actor == steps[next].actor);
    let last = own.clone().rfind(|index| *index < next && partition(*index).is_some())?;
    let job: Vec<_> = own.filter(|index| steps[*index].attempt == steps[last].attempt).collect();
    let is_over = job.iter().all(|index| moves[*index] < moves[next]);
    let has_committed =
        job.iter().filter_map(|index| steps[*index].broker()).any(|own| own.act == Act::Commit);
    (is_over && !has_committed && partition(last) != partition(next)).then_some(job)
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
    pub(super) async fn try_other_faults(&mut self) -> Result<(), Halt> {
        let trials = std::mem::take(&mut self.attempt.fault_trials.0);
        if trials.len() > TRIALS_MAX {
            self.attempt.doubts.add(Reason::TooManyFaultTrials { tried: TRIALS_MAX }.at(LineNumber::FIRST));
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
