//! Gives the server's lessons to a page while the server renders it.

use std::sync::Arc;

use leptos::prelude::use_context;
use model::teaching::lesson_file::Lessons;

/// The server's lessons; none in the browser, which reads what it needs of them from the page.
pub(crate) fn served_lessons() -> Arc<Lessons> {
    #[cfg(not(target_arch = "wasm32"))]
    let fallback = || Lessons::built_in().clone();
    #[cfg(target_arch = "wasm32")]
    let fallback = Arc::default;
    use_context::<Arc<Lessons>>().unwrap_or_else(fallback)
}
