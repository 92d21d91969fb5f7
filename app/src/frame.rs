//! Renders the header and footer around every page.

pub mod clicker;
mod header;
pub(crate) mod keys;
mod location;
#[cfg(feature = "ssr")]
pub mod postgres_notice;

use std::rc::Rc;

use leptos::prelude::*;

use self::header::SEARCH_FIELD;
pub(crate) use self::header::Section;
pub use self::header::{Brand, Header};
pub use self::location::Location;
use crate::frame::keys::{DIALOG, KeysDialog, listen};
use crate::learn::challenges::links;
use crate::platform::browser;
use crate::platform::reactive::{fixed, press};
#[cfg(feature = "ssr")]
pub use crate::platform::scripts::{ClassScripts, RoomScript, ThemeScript};
use crate::reference::{glossary, recipes};
use crate::{labs, testids};

/// The link that skips the header.
pub const SKIP: &str = "Skip to the content";
/// The link to the API reference.
pub(crate) const API: &str = "API";
/// When the page's code did not load, or has crashed.
const FALLEN: &str = "This page has stopped working. Reload it; runs on the server are not affected.";

/// The id of the element that holds the page.
pub const MAIN: &str = "main";

/// The header, the main element and the footer. The header marks the [`Location`] in the context.
#[component]
pub fn Frame(
    /// The page's content, or `None` to keep the server-rendered content.
    page: Option<AnyView>,
) -> impl IntoView {
    listen(Rc::new(|event| {
        let is_slash = event.key() == "/";
        if is_slash {
            browser::focus(SEARCH_FIELD);
        }
        is_slash
    }));
    let header = fixed("site-top", || {
        let location = use_context::<Location>().unwrap_or(Location::Other);
        view! { <Header location /> }.into_any()
    });
    let main = match page {
        Some(page) => view! { <main id=MAIN tabindex="-1">{page}</main> }.into_any(),
        None => view! { <main id=MAIN tabindex="-1" inner_html=String::new()></main> }.into_any(),
    };
    view! {
        {header}
        // The inline script shows this when the wasm has failed.
        <p class="fallen" id=browser::WASM_FAILED role="alert" hidden data-testid=testids::FALLEN>{FALLEN}</p>
        {main}
        <Footer>
            <button
                type="button"
                class="button quiet-button keys-button live-only"
                data-testid=testids::KEYS_OPEN
                on:click=press(move || browser::toggle_dialog(DIALOG))
            >
                "Shortcuts"
            </button>
            <button
                type="button"
                class="button quiet-button"
                data-testid=testids::THEME_TOGGLE
                on:click=press(browser::toggle_theme)
            >
                "Light or dark"
            </button>
        </Footer>
        <KeysDialog />
    }
}

/// The footer.
#[component]
pub fn Footer(
    /// Buttons that follow the links.
    #[prop(optional)]
    children: Option<Children>,
) -> impl IntoView {
    let links = [
        (labs::PAGE, "to-labs", labs::TITLE),
        (links::PAGE, testids::CHALLENGES, crate::learn::challenges::TITLE),
        (Section::Symptoms.address(), Section::Symptoms.testid(), Section::Symptoms.title()),
        (recipes::PAGE, "to-recipes", crate::reference::recipes::content::TITLE),
        (glossary::PAGE, "to-glossary", crate::reference::glossary::terms::TITLE),
    ];
    let links = links.into_iter().map(|(address, testid, title)| {
        view! { <a class="button quiet-button" href=address data-testid=testid>{title}</a> }.into_any()
    });
    let tools: Vec<AnyView> = links.chain(children.map(|children| children())).collect();
    view! {
        <footer class="site-footer">
            <p class="live-only">
                "Every run uses a real database on this server. "
                <a href="/api/docs">{API}</a>
            </p>
            <nav class="site-tools" aria-label="More">{tools}</nav>
        </footer>
    }
}

/// Sets the document's title on the server. The browser keeps that title.
pub(crate) fn set_title(title: impl FnOnce() -> String) {
    #[cfg(feature = "ssr")]
    {
        // `leptos_meta` does not escape the title, which may come from a teacher's file.
        let escaped = title().replace('&', "&amp;").replace('<', "&lt;");
        drop(view! { <leptos_meta::Title text=escaped /> });
    }
    #[cfg(not(feature = "ssr"))]
    drop(title);
}
