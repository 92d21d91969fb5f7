//! Delivers the events that the outbox has retained again: through the broker to the consumers, or into the view alone.

use std::sync::Arc;

use lab_runner::backends::store::Custom;
use model::journal::event::Record;
use model::shop::{Action, AnomalyKind, Ordering, REPLAY_ORDERS_MAX, ReplayTarget};
use model::spec::names::{SENT, WAITS};

use super::damage::{Damage, SETTLE_WAIT_MAX, orders_of};
use super::{Strike, Turn, damage, misrouted};
use crate::faults::wiring::Wiring;
use crate::observe::audit::{Audit, Reopened};
use crate::observe::reader::Reader;
use crate::observe::results::Results;
use crate::services::protections::outbox::Outbox;
use crate::services::protections::version_check;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::inspector::{Inspector, unavailable};
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::progress::Progress;
use crate::state::schema::{LAST_VERSION, count, event, event_id, order_of, query, text};
use crate::state::shared::Shared;
use crate::state::validation::invalid;

pub(super) async fn strike(action: Action, turn: Turn, replayer: Replayer) -> Result<Strike, ShopError> {
    let Action::Replay { into, order_id } = action else { return Err(misrouted(&action)) };
    replayer.health.check_database()?;
    let alone = turn.lock_owned().await;
    let (wanted, reopened) = replayer.choose(order_id).await?;
    let mut orders = replayer.with_events(&wanted).await?;
    if let Some(order) = wanted.first()
        && orders.is_empty()
    {
        return Err(ShopError::NotNow(format!(
            "The events of order {order} were never stored, because the outbox was off. Repair stale_views instead."
        )));
    }
    let is_truncated = orders.len() > REPLAY_ORDERS_MAX;
    orders.truncate(REPLAY_ORDERS_MAX);
    let strike = Strike::new(format!("Replay into the {}", into.name()), move |press| async move {
        // Both guards move into the task, and last until the replay has ended.
        let _guards = (reopened, alone);
        replayer.results.hand_over(press.number, &orders);
        replayer.results.report(press.number, |result| result.truncated = is_truncated);
        for order in orders {
            match into {
                ReplayTarget::View => replayer.project(order).await?,
                _ => replayer.requeue(order).await?,
            }
        }
        Ok(())
    });
    Ok(if into == ReplayTarget::View { strike } else { strike.needing_both_links() })
}

/// Replays the events of one shop.
pub(super) struct Replayer {
    reader: Arc<Reader>,
    audit: Arc<Audit>,
    outbox: Arc<Outbox>,
    inspector: Arc<Inspector>,
    health: Arc<Health>,
    progress: Arc<Progress>,
    journal: Arc<Journal>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Replayer {
    pub(super) fn new(wiring: &Wiring, reader: Arc<Reader>, audit: Arc<Audit>, outbox: Arc<Outbox>) -> Self {
        let Wiring { shared, results, .. } = wiring.clone();
        let Shared { inspector, health, progress, journal, feed, .. } = shared;
        Self { reader, audit, outbox, inspector, health, progress, journal, results, feed }
    }

    /// The order that the caller has named, or else those with a stale view.
    async fn choose(&self, named: Option<u64>) -> Result<(Vec<u64>, Reopened), ShopError> {
        let Some(order) = named else {
            let Damage { rows, reopened, .. } =
                damage::find(AnomalyKind::StaleViews, &self.reader, &self.audit).await?;
            return Ok((orders_of(&rows), reopened));
        };
        self.audit.until_judged(&[order], SETTLE_WAIT_MAX).await;
        let reopened = self.audit.reopen(&[order]).await;
        if !reopened.orders.is_empty() {
            Ok((vec![order], reopened))
        } else if self.progress.is_placed(order) {
            Err(ShopError::NotNow(format!(
                "An event of order {order} is still on its way, held or a dead letter; deliver it first."
            )))
        } else {
            Err(invalid(
                "order_id",
                format!("There is no order {order}: it was never placed, or was pruned with its events."),
            ))
        }
    }

    /// Those of these orders that have rows in the outbox. The search stops once it has found more than one replay takes.
    async fn with_events(&self, orders: &[u64]) -> Result<Vec<u64>, ShopError> {
        let mut found = Vec::new();
        for orders in orders.chunks(REPLAY_ORDERS_MAX) {
            let select = format!("select distinct key from outbox where id in ({})", event_ids(orders));
            let rows = self.inspector.run(query(select, [])).await.map_err(unavailable)?;
            found.extend(rows.iter().filter_map(|row| order_of(row.text("key"))));
            if found.len() > REPLAY_ORDERS_MAX {
                break;
            }
        }
        found.sort_unstable();
        Ok(found)
    }

    /// Marks an order's rows as unsent, so that the relay publishes them again.
    async fn requeue(&self, order: u64) -> Result<(), ShopError> {
        let update =
            format!("update outbox set state = $1 where id in ({}) returning revision", event_ids(&[order]));
        for row in self.begin(order, query(update, [text(WAITS)])).await? {
            self.progress.queued(order, count(&row, "revision"), self.feed.now_ms());
        }
        self.outbox.wake_relay();
        Ok(())
    }

    /// Writes an order's events into the view. The version check keeps the view from going back meanwhile.
    async fn project(&self, order: u64) -> Result<(), ShopError> {
        let select = format!(
            "select revision, status from outbox where id in ({}) and state = $1 order by revision",
            event_ids(&[order])
        );
        for row in self.begin(order, query(select, [text(SENT)])).await? {
            let event = event(order, count(&row, "revision"), row.text("status"));
            let upsert = version_check::upsert(order, &event, Ordering::VersionCheck);
            let written = self.inspector.run(upsert.clone()).await.map_err(unavailable)?;
            let from = written.first().map(|view| count(view, "previous_version"));
            let mark = Mark::Projected { version: event.version, from };
            self.journal.mark_statement(order, mark, upsert.sql).await;
        }
        Ok(())
    }

    /// Runs a replay's first statement. The mark comes first, because the relay may publish the rows at once.
    async fn begin(&self, order: u64, statement: Custom) -> Result<Vec<Record>, ShopError> {
        self.journal.mark_statement(order, Mark::ReplayBegan, statement.sql.clone()).await;
        self.inspector.run(statement).await.map_err(unavailable)
    }
}

/// The ids that the events of these orders can have, as a list in SQL.
fn event_ids(orders: &[u64]) -> String {
    let mut ids = Vec::new();
    for &order in orders {
        for version in 1..=LAST_VERSION {
            ids.push(format!("'{}'", event_id(order, version)));
        }
    }
    ids.join(", ")
}
