//! Checks that plans follow names, also where a cache adds or saves reads.

use std::collections::{BTreeSet, VecDeque};

use fastrand::Rng;
use schedule_search::{End, Limits, Move, Name, Offer, Outcome, Plan, Reason, Search};

use crate::endings::completed;
use crate::toy::World;

/// Shapes below this one are reads.
const WRITE: u64 = 100;
/// The read that conflicts with the other actor's write.
const READ: u64 = 99;

/// Runs actors that take steps of these shapes. Returns the order of their reads and writes that conflict.
fn run(plan: &mut Plan, programs: [Vec<u64>; 2]) -> (Vec<(usize, u64)>, Outcome) {
    let mut programs = programs.map(VecDeque::from);
    let mut taken: Vec<(usize, u64)> = Vec::new();
    loop {
        let step = |actor: usize| {
            let mut step = Move::step(actor, *programs[actor].front()?);
            step.is_read = step.shape < WRITE;
            Some(step)
        };
        let offer = Offer {
            moves: (0..2).filter_map(step).collect(),
            current: taken.last().map(|(actor, _)| *actor),
        };
        let Some(index) = plan.choose(&offer) else { break };
        let Move { actor, shape, .. } = offer.moves[index];
        programs[actor].pop_front();
        taken.push((actor, shape));
    }
    let pairs = (0..taken.len()).flat_map(|second| (0..second).map(move |first| (first, second)));
    let is_conflict = |(first, second): &(usize, usize)| {
        let shapes = [taken[*first].1, taken[*second].1];
        shapes.contains(&WRITE) && shapes.iter().all(|shape| *shape >= READ)
    };
    let outcome = completed(pairs.filter(is_conflict).collect());
    taken.retain(|(_, shape)| *shape >= READ);
    (taken, outcome)
}

#[test]
fn a_replay_repeats_each_run_of_a_search() {
    for seed in 0..40 {
        let world = World::random(&mut Rng::with_seed(seed));
        let mut search = Search::new(Limits::new(1, true));
        while let Some(mut plan) = search.next_run() {
            let (state, outcome) = world.run(&mut plan);
            let mut replay = Plan::replay(plan.names());
            assert_eq!(world.run(&mut replay).0, state);
            assert_eq!(replay.followed(), plan.names().len());
            assert_eq!(replay.cost(), plan.cost());
            assert!(!replay.has_diverged());
            search.record(plan, outcome);
        }
    }
}

#[test]
fn a_replay_skips_missing_names_and_takes_new_reads() {
    let names =
        [(0, READ), (0, 5), (1, READ), (1, WRITE)].map(|(actor, shape)| Name { actor, shape, occurrence: 0 });
    let mut plan = Plan::replay(names.to_vec());
    let (order, _) = run(&mut plan, [vec![1, READ, WRITE + 1], vec![2, READ, WRITE]]);
    assert_eq!(order, [(0, READ), (1, READ), (1, WRITE), (0, WRITE + 1)]);
    assert_eq!(plan.followed(), 3);
    assert!(plan.has_diverged());
}

#[test]
fn parallel_steps_of_one_shape_have_different_names() {
    let offer = Offer { moves: vec![Move::step(0, 7); 2], current: None };
    assert_eq!(Plan::serial().choose(&offer), Some(0));
    let mut plan = Plan::replay(vec![Name { actor: 0, shape: 7, occurrence: 1 }]);
    assert_eq!(plan.choose(&offer), Some(1));
    assert_eq!(plan.cost(), 1);
}

#[test]
fn reads_that_come_and_go_hide_no_lost_update() {
    for seed in 0..200 {
        let mut rng = Rng::with_seed(seed);
        let mut program = || {
            Vec::from_iter(
                [1, 2, READ, 3, 4, WRITE, 5].into_iter().filter(|shape| *shape >= READ || rng.bool()),
            )
        };
        let mut search = Search::new(Limits::new(2, true));
        let mut results = BTreeSet::new();
        while let Some(mut plan) = search.next_run() {
            let (order, outcome) = run(&mut plan, [program(), program()]);
            let is_lost_update = order[1].1 == READ;
            results.insert((is_lost_update, order[3].0));
            search.record(plan, outcome);
        }
        assert_eq!(search.end(), End::Exhausted, "seed {seed}");
        assert_eq!(results.len(), 4, "seed {seed}");
    }
}

#[test]
fn a_conflicting_read_that_goes_missing_is_a_divergence() {
    let mut search = Search::new(Limits::new(2, true));
    let mut program = vec![READ, WRITE];
    while let Some(mut plan) = search.next_run() {
        let (_, outcome) = run(&mut plan, [program.clone(), program]);
        program = vec![WRITE];
        search.record(plan, outcome);
    }
    assert!(matches!(search.end(), End::Stopped(Reason::Diverged(_))));
}

#[test]
fn endless_extra_reads_are_a_divergence() {
    let mut search = Search::new(Limits::new(0, true));
    let mut program = vec![WRITE];
    while let Some(mut plan) = search.next_run() {
        let (_, outcome) = run(&mut plan, [vec![WRITE], program]);
        program = [vec![1; 300], vec![WRITE]].concat();
        search.record(plan, outcome);
    }
    assert_eq!(search.end(), End::Stopped(Reason::Diverged(Name { actor: 1, shape: WRITE, occurrence: 0 })));
}
