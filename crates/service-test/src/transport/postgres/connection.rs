//! One proxied PostgreSQL connection. Sends one unit of work at a time, and can hold it and its replies.
//!
//! A *unit* is a simple query, the extended protocol's frames up to an Execute, or a Sync. A *step* is a unit
//! that the scheduler controls. An autocommit write is two steps, so another session can run before its
//! commit.
//!
//! Each of these rules prevents a wrong result with some driver:
//! - A simple query is wrapped in BEGIN and COMMIT, so that its implicit commit is a separate step.
//! - A step begins at Parse, and `SELECT 1` can be a step: under REPEATABLE READ, either takes the snapshot.
//! - When a session sends the same SQL in parallel, each Parse runs at once unless it would take a snapshot,
//!   because only the parameters can order those statements the same way in each run.
//! - BEGIN, SET, pings and catalog queries are not steps, because drivers and pools send them unpredictably.
//!   The catalog decides which tables are the user's, since one may be named `pg_…`.
//! - `FETCH`, large objects and `SET CONSTRAINTS IMMEDIATE` are steps: a cursor, for one, locks as it
//!   fetches.

mod channel;
mod inbox;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::{Rc, Weak};
use std::time::Instant;

use inbox::Inbox;
use sql_check::external::{Role, StatementFacts};

use super::Proxy;
use super::notifications::Notifications;
use super::replies::{Outcome, Replies};
use super::transaction::{Ended, Transaction};
use super::unit::{Kind, Statements, Unit};
use super::wire::{ClientMessage, Frame};
use crate::limits::{BACKLOG_BYTES_MAX, PREPARED_MAX};
use crate::step::ids::ChannelId;
use crate::transport::Operation;
use crate::transport::queue::SendQueue;

/// The most earlier SET statements that a connection remembers, to replay them before a poll's dry run.
const SETTINGS_MAX: usize = 20;

/// The client and server sides of a proxied connection. Dropping it closes both sockets.
pub(super) struct Link {
    pub id: ChannelId,
    pub pid: i32,
    /// The parameters of the client's startup message, such as `user` and `options`.
    pub parameters: Rc<[(String, String)]>,
    pub asked_database: u64,
    pub to_client: SendQueue,
    pub to_server: SendQueue,
}

enum State {
    Free,
    Held(Unit),
    Running(Unit),
    /// The server has replied, and the reply is held until the scheduler delivers it to the client.
    Done(Unit),
    Closed,
}

pub(super) struct Connection {
    link: Link,
    proxy: Rc<Proxy>,
    pub notifications: Weak<RefCell<Notifications>>,
    state: State,
    inbox: Inbox,
    /// Units of work to send before any new client frames, such as the rest of a split query.
    queue: VecDeque<Unit>,
    statements: Statements,
    replies: Replies,
    transaction: Transaction,
    /// The most recent operation that was held for the scheduler, and its arrival time.
    operation: Option<(Operation, Instant)>,
    settings: Settings,
    /// Whether the server has sent ReadyForQuery, and has received nothing since.
    is_synced: bool,
    /// Whether client frames are discarded until the next Sync, as the extended protocol does after an error.
    skips_to_sync: bool,
}

/// The session state that a client has set up, through startup parameters, SET and LISTEN.
#[derive(Default)]
struct Settings {
    statements: Vec<String>,
    /// Whether the session's default isolation level is REPEATABLE READ or SERIALIZABLE.
    takes_snapshots: bool,
    listens: bool,
    has_lock_timeout: bool,
}

impl Settings {
    fn at_login(parameters: &[(String, String)]) -> Self {
        let has_word = |word: &str| {
            parameters.iter().any(|(name, value)| name == word || value.to_lowercase().contains(word))
        };
        Self {
            takes_snapshots: has_word("repeatable") || has_word("serializable"),
            has_lock_timeout: has_word("lock_timeout"),
            ..Self::default()
        }
    }

    fn record(&mut self, facts: &StatementFacts) {
        self.takes_snapshots |= facts.asks_for_snapshot && !facts.is_for_transaction;
        if !matches!(facts.role, Role::Local | Role::Ping) {
            return;
        }
        let sql = facts.sql.to_lowercase();
        let words = sql.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
        self.has_lock_timeout |= words.windows(2).any(|pair| pair[0] == "lock_timeout" && pair[1] != "0");
        self.listens |= words.first() == Some(&"listen");
        if words.first() == Some(&"set") && !facts.is_for_transaction {
            self.statements.retain(|known| *known != facts.sql);
            self.statements.drain(..self.statements.len().saturating_sub(SETTINGS_MAX));
            self.statements.push(facts.sql.clone());
        }
    }
}

impl Connection {
    pub(super) fn new(link: Link, proxy: Rc<Proxy>) -> Self {
        Self {
            settings: Settings::at_login(&link.parameters),
            link,
            proxy,
            notifications: Weak::new(),
            state: State::Free,
            inbox: Inbox::default(),
            queue: VecDeque::new(),
            statements: Statements::default(),
            replies: Replies::default(),
            transaction: Transaction::default(),
            operation: None,
            is_synced: true,
            skips_to_sync: false,
        }
    }

    /// Whether so much client input is buffered that reading must pause, as backpressure.
    pub(super) fn is_full(&self) -> bool {
        self.inbox.bytes() > BACKLOG_BYTES_MAX && self.unit().is_some()
    }

    pub(crate) fn send_to_client(&self, frame: Frame) {
        self.link.to_client.send(frame);
    }

    pub(crate) fn receive_from_client(&mut self, frames: Vec<Frame>) {
        self.inbox.extend(frames);
        self.forward_copy_data();
        self.advance();
    }

    pub(crate) fn receive_from_server(&mut self, frames: Vec<Frame>) {
        for frame in frames {
            let State::Running(unit) = &self.state else {
                self.send_to_client(frame);
                continue;
            };
            if self.replies.receive(frame, unit, &self.proxy, &self.link.to_client)
                && let State::Running(unit) = std::mem::replace(&mut self.state, State::Free)
            {
                if unit.is_step {
                    self.state = State::Done(unit);
                } else {
                    self.complete(&unit);
                }
            }
        }
        self.forward_copy_data();
        self.advance();
    }

    /// Handles a disconnect by the server, and forwards any held replies, such as a fatal error.
    pub(super) fn close(&mut self) {
        self.replies.flush(&self.link.to_client);
        self.state = State::Closed;
    }

    fn unit(&self) -> Option<&Unit> {
        match &self.state {
            State::Held(unit) | State::Running(unit) | State::Done(unit) => Some(unit),
            State::Free | State::Closed => None,
        }
    }

    /// Forwards the data of COPY FROM STDIN. Drops Sync and Flush, which the server ignores during a COPY.
    fn forward_copy_data(&mut self) {
        while self.replies.is_copying
            && let Some(frame) = self.inbox.pop()
        {
            if !matches!(frame.request(), ClientMessage::Sync | ClientMessage::Flush) {
                self.replies.is_copying = frame.request() == ClientMessage::CopyData;
                self.link.to_server.send(frame);
                if !self.replies.is_copying {
                    self.link.to_server.send(ClientMessage::Flush.frame(&[]));
                }
            }
        }
    }

    /// Takes the next unit of work if the connection is free, and holds it for the scheduler or forwards it.
    fn advance(&mut self) {
        if !matches!(self.state, State::Free) {
            return;
        }
        let Some(mut unit) = self.queue.pop_front().or_else(|| self.take_unit()) else { return };
        if self.is_step(&unit) {
            self.queue.extend(unit.split(self.transaction.is_in_block));
        }
        if !self.is_step(&unit) {
            return self.send(unit);
        }
        if !unit.is_step {
            unit.is_step = true;
            self.operation = Some((self.describe(&unit), Instant::now()));
        }
        self.state = State::Held(unit);
    }

    /// Takes the next unit of work from the client's buffered frames. `None` until it has fully arrived.
    fn take_unit(&mut self) -> Option<Unit> {
        let mut analyses = self.proxy.analyses.borrow_mut();
        self.settings.takes_snapshots |= analyses.takes_snapshots();
        loop {
            match self.inbox.next()? {
                ClientMessage::Terminate => {
                    return self.inbox.pop().map(|frame| Unit::bare(Kind::Close, frame));
                }
                ClientMessage::Sync => return self.inbox.pop().map(|frame| Unit::bare(Kind::Sync, frame)),
                ClientMessage::Flush => {
                    self.inbox.pop();
                    if self.inbox.next() != Some(ClientMessage::Sync) {
                        self.replies.flush(&self.link.to_client);
                    }
                }
                // Discard the remaining data of a failed COPY.
                ClientMessage::CopyData | ClientMessage::CopyDone | ClientMessage::CopyFail => {
                    drop(self.inbox.pop())
                }
                _ if self.skips_to_sync => drop(self.inbox.pop()),
                ClientMessage::Query | ClientMessage::Other => {
                    return self.inbox.pop().map(|frame| Unit::query(frame, &mut analyses));
                }
                _ => return Some(self.statements.extended(self.inbox.pop_to_execute()?, &mut analyses)),
            }
        }
    }

    fn has_snapshot(&self) -> bool {
        self.settings.takes_snapshots || self.transaction.has_snapshot
    }

    /// Whether a unit of work must be scheduled, because its order relative to other connections matters.
    fn is_step(&self, unit: &Unit) -> bool {
        let transaction = &self.transaction;
        let is_step = |facts: &StatementFacts| match facts.role {
            Role::Data | Role::Procedure => !unit.continues_portal || facts.locks,
            Role::Commit | Role::Rollback | Role::RollbackTo => unit.executes && transaction.has_steps,
            Role::Ping => transaction.is_in_block && !transaction.has_steps && self.has_snapshot(),
            Role::Begin | Role::Local | Role::Forbidden => false,
        };
        match unit.kind {
            Kind::Sync => !transaction.is_in_block && transaction.locks && !transaction.has_failed,
            Kind::Commit | Kind::Close => transaction.locks,
            Kind::Rollback | Kind::Own => false,
            Kind::Query | Kind::Extended => unit.statements().iter().any(is_step),
        }
    }

    fn send(&mut self, mut unit: Unit) {
        self.is_synced = false;
        self.replies.expect(&unit);
        let begin = unit.begins.then(|| Frame::query("begin"));
        let flush = (unit.kind == Kind::Extended).then(|| ClientMessage::Flush.frame(&[]));
        for frame in begin.into_iter().chain(unit.frames.drain(..)).chain(flush) {
            self.link.to_server.send(frame);
        }
        self.state = if unit.kind == Kind::Close { State::Closed } else { State::Running(unit) };
    }

    /// Runs the proxy's own queries ahead of any held statement, unseen by the client. False if not possible.
    fn interpose(&mut self, queries: &[&str]) -> bool {
        if !self.is_synced || !matches!(self.state, State::Free | State::Held(_)) {
            return false;
        }
        if let State::Held(unit) = std::mem::replace(&mut self.state, State::Free) {
            self.queue.push_front(unit);
        }
        self.send(Unit::own(queries));
        true
    }

    /// Updates the session and transaction state from the server's reply, and forwards a finished response.
    fn complete(&mut self, unit: &Unit) -> (Outcome, Option<Ended>) {
        let outcome = self.replies.take_outcome();
        let has_failed = outcome.error.is_some();
        self.is_synced = outcome.status.is_some();
        self.skips_to_sync = unit.kind == Kind::Extended && has_failed;
        if unit.executes && !has_failed {
            for facts in unit.statements().iter() {
                self.settings.record(facts);
            }
            let prepares = |facts: &&StatementFacts| {
                facts.sql.get(..7).is_some_and(|verb| verb.eq_ignore_ascii_case("prepare"))
            };
            let mut preparations = self.proxy.preparations.borrow_mut();
            let room = PREPARED_MAX.saturating_sub(preparations.len());
            preparations.extend(
                unit.statements()
                    .iter()
                    .filter(prepares)
                    .take(room)
                    .map(|facts| (self.link.id, facts.sql.as_str().into())),
            );
        }
        let ended = self.transaction.record(unit, &outcome);
        if unit.is_part && has_failed {
            // Skip the remaining statements of a split query after an error, as PostgreSQL would.
            match std::mem::take(&mut self.queue).pop_back().map(|last| last.kind) {
                Some(Kind::Commit) => {
                    self.queue.push_back(Unit::bare(Kind::Rollback, Frame::query("rollback")))
                }
                _ => self.replies.end(outcome.status, &self.link.to_client),
            }
        } else if unit.ends_exchange {
            self.replies.end(outcome.status, &self.link.to_client);
        }
        (outcome, ended)
    }
}
