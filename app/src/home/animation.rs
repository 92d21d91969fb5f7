//! Shows a recording of the dashboard's flow on a static site, which has no live shop.

use leptos::prelude::*;

use super::install;
use crate::dashboard::scene_link::random_faults_address;
use crate::platform::static_site::StaticSite;

const ANIMATION_SHOWS: &str = "Orders and events move through an outbox, a broker and four consumers. \
    When the inbox is switched off, duplicates get through and orders ship twice.";
const ANIMATION_IS_RECORDED: &str = "This is a recording. The live shop needs Interleave on your machine.";

/// The animation and its last frame, from the folder `public`.
const ANIMATION: &str = "/flow.gif";
const STILL: &str = "/preview.png";

/// Renders the recording; nothing on a server. A visitor stops the motion by closing it.
pub(super) fn show() -> Option<AnyView> {
    let base = StaticSite::current()?.base;
    let (animation, still) = (format!("{base}{ANIMATION}"), format!("{base}{STILL}"));
    let recording = view! {
        <details class="home-animation panel" open data-testid="home-animation">
            <summary>"The live dashboard under random faults"</summary>
            <picture>
                <source media="(prefers-reduced-motion: reduce)" srcset=still />
                <img loading="lazy" src=animation alt=ANIMATION_SHOWS />
            </picture>
            <p class="quiet">{ANIMATION_IS_RECORDED}" "<a href=random_faults_address()>{install::TITLE}</a></p>
        </details>
    };
    Some(recording.into_any())
}
