//! Renders the short track of the path: its offer at the top of Learn, and its own list.

use leptos::prelude::*;

use super::{PAGE, Summary, Topic, TopicRow, duration, ending};
use crate::pages::frame::set_title;
use crate::pages::path::progress::Progress;
use crate::pages::path::{LearningPath, Track};
use crate::platform::reactive::text;
use crate::platform::static_site::StaticSite;
use crate::words::lesson::finished_of;
use crate::words::path as words;

fn about() -> &'static str {
    if StaticSite::current().is_some() { words::ESSENTIALS_RECORDED } else { words::ESSENTIALS_ABOUT }
}

pub(super) fn offer(path: &LearningPath, progress: Progress) -> AnyView {
    let steps = Vec::from_iter(path.main_steps().cloned());
    let done =
        text(move || finished_of(steps.iter().filter(|step| progress.is_done(step)).count(), steps.len()));
    let (address, duration) = (Track::Essentials.overview(), duration(path));
    view! {
        <section class="path-offer panel" aria-labelledby="essentials">
            <h2 id="essentials">{words::ESSENTIALS}{duration}</h2>
            <p>{about()}</p>
            <p class="challenges-done">
                <a class="button primary" href=address data-testid="path-essentials">{words::TO_ESSENTIALS}</a>
                <span class="quiet" data-testid="essentials-done">{done}</span>
            </p>
        </section>
    }
    .into_any()
}

pub(super) fn page(path: LearningPath, progress: Progress) -> AnyView {
    set_title(|| crate::words::titled(words::ESSENTIALS));
    let chapters = words::CHAPTERS.iter().enumerate();
    let topics = chapters.filter_map(|(index, chapter)| Topic::at(&path, index, chapter.title, chapter.aim));
    let rows: Vec<AnyView> =
        topics.map(|topic| view! { <li><TopicRow topic progress /></li> }.into_any()).collect();
    let (ending, duration) = (ending(&path, progress), duration(&path));
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{words::ESSENTIALS}{duration}</h1>
                <p>{about()}</p>
                <Summary path progress />
            </div>
            <section class="path panel" aria-labelledby="chapters">
                <div class="path-head"><h2 id="chapters">{words::FAILURES}</h2></div>
                <ol>{rows}</ol>
            </section>
            {ending}
            <p class="reference-links">{words::SHARED}<a href=PAGE data-testid="path-full">{words::FULL}</a></p>
        </div>
    }
    .into_any()
}
