//! Keeps the shops of a server, and decides whether it has room for another.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::join_all;
use lab_runner::StartError;
use lab_runner::runs::{LabRunner, Priority};
use model::shop::comparison::Plan;
use model::shop::{Engines, Setting, Settings, Traffic};
use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::experiments::comparison;
use crate::experiments::comparison::RunningComparison;
use crate::host::budget;
use crate::host::preview::PREVIEWS_MAX;
use crate::host::shop::Shop;
use crate::instance::resources::Site;
use crate::state::error::ShopError;
use crate::state::limits::{LEASE_MS, Limits};
use crate::state::validation;

/// All shops of a server; cheap to clone.
#[derive(Clone)]
pub struct Shops(pub(super) Arc<Registry>);

pub(crate) struct Registry {
    pub site: Site,
    places: Mutex<BTreeMap<String, Slot>>,
    pub comparing: Arc<comparison::Admission>,
    pub budget: Arc<budget::Budget>,
}

/// One shop's share of the server.
pub(crate) struct Slot {
    pub rank: Priority,
    orders_per_s: u64,
    pub is_preview: bool,
    /// `None` while it starts.
    shop: Option<Shop>,
}

impl Shops {
    /// Creates an empty registry, whose shops will run on this lab's engines.
    pub fn new(lab: LabRunner) -> Self {
        Self::with_limits(lab, Limits::default())
    }

    /// Creates an empty registry with other limits.
    pub fn with_limits(lab: LabRunner, limits: Limits) -> Self {
        Self::with_lease(lab, limits, LEASE_MS)
    }

    pub(crate) fn with_lease(lab: LabRunner, limits: Limits, lease_ms: u64) -> Self {
        Self(Arc::new(Registry {
            site: Site { lab, limits, lease_ms },
            places: Mutex::default(),
            comparing: Arc::default(),
            budget: Arc::default(),
        }))
    }

    /// Starts a shop. [`Priority::First`] may take the teacher's place. On a full server, the new shop replaces
    /// the one whose page has been closed for the longest.
    ///
    /// # Errors
    /// When a setting is invalid, a limit is reached, or an engine is missing or does not answer.
    pub async fn start(&self, settings: Settings, rank: Priority) -> Result<Shop, ShopError> {
        self.start_as(settings, rank, false).await
    }

    pub(crate) async fn start_as(
        &self,
        settings: Settings,
        rank: Priority,
        is_preview: bool,
    ) -> Result<Shop, ShopError> {
        validation::settings(&settings)?;
        let (id, registry) = (Uuid::now_v7().to_string(), self.0.clone());
        let orders_per_s = Traffic::DEFAULT.with(settings.traffic).orders_per_s;
        let replaced = registry.reserve(&id, Slot { rank, orders_per_s, is_preview, shop: None })?;
        // In a task, so that a caller who hangs up leaves no half-started shop.
        detached(async move {
            stop_replaced(replaced).await;
            let started = Shop::start(id.clone(), settings, rank, &registry).await;
            match (&started, registry.places().entry(id)) {
                (Ok(shop), place) => drop(place.and_modify(|place| place.shop = Some(shop.clone()))),
                (Err(_), std::collections::btree_map::Entry::Occupied(place)) => drop(place.remove()),
                (Err(_), _) => {}
            }
            started
        })
        .await
    }

    /// Starts a comparison of the locks that belongs to no shop, and that ends early when `stop` is cancelled.
    ///
    /// # Errors
    /// When another comparison runs on this server.
    pub fn compare(&self, engines: Engines, stop: CancellationToken) -> Result<RunningComparison, ShopError> {
        let rank = Priority::InTurn;
        comparison::Job {
            site: self.0.site.clone(),
            admission: self.0.comparing.clone(),
            engines,
            owner_stopped: stop,
            rank,
            plan: Plan::default(),
        }
        .start(1)
    }

    /// The running shop with this id. The call counts as a request and keeps it running.
    pub fn get(&self, id: &str) -> Option<Shop> {
        self.0.places().get(id)?.shop.clone().inspect(Shop::touch)
    }

    /// All running shops, oldest first.
    pub fn all(&self) -> Vec<Shop> {
        self.0.places().values().filter_map(|place| place.shop.clone()).collect()
    }

    /// Stops all shops and drops their tables.
    pub async fn close(&self) {
        join_all(self.all().iter().map(|shop| shop.stop_because("The server is stopping."))).await;
        drop(self.0.comparing.engines().await);
    }
}

impl Registry {
    pub(crate) fn places(&self) -> MutexGuard<'_, BTreeMap<String, Slot>> {
        self.places.lock()
    }

    /// Reserves a place. Returns the abandoned shop that has lost it, which the caller must stop.
    fn reserve(&self, id: &str, slot: Slot) -> Result<Option<Shop>, ShopError> {
        let mut places = self.places();
        let previews = places.values().filter(|place| place.is_preview).count();
        if slot.is_preview && previews >= PREVIEWS_MAX {
            return Err(ShopError::Limit(format!("This server runs at most {PREVIEWS_MAX} previews.")));
        }
        let replaced = if slot.is_preview { None } else { self.make_room(&places, slot.rank)? };
        let freed = replaced.as_ref().map_or(id, Shop::id);
        check_traffic(&places, freed, slot.orders_per_s)?;
        places.remove(freed);
        places.insert(id.to_owned(), slot);
        Ok(replaced)
    }

    /// The shop that must go before the server can take one more; none while there is a free place.
    pub(crate) fn make_room(
        &self,
        places: &BTreeMap<String, Slot>,
        rank: Priority,
    ) -> Result<Option<Shop>, ShopError> {
        let mut taken = places.values().filter(|place| !place.is_preview);
        let count = taken.clone().count();
        let is_reserved = rank != Priority::First && taken.all(|place| place.rank != Priority::First);
        (count + usize::from(is_reserved) >= self.site.limits.shops)
            .then(|| self.longest_abandoned(places))
            .transpose()
    }

    /// The shop that a full server gives up for a new one. That is never the teacher's.
    fn longest_abandoned(&self, places: &BTreeMap<String, Slot>) -> Result<Shop, ShopError> {
        let others = places.values().filter(|place| place.rank != Priority::First && !place.is_preview);
        let abandoned = others.filter_map(|place| place.shop.clone()).filter(Shop::is_abandoned);
        abandoned.max_by_key(Shop::unwatched_for).ok_or_else(|| {
            ShopError::Limit(format!(
                "This server runs at most {} systems, and one place is reserved for the teacher. All are in use. \
                 Close another dashboard and try again in a minute, or delete a system.",
                self.site.limits.shops
            ))
        })
    }

    /// Changes a shop's share of the background traffic.
    pub(crate) fn set_traffic(&self, id: &str, orders_per_s: u64) -> Result<(), ShopError> {
        let mut places = self.places();
        check_traffic(&places, id, orders_per_s)?;
        places.get_mut(id).map(|place| place.orders_per_s = orders_per_s).ok_or(ShopError::Stopped)
    }
}

pub(crate) async fn stop_replaced(replaced: Option<Shop>) {
    if let Some(replaced) = replaced {
        replaced.stop_because("The system was abandoned, and a new one needed its place.").await;
    }
}

fn check_traffic(places: &BTreeMap<String, Slot>, id: &str, wanted: u64) -> Result<(), ShopError> {
    let others: u64 = places.iter().filter(|(other, _)| *other != id).map(|(_, it)| it.orders_per_s).sum();
    let most = Setting::OrdersPerS.max();
    if others + wanted <= most {
        return Ok(());
    }
    Err(ShopError::Limit(format!(
        "All systems together may place {most} background orders a second. The others place {others}, so this one \
         can have at most {}.",
        most.saturating_sub(others)
    )))
}

/// Runs work to its end even if the caller stops waiting for it.
pub(crate) async fn detached<T: Send + 'static>(
    work: impl Future<Output = Result<T, ShopError>> + Send + 'static,
) -> Result<T, ShopError> {
    tokio::spawn(work).await.map_err(|error| StartError::Broken(error.to_string()))?
}
