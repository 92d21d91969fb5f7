//! Shows a recording of the dashboard's flow on a static site, which has no live shop.

use leptos::prelude::*;

use crate::pages::dashboard::scene_link::random_faults_address;
use crate::platform::static_site::StaticSite;
use crate::words::{home as words, static_site};

/// The animation and its last frame, from the folder `public`.
const ANIMATION: &str = "/flow.gif";
const STILL: &str = "/preview.png";

/// Renders the recording; nothing on a server. A visitor stops the motion by closing it.
pub(super) fn show() -> Option<AnyView> {
    let base = StaticSite::current()?.base;
    let (animation, still) = (format!("{base}{ANIMATION}"), format!("{base}{STILL}"));
    let recording = view! {
        <details class="home-animation panel" open data-testid="home-animation">
            <summary>{words::ANIMATION}</summary>
            <picture>
                <source media="(prefers-reduced-motion: reduce)" srcset=still />
                <img loading="lazy" src=animation alt=words::ANIMATION_SHOWS />
            </picture>
            <p class="quiet">{words::ANIMATION_IS_RECORDED}" "<a href=random_faults_address()>{static_site::TITLE}</a></p>
        </details>
    };
    Some(recording.into_any())
}
