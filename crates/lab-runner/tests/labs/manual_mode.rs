//! Tests manual mode on the real engines: the test chooses who moves next.

use std::time::Duration;

use lab_runner::{Config, LabRunner, MoveRefusal, UserWaitLimits};
use model::checks;
use model::journal::canon;
use model::journal::choices;
use model::journal::event::{Entry, Event};
use model::journal::manual::{ActorState, ManualMove, MoveAction, Mover, Offer};
use model::journal::wire::{RunState, RunSummary};
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use serde_json::{Value, json};

use crate::harness::{Folder, STORES, open_lab, postgres_url, run, sample, spec};

/// A run that a test steps manually.
pub(crate) struct ManualRun<'a> {
    pub lab: &'a LabRunner,
    pub run: RunSummary,
    pub offers: tokio::sync::watch::Receiver<Option<Offer>>,
    pub moves: u64,
}

impl<'a> ManualRun<'a> {
    pub(crate) async fn start(lab: &'a LabRunner, spec: Spec) -> Self {
        let run = lab.start(spec).await.expect("the run starts");
        let offers = lab.offers(&run.id).expect("the run goes on");
        Self { lab, run, offers, moves: 0 }
    }

    /// Returns the first offer in which the run waits for a manual move.
    pub(crate) async fn next_offer(&mut self) -> Offer {
        let waits = |offer: &Option<Offer>| offer.as_ref().is_some_and(|offer| offer.mover == Mover::Manual);
        self.offers.wait_for(waits).await.expect("the run goes on").clone().expect("an offer")
    }

    pub(crate) async fn send_move(
        &mut self,
        deed: MoveAction,
        expect: Option<u64>,
    ) -> Result<Offer, MoveRefusal> {
        self.moves += 1;
        let asked = ManualMove { move_id: format!("move-{}", self.moves), expect, expect_seq: None, deed };
        self.lab.move_manually(&self.run.id, asked).await
    }

    pub(crate) async fn choose(&mut self, actor: &str) -> Result<Offer, MoveRefusal> {
        let number = self.next_offer().await.number;
        self.send_move(MoveAction::Choose { actor: actor.into() }, Some(number)).await
    }

    pub(crate) async fn choose_each(&mut self, actors: &[&str]) -> Offer {
        let mut offer = None;
        for actor in actors {
            offer = Some(self.choose(actor).await.unwrap_or_else(|refusal| panic!("{actor}: {refusal}")));
        }
        offer.expect("at least one move")
    }

    pub(crate) async fn journal(self) -> (Vec<Entry>, RunState) {
        journal_of(self.lab, &self.run.id).await
    }
}

/// Returns the journal of a run, once it is over.
async fn journal_of(lab: &LabRunner, id: &str) -> (Vec<Entry>, RunState) {
    let mut feed = lab.feed(id, 0).await.expect("readable").expect("there");
    let mut entries = Vec::new();
    while let Some(more) = feed.next().await.expect("readable") {
        entries.extend(more.entries().expect("readable"));
    }
    (entries, lab.run(id).await.expect("readable").expect("there").state)
}

pub(crate) fn manual(lab: &LabRunner, store: &str, mut fields: Value) -> Spec {
    if fields.get("schedule").is_none() {
        fields["schedule"] = json!({ "kind": "by-hand" });
    }
    spec(lab, store, fields)
}

pub(crate) fn stand<'a>(offer: &'a Offer, actor: &str) -> &'a ActorState {
    &offer.actors.iter().find(|standing| standing.actor == actor).expect("an actor").stand
}

/// Returns the reason why a move is not possible now.
#[track_caller]
fn not_now(answer: Result<Offer, MoveRefusal>) -> String {
    match answer {
        Err(MoveRefusal::NotNow(why)) => why,
        other => panic!("{other:?}"),
    }
}

/// Replays a journal's choices as a recorded schedule.
pub(crate) async fn recorded(lab: &LabRunner, spec: &Spec, journal: &[Entry]) -> std::sync::Arc<[Entry]> {
    let schedule = Schedule::Recorded { choices: choices::of_journal(journal) };
    run(lab, Spec { schedule, ..spec.clone() }).await
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn manual_lost_update_replays() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let spec = manual(&lab, store, json!({ "strategy": "unprotected" }));
        let mut played = ManualRun::start(&lab, spec.clone()).await;
        let first = played.next_offer().await;
        let ActorState::AtStep { step, about, .. } = stand(&first, "buyer-2") else { panic!("{first:?}") };
        assert_eq!((step.as_str(), about.as_deref()), ("read#1", Some("stock sku-001")), "{store}");
        let read = played.choose_each(&["buyer-1"]).await;
        assert!(
            matches!(stand(&read, "buyer-1"), ActorState::Asleep { until_us, is_silent: false } if *until_us > read.at_us)
        );
        // buyer-1 is in its think time; choosing it now would advance the clock.
        let last = played.choose_each(&["buyer-2", "buyer-1", "buyer-2"]).await;
        assert_eq!(last.mover, Mover::Nobody, "{store}");
        let (journal, state) = played.journal().await;
        assert_eq!(state, RunState::Finished, "{store}");
        assert!(!checks::judge(&journal).holds(), "{store}");
        let again = recorded(&lab, &spec, &journal).await;
        assert_eq!(canon::form(&journal[1..]), canon::form(&again[1..]), "{store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn chosen_sleeper_moves_first() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let spec = manual(&lab, store, json!({ "strategy": "unprotected" }));
        let mut played = ManualRun::start(&lab, spec.clone()).await;
        let offer = played.choose_each(&["buyer-1", "buyer-1"]).await;
        assert_eq!(stand(&offer, "buyer-1"), &ActorState::Done);
        let why = not_now(played.choose("buyer-1").await);
        assert!(why.contains("buyer-1"), "{store}: {why}");
        insta::assert_snapshot!("an_actor_that_is_done", why);
        played.choose_each(&["buyer-2"]).await;
        let (journal, _) = played.journal().await;
        assert!(checks::judge(&journal).holds(), "{store}");
        let again = recorded(&lab, &spec, &journal).await;
        assert_eq!(canon::form(&journal[1..]), canon::form(&again[1..]), "{store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn blocked_actor_cannot_be_chosen() {
    let (lab, _folder) = open_lab().await;
    let mut reasons = Vec::new();
    for (store, opening) in [
        ("sqlite", &["buyer-1", "buyer-2", "buyer-3"][..]),
        ("postgres", &["buyer-1", "buyer-2", "buyer-3", "buyer-1", "buyer-2", "buyer-3"]),
    ] {
        let fields = json!({ "strategy": "row-lock", "workload": { "buyers": 3, "quantity": 2 } });
        let spec = manual(&lab, store, fields);
        let mut played = ManualRun::start(&lab, spec.clone()).await;
        let offer = played.choose_each(opening).await;
        let ActorState::Waits { by, .. } = stand(&offer, "buyer-2") else { panic!("{store}: {offer:?}") };
        assert_eq!(by, &["buyer-1"], "{store}");
        for (actor, waits_for) in [("buyer-2", "buyer-1"), ("buyer-3", "buyer-2")] {
            let why = not_now(played.choose(actor).await);
            assert!(why.contains(actor) && why.contains(waits_for), "{store}: {why}");
            reasons.push(format!("{store}: {why}"));
        }
        let unknown = played.choose("buyer-9").await;
        assert!(matches!(unknown, Err(MoveRefusal::NoSuchActor(_))), "{unknown:?}");
        assert_eq!(played.next_offer().await.number, offer.number, "what is refused changes nothing");
        played.send_move(MoveAction::Resume, None).await.expect("the seed goes on");
        let (journal, state) = played.journal().await;
        assert_eq!(state, RunState::Finished, "{store}");
        let again = recorded(&lab, &spec, &journal).await;
        assert_eq!(canon::form(&journal[1..]), canon::form(&again[1..]), "{store}");
    }
    insta::assert_snapshot!(reasons.join("\n"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn recorded_prefix_runs_before_manual_moves() {
    let (lab, _folder) = open_lab().await;
    let choices = json!(["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1"]);
    for store in STORES {
        let schedule = json!({ "kind": "by-hand", "choices": choices });
        // The pace does not slow the prefix down.
        let fields = json!({ "strategy": "unprotected", "schedule": schedule, "pace": "watch" });
        let spec = manual(&lab, store, fields);
        let mut played = ManualRun::start(&lab, spec.clone()).await;
        let offer = played.next_offer().await;
        assert_eq!(stand(&offer, "buyer-1"), &ActorState::Done, "{store}");
        let (mover, id) = (offer.mover, played.run.id.clone());
        assert_eq!(mover, Mover::Manual);
        let before = lab.entries(&id, 0, 100).await.expect("readable");
        assert!(before.len() as u64 <= offer.seq, "{store}");
        played.choose_each(&["buyer-2"]).await;
        let (journal, _) = played.journal().await;
        let chosen: Vec<String> = choices::of_journal(&journal).iter().map(ToString::to_string).collect();
        assert_eq!(chosen[..3], *choices.as_array().expect("a list"), "{store}");
        assert!(!checks::judge(&journal).holds(), "{store}");
    }
}

#[tokio::test]
async fn repeated_move_acts_once() {
    let (lab, _folder) = open_lab().await;
    let mut played = ManualRun::start(&lab, manual(&lab, "sqlite", json!({}))).await;
    let first = played.next_offer().await;
    let choose = MoveAction::Choose { actor: "buyer-1".into() };
    let asked =
        ManualMove { move_id: "once".into(), expect: Some(first.number), expect_seq: None, deed: choose };
    let id = played.run.id.clone();
    let both = tokio::join!(lab.move_manually(&id, asked.clone()), lab.move_manually(&id, asked.clone()));
    let answer = both.0.expect("it is made");
    assert_eq!(both.1.as_ref(), Ok(&answer));
    let late = lab.move_manually(&id, ManualMove { move_id: "late".into(), ..asked.clone() }).await;
    assert_eq!(late, Err(MoveRefusal::Passed { expect: first.number, number: answer.number }));
    let by_entry = |seq| ManualMove {
        move_id: format!("behind-{seq}"),
        expect: None,
        expect_seq: Some(seq),
        deed: MoveAction::Pause,
    };
    let late = lab.move_manually(&id, by_entry(first.seq)).await;
    assert_eq!(late, Err(MoveRefusal::SeqPassed { expect_seq: first.seq, seq: answer.seq }));
    assert_eq!(lab.move_manually(&id, by_entry(answer.seq)).await, Ok(answer.clone()));
    let other = ManualMove { deed: MoveAction::Step, ..asked };
    assert_eq!(lab.move_manually(&id, other).await, Err(MoveRefusal::IdTaken("once".into())));
    assert_eq!(played.next_offer().await, answer);
    played.choose_each(&["buyer-2", "buyer-1", "buyer-2"]).await;
}

#[tokio::test]
async fn last_move_can_be_repeated() {
    let (lab, _folder) = open_lab().await;
    let mut played = ManualRun::start(&lab, manual(&lab, "sqlite", json!({}))).await;
    let id = played.run.id.clone();
    let before = played.choose_each(&["buyer-1", "buyer-2", "buyer-1"]).await;
    let deed = MoveAction::Choose { actor: "buyer-2".into() };
    let last = ManualMove { move_id: "last".into(), expect: Some(before.number), expect_seq: None, deed };
    let answer = lab.move_manually(&id, last.clone()).await;
    assert_eq!(answer.as_ref().map(|offer| offer.mover), Ok(Mover::Nobody));
    let (_, state) = journal_of(&lab, &id).await;
    assert_eq!(state, RunState::Finished);
    assert_eq!(lab.move_manually(&id, last.clone()).await, answer);
    let other = ManualMove { deed: MoveAction::Step, ..last.clone() };
    assert_eq!(lab.move_manually(&id, other).await, Err(MoveRefusal::IdTaken(last.move_id.clone())));
    let new = ManualMove { move_id: "new".into(), ..last };
    assert_eq!(lab.move_manually(&id, new).await, Err(MoveRefusal::Over));
}

#[tokio::test]
async fn stepping_leaves_a_seeded_run_unchanged() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({ "strategy": "optimistic", "schedule": { "kind": "seeded" }, "pace": "watch" });
    let slow = spec(&lab, "sqlite", fields);
    let mut played = ManualRun::start(&lab, slow.clone()).await;
    played.offers.wait_for(Option::is_some).await.expect("the run makes an offer");
    let moving = played.send_move(MoveAction::Choose { actor: "buyer-1".into() }, None).await;
    assert!(matches!(moving, Err(MoveRefusal::NotNow(_))), "{moving:?}");
    let paused = played.send_move(MoveAction::Pause, None).await.expect("it stops");
    assert_eq!((paused.mover, paused.may_choose), (Mover::Manual, false));
    let chosen = played.choose("buyer-1").await;
    assert!(matches!(chosen, Err(MoveRefusal::NotManual(_))), "{chosen:?}");
    for _ in 0..3 {
        played.send_move(MoveAction::Step, None).await.expect("one move");
    }
    let brisk = played.send_move(MoveAction::Pace { pace: Pace::Instant }, None).await.expect("faster");
    assert_eq!(brisk.pace, Pace::Instant);
    played.send_move(MoveAction::Resume, None).await.expect("it goes on");
    let (journal, _) = played.journal().await;
    let alone = run(&lab, Spec { pace: Pace::Instant, ..slow }).await;
    assert_eq!(canon::form(&journal[1..]), canon::form(&alone[1..]));
}

#[tokio::test]
async fn live_run_pauses_and_speeds_up() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({ "pace": "brisk", "workload": { "buyers": 2, "purchases": 3, "quantity": 100 } });
    let mut live = ManualRun::start(&lab, spec(&lab, "sqlite", fields)).await;
    live.offers.wait_for(Option::is_some).await.expect("the run makes an offer");
    let paused = live.send_move(MoveAction::Pause, None).await.expect("it stops");
    assert_eq!((paused.mover, paused.paused), (Mover::Everybody, true));
    let since = std::time::Instant::now();
    let later = live.send_move(MoveAction::Pause, None).await.expect("it is paused already");
    assert_eq!(later.at_us, paused.at_us, "its clock is stopped");
    let chosen = live.send_move(MoveAction::Choose { actor: "buyer-1".into() }, None).await;
    assert!(matches!(&chosen, Err(MoveRefusal::NotManual(why)) if why.contains("live")), "{chosen:?}");
    let slower = live.send_move(MoveAction::Pace { pace: Pace::Watch }, None).await;
    assert!(matches!(&slower, Err(MoveRefusal::NotNow(why)) if why.contains("brisk")), "{slower:?}");
    let faster = live.send_move(MoveAction::Pace { pace: Pace::Instant }, None).await.expect("faster");
    assert_eq!((faster.pace, faster.paused), (Pace::Instant, true));
    let paused_us = u64::try_from(since.elapsed().as_micros()).expect("it fits");
    assert!(!live.send_move(MoveAction::Resume, None).await.expect("it goes on").paused);
    let id = live.run.id.clone();
    let (journal, state) = live.journal().await;
    assert_eq!(state, RunState::Finished);
    // Since the pause, its clock has run eight times as fast. Each reading is rounded down.
    let last = journal.last().expect("the verdict");
    let went_us = paused.at_us + (last.at_us - paused.at_us) / 8;
    assert!(last.wall_us + 2 >= went_us + paused_us, "paused time does not count");
    let late = ManualMove { move_id: "late".into(), expect: None, expect_seq: None, deed: MoveAction::Pause };
    assert_eq!(lab.move_manually(&id, late).await, Err(MoveRefusal::Over));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn idle_manual_run_ends_and_paused_run_resumes() {
    let folder = Folder::new();
    let patience = UserWaitLimits { idle: Duration::ZERO, paused: Duration::ZERO };
    let config =
        Config { data: folder.0.clone(), postgres: Some(postgres_url()), patience, ..Config::default() };
    let lab = LabRunner::open(config).await.expect("the lab opens");
    let idle = lab.start(manual(&lab, "postgres", json!({}))).await.expect("it starts");
    let (journal, state) = journal_of(&lab, &idle.id).await;
    assert_eq!(state, RunState::Interrupted);
    let reason = journal.iter().find_map(|entry| match &entry.event {
        Event::Interrupted { reason } => Some(reason),
        _ => None,
    });
    insta::assert_snapshot!(reason.expect("the journal gives the reason"));
    let fields = json!({ "schedule": { "kind": "seeded" }, "pace": "brisk" });
    let mut paused = ManualRun::start(&lab, spec(&lab, "sqlite", fields)).await;
    paused.offers.wait_for(Option::is_some).await.expect("it goes on");
    paused.send_move(MoveAction::Pause, None).await.expect("it stops");
    assert_eq!(paused.journal().await.1, RunState::Finished);
    let mut live = ManualRun::start(&lab, spec(&lab, "sqlite", json!({ "pace": "brisk" }))).await;
    live.offers.wait_for(Option::is_some).await.expect("it goes on");
    live.send_move(MoveAction::Pause, None).await.expect("it stops");
    assert_eq!(live.journal().await.1, RunState::Finished);
}

#[tokio::test]
async fn manual_runs_do_not_block_others() {
    let (lab, _folder) = open_lab().await;
    let mut waiting = Vec::new();
    for _ in 0..=LabRunner::MANUAL_ACTORS_MAX / 2 {
        waiting.push(lab.start(manual(&lab, "sqlite", json!({}))).await.expect("it starts"));
    }
    let other = lab.start(spec(&lab, "sqlite", json!({}))).await.expect("it starts");
    assert_eq!(other.state, RunState::Running);
    assert_eq!(journal_of(&lab, &other.id).await.1, RunState::Finished);
    for run in waiting {
        assert!(lab.cancel(&run.id));
    }
    lab.close().await;
}

#[tokio::test]
async fn thirty_slow_runs_start_at_once() {
    let (lab, _folder) = open_lab().await;
    for _ in 0..30 {
        let run = lab.start(spec(&lab, "sqlite", json!({ "pace": "watch" }))).await.expect("it starts");
        assert_eq!(run.state, RunState::Running);
    }
    lab.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn manual_runs_respect_their_limit() {
    let (lab, _folder) = open_lab().await;
    let starts = (0..LabRunner::MANUAL_ACTORS_MAX).map(|_| lab.start(manual(&lab, "sqlite", json!({}))));
    let runs = futures::future::try_join_all(starts).await.expect("they start");
    let running = runs.iter().filter(|run| run.state == RunState::Running).count();
    // Each has two buyers.
    assert!((1..=LabRunner::MANUAL_ACTORS_MAX as usize / 2).contains(&running), "{running}");
    lab.close().await;
}

/// The most manual moves in one run; the seed decides the rest.
const MOVES_MAX: u64 = 40;

/// Any actor that may be chosen is, including sleeping ones, by draws that a run's own seed never makes.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn random_manual_moves_replay() {
    let (lab, _folder) = open_lab().await;
    let dice = model::spec::dice::NamedRng::new(1);
    for card in sample(&lab.catalog().strategies, 9) {
        for store in STORES {
            // The trials of a strategy differ little: one on each engine is enough.
            let is_here =
                |cell: &&model::spec::catalog::Guarantee| cell.engine == store && cell.trial.is_some();
            let Some(cell) = card.guarantees.iter().find(is_here) else { continue };
            let Some(trial) = cell.trial.clone() else { continue };
            let spec = Spec { schedule: Schedule::Manual { choices: Vec::new() }, ..trial };
            let mut played = ManualRun::start(&lab, spec.clone()).await;
            while played.moves < MOVES_MAX {
                let offers = played
                    .offers
                    .wait_for(|offer| offer.as_ref().is_some_and(|offer| offer.mover != Mover::Schedule));
                let Some(offer) = offers.await.ok().and_then(|offer| offer.clone()) else { break };
                let able: Vec<_> =
                    offer.actors.iter().filter(|standing| standing.stand.may_be_chosen()).collect();
                if offer.mover == Mover::Nobody || able.is_empty() {
                    break;
                }
                let drawn = dice.below(&["hand", &card.name, &offer.number.to_string()], able.len() as u64);
                let actor = able[usize::try_from(drawn).expect("small")].actor.clone();
                played.send_move(MoveAction::Choose { actor }, Some(offer.number)).await.ok();
            }
            played.send_move(MoveAction::Resume, None).await.ok();
            let (journal, state) = played.journal().await;
            let again = recorded(&lab, &spec, &journal).await;
            let place = (&card.name, store);
            assert_eq!(state, RunState::Finished, "{place:?}");
            if let Some(seq) = canon::first_difference(&journal[1..], &again[1..]) {
                let at = usize::try_from(seq).expect("small");
                panic!(
                    "{place:?}, entry {}:\n{:?}\n{:?}",
                    seq + 1,
                    journal.get(at).map(canon::line),
                    again.get(at).map(canon::line)
                );
            }
        }
    }
}
