//! Words a comparison's rows, and writes them as Markdown and CSV.

use std::fmt::Write;

use leptos::prelude::window;
use model::journal::event::Value;
use model::shop::comparison::{Comparison, Key, Load, Measurement, Plan, Source};
use model::shop::{AnomalyKind, Engines, Stock};

use super::draft::{Draft, STORES};
use crate::dashboard::PAGE;
use crate::dashboard::setup::Setup;
use crate::dashboard::text::{cards, many};
use crate::routes::address::encode;
use crate::ui::labels::capital;

pub const OVERLOADED: &str = "The machine or the database was too busy for a fair comparison, so there is no conclusion. Measure again when it is idle.";

/// Says what is real and what is simulated.
pub fn method(store: &str) -> String {
    let store = match STORES.iter().find(|(name, _)| *name == store) {
        Some(("sqlite", label)) => format!("{label} without fsync"),
        other => other.map_or("a database", |(_, label)| label).to_owned(),
    };
    format!(
        "Real transactions on {store}, and the embedded broker. The customers, their payment check, the carrier and the handlers' time are simulated."
    )
}

pub fn row_name(plan: &Plan, store: &str, value: &Value, products: u64) -> String {
    let name = match (plan.vary.name(), plan.vary.describe(value)) {
        ("stock", _) if store == "sqlite" && Key::format(value) == Stock::RowLock.name() => {
            "Whole-database lock".to_owned()
        }
        ("stock", name) => name,
        (_, value) => format!("{}: {value}", plan.vary.label()),
    };
    match plan.asks().load {
        Load::Clients { .. } => format!("{name}, {}", many(products, "product", "products")),
        _ => name,
    }
}

/// The row's cost, after its p95 where the measure is a median.
pub fn details(all: &Comparison, row: &Measurement) -> String {
    let question = all.plan.asks();
    let p95 = matches!(question.measure.source, Source::HandlingMs)
        .then(|| format!("p95 {} \u{b7} ", question.measure.format(row.handling_p95_ms)));
    let gave_up = (row.counters.gave_up > 0).then(|| format!("{} gave up \u{b7} ", row.counters.gave_up));
    let cost = format!("{}: {}", question.cost.name, question.cost.format(row.cost));
    format!("{}{cost} \u{b7} {}", p95.unwrap_or_default(), gave_up.unwrap_or_default())
}

pub fn wrong_rows(row: &Measurement) -> String {
    if row.wrong_rows == 0 {
        "no wrong rows".to_owned()
    } else {
        cards::damage(&row.anomalies, AnomalyKind::ALL).join(", ")
    }
}

/// The address that offers the same measurement. It names no shop, so it works on any server.
pub fn link(draft: &Draft, own: &Setup) -> String {
    let engine = Engines { locks: own.engine.locks.clone(), ..Engines::default() };
    let pairs = [draft.pairs(), Setup { engine, ..Setup::default() }.pairs()].concat();
    format!("{}{PAGE}{}", window().location().origin().unwrap_or_default(), encode(&pairs))
}

pub fn markdown(all: &Comparison, locks: &str, link: &str) -> String {
    let (plan, question) = (&all.plan, all.plan.asks());
    let (measure, cost) = (&question.measure, &question.cost);
    let has_p95 = matches!(measure.source, Source::HandlingMs);
    let (p95, rule) = if has_p95 { (" p95 |", "---:|") } else { ("", "") };
    let mut text = format!(
        "## {}\n\n| Value | {} | Noise |{p95} {} | Wrong rows |\n|---|---:|---:|{rule}---:|---|\n",
        question.title,
        capital(measure.name.to_owned()),
        capital(cost.name.to_owned())
    );
    for row in &all.rows {
        let mut cells = vec![
            row_name(plan, &all.store, &row.value, row.products),
            measure.format(row.result),
            format!("\u{b1}{}", measure.format(Some(row.noise))),
        ];
        cells.extend(has_p95.then(|| measure.format(row.handling_p95_ms)));
        cells.extend([cost.format(row.cost), wrong_rows(row)]);
        let _ = writeln!(text, "| {} |", cells.join(" | "));
    }
    let statements = all.conclusion.iter().flat_map(|it| &it.statements);
    let findings: String = statements.map(|it| format!("- **{}** {}\n", it.claim, it.reason)).collect();
    let pinned = Key::all()
        .filter(|key| *key != plan.vary)
        .map(|key| format!("`{}={}`", key.name(), Key::format(&plan.get(key))));
    let _ = write!(
        text,
        "\n{}\n{}\n\nLoad: {}\n\nSettings: {}\n\nEngines: {} Locks: {locks}.\n\n[Measure this again]({link}), on that server or on any other.\n",
        if all.overloaded { format!("{OVERLOADED}\n") } else { findings },
        question.advice,
        question.load.describe(),
        Vec::from_iter(pinned).join(", "),
        method(&all.store)
    );
    text
}

/// The rows as CSV. No cell has a comma, a quote or a user's text.
pub fn csv(all: &Comparison) -> String {
    let (question, number) =
        (all.plan.asks(), |value: Option<f64>| value.map(|it| it.to_string()).unwrap_or_default());
    let [measure, cost] = [&question.measure, &question.cost]
        .map(|it| format!("{} {}", it.name, it.unit.trim()).trim_end().to_owned());
    let mut text = "key,value,products,measure,result,noise,cost_measure,cost,wrong_rows,handling_p95_ms,store,overloaded\r\n".to_owned();
    for row in &all.rows {
        let (key, value, result) = (all.plan.vary.name(), Key::format(&row.value), number(row.result));
        let Measurement { products, noise, wrong_rows, .. } = row;
        let (own_cost, p95) = (number(row.cost), number(row.handling_p95_ms));
        let _ = write!(
            text,
            "{key},{value},{products},{measure},{result},{noise},{cost},{own_cost},{wrong_rows},{p95},{},{}\r\n",
            all.store, all.overloaded
        );
    }
    text
}
