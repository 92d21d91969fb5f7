//! Provides the reads, waits and writes from which the stock's protections are built.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use model::journal::event::{Basis, Counter, Effect, Event, Value};
use tokio::sync::{Barrier, watch};
use tokio::time::{sleep, timeout};

use crate::faults::breakpoints::Point;
use crate::instance::parts::LEASE_MS;
use crate::services::orders::Sender;
use crate::services::placement::{Attempt, Placement};
use crate::services::protections::idempotency_key;
use crate::state::marks::Mark;
use crate::state::schema::{counter, locking, order_name, query, text};
use lab_runner::backends::store::{Custom, StatementResult};
use lab_runner::context::{Halt, Isolation};

/// How long a client of a burst waits for the others.
const OVERLAP_WAIT_MAX: Duration = Duration::from_secs(5);
/// How often the first lock holder of a burst checks whether another client waits.
const OVERLAP_LOOK_EVERY: Duration = Duration::from_millis(5);
/// A paused holder goes on after this, even if no other order has taken its lock. A switch waits longer.
const TAKEOVER_WAIT_MAX: Duration = Duration::from_secs(12);
const READ: &str = "select amount, version, last_op from stock where product = $1";

/// Makes the orders of a burst overlap, however busy the machine is.
pub(crate) struct Overlap {
    all_have_read: Barrier,
    has_held_lock: AtomicBool,
    /// The clients that have read the stock under a mutex.
    readers: watch::Sender<u64>,
    lock_waits_before: u64,
    wait_max: Duration,
}

impl Overlap {
    pub(crate) fn new(clients: usize, lock_waits_before: u64) -> Self {
        Self {
            all_have_read: Barrier::new(clients),
            has_held_lock: AtomicBool::new(false),
            readers: watch::Sender::new(0),
            lock_waits_before,
            wait_max: OVERLAP_WAIT_MAX,
        }
    }

    /// Sets how long a client waits for the others.
    pub(crate) fn waiting_at_most(self, wait_max: Duration) -> Self {
        Self { wait_max, ..self }
    }

    /// Keeps the first holder of a mutex from writing until a second client has read, which only the other replica's can.
    pub(crate) async fn until_both_replicas_have_read(&self) {
        self.readers.send_modify(|readers| *readers += 1);
        let _ = timeout(self.wait_max, self.readers.subscribe().wait_for(|readers| *readers > 1)).await;
    }
}

/// The new amount of a stock write, and its condition.
#[derive(Clone, Copy)]
pub(crate) enum Write {
    /// The amount that was read, less one.
    Blind {
        amount: i64,
    },
    IfVersion {
        amount: i64,
        version: i64,
    },
    IfFence {
        amount: i64,
        token: i64,
    },
    /// One less than the row holds, if it holds any.
    Decrement,
}

impl Placement<'_> {
    /// Reads the row, if it has a unit, outside a transaction. Inside one, SQLite's write lock would serialise the buyers.
    pub(crate) async fn read_without_lock(&mut self) -> Result<Option<Counter>, Halt> {
        let seen = self.read(false).await?;
        self.worker = None;
        if let Some(overlap) = self.request.overlap.as_ref().filter(|_| self.attempt == 1) {
            let _ = timeout(overlap.wait_max, overlap.all_have_read.wait()).await;
        }
        Ok(seen.filter(|seen| seen.amount > 0))
    }

    /// Commits the key, the stock write, the order and its outbox row together.
    pub(crate) async fn transaction(&mut self, write: Write) -> Result<Attempt, Halt> {
        let attempt = if idempotency_key::begin(self, Isolation::Standard).await? {
            self.write(write).await?
        } else {
            Attempt::KeyTaken
        };
        self.end(attempt).await
    }

    pub(crate) async fn read(&mut self, for_update: bool) -> Result<Option<Counter>, Halt> {
        let row = self.request.product.row.clone();
        // SQLite has no row locks: BEGIN IMMEDIATE has locked the whole database.
        let select = if for_update && self.service.engines.store == "postgres" {
            locking(&row, format!("{READ} for update"), [text(&row.key)])
        } else {
            query(READ, [text(&row.key)])
        };
        let read =
            |answer: &StatementResult| Event::Read { row, found: counter(answer), locking: for_update };
        Ok(counter(&self.ctx().await.run_sql("read", select, read).await?))
    }

    pub(crate) async fn write(&mut self, write: Write) -> Result<Attempt, Halt> {
        let row = self.request.product.row.clone();
        let (amount, condition, numbers) = match write {
            Write::Blind { amount } => ("$3", "", vec![amount]),
            Write::IfVersion { amount, version } => ("$3", " and version = $4", vec![amount, version]),
            Write::IfFence { amount, token } => ("$3", " and fence = $4", vec![amount, token]),
            Write::Decrement => ("amount - 1", " and amount > 0", Vec::new()),
        };
        let update = format!(
            "update stock set amount = {amount}, version = version + 1, previous_op = last_op, last_op = $2 \
             where product = $1{condition} returning amount, version, last_op, previous_op"
        );
        let mut values = vec![text(&row.key), Value::Text(order_name(self.id))];
        values.extend(numbers.into_iter().map(Value::Integer));
        let explanation = match write {
            Write::IfVersion { .. } => Some(READ),
            Write::IfFence { .. } => Some("select fence from stock where product = $1"),
            Write::Blind { .. } | Write::Decrement => None,
        };
        let otherwise = explanation.map(|select| query(select, [text(&row.key)]).sql);
        let update = Custom { otherwise, ..locking(&row, update, values) };
        let answer = self.ctx().await.run_sql("write", update, |answer| written(row, write, answer)).await?;
        Ok(match write {
            _ if answer.effect != Some(Effect::Unchanged) => Attempt::Placed,
            Write::Decrement => Attempt::SoldOut,
            Write::IfFence { .. } => {
                let fence = answer.records.first().map_or(0, |stock| stock.number("fence"));
                self.service.journal.mark(self.id, Mark::FenceSeen { fence }).await;
                Attempt::Conflict
            }
            _ => Attempt::Conflict,
        })
    }

    /// The simulated wait between the read and the write.
    pub(crate) async fn check_payment(&mut self) {
        self.pass(Point::BeforeWrite(self.attempt)).await;
        // A queued customer gets the check that is set now, or a change would show only when the queue has drained.
        let wait = match self.request.sender {
            Sender::Customer(_) => Duration::from_millis(self.service.switches.traffic().payment_check_ms),
            Sender::Caller => self.request.payment_check,
        };
        let began_us = self.service.journal.now_us();
        if !wait.is_zero() {
            sleep(wait).await;
            let for_us = self.service.journal.now_us() - began_us;
            self.service.journal.note(self.id, Some(began_us), Event::Thought { for_us }).await;
        }
    }

    /// The payment check of a lease's holder, before which a trigger can pause the process.
    pub(crate) async fn check_payment_under_lease(&mut self) -> Result<(), Halt> {
        if let Some(stop) = self.service.breakpoints.take(self.id, Point::AfterLeasedRead) {
            let ctx = self.ctx().await;
            ctx.record(Event::PauseBegan { for_us: LEASE_MS * 1_000 }).await?;
            let released = stop.reach();
            ctx.pause_with_lease(async { timeout(TAKEOVER_WAIT_MAX, released).await.unwrap_or(()) }).await?;
        }
        self.check_payment_under_lock().await;
        Ok(())
    }

    /// The payment check of a lock's holder. In a burst, the first holder keeps it until another client is seen waiting.
    pub(crate) async fn check_payment_under_lock(&mut self) {
        let (journal, overlap) = (&self.service.journal, self.request.overlap.as_ref());
        if let Some(overlap) = overlap.filter(|overlap| !overlap.has_held_lock.swap(true, Ordering::Relaxed))
        {
            let contended = async {
                while journal.counters().lock_waits == overlap.lock_waits_before {
                    sleep(OVERLAP_LOOK_EVERY).await;
                }
            };
            let _ = timeout(overlap.wait_max / 2, contended).await;
        }
        self.check_payment().await;
    }
}

/// Turns the engine's answer to a stock write into a journal event.
fn written(row: model::journal::event::RowRef, write: Write, answer: &StatementResult) -> Event {
    let applied = answer.records.first().filter(|_| answer.effect != Some(Effect::Unchanged));
    match (applied, counter(answer), write) {
        (Some(record), Some(now), _) => {
            let basis = if matches!(write, Write::Decrement) { Basis::Statement } else { Basis::EarlierRead };
            Event::Wrote { row, overwrote: record.text("previous_op").into(), now, basis, committed: false }
        }
        (_, Some(found), Write::IfVersion { version, .. }) => {
            Event::Conflict { row, expected: version, found: found.version, found_op: found.last_op }
        }
        (_, _, Write::IfFence { token, .. }) => Event::Fenced { row, token },
        _ => Event::Insufficient { row, wanted: 1 },
    }
}
