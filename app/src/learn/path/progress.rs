//! Reads and resets this browser's progress on the learning path.

use leptos::prelude::*;

use super::{Kind, LearningPath, PathStep};
use crate::learn::incidents;
use crate::learn::outline::solved_key;
use crate::platform::browser::{self, StoredList, work};
use crate::platform::embedded;
use crate::platform::reactive::effect;
use crate::playground;

/// The storage key of the address of the step that was visited last.
const VISITED: &str = "path-visited";

/// The label of a button that calls [`reset`].
pub const RESET: &str = "Reset my progress";
const RESET_QUESTION: &str = "Delete your progress, and your answers to all lessons, challenges, exercises and \
    incidents? This cannot be undone.";

/// The completed lessons and tasks, and the place at which the learner stopped.
#[derive(Clone, Copy, Default)]
pub(crate) struct Progress {
    lessons: RwSignal<Vec<String>>,
    tasks: RwSignal<Vec<String>>,
    visited: RwSignal<Option<String>>,
}

/// Stores that the learner is at this step.
pub fn visit(step: &PathStep) {
    let address = step.address();
    effect(move || browser::save_text(VISITED, &address));
}

/// The address of the step that was visited last.
pub fn visited() -> Option<String> {
    browser::load_text(VISITED).filter(|address| !address.is_empty())
}

/// Asks the learner, and then deletes their progress and their work. Returns whether they have agreed.
pub fn reset() -> bool {
    if !browser::confirm(RESET_QUESTION) {
        return false;
    }
    browser::save_list(StoredList::Lessons, &[]);
    browser::save_list(StoredList::Solved, &[]);
    browser::remove_text(VISITED);
    // The playground's script may be the user's own code, which is no answer to a task.
    for address in work::addresses().iter().filter(|address| *address != playground::PAGE) {
        work::remove(address);
    }
    true
}

/// Stores that a scene was played to its last side.
pub fn finish_scene(name: &str) {
    browser::remember(StoredList::Solved, &scene_key(name));
}

/// Stores that an incident was solved, and at which try. Playing it again replaces the number.
pub fn finish_incident(name: &str, tries: u32) {
    let (prefix, mut keys) = (tries_prefix(name), browser::load_list(StoredList::Solved));
    keys.retain(|key| !key.starts_with(&prefix));
    keys.push(format!("{prefix}{tries}"));
    browser::save_list(StoredList::Solved, &keys);
    browser::remember(StoredList::Solved, &incidents::solved_key(name));
}

fn tries_prefix(incident: &str) -> String {
    format!("{}=", incidents::solved_key(incident))
}

fn scene_key(name: &str) -> String {
    format!("scene/{name}")
}

/// The index of the stored answer to a question, which may be out of range.
pub fn choice(lesson: &str, number: usize) -> Option<usize> {
    let prefix = choice_prefix(lesson, number);
    browser::load_list(StoredList::Lessons).iter().find_map(|key| key.strip_prefix(&prefix)?.parse().ok())
}

/// Replaces or removes the stored answer to a question. A question that was answered once stays done.
pub fn set_choice(lesson: &str, number: usize, choice: Option<usize>) {
    let (prefix, mut keys) = (choice_prefix(lesson, number), browser::load_list(StoredList::Lessons));
    keys.retain(|key| !key.starts_with(&prefix));
    keys.extend(choice.map(|index| format!("{prefix}{index}")));
    browser::save_list(StoredList::Lessons, &keys);
    if choice.is_some() {
        finish_question(lesson, number);
    }
}

fn choice_prefix(lesson: &str, number: usize) -> String {
    format!("{}=", answer_key(lesson, number))
}

/// Stores that a question was answered, and that its lesson is done if this was the last main question.
fn finish_question(lesson: &str, number: usize) {
    browser::remember(StoredList::Lessons, &answer_key(lesson, number));
    let (path, keys) =
        (embedded::read::<LearningPath>().unwrap_or_default(), browser::load_list(StoredList::Lessons));
    if path.find(Kind::Lesson, lesson).is_some_and(|step| has_main_answers(&keys, step)) {
        browser::remember(StoredList::Lessons, lesson);
    }
}

fn answer_key(lesson: &str, number: usize) -> String {
    format!("{lesson}/{number}")
}

fn has_main_answers(keys: &[String], lesson: &PathStep) -> bool {
    let is_answered = |number: &usize| keys.contains(&answer_key(&lesson.name, *number));
    lesson.finished_by.iter().any(|numbers| numbers.iter().all(is_answered))
}

impl Progress {
    /// The stored progress. Local storage exists only in the browser, so nothing is done before hydration.
    pub fn stored() -> Self {
        let progress = Self::default();
        effect(move || progress.load());
        progress
    }

    pub fn is_done(self, step: &PathStep) -> bool {
        match step.kind {
            // Earlier releases stored a lesson's own key only after all of its questions.
            Kind::Lesson => {
                self.lessons.with(|keys| keys.contains(&step.name) || has_main_answers(keys, step))
            }
            Kind::Scene => self.tasks.with(|keys| keys.contains(&scene_key(&step.name))),
            Kind::Challenge => self.tasks.with(|keys| keys.contains(&step.name)),
            Kind::Exercise => self.tasks.with(|keys| keys.contains(&solved_key(&step.name))),
            Kind::Incident => self.tasks.with(|keys| keys.contains(&incidents::solved_key(&step.name))),
        }
    }

    /// The try at which an incident was last solved. Earlier releases stored none.
    pub fn tries(self, incident: &str) -> Option<u32> {
        let prefix = tries_prefix(incident);
        self.tasks.with(|keys| keys.iter().find_map(|key| key.strip_prefix(&prefix)?.parse().ok()))
    }

    pub fn is_empty(self) -> bool {
        self.lessons.with(Vec::is_empty)
            && self.tasks.with(Vec::is_empty)
            && self.visited.with(Option::is_none)
    }

    /// Whether the learner has finished a step of this path, or stopped at one.
    pub fn has_begun(self, path: &LearningPath) -> bool {
        let visited = self.visited.get();
        path.steps.iter().any(|step| self.is_done(step) || visited == Some(step.address()))
    }

    /// The step with which the learner goes on; none at the end of the path.
    pub fn open_step(self, path: &LearningPath) -> Option<&PathStep> {
        path.resume(self.visited.get().as_deref(), |step| self.is_done(step))
    }

    /// Calls [`reset`], and shows its result.
    pub fn reset(self) {
        if reset() {
            self.load();
        }
    }

    fn load(self) {
        self.lessons.set(browser::load_list(StoredList::Lessons));
        self.tasks.set(browser::load_list(StoredList::Solved));
        self.visited.set(visited());
    }
}
