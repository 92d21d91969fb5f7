//! Lets the user inject faults at named steps, by picking them from lists or by typing them.

use leptos::prelude::*;
use model::search::what_if::faults_at;
use model::spec::InjectedFault;

use super::field::TextField;
use super::group::{collapsible, open_if};
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::state::address;
use crate::state::form::Form;
use crate::state::replay::Replay;
use crate::testids;
use crate::words::controls as words;

/// The most injection points that are offered.
const PLACES_MAX: usize = 60;
/// The number of entries at the start of a run from which injection points are taken.
const ENTRIES_MAX: usize = 400;

/// A kind of fault: its key in the query, the test id of its text field, and that field's texts.
type Kind = (&'static str, &'static str, words::Field);

const KINDS: [Kind; 14] = [
    ("crash", testids::CRASH, words::CRASH),
    ("pause", testids::PAUSE, words::PROCESS_PAUSE),
    ("lost-answer", testids::LOST_ANSWER, words::LOST_ANSWER),
    ("late-answer", testids::LATE_ANSWER, words::LATE_ANSWER),
    ("lost-confirm", testids::LOST_CONFIRM, words::LOST_CONFIRM),
    ("failed-send", testids::FAILED_SEND, words::FAILED_SEND),
    ("poison", testids::POISON, words::POISON),
    ("late-message", testids::MESSAGES[0], words::LATE_MESSAGE),
    ("double-message", testids::MESSAGES[1], words::DOUBLE_MESSAGE),
    ("lost-message", testids::MESSAGES[2], words::LOST_MESSAGE),
    ("lost-ack", testids::MESSAGES[3], words::LOST_ACK),
    ("cut-database", testids::CUT_DATABASE, words::CUT_DATABASE),
    ("cut-broker", testids::CUT_BROKER, words::CUT_BROKER),
    ("cut-node", testids::CUT_NODE, words::CUT_NODE),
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
                let help = Signal::derive(move || words::strikes(help, &form.strikes_at(kind)));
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
                    {words::AS_TEXT}
                </button>
                <div class="typed-faults" class:is-closed=flag(move || !is_typed.get())>
                    {KINDS.into_iter().map(field).each()}
                </div>
            };
            collapsible("faults", words::INJECTED_FAULTS, is_open, fields.into_any())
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
        let fault = words::fault(label, &place);
        let remove = press(move || {
            let mut places = untrack(|| chosen(form, kind));
            places.retain(|other| *other != place);
            browser::move_keyboard_focus(testids::PICK_FAULT);
            form.set(kind, &places.join(","));
        });
        let name = words::remove(&fault);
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
            <label for=testids::PICK_FAULT>{words::FAULT_KIND}</label>
            <select id=testids::PICK_FAULT data-testid=testids::PICK_FAULT on:change=move |event| picked.set(event_target_value(&event))>
                {kind_options}
            </select>
            <label for=testids::PICK_PLACE>{words::FAULT_PLACE[0]}</label>
            <select
                id=testids::PICK_PLACE
                data-testid=testids::PICK_PLACE
                prop:value=text(move || current().unwrap_or_default())
                on:change=move |event| place.set(event_target_value(&event))
            >
                {place_options}
            </select>
            <p class="help">{words::FAULT_PLACE[1]}</p>
            <button
                type="button"
                class="button"
                data-testid=testids::ADD_FAULT
                aria-disabled=text(move || available.with(Vec::is_empty).to_string())
                on:click=add
            >
                {words::ADD_FAULT}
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
