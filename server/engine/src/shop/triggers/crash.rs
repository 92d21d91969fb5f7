//! Crashes a process at the worst moment of an order's last event.

use lab::shop::Process;

use super::Trigger;
use crate::shop::TargetedFault;

pub fn trigger(target: Process) -> Trigger {
    let fault = match target {
        Process::Service => TargetedFault::CrashService,
        Process::Relay => TargetedFault::CrashRelay,
        Process::Consumer => TargetedFault::CrashConsumer,
    };
    Trigger::aiming(format!("Crash of the {}", target.name()), fault)
}
