//! Shows sentences that have code in them.

use leptos::prelude::*;

pub use crate::pictures::step_view::with_code;

/// A sentence that needs attention.
pub fn note(testid: &'static str, sentence: &str) -> AnyView {
    view! { <p class="sql-note" data-testid=testid>{with_code(sentence)}</p> }.into_any()
}
