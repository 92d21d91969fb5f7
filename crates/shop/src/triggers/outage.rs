//! Cuts the link to the broker or the database, and restores it.

use std::sync::Arc;

use model::shop::Link;

use super::Strike;
use super::press::Press;
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::inspector::Inspector;
use crate::state::progress::TargetedFault;
use crate::state::shared::Shared;

pub(super) fn cut(link: Link, links: Links) -> Strike {
    let work = move |press| async move { links.cut(link, &press).await };
    Strike::new(format!("Link to the {} cut", link.name()), work).needing_no_link()
}

pub(super) fn restore(link: Link, links: Links) -> Strike {
    Strike::new(format!("Link to the {} restored", link.name()), move |press| async move {
        links.restore(link, Some(press.number));
        Ok(())
    })
    .needing_no_link()
}

/// A shop's links to its broker and its database.
pub(super) struct Links {
    network: Arc<ShopNetwork>,
    inspector: Arc<Inspector>,
    health: Arc<Health>,
    results: Arc<Results>,
}

impl Links {
    pub(super) fn new(wiring: &Wiring) -> Self {
        let Wiring { shared, network, results, .. } = wiring.clone();
        let Shared { inspector, health, .. } = shared;
        Self { network, inspector, health, results }
    }

    async fn cut(&self, link: Link, press: &Press) -> Result<(), ShopError> {
        self.health.set_cut(link, true);
        if link == Link::Broker {
            self.network.set_cut(true);
            // One order meets the outage, however short it is.
            if self.health.check_database().is_ok() {
                press.aim(None).await?;
            }
        } else {
            self.results.add_in_flight(press.number);
            self.inspector.cut_link().await;
            // The refusal of this order is the effect that the trigger shows.
            let _ = press.aim(Some(TargetedFault::Outage)).await;
        }
        Ok(())
    }

    /// Ends an outage; `number` is the trigger that does so.
    pub(super) fn restore(&self, link: Link, number: Option<u64>) {
        match link {
            Link::Broker => self.network.set_cut(false),
            Link::Database => self.inspector.restore_link(),
        }
        self.health.set_cut(link, false);
        self.results.end_outage(link, number);
    }
}
