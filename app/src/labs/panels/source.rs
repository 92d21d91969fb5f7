//! Shows the source file of the strategy that ran, with line numbers.

use crate::platform::reactive::Each;
use crate::testids;
use leptos::prelude::*;

/// A collapsible listing of a source file.
#[component]
pub fn SourceFile(
    /// The path in the repository.
    path: String,
    /// The text.
    text: String,
) -> impl IntoView {
    let lines = text.lines().map(|line| view! { <span class="line">{line.to_owned()}</span> }).each();
    view! {
        <details class="source" data-testid=testids::SOURCE>
            <summary>"Source code: "<code>{path.clone()}</code></summary>
            <pre tabindex="0" role="region" aria-label=path>
                <code>{lines}</code>
            </pre>
        </details>
    }
}
