//! Holds the running parts of a shop, reads their state, and stops them. A reset replaces all parts.

mod assembly;

use std::sync::Arc;

use lab_runner::backends::broker::standing::Topic;
use model::shop::{Action, Down, FrameDetails, Protections, Sale, Status, Traffic};

use crate::faults::wiring::Wiring;
use crate::instance::resources::remove_topic;
use crate::instance::switcher::Switcher;
use crate::observe::audit::Audit;
use crate::observe::observer::Observer;
use crate::observe::reader::{Reader, interrupted};
use crate::observe::results::Results;
use crate::services::consumer::Consumers;
use crate::services::orders::OrderService;
use crate::services::protections::StockLocks;
use crate::services::protections::outbox::Outbox;
use crate::services::relay::pace::relay_limit;
use crate::state::error::ShopError;
use crate::state::inspector::unavailable;
use crate::state::race::Races;
use crate::state::schema::query;
use crate::state::shared::Shared;
use crate::state::tasks::Tasks;
use crate::traffic::intake::Intake;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::Storefront;
use crate::triggers::Triggers;
use crate::triggers::background::Background;
use crate::triggers::held_orders::HeldOrders;
use crate::triggers::random_faults::RandomFaults;

pub(crate) use self::assembly::open_parts;

/// The parts of one shop. Each part owns its state, and none of them knows the shop.
pub(crate) struct Parts {
    wiring: Wiring,
    intake: Arc<Intake>,
    background: Arc<Background>,
    orders: Arc<Storefront>,
    inventory: Arc<Inventory>,
    locks: Arc<StockLocks>,
    outbox: Arc<Outbox>,
    service: Arc<OrderService>,
    consumers: Arc<Consumers>,
    audit: Arc<Audit>,
    random_faults: Arc<RandomFaults>,
    triggers: Triggers,
    switcher: Switcher,
}

impl Parts {
    pub(crate) fn intake(&self) -> &Intake {
        &self.intake
    }

    pub(crate) fn orders(&self) -> &Storefront {
        &self.orders
    }

    pub(crate) fn inventory(&self) -> &Inventory {
        &self.inventory
    }

    pub(crate) fn tasks(&self) -> &Tasks {
        &self.wiring.shared.tasks
    }

    pub(crate) fn held_orders(&self) -> &HeldOrders {
        self.triggers.held_orders()
    }

    pub(crate) fn audit(&self) -> &Audit {
        &self.audit
    }

    pub(crate) fn observer(&self) -> &Observer {
        &self.wiring.observer
    }

    pub(crate) fn results(&self) -> &Results {
        &self.wiring.results
    }

    pub(crate) fn races(&self) -> &Races {
        &self.wiring.shared.races
    }

    pub(crate) fn topic(&self) -> &dyn Topic {
        &*self.wiring.network.topic
    }

    pub(crate) fn down(&self) -> Down {
        self.wiring.shared.health.down()
    }

    /// Whether the shop has had no order and no trigger, and has no background traffic.
    pub(super) fn is_untouched(&self) -> bool {
        let Wiring { shared, results, .. } = &self.wiring;
        let Shared { switches, progress, .. } = shared;
        switches.traffic().orders_per_s == 0 && progress.last_id() == 0 && !results.has_trigger()
    }

    pub(super) fn tickets_left(&self, sale: &Sale) -> Option<u64> {
        self.wiring.shared.products.tickets_left(sale)
    }

    /// Runs a read that ends with the shop, and that a caller who hangs up does not cut off in mid-statement.
    pub(super) async fn read<T: Send + 'static, F>(
        &self,
        read: impl FnOnce(Arc<Reader>) -> F,
    ) -> Result<T, ShopError>
    where
        F: Future<Output = Result<T, ShopError>> + Send + 'static,
    {
        let task = self.tasks().spawn(read(self.triggers.reader()));
        task.await.ok().flatten().ok_or_else(interrupted)?
    }

    pub(crate) async fn trigger(&self, action: Action) -> Result<u64, ShopError> {
        self.triggers.start(action).await
    }

    /// Writes the shop's settings, health and latest sample into a status.
    pub(crate) fn report(&self, status: &mut Status) {
        let Wiring { shared, observer, .. } = &self.wiring;
        let Shared { engines, switches, feed, progress, health, products, .. } = shared;
        // The audit is read first. If it says that the shop is idle, the counters that are read next are complete.
        let findings = self.audit.findings().clone();
        let sample = &mut status.sample;
        sample.counters = observer.counters();
        sample.latency = observer.latency();
        status.idle = findings.idle_at == Some(progress.revision());
        status.protections = switches.protections();
        status.traffic = switches.traffic();
        sample.handling = observer.handling(status.traffic.relay_poll_ms);
        status.throttle = switches.throttle();
        status.engine = engines.clone();
        let (down, random_cut) = health.down_and_random_cut();
        status.down = down;
        status.random_cut = random_cut;
        status.random_faults_note = self.random_faults.note().map(str::to_owned);
        status.sale = products.sale();
        status.repaired = self.audit.repaired();
        status.harmless = findings.harmless;
        status.orders_missing_events = findings.orders_missing_events;
        sample.at_ms = feed.now_ms();
        sample.counters.orders = findings.orders;
        sample.counters.compensations = findings.compensations;
        sample.gauges = findings.gauges;
        sample.gauges.relay_limit_per_s = relay_limit(status.traffic, findings.orders_per_s);
        sample.gauges.writer_backlog = self.locks.writers().backlogs();
        sample.anomalies = findings.anomalies;
    }

    /// Changes the settings once the operations in flight have ended, and announces the change.
    pub(super) async fn switch(&self, protections: Protections, traffic: Traffic) -> Result<(), ShopError> {
        self.switcher.switch(protections, traffic).await
    }

    /// Restores the link to the database, and checks that the database answers.
    pub(super) async fn reach_database(&self) -> Result<(), ShopError> {
        self.triggers.restore_database();
        self.ask_database().await
    }

    /// Checks that the database answers.
    pub(crate) async fn ask_database(&self) -> Result<(), ShopError> {
        let inspector = &self.wiring.shared.inspector;
        inspector.run(query("select 'up' as state", [])).await.map_err(unavailable)?;
        Ok(())
    }

    /// Restarts the feed for these new parts, and returns the number of the reset's result.
    pub(super) fn announce_reset(&self, snapshot: impl FnOnce() -> (Status, FrameDetails)) -> u64 {
        let _work = self.wiring.shared.progress.work();
        self.observer().flow().between_frames(|| self.wiring.shared.feed.restart(snapshot));
        let number = self.observer().begin_trigger(&Action::Reset {}, "Reset".into());
        self.results().finish(number, None);
        number
    }

    /// Stops every actor, closes the connections and removes the topic. The tables stay.
    pub(crate) async fn close(&self) {
        if self.stop_actors().await {
            self.remove_topic().await;
        }
    }

    /// Stops every actor and closes the connections. Returns true for the first caller, who must remove the topic.
    pub(super) async fn stop_actors(&self) -> bool {
        let is_first = self.tasks().stop().await;
        if is_first {
            self.service.close_connections();
            self.wiring.shared.inspector.close().await;
        }
        is_first
    }

    pub(super) async fn remove_topic(&self) {
        remove_topic(self.topic()).await;
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.tasks().are_stopped()
    }
}
