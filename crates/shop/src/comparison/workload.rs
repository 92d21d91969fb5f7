//! Places a comparison's orders through the order service of a scratch shop, one row after the other.
//!
//! The scratch shop has no relay and no consumers. Their work is the same under every protection, and would make the
//! fast rows measure the processor.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use futures::future::try_join_all;
use model::journal::event::Entry;
use model::shop::comparison::{CHECK_MS, CLIENTS, Comparison, Measurement, STOCKS, WORKLOADS};
use model::shop::{Engines, OrderRequest, Protections, Traffic};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio::time::timeout;
use uuid::Uuid;

use super::tally::{Tally, engine_failure};
use crate::instance::TEAR_DOWN_MAX;
use crate::parts::{Parts, Resources, SERVICE_CONNECTIONS};
use crate::products::REGULAR;
use crate::schema::{count, query};
use crate::tables::unavailable;
use crate::{
    Feed, Inspector, Inventory, Journal, OrderService, Registry, ShopError, ShopNetwork, Switches, Tasks,
    Tempo, Wiring,
};
use lab_runner::StartError;

/// The order service's connections, and one that fills and checks the tables.
const CONNECTIONS: u64 = SERVICE_CONNECTIONS + 1;
/// More units of each product than a comparison can sell.
const UNITS: u64 = 1_000_000;
/// How often the journal is read and the current row is updated.
const COUNT_EVERY: Duration = Duration::from_millis(50);

/// A shop with tables and locks of its own, on the engines of a shop.
pub(super) struct ScratchShop {
    resources: Resources,
    parts: Parts,
    workload: Workload,
}

impl ScratchShop {
    pub(super) async fn open(registry: &Registry, engines: &Engines) -> Result<Self, ShopError> {
        let (id, lease) = (Uuid::now_v7().to_string(), Duration::from_millis(registry.lease_ms));
        let Engines { store, locks, .. } = engines.clone();
        let engine_names = model::spec::Engines { store, locks, broker: Engines::default().broker };
        let traffic = Traffic { payment_check_ms: CHECK_MS, ..Traffic::DEFAULT };
        let switches = Arc::new(Switches::new(Protections::ON, traffic));
        let resources = Resources {
            engines: registry.lab.scratch_engines(&id, &engine_names, CONNECTIONS, lease).await?,
            shop_id: id,
            topics: AtomicU64::new(0),
            engine_names,
            tempo: Arc::new(Tempo::new(switches.clone())),
            switches,
            feed: Arc::new(Feed::new()),
            limits: registry.limits,
            lease_ms: registry.lease_ms,
        };
        match Parts::open_order_service(&resources).await {
            Ok((parts, workload)) => Ok(Self { resources, parts, workload }),
            Err(error) => {
                resources.engines.tear_down().await;
                Err(error)
            }
        }
    }

    /// Adds every row to the comparison, and checks that no engine has failed meanwhile.
    pub(super) async fn measure(
        &mut self,
        row_time: Duration,
        comparison: &Mutex<Comparison>,
    ) -> Result<(), ShopError> {
        self.workload.measure_all(row_time, comparison).await?;
        if self.resources.engines.locks.as_ref().is_some_and(|locks| locks.was_interrupted()) {
            return Err(voided_by("A connection to the lock service failed"));
        }
        Ok(())
    }

    /// Ends the orders in flight, and drops the tables and the locks.
    pub(super) async fn close(self) {
        let _ = timeout(TEAR_DOWN_MAX, self.parts.close()).await;
        let _ = timeout(TEAR_DOWN_MAX, self.resources.engines.tear_down()).await;
    }
}

/// The clients of a scratch shop.
pub(crate) struct Workload {
    orders: Arc<OrderService>,
    inventory: Arc<Inventory>,
    entries: mpsc::Receiver<Entry>,
    switches: Arc<Switches>,
    network: Arc<ShopNetwork>,
    inspector: Arc<Inspector>,
    journal: Arc<Journal>,
    tasks: Tasks,
}

impl Workload {
    pub(crate) fn new(
        wiring: &Wiring,
        orders: Arc<OrderService>,
        inventory: Arc<Inventory>,
        entries: mpsc::Receiver<Entry>,
    ) -> Self {
        let Wiring { switches, network, inspector, journal, tasks, .. } = wiring.clone();
        Self { orders, inventory, entries, switches, network, inspector, journal, tasks }
    }

    /// Adds every row to the comparison.
    pub(crate) async fn measure_all(
        &mut self,
        row_time: Duration,
        comparison: &Mutex<Comparison>,
    ) -> Result<(), ShopError> {
        for name in REGULAR {
            let product = self.inventory.regular_product(name).await?;
            self.inventory.restock(&product, UNITS).await?;
        }
        for products in WORKLOADS {
            for stock in STOCKS {
                let index = comparison.lock().rows.len();
                let show = |row| {
                    let rows = &mut comparison.lock().rows;
                    rows.truncate(index);
                    rows.push(row);
                };
                let tally = self.measure(Measurement::new(stock, products), row_time, show).await?;
                comparison.lock().overloaded |= tally.has_stalled();
            }
        }
        let orders = comparison.lock().rows.iter().map(|row| row.orders).sum();
        self.check_units_taken(orders).await
    }

    /// Measures one row until its last order is answered, and shows the row as it grows.
    async fn measure(
        &mut self,
        row: Measurement,
        row_time: Duration,
        show: impl Fn(Measurement),
    ) -> Result<Tally, ShopError> {
        let protections = Protections::ON.with_stock(row.stock);
        self.switches.switch(protections, self.switches.traffic(), &*self.network.topic).await?;
        let start_us = self.journal.now_us();
        let end_us = start_us.saturating_add(u64::try_from(row_time.as_micros()).unwrap_or(u64::MAX));
        let mut tally = Tally::new(row, start_us..end_us);
        let clients = (0..CLIENTS).map(|client| {
            let product = REGULAR[usize::try_from(client % row.products).unwrap_or(0)];
            self.tasks.spawn(keep_ordering(self.orders.clone(), self.journal.clone(), product, end_us))
        });
        let mut clients = try_join_all(clients);
        loop {
            let ended = timeout(COUNT_EVERY, &mut clients).await;
            while let Ok(entry) = self.entries.try_recv() {
                if let Some(failure) = engine_failure(&entry.event) {
                    return Err(voided_by(&failure));
                }
                tally.count(&entry.event, entry.began_us.unwrap_or(entry.at_us)..entry.at_us);
            }
            show(tally.row(self.journal.now_us()));
            if let Ok(ended) = ended {
                let outcomes = ended.map_err(|error| StartError::Broken(error.to_string()))?;
                return outcomes.into_iter().flatten().collect::<Result<(), _>>().map(|()| tally);
            }
        }
    }

    /// Checks the journal's count against the stock table: a rate means nothing if updates were lost.
    async fn check_units_taken(&self, orders: u64) -> Result<(), ShopError> {
        let select = query("select supplied - amount as taken from stock", []);
        let stock = self.inspector.run(select).await.map_err(unavailable)?;
        let taken: u64 = stock.iter().map(|product| count(product, "taken")).sum();
        if taken == orders {
            return Ok(());
        }
        Err(StartError::Broken(format!("the comparison's {orders} orders took {taken} units")).into())
    }
}

fn voided_by(failure: &str) -> ShopError {
    ShopError::Unavailable(format!("{failure}, so this measurement is void. Measure again."))
}

/// One client, which orders at least once, and then until `end_us`.
async fn keep_ordering(
    orders: Arc<OrderService>,
    journal: Arc<Journal>,
    product: &'static str,
    end_us: u64,
) -> Result<(), ShopError> {
    loop {
        let body = OrderRequest { product: Some(product.into()), ..OrderRequest::default() };
        match orders.order(&orders.request(body, None).await?).await {
            // The journal counts both.
            Ok(_) | Err(ShopError::OutOfRetries(_)) => {}
            Err(error) => return Err(error),
        }
        if journal.now_us() >= end_us {
            return Ok(());
        }
    }
}
