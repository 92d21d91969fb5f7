//! Renders the learner's own result above the summary: whether they have finished, and their tries at the incidents.

use leptos::prelude::*;

use super::content::{self, summary};
use super::progress::Progress;
use super::{Kind, LearningPath, PathStep, Track};
use crate::learn::incidents::{NOT_SOLVED, SOLVED, solved_at};
use crate::platform::embedded;
use crate::platform::reactive::{Each, piece};

/// Renders nothing for a visitor who has not begun the track.
pub fn show() -> AnyView {
    let (track, progress) = (Track::current(), Progress::stored());
    let path = track.select(&embedded::read::<LearningPath>().unwrap_or_default());
    piece(move || progress.has_begun(&path).then(|| result(track, &path, progress))).into_any()
}

fn result(track: Track, path: &LearningPath, progress: Progress) -> AnyView {
    let (done, all) =
        (path.main_steps().filter(|step| progress.is_done(step)).count(), path.main_steps().count());
    let title = if track == Track::Essentials { content::ESSENTIALS } else { content::FULL };
    let (headline, is_finished) = (summary::ending(title, done, all), (done == all).to_string());
    let incident = |step: &PathStep| {
        let result = match progress.tries(&step.name) {
            Some(tries) => solved_at(tries),
            None if progress.is_done(step) => SOLVED.to_owned(),
            None => NOT_SOLVED.to_owned(),
        };
        let (address, title, result) = (step.address(), step.title.clone(), result.to_lowercase());
        view! { <li><a href=address>{title}</a>": "{result}</li> }
    };
    let incidents = path.main_steps().filter(|step| step.kind == Kind::Incident).map(incident).each();
    view! { <div class="panel path-ending" data-testid="path-ending" data-finished=is_finished><p>{headline}</p><ul>{incidents}</ul></div> }
        .into_any()
}
