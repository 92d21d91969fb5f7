//! Keeps a race's locks from running out while the user thinks, and notices when the race must end.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::context::integer;
use model::shop::{Engines, Race, Stock};
use model::spec::LEASE_TABLE;
use model::spec::names::STOCK;
use tokio::time::Instant;

use super::buyers::Failure;
use crate::faults::held::UNATTENDED_MAX;
use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::inspector::Inspector;
use crate::state::limits::LEASE_MS;
use crate::state::schema::{query, row, text};
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// A race that had a page ends when it has had none for this long. A reload takes less.
const WITHOUT_PAGE_MAX: Duration = Duration::from_secs(10);
const DATABASE_DOWN: Failure = "The database restarted, or did not answer in time.";

/// Looks after one race between the user's steps.
pub(super) struct Upkeep {
    last_step: Instant,
    /// When the feed last had a watcher, if it has had one since the last step.
    last_watched: Option<Instant>,
    /// When PostgreSQL was started. A buyer who is held would notice a restart only with its next statement.
    database_start: Option<String>,
    engines: Engines,
    switches: Arc<Switches>,
    inspector: Arc<Inspector>,
    health: Arc<Health>,
    observer: Arc<Observer>,
    feed: Arc<Feed>,
}

impl Upkeep {
    pub(super) fn new(wiring: &Wiring) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { engines, switches, inspector, health, feed, .. } = shared;
        Self {
            last_step: Instant::now(),
            last_watched: None,
            database_start: None,
            engines,
            switches,
            inspector,
            health,
            observer,
            feed,
        }
    }

    /// Whether all other orders would queue behind a held buyer.
    pub(super) fn blocks_other_orders(&self, stock: Stock) -> bool {
        stock == Stock::RowLock && self.engines.store == "sqlite"
    }

    pub(super) fn note_step(&mut self) {
        self.last_step = Instant::now();
        self.last_watched = if self.feed.has_watchers() { Some(Instant::now()) } else { None };
    }

    /// The reason to end a race that the user has left.
    pub(super) fn abandonment(&mut self) -> Option<String> {
        if self.feed.has_watchers() {
            self.last_watched = Some(Instant::now());
        }
        if self.last_watched.is_some_and(|at| at.elapsed() >= WITHOUT_PAGE_MAX) {
            return Some("The race ended because its page was closed.".into());
        }
        if self.last_step.elapsed() >= UNATTENDED_MAX {
            let minutes = UNATTENDED_MAX.as_secs() / 60;
            return Some(format!("The race ended after {minutes} minutes without a step."));
        }
        None
    }

    /// Renews the lease and the lock waits, and checks that the race still runs on what it began with.
    pub(super) async fn renew(&mut self, race: &Race) -> Result<(), Failure> {
        let stock = self.switches.protections().stock;
        let replicas = self.switches.traffic().replicas;
        if race.stock != stock || race.replicas != replicas {
            return Err("A switch ended the race.");
        }
        self.health.check_database().map_err(|_| DATABASE_DOWN)?;
        self.inspector.restart_lock_timeouts();
        if self.engines.store == "postgres" {
            self.check_no_restart().await?;
        }
        // The clients of ZooKeeper and Raft send their own heartbeats.
        if race.stock.takes_lease() && self.engines.locks == LEASE_TABLE {
            self.renew_lease(&race.product).await?;
        }
        Ok(())
    }

    /// Fails if PostgreSQL has restarted since the race began.
    async fn check_no_restart(&mut self) -> Result<(), Failure> {
        let select = query("select pg_postmaster_start_time()::text as started", []);
        let rows = self.inspector.run(select).await.map_err(|_| DATABASE_DOWN)?;
        let started = rows.first().ok_or(DATABASE_DOWN)?.text("started");
        let first_seen = self.database_start.get_or_insert_with(|| started.to_owned());
        if first_seen.as_str() != started {
            return Err(DATABASE_DOWN);
        }
        Ok(())
    }

    /// Extends the lease on a product in the lease table, unless its holder has released it.
    async fn renew_lease(&self, product: &str) -> Result<(), Failure> {
        let until_us = self.observer.now_us() + LEASE_MS * 1_000;
        let values = [integer(until_us), text(&row(STOCK, product).to_string())];
        let renew = query("update leases set until_us = $1 where id = $2 and until_us > 0", values);
        self.inspector.run(renew).await.map_err(|_| DATABASE_DOWN)?;
        Ok(())
    }
}
