//! Tests manual moves on in-flight messages (reorder, hold, duplicate, drop), and that they replay.

use lab_runner::MoveRefusal;
use model::checks;
use model::journal::canon;
use model::journal::event::{Entry, Event, Text};
use model::journal::manual::{
    InFlightActionKind, InFlightMessage, InFlightMove, InFlightPosition, MoveAction, Mover, Offer,
};
use model::journal::verdict::Ruling;
use model::journal::wire::RunState;
use model::spec::Spec;
use model::spec::schedule::Schedule;
use serde_json::{Value, json};

use crate::citations::transcript::evidence_text;
use crate::harness::{STORES, nats_url, open_lab, spec};
use crate::manual_mode::{ManualRun, manual, recorded};
use crate::nats::{open_at, through_nats};

fn order_status(strategy: &str, workload: Value) -> Value {
    json!({ "lab": "messages", "scenario": "order-status", "strategy": strategy, "workload": workload })
}

impl ManualRun<'_> {
    async fn in_flight(
        &mut self,
        act: InFlightActionKind,
        card: &str,
        before: Option<&str>,
    ) -> Result<Offer, MoveRefusal> {
        let number = self.next_offer().await.number;
        let moved = InFlightMove { act, card: card.into(), before: before.map(str::to_owned) };
        self.send_move(MoveAction::InFlight(moved), Some(number)).await
    }

    async fn cards(&mut self) -> Vec<InFlightMessage> {
        self.next_offer().await.in_flight.expect("a tray")
    }

    /// Moves the actor for as long as it can move.
    async fn plays_out(&mut self, actor: &str) {
        while let Some(offer) = self.offer_or_end().await {
            let deed = MoveAction::Choose { actor: actor.into() };
            if self.send_move(deed, Some(offer.number)).await.is_err() {
                break;
            }
        }
    }

    /// Returns the offer at which the run waits, or `None` when it is over.
    async fn offer_or_end(&mut self) -> Option<Offer> {
        let stands =
            |offer: &Option<Offer>| offer.as_ref().is_some_and(|offer| offer.mover != Mover::Schedule);
        let offer = self.offers.wait_for(stands).await.ok()?.clone();
        offer.filter(|offer| offer.mover == Mover::Manual)
    }
}

fn names(cards: &[InFlightMessage]) -> Vec<&str> {
    cards.iter().map(|card| card.name.as_str()).collect()
}

fn broken(entries: &[Entry]) -> Vec<String> {
    let verdict = checks::judge(entries);
    let broken = verdict.judgements.iter().filter(|judged| judged.ruling == Ruling::Broken);
    broken.map(|judged| judged.invariant.clone()).collect()
}

/// Returns the moves on messages that the verdict cites as evidence.
fn cited_moves(entries: &[Entry]) -> Vec<(InFlightActionKind, &str)> {
    let verdict = checks::judge(entries);
    let cited: Vec<u64> =
        verdict.judgements.iter().flat_map(|judged| &judged.evidence).map(|piece| piece.seq).collect();
    let moves =
        entries.iter().filter(|entry| cited.contains(&entry.seq)).filter_map(|entry| match &entry.event {
            Event::InFlight(moved) => Some((moved.act, moved.message.as_str())),
            _ => None,
        });
    moves.collect()
}

fn deliveries(entries: &[Entry]) -> Vec<(&str, u64)> {
    let of = |entry: &'_ Entry| match &entry.event {
        Event::Delivered { message, delivery, .. } => Some((message.id.clone(), *delivery)),
        _ => None,
    };
    let told: Vec<(Text, u64)> = entries.iter().filter_map(of).collect();
    told.into_iter()
        .map(|(id, number)| (if id.ends_with("placed") { "placed" } else { "paid" }, number))
        .collect()
}

async fn assert_replays(played: ManualRun<'_>, spec: &Spec) -> Vec<Entry> {
    let lab = played.lab;
    let (journal, state) = played.journal().await;
    assert_eq!(state, RunState::Finished, "{:?}", journal.last());
    let again = recorded(lab, spec, &journal).await;
    assert_eq!(canon::form(&journal[1..]), canon::form(&again[1..]));
    journal
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn swap_breaks_arrival_order_but_not_versions() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for (strategy, is_broken) in [("arrival-order", true), ("version-ignore-stale", false)] {
            let spec = manual(&lab, store, order_status(strategy, json!({ "consumers": 1 })));
            let mut played = ManualRun::start(&lab, spec.clone()).await;
            played.choose_each(&["publisher", "publisher"]).await;
            assert_eq!(names(&played.cards().await), ["order-1.placed", "order-1.paid"]);
            let offer = played
                .in_flight(InFlightActionKind::Put, "order-1.paid", Some("order-1.placed"))
                .await
                .expect("made");
            assert_eq!(names(&offer.in_flight.expect("a tray")), ["order-1.paid", "order-1.placed"]);
            played.plays_out("consumer-1").await;
            let journal = assert_replays(played, &spec).await;
            assert_eq!(deliveries(&journal), [("paid", 1), ("placed", 1)], "{store} {strategy}");
            assert_eq!(
                broken(&journal).contains(&"view-never-goes-back".to_owned()),
                is_broken,
                "{strategy}"
            );
            assert_eq!(
                cited_moves(&journal).contains(&(InFlightActionKind::Put, "order-1.paid")),
                is_broken,
                "{strategy}"
            );
        }
    }
}

#[tokio::test]
async fn swap_inside_a_partition_is_refused() {
    let (lab, _folder) = open_lab().await;
    let spec = manual(&lab, "sqlite", order_status("partitioned", json!({ "partitions": 1 })));
    let mut played = ManualRun::start(&lab, spec.clone()).await;
    let before = played.choose_each(&["publisher", "publisher"]).await;
    let refused = played.in_flight(InFlightActionKind::Put, "order-1.paid", Some("order-1.placed")).await;
    let Err(MoveRefusal::NotNow(overtakes)) = refused else { panic!("{refused:?}") };
    let refused = played.in_flight(InFlightActionKind::Put, "order-1.placed", None).await;
    assert!(matches!(refused, Err(MoveRefusal::NotNow(_))), "{refused:?}");
    let behind = played.in_flight(InFlightActionKind::Drop, "order-1.paid", None).await;
    assert!(matches!(behind, Err(MoveRefusal::NotNow(_))), "{behind:?}");
    assert_eq!(played.next_offer().await, before, "what is refused changes nothing");
    let unknown = played.in_flight(InFlightActionKind::Hold, "order-9.paid", None).await;
    let Err(MoveRefusal::NoSuchCard(why)) = unknown else { panic!("{unknown:?}") };
    assert!(why.contains("order-9.paid"), "{why}");
    insta::assert_snapshot!(format!("{overtakes}\n{why}"));
    played.send_move(MoveAction::Resume, None).await.expect("the seed goes on");
    assert_replays(played, &spec).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn drop_redelivers_and_double_duplicates() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let workload = json!({ "consumers": 1, "deltas": 1 });
        let spec = manual(&lab, store, order_status("arrival-order", workload));
        let mut played = ManualRun::start(&lab, spec.clone()).await;
        played.choose_each(&["publisher", "publisher"]).await;
        let offer = played.in_flight(InFlightActionKind::Drop, "order-1.placed", None).await.expect("lost");
        let until_us = offer.at_us + 500_000;
        assert_eq!(offer.in_flight.expect("a tray")[0].at, InFlightPosition::Late { until_us });
        played.in_flight(InFlightActionKind::Double, "order-1.paid", None).await.expect("doubled");
        let cards = played.cards().await;
        assert_eq!(names(&cards), ["order-1.placed", "order-1.paid", "order-1.paid~2"]);
        played.plays_out("consumer-1").await;
        let journal = assert_replays(played, &spec).await;
        assert_eq!(deliveries(&journal), [("paid", 1), ("paid", 2), ("placed", 2)], "{store}");
        assert!(broken(&journal).contains(&"none-applied-twice".to_owned()), "{store}");
    }
}

#[tokio::test]
async fn held_message_waits_until_resume() {
    let (lab, _folder) = open_lab().await;
    let spec = manual(&lab, "sqlite", order_status("version-buffer", json!({ "consumers": 1 })));
    let mut played = ManualRun::start(&lab, spec.clone()).await;
    played.choose_each(&["publisher", "publisher"]).await;
    played.in_flight(InFlightActionKind::Hold, "order-1.placed", None).await.expect("held");
    let again = played.in_flight(InFlightActionKind::Hold, "order-1.placed", None).await;
    assert!(matches!(again, Err(MoveRefusal::NotNow(_))), "{again:?}");
    played.in_flight(InFlightActionKind::LoseAck, "order-1.paid", None).await.expect("marked");
    played.choose_each(&["consumer-1"]).await;
    assert_eq!(played.cards().await[1].at, InFlightPosition::InHand { by: "consumer-1".into() });
    let in_hand = played.in_flight(InFlightActionKind::Drop, "order-1.paid", None).await;
    assert!(matches!(in_hand, Err(MoveRefusal::NotNow(_))), "{in_hand:?}");
    played.plays_out("consumer-1").await;
    // Only the held message could let an actor move, so the run waits for the user. Resuming releases it.
    let offer = played.next_offer().await;
    assert_eq!(names(offer.in_flight.as_deref().expect("a tray")), ["order-1.placed"]);
    assert!(!offer.actors.iter().any(|standing| standing.stand.may_be_chosen()), "{offer:?}");
    played.send_move(MoveAction::Resume, None).await.expect("the seed goes on");
    let journal = assert_replays(played, &spec).await;
    assert_eq!(deliveries(&journal), [("paid", 1), ("paid", 2), ("placed", 1)]);
    assert!(journal.iter().any(|entry| matches!(entry.event, Event::AckLost { .. })));
    assert!(broken(&journal).is_empty(), "{:?}", broken(&journal));
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn manual_redrive_completes_the_view() {
    for broker in ["embedded", "nats"] {
        redrives_manually(broker).await;
    }
}

async fn redrives_manually(broker: &str) {
    let (lab, _folder) = open_at(nats_url()).await;
    let workload = json!({ "consumers": 1, "deliveries_max": 1, "deltas": 1 });
    let mut fields = order_status("version-buffer", workload);
    fields["hardships"] = json!([{ "kind": "poison", "at": "order-1/event#1" }]);
    let mut spec = manual(&lab, "sqlite", fields);
    spec.engine.broker = broker.into();
    let mut played = ManualRun::start(&lab, spec.clone()).await;
    played.choose_each(&["publisher", "publisher"]).await;
    played.plays_out("consumer-1").await;
    let offer = played.next_offer().await;
    assert!(!offer.actors.iter().any(|standing| standing.stand.may_be_chosen()), "{offer:?}");
    let cards = offer.in_flight.expect("a tray");
    assert_eq!(names(&cards), ["order-1.placed"]);
    let InFlightPosition::Dead { reason } = &cards[0].at else { panic!("{cards:?}") };
    insta::assert_snapshot!("reason_of_a_dead_letter", reason);
    let held = played.in_flight(InFlightActionKind::Hold, "order-1.placed", None).await;
    assert!(matches!(held, Err(MoveRefusal::NoSuchCard(_))), "{held:?}");
    let alive = played.in_flight(InFlightActionKind::Redrive, "order-1.paid", None).await;
    assert!(matches!(alive, Err(MoveRefusal::NoSuchCard(_))), "{alive:?}");
    played.in_flight(InFlightActionKind::Redrive, "order-1.placed", None).await.expect("redriven");
    played.plays_out("consumer-1").await;
    let journal = assert_replays(played, &spec).await;
    assert!(journal.iter().any(|entry| matches!(entry.event, Event::Redriven(_))));
    assert!(broken(&journal).is_empty(), "{:?}", broken(&journal));
}

#[tokio::test]
async fn message_moves_need_manual_mode() {
    let (lab, _folder) = open_lab().await;
    let mut fields = order_status("arrival-order", json!({}));
    fields["schedule"] = json!({ "kind": "seeded" });
    fields["pace"] = json!("watch");
    let mut played = ManualRun::start(&lab, spec(&lab, "sqlite", fields)).await;
    played.offers.wait_for(Option::is_some).await.expect("it tells that it goes on");
    let paused = played.send_move(MoveAction::Pause, None).await.expect("it stops");
    assert_eq!(paused.in_flight, None);
    let refused = played.in_flight(InFlightActionKind::Hold, "order-1.placed", None).await;
    assert!(matches!(refused, Err(MoveRefusal::NotManual(_))), "{refused:?}");
    lab.close().await;
}

/// The most manual moves; the seed decides the rest of a long run.
const MOVES_MAX: u64 = 40;

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn random_message_moves_replay() {
    let (lab, _folder) = open_lab().await;
    let mut moved = 0;
    for card in &lab.catalog().strategies {
        for store in STORES {
            let is_here =
                |cell: &&model::spec::catalog::Guarantee| cell.engine == store && cell.trial.is_some();
            let Some(trial) = card.guarantees.iter().find(is_here).and_then(|cell| cell.trial.clone()) else {
                continue;
            };
            let spec = Spec { schedule: Schedule::Manual { choices: Vec::new() }, ..trial };
            let mut played = ManualRun::start(&lab, spec.clone()).await;
            if played.next_offer().await.in_flight.is_none() {
                lab.cancel(&played.run.id);
                continue;
            }
            moved += plays_at_random(&mut played, &format!("{} {store}", card.name)).await;
            played.send_move(MoveAction::Resume, None).await.ok();
            assert_replays(played, &spec).await;
        }
    }
    assert!(moved > 300, "{moved} moves on the tray were made");
}

/// Makes random moves that no run's seed would, half of them on messages. Returns how many of those were accepted.
async fn plays_at_random(played: &mut ManualRun<'_>, name: &str) -> usize {
    let dice = model::spec::dice::NamedRng::new(7);
    let mut moved = 0;
    while played.moves < MOVES_MAX {
        let Some(offer) = played.offer_or_end().await else { break };
        let draw = |what: &str, sides: usize| {
            let drawn = dice.below(&[what, name, &played.moves.to_string()], sides.max(1) as u64);
            usize::try_from(drawn).expect("small")
        };
        let able: Vec<_> = offer.actors.iter().filter(|standing| standing.stand.may_be_chosen()).collect();
        let cards = offer.in_flight.unwrap_or_default();
        let deed = if !cards.is_empty() && (able.is_empty() || draw("tray", 2) == 0) {
            let act = InFlightActionKind::ALL[draw("act", InFlightActionKind::ALL.len())];
            let before =
                (act == InFlightActionKind::Put).then(|| cards[draw("before", cards.len())].name.clone());
            MoveAction::InFlight(InFlightMove {
                act,
                card: cards[draw("card", cards.len())].name.clone(),
                before,
            })
        } else if able.is_empty() {
            break;
        } else {
            MoveAction::Choose { actor: able[draw("actor", able.len())].actor.clone() }
        };
        let is_in_flight = matches!(deed, MoveAction::InFlight(_));
        moved += usize::from(played.send_move(deed, Some(offer.number)).await.is_ok() && is_in_flight);
    }
    moved
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn copy_overtakes_a_held_original_on_nats() {
    let (lab, _folder) = open_at(nats_url()).await;
    let fields = json!({ "lab": "duplicates", "strategy": "none", "workload": { "consumers": 1 } });
    let spec = through_nats(&manual(&lab, "sqlite", fields));
    let mut played = ManualRun::start(&lab, spec.clone()).await;
    played.choose_each(&["publisher"]).await;
    played.in_flight(InFlightActionKind::Double, "payment-1", None).await.expect("made");
    played.in_flight(InFlightActionKind::Hold, "payment-1", None).await.expect("made");
    let cards = played.cards().await;
    assert_eq!(names(&cards), ["payment-1", "payment-1~2"]);
    // The copy, its charge and its acknowledgement.
    played.choose_each(&["consumer-1", "consumer-1", "consumer-1"]).await;
    played.in_flight(InFlightActionKind::Release, "payment-1", None).await.expect("made");
    played.plays_out("consumer-1").await;
    let journal = assert_replays(played, &spec).await;
    let delivered = journal.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. })).count();
    assert_eq!(delivered, 2);
    assert!(broken(&journal).contains(&"no-double-charge".to_owned()));
}

#[tokio::test]
async fn undone_swap_is_not_blamed_for_a_race() {
    let (lab, _folder) = open_lab().await;
    let spec = manual(&lab, "sqlite", order_status("arrival-order", json!({ "consumers": 2 })));
    let mut played = ManualRun::start(&lab, spec.clone()).await;
    played.choose_each(&["publisher", "publisher"]).await;
    played.in_flight(InFlightActionKind::Put, "order-1.paid", Some("order-1.placed")).await.expect("made");
    played.in_flight(InFlightActionKind::Put, "order-1.placed", Some("order-1.paid")).await.expect("made");
    played.choose_each(&["consumer-1", "consumer-2", "consumer-2", "consumer-2"]).await;
    played.plays_out("consumer-1").await;
    let journal = assert_replays(played, &spec).await;
    assert!(!broken(&journal).is_empty());
    assert_eq!(cited_moves(&journal), []);
}

#[tokio::test]
async fn manual_ack_loss_survives_a_rebalance() {
    let (lab, _folder) = open_lab().await;
    let spec = manual(&lab, "sqlite", order_status("partitioned", json!({ "consumers": 2, "rebalance": 1 })));
    let mut played = ManualRun::start(&lab, spec.clone()).await;
    played.choose_each(&["publisher", "publisher"]).await;
    played.in_flight(InFlightActionKind::LoseAck, "order-1.placed", None).await.expect("made");
    played.choose_each(&["consumer-1", "consumer-2", "consumer-1", "consumer-1"]).await;
    played.send_move(MoveAction::Resume, None).await.expect("the seed goes on");
    let journal = assert_replays(played, &spec).await;
    assert!(journal.iter().any(|entry| matches!(entry.event, Event::AckLost { .. })));
}

/// Returns the journal of a run that follows these choices.
async fn journal_after(workload: Value, choices: &[&str]) -> Vec<Entry> {
    let (lab, _folder) = open_lab().await;
    let mut fields = order_status("arrival-order", workload);
    fields["schedule"] = json!({ "kind": "recorded", "choices": choices });
    fields["pace"] = json!("instant");
    lab.run_headless(spec(&lab, "sqlite", fields), |_| ()).await.expect("it runs")
}

#[tokio::test]
async fn only_the_harmful_move_is_blamed() {
    let choices = [
        "publisher/publish#1",
        "publisher/publish#2",
        "publisher/publish#3",
        "network/put:order-1.packed:order-1.paid#1",
        "network/put:order-1.placed:order-1.paid#1",
    ];
    let journal = journal_after(json!({ "consumers": 1, "steps": 3 }), &choices).await;
    let cited = cited_moves(&journal);
    assert!(
        cited.contains(&(InFlightActionKind::Put, "order-1.packed"))
            && !cited.contains(&(InFlightActionKind::Put, "order-1.placed")),
        "{cited:?}"
    );
    insta::assert_snapshot!(evidence_text(&journal));
}

#[tokio::test]
async fn drop_of_the_last_attempt_is_evidence() {
    let choices = ["publisher/publish#1", "publisher/publish#2", "network/drop:order-1.paid#1"];
    let journal = journal_after(json!({ "consumers": 1, "deliveries_max": 1 }), &choices).await;
    assert_eq!(cited_moves(&journal), [(InFlightActionKind::Drop, "order-1.paid")]);
    insta::assert_snapshot!(evidence_text(&journal));
}
