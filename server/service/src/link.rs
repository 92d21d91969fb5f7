//! One connection through the proxy. It sends one unit of work at a time, and can hold both the unit and its replies.
//!
//! A unit is a query, the frames of the extended protocol up to an Execute, or a Sync. So a write outside a transaction
//! is two units, the statement and its commit, and another session can run between them.

mod replies;
mod transaction;
pub mod transport;
mod unit;

use std::collections::VecDeque;
use std::rc::Rc;

pub use replies::Outcome;
use replies::Replies;
use script::external::{Footprint, Role, StatementFacts};
use transaction::Transaction;
use transport::Ends;
pub use unit::Analyses;
use unit::{Kind, Statements, Unit};

use crate::limits::BACKLOG_BYTES_MAX;
use crate::wire::Frame;

/// Makes the server count this connection's writes at once, which tells the reset what to restore.
const REPORT_WRITES: &str = "select pg_catalog.pg_stat_force_next_flush()";

/// Who a statement or a call belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Owner {
    Session(usize),
    Background,
}

enum Stage {
    Free,
    Held(Unit),
    Running(Unit),
    /// The server has answered, and the service has not been told.
    Done(Unit),
    Closed,
}

pub struct Link {
    pub process: usize,
    /// Of the open transaction, or of the unit that is a step.
    pub owner: Option<Owner>,
    /// Its session's turn when that unit came.
    pub turn: u64,
    /// The scheduler has sent the running unit, and waits for it.
    pub is_scheduled: bool,
    /// It may have written since it last reported its writes.
    pub has_unreported_writes: bool,
    ends: Ends,
    stage: Stage,
    /// The service's frames that are in no unit yet, and their size.
    inbox: VecDeque<Frame>,
    inbox_bytes: usize,
    /// Units that come before the inbox.
    queue: VecDeque<Unit>,
    statements: Statements,
    replies: Replies,
    transaction: Transaction,
    /// Its transactions are above READ COMMITTED without saying so.
    takes_snapshots: bool,
    /// A statement that a step has prepared and not executed yet.
    prepared: Option<Rc<str>>,
    /// The server has answered a Sync or a query, and has got nothing since.
    is_synced: bool,
    /// After an error, the extended protocol ignores everything up to a Sync.
    skips_to_sync: bool,
}

impl Link {
    pub fn new(process: usize, ends: Ends) -> Self {
        Self {
            process,
            owner: None,
            turn: 0,
            is_scheduled: false,
            has_unreported_writes: false,
            takes_snapshots: ends.asks_for_snapshots,
            ends,
            stage: Stage::Free,
            inbox: VecDeque::new(),
            inbox_bytes: 0,
            queue: VecDeque::new(),
            statements: Statements::default(),
            replies: Replies::default(),
            transaction: Transaction::default(),
            prepared: None,
            is_synced: true,
            skips_to_sync: false,
        }
    }

    pub fn pid(&self) -> i32 {
        self.ends.pid
    }

    pub fn has_key(&self, key: (i32, u32)) -> bool {
        key == (self.ends.pid, self.ends.secret)
    }

    pub fn is_held(&self) -> bool {
        matches!(self.stage, Stage::Held(_))
    }

    pub fn is_running(&self) -> bool {
        matches!(self.stage, Stage::Running(_))
    }

    pub fn is_done(&self) -> bool {
        matches!(self.stage, Stage::Done(_))
    }

    pub fn is_closed(&self) -> bool {
        matches!(self.stage, Stage::Closed)
    }

    /// Whether its transaction has begun to read or write.
    pub fn is_in_transaction(&self) -> bool {
        self.transaction.has_steps
    }

    pub fn has_locks(&self) -> bool {
        self.transaction.locks
    }

    pub fn may_block(&self, other: &Self) -> bool {
        self.transaction.locks && !self.transaction.footprint.commutes_with(other.footprint().uncommitted())
    }

    pub fn has_uncommitted_writes(&self) -> bool {
        self.transaction.has_written && !self.transaction.has_failed
    }

    fn unit(&self) -> Option<&Unit> {
        match &self.stage {
            Stage::Held(unit) | Stage::Running(unit) | Stage::Done(unit) => Some(unit),
            Stage::Free | Stage::Closed => None,
        }
    }

    pub fn receive_from_service(&mut self, frames: Vec<Frame>) {
        self.inbox_bytes += frames.iter().map(|frame| frame.bytes().len()).sum::<usize>();
        self.inbox.extend(frames);
        self.forward_copy_data();
        self.ends.is_full.set(self.inbox_bytes > BACKLOG_BYTES_MAX && self.unit().is_some());
    }

    pub fn receive_from_server(&mut self, frames: Vec<Frame>) {
        for frame in frames {
            let unit = if let Stage::Running(unit) = &mut self.stage { Some(unit) } else { None };
            if self.replies.receive(frame, unit, &self.ends.to_service)
                && let Stage::Running(unit) = std::mem::replace(&mut self.stage, Stage::Free)
            {
                self.stage = Stage::Done(unit);
            }
        }
        self.forward_copy_data();
    }

    /// The server has closed the connection. Its last words go to the service.
    pub fn close(&mut self) {
        self.replies.flush(&self.ends.to_service);
        self.stage = Stage::Closed;
    }

    fn pop(&mut self) -> Option<Frame> {
        let frame = self.inbox.pop_front()?;
        self.inbox_bytes -= frame.bytes().len();
        self.ends.is_full.set(false);
        Some(frame)
    }

    /// During COPY FROM STDIN the server ignores Sync and Flush, and the driver sends another Sync afterwards.
    fn forward_copy_data(&mut self) {
        while self.replies.is_copying
            && let Some(frame) = self.pop()
        {
            if !matches!(frame.tag(), b'S' | b'H') {
                self.replies.is_copying = frame.tag() == b'd';
                self.ends.to_server.send(frame);
                if !self.replies.is_copying {
                    self.ends.to_server.send(Frame::new(b'H', &[]));
                }
            }
        }
    }

    /// Takes up the next unit, if the connection is free and the unit has arrived whole. It is then held.
    pub fn load(&mut self, analyses: &mut Analyses) -> bool {
        if !matches!(self.stage, Stage::Free) {
            return false;
        }
        self.takes_snapshots |= analyses.takes_snapshots();
        let Some(unit) = self.queue.pop_front().or_else(|| self.cut(analyses)) else { return false };
        self.stage = Stage::Held(unit);
        true
    }

    fn cut(&mut self, analyses: &mut Analyses) -> Option<Unit> {
        loop {
            match self.inbox.front()?.tag() {
                b'X' => return self.pop().map(|frame| Unit::bare(Kind::Close, frame)),
                b'S' => return self.pop().map(|frame| Unit::bare(Kind::Sync, frame)),
                b'H' => {
                    self.pop();
                    if self.inbox.front().is_none_or(|next| next.tag() != b'S') {
                        self.replies.flush(&self.ends.to_service);
                    }
                }
                // The rest of a COPY that has failed.
                b'd' | b'c' | b'f' => drop(self.pop()),
                _ if self.skips_to_sync => drop(self.pop()),
                b'P' | b'B' | b'D' | b'C' | b'E' => {
                    let end = self.inbox.iter().position(|frame| !b"PBDC".contains(&frame.tag()))?;
                    let count = end + usize::from(self.inbox[end].tag() == b'E');
                    let frames = Vec::from_iter((0..count).filter_map(|_| self.pop()));
                    return Some(self.statements.extended(frames, analyses));
                }
                _ => return self.pop().map(|frame| Unit::query(frame, analyses)),
            }
        }
    }

    fn has_snapshot(&self) -> bool {
        self.takes_snapshots || self.transaction.has_snapshot
    }

    /// Whether another connection could notice when the unit runs.
    pub fn is_step(&self) -> bool {
        let (Some(unit), transaction) = (self.unit(), &self.transaction) else { return false };
        let is_step = |facts: &StatementFacts| match facts.role {
            Role::Data | Role::Procedure => !unit.continues_portal || facts.locks,
            Role::Commit | Role::Rollback | Role::RollbackTo => unit.executes && transaction.has_steps,
            Role::Ping => transaction.is_in_block && !transaction.has_steps && self.has_snapshot(),
            _ => false,
        };
        match unit.kind {
            Kind::Sync => !transaction.is_in_block && transaction.locks && !transaction.has_failed,
            Kind::Commit | Kind::Close => transaction.locks,
            Kind::Rollback | Kind::Own => false,
            Kind::Query | Kind::Extended => unit.statements().iter().any(is_step),
        }
    }

    /// Turns the held query into a unit for each of its statements, and one for its implicit commit.
    pub fn split(&mut self) {
        if let Stage::Held(unit) = &mut self.stage {
            let rest = unit.split(self.transaction.is_in_block);
            self.queue.extend(rest);
        }
    }

    /// Whether the unit executes the statement that the last step prepared. The two are one step.
    pub fn is_joined(&self) -> bool {
        self.unit().is_some_and(|unit| unit.sql.is_some() && unit.sql == self.prepared)
    }

    /// Whether the unit runs a whole transaction of several statements, which no other session can then interrupt.
    pub fn hides_transaction(&self) -> bool {
        self.unit().is_some_and(|unit| {
            let count = |role: Role| unit.statements().iter().filter(|facts| facts.role == role).count();
            let is_alone = unit.kind == Kind::Query && !unit.is_part && !self.transaction.is_in_block;
            is_alone && (count(Role::Procedure) > 0 || count(Role::Data) > 1)
        })
    }

    /// Whether a crash right after the unit leaves what a crash before it does.
    pub fn is_undone_by_crash(&self) -> bool {
        self.unit().and_then(|unit| Some((unit, unit.facts()?))).is_some_and(|(unit, facts)| {
            let is_uncommitted = unit.kind == Kind::Extended || unit.begins || self.transaction.is_in_block;
            facts.role == Role::Data && unit.statements().len() == 1 && (is_uncommitted || !facts.locks)
        })
    }

    pub fn may_write(&self) -> bool {
        self.unit().is_some_and(|unit| unit.statements().iter().any(|facts| facts.writes))
    }

    pub fn shape(&self) -> u64 {
        self.unit()
            .map_or(0, |unit| unit.facts().map_or(u64::from(unit.kind == Kind::Close), |facts| facts.shape))
    }

    /// What the unit may touch. Any step may fail, and so release what its transaction holds.
    pub fn footprint(&self) -> Footprint {
        let (statements, held) = (self.unit().map_or(&[][..], Unit::statements), self.transaction.footprint);
        let own = statements.iter().fold(Footprint::default(), |all, facts| all | facts.footprint);
        match statements {
            _ if self.has_snapshot() => Footprint::ALL.committed(),
            _ if self.is_undone_by_crash() => own | held,
            _ => (own | held).committed(),
        }
    }

    /// The unit as a transcript shows it, and whether the service has not spelt it out.
    pub fn text(&self) -> (String, bool) {
        let Some(unit) = self.unit() else { return Default::default() };
        match unit.kind {
            Kind::Sync | Kind::Commit => ("commit".into(), true),
            Kind::Close | Kind::Rollback => ("rollback".into(), true),
            _ => (self.transaction.unshown_begin.clone() + &unit.text(), false),
        }
    }

    /// Sends the held unit.
    pub fn send(&mut self) {
        let is_step = self.is_step();
        let Stage::Held(mut unit) = std::mem::replace(&mut self.stage, Stage::Free) else { return };
        unit.is_step = is_step;
        self.has_unreported_writes |= unit.executes && unit.statements().iter().any(|facts| facts.locks);
        self.is_synced = false;
        self.replies.expect(&unit);
        let begin = unit.begins.then(|| Frame::query("begin"));
        let flush = (unit.kind == Kind::Extended).then(|| Frame::new(b'H', &[]));
        for frame in begin.into_iter().chain(unit.frames.drain(..)).chain(flush) {
            self.ends.to_server.send(frame);
        }
        self.stage = if unit.kind == Kind::Close { Stage::Closed } else { Stage::Running(unit) };
    }

    /// Frees the connection after a unit that is done. The service gets the replies if it is waiting for them.
    pub fn finish(&mut self) -> Outcome {
        let Stage::Done(unit) = std::mem::replace(&mut self.stage, Stage::Free) else {
            return Outcome::default();
        };
        let (mut outcome, status) = self.replies.take_outcome();
        let has_failed = outcome.error.is_some();
        self.is_scheduled = false;
        self.is_synced = status.is_some();
        self.skips_to_sync = unit.kind == Kind::Extended && has_failed;
        if unit.is_step {
            outcome.only_prepared = !unit.executes && !has_failed;
            self.prepared = unit.sql.clone().filter(|_| outcome.only_prepared);
        }
        self.takes_snapshots |=
            unit.statements().iter().any(|facts| facts.asks_for_snapshot && !facts.is_for_transaction);
        outcome.commits_write = self.transaction.record(&unit, &outcome, status);
        if !self.transaction.has_steps {
            self.owner = None;
        }
        if unit.is_part && has_failed {
            // The rest of the query string does not run, as on the server.
            match std::mem::take(&mut self.queue).pop_back().map(|last| last.kind) {
                Some(Kind::Commit) => {
                    self.queue.push_back(Unit::bare(Kind::Rollback, Frame::query("rollback")))
                }
                _ => self.replies.end(status, &self.ends.to_service),
            }
        } else if unit.ends_exchange {
            self.replies.end(status, &self.ends.to_service);
        }
        outcome
    }

    pub fn has_notifications(&self) -> bool {
        !self.replies.notifications.is_empty()
    }

    pub fn deliver_notifications(&mut self) {
        self.replies.notifications.drain(..).for_each(|frame| self.ends.to_service.send(frame));
    }

    /// Has the server count the connection's writes, and tells whether that is possible now. A transaction that was left
    /// open is replaced by an empty one, since its locks would block the reset.
    pub fn report_writes(&mut self) -> bool {
        let is_abandoned = self.transaction.is_in_block && self.transaction.has_steps;
        if !self.has_unreported_writes && !is_abandoned {
            return true;
        }
        if !self.is_synced
            || self.is_running()
            || self.is_done()
            || !is_abandoned && (self.transaction.is_in_block || self.prepared.is_some())
        {
            return false;
        }
        let own = if is_abandoned { &["rollback", REPORT_WRITES, "begin"][..] } else { &[REPORT_WRITES] };
        if let Stage::Held(unit) = std::mem::replace(&mut self.stage, Stage::Held(Unit::own(own))) {
            self.queue.push_front(unit);
        }
        (self.has_unreported_writes, self.prepared, self.transaction) = (false, None, Transaction::default());
        self.send();
        true
    }
}
