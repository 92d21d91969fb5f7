//! Defines the learning path: each topic's lesson, the steps that cause and fix its bug, then the incidents and a summary.
//!
//! A topic's other steps are extra. From each of them, Next leads back onto the path.

pub(crate) mod content;
pub(crate) mod ending;
pub(crate) mod links;
pub(crate) mod progress;
pub mod summary;
mod track;

use model::shop::incidents::{self, INCIDENTS};
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;
use model::teaching::lesson_file::{Lessons, Next, NextKind};
use serde::{Deserialize, Serialize};

pub(crate) use self::track::Track;
use super::lessons;
use super::outline::{ExerciseLink, Outline};
use crate::dashboard;
use crate::learn::challenges::links::play_address;
use crate::platform::embedded::Embedded;
use crate::routes::route::EXERCISES;

/// Names the track in an address. A scene is a step of the path only with this key.
pub(crate) const PATH_KEY: &str = "path";

/// The kinds of step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    Lesson,
    Scene,
    Challenge,
    Exercise,
    Incident,
}

impl Kind {
    /// An estimate of the minutes that a newcomer needs for such a step.
    const fn minutes(self) -> usize {
        match self {
            Self::Scene | Self::Challenge => 3,
            Self::Incident => 5,
            Self::Lesson | Self::Exercise => 8,
        }
    }
}

/// One page of a topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PathStep {
    /// The index of the topic's lesson. A teacher's own exercises follow the last topic, and then the incidents.
    pub topic: usize,
    pub kind: Kind,
    pub name: String,
    pub title: String,
    /// Whether Next and the progress leave this step out.
    pub is_extra: bool,
    #[serde(skip)]
    pub track: Track,
    /// For a lesson, the sets of questions whose answers finish it, by number.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub finished_by: Vec<Vec<usize>>,
}

impl PathStep {
    fn new(topic: usize, kind: Kind, name: &str, title: &str) -> Self {
        Self {
            topic,
            kind,
            name: name.to_owned(),
            title: title.to_owned(),
            is_extra: false,
            track: Track::Full,
            finished_by: Vec::new(),
        }
    }

    /// An exercise is extra if the server lacks its database, so that the path can still be finished.
    fn of_exercise(topic: usize, exercise: &ExerciseLink, catalog: &Catalog) -> Self {
        let ExerciseLink { name, title, database, .. } = exercise;
        let is_extra = catalog.engines_of("store").any(|store| store.title == *database && !store.available);
        Self { is_extra, ..Self::new(topic, Kind::Exercise, name, &exercise_title(title, database)) }
    }

    pub fn address(&self) -> String {
        let page = match self.kind {
            Kind::Lesson => format!("{}/{}", lessons::PAGE, self.name),
            Kind::Scene => {
                return format!("{}?scene={}&{PATH_KEY}={}", dashboard::PAGE, self.name, self.track.name());
            }
            Kind::Challenge => play_address(&self.name),
            Kind::Exercise => format!("{EXERCISES}/{}", self.name),
            Kind::Incident => format!("{}/{}", incidents::PAGE, self.name),
        };
        self.track.address(&page)
    }
}

/// All steps, in teaching order. The server provides this as a context to the pages on the path.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct LearningPath {
    pub(crate) steps: Vec<PathStep>,
    pub(crate) topics: usize,
}

impl Embedded for LearningPath {
    const ELEMENT: &'static str = "learning-path";
}

impl LearningPath {
    /// Assigns every challenge and exercise to a topic. A step that follows two lessons stays with the first.
    pub fn with_lessons(catalog: &Catalog, outline: &Outline, lessons: &Lessons) -> Self {
        let mut path = Self { steps: Vec::new(), topics: catalog.lessons.len() };
        for (topic, lesson) in catalog.lessons.iter().enumerate() {
            let file = lessons.get(&lesson.name);
            let finished_by = file.map(|file| file.finished_by()).unwrap_or_default();
            path.steps.push(PathStep {
                finished_by,
                ..PathStep::new(topic, Kind::Lesson, &lesson.name, &lesson.title)
            });
            for Next { kind, name, is_extra, .. } in file.into_iter().flat_map(|file| &file.then) {
                let titled = |kind, title: &str| PathStep::new(topic, kind, name, title);
                let step = match kind {
                    NextKind::Scene => SceneSpec::named(name).map(|scene| titled(Kind::Scene, scene.title)),
                    NextKind::Challenge => {
                        catalog.challenge(name).map(|it| titled(Kind::Challenge, &it.title))
                    }
                    NextKind::Exercise => {
                        let exercise = outline.0.iter().find(|exercise| exercise.name == *name);
                        exercise.map(|exercise| PathStep::of_exercise(topic, exercise, catalog))
                    }
                };
                let step = step.filter(|step| path.find(step.kind, name).is_none());
                path.steps.extend(step.map(|step| PathStep { is_extra: *is_extra || step.is_extra, ..step }));
            }
        }
        for exercise in &outline.0 {
            if path.find(Kind::Exercise, &exercise.name).is_none() {
                path.steps.push(PathStep::of_exercise(path.topics, exercise, catalog));
            }
        }
        path.add_incidents();
        path
    }

    fn add_incidents(&mut self) {
        let topic = self.topics + 1;
        self.steps.extend(INCIDENTS.iter().map(|it| PathStep::new(topic, Kind::Incident, it.name, it.title)));
    }

    /// Puts exercises into the order of the path, so that their numbers rise along it.
    #[must_use]
    pub fn sorted(&self, mut outline: Outline) -> Outline {
        outline.0.sort_by_key(|exercise| {
            self.steps.iter().position(|step| step.kind == Kind::Exercise && step.name == exercise.name)
        });
        outline
    }

    /// The estimated time for the steps that Next visits.
    pub(crate) fn minutes(&self) -> usize {
        self.main_steps().map(|step| step.kind.minutes()).sum()
    }

    /// Removes the challenges and the exercises, which need a server.
    #[must_use]
    pub fn lessons_only(mut self) -> Self {
        self.steps.retain(|step| matches!(step.kind, Kind::Lesson | Kind::Scene | Kind::Incident));
        self
    }

    /// The steps that Next visits.
    pub(crate) fn main_steps(&self) -> impl Iterator<Item = &PathStep> {
        self.steps.iter().filter(|step| !step.is_extra)
    }

    fn find(&self, kind: Kind, name: &str) -> Option<&PathStep> {
        self.steps.iter().find(|step| step.kind == kind && step.name == name)
    }

    /// The step to which Next leads; none before the summary.
    fn after(&self, current: &PathStep) -> Option<&PathStep> {
        self.steps.iter().skip_while(|step| *step != current).skip(1).find(|step| !step.is_extra)
    }

    /// The topic's next task of the same kind, or else the start of the next topic. No lesson is passed.
    fn skip_target(&self, current: &PathStep) -> Option<&PathStep> {
        let mut later = self.steps.iter().skip_while(|step| *step != current).skip(1);
        later.find(|step| step.kind == current.kind || step.topic != current.topic)
    }

    /// The first open step from the one that was visited last, or else from the start.
    fn resume(&self, visited: Option<&str>, is_done: impl Fn(&PathStep) -> bool) -> Option<&PathStep> {
        let visited = self.steps.iter().find(|step| Some(step.address().as_str()) == visited);
        let onward = std::iter::successors(visited, |step| self.after(step));
        onward.chain(&self.steps).find(|step| !step.is_extra && !is_done(step))
    }
}

/// An exercise's title, with its database unless that is the built-in one.
fn exercise_title(title: &str, database: &str) -> String {
    if database == "SQLite" { title.to_owned() } else { format!("{title} ({database})") }
}

#[cfg(test)]
mod tests {
    use super::Kind::{Challenge, Exercise, Lesson};
    use super::*;

    fn path() -> LearningPath {
        let steps = [
            (0, Lesson, "a"),
            (0, Challenge, "b"),
            (0, Challenge, "optional"),
            (0, Exercise, "c"),
            (1, Lesson, "d"),
            (2, Exercise, "own-1"),
            (2, Exercise, "own-2"),
        ];
        let steps = steps.map(|(topic, kind, name)| PathStep {
            is_extra: name == "optional",
            ..PathStep::new(topic, kind, name, "")
        });
        LearningPath { steps: steps.into(), topics: 2 }
    }

    #[test]
    fn next_passes_every_step_that_is_not_extra() {
        let path = path();
        let walked = std::iter::successors(path.steps.first(), |step| path.after(step));
        assert_eq!(walked.map(|step| &step.name).collect::<Vec<_>>(), ["a", "b", "c", "d", "own-1", "own-2"]);
        assert_eq!(path.after(&path.steps[2]), path.find(Exercise, "c"));
    }

    #[test]
    fn skipping_stops_at_the_next_lesson() {
        let path = path();
        let targets = [1, 2, 3].map(|index| path.skip_target(&path.steps[index]).unwrap().name.as_str());
        assert_eq!(targets, ["optional", "d", "d"]);
    }

    #[test]
    fn learner_resumes_at_the_first_open_step() {
        let path = path();
        let resume = |visited, done: &[&str]| {
            path.resume(visited, |step| done.contains(&step.name.as_str())).map(|step| step.name.as_str())
        };
        assert_eq!(resume(Some("/lessons/d"), &[]), Some("d"));
        assert_eq!(resume(Some("/lessons/a"), &["a", "b"]), Some("c"));
        assert_eq!(resume(Some("/exercises/removed"), &["a"]), Some("b"));
        assert_eq!(resume(Some("/challenges/optional"), &["a", "b", "c", "d", "own-1", "own-2"]), None);
    }
}
