//! Tests that outages last through retries, and that late work gets the grace period.

use std::cell::Cell;
use std::time::Duration;

use sql_check::Verdict::{Broken, Holds};
use tokio::time::Instant;

use super::Case;
use super::systems::JOB;
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

const POLL: &str = "select id from job where state = 'new'";
const MARK: &str = "update job set state = 'done'";
const CALLED: &str = "select count(distinct path) = 1 from interleave.calls";

/// An outbox relay that marks its row as sent after at most `tries` attempts, even if all failed.
fn relay_with_tries(tries: u32) -> Case {
    let system = System::default().poller("worker", async move |process: Process| {
        if process.sql(POLL).await.is_none() {
            return;
        }
        for _ in 0..tries {
            if process.call("/events").await {
                break;
            }
            process.sleep(1_000).await;
        }
        process.sql(MARK).await;
    });
    Case::new(JOB, CALLED, system).workers(1).fault("outage")
}

/// A relay that goes on polling after a failure, but sends nothing for this long.
fn relay_with_breaker(seconds: u64) -> Case {
    let system = System::default().command("worker", async move |process: Process| {
        let closes_at = Cell::new(Instant::now());
        let round = async |process: Process| {
            if process.sql(POLL).await.is_some() && Instant::now() >= closes_at.get() {
                if process.call("/events").await {
                    _ = process.sql(MARK).await
                } else {
                    closes_at.set(Instant::now() + Duration::from_secs(seconds))
                }
            }
        };
        process.every(50, round).await;
    });
    Case::new(JOB, CALLED, system).workers(1).fault("outage")
}

#[test]
fn an_outage_outlasts_a_few_tries_and_the_minute_is_paid_once() {
    for tries in [1, 3, 15] {
        let outcome = relay_with_tries(tries).assert(Broken);
        assert_eq!(outcome.waited_ms, Some(60_000));
        assert!((60..120).contains(&outcome.seconds), "{outcome:#?}");
    }
}

#[test]
fn endless_retries_hold_and_the_verdict_names_the_outage_that_was_tried() {
    let outcome = relay_with_tries(u32::MAX).assert(Holds);
    assert!(outcome.caveats[0].contains("20 s"), "{outcome:#?}");
}

#[test]
fn a_short_breaker_is_learned_and_a_long_one_is_undecided() {
    let outcome = relay_with_breaker(3).assert(Holds);
    let [pause, timers] = outcome.caveats.as_slice() else { panic!("{outcome:#?}") };
    assert!(pause.starts_with("After a fault, new work waited"), "{pause}");
    assert!(timers.starts_with("No timer changed the result"), "{timers}");
    assert!(matches!(relay_with_breaker(30).undecided(), Reason::RepairedLate { .. }));
}

#[test]
fn settle_ms_replaces_the_minute() {
    assert_eq!(relay_with_breaker(30).key("settle_ms = 500").assert(Broken).waited_ms, Some(500));
    assert!(matches!(
        relay_with_breaker(90).key("settle_ms = 99000").undecided(),
        Reason::RepairedLate { .. }
    ));
}

#[test]
fn a_service_that_fails_fast_for_a_while_is_not_broken() {
    let failing_for = |seconds: u64| {
        let closes_at = std::rc::Rc::new(Cell::new(None));
        let system = System::default().route("/", async move |process: Process| {
            // Only retries check the breaker, so its state cannot leak from one run into the next.
            let is_first = process.sql(&format!("{MARK} where state = 'new' returning id")).await.is_some();
            if !is_first && closes_at.get() > Some(Instant::now()) {
                return 503;
            }
            closes_at.set(Some(Instant::now() + Duration::from_secs(seconds)));
            if process.call("/events").await { 201 } else { 503 }
        });
        Case::new(JOB, CALLED, system).clients(1).fault("outage")
    };
    failing_for(2).assert(Holds);
    assert!(matches!(failing_for(30).undecided(), Reason::RecoversSlowly { .. }));
    failing_for(3_600).assert(Broken);
}

#[test]
fn a_lost_update_gets_no_grace_period() {
    let system = System::default().route("/", async |process: Process| {
        let credits = process.sql("select credits from job").await.unwrap() + 1;
        process.sql(&format!("update job set credits = {credits}, owner = {}", process.id())).await;
        200
    });
    let outcome = Case::new(JOB, "select credits = 2 from job", system).clients(2).assert(Broken);
    assert!(outcome.waited_ms.is_none() && outcome.seconds < 10, "{outcome:#?}");
}

#[test]
fn the_timer_of_an_earlier_run_is_no_step_of_a_later_one() {
    for (seed, milliseconds) in (0..6).flat_map(|seed| [20, 35, 50, 80].map(|delay| (seed, delay))) {
        let system = System::default().route("/", async move |process: Process| {
            process.sql(MARK).await;
            process.later(milliseconds, async |process| _ = process.call("/events").await);
            202
        });
        let is_called_once = "select count(*) = 1 from interleave.calls";
        Case::new(JOB, is_called_once, system).clients(1).under_load(seed).assert(Holds);
    }
}
