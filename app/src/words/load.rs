//! Texts for the load controls of a live run.

use lab::event::Load;
use lab::hand::LOAD_FULL;

/// Before the sliders.
pub const TITLE: &str = "Load";
/// What they do.
pub const ABOUT: &str =
    "For what share of their time they are at work. They rest between two operations or messages.";

/// All actors of a kind.
pub fn who(actors: &str, count: u64) -> String {
    if count == 1 { actors.to_owned() } else { format!("{actors}s") }
}

/// Beside a slider.
pub fn share(percent: u64) -> String {
    format!("{percent} %")
}

/// At the line in the picture where a load was set.
pub fn mark(load: &Load) -> String {
    format!("{} {}", who(&load.actors, load.count), share(load.percent))
}

/// The entry's sentence.
pub fn set(load: &Load) -> String {
    let who = who(&load.actors, load.count);
    match load.percent {
        LOAD_FULL => format!("The load of the {who} is set to 100 % by hand: no more rests."),
        percent => format!(
            "The load of the {who} is set to {} by hand: the rest of the time is idle.",
            share(percent)
        ),
    }
}
