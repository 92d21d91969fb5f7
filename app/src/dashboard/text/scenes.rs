//! Holds the texts around a scene and the tour. Each scene's own texts are in its registry.

use super::texts;

texts! {
    LIST = "Scenes";
    INVITATION = "One idea at a time:";
    ALL_CONTROLS = "All controls and metrics";
    SKIP = "Skip to the result";
    TRY_AGAIN = "Try again";
    FINISH = "Next: test your own code";
    SIMULATED = "Real transactions; faults and servers are simulated.";
    CODE = "Code";
    CODE_BEFORE = "Play the scene. The SQL that really ran appears here, with the lines that fix it.";
    CODE_PENDING = "The statements are running\u{2026}";
    NO_CODE = "This play has no statements to show.";
    ADDED = "Added: ";
    SKIPPED = "Not run: ";
    WHOLE_STATEMENT = "Show the whole statement";
    MISSED = "This play did not end as the scene intends, perhaps because the machine is busy. Play it again.";
    LESSON = "Lesson";
    RECIPE = "Recipe in 4 languages";
    UNKNOWN = "No such scene";
    NEAREST = "The nearest name is";
    TOUR_ENDED = "That was the tour: four faults, and a fix for each.";
    TO_FIRST = "See the code that fixes it";
}

pub(crate) const EDIT: &str = "Edit and run";
/// Replaces [`EDIT`] while the page shows other code than the script has.
pub(crate) const EDIT_SCENE: &str = "The scene's script";
pub(crate) const NEXT_STOP: &str = "Next stop";
pub(crate) const USE_POSTGRES: &str = "Use PostgreSQL";

/// A position, counted from 1.
pub fn position(number: usize, count: usize) -> String {
    format!("{number} of {count}")
}

pub fn fix_with(side: &str) -> String {
    format!("Fix it: {side}")
}

pub fn compare_with(side: &str) -> String {
    format!("Compare: {side}")
}

pub fn next(title: &str) -> String {
    format!("Next: {title}")
}

pub fn cost(cost: &str) -> String {
    format!("Cost: {cost}")
}

pub fn no_verdict(reason: &str) -> String {
    format!("No verdict. {reason}")
}

pub fn all_steps(order: u64) -> String {
    format!("All steps of order {order}")
}

pub fn not_a_scene(name: &str) -> String {
    format!("No scene is called \u{201c}{name}\u{201d}.")
}
