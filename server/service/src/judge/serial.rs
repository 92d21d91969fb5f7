//! Compares the statuses and final rows of a run with those of the requests one after another.
//!
//! A serial order has each message once and each request once. As a check leaves out the transactions that were aborted, it
//! leaves out the requests that were refused and changed nothing.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::time::Duration;

use script::external::{RowComparison, next_permutation};
use script::limits::SERIAL_ORDERS_MAX;
use script::{Failure, InvariantResult, ScriptError, SerialOrders, Table};

use crate::file::{Parts, error_at};
use crate::harness::Harness;
use crate::limits::CACHED_MAX;
use crate::report::STATUSES_INVARIANT;
use crate::run::{Answer, Habits, Record, RequestId, Run, Wanted};

/// Some clocks count whole seconds.
const CLOCK_TICK: Duration = Duration::from_millis(1_050);

/// The requests that are left out, and the session of each of the others.
type Order = (BTreeSet<RequestId>, Vec<usize>);
type Answers = BTreeMap<RequestId, Answer>;

pub struct Serial {
    pub rows: RowComparison,
    initial: Vec<Table>,
    /// The state and the answers after each order; none if it did not end.
    results: HashMap<Order, Option<(String, Answers)>>,
    /// The final states of the runs that were judged.
    states: HashSet<String>,
    has_probed: bool,
    /// A run has changed something besides the columns that are left out.
    has_visible_change: bool,
    /// A column that is left out, and in which a run has updated a document or an array.
    hidden_document: Option<String>,
    /// A request that was refused, and whose run equals only a serial order without it.
    pub refused: Option<(RequestId, u16)>,
}

impl Serial {
    pub async fn new(harness: &mut Harness<'_>, habits: &mut Habits) -> Result<Self, Failure> {
        let (file, initial) = (harness.file.clone(), harness.database.initial_tables());
        let rows = RowComparison::new(initial.clone());
        let mut serial = Self {
            rows,
            initial,
            results: HashMap::new(),
            states: HashSet::new(),
            has_probed: false,
            has_visible_change: false,
            hidden_document: None,
            refused: None,
        };
        let skipped = duplicates(&file);
        let order = (
            skipped.clone(),
            requests(&file)
                .filter(|request| !skipped.contains(request))
                .map(|(session, _)| session)
                .collect(),
        );
        serial.probe(harness, habits, &order).await?;
        // Another order may fill other columns.
        serial.has_probed = false;
        Ok(serial)
    }

    /// The hash of all tables, given those that changed.
    fn state(&self, changed: &[Table]) -> String {
        self.rows.state(&self.all(changed))
    }

    fn all(&self, changed: &[Table]) -> Vec<Table> {
        self.initial
            .iter()
            .map(|table| changed.iter().find(|other| other.name == table.name).unwrap_or(table).clone())
            .collect()
    }

    pub async fn compare(
        &mut self,
        harness: &mut Harness<'_>,
        habits: &mut Habits,
        record: &mut Record,
    ) -> Result<SerialOrders, Failure> {
        let file = harness.file.clone();
        if let Some(table) = record.tables.iter().find(|table| table.truncated) {
            let cause = format!(
                "the rows of {} are too many to compare, or are hidden by row security; write an [[invariant]]",
                table.name
            );
            record.doubts.push(error_at(file.programs[0].requests[0].line, cause));
        }
        let is_refused = |(request, answer): &(&RequestId, &Answer)| {
            answer.status >= 400 && answer.effects == 0 && !file.program(request.0).is_message
        };
        let refused = Vec::from_iter(
            record.answers.iter().filter(is_refused).map(|(request, answer)| (*request, answer.status)),
        );
        let unsent = requests(&file).filter(|request| !record.answers.contains_key(request));
        let mut sets = vec![duplicates(&file)];
        if !refused.is_empty() {
            sets.push(
                duplicates(&file)
                    .into_iter()
                    .chain(refused.iter().map(|(request, _)| *request))
                    .chain(unsent)
                    .collect(),
            );
        }
        self.has_visible_change |= self.is_visibly_changed(&record.tables);
        self.note_hidden_documents(&record.tables);
        let mut comparison;
        let mut is_fresh = false;
        loop {
            let state = self.state(&record.tables);
            comparison =
                SerialOrders { state, serial_states: Vec::new(), complete: true, expected: Vec::new() };
            for (index, skipped) in sets.iter().enumerate() {
                if self.search(harness, habits, record, skipped, &mut comparison).await? {
                    self.refused = self.refused.or(refused.first().copied().filter(|_| index > 0));
                    self.states.insert(comparison.state.clone());
                    return Ok(comparison);
                }
            }
            // A date or a minute may have changed since the serial orders ran.
            if !std::mem::replace(&mut is_fresh, true) {
                self.results.clear();
                continue;
            }
            let likeliest = as_ended(&file, record, &sets[sets.len() - 1]);
            if self.has_probed || !self.probe(harness, habits, &likeliest).await? {
                comparison.expected = play(harness, habits, &as_ended(&file, record, &sets[0]), false)
                    .await?
                    .map(|serial| serial.tables)
                    .unwrap_or_default();
                break;
            }
        }
        if comparison.matches() && comparison.complete {
            let statuses = record.answers.iter().map(|((session, _), answer)| {
                format!("{} got {}", file.sessions[*session].name, answer.status)
            });
            record.observed.invariants.push(InvariantResult {
                name: STATUSES_INVARIANT.into(),
                returned: Vec::from_iter(statuses).join(", "),
            });
        } else if !comparison.complete {
            let cause = format!(
                "a run equals none of the serial orders that could be tried, up to the limit of {SERIAL_ORDERS_MAX}; write an [[invariant]]"
            );
            record.doubts.push(error_at(file.programs[0].requests[0].line, cause));
        }
        Ok(comparison)
    }

    /// Tells whether an order without `skipped` gives the run's rows and statuses.
    async fn search(
        &mut self,
        harness: &mut Harness<'_>,
        habits: &mut Habits,
        record: &Record,
        skipped: &BTreeSet<RequestId>,
        comparison: &mut SerialOrders,
    ) -> Result<bool, Failure> {
        let file = harness.file.clone();
        let mut order = as_ended(&file, record, skipped);
        let (mut sessions, mut has_more) = (order.1.clone(), true);
        sessions.sort_unstable();
        if self.results.len() > CACHED_MAX {
            self.results.clear();
        }
        for _ in 0..=SERIAL_ORDERS_MAX {
            if !self.results.contains_key(&order) {
                let result = play(harness, habits, &order, false)
                    .await?
                    .map(|serial| (self.state(&serial.tables), serial.answers));
                self.results.insert(order.clone(), result);
            }
            let Some((state, answers)) = &self.results[&order] else { break };
            comparison
                .serial_states
                .extend((!comparison.serial_states.contains(state)).then(|| state.clone()));
            // A duplicate and a request that was sent again may rightly be answered differently.
            let is_same = |(request, answer): (&RequestId, &Answer)| {
                answer.was_resent
                    || skipped.contains(request)
                    || file.program(request.0).is_message
                    || answers.get(request).is_some_and(|serial| serial.status == answer.status)
            };
            if *state == comparison.state && record.answers.iter().all(is_same) {
                return Ok(true);
            } else if !has_more {
                return Ok(false);
            }
            order.1.clone_from(&sessions);
            has_more = next_permutation(&mut sessions);
        }
        comparison.complete = false;
        Ok(false)
    }

    /// Finds the columns that are filled from clocks, sequences or random values: it runs an order again, later and with
    /// other sequence values. Tells whether there are new ones.
    async fn probe(
        &mut self,
        harness: &mut Harness<'_>,
        habits: &mut Habits,
        order: &Order,
    ) -> Result<bool, Failure> {
        let first = play(harness, habits, order, false).await?;
        tokio::time::sleep(CLOCK_TICK).await;
        let second = play(harness, habits, order, true).await?;
        let tables =
            first.zip(second).map(|(first, second)| (self.all(&first.tables), self.all(&second.tables)));
        self.has_probed = !tables.is_some_and(|(first, second)| self.rows.learn(&first, &second));
        if !self.has_probed {
            self.results.clear();
            self.states.clear();
        }
        Ok(!self.has_probed)
    }

    /// Each changed table with its first state, and the indexes of its columns that are left out.
    fn with_ignored<'a>(
        &'a self,
        changed: &'a [Table],
    ) -> impl Iterator<Item = (&'a Table, &'a Table, Vec<usize>)> {
        let ignored = self.rows.ignored_columns();
        changed.iter().filter_map(move |table| {
            let is_ignored =
                |index: &usize| ignored.contains(&format!("{}.{}", table.name, table.columns[*index]));
            let initial = self.initial.iter().find(|initial| initial.name == table.name)?;
            Some((table, initial, (0..table.columns.len()).filter(is_ignored).collect()))
        })
    }

    fn is_visibly_changed(&self, changed: &[Table]) -> bool {
        self.with_ignored(changed).any(|(table, initial, ignored)| {
            let visible = |table: &Table| {
                let cells = |row: &Vec<Option<String>>| {
                    Vec::from_iter(
                        row.iter()
                            .enumerate()
                            .filter(|(index, _)| !ignored.contains(index))
                            .map(|(_, cell)| cell.clone()),
                    )
                };
                let mut rows = Vec::from_iter(table.rows.iter().map(cells));
                rows.sort_unstable();
                rows
            };
            visible(table) != visible(initial)
        })
    }

    /// New rows, such as those of a log, can be counted. A lost update inside a document cannot.
    fn note_hidden_documents(&mut self, changed: &[Table]) {
        let updated =
            self.with_ignored(changed).filter(|(table, initial, _)| table.rows.len() == initial.rows.len());
        let found = updated.into_iter().find_map(|(table, _, ignored)| {
            let is_document = |index: &usize| {
                table
                    .rows
                    .iter()
                    .any(|row| row[*index].as_ref().is_some_and(|cell| cell.starts_with(['{', '['])))
            };
            ignored
                .into_iter()
                .find(is_document)
                .map(|index| format!("{}.{}", table.name, table.columns[index]))
        });
        self.hidden_document = self.hidden_document.take().or(found);
    }

    /// Why a match with the serial orders proves nothing.
    pub fn doubt(&self, file: &Parts) -> Option<ScriptError> {
        let ignored = self.rows.ignored_columns();
        let all_hidden = (!self.has_visible_change && !ignored.is_empty()).then(|| ignored.join(", "));
        if let Some(columns) = self.hidden_document.clone().or(all_hidden) {
            let cause = format!(
                "the requests update {columns} with times or random values, so a lost update there would not show; write an [[invariant]]"
            );
            return Some(error_at(file.programs[0].requests[0].line, cause));
        }
        // Every order of the messages is a serial order, so a wrong result of the later one coming first would pass.
        let second = file
            .programs
            .iter()
            .filter(|program| program.is_message)
            .nth(1)
            .filter(|_| self.states.len() > 1)?;
        let cause = "the final rows depend on the order of the messages; write an [[invariant]] that says which are right";
        Some(error_at(second.requests[0].line, cause))
    }
}

fn requests(file: &Parts) -> impl Iterator<Item = RequestId> {
    (0..file.sessions.len())
        .flat_map(|session| (0..file.program(session).requests.len()).map(move |index| (session, index)))
}

/// The deliveries of each message after its first.
fn duplicates(file: &Parts) -> BTreeSet<RequestId> {
    let is_duplicate = |(session, _): &RequestId| {
        file.program(*session).is_message
            && *session > 0
            && file.sessions[session - 1].program == file.sessions[*session].program
    };
    requests(file).filter(is_duplicate).collect()
}

/// The order in which the run's sessions ended, which is the likeliest to match.
fn as_ended(file: &Parts, record: &Record, skipped: &BTreeSet<RequestId>) -> Order {
    let mut sessions = Vec::from_iter(
        requests(file).filter(|request| !skipped.contains(request)).map(|(session, _)| session),
    );
    sessions.sort_by_key(|session| record.choices.iter().rposition(|choice| choice.session == *session));
    (skipped.clone(), sessions)
}

/// None if the order does not end.
async fn play(
    harness: &mut Harness<'_>,
    habits: &mut Habits,
    (skipped, sessions): &Order,
    shifts_sequences: bool,
) -> Result<Option<Record>, Failure> {
    let mut run = Run::begin(harness, habits, skipped.clone()).await?;
    if shifts_sequences {
        run.harness().database.advance_sequences().await?;
    }
    for session in sessions {
        run.run_request(*session).await?;
    }
    let record = run.finish(Wanted { tables: true, ..Wanted::default() }).await?;
    Ok(record.abort.is_none().then_some(record))
}
