//! Defines the learning path: each topic's lesson, one challenge and one exercise, and then the next topic.
//!
//! A topic's further challenges and exercises are optional. From each of them, Next leads back onto the path.

pub(crate) mod links;
pub(crate) mod progress;

use lab::catalog::Catalog;
use serde::{Deserialize, Serialize};

use super::lessons;
use super::outline::{ExerciseLink, Outline};
use super::route::EXERCISES;
use crate::parts::challenge::game_address;
use crate::platform::embedded::Embedded;
use crate::words::lesson::exercise_title;

/// The built-in exercises, each with the lesson that it practises.
const EXERCISE_TOPICS: [(&str, &str); 12] = [
    ("lost-update", "lost-update"),
    ("oversell", "lost-update"),
    ("optimistic-retry", "versions"),
    ("job-queue", "wait-your-turn"),
    ("deadlock", "wait-your-turn"),
    ("write-skew", "two-rows"),
    ("fenced-write", "leases"),
    ("out-of-order", "out-of-order"),
    ("inbox", "once-more"),
    ("get-or-create", "once-more"),
    ("idempotency-key", "another-service"),
    ("outbox", "relay"),
];

/// The kinds of step, in their order within a topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Kind {
    Lesson,
    Challenge,
    Exercise,
}

/// A lesson, a challenge or an exercise.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Step {
    /// The index of the topic's lesson. A teacher's own exercises follow the last topic.
    pub topic: usize,
    pub kind: Kind,
    pub name: String,
    pub title: String,
}

impl Step {
    pub fn address(&self) -> String {
        match self.kind {
            Kind::Lesson => format!("{}/{}", lessons::PAGE, self.name),
            Kind::Challenge => game_address(&self.name),
            Kind::Exercise => format!("{EXERCISES}/{}", self.name),
        }
    }

    const fn place(&self) -> (usize, Kind) {
        (self.topic, self.kind)
    }
}

/// All steps, in teaching order. The server provides this as a context to the pages on the path.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LearningPath {
    pub(crate) steps: Vec<Step>,
    pub(crate) topics: usize,
}

impl Embedded for LearningPath {
    const ELEMENT: &'static str = "learning-path";
}

impl LearningPath {
    /// Assigns every challenge and exercise to a topic.
    pub fn new(catalog: &Catalog, outline: &Outline) -> Self {
        let step = |topic, kind, name: &str, title: &str| Step {
            topic,
            kind,
            name: name.to_owned(),
            title: title.to_owned(),
        };
        let (lessons, mut steps) = (&catalog.lessons, Vec::new());
        // A lesson names the last challenge of its topic, and the last topic takes the rest.
        let mut topic = lessons.len().saturating_sub(1);
        for challenge in catalog.challenges.iter().rev() {
            topic = lessons.iter().position(|lesson| lesson.challenge == challenge.name).unwrap_or(topic);
            steps.insert(0, step(topic, Kind::Challenge, &challenge.name, &challenge.title));
        }
        for (topic, lesson) in lessons.iter().enumerate() {
            steps.push(step(topic, Kind::Lesson, &lesson.name, &lesson.title));
        }
        for ExerciseLink { name, title, database, .. } in &outline.0 {
            let topic = lessons
                .iter()
                .position(|lesson| EXERCISE_TOPICS.contains(&(name.as_str(), lesson.name.as_str())));
            steps.push(step(
                topic.unwrap_or(lessons.len()),
                Kind::Exercise,
                name,
                &exercise_title(title, database),
            ));
        }
        steps.sort_by_key(Step::place);
        Self { steps, topics: lessons.len() }
    }

    /// Removes the challenges and the exercises, which need a server.
    #[must_use]
    pub fn lessons_only(mut self) -> Self {
        self.steps.retain(|step| step.kind == Kind::Lesson);
        self
    }

    /// A topic's steps of one kind. The first is on the path.
    pub(crate) fn of_topic(&self, topic: usize, kind: Kind) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(move |step| step.place() == (topic, kind))
    }

    fn find(&self, kind: Kind, name: &str) -> Option<&Step> {
        self.steps.iter().find(|step| step.kind == kind && step.name == name)
    }

    /// The step to which Next leads. All of a teacher's own exercises are on the path.
    fn after(&self, current: &Step) -> Option<&Step> {
        let mut later = self.steps.iter().skip_while(|step| *step != current).skip(1);
        later.find(|step| step.place() != current.place() || step.topic == self.topics)
    }

    /// The first open step from the one that was visited last, or else the first open lesson.
    fn resume(&self, visited: Option<&str>, is_done: impl Fn(&Step) -> bool) -> Option<&Step> {
        let visited = self.steps.iter().find(|step| Some(step.address().as_str()) == visited);
        let onward = std::iter::successors(visited, |step| self.after(step));
        onward.chain(self.steps.iter().filter(|step| step.kind == Kind::Lesson)).find(|step| !is_done(step))
    }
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
        let steps =
            steps.map(|(topic, kind, name)| Step { topic, kind, name: name.into(), title: String::new() });
        LearningPath { steps: steps.into(), topics: 2 }
    }

    #[test]
    fn next_passes_one_step_of_each_kind_and_all_own_exercises() {
        let path = path();
        let walked = std::iter::successors(path.steps.first(), |step| path.after(step));
        assert_eq!(walked.map(|step| &step.name).collect::<Vec<_>>(), ["a", "b", "c", "d", "own-1", "own-2"]);
        assert_eq!(path.after(&path.steps[2]), path.find(Exercise, "c"));
    }

    #[test]
    fn learner_resumes_at_the_first_open_step() {
        let path = path();
        let resume = |visited, done: &[&str]| {
            path.resume(visited, |step| done.contains(&step.name.as_str())).map(|step| step.name.as_str())
        };
        assert_eq!(resume(Some("/lessons/d"), &[]), Some("d"));
        assert_eq!(resume(Some("/lessons/a"), &["a", "b"]), Some("c"));
        assert_eq!(resume(Some("/exercises/removed"), &["a"]), Some("d"));
        assert_eq!(resume(None, &["a", "d"]), None);
    }
}
