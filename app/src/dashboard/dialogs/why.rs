//! Explains one anomaly in a dialog, and offers the fix.

pub(crate) mod afterwards;
mod evidence;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::event::{Entry, Event};
use model::shop::{
    AnomalyKind, COMPENSATIONS, Evidence, MarkedRows, Protection, Protections, RowFilter, Setting,
    TrafficPatch, WrongRow,
};
use model::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

use super::rows;
use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::state::{Commands, Dialogs, LiveStatus, Measurements, Results, Shop, ShopConnection};
use crate::dashboard::testids;
use crate::dashboard::text::{LOADING, integrity};
use crate::learn::lessons::PAGE as LESSONS;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, piece, text};
use crate::ui::widgets::{self, Button};

const FIND_AND_REPAIR: &str = "Find it with SQL, and repair it";
const INBOX_ALTERNATIVE: &str = "An alternative, used in the labs: ship only when the event has the newest version. The version check then drops duplicates too.";
const ROW_IS_NEWER: &str =
    "This is the row as it is now. The title has its numbers at the time of the anomaly.";

/// The most rows of one order in one table.
const ROWS_MAX: usize = 8;
/// The id of the section with the check and the repair.
const REPAIR_ID: &str = "why-repair";

/// Tables by name, with the rows of an anomaly.
type Tables = Vec<(&'static str, MarkedRows)>;

/// Opens the dialog for an anomaly.
pub fn open(dialogs: Dialogs, anomaly: u64) {
    dialogs.explain(anomaly);
    widgets::open(testids::WHY_DIALOG);
}

/// Renders the dialog, which loads the evidence of the chosen anomaly.
pub fn dialog(shop: Shop) -> AnyView {
    let loaded = RwSignal::new(None::<Result<(Evidence, Tables), Failure>>);
    effect(move || {
        let (Some(anomaly), Some(id)) = (shop.dialogs.why.get(), shop.connection.id.get_untracked()) else {
            return;
        };
        loaded.set(None);
        spawn_local(async move {
            let evidence = load(&id, anomaly).await;
            if shop.dialogs.why.get_untracked() == Some(anomaly) {
                loaded.set(Some(evidence));
            }
        });
    });
    let title = text(move || {
        loaded.with(|loaded| match loaded {
            Some(Ok((evidence, _))) => evidence.text.clone(),
            _ => integrity::WHY.to_owned(),
        })
    });
    let body = piece(move || match loaded.get() {
        None => view! { <p class="quiet">{LOADING}</p> }.into_any(),
        Some(Err(failure)) => view! { <p class="fault" role="alert">{failure.detail}</p> }.into_any(),
        Some(Ok((evidence, tables))) => untrack(|| explanation(shop, evidence, &tables)),
    });
    widgets::dialog(testids::WHY_DIALOG, title, body.into_any())
}

/// Fetches the evidence and its rows. Rows that were pruned, or that cannot be read in an outage, are left out.
async fn load(id: &str, anomaly: u64) -> Result<(Evidence, Tables), Failure> {
    let evidence = shops::evidence(id, anomaly).await?;
    let names: &[&'static str] = match evidence.kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => &[STOCK],
        AnomalyKind::DuplicateOrders => &[ORDERS],
        AnomalyKind::LostEvents | AnomalyKind::StaleViews => &[ORDERS, VIEW],
        AnomalyKind::DoubleShipments => &[SHIPMENTS],
        AnomalyKind::StrandedUnits | AnomalyKind::DoubleCompensations => &[ORDERS, STOCK, COMPENSATIONS],
    };
    let mut tables = Tables::new();
    for name in names {
        let mut all = MarkedRows::default();
        // Both orders of a lost update have the same row of stock.
        for order in evidence.orders.iter().take(if *name == STOCK { 1 } else { evidence.orders.len() }) {
            let Ok(found) = shops::rows(id, name, &RowFilter::of_order(*order), ROWS_MAX).await else {
                break;
            };
            let offset = all.page.rows.len();
            all.wrong.extend(
                found.wrong.iter().map(|mark| WrongRow { index: offset + mark.index, kind: mark.kind }),
            );
            all.page.rows.extend(found.page.rows);
            all.page.columns = found.page.columns;
        }
        if !all.page.rows.is_empty() {
            tables.push((*name, all));
        }
    }
    Ok((evidence, tables))
}

fn explanation(
    shop: Shop,
    Evidence { kind, protections, setting, entries, .. }: Evidence,
    tables: &Tables,
) -> AnyView {
    let tables = tables.iter().map(|(name, found)| {
        view! { <div class="dash-scroll dash-rows" tabindex="0" role="group" aria-label=*name>{rows::table(name, found)}</div> }
    });
    let shortcut = Button::new("why-to-repair", FIND_AND_REPAIR)
        .class("link-button")
        .on_press(|| browser::focus(REPAIR_ID));
    let fixes = protections.into_iter().map(|protection| fix(shop.status, shop.commands, protection));
    let alternative =
        (kind == AnomalyKind::DoubleShipments).then(|| view! { <p class="quiet">{INBOX_ALTERNATIVE}</p> });
    let evidence = if entries.is_empty() {
        view! { <p class="quiet">"The journal entries of this order are no longer in memory."</p> }.into_any()
    } else {
        evidence::show(kind, &entries)
    };
    view! {
        <p>{integrity::anomaly_cause(kind)}" "{shortcut}</p>
        <div class="dash-why-rows">{tables.each()}</div>
        {(kind.protection() == Protection::Stock).then(|| view! { <p class="quiet">{ROW_IS_NEWER}</p> })}
        {setting.map(|setting| blamed_setting(shop.status, shop.commands, setting))}
        {fixes.each()}
        {evidence}
        {find_and_repair(shop.connection, shop.measurements, shop.results, kind)}
        {alternative}
    }
    .into_any()
}

/// One finding covers a product's lost updates and the oversale that they have caused.
fn find_and_repair(
    connection: ShopConnection,
    measurements: Measurements,
    results: Results,
    kind: AnomalyKind,
) -> AnyView {
    let is_oversold =
        kind == AnomalyKind::LostUpdates && measurements.sample.with(|sample| sample.anomalies.oversold > 0);
    let kinds = std::iter::once(kind).chain(is_oversold.then_some(AnomalyKind::Oversold));
    let panels: Vec<AnyView> = kinds
        .flat_map(|kind| {
            [afterwards::find(connection, kind), afterwards::repair(connection, results, kind, true)]
        })
        .collect();
    view! { <section class="after-both" id=REPAIR_ID tabindex="-1" aria-label=FIND_AND_REPAIR>{panels}</section> }.into_any()
}

/// Names the setting that has caused an anomaly, and offers its default.
fn blamed_setting(status: LiveStatus, commands: Commands, setting: Setting) -> AnyView {
    let (advice, label) = match setting {
        Setting::InboxKeepsS => (
            "The inbox was on, but had deleted this event's id. It must keep an id for longer than the latest copy can \
             take, and a crash or a replay can bring one much later.",
            "Keep ids for ever",
        ),
        _ => (
            "The customer stopped waiting, but the service went on and placed both orders. A longer timeout makes \
             that rarer; only an idempotency key makes it harmless.",
            "Let customers wait",
        ),
    };
    let default = setting.default_value();
    let button = Button::new(&format!("{}-{}", testids::FIX, setting.name()), label)
        .enabled(flag(move || commands.are_allowed() && status.traffic().get(setting) != default))
        .on_press(move || {
            commands.change(TrafficPatch::default().and(setting, default).into());
            widgets::close(testids::WHY_DIALOG);
        });
    let name = format!("The setting \u{201c}{}\u{201d} was too short.", setting.label());
    view! { <div class="dash-fix" data-testid="why-setting"><p><b>{name}</b>" "{advice}</p>{button}</div> }
        .into_any()
}

fn fix(status: LiveStatus, commands: Commands, protection: Protection) -> AnyView {
    let fixed = status.protections().all_on(status.replicas());
    // The stock has a lesson on the failure, and one on each fix.
    let mut lessons =
        Vec::from_iter([Protections::OFF, fixed].into_iter().filter_map(|all| protection.lesson(all)));
    lessons.dedup();
    let link = |name: &&str| view! { <a href=format!("{LESSONS}/{name}")>{integrity::lesson(name)}</a> };
    let is_fixed = move || status.protections().is_safe(protection, status.replicas());
    let label = text(move || {
        if is_fixed() { "It is on now".to_owned() } else { integrity::fix_label(protection, fixed.stock) }
    });
    let button = Button::changing(&format!("{}-{}", testids::FIX, protection.name()), label)
        .primary()
        .enabled(flag(move || commands.are_allowed() && !is_fixed()))
        .on_press(move || {
            commands.switch(protection, fixed);
            widgets::close(testids::WHY_DIALOG);
        });
    view! {
        <div class="dash-fix">
            <p><b>{integrity::missing(protection)}</b>" "{integrity::prevention(protection, fixed.stock)}" "{lessons.iter().map(link).each()}</p>
            {button}
        </div>
    }
    .into_any()
}

pub(crate) fn sentence(entry: &Entry) -> String {
    // The labs' sentence calls the write uncommitted, but here its chip may include the commit.
    if let (Some(actor), Event::Wrote { row, now, .. }) = (&entry.actor, &entry.event) {
        return format!("{actor} sets the stock of {} to {}.", row.key, now.amount);
    }
    integrity::step(entry).unwrap_or_else(|| crate::pictures::sentence::of(entry))
}
