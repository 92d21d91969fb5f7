//! Renders a number input, with a slider if the range is small enough.

use leptos::html::Input;
use leptos::prelude::*;
use model::spec::catalog::Setting;

use super::field::{LabelledField, SelectField, SelectOption, described_by};
use crate::labs::state::form::Form;
use crate::platform::reactive::{attribute, effect, text};

/// The field for one parameter of the scenario.
#[component]
pub fn SettingField(
    /// The form.
    form: Form,
    /// The parameter.
    setting: Setting,
) -> impl IntoView {
    let Setting { name, label, help, unit, min, max, words, .. } = setting;
    let testid = format!("knob-{name}");
    if words.is_empty() && max == 1 {
        let picks = [("0", super::NO), ("1", super::YES)].map(|(value, word)| SelectOption::of(value, word));
        let picks = Signal::stored(picks.to_vec());
        return view! { <SelectField form key=name testid label help picks /> }.into_any();
    }
    if words.is_empty() {
        return view! { <Number form key=name testid label help unit range=(min, max) has_slider=true /> }
            .into_any();
    }
    let picks: Vec<SelectOption> =
        words.iter().map(|word| SelectOption::of(&word.name, &word.title)).collect();
    let picks = Signal::derive(move || picks.clone());
    view! { <SelectField form key=name testid label help picks /> }.into_any()
}

/// The field for a number that is not a parameter of the scenario.
#[component]
pub fn NumberField(
    /// The form.
    form: Form,
    /// The field's key in the query.
    key: &'static str,
    /// The name for tests.
    testid: &'static str,
    /// The label.
    label: &'static str,
    /// One line of help.
    help: &'static str,
    /// The unit, or an empty string.
    unit: &'static str,
    /// The smallest and the largest value.
    range: (u64, u64),
) -> impl IntoView {
    let (key, testid, label) = (key.to_owned(), testid.to_owned(), label.to_owned());
    view! { <Number form key testid label help=help.to_owned() unit=unit.to_owned() range has_slider=false /> }
}

#[component]
fn Number(
    form: Form,
    key: String,
    testid: String,
    label: String,
    help: String,
    unit: String,
    range: (u64, u64),
    has_slider: bool,
) -> impl IntoView {
    let (min, max) = range;
    let value = {
        let key = key.clone();
        Memo::new(move |_| form.value(&key))
    };
    let is_wrong = {
        let key = key.clone();
        move || (!form.faults_of(&key).is_empty()).then_some("true")
    };
    let store = StoredValue::new(key.clone());
    let set = move |event| store.with_value(|key| form.set(key, &event_target_value(&event)));
    let field = NodeRef::<Input>::new();
    // Firefox accepts letters and then reports the field as empty. Writing that back would erase what was typed.
    effect(move || {
        let value = value.get();
        field.get().filter(|field| field.value() != value).inspect(|field| field.set_value(&value));
    });
    let slider = has_slider.then(|| {
        view! {
            <input
                type="range"
                min=min.to_string()
                max=max.to_string()
                value=value.get_untracked()
                prop:value=text(move || value.get())
                aria-label=slider_text(&label)
                on:input=set
            />
        }
    });
    let help = range_text(&help, range, &unit);
    let unit = (!unit.is_empty()).then(|| view! { <span class="unit">{unit}</span> });
    view! {
        <LabelledField form key=key.clone() label help=help>
            <div class="number">
                <input
                    type="number"
                    inputmode="numeric"
                    id=key.clone()
                    name=key.clone()
                    min=min.to_string()
                    max=max.to_string()
                    step="1"
                    value=value.get_untracked()
                    node_ref=field
                    data-testid=testid
                    aria-describedby=described_by(&key)
                    aria-invalid=attribute(is_wrong)
                    on:input=set
                />
                {unit}
                {slider}
            </div>
        </LabelledField>
    }
}

/// The accessible name of the slider beside a number.
fn slider_text(label: &str) -> String {
    format!("{label}, slider")
}

/// A number's help text, with its range.
fn range_text(help: &str, (min, max): (u64, u64), unit: &str) -> String {
    format!("{help} {min} to {max}{}{unit}.", if unit.is_empty() { "" } else { " " })
}
