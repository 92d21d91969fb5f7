//! Lends settled orders to a repair or a replay, and has the audit judge them again afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::Audit;
use crate::state::progress::{OrderState, Progress};

const LOOK_EVERY: Duration = Duration::from_millis(40);

/// Orders that are neither audited nor pruned until this is dropped.
pub(crate) struct Reopened {
    pub orders: BTreeSet<u64>,
    progress: Arc<Progress>,
}

impl Drop for Reopened {
    fn drop(&mut self) {
        for order in &self.orders {
            self.progress.closed(*order, None);
        }
    }
}

impl Audit {
    /// Reopens those of some orders that have settled. An order whose events may still come is left out.
    pub(crate) async fn reopen(&self, orders: &[u64]) -> Reopened {
        let _no_pruning = self.pruning.lock().await;
        let mut states = self.states_of(orders);
        states.retain(|_, state| matches!(state, OrderState::Settled(_)));
        let orders: BTreeSet<u64> = states.into_keys().collect();
        for order in &orders {
            self.progress.opened(*order);
        }
        self.ledger.lock().expect_repair(&orders);
        Reopened { orders, progress: self.progress.clone() }
    }

    /// Waits, for `limit` at most, until the totals have every recount and none of these orders is on its way.
    pub(crate) async fn until_judged(&self, orders: &[u64], limit: Duration) {
        let deadline = Instant::now() + limit;
        let is_moving = |state: &OrderState| matches!(state, OrderState::Placing | OrderState::InFlight);
        while Instant::now() < deadline {
            let has_recount = self.stock.lock().await.has_recount();
            if !has_recount && !self.states_of(orders).values().any(is_moving) {
                return;
            }
            sleep(LOOK_EVERY).await;
        }
    }

    fn states_of(&self, orders: &[u64]) -> BTreeMap<u64, OrderState> {
        let mut states = orders.iter().map(|order| (*order, OrderState::Placing)).collect();
        self.progress.update_states(&mut states);
        states
    }
}
