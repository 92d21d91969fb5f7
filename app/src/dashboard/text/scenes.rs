//! Holds the texts around a scene and the tour. Each scene's own texts are in its registry.

pub(crate) const LIST: &str = "Scenes";
pub(crate) const SKIP: &str = "Skip to the result";
pub(crate) const SIMULATED: &str = "Real transactions; faults and servers are simulated.";
pub(crate) const CODE: &str = "Code";
pub(crate) const LESSON: &str = "Lesson";
pub(crate) const UNKNOWN: &str = "No such scene";
pub(crate) const TOUR_ENDED: &str = "That was the tour: four faults, and a fix for each.";
pub(crate) const TO_FIRST: &str = "See the code that fixes it";

pub(crate) const EDIT: &str = "Edit and run";
/// Replaces [`EDIT`] while the page shows other code than the script has.
pub(crate) const EDIT_SCENE: &str = "The scene's script";

/// A position, counted from 1.
pub fn position(number: usize, count: usize) -> String {
    format!("{number} of {count}")
}

pub fn all_steps(order: u64) -> String {
    format!("All steps of order {order}")
}
