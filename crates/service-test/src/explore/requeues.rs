//! Repeats a run with a failing message redelivered at once, as RabbitMQ and a Kafka consumer that seeks back do.
//!
//! The search defers such a message until other work is done. That hides what happens when its attempts run out,
//! at the queue's delivery limit or at the consumer's own.

use std::collections::BTreeSet;

use fake_brokers::{Act, Broker, Protocol, Spared};

use super::Explorer;
use super::schedule::{Entry, Schedule};
use crate::file::Assumption;
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::run::{Action, Choice, Halt, QuickRetries};
use crate::step::ids::StepId;

/// Enough attempts to reach RabbitMQ's default delivery limit.
const ATTEMPTS_WITH_LIMIT: usize = 21;
/// Enough attempts to reach a consumer's own limit of ten retries.
const ATTEMPTS_WITHOUT_LIMIT: usize = 11;

/// The messages that were tried, each with the shapes of the moves before its retries. A run adds at most one
/// entry for each message.
pub(super) type Tried = BTreeSet<(usize, BTreeSet<u64>)>;

pub(super) struct Trial {
    /// Ends with the message's last requeue, or else with its last delivery that failed.
    schedule: Schedule,
    /// The move that delivers the message again.
    delivery: Entry,
}

impl Trial {
    fn of(record: &Record, spared: &Spared) -> Option<Self> {
        let last_before = |end: StepId, act: Act| {
            record.steps()[..end].rposition(|step| {
                step.broker().is_some_and(|step| step.act == act && step.messages.contains(&spared.message))
            })
        };
        // In Kafka and SQS, no step gives a message back. Only its next delivery shows that it has failed.
        let end = if spared.protocol == Protocol::Amqp { Act::Requeue } else { Act::Receive };
        let end = last_before(record.steps().next_key(), end)?;
        let failed = last_before(end, Act::Receive)?;
        let mut schedule = Schedule::of(record);
        let delivery = *schedule.entries.get(record.move_of_step()[failed])?;
        let last = if spared.protocol == Protocol::Amqp { end } else { failed };
        schedule.entries.truncate(record.move_of_step()[last].get() + 1);
        let attempts = if spared.has_limit { ATTEMPTS_WITH_LIMIT } else { ATTEMPTS_WITHOUT_LIMIT };
        schedule.variation.quick_retries = Some(QuickRetries { message: spared.message, attempts });
        Some(Self { schedule, delivery })
    }

    /// Picks the message's next delivery, or else the next step of its consumer.
    fn choose_retry(&self, choices: &[Choice]) -> Option<usize> {
        let own = || choices.iter().enumerate().filter(|(_, choice)| choice.actor() == self.delivery.actor);
        own()
            .find(|(_, choice)| choice.offered.shape == self.delivery.shape)
            .or_else(|| {
                own().find(|(_, choice)| matches!(choice.action, Action::Release(_) | Action::Repeat(_)))
            })
            .map(|(index, _)| index)
    }
}

impl Explorer<'_> {
    /// Plans the trials that a run needs. Call right after the run, because this asks the broker.
    pub(super) fn plan_quick_retries(&mut self, record: &Record) -> Vec<(Spared, Trial)> {
        let mut planned = Vec::new();
        for spared in self.evaluator.world().testbed.brokers.ask(Broker::spared_messages) {
            if spared.protocol != Protocol::Amqp {
                self.doubt_retries(&spared);
                // SQS waits between two deliveries, so its limit is reached only if the other work is minutes late.
                if spared.has_limit {
                    continue;
                }
            }
            let Some(trial) = Trial::of(record, &spared) else {
                if spared.was_deferred {
                    self.doubt_requeues(spared);
                }
                continue;
            };
            // Without a limit, consumers usually pause between attempts, so a message gets only one trial.
            let before = trial.schedule.entries.iter().filter(|_| spared.has_limit).map(|entry| entry.shape);
            if self.attempt.quick_retries.insert((spared.message, before.collect())) {
                planned.push((spared, trial));
            }
        }
        planned
    }

    pub(super) async fn try_quick_retries(&mut self, planned: Vec<(Spared, Trial)>) -> Result<(), Halt> {
        for (spared, trial) in planned {
            if self.attempt.findings.has_main() {
                break;
            }
            self.evaluator.warm_up().await?;
            let (reading, mut follower) = (self.evaluator.reading(), trial.schedule.follower());
            let mut run = self.evaluator.runner.begin(&trial.schedule.variation).await?;
            run.follow(|choices, _| follower.choose(choices).or_else(|| trial.choose_retry(choices))).await?;
            let record = run.finish(reading).await?;
            self.budget.count_run();
            let is_spared_again = self
                .evaluator
                .world()
                .testbed
                .brokers
                .ask(Broker::spared_messages)
                .iter()
                .any(|again| again.message == spared.message && again.was_deferred);
            let has_stalled = record.stall().is_some();
            if is_spared_again || has_stalled || !record.doubts().is_empty() {
                self.doubt_requeues(spared);
            }
            if !has_stalled {
                let judged = self.evaluator.judge(record).await?;
                self.consider(judged).await?;
            }
        }
        Ok(())
    }

    /// No number of attempts is enough to wait for another process. A consumer that does the awaited work itself
    /// gets to it between two attempts.
    fn doubt_retries(&mut self, spared: &Spared) {
        let is_assumed = self.evaluator.world().file.assume.contains(&Assumption::NoTimeouts);
        if (spared.has_limit || spared.has_awaited_others) && !is_assumed {
            self.attempt.queue_of_held_message.get_or_insert_with(|| spared.queue.clone());
        }
    }

    fn doubt_requeues(&mut self, spared: Spared) {
        if spared.has_limit {
            self.doubt(Reason::RequeuesMayRunOut { queue: spared.queue });
        }
    }
}
