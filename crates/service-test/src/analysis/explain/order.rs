//! Explains a run whose work was right, but came in another order than in the serial run.

use fake_brokers::BrokerStep;
use sql_check::Cause;

use super::brokers::{delivery_of, message_of, publish_of};
use super::effects::{self, Effect, EffectBody, verb};
use super::history::History;
use super::marks::Marks;
use super::patterns::refusal_at;
use super::{Candidate, CauseTest};
use crate::step::ids::{MessageId, StepId};
use crate::step::{ActorKind, Statement, Step, StepBody, Steps};

/// The most steps that are examined in a search for messages handled out of order.
pub(super) const STEPS_MAX: usize = 200;
/// The length from which a word with a digit is ignored, as a probable timestamp or random id.
const VOLATILE_CHARACTERS: usize = 8;

/// Whether the work of two requests or jobs was interleaved, or one job had several messages at once.
pub(crate) fn has_overlap(steps: &Steps) -> bool {
    let is_delivery = |step: &Step| step.broker().is_some_and(BrokerStep::is_delivery);
    let is_work = |step: &&Step| {
        is_delivery(step)
            || step.body.is_outgoing()
            || matches!(step.body, StepBody::Statement(_) | StepBody::Command(_))
    };
    let work: Vec<_> = steps.iter().filter(is_work).collect();
    let task = |step: &Step| (step.actor, step.line, step.attempt);
    let mut seen = std::collections::HashSet::new();
    work.chunk_by(|one, other| task(one) == task(other))
        .any(|run| !seen.insert(task(run[0])) || run.iter().filter(|step| is_delivery(step)).count() > 1)
}

/// The kind of a step's actor, and a sort key for when its message was published. `None` without a message.
fn age_of(history: &History, step: StepId) -> Option<(ActorKind, usize)> {
    let line = (history.kind(step) == ActorKind::Delivery).then_some(history.steps[step].line);
    Some((history.kind(step), message_of(history, step).map(MessageId::get).or(line.map(|line| line.0))?))
}

/// Chooses the rerun that confirms that step `early` running before `late` caused the violation, if any can.
pub(crate) fn test_of(history: &History, early: StepId, late: &Effect) -> Option<CauseTest> {
    history.evidence.serial_differences?;
    if history.has_fault() {
        Some(CauseTest::WithoutFault)
    } else if history.actor(early) == history.actor(late.step) {
        (!has_overlap(history.steps)).then_some(CauseTest::None)
    } else {
        Some(CauseTest::Delay { step: *history.task(early).first()?, until: late.commit })
    }
}

/// Chooses the rerun that verifies that the message of step `newer` overtook an older one. If their work
/// overlaps, a race may be the cause instead, so the same order must also break without that overlap.
pub(crate) fn reorder_test(history: &History, newer: StepId, late: &Effect) -> Option<CauseTest> {
    let (step, until) = (*history.task(newer).first()?, late.commit);
    let is_work =
        |step: &StepId| matches!(history.steps[*step].body, StepBody::Statement(_) | StepBody::Command(_));
    let older = history.task(late.step).iter().copied().find(is_work)?;
    let newer_end = history.task(newer).iter().copied().rfind(is_work)?;
    Some(if older < newer_end {
        CauseTest::Reorder { step, until, older, newer_end }
    } else {
        CauseTest::Delay { step, until }
    })
}

fn with_deliveries(history: &History, steps: &[StepId]) -> Vec<StepId> {
    let deliveries = steps.iter().filter_map(|step| Some(delivery_of(history, *step)?.step));
    deliveries.chain(steps.iter().copied()).collect()
}

/// Finds a message whose handler found no row because it overtook the older message that writes the row.
pub(crate) fn came_early(history: &History) -> Option<Candidate> {
    let is_empty = |statement: &Statement| statement.row_count == Some(0) && statement.error.is_none();
    let is_unusual = |step: &StepId| {
        history.statement(*step).is_some_and(|own| {
            let serial = history.evidence.serial_steps.iter().filter_map(Step::statement);
            let mut same = serial.filter(|other| other.source == own.source).peekable();
            is_empty(own) && same.peek().is_some() && !same.any(is_empty)
        })
    };
    history.steps.keys().filter(is_unusual).take(STEPS_MAX).find_map(|step| {
        // A write that lost a conflict found no row because it came too late.
        if refusal_at(history, step).is_some() {
            return None;
        }
        let (kind, age) = age_of(history, step)?;
        let publish = message_of(history, step).and_then(|message| publish_of(history, message));
        let is_awaited = |effect: &&Effect| {
            let is_read = |change: &crate::step::rows::RowChange| {
                history.sql(step).names(&change.table.name)
                    && !history.relevance.is_beside_the_finding(change)
            };
            effect.commit > step
                && age_of(history, effect.step).is_some_and(|older| older.0 == kind && older.1 < age)
                && publish.is_none_or(|publish| !history.task(effect.step).contains(&publish))
                && history.changes(effect.step).iter().any(is_read)
        };
        let older = history.effects.iter().find(is_awaited)?;
        let sentence = format!(
            "{} handled a message before an older one's {} had committed, and found no row.",
            history.name(step),
            older.noun(&history.relevance)
        );
        let steps = with_deliveries(history, &[step, older.step, older.commit]);
        let test = match test_of(history, step, older)? {
            CauseTest::Delay { .. } => reorder_test(history, step, older)?,
            test => test,
        };
        Some(Candidate { cause: Cause::with_steps(sentence, steps), test })
    })
}

/// The words of a publish, a call or an insert, without the ids and times that differ between runs.
fn content(effect: &Effect) -> Option<Vec<String>> {
    let text = match effect.body {
        EffectBody::Publish(publish) => String::from_utf8_lossy(publish.body.as_deref()?).into_owned(),
        EffectBody::Call(call) => format!("{} {}", call.target, call.body),
        EffectBody::Write { sql, changes } if changes.iter().all(|change| verb(change) == "insert") => {
            sql.to_owned()
        }
        EffectBody::Write { .. } => return None,
    };
    Some([steady_words(&text), vec![effect.shape.clone()]].concat())
}

/// The words of a text, without probable ids and times.
pub(crate) fn steady_words(text: &str) -> Vec<String> {
    let words = text.split(|letter: char| letter.is_whitespace() || "\"',(){}[]/".contains(letter));
    let is_steady = |word: &&str| {
        word.len() < VOLATILE_CHARACTERS || !word.contains(|letter: char| letter.is_ascii_digit())
    };
    words.filter(is_steady).map(str::to_owned).collect()
}

/// Finds two jobs that made the same publishes, calls or inserts as in the serial run, but in reverse order.
pub(crate) fn overtaken(history: &History) -> Option<Candidate> {
    let relevance = &history.relevance;
    if effects::counts(&history.effects) != effects::counts(&history.serial_effects) {
        return None;
    }
    let serial: Vec<_> = history.serial_effects.iter().take(STEPS_MAX).map(content).collect();
    let place = |effect| {
        let own = Some(content(effect)?);
        Some((effect, serial.iter().position(|other| *other == own)?))
    };
    let is_a_job =
        |effect: &&Effect| matches!(history.kind(effect.step), ActorKind::Worker | ActorKind::Delivery);
    let placed: Vec<_> = history.effects.iter().filter(is_a_job).take(STEPS_MAX).filter_map(place).collect();
    // Reordered effects can explain wrong cells only if a consumer received both as messages.
    let are_cells_right = relevance.rows.iter().all(|row| row.wrong_columns().is_empty());
    let is_consumed = |effect: &Effect| {
        let EffectBody::Publish(publish) = effect.body else { return false };
        let mut steps = history.steps.iter().filter_map(Step::broker);
        steps.any(|step| step.is_delivery() && step.messages.iter().any(|own| publish.messages.contains(own)))
    };
    let pairs = placed.iter().flat_map(|early| placed.iter().map(move |late| (*early, *late)));
    let ((early, _), (late, _)) = pairs
        .filter(|((early, early_place), (late, late_place))| {
            early.commit < late.commit
                && early_place > late_place
                && early.shape == late.shape
                && history.task(early.step) != history.task(late.step)
                && (are_cells_right || is_consumed(early) && is_consumed(late))
        })
        .min_by_key(|((early, _), _)| (!early.is_call(), early.step))?;
    let (name, other, work) = (history.name(early.step), history.name(late.step), early.noun(relevance));
    let overtaken = if name == other { "an older one".to_owned() } else { format!("{other}'s older one") };
    let firsts = [early, late].into_iter().filter_map(|effect| history.task(effect.step).first().copied());
    let steps = firsts.chain([early.step, early.commit, late.step, late.commit]).collect();
    let cause = Cause::with_steps(format!("{name}'s {work} overtook {overtaken}."), steps);
    Some(Candidate { cause, test: test_of(history, early.step, late)? })
}

/// Blames delivery order if the run has only non-overlapping deliveries, ordered unlike the serial run's.
pub(crate) fn delivered_out_of_order(history: &History) -> Option<Candidate> {
    history.evidence.serial_differences?;
    let messages = |steps: &Steps| {
        let deliveries = steps.iter_enumerated().filter_map(|(index, step)| Some((index, step.broker()?)));
        let deliveries = deliveries.filter(|(_, step)| step.is_delivery());
        deliveries.filter_map(|(index, step)| Some((index, *step.messages.first()?))).collect::<Vec<_>>()
    };
    let has_other_work = history.steps.keys().any(|step| delivery_of(history, step).is_none());
    if has_other_work || history.has_fault() || has_overlap(history.steps) {
        return None;
    }
    let (own, serial) = (messages(history.steps), messages(history.evidence.serial_steps));
    let (&(early, _), &(_, usual)) = own.iter().zip(&serial).find(|(own, serial)| own.1 != serial.1)?;
    let &(late, _) = own.iter().find(|(step, message)| *step > early && *message == usual)?;
    let name = history.name(early);
    let sentence =
        format!("{name} got a message that had overtaken another, and the result depends on their order.");
    Some(Candidate { cause: Cause::with_steps(sentence, vec![early, late]), test: CauseTest::None })
}
