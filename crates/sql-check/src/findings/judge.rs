//! Gives one run its verdict, and explains it.

use text::one_line;

use super::activity::target;
use super::cause::{self, Suspect};
use super::crash;
use super::errors::{SerialErrors, run_sessions};
use super::observed::{Finished, Observed, Uncaught, Wanted, statement_of};
use crate::harness::{Harness, glance, shorten};
use crate::serial::{Serial, next_permutation};
use crate::syntax::statement::Kind;
use crate::{
    Cause, DEADLOCK_INVARIANT, ERROR_INVARIANT, Ending, Explanation, Failure, InvariantResult,
    InvariantValue, SerialOrders, Table, Verdict,
};

/// The serial orders that are tried in the place of a counterexample. These are all orders of three sessions.
const SERIAL_TRIES_MAX: usize = 6;

/// A run with its verdict.
#[derive(Clone)]
pub(super) struct Judged {
    pub run: Finished,
    pub ending: Ending,
    /// An uncaught error that no serial order has.
    pub race_error: Option<Uncaught>,
    values: Vec<InvariantValue>,
}

pub(super) struct Judge {
    /// None if the script has invariants.
    pub serial: Option<Serial>,
    serial_errors: SerialErrors,
    fails_on_error: bool,
    pub fails_on_deadlock: bool,
    counts_states: bool,
    /// The rows after the setup, as many as a report shows.
    initial: Vec<Table>,
    /// An experiment has failed, after which the database must not be used.
    has_failed: bool,
}

impl Judge {
    /// Call it before the first run.
    pub(super) async fn new(harness: &mut Harness<'_>, fails_on_error: bool) -> Result<Self, Failure> {
        let initial = shorten(harness.tables(false).await?);
        let serial =
            if harness.script.invariants.is_empty() { Some(Serial::new(harness).await?) } else { None };
        let (serial_errors, counts_states) = (SerialErrors::new(harness), harness.options.exhaustive);
        Ok(Self {
            serial,
            serial_errors,
            fails_on_error,
            fails_on_deadlock: false,
            counts_states,
            initial,
            has_failed: false,
        })
    }

    pub(super) fn wanted(&self) -> Wanted {
        Wanted {
            whole_tables: self.serial.is_some() || self.counts_states,
            shown_tables: false,
            tables_after_error: self.fails_on_error,
            tables_after_deadlock: self.fails_on_deadlock,
            other_victims: false,
        }
    }

    /// A hash of all rows.
    pub(super) fn state(tables: &[Table]) -> String {
        Serial::default().state(tables)
    }

    /// Whether the verdict depends on an error of which it is not known if a serial order has it.
    pub(crate) fn has_unknown_error(&self) -> bool {
        self.fails_on_error && self.serial_errors.has_unknown
    }

    /// It may run serial orders on `harness`.
    pub(super) async fn judge(
        &mut self,
        harness: &mut Harness<'_>,
        observed: Observed,
    ) -> Result<Judged, Failure> {
        let Observed { run, mut invariants, tables, values, .. } = observed;
        let serial = match &mut self.serial {
            Some(serial) => Some(serial.compare(harness, &run.units, &tables).await?),
            None => None,
        };
        if let Some(comparison) =
            self.serial.as_mut().filter(|_| serial.as_ref().is_some_and(SerialOrders::matches))
        {
            comparison.compare_with_whole_sessions(harness, &run, &tables).await?;
        }
        let race_error = self.serial_errors.race_error(harness, &run).await?;
        if let Some(Uncaught { error, .. }) = race_error.as_ref().filter(|_| self.fails_on_error) {
            let returned = format!("an error: {} ({})", one_line(&error.message), error.code);
            invariants.push(InvariantResult { name: ERROR_INVARIANT.into(), returned });
        }
        if let Some((_, error)) = run.deadlock().filter(|_| self.fails_on_deadlock) {
            let returned = format!("an error: {} ({})", one_line(&error.message), error.code);
            invariants.push(InvariantResult { name: DEADLOCK_INVARIANT.into(), returned });
        }
        Ok(Judged { run, ending: Ending { invariants, tables: shorten(tables), serial }, race_error, values })
    }

    pub(super) async fn explain(&mut self, harness: &mut Harness<'_>, judged: &Judged) -> Explanation {
        let mut explanation = Explanation::default();
        explanation.values.clone_from(&judged.values);
        explanation.written_tables = self.written_tables(harness, judged);
        let initial = explanation.written(&self.initial).into_iter().cloned().map(glance);
        explanation.initial_tables = initial.filter(|table| !table.truncated).collect();
        if judged.ending.verdict() == Verdict::Broken {
            explanation.cause =
                self.cause(harness, judged, |again| again.ending.verdict() == Verdict::Holds).await;
        }
        explanation
    }

    /// The serial orders that break, among those that are nearest to a counterexample. None are tried if it is
    /// serial already, unless its crash has noted something, which another order may avoid.
    pub(super) async fn broken_serial_orders(
        &mut self,
        harness: &mut Harness<'_>,
        Judged { run, ending, .. }: &Judged,
    ) -> Vec<Judged> {
        let blames_crash = ending.broken().iter().any(|name| harness.script.is_about_crash(name));
        if check_report::is_serial(&run.steps) && !blames_crash {
            return Vec::new();
        }
        // Without invariants, the serial orders define what is right.
        if self.serial.is_some() || run.choices.is_empty() {
            return Vec::new();
        }
        let broken = self.try_serial_orders(harness, run).await;
        self.has_failed = broken.is_err();
        broken.unwrap_or_default()
    }

    /// Begins with the order in which the sessions of `run` ended.
    async fn try_serial_orders(
        &mut self,
        harness: &mut Harness<'_>,
        run: &Finished,
    ) -> Result<Vec<Judged>, Failure> {
        let mut by_ending: Vec<usize> = (0..harness.script.sessions.len()).collect();
        by_ending.sort_by_key(|session| (0..run.choices.len()).rfind(|step| run.mover(*step) == *session));
        let mut places: Vec<usize> = (0..by_ending.len()).collect();
        let mut broken = Vec::new();
        for _ in 0..SERIAL_TRIES_MAX {
            let order: Vec<usize> = places.iter().map(|place| by_ending[*place]).collect();
            let serial = run_sessions(harness, &order).await?;
            let judged = self.judge_last(harness, serial).await?;
            if judged.ending.verdict() == Verdict::Broken && check_report::is_serial(&judged.run.steps) {
                broken.push(judged);
            }
            if !next_permutation(&mut places) {
                break;
            }
        }
        Ok(broken)
    }

    /// See [`crash::show`]. After a failed experiment the run stays as it is.
    pub(super) async fn show_crash(
        &mut self,
        harness: &mut Harness<'_>,
        judged: &mut Judged,
        explanation: &mut Explanation,
    ) {
        if !self.has_failed {
            self.has_failed = crash::show(harness, judged, explanation).await.is_err();
        }
    }

    /// The cause of what is wrong with a run. `is_cured` tells whether that is gone in another run.
    pub(super) async fn cause(
        &mut self,
        harness: &mut Harness<'_>,
        judged: &Judged,
        is_fixed: fn(&Judged) -> bool,
    ) -> Option<Cause> {
        if let Some(step) = judged.run.late_lock {
            let session = &judged.run.steps[step].session;
            let sentence = format!(
                "{session} took its snapshot before it tried the lock. The holder finished in between, so {session} got \
                 the lock and still read the old rows."
            );
            return Some(Cause::new(sentence, vec![step]));
        }
        if judged.run.choices.is_empty() || self.has_failed {
            return None;
        }
        // After a failed experiment the verdict stands without a cause.
        let cause = self.find_cause(harness, &judged.run, is_fixed).await;
        self.has_failed = cause.is_err();
        cause.ok().flatten()
    }

    async fn find_cause(
        &mut self,
        harness: &mut Harness<'_>,
        run: &Finished,
        is_fixed: fn(&Judged) -> bool,
    ) -> Result<Option<Cause>, Failure> {
        if let Some((index, _)) = run.deadlock().filter(|_| self.fails_on_deadlock) {
            return Ok(cause::deadlock_at(harness, run, index));
        }
        if let Some(abort) = cause::abort(harness, run) {
            let again = cause::without_abort(harness, run).await?;
            if is_fixed(&self.judge_last(harness, again).await?) {
                return Ok(Some(abort));
            }
        }
        for suspect in cause::suspects(harness, run) {
            if let Some(cause) = self.test(harness, suspect, run, is_fixed).await? {
                return Ok(Some(cause));
            }
        }
        Ok(None)
    }

    async fn test(
        &mut self,
        harness: &mut Harness<'_>,
        suspect: Suspect,
        run: &Finished,
        is_fixed: fn(&Judged) -> bool,
    ) -> Result<Option<Cause>, Failure> {
        let (late, fresh) = suspect.reorder(harness, run, false).await?;
        let Some(cause) = fresh.and_then(|fresh| suspect.describe(harness, run, &late, fresh)) else {
            return Ok(None);
        };
        if !is_fixed(&self.judge_last(harness, late).await?) {
            return Ok(None);
        }
        let (early, read) = suspect.reorder(harness, run, true).await?;
        let is_due_to_later_steps = read.is_some() && is_fixed(&self.judge_last(harness, early).await?);
        Ok((!is_due_to_later_steps).then_some(cause))
    }

    /// Judges the run that has just ended on `harness`.
    async fn judge_last(&mut self, harness: &mut Harness<'_>, run: Finished) -> Result<Judged, Failure> {
        let observed = Observed::read(harness, run, self.wanted()).await?;
        self.judge(harness, observed).await
    }

    fn written_tables(&self, harness: &Harness<'_>, Judged { run, ending, .. }: &Judged) -> Vec<String> {
        let statements = run.steps.iter().filter_map(|step| statement_of(harness.script, step));
        let targets: Vec<&str> = statements
            .filter(|statement| statement.kind == Kind::Write)
            .filter_map(|write| Some(target(harness, write)?.name.as_str()))
            .collect();
        let expected = ending.serial.iter().flat_map(|serial| &serial.expected);
        let differs = |table: &Table| {
            self.initial
                .iter()
                .find(|initial| initial.name == table.name)
                .is_none_or(|initial| initial.rows != table.rows)
        };
        let is_written = |table: &&Table| {
            targets.contains(&table.name.as_str())
                || differs(table)
                || expected.clone().any(|other| other.name == table.name && differs(other))
        };
        ending.tables.iter().filter(is_written).map(|table| table.name.clone()).collect()
    }
}
