//! Renders the links along the learning path: a page's trail, its Next button, and the home page's Continue.

use leptos::prelude::*;

use super::progress::{self, Progress};
use super::{Kind, LearningPath};
use crate::pages::lessons;
use crate::platform::embedded;
use crate::platform::reactive::{Each, piece};
use crate::words::path as words;

const fn label(kind: Kind) -> &'static str {
    match kind {
        Kind::Lesson => words::LESSON,
        Kind::Challenge => words::CHALLENGE,
        Kind::Exercise => words::EXERCISE,
    }
}

/// Renders the steps of this page's topic and the next topic, and stores that the learner is here.
pub fn trail(kind: Kind, name: &str) -> Option<AnyView> {
    let path: LearningPath = embedded::read()?;
    let current = path.find(kind, name)?;
    progress::visit(current);
    if current.topic == path.topics {
        return None;
    }
    let steps = [Kind::Lesson, Kind::Challenge, Kind::Exercise].into_iter().filter_map(|each| {
        if each == kind {
            return Some(view! { <li aria-current="step">{label(each)}</li> }.into_any());
        }
        let step = path.of_topic(current.topic, each).next()?;
        Some(view! { <li><a href=step.address() title=step.title.clone()>{label(each)}</a></li> }.into_any())
    });
    let steps = steps.each();
    let next_topic = path.of_topic(current.topic + 1, Kind::Lesson).next();
    let next_topic = next_topic.map(
        |step| view! { <li class="path-next-topic"><a href=step.address()>{step.title.clone()}</a></li> },
    );
    let trail = view! {
        <nav class="path-trail" aria-label=words::TRAIL data-testid="path-trail">
            <a href=lessons::PAGE>{words::topic(current.topic + 1, path.topics)}</a>
            <ol>{steps}{next_topic}</ol>
        </nav>
    };
    Some(trail.into_any())
}

/// Renders the one button that leads on from a step.
pub fn next(kind: Kind, name: &str) -> AnyView {
    let path: LearningPath = embedded::read().unwrap_or_default();
    let (address, text) = match path.find(kind, name).and_then(|current| path.after(current)) {
        Some(step) => (step.address(), words::next(label(step.kind), &step.title)),
        None => (lessons::PAGE.to_owned(), words::AT_THE_END.to_owned()),
    };
    view! { <a class="button primary path-next" href=address data-testid="path-next">{text}</a> }.into_any()
}

/// Renders the link to the step at which the learner stopped; nothing for a new visitor.
pub fn resume() -> AnyView {
    let (path, progress) = (embedded::read::<LearningPath>().unwrap_or_default(), Progress::stored());
    let link = piece(move || {
        let step = progress.open_step(&path).filter(|_| !progress.is_empty())?;
        Some(
            view! { <a class="button path-next" href=step.address() data-testid="path-next">{words::resume(&step.title)}</a> },
        )
    });
    link.into_any()
}
