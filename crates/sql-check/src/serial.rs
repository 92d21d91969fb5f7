//! Compares a final state with those of the serial orders of the transactions that committed.

mod columns;
mod merged;
pub(crate) mod rows;
mod whole_sessions;

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use self::rows::RowComparison;
use super::database::{Hints, Keep};
use super::harness::{Harness, shorten};
use super::limits::SERIAL_ORDERS_MAX;
use super::run::{Mode, Run};
use super::scheduler::Job;
use super::session::Unit;
use super::syntax::statement::Kind;
use super::syntax::volatility::{calls, reads_clock};
use super::{Database, Failure, SerialOrders, Table};

/// Some clocks count whole seconds.
const CLOCK_TICK: Duration = Duration::from_millis(1_050);
/// Serial orders whose result is remembered.
const CACHED_MAX: usize = 100_000;
pub(crate) const ADVANCE_SEQUENCES: &str =
    "select nextval(seqrelid) from pg_sequence, generate_series(1, 100) where seqmax > 30000";
/// The step of MySQL's generated keys on one connection: a large one for the probe, and the usual one.
const KEY_STEPS: [&str; 2] = [
    "set session auto_increment_increment = 11, auto_increment_offset = 7",
    "set session auto_increment_increment = default, auto_increment_offset = default",
];

#[derive(Default)]
pub(crate) struct Serial {
    rows: RowComparison,
    /// The state after each order; none if the order cannot run.
    states: HashMap<Vec<Unit>, Option<String>>,
    /// The final states of sets of units that have too many orders to run each.
    merged: HashMap<Vec<Unit>, Option<Vec<String>>>,
    whole_sessions: whole_sessions::Orders,
    has_probed: bool,
}

impl Serial {
    /// Call it before the first run.
    pub(crate) async fn new(harness: &mut Harness<'_>) -> Result<Self, Failure> {
        let (script, mut ignored) = (harness.script, BTreeSet::new());
        for relation in harness.catalog.relations.iter().filter(|relation| relation.has_rows) {
            let is_unassigned = |column: &&String| !columns::is_written(script, relation, column);
            let generated = relation.generated.iter().filter(is_unassigned);
            let rowid =
                relation.rowid.iter().filter(|column| columns::takes_rowids(script, relation, column));
            ignored.extend(generated.chain(rowid).map(|column| (relation.name.clone(), column.clone())));
        }
        // The bodies of PostgreSQL's functions are single tokens.
        let mut statements = script.setup.iter().chain(script.statements());
        let counts_distinct_numbers =
            !statements.any(|one| calls(&one.tokens, &["random", "rand"])) && !harness.model.has_random_code;
        let initial = harness.tables(true).await?;
        let serial =
            Self { rows: RowComparison { ignored, initial, counts_distinct_numbers }, ..Self::default() };
        serial.doubt_ignored(harness);
        Ok(serial)
    }

    /// Records a doubt for each column that is left out although the sessions may race on it.
    fn doubt_ignored(&self, harness: &mut Harness<'_>) {
        for (table, column) in self.rows.ignored.iter().filter(|_| harness.script.invariants.is_empty()) {
            let relation = harness.catalog.relations.iter().find(|relation| relation.name == *table);
            if let Some(doubt) =
                relation.and_then(|relation| columns::doubt(harness.script, relation, column))
            {
                harness.model.doubt(doubt);
            }
        }
    }

    pub(crate) fn ignored_columns(&self) -> Vec<String> {
        self.rows.ignored_columns()
    }

    /// Looks for a serial order of `units` that gives `tables`. It uses the database.
    pub(crate) async fn compare(
        &mut self,
        harness: &mut Harness<'_>,
        units: &[Unit],
        tables: &[Table],
    ) -> Result<SerialOrders, Failure> {
        let mut comparison = self.search(harness, units, tables).await?;
        if comparison.matches() {
            return Ok(comparison);
        }
        let expected = play(harness, units, false).await?.unwrap_or_default();
        if !self.has_probed && self.probe(harness, units, &expected).await? {
            comparison = self.search(harness, units, tables).await?;
        }
        if !comparison.matches() {
            comparison.expected = shorten(expected);
        }
        Ok(comparison)
    }

    async fn search(
        &mut self,
        harness: &mut Harness<'_>,
        units: &[Unit],
        tables: &[Table],
    ) -> Result<SerialOrders, Failure> {
        let mut comparison = SerialOrders {
            state: self.state(tables),
            serial_states: Vec::new(),
            complete: true,
            expected: Vec::new(),
        };
        if self.states.len() > CACHED_MAX {
            self.states.clear();
            self.merged.clear();
        }
        // The order in which the units ended is the likeliest to match.
        let mut orders = vec![units.to_vec()];
        let mut sessions: Vec<usize> = units.iter().map(|unit| unit.session).collect();
        sessions.sort_unstable();
        let (mut has_more, mut counted) = (true, sessions.clone());
        let has_too_many = (0..SERIAL_ORDERS_MAX).all(|_| next_permutation(&mut counted));
        for tried in 0..=SERIAL_ORDERS_MAX {
            if tried == 1 && has_too_many {
                let key = arrange(units, &sessions);
                if !self.merged.contains_key(&key) {
                    self.merged.insert(key.clone(), self.merged_states(harness, units).await?);
                }
                if let Some(Some(states)) = self.merged.get(&key) {
                    comparison.serial_states = BTreeSet::from_iter(states).into_iter().cloned().collect();
                    return Ok(comparison);
                }
            }
            if orders.is_empty() && has_more {
                orders.push(arrange(units, &sessions));
                has_more = next_permutation(&mut sessions);
            }
            let Some(order) = orders.pop() else { break };
            if !self.states.contains_key(&order) {
                let state = play(harness, &order, false).await?.map(|tables| self.state(&tables));
                self.states.insert(order.clone(), state);
            }
            let state = self.states.get(&order).cloned().flatten();
            comparison.serial_states.extend(state.filter(|state| !comparison.serial_states.contains(state)));
            if comparison.matches() {
                break;
            }
        }
        comparison.complete = !has_more && !comparison.serial_states.is_empty();
        Ok(comparison)
    }

    /// Finds the columns that statements or triggers fill from clocks, sequences or random values: it runs the same order
    /// later and with other sequence values, and sees what differs. Tells whether there are new ones.
    async fn probe(
        &mut self,
        harness: &mut Harness<'_>,
        units: &[Unit],
        first: &[Table],
    ) -> Result<bool, Failure> {
        let script = harness.script;
        let has_clock = script.setup.iter().chain(script.statements()).any(|one| reads_clock(&one.tokens));
        // What the script's functions read is not known.
        if has_clock || !harness.catalog.functions.is_empty() {
            harness.options.cancel.run_until_cancelled(tokio::time::sleep(CLOCK_TICK)).await;
        }
        let second = play(harness, units, true).await?.unwrap_or_default();
        // Another set of transactions may fill other columns, so probing stops only when it finds nothing new.
        self.has_probed = !self.rows.ignore_differences(first, &second);
        if !self.has_probed {
            self.states.clear();
            self.merged.clear();
            self.whole_sessions.forget();
            self.doubt_ignored(harness);
        }
        Ok(!self.has_probed)
    }

    /// See [`RowComparison::state`].
    pub(crate) fn state(&self, tables: &[Table]) -> String {
        self.rows.state(tables)
    }
}

/// The tables after running the units in this order; none if one would wait for ever.
async fn play(
    harness: &mut Harness<'_>,
    order: &[Unit],
    shifts_sequences: bool,
) -> Result<Option<Vec<Table>>, Failure> {
    let mut run = Run::begin(harness, Mode::Serial).await?;
    if shifts_sequences && run.harness.script.database == Database::Postgres {
        run.harness.execute(ADVANCE_SEQUENCES, Hints::own(Kind::Read, Keep::Nothing)).await?;
    }
    let shifts_keys = shifts_sequences && run.harness.script.database == Database::Mysql;
    if shifts_keys {
        in_every_session(run.harness, KEY_STEPS[0]).await?;
    }
    let mut is_possible = true;
    for (index, unit) in order.iter().enumerate() {
        is_possible = is_possible && run.unit(*unit).await?;
        if is_possible && order[index + 1..].iter().all(|later| later.session != unit.session) {
            run.release(unit.session).await?;
        }
    }
    run.end_serial().await?;
    if shifts_keys {
        in_every_session(harness, KEY_STEPS[1]).await?;
    }
    if is_possible { harness.tables(true).await.map(Some) } else { Ok(None) }
}

/// Runs a setting of ours on the connection of each session. All of them must be idle.
async fn in_every_session(harness: &mut Harness<'_>, sql: &str) -> Result<(), Failure> {
    let (scheduler, hints) = (&mut harness.scheduler, Hints::own(Kind::Setting, Keep::Nothing));
    for session in 0..harness.script.sessions.len() {
        scheduler.start(session, Job { sql: sql.into(), hints, begins: false, rolls_back: false })?;
    }
    scheduler
        .settle()
        .await?
        .map_err(|_| Failure::Engine("The database did not answer a SET in time.".into()))?;
    scheduler.answers.clear();
    Ok(())
}

/// The units in the order of `sessions`, each session's own in their given order.
fn arrange(units: &[Unit], sessions: &[usize]) -> Vec<Unit> {
    let mut left = units.to_vec();
    let take = |session: &usize| {
        left.iter().position(|unit| unit.session == *session).map(|index| left.remove(index))
    };
    sessions.iter().filter_map(take).collect()
}

/// Steps to the next arrangement in lexicographic order, and tells whether there is one.
pub fn next_permutation(items: &mut [usize]) -> bool {
    let Some(pivot) = items.windows(2).rposition(|pair| pair[0] < pair[1]) else { return false };
    let larger = items.iter().rposition(|item| *item > items[pivot]).unwrap_or(pivot);
    items.swap(pivot, larger);
    items[pivot + 1..].reverse();
    true
}
