//! Lists the challenges by lab and marks those solved in this browser.

use leptos::prelude::*;
use model::spec::catalog::LabCard;
use model::teaching::challenge::Challenge;

use super::frame::set_title;
use super::lost::unreadable;
use crate::pages::page_data::PageData;
use crate::parts::challenge::{invariant_title, play_address};
use crate::parts::icon::{Icon, Sign};
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::{Each, effect, flag, piece_when, press, text};
use crate::state::CatalogHandle;
use crate::testids;
use crate::words::{challenge as words, challenge_page as page_words};

/// The names of the solved challenges.
type Solved = RwSignal<Vec<String>>;

/// Renders the list, or the reason why it could not be read.
pub fn show(PageData { catalog, problem, .. }: PageData) -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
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
        // The list also holds the solved exercises.
        let is_other = |name: &String| catalog.with_value(|catalog| catalog.challenge(name).is_none());
        solved.update(|solved| solved.retain(is_other));
        solved.with_untracked(|solved| browser::save_list(StoredList::Solved, solved));
    };
    let labs = catalog.with_value(|catalog| catalog.labs.clone());
    let labs = labs.into_iter().map(|lab| view! { <LabChallenges lab solved catalog /> });
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{words::TITLE}</h1>
                <p>{words::ABOUT}</p>
                <p class="challenges-done">
                    <strong data-testid=testids::CHALLENGES_SOLVED>{text(move || words::solved_of(done(), all))}</strong>
                    {piece_when(
                        move || done() != 0,
                        move || view! {
                            <button type="button" class="link-button" on:click=press(forget)>{words::FORGET}</button>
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
    let aim = words::aim(&challenge, &invariant_title(&challenge.invariant, catalog));
    let mark = piece_when(
        move || is_solved.get(),
        move || {
            view! {
                <span class="challenge-mark">
                    <Sign icon=Icon::Tick />
                    {words::IS_SOLVED}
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
                    {text(move || if is_solved.get() { page_words::PLAY_AGAIN } else { page_words::PLAY })}
                    <span class="visually-hidden">": " {challenge.title.clone()}</span>
                </a>
            </div>
        </article>
    }
}
