//! Explains a call or a publish that failed in an outage and was never repeated successfully.

use std::ops::Range;

use fake_brokers::{Protocol, PublishError};
use sql_check::{Cause, CauseKind};

use super::brokers::message_of;
use super::effects::{Effect, EffectBody, shape_of_call, shape_of_publish};
use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::{Candidate, CauseTest};
use crate::step::ids::StepId;
use crate::step::rows::RowChange;
use crate::step::{ActorKind, Outage, Reply, Step, StepBody, Steps};

/// A call or a publish without its values, used to match a failed attempt with successful ones.
fn shape_of(body: &StepBody) -> Option<String> {
    match body {
        StepBody::Call(call) | StepBody::ServiceCall(call) => Some(shape_of_call(call)),
        StepBody::Broker(publish) if body.is_outgoing() => Some(shape_of_publish(publish)),
        _ => None,
    }
}

/// Counts the successful calls or published messages whose text without values equals `shape`.
fn count(steps: &Steps, shape: &str) -> usize {
    let alike = steps.iter().filter(|step| shape_of(&step.body).is_some_and(|own| own == shape));
    alike.map(|step| step.broker().map_or(1, |publish| publish.messages.len())).sum()
}

/// Names the failed call or publish for a sentence, such as "call `POST /charges`".
pub(crate) fn noun(history: &History, outage: &Outage) -> String {
    match outage {
        Outage::Call(call, ..) => EffectBody::Call(call).noun(&history.relevance),
        Outage::Publish(publish, _) => EffectBody::Publish(publish).noun(&history.relevance),
    }
}

/// The possible explanations of a violation in which a call or publish failed in an outage and was lost.
pub(super) fn causes(history: &History) -> Vec<(Pattern, Candidate)> {
    let Some(failure) = Failure::find(history) else { return Vec::new() };
    match (failure.outage, failure.retry) {
        (Outage::Publish(_, error), _) if !error.is_reported() => {
            failure.given_up(Pattern::UnconfirmedPublish).into_iter().collect::<Vec<_>>()
        }
        (_, Some(retry)) => [failure.stored(retry), failure.not_reconnected(), failure.recorded_early(retry)]
            .into_iter()
            .flatten()
            .collect(),
        (Outage::Call(..), None) => failure.given_up(Pattern::FailedCall).into_iter().collect::<Vec<_>>(),
        (Outage::Publish(..), None) => failure
            .given_up(Pattern::FailedPublish)
            .or_else(|| failure.not_reconnected())
            .into_iter()
            .collect::<Vec<_>>(),
    }
}

/// Whether a call or a publish failed in an injected outage, and never succeeded afterwards.
pub(crate) fn has_left_work(history: &History) -> bool {
    Failure::find(history).is_some()
}

/// Whether the run has an outage, after which no operation like the failed one took effect.
pub(crate) fn has_no_success_after_outage(steps: &Steps) -> bool {
    let failed = |(index, step): (StepId, &Step)| Some((index, shape_of(&step.outage()?.attempt())?));
    steps.iter_enumerated().find_map(failed).is_some_and(|(fault, shape)| count(&steps[fault..], &shape) == 0)
}

/// A call or a publish that never succeeded, and the steps of its request or job.
struct Failure<'h, 'a> {
    history: &'h History<'a>,
    fault: StepId,
    outage: &'a Outage,
    /// The last write that the request or job committed before the failure. `later` is the first after it.
    earlier: Option<&'h Effect<'a>>,
    later: Option<&'h Effect<'a>>,
    /// The step in which the same request or message came again.
    retry: Option<StepId>,
}

impl<'h, 'a> Failure<'h, 'a> {
    fn find(history: &'h History<'a>) -> Option<Self> {
        let (fault, outage) =
            history.steps.iter_enumerated().find_map(|(index, step)| Some((index, step.outage()?)))?;
        let shape = shape_of(&outage.attempt())?;
        let serial = history.evidence.serial_steps;
        let is_missing = if serial.is_empty() {
            has_no_success_after_outage(history.steps)
        } else {
            count(history.steps, &shape) < count(serial, &shape)
        };
        if !is_missing {
            return None;
        }
        let (task, struck) = (history.task(fault), &history.steps[fault]);
        let writes =
            || history.effects.iter().filter(|own| !own.is_call() && task.binary_search(&own.step).is_ok());
        let message = |step: StepId| message_of(history, step);
        let is_same_work = |step: &StepId| match history.kind(fault) {
            _ if history.steps[*step].line != struck.line || task.contains(step) => false,
            ActorKind::Worker => message(fault).is_some() && message(*step) == message(fault),
            _ => history.actor(*step) == struck.actor,
        };
        Some(Self {
            history,
            fault,
            outage,
            earlier: writes().rfind(|write| write.commit < fault),
            later: writes().find(|write| write.commit > fault),
            retry: fault.until(history.steps.next_key()).find(is_same_work),
        })
    }

    /// Builds a possible cause that reads "ann's call … failed", followed by `sequel`.
    fn candidate(
        &self,
        sequel: &str,
        write: Option<&Effect>,
        step: Option<StepId>,
        test: CauseTest,
    ) -> Candidate {
        let (name, failed) = (self.history.name(self.fault), noun(self.history, self.outage));
        let steps =
            write.into_iter().flat_map(|write| [write.step, write.commit]).chain([self.fault]).chain(step);
        let mut cause = Cause::with_steps(format!("{name}'s {failed} failed{sequel}."), steps.collect());
        cause.kind = matches!(self.outage, Outage::Publish(..)).then_some(CauseKind::EventLost);
        Candidate { cause, test }
    }

    /// Explains a failure that was ignored: the request or job ended as if done, so it was never retried.
    fn given_up(&self, pattern: Pattern) -> Option<(Pattern, Candidate)> {
        let (history, relevance) = (self.history, &self.history.relevance);
        let end = history.task(self.fault).iter().copied().find(|step| ends_as_done(&history.steps[*step]));
        let fate = if pattern == Pattern::UnconfirmedPublish { "went unnoticed" } else { "was given up" };
        let sequel = match (self.later, self.earlier) {
            (Some(write), _) => format!(" and {fate}, but its {} was committed", write.noun(relevance)),
            (None, Some(write)) => format!(" after its {} was committed, and {fate}", write.noun(relevance)),
            (None, None) => end.map(|_| format!(", and {} went on without it", history.name(self.fault)))?,
        };
        Some((pattern, self.candidate(&sequel, self.later.or(self.earlier), end, CauseTest::WithoutFault)))
    }

    /// Finds the failed attempt's write that may have made the retry skip its work: one committed in the step
    /// range `commits`, to a table that the retry queried.
    fn seen_by(&self, retry: StepId, commits: Range<StepId>) -> Option<&'h Effect<'a>> {
        let history = self.history;
        let is_own = |write: &&Effect| {
            commits.contains(&write.commit) && history.task(self.fault).contains(&write.step)
        };
        let inserts = |step: StepId| history.changes(step).iter().any(|change| change.old.is_none());
        let looks =
            history.task(retry).iter().filter(|step| history.statement(**step).is_some() && !inserts(**step));
        looks.rev().find_map(|look| {
            let is_named = |change: &RowChange| history.sql(*look).names(&change.table.name);
            history
                .effects
                .iter()
                .filter(is_own)
                .rfind(|write| history.changes(write.step).iter().any(is_named))
        })
    }

    fn stored(&self, retry: StepId) -> Option<(Pattern, Candidate)> {
        let seen = self.seen_by(retry, self.fault..retry);
        let write = seen?.noun(&self.history.relevance);
        let sequel = format!(", but its {write} was committed, and the retry then skipped the work");
        let test = CauseTest::CrashInstead { ends_well: true };
        Some((Pattern::StoredFailure, self.candidate(&sequel, seen, Some(retry), test)))
    }

    fn recorded_early(&self, retry: StepId) -> Option<(Pattern, Candidate)> {
        let seen = self.seen_by(retry, StepId::FIRST..self.fault);
        let write = seen?.noun(&self.history.relevance);
        let sequel = format!(" after its {write} was committed, and the retry then skipped the work");
        let test = CauseTest::CrashInstead { ends_well: false };
        Some((Pattern::RecordedEarly, self.candidate(&sequel, seen, Some(retry), test)))
    }

    /// Explains a process that never published after a RabbitMQ outage. Kafka and SQS clients auto-reconnect.
    fn not_reconnected(&self) -> Option<(Pattern, Candidate)> {
        let Outage::Publish(_, PublishError::Down(Protocol::Amqp)) = self.outage else { return None };
        let steps = &self.history.steps[self.fault..];
        let publishes = |step: &Step| {
            step.process == steps[StepId::FIRST].process && step.broker().is_some() && step.body.is_outgoing()
        };
        let sequel = " with its connection, and the process published nothing once RabbitMQ was back";
        let candidate = self.candidate(sequel, None, None, CauseTest::CrashInstead { ends_well: true });
        (!steps.iter().any(publishes)).then_some((Pattern::NoReconnect, candidate))
    }
}

/// Whether the step tells a client or a broker that it need not try again.
fn ends_as_done(step: &Step) -> bool {
    match &step.body {
        StepBody::Response(reply) => matches!(reply, Reply::Answered { status: ..500, .. }),
        StepBody::Broker(sent) => matches!(sent.act, fake_brokers::Act::Ack | fake_brokers::Act::Commit),
        _ => false,
    }
}
