//! Renders the learning path: the topics by lab, each with its lesson, challenges and exercises, and this browser's progress.

use lab::catalog::LabCard;
use lab::lesson::Lesson;
use leptos::prelude::*;

use super::frame::set_title;
use super::lost::unreadable;
use super::outline::Outline;
use super::path::progress::Progress;
use super::path::{Kind, LearningPath, Step, summary};
use super::route::EXERCISES;
use super::{glossary, labs, runs};
use crate::pages::page_data::PageData;
use crate::parts::challenge;
use crate::parts::icon::{Icon, Sign};
use crate::platform::embedded;
use crate::platform::static_site::StaticSite;
use crate::state::CatalogHandle;
use crate::testids;
use crate::words::{challenge as challenge_words, frame, home, lesson as words, path as path_words};

/// The path of this page. A lesson's path adds its name.
pub const PAGE: &str = "/lessons";

/// A lesson, and the steps that practise it.
#[derive(Clone)]
struct Topic {
    lesson: Lesson,
    step: Step,
    tasks: Vec<Step>,
}

/// Renders the path, or the reason why it could not be read.
pub fn show(PageData { catalog, problem, .. }: PageData) -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    match problem {
        Some(sentence) => unreadable(sentence),
        None => view! { <Topics shelf=StoredValue::new(catalog) /> }.into_any(),
    }
}

fn topics(lessons: &[Lesson], path: &LearningPath) -> Vec<Topic> {
    let topic = |(index, lesson): (usize, &Lesson)| {
        let mut steps = path.steps.iter().filter(|step| step.topic == index).cloned();
        Some(Topic { lesson: lesson.clone(), step: steps.next()?, tasks: steps.collect() })
    };
    lessons.iter().enumerate().filter_map(topic).collect()
}

#[component]
fn Topics(shelf: CatalogHandle) -> impl IntoView {
    let progress = Progress::stored();
    let outline = embedded::read().unwrap_or_else(|| Outline::new(Vec::new()));
    let path =
        embedded::read().unwrap_or_else(|| shelf.with_value(|catalog| LearningPath::new(catalog, &outline)));
    let (labs, all) = shelf.with_value(|catalog| (catalog.labs.clone(), topics(&catalog.lessons, &path)));
    let own: Vec<Step> = path.steps.iter().filter(|step| step.topic == path.topics).cloned().collect();
    let own = (!own.is_empty()).then(|| {
        view! {
            <section class="path panel" aria-labelledby="more-exercises">
                <h2 id="more-exercises">{words::MORE_EXERCISES}</h2>
                <Practice tasks=own progress />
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
    let about =
        if StaticSite::current().is_some() { crate::words::static_site::ABOUT_LESSONS } else { words::ABOUT };
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{words::TITLE}</h1>
                <p>{about}</p>
                <Summary path progress />
            </div>
            {labs}
            {own}
            <section class="path panel" aria-labelledby="path-end">
                <div class="path-head">
                    <h2 id="path-end">{path_words::summary::TITLE}</h2>
                    <a class="button" href=summary::PAGE>{path_words::TO_SUMMARY}</a>
                </div>
            </section>
            <p class="reference-links" data-testid="path-lists">{frame::LISTS}{lists}</p>
        </div>
    }
}

/// The link to the open step, and the counts of the finished steps and lessons.
#[component]
fn Summary(path: LearningPath, progress: Progress) -> impl IntoView {
    let (all, total, path) = (path.topics, path.main_steps().count(), StoredValue::new(path));
    let count = move |counts: fn(&Step) -> bool| {
        path.with_value(|path| {
            path.main_steps().filter(|step| counts(step) && progress.is_done(step)).count()
        })
    };
    let (done, finished) =
        (move || count(|step| step.kind == Kind::Lesson), Memo::new(move |_| count(|_| true)));
    let next = move || {
        path.with_value(|path| {
            progress.open_step(path).map_or_else(|| summary::PAGE.to_owned(), Step::address)
        })
    };
    let label = move || {
        if progress.is_empty() {
            return words::BEGIN;
        }
        path.with_value(|path| progress.open_step(path).map_or(path_words::TO_SUMMARY, |_| words::CONTINUE))
    };
    view! {
        <p class="challenges-done">
            <a class="button primary" href=next data-testid="path-next">{label}</a>
            <progress class="path-progress" aria-hidden="true" max=total value=move || finished.get()></progress>
            <strong data-testid="path-done">{move || words::finished_of(finished.get(), total)}</strong>
            <span class="quiet live-only" data-testid=testids::LESSONS_DONE>{move || words::done_of(done(), all)}</span>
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
                <a class="button live-only" href=lab_address>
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
    let Topic { lesson: Lesson { name, title, aim, .. }, step, tasks } = topic;
    let (number, href, testid) = (step.topic + 1, step.address(), format!("lesson-{name}"));
    let is_done = Signal::derive(move || progress.is_done(&step));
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
            <Practice tasks progress />
        </article>
    }
}

/// The steps on the path, and below them the extra ones.
#[component]
fn Practice(tasks: Vec<Step>, progress: Progress) -> impl IntoView {
    let (extra, main): (Vec<Step>, Vec<Step>) = tasks.into_iter().partition(|step| step.is_extra);
    view! {
        <div class="topic-practice">
            <Tasks label=words::THEN tasks=main progress />
            <div class="topic-extra"><Tasks label=words::EXTRA tasks=extra progress /></div>
        </div>
    }
}

/// Links to some steps, if there are any.
#[component]
fn Tasks(label: &'static str, tasks: Vec<Step>, progress: Progress) -> impl IntoView {
    let links = tasks.into_iter().map(|step| {
        let (prefix, done) = match step.kind {
            Kind::Challenge => ("challenge", challenge_words::IS_SOLVED),
            Kind::Exercise => ("exercise", challenge_words::IS_SOLVED),
            Kind::Lesson | Kind::Scene => ("scene", words::IS_DONE),
        };
        let (testid, title, address) =
            (format!("{prefix}-{}", step.name), step.title.clone(), step.address());
        let is_solved = Signal::derive(move || progress.is_done(&step));
        view! {
            <li>
                <a href=address data-testid=testid>{title}</a>
                <Tick when=is_solved label=done />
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
