//! Has the network delay an order's second event until the third has been handled.

use std::sync::Arc;

use super::{Strike, Trigger, aim};
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;

pub struct Reorder;

impl Trigger for Reorder {
    fn announcement(&self) -> String {
        "Reorder: shipped overtakes paid".into()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(aim(shop, number, Some(TargetedFault::Reorder)))
    }
}
