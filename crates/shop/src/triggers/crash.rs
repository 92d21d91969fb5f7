//! Crashes a process at the worst moment of an order's last event.

use model::shop::Process;

use super::Strike;
use crate::state::progress::TargetedFault;

pub(super) fn strike(target: Process) -> Strike {
    let fault = match target {
        Process::Service => TargetedFault::CrashService,
        Process::Relay => TargetedFault::CrashRelay,
        Process::Consumer => TargetedFault::CrashConsumer,
    };
    Strike::aiming(format!("Crash of the {}", target.name()), fault)
}
