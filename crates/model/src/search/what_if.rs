//! Derives a spec that repeats a run with a fault injected at one of its entries.

use std::collections::BTreeMap;

use crate::journal::event::{Entry, Event, Message};
pub use crate::spec::names::is_always_answered;
use crate::spec::names::{COORDINATOR, PUBLISHER, SERVICE_CALL_STEPS};
use crate::spec::schedule::{self, CHOICES_IN_ADDRESS_MAX, Choice, Schedule};
use crate::spec::settings;
use crate::spec::{EVENT, FaultKind, InjectedFault, Selector, Spec};

/// The database that is reached over a network.
const POSTGRES: &str = "postgres";
/// The downtime of a machine, in milliseconds of run time.
const DOWNTIME_MS: u64 = 3_000;
/// Returns the faults that can strike at this entry: at its actor's step, or on the message that it delivered.
/// `strikes` are the kinds that the run's scenario supports, each with an example.
pub fn faults_at(entry: &Entry, spec: &Spec, strikes: &BTreeMap<String, String>) -> Vec<InjectedFault> {
    let Some(step) = step_of(entry) else { return Vec::new() };
    let message = match &entry.event {
        // With a second topic, a message's name does not say on which hop the fault strikes.
        Event::Delivered { message, .. } if spec.setting(settings::SECOND_HOP) == 0 => Some(name_of(message)),
        _ => None,
    };
    let struck = InjectedFault::KINDS.into_iter().filter_map(|name| {
        let (kind, example) = (FaultKind::named(name)?, strikes.get(name)?);
        let at = if kind.strikes_message() { message.clone()? } else { step.clone() };
        let has_effect =
            kind.strikes_message() || strikes_step(kind, (&step.step, &entry.event), spec, example);
        has_effect.then_some(InjectedFault { kind, at, for_ms: None })
    });
    // Only a database behind a network can fail to notice that a client's machine is down.
    let with_downtime = |fault: InjectedFault| {
        let may_be_down = fault.kind == FaultKind::Crash && spec.engine.store == POSTGRES;
        let with_downtime = may_be_down.then(|| InjectedFault { for_ms: Some(DOWNTIME_MS), ..fault.clone() });
        std::iter::once(fault).chain(with_downtime)
    };
    struck.flat_map(with_downtime).filter(|fault| !spec.faults.contains(fault)).collect()
}

/// Whether a fault set for this entry would strike earlier: at a message's first delivery, or before the step began
/// to wait.
pub fn strikes_earlier(kind: FaultKind, entry: &Entry, entries: &[Entry]) -> bool {
    let mut earlier = entries.iter().take_while(|other| other.seq < entry.seq);
    earlier.any(|other| match (&other.event, &entry.event) {
        (Event::Delivered { message: first, .. }, Event::Delivered { message, .. }) => {
            kind.strikes_message() && first.id == message.id
        }
        (Event::Blocked { .. } | Event::Queued { .. }, _) => {
            matches!(kind, FaultKind::Crash | FaultKind::Pause)
                && (&other.actor, &other.step) == (&entry.actor, &entry.step)
        }
        _ => false,
    })
}

/// Whether a crash of this actor may shift its other faults: steps are counted, and a restarted actor repeats some.
pub fn may_shift(spec: &Spec, actor: &str) -> bool {
    let is_other = |other: &InjectedFault| other.at.actor == actor && other.kind != FaultKind::Crash;
    actor != PUBLISHER && spec.faults.iter().any(is_other)
}

/// The spec with the crashes in these entries. Manual crashes in a live run are not in its spec.
pub fn with_crashes<'a>(spec: &Spec, entries: impl Iterator<Item = &'a Entry>) -> Spec {
    let mut spec = spec.clone();
    for at in entries.filter(|entry| matches!(entry.event, Event::Crashed)).filter_map(step_of) {
        spec.add_fault(InjectedFault { kind: FaultKind::Crash, at, for_ms: None });
    }
    spec
}

/// Returns the spec of a live run with its crashes at these moves. It turns timed relay kills off, because in a
/// scheduled run they would strike other steps.
pub fn with_live_crashes(spec: &Spec, entries: &[Entry], moves: &[Choice]) -> Spec {
    if spec.is_scheduled() || moves.is_empty() {
        return spec.clone();
    }
    let crashes = entries.iter().filter(|entry| matches!(entry.event, Event::Crashed));
    let mut spec =
        with_crashes(spec, crashes.filter(|entry| entry.choice().is_some_and(|at| moves.contains(&at))));
    spec.workload.entry(settings::RELAY_KILLED_MS.to_owned()).and_modify(|every_ms| *every_ms = 0);
    spec
}

/// The same run with this fault added. Up to the fault it follows its seed or its recorded choices; `None` if those
/// do not fit in an address.
pub fn with(spec: &Spec, fault: InjectedFault, moves: Vec<Choice>) -> Option<Spec> {
    let mut spec = spec.clone();
    // Other actors proceed during a downtime or pause, so their earlier choices for that time no longer apply.
    let lasts = fault.kind == FaultKind::Pause || fault.kind == FaultKind::Crash && fault.for_ms.is_some();
    let fits = (1..=CHOICES_IN_ADDRESS_MAX).contains(&moves.len());
    match spec.schedule {
        Schedule::Live | Schedule::Manual { .. } if !fits => return None,
        Schedule::Live | Schedule::Manual { .. } => spec.schedule = Schedule::Recorded { choices: moves },
        // A seeded run would draw from a different set of runnable actors once this one stops, and so choose
        // differently.
        Schedule::Seeded if lasts && fits => spec.schedule = Schedule::Recorded { choices: moves },
        _ => {}
    }
    if let (Schedule::Recorded { choices }, true) = (&mut spec.schedule, lasts) {
        let struck = choices.iter().position(|choice| Selector::from(choice.clone()) == fault.at);
        choices.truncate(struck.unwrap_or(choices.len()));
    }
    // The publisher repeats the step with the same message, so a fault on that message moves with it.
    if matches!(fault.kind, FaultKind::Crash | FaultKind::LostConfirm | FaultKind::FailedSend)
        && fault.at.actor == PUBLISHER
    {
        let Selector { actor, step, nth } = &fault.at;
        // A step whose confirmation is lost did happen, with all its faults.
        let first = nth + u64::from(fault.kind == FaultKind::LostConfirm);
        for InjectedFault { at, .. } in &mut spec.faults {
            at.nth += u64::from(at.actor == *actor && at.step == *step && at.nth >= first);
        }
    }
    spec.faults.push(fault);
    Some(spec)
}

fn step_of(entry: &Entry) -> Option<Selector> {
    // An action on an in-flight message is not a step.
    entry.choice().filter(|choice| schedule::is_step(&choice.label)).map(Selector::from)
}

fn name_of(message: &Message) -> Selector {
    Selector { actor: message.key.to_string(), step: EVENT.into(), nth: message.version }
}

/// Whether a fault that strikes steps has any effect on a step with this event.
fn strikes_step(kind: FaultKind, (step, event): (&str, &Event), spec: &Spec, example: &str) -> bool {
    match kind {
        FaultKind::Pause => true,
        // The step was not taken.
        _ if matches!(event, Event::Crashed) => false,
        FaultKind::Crash => true,
        FaultKind::LateAnswer => matches!(event, Event::Called { .. }),
        // The answer to a commit is lost with the connection, and SQLite has none.
        FaultKind::LostAnswer if matches!(event, Event::Committed) => {
            spec.engine.store == POSTGRES && example.contains("/commit#")
        }
        // The services of a checkout are tables: a call is a write to one of them.
        FaultKind::LostAnswer if example.starts_with(COORDINATOR) => SERVICE_CALL_STEPS.contains(&step),
        FaultKind::LostAnswer => matches!(event, Event::Called { .. }),
        FaultKind::LostConfirm | FaultKind::Poison => matches!(event, Event::Published { .. }),
        FaultKind::FailedSend => step == "publish" && matches!(event, Event::Published { .. }),
        _ => false,
    }
}
