//! Describes the load of a live run, for its sliders, its diagram and its sentences.

use model::journal::event::Load;
use model::journal::manual::LOAD_FULL;

/// All actors of a kind.
pub fn who(actors: &str, count: u64) -> String {
    if count == 1 { actors.to_owned() } else { format!("{actors}s") }
}

/// The value beside a slider.
pub fn share(percent: u64) -> String {
    format!("{percent} %")
}

/// Describes a change of load.
pub fn set(load: &Load) -> String {
    let who = who(&load.actors, load.count);
    match load.percent {
        LOAD_FULL => format!("The load of the {who} is set to 100 % manually: no idle time."),
        percent => format!(
            "The load of the {who} is set to {} manually: the rest of the time is idle.",
            share(percent)
        ),
    }
}
