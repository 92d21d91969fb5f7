//! Renders the three ways on from the home page: the dashboard, learning, and tests of the user's own code.

use leptos::prelude::*;

use crate::dashboard;
use crate::frame::Section;
use crate::platform::static_site::StaticSite;
use crate::reference::recipes::with_code;
use crate::reference::services::report;
use crate::routes::route;

/// Describes the section Dashboard.
const DASHBOARD: &str =
    "Inject faults into a running shop, switch its protections, and deliver its messages by hand.";
const WATCH_FIRST: &str = "Switch a protection off, and its curve turns red.";
const WATCH_LINK: &str = "Watch the shop under random faults";
const TEACH: &str = "Teach a team in 90 minutes with `--playlist workshop`.";
/// Describes the section Your code.
const CHECK: &str = "`interleave test` finds the races in your own services, unchanged.";
const OWN_LINK: &str = "Test a service";

pub(super) fn show() -> AnyView {
    let title = |section: Section, testid: &'static str| {
        view! { <h2><a href=section.address() data-testid=testid>{section.title()}</a></h2> }
    };
    let about_dashboard = StaticSite::current()
        .map_or(DASHBOARD, |_| "Each scene plays one failure and its fix, beside the SQL that ran.");
    view! {
        <section class="home-door panel">
            {title(Section::Dashboard, "door-dashboard")}
            <p>{about_dashboard}</p>
            <p class="quiet live-only" data-testid="home-dashboard">
                {WATCH_FIRST}" "<a href=dashboard::scene_link::random_faults_address()>{WATCH_LINK}</a>
            </p>
        </section>
        <section class="home-door panel">
            {title(Section::Learn, "open-learn")}
            <p>"Learn the essentials in an hour, or go deeper with lessons, labs and challenges."</p>
            <p class="quiet" data-testid="home-workshop">
                {with_code(TEACH)}" "<a href=route::EXERCISES>"Try the exercises"</a>
            </p>
        </section>
        <section class="home-door panel" data-testid="home-own-code">
            {title(Section::Check, "open-sql")}
            <p>{with_code(CHECK)}" "<a href=route::SERVICES data-testid="open-services">{OWN_LINK}</a></p>
            {report::verdict()}
        </section>
    }
    .into_any()
}
