//! Describes a change of a live run's load.

use model::journal::event::Load;
use model::journal::manual::LOAD_FULL;

pub(super) fn set(load: &Load) -> String {
    let Load { actors, count, percent, .. } = load;
    let plural = if *count == 1 { "" } else { "s" };
    let idle = if *percent == LOAD_FULL { "no idle time" } else { "the rest of the time is idle" };
    format!("The load of the {actors}{plural} is set to {percent} % manually: {idle}.")
}
