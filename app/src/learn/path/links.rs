//! Renders the links along the learning path: a page's trail, its Next button, and the home page's Continue.

use leptos::prelude::*;
use model::shop::incidents::INCIDENTS;

use super::progress::{self, Progress};
use super::{Kind, LearningPath, PATH_KEY, PathStep, Track, content, summary};
use crate::learn::lesson::prose;
use crate::platform::embedded;
use crate::platform::reactive::{Each, effect, piece};
use crate::routes::address;

const INCIDENT: &str = "Incident";
const EXTRA: &str = "Extra";
const BACK: &str = "Back to the essentials";

const fn label(kind: Kind) -> &'static str {
    match kind {
        Kind::Lesson => "Lesson",
        Kind::Scene => content::SCENE,
        Kind::Challenge => "Challenge",
        Kind::Exercise => "Exercise",
        Kind::Incident => INCIDENT,
    }
}

/// The steps of the learner's track.
fn path() -> LearningPath {
    Track::current().select(&embedded::read().unwrap_or_default())
}

/// Whether a learner of the essentials is on a page that is none of their steps.
fn is_detour(path: &LearningPath, kind: Kind, name: &str) -> bool {
    Track::current() == Track::Essentials && path.find(kind, name).is_none()
}

/// Says where on the path a step is.
fn position(path: &LearningPath, step: &PathStep) -> String {
    match (step.kind, step.track) {
        (Kind::Incident, _) => {
            let before = INCIDENTS.iter().take_while(|incident| incident.name != step.name).count();
            position_text(INCIDENT, before + 1, INCIDENTS.len())
        }
        (_, Track::Essentials) => position_text("Chapter", step.topic + 1, path.topics),
        (_, Track::Full) => topic(step.topic + 1, path.topics),
    }
}

/// Renders the steps of this page's topic and Skip, and stores that the learner is here.
pub fn trail(kind: Kind, name: &str) -> Option<AnyView> {
    let path = path();
    if is_detour(&path, kind, name) {
        let back = view! { <a href=Track::Essentials.overview() data-testid="path-back">{BACK}</a> };
        return Some(view! { <nav class="path-trail" aria-label="Learning path" data-testid="path-trail">{back}</nav> }.into_any());
    }
    let current = path.find(kind, name)?;
    progress::visit(current);
    // The steps go by their numbers, because "Lesson" and "Exercise" are the links of the subject's strip.
    let steps =
        path.main_steps().filter(|step| step.topic == current.topic).zip(1..).map(|(step, number)| {
            let name = step_text(number);
            if step == current {
                return view! { <li aria-current="step">{name}</li> }.into_any();
            }
            let title = format!("{}: {}", label(step.kind), step.title);
            view! { <li><a href=step.address() title=title>{name}</a></li> }.into_any()
        });
    let steps = (current.topic < path.topics).then(|| steps.each());
    let extra = current.is_extra.then(|| view! { <li aria-current="step">{EXTRA}</li> });
    let (onward, title) = onward(&path, kind, name);
    let trail = view! {
        <nav class="path-trail" aria-label="Learning path" data-testid="path-trail">
            <a href=current.track.overview()>{position(&path, current)}</a>
            <ol>{steps}{extra}</ol>
            <a class="path-skip" href=onward title=title data-testid="path-skip">"Skip"</a>
        </nav>
    };
    Some(trail.into_any())
}

/// The address and the text of the link that leads on from a step.
fn onward(path: &LearningPath, kind: Kind, name: &str) -> (String, String) {
    match path.find(kind, name).and_then(|current| path.after(current)) {
        Some(step) => (step.address(), next_text(label(step.kind), &step.title)),
        None if is_detour(path, kind, name) => (Track::Essentials.overview(), BACK.to_owned()),
        None => (Track::current().address(summary::PAGE), "Next: the summary".to_owned()),
    }
}

/// Renders the one button that leads on from a step.
pub fn next(kind: Kind, name: &str) -> AnyView {
    let (address, text) = onward(&path(), kind, name);
    view! { <a class="button primary path-next" href=address data-testid="path-next">{text}</a> }.into_any()
}

/// Renders the quiet link beside Next. It leads to the list if there is nothing to skip.
pub fn skip_to(kind: Kind, name: &str, testid: &'static str) -> AnyView {
    let path = path();
    let target = path
        .find(kind, name)
        .and_then(|current| path.skip_target(current).filter(|target| Some(*target) != path.after(current)));
    let (address, text) = match target {
        Some(step) if step.is_extra => (step.address(), extra_text(&step.title)),
        Some(step) => (step.address(), content::skip_to(&step.title)),
        None => (Track::current().overview(), "Back to the path".to_owned()),
    };
    view! { <a class="path-aside" href=address data-testid=testid>{text}</a> }.into_any()
}

/// Whether the scene page was opened as a step of the path.
pub fn is_scene_on_path() -> bool {
    address::initial_value(PATH_KEY).is_some()
}

/// The address and the text of the link that leads on from a scene; none if the path lacks the scene.
pub fn after_scene(name: &str) -> Option<(String, String)> {
    let path = path();
    let is_known = path.find(Kind::Scene, name).is_some() || is_detour(&path, Kind::Scene, name);
    is_known.then(|| onward(&path, Kind::Scene, name))
}

/// Renders the trail and the introduction of a scene on the path, and stores when the scene is finished.
pub fn scene_guide(name: Memo<&'static str>, is_finished: impl Fn() -> bool + 'static) -> AnyView {
    effect(move || {
        if is_finished() {
            progress::finish_scene(name.get());
        }
    });
    let guide = piece(move || {
        let trail = trail(Kind::Scene, name.get())?;
        let mut ideas = content::SCENES.into_iter().chain(content::ESSENTIAL_SCENES);
        let idea = ideas.find(|(scene, _)| *scene == name.get());
        let idea = idea.map(|(_, idea)| prose::paragraphs(&[idea.to_owned()]));
        Some(view! { <div class="path-guide" data-testid="path-guide">{trail}{idea}</div> })
    });
    guide.into_any()
}

/// Renders the link to the step at which the learner stopped; nothing for a new visitor.
pub fn resume() -> AnyView {
    let (path, progress) = (embedded::read::<LearningPath>().unwrap_or_default(), Progress::stored());
    let link = piece(move || {
        let path = Track::current().select(&path);
        let step = progress.open_step(&path).filter(|_| !progress.is_empty())?;
        Some(
            view! { <a class="button path-next" href=step.address() data-testid="path-next">{resume_text(&step.title)}</a> },
        )
    });
    link.into_any()
}

/// A topic's position on the path. A teacher's own exercises follow the last topic.
fn topic(number: usize, all: usize) -> String {
    if number > all {
        crate::learn::lesson::MORE_EXERCISES.to_owned()
    } else {
        format!("Topic {number} of {all}")
    }
}

fn position_text(kind: &str, number: usize, all: usize) -> String {
    format!("{kind} {number} of {all}")
}

/// A quiet link to a step that Next leaves out.
fn extra_text(title: &str) -> String {
    format!("{EXTRA}: {title}")
}

/// The button that leads to the next step.
fn next_text(kind: &str, title: &str) -> String {
    format!("Next {}: {title}", kind.to_lowercase())
}

/// The home page's link to the step at which the learner stopped.
fn resume_text(title: &str) -> String {
    format!("Continue: {title}")
}

/// A step in the trail of its topic.
fn step_text(number: usize) -> String {
    format!("Step {number}")
}
