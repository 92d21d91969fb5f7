//! Explains what deliveries do without a race: a duplicate takes effect again, or an older message overwrites a newer.

use script::{Cause, CauseKind};

use super::brokers::{delivery_of, was_delayed};
use super::effects::Effect;
use super::history::History;
use super::relevance::{changed_columns, is_same_row};
use super::{Candidate, CauseTest, order};
use crate::step::ActorKind;

/// The most writes, calls and publishes of message handlers that are compared pairwise.
const EFFECTS_MAX: usize = 200;

/// All pairs of writes, calls or publishes made for two different message deliveries, in commit order.
fn pairs<'h, 'a>(history: &'h History<'a>) -> Vec<(&'h Effect<'a>, &'h Effect<'a>)> {
    let is_delivered = |effect: &&Effect| {
        history.kind(effect.step) == ActorKind::Delivery || delivery_of(history, effect.step).is_some()
    };
    let effects: Vec<&Effect> = history.effects.iter().filter(is_delivered).take(EFFECTS_MAX).collect();
    let all = effects.iter().flat_map(|first| effects.iter().map(move |second| (*first, *second)));
    all.filter(|(first, second)| {
        first.commit < second.commit && history.task(first.step) != history.task(second.step)
    })
    .collect()
}

/// A sort key for when the message that caused `effect` was published: its number, or its test file line.
fn rank(history: &History, effect: &Effect) -> usize {
    delivery_of(history, effect.step).map_or(history.steps[effect.step].line, |(_, message)| message)
}

/// Finds a message that took effect twice. No rerun tests this, so the effect must relate to the violation.
pub fn duplicate(history: &History) -> Option<Candidate> {
    let (first, again) = pairs(history)
        .into_iter()
        .filter(|(first, again)| rank(history, first) == rank(history, again) && first.shape == again.shape)
        .filter(|(_, again)| again.makes_a_difference() && again.weight(&history.relevance) > 0)
        .max_by_key(|(_, again)| again.weight(&history.relevance))?;
    let (one, other) = (history.name(first.step), history.name(again.step));
    let work = again.noun(&history.relevance);
    let sentence = match delivery_of(history, again.step) {
        Some(_) => format!("{other} got a message that had been handled, and its {work} ran twice."),
        None => format!("{one} and {other} delivered the same message, and its {work} ran twice."),
    };
    let cause = Cause::new(sentence, vec![first.step, first.commit, again.step, again.commit]);
    Some(Candidate { cause: cause.with_kind(CauseKind::HandledTwice), test: CauseTest::None })
}

pub fn stale_overwrite(history: &History) -> Option<(u32, Candidate)> {
    let mut overwrites = Vec::new();
    for (newer, older) in pairs(history) {
        if rank(history, older) >= rank(history, newer) {
            continue;
        }
        for change in history.changes(older.step) {
            if !history.changes(newer.step).iter().any(|earlier| is_same_row(earlier, change)) {
                continue;
            }
            let is_replaced =
                |column: &usize| history.sql(older.step).replaces(&change.table.columns[*column].name);
            let columns = changed_columns(change).into_iter().filter(is_replaced);
            let column = columns.max_by_key(|column| history.relevance.of_column(&change.table, *column));
            overwrites.extend(column.map(|column| (newer, older, change, column)));
        }
    }
    let (newer, older, change, column) =
        overwrites.into_iter().max_by_key(|(_, _, change, _)| history.relevance.of_change(change))?;
    let (late, early) = (history.name(older.step), history.name(newer.step));
    let cell = format!("{}.{}", change.table.name, change.table.columns[column].name);
    let mut steps = vec![newer.step, newer.commit, older.step, older.commit];
    let deliveries = delivery_of(history, older.step).zip(delivery_of(history, newer.step));
    let sentence = match deliveries {
        Some(((old_delivery, _), (new_delivery, _))) => {
            steps.extend([old_delivery, new_delivery]);
            let newer = if late == early { "a newer one".to_owned() } else { format!("{early}'s newer one") };
            format!("{late} applied an older message after {newer}, and overwrote `{cell}`.")
        }
        None => {
            format!("{late} is the older message, but it was applied after {early} and overwrote `{cell}`.")
        }
    };
    let test = match deliveries {
        // Two handlers of one process overlapped, and their steps cannot be told apart.
        Some(((old_delivery, _), _)) if late == early && old_delivery < newer.commit => return None,
        Some(_) if history.has_fault() => CauseTest::WithoutFault,
        // A broker delay reordered the messages, so no rerun can deliver them in the other order.
        Some(((_, message), _))
            if was_delayed(history, message) && history.relevance.of_change(change) > 0 =>
        {
            CauseTest::None
        }
        // Delaying one worker cannot reorder its own jobs, so the passing serial run serves as the proof.
        Some(_) if late == early => history.evidence.serial_differences.map(|_| CauseTest::None)?,
        _ => order::reorder_test(history, newer.step, older)?,
    };
    let cause = Cause::new(sentence, steps);
    Some((
        history.relevance.of_change(change),
        Candidate { cause: cause.with_kind(CauseKind::StaleOverwrite), test },
    ))
}
