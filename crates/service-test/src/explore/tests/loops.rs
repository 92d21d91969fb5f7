//! Tests requests and jobs that never end.

use sql_check::Verdict::{Broken, Holds, Undecided};

use super::systems::{ADD, COUNTER, JOB};
use super::{Case, Outcome};
use crate::world::driver::scripted::{Process, System};

#[track_caller]
fn assert_one_round(outcome: &Outcome, step: &str, headline: &str) {
    let repeats = outcome.counterexample.iter().filter(|shown| shown.contains(step)).count();
    assert!((1..=3).contains(&repeats) && outcome.headline.contains(headline), "{outcome:#?}");
}

#[test]
fn a_retry_that_never_reads_again_is_shown_with_the_false_invariant() {
    let retrying = |reads_again: bool| {
        let system = System::default().route("/", async move |process: Process| {
            let mut seen = process.sql("select n from counter").await.unwrap();
            while process.sql(&format!("{ADD} where n = {seen} returning n")).await.is_none() {
                process.sleep(100).await;
                let fresh = process.sql("select n from counter").await.unwrap();
                seen = if reads_again { fresh } else { seen };
            }
            200
        });
        Case::new(COUNTER, "select n = 2 from counter", system).clients(2)
    };
    let outcome = retrying(false).assert(Undecided);
    assert_one_round(&outcome, "returning n", "\"the rule\" is false so far");
    assert!(outcome.seconds < 30, "{outcome:#?}");
    retrying(true).assert(Holds);
}

#[test]
fn a_loop_is_broken_only_by_a_limit_on_its_calls() {
    let relay = |invariant: String| {
        let system = System::default().poller("worker", async |process: Process| {
            if process.sql("select id from job where state = 'new'").await.is_some() {
                process.call("/events").await;
            }
        });
        Case::new(JOB, &invariant, system).workers(2)
    };
    for bound in ["<= 10", "= 1", "= 0"] {
        let outcome = relay(format!("select count(*) {bound} from interleave.calls")).assert(Broken);
        assert_one_round(&outcome, "/events", "the rule");
    }
    // A worker that gives up later may still make these true.
    for invariant in [
        "select count(*) = 1 from interleave.calls where path = '/gave-up'",
        "select count(*) <= 3 or count(*) filter (where path = '/gave-up') = 1 from interleave.calls",
        "select state = 'done' from job",
        "select count(*) <= 10 or (select state = 'dead' from job) from interleave.calls",
    ] {
        assert_one_round(&relay(invariant.into()).assert(Undecided), "/events", "is false so far");
    }
    assert_one_round(&relay("select 1".into()).assert(Undecided), "/events", "did not end");
}

#[test]
fn a_retry_is_broken_by_the_first_call_that_it_repeats() {
    let retrying = |invariant: &str| {
        let system = System::default().route("/", async |process: Process| {
            let seen = process.sql("select n from counter").await.unwrap();
            process.call("/charge").await;
            while process.sql(&format!("{ADD} where n = {seen} returning n")).await.is_none() {
                process.sleep(100).await;
                process.call("/charge").await;
            }
            200
        });
        Case::new(COUNTER, invariant, system).clients(2)
    };
    retrying("select count(*) <= 2 from interleave.calls").assert(Broken);
    retrying("select n = 2 from counter").assert(Undecided);
}
