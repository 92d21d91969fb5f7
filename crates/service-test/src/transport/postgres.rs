//! The proxy between the processes under test and PostgreSQL.
//!
//! A process logs in to the proxy with a per-test password, and the proxy logs in to the server. So the
//! process never learns the real password, and only the server's side needs TLS.

mod admission;
mod clock;
mod connection;
mod draws;
mod login;
mod notifications;
mod replies;
mod socket;
mod transaction;
mod trial;
mod unit;
pub(crate) mod wire;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;

pub(crate) use socket::{Route, serve};
use sql_check::external::Analyzer;
pub(crate) use trial::{Refusal, SqlProbe, Trial, TrialConnection};
use unit::Analyses;
use wire::{Frame, ServerMessage};

use crate::database::Tables;
use crate::step::hash;
use crate::step::ids::{ChannelId, DatabaseId, TransactionId};
use crate::step::rows::RowChange;

/// The state shared by all proxied connections to one scratch database.
pub(crate) struct Proxy {
    /// The index of this proxy's database in the test file.
    database: DatabaseId,
    /// The password with which processes log in to the proxy. All databases of a test share it.
    pub password: String,
    analyses: RefCell<Analyses>,
    /// The tables whose row changes the server reports.
    tables: RefCell<Tables>,
    /// The number of rows written per table OID, committed or not, since the map was last drained.
    pub written: RefCell<BTreeMap<u32, usize>>,
    /// The PREPARE statements since this was last taken, each with its connection.
    pub preparations: RefCell<Vec<(ChannelId, Rc<str>)>>,
    /// Hashes of the SQL strings that were already checked not to reach beyond the scratch database.
    admitted: RefCell<HashSet<u64>>,
    transactions: Rc<Cell<TransactionId>>,
    /// The secret key that a CancelRequest must present, keyed by backend PID.
    secrets: Rc<RefCell<BTreeMap<i32, u32>>>,
}

impl Proxy {
    pub(crate) fn new() -> Self {
        Self {
            database: DatabaseId::FIRST,
            password: uuid::Uuid::new_v4().simple().to_string(),
            analyses: RefCell::default(),
            tables: RefCell::default(),
            written: RefCell::default(),
            preparations: RefCell::default(),
            admitted: RefCell::default(),
            transactions: Rc::default(),
            secrets: Rc::default(),
        }
    }

    /// Creates the proxy for another database, sharing the password, transaction counter and cancel keys.
    pub(crate) fn beside(&self, database: DatabaseId) -> Self {
        let (transactions, secrets) = (Rc::clone(&self.transactions), Rc::clone(&self.secrets));
        Self { database, password: self.password.clone(), transactions, secrets, ..Self::new() }
    }

    /// Mixes the database's index into a statement's hash, so that equal SQL on two databases differs.
    fn shape_here(&self, shape: u64) -> u64 {
        if self.database == DatabaseId::FIRST { shape } else { hash((shape, self.database)) }
    }

    /// Sets the schema used to analyse statements and decode row changes, once the setup has created it.
    pub(crate) fn set_schema(&self, analyzer: Analyzer, tables: Tables) {
        self.analyses.replace(Analyses::new(analyzer));
        self.tables.replace(tables);
    }

    /// Exempts `select nextval(…)` on these sequences from scheduling: it only refills a process's id block.
    pub(crate) fn pass_draws_from(&self, sequences: Vec<String>) {
        self.analyses.borrow_mut().pass_draws_from(sequences);
    }

    /// The names of the block-allocating sequences on which a process has called `nextval`.
    pub(crate) fn drawn_sequences(&self) -> BTreeSet<String> {
        self.analyses.borrow().drawn.clone()
    }

    /// Clears the cached tables, write counts and SQL checks. Call it when the scratch database is replaced.
    pub(crate) fn forget_tables(&self) {
        self.tables.take();
        self.written.take();
        self.admitted.take();
    }

    /// The row changes that a frame reports, if it is a notice of our triggers.
    fn read_changes(&self, frame: &Frame) -> Option<Vec<RowChange>> {
        if frame.reply() != ServerMessage::NoticeResponse {
            return None;
        }
        let changes = self.tables.borrow().read_notice(&frame.code(), &frame.message())?;
        for change in &changes {
            *self.written.borrow_mut().entry(change.table.oid).or_default() += 1;
        }
        Some(changes)
    }

    fn new_transaction(&self) -> TransactionId {
        self.transactions.update(|count| count + 1);
        self.transactions.get()
    }
}
