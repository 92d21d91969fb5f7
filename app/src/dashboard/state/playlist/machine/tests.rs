//! Tests the stage's transitions, with a shop and a player whose facts the test sets.

use model::shop::{AnomalyKind, Link, Protections, Race, StepKind, Stock, TraceStep};

use super::*;

const CUT: Action = Action::Cut { target: Link::Broker };
const RESTORE: Action = Action::Restore { target: Link::Broker };
const SALE: Action = Action::FlashSale { tickets: None, countdown_s: None, payment_check_ms: None };
const TRAFFIC: Traffic = Traffic { orders_per_s: 5, ..Traffic::DEFAULT };
const NO_TRAFFIC: Traffic = Traffic { orders_per_s: 0, ..TRAFFIC };

/// A shop with traffic and all protections on, whose player has nothing left to play.
const CALM: Facts<'static> = Facts {
    now_ms: 0,
    protections: Protections::ON,
    traffic: TRAFFIC,
    results: &[],
    race: None,
    has_sale: false,
    has_played_all: true,
    is_paused: false,
    pacing: Pacing::Free,
};
const SWITCHED_OFF: Facts<'static> = Facts { protections: Protections::OFF, ..CALM };
const GUIDED: Facts<'static> = Facts { pacing: Pacing::Guided, ..CALM };

const fn tick() -> Input<'static> {
    Input::CheckClock { has_open_dialog: false }
}

fn settled(action: u64, trigger: Action) -> ActionResult {
    ActionResult { settled: true, ..ActionResult::new(action, trigger, Protections::ON) }
}

fn ongoing(action: u64, trigger: Action) -> ActionResult {
    ActionResult { ongoing: true, ..settled(action, trigger) }
}

fn running_race(action: u64) -> Race {
    Race {
        action,
        product: "lamp".to_owned(),
        units: 2,
        stock: Stock::None,
        replicas: 1,
        pauses_traffic: false,
        buyers: Vec::new(),
        steps: Vec::new(),
        events: Vec::new(),
        code: None,
        lost_updates: None,
        interruption: None,
    }
}

fn finished_race(action: u64) -> Race {
    Race { lost_updates: Some(1), ..running_race(action) }
}

/// The frame of an order of this trigger, which has taken one step.
fn frame(result: &ActionResult, order_id: u64, kind: StepKind) -> TraceFrame {
    TraceFrame {
        action: Some(result.action),
        trigger: Some(result.kind.clone()),
        from: 0,
        trace: Trace { order_id, steps: vec![TraceStep::new(1, kind, Some(1))] },
    }
}

fn snapshot(results: &[ActionResult]) -> Input<'_> {
    Input::Snapshot { results, traffic: TRAFFIC, broker: Broker::default(), at_ms: 5_000 }
}

/// The state after an input.
fn after<'a>(stage: &Stage, input: Input<'a>, facts: Facts<'a>) -> Stage {
    stage.clone().next(input, &facts).0
}

/// The stage's state after an input, and the directions for its player.
fn outcome<'a>(stage: &Stage, input: Input<'a>, facts: Facts<'a>) -> (Showing, Vec<Direction<'a>>) {
    let (stage, directions) = stage.clone().next(input, &facts);
    (stage.showing, directions)
}

fn connected() -> Stage {
    after(&Stage::default(), snapshot(&[]), CALM)
}

fn pressed(result: &ActionResult) -> Stage {
    after(&connected(), Input::Result(result), CALM)
}

/// A stage on which trigger 1 holds an event of order 7, and that order's trace.
fn holding() -> (Stage, Trace) {
    let hold = ongoing(1, Action::Hold {});
    let held = frame(&hold, 7, StepKind::Held);
    (after(&pressed(&hold), Input::Steps(vec![held.clone()]), CALM), held.trace)
}

fn following(order: u64) -> Stage {
    after(&connected(), Input::Follow { order, traces: Vec::new(), protections: Protections::ON }, CALM)
}

/// The first time within a minute at which the flow is back, if the clock is checked every 100 ms.
fn flow_returns_at(stage: &Stage, facts: Facts<'_>) -> Option<u64> {
    let mut stage = stage.clone();
    for now_ms in (0..=60_000).step_by(100) {
        stage = after(&stage, tick(), Facts { now_ms, ..facts });
        if stage.showing == Showing::Flow {
            return Some(now_ms);
        }
    }
    None
}

#[test]
fn a_new_trigger_takes_the_stage_once() {
    let duplicate = settled(1, Action::Duplicate {});
    let scene = Showing::Trigger(TriggerScene {
        action: 1,
        subject: Subject::Other,
        gates: Gates { met: Protections::ON, while_playing: None },
        is_premiere: true,
        catches_up_until_ms: 0,
    });
    let play = Direction::PlayTrigger { result: &duplicate, is_brief: false };
    assert_eq!(
        outcome(&connected(), Input::Result(&duplicate), CALM),
        (scene, vec![play, Direction::TakeFindings(&duplicate)])
    );

    let playing = pressed(&duplicate);
    assert_eq!(
        outcome(&playing, Input::Result(&duplicate), CALM),
        (scene, vec![Direction::TakeFindings(&duplicate)])
    );
    let left = after(&playing, Input::Leave, CALM);
    assert_eq!(outcome(&left, Input::Result(&duplicate), CALM), (Showing::Flow, vec![]));
}

#[test]
fn a_trigger_without_steps_brings_the_flow_back() {
    let stage = pressed(&settled(1, Action::Duplicate {}));
    let spike = settled(2, Action::Spike {});
    assert_eq!(outcome(&stage, Input::Result(&spike), CALM), (Showing::Flow, vec![Direction::Stop]));
}

#[test]
fn a_scene_gets_only_the_steps_of_its_own_trigger() {
    let earlier = frame(&settled(1, Action::Reorder {}), 6, StepKind::Committed);
    let duplicate = settled(2, Action::Duplicate {});
    let own = frame(&duplicate, 7, StepKind::Committed);
    let (_, directions) = outcome(&pressed(&duplicate), Input::Steps(vec![earlier, own.clone()]), CALM);
    assert_eq!(directions, [Direction::PlaySteps(vec![own])]);
}

#[test]
fn playing_again_is_no_premiere_and_lingers_anew() {
    let duplicate = settled(1, Action::Duplicate {});
    let again = after(&pressed(&duplicate), Input::PlayAgain, Facts { now_ms: 20_000, ..CALM });
    let scene = TriggerScene { is_premiere: false, ..TriggerScene::premiere(&duplicate) };
    assert_eq!(again.showing, Showing::Trigger(scene));
    assert_eq!(flow_returns_at(&again, CALM), Some(50_000));
}

#[test]
fn the_last_picture_lingers_according_to_what_it_shows() {
    let scene = pressed(&settled(1, Action::Duplicate {}));
    let random_faults = Traffic { random_faults: true, ..TRAFFIC };
    assert_eq!(flow_returns_at(&scene, CALM), Some(30_000));
    assert_eq!(flow_returns_at(&scene, Facts { traffic: random_faults, ..CALM }), Some(8_000));
    assert_eq!(flow_returns_at(&scene, Facts { traffic: NO_TRAFFIC, ..CALM }), None);
    assert_eq!(flow_returns_at(&following(7), CALM), Some(8_000));

    let results = [settled(1, Action::Repair { anomaly: AnomalyKind::StaleViews })];
    let facts = Facts { results: &results, traffic: NO_TRAFFIC, ..CALM };
    assert_eq!(flow_returns_at(&pressed(&results[0]), facts), Some(8_000));
}

#[test]
fn a_scene_lingers_from_the_moment_at_which_nothing_keeps_it() {
    let scene = pressed(&settled(1, SALE));
    let later = Facts { now_ms: 10_000, ..CALM };
    for (input, facts) in [
        (tick(), Facts { has_played_all: false, ..later }),
        (tick(), Facts { is_paused: true, ..later }),
        (tick(), Facts { has_sale: true, ..later }),
        (tick(), Facts { pacing: Pacing::Guided, ..later }),
        (Input::CheckClock { has_open_dialog: true }, later),
    ] {
        assert_eq!(flow_returns_at(&after(&scene, input, facts), CALM), Some(40_000), "{facts:?}");
    }
}

#[test]
fn a_switch_clears_a_finished_scene_once_its_result_is_final() {
    let scene = pressed(&settled(1, Action::Duplicate {}));
    assert_eq!(outcome(&scene, Input::CheckSwitches, CALM), (scene.showing, vec![]));
    assert_eq!(outcome(&scene, Input::CheckSwitches, SWITCHED_OFF), (Showing::Flow, vec![Direction::Stop]));

    let open = [ActionResult::new(1, Action::Duplicate {}, Protections::ON)];
    let facts = Facts { results: &open, ..SWITCHED_OFF };
    assert_eq!(outcome(&scene, Input::CheckSwitches, facts), (scene.showing, vec![]));
}

#[test]
fn a_switch_in_mid_scene_leaves_the_scene_its_ending() {
    let scene = pressed(&settled(1, Action::Duplicate {}));
    let switched = after(&scene, Input::CheckSwitches, Facts { has_played_all: false, ..SWITCHED_OFF });
    assert_eq!(after(&switched, Input::CheckSwitches, SWITCHED_OFF).showing.action(), Some(1));

    let switched_again = Facts { protections: Protections::OFF.with_stock(Stock::RowLock), ..CALM };
    assert_eq!(after(&switched, Input::CheckSwitches, switched_again).showing, Showing::Flow);
}

#[test]
fn a_setting_clears_a_finished_scene_if_the_flow_shows_its_effect() {
    let scene = pressed(&settled(1, Action::Duplicate {}));
    let faster = Traffic { orders_per_s: 50, ..TRAFFIC };
    for (traffic, has_played_all, expected) in [
        (faster, true, Showing::Flow),
        (faster, false, scene.showing),
        (NO_TRAFFIC, true, scene.showing),
        (Traffic { replicas: 2, ..TRAFFIC }, true, scene.showing),
        (Traffic { random_faults: true, ..TRAFFIC }, false, Showing::Flow),
    ] {
        let facts = Facts { traffic, has_played_all, ..CALM };
        assert_eq!(after(&scene, Input::CheckSettings, facts).showing, expected, "{facts:?}");
    }
}

#[test]
fn an_outage_plays_in_the_flow_and_gets_its_place_back() {
    let results = [ongoing(1, CUT)];
    let cut = &results[0];
    let facts = Facts { results: &results, ..CALM };
    let gates = Gates { met: Protections::ON, while_playing: Some(Protections::ON) };
    assert_eq!(
        outcome(&connected(), Input::Result(cut), facts),
        (Showing::Outage { action: 1, gates }, vec![Direction::StopAtOutage(cut)])
    );
    assert_eq!(flow_returns_at(&pressed(cut), facts), None);
    assert_eq!(
        outcome(&following(7), Input::Leave, facts),
        (Showing::Outage { action: 1, gates: Gates::of(cut) }, vec![Direction::StopAtOutage(cut)])
    );
    assert_eq!(flow_returns_at(&pressed(&settled(2, RESTORE)), CALM), Some(30_000));
}

#[test]
fn under_a_guide_an_outage_is_a_brief_scene() {
    let cut = ongoing(1, CUT);
    let play = Direction::PlayTrigger { result: &cut, is_brief: true };
    assert_eq!(
        outcome(&connected(), Input::Result(&cut), GUIDED),
        (Showing::Trigger(TriggerScene::premiere(&cut)), vec![play, Direction::TakeFindings(&cut)])
    );
}

#[test]
fn under_a_guide_a_scene_outlasts_switches_and_settings() {
    let scene = pressed(&settled(1, Action::Duplicate {}));
    let traffic = Traffic { orders_per_s: 50, ..TRAFFIC };
    let facts = Facts { protections: Protections::OFF, traffic, ..GUIDED };
    assert_eq!(outcome(&scene, Input::CheckSwitches, facts), (scene.showing, vec![]));
    assert_eq!(outcome(&scene, Input::CheckSettings, facts), (scene.showing, vec![]));
}

#[test]
fn held_events_come_back_after_another_scene() {
    let (stage, trace) = holding();
    let scene = after(&stage, Input::Result(&settled(2, Action::Duplicate {})), CALM);
    assert_eq!(outcome(&scene, tick(), Facts { now_ms: 2_499, ..CALM }), (scene.showing, vec![]));

    let protections = Protections::ON;
    let held = Showing::HeldEvents(HeldScene { action: 2, protections, is_premiere: false });
    let show = Direction::ShowHeld { action: 2, trigger: &Action::Hold {}, protections, held: vec![trace] };
    assert_eq!(outcome(&scene, tick(), Facts { now_ms: 2_500, ..CALM }), (held, vec![show]));

    // The flow has no last picture to wait for.
    let flow = after(&scene, Input::Leave, CALM);
    assert_eq!(after(&flow, tick(), CALM).showing, held);
}

#[test]
fn held_events_stay_when_a_switch_moves_or_random_faults_start() {
    let (stage, _) = holding();
    let scene = HeldScene { action: 1, protections: Protections::OFF, is_premiere: false };
    assert_eq!(
        outcome(&stage, Input::CheckSwitches, SWITCHED_OFF),
        (Showing::HeldEvents(scene), vec![Direction::SwitchGates(Protections::OFF)])
    );
    let facts = Facts { traffic: Traffic { random_faults: true, ..TRAFFIC }, ..CALM };
    assert_eq!(outcome(&stage, Input::CheckSettings, facts), (stage.showing, vec![]));
}

#[test]
fn a_release_goes_on_in_the_same_scene_which_then_ends() {
    let (stage, _) = holding();
    assert_eq!(flow_returns_at(&stage, CALM), None);

    let release = settled(2, Action::Release {});
    assert_eq!(outcome(&stage, Input::Result(&release), CALM), (stage.showing, vec![]));

    let mut delivered = frame(&release, 7, StepKind::Held);
    let delivery = TraceStep { was_held: true, ..TraceStep::new(2, StepKind::Delivered, Some(1)) };
    delivered.trace.steps.push(delivery);
    let (stage, directions) = stage.next(Input::Steps(vec![delivered.clone()]), &CALM);
    assert_eq!(directions, [Direction::PlaySteps(vec![delivered])]);
    assert_eq!(flow_returns_at(&stage, CALM), Some(30_000));
}

#[test]
fn a_followed_order_gets_only_its_own_later_steps() {
    let trace = |order_id| Trace { order_id, steps: Vec::new() };
    let (_, own) = outcome(&following(7), Input::FollowFurther(trace(7)), CALM);
    assert_eq!(own, [Direction::PlaySteps(vec![TraceFrame::new(trace(7))])]);
    let (_, other) = outcome(&following(7), Input::FollowFurther(trace(8)), CALM);
    assert_eq!(other, []);
}

#[test]
fn a_race_has_the_stage_until_it_is_over() {
    let race = running_race(1);
    let running = Facts { race: Some(&race), ..CALM };
    let stage = after(&connected(), Input::CheckRace, running);
    assert_eq!(stage.showing, Showing::Race);

    let late_result = ongoing(1, Action::HoldWrites {});
    assert_eq!(outcome(&stage, Input::Result(&late_result), running), (Showing::Race, vec![]));
    assert_eq!(flow_returns_at(&stage, running), None);
    assert_eq!(flow_returns_at(&stage, Facts { race: Some(&finished_race(1)), ..CALM }), Some(30_000));
    assert_eq!(outcome(&stage, Input::CheckRace, CALM), (Showing::Flow, vec![Direction::Stop]));

    let left = after(&stage, Input::Leave, running);
    assert_eq!(outcome(&left, Input::CheckRace, running), (Showing::Flow, vec![]));
}

#[test]
fn after_a_snapshot_only_a_running_race_takes_the_stage() {
    for (race, expected) in [(running_race(1), Showing::Race), (finished_race(1), Showing::Flow)] {
        let facts = Facts { race: Some(&race), ..CALM };
        let stage = after(&Stage::default(), snapshot(&[]), facts);
        assert_eq!(after(&stage, Input::CheckRace, facts).showing, expected);
    }
}

#[test]
fn a_snapshot_forgets_the_stage_and_plays_no_trigger_of_the_past() {
    let (stage, _) = holding();
    let results = [ongoing(1, Action::Hold {}), settled(2, Action::Duplicate {})];
    let seen = Seen { action: 2, race: 0, traffic: Some(TRAFFIC) };
    assert_eq!(
        stage.next(snapshot(&results), &CALM),
        (Stage { seen, ..Stage::default() }, vec![Direction::Stop])
    );
}

#[test]
fn a_snapshot_joins_a_sale_and_skips_its_earlier_steps() {
    let results = [ongoing(1, SALE)];
    let sale = &results[0];
    let (stage, directions) = Stage::default().next(snapshot(&results), &CALM);
    assert_eq!(directions, [Direction::JoinTrigger { result: sale, broker: Broker::default() }]);

    let frames = vec![frame(sale, 7, StepKind::Committed)];
    let at = |now_ms| outcome(&stage, Input::Steps(frames.clone()), Facts { now_ms, ..CALM }).1;
    assert_eq!(at(5_999), [Direction::SkipSteps(frames.clone())]);
    assert_eq!(at(6_000), [Direction::PlaySteps(frames.clone())]);
}

#[test]
fn only_the_newest_trigger_is_resumed_after_a_reload() {
    let results = [settled(1, Action::Reorder {}), settled(2, Action::Duplicate {})];
    let [older, newest] = &results;
    let stage = after(&Stage::default(), snapshot(&results), CALM);
    let frames = vec![frame(newest, 7, StepKind::Committed)];
    let resume = |result| outcome(&stage, Input::Resume { result, frames: frames.clone() }, CALM);
    assert_eq!(resume(older), (Showing::Flow, vec![]));

    let directions = vec![
        Direction::PlayTrigger { result: newest, is_brief: false },
        Direction::TakeFindings(newest),
        Direction::PlaySteps(frames.clone()),
    ];
    assert_eq!(resume(newest), (Showing::Trigger(TriggerScene::premiere(newest)), directions));
}
