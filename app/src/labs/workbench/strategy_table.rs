//! Shows the guarantees of a scenario's strategies in one table, with a run for each cell.

use leptos::prelude::*;
use model::spec::catalog::{Catalog, EngineCard, Guarantee, GuaranteeValue, StrategyCard};

use crate::labs::controls::not_here;
use crate::labs::play::{Play, RunStarter};
use crate::labs::state::CatalogHandle;
use crate::platform::reactive::{Each, piece};
use crate::reference::recipes::with_code;
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// The introduction.
const ABOUT: &str = "Select a cell to run it on the real database. The cell names \
    the strongest action that the database takes in that run. Where a snapshot is enough to protect the reader, \
    the writers may still be blocked or aborted.";

/// One column: a strategy on an engine.
#[derive(Clone)]
struct Column {
    engine: EngineCard,
    strategy: StrategyCard,
}

/// The table's content for one scenario.
struct Table {
    columns: Vec<Column>,
    /// The strategies that an engine does not support, each with the reason.
    missing: Vec<(Column, String)>,
    /// Titles of the invariants, by name.
    rows: Vec<(String, String)>,
}

/// The table of guarantees. Renders nothing unless every cell has a run that demonstrates it.
#[component]
pub fn StrategyTable(
    /// The scenario that the form shows.
    #[prop(into)]
    scenario: Signal<String>,
    /// The catalog.
    catalog: CatalogHandle,
    /// Whether it starts open. It does not if the page has a run, which matters more.
    is_open: bool,
) -> impl IntoView {
    let scenario = Memo::new(move |_| scenario.get());
    piece(move || {
        let table = catalog.with_value(|catalog| table(&scenario.get(), catalog));
        table.map(|table| view! { <GlanceTable table catalog is_open /> })
    })
}

#[component]
fn GlanceTable(table: Table, catalog: CatalogHandle, is_open: bool) -> impl IntoView {
    let starting = RunStarter::default();
    let heads = table.columns.iter().map(|column| {
        view! {
            <th scope="col">
                <span class="glance-engine">{engine(&column.engine)}</span>
                {column.strategy.title.clone()}
            </th>
        }
    });
    let heads = heads.each();
    let mut absent: Vec<&EngineCard> =
        table.columns.iter().map(|column| &column.engine).filter(|engine| !engine.available).collect();
    absent.dedup_by(|one, other| one.name == other.name);
    let absent = absent.into_iter().map(|engine| {
        let note = with_code(&needs(&engine.title, &engine.remedy));
        view! { <p class="quiet" data-testid="glance-needs">{note}</p> }
    });
    let absent = absent.each();
    let columns = table.columns.clone();
    let rows = table.rows.into_iter().map(|(name, title)| {
        let cells = columns.iter().map(|column| {
            let label = format!("{}, {}", column.engine.title, column.strategy.title);
            view! { <td data-label=label>{cell(column, &name).map(|guarantee| view! { <Cell guarantee catalog starting /> })}</td> }
        });
        let cells = cells.each();
        view! {
            <tr>
                <th scope="row">{anomaly(&title)}</th>
                {cells}
            </tr>
        }
    });
    let missing = table.missing.into_iter().map(|(column, why)| {
        view! { <li>{format!("{}, {}: {why}.", column.engine.title, column.strategy.title)}</li> }
    });
    view! {
        <details class="glance panel" open=is_open>
            <summary>"Isolation levels and anomalies"</summary>
            <p class="quiet">{ABOUT}</p>
            {absent}
            <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
            <table data-testid=testids::GLANCE>
                <caption class="visually-hidden">"What each level does about each anomaly"</caption>
                <thead>
                    <tr>
                        <th scope="col">"Anomaly"</th>
                        {heads}
                    </tr>
                </thead>
                <tbody>{rows.each()}</tbody>
            </table>
            <ul class="quiet">{missing.each()}</ul>
        </details>
    }
}

#[component]
fn Cell(guarantee: Guarantee, catalog: CatalogHandle, starting: RunStarter) -> impl IntoView {
    let (icon, class) = match guarantee.value {
        GuaranteeValue::Breaks => (Icon::Cross, "glance-cell is-bad"),
        _ => (Icon::Tick, "glance-cell is-good"),
    };
    let testid = format!(
        "glance-{}-{}-{}",
        guarantee.invariant,
        guarantee.witness.as_ref().map_or("", |spec| &spec.strategy),
        guarantee.engine
    );
    guarantee.witness.map(|spec| {
        view! {
            <Play spec catalog starting class testid>
                <Sign icon=icon />
                {guarantee.premises}
            </Play>
        }
    })
}

/// Returns an engine's title, with a note if this server lacks it.
fn engine(card: &EngineCard) -> String {
    if card.available { card.title.clone() } else { not_here(&card.title) }
}

/// Turns an invariant's title into the name of its anomaly; the cells say whether that occurs.
fn anomaly(title: &str) -> String {
    let mut letters = title.strip_prefix("No ").unwrap_or(title).chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

fn cell(column: &Column, invariant: &str) -> Option<Guarantee> {
    let here =
        |guarantee: &&Guarantee| guarantee.invariant == invariant && guarantee.engine == column.engine.name;
    column.strategy.guarantees.iter().find(here).cloned()
}

fn table(scenario: &str, catalog: &Catalog) -> Option<Table> {
    let strategies: Vec<&StrategyCard> = catalog.strategies_of(scenario).collect();
    let is_missing = |guarantee: &Guarantee| guarantee.value == GuaranteeValue::NotOnThisEngine;
    let can_be_played = |guarantee: &Guarantee| guarantee.witness.is_some() || is_missing(guarantee);
    if strategies.is_empty() || !strategies.iter().flat_map(|card| &card.guarantees).all(can_be_played) {
        return None;
    }
    let card = catalog.scenarios.iter().find(|card| card.name == scenario)?;
    let titled = |name: &String| {
        let title = catalog.invariant(name).map_or_else(|| name.clone(), |invariant| invariant.title.clone());
        (name.clone(), title)
    };
    let mut table = Table {
        columns: Vec::new(),
        missing: Vec::new(),
        rows: card.invariants.iter().map(titled).collect(),
    };
    // The engine with the most levels first.
    for engine in catalog.engines_of("store").collect::<Vec<_>>().into_iter().rev() {
        for strategy in &strategies {
            let column = Column { engine: engine.clone(), strategy: (*strategy).clone() };
            let missing = strategy
                .guarantees
                .iter()
                .find(|guarantee| guarantee.engine == engine.name && is_missing(guarantee));
            match missing {
                Some(guarantee) => table.missing.push((column, guarantee.premises.clone())),
                None => table.columns.push(column),
            }
        }
    }
    Some(table)
}

/// Says that the cells of a database cannot run here, and how to get it.
fn needs(database: &str, remedy: &str) -> String {
    format!(
        "This server has no {database}, so its cells show results from our tests and cannot run here. {remedy}"
    )
}
