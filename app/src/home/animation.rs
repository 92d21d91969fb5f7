//! Shows a recording of the dashboard's flow where no live shop can be had. The style sheet decides when.

use leptos::prelude::*;

use super::install;
use crate::dashboard::scene_link::random_faults_address;
use crate::platform::static_site::StaticSite;

const ANIMATION_SHOWS: &str = "Orders and events move through an outbox, a broker and four consumers. \
    When the inbox is switched off, duplicates get through and orders ship twice.";
const HAS_NO_SHOP: &str =
    "This is a recording. The live shop needs JavaScript, websockets and a free place on the server.";
const NEEDS_SERVER: &str = "This is a recording. The live shop needs Interleave on your machine.";

/// The animation and its last frame, from the folder `public`.
const ANIMATION: &str = "/flow.gif";
const STILL: &str = "/preview.png";

/// Renders the recording. A visitor stops the motion by closing it.
pub(super) fn show() -> AnyView {
    let site = StaticSite::current();
    let (why, link) = match site {
        Some(_) => (NEEDS_SERVER, install::TITLE),
        None => (HAS_NO_SHOP, "Open the dashboard"),
    };
    let base = site.map(|site| site.base).unwrap_or_default();
    let (animation, still) = (format!("{base}{ANIMATION}"), format!("{base}{STILL}"));
    view! {
        <details class="home-animation panel" open data-testid="home-animation">
            <summary>"The live dashboard under random faults"</summary>
            <picture>
                <source media="(prefers-reduced-motion: reduce)" srcset=still />
                <img loading="lazy" src=animation alt=ANIMATION_SHOWS />
            </picture>
            <p class="quiet">{why}" "<a href=random_faults_address()>{link}</a></p>
        </details>
    }
    .into_any()
}
