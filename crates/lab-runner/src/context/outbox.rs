//! Steps that write orders with their outbox rows, and relay those rows to the broker.

use model::journal::event::{Effect, Event, Marked, Message, Record, RowRef, Text, Value};
use model::spec::names::{EVENT, ORDERS, OUTBOX, PARKED, PREVIOUS_EVENT, REVISION, SENT, WAITS};

use super::records::{fields, integer};
use super::{Halt, Tools};
use crate::backends::store::table::{Overwrite, PLACE, XID};
use crate::backends::store::{
    Claim, Column, Locking, Mark, OnExisting, RecordFilter, Statement, StatementResult, Table,
};

/// The outbox: the events to publish, in the order in which the database numbered them.
pub static OUTBOX_TABLE: Table = Table {
    name: OUTBOX,
    columns: &[
        ("key", Column::Text),
        (REVISION, Column::Integer),
        ("status", Column::Text),
        ("state", Column::Text),
        ("claimed_by", Column::Text),
        ("until_us", Column::Integer),
    ],
    numbered: true,
};

/// The outbox of a relay that reads by transaction ID.
pub(crate) static OUTBOX_WITH_XID_TABLE: Table = Table {
    name: OUTBOX,
    columns: &[
        (XID, Column::TransactionId),
        ("key", Column::Text),
        (REVISION, Column::Integer),
        ("status", Column::Text),
        ("state", Column::Text),
        ("claimed_by", Column::Text),
        ("until_us", Column::Integer),
    ],
    numbered: true,
};

/// The status of an order's first event.
const PLACED: &str = "placed";
/// The status of an outbox row whose payload is unreadable.
const UNREADABLE: &str = "unreadable";
/// The setting for the number of orders whose first outbox row is unreadable.
const POISON_SETTING: &str = "poison";
/// The setting that lets later rows of a key overtake a parked row.
const PARK_ROW_ONLY_SETTING: &str = "park_row_only";
/// The setting for the number of rows that a relay reads at once.
const RELAY_BATCH_SETTING: &str = "relay_batch";
/// The setting that marks a batch of rows as sent in one statement.
pub(crate) const MARK_TOGETHER_SETTING: &str = "mark_together";
/// The setting that makes a relay delete the rows that it has sent.
pub(crate) const REMOVES_SENT_SETTING: &str = "removes_sent";
/// The setting that writes an order's row after its message.
const ROW_LAST_SETTING: &str = "row_last";

/// A relay's polling interval, in microseconds of run time.
const POLL_INTERVAL_US: u64 = 100_000;

/// The result of sending an outbox row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sent {
    /// The broker confirmed the message.
    Taken,
    /// The broker cannot be reached.
    NotReached,
    /// The row is unreadable, so it was parked. It blocks the later rows of its key until an operator repairs it.
    Parked,
    /// The row was not sent: an earlier row of its key was just parked, or it has been repaired since it was read.
    Held,
}

/// A relay's progress through the outbox rows that it read last.
#[derive(Debug, Default)]
pub(super) struct RelayProgress {
    /// Events that were sent and will be marked in one statement.
    unmarked: Vec<Text>,
    /// Keys with a parked row; their later rows must wait.
    blocked_keys: Vec<Text>,
}

impl RelayProgress {
    fn block_key(&mut self, event: &Message) {
        self.blocked_keys.push(event.key.clone());
    }

    fn is_blocked(&self, event: &Message) -> bool {
        self.blocked_keys.contains(&event.key)
    }

    fn mark_later(&mut self, event: &Message) {
        self.unmarked.push(event.id.clone());
    }

    fn take_unmarked(&mut self) -> Vec<Text> {
        std::mem::take(&mut self.unmarked)
    }
}

impl Tools {
    /// Writes an event into its order's row, which locks the row. Returns the event, numbered by the row's revision, or
    /// `None` if the order does not exist.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub(crate) async fn write_order(&mut self, event: &Message) -> Result<Option<Message>, Halt> {
        let status = event.text("status").to_owned();
        let (label, when_there) = if status == PLACED {
            ("order", OnExisting::Refuse)
        } else {
            let how =
                Overwrite { add: &[REVISION], keep: &[(EVENT, PREVIOUS_EVENT)], ..Overwrite::default() };
            ("change", OnExisting::Revise(how))
        };
        let fields = fields([
            ("status", Value::Text(status.into())),
            (REVISION, Value::Integer(1)),
            (EVENT, Value::Text(event.id.clone())),
            (PREVIOUS_EVENT, Value::Text(Text::default())),
        ]);
        let (effect, now) = self.put_and_read(label, ORDERS, &event.key, fields, when_there).await?;
        let revision = match now.get(REVISION) {
            Some(Value::Integer(revision)) => revision.unsigned_abs(),
            _ => 0,
        };
        Ok((effect != Effect::Unchanged).then(|| Message { version: revision, ..event.clone() }))
    }

    /// Reads an order's revision without a lock, and returns the event with the next number, or `None` if the order
    /// does not exist.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn number_order(&mut self, event: &Message) -> Result<Option<Message>, Halt> {
        if event.text("status") == PLACED {
            return Ok(Some(Message { version: 1, ..event.clone() }));
        }
        let row = RowRef { table: ORDERS.into(), key: event.key.clone() };
        let found = self.look_up(row).await?;
        let next = |found: Record| found.number(REVISION).unsigned_abs() + 1;
        Ok(found.map(|found| Message { version: next(found), ..event.clone() }))
    }

    /// Whether the order's row is written last, after its message was sent or put into the outbox.
    pub(crate) fn writes_row_last(&self) -> bool {
        self.spec.setting(ROW_LAST_SETTING) > 0
    }

    /// Writes an event into its order's row and into the outbox. The order's row comes first, so that its lock decides
    /// which event gets the lower outbox number; or last, if the spec says so. Returns false if the order does not
    /// exist.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn write_order_with_outbox(&mut self, event: &Message) -> Result<bool, Halt> {
        if self.writes_row_last() {
            let Some(event) = self.number_order(event).await? else { return Ok(false) };
            self.put_into_outbox(&event).await?;
            return Ok(self.write_order(&event).await?.is_some());
        }
        let Some(event) = self.write_order(event).await? else { return Ok(false) };
        self.put_into_outbox(&event).await?;
        Ok(true)
    }

    /// Puts an event into the outbox, to be sent later.
    ///
    /// # Errors
    /// As `Tools::write_order`.
    pub async fn put_into_outbox(&mut self, event: &Message) -> Result<(), Halt> {
        let status = if self.is_poisoned(event) { UNREADABLE } else { event.text("status") };
        let fields = fields([
            ("key", Value::Text(event.key.clone())),
            (REVISION, integer(event.version)),
            ("status", Value::Text(status.into())),
            ("state", Value::Text(WAITS.into())),
            ("claimed_by", Value::Text(Text::default())),
            ("until_us", Value::Integer(0)),
        ]);
        self.put("outbox", OUTBOX, &event.id, fields, OnExisting::Refuse).await.map(drop)
    }

    fn is_poisoned(&self, event: &Message) -> bool {
        let number = event.key.rsplit('-').next().and_then(|number| number.parse::<u64>().ok());
        event.text("status") == PLACED
            && number.is_some_and(|number| number <= self.spec.setting(POISON_SETTING))
    }

    /// Returns up to `limit` pending outbox rows, oldest first, except those behind a parked row of their key.
    ///
    /// # Errors
    /// As `Tools::write_order`.
    pub async fn unsent(&mut self, limit: u64) -> Result<Vec<Record>, Halt> {
        let which = self.sendable(None);
        self.rows_of_outbox(which, limit, Locking::None).await
    }

    /// Like [`Tools::unsent`], for one key.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn unsent_of(&mut self, key: &str, limit: u64) -> Result<Vec<Record>, Halt> {
        let which = self.sendable(Some(key.into()));
        self.rows_of_outbox(which, limit, Locking::None).await
    }

    /// Like [`Tools::unsent`], but locks the rows until the transaction ends, and skips those that another relay has
    /// locked.
    ///
    /// # Errors
    /// As [`Tools::write_order`], and when the database has no row locks.
    pub(crate) async fn unsent_skip_locked(&mut self, limit: u64) -> Result<Vec<Record>, Halt> {
        let which = self.sendable(None);
        self.rows_of_outbox(which, limit, Locking::SkipLocked).await
    }

    /// Returns up to `limit` outbox rows with a number above `place`, in the order of their numbers.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn numbered_after(&mut self, place: i64, limit: u64) -> Result<Vec<Record>, Halt> {
        self.rows_of_outbox(RecordFilter::After(place), limit, Locking::None).await
    }

    /// Returns up to `limit` outbox rows after `last`, ordered by transaction ID and then by number. A row is left out
    /// until every older transaction has ended.
    ///
    /// # Errors
    /// As [`Tools::write_order`], and when a transaction outside the run stays open for too long.
    pub(crate) async fn below_xmin_after(
        &mut self,
        last: Option<&Record>,
        limit: u64,
    ) -> Result<Vec<Record>, Halt> {
        self.reset_relay_progress();
        let after = last.map(|last| last.row.key.clone());
        let statement = Statement::BelowXmin { table: &OUTBOX_WITH_XID_TABLE, after, limit };
        Ok(self.step("claim", &statement, claimed).await?.0.records)
    }

    /// Returns the parked outbox rows.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn parked(&mut self, limit: u64) -> Result<Vec<Record>, Halt> {
        self.rows_of_outbox(RecordFilter::State(PARKED), limit, Locking::None).await
    }

    /// Claims up to this many pending outbox rows for one lease, oldest first. Rows that another relay has claimed are
    /// skipped until that claim expires.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn claim_unsent(&mut self, limit: u64) -> Result<Vec<Record>, Halt> {
        self.reset_relay_progress();
        let statement = |ctx: &Self| Statement::Claim {
            table: &OUTBOX_TABLE,
            which: ctx.sendable(None),
            limit,
            claim: Claim {
                by: ctx.actor.clone(),
                now_us: i64::try_from(ctx.now_us).unwrap_or(i64::MAX),
                until_us: i64::try_from(ctx.now_us + ctx.lease_us()).unwrap_or(i64::MAX),
            },
        };
        let need = self.database.session.need(&statement(self));
        // The lease begins when the turn is granted; all relays share one clock here.
        let draft = self.start_database_step("claim", need.clone()).await?;
        let (answer, _) = self.run_and_record(draft, need, &statement(self), leased).await?;
        Ok(answer.records)
    }

    async fn rows_of_outbox(
        &mut self,
        which: RecordFilter,
        limit: u64,
        locking: Locking,
    ) -> Result<Vec<Record>, Halt> {
        self.reset_relay_progress();
        let statement = Statement::Waiting { table: &OUTBOX_TABLE, which, limit, locking };
        Ok(self.step("claim", &statement, claimed).await?.0.records)
    }

    pub(super) fn reset_relay_progress(&mut self) {
        self.operation.id = Text::default();
        self.outbox = RelayProgress::default();
    }

    fn sendable(&self, key: Option<Text>) -> RecordFilter {
        let blocks_its_key = self.spec.setting(PARK_ROW_ONLY_SETTING) == 0;
        RecordFilter::Free { state: WAITS, key, not_behind: blocks_its_key.then_some(PARKED) }
    }

    /// Publishes an outbox row's event, or parks the row if it is unreadable.
    ///
    /// # Errors
    /// As `Tools::write_order`.
    pub async fn send(&mut self, event: &Message) -> Result<Sent, Halt> {
        self.set_operation(&event.id);
        if self.outbox.is_blocked(event) {
            return Ok(Sent::Held);
        }
        if !is_readable(event) {
            let effect = self.park(event).await?;
            if self.spec.setting(PARK_ROW_ONLY_SETTING) == 0 {
                self.outbox.block_key(event);
            }
            return Ok(if effect == Effect::Unchanged { Sent::Held } else { Sent::Parked });
        }
        Ok(if self.publish(event).await? { Sent::Taken } else { Sent::NotReached })
    }

    /// Parks an unreadable row. A relay that was paused after reading it may come after the operator's repair; parked
    /// again, the row would stay so forever.
    async fn park(&mut self, event: &Message) -> Result<Effect, Halt> {
        let fields = fields([("state", Value::Text(PARKED.into()))]);
        let if_unreadable = OnExisting::ChangeIf("status", Value::Text(UNREADABLE.into()));
        self.put("park", OUTBOX, &event.id, fields, if_unreadable).await
    }

    /// Returns the number of outbox rows that a relay reads at once.
    pub fn relay_batch(&self) -> u64 {
        self.spec.setting(RELAY_BATCH_SETTING)
    }

    /// Marks a row of the outbox as sent.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn mark_sent(&mut self, event: &Message) -> Result<(), Halt> {
        self.set_state("mark", event, SENT).await
    }

    /// Deletes an outbox row that was sent, if the spec says so.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn clear_away(&mut self, event: &Message) -> Result<(), Halt> {
        if self.spec.setting(REMOVES_SENT_SETTING) == 0 {
            return Ok(());
        }
        self.delete_record("remove", RowRef { table: OUTBOX.into(), key: event.id.clone() }).await
    }

    /// Marks an outbox row as sent, or defers that to [`Tools::mark_together`] if the spec says so.
    ///
    /// # Errors
    /// As `Tools::write_order`.
    pub async fn mark_sent_or_later(&mut self, event: &Message) -> Result<(), Halt> {
        if self.spec.setting(MARK_TOGETHER_SETTING) == 0 {
            return self.mark_sent(event).await;
        }
        self.outbox.mark_later(event);
        Ok(())
    }

    /// Marks all deferred rows as sent, in one statement.
    ///
    /// # Errors
    /// As `Tools::write_order`.
    pub async fn mark_together(&mut self) -> Result<(), Halt> {
        let keys = self.outbox.take_unmarked();
        if keys.is_empty() {
            return Ok(());
        }
        self.operation.id = Text::default();
        let event = Event::Marked(Marked { state: SENT.into(), rows: keys.clone() });
        let statement = Statement::Mark(Mark { table: OUTBOX, state: SENT, keys });
        self.step("mark", &statement, |_, _| (event, Vec::new())).await.map(drop)
    }

    /// Publishes pending rows, oldest first, and marks each once the broker has it, until no actor can add to the
    /// outbox.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn empty_outbox(&mut self) -> Result<(), Halt> {
        let mut is_last_poll = false;
        loop {
            let rows = self.unsent(self.relay_batch()).await?;
            if rows.is_empty() && is_last_poll {
                return Ok(());
            }
            for event in rows.iter().map(event_of) {
                if self.send(&event).await? != Sent::Taken {
                    break;
                }
                self.mark_sent(&event).await?;
            }
            is_last_poll = self.poll(POLL_INTERVAL_US).await?;
        }
    }

    /// Repairs a parked row, so that it can be sent.
    ///
    /// # Errors
    /// As [`Tools::write_order`].
    pub(crate) async fn mend(&mut self, event: &Message) -> Result<(), Halt> {
        self.set_operation(&event.id);
        let fields = fields([("state", Value::Text(WAITS.into())), ("status", Value::Text(PLACED.into()))]);
        self.put("mend", OUTBOX, &event.id, fields, OnExisting::Change).await.map(drop)
    }

    async fn set_state(&mut self, label: &'static str, event: &Message, state: &str) -> Result<(), Halt> {
        let fields = fields([("state", Value::Text(state.into()))]);
        self.put(label, OUTBOX, &event.id, fields, OnExisting::Change).await.map(drop)
    }
}

pub(super) fn claimed(_: &Tools, answer: &StatementResult) -> (Event, Vec<u64>) {
    rows_event(answer, false)
}

fn leased(_: &Tools, answer: &StatementResult) -> (Event, Vec<u64>) {
    rows_event(answer, true)
}

fn rows_event(answer: &StatementResult, leased: bool) -> (Event, Vec<u64>) {
    let rows = answer.records.clone();
    (if rows.is_empty() { Event::NothingThere } else { Event::Claimed { rows, leased } }, Vec::new())
}

/// Returns the event that an outbox row holds.
pub fn event_of(row: &Record) -> Message {
    Message {
        id: row.row.key.clone(),
        key: row.text("key").into(),
        version: row.number(REVISION).unsigned_abs(),
        body: fields([("status", Value::Text(row.text("status").into()))]),
    }
}

/// Whether the outbox row was readable when this event was made from it.
pub fn is_readable(event: &Message) -> bool {
    event.text("status") != UNREADABLE
}

/// Whether a row of the outbox is parked.
pub fn is_parked(row: &Record) -> bool {
    row.text("state") == PARKED
}

/// Returns the order that an outbox row belongs to.
pub fn order_of(row: &Record) -> RowRef {
    RowRef { table: ORDERS.into(), key: row.text("key").into() }
}

/// Returns the number that the database gave a row of a numbered table.
pub fn place_of(row: &Record) -> i64 {
    row.number(PLACE)
}
