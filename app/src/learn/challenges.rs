//! Lists the challenges by lab and marks those solved in this browser.

pub mod links;

use leptos::prelude::*;
use model::spec::catalog::LabCard;
use model::teaching::challenge::{Challenge, Goal};

use self::links::{invariant_title, play_address};
use super::path::progress;
use crate::frame::set_title;
use crate::labs::state::CatalogHandle;
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::{Each, effect, flag, piece_when, press, text};
use crate::routes::not_found::unreadable;
use crate::routes::page_data::PageData;
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// The page's title.
pub(crate) const TITLE: &str = "Challenges";
/// The introduction.
pub(crate) const ABOUT: &str = "Short tasks in teaching order. In some you cause a bug, in others you \
    prevent one. Every step runs on a real database, and your solution is checked against the run's journal. \
    Your progress is stored in this browser.";
/// Marks a solved challenge.
pub(crate) const IS_SOLVED: &str = "Solved";

/// The names of the solved challenges.
type Solved = RwSignal<Vec<String>>;

/// Renders the list, or the reason why it could not be read.
pub fn show(PageData { catalog, problem, .. }: PageData) -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    match problem {
        Some(sentence) => unreadable(sentence),
        None => view! { <Challenges catalog=StoredValue::new(catalog) /> }.into_any(),
    }
}

#[component]
fn Challenges(catalog: CatalogHandle) -> impl IntoView {
    let solved = Solved::default();
    // Local storage exists only in the browser, so nothing is ticked before hydration.
    effect(move || solved.set(browser::load_list(StoredList::Solved)));
    let all = catalog.with_value(|catalog| catalog.challenges.len());
    let done = move || {
        let is_done = |challenge: &&Challenge| solved.with(|solved| solved.contains(&challenge.name));
        catalog.with_value(|catalog| catalog.challenges.iter().filter(is_done).count())
    };
    let forget = move || {
        if progress::reset() {
            solved.set(Vec::new());
        }
    };
    let labs = catalog.with_value(|catalog| catalog.labs.clone());
    let labs = labs.into_iter().map(|lab| view! { <LabChallenges lab solved catalog /> });
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{TITLE}</h1>
                <p>{ABOUT}</p>
                <p class="challenges-done">
                    <strong data-testid=testids::CHALLENGES_SOLVED>{text(move || solved_of(done(), all))}</strong>
                    {piece_when(
                        move || done() != 0,
                        move || view! {
                            <button type="button" class="link-button" on:click=press(forget)>{progress::RESET}</button>
                        },
                    )}
                </p>
            </div>
            {labs.each()}
        </div>
    }
}

#[component]
fn LabChallenges(lab: LabCard, solved: Solved, catalog: CatalogHandle) -> impl IntoView {
    let cards = catalog.with_value(|catalog| {
        let numbered = catalog.challenges.iter().zip(1_usize..);
        let here = numbered.filter(|(challenge, _)| challenge.spec.lab == lab.name);
        here.map(|(challenge, number)| (challenge.clone(), number)).collect::<Vec<_>>()
    });
    let cards = cards.into_iter().map(|(challenge, number)| {
        view! { <li><Card challenge number solved catalog /></li> }
    });
    view! {
        <section aria-labelledby=format!("lab-{}", lab.name)>
            <h2 id=format!("lab-{}", lab.name)>{lab.title.clone()}</h2>
            <p class="quiet">{lab.idea.clone()}</p>
            <ol class="challenge-cards">{cards.each()}</ol>
        </section>
    }
}

#[component]
fn Card(challenge: Challenge, number: usize, solved: Solved, catalog: CatalogHandle) -> impl IntoView {
    let name = challenge.name.clone();
    let is_solved = Memo::new(move |_| solved.with(|solved| solved.contains(&name)));
    let aim = aim_text(&challenge, &invariant_title(&challenge.invariant, catalog));
    let mark = piece_when(
        move || is_solved.get(),
        move || {
            view! {
                <span class="challenge-mark">
                    <Sign icon=Icon::Tick />
                    {IS_SOLVED}
                </span>
            }
        },
    );
    view! {
        <article class="challenge-card panel" class:is-solved=flag(move || is_solved.get())>
            <h3>
                <span class="challenge-number">{number}</span>
                {challenge.title.clone()}
                {mark}
            </h3>
            <p>{challenge.setting.clone()}</p>
            <p class="challenge-aim"><strong>{aim}</strong></p>
            <div class="challenge-links">
                <a class="button primary" href=play_address(&challenge.name) data-testid=format!("play-{}", challenge.name)>
                    {text(move || if is_solved.get() { "Play again" } else { "Play" })}
                    <span class="visually-hidden">": " {challenge.title.clone()}</span>
                </a>
            </div>
        </article>
    }
}

/// The number of solved challenges.
fn solved_of(solved: usize, all: usize) -> String {
    format!("{solved} of {all} solved")
}

/// The goal, given the invariant's title.
pub fn aim_text(challenge: &Challenge, invariant: &str) -> String {
    match challenge.goal {
        Goal::Break => format!("Break the invariant \u{201c}{invariant}\u{201d}."),
        Goal::Keep => format!("Make \u{201c}{invariant}\u{201d} hold, and every other invariant too."),
    }
}
