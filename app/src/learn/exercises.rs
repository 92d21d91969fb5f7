//! Renders the list of exercises, and an exercise's page: break the handler, then fix it.

mod breaking;
mod fixing;
mod given;
mod result;
mod state;

use check_report::exercise::About;
use leptos::prelude::*;

use self::breaking::Breaking;
use self::fixing::Fixing;
use self::given::Given;
use self::state::Exercise;
use super::outline::{self, ExerciseLink};
use super::path::{Kind, Track, links};
use crate::frame::set_title;
use crate::learn::subject::{self, Page};
use crate::platform::browser::{self, StoredList};
use crate::playground::notes;
use crate::routes::not_found::Lost;
use crate::routes::route::EXERCISES;
use crate::ui::widgets::Button;

pub(crate) const TITLE: &str = "Exercises";
pub(crate) const INTRODUCTION: &str = "Break a real SQL handler by ordering its statements. Then write the fix, which is checked against the races.";
pub(crate) const SOLVED: &str = "Solved";
pub(crate) const TRY_AGAIN: &str = "Try again";
const DONE: &str = " \u{2713}";

/// Renders all exercises, with this browser's progress.
pub(crate) fn list() -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    let (exercises, stored) = (outline::exercises(), RwSignal::new(Vec::new()));
    Effect::new(move || stored.set(browser::load_list(StoredList::Solved)));
    let keys: Vec<String> = exercises.iter().map(|exercise| outline::solved_key(&exercise.name)).collect();
    let progress = move || {
        progress_text(
            stored.with(|stored| keys.iter().filter(|key| stored.contains(key)).count()),
            keys.len(),
        )
    };
    let card = |exercise: ExerciseLink| {
        let (key, address) = (outline::solved_key(&exercise.name), exercise.address());
        let is_solved = move || stored.with(|stored| stored.contains(&key));
        view! {
            <li class="panel" data-testid=format!("exercise-{}", exercise.name)>
                <h2><a href=address>{exercise.title}</a></h2>
                <p>{exercise.summary}</p>
                <p class="quiet">
                    <span>{exercise.database}</span>
                    <Show when=is_solved><b>{SOLVED}{DONE}</b></Show>
                </p>
            </li>
        }
    };
    let cards = exercises.into_iter().map(card).collect_view();
    view! {
        <div class="playground exercises" data-testid="exercises">
            <header class="sql-head">
                <h1>{TITLE}</h1>
                <p data-testid="exercises-progress">{progress}</p>
            </header>
            <p>{INTRODUCTION}</p>
            <ol class="exercise-cards">{cards}</ol>
        </div>
    }
    .into_any()
}

/// Renders the exercise with this name, or an error page.
pub(crate) fn show(name: &str) -> AnyView {
    let all = outline::exercises();
    let Some(index) = all.iter().position(|exercise| exercise.name == name) else {
        return view! { <Lost title="No such exercise" sentence=unknown(name) status=404 /> }.into_any();
    };
    let ExerciseLink { title, summary, .. } = all[index].clone();
    set_title(|| crate::ui::labels::titled(&title));
    let page = Exercise::new(name);
    Effect::new(move || untrack(|| page.open()));
    let place = place_text(index + 1, all.len());
    let place =
        (Track::current() == Track::Full).then(|| view! { <a class="path-aside" href=EXERCISES>{place}</a> });
    let trail = links::trail(Kind::Exercise, name);
    let body = move || match (page.about.get(), page.load_failure.get()) {
        (Some(about), _) => view! { <Body page about /> }.into_any(),
        (None, Some(failure)) => {
            let retry = Button::new("exercise-reload", TRY_AGAIN).on_press(move || page.open());
            view! { <div class="sql-row" role="alert">{notes::note("exercise-failure", &failure.detail)}{retry}</div> }
                .into_any()
        }
        (None, None) => view! { <p class="quiet exercise-loading">"Loading\u{2026}"</p> }.into_any(),
    };
    view! {
        {subject::strip(Page::Exercise, name)}
        <div
            class="playground exercise"
            data-testid="exercise"
            data-phase=move || page.phase()
            data-solved=move || page.is_solved.get().to_string()
        >
            <header class="sql-head">
                <h1>{title}</h1>
                {place}
                {trail}
                <p class="exercise-summary">{summary}</p>
            </header>
            <div class="sql-no-script">{notes::note("sql-no-script", "Exercises need JavaScript.")}</div>
            {body}
        </div>
    }
    .into_any()
}

#[component]
fn Body(page: Exercise, about: About) -> impl IntoView {
    let task = notes::with_code(&about.task);
    let about = StoredValue::new(about);
    let is_fixing = Memo::new(move |_| page.saved.with(|saved| saved.is_fixing));
    let tab = move |testid: &'static str, label: &'static str, fixes: bool, is_done: Signal<bool>| {
        view! {
            <button
                type="button"
                id=testid
                data-testid=testid
                aria-pressed=move || (is_fixing.get() == fixes).to_string()
                on:click=move |_| page.save(|saved| saved.is_fixing = fixes)
            >
                {label}
                {move || is_done.get().then_some(DONE)}
            </button>
        }
    };
    let has_broken = Signal::derive(move || page.saved.with(|saved| saved.has_broken));
    let unavailable = move || {
        page.unavailable.get().map(|reason| {
            view! {
                <p class="sql-note" data-testid="exercise-unavailable">
                    "This exercise runs on PostgreSQL."" "{notes::with_code(&reason)}" "
                    <a href=EXERCISES>"Choose an exercise on SQLite"</a>
                </p>
            }
        })
    };
    let part = move || {
        if is_fixing.get() {
            view! { <Fixing page about /> }.into_any()
        } else {
            view! { <Breaking page about /> }.into_any()
        }
    };
    view! {
        <p class="exercise-task" data-testid="exercise-task">{task}</p>
        {unavailable}
        <div class="exercise-tabs" role="group" aria-label="Parts of the exercise">
            {tab("exercise-tab-break", "1. Break it", false, has_broken)}
            {tab(fixing::TAB, "2. Fix it", true, page.is_solved.into())}
        </div>
        {part}
        <Given about />
    }
}

/// The link back to the list.
fn place_text(number: usize, all: usize) -> String {
    format!("Exercise {number} of {all}")
}

fn unknown(name: &str) -> String {
    let name: String = name.chars().take(60).collect();
    format!("This server has no exercise \u{201c}{name}\u{201d}.")
}

fn progress_text(solved: usize, all: usize) -> String {
    format!("{solved} of {all} solved")
}
