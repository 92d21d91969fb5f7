//! Tells the visitor of a static site that it plays recordings, and how to start a server.

use leptos::prelude::*;

use super::frame::set_title;
use super::lessons;
use super::recipes::with_code;
use crate::platform::static_site::{INSTALL_PAGE, StaticSite};
use crate::words::static_site as words;

/// Renders the line above the header; nothing on a server.
pub(super) fn notice() -> Option<AnyView> {
    let text = words::notice(&StaticSite::current()?.databases);
    Some(view! { <p class="static-notice" data-testid="static-notice">{text}<a href=INSTALL_PAGE>{words::TITLE}</a></p> }.into_any())
}

/// Renders the page to which all links lead that need a server.
pub fn show() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let repository = StaticSite::current().and_then(|site| site.repository);
    let clone = repository.as_deref().map(|address| command(&words::clone_command(address)));
    let source = repository.map(|address| view! { <a class="button" href=address>{words::REPOSITORY}</a> });
    view! {
        <article class="reference install" data-testid="install">
            <h1>{words::TITLE}</h1>
            <p>{words::ABOUT}</p>
            <ol class="panel">
                <li>{words::GET_SOURCE}{clone}</li>
                <li>{words::WITH_DOCKER}{command(words::DOCKER_COMMAND)}{words::WITH_RUST}{command(words::RUST_COMMAND)}</li>
                // `static-site.js` fills in the path.
                <li>{words::OPEN}<div id="wanted-page" hidden>{words::WANTED}{command("")}</div></li>
            </ol>
            <p>{with_code(words::INSTALLED)}</p>
            <p class="reference-links"><a class="button primary" href=lessons::PAGE>{words::TO_LESSONS}</a>{source}</p>
        </article>
    }
    .into_any()
}

fn command(text: &str) -> AnyView {
    view! { <pre class="command"><code>{text.to_owned()}</code></pre> }.into_any()
}
