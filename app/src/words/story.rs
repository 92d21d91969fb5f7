//! Texts for the panel that holds the explanation of a run.

/// Before there is a story.
pub const EMPTY: &str =
    "When the run is over: what was promised, why it held or broke in this very run, and what to try next.";
/// While the story is on its way.
pub const COMES: &str = "The story is being told.";
/// In place of the first sentence, where that would tell of what did not come.
pub const UNTESTED: &str = "Nothing broke, and this run put little to the test.";
/// Over what happened.
pub const HAPPENED: &str = "What happened here";
/// Over what to try.
pub const TRY_NEXT: &str = "Try next";

/// After the first sentence, where somebody did not get what was asked for.
pub fn given_up(times: u64) -> String {
    format!(
        "But {} given up when the attempts had run out.",
        super::units::count(times, "operation was", "operations were")
    )
}

/// After the first sentence, where an invariant held that is known to break, and so many more.
pub fn all_the_same(title: &str, more: usize) -> String {
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    format!(" This strategy can still break \u{201c}{title}\u{201d}{more}.")
}

/// Before the title of an invariant that held, below another one that broke.
pub const NOT_BROKEN: &str = "Not broken here: ";

/// Before a caveat, in the line above the picture.
pub fn but(caveat: &str) -> String {
    // It comes as HTML. All other caveats begin with a name.
    format!("But {}", caveat.replacen("Nobody ever applied", "nobody ever applied", 1))
}
