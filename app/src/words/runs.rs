//! Texts for the list of runs.

/// The page's title, and the link to it.
pub const TITLE: &str = "Runs";
/// The introduction.
pub const ABOUT: &str = "The latest runs on this server, pinned runs first. Each has its own page that \
    you can share and step through. Pin a run to keep it when older runs are deleted.";
/// Shown if there are no runs.
pub const NONE: &str = "Nothing has been run yet.";
/// Marks a pinned run.
pub const PINNED: &str = "Pinned";
