//! Steps that acquire and release leases and check fencing tokens.
//!
//! The lease table has one row for each lock. An actor writes its name there, in one statement that does nothing until
//! the previous lease has expired. The database raises the token with every grant.

use std::sync::Arc;

use model::journal::event::{Counter, Event, FenceRaised, FreedLease, LeaseReleased, RowRef, Text, Value};
use smol_str::format_smolstr;

use super::records::{fields, integer};
use super::{Halt, Purchase, Tools, Written};
use crate::Error;
use crate::backends::locks::{AcquireResult, LockClient, LockService, ReleaseResult};
use crate::backends::store::table::Overwrite;
use crate::backends::store::{Column, Guard, OnExisting, Put, Statement, StatementResult, Table};
use crate::schedule::message::LockEffect;

/// The table of leases. Times are run times in microseconds.
pub const LEASE_TABLE: Table = Table {
    name: "leases",
    columns: &[
        ("holder", Column::Text),
        ("token", Column::Integer),
        ("taken_us", Column::Integer),
        ("until_us", Column::Integer),
    ],
    numbered: false,
};

/// The setting for the length of a lease.
pub const LEASE_SETTING: &str = model::spec::settings::LEASE_MS;
/// A refused actor retries after this long, and doubles the wait each time.
const WAIT_MIN_US: u64 = 5_000;
/// The longest wait between two attempts to acquire a lease.
const WAIT_MAX_US: u64 = 80_000;
/// An actor gives up after this many refusals.
const ATTEMPTS_MAX: u64 = 2_000;

/// A lease that was granted. It may have expired since; only the lock service knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lease {
    name: Text,
    token: i64,
}

impl Lease {
    /// Returns the lease's fencing token.
    pub fn token(&self) -> i64 {
        self.token
    }
}

/// An actor's access to the run's lock service.
pub(super) struct Leases {
    /// `None` where leases are rows of the run's database.
    service: Option<Arc<dyn LockService>>,
    /// `None` until the first request, and after a crash.
    pub client: Option<Box<dyn LockClient>>,
}

impl Leases {
    pub(super) fn new(service: Option<Arc<dyn LockService>>) -> Self {
        Self { service, client: None }
    }

    /// The actor's client, connected on first use.
    async fn connect(&mut self, number: usize, actor: &str) -> Result<&mut Box<dyn LockClient>, Halt> {
        let client = match (self.client.take(), &self.service) {
            (Some(client), _) => client,
            (None, Some(service)) => service.client(number, actor).await.map_err(Halt::from_unreachable)?,
            (None, None) => return Err(Halt::Broken(Error::new("this run has no lock service"))),
        };
        Ok(self.client.insert(client))
    }

    /// Withdraws a request that the lock service has queued.
    async fn leave_queue(&mut self) -> Result<(), Halt> {
        if let Some(client) = &mut self.client {
            client.give_back().await.map_err(Halt::from_unreachable)?;
        }
        Ok(())
    }
}

impl Tools {
    /// Asks the lock service for the lease of a row until it is granted; `None` when it was refused too often.
    ///
    /// # Errors
    /// When the engine refuses, the connection is lost, or the process dies.
    pub async fn acquire(&mut self, row: &RowRef) -> Result<Option<Lease>, Halt> {
        let mut wait_us = WAIT_MIN_US;
        for _ in 0..ATTEMPTS_MAX {
            if let Some(lease) = self.request_lease(row).await? {
                return Ok(Some(lease));
            }
            self.turn.sleep(wait_us * self.turn.stretch()).await?;
            wait_us = (wait_us * 2).min(WAIT_MAX_US);
        }
        // An actor that gives up must leave the queue.
        self.leases.leave_queue().await?;
        Ok(None)
    }

    /// Asks once without waiting; `None` when another actor holds the lease.
    ///
    /// # Errors
    /// As [`Tools::acquire`].
    pub async fn try_acquire(&mut self, row: &RowRef) -> Result<Option<Lease>, Halt> {
        let lease = self.request_lease(row).await?;
        if lease.is_none() {
            self.leases.leave_queue().await?;
        }
        Ok(lease)
    }

    /// Tries once to acquire the lease. In the lease table it begins when the step starts; all clients share one clock.
    async fn request_lease(&mut self, row: &RowRef) -> Result<Option<Lease>, Halt> {
        let name = format_smolstr!("{row}");
        if self.leases.service.is_some() {
            return self.request_from_service(name).await;
        }
        let need = self.database.session.need(&self.grant_statement(&name));
        self.steps.about = Some(name.clone());
        let draft = self.start_database_step("acquire", need.clone()).await?;
        let until_us = Some(self.now_us + self.lease_us());
        let event = |_: &Self, answer: &StatementResult| {
            (lease_event(&name, token(answer), until_us, None), Vec::new())
        };
        let (answer, _) = self.run_and_record(draft, need, &self.grant_statement(&name), event).await?;
        Ok(token(&answer).map(|token| Lease { name, token }))
    }

    async fn request_from_service(&mut self, name: Text) -> Result<Option<Lease>, Halt> {
        self.steps.about = Some(name.clone());
        let mut draft = self.start_step("acquire", None).await?;
        let (token, no_majority) = match self
            .leases
            .connect(self.number, &self.actor)
            .await?
            .ask(&name)
            .await
            .map_err(Halt::from_unreachable)?
        {
            AcquireResult::Granted(token) => (Some(token), None),
            AcquireResult::InLine => (None, None),
            AcquireResult::NoMajority(node) => (None, Some(node)),
        };
        draft.event = lease_event(&name, token, None, no_majority);
        self.turn.answered(draft, LockEffect::Same).await?;
        Ok(token.map(|token| Lease { name, token }))
    }

    /// Builds the upsert that makes the actor the holder, unless an earlier lease has not expired.
    fn grant_statement(&self, name: &str) -> Statement {
        Statement::Put(Put {
            row: RowRef { table: LEASE_TABLE.name.into(), key: name.into() },
            fields: fields([
                ("holder", Value::Text(self.actor.clone())),
                ("token", Value::Integer(1)),
                ("taken_us", integer(self.now_us)),
                ("until_us", integer(self.now_us + self.lease_us())),
            ]),
            when_there: OnExisting::Overwrite(Overwrite {
                if_passed: Some(("until_us", "taken_us")),
                add: &["token"],
                ..Overwrite::default()
            }),
        })
    }

    /// Releases a lease. A later holder's lease is not affected.
    ///
    /// # Errors
    /// As [`Tools::acquire`].
    pub async fn release(&mut self, lease: &Lease) -> Result<(), Halt> {
        if self.leases.service.is_some() {
            self.steps.about = Some(lease.name.clone());
            let mut draft = self.start_step("release", None).await?;
            let released = self
                .leases
                .connect(self.number, &self.actor)
                .await?
                .give_back()
                .await
                .map_err(Halt::from_unreachable)?;
            let no_majority = match released {
                ReleaseResult::NoMajority(node) => Some(node),
                ReleaseResult::Held | ReleaseResult::Gone => None,
            };
            let was_held = released == ReleaseResult::Held;
            let (lease, token) = (lease.name.clone(), lease.token);
            draft.event =
                Event::LeaseReleased(LeaseReleased { lease, token, was_held, no_majority, freed: None });
            return Ok(self.turn.answered(draft, LockEffect::Same).await.map(drop)?);
        }
        let statement = Statement::Put(Put {
            row: RowRef { table: LEASE_TABLE.name.into(), key: lease.name.clone() },
            fields: fields([("until_us", Value::Integer(0))]),
            when_there: OnExisting::ChangeIf("token", Value::Integer(lease.token)),
        });
        let event = |_: &Self, answer: &StatementResult| {
            let was_held = !answer.records.is_empty();
            let (lease, token) = (lease.name.clone(), lease.token);
            (
                Event::LeaseReleased(LeaseReleased {
                    lease,
                    token,
                    was_held,
                    no_majority: None,
                    freed: None,
                }),
                Vec::new(),
            )
        };
        self.step("release", &statement, event).await.map(drop)
    }

    /// Ends the current lease of this name, even a later holder's. Only the lease table can do that: a client of
    /// ZooKeeper or Raft releases its own place in the queue.
    ///
    /// # Errors
    /// As [`Tools::acquire`].
    pub(crate) async fn release_without_owner_check(&mut self, lease: &Lease) -> Result<(), Halt> {
        if self.leases.service.is_some() {
            return self.release(lease).await;
        }
        // An expired lease counts as absent, like an expired key in Redis.
        let statement = |now_us: u64| {
            Statement::Put(Put {
                row: RowRef { table: LEASE_TABLE.name.into(), key: lease.name.clone() },
                fields: fields([("until_us", Value::Integer(0))]),
                when_there: OnExisting::ChangeIfAbove("until_us", i64::try_from(now_us).unwrap_or(i64::MAX)),
            })
        };
        let event = |_: &Self, answer: &StatementResult| {
            let ended = answer.records.first();
            let ended =
                ended.map(|row| FreedLease { holder: row.text("holder").into(), token: row.number("token") });
            let released = LeaseReleased {
                lease: lease.name.clone(),
                token: lease.token,
                was_held: token(answer) == Some(lease.token),
                no_majority: None,
                freed: ended.filter(|ended| ended.token != lease.token),
            };
            (Event::LeaseReleased(released), Vec::new())
        };
        let need = self.database.session.need(&statement(self.now_us));
        self.steps.about = Some(lease.name.clone());
        let draft = self.start_database_step("release", need.clone()).await?;
        self.run_and_record(draft, need, &statement(self.now_us), event).await.map(drop)
    }

    /// Raises the row's fence to the lease's token and reads the row; `None` if the fence is already higher.
    ///
    /// # Errors
    /// As [`Tools::acquire`].
    pub(crate) async fn raise_fence(&mut self, row: &RowRef, lease: &Lease) -> Result<Option<Counter>, Halt> {
        self.raise_fence_to(row, lease.token, false).await
    }

    pub(super) async fn raise_fence_to(
        &mut self,
        row: &RowRef,
        token: i64,
        or_equal: bool,
    ) -> Result<Option<Counter>, Halt> {
        let statement = Statement::RaiseFence { row: row.clone(), token, or_equal };
        let event = |_: &Self, answer: &StatementResult| {
            (
                Event::FenceRaised(FenceRaised { row: row.clone(), token, found: answer.row.clone() }),
                Vec::new(),
            )
        };
        let (answer, seq) = self.step("fence", &statement, event).await?;
        self.rows.note_read(row, seq);
        Ok(answer.row)
    }

    /// Sets the row to an amount, only if its fence is still at the lease's token, and records the sale.
    ///
    /// # Errors
    /// As [`Tools::acquire`]. A raised fence is an answer, not an error.
    pub(crate) async fn write_if_fence(
        &mut self,
        buy: &Purchase,
        amount: i64,
        lease: &Lease,
    ) -> Result<Written, Halt> {
        self.write_guarded(buy, amount, Guard::FenceAt(lease.token)).await
    }

    /// Sets the row to an amount if its fence is at most the lease's token, and raises the fence with the write.
    ///
    /// # Errors
    /// As [`Tools::write_if_fence`].
    pub(crate) async fn write_if_fence_passes(
        &mut self,
        buy: &Purchase,
        amount: i64,
        lease: &Lease,
    ) -> Result<Written, Halt> {
        self.write_guarded(buy, amount, Guard::FenceUpTo(lease.token)).await
    }

    /// The length of a lease, in microseconds of run time.
    pub(super) fn lease_us(&self) -> u64 {
        self.spec.setting(LEASE_SETTING) * 1_000 * self.turn.stretch()
    }
}

fn lease_event(lease: &Text, token: Option<i64>, until_us: Option<u64>, no_majority: Option<u64>) -> Event {
    let lease = lease.clone();
    match token {
        Some(token) => Event::LeaseGranted { lease, token, until_us },
        None => Event::LeaseRefused { lease, no_majority },
    }
}

fn token(answer: &StatementResult) -> Option<i64> {
    answer.records.first().map(|record| record.number("token"))
}
