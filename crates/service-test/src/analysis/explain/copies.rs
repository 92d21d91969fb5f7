//! Explains work that ran twice because the sender of a `[[message]]` published it again.

use fake_brokers::Act;
use sql_check::{Cause, CauseKind};

use super::effects::{self, Effect};
use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::{Candidate, CauseTest};
use crate::step::ids::StepId;

/// The most writes, calls and publishes of one message that are compared.
const EFFECTS_MAX: usize = 200;

pub(super) fn handled_twice(history: &History) -> Option<(Pattern, Candidate)> {
    let crash = history.steps.position(|step| step.broker().is_some_and(|own| own.act == Act::Republish))?;
    let [original, copy] = history.steps[crash].broker()?.messages[..] else { return None };
    let of_original = effects_of(history, original);
    let mut of_copy = effects_of(history, copy);
    // A batch with the copy also has the effects of its other message.
    let counts = effects::counts(&history.effects);
    let serial_counts = effects::counts(&history.serial_effects);
    of_copy.retain(|(_, effect)| counts.get(&*effect.shape) > serial_counts.get(&*effect.shape));
    let pairs = of_original.iter().flat_map(|first| of_copy.iter().map(move |again| (*first, *again)));
    let ((first_delivery, first), (delivery, again)) = pairs
        .filter(|((_, first), (_, again))| first.step != again.step && first.shape == again.shape)
        .max_by_key(|(_, (_, again))| again.weight(&history.relevance))?;
    let name = history.name(again.step);
    let work = again.noun(&history.relevance);
    let sentence = format!(
        "A message's sender crashed and published it again. {name} took the copy for a new message, and its \
         {work} ran twice."
    );
    let steps = vec![crash, first_delivery, first.step, first.commit, delivery, again.step, again.commit];
    let cause = Cause::with_steps(sentence, steps).with_kind(CauseKind::HandledTwice);
    Some((Pattern::SecondPublish, Candidate { cause, test: CauseTest::WithoutFault }))
}

/// The effects of the jobs that received the message with this number, each with that delivery.
fn effects_of<'h, 'a>(history: &'h History<'a>, message: usize) -> Vec<(StepId, &'h Effect<'a>)> {
    let delivers_it = |step: &StepId| {
        history.steps[*step].broker().is_some_and(|own| own.is_delivery() && own.messages.contains(&message))
    };
    let with_delivery = |effect: &'h Effect<'a>| {
        let delivery = history.task(effect.step).iter().copied().find(delivers_it)?;
        Some((delivery, effect))
    };
    let effects = history.effects.iter().filter(|effect| effect.makes_a_difference());
    effects.filter_map(with_delivery).take(EFFECTS_MAX).collect()
}
