//! Tells the visitor of a static site that it plays recordings, and how to start a server.

use leptos::prelude::*;

use crate::frame::set_title;
use crate::learn::lessons;
use crate::platform::static_site::{INSTALL_PAGE, StaticSite};
use crate::reference::recipes::with_code;

/// The link in the notice, and the title of the page.
pub(crate) const TITLE: &str = "Run it yourself";
const ABOUT: &str = "The live shop, the labs, the challenges, the exercises and the tests of your own code run real \
    transactions. They need Interleave on your machine.";
const WITH_DOCKER: &str = "Build and start it with Docker:";
const DOCKER_COMMAND: &str = "docker compose up";
const WITH_RUST: &str = "Or with Rust:";
const OPEN: &str = "Open the link that it prints.";
/// Precedes the path of the link that led here.
const WANTED: &str = "Your link leads to this path on that server:";
const TO_LESSONS: &str = "Open the lessons";

/// Renders the line above the header; nothing on a server.
pub(crate) fn notice() -> Option<AnyView> {
    let text = notice_text(&StaticSite::current()?.databases);
    Some(view! { <p class="static-notice" data-testid="static-notice">{text}<a href=INSTALL_PAGE>{TITLE}</a></p> }.into_any())
}

/// Renders the page to which all links lead that need a server.
pub fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    let repository = StaticSite::current().and_then(|site| site.repository);
    let clone = repository.as_deref().map(|address| command(&clone_command(address)));
    let source = repository.map(|address| view! { <a class="button" href=address>"Source and manual"</a> });
    view! {
        <article class="reference install" data-testid="install">
            <h1>{TITLE}</h1>
            <p>{ABOUT}</p>
            <ol class="panel">
                <li>"Get Interleave's source, and open a terminal in its folder."{clone}</li>
                <li>{WITH_DOCKER}{command(DOCKER_COMMAND)}{WITH_RUST}{command("./dev")}</li>
                // `static-site.js` fills in the path.
                <li>{OPEN}<div id="wanted-page" hidden>{WANTED}{command("")}</div></li>
            </ol>
            <p>{with_code("If `interleave` is already installed, run `interleave serve --open`.")}</p>
            <p class="reference-links"><a class="button primary" href=lessons::PAGE>{TO_LESSONS}</a>{source}</p>
        </article>
    }
    .into_any()
}

fn command(text: &str) -> AnyView {
    view! { <pre class="command"><code>{text.to_owned()}</code></pre> }.into_any()
}

/// The notice on every page.
fn notice_text(databases: &[String]) -> String {
    format!("This site plays recordings of real runs on {}. ", databases.join(" and "))
}

fn clone_command(repository: &str) -> String {
    format!("git clone {repository} interleave\ncd interleave")
}
