//! Tells the errors that concurrency causes from those that the sessions also have one after another.

use std::collections::HashSet;

use super::observed::{Finished, Uncaught};
use crate::Failure;
use crate::harness::Harness;
use crate::limits::SERIAL_ORDERS_MAX;
use crate::run::{Mode, Run};
use crate::serial::next_permutation;
use crate::syntax::Parts;

/// The codes of a deadlock, on PostgreSQL and on MySQL.
pub(crate) const DEADLOCKS: [&str; 2] = ["40P01", "1213"];
/// The codes of a serialization failure, on PostgreSQL and on MariaDB.
pub(crate) const SERIALIZATION_FAILURES: [&str; 2] = ["40001", "1020"];
/// A database raises these only if transactions overlap.
const CONFLICTS: [&str; 4] = ["40001", "1020", "SQLITE_BUSY", "55P03"];

/// The program, the line and the code of an error.
type Signature = (usize, usize, String);

/// The uncaught errors of the orders in which each session runs to its end before the next starts. An order runs only
/// when an error has to be looked up.
pub(super) struct SerialErrors {
    found: HashSet<Signature>,
    /// The next order to run. Interchangeable copies have the number of the first.
    order: Option<Vec<usize>>,
    orders: usize,
    /// An error could not be looked up within the limit of orders.
    pub has_unknown: bool,
}

impl SerialErrors {
    pub(super) fn new(harness: &Harness<'_>) -> Self {
        let sessions = &harness.script.sessions;
        let number = |index: usize| {
            let program = sessions[index].program;
            let first = sessions.iter().position(|other| other.program == program);
            first.filter(|_| harness.conflicts.is_symmetric[program]).unwrap_or(index)
        };
        let order = Some((0..sessions.len()).map(number).collect());
        Self { found: HashSet::new(), order, orders: 0, has_unknown: false }
    }

    /// The first uncaught error of a run that no serial order has. It may use the database.
    pub(crate) async fn race_error(
        &mut self,
        harness: &mut Harness<'_>,
        run: &Finished,
    ) -> Result<Option<Uncaught>, Failure> {
        for uncaught in &run.uncaught {
            if self.is_absent(harness, uncaught).await? {
                return Ok(Some(uncaught.clone()));
            }
        }
        Ok(None)
    }

    async fn is_absent(&mut self, harness: &mut Harness<'_>, uncaught: &Uncaught) -> Result<bool, Failure> {
        let (wanted, code) = (signature(harness.script, uncaught), uncaught.error.code.as_str());
        let is_conflict = DEADLOCKS.contains(&code) || CONFLICTS.contains(&code);
        while !self.found.contains(&wanted) {
            let Some(order) = &mut self.order else { return Ok(true) };
            if self.orders == SERIAL_ORDERS_MAX {
                self.has_unknown |= !is_conflict;
                return Ok(is_conflict);
            }
            // A script may raise such a code itself, so a few orders run even then.
            if is_conflict && self.orders >= 2 {
                return Ok(true);
            }
            let run = run_in_order(harness, order).await?;
            self.found.extend(run.uncaught.iter().map(|uncaught| signature(harness.script, uncaught)));
            self.orders += 1;
            if !next_permutation(order) {
                self.order = None;
            }
        }
        Ok(false)
    }
}

fn signature(script: &Parts, uncaught: &Uncaught) -> Signature {
    (script.sessions[uncaught.session].program, uncaught.line, uncaught.error.code.clone())
}

async fn run_in_order(harness: &mut Harness<'_>, order: &[usize]) -> Result<Finished, Failure> {
    let copies_before = |place: usize| order[..place].iter().filter(|other| **other == order[place]).count();
    let sessions: Vec<usize> = (0..order.len()).map(|place| order[place] + copies_before(place)).collect();
    run_sessions(harness, &sessions).await
}

/// Runs these sessions one after another, each to its end. The others do not start.
pub(crate) async fn run_sessions(harness: &mut Harness<'_>, sessions: &[usize]) -> Result<Finished, Failure> {
    let mut run = Run::begin(harness, Mode::Scheduled).await?;
    while let Some(&session) = sessions.iter().find(|session| run.sessions[**session].can_move()) {
        run.step(session).await?;
    }
    Ok(Finished::of(run))
}
