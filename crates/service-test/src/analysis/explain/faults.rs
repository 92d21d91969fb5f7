//! Explains what an injected fault led to: work that was done twice, or work that was never done.

use std::cmp::Reverse;

use sql_check::{Cause, CauseKind};

use super::Weight;
use super::attempts::is_mark;
use super::brokers::{acknowledgement, delivery_of, is_loss, is_of_poller};
use super::effects::{self, Effect, EffectBody};
use super::history::History;
use super::marks::Marks;
use super::relevance::is_same_row;
use super::{Candidate, CauseTest, outages};
use crate::step::ids::StepId;
use crate::step::{ActorKind, Fault, StepBody};

/// The most writes, calls and publishes that are compared when a fault's consequences are explained.
const EFFECTS_MAX: usize = 500;

pub(super) fn cause(history: &History) -> Option<Candidate> {
    let (step, fault) = history.steps.iter_enumerated().find_map(|(index, step)| match &step.body {
        StepBody::Fault(Fault::TimePasses(..)) => None,
        StepBody::Fault(fault) => Some((index, fault)),
        _ => None,
    })?;
    let repeated = repeated_elsewhere(history, step, fault).or_else(|| repeated_work(history, step, fault));
    let other = match fault {
        Fault::Crash { was_answered } => missing_work(history, step, *was_answered),
        Fault::Expire(_) if may_hold_a_lease(history, step) => late_write(history, step),
        _ => None,
    };
    let (_, cause) = repeated.into_iter().chain(other).max_by_key(|(weight, _)| *weight)?;
    Some(Candidate { cause, test: CauseTest::WithoutFault })
}

/// Whether the actor that `expiry` paused had written anything. A poller's lease may be a heartbeat, which is no step.
fn may_hold_a_lease(history: &History, expiry: StepId) -> bool {
    let is_write = |step: StepId| {
        history.is_effect(step) || history.steps[step].command().is_some_and(|own| !own.changes.is_empty())
    };
    let has_written =
        expiry.earlier().any(|step| history.actor(step) == history.actor(expiry) && is_write(step));
    !history.evidence.has_plain_pause && (has_written || is_of_poller(history, expiry))
}

/// Says what the fault in `step` did, as a clause that can begin a sentence.
pub(super) fn describe(history: &History, step: StepId) -> String {
    let fault = match &history.steps[step].body {
        StepBody::Fault(fault) => fault,
        StepBody::Broker(_) => return "A message's sender crashed and published it again".to_owned(),
        _ => return String::new(),
    };
    let name = history.crashed_service(step).unwrap_or_else(|| history.name(step));
    match fault {
        Fault::Crash { .. } => format!("{name} crashed"),
        Fault::CdcCrash => "Change data capture restarted".to_owned(),
        Fault::LostResponse(_) => format!("{name}'s response was lost"),
        Fault::LostCall(_) | Fault::LostAnswer(_) => format!("The answer to {name}'s call was lost"),
        Fault::Expire(_) => format!("The fault expire paused {name}"),
        Fault::Outage(outage) => format!("{name}'s {} failed", outages::noun(history, outage)),
        _ => format!("A fault struck {name}"),
    }
}

/// The fallback explanation of a violation: names the injected fault and the last write or call before it.
pub(crate) fn fault_alone(history: &History) -> Option<Candidate> {
    let step = history.steps.position(|step| step.body.is_injected_fault())?;
    let event = describe(history, step);
    let before = struck_effects(history, step).into_iter().rfind(|effect| effect.commit < step);
    let after = history.effects.iter().find(|effect| effect.step > step);
    let moment =
        before.map(|effect| format!(" after the {}", effect.noun(&history.relevance))).unwrap_or_default();
    let steps = before.into_iter().chain(after).map(|effect| effect.step).chain([step]).collect();
    let cause = Cause::with_steps(format!("{event}{moment}. Without that fault, the run ends well."), steps);
    Some(Candidate { cause, test: CauseTest::WithoutFault })
}

/// The committed writes, calls and publishes of the request or job into which the fault was injected.
fn struck_effects<'h, 'a>(history: &'h History<'a>, fault: StepId) -> Vec<&'h Effect<'a>> {
    let task = history.task(fault);
    history
        .effects
        .iter()
        .filter(|effect| task.binary_search(&effect.step).is_ok())
        .take(EFFECTS_MAX)
        .collect()
}

/// Finds work that ran twice after a fault between services: a call was retried, or change data capture
/// published a row again. Returns the cause with its relevance.
fn repeated_elsewhere(history: &History, step: StepId, fault: &Fault) -> Option<(Weight, Cause)> {
    let (counts, serial_counts) =
        (effects::counts(&history.effects), effects::counts(&history.serial_effects));
    let is_call =
        |later: &&StepId| **later > step && matches!(history.steps[**later].body, StepBody::ServiceCall(_));
    let retry = history.task(step).iter().find(is_call).copied();
    let is_repeat = |first: &Effect, again: &Effect| match fault {
        Fault::CdcCrash => first.step > step && history.task(first.step) != history.task(again.step),
        _ => {
            let is_own = |effect: &Effect| history.task(effect.step) == history.task(step);
            is_own(first)
                && is_own(again)
                && first.commit <= step
                && retry.is_some_and(|retry| again.step > retry)
        }
    };
    let is_extra = |effect: &&Effect| {
        counts.get(&*effect.shape) > serial_counts.get(&*effect.shape) && effect.makes_a_difference()
    };
    let extra: Vec<_> = history.effects.iter().filter(is_extra).take(EFFECTS_MAX).collect();
    let (first, again) = (extra.iter().enumerate())
        .flat_map(|(index, first)| extra[index + 1..].iter().map(move |again| (*first, *again)))
        .filter(|(first, again)| first.shape == again.shape && is_repeat(first, again))
        .max_by_key(|(first, again)| {
            (again.weight(&history.relevance), first.is_identical(again), Reverse(again.step))
        })?;
    let work = again.noun(&history.relevance);
    let (sentence, kind) = match (fault, history.crashed_service(step)) {
        (Fault::CdcCrash, _) => {
            let name = history.name(again.step);
            (
                format!("Change data capture published a row again, and {name}'s {work} ran twice."),
                CauseKind::HandledTwice,
            )
        }
        (Fault::LostAnswer(call), _) => {
            let name = call.service.as_deref()?;
            (
                format!("The answer of {name} was lost. The call was sent again, and its {work} ran twice."),
                CauseKind::RepeatedWork,
            )
        }
        (_, Some(name)) => (
            format!("{name} crashed before it answered. The call was sent again, and its {work} ran twice."),
            CauseKind::RepeatedWork,
        ),
        _ => return None,
    };
    let cause = Cause::with_steps(sentence, vec![first.step, first.commit, step, again.step, again.commit]);
    Some((again.weight(&history.relevance), cause.with_kind(kind)))
}

fn repeated_work(history: &History, step: StepId, fault: &Fault) -> Option<(Weight, Cause)> {
    let (counts, serial_counts) =
        (effects::counts(&history.effects), effects::counts(&history.serial_effects));
    let is_expiry = matches!(fault, Fault::Expire(_));
    let has_lost_its_message = is_expiry && is_loss(history, step);
    if is_expiry && !has_lost_its_message && !may_hold_a_lease(history, step) {
        return None;
    }
    let is_lost_call = matches!(fault, Fault::LostCall(_));
    let is_outage = matches!(fault, Fault::Outage(_));
    let is_repeat = |first: &Effect, again: &Effect| {
        let (one, other) = (&history.steps[first.step], &history.steps[again.step]);
        let is_new_attempt = (one.actor, one.attempt) != (other.actor, other.attempt);
        let is_resent =
            one.actor == other.actor && one.line == other.line && history.kind(step) != ActorKind::Worker;
        let is_extra = counts.get(&*first.shape) > serial_counts.get(&*first.shape);
        let is_taken_over = (is_expiry || history.kind(again.step) == ActorKind::Worker) && is_extra;
        first.shape == again.shape
            && first.step != again.step
            && (is_resent || is_taken_over)
            && (is_new_attempt || is_extra && (is_expiry || is_outage || is_lost_call && first.step == step))
            && again.makes_a_difference()
    };
    let later: Vec<&Effect> =
        history.effects.iter().filter(|effect| effect.step > step).take(EFFECTS_MAX).collect();
    let struck = struck_effects(history, step).into_iter().filter(|first| is_expiry || first.commit <= step);
    let (first, again) = struck
        .flat_map(|first| later.iter().map(move |again| (first, *again)))
        .filter(|(first, again)| is_repeat(first, again))
        .max_by_key(|(first, again)| {
            (again.weight(&history.relevance), first.is_identical(again), Reverse(again.step))
        })?;
    let (other, work) = (history.name(again.step), again.noun(&history.relevance));
    let name = history.crashed_service(step).unwrap_or_else(|| history.name(step));
    let repeater = if history.name(step) != other { other } else { "the retry" };
    let sentence = match fault {
        _ if has_lost_its_message && name == other => {
            format!("{name}'s message was delivered again, and its {work} ran twice.")
        }
        _ if has_lost_its_message => {
            format!("{name}'s message went to {other} too, and its {work} ran twice.")
        }
        Fault::Crash { .. }
            if delivery_of(history, step).is_some() && delivery_of(history, again.step).is_some() =>
        {
            format!(
                "{name} crashed after its {work} took effect. The message came again, and {repeater} repeated it."
            )
        }
        Fault::Expire(_) if name == other => {
            format!("{name} was paused while time passed, and its {work} ran twice.")
        }
        Fault::Expire(_) => {
            format!("{name} was paused while time passed, and both it and {other} made the {work}.")
        }
        Fault::Crash { .. } => {
            format!("{name} crashed after its {work} took effect, and {repeater} repeated it.")
        }
        Fault::LostCall(_) if first.step == step => {
            format!("{name}'s {work} took effect, but its answer was lost, and {repeater} repeated it.")
        }
        Fault::LostCall(_) => {
            format!("The answer to {name}'s call was lost, and {repeater} repeated its {work}.")
        }
        Fault::Outage(outage) => format!(
            "{name}'s {} failed after its earlier {work} took effect, and {repeater} repeated that too.",
            outages::noun(history, outage)
        ),
        _ => format!("{name}'s response was lost after its {work} took effect, and {repeater} repeated it."),
    };
    let kind = match history.kind(step) {
        _ if is_expiry && !has_lost_its_message => CauseKind::LeaseLost,
        ActorKind::Worker | ActorKind::Delivery if !is_lost_call => CauseKind::HandledTwice,
        _ => CauseKind::RepeatedWork,
    };
    let cause = Cause::with_steps(sentence, vec![first.step, first.commit, step, again.step, again.commit]);
    Some((again.weight(&history.relevance), cause.with_kind(kind)))
}

/// The most relevant write, call or publish that the crash prevented, judging by the serial run.
pub(crate) fn missing_effect<'h, 'a>(history: &'h History<'a>, crash: StepId) -> Option<&'h Effect<'a>> {
    let (counts, serial_counts) =
        (effects::counts(&history.effects), effects::counts(&history.serial_effects));
    let is_missing = |effect: &&Effect| {
        let (own, serial) = (&history.steps[crash], &history.evidence.serial_steps[effect.step]);
        own.line == serial.line && counts.get(&*effect.shape) < serial_counts.get(&*effect.shape)
    };
    history
        .serial_effects
        .iter()
        .rev()
        .filter(is_missing)
        .max_by_key(|effect| effect.weight(&history.relevance))
}

/// Explains work lost by a crash after a response, an ack or a partial commit. Also returns its relevance.
fn missing_work(history: &History, crash: StepId, was_answered: bool) -> Option<(Weight, Cause)> {
    let struck = struck_effects(history, crash);
    let done = struck
        .iter()
        .filter(|effect| effect.commit < crash)
        .max_by_key(|effect| (effect.commit, effect.weight(&history.relevance)));
    let missing = missing_effect(history, crash)?;
    let (name, lost) = (history.name(crash), missing.noun(&history.relevance));
    let weight = missing.weight(&history.relevance);
    if was_answered {
        let is_response = |step: &StepId| matches!(history.steps[*step].body, StepBody::Response(_));
        let response = history.task(crash).iter().copied().find(is_response);
        let sentence = format!("{name} was answered before the {lost}, which the crash then prevented.");
        let cause = Cause::with_steps(sentence, response.into_iter().chain([crash]).collect());
        return Some((weight, cause.with_kind(CauseKind::AcknowledgedBeforeWork)));
    }
    if let Some((ack, clause)) = acknowledgement(history, crash).filter(|_| !is_of_poller(history, crash)) {
        let sentence = format!("{name} {clause} before the {lost}, which the crash then prevented.");
        return Some((
            weight,
            Cause::with_steps(sentence, vec![ack, crash]).with_kind(CauseKind::AcknowledgedBeforeWork),
        ));
    }
    let done = done?;
    let marks_a_row = match done.body {
        EffectBody::Write { changes, .. } if missing.is_call() => changes.iter().any(is_mark),
        EffectBody::Write { changes, .. } => changes.iter().any(|change| change.old.is_some()),
        EffectBody::Call(_) | EffectBody::Publish(_) => false,
    };
    let kind = if marks_a_row && is_of_poller(history, crash) {
        CauseKind::AcknowledgedBeforeWork
    } else if missing.is_call() && !done.is_call() {
        CauseKind::EventLost
    } else {
        CauseKind::CrashBetweenCommits
    };
    let first = done.noun(&history.relevance);
    let sentence = match history.crashed_service(crash) {
        Some(name) => format!("{name} crashed after the {first} took effect, and the {lost} never followed."),
        None => format!("{name} crashed after its {first} took effect, and the {lost} never followed."),
    };
    Some((weight, Cause::with_steps(sentence, vec![done.step, done.commit, crash]).with_kind(kind)))
}

/// Finds an effect of an expired lease's holder that landed after another actor had taken over.
fn late_write(history: &History, expiry: StepId) -> Option<(Weight, Cause)> {
    let StepBody::Fault(Fault::Expire(leases)) = &history.steps[expiry].body else { return None };
    let takes_over = |effect: &&Effect| {
        let is_lease = |change| leases.iter().any(|lease| is_same_row(lease, change));
        effect.step > expiry
            && history.actor(effect.step) != history.actor(expiry)
            && history.changes(effect.step).iter().any(is_lease)
    };
    let takeover = history.effects.iter().find(takes_over)?;
    let struck = struck_effects(history, expiry).into_iter().filter(|effect| effect.commit > takeover.commit);
    let late = struck.max_by_key(|effect| effect.weight(&history.relevance))?;
    let (name, other, work) =
        (history.name(expiry), history.name(takeover.step), late.noun(&history.relevance));
    let sentence =
        format!("{other} took over after {name} was paused, but {name}'s {work} still took effect.");
    let cause = Cause::with_steps(sentence, vec![expiry, takeover.step, late.step, late.commit]);
    // Subtract one, so that repeated work of equal relevance is preferred as the cause.
    Some((late.weight(&history.relevance).checked_sub(1)?, cause.with_kind(CauseKind::LeaseLost)))
}
