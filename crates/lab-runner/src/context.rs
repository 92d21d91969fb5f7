//! Provides the steps that an actor can take; each waits for its turn, runs, and is recorded.

mod accounts;
mod batch;
mod buffer;
mod calls;
mod causal_order;
mod change_log;
mod checkout;
mod commands;
mod crash;
mod custom_purchase;
mod database;
mod deduplication;
mod execute;
mod halt;
mod heartbeat;
mod leases;
mod messages;
mod notifications;
mod offsets;
mod operations;
mod outage;
mod outbox;
mod producer;
mod records;
mod redrive;
mod requests;
mod restarts;
mod rows;
mod setup;
mod source;
mod source_lines;
mod stages;
mod standing;
mod steps;
mod transactions;
mod units;

use std::sync::Arc;

use model::journal::event::{RowRef, Text};
use model::spec::Spec;
use model::spec::dice::NamedRng;

use self::batch::Batch;
use self::crash::Process;
use self::database::Database;
use self::deduplication::Memory;
use self::leases::Leases;
use self::messages::Messages;
use self::operations::Operation;
use self::outbox::RelayProgress;
use self::requests::Serving;
use self::rows::Rows;
use self::steps::Steps;
use crate::Error;
use crate::backends::outages::Outages;
use crate::backends::provider::Account;
use crate::backends::store::Session;
use crate::schedule::live::Work;
use crate::schedule::turn::Turn;

pub(crate) use batch::{ACKNOWLEDGED_SETTING, TOGETHER_SETTING};
pub(crate) use buffer::BUFFER_TABLE;
pub use buffer::Buffered;
pub use causal_order::wait_for_send_entry;
pub(crate) use checkout::SAGAS_TABLE;
pub use checkout::{End, Service};

pub(crate) use accounts::in_key_order;
pub use accounts::{Accounts, Change, Transfer};

pub use crate::backends::broker::Delivery;
pub use crate::backends::store::{Isolation, Locking};
pub(crate) use calls::attempt_of;
pub use causal_order::CausalOrder;
pub use commands::{Command, Replies};
pub(crate) use custom_purchase::{NO_ROW_SETTING, READING_SETTING, TRANSACTION_SETTING, WRITING_SETTING};
pub(crate) use custom_purchase::{Own, Writing};
pub use deduplication::INBOX_TABLE;
pub(crate) use deduplication::{ONE_SNAPSHOT_SETTING, RETENTION_SETTING, kept_us};
pub use halt::Halt;
pub use leases::Lease;
pub use leases::{LEASE_SETTING, LEASE_TABLE};
pub(crate) use messages::{Precheck, SECOND_HOP_SETTING, STAMP};
pub(crate) use notifications::ALSO_POLLS_SETTING;
pub use outbox::OUTBOX_TABLE;
pub use outbox::Sent;
pub(crate) use outbox::{MARK_TOGETHER_SETTING, OUTBOX_WITH_XID_TABLE, REMOVES_SENT_SETTING};
pub use outbox::{event_of, is_parked, is_readable, order_of, place_of};
pub use records::{PROGRESS_TABLE, fields, integer};
pub(crate) use requests::REQUESTS_TABLE;
pub(crate) use requests::Reply;
pub use requests::{CustomerRequest, Requests};
pub use setup::ActorSetup;
pub use source::Source;
pub use source_lines::ActorContext;
pub(crate) use stages::{
    HANDED_ON_SETTING, QUEUE_SETTING, RECEIPT_SETTING, REQUEST_SETTING, SEQUENCE_SETTING,
};
pub(crate) use stages::{HandsOn, Recognises};
pub use standing::StandingSettings;
pub use transactions::Written;
pub(crate) use transactions::{LOCK_TIMEOUT_SETTING, OPENED_SETTING};

/// One purchase of some units of one product.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Purchase {
    /// The product's row.
    pub row: RowRef,
    /// The number of units.
    pub quantity: i64,
}

/// One actor's state during a run, reached through its [`ActorContext`].
///
/// Each concern keeps its state in a type of its own. The methods of `Tools` combine them into steps.
pub struct Tools {
    actor: Text,
    number: usize,
    spec: Arc<Spec>,
    dice: NamedRng,
    turn: Turn,
    /// The latest run time that the actor has seen.
    now_us: u64,
    outages: Arc<Outages>,
    steps: Steps,
    operation: Operation,
    process: Process,
    database: Database,
    rows: Rows,
    messages: Messages,
    batch: Batch,
    memory: Memory,
    outbox: RelayProgress,
    leases: Leases,
    /// The run's account at the payment provider, if charges are HTTP calls.
    account: Option<Account>,
    /// The source of the orders, if consumers fetch from it.
    source: Option<Source>,
    replies: Replies,
    requests: Requests,
    serving: Serving,
}

impl Tools {
    fn new(actor: &str, session: Box<dyn Session>, turn: Turn, context: ActorSetup) -> Self {
        Self {
            actor: actor.into(),
            number: context.number,
            dice: NamedRng::new(context.spec.seed),
            spec: context.spec,
            turn,
            now_us: 0,
            outages: context.outages,
            steps: Steps::default(),
            operation: Operation::default(),
            process: Process::new(context.doomed),
            database: Database::new(context.run_database, session),
            rows: Rows::new(context.told),
            messages: Messages::new(context.network, context.takes_messages),
            batch: Batch::new(context.acks_first),
            memory: Memory::default(),
            outbox: RelayProgress::default(),
            leases: Leases::new(context.locks),
            account: context.account,
            source: context.source,
            replies: context.replies,
            requests: context.requests,
            serving: Serving::default(),
        }
    }

    /// Returns the run's spec.
    pub(crate) fn spec(&self) -> &Spec {
        &self.spec
    }

    /// Returns the name of this context's actor.
    pub(crate) fn actor(&self) -> &str {
        &self.actor
    }

    /// Waits until the actor may begin.
    pub(crate) async fn start(&mut self) -> Result<(), Error> {
        self.turn.start().await
    }

    /// Paces a live run: waits as long as its load setting asks for, if the actor is paced before this kind of work.
    async fn rest_before(&mut self, work: Work) {
        // Inside a transaction, waiting would hold its locks, so the actor waits before the next one instead.
        if !self.database.session.in_transaction()
            && let Some(now_us) = self.turn.rest_before(work).await
        {
            self.now_us = now_us;
        }
    }

    /// Reports that the actor is done.
    pub(crate) async fn finish(&mut self) -> Result<(), Error> {
        self.process.requested_crashes.is_done(self.number);
        self.turn.finish().await
    }
}
