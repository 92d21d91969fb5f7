//! Renders the three ways on from the home page: the dashboard, learning, and tests of the user's own code.

use leptos::prelude::*;

use crate::pages::frame::Section;
use crate::pages::recipes::with_code;
use crate::pages::services::report;
use crate::pages::{dashboard, route};
use crate::platform::static_site::StaticSite;
use crate::words::{home as words, static_site};

pub(super) fn show() -> AnyView {
    let title = |section: Section, testid: &'static str| {
        view! { <h2><a href=section.address() data-testid=testid>{section.title()}</a></h2> }
    };
    let about_dashboard = StaticSite::current().map_or(words::DASHBOARD, |_| static_site::DASHBOARD);
    view! {
        <section class="home-door panel">
            {title(Section::Dashboard, "door-dashboard")}
            <p>{about_dashboard}</p>
            <p class="quiet live-only" data-testid="home-dashboard">
                {words::WATCH_FIRST}" "<a href=dashboard::scene_link::random_faults_address()>{words::WATCH_LINK}</a>
            </p>
        </section>
        <section class="home-door panel">
            {title(Section::Learn, "open-learn")}
            <p>{words::LEARN}</p>
            <p class="quiet" data-testid="home-workshop">
                {with_code(words::TEACH)}" "<a href=route::EXERCISES>{words::TEACH_LINK}</a>
            </p>
        </section>
        <section class="home-door panel" data-testid="home-own-code">
            {title(Section::Check, "open-sql")}
            <p>{with_code(words::CHECK)}" "<a href=route::SERVICES data-testid="open-services">{words::OWN_LINK}</a></p>
            {report::verdict()}
        </section>
    }
    .into_any()
}
