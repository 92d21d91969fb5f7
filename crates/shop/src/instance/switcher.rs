//! Carries a change of the settings to the parts that it concerns, and announces the change in the feed.

use std::sync::Arc;

use model::shop::{NoticeKind, Ordering, Protection, Protections, RANDOM_FAULTS, Stock, Traffic};

use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::results::Results;
use crate::services::consumer::Consumers;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::health::{Health, LOCKS};
use crate::state::race::Races;
use crate::state::shared::Shared;
use crate::state::switches::{Switches, announcement};
use crate::triggers::random_faults::RandomFaults;

/// The settings on one side of a switch.
#[derive(Clone, Copy)]
struct Position {
    protections: Protections,
    traffic: Traffic,
}

impl Position {
    fn is_protected(self, protection: Protection) -> bool {
        self.traffic.is_protected(self.protections, protection)
    }
}

/// Changes the settings of a running shop.
pub(super) struct Switcher {
    switches: Arc<Switches>,
    feed: Arc<Feed>,
    health: Arc<Health>,
    races: Arc<Races>,
    results: Arc<Results>,
    network: Arc<ShopNetwork>,
    consumers: Arc<Consumers>,
    audit: Arc<Audit>,
    random_faults: Arc<RandomFaults>,
}

impl Switcher {
    pub(super) fn new(
        wiring: &Wiring,
        consumers: Arc<Consumers>,
        audit: Arc<Audit>,
        random_faults: Arc<RandomFaults>,
    ) -> Self {
        let Wiring { shared, results, network, .. } = wiring.clone();
        let Shared { switches, feed, health, races, .. } = shared;
        Self { switches, feed, health, races, results, network, consumers, audit, random_faults }
    }

    /// Changes the settings once the operations in flight have ended, and announces the change.
    pub(super) async fn switch(&self, protections: Protections, traffic: Traffic) -> Result<(), ShopError> {
        let old = Position { traffic: self.switches.traffic(), protections: self.switches.protections() };
        let new = Position { protections, traffic };
        if new.protections != old.protections || new.traffic.replicas != old.traffic.replicas {
            self.races.interrupt("A switch ended the race.").await;
        }
        let switched = self.switches.switch(protections, traffic, &*self.network.topic).await?;

        self.adjust_consumers(old, new);
        self.announce_traffic(old.traffic, new.traffic);
        self.update_results(old, new, &switched);
        self.split_audit_at_fixes(old, new).await;
        if new.traffic.random_faults != old.traffic.random_faults {
            let position = if new.traffic.random_faults { "on" } else { "off" };
            self.feed.notice(NoticeKind::Switch, RANDOM_FAULTS, format!("Random faults {position}"));
        }
        if switched.contains(&Protection::Publishing) && !protections.is_on(Protection::Publishing) {
            // Without the outbox, nothing goes wrong until a link is cut. The user should not have to wait for that.
            self.random_faults.cut_soon();
        }
        for protection in switched {
            if protection == Protection::Stock {
                // The new protection may never call the lock service, so an old failure would never be cleared.
                self.health.forget(LOCKS);
            }
            self.feed.notice(NoticeKind::Switch, protection.name(), announcement(protections, protection));
        }
        self.random_faults.update();
        Ok(())
    }

    fn adjust_consumers(&self, old: Position, new: Position) {
        if old.protections.ordering == Ordering::Buffer && new.protections.ordering != Ordering::Buffer {
            self.consumers.flush_buffer();
        }
        if new.traffic.consumers != old.traffic.consumers {
            self.network.set_consumers(new.traffic.consumers);
        }
    }

    fn announce_traffic(&self, old: Traffic, new: Traffic) {
        for setting in new.differences(old) {
            let text = format!("{}: {}", setting.label(), setting.describe(new.get(setting)));
            self.feed.notice(NoticeKind::Switch, setting.name(), text);
        }
    }

    /// Tells the triggers' results which protections have changed under them.
    fn update_results(&self, old: Position, new: Position, switched: &[Protection]) {
        if let Some(keeps_s) = new.traffic.inbox_keeps_s {
            self.results.note_retention(keeps_s);
        }
        let mut affected = switched.to_vec();
        // A mutex protects only one replica, so the number of replicas decides whether the stock is protected.
        if new.traffic.replicas != old.traffic.replicas && new.protections.stock == Stock::Mutex {
            affected.push(Protection::Stock);
        }
        if !affected.is_empty() {
            self.results.switch(new.protections, new.traffic.replicas, &affected);
        }
    }

    /// Has the audit count the wrong rows before and after a fix apart.
    async fn split_audit_at_fixes(&self, old: Position, new: Position) {
        let is_fix =
            |protection: &Protection| new.is_protected(*protection) && !old.is_protected(*protection);
        let fixes: Vec<Protection> = Protection::ALL.iter().copied().filter(is_fix).collect();
        if !fixes.is_empty() {
            self.audit.split_at_fix(fixes).await;
        }
    }
}
