//! Tests that the random delays of a busy machine may slow a verdict down, but never flip it.

use sql_check::Verdict;

use super::Case;
use super::systems::{backoff, counter, heartbeats, leader, leased, undo_window};
use crate::report::doubt::Reason;
use crate::step::hash;

/// The number of random seeds to test, which is higher in the full test tier.
fn seeds() -> u64 {
    if test_support::is_full_tier() { 4_000 } else { 32 }
}

fn generate(seed: u64, is_fixed: bool) -> Case {
    let drawn = hash(seed);
    let seconds = 20 + drawn % 10_000;
    let case = match seed / 2 % 8 {
        0 => counter(None, is_fixed),
        1 => counter(Some(drawn % 100), is_fixed),
        2 => counter(Some(drawn % 2_000), is_fixed),
        3 => leased(seconds, is_fixed).fault("expire"),
        4 => backoff(seconds, is_fixed),
        5 => undo_window(seconds, is_fixed),
        6 => heartbeats(is_fixed).fault("expire"),
        _ => leader(is_fixed),
    };
    case.under_load(seed)
}

/// With this seed, the leader is delayed for so long in the middle of a job that the job seems to have ended.
#[test]
fn a_job_that_only_seemed_to_end_is_no_error_of_its_worker() {
    assert_eq!(generate(862, true).undecided(), Reason::SlowTimer { statement: "POST /events".into() });
}

#[test]
#[ignore = "slow: ./dev test more"]
fn load_never_flips_a_verdict() {
    let (mut undecided, mut runs) = (Vec::new(), 0);
    for seed in 0..seeds() {
        let is_fixed = seed % 2 == 0;
        let outcome = generate(seed, is_fixed).run();
        assert_ne!(
            outcome.verdict,
            if is_fixed { Verdict::Broken } else { Verdict::Holds },
            "seed {seed}: {outcome:#?}"
        );
        runs += outcome.runs;
        if outcome.verdict == Verdict::Undecided {
            undecided.push((seed, outcome.reasons));
        }
    }
    println!("{} searches with {runs} runs, and {} undecided: {undecided:#?}", seeds(), undecided.len());
    assert!(undecided.len() as u64 <= seeds() / 10);
}
