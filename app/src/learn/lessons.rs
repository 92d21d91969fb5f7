//! Renders the learning path: the topics by lab, each with its lesson, challenges and exercises, and this browser's progress.

pub(crate) mod essentials;
pub(crate) mod provided;

use leptos::prelude::*;
use model::shop::incidents::INCIDENTS;
use model::spec::catalog::LabCard;
use model::teaching::lesson::Lesson;

use self::provided::served_lessons;
use super::outline::Outline;
use super::path::content::{self, summary as content_summary};
use super::path::progress::{Progress, RESET};
use super::path::{Kind, LearningPath, PathStep, Track, summary};
use super::{challenges, lesson};
use crate::frame::set_title;
use crate::labs::state::CatalogHandle;
use crate::labs::{self, runs};
use crate::learn::challenges::links;
use crate::platform::embedded;
use crate::platform::static_site::StaticSite;
use crate::reference::glossary;
use crate::routes::not_found::unreadable;
use crate::routes::page_data::PageData;
use crate::routes::route::EXERCISES;
use crate::ui::icon::{Icon, Sign};
use crate::{dashboard, testids};

/// The introduction.
pub(crate) const ABOUT: &str = "Each topic builds on the last. In its lesson you play a scene, and predict \
    real runs. In its challenges you cause the bug, or prevent it. In its exercises you write the fix. \
    You can skip any page, and extras do not count.";
/// Marks a lesson whose main questions are answered.
const IS_DONE: &str = "Done";
const TO_SUMMARY: &str = "See the summary";
const INCIDENTS_ABOUT: &str =
    "Nothing names the bug. Read the ticket, find the cause in the rows, and deploy a fix.";
/// The introduction of the list of lessons.
const ABOUT_LESSONS: &str = "Each lesson builds on the last. You play a scene, and predict real runs. Your progress \
    stays in this browser.";

/// The path of this page. A lesson's path adds its name.
pub const PAGE: &str = "/lessons";

/// A lesson or a scene, and the steps that practise it.
#[derive(Clone)]
struct Topic {
    title: String,
    aim: String,
    step: PathStep,
    tasks: Vec<PathStep>,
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
    set_title(|| crate::ui::labels::titled(lesson::TITLE));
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
    let own: Vec<PathStep> = path.steps.iter().filter(|step| step.topic == path.topics).cloned().collect();
    let own = (!own.is_empty()).then(|| {
        view! {
            <section class="path panel" aria-labelledby="more-exercises">
                <h2 id="more-exercises">{lesson::MORE_EXERCISES}</h2>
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
        (labs::PAGE, labs::TITLE),
        (links::PAGE, challenges::TITLE),
        (EXERCISES, "Exercises"),
        (runs::PAGE, crate::labs::runs::TITLE),
        (glossary::PAGE, crate::reference::glossary::terms::TITLE),
    ];
    let lists =
        lists.into_iter().map(|(address, title)| view! { <a href=address>{title}</a> }).collect_view();
    let about = if StaticSite::current().is_some() { ABOUT_LESSONS } else { ABOUT };
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{lesson::TITLE}</h1>
            </div>
            {essentials::offer(&short, progress)}
            <div class="path-scenes"><h2>{crate::dashboard::text::scenes::LIST}</h2>{dashboard::all_scenes()}</div>
            <div class="home-head">
                <h2>{content::FULL}{duration}</h2>
                <p>{about}</p>
                <Summary path progress />
            </div>
            {labs}
            {own}
            {ending}
            <p class="reference-links" data-testid="path-lists">"As lists: "{lists}</p>
        </div>
    }
    .into_any()
}

fn duration(path: &LearningPath) -> AnyView {
    let text = duration_text(path.minutes());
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
                <h3><a href=address data-testid=testid>{title}</a><Tick when=is_solved label=challenges::IS_SOLVED /></h3>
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
                <h2 id="path-incidents">"Incidents"</h2>
                <p class="quiet">{INCIDENTS_ABOUT}</p>
            </div>
            <ol class="path-incidents">{incidents}</ol>
        </section>
        <section class="path panel" aria-labelledby="path-end">
            <div class="path-head">
                <h2 id="path-end">{content_summary::TITLE}</h2>
                <a class="button" href=summary>{TO_SUMMARY}</a>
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
    let count = move |counts: fn(&PathStep) -> bool| {
        path.with_value(|path| {
            path.main_steps().filter(|step| counts(step) && progress.is_done(step)).count()
        })
    };
    let (done, finished) =
        (move || count(|step| step.kind == Kind::Lesson), Memo::new(move |_| count(|_| true)));
    let next = move || {
        path.with_value(|path| {
            progress.open_step(path).map_or_else(|| track.address(summary::PAGE), PathStep::address)
        })
    };
    let label = move || {
        if !path.with_value(|path| progress.has_begun(path)) {
            return "Start";
        }
        path.with_value(|path| progress.open_step(path).map_or(TO_SUMMARY, |_| "Continue"))
    };
    let lessons = (track == Track::Full).then(|| {
        view! { <span class="quiet live-only" data-testid=testids::LESSONS_DONE>{move || done_of(done(), all)}</span> }
    });
    view! {
        <p class="challenges-done">
            <a class="button primary" href=next data-testid="path-next">{label}</a>
            <progress class="path-progress" aria-hidden="true" max=total value=move || finished.get()></progress>
            <strong data-testid="path-done">{move || lesson::finished_of(finished.get(), total)}</strong>
            {lessons}
            <Show when=move || !progress.is_empty()>
                <button type="button" class="link-button" on:click=move |_| progress.reset()>{RESET}</button>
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
                    "Open the lab"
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
                    <Tick when=is_done label=IS_DONE />
                </h3>
                <p>{aim}</p>
            </div>
            <Practice tasks progress />
        </article>
    }
}

/// The steps on the path, and below them the extra ones.
#[component]
fn Practice(tasks: Vec<PathStep>, progress: Progress) -> impl IntoView {
    let (extra, main): (Vec<PathStep>, Vec<PathStep>) = tasks.into_iter().partition(|step| step.is_extra);
    view! {
        <div class="topic-practice">
            <Tasks label="Then:" tasks=main progress />
            <div class="topic-extra"><Tasks label="Extra:" tasks=extra progress /></div>
        </div>
    }
}

/// Links to some steps, if there are any.
#[component]
fn Tasks(label: &'static str, tasks: Vec<PathStep>, progress: Progress) -> impl IntoView {
    let links = tasks.into_iter().map(|step| {
        let (prefix, done) = match step.kind {
            Kind::Challenge => ("challenge", challenges::IS_SOLVED),
            Kind::Exercise => ("exercise", challenges::IS_SOLVED),
            Kind::Incident => ("incident", challenges::IS_SOLVED),
            Kind::Lesson | Kind::Scene => ("scene", IS_DONE),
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

/// The number of finished lessons, after the count of everything.
fn done_of(done: usize, all: usize) -> String {
    format!("{done} of {all} lessons")
}

/// An estimated time, rounded to ten minutes or to whole hours.
fn duration_text(minutes: usize) -> String {
    match minutes {
        0..55 => format!("about {} minutes", (minutes + 5) / 10 * 10),
        55..90 => "about 1 hour".to_owned(),
        _ => format!("about {} hours", (minutes + 30) / 60),
    }
}
