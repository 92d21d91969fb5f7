//! Shows the verdict above the steps. After a violation its title names the invariant, and the values follow.

use check_report::Violation;
use leptos::prelude::*;

use crate::platform::reactive::Each;

/// A verdict, and the sentences that explain it.
#[component]
pub fn Headline(
    /// The test id.
    testid: &'static str,
    /// The value of `data-verdict`, which selects the colour.
    kind: &'static str,
    /// `good` or `warning`, in the place of the verdict's own colour.
    #[prop(optional_no_strip)]
    tone: Option<&'static str>,
    /// The verdict in a few words.
    #[prop(into)]
    title: String,
    /// What the run has broken.
    #[prop(optional_no_strip)]
    violation: Option<Violation>,
    /// The paragraphs below the title and the values.
    content: Vec<AnyView>,
) -> impl IntoView {
    let title = headline(&title, violation.as_ref());
    let details = violation.map(|Violation { values, also_broken, .. }| {
        let values = values.map(
            |values| view! { <p class="sql-values" data-testid="verdict-values">{with_code(&values)}</p> },
        );
        let also_broken = also_broken.map(|sentence| view! { <p>{with_code(&sentence)}</p> });
        view! { {values}{also_broken} }.into_any()
    });
    view! {
        <div class="sql-verdict" data-testid=testid data-verdict=kind data-tone=tone>
            <h2>{with_code(&title)}</h2>
            {details}
            {content}
        </div>
    }
    .into_any()
}

/// A verdict with the name of the broken invariant, such as "Broken: Ann gets one e-mail".
pub fn headline(title: &str, violation: Option<&Violation>) -> String {
    match violation {
        Some(violation) => format!("{title}: {}", violation.name),
        None => title.to_owned(),
    }
}

/// Shows what stands between backticks as code. A text with an odd number of them stays as it is.
pub fn with_code(text: &str) -> Vec<AnyView> {
    let is_balanced = text.matches('`').count().is_multiple_of(2);
    let parts: Vec<&str> = if is_balanced { text.split('`').collect() } else { vec![text] };
    let part = |(index, part): (usize, &str)| {
        let part = part.to_owned();
        if index.is_multiple_of(2) { part.into_any() } else { view! { <code>{part}</code> }.into_any() }
    };
    parts.into_iter().enumerate().filter(|(_, part)| !part.is_empty()).map(part).each()
}
