//! Renders one form field with its label, control, help text and error.

use leptos::prelude::*;

use crate::labs::state::form::Form;
use crate::platform::reactive::{Each, flag, piece, text};

/// One option of a select.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SelectOption {
    /// The value in a spec.
    pub value: String,
    /// The label.
    pub words: String,
    /// Whether the option is disabled.
    pub is_disabled: bool,
    /// The heading under which it is listed; empty for none.
    pub group: &'static str,
}

impl SelectOption {
    /// Creates an enabled option without a group.
    pub fn of(value: &str, words: &str) -> Self {
        Self { value: value.to_owned(), words: words.to_owned(), is_disabled: false, group: "" }
    }
}

/// Wraps a control with its label, help text and errors.
#[component]
pub fn LabelledField(
    /// The form.
    form: Form,
    /// The field's key in the query; also the control's id.
    key: String,
    /// The label.
    label: String,
    /// One line of help.
    #[prop(into)]
    help: Signal<String>,
    /// The control.
    children: Children,
) -> impl IntoView {
    let (id, described) = (key.clone(), described_by(&key));
    let faults = piece(move || {
        let items = form.faults_of(&key).into_iter().map(|fault| {
            view! { <p class="fault" data-testid=format!("fault-{}", fault.field)>{fault.message}</p> }
        });
        items.each()
    });
    view! {
        <div class="field">
            <label for=id>{label}</label>
            {children()}
            <div class="field-notes" id=described>
                <p class="help">{help}</p>
                <div aria-live="polite">{faults}</div>
            </div>
        </div>
    }
}

/// The id of a field's notes, for `aria-describedby`.
pub fn described_by(key: &str) -> String {
    format!("{key}-notes")
}

/// A field with a select.
#[component]
pub fn SelectField(
    /// The form.
    form: Form,
    /// The field's key in the query.
    #[prop(into)]
    key: String,
    /// The name for tests.
    #[prop(into)]
    testid: String,
    /// The label.
    #[prop(into)]
    label: String,
    /// One line of help.
    #[prop(into)]
    help: Signal<String>,
    /// The options.
    picks: Signal<Vec<SelectOption>>,
) -> impl IntoView {
    let picks = Memo::new(move |_| picks.get());
    let value = {
        let key = key.clone();
        Memo::new(move |_| form.value(&key))
    };
    let changed = {
        let key = key.clone();
        move |event| form.set(&key, &event_target_value(&event))
    };
    let options = piece(move || {
        let option = |pick: SelectOption| {
            let (mine, is_disabled) = (pick.value.clone(), pick.is_disabled);
            let is_chosen = flag(move || value.get() == mine);
            view! { <option value=pick.value selected=is_chosen disabled=is_disabled>{pick.words}</option> }
        };
        let groups = grouped(picks.get());
        if groups.len() < 2 {
            return groups.into_iter().flatten().map(option).each();
        }
        let group = |picks: Vec<SelectOption>| {
            let label = picks[0].group;
            view! { <optgroup label=label>{picks.into_iter().map(option).each()}</optgroup> }
        };
        groups.into_iter().map(group).each()
    });
    view! {
        <LabelledField form key=key.clone() label help>
            <select
                id=key.clone()
                name=key.clone()
                data-testid=testid
                aria-describedby=described_by(&key)
                prop:value=text(move || value.get())
                on:change=changed
            >
                {options}
            </select>
        </LabelledField>
    }
}

/// Groups the options. The groups are in the order of their first option.
fn grouped(picks: Vec<SelectOption>) -> Vec<Vec<SelectOption>> {
    let mut groups: Vec<Vec<SelectOption>> = Vec::new();
    for pick in picks {
        match groups.iter_mut().find(|group| group[0].group == pick.group) {
            Some(group) => group.push(pick),
            None => groups.push(vec![pick]),
        }
    }
    groups
}

/// A field with a text area.
#[component]
pub fn TextField(
    /// The form.
    form: Form,
    /// The field's key in the query.
    key: &'static str,
    /// The name for tests.
    testid: &'static str,
    /// The label.
    label: &'static str,
    /// One line of help.
    #[prop(into)]
    help: Signal<String>,
) -> impl IntoView {
    let lines = text(move || form.value(key).replace(',', "\n"));
    let first = form.draft.with_untracked(|draft| form.catalog.with_value(|catalog| draft.get(key, catalog)));
    view! {
        <LabelledField form key=key.to_owned() label=label.to_owned() help=help>
            <textarea
                id=key
                name=key
                rows=if key == "choices" { "9" } else { "2" }
                spellcheck="false"
                data-testid=testid
                aria-describedby=described_by(key)
                prop:value=lines
                on:change=move |event| form.set(key, &event_target_value(&event))
            >
                {first.replace(',', "\n")}
            </textarea>
        </LabelledField>
    }
}
