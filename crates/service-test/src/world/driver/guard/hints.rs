//! Explains the failures of a process that come from how the test runs it, and not from its own code.

use crate::process::SideEffect;

/// The errors of sudo, rootless containers and snaps when they cannot gain privileges.
const PRIVILEGE_ERRORS: [&str; 4] = ["no new privileges", "sudo: effective uid", "newuidmap", "snap-confine"];
/// The errors of a client that uses a socket whose `connect` was interrupted.
const UNCONNECTED_ERRORS: [&str; 3] = ["broken pipe", "endpoint is not connected", "interrupted system call"];
const TAKEN_PORT_ERRORS: [&str; 2] = ["already in use", "eaddrinuse"];

fn has_any(output: &str, errors: &[&str]) -> bool {
    let output = output.to_lowercase();
    errors.iter().any(|error| output.contains(error))
}

/// Returns advice if a failed process's output shows an error that the test harness is known to cause.
pub(crate) fn of_output(output: &str, is_guarded: bool) -> Option<&'static str> {
    if is_guarded && has_any(output, &PRIVILEGE_ERRORS) {
        Some("A guarded command cannot gain privileges; do that work before the test.")
    } else if has_any(output, &TAKEN_PORT_ERRORS) {
        Some(
            "Its copies run side by side, so it must listen on PORT; set any second port, as for metrics, to 0 in env. \
             If that port is fixed in its code, list it in other_ports. Without the guard, set processes = 1 in a \
             service or copies = 1 in a worker.",
        )
    } else if is_guarded && has_any(output, &UNCONNECTED_ERRORS) {
        Some(
            "Under the guard, a signal can make a connection fail; switch off profilers and timers that send signals.",
        )
    } else {
        None
    }
}

/// Describes a side effect of the guard and its fix, as text to follow the process's name.
pub(crate) fn of_side_effect(effect: SideEffect) -> &'static str {
    match effect {
        SideEffect::InterruptedCall => {
            "got a signal while the guard examined a connection, which fails in some clients, such as Python's; switch \
             off profilers and timers that send signals"
        }
        SideEffect::LostRegistration => {
            "registers its socket with epoll before it connects, and may get no event, because the guard had to replace \
             that socket; give the container --cap-add SYS_PTRACE, or use placeholders for its addresses"
        }
    }
}

/// Whether `effect` may explain this error output. Most clients survive an interrupted `connect` by retrying.
pub(crate) fn may_explain(effect: SideEffect, output: &str) -> bool {
    effect == SideEffect::LostRegistration || has_any(output, &UNCONNECTED_ERRORS)
}
