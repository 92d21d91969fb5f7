//! Draws an anomaly's journal entries with the labs' lanes, and lists them with their SQL.

use std::collections::HashMap;

use lab::event::{Basis, CounterRow, Entry, Event, Header};
use lab::fold::Stage;
use lab::names::{ORDERS, SHIPMENTS, VIEW};
use lab::shop::{AnomalyKind, COMPENSATIONS};
use lab::spec::{Engines, Spec, VERSION};
use leptos::prelude::*;

use crate::parts::stage_view::LegendItems;
use crate::platform::browser;
use crate::platform::reactive::Each;
use crate::sql::weighted_fragments;
use crate::stage::axis::Axis;
use crate::stage::picture::{DiagramOptions, Picture, View, Violation};
use crate::stage::svg::PictureSvg;
use crate::words::dashboard::integrity as words;
use crate::words::stage::LEGEND;
use crate::words::{sentence, summary};

/// The picture is as wide as the dialog, within these limits.
const WIDTH_PX: (f64, f64) = (640.0, 1_040.0);
/// The room around the dialog's content.
const MARGIN_PX: f64 = 96.0;
/// The labs' diagrams expect a header and a setup before the first step.
const PREFIX: u64 = 2;

/// Renders the lanes, the step that caused the anomaly, and the list of all steps.
pub fn show(kind: AnomalyKind, entries: Vec<Entry>, store: String) -> AnyView {
    let journal = as_journal(entries, store);
    let mut stage = Stage::of(journal.iter().filter(|entry| is_drawn(kind, entry)));
    stage.is_over = true;
    let culprit = journal.iter().rfind(|entry| does_damage(kind, entry));
    let breach = culprit.map(|entry| Violation {
        seq: entry.seq,
        words: vec![words::anomaly_label(kind).to_owned()],
        is_unsent: false,
        origin: None,
    });
    let width = (browser::width() - MARGIN_PX).clamp(WIDTH_PX.0, WIDTH_PX.1);
    let look = DiagramOptions {
        length: Some(journal.len() + 1),
        ..DiagramOptions::still(width, Axis::Entries, Vec::from_iter(breach))
    };
    let (picture, label) = (Picture::of(&stage, &look), summary::stage(&stage));
    let legend = LegendItems::of(&stage, picture.columns.is_some()).told(View::Lanes);
    let step = |entry: &Entry| {
        let sentence = words::step(entry).unwrap_or_else(|| sentence::on(&stage, entry));
        let sql = weighted_fragments(&entry.sql)
            .into_iter()
            .map(|(weight, piece)| view! { <span class=weight.class()>{piece}</span> });
        let is_culprit = culprit.is_some_and(|culprit| culprit.seq == entry.seq);
        view! { <div class="dash-step" class:is-culprit=is_culprit><p>{sentence}</p><code>{sql.each()}</code></div> }
            .into_any()
    };
    let steps =
        journal.iter().filter(|entry| entry.actor.is_some()).map(|entry| view! { <li>{step(entry)}</li> });
    view! {
        <div class="dash-scroll dash-lanes" tabindex="0" role="group" aria-label=words::LANES><PictureSvg picture label /></div>
        <ul class="legend" aria-label=LEGEND>{legend}</ul>
        {culprit.map(step)}
        <details class="dash-steps">
            <summary>{words::STEPS}</summary>
            <ol>{steps.each()}</ol>
        </details>
    }
    .into_any()
}

/// A lost update or a stranded unit is about the stock row; lanes for the order's other tables would bury it.
fn is_drawn(kind: AnomalyKind, entry: &Entry) -> bool {
    let (Event::Looked { row, .. } | Event::Stored { row, .. }) = &entry.event else { return true };
    match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => false,
        AnomalyKind::StrandedUnits | AnomalyKind::DoubleCompensations => {
            [ORDERS, VIEW, COMPENSATIONS].contains(&row.table.as_str())
        }
        _ => true,
    }
}

/// Whether an entry is of the kind that causes this anomaly. The last such entry is the culprit.
fn does_damage(kind: AnomalyKind, entry: &Entry) -> bool {
    let stores_in = |table: &str| matches!(&entry.event, Event::Stored { row, .. } if row.table == table);
    match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => matches!(entry.event, Event::Wrote { .. }),
        AnomalyKind::DuplicateOrders | AnomalyKind::StrandedUnits => stores_in(ORDERS),
        AnomalyKind::LostEvents => matches!(entry.event, Event::Crashed | Event::Unreachable { .. }),
        AnomalyKind::DoubleShipments => stores_in(SHIPMENTS),
        AnomalyKind::StaleViews => stores_in(VIEW),
        AnomalyKind::DoubleCompensations => stores_in(COMPENSATIONS),
        _ => false,
    }
}

/// Turns an excerpt into a run's journal by adding a header with the actors and a setup with the rows as they were
/// first read.
fn as_journal(mut entries: Vec<Entry>, store: String) -> Vec<Entry> {
    let (mut actors, mut rows) = (Vec::<String>::new(), Vec::<CounterRow>::new());
    let mut reads = HashMap::new();
    for entry in &mut entries {
        entry.seq += PREFIX;
        entry.causes.iter_mut().for_each(|cause| *cause += PREFIX);
        match &entry.event {
            Event::Read { .. } => _ = reads.insert(entry.actor.clone(), entry.seq),
            // The diagram finds a lost update by the read from which a write was computed.
            Event::Wrote { basis: Basis::EarlierRead, .. } if entry.causes.is_empty() => {
                entry.causes.extend(reads.get(&entry.actor));
            }
            // The network's faults are drawn on the partition's lane.
            Event::Tray(_) => continue,
            _ => {}
        }
        if let Some(actor) = entry.actor.as_deref().filter(|actor| actors.iter().all(|known| known != actor))
        {
            actors.push(actor.to_owned());
        }
        if let Event::Read { row, found: Some(counter), .. } = &entry.event
            && rows.iter().all(|known| known.row != *row)
        {
            rows.push(CounterRow { row: row.clone(), counter: counter.clone(), unit_of: None });
        }
    }
    let spec = Spec {
        version: VERSION,
        lab: String::new(),
        scenario: String::new(),
        strategy: String::new(),
        workload: Default::default(),
        retry: Default::default(),
        hardships: Vec::new(),
        engine: Engines { store, ..Engines::default() },
        schedule: Default::default(),
        pace: Default::default(),
        seed: 0,
    };
    let (catalog, program) = Default::default();
    let (engines, invariants, remarks) = Default::default();
    let header = Header { spec, catalog, program, engines, actors, invariants, remarks };
    let prefix =
        [Event::Header(Box::new(header)), Event::Setup { rows }].into_iter().zip(1..).map(|(event, seq)| {
            Entry {
                seq,
                at_us: 0,
                wall_us: 0,
                actor: None,
                step: None,
                line: None,
                began_us: None,
                operation: None,
                attempt: None,
                causes: Vec::new(),
                event,
                sql: Vec::new(),
                raw: Default::default(),
            }
        });
    prefix.chain(entries).collect()
}
