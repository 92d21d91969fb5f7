//! Texts for the replay controls.

/// The bar.
pub const TITLE: &str = "Replay";
/// Plays on.
pub const PLAY: &str = "Play";
/// Plays what has happened so far, while the run waits for a hand.
pub const AGAIN: &str = "Watch it again";
/// One entry back.
pub const BACK: &str = "One entry back";
/// One entry on.
pub const ON: &str = "One entry on";
/// To the next trouble.
pub const NEXT_TROUBLE: &str = "Next conflict or violation";
/// What the marks above the slider mean.
pub const MARKS: &str = "Bars: hardships. Lines: conflicts. Triangles: proof that an invariant broke.";
/// The slider.
pub const SHOWN: &str = "Entries shown";

/// How fast a run goes on.
pub const PACES: &str = "Pace";
/// The pace at which the eye can follow.
pub const SLOW: &str = "Slow";
/// A few steps a second.
pub const BRISK: &str = "Brisk";
/// As fast as the engine answers.
pub const INSTANT: &str = "Instant";

/// How many entries are shown.
pub fn place(shown: usize, all: usize) -> String {
    format!("{shown} of {all} entries")
}

/// The same while more come, and all are shown.
pub fn so_far(all: usize) -> String {
    format!("{all} entries so far")
}

/// Starts a run by hand from the moment that is shown.
pub const TAKE_OVER: &str = "Take over from here";

/// What taking over does.
pub fn take_over(is_live: bool) -> &'static str {
    if is_live {
        "A fresh run on a fresh database: the steps up to here in the order of their answers, as far as they can be \
         repeated from a live run; then you say who moves next"
    } else {
        "A fresh run on a fresh database: the moves up to here are replayed, then you say who moves next"
    }
}

/// Why nobody takes over after more moves than this.
pub const TOO_MANY_MOVES: &str =
    "There are too many moves before this moment to put them into an address; go to an earlier one.";
