//! Renders the home page: a live shop, the four subjects, and the ways on. Without a shop, a recording takes its place.

mod animation;
mod doors;
pub(crate) mod install;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;

use crate::dashboard::scene_link::scene_address;
use crate::frame::set_title;
use crate::platform::reactive::fixed;
use crate::platform::static_site::StaticSite;
use crate::routes::lazy::{LazyPart, lazy};
use crate::ui::labels::NAME;

/// The heading.
pub(crate) const PRODUCT: &str = "Break data on purpose, then fix it.";
const ABOUT: &str = "See how races, duplicates and outages damage a real database, learn each fix, and find those bugs in your own services.";

/// Renders the home page.
pub fn show() -> AnyView {
    set_title(|| format!("{NAME}: see and fix data integrity bugs"));
    let shop = if StaticSite::current().is_some() {
        let first_scene = scene_address(SceneSpec::first(), Vec::new());
        view! { <a class="button primary home-open" href=first_scene data-testid="open-scenes">"Play the first scene"</a> }.into_any()
    } else {
        lazy(LazyPart::Preview, "home-live")
    };
    view! {
        <div class="home">
            <div class="home-start">
                <div class="home-head">
                    <h1>{PRODUCT}</h1>
                    <p>{ABOUT}</p>
                </div>
                {shop}
                {fixed("home-recording", animation::show)}
            </div>
            {lazy(LazyPart::Resume, "home-resume")}
            {fixed("home-subjects", doors::subjects)}
            {fixed("home-doors", doors::show)}
        </div>
    }
    .into_any()
}
