//! Crashes a process at the worst moment of an order's last event.

use std::sync::Arc;

use lab::shop::Process;

use super::{Strike, Trigger, aim};
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;

pub struct Crash {
    pub target: Process,
}

impl Trigger for Crash {
    fn announcement(&self) -> String {
        format!("Crash of the {}", self.target.name())
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let fault = match self.target {
                Process::Service => TargetedFault::CrashService,
                Process::Relay => TargetedFault::CrashRelay,
                Process::Consumer => TargetedFault::CrashConsumer,
            };
            aim(shop, number, Some(fault)).await
        })
    }
}
