//! Renders the error pages for an unknown address, a missing run or a server that did not answer.

use leptos::prelude::*;

use crate::frame::set_title;

/// The explanation for an unknown address.
const NO_PAGE_WHY: &str = "There is no page at this address. Check that the link was copied in full.";

/// An error page that says what is missing and links to the home page.
#[component]
pub fn Lost(
    /// The heading.
    title: &'static str,
    /// The explanation.
    #[prop(into)]
    sentence: String,
    /// The HTTP status.
    status: u16,
) -> impl IntoView {
    set_status(status);
    set_title(|| crate::ui::labels::titled(title));
    view! {
        <section class="lost">
            <svg viewBox="0 0 320 90" role="img" aria-label="Two lanes; one of them breaks off.">
                <path class="lost-lane" d="M10 25H310M10 65H150"></path>
                <path class="lost-cut" d="M168 55l20 20M188 55l-20 20"></path>
            </svg>
            <h1>{title}</h1>
            <p>{sentence}</p>
            <p>
                <a class="button" href="/">"Home"</a>
            </p>
        </section>
    }
}

/// Renders the error page for data that could not be read.
pub fn unreadable(sentence: String) -> AnyView {
    view! { <Lost title="The run could not be read" sentence status=500 /> }.into_any()
}

/// The page for addresses that no route knows.
pub fn no_such_page() -> AnyView {
    view! { <Lost title="No such page" sentence=NO_PAGE_WHY status=404 /> }.into_any()
}

/// Sets the response's HTTP status. Does nothing in the browser.
pub(crate) fn set_status(status: u16) {
    #[cfg(feature = "ssr")]
    if let Some(options) = use_context::<leptos_axum::ResponseOptions>()
        && let Ok(status) = status.try_into()
    {
        options.set_status(status);
    }
    #[cfg(not(feature = "ssr"))]
    let _ = status;
}
