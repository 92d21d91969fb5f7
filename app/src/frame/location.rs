//! Names the position of a document in the site.

use crate::routes::route::Route;

/// The position of a document in the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Location {
    /// One of the app's pages.
    At(Route),
    /// A page of the classroom.
    Class,
    /// The join page. Its visitor can open no other page yet, so the header has no links.
    Join,
    /// A page that belongs to no section.
    Other,
}

impl Location {
    pub(super) fn route(self) -> Option<Route> {
        match self {
            Self::At(route) => Some(route),
            Self::Class | Self::Join | Self::Other => None,
        }
    }
}
