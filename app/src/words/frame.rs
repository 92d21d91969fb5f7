//! Texts for the header and footer of every page.

/// The link that skips the header.
pub const SKIP: &str = "Skip to the content";
/// Names the main links.
pub const NAVIGATION: &str = "Main";
/// Names the links in the footer.
pub(crate) const MORE: &str = "More";
/// The section of the SQL playground and of testing a service.
pub const SQL: &str = "Your code";
/// The section of the symptoms and the recipes.
pub(crate) const SYMPTOMS: &str = "Symptoms";
/// Precedes the links below the learning path.
pub(crate) const LISTS: &str = "As lists: ";
/// The link to the exercises.
pub(crate) const EXERCISES: &str = "Exercises";
/// On a shared server: the link to the vote and the teacher's screen.
pub const CLASS: &str = "Class";
/// Opens the list of keyboard shortcuts.
pub const KEYS: &str = "Shortcuts";
/// Changes the theme.
pub const THEME: &str = "Light or dark";
/// In the footer, before the link.
pub const FOOT: &str = "Every run uses a real database on this server. ";
/// The link to the API reference.
pub const API: &str = "API";
/// When the page's code did not load, or has crashed.
pub const FALLEN: &str = "This page has stopped working. Reload it; runs on the server are not affected.";
