//! Provides the handle of one running shop: its status, settings, triggers, orders and end.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use lab_runner::runs::Priority;
use model::shop::comparison::{Comparison, Plan, Request};
use model::shop::load::Throttle;
use model::shop::scenes::SideSpec;
use model::shop::{
    Accepted, Action, ActionResult, AnomalyKind, AuditSummary, BrokerState, Check, DISK, EngineNames,
    Engines, Evidence, Excerpt, FrameDetails, Held, MarkedRows, OrderPlaced, OrderRequest, OrderView, Patch,
    PlayState, Protections, RowFilter, Rows, ScenePlay, SceneRequest, Settings, State, Status, Trace,
    Traffic,
};
use parking_lot::Mutex;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::experiments::comparison::{Comparisons, Job, RunningComparison};
use crate::experiments::scenes::{Plays, SCENE_LEASE_MS};
use crate::host::audience::Audience;
use crate::host::budget::{Budget, Claim};
use crate::host::registry::{Registry, detached};
use crate::host::watcher::Watcher;
use crate::instance::parts::{Parts, open_parts};
use crate::instance::resources::{Blueprint, Resources, TEAR_DOWN_MAX};
use crate::state::error::ShopError;
use crate::state::feed::{Feed, Wanted};
use crate::state::limits::Limits;
use crate::state::switches::Switches;
use crate::state::tempo::Tempo;
use crate::state::validation;

/// The time between two samples right after a trigger or a switch, so that its effect shows at once.
const EAGER_SAMPLE_EVERY: Duration = Duration::from_millis(50);
/// For how long samples are that frequent, in milliseconds.
const EAGER_MS: u64 = 500;
/// How long a caller waits for an order's response.
const RESPONSE_WAIT_MAX: Duration = Duration::from_secs(30);
/// An overloaded shop waits this long before it refuses an order. Clients that retry at once would otherwise take
/// the processor from the orders that it has accepted.
const BUSY_DELAY: Duration = Duration::from_secs(1);

/// One standing shop; cheap to clone.
#[derive(Clone)]
pub struct Shop(Arc<Inner>);

struct Inner {
    id: String,
    registry: Weak<Registry>,
    rank: Priority,
    limits: Limits,
    budget: Arc<Budget>,
    audience: Arc<Audience>,
    tempo: Arc<Tempo>,
    engine: Engines,
    versions: EngineNames,
    switches: Arc<Switches>,
    feed: Arc<Feed>,
    parts: Mutex<Arc<Parts>>,
    /// Locked by one switch, reset or stop at a time; `None` once the shop has stopped.
    resources: tokio::sync::Mutex<Option<Resources>>,
    comparisons: Comparisons,
    plays: Plays,
    last_used_ms: AtomicU64,
    eager_until_ms: AtomicU64,
    stopped: CancellationToken,
}

impl Shop {
    pub(crate) async fn start(
        id: String,
        settings: Settings,
        rank: Priority,
        registry: &Arc<Registry>,
    ) -> Result<Self, ShopError> {
        let blueprint = Blueprint {
            shop_id: id.clone(),
            engines: settings.engine.clone(),
            protections: Protections::ON.with(settings.protections),
            traffic: Traffic::DEFAULT.with(settings.traffic),
        };
        let resources = Resources::standing(&registry.site, blueprint).await?;
        let parts = match open_parts(&resources).await {
            Ok(parts) => parts,
            Err(error) => {
                resources.engines.tear_down().await;
                return Err(error);
            }
        };
        let locks = match resources.engine_names.locks.as_str() {
            model::spec::RAFT => "Raft, three nodes in this process",
            model::spec::ZOOKEEPER => "ZooKeeper",
            _ => "lease table",
        };
        let (store, broker) = (resources.engines.run_database.version(), parts.topic().version());
        let shop = Self(Arc::new(Inner {
            id,
            registry: Arc::downgrade(registry),
            rank,
            limits: registry.site.limits,
            budget: registry.budget.clone(),
            audience: Arc::new(Audience::new()),
            tempo: resources.tempo.clone(),
            engine: settings.engine,
            versions: EngineNames { store, broker, locks: locks.to_owned() },
            switches: resources.switches.clone(),
            feed: resources.feed.clone(),
            parts: Mutex::new(parts),
            resources: Some(resources).into(),
            comparisons: Comparisons::default(),
            plays: Plays::default(),
            last_used_ms: AtomicU64::new(0),
            eager_until_ms: AtomicU64::new(0),
            stopped: CancellationToken::new(),
        }));
        tokio::spawn(shop.clone().keep_sampling());
        Ok(shop)
    }

    /// Returns the shop's id.
    pub fn id(&self) -> &str {
        &self.0.id
    }

    /// Returns the shop's current status.
    pub fn report(&self) -> Status {
        let (inner, parts) = (&self.0, self.parts());
        let mut status = Status::new(inner.id.clone());
        status.versions = inner.versions.clone();
        status.overloaded = inner.budget.is_overloaded();
        parts.report(&mut status);
        status.state = match () {
            () if inner.stopped.is_cancelled() => State::Stopped,
            () if status.down.cut.is_empty() && status.down.unreachable.is_empty() => State::Running,
            () => State::Degraded,
        };
        status
    }

    /// Changes protections and traffic. Returns once the operations in flight at the switched stages have ended.
    ///
    /// # Errors
    /// When a value is out of range, the server's traffic limit is reached, or an engine is down.
    pub async fn change(&self, patch: Patch) -> Result<Status, ShopError> {
        validation::traffic(patch.traffic)?;
        self.0.plays.interrupt("a switch").await;
        let shop = self.clone();
        detached(async move { shop.apply(patch).await.map(|()| shop.changed()) }).await
    }

    async fn apply(&self, patch: Patch) -> Result<(), ShopError> {
        let resources = self.0.resources.lock().await;
        let registry = resources.as_ref().and(self.0.registry.upgrade()).ok_or(ShopError::Stopped)?;
        let (switches, parts) = (&self.0.switches, self.parts());
        let (old, before) = (switches.traffic(), switches.protections());
        let (traffic, protections) = (old.with(patch.traffic), before.with(patch.protections));
        // Both the old and the new rate stay within the server's limit until the switch has succeeded.
        registry.set_traffic(self.id(), traffic.orders_per_s.max(old.orders_per_s))?;
        let switched = parts.switch(protections, traffic).await;
        registry.set_traffic(self.id(), switches.traffic().orders_per_s)?;
        switched
    }

    /// Starts a trigger, and returns the number of its [result](Shop::action_result); a delivery returns that of its hold.
    /// The shop is not idle again before its effects have settled.
    ///
    /// # Errors
    /// When a value is out of range, the trigger has no meaning now, or the database is down.
    pub async fn trigger(&self, action: Action) -> Result<Accepted, ShopError> {
        self.0.plays.interrupt("a trigger").await;
        let number = if action == (Action::Reset {}) {
            let shop = self.clone();
            detached(async move { shop.reset(None).await }).await?
        } else {
            // The first steps are sent while the trigger's first order is still being placed.
            self.changed();
            self.running_parts().await?.trigger(action).await?
        };
        Ok(Accepted { action: number, status: self.changed() })
    }

    /// Orders one unit. A repeated `key` gets the first response while the `requests` protection is on.
    ///
    /// # Errors
    /// When the request is invalid, the product is sold out, the queue is full, or the database is down.
    pub async fn order(&self, request: OrderRequest, key: Option<String>) -> Result<OrderPlaced, ShopError> {
        validation::order(&request, key.as_deref())?;
        self.0.plays.interrupt("an order").await;
        self.0.tempo.hurry();
        let parts = self.running_parts().await?;
        let placing = parts.intake().submit(request, key);
        if matches!(placing, Err(ShopError::Busy(_))) {
            tokio::time::sleep(BUSY_DELAY).await;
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

    /// At most `limit` rows of a table, newest first; `before` is the `next` of the page before.
    ///
    /// # Errors
    /// When there is no such table, or the database is down.
    pub async fn table(&self, name: &str, before: Option<u64>, limit: u64) -> Result<Rows, ShopError> {
        Ok(self.page(name, &RowFilter::default(), before, limit).await?.page)
    }

    /// A page of the rows that match a filter, with the wrong ones marked.
    ///
    /// # Errors
    /// As [`Shop::table`].
    pub async fn page(
        &self,
        name: &str,
        filter: &RowFilter,
        before: Option<u64>,
        limit: u64,
    ) -> Result<MarkedRows, ShopError> {
        self.running_parts().await?.audit().pages().page(name, filter, before, limit).await
    }

    /// Runs the query that finds one kind of anomaly in the tables.
    ///
    /// # Errors
    /// When too many reads are in progress, or the database is down.
    pub async fn check(&self, kind: AnomalyKind) -> Result<Check, ShopError> {
        self.running_parts().await?.read(move |reader| async move { reader.check(kind).await }).await
    }

    /// An order's row of the view, if it has one. With `min_version`, the read waits for that version.
    ///
    /// # Errors
    /// As [`Shop::check`], and when the version does not arrive in time.
    pub async fn read_order(
        &self,
        order: u64,
        min_version: Option<u64>,
    ) -> Result<Option<OrderView>, ShopError> {
        self.running_parts()
            .await?
            .read(move |reader| async move { reader.read(order, min_version).await })
            .await
    }

    /// The result of a trigger, while it is among the newest since the last reset.
    pub fn action_result(&self, action: u64) -> Option<ActionResult> {
        self.parts().results().get(action)
    }

    /// The audit's findings, and its totals split at the last fix.
    pub fn audit_summary(&self) -> AuditSummary {
        self.parts().audit().summary()
    }

    /// The evidence of the anomaly whose notice has this id, while it is kept.
    pub fn anomaly(&self, id: u64) -> Option<Evidence> {
        self.parts().audit().evidence(id)
    }

    /// The entries in which one of the newest triggers' orders met the fault behind a kind of anomaly.
    pub fn excerpt(&self, action: u64, kind: AnomalyKind) -> Option<Excerpt> {
        self.parts().results().excerpt(action, kind)
    }

    /// Starts a comparison in scratch shops, on the database `store` or else on this shop's. This shop's traffic pauses
    /// meanwhile. [`Priority::First`] ends a running comparison of lower rank.
    ///
    /// # Errors
    /// When the request is invalid, the server lacks the database, or another comparison runs on this server.
    pub fn compare(
        &self,
        request: Request,
        store: Option<&str>,
        rank: Priority,
    ) -> Result<Comparison, ShopError> {
        let (plan, owner_stopped) = (Plan::of(request).map_err(ShopError::Invalid)?, self.0.stopped.clone());
        let registry = self.0.registry.upgrade().filter(|_| !owner_stopped.is_cancelled());
        let registry = registry.ok_or(ShopError::Stopped)?;
        let engines =
            Engines { store: store.unwrap_or(&self.0.engine.store).into(), ..self.0.engine.clone() };
        registry.site.lab.check_store(&engines.store)?;
        self.0
            .comparisons
            .start(Job {
                site: registry.site.clone(),
                admission: registry.comparing.clone(),
                engines,
                owner_stopped,
                rank,
                plan,
            })
            .inspect(|_| self.0.feed.wake())
    }

    /// Ends a comparison early, unless it has finished. Returns whether it is among this shop's newest.
    pub fn cancel_comparison(&self, id: u64) -> bool {
        self.0.comparisons.get(id).inspect(RunningComparison::cancel).is_some()
    }

    /// A comparison, while it is among this shop's newest.
    pub fn comparison(&self, id: u64) -> Option<Comparison> {
        self.0.comparisons.get(id).map(|it| it.report())
    }

    /// Opens one side of a scene in place of the current play. In the background, the shop is reset, gets the side's
    /// settings, and has its triggers pressed if the request says so.
    ///
    /// # Errors
    /// When there is no such scene or side, or the shop's engines cannot play it.
    pub fn open_scene(&self, request: &SceneRequest) -> Result<ScenePlay, ShopError> {
        let (scene, index) = validation::scene(request)?;
        let side = &scene.sides[index];
        if let Some(need) = side
            .presses
            .iter()
            .find_map(|press| press.needs(side.protections, &traffic_of(side), &self.0.engine))
        {
            return Err(ShopError::NotNow(need.reason.into()));
        }
        let state = if request.play { PlayState::Playing } else { PlayState::Ready };
        let play = self.0.plays.start(self.clone(), scene, index, state);
        self.0.feed.wake();
        Ok(play)
    }

    /// The play of the scene that was opened last.
    pub fn scene(&self) -> Option<ScenePlay> {
        self.0.plays.current()
    }

    /// The time since the shop's last watcher or request; `None` while it has a watcher.
    pub fn unwatched_for(&self) -> Option<Duration> {
        let unused_ms = self.0.feed.now_ms().saturating_sub(self.0.last_used_ms.load(Ordering::Relaxed));
        (!self.0.feed.has_watchers()).then(|| Duration::from_millis(unused_ms))
    }

    /// Whether all pages of the shop have been closed for a while, and no program uses it.
    pub(crate) fn is_abandoned(&self) -> bool {
        let duration = self.0.limits.abandoned_after();
        let audience = &self.0.audience;
        audience.has_left_for(duration)
            && !audience.has_lost_watcher()
            && self.unwatched_for() >= Some(duration)
    }

    /// Notes that a watcher's connection broke without being closed, as when a phone is locked. The page may still be
    /// open, so a full server does not replace the shop.
    pub fn note_lost_watcher(&self) {
        self.0.audience.note_lost_watcher();
    }

    /// Joins the feed.
    pub fn watch(&self) -> Watcher {
        Watcher::new(self.clone(), Wanted::default())
    }

    /// Joins the feed, and also gets the steps of the orders that the stage draws.
    pub fn watch_with_traces(&self) -> Watcher {
        Watcher::new(self.clone(), Wanted { traces: true, flow: false })
    }

    /// Joins the feed, and also gets the flow of all orders. `with_traces` adds the steps that the stage draws.
    pub fn watch_flow(&self, with_traces: bool) -> Watcher {
        Watcher::new(self.clone(), Wanted { traces: with_traces, flow: true })
    }

    /// The steps of an order, if it belongs to one of the newest triggers, or the feed has lately had it.
    pub fn trace(&self, order: u64) -> Option<Trace> {
        let parts = self.parts();
        let traced = parts.observer().tracer().trace(order);
        traced.or_else(|| parts.observer().flow().trace(order))
    }

    /// The events and the buyers that wait for the user.
    pub fn held(&self) -> Held {
        Held {
            events: self.parts().held_orders().held().list(),
            buyers: self.parts().races().report().map(|race| race.buyers).unwrap_or_default(),
        }
    }

    /// The broker's partitions or queues, with their owners.
    pub fn broker(&self) -> BrokerState {
        self.parts().topic().broker_state()
    }

    pub(crate) fn resend_ongoing_traces(&self) {
        let parts = self.parts();
        parts.observer().tracer().resend(|action| parts.results().is_ongoing(action));
    }

    /// Stops the shop and drops its tables.
    pub async fn stop(&self) {
        self.stop_because("The shop was deleted.").await;
    }

    pub(crate) async fn stop_because(&self, reason: &str) {
        if let Some(registry) = self.0.registry.upgrade() {
            registry.places().remove(self.id());
        }
        self.0.stopped.cancel();
        self.0.feed.end(reason);
        let shop = self.clone();
        let removed = detached(async move {
            // First, so that a switch that waits for operations in flight lets go of the resources.
            let parts = shop.parts();
            let is_first = timeout(TEAR_DOWN_MAX, parts.stop_actors()).await.unwrap_or(true);
            let topic = async {
                if is_first {
                    let _ = timeout(TEAR_DOWN_MAX, parts.remove_topic()).await;
                }
            };
            // Side by side, so that a broker that is down does not keep the tables from being dropped.
            tokio::join!(topic, shop.remove_resources());
            Ok(())
        });
        let _ = removed.await;
    }

    async fn remove_resources(&self) {
        if let Some(resources) = self.0.resources.lock().await.take() {
            // A reset may have built other parts meanwhile.
            let removal = async {
                self.parts().close().await;
                resources.engines.tear_down().await;
            };
            let _ = timeout(TEAR_DOWN_MAX, removal).await;
        }
    }

    /// The content of a feed's snapshot.
    pub(crate) fn snapshot(&self) -> (Status, FrameDetails) {
        self.with_details(self.parts().results().newest(), self.scene())
    }

    fn with_details(&self, results: Vec<ActionResult>, scene: Option<ScenePlay>) -> (Status, FrameDetails) {
        let (audit, race, broker) = (self.audit_summary(), self.parts().races().report(), self.broker());
        let status = self.report();
        let tickets_left = status.sale.as_ref().and_then(|sale| self.parts().tickets_left(sale));
        let details =
            FrameDetails { results, audit: Some(audit), tickets_left, broker: Some(broker), race, scene };
        (status, details)
    }

    pub(crate) fn feed(&self) -> &Feed {
        &self.0.feed
    }

    pub(crate) fn audience(&self) -> &Arc<Audience> {
        &self.0.audience
    }

    /// Counts a request, which keeps the shop and its traffic running.
    pub(crate) fn touch(&self) {
        self.0.audience.note_request();
        self.keep_running();
    }

    fn keep_running(&self) {
        self.0.last_used_ms.store(self.0.feed.now_ms(), Ordering::Relaxed);
    }

    pub(crate) fn plays(&self) -> &Plays {
        &self.0.plays
    }

    pub(crate) fn parts(&self) -> Arc<Parts> {
        self.0.parts.lock().clone()
    }

    /// The parts, after any reset in progress.
    async fn running_parts(&self) -> Result<Arc<Parts>, ShopError> {
        if self.parts().is_closed() {
            drop(self.0.resources.lock().await);
        }
        if self.0.stopped.is_cancelled() { Err(ShopError::Stopped) } else { Ok(self.parts()) }
    }

    /// Returns parts with the first rows and a side's settings. An untouched shop needs no reset.
    pub(crate) async fn prepare(&self, side: &SideSpec) -> Result<Arc<Parts>, ShopError> {
        let (resources, parts) = (self.0.resources.lock().await, self.parts());
        let lease_ms = self.lease_ms(Some(side))?;
        if parts.is_untouched() && resources.as_ref().is_some_and(|it| it.lease_ms == lease_ms) {
            return parts.switch(side.protections, traffic_of(side)).await.map(|()| parts);
        }
        drop(resources);
        self.reset(Some(side)).await.map(|_| self.parts())
    }

    /// The lease after the next reset. Only the lease table can shorten it; a lock service keeps the one from its start.
    fn lease_ms(&self, side: Option<&SideSpec>) -> Result<u64, ShopError> {
        let expires = side.is_some_and(|side| side.presses.iter().any(|it| it.description().expires_lease()));
        let is_short = expires && self.0.engine.locks == model::spec::LEASE_TABLE;
        Ok(if is_short { SCENE_LEASE_MS } else { self.registry()?.site.lease_ms })
    }

    fn registry(&self) -> Result<Arc<Registry>, ShopError> {
        self.0.registry.upgrade().ok_or(ShopError::Stopped)
    }

    /// Replaces the parts. The new ones have the settings of `side`, or else those of the old ones.
    async fn reset(&self, side: Option<&SideSpec>) -> Result<u64, ShopError> {
        let mut guard = self.0.resources.lock().await;
        let (resources, old) = (guard.as_mut().ok_or(ShopError::Stopped)?, self.parts());
        // The old parts run on if an engine is down.
        old.reach_database().await?;
        resources.check_broker().await?;
        resources.lease_ms = self.lease_ms(side)?;
        old.close().await;
        if let Some(side) = side {
            let traffic = traffic_of(side);
            self.registry()?.set_traffic(self.id(), traffic.orders_per_s)?;
            self.0.switches.replace(side.protections, traffic);
        }
        match open_parts(resources).await {
            Ok(parts) => {
                *self.0.parts.lock() = parts.clone();
                Ok(parts.announce_reset(|| self.snapshot()))
            }
            Err(error) => {
                drop(guard);
                self.stop_because(&format!("The reset failed. {error}")).await;
                Err(error)
            }
        }
    }

    /// Has the next samples sent sooner, and returns the status.
    fn changed(&self) -> Status {
        self.0.tempo.hurry();
        self.0.eager_until_ms.store(self.0.feed.now_ms() + EAGER_MS, Ordering::Relaxed);
        self.0.feed.wake();
        self.report()
    }

    /// Pauses the traffic while it has no audience or a comparison runs, and keeps automatic traffic within its share of the budget.
    fn throttle_traffic(&self, claim: &mut Option<Claim>) {
        let Inner { budget, audience, switches, limits, rank, .. } = &*self.0;
        budget.update();
        let is_unwatched = audience.has_left_for(limits.pause_after());
        let comparison = self.0.comparisons.running();
        if let Some(comparison) = comparison.as_ref().filter(|_| is_unwatched) {
            comparison.cancel();
        }
        let throttle = if comparison.is_some() {
            Some(Throttle::Comparing)
        } else if switches.traffic().automatic && !is_unwatched {
            claim.get_or_insert_with(|| budget.claim(*rank)).throttle()
        } else {
            *claim = None;
            is_unwatched.then_some(Throttle::Unwatched)
        };
        switches.set_throttle(throttle);
    }

    /// Publishes samples until the shop stops, and stops it when it is not used.
    async fn keep_sampling(self) {
        let (inner, unwatched_max, mut claim) = (&self.0, self.0.limits.unwatched, None);
        while !inner.stopped.is_cancelled() {
            let began = tokio::time::Instant::now();
            self.throttle_traffic(&mut claim);
            // Before the sample, so that a result does not overtake its steps.
            let traces = self.parts().observer().tracer().take_unsent();
            inner.feed.send_traces(&traces);
            self.parts().observer().flow().send();
            inner.feed.sample(|| {
                self.with_details(self.parts().results().take_unsent(), inner.plays.take_unsent())
            });
            inner.tempo.note_sample();
            if inner.feed.has_watchers() {
                self.keep_running();
            }
            if self.unwatched_for() >= Some(unwatched_max) {
                let minutes = unwatched_max.as_secs() / 60;
                return self
                    .stop_because(&format!("The shop had no watcher and no request for {minutes} minutes."))
                    .await;
            }
            tokio::time::sleep_until(began + EAGER_SAMPLE_EVERY).await;
            if inner.feed.now_ms() >= inner.eager_until_ms.load(Ordering::Relaxed) {
                let next = began + inner.tempo.sample_every();
                let _ = tokio::time::timeout_at(next, inner.feed.changed.notified()).await;
            }
        }
    }
}

fn traffic_of(side: &SideSpec) -> Traffic {
    Traffic::DEFAULT.with(side.settings().traffic)
}
