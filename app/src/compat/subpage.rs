//! Keeps the released way to name the pages that [`Page`] lacks.
//!
//! The visit of a subpage has its parent as the page, and its whole path as the name.

#![expect(deprecated, reason = "these types were released")]

use super::visit::Page;
pub use crate::pages::route::{EXERCISES, SERVICES};
use crate::parts::challenge;

/// A page below a [`Page`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
#[deprecated = "use `pages::route::Route`"]
pub enum Subpage {
    /// One challenge, by its name.
    Challenge(String),
    /// The list of exercises.
    Exercises,
    /// One exercise, by its name.
    Exercise(String),
    /// How to test a service.
    Services,
}

impl Subpage {
    /// Returns the subpage of `parent` at this path, if there is one.
    pub fn at(parent: Page, path: &str) -> Option<Self> {
        let name_below = |list: &str| Some(path.strip_prefix(list)?.strip_prefix('/')?.to_owned());
        match (parent, path) {
            (Page::Playground, SERVICES) => Some(Self::Services),
            (Page::Challenges, EXERCISES) => Some(Self::Exercises),
            (Page::Challenges, _) => name_below(EXERCISES)
                .map(Self::Exercise)
                .or_else(|| name_below(challenge::PAGE).map(Self::Challenge)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parent_is_not_its_own_subpage() {
        assert_eq!(Subpage::at(Page::Challenges, "/challenges"), None);
        assert_eq!(Subpage::at(Page::Playground, "/sql"), None);
        assert_eq!(Subpage::at(Page::Challenges, "/challenges/x"), Some(Subpage::Challenge("x".into())));
    }

    #[test]
    fn name_of_another_page_is_no_path() {
        assert_eq!(Subpage::at(Page::Lesson, SERVICES), None);
    }
}
