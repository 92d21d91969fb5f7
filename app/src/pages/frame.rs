//! Renders the header and footer around every page.

use leptos::prelude::*;

use super::dashboard::PAGE as DASHBOARD;
use super::lessons::PAGE as LESSONS;
use crate::browser;
use crate::live::press;
use crate::parts::challenge::PAGE;
use crate::parts::keys::{DIALOG, KeysDialog};
use crate::testids;
use crate::words::challenge::TITLE as CHALLENGES;
use crate::words::{dashboard, frame as words, lesson};

/// The id of the element that holds the page.
pub const MAIN: &str = "main";

/// Header, main part and footer.
#[component]
pub fn Frame(
    /// The page; nothing where it is there already, as the server drew it.
    page: Option<AnyView>,
) -> impl IntoView {
    let main = match page {
        Some(page) => view! { <main id=MAIN tabindex="-1">{page}</main> }.into_any(),
        None => view! { <main id=MAIN tabindex="-1" inner_html=String::new()></main> }.into_any(),
    };
    view! {
        <a class="skip-link" href="#main">{words::SKIP}</a>
        <header class="site-header">
            <a class="brand" href="/">
                <svg viewBox="0 0 32 32" width="28" height="28" aria-hidden="true" focusable="false">
                    <path class="brand-a" d="M4 10h8c6 0 6 12 12 12h4"></path>
                    <path class="brand-b" d="M4 22h8c6 0 6-12 12-12h4"></path>
                </svg>
                <span class="brand-name">{crate::words::NAME}</span>
            </a>
            <div class="site-tools">
                <a class="button quiet-button" href=DASHBOARD data-testid=testids::TO_DASHBOARD>{dashboard::TITLE}</a>
                <a class="button quiet-button to-class" href="/class">{words::CLASS}</a>
                <a class="button quiet-button" href=LESSONS data-testid=testids::LESSONS>{lesson::TITLE}</a>
                <a class="button quiet-button" href=PAGE data-testid=testids::CHALLENGES>{CHALLENGES}</a>
                <button
                    type="button"
                    class="button quiet-button keys-button"
                    data-testid=testids::KEYS_OPEN
                    on:click=press(move || browser::toggle_dialog(DIALOG))
                >
                    {words::KEYS}
                </button>
                <button
                    type="button"
                    class="button quiet-button"
                    data-testid=testids::THEME_TOGGLE
                    on:click=press(browser::toggle_theme)
                >
                    {words::THEME}
                </button>
            </div>
        </header>
        // Shown by the document's own script, when there is no program left to show it.
        <p class="fallen" id=browser::FALLEN role="alert" hidden data-testid=testids::FALLEN>{words::FALLEN}</p>
        {main}
        <footer class="site-footer">
            <p>
                {words::FOOT}
                <a href="/api/docs">{words::API}</a>
            </p>
        </footer>
        <KeysDialog />
    }
}

/// Gives the document its title. The browser keeps the one that the server has written.
pub fn entitle(title: impl FnOnce() -> String) {
    #[cfg(feature = "ssr")]
    drop(view! { <leptos_meta::Title text=title() /> });
    #[cfg(not(feature = "ssr"))]
    drop(title);
}
