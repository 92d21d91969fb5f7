//! Lists the anomalies that the audit found, split at the last fix, and the other activity.

use std::sync::Arc;

use leptos::prelude::*;
use model::shop::{Anomalies, AnomalyKind, DEAD_LETTERS, Finding, Link, Notice, NoticeKind, RowFilter};

use super::{rewind, tables};
use crate::dashboard::dialogs::rows::open as open_rows;
use crate::dashboard::dialogs::why;
use crate::dashboard::stage::flow::SPAN_MS;
use crate::dashboard::state::{Dialogs, Phase, Shop};
use crate::dashboard::testids;
use crate::dashboard::text::integrity::{self, WHY, anomaly_count, problems};
use crate::dashboard::text::{cards, many};
use crate::platform::browser;
use crate::platform::reactive::{Each, Piece, Row, flag, piece, piece_when, press, rows, text};
use crate::ui::icon::{Icon, Sign};

const PROBLEMS: &str = "Wrong rows, newest first";
const ACTIVITY: &str = "Activity, newest first";
/// While this many events wait, the audit is too far behind to call the tables right.
const BACKLOG_MIN: u64 = 250;
/// Stands in for the list of activity while that is empty.
const NO_ACTIVITY: &str =
    "Each wrong row will be listed here with its SQL, and so will each fault that a protection stops.";

/// The tone and the words of the audit's verdict (tracked).
pub fn summary(Shop { connection, status, measurements, .. }: Shop) -> (&'static str, String) {
    let open = measurements.damage.get().open;
    // The audit judges an order only after its events. An outage has its own note.
    let backlog = measurements.sample.with(|now| now.gauges.consumer_lag + now.gauges.outbox_depth);
    // The audit cannot judge an order while one of its events is a dead letter.
    let dead_letters = measurements.sample.with(|sample| sample.gauges.dead_letters);
    if open.total() > 0 {
        ("bad", wrong_rows(&open))
    } else if dead_letters > 0 {
        ("idle", awaits_redrive(dead_letters))
    } else if backlog >= BACKLOG_MIN && !status.is_down(Link::Broker) {
        ("idle", format!("Audit: {} behind", many(backlog, "event", "events")))
    } else if connection.phase.get() == Phase::Live {
        ("good", "Audit: no wrong rows".to_owned())
    } else {
        ("idle", "Audit: no data".to_owned())
    }
}

/// Renders the open damage for the page's head. A press opens the kind of the newest finding.
pub fn verdict(shop: Shop) -> AnyView {
    let Shop { measurements, dialogs, .. } = shop;
    let open = move || measurements.damage.get().open;
    let newest = move || {
        let is_open = |finding: &&Finding| !finding.is_harmless && open().of(finding.kind) > 0;
        let listed =
            measurements.audit.with(|audit| audit.findings.iter().find(is_open).map(|finding| finding.kind));
        listed.or_else(|| AnomalyKind::ALL.iter().copied().find(|kind| open().of(*kind) > 0))
    };
    let dead_letters = move || measurements.sample.with(|sample| sample.gauges.dead_letters);
    let explain = move || match untrack(newest) {
        Some(kind) => why::open_kind(shop, kind),
        None if untrack(dead_letters) > 0 => open_rows(dialogs, DEAD_LETTERS, RowFilter::default()),
        None => browser::scroll_soon(testids::INTEGRITY, false),
    };
    let state = Memo::new(move |_| match summary(shop) {
        (tone, words) if open().total() > 0 => (tone, format!("{words} \u{b7} {WHY}")),
        other => other,
    });
    view! {
        <button type="button" class="dash-audit-verdict" data-testid=testids::AUDIT_VERDICT data-tone=text(move || state.get().0) on:click=press(explain)>
            {text(move || state.get().1)}
        </button>
    }
    .into_any()
}

/// Renders the number of wrong rows of some kinds. While there are any, it is a button that opens them.
///
/// A click on one kind's words opens that kind. Any other press opens the first, whose dialog links to the others.
pub fn count(shop: Shop, kinds: &'static [AnomalyKind]) -> AnyView {
    let open = move || shop.measurements.damage.get().open;
    let wrong_kinds =
        Memo::new(move |_| Vec::from_iter(kinds.iter().copied().filter(|kind| open().of(*kind) > 0)));
    let words = move |(index, kind): (usize, AnomalyKind)| {
        let open_own = move |event: web_sys::MouseEvent| {
            event.stop_propagation();
            why::open_kind(shop, kind);
        };
        view! { {(index > 0).then_some(", ")}<span on:click=open_own>{text(move || cards::open_count(kind, open().of(kind)))}</span> }
    };
    piece(move || {
        let shown = wrong_kinds.get();
        let Some(&first) = shown.first() else {
            return cards::damage(&Anomalies::default(), kinds).join(", ").into_any();
        };
        let label = shown.into_iter().enumerate().map(words).each();
        view! { <button type="button" class="dash-count" on:click=press(move || why::open_kind(shop, first))>{label}</button> }.into_any()
    })
    .into_any()
}

/// Renders the totals and the tables, and beside them the findings and the other activity.
pub fn panels(shop: Shop) -> AnyView {
    let anomalies = Memo::new(move |_| shop.measurements.sample.with(|sample| sample.anomalies));
    let damage = shop.measurements.damage;
    let total = |own: &'static AnomalyKind| {
        let kind = *own;
        let total = move || anomalies.get().of(kind);
        let open = move || damage.get().open.of(kind);
        view! {
            <li data-testid=format!("anomalies-{}", kind.name()) data-count=text(move || total().to_string()) data-open=text(move || open().to_string())>
                {count(shop, std::slice::from_ref(own))}
            </li>
        }
    };
    let audit = Memo::new(move |_| damage.get().open_part_of(shop.measurements.audit.get()));
    let is_clean = move || audit.with(|audit| audit.new.total() == 0);
    let summary = move || {
        let orders = shop.measurements.sample.with(|sample| sample.counters.orders);
        audit.with(|audit| {
            integrity::since_fix(audit, orders, shop.status.protections(), shop.status.traffic())
        })
    };
    let closed = text(move || damage.with(|damage| closed_text(&damage.repaired, &damage.harmless)));
    let is_pointed_at = RwSignal::new(false);
    let findings = held(is_pointed_at, move || audit.with(|audit| audit.findings.clone()));
    let activity = held(is_pointed_at, move || {
        shop.measurements.notices.with(|all| all.activity.iter().cloned().collect())
    });
    let key =
        move |seq, is_lit| Row { generation: shop.connection.generation(), seq, is_lit, is_picked: false };
    view! {
        <div class="dash-audit-panels" id=testids::INTEGRITY data-testid=testids::INTEGRITY>
            <section class="dash-integrity panel" class:is-clean=flag(is_clean) aria-labelledby="integrity-title">
                <div class="dash-panel-head">
                    <h2 id="integrity-title">"Wrong rows"</h2>
                    <span class="dash-status" data-tone=text(move || match (is_clean(), damage.get().open.total()) { (false, _) => "bad", (true, 0) => "good", (true, _) => "idle" })>
                        {text(move || audit.with(integrity::status))}
                    </span>
                </div>
                <p class="dash-audit quiet" data-testid=testids::AUDIT>{text(summary)}</p>
                <ul class="dash-totals">{AnomalyKind::ALL.iter().map(total).each()}</ul>
                <p class="quiet" data-testid=testids::AUDIT_CLOSED>{closed}</p>
                {tables::show(shop)}
            </section>
            <section
                class="dash-lists panel"
                aria-labelledby="activity-title"
                on:pointerenter=move |_| is_pointed_at.set(true)
                on:pointerleave=move |_| is_pointed_at.set(false)
            >
                <div class="dash-panel-head"><h2 id="activity-title">"What happened"</h2></div>
                <ul class="dash-notices dash-problems" aria-label=PROBLEMS data-testid=testids::PROBLEMS>
                    {list(findings, move |it: &Finding| key(it.id, it.is_new), move |it| problem(shop.dialogs, it))}
                </ul>
                {piece_when(move || activity.with(Vec::is_empty), || view! { <p class="quiet">{NO_ACTIVITY}</p> })}
                <ul class="dash-notices dash-activity" tabindex="0" aria-label=ACTIVITY data-testid=testids::ACTIVITY>
                    {list(activity, move |it: &Notice| key(it.id, false), move |it| notice(shop, it))}
                </ul>
            </section>
            <p class="visually-hidden" aria-live="polite">{text(move || shop.measurements.announcement.get())}</p>
        </div>
    }
    .into_any()
}

/// A list that keeps its rows while the pointer is over it.
fn held<T: Clone + PartialEq + Send + Sync + 'static>(
    is_held: RwSignal<bool>,
    read: impl Fn() -> Vec<T> + Send + Sync + 'static,
) -> Memo<Vec<T>> {
    Memo::new(move |shown: Option<&Vec<T>>| {
        let is_held = is_held.get();
        shown.filter(|_| is_held).cloned().unwrap_or_else(&read)
    })
}

/// Rows are keyed, so that a "Why?" keeps the focus while newer ones arrive.
fn list<T: Clone + Send + Sync + 'static>(
    items: Memo<Vec<T>>,
    key: impl Fn(&T) -> Row + Copy + Send + Sync + 'static,
    line: impl Fn(T) -> AnyView + Send + Sync + 'static,
) -> Piece {
    let keys = move || items.with(|items| items.iter().map(key).collect());
    let build = move |row: Row| {
        let item = items.with_untracked(|items| items.iter().find(|item| key(item) == row).cloned());
        item.map_or_else(|| ().into_any(), &line)
    };
    rows(Arc::new(keys), Arc::new(build))
}

fn problem(dialogs: Dialogs, Finding { id, kind, text, is_new, .. }: Finding) -> AnyView {
    let sentence_id = format!("notice-{id}");
    view! {
        <li data-kind=NoticeKind::Anomaly.name() data-name=kind.name() class:is-earlier=!is_new>
            <Sign icon=Icon::Cross />
            <span id=sentence_id.clone()>{(!is_new).then_some("Before the fix: ")}{text}</span>
            <button
                type="button"
                class="button"
                data-testid=testids::WHY
                aria-describedby=sentence_id.clone()
                on:click=press(move || why::open(dialogs, kind, id))
            >
                {integrity::WHY}
            </button>
        </li>
    }
    .into_any()
}

/// A press goes to the moment. The keyboard has the flow's own bar for that.
fn notice(shop: Shop, Notice { at_ms, kind, name, text, .. }: Notice) -> AnyView {
    let icon = match kind {
        NoticeKind::Anomaly => Icon::Cross,
        NoticeKind::Prevented => Icon::Tick,
        NoticeKind::Trigger => Icon::Play,
        NoticeKind::Switch => Icon::Again,
        NoticeKind::Fault => Icon::Dash,
    };
    let go_back = move || {
        if shop.status.clock_ms.get_untracked() > at_ms + SPAN_MS {
            return shop
                .connection
                .report_problem("That moment is gone: the page keeps the flow's last minute.".to_owned());
        }
        rewind::play_from(shop, at_ms);
    };
    view! {
        <li data-kind=kind.name() data-name=name title="Rewind the flow to this moment" on:click=press(go_back)>
            <Sign icon />
            <span>{text}</span>
            <span class="dash-time">{integrity::clock(at_ms)}</span>
        </li>
    }
    .into_any()
}

/// The audit's verdict while there is open damage.
fn wrong_rows(open: &Anomalies) -> String {
    match cards::damage(open, AnomalyKind::ALL).as_slice() {
        [only] => only.clone(),
        _ => problems(open.total()),
    }
}

/// The audit's verdict while it cannot judge the orders of dead letters.
fn awaits_redrive(letters: u64) -> String {
    format!("Audit: {}", many(letters, "dead letter waits", "dead letters wait"))
}

/// Lists the anomalies that have no wrong row now; empty if there are none.
fn closed_text(repaired: &Anomalies, harmless: &Anomalies) -> String {
    let harmless_count = |kind: AnomalyKind, count: u64| match kind {
        AnomalyKind::LostEvents => format!("{} in orders that are now correct", anomaly_count(kind, count)),
        _ => format!("{} with no wrong row left", anomaly_count(kind, count)),
    };
    let sentences = [
        list_text("Repaired", repaired, anomaly_count),
        list_text("Not counted above", harmless, harmless_count),
    ];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// A sentence with each kind that has any anomalies.
fn list_text(heading: &str, totals: &Anomalies, describe: fn(AnomalyKind, u64) -> String) -> Option<String> {
    let kinds = AnomalyKind::ALL.iter().filter(|kind| totals.of(**kind) > 0);
    let counts: Vec<String> = kinds.map(|kind| describe(*kind, totals.of(*kind))).collect();
    (!counts.is_empty()).then(|| format!("{heading}: {}.", counts.join(", ")))
}
