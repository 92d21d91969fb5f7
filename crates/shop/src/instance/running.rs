//! Runs one shop from its start to its end. The shop outlasts its parts, which a reset replaces.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use model::shop::{
    Accepted, Action, ActionResult, AnomalyKind, Check, DISK, EngineNames, Engines, FrameDetails, MarkedRows,
    OrderPlaced, OrderRequest, OrderView, Patch, Protections, RowFilter, Rows, ScenePlay, Settings, State,
    Status, Traffic,
};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::instance::detached;
use crate::instance::owner::Owner;
use crate::instance::parts::{Parts, open_parts};
use crate::instance::resources::{Blueprint, Resources, Site, TEAR_DOWN_MAX};
use crate::instance::sample_timer::SampleTimer;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::limits::Limits;
use crate::state::switches::Switches;
use crate::state::tempo::Tempo;

/// How long a caller waits for an order's response.
const RESPONSE_WAIT_MAX: Duration = Duration::from_secs(30);
/// An overloaded shop waits this long before it refuses an order. Clients that retry at once would otherwise take
/// the processor from the orders that it has accepted.
const BUSY_DELAY: Duration = Duration::from_secs(1);

/// The settings with which a shop begins again.
#[derive(Clone, Copy)]
pub(crate) struct Preset {
    pub protections: Protections,
    pub traffic: Traffic,
    /// `None` for the owner's usual lease.
    pub lease_ms: Option<u64>,
}

/// One running shop.
pub(crate) struct Instance {
    id: String,
    owner: Box<dyn Owner>,
    limits: Limits,
    engines: Engines,
    versions: EngineNames,
    switches: Arc<Switches>,
    tempo: Arc<Tempo>,
    feed: Arc<Feed>,
    sample_timer: SampleTimer,
    parts: Mutex<Arc<Parts>>,
    /// Locked by one switch, reset or stop at a time; `None` once the shop has stopped.
    resources: tokio::sync::Mutex<Option<Resources>>,
    last_used_ms: AtomicU64,
    stopped: CancellationToken,
}

impl Instance {
    /// Starts a shop with valid settings. The caller must then spawn [`Self::keep_sampling`].
    pub(crate) async fn start(
        id: String,
        settings: Settings,
        site: &Site,
        owner: Box<dyn Owner>,
    ) -> Result<Arc<Self>, ShopError> {
        let blueprint = Blueprint {
            shop_id: id.clone(),
            engines: settings.engine.clone(),
            protections: Protections::ON.with(settings.protections),
            traffic: Traffic::DEFAULT.with(settings.traffic),
        };
        let resources = Resources::standing(site, blueprint).await?;
        let parts = match open_parts(&resources).await {
            Ok(parts) => parts,
            Err(error) => {
                resources.engines.tear_down().await;
                return Err(error);
            }
        };
        Ok(Arc::new(Self {
            id,
            owner,
            limits: site.limits,
            engines: settings.engine,
            versions: engine_versions(&resources, &parts),
            switches: resources.switches.clone(),
            tempo: resources.tempo.clone(),
            feed: resources.feed.clone(),
            sample_timer: SampleTimer::new(resources.feed.clone(), resources.tempo.clone()),
            parts: Mutex::new(parts),
            resources: Some(resources).into(),
            last_used_ms: AtomicU64::new(0),
            stopped: CancellationToken::new(),
        }))
    }

    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    pub(crate) fn limits(&self) -> Limits {
        self.limits
    }

    pub(crate) fn engines(&self) -> &Engines {
        &self.engines
    }

    pub(crate) fn switches(&self) -> &Arc<Switches> {
        &self.switches
    }

    pub(crate) fn feed(&self) -> &Feed {
        &self.feed
    }

    /// The token that is cancelled when the shop stops.
    pub(crate) fn stopped(&self) -> &CancellationToken {
        &self.stopped
    }

    /// The current parts. During a reset, these are the old ones, which may be closed.
    pub(crate) fn parts(&self) -> Arc<Parts> {
        self.parts.lock().clone()
    }

    /// The parts, after any reset in progress.
    async fn running_parts(&self) -> Result<Arc<Parts>, ShopError> {
        if self.parts().is_closed() {
            // A reset holds this lock until the new parts are in place.
            drop(self.resources.lock().await);
        }
        if self.stopped.is_cancelled() {
            return Err(ShopError::Stopped);
        }
        Ok(self.parts())
    }

    pub(crate) fn report(&self) -> Status {
        let parts = self.parts();
        let mut status = Status::new(self.id.clone());
        status.versions = self.versions.clone();
        status.overloaded = self.owner.is_overloaded();
        parts.report(&mut status);
        status.state = if self.stopped.is_cancelled() {
            State::Stopped
        } else if status.down.cut.is_empty() && status.down.unreachable.is_empty() {
            State::Running
        } else {
            State::Degraded
        };
        status
    }

    /// Applies a valid patch, once the operations in flight at the switched stages have ended.
    pub(crate) async fn change(self: &Arc<Self>, patch: Patch) -> Result<Status, ShopError> {
        let instance = self.clone();
        detached(async move {
            instance.switch(patch).await?;
            instance.sample_timer.hurry();
            Ok(instance.report())
        })
        .await
    }

    async fn switch(&self, patch: Patch) -> Result<(), ShopError> {
        let resources = self.resources.lock().await;
        if resources.is_none() {
            return Err(ShopError::Stopped);
        }
        let parts = self.parts();
        let old_traffic = self.switches.traffic();
        let traffic = old_traffic.with(patch.traffic);
        let protections = self.switches.protections().with(patch.protections);
        // The switch may fail, so the higher of the two rates is reserved until it is known which one applies.
        self.owner.reserve_traffic(traffic.orders_per_s.max(old_traffic.orders_per_s))?;
        let switched = parts.switch(protections, traffic).await;
        self.owner.reserve_traffic(self.switches.traffic().orders_per_s)?;
        switched
    }

    /// Starts a trigger, which may be the reset.
    pub(crate) async fn trigger(self: &Arc<Self>, action: Action) -> Result<Accepted, ShopError> {
        let number = if action == (Action::Reset {}) {
            let instance = self.clone();
            detached(async move { instance.reset(None).await }).await?
        } else {
            // Watchers should get the first steps while the trigger's first order is still being placed.
            self.sample_timer.hurry();
            self.running_parts().await?.trigger(action).await?
        };
        self.sample_timer.hurry();
        Ok(Accepted { action: number, status: self.report() })
    }

    /// Places a valid order, and waits for its response.
    pub(crate) async fn order(
        &self,
        request: OrderRequest,
        key: Option<String>,
    ) -> Result<OrderPlaced, ShopError> {
        self.tempo.hurry();
        let parts = self.running_parts().await?;
        let placing = parts.intake().submit(request, key);
        if matches!(placing, Err(ShopError::Busy(_))) {
            sleep(BUSY_DELAY).await;
        }
        let placing = placing?;
        let unavailable = |sentence: &str| Err(ShopError::Unavailable(sentence.to_owned()));
        match timeout(RESPONSE_WAIT_MAX, placing).await {
            Ok(Ok(Some(response))) => response,
            Ok(_) => unavailable("The shop was reset or stopped during this order."),
            Err(_) => {
                let advice =
                    "The order has no response yet and may still be placed; retry with the same key.";
                match parts.down().unreachable.get(DISK) {
                    Some(cause) => unavailable(&format!("{cause} {advice}")),
                    None => unavailable(advice),
                }
            }
        }
    }

    /// At most `limit` rows of a table, newest first.
    pub(crate) async fn table(&self, name: &str, before: Option<u64>, limit: u64) -> Result<Rows, ShopError> {
        let marked = self.page(name, &RowFilter::default(), before, limit).await?;
        Ok(marked.page)
    }

    /// A page of the rows that match a filter, with the wrong ones marked.
    pub(crate) async fn page(
        &self,
        name: &str,
        filter: &RowFilter,
        before: Option<u64>,
        limit: u64,
    ) -> Result<MarkedRows, ShopError> {
        let parts = self.running_parts().await?;
        parts.audit().pages().page(name, filter, before, limit).await
    }

    /// Runs the query that finds one kind of anomaly in the tables.
    pub(crate) async fn check(&self, kind: AnomalyKind) -> Result<Check, ShopError> {
        let parts = self.running_parts().await?;
        parts.read(move |reader| async move { reader.check(kind).await }).await
    }

    /// An order's row of the view, if it has one. With `min_version`, the read waits for that version.
    pub(crate) async fn read_order(
        &self,
        order: u64,
        min_version: Option<u64>,
    ) -> Result<Option<OrderView>, ShopError> {
        let parts = self.running_parts().await?;
        parts.read(move |reader| async move { reader.read(order, min_version).await }).await
    }

    /// Returns parts that have only their first rows, and these settings. An untouched shop needs no reset for that.
    pub(crate) async fn prepare(self: &Arc<Self>, preset: Preset) -> Result<Arc<Parts>, ShopError> {
        let resources = self.resources.lock().await;
        let parts = self.parts();
        let lease_ms = self.lease_ms(Some(preset))?;
        let has_same_lease = resources.as_ref().is_some_and(|resources| resources.lease_ms == lease_ms);
        if parts.is_untouched() && has_same_lease {
            parts.switch(preset.protections, preset.traffic).await?;
            return Ok(parts);
        }
        drop(resources);
        self.reset(Some(preset)).await?;
        Ok(self.parts())
    }

    /// The lease after the next reset.
    fn lease_ms(&self, preset: Option<Preset>) -> Result<u64, ShopError> {
        match preset.and_then(|preset| preset.lease_ms) {
            Some(lease_ms) => Ok(lease_ms),
            None => self.owner.lease_ms(),
        }
    }

    /// Replaces the parts, and returns the number of the reset's result. Without a preset, the settings stay.
    async fn reset(self: &Arc<Self>, preset: Option<Preset>) -> Result<u64, ShopError> {
        let mut guard = self.resources.lock().await;
        let resources = guard.as_mut().ok_or(ShopError::Stopped)?;
        let old_parts = self.parts();
        // New parts cannot start while an engine is down. Asking first lets the old parts run on in that case.
        old_parts.reach_database().await?;
        resources.check_broker().await?;
        resources.lease_ms = self.lease_ms(preset)?;
        old_parts.close().await;
        if let Some(Preset { protections, traffic, .. }) = preset {
            self.owner.reserve_traffic(traffic.orders_per_s)?;
            self.switches.replace(protections, traffic);
        }
        match open_parts(resources).await {
            Ok(parts) => {
                *self.parts.lock() = parts.clone();
                Ok(parts.announce_reset(|| self.snapshot()))
            }
            Err(error) => {
                // Stopping takes the same lock.
                drop(guard);
                self.stop_because(&format!("The reset failed. {error}")).await;
                Err(error)
            }
        }
    }

    /// Stops the shop and drops its tables.
    pub(crate) async fn stop(self: &Arc<Self>) {
        self.stop_because("The shop was deleted.").await;
    }

    /// As [`Self::stop`], with the reason that the watchers get in their last frame.
    pub(crate) async fn stop_because(self: &Arc<Self>, reason: &str) {
        self.owner.release();
        self.stopped.cancel();
        self.feed.end(reason);
        let instance = self.clone();
        let removal = detached(async move {
            instance.tear_down().await;
            Ok(())
        });
        let _ = removal.await;
    }

    async fn tear_down(&self) {
        // The actors stop first. A switch may be waiting for their operations, and it holds the resources meanwhile.
        let parts = self.parts();
        let is_first = timeout(TEAR_DOWN_MAX, parts.stop_actors()).await.unwrap_or(true);
        let remove_topic = async {
            if is_first {
                let _ = timeout(TEAR_DOWN_MAX, parts.remove_topic()).await;
            }
        };
        // Both run at once, so that a broker that is down does not keep the tables from being dropped.
        tokio::join!(remove_topic, self.remove_resources());
    }

    async fn remove_resources(&self) {
        if let Some(resources) = self.resources.lock().await.take() {
            let removal = async {
                // A reset may have built new parts while this call waited for the lock.
                self.parts().close().await;
                resources.engines.tear_down().await;
            };
            let _ = timeout(TEAR_DOWN_MAX, removal).await;
        }
    }

    /// Notes a use of the shop, which therefore does not stop by itself for a while.
    pub(crate) fn keep_running(&self) {
        self.last_used_ms.store(self.feed.now_ms(), Ordering::Relaxed);
    }

    /// The time since the shop's last watcher or request; `None` while it has a watcher.
    pub(crate) fn unwatched_for(&self) -> Option<Duration> {
        let unused_ms = self.feed.now_ms().saturating_sub(self.last_used_ms.load(Ordering::Relaxed));
        if self.feed.has_watchers() {
            return None;
        }
        Some(Duration::from_millis(unused_ms))
    }

    /// Publishes samples until the shop stops, and stops it when it is not used.
    pub(crate) async fn keep_sampling(self: Arc<Self>, mut before_sample: impl FnMut()) {
        while !self.stopped.is_cancelled() {
            let began = Instant::now();
            before_sample();
            self.send_sample();
            if self.feed.has_watchers() {
                self.keep_running();
            }
            if self.unwatched_for() >= Some(self.limits.unwatched) {
                let minutes = self.limits.unwatched.as_secs() / 60;
                let reason = format!("The shop had no watcher and no request for {minutes} minutes.");
                return self.stop_because(&reason).await;
            }
            self.sample_timer.until_due(began).await;
        }
    }

    fn send_sample(&self) {
        // The steps go first, so that a watcher never gets a trigger's result before the steps that led to it.
        let traces = self.parts().observer().tracer().take_unsent();
        self.feed.send_traces(&traces);
        self.parts().observer().flow().send();
        self.feed.sample(|| {
            let results = self.parts().results().take_unsent();
            self.status_with_details(results, self.owner.take_unsent_scene())
        });
        self.tempo.note_sample();
    }

    /// The content of a feed's snapshot.
    pub(crate) fn snapshot(&self) -> (Status, FrameDetails) {
        let results = self.parts().results().newest();
        self.status_with_details(results, self.owner.scene())
    }

    fn status_with_details(
        &self,
        results: Vec<ActionResult>,
        scene: Option<ScenePlay>,
    ) -> (Status, FrameDetails) {
        let audit = Some(self.parts().audit().summary());
        let race = self.parts().races().report();
        let broker = Some(self.parts().topic().broker_state());
        let status = self.report();
        let tickets_left = status.sale.as_ref().and_then(|sale| self.parts().tickets_left(sale));
        (status, FrameDetails { results, audit, tickets_left, broker, race, scene })
    }
}

fn engine_versions(resources: &Resources, parts: &Parts) -> EngineNames {
    let locks = match resources.engine_names.locks.as_str() {
        model::spec::RAFT => "Raft, three nodes in this process",
        model::spec::ZOOKEEPER => "ZooKeeper",
        _ => "lease table",
    };
    EngineNames {
        store: resources.engines.run_database.version(),
        broker: parts.topic().version(),
        locks: locks.to_owned(),
    }
}
