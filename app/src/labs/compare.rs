//! Shows several strategies side by side on the same schedule.

mod divergence;
mod outcomes;
mod rows;
mod state;
mod tabs;

use std::rc::Rc;

use leptos::prelude::*;
use model::spec::{FaultKind, FieldError, InjectedFault};
use web_sys::KeyboardEvent;

pub use self::state::address_of;

use self::state::Comparison;
use super::controls::not_on;
use super::summary;
use super::workbench::OtherFaults;
use crate::frame::keys;
use crate::frame::set_title;
use crate::labs::controls::{SeedField, StoreField};
use crate::labs::state::CatalogHandle;
use crate::labs::state::draft::{Draft, START_KEY};
use crate::labs::state::form::Form;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, flag, piece, press, text};
use crate::routes::address::{self, PRESENT_KEY, listed, value};
use crate::routes::following;
use crate::routes::not_found::Lost;
use crate::routes::page_data::{COMPARED_MAX, PageData};
use crate::testids;
use crate::ui::labels::{DATABASE, END_PRESENTATION, NAME, PACE, PRESENT, SEED, STRATEGY};

/// The introduction.
const ABOUT: &str = "Real runs with the same data, seed and faults. Only the strategy differs.";
/// The error if no strategy is chosen.
pub(crate) const CHOOSE_ONE: &str = "Not started. Choose at least one strategy.";

/// The fields of this form. Other errors in the address are shown above them.
const FIELDS: [&str; 2] = ["seed", "engine.store"];
const STRATEGIES_KEY: &str = "strategies";

/// Renders the comparison that the URL describes, or an error page.
pub fn show(data: PageData) -> AnyView {
    let mut pairs = address::query();
    let lab = value(&pairs, "lab").unwrap_or_else(|| first_lab(&data));
    if is_bare(&pairs) {
        pairs.extend(Draft::opening(&lab, &data.catalog));
    }
    if value(&pairs, "schedule").is_none() {
        // A live run's interleaving cannot be repeated, so the runs would not be comparable.
        pairs.push(("schedule".to_owned(), "seeded".to_owned()));
    }
    if !data.catalog.scenarios.iter().any(|card| card.lab == lab) {
        let sentence = data.problem.unwrap_or_else(|| no_lab(&lab));
        return view! { <Lost title=crate::ui::labels::NO_SUCH_LAB sentence status=404 /> }.into_any();
    }
    // A form that is submitted before hydration repeats the key for each checkbox.
    let strategies: Vec<String> = pairs.chunks(1).flat_map(|pair| listed(pair, STRATEGIES_KEY)).collect();
    // Some faults exist only for strategies that use a lock service, so the spec is read with such a strategy.
    let has_leases =
        |name: &&String| data.catalog.strategies.iter().any(|card| card.leases && card.name == **name);
    let reader = strategies
        .first()
        .filter(has_leases)
        .filter(|_| value(&pairs, InjectedFault::KINDS[FaultKind::CutNode as usize]).is_some());
    pairs.extend(reader.map(|name| ("strategy".to_owned(), name.clone())));
    let catalog = StoredValue::new(data.catalog);
    let (draft, mut errors) = catalog.with_value(|catalog| Draft::read(&lab, pairs.clone(), catalog));
    errors.extend(catalog.with_value(|catalog| {
        let scenario = draft.get("scenario", catalog);
        let unknown = strategies.iter().filter(|name| catalog.strategy(&scenario, name).is_none());
        unknown.map(|name| no_strategy(name)).collect::<Vec<_>>()
    }));
    let form = Form::new(catalog, draft, errors);
    let board = Comparison::new(form, &strategies, data.shown);
    view! { <CompareBody board catalog /> }.into_any()
}

/// Whether an address names at most a lab. It then gets the faults that the lab is about.
fn is_bare(pairs: &[(String, String)]) -> bool {
    pairs.iter().all(|(key, _)| ["lab", START_KEY].contains(&key.as_str()))
}

/// Renders the settings that have no field, which a Run before hydration would otherwise lose.
fn hidden_settings(board: Comparison) -> AnyView {
    let mut pairs = untrack(|| board.query_pairs());
    pairs.retain(|(key, _)| !FIELDS.contains(&key.as_str()) && key != STRATEGIES_KEY && key != "runs");
    pairs.push((START_KEY.to_owned(), "1".to_owned()));
    pairs.extend(board.presenting.get_untracked().then(|| (PRESENT_KEY.to_owned(), "1".to_owned())));
    pairs
        .into_iter()
        .map(|(key, value)| view! { <input type="hidden" name=key value=value /> })
        .each()
        .into_any()
}

fn first_lab(data: &PageData) -> String {
    data.catalog.labs.first().map(|lab| lab.name.clone()).unwrap_or_default()
}

#[component]
fn CompareBody(board: Comparison, catalog: CatalogHandle) -> impl IntoView {
    let is_following = following::is_follower();
    let query = address::query();
    board.presenting.set(is_following || value(&query, PRESENT_KEY).is_some());
    keys::listen(Rc::new(move |event| run_shortcut(event, board)));
    if !is_following {
        // A follower's URL must stay the one that it was sent to.
        board.keep_address();
    }
    let is_idle = move || board.contenders.with(Vec::is_empty) && !board.is_busy();
    super::clicker::offer_run(is_idle, move || board.run());
    // A presentation hides the form and starts at the top.
    effect(move || {
        if board.presenting.get() {
            window().scroll_to_with_x_and_y(0.0, 0.0);
        }
    });
    if value(&query, START_KEY).is_some() || is_bare(&query) {
        effect(move || {
            // A link from another site must not start runs, and errors in the URL must be read first.
            if browser::came_from_here() && board.form.told.with_untracked(Vec::is_empty) {
                board.run();
            }
        });
    }
    following::publish_changes(move || board.seen());
    following::follow_presenter(move |look| board.apply_view(&look));
    let title = {
        let lab = board.form.lab();
        catalog.with_value(|catalog| catalog.lab(&lab).map(|card| card.title.clone()).unwrap_or_default())
    };
    set_title(|| titled(&title));
    view! {
        <div
            class="compare"
            class:following=is_following
            class:presenting=flag(move || board.presenting.get())
            data-run-state=text(move || board.state())
        >
            <div class="page-head">
                <h1>{title}", side by side"</h1>
                <p><strong data-testid=testids::COMPARED_IN>{text(move || scenario(board, catalog))}</strong>{ABOUT}</p>
                <button
                    type="button"
                    class="button present-button"
                    data-testid=testids::PRESENT
                    on:click=press(move || board.toggle_presenting())
                >
                    {text(move || if board.presenting.get() { END_PRESENTATION } else { PRESENT })}
                </button>
            </div>
            {rows::rows(board)}
            {tabs::tabs(board)}
            <form
                class="panel compare-form"
                aria-label="What to compare"
                novalidate
                on:submit=move |event| {
                    event.prevent_default();
                    board.run();
                }
            >
                <OtherFaults form=board.form fields=&FIELDS />
                <div class="compare-how">
                    <StoreField form=board.form />
                    <SeedField form=board.form />
                    <CompareRun board />
                </div>
                <Strategies board catalog />
                <SharedSettings board catalog />
                {hidden_settings(board)}
            </form>
        </div>
    }
}

/// Returns the text that names the scenario of all runs.
fn scenario(board: Comparison, catalog: CatalogHandle) -> String {
    let (lab, name) = (board.form.lab(), board.form.value("scenario"));
    catalog.with_value(|catalog| {
        catalog.scenario(&lab, &name).map(|card| scenario_text(&card.title)).unwrap_or_default()
    })
}

/// Executes a key's shortcut. Returns `false` if it has none.
fn run_shortcut(event: &KeyboardEvent, board: Comparison) -> bool {
    match event.key().as_str() {
        "p" => board.toggle_presenting(),
        "Escape" => {
            board.presenting.set(false);
            board.clear_marks();
        }
        _ => return false,
    }
    true
}

/// The settings that all runs share: everything but the strategy.
#[component]
fn SharedSettings(board: Comparison, catalog: CatalogHandle) -> impl IntoView {
    let facts = piece(move || {
        let spec = board.form.spec.get().ok()?;
        let facts = catalog.with_value(|catalog| summary::spec(&spec, catalog)).into_iter();
        let facts = facts.filter(|(label, _)| ![STRATEGY, DATABASE, SEED, PACE].contains(&label.as_str()));
        let facts = facts.map(|(label, value)| {
            view! {
                <div>
                    <dt>{label}</dt>
                    <dd>{value}</dd>
                </div>
            }
        });
        Some(view! { <dl class="facts">{facts.each()}</dl> })
    });
    view! {
        <details class="compare-asked">
            <summary>"Shared settings: scenario, workload, schedule"</summary>
            {facts}
            <a class="button" href=attribute(move || Some(board.workbench()))>
                "Change the workload in the workbench"
            </a>
        </details>
    }
}

#[component]
fn Strategies(board: Comparison, catalog: CatalogHandle) -> impl IntoView {
    let boxes = piece(move || {
        let (scenario, store) = (board.form.value("scenario"), board.form.value("engine.store"));
        let cards = catalog.with_value(|catalog| {
            catalog
                .strategies_of(&scenario)
                .map(|card| (card.name.clone(), card.title.clone(), card.is_missing_on(&store)))
                .collect::<Vec<_>>()
        });
        let boxed = |(name, title, is_missing): (String, String, bool)| {
            let title = if is_missing { not_on(&title, &store) } else { title };
            view! { <StrategyBox board name title is_missing /> }
        };
        cards.into_iter().map(boxed).each()
    });
    view! {
        <fieldset class="compare-strategies">
            <legend>"Strategies, at most "{COMPARED_MAX}</legend>
            <div class="choices">{boxes}</div>
        </fieldset>
    }
}

#[component]
fn StrategyBox(board: Comparison, name: String, title: String, is_missing: bool) -> impl IntoView {
    let (mine, toggled) = (name.clone(), name.clone());
    let is_chosen = move || board.chosen.with(|chosen| chosen.contains(&mine));
    let is_full = {
        let is_chosen = is_chosen.clone();
        // A chosen strategy can always be deselected.
        move || !is_chosen() && (is_missing || board.chosen.with(Vec::len) >= COMPARED_MAX)
    };
    let first = is_chosen.clone();
    view! {
        <label class="choice">
            <input
                type="checkbox"
                name=STRATEGIES_KEY
                value=name.clone()
                id=format!("choose-{name}")
                data-testid=format!("choose-{name}")
                checked=untrack(first)
                prop:checked=flag(is_chosen)
                prop:disabled=flag(is_full)
                on:change=move |_| board.toggle(&toggled)
            />
            {title}
        </label>
    }
}

#[component]
fn CompareRun(board: Comparison) -> impl IntoView {
    let label = move || if board.is_busy() { crate::ui::labels::RUNNING } else { "Run all with this seed" };
    view! {
        <button
            class="button primary run-button"
            data-testid=testids::RUN
            aria-disabled=text(move || if board.is_busy() { "true" } else { "false" })
        >
            {text(label)}
        </button>
        <div class="run-problem" role="alert" data-testid=testids::RUN_PROBLEM>
            {piece(move || board.problem.get())}
        </div>
        <noscript>
            <p class="quiet">{crate::ui::labels::NO_SCRIPT}</p>
        </noscript>
    }
}

/// The error for an unknown lab.
fn no_lab(lab: &str) -> String {
    format!("There is no lab \"{lab}\" here.")
}

/// The error for a strategy that the scenario does not have.
fn no_strategy(name: &str) -> FieldError {
    let message = format!("There is no strategy \"{name}\" here; choose among those below.");
    FieldError { field: "strategies".into(), message }
}

/// The page's title, for its tab.
fn titled(lab: &str) -> String {
    format!("{lab}, side by side \u{b7} {NAME}")
}

/// The scenario of all runs, below the heading.
fn scenario_text(title: &str) -> String {
    format!("{title}. ")
}

/// An accessible name that includes the strategy.
pub(crate) fn named(what: &str, strategy: &str) -> String {
    format!("{what}: {strategy}")
}
