//! Shows the controls of manual mode: a button for each actor, why others are blocked, and the schedule's actions.

use leptos::prelude::*;
use model::journal::event::{Entry, Event, LeaseReleased};
use model::journal::manual::{ActorState, ActorStatus, MoveAction, Offer};
use model::journal::wire::RunSummary;
use model::spec::catalog::{Catalog, Guarantee, GuaranteeValue, ScenarioCard};
use model::spec::settings;
use model::spec::{FaultKind, InjectedFault, LEASE_TABLE, Spec};

use super::in_flight::InFlight;
use super::wait_graph::WaitGraph;
use crate::labs::state::CatalogHandle;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{Replay, Restart};
use crate::pictures::step_labels;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, flag, piece, press, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// Follows the goal if a lock service grants the leases and no fault affects their holders.
const LIVES_ON: &str = " A holder that you do not choose keeps its lease, because its client still sends \
    heartbeats. To make the lease expire, inject a pause before one of its steps in the settings.";
/// Shown while a step takes long.
const AWAITED: &str =
    "The step is running. A lock service can take a full lease period to notice missing heartbeats.";

/// The most invariants that the goal names.
const BREACHES_MAX: usize = 2;
/// The number of actors that can be chosen with a digit key.
const DIGITS: usize = 9;
/// The parameters for faults that the user can also cause manually, with in-flight messages or a crash.
const MANUAL: [&str; 5] = ["lost_acks", "doubled", "held_back", "lost_messages", settings::CRASHES];

/// The choice of the next actor, in a scheduled run that waits for it.
#[component]
pub fn ManualPanel(
    /// Manual control of the run.
    manual: ManualMode,
    /// Restarts the run with one change, if that is possible here.
    on_anew: Option<Callback<Restart>>,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    // The generation of the run that the panel is shown for.
    let run = Memo::new(move |before: Option<&Option<u64>>| match before {
        Some(before) if manual.is_replaced() => *before,
        _ => manual.turn().is_some().then(|| manual.replay.generation.get()),
    });
    piece(move || run.get().map(|_| view! { <Panel manual on_anew catalog /> }))
}

#[component]
fn Panel(manual: ManualMode, on_anew: Option<Callback<Restart>>, catalog: CatalogHandle) -> impl IntoView {
    let offer = Memo::new(move |before: Option<&Option<Offer>>| match before {
        Some(before) if manual.is_replaced() => before.clone(),
        _ => manual.replay.offer.get(),
    });
    let offer_text = move |read: fn(&Offer) -> String| {
        text(move || offer.with(|offer| offer.as_ref().map(read)).unwrap_or_default())
    };
    // Scroll to the buttons of a run that was started here; on a phone they are below the form.
    if on_anew.is_some() && offer.with_untracked(|offer| offer.as_ref().is_some_and(|offer| offer.may_choose))
    {
        // With in-flight messages below the timeline, there is no room for what is above it.
        let has_in_flight_messages =
            offer.with_untracked(|offer| offer.as_ref().is_some_and(|offer| offer.in_flight.is_some()));
        effect(move || browser::scroll_soon("hand", has_in_flight_messages));
    }
    let replayed = manual.replay.run.with_untracked(|run| {
        let spec = &run.as_ref()?.spec;
        let moves = spec.schedule.choices().len();
        (spec.schedule.is_manual() && moves > 0).then(|| step_labels::replayed(moves))
    });
    let aim = manual.replay.run.with_untracked(|run| {
        let spec = run.as_ref().map(|run| &run.spec).filter(|spec| spec.schedule.is_manual())?;
        Some(catalog.with_value(|catalog| {
            step_labels::aim(&breaches(spec, catalog, true), &breaches(spec, catalog, false))
                + if leases_never_expire(spec, catalog) { LIVES_ON } else { "" }
        }))
    });
    let may_take_long = |run: &RunSummary| catalog.with_value(|catalog| has_lock_service(&run.spec, catalog));
    let awaited = manual.replay.run.with_untracked(|run| run.as_ref().is_some_and(may_take_long));
    manual.keep_place();
    manual.kills.set(false);
    let may_kill = on_anew.filter(|_| may_crash(manual.replay, catalog));
    // Each offer rebuilds the list, but not the panel around it.
    let actors = Memo::new(move |_| {
        offer
            .with(|offer| offer.as_ref().map(|offer| (offer.actors.clone(), offer.may_choose)))
            .unwrap_or_default()
    });
    let list = piece(move || {
        let (actors, may_choose) = actors.get();
        let rows = actors.into_iter().enumerate().map(|(place, standing)| {
            let spare = may_kill.filter(|_| may_choose).and_then(|restart| spare(manual, &standing, restart));
            view! { <li><ActorChoice manual place standing may_choose kills=may_kill.filter(|_| manual.kills.get()) />{spare}</li> }
        });
        rows.each()
    });
    view! {
        <section
            class="manual panel"
            id="hand"
            aria-labelledby="hand-title"
            data-testid=testids::MANUAL
            data-mover=attribute(move || (!manual.is_replaced()).then_some("hand"))
            inert=attribute(move || manual.is_replaced().then_some(""))
            data-may-choose=offer_text(|offer| offer.may_choose.to_string())
            data-offer=offer_text(|offer| offer.number.to_string())
        >
            <h2 id="hand-title">{offer_text(title)}</h2>
            {aim.map(|words| view! { <p class="aim" data-testid=testids::AIM>{words}</p> })}
            <div class="manual-body">
                <div class="manual-actors">
                    <ol class:is-moving=flag(move || manual.is_moving.get() || manual.is_replaced())>{list}</ol>
                    {awaited.then(|| view! { <p class="awaited">{AWAITED}</p> })}
                    <div class="manual-tools" role="group" aria-label="Scheduler controls">
                        <PausedTools manual on_anew may_kill=may_kill.is_some() />
                    </div>
                    <p class="fault" role="alert" data-testid=testids::MANUAL_PROBLEM>{piece(move || manual.problem.get())}</p>
                    {replayed.map(|words| view! { <p class="quiet">{words}</p> })}
                </div>
                <WaitGraph replay=manual.replay />
            </div>
        </section>
        <InFlight manual offer />
    }
}

/// The invariants that can be broken manually, each with its title and conditions. `is_set` selects those for which this
/// run has the settings, or the others.
fn breaches(spec: &Spec, catalog: &Catalog, is_set: bool) -> Vec<(String, String)> {
    let card = catalog.scenario(&spec.lab, &spec.scenario);
    let settings = card.map_or(&[][..], |card| &card.settings);
    // Where the order of delivery alone breaks the strategy, reordering messages does it with one consumer.
    let may_reorder = card.is_some_and(|card| {
        card.messages && card.example.faults.is_empty() && card.example.strategy == spec.strategy
    });
    let has_settings = |guarantee: &Guarantee| {
        let witness = guarantee.witness.as_ref();
        let gives_up = witness.is_none_or(|witness| spec.retry.gives_up_like(&witness.retry));
        // Every other fault has a manual equivalent: a crash, a wait, or a change to an in-flight message.
        let is_poisoned = |spec: &Spec| spec.faults.iter().any(|fault| fault.kind == FaultKind::Poison);
        gives_up
            && (is_poisoned(spec) || !witness.is_some_and(is_poisoned))
            && settings.iter().all(|setting| {
                let (needed, set) = (
                    witness.map_or(setting.default, |witness| witness.setting(&setting.name)),
                    spec.setting(&setting.name),
                );
                let is_alone = set == 1 && needed > 1 && !(may_reorder && setting.name == "consumers");
                !is_alone
                    && (needed == setting.default
                        || set != setting.default
                        || MANUAL.contains(&setting.name.as_str()))
            })
    };
    let guarantees =
        catalog.strategy(&spec.scenario, &spec.strategy).map_or(&[][..], |card| &card.guarantees);
    let breaks = guarantees.iter().filter(|guarantee| {
        guarantee.value == GuaranteeValue::Breaks
            && guarantee.scenario == spec.scenario
            && guarantee.is_about(spec)
            && has_settings(guarantee) == is_set
    });
    let titled = breaks.filter_map(|guarantee| {
        let card = catalog.invariant(&guarantee.invariant)?;
        Some((card.title.clone(), guarantee.premises.clone()))
    });
    let mut named: Vec<(String, String)> = Vec::new();
    for (title, premises) in titled {
        if named.len() < BREACHES_MAX && named.iter().all(|(known, _)| *known != title) {
            named.push((title, premises));
        }
    }
    named
}

/// Whether no interleaving can expire a lease: a lock service grants it, and no holder is paused, crashed or partitioned.
fn leases_never_expire(spec: &Spec, catalog: &Catalog) -> bool {
    let silences = |fault: &InjectedFault| {
        matches!(fault.kind, FaultKind::Pause | FaultKind::Crash | FaultKind::CutNode)
    };
    has_lock_service(spec, catalog)
        && spec.setting(settings::PAUSES) == 0
        && !spec.faults.iter().any(silences)
}

fn has_lock_service(spec: &Spec, catalog: &Catalog) -> bool {
    let leases = catalog.strategy(&spec.scenario, &spec.strategy).is_some_and(|card| card.leases);
    leases && spec.engine.locks != LEASE_TABLE
}

fn title(offer: &Offer) -> String {
    let words = if offer.may_choose { "Which actor goes next?" } else { "Paused before the next step" };
    words.to_owned()
}

/// An actor's latest event, except those that only begin an operation or let time pass.
fn last_event(entries: &[Entry], actor: &str) -> Option<Event> {
    let own = entries.iter().filter(|entry| entry.actor.as_deref() == Some(actor));
    let mut events = own.map(|entry| &entry.event);
    events.rfind(|event| !matches!(event, Event::OperationBegan { .. } | Event::Thought { .. })).cloned()
}

/// Whether an actor's last attempt got no response.
fn is_unanswered(actor: &str, last_event: Option<&Event>) -> bool {
    match last_event {
        Some(
            Event::Unreachable { .. }
            | Event::CutOff(_)
            | Event::LeaseRefused { no_majority: Some(_), .. }
            | Event::LeaseReleased(LeaseReleased { no_majority: Some(_), .. }),
        ) => true,
        // A consumer does not notice a lost message; it only waits for the next.
        Some(
            Event::NoAnswer(_) | Event::AckLost { .. } | Event::ConfirmLost { .. } | Event::SendFailed { .. },
        ) => !actor.starts_with("consumer"),
        _ => false,
    }
}

/// One actor: a button if it can be chosen, and a line of text otherwise.
#[component]
fn ActorChoice(
    manual: ManualMode,
    place: usize,
    standing: ActorStatus,
    may_choose: bool,
    kills: Option<Callback<Restart>>,
) -> impl IntoView {
    let ActorStatus { actor, stand, .. } = standing;
    let crash_point = match &stand {
        ActorState::AtStep { step, .. } if kills.is_some() => Some(format!("{actor}/{step}")),
        _ => None,
    };
    let is_enabled = stand.may_be_chosen() && kills.is_some() == crash_point.is_some();
    let state = match &stand {
        ActorState::AtStep { .. } => "able",
        ActorState::Waits { .. } | ActorState::Queued { .. } => "waits",
        ActorState::Asleep { .. } | ActorState::Resting { .. } => "rests",
        ActorState::Done => "done",
    };
    // The entries say why an actor sleeps, and they arrive shortly after the offer.
    let actor_name = actor.clone();
    let trouble = trouble(manual.replay, &actor, &stand, crash_point.is_some())
        .map(step_labels::trouble)
        .unwrap_or_default();
    let status = text(move || {
        let replay = manual.replay;
        let waits =
            replay.with_folded_at(replay.count.get(), |folded| folded.waits.of(&actor_name)).flatten();
        let last_event = replay.with_entries(|entries| last_event(entries, &actor_name));
        let has_called = matches!(last_event, Some(Event::Called { .. }));
        match (&stand, waits) {
            (ActorState::Asleep { .. } | ActorState::Resting { .. }, _) if kills.is_some() => {
                "has no next step, so it cannot crash now".to_owned()
            }
            (ActorState::Asleep { until_us, is_silent: false }, Some(wait)) => {
                step_labels::asks_again(&wait, *until_us)
            }
            (ActorState::Resting { until_us: Some(_) }, _) if has_called => {
                step_labels::AWAITS_ANSWER.to_owned()
            }
            (ActorState::Resting { until_us: None }, _) if has_called => step_labels::AWAITS.to_owned(),
            (ActorState::Resting { until_us: Some(_) }, _)
                if is_unanswered(&actor_name, last_event.as_ref()) =>
            {
                step_labels::TRIES_AGAIN.to_owned()
            }
            _ => step_labels::stand(&stand) + &trouble,
        }
    });
    let digit =
        (place < DIGITS && kills.is_none()).then(|| view! { <kbd aria-hidden="true">{place + 1}</kbd> });
    let testid = format!("choose-{actor}");
    let words = view! {
        {digit}
        <span class="who">{actor.clone()}</span>
        " "
        <span class="what">{status}</span>
    };
    if !may_choose {
        return view! { <p class=format!("actor is-{state}") data-testid=testid>{words}</p> }.into_any();
    }
    let id = testid.clone();
    let choose = press(move || {
        if is_enabled {
            manual.pressed.set_value(Some(id.clone()));
            match (kills, &crash_point) {
                (Some(restart), Some(place)) => restart.run(Restart::WithCrash(place.clone())),
                _ => manual.make(MoveAction::Choose { actor: actor.clone() }),
            }
        }
    });
    view! {
        <button
            type="button"
            class=format!("button actor is-{state}")
            id=testid.clone()
            aria-disabled=if is_enabled { "false" } else { "true" }
            data-testid=testid
            on:click=choose
        >
            {words}
        </button>
    }
    .into_any()
}

/// Whether the run's scenario allows crashes.
fn may_crash(replay: Replay, catalog: CatalogHandle) -> bool {
    replay.run.with_untracked(|run| {
        let spec = run.as_ref().map(|run| &run.spec);
        let card =
            |catalog: &Catalog| catalog.scenario(&spec?.lab, &spec?.scenario).map(ScenarioCard::may_crash);
        catalog.with_value(card).unwrap_or_default()
    })
}

/// The fault that the spec or the user injects at an actor's next step.
fn trouble(replay: Replay, actor: &str, stand: &ActorState, will_crash: bool) -> Option<FaultKind> {
    let ActorState::AtStep { step, .. } = stand else { return None };
    if will_crash {
        return Some(FaultKind::Crash);
    }
    let place = format!("{actor}/{step}");
    replay.run.with_untracked(|run| {
        // An actor that has reached a step has already had its pause.
        let is_ahead =
            |fault: &&InjectedFault| fault.at.to_string() == place && fault.kind != FaultKind::Pause;
        Some(run.as_ref()?.spec.faults.iter().find(is_ahead)?.kind)
    })
}

/// Returns a button that removes the crash that is set for an actor's next step.
fn spare(manual: ManualMode, standing: &ActorStatus, restart: Callback<Restart>) -> Option<AnyView> {
    let ActorStatus { actor, stand: stand @ ActorState::AtStep { step, .. }, .. } = standing else {
        return None;
    };
    trouble(manual.replay, actor, stand, false).filter(|kind| *kind == FaultKind::Crash)?;
    let (place, choice) = (format!("{actor}/{step}"), format!("choose-{actor}"));
    let act = press(move || {
        manual.pressed.set_value(Some(choice.clone()));
        restart.run(Restart::WithoutCrash(place.clone()));
    });
    let label = step_labels::spare(actor);
    Some(view! { <button type="button" class="button spare" data-testid=testids::MANUAL_SPARE on:click=act>{label}</button> }.into_any())
}

#[component]
fn PausedTools(manual: ManualMode, on_anew: Option<Callback<Restart>>, may_kill: bool) -> impl IntoView {
    let may_choose =
        manual.replay.offer.with_untracked(|offer| offer.as_ref().is_some_and(|offer| offer.may_choose));
    let (step, resume) = if may_choose { ("Random step", "Finish randomly") } else { ("One step", "Resume") };
    let back = on_anew.filter(|_| may_choose).map(|restart| {
        let is_first = attribute(move || {
            manual.replay.count.track();
            manual
                .replay
                .with_entries(|entries| model::journal::choices::of_journal(entries).is_empty())
                .then_some("true")
        });
        let step_back = press(move || {
            manual.pressed.set_value(Some(testids::MANUAL_BACK.to_owned()));
            restart.run(Restart::WithoutLastMove { or_crash: may_kill });
        });
        view! {
            <button
                type="button"
                class="button"
                id=testids::MANUAL_BACK
                title="Repeats the run on a fresh database, without the last step"
                aria-disabled=is_first
                data-testid=testids::MANUAL_BACK
                on:click=step_back
            >
                <Sign icon=Icon::Back />
                "Step back"
            </button>
        }
    });
    let kills = manual.kills;
    let kill = (may_kill && may_choose).then(|| {
        view! {
            <button
                type="button"
                class="button"
                aria-pressed=text(move || if kills.get() { "true" } else { "false" })
                data-testid=testids::MANUAL_CRASH
                on:click=press(move || kills.update(|kills| *kills = !*kills))
            >
                "Crash an actor"
            </button>
        }
    });
    // The button disappears with the panel, and the focus then moves to the verdict.
    let go_on = press(move || {
        manual.pressed.set_value(may_choose.then(|| testids::MANUAL_RESUME.to_owned()));
        manual.make(MoveAction::Resume);
    });
    view! {
        {back}
        {kill}
        <button type="button" class="button" data-testid=testids::MANUAL_STEP on:click=press(move || manual.make(MoveAction::Step))>
            {step}
        </button>
        <button type="button" class="button" data-testid=testids::MANUAL_RESUME on:click=go_on>
            <Sign icon=Icon::Play />
            {resume}
        </button>
    }
}
