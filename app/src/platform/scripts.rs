//! Renders the document's inline scripts, which apply the theme, load the wasm, search, copy a recipe's files and follow a class.

use std::fs;
use std::path::Path;

use leptos::config::LeptosOptions;
use leptos::nonce::use_nonce;
use leptos::prelude::*;

use super::embedded;
use super::static_site::StaticSite;

/// Applies the chosen theme before the first paint, so that the page does not flash. It is inline, because fetching it
/// would delay the first text by a round trip.
#[component]
pub fn ThemeScript() -> impl IntoView {
    view! { <script nonce=use_nonce() inner_html=include_str!("scripts/theme.js")></script> }
}

/// Operates the tabs and the copy buttons of a recipe, whose page is not hydrated.
#[component]
pub fn CopyScript() -> impl IntoView {
    view! { <script nonce=use_nonce() inner_html=include_str!("scripts/copy.js")></script> }
}

/// Shows search results while a query is typed.
#[component]
pub(crate) fn SearchScript() -> impl IntoView {
    view! { <script nonce=use_nonce() inner_html=include_str!("scripts/search.js")></script> }
}

/// Describes a static site to its page, and redirects the links that the browser renders there.
#[component]
pub(crate) fn StaticSiteScript() -> impl IntoView {
    view! {
        {embedded::script::<StaticSite>()}
        <script nonce=use_nonce() inner_html=include_str!("scripts/static-site.js")></script>
    }
}

/// Connects a page of a shared server to the class, so that guests follow the teacher from any page.
#[component]
pub fn RoomScript() -> impl IntoView {
    view! { <script nonce=use_nonce() inner_html=include_str!("scripts/room.js")></script> }
}

/// The scripts that a server with a class or a talk adds to a page. The server provides them as a context.
#[derive(Debug, Clone)]
pub struct ClassScripts {
    source: &'static str,
    talk: String,
}

impl ClassScripts {
    /// `talk` is the talk's position as JSON, which the scripts read from their element.
    pub fn new(source: &'static str, talk: String) -> Self {
        Self { source, talk }
    }

    /// Renders the script element.
    pub fn render(self) -> AnyView {
        let Self { source, talk } = self;
        view! { <script nonce=use_nonce() data-talk=talk inner_html=source></script> }.into_any()
    }
}

/// Loads the wasm after the first paint. Leptos' own scripts request it earlier, which delays the text on a slow
/// connection. Renders nothing if the site is not built.
#[component]
pub fn StartScript(
    /// The location of the site and the names of its files.
    options: LeptosOptions,
) -> impl IntoView {
    let names =
        options.hash_files.then(|| fs::read_to_string(Path::new(options.hash_file.as_ref())).ok()).flatten();
    let path = |kind: &str| {
        // An embedded site has no hash file: the hash is part of the output name.
        if options.output_name.contains('.') {
            return Some(format!("/{}/{}.{kind}", options.site_pkg_dir, options.output_name));
        }
        let hash = names.as_ref()?.lines().find_map(|line| line.strip_prefix(kind)?.strip_prefix(": "))?;
        Some(format!("/{}/{}.{hash}.{kind}", options.site_pkg_dir, options.output_name))
    };
    let base = StaticSite::current().unwrap_or_default().base;
    let script = include_str!("scripts/start.js")
        .replace("\"WASM\"", &format!("\"{base}{}\"", path("wasm")?))
        .replace("\"GLUE\"", &format!("\"{base}{}\"", path("js")?));
    Some(view! { <script nonce=use_nonce() inner_html=script></script> })
}
