//! Keeps the released items of the crate's root.

#[cfg(feature = "ssr")]
use leptos::prelude::{IntoView, LeptosOptions};

pub use super::{later, reading};
pub use crate::pages::page_data;
pub use crate::parts::play;
pub use crate::platform::{browser, reactive as live};
pub use crate::state::{address, draft, following, form, journal, manual as hand, replay};

/// Renders the whole HTML document on the server.
#[cfg(feature = "ssr")]
#[deprecated = "use `html_document`"]
#[expect(deprecated, reason = "this signature was released")]
pub fn shell(options: LeptosOptions, visit: super::visit::Visit, is_shared: bool) -> impl IntoView {
    crate::html_document(options, visit.into(), is_shared)
}
