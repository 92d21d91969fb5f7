//! Renders the ways on from the home page: the four subjects, and learning, teaching and tests of the user's own code.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;

use crate::dashboard::scene_link::scene_address;
use crate::frame::Section;
use crate::labs;
use crate::learn::path::Track;
use crate::learn::path::content::{CHAPTERS, Chapter};
use crate::platform::reactive::Each;
use crate::reference::recipes::with_code;
use crate::reference::services::report;
use crate::routes::route;

const TEACH: &str =
    "`interleave serve --playlist short` gives you a talk of 20 minutes, with slides and notes.";
const WORKSHOP: &str =
    "With `--share --playlist workshop`, a class votes and solves exercises for 90 minutes.";
const CHECK: &str = "`interleave test` finds the races in your own services, unchanged.";

/// Renders each subject with the link to its first scene.
pub(super) fn subjects() -> AnyView {
    let subject = |chapter: &Chapter| {
        let scene = SceneSpec::named(chapter.scene)?;
        Some(view! {
            <a class="panel" href=scene_address(scene, Vec::new()) data-testid=format!("home-scene-{}", scene.name)>
                <h2>{chapter.title}</h2>
                <p>{chapter.aim}</p>
                <b>"Scene: "{scene.title}</b>
            </a>
        })
    };
    CHAPTERS.iter().filter_map(subject).each().into_any()
}

pub(super) fn show() -> AnyView {
    let title = |section: Section, testid: &'static str| {
        view! { <h2><a href=section.address() data-testid=testid>{section.title()}</a></h2> }
    };
    view! {
        <section class="home-door">
            {title(Section::Learn, "open-learn")}
            <p>
                "Take "<a href=Track::Essentials.overview() data-testid="open-essentials">"the essentials"</a>
                " in an hour, or go deeper with lessons and "<a href=labs::PAGE data-testid="open-labs">"labs"</a>"."
            </p>
        </section>
        <section class="home-door" data-testid="home-workshop">
            <h2>"Teach"</h2>
            <p>{with_code(TEACH)}</p>
            <p class="quiet">{with_code(WORKSHOP)}" "<a href=route::EXERCISES>"Try the exercises"</a></p>
        </section>
        <section class="home-door" data-testid="home-own-code">
            {title(Section::Check, "open-sql")}
            <p>{with_code(CHECK)}" "<a href=route::SERVICES data-testid="open-services">"Test a service"</a></p>
            {report::verdict()}
        </section>
    }
    .into_any()
}
