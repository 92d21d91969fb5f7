//! Writes the short report of a violation: the wrong value, the steps that matter and the cells that changed.

use std::cmp::Reverse;

use sql_check::{Cause, CauseKind, InvariantResult};
use text::{clip_to, counted};

use super::cells::{final_row, short};
use super::history::History;
use super::lines::Lines;
use super::marks::Marks;
use super::order::has_overlap;
use super::relevance::{FinalRow, Growth};
use super::{Evidence, Mask, Pattern, arrivals, clues, diagnoses, fixes};
use crate::report::{
    ChangedRow, EXIT_INVARIANT, STATUS_INVARIANT, STATUSES_INVARIANT, STUCK_INVARIANT, Summary,
};
use crate::step::ids::{ActorId, StepId};
use crate::step::{Reply, Step, StepBody};

/// The length to which the headline, the cause and each note are truncated.
const SENTENCE_CHARACTERS_MAX: usize = 240;
/// The length to which an actor's name, or a request in the headline, is truncated.
const NAME_CHARACTERS_MAX: usize = 40;
const ROWS_MAX: usize = 4;
/// The most notes on differences from a serial order that a summary has.
const DIFFERENCES_MAX: usize = 2;

/// Builds the short report of a violation. Its size is bounded, however long the run is.
pub(crate) fn summarize(evidence: &Evidence, cause: Option<&Cause>, mask: &dyn Fn(&mut String)) -> Summary {
    let history = History::new(evidence);
    let sentence = |text: &str| short(text, SENTENCE_CHARACTERS_MAX, mask);
    let diagnosis = diagnoses(&history).into_iter().find(|(_, candidate)| Some(&candidate.cause) == cause);
    let pattern = diagnosis.as_ref().and_then(|(pattern, _)| *pattern);
    let fix = diagnosis.and_then(|(_, candidate)| fixes::choose(&history, pattern, &candidate));
    let order = arrivals::order_that_works(&history);
    let mut clues = if fix.is_none() { clues::of(&history, mask) } else { Vec::new() };
    let mut marked = match cause {
        Some(cause) => cause.marked(),
        None => order.iter().chain(&clues).flat_map(|clue| clue.marked()).collect(),
    };
    marked.retain(|step| *step < evidence.steps.next_key());
    let lines = Lines::choose(&history, &marked, cause.is_some(), mask);
    let is_explained = |step: &StepId| cause.is_some_and(|cause| cause.marked().contains(step));
    clues.retain(|clue| clue.marked().iter().all(|step| lines.shown.contains(step) && !is_explained(step)));
    let hidden = marked.iter().filter(|step| !lines.shown.contains(*step)).count();
    let (rows, other_rows) = rows(&history, mask);
    let values = values(&history, &rows, mask);
    let headline = sentence(&headline(&history, values.as_deref()));

    let mut notes: Vec<String> = match evidence.cells {
        [] => growths(&history).iter().map(|text| sentence(text)).collect(),
        cells => cells.iter().take(DIFFERENCES_MAX + 1).map(|text| sentence(text)).collect(),
    };
    notes.retain(|note| !headline.contains(note));
    notes.truncate(DIFFERENCES_MAX);
    let error = evidence.blocker.and_then(|blocker| blocker.error.as_ref());
    notes.extend(error.map(|error| sentence(&format!("The worker printed: {error}"))));
    notes.extend(clues.iter().map(|clue| sentence(&clue.sentence)));
    let left_out: Vec<String> =
        [(hidden, "marked step"), (other_rows, "other changed row"), (lines.other_actors, "other actor")]
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, noun)| counted(count, noun))
            .collect();
    if !left_out.is_empty() {
        notes.push(format!("Not shown: {}.", left_out.join(" and ")));
    }

    let kind = cause.and_then(|cause| cause.kind);

    let name =
        |actor: &ActorId| evidence.actors.get(*actor).map(|actor| clip_to(&actor.name, NAME_CHARACTERS_MAX));
    let mut work = marked.iter().flat_map(|step| history.task(*step)).map(|step| &history.steps[*step].body);
    let has_call = work.any(|body| body.is_outgoing() || matches!(body, StepBody::ServiceCall(_)));
    Summary {
        headline,
        values: values.map(|values| sentence(&values)),
        anomaly: pattern.map(Pattern::name).or(kind.map(CauseKind::name)).map(str::to_owned),
        cause: cause.or(order.as_ref()).map(|cause| sentence(&cause.sentence)),
        fix: fix.map(|fix| fix.advice(has_call)),
        recipe: fix.and_then(|fix| fix.recipe).map(str::to_owned),
        scene: fix.and_then(|fix| fix.scene).map(str::to_owned),
        lanes: lines.actors.iter().map(|actor| name(actor).unwrap_or_default()).collect(),
        lines: lines.lines(),
        rows,
        notes,
    }
}

/// The most relevant changed rows, and the number of changed rows that are left out.
fn rows(history: &History, mask: Mask) -> (Vec<ChangedRow>, usize) {
    let relevance = &history.relevance;
    let has_changed = |row: &FinalRow| row.change.old != row.change.new;
    let mut rows: Vec<(u32, &FinalRow)> = (relevance.rows.iter())
        .filter(|row| has_changed(row) || !row.wrong_columns().is_empty())
        .map(|row| (relevance.of_row(row), row))
        .collect();
    rows.sort_by_key(|(weight, _)| Reverse(*weight));
    let best = rows.first().map_or(0, |(weight, _)| *weight);
    let count = rows.iter().take(ROWS_MAX).take_while(|(weight, _)| 2 * weight > best || best == 0).count();
    let (shown, others) = rows.split_at(count);
    let shown = shown.iter().map(|(_, row)| final_row(row, relevance, mask)).collect();
    (shown, others.iter().filter(|(_, row)| has_changed(row)).count())
}

/// Names the serial run with which this run is compared, which may be serial itself.
fn serial_order(history: &History) -> &'static str {
    if history.has_fault() || has_overlap(history.steps) { "a serial order" } else { "another serial order" }
}

/// Sentences on the tables whose row count differs from the serial run, the most relevant first.
fn growths(history: &History) -> Vec<String> {
    let mut growths: Vec<&Growth> = history.relevance.growths.iter().collect();
    growths.sort_by_key(|growth| Reverse(history.relevance.of_name(&growth.table.name)));
    let change = |rows: isize| match rows {
        0 => "as many rows as before".to_owned(),
        1.. => counted(rows.unsigned_abs(), "new row"),
        _ => format!("{} fewer", counted(rows.unsigned_abs(), "row")),
    };
    let sentence = |growth: &Growth| {
        format!(
            "{}: {}; {} gives {}",
            growth.table.name,
            change(growth.rows),
            serial_order(history),
            change(growth.serial_rows)
        )
    };
    growths.into_iter().map(sentence).collect()
}

fn first_broken<'a>(history: &'a History) -> Option<&'a InvariantResult> {
    history.evidence.ending.invariants.iter().find(|result| !result.holds())
}

/// The values that the user's invariant with this name compared, if its query shows them.
fn compared<'a>(history: &'a History, name: &str) -> Option<&'a str> {
    history.evidence.values.iter().find(|value| value.invariant == name).map(|value| value.found.as_str())
}

/// What the first broken invariant found. Without one, how the rows differ from those of a serial order.
fn values(history: &History, rows: &[ChangedRow], mask: Mask) -> Option<String> {
    let Some(InvariantResult { name, returned }) = first_broken(history) else {
        return history.evidence.cells.first().cloned().or_else(|| difference(history, rows));
    };
    match (name.as_str(), compared(history, name)) {
        (STATUS_INVARIANT, _) => Some(failed_request(history, mask).unwrap_or_else(|| returned.clone())),
        (STATUSES_INVARIANT | EXIT_INVARIANT | STUCK_INVARIANT, _) => Some(returned.clone()),
        (_, Some(found)) => Some(found.to_owned()),
        (_, None) if returned == "false" && has_one_difference(history) => difference(history, rows),
        (_, None) => None,
    }
}

/// One sentence that states the violation by itself. It names the invariant where `values` would not be enough.
fn headline(history: &History, values: Option<&str>) -> String {
    let Some(InvariantResult { name, returned }) = first_broken(history) else {
        return values.unwrap_or("no serial order gives these final rows").to_owned();
    };
    match (name.as_str(), values) {
        (STATUSES_INVARIANT, _) => format!("no serial order gives these statuses: {returned}"),
        (STATUS_INVARIANT | EXIT_INVARIANT | STUCK_INVARIANT, Some(values)) => values.to_owned(),
        (_, Some(values)) if compared(history, name).is_some() => values.to_owned(),
        (_, Some(difference)) => format!("\"{name}\" is false; {difference}"),
        (_, None) if returned == "false" => format!("\"{name}\" is false"),
        (_, None) => format!("\"{name}\" returned {returned}"),
    }
}

/// Whether just one cell or row count differs from the serial run, so that it can be blamed in the headline.
fn has_one_difference(history: &History) -> bool {
    let wrong_cells = history.relevance.rows.iter().map(|row| row.wrong_columns().len());
    wrong_cells.sum::<usize>() + history.relevance.growths.len() == 1
}

/// A sentence on the most relevant cell or row count that differs from the serial run.
fn difference(history: &History, rows: &[ChangedRow]) -> Option<String> {
    let wrong_cell = rows.first().and_then(|row| {
        let cell = row.cells.iter().find(|cell| cell.serial.is_some())?;
        let key = row.key.as_ref().map(|key| format!(", {key}")).unwrap_or_default();
        let (found, serial) = (cell.new.as_ref()?, cell.serial.as_ref()?);
        Some(format!(
            "{}{key}: {} is {found}; {} gives {serial}",
            row.table,
            cell.column,
            serial_order(history)
        ))
    });
    wrong_cell.or_else(|| growths(history).into_iter().next())
}

/// Describes the failed request. None if requests failed in different ways, as the file may allow some.
fn failed_request(history: &History, mask: Mask) -> Option<String> {
    let failure = |(index, step): (StepId, &Step)| match &step.body {
        StepBody::Response(Reply::Answered { status: status @ 500.., .. }) => {
            Some((index, format!("was answered with {status}")))
        }
        StepBody::Response(Reply::Missing(_)) => Some((index, "got no response".to_owned())),
        _ => None,
    };
    let failures: Vec<(StepId, String)> = history.steps.iter_enumerated().filter_map(failure).collect();
    let (step, failure) =
        failures.first().filter(|(_, first)| failures.iter().all(|(_, other)| other == first))?;
    let request = history.task(*step).iter().find_map(|step| match &history.steps[*step].body {
        StepBody::Request(request) => Some(format!("{} {}", request.method, request.target)),
        _ => None,
    })?;
    Some(format!("{}'s `{}` {failure}", history.name(*step), short(&request, NAME_CHARACTERS_MAX, mask)))
}
