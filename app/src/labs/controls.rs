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
use crate::labs::state::draft::Draft;
use crate::labs::state::form::Form;
use crate::labs::state::replay::Replay;
use crate::platform::browser;
use crate::platform::reactive::{piece_when, press};
use crate::routes::address;
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// The value of a switch that is off.
pub(crate) const NO: &str = "No";
/// The value of a switch that is on.
pub(crate) const YES: &str = "Yes";
/// The retry policy.
const POLICY: Field = ["Retry policy", "How long to wait before the next attempt."];
/// The limit of attempts.
const ATTEMPTS: Field = ["Maximum attempts", "Includes the first attempt."];
/// The base delay of the policy.
const BASE: Field = ["Base delay", "The first delay of the policy, in run time."];
/// The help text of the broker field.
const BROKER_HELP: &str = "Stores and delivers the messages. The network in front of it is simulated, so \
    the same seed affects the same messages. NATS redelivers on its own clock, so its timing may vary.";
/// The field for a recorded interleaving.
const CHOICES: Field = [
    "Recorded steps",
    "One per line: actor/step#occurrence. In manual mode, they run before your first choice.",
];
/// The help text of the speed field.
const PACE_HELP: &str = "How long each step stays on screen. It does not change a scheduled run. In a \
    live run it lengthens the waits, which can change the interleaving.";
/// The button beside the seed.
const ROLL_SEED: &str = "Pick a random seed";
/// The families of strategies, each with the prefixes of its members' names. The first match counts.
const FAMILIES: [(&str, &[&str]); 23] = [
    ("No protection", &["unprotected", "none", "no-", "arrival-order"]),
    ("Single statement", &["relative-update", "check-constraint", "atomic-update"]),
    ("Isolation levels", &["transaction-only", "read-", "repeatable-read", "serializable"]),
    ("Pessimistic locking", &["row-lock", "counter-skip-locked", "advisory-lock", "locks-"]),
    ("Optimistic locking", &["optimistic", "versions-"]),
    ("Distributed locks", &["distributed-lock"]),
    ("Custom", &["your-own", "stage-by-stage"]),
    ("Single writer", &["single-writer"]),
    ("One row per unit", &["units-"]),
    ("Sagas", &["compensation-", "saga-"]),
    ("Idempotent writes", &["natural", "version-gate"]),
    ("Timestamps and versions", &["newest-timestamp", "version-"]),
    ("Refetch from the source", &["refetch"]),
    ("Partitioning by key", &["partitioned"]),
    ("Models of Kafka clients", &["idempotent-producer", "offsets-"]),
    ("Fewer redeliveries", &["heartbeat"]),
    ("Deduplication outside the transaction", &["memory-cache", "broker-window", "dedup-", "effect-"]),
    ("Inbox", &["inbox"]),
    ("Idempotency keys", &["idempotency-key"]),
    ("Dual write", &["publish-"]),
    ("Outbox with competing relays", &["outbox-competing"]),
    ("Transactional outbox", &["outbox-"]),
    ("Full protection", &["every-stage"]),
];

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
    let retries =
        move || collapsible("retries", "Retries", shows_retries, view! { <RetryFields form /> }.into_any());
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
            <legend>"Experiment"</legend>
            <ScenarioField form />
            <StrategyField form />
            {Group::Main.fields(form)}
        </fieldset>
        {parameters(Group::Workload, "workload", "Workload")}
        {parameters(Group::Design, "design", "Design options")}
        {piece_when(move || form.retries(), retries)}
        <FaultFields form replay />
        {parameters(Group::RandomFaults, "random-faults", "Fault rates and outages")}
        {collapsible("execution", "Engines and schedule", shows_execution, execution.into_any())}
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
    view! { <SelectField form key="scenario" testid=testids::SCENARIO label=crate::ui::labels::SCENARIO help=Signal::derive(explanation) picks=Signal::derive(picks) /> }
}

#[component]
fn StrategyField(form: Form) -> impl IntoView {
    let picks = move || {
        let (scenario, store) = (form.value("scenario"), form.value("engine.store"));
        form.catalog.with_value(|catalog| {
            let pick = |card: &StrategyCard| {
                let is_missing = card.is_missing_on(&store);
                let words = if is_missing { not_on(&card.title, &store) } else { card.title.clone() };
                SelectOption { group: family(&card.name), ..SelectOption::of(&card.name, &words) }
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
    view! { <SelectField form key="strategy" testid=testids::STRATEGY label=crate::ui::labels::STRATEGY help=Signal::derive(idea) picks=Signal::derive(picks) /> }
}

#[component]
fn RetryFields(form: Form) -> impl IntoView {
    let picks = || Policy::ALL.map(|policy| SelectOption::of(policy.name(), policy_text(policy))).to_vec();
    view! {
        <SelectField
            form
            key="retry.policy"
            testid="retry-policy"
            label=POLICY[0]
            help=POLICY[1]
            picks=Signal::derive(picks)
        />
        <NumberField
            form
            key="retry.attempts_max"
            testid="retry-attempts_max"
            label=ATTEMPTS[0]
            help=ATTEMPTS[1]
            unit=""
            range=(1, ATTEMPTS_MAX)
        />
        <NumberField
            form
            key="retry.base_ms"
            testid="retry-base_ms"
            label=BASE[0]
            help=BASE[1]
            unit="ms"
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
            label=crate::ui::labels::DATABASE
            help="Where the statements run."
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
            label=crate::ui::labels::BROKER
            help=BROKER_HELP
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
            label=crate::ui::labels::LOCK_SERVICE
            help="Grants the leases."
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
        words: if card.available { card.title } else { not_here(&card.title) },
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
    let help = move || schedule_help(&form.value("schedule"));
    // A recorded schedule is offered only if there are recorded steps.
    let picks = move || {
        let kinds = Schedule::KINDS.into_iter().filter(|kind| *kind != "recorded" || is_recorded.get());
        kinds.map(|kind| SelectOption::of(kind, schedule(kind))).collect()
    };
    view! {
        <SelectField
            form
            key="schedule"
            testid=testids::SCHEDULE
            label=crate::ui::labels::ORDER
            help=Signal::derive(help)
            picks=Signal::derive(picks)
        />
        {piece_when(move || lists.get(), move || {
            view! {
            <TextField
                form
                key="choices"
                testid=testids::CHOICES
                label=CHOICES[0]
                help=CHOICES[1]
            />
            }
        })}
    }
}

#[component]
fn PaceField(form: Form) -> impl IntoView {
    let picks = || Pace::ALL.map(|pace| SelectOption::of(pace.name(), pace_text(pace))).to_vec();
    view! { <SelectField form key="pace" testid=testids::PACE label=crate::ui::labels::PACE help=PACE_HELP picks=Signal::derive(picks) /> }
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
                label=crate::ui::labels::SEED
                help="Random seed. Timing still varies in live runs."
                unit=""
                range=(0, model::spec::dice::SEED_MAX)
            />
            <button
                type="button"
                class="button icon-button"
                data-testid=testids::ROLL_SEED
                aria-label=ROLL_SEED
                title=ROLL_SEED
                on:click=press(move || form.set("seed", &browser::random_seed().to_string()))
            >
                <Sign icon=Icon::Dice />
            </button>
        </div>
    }
}

/// A strategy that the chosen database does not support.
pub(crate) fn not_on(strategy: &str, store: &str) -> String {
    let engine = if store == "sqlite" { "SQLite" } else { "PostgreSQL" };
    format!("{strategy} (not on {engine})")
}

/// A field's label and its line of help.
pub(crate) type Field = [&'static str; 2];

/// An engine that this server does not have.
pub(crate) fn not_here(engine: &str) -> String {
    format!("{engine} (not available)")
}

/// The label of a speed.
fn pace_text(pace: Pace) -> &'static str {
    match pace {
        Pace::Watch => "Slow: one step at a time",
        Pace::Brisk => "Fast: a few steps per second",
        Pace::Instant => "Instant: no added delay",
    }
}

/// The label of a kind of schedule.
fn schedule(kind: &str) -> &'static str {
    match kind {
        "live" => "Live: real concurrency",
        "seeded" => "Seeded: a random interleaving",
        "by-hand" => "Manual: you choose each step",
        _ => "Recorded: a fixed interleaving",
    }
}

/// The help text of a kind of schedule.
fn schedule_help(kind: &str) -> String {
    let help = match kind {
        "by-hand" => {
            let minutes = model::journal::manual::IDLE_S_MAX / 60;
            return format!(
                "Each actor has a button that runs its next step. The run ends after {minutes} idle minutes."
            );
        }
        "seeded" => "The seed picks one actor at a time. You can pause the run and step through it.",
        "recorded" => "The actors take the steps listed below, one at a time.",
        _ => "The actors run concurrently, without a scheduler.",
    };
    help.to_owned()
}

/// The label of a retry policy.
fn policy_text(policy: Policy) -> &'static str {
    match policy {
        Policy::None => "None: one attempt only",
        Policy::Immediate => "Immediate: no delay",
        Policy::Fixed => "Fixed: the same delay each time",
        Policy::Exponential => "Exponential: the delay doubles",
        Policy::ExponentialJitter => "Exponential with full jitter: a random delay up to that",
    }
}

/// The heading under which a strategy is listed.
fn family(strategy: &str) -> &'static str {
    let is_member = |prefixes: &[&str]| prefixes.iter().any(|prefix| strategy.starts_with(prefix));
    FAMILIES.iter().find(|(_, prefixes)| is_member(prefixes)).map_or("Other", |(family, _)| family)
}
