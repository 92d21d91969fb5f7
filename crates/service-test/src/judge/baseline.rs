//! Makes serial runs before and after the search, to warm the service up and to detect state that survives a
//! reset.
//!
//! Logging in again replaces restarting the processes only if two runs then repeat the first run's statuses,
//! calls and numbers of row changes, because a process may cache by user and not by token.

use std::collections::BTreeMap;

use sql_check::Failure;
use tracing::info;

use super::activity::Activity;
use super::held_ids::HeldIds;
use super::horizon;
use crate::file::failure_at;
use crate::limits::waits;
use crate::report::doubt::{Doubt, Reason, Status};
use crate::run::clock::Horizon;
use crate::run::record::{Abort, Record};
use crate::run::{Halt, Reading, RequestId, Runner, Variation};
use crate::step::hash;
use crate::step::ids::ProcessId;
use crate::step::queues::is_library_table;
use crate::step::rows::{TableDifference, TableInfo};
use crate::world::{Renewal, World};

/// The most digits of a number that is taken for a counter. A longer one may be a Unix timestamp.
const COUNTER_DIGITS_MAX: usize = 9;
/// The type oid of `oid`. Such columns hold large object ids, which the server assigns, not the process.
const OID_TYPE: u32 = 26;

/// The numbers of rows that a run removed from a table, and added to it.
#[derive(Default, PartialEq, Eq, Hash)]
struct Size {
    removed: usize,
    added: usize,
}

/// The parts of a serial run's outcome that must be repeatable. Reads are left out: a cache may skip them.
#[derive(PartialEq, Eq, Hash)]
struct Signature {
    statuses: BTreeMap<RequestId, Status>,
    /// The size of each table's change, by table name.
    sizes: BTreeMap<String, Size>,
    calls: usize,
    is_broken: bool,
}

pub(crate) struct Baseline {
    signature: Signature,
    /// The reference serial run: the second, warm one, or the first if processes restart for each run.
    pub record: Record,
    /// A cold process sends statements that a warm one does not, so it needs a warm-up run.
    needs_warming: bool,
    pub held_ids: HeldIds,
    pub doubt: Option<Doubt>,
    pub horizon_note: horizon::Note,
}

impl Baseline {
    /// Makes the serial runs that warm the processes up, and with which later runs are compared.
    pub(crate) async fn take(runner: &mut Runner<'_>, activity: &mut Activity) -> Result<Self, Halt> {
        runner.horizon = Horizon::of(&runner.world.file);
        let mut cold = run(runner).await?;
        if let Some(doubt) = cold.stall().filter(|doubt| doubt.reason.is_missing_ack()).cloned() {
            runner.unfinished_run = Some(cold);
            return Err(runner.world.testbed.give_up(doubt).into());
        }
        let horizon_note = horizon::fit(runner, &cold).await?;
        if runner.horizon != Horizon::of(&runner.world.file) {
            runner.world.prefer_restart();
            cold = run(runner).await?;
        }
        runner.world.testbed.fleet.check_connections()?;
        if let Some((actor, doubt)) = cold.endless().cloned() {
            let (testbed, process) = (&mut runner.world.testbed, cold.actors()[actor].process);
            let never_idle = Reason::NeverIdle { process: testbed.cast.title(process) }.at(doubt.line);
            runner.unfinished_run = Some(cold);
            return Err(testbed
                .give_up(if testbed.fallback.has_endless_jobs { never_idle } else { doubt })
                .into());
        }
        if !runner.world.testbed.fleet.has_connected()
            && !runner.world.testbed.fleet.was_refused()
            && !cold.is_aborted()
        {
            // The service may use the database only after it has responded, so wait for a connection.
            runner.rest(&cold, runner.world.file.settle.unwrap_or(waits::SETTLE)).await?;
        }
        refuse_unusable(runner.world, &mut cold)?;
        activity.add(runner.world, &cold);
        let warm = run(runner).await?;
        if let Renewal::On { expected } = runner.world.renewal
            && [&cold, &warm].iter().any(|record| hash(signature(runner.world, record)) != expected)
        {
            return Err(runner.give_up_renewal().await);
        }
        let held_ids = HeldIds::learn(runner.world, &cold, &warm);
        let (first, counters) =
            (signature(runner.world, &cold), small_numbers(runner.world, &cold, &held_ids));
        let difference = first.difference(&signature(runner.world, &warm));
        let has_counter = small_numbers(runner.world, &warm, &held_ids) != counters;
        let mut doubt = None;
        if difference.is_some() && !warm.is_aborted() {
            runner.await_leftover_timers().await?;
        }
        if runner.world.testbed.restarts.cause().is_none() && (difference.is_some() || has_counter) {
            let column = counting_column(runner.world, &cold, &warm, &held_ids);
            info!(?difference, column, "two serial runs differ, so the processes start again");
            runner.world.testbed.restarts.request();
            let restarted = run(runner).await?;
            let is_repeated = signature(runner.world, &restarted) == first;
            match difference {
                Some(_) if is_repeated && runner.world.may_renew_tokens() => {
                    runner.world.begin_renewal(hash(signature_of_steps(runner.world, &cold))).await?;
                    return Err(Halt::Learned);
                }
                Some(difference) if is_repeated => restart_for_each_run(runner, without_restart(&difference)),
                Some(difference) => doubt = Some(hidden_state(runner.world, &difference)),
                // Numbers that differ after a restart too are random.
                None if is_repeated && small_numbers(runner.world, &restarted, &held_ids) == counters => {
                    restart_for_each_run(runner, without_restart(&format!("{column} got other numbers")));
                }
                None => {}
            }
        } else {
            doubt = difference.map(|difference| hidden_state(runner.world, &difference));
        }
        if let Some(cause) = &held_ids.need_to_repeat {
            restart_for_each_run(runner, cause.clone());
        }
        runner.timing.is_warm = true;
        runner.world.testbed.restarts.set_warm(true);
        let needs_warming = cold.shapes() != warm.shapes() && runner.world.testbed.restarts.cause().is_none();
        let record = if runner.world.testbed.restarts.cause().is_some() { cold } else { warm };
        activity.add(runner.world, &record);
        Ok(Self { signature: first, record, needs_warming, held_ids, doubt, horizon_note })
    }

    /// Whether the requests violate an invariant even when they run serially.
    pub(crate) fn is_broken(&self) -> bool {
        self.signature.is_broken
    }

    /// Makes a serial run to warm up freshly started processes, if they behave differently when cold.
    pub(crate) async fn warm_up(&self, runner: &mut Runner<'_>) -> Result<(), Halt> {
        if self.needs_warming && runner.world.testbed.restarts.is_cold() {
            run(runner).await?;
            runner.world.testbed.restarts.set_warm(true);
        }
        Ok(())
    }

    /// Restarts the search, with fresh processes per run, if ids cached in memory (hi/lo) affect `record`.
    pub(crate) fn check_ids(&mut self, runner: &mut Runner<'_>, record: &Record) -> Result<(), Halt> {
        let Some(cause) = self.held_ids.check(runner.world, record) else { return Ok(()) };
        restart_for_each_run(runner, cause);
        self.needs_warming = false;
        Err(Halt::Learned)
    }

    /// Whether a serial run still ends like the first.
    pub(crate) async fn is_repeatable(&self, runner: &mut Runner<'_>) -> Result<bool, Halt> {
        let record = run(runner).await?;
        Ok(signature(runner.world, &record) == self.signature)
    }

    /// Repeats the first serial run. A different outcome means that state has leaked between runs.
    pub(crate) async fn repeat(
        &mut self,
        runner: &mut Runner<'_>,
        activity: &mut Activity,
    ) -> Result<(), Halt> {
        if self.doubt.is_some() {
            return Ok(());
        }
        let mut run = runner.begin(&Variation::default()).await?;
        run.complete().await?;
        run.check_trials().await?;
        let record = run.finish(Reading::Changes).await?;
        runner.timing.doubts.extend(record.doubts().iter().cloned());
        let Some(difference) = self.signature.difference(&signature(runner.world, &record)) else {
            activity.add(runner.world, &record);
            return Ok(());
        };
        if runner.world.testbed.restarts.cause().is_none() && record.doubts().is_empty() {
            runner.world.testbed.restarts.request();
            let restarted = self::run(runner).await?;
            if signature(runner.world, &restarted) == self.signature && !record.is_aborted() {
                restart_for_each_run(runner, without_restart(&difference));
                self.needs_warming = false;
                return Err(Halt::Learned);
            }
        }
        self.doubt = Some(match record.abort() {
            Some(Abort::Exit(exit)) => {
                Reason::ExitInLastRun { exit: exit.clone() }.at(runner.world.cast.line_of_system())
            }
            _ => hidden_state(runner.world, &difference),
        });
        Ok(())
    }
}

impl Signature {
    fn difference(&self, other: &Self) -> Option<String> {
        let mut statuses =
            self.statuses.iter().map(|(request, status)| (status, other.statuses.get(request)));
        let mut tables = self.sizes.keys().chain(other.sizes.keys());
        if let Some((status, later)) = statuses.find(|(status, later)| Some(*status) != *later) {
            let later = later.map_or("not sent".into(), |later| format!("with {later}"));
            Some(format!("a request was answered with {status}, and then {later}"))
        } else if let Some(table) = tables.find(|table| self.sizes.get(*table) != other.sizes.get(*table)) {
            Some(format!("other rows of {table} changed"))
        } else if self.calls != other.calls {
            Some(format!("the number of calls and publishes was {}, and then {}", self.calls, other.calls))
        } else {
            (self != other).then(|| "an invariant or a request had another result".into())
        }
    }
}

/// Makes the processes restart before each run. A restart cancels pending timers, so runs then wait for them.
fn restart_for_each_run(runner: &mut Runner<'_>, cause: String) {
    runner.world.testbed.restarts.set_cause(Some(cause));
    runner.timing.wait_for_timers(runner.world.file.settle.unwrap_or(waits::TIMER));
}

fn without_restart(difference: &str) -> String {
    format!(
        "two runs of the same work differed without a restart: {difference}. Check for state in memory, and for threads that \
         race"
    )
}

async fn run(runner: &mut Runner<'_>) -> Result<Record, Halt> {
    runner.begin(&Variation::default()).await?.finish(Reading::Changes).await
}

fn hidden_state(world: &World, difference: &str) -> Doubt {
    Reason::HiddenState { difference: difference.into() }.at(world.cast.line_of_system())
}

/// Fails if the first run stalled, never connected through our proxy, or could not capture a value.
fn refuse_unusable(world: &mut World, first: &mut Record) -> Result<(), Failure> {
    world.secrets.extend(first.secrets());
    if let Some(Abort::Stall { doubt, process }) = first.abort() {
        let error =
            failure_at(doubt.line, world.testbed.fleet.explain(*process, &format!("{}.", doubt.reason)));
        return Err(if doubt.reason.calls_for_sampling() {
            world.testbed.cannot_schedule(*process, error)
        } else {
            error
        });
    }
    let has_got_through = first.answers().values().any(|answer| !(300..500).contains(&answer.status.code));
    // A service without a database may hand all its work to a worker. An idle worker is a doubt of its own.
    let hands_over =
        !world.file.workers.is_empty() && (world.testbed.fleet.redis().is_some() || world.has_brokers());
    let needs_none =
        world.guard.decides && hands_over || world.file.launches().all(|launch| launch.has_no_database);
    if !world.testbed.fleet.has_connected()
        && (has_got_through && !needs_none || world.testbed.fleet.was_refused())
    {
        let advice = if world.testbed.fleet.was_refused() {
            ""
        } else {
            " It must take its database from DATABASE_URL or the PG variables; env can pass {{database_url}} under \
                 another name. If it has used another database, check that one."
        };
        let cause = format!("the service never connected through the proxy.{advice}");
        return Err(world.testbed.fleet.failure_of(ProcessId::FIRST, &cause));
    }
    first.take_failed_capture().map_or(Ok(()), Err)
}

pub(super) fn matters(world: &World, table: &TableInfo) -> bool {
    let is_ignored = world.file.ignore.iter().any(|entry| entry.text == table.name);
    !is_ignored && !is_library_table(table) && !world.testbed.router().heartbeats.has_table(table)
}

/// The run's final table differences, except in ignored, queue library and heartbeat tables.
fn differences<'a>(world: &'a World, record: &'a Record) -> impl Iterator<Item = &'a TableDifference> {
    let all = record.ended().into_iter().flat_map(|ended| &ended.differences);
    all.filter(|difference| matters(world, &difference.table))
}

fn signature(world: &World, record: &Record) -> Signature {
    let of_steps = signature_of_steps(world, record);
    // Repeating the setup's logins inserts new rows, whose updates the final differences would not show.
    if world.renews_tokens() {
        return of_steps;
    }
    let size = |difference: &TableDifference| {
        (
            difference.table.name.clone(),
            Size { removed: difference.removed.len(), added: difference.added.len() },
        )
    };
    Signature { sizes: differences(world, record).map(size).collect(), ..of_steps }
}

/// Summarizes a run for comparison with another, counting every row change rather than the net result.
fn signature_of_steps(world: &World, record: &Record) -> Signature {
    let mut sizes: BTreeMap<String, Size> = BTreeMap::new();
    let changes = record.steps().iter().filter_map(|step| step.statement()).flat_map(|own| &own.changes);
    for change in changes.filter(|change| matters(world, &change.table)) {
        let Size { removed, added } = sizes.entry(change.table.name.clone()).or_default();
        *removed += usize::from(change.old.is_some());
        *added += usize::from(change.new.is_some());
    }
    Signature {
        statuses: record.answers().iter().map(|(request, answer)| (*request, answer.status)).collect(),
        sizes,
        calls: record.calls(),
        is_broken: record.breaks_an_invariant(),
    }
}

/// The small integers in the changed rows, by column. Comparing them between runs reveals in-memory counters.
fn small_numbers(world: &World, record: &Record, held_ids: &HeldIds) -> BTreeMap<String, Vec<i32>> {
    let mut numbers = BTreeMap::new();
    for TableDifference { table, added, .. } in differences(world, record) {
        for (index, column) in table.columns.iter_enumerated() {
            if held_ids.has(table, index) || column.type_oid == OID_TYPE {
                continue;
            }
            let cells = added.iter().filter_map(|row| row.get(index)?.as_ref());
            let small = cells.filter(|cell| cell.len() <= COUNTER_DIGITS_MAX);
            let mut small: Vec<_> = small.filter_map(|cell| cell.parse().ok()).collect();
            small.sort_unstable();
            if !small.is_empty() {
                numbers.insert(format!("{}.{}", table.name, column.name), small);
            }
        }
    }
    numbers
}

/// The first column whose small integers differ between two runs, probably from an in-memory counter.
fn counting_column(world: &World, one: &Record, other: &Record, held_ids: &HeldIds) -> String {
    let (one, other) = (small_numbers(world, one, held_ids), small_numbers(world, other, held_ids));
    let mut columns = one.keys().chain(other.keys());
    columns.find(|column| one.get(*column) != other.get(*column)).cloned().unwrap_or_default()
}
