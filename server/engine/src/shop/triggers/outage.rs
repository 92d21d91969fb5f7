//! Cuts the link to the broker or the database, and restores it.

use std::sync::Arc;

use lab::shop::Link;

use super::{Strike, Trigger, aim};
use crate::shop::SystemError;
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;

pub struct Cut {
    pub link: Link,
}

impl Trigger for Cut {
    fn announcement(&self) -> String {
        format!("Link to the {} cut", self.link.name())
    }

    fn check(&self, _: &Shop) -> Result<(), SystemError> {
        Ok(())
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            shop.health.set_cut(self.link, true);
            if self.link == Link::Broker {
                shop.network.set_cut(true);
                // One order meets the outage, however short it is.
                return if shop.health.check_database().is_ok() {
                    aim(shop, number, None).await
                } else {
                    Ok(())
                };
            }
            shop.results.add(number, shop.progress.in_flight());
            // The sockets are closed in any case; an error only says that the server was not told.
            if let Some(cable) = &shop.cable {
                let _ = cable.cut().await;
            }
            // The refusal of this order is the effect that the trigger shows.
            let _ = aim(shop, number, Some(TargetedFault::Outage)).await;
            Ok(())
        })
    }
}

pub struct Restore {
    pub link: Link,
}

impl Trigger for Restore {
    fn announcement(&self) -> String {
        format!("Link to the {} restored", self.link.name())
    }

    fn check(&self, _: &Shop) -> Result<(), SystemError> {
        Ok(())
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            restore(shop, Some(number), self.link);
            Ok(())
        })
    }
}

/// Ends an outage; `number` is the trigger that does so.
pub fn restore(shop: &Shop, number: Option<u64>, link: Link) {
    match link {
        Link::Broker => shop.network.set_cut(false),
        Link::Database => shop.cable.iter().for_each(|cable| cable.lift()),
    }
    shop.health.set_cut(link, false);
    shop.results.end_outage(link, number);
}
