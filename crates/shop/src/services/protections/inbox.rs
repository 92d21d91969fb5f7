//! The inbox: an event's id commits with its effects, so a second delivery finds the id and does nothing.
//!
//! The table would grow for ever, so the setting `inbox_keeps_s` has old ids deleted. That has a price: a copy that
//! arrives after its id was deleted is handled again.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Halt, integer};
use model::journal::event::{Event, Message};
use model::spec::names::INBOX;
use tokio::sync::Notify;
use tokio::time::sleep;

use crate::services::connections::recover;
use crate::state::journal::Journal;
use crate::state::schema::query;
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// How often old ids are deleted.
const PRUNE_EVERY: Duration = Duration::from_millis(500);
/// The most ids in one deletion, so that other writers do not wait long.
const PRUNED_MAX: u64 = 10_000;
/// Deletes at most `$2` ids that were handled before `$1`. The ids that a repair has written carry no time, and must
/// stay: they keep a unit from being returned twice.
const PRUNE: &str = "delete from inbox where id in (select id from inbox \
                     where handled_us < $1 and handled_by <> 'repair' order by place limit $2) returning id";

/// Inserts the event's id in the consumer's open transaction, and returns false if the inbox had it already.
///
/// The statement is `insert into inbox (id, …) values ($1, …) on conflict (id) do nothing`. Of two consumers with the same
/// event, the second one waits here until the first has committed or rolled back.
pub(crate) async fn is_new(ctx: &mut ActorContext, event: &Message) -> Result<bool, Halt> {
    ctx.remember(event).await
}

/// Deletes the ids that are older than `inbox_keeps_s`.
pub(crate) struct Retention {
    due: Notify,
    /// The retention of the latest deletion, in seconds.
    applied_s: AtomicU64,
    switches: Arc<Switches>,
    journal: Arc<Journal>,
}

impl Retention {
    pub(crate) fn new(shared: &Shared) -> Self {
        let Shared { switches, journal, .. } = shared.clone();
        Self { due: Notify::new(), applied_s: AtomicU64::new(0), switches, journal }
    }

    /// Makes a deletion due at regular times, while the inbox has a retention.
    pub(crate) async fn keep_time(&self) {
        loop {
            self.switches.until(|traffic| traffic.inbox_keeps_s.is_some()).await;
            self.due.notify_one();
            sleep(PRUNE_EVERY).await;
        }
    }

    /// Waits until a deletion is due. If several consumers wait, only one of them is woken.
    pub(crate) async fn until_due(&self) {
        self.due.notified().await;
    }

    /// The retention under which ids were last deleted, in seconds.
    pub(crate) fn applied_s(&self) -> u64 {
        self.applied_s.load(Ordering::Relaxed)
    }

    /// Deletes old ids on a consumer's connection, which may wait for a lock for as long as it takes.
    pub(crate) async fn prune(&self, ctx: &mut ActorContext) {
        let Some(keeps_s) = self.switches.traffic().inbox_keeps_s else { return };
        self.applied_s.store(keeps_s, Ordering::Relaxed);
        let before_us = self.journal.now_us().saturating_sub(keeps_s * 1_000_000);
        let delete = query(PRUNE, [integer(before_us), integer(PRUNED_MAX)]);
        let describe = |answer: &StatementResult| Event::Note {
            text: format!("Deletes {} ids from the inbox.", answer.records.len()),
        };
        ctx.work_on(INBOX.into());
        if let Err(halt) = ctx.run_sql("prune", delete, describe).await {
            recover(ctx, &halt).await;
        }
    }
}
