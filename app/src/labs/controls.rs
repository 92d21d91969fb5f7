//! Builds the form controls for every field of a spec from the catalog.

mod faults;
mod field;
mod group;
mod number;

use leptos::prelude::*;
use model::spec::Pace;
use model::spec::catalog::{EngineCard, StrategyCard};
use model::spec::retry::{ATTEMPTS_MAX, BASE_MS_MAX, Policy};
use model::spec::schedule::Schedule;

use self::faults::FaultFields;
use self::field::{SelectField, SelectOption, TextField};
use self::group::{Group, collapsible, open_if};
use self::number::NumberField;
use super::icon::{Icon, Sign};
use crate::platform::browser;
use crate::platform::reactive::{piece_when, press};
use crate::state::address;
use crate::state::draft::Draft;
use crate::state::form::Form;
use crate::state::replay::Replay;
use crate::testids;
use crate::words::controls as words;

/// All controls of a lab.
#[component]
pub fn Controls(
    /// The form.
    form: Form,
    /// The run on the screen. Faults can be injected at its steps.
    replay: Replay,
) -> impl IntoView {
    let parameters = move |group: Group, name: &'static str, title: &'static str| {
        let is_open = open_if(group.is_in_address(form));
        piece_when(
            move || group.is_used(form),
            move || collapsible(name, title, is_open, group.fields(form).into_any()),
        )
    };
    let shows_retries = open_if(address::query().iter().any(|(key, _)| key.starts_with("retry.")));
    let retries = move || {
        collapsible("retries", words::RETRIES, shows_retries, view! { <RetryFields form /> }.into_any())
    };
    let execution = view! {
        <StoreField form />
        {piece_when(move || form.sends_messages(), move || view! { <BrokerField form /> })}
        {piece_when(move || form.takes_leases(), move || view! { <LocksField form /> })}
        <ScheduleField form />
        <PaceField form />
        <SeedField form />
    };
    // A page that opens without a run is for setting one up, so this group starts open.
    let shows_execution = open_if(replay.run.with_untracked(Option::is_none));
    view! {
        <fieldset class="field-group main-fields">
            <legend>{words::HAPPENS}</legend>
            <ScenarioField form />
            <StrategyField form />
            {Group::Main.fields(form)}
        </fieldset>
        {parameters(Group::Workload, "workload", words::WORKLOAD)}
        {parameters(Group::Design, "design", words::DESIGN)}
        {piece_when(move || form.retries(), retries)}
        <FaultFields form replay />
        {parameters(Group::RandomFaults, "random-faults", words::RANDOM_FAULTS)}
        {collapsible("execution", words::RUNS, shows_execution, execution.into_any())}
    }
}

#[component]
fn ScenarioField(form: Form) -> impl IntoView {
    let picks = move || {
        form.catalog.with_value(|catalog| {
            let cards = catalog.scenarios.iter().filter(|card| card.lab == form.lab());
            cards.map(|card| SelectOption::of(&card.name, &card.title)).collect::<Vec<_>>()
        })
    };
    let explanation = move || {
        let name = form.value("scenario");
        form.catalog.with_value(|catalog| {
            let card = catalog.scenarios.iter().find(|card| card.name == name);
            card.map(|card| card.description.clone()).unwrap_or_default()
        })
    };
    view! { <SelectField form key="scenario" testid=testids::SCENARIO label=crate::words::SCENARIO help=Signal::derive(explanation) picks=Signal::derive(picks) /> }
}

#[component]
fn StrategyField(form: Form) -> impl IntoView {
    let picks = move || {
        let (scenario, store) = (form.value("scenario"), form.value("engine.store"));
        form.catalog.with_value(|catalog| {
            let pick = |card: &StrategyCard| {
                let is_missing = card.is_missing_on(&store);
                let words = if is_missing { words::not_on(&card.title, &store) } else { card.title.clone() };
                SelectOption { group: words::family(&card.name), ..SelectOption::of(&card.name, &words) }
            };
            catalog.strategies_of(&scenario).map(pick).collect::<Vec<_>>()
        })
    };
    let idea = move || {
        let (scenario, strategy) = (form.value("scenario"), form.value("strategy"));
        form.catalog.with_value(|catalog| {
            catalog.strategy(&scenario, &strategy).map(|card| card.idea.clone()).unwrap_or_default()
        })
    };
    view! { <SelectField form key="strategy" testid=testids::STRATEGY label=crate::words::STRATEGY help=Signal::derive(idea) picks=Signal::derive(picks) /> }
}

#[component]
fn RetryFields(form: Form) -> impl IntoView {
    let picks = || Policy::ALL.map(|policy| SelectOption::of(policy.name(), words::policy(policy))).to_vec();
    view! {
        <SelectField
            form
            key="retry.policy"
            testid="retry-policy"
            label=words::POLICY[0]
            help=words::POLICY[1]
            picks=Signal::derive(picks)
        />
        <NumberField
            form
            key="retry.attempts_max"
            testid="retry-attempts_max"
            label=words::ATTEMPTS[0]
            help=words::ATTEMPTS[1]
            unit=""
            range=(1, ATTEMPTS_MAX)
        />
        <NumberField
            form
            key="retry.base_ms"
            testid="retry-base_ms"
            label=words::BASE[0]
            help=words::BASE[1]
            unit=words::BASE_UNIT
            range=(0, BASE_MS_MAX)
        />
    }
}

/// The select for the database.
#[component]
pub fn StoreField(
    /// The form.
    form: Form,
) -> impl IntoView {
    view! {
        <EngineField
            form
            port="store"
            key="engine.store"
            testid=testids::STORE
            label=crate::words::DATABASE
            help=words::DATABASE_HELP
        />
    }
}

#[component]
fn BrokerField(form: Form) -> impl IntoView {
    view! {
        <EngineField
            form
            port="broker"
            key="engine.broker"
            testid=testids::BROKER
            label=crate::words::BROKER
            help=words::BROKER_HELP
        />
    }
}

#[component]
fn LocksField(form: Form) -> impl IntoView {
    view! {
        <EngineField
            form
            port="locks"
            key="engine.locks"
            testid=testids::LOCKS
            label=crate::words::LOCK_SERVICE
            help=words::LOCKS_HELP
        />
    }
}

/// A select for the backends of one kind (`port`), such as the broker.
#[component]
fn EngineField(
    form: Form,
    port: &'static str,
    key: &'static str,
    testid: &'static str,
    label: &'static str,
    help: &'static str,
) -> impl IntoView {
    let cards =
        move || form.catalog.with_value(|catalog| catalog.engines_of(port).cloned().collect::<Vec<_>>());
    let pick = |card: EngineCard| SelectOption {
        words: if card.available { card.title } else { words::not_here(&card.title) },
        value: card.name,
        is_disabled: !card.available,
        group: "",
    };
    let note = cards()
        .into_iter()
        .map(|card| (card.title, if card.available { card.note } else { card.remedy }))
        .filter(|(_, note)| !note.is_empty())
        .map(|(title, note)| format!("{title}: {note}"));
    let help = std::iter::once(help.to_owned()).chain(note).collect::<Vec<_>>().join(" ");
    view! {
        <SelectField
            form
            key=key
            testid=testid
            label=label
            help=help
            picks=Signal::derive(move || cards().into_iter().map(pick).collect())
        />
    }
}

#[component]
fn ScheduleField(form: Form) -> impl IntoView {
    let is_recorded = Memo::new(move |_| form.draft.with(Draft::is_recorded));
    let lists = Memo::new(move |_| form.draft.with(Draft::lists_choices));
    let help = move || words::schedule_help(&form.value("schedule"));
    // A recorded schedule is offered only if there are recorded steps.
    let picks = move || {
        let kinds = Schedule::KINDS.into_iter().filter(|kind| *kind != "recorded" || is_recorded.get());
        kinds.map(|kind| SelectOption::of(kind, words::schedule(kind))).collect()
    };
    view! {
        <SelectField
            form
            key="schedule"
            testid=testids::SCHEDULE
            label=crate::words::ORDER
            help=Signal::derive(help)
            picks=Signal::derive(picks)
        />
        {piece_when(move || lists.get(), move || {
            view! {
            <TextField
                form
                key="choices"
                testid=testids::CHOICES
                label=words::CHOICES[0]
                help=words::CHOICES[1]
            />
            }
        })}
    }
}

#[component]
fn PaceField(form: Form) -> impl IntoView {
    let picks = || Pace::ALL.map(|pace| SelectOption::of(pace.name(), words::pace(pace))).to_vec();
    view! { <SelectField form key="pace" testid=testids::PACE label=crate::words::PACE help=words::PACE_HELP picks=Signal::derive(picks) /> }
}

/// The seed's field, with a button that picks a random seed.
#[component]
pub fn SeedField(
    /// The form.
    form: Form,
) -> impl IntoView {
    view! {
        <div class="seed-field">
            <NumberField
                form
                key="seed"
                testid=testids::SEED
                label=crate::words::SEED
                help=words::SEED_HELP
                unit=""
                range=(0, model::spec::dice::SEED_MAX)
            />
            <button
                type="button"
                class="button icon-button"
                data-testid=testids::ROLL_SEED
                aria-label=words::ROLL_SEED
                title=words::ROLL_SEED
                on:click=press(move || form.set("seed", &browser::random_seed().to_string()))
            >
                <Sign icon=Icon::Dice />
            </button>
        </div>
    }
}
