//! Renders the learning path: the topics by lab, each with its lesson, challenges and exercises, and this browser's progress.

mod essentials;

use leptos::prelude::*;
use model::shop::incidents::INCIDENTS;
use model::spec::catalog::LabCard;
use model::teaching::lesson::Lesson;

use super::frame::set_title;
use super::lost::unreadable;
use super::outline::Outline;
use super::path::progress::Progress;
use super::path::{Kind, LearningPath, Step, Track, summary};
use super::route::EXERCISES;
use super::{dashboard, glossary, labs, runs};
use crate::pages::page_data::PageData;
use crate::parts::challenge;
use crate::parts::icon::{Icon, Sign};
use crate::platform::embedded;
use crate::platform::static_site::StaticSite;
use crate::state::CatalogHandle;
use crate::state::lessons::served_lessons;
use crate::testids;
use crate::words::{challenge as challenge_words, frame, home, lesson as words, path as path_words};

/// The path of this page. A lesson's path adds its name.
pub const PAGE: &str = "/lessons";

/// A lesson or a scene, and the steps that practise it.
#[derive(Clone)]
struct Topic {
    title: String,
    aim: String,
    step: Step,
    tasks: Vec<Step>,
}

impl Topic {
    fn at(path: &LearningPath, index: usize, title: &str, aim: &str) -> Option<Self> {
        let mut steps = path.steps.iter().filter(|step| step.topic == index).cloned();
        Some(Self {
            title: title.to_owned(),
            aim: aim.to_owned(),
            step: steps.next()?,
            tasks: steps.collect(),
        })
    }
}

/// Renders the path, or the reason why it could not be read.
pub fn show(PageData { catalog, problem, .. }: PageData) -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    match problem {
        Some(sentence) => unreadable(sentence),
        None => view! { <Topics catalog=StoredValue::new(catalog) /> }.into_any(),
    }
}

fn topics_of(lab: &str, lessons: &[Lesson], path: &LearningPath) -> Vec<Topic> {
    let own = lessons.iter().enumerate().filter(|(_, lesson)| lesson.lab == lab);
    own.filter_map(|(index, lesson)| Topic::at(path, index, &lesson.title, &lesson.aim)).collect()
}

#[component]
fn Topics(catalog: CatalogHandle) -> impl IntoView {
    let progress = Progress::stored();
    let outline = embedded::read().unwrap_or_else(|| Outline(Vec::new()));
    let path = embedded::read().unwrap_or_else(|| {
        catalog.with_value(|catalog| LearningPath::with_lessons(catalog, &outline, &served_lessons()))
    });
    let short = Track::Essentials.select(&path);
    if Track::current() == Track::Essentials {
        return essentials::page(short, progress);
    }
    let (ending, duration) = (ending(&path, progress), duration(&path));
    let labs = catalog.with_value(|catalog| catalog.labs.clone());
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
        let topics = catalog.with_value(|catalog| topics_of(&lab.name, &catalog.lessons, &path));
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
            </div>
            {essentials::offer(&short, progress)}
            <div class="path-scenes"><h2>{crate::words::dashboard::scenes::LIST}</h2>{dashboard::all_scenes()}</div>
            <div class="home-head">
                <h2>{path_words::FULL}{duration}</h2>
                <p>{about}</p>
                <Summary path progress />
            </div>
            {labs}
            {own}
            {ending}
            <p class="reference-links" data-testid="path-lists">{frame::LISTS}{lists}</p>
        </div>
    }
    .into_any()
}

fn duration(path: &LearningPath) -> AnyView {
    let text = path_words::duration(path.minutes());
    view! { " "<span class="path-duration">{text}</span> }.into_any()
}

/// The incidents and the summary, with which both tracks end.
fn ending(path: &LearningPath, progress: Progress) -> AnyView {
    let steps = path.steps.iter().filter(|step| step.kind == Kind::Incident).cloned();
    let incidents = steps.zip(INCIDENTS.iter()).map(|(step, incident)| {
        let (address, testid) = (step.address(), format!("incident-{}", step.name));
        let is_solved = Signal::derive(move || progress.is_done(&step));
        let (title, about) = (incident.title, incident.about);
        view! {
            <li>
                <h3><a href=address data-testid=testid>{title}</a><Tick when=is_solved label=challenge_words::IS_SOLVED /></h3>
                <p>{about}</p>
            </li>
        }
        .into_any()
    });
    let incidents: Vec<AnyView> = incidents.collect();
    let summary = Track::current().address(summary::PAGE);
    view! {
        <section class="path panel" aria-labelledby="path-incidents">
            <div class="path-head">
                <h2 id="path-incidents">{path_words::INCIDENTS}</h2>
                <p class="quiet">{path_words::INCIDENTS_ABOUT}</p>
            </div>
            <ol class="path-incidents">{incidents}</ol>
        </section>
        <section class="path panel" aria-labelledby="path-end">
            <div class="path-head">
                <h2 id="path-end">{path_words::summary::TITLE}</h2>
                <a class="button" href=summary>{path_words::TO_SUMMARY}</a>
            </div>
        </section>
    }
    .into_any()
}

/// The link to the open step, and the counts of the finished steps and lessons.
#[component]
fn Summary(path: LearningPath, progress: Progress) -> impl IntoView {
    let track = Track::current();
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
            progress.open_step(path).map_or_else(|| track.address(summary::PAGE), Step::address)
        })
    };
    let label = move || {
        if !path.with_value(|path| progress.has_begun(path)) {
            return words::BEGIN;
        }
        path.with_value(|path| progress.open_step(path).map_or(path_words::TO_SUMMARY, |_| words::CONTINUE))
    };
    let lessons = (track == Track::Full).then(|| {
        view! { <span class="quiet live-only" data-testid=testids::LESSONS_DONE>{move || words::done_of(done(), all)}</span> }
    });
    view! {
        <p class="challenges-done">
            <a class="button primary" href=next data-testid="path-next">{label}</a>
            <progress class="path-progress" aria-hidden="true" max=total value=move || finished.get()></progress>
            <strong data-testid="path-done">{move || words::finished_of(finished.get(), total)}</strong>
            {lessons}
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
    let Topic { title, aim, step, tasks } = topic;
    let prefix = if step.kind == Kind::Lesson { "lesson" } else { "scene" };
    let (number, href, testid) = (step.topic + 1, step.address(), format!("{prefix}-{}", step.name));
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
            Kind::Incident => ("incident", challenge_words::IS_SOLVED),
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
