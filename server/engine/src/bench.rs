//! The bench: all that an actor may touch. Each call is a step: it asks for its turn, runs, and is written down.

mod accounts;
mod batch;
mod buffer;
mod calls;
mod causal_order;
mod change_log;
mod checkout;
mod commands;
mod context;
mod crash;
mod custom_purchase;
mod deduplication;
mod execute;
mod halt;
mod leases;
mod messages;
mod notifications;
mod operations;
mod outage;
mod outbox;
mod records;
mod redrive;
mod requests;
mod restarts;
mod rows;
mod source_lines;
mod stages;
mod transactions;
mod units;

use std::collections::BTreeMap;
use std::sync::Arc;

use hashbrown::HashMap;
use lab::dice::Dice;
use lab::event::{Event, RowRef, Text};
use lab::names::VIEW;
use lab::spec::Spec;
use smol_str::format_smolstr;

use crate::Error;
use crate::backends::broker::network::Network;
use crate::backends::locks::{LockClient, LockService};
use crate::backends::outages::Outages;
use crate::backends::provider::Account;
use crate::backends::store::{Answer, Ground, Listener, Need, Session, Statement};
use crate::journal::recorder::Draft;
use crate::schedule::live::{Crashes, Work};
use crate::schedule::message::Held;
use crate::schedule::turn::Turn;

pub(crate) use batch::{ACKNOWLEDGED_KNOB, TOGETHER_KNOB};
pub(crate) use buffer::BUFFER_TABLE;
pub use buffer::Buffered;
pub(crate) use checkout::SAGAS_TABLE;
pub use checkout::{End, Service};

pub use accounts::{Accounts, Change, Transfer, in_key_order};

pub use crate::backends::broker::Delivery;
pub use crate::backends::store::{Isolation, Locking};
pub use calls::attempt_of;
pub use causal_order::Told;
use causal_order::{held, taken};
pub use commands::{Command, Replies};
pub use context::Seat;
pub(crate) use custom_purchase::{NO_ROW_KNOB, READING_KNOB, TRANSACTION_KNOB, WRITING_KNOB};
pub use custom_purchase::{Own, Writing};
pub use deduplication::INBOX_TABLE;
pub(crate) use deduplication::{KEPT, ONE_SNAPSHOT_KNOB, kept_us};
pub use halt::Halt;
pub use leases::Lease;
pub(crate) use leases::{LEASE_KNOB, LEASE_TABLE};
pub(crate) use messages::{LookedOver, SECOND_HOP_KNOB, STAMP};
pub(crate) use notifications::UNASKED_KNOB;
pub(crate) use outbox::{OUTBOX_TABLE, REMOVES_SENT_KNOB};
pub use outbox::{Sent, event_of, is_parked, is_readable, order_of, place_of};
pub(crate) use records::{PROGRESS_TABLE, fields, integer};
pub(crate) use requests::Reply;
pub use requests::{Asked, REQUESTS_TABLE, Requests};
pub use source_lines::Bench;
pub(crate) use stages::{HANDED_ON_KNOB, QUEUE_KNOB, RECEIPT_KNOB, REQUEST_KNOB, SEQUENCE_KNOB};
pub use stages::{HandsOn, Recognises};
pub use transactions::Written;
pub(crate) use transactions::{LOCK_TIMEOUT_KNOB, OPENED_KNOB};

/// One purchase: so many units of one product.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Purchase {
    /// The product's row.
    pub row: RowRef,
    /// Units wanted.
    pub quantity: i64,
}

/// What lies on one actor's [`Bench`] during a run.
pub struct Tools {
    actor: Text,
    number: usize,
    session: Box<dyn Session>,
    /// Whether there is a connection; false from a cut to the next one.
    is_connected: bool,
    ground: Arc<dyn Ground>,
    network: Arc<Network>,
    outages: Arc<Outages>,
    doomed: Crashes,
    /// The run's lock service, where the leases are not a table of its database.
    locks: Option<Arc<dyn LockService>>,
    lock_client: Option<Box<dyn LockClient>>,
    /// Hears notifications, once the actor listens.
    listener: Option<Box<dyn Listener>>,
    /// The run's account at the payment provider, where a charge is a call.
    account: Option<Account>,
    /// What the process has in mind of handled messages.
    memory: deduplication::Memory,
    /// When each message was sent first whose confirmation was lost once.
    unconfirmed: HashMap<Text, u64>,
    /// How often in a row it has not reached the broker.
    tries_in_vain: u32,
    turn: Turn,
    /// The run time that the actor knows of.
    now_us: u64,
    /// How often it has crashed.
    crashes: u64,
    /// For how long nobody takes its place after the next crash, in microseconds of run time.
    gone_us: u64,
    /// Its process, since the last crash.
    life: restarts::Life,
    /// Whether nobody else could do anything any more when it looked last.
    is_last: bool,
    /// How often it has stood still because the seed said so.
    pauses: u64,
    dice: Dice,
    spec: Arc<Spec>,
    /// Events that were sent and are to be marked together with others.
    unmarked: Vec<Text>,
    /// What a consumer has taken at once.
    batch: batch::Batch,
    /// Keys of which a row was parked among the rows in hand: their later rows wait.
    held: Vec<Text>,
    operation: Text,
    attempt: u64,
    /// The line of the strategy's file from which they were reached for last; nothing if that was from elsewhere.
    line: Option<u32>,
    /// What the next step is about, for whoever is to choose it.
    about: Option<Text>,
    steps: BTreeMap<&'static str, u64>,
    /// The entry of the latest read of each row in this attempt.
    reads: HashMap<RowRef, u64>,
    told: Told,
    /// Whether it may see what nobody has committed.
    sees_uncommitted: bool,
    replies: Replies,
    requests: Requests,
    /// The request that a service carries out.
    in_hand: Option<Asked>,
    /// The order that it was carried out as before, if the service knows of that.
    known_as: Option<Text>,
    takes_messages: bool,
    /// Whether it acknowledges messages before it handles them.
    acks_first: bool,
}

impl Tools {
    fn new(actor: &str, session: Box<dyn Session>, turn: Turn, seat: Seat) -> Self {
        Self {
            actor: actor.into(),
            number: seat.number,
            session,
            is_connected: true,
            ground: seat.ground,
            network: seat.network,
            outages: seat.outages,
            doomed: seat.doomed,
            locks: seat.locks,
            lock_client: None,
            listener: None,
            account: seat.account,
            memory: deduplication::Memory::new(),
            unconfirmed: HashMap::new(),
            tries_in_vain: 0,
            turn,
            now_us: 0,
            crashes: 0,
            gone_us: 0,
            life: restarts::Life::default(),
            is_last: false,
            pauses: 0,
            dice: Dice::new(seat.spec.seed),
            spec: seat.spec,
            unmarked: Vec::new(),
            batch: batch::Batch::default(),
            held: Vec::new(),
            operation: Text::default(),
            attempt: 1,
            line: None,
            about: None,
            steps: BTreeMap::new(),
            reads: HashMap::new(),
            told: seat.told,
            sees_uncommitted: false,
            replies: seat.replies,
            requests: seat.requests,
            in_hand: None,
            known_as: None,
            takes_messages: seat.takes_messages,
            acks_first: seat.acks_first,
        }
    }

    /// What the run was asked to do.
    pub(crate) fn spec(&self) -> &Spec {
        &self.spec
    }

    /// Whose bench it is.
    pub(crate) fn actor(&self) -> &str {
        &self.actor
    }

    /// Waits until the actor may begin.
    pub(crate) async fn start(&mut self) -> Result<(), Error> {
        self.turn.start().await
    }

    /// Takes up an operation.
    pub(crate) async fn begin_operation(
        &mut self,
        operation: Text,
        row: RowRef,
        quantity: i64,
    ) -> Result<(), Error> {
        self.take_on(operation, Event::OperationBegan { row, quantity, to: None }).await
    }

    async fn take_on(&mut self, operation: Text, event: Event) -> Result<(), Error> {
        self.rest_before(Work::Operation).await;
        self.operation = operation;
        self.attempt = 1;
        self.reads.clear();
        self.turn.note(self.draft(event)).await.map(drop)
    }

    /// Rests as long as the load of a live run asks for, if this is the work that the actor rests before.
    async fn rest_before(&mut self, work: Work) {
        // Within a transaction it would keep its locks meanwhile: it rests before the next one.
        if !self.session.in_transaction()
            && let Some(now_us) = self.turn.rest_before(work).await
        {
            self.now_us = now_us;
        }
    }

    /// Tells that the actor is done.
    pub(crate) async fn finish(&mut self) -> Result<(), Error> {
        self.doomed.is_done(self.number);
        self.turn.finish().await
    }

    /// One step: turn, statement, entry. `tell` makes the event and its causes of the answer, which
    /// comes back without its SQL: that is in the entry.
    async fn step(
        &mut self,
        label: &'static str,
        statement: &Statement,
        tell: impl FnOnce(&Self, &Answer) -> (Event, Vec<u64>) + Send,
    ) -> Result<(Answer, u64), Halt> {
        let need = self.session.need(statement);
        // Nobody chooses among the steps of a live run.
        self.about = match statement {
            _ if !self.turn.is_directed() => None,
            // Of several who write one row of the view, what tells them apart is the event that each brings.
            Statement::Put(put) if put.row.table == VIEW => Some(self.operation.clone()),
            Statement::Put(put) if put.row.table == LEASE_TABLE.name => Some(put.row.key.clone()),
            _ => statement.subject(),
        };
        let draft = self.come_to_database(label, need.clone()).await?;
        self.carry_out(draft, need, statement, tell).await
    }

    /// The rest of a step whose turn has come: statement, entry.
    async fn carry_out(
        &mut self,
        mut draft: Draft,
        need: Option<Need>,
        statement: &Statement,
        tell: impl FnOnce(&Self, &Answer) -> (Event, Vec<u64>) + Send,
    ) -> Result<(Answer, u64), Halt> {
        let was_open = self.session.in_transaction();
        let lock = need.as_ref().filter(|need| need.waits).map(Need::waited_for);
        self.turn.sent(|| draft.clone(), lock);
        let result = match self.ask_engine(statement).await {
            Err(Halt::Lost(reason)) => return Err(self.cut_off(draft, reason).await?),
            Ok(Ok(_)) if self.loses_answer_at(draft.step.as_deref()) => {
                return Err(self.lose_answer(draft).await?);
            }
            other => other?,
        };
        let is_open = self.session.in_transaction();
        let held = held(statement, need.as_ref(), result.as_ref().ok(), was_open, is_open);
        match result {
            Ok(mut answer) => {
                let lock = taken(statement, need.as_ref(), &answer);
                self.hear_others(statement, lock.clone(), &answer).await;
                (draft.event, draft.causes) = tell(self, &answer);
                draft.sql = std::mem::take(&mut answer.sql);
                draft.raw = std::mem::take(&mut answer.raw);
                let seq = self.hand_in(draft, held, lock).await?;
                Ok((answer, seq))
            }
            Err(refused) => {
                draft.event = Event::EngineRefused { refusal: refused.refusal, code: refused.code };
                draft.sql = refused.sql;
                draft.raw.insert("message".into(), refused.message);
                self.hand_in(draft, held, None).await?;
                Err(Halt::Refused(refused.refusal))
            }
        }
    }

    /// A step that no engine takes part in: turn, deed, entry. Returns the entry's seq.
    async fn act(
        &mut self,
        label: &'static str,
        deed: impl FnOnce(&mut Self) -> (Event, Vec<u64>) + Send,
    ) -> Result<u64, Halt> {
        let mut draft = self.come_to(label, None).await?;
        (draft.event, draft.causes) = deed(self);
        Ok(self.turn.answered(draft, Held::Same).await?)
    }

    /// Comes to a step and gets its turn, unless this is where the actor dies.
    async fn come_to(&mut self, label: &'static str, need: Option<Need>) -> Result<Draft, Halt> {
        self.come_to_gate(label, need, false).await
    }

    /// The same for a step that asks the database.
    async fn come_to_database(&mut self, label: &'static str, need: Option<Need>) -> Result<Draft, Halt> {
        self.come_to_gate(label, need, true).await
    }

    async fn come_to_gate(
        &mut self,
        label: &'static str,
        need: Option<Need>,
        asks_database: bool,
    ) -> Result<Draft, Halt> {
        let step = self.name_step(label);
        let about = self.about.take();
        self.stand_still_before(&step).await?;
        self.vanish_before(&step).await?;
        let began_us = self.turn.ask(&step, self.line, about, need, asks_database).await?;
        self.now_us = began_us;
        self.strike_before(&step, began_us).await?;
        let mut draft = self.draft(Event::Committed);
        draft.began_us = Some(began_us);
        let dies = self.dies_before(&step);
        self.life.steps += 1;
        draft.step = Some(step);
        if dies {
            self.crash(draft).await?;
            return Err(Halt::Crashed);
        }
        Ok(draft)
    }

    fn name_step(&mut self, label: &'static str) -> Text {
        let count = self.steps.entry(label).or_default();
        *count += 1;
        format_smolstr!("{label}#{count}")
    }

    fn draft(&self, event: Event) -> Draft {
        Draft {
            actor: Some(self.actor.clone()),
            operation: (!self.operation.is_empty()).then(|| self.operation.clone()),
            attempt: (self.attempt > 1).then_some(self.attempt),
            line: self.line,
            ..Draft::of_run(0, event)
        }
    }
}
