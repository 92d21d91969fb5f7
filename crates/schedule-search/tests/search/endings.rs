//! Checks that a search which missed a run never ends as exhausted, and how often it tries again.

use fastrand::Rng;
use schedule_search::{End, Kind, Limits, Move, Name, Offer, Outcome, Plan, Reason, Search};

use crate::toy::World;

pub(crate) fn completed(conflicts: Vec<(usize, usize)>) -> Outcome {
    Outcome::Completed { conflicts, was_contended: false, was_unusual: false }
}

/// Makes the first `runs` runs of a search. None if it has no more than that.
fn interrupted(world: &World, runs: usize) -> Option<Search> {
    let mut search = Search::new(Limits::new(1, true));
    for _ in 0..runs {
        let mut plan = search.next_run()?;
        let (_, outcome) = world.run(&mut plan);
        search.record(plan, outcome);
    }
    (search.pending() > 0).then_some(search)
}

/// Calls `check` for searches of random worlds, after each of their first runs.
fn at_each_point(check: impl Fn(&World, Search)) {
    for seed in 0..15 {
        let world = World::random(&mut Rng::with_seed(seed));
        (0..10).map_while(|runs| interrupted(&world, runs)).for_each(|search| check(&world, search));
    }
}

/// Finishes a search, but spoils each run that takes the same moves as the next one. Returns how many it spoiled.
fn spoil_next_branch(world: &World, search: &mut Search, tries: usize, outcome: &Outcome) -> usize {
    let mut victim = None;
    let mut spoiled = 0;
    while let Some(mut plan) = search.next_run() {
        let (_, mut result) = world.run(&mut plan);
        let prefix = plan.names()[..plan.followed()].to_vec();
        if *victim.get_or_insert_with(|| prefix.clone()) == prefix && spoiled < tries {
            spoiled += 1;
            result = outcome.clone();
        }
        search.record(plan, result);
    }
    spoiled
}

#[test]
fn a_search_that_is_left_or_stopped_is_not_exhausted() {
    at_each_point(|_, mut search| {
        assert_eq!(search.end(), End::Stopped(Reason::Unfinished));
        search.stop(Reason::Time);
        search.stop(Reason::Runs);
        assert!(search.next_run().is_none());
        assert_eq!(search.end(), End::Stopped(Reason::Time));
        search.found();
        assert_eq!(search.end(), End::Found);
    });
}

#[test]
fn a_plan_that_is_never_recorded_stops_the_search() {
    at_each_point(|world, mut search| {
        drop(search.next_run());
        spoil_next_branch(world, &mut search, 0, &Outcome::Disturbed);
        assert_eq!(search.end(), End::Stopped(Reason::Unfinished));
    });
}

#[test]
fn one_stall_is_forgiven_and_a_second_loses_the_branch() {
    let stall = Outcome::Stalled("a lock".into());
    at_each_point(|world, mut search| {
        spoil_next_branch(world, &mut search, 1, &stall);
        assert_eq!(search.end(), End::Exhausted);
    });
    at_each_point(|world, mut search| {
        assert_eq!(spoil_next_branch(world, &mut search, usize::MAX, &stall), 2);
        assert_eq!(search.end(), End::Stopped(Reason::Stalled("a lock".into())));
        assert!(search.covered() < Some(1));
    });
}

#[test]
fn a_branch_that_is_always_disturbed_is_lost() {
    at_each_point(|world, mut search| {
        assert_eq!(spoil_next_branch(world, &mut search, usize::MAX, &Outcome::Disturbed), 4);
        assert_eq!(search.end(), End::Stopped(Reason::Disturbed));
    });
}

#[test]
fn a_world_that_changes_at_any_point_is_not_exhausted() {
    at_each_point(|_, mut search| {
        let is_first_run = search.covered().is_none() && search.pending() == 1;
        while let Some(mut plan) = search.next_run() {
            plan.choose(&Offer { moves: vec![Move::step(9, 9)], current: None });
            search.record(plan, completed(Vec::new()));
        }
        assert!(is_first_run || matches!(search.end(), End::Stopped(Reason::Diverged(_))));
    });
}

/// Offers one step of each of `actors`, once.
fn choose_among(plan: &mut Plan, actors: impl Iterator<Item = usize>) -> Option<usize> {
    plan.choose(&Offer { moves: actors.map(|actor| Move::step(actor, 0)).collect(), current: None })
}

/// A search whose first run has chosen among `actors`.
fn after_first_run(limits: Limits, actors: usize) -> Search {
    let mut search = Search::new(limits);
    let mut plan = search.next_run().expect("the first run is pending");
    choose_among(&mut plan, 0..actors);
    search.record(plan, completed(Vec::new()));
    search
}

#[test]
fn a_run_that_ends_before_its_branch_has_diverged() {
    let mut search = after_first_run(Limits::new(0, false), 2);
    while let Some(plan) = search.next_run() {
        search.record(plan, completed(Vec::new()));
    }
    assert_eq!(search.end(), End::Stopped(Reason::Diverged(Name { actor: 1, shape: 0, occurrence: 0 })));
}

#[test]
fn three_lost_branches_stop_the_search() {
    let mut search = after_first_run(Limits::new(0, false), 10);
    while let Some(plan) = search.next_run() {
        search.record(plan, Outcome::Stalled(String::new()));
    }
    assert_eq!(search.pending(), 6);
}

#[test]
fn too_many_branches_stop_the_search() {
    let mut limits = Limits::new(0, false);
    limits.branches = 3;
    let mut search = after_first_run(limits, 5);
    assert!(search.next_run().is_none());
    assert_eq!(search.end(), End::Stopped(Reason::Branches));
}

#[test]
fn a_conflict_of_moves_that_were_not_taken_stops_the_search() {
    let mut search = Search::new(Limits::new(0, true));
    let plan = search.next_run().unwrap();
    search.record(plan, completed(vec![(0, 1)]));
    assert_eq!(search.end(), End::Stopped(Reason::InvalidConflict));
}

#[test]
fn a_contended_divergence_gets_twenty_tries_and_its_path_is_searched_once() {
    let mut search = after_first_run(Limits::new(0, false), 2);
    let mut chosen = Vec::new();
    while let Some(mut plan) = search.next_run() {
        chosen.extend(choose_among(&mut plan, 2..4));
        search.record(
            plan,
            Outcome::Completed { conflicts: Vec::new(), was_contended: true, was_unusual: false },
        );
    }
    chosen.sort_unstable();
    assert_eq!(chosen, [vec![0; 20], vec![1]].concat());
    assert_eq!(search.end(), End::Stopped(Reason::Diverged(Name { actor: 1, shape: 0, occurrence: 0 })));
}

#[test]
fn an_unusual_path_is_kept_at_the_fourth_try() {
    let mut search = Search::new(Limits::new(0, true));
    let mut runs = 0;
    while let Some(plan) = search.next_run() {
        runs += 1;
        search.record(
            plan,
            Outcome::Completed { conflicts: Vec::new(), was_contended: true, was_unusual: true },
        );
    }
    assert_eq!(runs, 4);
    assert_eq!(search.end(), End::Exhausted);
}

#[test]
fn urgent_branches_come_first_and_crashes_last() {
    let mut expiry = Move::fault(0, 2);
    expiry.kind = Kind::Fault { frees_switch: true };
    expiry.urgency = 1;
    let mut step = Move::step(0, 0);
    step.urgency = 2;
    let offer = Offer { moves: vec![step, Move::fault(0, 1), Move::step(1, 0), expiry], current: Some(0) };
    let mut search = Search::new(Limits::new(1, false));
    let mut chosen = Vec::new();
    while let Some(mut plan) = search.next_run() {
        chosen.extend(plan.choose(&offer));
        search.record(plan, completed(Vec::new()));
    }
    assert_eq!(chosen, [0, 3, 2, 1]);
}
