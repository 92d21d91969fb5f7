//! Shows a comparison's rows with their curves, its conclusion, and the ways to take it elsewhere.

use std::fmt::Write;
use std::time::Duration;

use leptos::prelude::*;
use model::journal::event::Value;
use model::shop::comparison::{
    CONTENDED, CURVE_STEP_MS, Comparison, Key, Load, Measurement, Plan, Statement,
};
use model::shop::{Action, Patch, Traffic};

use super::{Compare, report};
use crate::dashboard::damage::note;
use crate::dashboard::stage::triggers;
use crate::dashboard::state::Phase;
use crate::dashboard::testids;
use crate::dashboard::text::COPIED;
use crate::platform::clipboard;
use crate::platform::reactive::{Each, attribute, flag, piece, piece_when, text};
use crate::ui::labels::capital;
use crate::ui::widgets::{self, Button};

const CUT_OFF: &str = "The connection to the server is lost. The page keeps trying.";
/// The rate with which Watch stands in for clients that order without a break.
const WATCHED_ORDERS_PER_S: u64 = 100;

/// Renders the rows. Before a measurement, they have only their names.
pub fn show(compare: Compare) -> AnyView {
    // A result is shown only beside the settings that it was measured with.
    let shown = Memo::new(move |_| {
        let draft = compare.draft.get();
        compare.comparison.get().filter(|it| (&it.plan, &it.store) == (&draft.plan, &draft.store))
    });
    let plan = Memo::new(move |_| compare.draft.with(|draft| draft.plan.clone()));
    let has_rows = move || shown.with(|it| it.as_ref().is_some_and(|it| it.finished && it.error.is_none()));
    let rows = piece(move || {
        let plan = plan.get();
        let rows = plan
            .rows()
            .into_iter()
            .enumerate()
            .map(|(index, own)| row(compare, shown, &plan, index, own))
            .each();
        let is_paired = matches!(plan.asks().load, Load::Clients { .. });
        view! {
            <h3>{capital(plan.asks().measure.name.to_owned())}</h3>
            <div class="compare-rows" class:is-paired=is_paired style=format!("--values:{}", plan.values.len())>{rows}</div>
        }
    });
    let is_cut_off = Memo::new(move |_| {
        compare.is_running() && compare.shop.connection.phase.get() == Phase::Reconnecting
    });
    let method = move || {
        // The advice would give the class the answer, which the projector still withholds.
        if compare.shop.connection.is_follower && !has_rows() {
            return String::new();
        }
        let draft = compare.draft.get();
        format!("{} {}", draft.plan.asks().advice, report::method(&draft.store))
    };
    view! {
        <div class="compare-result" data-testid="comparison" data-finished=text(move || shown.with(|it| it.as_ref().is_some_and(|it| it.finished)).to_string())>
            {rows}
            <div class="compare-conclusion" role="status" aria-busy=text(move || compare.is_running().to_string()) data-testid="comparison-conclusion">
                {piece(move || if is_cut_off.get() { note("fault", CUT_OFF) } else { shown.with(|it| ending(it.as_ref(), compare.shop.connection.is_follower)) })}
            </div>
            <p class="quiet">{text(method)}</p>
            {piece_when(has_rows, move || exports(compare, shown))}
        </div>
    }
    .into_any()
}

fn row(
    compare: Compare,
    shown: Memo<Option<Comparison>>,
    plan: &Plan,
    index: usize,
    (value, products): (Value, u64),
) -> AnyView {
    let (question, own_plan) = (plan.asks(), plan.of_row(&value));
    // The rows of a failed measurement may show the failure, and not the value.
    let own = Memo::new(move |_| {
        shown.with(|it| it.as_ref().filter(|it| it.error.is_none())?.rows.get(index).cloned())
    });
    let read = move |read: fn(&Comparison, &Measurement) -> String| {
        text(move || {
            shown.with(|all| own.with(|row| Some(read(all.as_ref()?, row.as_ref()?)))).unwrap_or_default()
        })
    };
    let name = text({
        let value = value.clone();
        move || compare.draft.with(|draft| report::row_name(&draft.plan, &draft.store, &value, products))
    });
    let watch = Button::new("comparison-watch", "Watch").enabled(compare.shop.commands.allowed_flag());
    view! {
        <div class="compare-row" class:is-wrong=flag(move || own.with(|it| it.as_ref().is_some_and(|it| it.wrong_rows > 0))) data-testid="comparison-row" data-value=Key::format(&value)>
            <p><b>{name}</b></p>
            <strong>{read(result)}</strong>
            {piece(move || shown.with(|all| own.with(|row| curve(&question.load, all.as_ref(), row.as_ref()))))}
            <small>{read(report::details)}<em>{read(|_, row| report::wrong_rows(row))}</em></small>
            {watch.on_press(move || watch_row(compare, &own_plan, products))}
        </div>
    }
    .into_any()
}

/// A row's measure; nothing while it warms up.
fn result(all: &Comparison, row: &Measurement) -> String {
    if row.result.is_none() && !all.finished {
        String::new()
    } else {
        all.plan.asks().measure.format(row.result)
    }
}

/// Draws a row's curve on the scales that all rows share.
fn curve(load: &Load, all: Option<&Comparison>, row: Option<&Measurement>) -> AnyView {
    let rows = || all.into_iter().flat_map(|all| &all.rows);
    let top = rows().flat_map(|row| row.curve.iter().flatten()).fold(1.0, |top: f64, value| top.max(*value));
    let least_ms =
        if let Load::Clients { ms } | Load::Traffic { ms, .. } = load { *ms } else { CURVE_STEP_MS };
    let span_ms = rows().map(|row| row.curve.len() as u64 * CURVE_STEP_MS).fold(least_ms, u64::max) as f64;
    let (mut line, mut command) = (String::new(), 'M');
    for (step, point) in (1..).zip(row.map_or(&[][..], |row| &row.curve)) {
        if let Some(value) = point {
            let _ = write!(
                line,
                "{command}{:.1},{:.1}",
                (step * CURVE_STEP_MS) as f64 * 100.0 / span_ms,
                100.0 - value * 95.0 / top
            );
        }
        command = if point.is_some() { 'L' } else { 'M' };
    }
    let marker = load.press().filter(|press| press.every_ms.is_none()).map(|press| {
        view! { <span style=format!("left:{:.1}%", press.at_ms as f64 * 100.0 / span_ms)>{triggers::of(&press.action).label}</span> }
    });
    view! { <div class="compare-curve" aria-hidden="true"><svg viewBox="0 0 100 100" preserveAspectRatio="none"><path d=line></path></svg>{marker}</div> }
        .into_any()
}

fn ending(comparison: Option<&Comparison>, is_follower: bool) -> AnyView {
    let Some(comparison) = comparison else {
        if is_follower {
            return note("quiet", "Waiting for the teacher to measure\u{2026}");
        }
        return note(
            "quiet",
            "Press Measure. Each value runs in a new scratch shop, and your own traffic pauses meanwhile.",
        );
    };
    let (begun, all) = (comparison.rows.len(), comparison.plan.rows().len());
    let statement =
        |Statement { claim, reason }: &Statement| view! { <p><b>{claim.clone()}</b>" "{reason.clone()}</p> };
    match (&comparison.error, &comparison.conclusion) {
        (Some(error), _) => note("fault", error),
        (_, Some(conclusion)) => conclusion.statements.iter().map(statement).each().into_any(),
        _ if comparison.finished => note("fault", report::OVERLOADED),
        _ if begun == 0 => {
            note("quiet", "Waiting for the database, or for another comparison to end\u{2026}")
        }
        _ => note("quiet", &format!("Measuring {begun} of {all}\u{2026}")),
    }
}

fn exports(compare: Compare, shown: Memo<Option<Comparison>>) -> AnyView {
    let link =
        move || report::link(&compare.draft.get_untracked(), &compare.shop.status.setup.get_untracked());
    let markdown = move || {
        let locks = compare.shop.status.versions.with_untracked(|names| names.locks.clone());
        shown
            .with_untracked(|it| it.as_ref().map(|it| report::markdown(it, &locks, &link())))
            .unwrap_or_default()
    };
    // Browsers refuse the clipboard on plain HTTP.
    let uncopied = RwSignal::new(None);
    let copy = move |testid, label, make: Box<dyn Fn() -> String>| {
        let is_copied = RwSignal::new(false);
        Button::changing(testid, text(move || if is_copied.get() { COPIED } else { label })).on_press(
            move || {
                let wanted = make();
                clipboard::copy(&wanted.clone(), move |has_worked| {
                    is_copied.try_set(has_worked);
                    uncopied.try_set((!has_worked).then_some(wanted));
                });
            },
        )
    };
    let csv = attribute(move || {
        shown.with(|it| {
            Some(format!(
                "data:text/csv;charset=utf-8,{}",
                js_sys::encode_uri_component(&report::csv(it.as_ref()?))
            ))
        })
    });
    view! {
        <div class="compare-buttons">
            {copy("comparison-copy", "Copy as Markdown", Box::new(markdown))}
            <a class="button" data-testid="comparison-csv" href=csv download=text(move || compare.draft.with(|it| format!("{}.csv", it.plan.question)))>"Download CSV"</a>
            {copy("comparison-link", "Copy link", Box::new(link))}
        </div>
        {piece(move || uncopied.get().map(|wanted| view! { <textarea readonly rows="6" aria-label="Select this to copy it">{wanted}</textarea> }))}
    }
    .into_any()
}

/// Gives the user's shop a row's settings, and then the trigger of its load.
fn watch_row(compare: Compare, plan: &Plan, products: u64) {
    let (commands, load) = (compare.shop.commands, &plan.asks().load);
    let traffic = match load {
        Load::Clients { .. } => Traffic {
            orders_per_s: WATCHED_ORDERS_PER_S,
            hot_share: if products == CONTENDED { 100 } else { 0 },
            ..plan.traffic
        },
        _ => plan.traffic,
    };
    commands.change(Patch { protections: plan.protections.into(), traffic: traffic.into() });
    let burst = matches!(load, Load::Bursts { .. }).then_some((Action::Burst { clients: None }, 0));
    if let Some((action, at_ms)) = load.press().map(|press| (press.action.clone(), press.at_ms)).or(burst) {
        set_timeout(move || commands.act(action), Duration::from_millis(at_ms));
    }
    widgets::close(testids::COMPARE_DIALOG);
}
