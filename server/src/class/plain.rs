//! Renders the pages that load no wasm, such as join, room, vote and talk, in the app's frame.
//!
//! Their style and scripts are inline, because a client that has not joined cannot load files.

use app::frame::{ClassScripts, Footer, Header, Location, MAIN, RoomScript, ThemeScript};
pub(super) use app::pictures::step_view::with_code;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::Html;
use leptos::nonce::Nonce;
use leptos::prelude::*;

use crate::http::headers::PageNonce;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The opening tag of the paragraph with the number of votes, as `Count` renders it.
pub const COUNT: &str = "<p role=\"status\" class=\"count\">";
/// The parts of the app's style sheet that these pages use, and their own rules.
const STYLE: &str = concat!(
    include_str!("../../../style/fonts.css"),
    include_str!("../../../style/tokens.css"),
    include_str!("../../../style/inks.css"),
    include_str!("../../../style/reset.css"),
    include_str!("../../../style/base.css"),
    include_str!("../../../style/parts/button.css"),
    include_str!("../../../style/parts/class-banner.css"),
    include_str!("../../../style/parts/timeline.css"),
    include_str!("../../../style/parts/run-picture.css"),
    include_str!("../../../style/pages/frame.css"),
    include_str!("plain/style.css"),
    include_str!("plain/desk.css"),
    include_str!("../../../style/parts/slide.css"),
    include_str!("plain/slide.css"),
    include_str!("../../../style/parts/step-view.css"),
);
const LIVE_SCRIPT: &str = include_str!("plain/live.js");
const FIT_SCRIPT: &str = include_str!("plain/fit.js");

/// The document around a page's body. As an extractor, it is that of a classroom page.
pub(crate) struct Layout {
    /// The nonce of the request's content security policy.
    pub nonce: Nonce,
    pub location: Location,
    /// Whether the header links to the class.
    pub is_shared: bool,
    pub scripts: Option<ClassScripts>,
}

impl FromRequestParts<AppState> for Layout {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let nonce = parts.extensions.get::<PageNonce>().cloned();
        let PageNonce(nonce) = nonce.ok_or_else(|| ApiError::Broken("a page has no nonce".to_owned()))?;
        let scripts = super::scripts::for_client(state, &parts.headers);
        Ok(Self { nonce, location: Location::Class, is_shared: state.share.is_some(), scripts })
    }
}

impl Layout {
    /// Renders a page.
    pub(crate) fn page(&self, title: &str, body: impl IntoView) -> Html<String> {
        self.document(title, None, body.to_html())
    }

    /// Renders a page that the browser keeps current: at this interval, and at once when the room changes.
    pub(crate) fn polled(&self, title: &str, seconds: u32, body: impl IntoView) -> Html<String> {
        self.document(title, Some(seconds), body.to_html())
    }

    /// Renders an inline script.
    pub(crate) fn script(&self, source: &'static str) -> AnyView {
        view! { <script nonce=self.nonce.to_string() inner_html=source></script> }.into_any()
    }

    fn document(&self, title: &str, poll_s: Option<u32>, body: String) -> Html<String> {
        let poll = poll_s.map(|seconds| self.live_script(seconds));
        let (location, is_shared, nonce) = (self.location, self.is_shared, self.nonce.to_string());
        let (tab_title, title) = (app::ui::labels::titled(title), title.to_owned());
        let footer = (location != Location::Join).then(|| view! { <Footer /> }.into_any());
        let is_in_room = is_shared && location != Location::Join;
        let html = Owner::new().with(|| {
            provide_context(self.nonce.clone());
            let document = view! {
                <!DOCTYPE html>
                <html lang="en" data-shared=is_shared>
                    <head>
                        <meta charset="utf-8" />
                        <meta name="viewport" content="width=device-width, initial-scale=1" />
                        <title>{tab_title}</title>
                        <link rel="icon" href="/favicon.svg" type="image/svg+xml" />
                        <ThemeScript />
                        <style nonce=nonce inner_html=STYLE></style>
                        {poll}
                        {self.scripts.is_some().then(|| self.script(FIT_SCRIPT))}
                        {is_in_room.then(|| view! { <RoomScript /> })}
                        {self.scripts.clone().map(ClassScripts::render)}
                    </head>
                    <body>
                        <Header location />
                        <main id=MAIN tabindex="-1" class="plain">
                            <h1>{title}</h1>
                            <div class="plain-body panel" inner_html=body></div>
                        </main>
                        {footer}
                    </body>
                </html>
            };
            document.to_html()
        });
        // These pages are not hydrated, and in <title> leptos' markers would show. Users' text is escaped, so it has none.
        Html(html.replace("<!>", ""))
    }

    /// Renders the script that keeps the page current. Without JavaScript, the page reloads.
    fn live_script(&self, seconds: u32) -> AnyView {
        view! {
            <noscript><meta http-equiv="refresh" content=seconds.to_string() /></noscript>
            <script nonce=self.nonce.to_string() data-seconds=seconds.to_string() inner_html=LIVE_SCRIPT></script>
        }
        .into_any()
    }
}

/// Renders a page outside the classroom. `body` is HTML. With `refresh_s`, the browser polls for changes at that interval.
pub fn page(nonce: &Nonce, title: &str, refresh_s: Option<u32>, body: &str) -> Html<String> {
    let layout = Layout { nonce: nonce.clone(), location: Location::Other, is_shared: false, scripts: None };
    layout.document(title, refresh_s, body.to_owned())
}

/// A link that looks like a button.
#[component]
pub(super) fn LinkButton(
    #[prop(into)] href: String,
    label: &'static str,
    /// Marks the page's main action.
    #[prop(optional)]
    primary: bool,
) -> impl IntoView {
    let class = if primary { "button primary" } else { "button" };
    view! { <a href=href class=class>{label}</a> }
}

/// A problem, which screen readers announce.
#[component]
pub(super) fn Alert(#[prop(into)] text: String) -> impl IntoView {
    view! { <p role="alert">{text}</p> }
}

/// A count, whose changes screen readers announce.
#[component]
pub(super) fn Count(text: String) -> impl IntoView {
    view! { <p role="status" class="count">{text}</p> }
}

/// Whether a link leads to a page of this server. A second slash would lead to another host, and browsers remove
/// control characters before they look for one (<https://url.spec.whatwg.org/#concept-basic-url-parser>).
pub(crate) fn is_local_link(link: &str) -> bool {
    let misleads = |character: char| character == '\\' || character.is_control();
    link.starts_with('/') && !link.starts_with("//") && !link.contains(misleads)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_to_other_hosts_are_not_local() {
        assert!(is_local_link("/labs/stock?seed=1#stage"));
        for foreign in
            ["//evil.example", "/\t/evil.example", "/\\evil.example", "/\r\n/evil.example", "https://x"]
        {
            assert!(!is_local_link(foreign), "{foreign:?}");
        }
    }
}
