//! Has the network deliver an order's last event twice.

use std::sync::Arc;

use super::{Strike, Trigger, aim};
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;

pub struct Duplicate;

impl Trigger for Duplicate {
    fn announcement(&self) -> String {
        "Duplicate: an event is delivered twice".into()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(aim(shop, number, Some(TargetedFault::Duplicate)))
    }
}
