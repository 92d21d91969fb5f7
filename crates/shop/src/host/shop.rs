//! Provides the server's handle of one shop. It checks each request, and adds to the running shop what only a server
//! needs: an audience, scenes and comparisons.

use std::sync::{Arc, Weak};
use std::time::Duration;

use lab_runner::runs::Priority;
use model::shop::comparison::{Comparison, Plan, Request};
use model::shop::{
    Accepted, Action, ActionResult, AnomalyKind, AuditSummary, BrokerState, Check, Engines, Evidence,
    Excerpt, Held, MarkedRows, OrderPlaced, OrderRequest, OrderView, Patch, RowFilter, Rows, ScenePlay,
    SceneRequest, Settings, Status, Trace,
};

use crate::experiments::comparison::{Comparisons, Job};
use crate::experiments::scenes::Plays;
use crate::host::audience::Audience;
use crate::host::registry::Registry;
use crate::host::tenancy::Tenancy;
use crate::host::throttler::Throttler;
use crate::host::watcher::Watcher;
use crate::instance::parts::Parts;
use crate::instance::running::Instance;
use crate::state::error::ShopError;
use crate::state::feed::Wanted;
use crate::state::validation;

/// One standing shop; cheap to clone.
#[derive(Clone)]
pub struct Shop {
    instance: Arc<Instance>,
    /// Weak, because the registry holds the shop.
    registry: Weak<Registry>,
    audience: Arc<Audience>,
    comparisons: Arc<Comparisons>,
    plays: Arc<Plays>,
}

impl Shop {
    pub(super) async fn start(
        id: String,
        settings: Settings,
        rank: Priority,
        registry: &Arc<Registry>,
    ) -> Result<Self, ShopError> {
        let plays = Arc::<Plays>::default();
        let tenancy = Tenancy::new(id.clone(), registry, plays.clone());
        let instance = Instance::start(id, settings, registry.site(), Box::new(tenancy)).await?;
        let audience = Arc::new(Audience::new());
        let comparisons = Arc::<Comparisons>::default();
        let budget = registry.budget().clone();
        let mut throttler = Throttler::new(&instance, rank, budget, audience.clone(), comparisons.clone());
        tokio::spawn(instance.clone().keep_sampling(move || throttler.update()));
        Ok(Self { instance, registry: Arc::downgrade(registry), audience, comparisons, plays })
    }

    /// Returns the shop's id.
    pub fn id(&self) -> &str {
        self.instance.id()
    }

    /// Returns the shop's current status.
    pub fn report(&self) -> Status {
        self.instance.report()
    }

    /// Changes protections and traffic. Returns once the operations in flight at the switched stages have ended.
    ///
    /// # Errors
    /// When a value is out of range, the server's traffic limit is reached, or an engine is down.
    pub async fn change(&self, patch: Patch) -> Result<Status, ShopError> {
        validation::traffic(patch.traffic)?;
        self.plays.interrupt("a switch").await;
        self.instance.change(patch).await
    }

    /// Starts a trigger, and returns the number of its [result](Shop::action_result); a delivery returns that of its hold.
    /// The shop is not idle again before its effects have settled.
    ///
    /// # Errors
    /// When a value is out of range, the trigger has no meaning now, or the database is down.
    pub async fn trigger(&self, action: Action) -> Result<Accepted, ShopError> {
        self.plays.interrupt("a trigger").await;
        self.instance.trigger(action).await
    }

    /// Orders one unit. A repeated `key` gets the first response while the `requests` protection is on.
    ///
    /// # Errors
    /// When the request is invalid, the product is sold out, the queue is full, or the database is down.
    pub async fn order(&self, request: OrderRequest, key: Option<String>) -> Result<OrderPlaced, ShopError> {
        validation::order(&request, key.as_deref())?;
        self.plays.interrupt("an order").await;
        self.instance.order(request, key).await
    }

    /// At most `limit` rows of a table, newest first; `before` is the `next` of the page before.
    ///
    /// # Errors
    /// When there is no such table, or the database is down.
    pub async fn table(&self, name: &str, before: Option<u64>, limit: u64) -> Result<Rows, ShopError> {
        self.instance.table(name, before, limit).await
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
        self.instance.page(name, filter, before, limit).await
    }

    /// Runs the query that finds one kind of anomaly in the tables.
    ///
    /// # Errors
    /// When too many reads are in progress, or the database is down.
    pub async fn check(&self, kind: AnomalyKind) -> Result<Check, ShopError> {
        self.instance.check(kind).await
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
        self.instance.read_order(order, min_version).await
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
        let plan = Plan::of(request).map_err(ShopError::Invalid)?;
        let owner_stopped = self.instance.stopped().clone();
        let registry = self.registry.upgrade().ok_or(ShopError::Stopped)?;
        if owner_stopped.is_cancelled() {
            return Err(ShopError::Stopped);
        }
        let own_engines = self.instance.engines();
        let engines = Engines { store: store.unwrap_or(&own_engines.store).into(), ..own_engines.clone() };
        let site = registry.site().clone();
        site.lab.check_store(&engines.store)?;
        let admission = registry.admission().clone();
        let comparison =
            self.comparisons.start(Job { site, admission, engines, owner_stopped, rank, plan })?;
        self.instance.feed().wake();
        Ok(comparison)
    }

    /// Ends a comparison early, unless it has finished. Returns whether it is among this shop's newest.
    pub fn cancel_comparison(&self, id: u64) -> bool {
        let Some(comparison) = self.comparisons.get(id) else { return false };
        comparison.cancel();
        true
    }

    /// A comparison, while it is among this shop's newest.
    pub fn comparison(&self, id: u64) -> Option<Comparison> {
        self.comparisons.get(id).map(|comparison| comparison.report())
    }

    /// Opens one side of a scene in place of the current play. In the background, the shop is reset, gets the side's
    /// settings, and has its triggers pressed if the request says so.
    ///
    /// # Errors
    /// When there is no such scene or side, or the shop's engines cannot play it.
    pub fn open_scene(&self, request: &SceneRequest) -> Result<ScenePlay, ShopError> {
        self.plays.open(&self.instance, request)
    }

    /// The play of the scene that was opened last.
    pub fn scene(&self) -> Option<ScenePlay> {
        self.plays.current()
    }

    /// The time since the shop's last watcher or request; `None` while it has a watcher.
    pub fn unwatched_for(&self) -> Option<Duration> {
        self.instance.unwatched_for()
    }

    /// Whether all pages of the shop have been closed for a while, and no program uses it.
    pub(super) fn is_abandoned(&self) -> bool {
        let duration = self.instance.limits().abandoned_after();
        self.audience.has_left_for(duration)
            && !self.audience.has_lost_watcher()
            && self.unwatched_for() >= Some(duration)
    }

    /// Notes that a watcher's connection broke without being closed, as when a phone is locked. The page may still be
    /// open, so a full server does not replace the shop.
    pub fn note_lost_watcher(&self) {
        self.audience.note_lost_watcher();
    }

    /// Joins the feed.
    pub fn watch(&self) -> Watcher {
        self.watch_for(Wanted::default())
    }

    /// Joins the feed, and also gets the steps of the orders that the stage draws.
    pub fn watch_with_traces(&self) -> Watcher {
        self.watch_for(Wanted { traces: true, flow: false })
    }

    /// Joins the feed, and also gets the flow of all orders. `with_traces` adds the steps that the stage draws.
    pub fn watch_flow(&self, with_traces: bool) -> Watcher {
        self.watch_for(Wanted { traces: with_traces, flow: true })
    }

    fn watch_for(&self, wanted: Wanted) -> Watcher {
        Watcher::new(self.instance.clone(), self.audience.clone(), wanted)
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

    /// Stops the shop and drops its tables.
    pub async fn stop(&self) {
        self.instance.stop().await;
    }

    /// Counts a request, which keeps the shop and its traffic running.
    pub(super) fn note_request(&self) {
        self.audience.note_request();
        self.instance.keep_running();
    }

    pub(super) fn instance(&self) -> &Arc<Instance> {
        &self.instance
    }

    pub(super) fn audience(&self) -> &Audience {
        &self.audience
    }

    fn parts(&self) -> Arc<Parts> {
        self.instance.parts()
    }
}
