//! Names the position of a document in the site.

#![expect(deprecated, reason = "the variant `App` was released")]

use crate::pages::page_data::Page;
use crate::pages::route::Route;

/// The position of a document in the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Location {
    /// One of the app's pages.
    At(Route),
    /// One of the released pages.
    #[deprecated = "use `At`"]
    App(Page),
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
            Self::App(page) => Some(page.into()),
            Self::Class | Self::Join | Self::Other => None,
        }
    }
}
