//! Explains what deliveries do without a race: a duplicate takes effect again, or an older message follows a newer.

use sql_check::{Cause, CauseKind};

use super::Weight;
use super::brokers::{Delivered, delivery_of, was_delayed};
use super::effects::Effect;
use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::reads::find_cell;
use super::relevance::{changed_columns, is_same_row, number};
use super::{Candidate, CauseTest, order};
use crate::step::ids::{ColumnId, StepId};
use crate::step::rows::{Row, RowChange};
use crate::step::{ActorKind, StepBody};

/// The most writes, calls and publishes of message handlers that are compared pairwise.
const EFFECTS_MAX: usize = 200;

fn is_delivered(history: &History, step: StepId) -> bool {
    history.kind(step) == ActorKind::Delivery || delivery_of(history, step).is_some()
}

/// All pairs of writes, calls or publishes made for two different message deliveries, in commit order.
fn pairs<'h, 'a>(history: &'h History<'a>) -> Vec<(&'h Effect<'a>, &'h Effect<'a>)> {
    let effects: Vec<&Effect> = history
        .effects
        .iter()
        .filter(|effect| is_delivered(history, effect.step))
        .take(EFFECTS_MAX)
        .collect();
    let all = effects.iter().flat_map(|first| effects.iter().map(move |second| (*first, *second)));
    all.filter(|(first, second)| {
        first.commit < second.commit && history.task(first.step) != history.task(second.step)
    })
    .collect()
}

/// A sort key for when the message that caused `step` was published: its number, or its test file line.
fn rank(history: &History, step: StepId) -> usize {
    delivery_of(history, step).map_or(history.steps[step].line.0, |delivery| delivery.message.get())
}

/// Finds a message that took effect twice. No rerun tests this, so the effect must relate to the violation.
pub(super) fn duplicate(history: &History) -> Option<Candidate> {
    let (first, again) = pairs(history)
        .into_iter()
        .filter(|(first, again)| {
            rank(history, first.step) == rank(history, again.step) && first.shape == again.shape
        })
        .filter(|(_, again)| again.makes_a_difference() && again.weight(&history.relevance) > 0)
        .max_by_key(|(_, again)| again.weight(&history.relevance))?;
    let (one, other) = (history.name(first.step), history.name(again.step));
    let work = again.noun(&history.relevance);
    let sentence = match delivery_of(history, again.step) {
        Some(_) => format!("{other} got a message that had been handled, and its {work} ran twice."),
        None => format!("{one} and {other} delivered the same message, and its {work} ran twice."),
    };
    let cause = Cause::with_steps(sentence, vec![first.step, first.commit, again.step, again.commit]);
    Some(Candidate { cause: cause.with_kind(CauseKind::HandledTwice), test: CauseTest::None })
}

pub(crate) fn stale_overwrite(history: &History) -> Option<(Weight, Candidate)> {
    let mut overwrites = Vec::new();
    for (newer, older) in pairs(history) {
        if rank(history, older.step) >= rank(history, newer.step) {
            continue;
        }
        for change in history.changes(older.step) {
            if !history.changes(newer.step).iter().any(|earlier| is_same_row(earlier, change)) {
                continue;
            }
            let is_replaced =
                |column: &ColumnId| history.sql(older.step).replaces(&change.table.columns[*column].name);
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
        Some((Delivered { step: old_delivery, .. }, Delivered { step: new_delivery, .. })) => {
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
        Some((old, _)) if late == early && old.step < newer.commit => return None,
        Some(_) if history.has_fault() => CauseTest::WithoutFault,
        // A broker delay reordered the messages, so no rerun can deliver them in the other order.
        Some((Delivered { message, .. }, _))
            if was_delayed(history, message) && history.relevance.of_change(change) > 0 =>
        {
            CauseTest::None
        }
        // Delaying one worker cannot reorder its own jobs, so the passing serial run serves as the proof.
        Some(_) if late == early => history.evidence.serial_differences.map(|_| CauseTest::None)?,
        _ => order::reorder_test(history, newer.step, older)?,
    };
    let cause = Cause::with_steps(sentence, steps);
    Some((
        history.relevance.of_change(change),
        Candidate { cause: cause.with_kind(CauseKind::StaleOverwrite), test },
    ))
}

/// Whether the write `older` builds on the row's old value, or sets a column that the write `newer` leaves alone.
pub(crate) fn carries_change(history: &History, older: StepId, newer: StepId) -> bool {
    let (sql, newer_sql) = (history.sql(older), history.sql(newer));
    let is_change = |change: &RowChange, column: ColumnId| {
        let name = &change.table.columns[column].name;
        let (old, new) = (number(change.old.as_ref(), column), number(change.new.as_ref(), column));
        let is_read =
            |step: &StepId| *step < older && has_read(history, *step, change, change.old.as_ref(), column);
        let is_computed = new.is_some_and(|new| !is_in_message(history, older, new))
            && history.task(older).iter().any(is_read);
        // An ORM counts a row's updates in such a column.
        let is_lock_version = old.map(|old| old + 1.0) == new && name.to_lowercase().ends_with("version");
        sql.names(name) && !is_lock_version && (is_computed || !sql.replaces(name) || !newer_sql.names(name))
    };
    let mut changes = history.changes(older).iter();
    changes.any(|change| changed_columns(change).into_iter().any(|column| is_change(change, column)))
}

/// Whether the statement at `step` returned this cell of `row`.
fn has_read(
    history: &History,
    step: StepId,
    change: &RowChange,
    row: Option<&Row>,
    column: ColumnId,
) -> bool {
    let Some((statement, row)) = history.statement(step).zip(row) else { return false };
    let is_renamed = |result: &Row| row.get(column).is_some_and(|value| result.contains(value));
    find_cell(statement, change, row, column).is_some()
        || history.sql(step).names(&change.table.columns[column].name)
            && statement.rows.iter().any(is_renamed)
}

/// Whether the message that led to `step` contains this number.
fn is_in_message(history: &History, step: StepId, value: f64) -> bool {
    let body = match history.task(step).first().map(|first| &history.steps[*first].body) {
        Some(StepBody::Request(request)) => request.body.as_bytes(),
        Some(StepBody::Broker(delivery)) => delivery.body.as_deref().unwrap_or_default(),
        _ => return false,
    };
    let is_separator = |letter: char| !letter.is_ascii_digit() && !"-.".contains(letter);
    String::from_utf8_lossy(body).split(is_separator).any(|word| word.parse::<f64>() == Ok(value))
}

/// Finds an older message that came to a row after a newer one, and whose change was then skipped or applied late.
pub(crate) fn out_of_sequence(history: &History) -> Option<(Pattern, Candidate)> {
    let delivered = || history.steps.keys().filter(|step| is_delivered(history, *step)).take(EFFECTS_MAX);
    let candidate =
        delivered().filter(|newer| !history.has_fault() && history.is_effect(*newer)).find_map(|newer| {
            let change = history.changes(newer).first().filter(|own| history.relevance.of_change(own) > 0)?;
            let mut older = delivered().filter(|step| rank(history, *step) < rank(history, newer));
            older.find_map(|older| late_change(history, older, newer, change))
        })?;
    Some((Pattern::OutOfSequence, candidate))
}

/// Explains the statement `older`, if its message first came to the row after the write `newer` had committed.
fn late_change(history: &History, older: StepId, newer: StepId, change: &RowChange) -> Option<Candidate> {
    let (table, task, commit) = (&change.table, history.task(older), history.commit(newer)?);
    let is_look =
        |step: &StepId| rank(history, *step) == rank(history, older) && history.sql(*step).names(&table.name);
    if older < commit || !is_look(&older) || commit.earlier().any(|step| is_look(&step)) {
        return None;
    }
    let writes_row = |step: StepId| history.changes(step).iter().any(|own| is_same_row(own, change));
    let checks = |column: ColumnId| match history.statement(older).and_then(|own| own.row_count) {
        Some(0) => history.sql(older).filters_by(&table.columns[column].name),
        _ => has_read(history, older, change, change.new.as_ref(), column),
    };
    // A message that only reads the row, or runs other code, is no event of the same entity.
    let is_same_handler =
        history.task(newer).iter().any(|step| history.sql(*step).shape() == history.sql(older).shape());
    let written = if change.old.is_some() { changed_columns(change) } else { table.columns.keys().collect() };
    let outcome = if writes_row(older) && carries_change(history, older, newer) {
        "applied its change out of order"
    } else if (is_same_handler || history.sql(older).verb().is_some())
        && !task.iter().any(|step| writes_row(*step))
        && written.into_iter().any(checks)
    {
        "skipped its change"
    } else {
        return None;
    };
    let (start, late) = (*history.task(newer).first()?, history.name(older));
    let test = if history.actor(older) == history.actor(newer) {
        history.evidence.serial_differences.map(|_| CauseTest::None)?
    } else {
        CauseTest::Delay { step: start, until: *task.last()? }
    };
    let sentence = format!(
        "{late} handled an older message after a newer one had changed `{}`, and {outcome}.",
        table.name
    );
    Some(Candidate {
        cause: Cause::with_steps(sentence, vec![start, newer, commit, *task.first()?, older]),
        test,
    })
}
