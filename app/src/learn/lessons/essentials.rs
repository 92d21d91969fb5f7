//! Renders the short track of the path: its offer at the top of Learn, and its own list.

use leptos::prelude::*;

use super::{Summary, Topic, TopicRow, duration, ending};
use crate::frame::set_title;
use crate::learn::lesson::finished_of;
use crate::learn::path::progress::Progress;
use crate::learn::path::{LearningPath, Track, content};
use crate::learn::subject::{Page, Subject};
use crate::platform::reactive::{Each, text};
use crate::platform::static_site::StaticSite;

pub(crate) const ESSENTIALS_ABOUT: &str = "Watch the four basic failures, and fix each in a few lines of SQL. Then diagnose \
    three incidents from a shop's rows. There is nothing more to install: these exercises use PostgreSQL \
    if you have it, and otherwise the built-in SQLite.";
/// A static site has no exercises.
const ESSENTIALS_RECORDED: &str =
    "Watch the four basic failures and their fixes. Then diagnose three incidents from a shop's rows.";
const SHARED: &str = "What you solve here also counts on:";

fn about() -> &'static str {
    if StaticSite::current().is_some() { ESSENTIALS_RECORDED } else { ESSENTIALS_ABOUT }
}

pub(super) fn offer(path: &LearningPath, progress: Progress) -> AnyView {
    let steps = Vec::from_iter(path.main_steps().cloned());
    let done =
        text(move || finished_of(steps.iter().filter(|step| progress.is_done(step)).count(), steps.len()));
    let (address, duration) = (Track::Essentials.overview(), duration(path));
    view! {
        <section class="path-offer panel" aria-labelledby="essentials">
            <h2 id="essentials">{content::ESSENTIALS}{duration}</h2>
            <p>{about()}</p>
            <p class="challenges-done">
                <a class="button primary" href=address data-testid="path-essentials">"Take the essentials"</a>
                <span class="quiet" data-testid="essentials-done">{done}</span>
            </p>
        </section>
    }
    .into_any()
}

pub(super) fn page(path: LearningPath, progress: Progress) -> AnyView {
    set_title(|| crate::ui::labels::titled(content::ESSENTIALS));
    let chapters = content::CHAPTERS.iter().enumerate();
    let topics = chapters.filter_map(|(index, chapter)| Topic::at(&path, index, chapter.title, chapter.aim));
    let rows: Vec<AnyView> =
        topics.map(|topic| view! { <li><TopicRow topic progress /></li> }.into_any()).collect();
    let lab = |chapter: &content::Chapter| {
        let href = Subject::sharing(Page::Scene, chapter.scene).next()?.address(Page::Lab)?;
        Some(view! { <a href=href>{chapter.title}</a> })
    };
    let labs = content::CHAPTERS.iter().filter_map(lab).each();
    let (ending, duration) = (ending(&path, progress), duration(&path));
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{content::ESSENTIALS}{duration}</h1>
                <p>{about()}</p>
                <Summary path progress />
            </div>
            <section class="path panel" aria-labelledby="chapters">
                <div class="path-head"><h2 id="chapters">"Four failures"</h2></div>
                <ol>{rows}</ol>
            </section>
            {ending}
            <p class="reference-links" data-testid="essentials-labs">"Change every setting in a lab:"{labs}</p>
            <p class="reference-links">{SHARED}<a href=Track::Full.switch_address() data-testid="path-full">{content::FULL}</a></p>
        </div>
    }
    .into_any()
}
