//! Texts for the list of runs.

/// The page's title, and the link to it.
pub const TITLE: &str = "Runs";
/// What it is about.
pub const ABOUT: &str = "The latest runs of this server, those that are pinned first. Each has a page of its own: a link to share, to step \
    through, and to pin, so that it stays when older ones make room.";
/// Where there is none.
pub const NONE: &str = "Nothing has been run yet.";
/// Beside a run that is pinned.
pub const PINNED: &str = "Pinned";
