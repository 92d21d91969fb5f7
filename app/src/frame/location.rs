//! Names the position of a document in the site.

use crate::labs::state::draft::SUBJECT_KEY;
use crate::routes::address::value;
use crate::routes::route::{Route, Visit};

/// The position of a document in the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Location {
    /// One of the app's pages.
    At(Route),
    /// One of them that has a subject's strip, and so belongs to Learn.
    InSubject(Route),
    /// A page of the classroom.
    Class,
    /// The join page. Its visitor can open no other page yet, so the header has no links.
    Join,
    /// A page that belongs to no section.
    Other,
}

impl Location {
    pub(crate) fn of(Visit { route, query, .. }: &Visit) -> Self {
        match route {
            Route::Recipe => Self::InSubject(*route),
            Route::Dashboard if value(query, "scene").is_some() => Self::InSubject(*route),
            Route::Playground if value(query, SUBJECT_KEY).is_some() => Self::InSubject(*route),
            _ => Self::At(*route),
        }
    }

    pub(super) fn route(self) -> Option<Route> {
        match self {
            Self::At(route) | Self::InSubject(route) => Some(route),
            Self::Class | Self::Join | Self::Other => None,
        }
    }
}
