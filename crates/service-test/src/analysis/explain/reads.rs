//! Explains a statement that missed another actor's commit, and names the anomaly by what its actor did next.

use std::cmp::Reverse;

use sql_check::{Cause, CauseKind};

use super::MissedWrite;
use super::Weight;
use super::brokers::{Delivered, delivery_of, publish_of};
use super::effects::verb;
use super::history::History;
use super::marks::{Marks, numbers};
use super::patterns::Pattern;
use super::relevance::{cell, changed_columns, is_number, is_same_row, is_time};
use super::{Candidate, CauseTest};
use crate::step::ids::{ColumnId, StepId};
use crate::step::rows::{Row, RowChange};
use crate::step::{ActorKind, Statement, StepBody};

/// The most pairs of a read and a missed write that are examined, starting with the most relevant writes.
const PAIRS_MAX: usize = 300;
/// The longest value that a sentence quotes. A truncated secret could not be masked.
const VALUE_CHARACTERS_MAX: usize = 40;
/// The most columns of a query result that a sentence quotes.
const COLUMNS_MAX: usize = 2;
/// The ranking bonus of a possible cause in which a stale read led to a write of the same data.
const DATA_FLOW: u32 = 3;
const UNIQUE_VIOLATIONS: [&str; 2] = ["23505", "23P01"];

/// The violation's possible causes in which a read missed a write, with their scores, the likeliest first.
pub(crate) fn stale_reads(history: &History) -> Vec<(Weight, Candidate)> {
    let mut pairs: Vec<(StepId, StepId, StepId)> = (history.evidence.missed.iter())
        .filter(|missed| history.statement(missed.read).is_some_and(|statement| statement.error.is_none()))
        .filter_map(|&MissedWrite { read, write }| Some((read, write, history.commit(write)?)))
        .filter(|(read, write, _)| history.task(*read).last() > history.task(*write).first())
        .collect();
    pairs.sort_by_cached_key(|(read, write, commit)| {
        (Reverse(history.relevance.of_changes(history.changes(*write))), *commit, Reverse(*read))
    });
    pairs.truncate(PAIRS_MAX);
    let mut found = Vec::new();
    for (read, write, commit) in pairs {
        let Some(statement) = history.statement(read) else { continue };
        let misses = history.changes(write).iter().map(|change| Miss {
            history,
            statement,
            read,
            write,
            commit,
            change,
        });
        found.extend(misses.filter_map(|miss| miss.candidate()).max_by_key(|(weight, _)| *weight));
    }
    found.sort_by_key(|(weight, _)| Reverse(*weight));
    // Drop weak candidates: their reruns could pass merely because the delay serialises the actors.
    let best = found.first().map_or(0, |(weight, _)| *weight);
    found.retain(|(weight, _)| *weight > 0 && 2 * weight > best);
    found
}

/// Finds a client that read a view after its own write, but before a worker had copied that write to the view.
pub(crate) fn lagging_view(history: &History) -> Option<(Pattern, Candidate)> {
    history.evidence.missed.iter().take(PAIRS_MAX).find_map(|&MissedWrite { read, write: copy }| {
        let only_reads = history.sql(read).verb().is_none()
            && !history.task(read).iter().any(|step| history.is_effect(*step));
        if history.kind(read) != ActorKind::Client || history.kind(copy) != ActorKind::Worker || !only_reads {
            return None;
        }
        let (view, commit) = (&history.changes(copy).first()?.table, history.commit(copy)?);
        let is_own = |step: &StepId| history.actor(*step) == history.actor(read) && history.is_effect(*step);
        let writes =
            || read.min(copy).earlier().filter(is_own).filter(|step| !history.changes(*step).is_empty());
        // A table that the client writes itself is a source, and no view.
        if writes().flat_map(|step| history.changes(step)).any(|own| own.table.oid == view.oid) {
            return None;
        }
        let (client, worker) = (history.name(read), history.name(copy));
        let sentence = format!(
            "{client} read `{}` after its own write, but before {worker} had updated that table.",
            view.name
        );
        let cause = Cause::with_steps(sentence, vec![writes().next()?, read, copy, commit]);
        Some((
            Pattern::LaggingView,
            Candidate { cause, test: CauseTest::Delay { step: read, until: commit } },
        ))
    })
}

/// Whether a result column names a table column, perhaps with an ORM's prefix, as in `Stock_id`.
pub(crate) fn is_alias(result: &str, column: &str) -> bool {
    let (result, column) = (result.to_lowercase(), column.to_lowercase());
    result.strip_suffix(&column).is_some_and(|prefix| prefix.is_empty() || prefix.ends_with(['_', '.']))
}

/// Whether a result cell equals a stored cell, where booleans read `t` and `f` instead of `true` and `false`.
fn is_same_value(one: Option<&str>, other: Option<&str>) -> bool {
    one == other || matches!((one, other), (Some("true"), Some("t")) | (Some("false"), Some("f")))
}

/// Locates a cell of a table's `row` in the statement's result, as a row index and a column index.
pub(crate) fn find_cell(
    statement: &Statement,
    change: &RowChange,
    row: &Row,
    column: ColumnId,
) -> Option<(usize, ColumnId)> {
    let aliases = |column: ColumnId| -> Vec<ColumnId> {
        let name = change.table.columns.get(column).map_or("", |info| &info.name);
        statement.columns.keys().filter(|index| is_alias(&statement.columns[*index], name)).collect()
    };
    let position = |result: &Row, column: ColumnId| {
        aliases(column).into_iter().find(|index| is_same_value(cell(result, *index), cell(row, column)))
    };
    let has_key = |result: &Row| {
        change.table.key.iter().all(|key| aliases(*key).is_empty() || position(result, *key).is_some())
    };
    let mut results = statement.rows.iter().enumerate().filter(|(_, result)| has_key(result));
    results.find_map(|(index, result)| Some((index, position(result, column)?)))
}

/// A row that `write` changed and `read` did not see.
struct Miss<'h, 'a> {
    history: &'h History<'a>,
    statement: &'a Statement,
    read: StepId,
    write: StepId,
    commit: StepId,
    change: &'a RowChange,
}

/// The anomaly that followed from a stale read, with its steps and its relevance.
struct Consequence {
    kind: CauseKind,
    steps: Vec<StepId>,
    weight: u32,
}

impl Miss<'_, '_> {
    fn candidate(&self) -> Option<(Weight, Candidate)> {
        let history = self.history;
        let (weight, cause) =
            match self.skipped_by_cursor().or_else(|| self.published_early()).or_else(|| self.queued_early())
            {
                Some(cause) => (2 * DATA_FLOW, cause),
                None if history.sql(self.read).verb().is_some() => self.missed_by_write()?,
                None => self.missed_by_read()?,
            };
        let is_beside = history.relevance.is_beside_the_finding(self.change);
        let relevance = if is_beside { 0 } else { history.relevance.of_change(self.change) };
        let snapshot = history.transaction(self.read).first().filter(|_| self.statement.has_snapshot);
        let test = if self.is_in_one_worker() {
            // Delaying a worker would delay both of its jobs, so the passing serial run is the proof.
            history.evidence.serial_differences.map(|_| CauseTest::None)?
        } else {
            CauseTest::Delay { step: snapshot.copied().unwrap_or(self.read), until: self.commit }
        };
        Some((relevance + weight, Candidate { cause, test }))
    }

    /// Explains a consumer that missed a write because the message was published before the commit.
    fn published_early(&self) -> Option<Cause> {
        let history = self.history;
        let Delivered { step: delivery, message } = delivery_of(history, self.read)?;
        let publish = publish_of(history, message).filter(|step| history.task(self.write).contains(step))?;
        let sentence = format!(
            "{} got the message before {} committed, because it was published first.",
            history.name(self.read),
            self.missed_change()
        );
        Some(
            Cause::with_steps(sentence, self.steps(&[publish, delivery]))
                .with_kind(CauseKind::QueuedBeforeCommit),
        )
    }

    fn steps(&self, more: &[StepId]) -> Vec<StepId> {
        let commits = more
            .iter()
            .filter(|step| self.history.is_effect(**step))
            .filter_map(|step| self.history.commit(*step));
        [self.read, self.write, self.commit].into_iter().chain(more.iter().copied()).chain(commits).collect()
    }

    /// Names the missed write for a sentence, such as "ann's update".
    fn missed_change(&self) -> String {
        if self.is_in_one_worker() {
            return format!("the {} of its other job", verb(self.change));
        }
        format!("{}'s {}", self.history.name(self.write), verb(self.change))
    }

    fn is_in_one_worker(&self) -> bool {
        self.history.actor(self.read) == self.history.actor(self.write)
    }

    fn has_waited(&self) -> bool {
        self.statement.resumed_after >= Some(self.commit)
    }

    fn missed_by_write(&self) -> Option<(Weight, Cause)> {
        let (history, sql) = (self.history, self.history.sql(self.read));
        let has_written_it = history.changes(self.read).iter().any(|own| is_same_row(own, self.change));
        let is_plain_insert = sql.verb() == Some("insert") && !sql.has("select");
        let can_matter = verb(self.change) != "update" || self.changes_its_condition() || sql.has("select");
        // After a wait, a statement sees the new version of the rows that it waited for.
        if is_plain_insert || !can_matter || has_written_it && (self.has_waited() || !sql.has("select")) {
            return None;
        }
        let subject = format!("{}'s {}", history.name(self.read), sql.verb()?);
        let weight = history.relevance.of_changes(history.changes(self.read)).min(DATA_FLOW);
        if self.has_waited() {
            let was_waited_for = self.write
                == *history.transaction(self.write).iter().find(|step| history.is_effect(**step))?;
            let cause = Cause::stale_snapshot(&subject, &self.missed_change(), numbers(self.steps(&[])));
            return Some((weight + u32::from(!was_waited_for), cause));
        }
        let inserts_too = |own: &RowChange| own.old.is_none() && own.table.oid == self.change.table.oid;
        let kind = if verb(self.change) == "insert"
            && sql.has("exists")
            && history.changes(self.read).iter().any(inserts_too)
        {
            CauseKind::DuplicateInsert
        } else if !has_written_it && sql.has("select") && self.is_missed_in_turn(self.read) {
            CauseKind::WriteSkew
        } else {
            CauseKind::CheckThenAct
        };
        Some((
            weight,
            Cause::unseen_write(&subject, &self.missed_change(), numbers(self.steps(&[]))).with_kind(kind),
        ))
    }

    fn changes_its_condition(&self) -> bool {
        let sql = self.history.sql(self.read);
        changed_columns(self.change)
            .into_iter()
            .any(|column| sql.filters_by(&self.change.table.columns[column].name))
    }

    fn missed_by_read(&self) -> Option<(Weight, Cause)> {
        let stale = self.stale_columns();
        let lost = stale.iter().find_map(|column| Some((*column, self.lost_update(*column)?)));
        if lost.as_ref().is_some_and(|(column, _)| !self.reaches_the_finding(*column)) {
            return None;
        }
        let seen = match lost.as_ref().map(|(column, _)| column).or(stale.first()) {
            Some(column) => self.stale_value(*column),
            None => self.stale_result()?,
        };
        let consequence = (lost.map(|(_, consequence)| consequence))
            .or_else(|| self.second_insert())
            .or_else(|| self.read_skew())
            .or_else(|| self.check_after_write())
            .or_else(|| self.decision())?;
        let (reader, steps) = (self.history.name(self.read), self.steps(&consequence.steps));
        let cause = if self.has_waited() {
            Cause::stale_snapshot(
                &format!("{reader}'s read of {seen}"),
                &self.missed_change(),
                numbers(steps),
            )
        } else {
            Cause::stale_read(reader, &seen, &self.missed_change(), numbers(steps))
                .with_kind(consequence.kind)
        };
        Some((consequence.weight, cause))
    }

    /// The updated columns whose old values the read returned, the most relevant first.
    fn stale_columns(&self) -> Vec<ColumnId> {
        let Some(old) = &self.change.old else { return Vec::new() };
        let mut columns = changed_columns(self.change);
        columns.retain(|column| find_cell(self.statement, self.change, old, *column).is_some());
        columns.sort_by_key(|column| Reverse(self.history.relevance.of_column(&self.change.table, *column)));
        columns
    }

    fn stale_value(&self, column: ColumnId) -> String {
        let name = &self.change.table.columns[column].name;
        let found =
            self.change.old.as_ref().and_then(|old| find_cell(self.statement, self.change, old, column));
        let pair = found.and_then(|(row, column)| pair(name, cell(&self.statement.rows[row], column)));
        pair.map_or_else(|| format!("an old `{name}`"), |pair| format!("`{pair}`"))
    }

    /// Describes the read's result, if the missed write would have added or removed a row or changed a total.
    fn stale_result(&self) -> Option<String> {
        let (sql, table) = (self.history.sql(self.read), &self.change.table);
        let is_named = |column: ColumnId| sql.names(&table.columns[column].name);
        let is_computed = sql.aggregates() && changed_columns(self.change).into_iter().any(is_named);
        let moves_a_row = verb(self.change) != "update" || self.changes_its_condition();
        let count = self.statement.row_count.unwrap_or(self.statement.rows.len() as u64);
        if !sql.names(&table.name) || !moves_a_row && !is_computed {
            return None;
        }
        Some(match &self.statement.rows[..] {
            [] => "an empty result".to_owned(),
            [row] if self.statement.columns.len() <= COLUMNS_MAX => {
                let columns = self.statement.columns.iter_enumerated();
                let pairs: Option<Vec<String>> =
                    columns.map(|(index, name)| pair(name, cell(row, index))).collect();
                pairs
                    .map_or_else(|| "a result of 1 row".to_owned(), |pairs| format!("`{}`", pairs.join(", ")))
            }
            [_] => "a result of 1 row".to_owned(),
            _ => format!("a result of {count} rows"),
        })
    }

    /// The steps in which the reader later wrote the row that it had read stale, each with its row change.
    fn rewrites(&self) -> impl Iterator<Item = (StepId, &RowChange)> {
        let effects = self.history.after(self.read).iter().filter(|step| self.history.is_effect(**step));
        effects.filter_map(|&step| {
            Some((step, self.history.changes(step).iter().find(|own| is_same_row(own, self.change))?))
        })
    }

    fn lost_update(&self, column: ColumnId) -> Option<Consequence> {
        let (history, table) = (self.history, &self.change.table);
        let (step, own) = self.rewrites().find(|(step, _)| {
            history.commit(*step) > Some(self.commit)
                && history.sql(*step).replaces(&table.columns[column].name)
        })?;
        // Setting a flag or status to the same value twice is a check-then-act race, not a lost update.
        let is_same_flag = !is_number(table, column)
            && cell(own.new.as_ref()?, column) == cell(self.change.new.as_ref()?, column);
        let is_lost = !is_same_flag && !history.relevance.ends_as_in_serial_run(own, column);
        let steps = self.writers_read(column).into_iter().chain([step]).collect();
        is_lost.then_some(Consequence { kind: CauseKind::LostUpdate, steps, weight: DATA_FLOW + 1 })
    }

    /// Whether the lost update may affect the violation, even via a copy such as a counter in an invoice.
    fn reaches_the_finding(&self, column: ColumnId) -> bool {
        let (history, relevance) = (self.history, &self.history.relevance);
        let versions = self.change.old.iter().chain(&self.change.new);
        let values: Vec<&str> = versions.filter_map(|row| cell(row, column)).collect();
        let takes_value = |own: &RowChange| {
            let has_value = |column: ColumnId| {
                let value = own.new.as_ref().and_then(|row| cell(row, column));
                relevance.of_column(&own.table, column) > 0
                    && value.is_some_and(|value| values.contains(&value))
            };
            own.old.is_none() && own.table.columns.keys().any(has_value)
        };
        let mut later = history.after(self.read).iter().flat_map(|step| history.changes(*step));
        !relevance.is_beside_the_finding(self.change) || later.any(takes_value)
    }

    /// The step in which the writer had read the same old value as the reader.
    fn writers_read(&self, column: ColumnId) -> Option<StepId> {
        let old = self.change.old.as_ref()?;
        let has_cell = |step: &StepId| {
            let statement = self.history.statement(*step);
            statement.is_some_and(|statement| find_cell(statement, self.change, old, column).is_some())
        };
        self.history.task(self.write).iter().copied().filter(|step| *step < self.write).rfind(has_cell)
    }

    fn found_nothing(&self) -> bool {
        match &self.statement.rows[..] {
            [] => true,
            [row] => {
                row.len() == 1
                    && matches!(cell(row, ColumnId::FIRST), Some("0" | "false" | "f"))
                    && !self.history.sql(self.read).has("sum")
            }
            _ => false,
        }
    }

    fn second_insert(&self) -> Option<Consequence> {
        let (history, table) = (self.history, &self.change.table);
        if verb(self.change) != "insert" {
            return None;
        }
        history.after(self.read).iter().find_map(|&step| {
            let is_refused = history.error_code(step).is_some_and(|code| UNIQUE_VIOLATIONS.contains(&code));
            let inserts = |own: &RowChange| own.old.is_none() && own.table.oid == table.oid;
            let (kind, weight) = if is_refused && history.sql(step).names(&table.name) {
                (CauseKind::UniqueViolation, 2 * DATA_FLOW)
            } else if !history.is_effect(step) || !history.changes(step).iter().any(inserts) {
                return None;
            } else if self.found_nothing() {
                (CauseKind::DuplicateInsert, DATA_FLOW)
            } else if self.is_mutual(step) {
                (CauseKind::WriteSkew, DATA_FLOW)
            } else {
                (CauseKind::CheckThenAct, DATA_FLOW)
            };
            Some(Consequence { kind, steps: vec![step], weight })
        })
    }

    /// Whether the writer, before its own write, also missed the reader's write `own_write`.
    fn is_mutual(&self, own_write: StepId) -> bool {
        let task = self.history.task(self.write);
        let mut missed = self.history.evidence.missed.iter();
        missed.any(|MissedWrite { read, write }| {
            *write == own_write && *read < self.write && task.binary_search(read).is_ok()
        })
    }

    /// Whether any statement of the writer's transaction missed the reader's write `own_write`.
    fn is_missed_in_turn(&self, own_write: StepId) -> bool {
        let transaction = self.history.transaction(self.write);
        self.history
            .evidence
            .missed
            .iter()
            .any(|MissedWrite { read, write }| *write == own_write && transaction.contains(read))
    }

    /// Finds a write skew in which each transaction wrote its row first, then checked without the other's.
    fn check_after_write(&self) -> Option<Consequence> {
        let history = self.history;
        let commit = history.commit(self.read).filter(|_| self.rewrites().next().is_none())?;
        let is_skewed = |step: &StepId| {
            let changes = history.changes(*step);
            *step < self.read
                && changes.iter().all(|own| !is_same_row(own, self.change))
                && history.relevance.of_changes(changes) > 0
                && self.is_missed_in_turn(*step)
        };
        let write = history.transaction(self.read).iter().copied().find(is_skewed)?;
        Some(Consequence { kind: CauseKind::WriteSkew, steps: vec![write, commit], weight: DATA_FLOW })
    }

    /// Finds a read skew: a later query of the reader saw another row that the missed transaction wrote.
    fn read_skew(&self) -> Option<Consequence> {
        let history = self.history;
        let writes = history.transaction(self.write).iter().flat_map(|step| history.changes(*step));
        let others: Vec<&RowChange> =
            writes.filter(|other| !is_same_row(other, self.change)).take(PAIRS_MAX).collect();
        let sees_commit = |step: &&StepId| {
            let Some(statement) = history.statement(**step).filter(|statement| !statement.rows.is_empty())
            else {
                return false;
            };
            others.iter().any(|other| {
                let has_new_cell = |column| {
                    other.new.as_ref().is_some_and(|new| find_cell(statement, other, new, column).is_some())
                };
                history.sql(**step).names(&other.table.name)
                    && changed_columns(other).into_iter().any(has_new_cell)
            })
        };
        if self.rewrites().next().is_some() || self.found_nothing() {
            return None;
        }
        let queries =
            history.after(self.read).iter().filter(|step| **step > self.commit && !history.is_effect(**step));
        let second = queries.take(PAIRS_MAX).find(sees_commit)?;
        Some(Consequence { kind: CauseKind::ReadSkew, steps: vec![*second], weight: DATA_FLOW - 1 })
    }

    /// Classifies the anomaly by the reader's most relevant effect or error after the stale read.
    fn decision(&self) -> Option<Consequence> {
        let history = self.history;
        let weigh = |&step: &StepId| match &history.steps[step].body {
            StepBody::Call(_) => Some((history.relevance.of_calls(), step)),
            _ if history.error_code(step).is_some() => Some((1, step)),
            _ => history.is_effect(step).then(|| (history.relevance.of_changes(history.changes(step)), step)),
        };
        let (weight, action) =
            history.after(self.read).iter().rev().filter_map(weigh).max_by_key(|(weight, _)| *weight)?;
        let rewrite = self.rewrites().next().map(|(step, _)| step);
        let is_consumer =
            |step: StepId| matches!(history.kind(step), ActorKind::Worker | ActorKind::Delivery);
        let is_same_work = is_consumer(self.read)
            && history.steps[self.read].line == history.steps[self.write].line
            && rewrite.is_some_and(|step| history.sql(step).shape() == history.sql(self.write).shape());
        let kind = match rewrite {
            _ if is_same_work => CauseKind::HandledTwice,
            None if self.is_mutual(action) => CauseKind::WriteSkew,
            _ => CauseKind::CheckThenAct,
        };
        let weight = match rewrite {
            // A raced status check gets the weight of the action it guards, just below a race on that data.
            Some(step) if step < action && weight > 0 && self.is_guard(step) => weight + DATA_FLOW - 1,
            _ => weight.min(DATA_FLOW - 1) + u32::from(weight > 0 && rewrite.is_some()),
        };
        Some(Consequence { kind, steps: rewrite.into_iter().chain([action]).collect(), weight })
    }

    /// Whether the race is on a status or flag that only guards other work: both actors set the same value.
    fn is_guard(&self, rewrite: StepId) -> bool {
        let (history, table) = (self.history, &self.change.table);
        let own = history.changes(rewrite).iter().find(|own| is_same_row(own, self.change));
        let is_repeated = |column: ColumnId| {
            let value = |change: &RowChange| change.new.as_ref().map(|row| row.get(column).cloned());
            !is_number(table, column)
                && history.sql(rewrite).replaces(&table.columns[column].name)
                && own.is_some_and(|own| value(own) == value(self.change))
        };
        history.relevance.of_change(self.change) == 0 && self.stale_columns().into_iter().any(is_repeated)
    }

    /// Finds a row that a cursor skipped: a poll returned a higher id or time before the row had committed.
    fn skipped_by_cursor(&self) -> Option<Cause> {
        let (history, table, sql) = (self.history, &self.change.table, self.history.sql(self.read));
        let row = self.change.new.as_ref().filter(|_| sql.names(&table.name))?;
        let is_cursor = |column: &ColumnId| {
            let info = &table.columns[*column];
            let is_new = self.change.old.as_ref().is_none_or(|old| cell(old, *column) != cell(row, *column));
            let is_polled_time = is_time(table, *column, cell(row, *column))
                && history.kind(self.read) == ActorKind::Worker
                && (sql.has("order") || sql.has("max"));
            is_new && (info.is_sequence || is_polled_time) && sql.bounds_below(&info.name)
        };
        let column = table.columns.keys().find(is_cursor)?;
        let name = &table.columns[column].name;
        let result = self.statement.columns.position(|result| is_alias(result, name) || result == "max")?;
        // Times of one column have one format, so they sort as texts.
        let order = |value: &str| (value.parse::<i64>().ok(), value.to_owned());
        let missed = cell(row, column)?;
        let highest = self
            .statement
            .rows
            .iter()
            .filter_map(|row| cell(row, result))
            .max_by_key(|value| order(value))?;
        let gets_it = |step: StepId| {
            let poll = history.statement(step).filter(|poll| poll.source == self.statement.source);
            poll.is_some_and(|poll| poll.rows.iter().any(|row| cell(row, result) == Some(missed)))
        };
        if order(highest) <= order(missed) || self.read.until(history.steps.next_key()).any(gets_it) {
            return None;
        }
        let (reader, writer) = (history.name(self.read), history.name(self.write));
        let (highest, missed) = (pair(name, Some(highest))?, pair(name, Some(missed))?);
        let sentence =
            format!("{reader} read up to `{highest}` before {writer}'s row with `{missed}` committed.");
        Some(Cause::with_steps(sentence, self.steps(&[])).with_kind(CauseKind::CursorSkipped))
    }

    /// Explains a worker that missed a write because its job was committed first, in another transaction.
    fn queued_early(&self) -> Option<Cause> {
        let history = self.history;
        let is_stale =
            self.found_nothing() || self.statement.row_count == Some(0) || !self.stale_columns().is_empty();
        // Rule out lost updates: workers also race on their library's state rows, which look like jobs.
        let is_lost = self.stale_columns().into_iter().any(|column| self.lost_update(column).is_some());
        if history.kind(self.read) != ActorKind::Worker || !is_stale || is_lost {
            return None;
        }
        let takes = |step: StepId, job: &RowChange| {
            let is_returned = |statement: &Statement| {
                let key = job.table.key.first().zip(job.new.as_ref());
                key.is_some_and(|(key, row)| find_cell(statement, job, row, *key).is_some())
            };
            history.changes(step).iter().any(|change| is_same_row(change, job))
                || history.statement(step).is_some_and(is_returned)
                    && history.sql(step).names(&job.table.name)
        };
        let earlier = || {
            self.read
                .earlier()
                .rev()
                .filter(|step| history.actor(*step) == history.actor(self.read))
                .take(PAIRS_MAX)
        };
        let mut enqueues = (history.task(self.write).iter().copied())
            .filter(|step| history.commit(*step).is_some_and(|commit| commit < self.read));
        let (enqueue, take) = enqueues.find_map(|enqueue| {
            let job = history
                .changes(enqueue)
                .iter()
                .find(|job| job.old.is_none() && job.table.oid != self.change.table.oid)?;
            Some((enqueue, earlier().find(|step| takes(*step, job))?))
        })?;
        let sentence = format!(
            "{} ran the job before {} committed, because the job was committed first.",
            history.name(self.read),
            self.missed_change()
        );
        Some(
            Cause::with_steps(sentence, self.steps(&[enqueue, take]))
                .with_kind(CauseKind::QueuedBeforeCommit),
        )
    }
}

/// Formats `column = value` for a sentence. None if the value is too long or would break the layout.
fn pair(column: &str, value: Option<&str>) -> Option<String> {
    let value = value.unwrap_or("NULL");
    let fits = value.chars().count() <= VALUE_CHARACTERS_MAX && !value.contains(['\n', '\r', '\t', '`']);
    fits.then(|| format!("{column} = {value}"))
}
