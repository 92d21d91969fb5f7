//! The proxy before PostgreSQL.
//!
//! A process logs in to the proxy with a password of this test, and the proxy logs in to the server. So the process never
//! learns the real password, and TLS is needed only on the server's side.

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
pub mod wire;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;

use script::external::Analyzer;
pub use socket::{Route, serve};
pub use trial::{Refusal, SqlProbe, Trial, TrialConnection};
use unit::Analyses;
use wire::{Frame, ServerMessage};

use crate::database::Tables;
use crate::step::hash;
use crate::step::rows::RowChange;
use crate::transport::ChannelId;

/// What all connections to one database share.
pub struct Proxy {
    /// An index into the file's databases.
    database: usize,
    /// This, the count of transactions and the secrets are the same for all databases.
    pub password: String,
    analyses: RefCell<Analyses>,
    /// The tables whose row changes the server reports.
    tables: RefCell<Tables>,
    /// How many rows of each were written since this was last taken, whether or not that was committed.
    pub written: RefCell<BTreeMap<u32, usize>>,
    /// The PREPARE statements since this was last taken, each with its connection.
    pub preparations: RefCell<Vec<(ChannelId, Rc<str>)>>,
    /// Hashes of query strings that stay within the scratch database.
    admitted: RefCell<HashSet<u64>>,
    transactions: Rc<Cell<usize>>,
    /// The secret with which each backend's statement can be cancelled.
    secrets: Rc<RefCell<BTreeMap<i32, u32>>>,
}

impl Proxy {
    pub fn new() -> Self {
        Self {
            database: 0,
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

    /// The proxy of another database of the same test.
    pub fn beside(&self, database: usize) -> Self {
        let (transactions, secrets) = (Rc::clone(&self.transactions), Rc::clone(&self.secrets));
        Self { database, password: self.password.clone(), transactions, secrets, ..Self::new() }
    }

    /// Tells equal operations on different databases apart.
    fn shape_here(&self, shape: u64) -> u64 {
        if self.database == 0 { shape } else { hash((shape, self.database)) }
    }

    /// Takes in the schema that the setup has made.
    pub fn set_schema(&self, analyzer: Analyzer, tables: Tables) {
        self.analyses.replace(Analyses::new(analyzer));
        self.tables.replace(tables);
    }

    /// Lets a bare `select nextval(…)` of these sequences pass. A process sends it only when its block of ids is used up.
    pub fn pass_draws_from(&self, sequences: Vec<String>) {
        self.analyses.borrow_mut().pass_draws_from(sequences);
    }

    /// Those of these sequences from which a process has drawn.
    pub fn drawn_sequences(&self) -> BTreeSet<String> {
        self.analyses.borrow().drawn.clone()
    }

    /// Call it when the scratch database is replaced.
    pub fn forget_tables(&self) {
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

    fn new_transaction(&self) -> usize {
        self.transactions.update(|count| count + 1);
        self.transactions.get()
    }
}
