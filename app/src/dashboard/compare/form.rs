//! Shows what a comparison varies and what it pins, and the button that measures it.

use leptos::prelude::*;
use model::journal::event::Value;
use model::shop::comparison::{Key, Plan, VALUES};

use super::Compare;
use super::draft::{Draft, STORES};
use crate::dashboard::stops;
use crate::platform::reactive::{Each, Live, flag, piece, text};
use crate::ui::widgets::{Button, Choice, choice};

/// Renders the form. A following screen has none, because it shows the presenter's comparison.
pub fn show(compare: Compare) -> AnyView {
    if compare.shop.connection.is_follower {
        return ().into_any();
    }
    let plan = Memo::new(move |_| compare.draft.with(|draft| draft.plan.clone()));
    let (vary, count) =
        (Memo::new(move |_| plan.with(|it| it.vary)), Memo::new(move |_| plan.with(|it| it.values.len())));
    let added = RwSignal::new(Vec::<Key>::new());
    let kept = Memo::new(move |_| {
        let (changed, pinned) = (compare.draft.with(Draft::changed_keys), plan.with(|it| it.asks().pinned));
        let is_listed = |key: &Key| {
            pinned.iter().any(|(it, _)| it == key)
                || changed.contains(key)
                || added.with(|all| all.contains(key))
        };
        Key::all().filter(|key| *key != vary.get() && is_listed(key)).collect::<Vec<_>>()
    });
    let varied = select(
        compare,
        ("comparison-vary", "Setting"),
        keys(None),
        text(move || vary.get().name()),
        |draft, name| {
            Key::named(name).into_iter().for_each(|key| draft.plan = varying(draft.plan.clone(), key));
        },
    );
    let values = piece(move || {
        (0..(count.get() + 1).min(*VALUES.end())).map(|index| value(compare, plan, vary.get(), index)).each()
    });
    let pinned = move |key: Key| {
        let (id, current) = (
            format!("comparison-keep-{}", key.name()),
            text(move || Key::format(&plan.with(|it| it.get(key)))),
        );
        let pin =
            move |draft: &mut Draft, text: &str| draft.plan = draft.plan.clone().with(key, &Key::parse(text));
        let options = options(key, &plan.with_untracked(|it| it.get(key)));
        view! { <label>{key.label()}{select(compare, (&id, key.label()), options, current, pin)}</label> }
    };
    let add = move |_: &mut Draft, name: &str| added.update(|all| all.extend(Key::named(name)));
    let stores = STORES.iter().filter(|(name, _)| compare.has_postgres || *name != "postgres");
    let stores =
        stores.map(|(name, label)| Choice { value: (*name).into(), label: (*label).into() }).collect();
    let store = text(move || compare.draft.with(|draft| draft.store.clone()));
    let take_own = move || {
        let own = compare.shop.status.setup.get_untracked();
        let own = Plan { protections: own.protections, traffic: own.traffic, ..plan.get_untracked() };
        compare.edit(|draft| {
            draft.plan = Key::all().fold(draft.plan.clone(), |plan, key| plan.with(key, &own.get(key)))
        });
    };
    view! {
        <div class="compare-settings">
            <h3>"Vary"</h3>
            <label>"Setting"{varied}</label>
            <div class="compare-values" role="group" aria-label="Values"><span>"Values"</span><div>{values}</div></div>
            <h3>"Keep"</h3>
            {piece(move || kept.get().into_iter().map(pinned).each())}
            <label>"More"{piece(move || kept.with(|_| select(compare, ("comparison-add", "More"), keys(Some("Add a setting")), text(String::new), add)))}</label>
            <label>"Database"{select(compare, ("comparison-store", "Database"), stores, store, |draft, name| draft.store = name.into())}</label>
            <p class="quiet">{text(move || plan.with(|it| it.asks().load.describe()))}</p>
            {Button::new("comparison-own", "Start from my shop's settings").class("link-button").enabled(flag(move || !compare.is_running())).on_press(take_own)}
            {piece(move || compare.fault.get().map(|fault| view! { <p class="fault" role="alert" data-testid="comparison-fault">{fault}</p> }))}
            {buttons(compare)}
        </div>
    }
    .into_any()
}

fn buttons(compare: Compare) -> AnyView {
    let has_result = move || {
        compare
            .draft
            .with(|draft| compare.comparison.with(|it| it.as_ref().is_some_and(|it| it.plan == draft.plan)))
    };
    let measure = Button::changing(
        "comparison-measure",
        text(move || if has_result() { "Measure again" } else { "Measure" }),
    )
    .primary()
    .enabled(flag(move || compare.shop.connection.can_control() && !compare.is_running()));
    let cancel = Button::new("comparison-cancel", "Cancel").enabled(flag(move || compare.is_running()));
    view! { <div class="compare-buttons">{measure.on_press(move || compare.measure())}{cancel.on_press(move || compare.cancel())}</div> }
        .into_any()
}

/// Renders one of the values. The select after the last one adds a value.
fn value(compare: Compare, plan: Memo<Plan>, key: Key, index: usize) -> AnyView {
    let own = move || plan.with(|it| it.values.get(index).cloned());
    let mut choices = options(key, &untrack(own).unwrap_or(Value::Null));
    match untrack(own) {
        None => choices.insert(0, Choice { value: String::new(), label: "Add".into() }),
        Some(_) if plan.with_untracked(|it| it.values.len() > *VALUES.start()) => {
            choices.push(Choice { value: String::new(), label: "Remove".into() });
        }
        Some(_) => {}
    }
    let set = move |draft: &mut Draft, text: &str| {
        let values = &mut draft.plan.values;
        values.splice(index..values.len().min(index + 1), (!text.is_empty()).then(|| Key::parse(text)));
    };
    let current = text(move || own().as_ref().map(Key::format).unwrap_or_default());
    select(compare, (&format!("comparison-value-{}", index + 1), "Value"), choices, current, set)
}

fn select(
    compare: Compare,
    names: (&str, &'static str),
    choices: Vec<Choice>,
    current: Live<String>,
    set: impl Fn(&mut Draft, &str) + Send + Sync + 'static,
) -> AnyView {
    let choose = Callback::new(move |text: String| compare.edit(|draft| set(draft, &text)));
    choice(flag(move || !compare.is_running()), names, choices, str::to_owned, current, choose)
}

/// All keys, after a first entry that is none.
fn keys(first: Option<&str>) -> Vec<Choice> {
    let first = first.map(|label| Choice { value: String::new(), label: label.into() });
    first
        .into_iter()
        .chain(Key::all().map(|key| Choice { value: key.name().into(), label: key.label().into() }))
        .collect()
}

/// The positions of a protection, or the stops of a setting's slider.
fn usual_values(key: Key) -> Vec<Value> {
    let Key::Setting(setting) = key else { return key.positions().into_iter().map(Key::parse).collect() };
    let stops = stops::positions(setting)
        .into_iter()
        .map(|(_, stop)| stop.map_or(Value::Null, |it| Key::parse(&setting.format(it))));
    stops.filter(|value| key.patch(value).is_ok()).collect()
}

/// The usual values, and `current` if that is another.
fn options(key: Key, current: &Value) -> Vec<Choice> {
    let mut values = usual_values(key);
    values.extend((!values.contains(current) && key.patch(current).is_ok()).then(|| current.clone()));
    values.iter().map(|value| Choice { value: Key::format(value), label: key.describe(value) }).collect()
}

/// Varies another key, from its pinned value to its last or first one.
fn varying(plan: Plan, key: Key) -> Plan {
    let (pinned, usual) = (plan.get(key), usual_values(key));
    let other = [usual.last(), usual.first()].into_iter().flatten().find(|value| **value != pinned).cloned();
    Plan { vary: key, values: vec![pinned.clone(), other.unwrap_or(pinned)], ..plan }
}
