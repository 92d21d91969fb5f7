//! Lets the user inject faults at named steps, by picking them from lists or by typing them.

use leptos::prelude::*;
use model::search::what_if::faults_at;
use model::spec::InjectedFault;

use super::Field;
use super::field::TextField;
use super::group::{collapsible, open_if};
use crate::labs::controls;
use crate::labs::state::form::Form;
use crate::labs::state::replay::Replay;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::routes::address;
use crate::testids;

/// The field for crashes.
const CRASH: Field = [
    "Crash before a step",
    "One per line, such as {at}. The process crashes before this step. With @3000 its \
    machine is unreachable for 3 s, and PostgreSQL keeps its locks until it notices.",
];
/// The field for process pauses.
const PROCESS_PAUSE: Field = [
    "Pause before a step",
    "One per line, such as {at}. The process pauses before this step for two lease periods.",
];
/// The field for lost responses.
const LOST_ANSWER: Field = [
    "Lose a response",
    "One per line, such as {at}. The request succeeds, but its response is lost. The \
    response to a commit can be lost only on PostgreSQL.",
];
/// The field for late responses.
const LATE_ANSWER: Field = [
    "Delay a response",
    "One per line, such as {at}. The provider takes 600 ms, longer than the default ack timeout.",
];
/// The field for lost publisher confirms.
const LOST_CONFIRM: Field = [
    "Lose a publisher confirm",
    "One per line, such as {at}. The broker stores the message, but the publisher gets no confirm.",
];
/// The field for failed sends.
const FAILED_SEND: Field = [
    "Fail a send",
    "One per line, such as {at}. The message does not reach the broker, and the publisher retries it.",
];
/// The field for poison messages.
const POISON: Field = [
    "Poison a message",
    "One per line: a publishing step, such as {at}, or a message, such as \
    order-1/event#2. The consumer cannot parse the message.",
];
/// The field for delayed messages.
const LATE_MESSAGE: Field = [
    "Delay a message",
    "One per line. The simulated network delays the message by 60 ms, or by the given time, as in {at}@200.",
];
/// The field for duplicated messages.
const DOUBLE_MESSAGE: Field =
    ["Duplicate a message", "One per line, such as {at}. The network delivers the message twice."];
/// The field for dropped deliveries.
const LOST_MESSAGE: Field = [
    "Drop a delivery",
    "One per line, such as {at}. The first delivery is lost, and the broker redelivers after the ack timeout.",
];
/// The field for dropped acks.
const LOST_ACK: Field = ["Drop an ack", "One per line, such as {at}. The first ack of this message is lost."];
/// The field for database outages.
const CUT_DATABASE: Field = [
    "Disconnect the database",
    "One per line, such as {at}. Before this step, the real TCP connections to \
    PostgreSQL are cut for 60 ms. Not available on SQLite, which runs in this process.",
];
/// The field for broker outages.
const CUT_BROKER: Field = [
    "Disconnect the broker",
    "One per line, such as {at}. From this step on, the simulated network drops all traffic for 60 ms.",
];
/// The field for network partitions of the lock service.
const CUT_NODE: Field = [
    "Isolate a Raft node",
    "One per line, such as {at}. Before this step, the actor's node is partitioned \
    from the other two for three lease periods. The links are simulated.",
];
/// The list of places for a fault.
const FAULT_PLACE: Field = ["At step or message", "After a run, this lists every step that the run took."];

/// The most injection points that are offered.
const PLACES_MAX: usize = 60;
/// The number of entries at the start of a run from which injection points are taken.
const ENTRIES_MAX: usize = 400;

/// A kind of fault: its key in the query, the test id of its text field, and that field's texts.
type Kind = (&'static str, &'static str, controls::Field);

const KINDS: [Kind; 14] = [
    ("crash", testids::CRASH, CRASH),
    ("pause", testids::PAUSE, PROCESS_PAUSE),
    ("lost-answer", testids::LOST_ANSWER, LOST_ANSWER),
    ("late-answer", testids::LATE_ANSWER, LATE_ANSWER),
    ("lost-confirm", testids::LOST_CONFIRM, LOST_CONFIRM),
    ("failed-send", testids::FAILED_SEND, FAILED_SEND),
    ("poison", testids::POISON, POISON),
    ("late-message", testids::MESSAGES[0], LATE_MESSAGE),
    ("double-message", testids::MESSAGES[1], DOUBLE_MESSAGE),
    ("lost-message", testids::MESSAGES[2], LOST_MESSAGE),
    ("lost-ack", testids::MESSAGES[3], LOST_ACK),
    ("cut-database", testids::CUT_DATABASE, CUT_DATABASE),
    ("cut-broker", testids::CUT_BROKER, CUT_BROKER),
    ("cut-node", testids::CUT_NODE, CUT_NODE),
];

/// The fields for injected faults. Renders nothing in a scenario that allows none.
#[component]
pub fn FaultFields(form: Form, replay: Replay) -> impl IntoView {
    let is_open = open_if(KINDS.iter().any(|(kind, ..)| address::initial_value(kind).is_some()));
    let is_typed = open_if(false);
    let field = move |(kind, testid, [label, help]): Kind| {
        piece_when(
            move || form.may_meet(kind),
            move || {
                let help = Signal::derive(move || strikes(help, &form.strikes_at(kind)));
                view! { <TextField form key=kind testid label help /> }
            },
        )
    };
    piece_when(
        move || KINDS.iter().any(|(kind, ..)| form.may_meet(kind)),
        move || {
            let fields = view! {
                <ChosenFaults form />
                <Picker form replay />
                <button
                    type="button"
                    class="link-button on-request"
                    data-testid=testids::FAULTS_AS_TEXT
                    aria-expanded=text(move || is_typed.get().to_string())
                    on:click=press(move || is_typed.update(|is_typed| *is_typed = !*is_typed))
                >
                    "Edit as text"
                </button>
                <div class="typed-faults" class:is-closed=flag(move || !is_typed.get())>
                    {KINDS.into_iter().map(field).each()}
                </div>
            };
            collapsible("faults", "Injected faults", is_open, fields.into_any())
        },
    )
}

/// Returns the points at which the form injects this kind of fault (tracked).
fn chosen(form: Form, kind: &str) -> Vec<String> {
    form.value(kind).split(',').filter(|place| !place.is_empty()).map(str::to_owned).collect()
}

/// The faults in the form, each with a button that removes it.
#[component]
fn ChosenFaults(form: Form) -> impl IntoView {
    let item = move |kind: &'static str, label: &str, place: String| {
        let fault = fault_text(label, &place);
        let remove = press(move || {
            let mut places = untrack(|| chosen(form, kind));
            places.retain(|other| *other != place);
            browser::move_keyboard_focus(testids::PICK_FAULT);
            form.set(kind, &places.join(","));
        });
        let name = remove_text(&fault);
        view! {
            <li>
                <span>{fault}</span>
                <button type="button" class="button icon-button" aria-label=name on:click=remove>"\u{d7}"</button>
            </li>
        }
    };
    let items = piece(move || {
        let kinds = KINDS.into_iter().filter(|(kind, ..)| form.may_meet(kind));
        let of_kind = |(kind, _, [label, _]): Kind| {
            chosen(form, kind).into_iter().map(move |place| item(kind, label, place))
        };
        kinds.flat_map(of_kind).each()
    });
    view! { <ul class="field chosen-faults" data-testid=testids::CHOSEN_FAULTS>{items}</ul> }
}

/// Selects for the kind of fault and for its injection point, and a button that adds it.
#[component]
fn Picker(form: Form, replay: Replay) -> impl IntoView {
    let picked = RwSignal::new(String::new());
    let kinds = move || KINDS.into_iter().filter(move |(kind, ..)| form.may_meet(kind));
    let kind = move || {
        let found = kinds().find(|(kind, ..)| picked.with(|picked| picked == kind));
        found.or_else(|| kinds().next()).map_or("", |(kind, ..)| kind)
    };
    let offered = Memo::new(move |_| (kinds().collect::<Vec<_>>(), kind()));
    let kind_options = piece(move || {
        let (kinds, current) = offered.get();
        let option = |(kind, _, [label, _]): Kind| view! { <option value=kind selected={kind == current}>{label}</option> };
        kinds.into_iter().map(option).each()
    });
    let available = Memo::new(move |_| places(form, replay, kind()));
    let place = RwSignal::new(String::new());
    let current = move || {
        available.with(|available| {
            available.iter().find(|other| place.with(|place| place == *other)).or(available.first()).cloned()
        })
    };
    let place_options = piece(move || {
        let option = |place: String| view! { <option value=place.clone()>{place.clone()}</option> };
        available.get().into_iter().map(option).each()
    });
    let add = press(move || {
        let (kind, Some(place)) = untrack(|| (kind(), current())) else { return };
        let mut places = untrack(|| chosen(form, kind));
        places.push(place);
        form.set(kind, &places.join(","));
    });
    view! {
        <div class="field fault-picker">
            <label for=testids::PICK_FAULT>"Fault to inject"</label>
            <select id=testids::PICK_FAULT data-testid=testids::PICK_FAULT on:change=move |event| picked.set(event_target_value(&event))>
                {kind_options}
            </select>
            <label for=testids::PICK_PLACE>{FAULT_PLACE[0]}</label>
            <select
                id=testids::PICK_PLACE
                data-testid=testids::PICK_PLACE
                prop:value=text(move || current().unwrap_or_default())
                on:change=move |event| place.set(event_target_value(&event))
            >
                {place_options}
            </select>
            <p class="help">{FAULT_PLACE[1]}</p>
            <button
                type="button"
                class="button"
                data-testid=testids::ADD_FAULT
                aria-disabled=text(move || available.with(Vec::is_empty).to_string())
                on:click=add
            >
                "Add fault"
            </button>
        </div>
    }
}

/// Returns the points at which this kind of fault can be added (tracked): the steps of the displayed run, if it used
/// the form's strategy, and the points that the catalog knows.
fn places(form: Form, replay: Replay, kind: &str) -> Vec<String> {
    let (lab, scenario, strategy) = (form.lab(), form.value("scenario"), form.value("strategy"));
    let ran = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
    let ran = ran.filter(|ran| ran.scenario == scenario && ran.strategy == strategy && replay.is_over());
    let mut faults: Vec<InjectedFault> = Vec::new();
    form.catalog.with_value(|catalog| {
        if let (Some(ran), Some(card)) = (&ran, catalog.scenario(&lab, &scenario)) {
            replay.count.track();
            replay.with_entries(|entries| {
                let first = entries.iter().take(ENTRIES_MAX);
                faults.extend(first.flat_map(|entry| faults_at(entry, ran, &card.strikes)));
            });
            faults.extend(ran.faults.iter().cloned());
        }
        let guarantees = catalog.strategy(&scenario, &strategy).map_or(&[][..], |card| &card.guarantees);
        let examples = guarantees.iter().filter_map(|guarantee| guarantee.witness.as_ref());
        faults.extend(examples.filter(|spec| spec.scenario == scenario).flat_map(|spec| spec.faults.clone()));
    });
    let (taken, mut places) = (chosen(form, kind), Vec::new());
    let known = faults.iter().filter(|fault| fault.name() == kind).map(InjectedFault::place);
    for place in known.chain(ran.is_none().then(|| form.strikes_at(kind))) {
        if places.len() < PLACES_MAX && !taken.contains(&place) && !places.contains(&place) {
            places.push(place);
        }
    }
    places
}

/// A fault's help text, with an example from the chosen scenario.
fn strikes(help: &str, at: &str) -> String {
    help.replace("{at}", at)
}

/// A fault in the form.
fn fault_text(kind: &str, place: &str) -> String {
    format!("{kind}: {place}")
}

/// The accessible name of the button that removes a fault.
fn remove_text(fault: &str) -> String {
    format!("Remove \u{201c}{fault}\u{201d}")
}
