//! Provides the server's handle of all its shops, with which it starts, finds and stops them.

use std::sync::Arc;

use futures::future::join_all;
use lab_runner::runs::{LabRunner, Priority};
use model::shop::comparison::Plan;
use model::shop::{Engines, Settings, Traffic};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::experiments::comparison::{Job, RunningComparison};
use crate::host::preview;
use crate::host::registry::{Registry, Tenure};
use crate::host::shop::Shop;
use crate::instance::detached;
use crate::instance::resources::Site;
use crate::state::error::ShopError;
use crate::state::limits::{LEASE_MS, Limits};
use crate::state::validation;

/// All shops of a server; cheap to clone.
#[derive(Clone)]
pub struct Shops {
    registry: Arc<Registry>,
}

impl Shops {
    /// Creates an empty registry, whose shops will run on this lab's engines.
    pub fn new(lab: LabRunner) -> Self {
        Self::with_limits(lab, Limits::default())
    }

    /// Creates an empty registry with other limits.
    pub fn with_limits(lab: LabRunner, limits: Limits) -> Self {
        let site = Site { lab, limits, lease_ms: LEASE_MS };
        Self { registry: Arc::new(Registry::new(site)) }
    }

    /// Starts a shop. [`Priority::First`] may take the teacher's place. On a full server, the new shop replaces
    /// the one whose page has been closed for the longest.
    ///
    /// # Errors
    /// When a setting is invalid, a limit is reached, or an engine is missing or does not answer.
    pub async fn start(&self, settings: Settings, rank: Priority) -> Result<Shop, ShopError> {
        self.start_as(settings, rank, Tenure::Ordinary).await
    }

    /// Starts a preview, which stays one until it is kept.
    ///
    /// # Errors
    /// As [`Self::start`], when the settings ask for other traffic or engines than a preview has, and when the
    /// server has no place for another preview.
    pub async fn start_preview(&self, settings: Settings, rank: Priority) -> Result<Shop, ShopError> {
        let settings = preview::settings(settings)?;
        let shops = self.clone();
        detached(async move {
            let shop = shops.start_as(settings, rank, Tenure::Preview).await?;
            tokio::spawn(preview::stop_once_unwatched(shops, shop.clone()));
            Ok(shop)
        })
        .await
    }

    async fn start_as(&self, settings: Settings, rank: Priority, tenure: Tenure) -> Result<Shop, ShopError> {
        validation::settings(&settings)?;
        let id = Uuid::now_v7().to_string();
        let registry = self.registry.clone();
        let orders_per_s = Traffic::DEFAULT.with(settings.traffic).orders_per_s;
        let replaced = registry.reserve(&id, rank, tenure, orders_per_s)?;
        // The start runs in a task of its own, so that a caller who hangs up leaves no half-started shop.
        detached(async move {
            stop_replaced(replaced).await;
            let started = Shop::start(id.clone(), settings, rank, &registry).await;
            match &started {
                Ok(shop) => registry.occupy(shop),
                Err(_) => registry.release(&id),
            }
            started
        })
        .await
    }

    /// Whether the shop with this id runs as a preview.
    pub fn is_preview(&self, id: &str) -> bool {
        self.registry.is_preview(id)
    }

    /// Turns a preview into an ordinary shop.
    ///
    /// # Errors
    /// When the server has no place for one more, or the preview has stopped.
    pub async fn keep(&self, id: &str) -> Result<(), ShopError> {
        let replaced = self.registry.keep_preview(id)?;
        detached(async move {
            stop_replaced(replaced).await;
            Ok(())
        })
        .await
    }

    /// Starts a comparison of the locks that belongs to no shop, and that ends early when `stop` is cancelled.
    ///
    /// # Errors
    /// When another comparison runs on this server.
    pub fn compare(&self, engines: Engines, stop: CancellationToken) -> Result<RunningComparison, ShopError> {
        let job = Job {
            site: self.registry.site().clone(),
            admission: self.registry.admission().clone(),
            engines,
            owner_stopped: stop,
            rank: Priority::InTurn,
            plan: Plan::default(),
        };
        job.start(1)
    }

    /// The running shop with this id. The call counts as a request and keeps it running.
    pub fn get(&self, id: &str) -> Option<Shop> {
        self.registry.visit(id)
    }

    /// All running shops, oldest first.
    pub fn all(&self) -> Vec<Shop> {
        self.registry.shops()
    }

    /// Stops all shops and drops their tables.
    pub async fn close(&self) {
        let shops = self.all();
        join_all(shops.iter().map(|shop| shop.instance().stop_because("The server is stopping."))).await;
        drop(shops);
        // A comparison holds this lock until it has dropped the tables of its scratch shop.
        drop(self.registry.admission().engines().await);
    }
}

async fn stop_replaced(replaced: Option<Shop>) {
    if let Some(replaced) = replaced {
        replaced.instance().stop_because("The system was abandoned, and a new one needed its place.").await;
    }
}
