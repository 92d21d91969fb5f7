//! Shows wrong rows in a dialog: their cause, the fix, and the way to find and repair them.

pub(crate) mod afterwards;
mod evidence;
mod replay;
mod story;
mod wrong_rows;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::event::{Entry, Event};
use model::shop::{
    AnomalyKind, Evidence, Protection, Protections, RowFilter, Setting, TrafficPatch, switch_name,
};

use crate::client::shops;
use crate::dashboard::damage::note;
use crate::dashboard::state::{Commands, Dialogs, LiveStatus, Shop, WhySubject};
use crate::dashboard::testids;
use crate::dashboard::text::{LOADING, cards, integrity};
use crate::learn::lessons::PAGE as LESSONS;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, piece, text};
use crate::ui::widgets::{self, Button};

const INBOX_ALTERNATIVE: &str = "An alternative, used in the labs: ship only when the event has the newest version. The version check then drops duplicates too.";
const INBOX_LIMIT: &str = "An inbox knows only the events that were handled while it was on, and only for as long as it keeps their ids. ";
const ROW_IS_NEWER: &str =
    "This is the row as it is now. The sentence at the top has its numbers at the time of the anomaly.";

const NO_ENTRIES: &str = "The journal entries behind these rows are no longer in memory.";

/// The id of the section with the check and the repair.
const REPAIR_ID: &str = "why-repair";

/// Opens the dialog for one anomaly.
pub fn open(dialogs: Dialogs, kind: AnomalyKind, anomaly: u64) {
    show(dialogs, WhySubject { kind, evidence: Some(anomaly), rows: None });
}

/// Opens the dialog for one wrong row, whose evidence may be gone.
pub fn open_row(dialogs: Dialogs, kind: AnomalyKind, evidence: Option<u64>, row: RowFilter) {
    show(dialogs, WhySubject { kind, evidence, rows: Some(row) });
}

/// Opens the dialog for all wrong rows of a kind, with the newest evidence of it.
pub fn open_kind(shop: Shop, kind: AnomalyKind) {
    let newest = shop
        .measurements
        .audit
        .with_untracked(|audit| audit.findings.iter().find(|it| it.is_about(kind)).map(|it| it.id));
    open_row(shop.dialogs, kind, newest, RowFilter { anomaly: Some(kind), ..RowFilter::default() });
}

fn show(dialogs: Dialogs, subject: WhySubject) {
    dialogs.explain(subject);
    widgets::open(testids::WHY_DIALOG);
}

/// Renders the dialog, which loads the evidence of the chosen rows.
pub fn dialog(shop: Shop) -> AnyView {
    let loaded = RwSignal::new(None::<(WhySubject, Option<Evidence>)>);
    effect(move || {
        let (Some(subject), Some(id)) = (shop.dialogs.why.get(), shop.connection.id.get_untracked()) else {
            return;
        };
        loaded.set(None);
        spawn_local(async move {
            let evidence = match subject.evidence {
                Some(anomaly) => shops::evidence(&id, anomaly).await.ok(),
                None => None,
            };
            if shop.dialogs.why.with_untracked(|now| now.as_ref() == Some(&subject)) {
                loaded.set(Some((subject, evidence)));
            }
        });
    });
    let title = text(move || {
        loaded.with(|loaded| match loaded {
            Some((subject, Some(evidence))) if !is_about_all(subject) => integrity::broken(evidence.kind),
            Some((WhySubject { kind, .. }, _)) if open_rows(shop, *kind) == 0 => integrity::WHY.to_owned(),
            Some((WhySubject { kind, .. }, _)) => integrity::broken(*kind),
            None => integrity::WHY.to_owned(),
        })
    });
    let body = piece(move || match loaded.get() {
        None => note("quiet", LOADING),
        Some((subject, evidence)) => untrack(|| explanation(shop, subject, evidence.as_ref())),
    });
    widgets::dialog(testids::WHY_DIALOG, title, body.into_any())
}

/// The number of rows that have this kind of anomaly now (tracked).
fn open_rows(shop: Shop, kind: AnomalyKind) -> u64 {
    shop.measurements.damage.get().open.of(kind)
}

fn is_about_all(subject: &WhySubject) -> bool {
    subject.rows.as_ref().is_some_and(|rows| rows.anomaly.is_some())
}

fn explanation(shop: Shop, subject: WhySubject, evidence: Option<&Evidence>) -> AnyView {
    let is_about_all = is_about_all(&subject);
    let kind = evidence.filter(|_| !is_about_all).map_or(subject.kind, |evidence| evidence.kind);
    let all = RowFilter { anomaly: Some(kind), ..RowFilter::default() };
    let filters = match evidence.map(wrong_rows::of).filter(|own| !is_about_all && !own.is_empty()) {
        Some(own) => own,
        None => vec![subject.rows.unwrap_or(all)],
    };
    let shortcut = Button::new("why-to-repair", find_label(kind))
        .class("link-button")
        .on_press(|| browser::focus(REPAIR_ID));
    let protections =
        evidence.map_or_else(|| vec![kind.protection()], |evidence| evidence.protections.clone());
    let fixes = protections
        .into_iter()
        .map(|protection| fix(shop.status, shop.commands, protection, evidence.is_some()));
    let (replay, replayed) = evidence.and_then(|evidence| replay::parts(shop, evidence)).unzip();
    let inbox_limit = (kind == AnomalyKind::DoubleShipments).then_some(INBOX_LIMIT);
    let alternative =
        (kind == AnomalyKind::DoubleShipments).then(|| view! { <p class="quiet">{INBOX_ALTERNATIVE}</p> });
    let timeline = match evidence.filter(|evidence| !evidence.entries.is_empty()) {
        Some(evidence) => {
            evidence::show(evidence::of_anomaly(evidence.kind, &evidence.entries), &evidence.entries)
        }
        None => note("quiet", NO_ENTRIES),
    };
    let own_values = evidence.filter(|_| !is_about_all).map(|evidence| evidence.text.clone());
    let values = text(move || {
        own_values.clone().unwrap_or_else(|| cards::open_count(kind, open_rows(shop, kind)) + ".")
    });
    let rows = wrong_rows::follow(shop, kind, filters);
    let heading = evidence.map(|evidence| {
        let title = if is_about_all { format!("The newest: {}", evidence.text) } else { "What happened".to_owned() };
        let share = story::share(shop.status, evidence.clone(), rows);
        view! { <div class="dash-method"><h3>{title}</h3><div class="why-actions">{replay}{share}</div></div> }
    });
    let is_row_newer = kind.protection() == Protection::Stock && !is_about_all && evidence.is_some();
    view! {
        <p><b data-testid="why-values">{values}</b>" "{integrity::anomaly_cause(kind)}" "{inbox_limit}{shortcut}</p>
        {wrong_rows::show(rows)}
        {other_kinds(shop, kind, is_about_all)}
        {is_row_newer.then(|| note("quiet", ROW_IS_NEWER))}
        {evidence.and_then(|it| it.setting).map(|setting| blamed_setting(shop.status, shop.commands, setting))}
        {fixes.each()}
        {heading}
        {timeline}
        {replayed}
        {find_and_repair(shop, kind)}
        {alternative}
    }
    .into_any()
}

fn find_label(kind: AnomalyKind) -> &'static str {
    if kind.remedy().is_ok() {
        "Find it with SQL, and repair it"
    } else {
        "Find it with SQL, and see what to do"
    }
}

/// Leads on to the other kinds of wrong rows. A dialog about one row does so only once its own kind has none left.
fn other_kinds(shop: Shop, kind: AnomalyKind, is_about_all: bool) -> AnyView {
    let open = move || shop.measurements.damage.get().open;
    let is_repaired = move || open().of(kind) == 0;
    let others = Memo::new(move |_| {
        if !is_about_all && !is_repaired() {
            return Vec::new();
        }
        Vec::from_iter(AnomalyKind::ALL.iter().copied().filter(|it| *it != kind && open().of(*it) > 0))
    });
    let heading = move || text(move || if is_repaired() { "Still wrong:" } else { "Also wrong:" });
    let link = move |other| {
        let label = text(move || cards::open_count(other, open().of(other)));
        view! { " "{Button::changing("why-other", label).class("link-button").on_press(move || open_kind(shop, other))} }
    };
    let line = move || {
        (!others.with(Vec::is_empty))
            .then(|| view! { <p class="fault">{heading()}{others.get().into_iter().map(link).each()}</p> })
    };
    piece(line).into_any()
}

/// One finding covers a product's lost updates and the oversale that they have caused.
fn find_and_repair(Shop { connection, measurements, results, .. }: Shop, kind: AnomalyKind) -> AnyView {
    let is_oversold = kind == AnomalyKind::LostUpdates && measurements.damage.get().open.oversold > 0;
    let kinds = std::iter::once(kind).chain(is_oversold.then_some(AnomalyKind::Oversold));
    let panels: Vec<AnyView> = kinds
        .flat_map(|kind| {
            [afterwards::find(connection, kind), afterwards::repair(connection, results, kind, true)]
        })
        .collect();
    view! { <section class="after-both" id=REPAIR_ID tabindex="-1" aria-label=find_label(kind)>{panels}</section> }.into_any()
}

fn too_short(setting: Setting) -> String {
    format!("The setting \u{201c}{}\u{201d} was too short.", setting.label())
}

/// The advice on a setting that has caused an anomaly, and the label of the button that follows it.
const fn advice(setting: Setting) -> (&'static str, &'static str) {
    match setting {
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
    }
}

/// Names the setting that has caused an anomaly, and offers its default.
fn blamed_setting(status: LiveStatus, commands: Commands, setting: Setting) -> AnyView {
    let (advice, label) = advice(setting);
    let default = setting.default_value();
    let button = Button::new(&format!("{}-{}", testids::FIX, setting.name()), label)
        .enabled(flag(move || commands.are_allowed() && status.traffic().get(setting) != default))
        .on_press(move || {
            commands.change(TrafficPatch::default().and(setting, default).into());
            widgets::close(testids::WHY_DIALOG);
        });
    view! { <div class="dash-fix" data-testid="why-setting"><p><b>{too_short(setting)}</b>" "{advice}</p>{button}</div> }
        .into_any()
}

/// Offers a protection. Only evidence shows that it `was_off`.
fn fix(status: LiveStatus, commands: Commands, protection: Protection, was_off: bool) -> AnyView {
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
        .enabled(flag(move || commands.are_allowed() && !is_fixed()))
        .on_press(move || {
            commands.switch(protection, fixed);
            widgets::close(testids::WHY_DIALOG);
        });
    view! {
        <div class="dash-fix">
            <p><b>{if was_off { integrity::missing(protection) } else { format!("The usual fix: {}.", switch_name(protection)) }}</b>" "{integrity::prevention(protection, fixed.stock)}" "{lessons.iter().map(link).each()}</p>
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
