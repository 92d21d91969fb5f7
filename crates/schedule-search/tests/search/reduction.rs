//! Checks that the reduction loses no final state, and that it saves the runs that it should.

use std::collections::BTreeSet;
use std::ops::Range;

use fastrand::Rng;
use schedule_search::{End, Limits, Search};

use crate::toy::{Crashes, Final, Op, World};

const SEEDS: u64 = 400;

/// The final states, and the cost of each run.
fn exhaust(world: &World, limits: Limits) -> (BTreeSet<Final>, Vec<usize>) {
    let mut search = Search::new(limits);
    let mut finals = BTreeSet::new();
    let mut costs = Vec::new();
    while let Some(mut plan) = search.next_run() {
        let (state, outcome) = world.run(&mut plan);
        assert!(!plan.has_diverged(), "{world:?}");
        finals.insert(state);
        costs.push(plan.cost());
        search.record(plan, outcome);
    }
    assert_eq!(search.end(), End::Exhausted, "{world:?}");
    (finals, costs)
}

fn seeds() -> Range<u64> {
    let Ok(seeds) = std::env::var("SEARCH_SEEDS") else { return 0..SEEDS };
    let (start, end) = seeds.split_once("..").expect("SEARCH_SEEDS is a range");
    start.parse().expect("its start is a number")..end.parse().expect("its end is a number")
}

#[test]
fn the_reduced_search_reaches_exactly_the_final_states_within_the_bound() {
    let is_wrong = |seed: &u64| {
        let mut rng = Rng::with_seed(*seed);
        let world = World::random(&mut rng);
        let steps: usize = world.classes.iter().map(|class| world.programs[*class].len()).sum();
        let bound_max = match steps {
            0..=7 => 3,
            8..=12 => 2,
            _ => 1,
        };
        let bound = rng.usize(..=5).min(bound_max);
        let limits = Limits::new(bound, true);
        let limits = if rng.bool() { limits.with_faults_first() } else { limits };
        let is_wrong = exhaust(&world, limits).0 != world.brute_force(bound);
        if is_wrong {
            println!("seed {seed}, bound {bound}: {world:?}");
        }
        is_wrong
    };
    assert_eq!(Vec::from_iter(seeds().filter(is_wrong).take(20)), []);
}

#[test]
fn the_unreduced_search_reaches_them_too_and_cheapest_first() {
    for seed in 0..SEEDS / 8 {
        let mut rng = Rng::with_seed(seed);
        let world = World::random(&mut rng);
        let bound = rng.usize(..=2);
        let (finals, costs) = exhaust(&world, Limits::new(bound, false));
        assert_eq!(finals, world.brute_force(bound), "seed {seed}");
        assert!(costs.is_sorted(), "seed {seed}");
    }
}

#[test]
fn a_cost_is_covered_only_when_all_its_final_states_were_reached() {
    for seed in 0..SEEDS / 4 {
        let world =
            World { crashes: Crashes::Never, has_expiry: false, ..World::random(&mut Rng::with_seed(seed)) };
        let within = [0, 1, 2].map(|bound| world.brute_force(bound));
        let mut search = Search::new(Limits::new(2, true));
        let mut finals = BTreeSet::new();
        assert_eq!(search.covered(), None);
        while let Some(mut plan) = search.next_run() {
            let (state, outcome) = world.run(&mut plan);
            finals.insert(state);
            search.record(plan, outcome);
            assert!(search.covered().is_none_or(|cost| within[cost].is_subset(&finals)), "seed {seed}");
        }
        assert_eq!(search.covered(), Some(2));
    }
}

#[test]
fn long_requests_with_two_conflicts_take_a_dozen_runs() {
    let mut program = vec![Op::Local; 600];
    program[20] = Op::Read(0);
    program[580] = Op::Write(0);
    let (finals, costs) = exhaust(&World::new(vec![program; 2]), Limits::new(2, true));
    let short = World::new(vec![vec![Op::Read(0), Op::Write(0)]; 2]);
    assert_eq!(finals.len(), short.brute_force(2).len());
    assert!(costs.len() <= 12, "{costs:?}");
}

#[test]
fn independent_actors_take_one_run() {
    let programs = (0..4).map(|register| vec![Op::Read(register), Op::Write(register)]).collect();
    assert_eq!(exhaust(&World::new(programs), Limits::new(2, true)).1, [0]);
}

#[test]
fn faults_are_tried_at_a_bound_of_zero() {
    let world =
        World { crashes: Crashes::OfActor, ..World::new(vec![vec![Op::Read(0), Op::Write(0), Op::Local]]) };
    let (finals, costs) = exhaust(&world, Limits::new(0, true));
    assert_eq!(finals.len(), 2);
    assert_eq!(costs, [0, 1]);
}

#[test]
fn the_faults_of_the_first_run_can_precede_every_other_order() {
    let programs = vec![vec![Op::Read(0), Op::Write(0), Op::Local], vec![Op::Write(0), Op::Local]];
    let (world, limits) = (World { crashes: Crashes::OfActor, ..World::new(programs) }, Limits::new(0, true));
    assert_eq!(exhaust(&world, limits).1[..2], [0, 0]);
    assert_eq!(exhaust(&world, limits.with_faults_first()).1[..3], [0, 1, 1]);
}

#[test]
fn an_expiry_is_tried_once_between_durable_steps() {
    let stretch = [vec![Op::Local; 30], vec![Op::Write(0)]].concat();
    let program = [vec![Op::Lock(0)], stretch.clone(), stretch].concat();
    let world = World { has_expiry: true, ..World::new(vec![program]) };
    assert_eq!(exhaust(&world, Limits::new(2, true)).1, [0, 1, 1]);
}
