//! Texts for the load controls of a live run.

use model::journal::event::Load;
use model::journal::manual::LOAD_FULL;

/// The label of the sliders.
pub const TITLE: &str = "Load";
/// The tooltip of the sliders.
pub const ABOUT: &str =
    "The share of time that the actors work. They are idle between two operations or messages.";

/// All actors of a kind.
pub fn who(actors: &str, count: u64) -> String {
    if count == 1 { actors.to_owned() } else { format!("{actors}s") }
}

/// The value beside a slider.
pub fn share(percent: u64) -> String {
    format!("{percent} %")
}

/// The label in the diagram where the load changed.
pub fn mark(load: &Load) -> String {
    format!("{} {}", who(&load.actors, load.count), share(load.percent))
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
