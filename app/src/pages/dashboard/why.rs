//! Explains one anomaly with its journal entries, drawn as in the labs, and offers the fix.

use lab::event::{CounterRow, Entry, Event, Header};
use lab::fold::Stage;
use lab::spec::{Engines, Spec, VERSION};
use lab::system::{AnomalyKind, Evidence, Protection, Protections};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::api::{self, Failure};
use super::state::Shop;
use super::testids;
use super::widgets::{self, Button};
use crate::browser;
use crate::live::{Each, effect, flag, piece, text};
use crate::pages::lessons::PAGE as LESSONS;
use crate::sql::weighed;
use crate::stage::axis::Axis;
use crate::stage::picture::{Look, Picture};
use crate::stage::svg::PictureSvg;
use crate::words::dashboard::{LOADING, integrity as words};
use crate::words::{sentence, summary};

/// The picture is as wide as the dialog, within these limits.
const WIDTH_PX: (f64, f64) = (640.0, 1_040.0);
/// The room around the dialog's content.
const MARGIN_PX: f64 = 96.0;
/// The labs' diagrams expect a header and a setup before the first step.
const PREFIX: u64 = 2;

pub fn open(shop: Shop, anomaly: u64) {
    shop.why.set(Some(anomaly));
    widgets::open(testids::WHY_DIALOG);
}

pub fn dialog(shop: Shop) -> AnyView {
    let loaded = RwSignal::new(None::<Result<Evidence, Failure>>);
    effect(move || {
        let (Some(anomaly), Some(id)) = (shop.why.get(), shop.id.get_untracked()) else { return };
        loaded.set(None);
        spawn_local(async move {
            let evidence = api::evidence(&id, anomaly).await;
            if shop.why.get_untracked() == Some(anomaly) {
                loaded.set(Some(evidence));
            }
        });
    });
    let title = text(move || {
        loaded.with(|loaded| match loaded {
            Some(Ok(evidence)) => evidence.text.clone(),
            _ => words::WHY.to_owned(),
        })
    });
    let body = piece(move || match loaded.get() {
        None => view! { <p class="quiet">{LOADING}</p> }.into_any(),
        Some(Err(failure)) => view! { <p class="fault" role="alert">{failure.detail}</p> }.into_any(),
        Some(Ok(evidence)) => untrack(|| explanation(shop, evidence)),
    });
    widgets::dialog(testids::WHY_DIALOG, title, body.into_any())
}

fn explanation(shop: Shop, Evidence { kind, protections, entries, .. }: Evidence) -> AnyView {
    let fixes = protections.into_iter().map(|protection| fix(shop, protection));
    let alternative =
        (kind == AnomalyKind::DoubleShipments).then(|| view! { <p class="quiet">{words::NEWEST_ONLY}</p> });
    let evidence = if entries.is_empty() {
        view! { <p class="quiet">{words::NO_ENTRIES}</p> }.into_any()
    } else {
        steps(&as_journal(entries, shop.setup.with(|setup| setup.engine.store.clone())))
    };
    view! {
        <p>{words::cause(kind)}</p>
        {fixes.each()}
        {alternative}
        {evidence}
    }
    .into_any()
}

fn fix(shop: Shop, protection: Protection) -> AnyView {
    let lessons: &[&str] = match protection {
        Protection::Stock => &["lost-update", "versions"],
        Protection::Requests => &["whole-way"],
        Protection::Publishing => &["two-systems"],
        Protection::Routing => &["in-line"],
        Protection::Dedup => &["once-more"],
        Protection::Ordering => &["out-of-order"],
    };
    let link = |name: &&str| view! { <a href=format!("{LESSONS}/{name}")>{words::lesson(name)}</a> };
    let label =
        text(
            move || {
                if shop.is_on(protection) { words::IS_ON.to_owned() } else { words::switch_on(protection) }
            },
        );
    let button = Button::changing(&format!("{}-{}", testids::FIX, protection.name()), label)
        .class("button primary")
        .enabled(flag(move || shop.can_control() && !shop.is_on(protection)))
        .on_press(move || {
            shop.switch(protection, Protections::ON);
            widgets::close(testids::WHY_DIALOG);
        });
    view! {
        <div class="dash-fix">
            <p><b>{words::was_off(protection)}</b>" "{words::remedy(protection)}" "{lessons.iter().map(link).each()}</p>
            {button}
        </div>
    }
    .into_any()
}

/// The lanes, and below them each step with its SQL.
fn steps(journal: &[Entry]) -> AnyView {
    let stage = Stage::of(journal);
    let width = (browser::width() - MARGIN_PX).clamp(WIDTH_PX.0, WIDTH_PX.1);
    let look = Look { length: Some(journal.len() + 1), ..Look::still(width, Axis::Entries, Vec::new()) };
    let (picture, label) = (Picture::of(&stage, &look), summary::stage(&stage));
    let step = |entry: &Entry| {
        let sql = weighed(&entry.sql)
            .into_iter()
            .map(|(weight, piece)| view! { <span class=weight.class()>{piece}</span> });
        view! { <li><p>{sentence::on(&stage, entry)}</p><code>{sql.each()}</code></li> }
    };
    view! {
        <div class="dash-scroll dash-lanes" tabindex="0" role="group" aria-label=words::LANES><PictureSvg picture label /></div>
        <h3>{words::STEPS}</h3>
        <ol class="dash-steps">{journal.iter().filter(|entry| entry.actor.is_some()).map(step).each()}</ol>
    }
    .into_any()
}

/// Puts a header with the actors and a setup with the rows as first read before an excerpt, as a run's journal has them.
fn as_journal(mut entries: Vec<Entry>, store: String) -> Vec<Entry> {
    let (mut actors, mut rows) = (Vec::<String>::new(), Vec::<CounterRow>::new());
    for entry in &mut entries {
        entry.seq += PREFIX;
        entry.causes.iter_mut().for_each(|cause| *cause += PREFIX);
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
