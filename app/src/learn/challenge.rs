//! Renders a challenge's own page: the task, each actor's code, the rows, the timeline and the goal.

mod board;
mod counterexample;
mod goal;
mod options;
mod panes;
mod plan;
mod state;
mod stepper;
mod story;
mod subject;

use leptos::prelude::*;
use model::teaching::challenge::{Challenge, Goal};

use self::goal::GoalBar;
use self::options::Options;
use self::panes::{AllSteps, CommittedRows, Race};
use self::plan::Plan;
use self::state::Game;
use self::stepper::Stepper;
use super::path::{Kind, links};
use crate::frame::set_title;
use crate::labs::state::CatalogHandle;
use crate::learn::challenges::links::PAGE;
use crate::routes::not_found::{Lost, unreadable};
use crate::routes::page_data::PageData;
use crate::testids;

pub(crate) const CRASH: &str = "Crash";
pub(crate) const PAUSE: &str = "Pause";

/// Renders the challenge with this name, or an error page.
pub fn show(PageData { catalog, problem, .. }: PageData, name: &str) -> AnyView {
    let index = catalog.challenges.iter().position(|challenge| challenge.name == name);
    match (index, problem) {
        (Some(index), None) => view! { <Body index catalog=StoredValue::new(catalog) /> }.into_any(),
        (None, None) => {
            view! { <Lost title="No such challenge" sentence=unknown(name) status=404 /> }.into_any()
        }
        (_, Some(sentence)) => unreadable(sentence),
    }
}

#[component]
fn Body(index: usize, catalog: CatalogHandle) -> impl IntoView {
    let challenge = catalog.with_value(|catalog| catalog.challenges[index].clone());
    set_title(|| crate::ui::labels::titled(&challenge.title));
    let game = Game::new(challenge.clone(), catalog);
    Effect::new(move || untrack(|| game.open()));
    game.follow_runs();
    story::load_explanations(game);
    let name = challenge.name.clone();
    let place = place_text(index + 1, catalog.with_value(|catalog| catalog.challenges.len()));
    let options = (challenge.goal == Goal::Keep).then(|| view! { <Options game /> });
    view! {
        // The classroom's script reads these attributes.
        <div
            class="playground game"
            data-testid="game"
            data-challenge=name
            data-phase=move || game.phase()
            data-outcome=move || game.outcome_name()
            data-run=move || game.board.with(|board| board.run.clone())
        >
            <div class="game-board">
                <Task challenge />
                {options}
                <Plan game />
                <Stepper game />
                <Race game />
                <CommittedRows game />
            </div>
            <GoalBar game />
            <div class="game-more">
                <AllSteps game />
                <p class="sql-row">
                    <a href=PAGE>{place}</a>
                </p>
            </div>
        </div>
    }
}

#[component]
fn Task(challenge: Challenge) -> impl IntoView {
    let trail = links::trail(Kind::Challenge, &challenge.name);
    let Challenge { title, setting, hint, .. } = challenge;
    view! {
        <div class="game-place">{trail}</div>
        <section class="game-task" aria-labelledby="game-title" data-testid=testids::CHALLENGE>
            <h1 id="game-title">{title}</h1>
            <p>{setting}</p>
            <details data-testid="game-hint">
                <summary>"Hint"</summary>
                <p>{hint}</p>
            </details>
        </section>
    }
}

/// The error for an unknown challenge.
fn unknown(name: &str) -> String {
    format!("There is no challenge named \u{201c}{name}\u{201d}.")
}

/// A challenge's position.
fn place_text(number: usize, all: usize) -> String {
    format!("Challenge {number} of {all}")
}
