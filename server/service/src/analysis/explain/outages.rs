//! Explains a call or a publish that failed in an outage, and was never made up for.

use script::{Cause, CauseKind};

use super::effects::{Effect, EffectBody, shape_of_call, shape_of_publish};
use super::history::History;
use super::patterns::Pattern;
use super::{Candidate, CauseTest};
use crate::step::{Outage, Reply, Step, StepBody};

/// The shape of a call or a publish, which is the same whether it took effect or failed.
fn shape_of(body: &StepBody) -> Option<String> {
    match body {
        StepBody::Call(call) | StepBody::ServiceCall(call) => Some(shape_of_call(call)),
        StepBody::Broker(publish) if body.is_outgoing() => Some(shape_of_publish(publish)),
        _ => None,
    }
}

/// How many calls or messages of a shape took effect. One publish may carry several messages.
fn count(steps: &[Step], shape: &str) -> usize {
    let alike = steps.iter().filter(|step| shape_of(&step.body).is_some_and(|own| own == shape));
    alike.map(|step| step.broker().map_or(1, |publish| publish.messages.len())).sum()
}

/// The noun for the operation that failed.
pub fn noun(history: &History, outage: &Outage) -> String {
    match outage {
        Outage::Call(call, _) => EffectBody::Call(call).noun(&history.relevance),
        Outage::Publish(publish, _) => EffectBody::Publish(publish).noun(&history.relevance),
    }
}

/// The run has fewer operations like the failed one than the serial run.
pub fn never_repeated(history: &History) -> Option<(Pattern, Candidate)> {
    let (fault, outage) =
        history.steps.iter().enumerate().find_map(|(index, step)| Some((index, step.outage()?)))?;
    let shape = shape_of(&outage.attempt())?;
    if count(history.steps, &shape) >= count(history.evidence.serial_steps, &shape) {
        return None;
    }
    let (name, failed, task) = (history.name(fault), noun(history, outage), history.task(fault));
    let own = || history.effects.iter().filter(|effect| task.binary_search(&effect.step).is_ok());
    let is_write = |effect: &&Effect| !effect.is_call();
    let later = own().filter(is_write).find(|effect| effect.commit > fault);
    let earlier = own().filter(is_write).rfind(|effect| effect.commit < fault);
    let end = history.after(fault).iter().copied().find(|step| ends_as_done(&history.steps[*step]));
    let sentence = match (later, earlier) {
        (Some(write), _) => format!(
            "{name}'s {failed} failed and was never repeated, but its {} was committed.",
            write.noun(&history.relevance)
        ),
        (None, Some(write)) => format!(
            "{name}'s {failed} failed after its {} was committed, and was never repeated.",
            write.noun(&history.relevance)
        ),
        (None, None) if end.is_some() => {
            format!("{name}'s {failed} failed, and {name} went on without repeating it.")
        }
        (None, None) => format!("{name}'s {failed} failed, and was never repeated."),
    };
    let write = later.or(earlier).into_iter().flat_map(|write| [write.step, write.commit]);
    let mut cause = Cause::new(sentence, write.chain([fault]).chain(end).collect());
    let pattern = match outage {
        Outage::Call(..) => Pattern::FailedCall,
        Outage::Publish(_, error) if error.is_reported() => Pattern::FailedPublish,
        Outage::Publish(..) => Pattern::UnconfirmedPublish,
    };
    cause.kind = (pattern != Pattern::FailedCall).then_some(CauseKind::EventLost);
    Some((pattern, Candidate { cause, test: CauseTest::WithoutFault }))
}

/// Whether the step tells a client or a broker that it need not try again.
fn ends_as_done(step: &Step) -> bool {
    match &step.body {
        StepBody::Response(reply) => matches!(reply, Reply::Answered { status: ..500, .. }),
        StepBody::Broker(sent) => matches!(sent.act, broker::Act::Ack | broker::Act::Commit),
        _ => false,
    }
}
