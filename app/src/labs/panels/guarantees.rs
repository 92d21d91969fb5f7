//! Shows a strategy's guarantees with their assumptions.

use leptos::prelude::*;
use model::spec::catalog::{Guarantee, GuaranteeValue, StrategyCard};

use crate::labs::play::{Play, RunStarter};
use crate::labs::state::CatalogHandle;
use crate::platform::reactive::{Each, flag, piece, press, text};
use crate::routes::address;
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// The table's caption.
const CAPTION: &str = "The guarantees of this strategy, by invariant and database";
/// The note below the table.
const FOR_GRANTED: &str = "Every guarantee also assumes that there is no unprotected writer, and that no \
    message is acknowledged before it is processed.";
/// The columns.
const COLUMNS: [&str; 3] = ["Invariant", "Guarantee", "Conditions"];

/// The guarantees of a strategy in one scenario.
#[component]
pub fn Guarantees(
    /// The strategy.
    card: StrategyCard,
    /// The scenario.
    scenario: String,
    /// The catalog, for titles.
    catalog: CatalogHandle,
) -> impl IntoView {
    let guarantees: Vec<Guarantee> =
        card.guarantees.into_iter().filter(|guarantee| guarantee.scenario == scenario).collect();
    if guarantees.is_empty() {
        return view! { <p class="quiet">"This strategy has no guarantees here."</p> }.into_any();
    }
    // One group for each combination of parameters that the guarantees depend on, in catalog order.
    let mut groups: Vec<Vec<Guarantee>> = Vec::new();
    for guarantee in guarantees {
        match groups.iter_mut().find(|group| group[0].settings == guarantee.settings) {
            Some(group) => group.push(guarantee),
            None => groups.push(vec![guarantee]),
        }
    }
    let starting = RunStarter::default();
    let heads = COLUMNS.map(|column| view! { <th scope="col">{column}</th> });
    let bodies = groups.into_iter().map(|guarantees| {
        let title = title(&guarantees[0], &scenario, catalog);
        let mut rows: Vec<AnyView> = Vec::new();
        if let Some(title) = title {
            let head = view! {
                <tr class="guarantees-about">
                    <th scope="rowgroup" colspan=COLUMNS.len().to_string()>{title}</th>
                </tr>
            };
            rows.push(head.into_any());
        }
        rows.extend(merged(guarantees).into_iter().map(|merged| row(merged, catalog, starting)));
        view! { <tbody>{rows}</tbody> }
    });
    let shows_tests = RwSignal::new(address::opens_all());
    view! {
        <div class:hides-tests=flag(move || !shows_tests.get()) data-testid=testids::GUARANTEES>
            <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
            <div class="table-scroll" tabindex="0" role="group" aria-label="Guarantees">
                <table class="guarantees">
                    <caption class="visually-hidden">{CAPTION}</caption>
                    <thead>
                        <tr>{heads}</tr>
                    </thead>
                    {bodies.each()}
                </table>
            </div>
            <p class="quiet">{FOR_GRANTED}</p>
            <button
                type="button"
                class="link-button on-request"
                data-testid=testids::HOW_TESTED
                aria-expanded=text(move || shows_tests.get().to_string())
                on:click=press(move || shows_tests.update(|shows| *shows = !*shows))
            >
                "How these were tested"
            </button>
        </div>
    }
    .into_any()
}

/// Merges the guarantees of a group that differ only in their database.
fn merged(guarantees: Vec<Guarantee>) -> Vec<Vec<Guarantee>> {
    let mut rows: Vec<Vec<Guarantee>> = Vec::new();
    for guarantee in guarantees {
        let is_same = |row: &&mut Vec<Guarantee>| {
            let first = &row[0];
            (&first.invariant, first.value, &first.premises)
                == (&guarantee.invariant, guarantee.value, &guarantee.premises)
        };
        match rows.iter_mut().find(is_same) {
            Some(row) => row.push(guarantee),
            None => rows.push(vec![guarantee]),
        }
    }
    rows
}

/// The parameter values that a group's guarantees apply to; nothing if they apply to all.
fn title(guarantee: &Guarantee, scenario: &str, catalog: CatalogHandle) -> Option<String> {
    catalog.with_value(|catalog| {
        let card = catalog.scenarios.iter().find(|card| card.name == scenario)?;
        let settings = card.settings.iter().filter_map(|setting| {
            let value = *guarantee.settings.get(&setting.name)?;
            let word = setting.word(value).map_or_else(|| value.to_string(), |word| word.title.clone());
            Some(format!("{}: {word}", setting.label))
        });
        let title = settings.collect::<Vec<_>>().join(", ");
        (!title.is_empty()).then_some(title)
    })
}

/// One row for a guarantee that is the same on several databases.
fn row(merged: Vec<Guarantee>, catalog: CatalogHandle, starting: RunStarter) -> AnyView {
    let Guarantee { invariant, value, premises, settings, .. } = merged[0].clone();
    let title = catalog.with_value(|catalog| {
        catalog.invariant(&invariant).map_or_else(|| invariant.clone(), |card| card.title.clone())
    });
    let words = if settings.is_empty() { guarantee_text(value) } else { guarantee_with_settings(value) };
    let (icon, class) = match value {
        GuaranteeValue::Holds => (Icon::Tick, "guarantee-value is-good"),
        GuaranteeValue::Breaks => (Icon::Cross, "guarantee-value is-bad"),
        GuaranteeValue::Refused => (Icon::Tick, "guarantee-value"),
        GuaranteeValue::NotOnThisEngine => (Icon::Dash, "guarantee-value"),
    };
    let engines: Vec<AnyView> =
        merged.into_iter().map(|guarantee| database_item(guarantee, catalog, starting)).collect();
    view! {
        <tr>
            <th scope="row">{title}</th>
            <td>
                <span class=class>
                    <Sign icon=icon />
                    {words}
                </span>
            </td>
            <td>{premises} <ul class="guarantee-engines">{engines}</ul></td>
        </tr>
    }
    .into_any()
}

/// A guarantee's database, a run that demonstrates it, and how it was tested.
fn database_item(guarantee: Guarantee, catalog: CatalogHandle, starting: RunStarter) -> AnyView {
    let engine = catalog.with_value(|catalog| {
        let card = catalog.engines.iter().find(|card| card.name == guarantee.engine);
        card.map_or_else(|| guarantee.engine.clone(), |card| card.title.clone())
    });
    let see = if guarantee.value == GuaranteeValue::Breaks { "See it break" } else { "See it" };
    let testid = format!("see-{}-{}", guarantee.invariant, guarantee.engine);
    // The test record already names the database and its version.
    let on = if guarantee.proof.is_empty() { engine.clone() } else { guarantee.proof };
    let Some(spec) = guarantee.witness else {
        let tested = view! { <span class="how-tested">{on}</span><span class="engine-only">{engine}</span> };
        return view! { <li class="quiet">{tested}</li> }.into_any();
    };
    // The link must say where it leads even when it is read out of context.
    let label = format!("{see}: {engine}");
    view! {
        <li class="quiet">
            <Play spec catalog starting class="promise-witness" testid>
                {label}
            </Play>
            <span class="how-tested">{format!(" {on}")}</span>
        </li>
    }
    .into_any()
}

/// The label of a guarantee.
fn guarantee_text(value: GuaranteeValue) -> &'static str {
    match value {
        GuaranteeValue::Holds => "holds",
        GuaranteeValue::Breaks => "breaks",
        GuaranteeValue::Refused => "refused by the engine",
        GuaranteeValue::NotOnThisEngine => "not on this engine",
    }
}

/// The label of a guarantee that depends on parameters.
fn guarantee_with_settings(value: GuaranteeValue) -> &'static str {
    match value {
        GuaranteeValue::NotOnThisEngine => "does not apply",
        other => guarantee_text(other),
    }
}
