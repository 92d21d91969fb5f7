//! Shows the verdict above the steps. After a violation its title has the wrong value.

use check_report::Explanation;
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
    title: &'static str,
    /// The result of [`wrong_value`].
    #[prop(optional_no_strip)]
    value: Option<String>,
    /// The paragraphs below the title.
    content: Vec<AnyView>,
) -> impl IntoView {
    let title = value.map_or_else(|| title.to_owned(), |value| headline(title, &value));
    view! {
        <div class="sql-verdict" data-testid=testid data-verdict=kind data-tone=tone>
            <h2>{with_code(&title)}</h2>
            {content}
        </div>
    }
    .into_any()
}

/// What the first of the broken invariants found, if its query shows that. Code stands between backticks.
pub fn wrong_value(broken_invariants: &[String], explanation: &Explanation) -> Option<String> {
    broken_invariants.iter().find_map(|name| explanation.value_of(name)).map(wrong_value_text)
}

/// As [`wrong_value`], without the subquery behind the expected value.
pub fn plain_wrong_value(broken_invariants: &[String], explanation: &Explanation) -> Option<String> {
    wrong_value(broken_invariants, explanation).map(|found| without_queries(&found))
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

/// An invariant's values without the subquery behind the expected one, which is too long for a headline.
/// The subquery behind the found value stays, because nothing else says what was counted.
fn without_queries(found: &str) -> String {
    let is_query = |code: &str| code.to_lowercase().replace(' ', "").contains("(select");
    let mut plain = found.to_owned();
    for code in found.split('`').skip(1).step_by(2).filter(|code| is_query(code)) {
        plain = plain.replace(&format!(" (`{code}`)"), "");
    }
    plain
}

/// A verdict with its wrong value.
fn headline(title: &str, value: &str) -> String {
    format!("{title}: {value}")
}

/// The values of a broken invariant, without the words that join them to its name.
fn wrong_value_text(found: &str) -> String {
    found.strip_prefix("it found ").unwrap_or(found).to_owned()
}
