//! Runs the form's spec in every interleaving and links to each run.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::search::explore::{ExploredInterleaving, Reduced};
use model::search::matrix::CrashResult;
use model::spec::Spec;
use model::spec::catalog::Catalog;

use super::search_panel::{Column, Search, SearchPanel, outcome, settings};
use super::state::Workbench;
use crate::client::runs;
use crate::labs::panels::sections::Section;
use crate::platform::reactive::piece;
use crate::testids;
use crate::ui::units::count;

/// The introduction.
const ABOUT: &str = "Runs the current settings once for each possible interleaving and checks every \
    run. Injected faults stay where they are. The search stops after 250 runs and omits runs that take too long. \
    A result for two actors says nothing about three.";

/// The most interleavings that are listed.
const ROWS_MAX: usize = 30;

/// The panel that tries every interleaving.
#[component]
pub fn InterleavingsPanel(workbench: Workbench) -> impl IntoView {
    let search = Search::default();
    let on_try = Callback::new(move |()| try_all(search, workbench));
    let found = piece(move || search.columns.with(|columns| found(columns, workbench))).into_any();
    let words = ["All interleavings", ABOUT, "Run all interleavings"];
    view! { <SearchPanel words testid=testids::TRY_ORDERS search on_try found section=Section::Interleavings open=workbench.sections /> }
}

fn try_all(search: Search, workbench: Workbench) {
    let Some(spec) = search.begin(workbench) else { return };
    search.said.set("Running the interleavings one by one".to_owned());
    spawn_local(async move {
        match runs::explore(&spec).await {
            Ok(explored) => {
                let column = column(workbench, &spec, explored);
                search.columns.update(|columns| {
                    // A repeated outcome moves its line to the end.
                    columns.retain(|before| before.title != column.title);
                    columns.push(column);
                });
            }
            Err(refused) => search.problem.set(Some(refused.detail)),
        }
        search.said.set(String::new());
    });
}

/// Returns the interleavings, broken ones first, under a title that says how many the run survives.
fn column(workbench: Workbench, spec: &Spec, found: Reduced) -> Column {
    let (passed, total) = (found.count(ExploredInterleaving::is_fine), found.total());
    let (fine, broken): (Vec<_>, Vec<_>) =
        found.orders.into_iter().zip(found.counts).partition(|(order, _)| order.is_fine());
    let run = workbench.form.catalog.with_value(|catalog| description(spec, catalog));
    let title = survived(&run, passed, total, found.is_all);
    Column {
        title,
        points: broken.into_iter().chain(fine).map(|(order, count)| point(order, count, spec)).collect(),
    }
}

/// Describes the strategy, the settings and the injected faults.
fn description(spec: &Spec, catalog: &Catalog) -> String {
    let card = catalog.strategy(&spec.scenario, &spec.strategy);
    let mut description = card.map(|card| card.title.clone()).unwrap_or_default();
    let faults = spec.faults.iter().map(|fault| [fault.name(), &fault.place()].join(" "));
    for setting in settings(spec, catalog).into_iter().chain(faults) {
        description = description + ", " + &setting;
    }
    description
}

/// An interleaving for display: its turns and its result, to be played at the form's speed.
fn point(order: ExploredInterleaving, count: u64, form: &Spec) -> CrashResult {
    let at = order.turns(" · ") + &equivalent(count.saturating_sub(1));
    let spec = Spec { pace: form.pace, ..order.spec };
    CrashResult {
        at,
        spec,
        broken: order.broken,
        undecided: order.undecided,
        needs_a_person: order.needs_a_person,
    }
}

/// Renders a line for each search in the form's scenario, and the interleavings of the last search.
fn found(columns: &[Column], workbench: Workbench) -> AnyView {
    let scenario = workbench.form.value("scenario");
    let is_of_form =
        |column: &&Column| column.points.first().is_some_and(|point| point.spec.scenario == scenario);
    let columns: Vec<&Column> = columns.iter().filter(is_of_form).collect();
    let Some(last) = columns.last() else { return ().into_any() };
    let line = |text: String| view! { <li>{text}</li> }.into_any();
    let sums: Vec<AnyView> = columns.iter().map(|column| line(column.title.clone())).collect();
    let rows = last.points.iter().take(ROWS_MAX).enumerate().map(|(index, point)| {
        let link = outcome(workbench, point, format!("order-{}", index + 1));
        view! { <li>{link} <span>{point.at.clone()}</span></li> }.into_any()
    });
    let mut rows: Vec<AnyView> = rows.collect();
    if last.points.len() > ROWS_MAX {
        rows.push(
            view! { <li>"and more; list them with "<code>"interleave explore SPEC.json"</code></li> }
                .into_any(),
        );
    }
    view! {
        <ul class="matrix-sums" data-testid=testids::ORDER_SUMS>{sums}</ul>
        <ol class="orders" data-testid=testids::ORDERS>{rows}</ol>
    }
    .into_any()
}

/// The number of interleavings that pass; `run` describes the settings.
fn survived(run: &str, fine: u64, all: u64, is_all: bool) -> String {
    let orders = count(all, "interleaving", "interleavings");
    let rest = if is_all { "" } else { "; there are more" };
    format!("{run}: holds in {fine} of {orders}{rest}")
}

/// Follows an interleaving that also represents this many others.
fn equivalent(others: u64) -> String {
    if others == 0 { String::new() } else { format!(" (and {others} equivalent)") }
}
