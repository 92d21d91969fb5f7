//! Renders the learning path: the topics by lab, each with its lesson, challenges and exercises, and this browser's progress.

use lab::catalog::{Catalog, LabCard};
use lab::challenge::Challenge;
use lab::lesson::Lesson;
use leptos::prelude::*;

use super::frame::set_title;
use super::lost::unreadable;
use super::outline::{self, ExerciseLink};
use super::route::EXERCISES;
use super::{glossary, labs, runs};
use crate::pages::page_data::PageData;
use crate::parts::challenge;
use crate::parts::icon::{Icon, Sign};
use crate::platform::browser::{self, StoredList};
use crate::state::CatalogHandle;
use crate::testids;
use crate::words::{challenge as challenge_words, frame, home, lesson as words};

/// The path of this page. A lesson's path adds its name.
pub const PAGE: &str = "/lessons";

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

/// A lesson, and the challenges and exercises that practise it.
#[derive(Clone)]
struct Topic {
    /// The position on the path, from 1.
    number: usize,
    lesson: Lesson,
    challenges: Vec<Task>,
    exercises: Vec<Task>,
}

/// A challenge or an exercise.
#[derive(Clone)]
struct Task {
    /// Its name in the stored list of solved tasks.
    key: String,
    testid: String,
    title: String,
    address: String,
}

impl Task {
    fn challenge(Challenge { name, title, .. }: &Challenge) -> Self {
        let (testid, address) = (format!("challenge-{name}"), challenge::game_address(name));
        Self { key: name.clone(), testid, title: title.clone(), address }
    }

    fn exercise(exercise: &ExerciseLink) -> Self {
        let (key, testid) = (outline::solved_key(&exercise.name), format!("exercise-{}", exercise.name));
        let title = words::exercise_title(&exercise.title, &exercise.database);
        Self { key, testid, title, address: exercise.address() }
    }
}

/// The names of the lessons and tasks that this browser has completed.
#[derive(Clone, Copy, Default)]
struct Progress {
    lessons: RwSignal<Vec<String>>,
    tasks: RwSignal<Vec<String>>,
}

impl Progress {
    fn is_done(self, lesson: &str) -> bool {
        self.lessons.with(|names| names.iter().any(|name| name == lesson))
    }

    fn is_solved(self, key: &str) -> bool {
        self.tasks.with(|keys| keys.iter().any(|solved| solved == key))
    }

    fn is_empty(self) -> bool {
        self.lessons.with(Vec::is_empty) && self.tasks.with(Vec::is_empty)
    }

    fn load(self) {
        self.lessons.set(browser::load_list(StoredList::Lessons));
        self.tasks.set(browser::load_list(StoredList::Solved));
    }

    fn reset(self) {
        browser::save_list(StoredList::Lessons, &[]);
        browser::save_list(StoredList::Solved, &[]);
        self.load();
    }
}

/// Renders the path, or the reason why it could not be read.
pub fn show(PageData { catalog, problem, .. }: PageData) -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    match problem {
        Some(sentence) => unreadable(sentence),
        None => view! { <LearningPath shelf=StoredValue::new(catalog) /> }.into_any(),
    }
}

/// Assigns every challenge to one topic. Both lists are in teaching order, and a lesson names the last challenge of its
/// topic, so a challenge belongs to the first lesson that names it or a later one. The last topic takes the rest.
fn topics(catalog: &Catalog, exercises: &[ExerciseLink]) -> Vec<Topic> {
    let topic = |(lesson, number): (&Lesson, usize)| {
        let here = exercises.iter().filter(|exercise| lesson_of(exercise) == Some(&lesson.name));
        Topic {
            number,
            lesson: lesson.clone(),
            challenges: Vec::new(),
            exercises: here.map(Task::exercise).collect(),
        }
    };
    let mut topics: Vec<Topic> = catalog.lessons.iter().zip(1..).map(topic).collect();
    let mut owner = topics.len().saturating_sub(1);
    for challenge in catalog.challenges.iter().rev() {
        owner = catalog.lessons.iter().position(|lesson| lesson.challenge == challenge.name).unwrap_or(owner);
        if let Some(topic) = topics.get_mut(owner) {
            topic.challenges.insert(0, Task::challenge(challenge));
        }
    }
    topics
}

/// The lesson that an exercise practises; `None` for a teacher's own.
fn lesson_of(exercise: &ExerciseLink) -> Option<&'static str> {
    EXERCISE_TOPICS.iter().find(|(name, _)| *name == exercise.name).map(|(_, lesson)| *lesson)
}

#[component]
fn LearningPath(shelf: CatalogHandle) -> impl IntoView {
    let progress = Progress::default();
    // Local storage exists only in the browser, so nothing is ticked before hydration.
    Effect::new(move || progress.load());
    let exercises = outline::exercises();
    let (labs, all) = shelf.with_value(|catalog| (catalog.labs.clone(), topics(catalog, &exercises)));
    let own: Vec<Task> =
        exercises.iter().filter(|exercise| lesson_of(exercise).is_none()).map(Task::exercise).collect();
    let tasks = all.iter().flat_map(|topic| topic.challenges.iter().chain(&topic.exercises)).chain(&own);
    let keys: Vec<String> = tasks.map(|task| task.key.clone()).collect();
    let own = (!own.is_empty()).then(|| {
        view! {
            <section class="path panel" aria-labelledby="more-exercises">
                <h2 id="more-exercises">{words::MORE_EXERCISES}</h2>
                <Tasks label=words::EXERCISES tasks=own progress />
            </section>
        }
    });
    let labs = labs.into_iter().map(|lab| {
        let topics: Vec<Topic> = all.iter().filter(|topic| topic.lesson.lab == lab.name).cloned().collect();
        view! { <LabTopics lab topics progress /> }.into_any()
    });
    let labs = labs.collect_view();
    let lists = [
        (labs::PAGE, crate::words::search::LABS),
        (challenge::PAGE, challenge_words::TITLE),
        (EXERCISES, frame::EXERCISES),
        (runs::PAGE, crate::words::runs::TITLE),
        (glossary::PAGE, crate::words::glossary::TITLE),
    ];
    let lists =
        lists.into_iter().map(|(address, title)| view! { <a href=address>{title}</a> }).collect_view();
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{words::TITLE}</h1>
                <p>{words::ABOUT}</p>
                <Summary keys progress shelf />
            </div>
            {labs}
            {own}
            <p class="reference-links" data-testid="path-lists">{frame::LISTS}{lists}</p>
        </div>
    }
}

/// The link to the next lesson, and one count of the finished lessons and of the solved tasks among `keys`.
#[component]
fn Summary(keys: Vec<String>, progress: Progress, shelf: CatalogHandle) -> impl IntoView {
    let all = shelf.with_value(|catalog| catalog.lessons.len());
    let done = move || {
        shelf.with_value(|catalog| {
            catalog.lessons.iter().filter(|lesson| progress.is_done(&lesson.name)).count()
        })
    };
    let next = move || {
        shelf.with_value(|catalog| {
            let open = catalog.lessons.iter().find(|lesson| !progress.is_done(&lesson.name));
            open.or(catalog.lessons.first()).map(address)
        })
    };
    let total = all + keys.len();
    let finished = Memo::new(move |_| done() + keys.iter().filter(|key| progress.is_solved(key)).count());
    let label = move || match done() {
        0 => words::BEGIN,
        done if done == all => words::AGAIN,
        _ => words::CONTINUE,
    };
    view! {
        <p class="challenges-done">
            <a class="button primary" href=next data-testid="path-next">{label}</a>
            <progress class="path-progress" aria-hidden="true" max=total value=move || finished.get()></progress>
            <strong data-testid="path-done">{move || words::finished_of(finished.get(), total)}</strong>
            <span class="quiet" data-testid=testids::LESSONS_DONE>{move || words::done_of(done(), all)}</span>
            <Show when=move || !progress.is_empty()>
                <button type="button" class="link-button" on:click=move |_| progress.reset()>{words::FORGET}</button>
            </Show>
        </p>
    }
}

#[component]
fn LabTopics(lab: LabCard, topics: Vec<Topic>, progress: Progress) -> impl IntoView {
    let rows = topics.into_iter().map(|topic| view! { <li><TopicRow topic progress /></li> }.into_any());
    let (id, lab_address) = (format!("lab-{}", lab.name), format!("{}/{}", labs::PAGE, lab.name));
    let (heading_id, title) = (id.clone(), lab.title.clone());
    view! {
        <section class="path panel" aria-labelledby=id>
            <div class="path-head">
                <h2 id=heading_id>{title}</h2>
                <a class="button" href=lab_address>
                    {home::WORKBENCH}
                    <span class="visually-hidden">{format!(": {}", lab.title)}</span>
                </a>
            </div>
            <ol>{rows.collect_view()}</ol>
        </section>
    }
}

#[component]
fn TopicRow(topic: Topic, progress: Progress) -> impl IntoView {
    let Topic { number, lesson, challenges, exercises } = topic;
    let (href, testid) = (address(&lesson), format!("lesson-{}", lesson.name));
    let Lesson { name, title, aim, .. } = lesson;
    let is_done = Signal::derive(move || progress.is_done(&name));
    view! {
        <article class="topic">
            <span class="challenge-number">{number}</span>
            <div>
                <h3>
                    <a href=href data-testid=testid>{title}</a>
                    <Tick when=is_done label=words::IS_DONE />
                </h3>
                <p>{aim}</p>
            </div>
            <div class="topic-practice">
                <Tasks label=words::CHALLENGES tasks=challenges progress />
                <Tasks label=words::EXERCISES tasks=exercises progress />
            </div>
        </article>
    }
}

/// Links to some challenges or exercises, if there are any.
#[component]
fn Tasks(label: &'static str, tasks: Vec<Task>, progress: Progress) -> impl IntoView {
    let links = tasks.into_iter().map(|Task { key, testid, title, address }| {
        let is_solved = Signal::derive(move || progress.is_solved(&key));
        view! {
            <li>
                <a href=address data-testid=testid>{title}</a>
                <Tick when=is_solved label=challenge_words::IS_SOLVED />
            </li>
        }
        .into_any()
    });
    let links: Vec<AnyView> = links.collect();
    (!links.is_empty()).then(|| view! { <ul class="small-links"><li class="quiet">{label}</li>{links}</ul> })
}

/// Marks a lesson or a task as completed.
#[component]
fn Tick(when: Signal<bool>, label: &'static str) -> impl IntoView {
    view! {
        <Show when=move || when.get()>
            <span class="challenge-mark">
                <Sign icon=Icon::Tick />
                {label}
            </span>
        </Show>
    }
}

fn address(lesson: &Lesson) -> String {
    format!("{PAGE}/{}", lesson.name)
}
