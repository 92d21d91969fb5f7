//! Tests that each fault that the page offers at an entry can be run, and strikes there.

use std::collections::BTreeSet;

use model::journal::choices;
use model::journal::event::{Entry, Event};
use model::search::what_if;
use model::spec::schedule::{self, Schedule};
use model::spec::{FaultKind, InjectedFault, Pace, Spec};

use crate::harness::{open_lab, run, run_at, verdict};

/// Whether a journal shows that this fault occurred. A network fault on a message is recorded in many ways.
fn has_struck(fault: &InjectedFault, entries: &[Entry]) -> bool {
    let shows_it = |entry: &Entry| match fault.kind {
        FaultKind::Crash => matches!(entry.event, Event::Crashed),
        FaultKind::Pause => matches!(entry.event, Event::Paused { .. }),
        FaultKind::LostAnswer => matches!(entry.event, Event::NoAnswer { .. } | Event::CutOff(_)),
        FaultKind::LostConfirm => matches!(entry.event, Event::ConfirmLost { .. }),
        FaultKind::LostAck => matches!(entry.event, Event::AckLost { .. }),
        _ => true,
    };
    let is_message = fault.kind.strikes_message();
    let by_it = |entry: &&Entry| is_message || entry.actor.as_deref() == Some(&*fault.at.actor);
    entries.iter().filter(by_it).any(shows_it)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn offered_faults_occur_at_their_entry() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for scenario in &catalog.scenarios {
        let example = Spec { pace: Pace::Instant, ..scenario.example.clone() };
        let entries = run(&lab, example.clone()).await;
        let moves = choices::of_journal(&entries);
        let offered = entries.iter().flat_map(|entry| what_if::faults_at(entry, &example, &scenario.strikes));
        // One of a kind for each actor or message is enough.
        let mut tried = BTreeSet::new();
        let firsts = offered.filter(|one| tried.insert((one.name(), one.at.actor.clone())));
        for fault in firsts.collect::<Vec<_>>() {
            let spec = what_if::with(&example, fault.clone(), moves.clone()).expect("a short run");
            let written = serde_json::to_value(&spec).expect("JSON");
            assert_eq!(Spec::read(&written, &catalog), Ok(spec.clone()), "{}", scenario.name);
            let entries = run(&lab, spec).await;
            let place = fault.place();
            assert!(has_struck(&fault, &entries), "{}: {} {place}", scenario.name, fault.name());
        }
        assert_eq!(tried.is_empty(), scenario.strikes.is_empty(), "{}", scenario.name);
    }
}

#[tokio::test]
async fn others_continue_during_a_recorded_pause() {
    let (lab, _folder) = open_lab().await;
    let calm = run_at(&lab, "/labs/concurrency?strategy=distributed-lock&quantity=2").await;
    let Event::Header(header) = &calm[0].event else { panic!("no header") };
    let moves = choices::of_journal(&calm);
    let write = moves.iter().find(|choice| choice.label == "write").expect("a write").clone();
    let manual = Spec { schedule: Schedule::Manual { choices: Vec::new() }, ..header.spec.clone() };
    let pause = InjectedFault { kind: FaultKind::Pause, at: write.into(), for_ms: None };
    let entries = run(&lab, what_if::with(&manual, pause, moves).expect("a short run")).await;
    assert!(verdict(&calm).holds() && verdict(&entries).is_broken());
}

#[tokio::test]
async fn resend_keeps_the_same_poison_message() {
    let (lab, _folder) = open_lab().await;
    let put_aside = |entries: &[Entry]| {
        entries.iter().find_map(|entry| match &entry.event {
            Event::DeadLettered(letter) => Some(letter.message.to_string()),
            _ => None,
        })
    };
    let calm = run_at(&lab, "/labs/messages?deliveries_max=1&poison=publisher/publish%232").await;
    let Event::Header(header) = &calm[0].event else { panic!("no header") };
    assert_eq!(put_aside(&calm).as_deref(), Some("order-1.paid"));
    for (kind, nth) in
        [FaultKind::Crash, FaultKind::LostConfirm].into_iter().flat_map(|kind| [(kind, 1), (kind, 3)])
    {
        let at = format!("publisher/publish#{nth}").parse::<schedule::Choice>().expect("a step").into();
        let spec = what_if::with(&header.spec, InjectedFault { kind, at, for_ms: None }, Vec::new())
            .expect("by its seed");
        assert_eq!(put_aside(&run(&lab, spec).await), put_aside(&calm), "{kind:?} at publication {nth}");
    }
}

#[tokio::test]
async fn seeded_run_is_unchanged_before_a_pause() {
    let (lab, _folder) = open_lab().await;
    let calm = run_at(&lab, "/labs/concurrency?strategy=transaction-only&buyers=3&quantity=3").await;
    let Event::Header(header) = &calm[0].event else { panic!("no header") };
    let moves = choices::of_journal(&calm);
    for (place, choice) in moves.iter().enumerate() {
        let pause = InjectedFault { kind: FaultKind::Pause, at: choice.clone().into(), for_ms: None };
        let entries =
            run(&lab, what_if::with(&header.spec, pause, moves.clone()).expect("a short run")).await;
        assert_eq!(choices::of_journal(&entries)[..place], moves[..place], "before {choice}");
    }
}
