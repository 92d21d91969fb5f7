//! Places an order, and reads it from the view while its first event is still on its way.

use std::sync::Arc;
use std::time::Duration;

use model::shop::{Action, Link, ReadOutcome};
use tokio::time::{Instant, sleep, timeout};

use super::press::Press;
use super::{Strike, Turn, misrouted};
use crate::faults::breakpoints::{Breakpoints, Point};
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::reader::{Reader, select_view};
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::progress::Progress;
use crate::state::shared::Shared;
use crate::traffic::storefront::PlannedOrder;

/// The version of an order's first event.
const PLACED: u64 = 1;
/// The simulated lag: the consumer goes on this long after a waiting read has begun.
const LAG: Duration = Duration::from_millis(300);
/// The buyer reads after this long, even if the event has not reached its consumer.
const DELIVERY_WAIT_MAX: Duration = Duration::from_secs(5);

pub(super) fn strike(action: Action, turn: Turn, buyer: Buyer) -> Result<Strike, ShopError> {
    let Action::ReadBack { wait, outage } = action else { return Err(misrouted(&action)) };
    let work = move |press: Press| async move {
        let _alone = turn.lock().await;
        if outage {
            buyer.network.set_cut(true);
        }
        let outcome = buyer.order_and_read(&press, wait, outage).await;
        if outage {
            // A trigger may have cut the link meanwhile.
            buyer.network.set_cut(buyer.health.is_cut(Link::Broker));
        }
        let outcome = outcome?;
        buyer.results.report(press.number, |result| result.read = Some(outcome));
        Ok(())
    };
    Ok(Strike::new("Read back: a buyer looks for a new order", work).needing_both_links().taking_long())
}

/// A customer who reads their own write.
pub(super) struct Buyer {
    reader: Arc<Reader>,
    network: Arc<ShopNetwork>,
    health: Arc<Health>,
    progress: Arc<Progress>,
    breakpoints: Arc<Breakpoints>,
    journal: Arc<Journal>,
    results: Arc<Results>,
}

impl Buyer {
    pub(super) fn new(wiring: &Wiring, reader: Arc<Reader>) -> Self {
        let Wiring { shared, network, breakpoints, results, .. } = wiring.clone();
        let Shared { health, progress, journal, .. } = shared;
        Self { reader, network, health, progress, breakpoints, journal, results }
    }

    /// Places an order, holds back the consumer of its first event, and looks for the order in the view.
    async fn order_and_read(
        &self,
        press: &Press,
        waits: bool,
        is_cut: bool,
    ) -> Result<ReadOutcome, ShopError> {
        let request = press.request(None).await?;
        let id = self.progress.begin(None);
        let consumer = self.breakpoints.set(id, Point::BeforeHandling(PLACED));
        let _payment = self.breakpoints.set(id, Point::BeforeVersion(PLACED + 1));
        press.storefront.order(&PlannedOrder { id: Some(id), ..request }).await?;
        if !is_cut {
            let _ = timeout(DELIVERY_WAIT_MAX, consumer.reached()).await;
        }

        let began = Instant::now();
        let min_version = waits.then_some(PLACED);
        let record = |mark| self.journal.mark_statement(id, mark, select_view(id, min_version).sql);
        let outcome = match self.reader.look(id, min_version).await? {
            Some(_) => ReadOutcome::Found,
            None if waits => {
                record(Mark::ViewAwaited).await;
                let lag = async move {
                    sleep(LAG).await;
                    drop(consumer);
                };
                let (view, ()) = tokio::join!(self.reader.wait_for(id, PLACED), lag);
                if view?.is_some() { ReadOutcome::Found } else { ReadOutcome::TimedOut }
            }
            None => ReadOutcome::Missed,
        };
        let wait_ms = u32::try_from(began.elapsed().as_millis()).unwrap_or(u32::MAX);
        record(Mark::ViewRead { outcome, wait_ms }).await;
        Ok(outcome)
    }
}
