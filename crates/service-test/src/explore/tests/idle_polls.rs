//! Tests pollers that do something else after several polls have found no work.

use std::cell::Cell;

use serde_json::json;
use sql_check::Verdict::{Broken, Holds, Undecided};

use super::Case;
use super::systems::JOB;
use super::tries::{IS_DONE, OPEN, PAY, requesting};
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

const PAID: &str = "select id from job where state in ('new', 'open') and credits = 1";
const FINISH: &str = "update job set state = 'done' where state in ('new', 'open')";
const DROP_OPEN: &str = "update job set state = 'dead' where state = 'open'";
const DROP_NEW: &str = "update job set state = 'dead' where state = 'new'";
const CLEAN_UP: &str = "update job set owner = 7 where state = 'done' and owner is not 7";

/// A worker finishes paid jobs. After each poll that finds none, it calls `when_empty` with the number of such
/// polls in a row.
fn polling(
    system: System,
    milliseconds: u64,
    when_empty: impl AsyncFn(&Process, u32) + Clone + 'static,
) -> System {
    system.command("worker", async move |process: Process| {
        let empty = Cell::new(0);
        let round = async |process: Process| {
            if process.sql(PAID).await.is_some() {
                empty.set(0);
                process.sql(FINISH).await;
            } else {
                empty.set(empty.get() + 1);
                when_empty(&process, empty.get()).await;
            }
        };
        process.every(milliseconds, round).await;
    })
}

/// The worker sends `task` after every `limit` empty polls.
fn with_task(system: System, milliseconds: u64, limit: u32, task: &'static str) -> System {
    polling(system, milliseconds, async move |process: &Process, empty: u32| {
        if empty.is_multiple_of(limit) {
            process.sql(task).await;
        }
    })
}

fn case(system: System) -> Case {
    Case::new(JOB, IS_DONE, system).clients(1).workers(1)
}

#[test]
#[ignore = "slow: ./dev test full rust"]
fn a_poller_that_counts_empty_polls_can_give_up() {
    for (milliseconds, limit) in [(50, 2), (50, 5), (50, 10), (50, 25), (50, 40), (150, 32), (1_000, 5)] {
        case(with_task(requesting(&[OPEN, PAY]), milliseconds, limit, DROP_OPEN)).assert(Broken);
        case(with_task(requesting(&[PAY]), milliseconds, limit, DROP_NEW)).assert(Broken);
    }
}

#[test]
fn a_harmless_task_after_empty_polls_holds() {
    for limit in [2, 5, 20] {
        case(with_task(requesting(&[OPEN, PAY]), 50, limit, CLEAN_UP)).assert(Holds);
    }
}

#[test]
fn a_slow_poller_that_gives_up_does_not_hold() {
    for (milliseconds, limit) in [(200, 32), (500, 20), (1_000, 10), (1_000, 32), (2_000, 5), (5_000, 32)] {
        for settle in ["", "settle_ms = 100"] {
            let system = with_task(requesting(&[OPEN, PAY]), milliseconds, limit, DROP_OPEN);
            let outcome = case(system).key(settle).run();
            assert_eq!(outcome.verdict, Undecided, "{milliseconds} ms, {limit} polls: {outcome:#?}");
        }
    }
    case(with_task(requesting(&[OPEN, PAY]), 1_000, 10, DROP_OPEN)).key("settle_ms = 11000").assert(Broken);
}

#[test]
fn a_slow_poller_that_reads_before_it_gives_up_does_not_hold() {
    for read in ["select id from job where state = 'open'", "select count(*) from job where state = 'open'"] {
        for settle in ["", "settle_ms = 100"] {
            let system =
                polling(requesting(&[OPEN, PAY]), 1_000, async move |process: &Process, empty: u32| {
                    if empty.is_multiple_of(20) && process.sql(read).await == Some(1) {
                        process.sql(DROP_OPEN).await;
                    }
                });
            let outcome = case(system).key(settle).run();
            assert_eq!(outcome.verdict, Undecided, "{read}: {outcome:#?}");
        }
    }
}

#[test]
fn a_slow_poller_holds_after_32_empty_polls() {
    for milliseconds in [200, 1_000, 5_000] {
        let system = polling(requesting(&[OPEN, PAY]), milliseconds, async |_: &Process, _: u32| {});
        let outcome = case(system).assert(Holds);
        assert!(outcome.notes.contains("payer for 32 empty polls in a row"), "{outcome:#?}");
    }
}

#[test]
fn a_poller_that_is_too_slow_to_watch_is_undecided_without_settle_ms() {
    let slow = || {
        case(polling(requesting(&[OPEN, PAY]), 50, async |process: &Process, empty: u32| {
            process.sleep(10 << empty.saturating_sub(10).min(10)).await;
        }))
    };
    assert!(matches!(slow().undecided(), Reason::PollsStopped { waited: Some(_), .. }));
    slow().key("settle_ms = 11000").assert(Holds);
}

#[test]
fn a_metric_on_a_timer_of_its_own_beside_a_slow_poller_holds() {
    let system = requesting(&[OPEN, PAY]).command("worker", async |process: Process| {
        let gauge = async |process: Process| _ = process.sql("select count(*) from job").await;
        process.later(15_000, async move |process: Process| process.every(15_000, gauge).await);
        let round = async |process: Process| {
            if process.sql(PAID).await.is_some() {
                process.sql(FINISH).await;
            }
        };
        process.every(1_000, round).await;
    });
    case(system).assert(Holds);
}

#[test]
fn a_poller_that_gives_up_only_once_does_not_hold() {
    for limit in [5, 25] {
        let system = polling(requesting(&[OPEN, PAY]), 50, async move |process: &Process, empty: u32| {
            if empty == limit {
                process.sql(DROP_OPEN).await;
            }
        });
        let outcome = case(system).run();
        assert_eq!(outcome.verdict, Undecided, "{outcome:#?}");
    }
}

#[test]
fn a_count_that_only_a_restart_resets_does_not_hold() {
    let system = requesting(&[OPEN, PAY]).command("worker", async |process: Process| {
        let empty = Cell::new(0);
        let round = async |process: Process| match process.sql(PAID).await {
            Some(_) => _ = process.sql(FINISH).await,
            None if empty.replace(empty.get() + 1) == 30 => _ = process.sql(DROP_OPEN).await,
            None => {}
        };
        process.every(50, round).await;
    });
    case(system).assert(Undecided);
}

#[test]
fn a_slow_poll_that_returns_a_count_does_not_hide_the_task_after_it() {
    let system = requesting(&[OPEN, PAY]).command("worker", async |process: Process| {
        let ticks = Cell::new(0_u32);
        let round = async |process: Process| {
            ticks.set(ticks.get() + 1);
            if process.sql("select count(*) from job where state = 'open' and credits = 1").await == Some(1) {
                process.sql(FINISH).await;
            } else if ticks.get().is_multiple_of(10) {
                process.sql(DROP_OPEN).await;
            }
        };
        process.every(1_000, round).await;
    });
    case(system).assert(Broken);
}

#[test]
fn a_task_with_a_timer_of_its_own_is_blamed_while_there_is_work() {
    let sql = format!("{JOB}; update job set credits = 1");
    let system = requesting(&["select 1 from job"]).command("worker", async |process: Process| {
        process.later(500, async |process: Process| {
            process.every(1_000, async |process: Process| _ = process.sql(DROP_NEW).await).await
        });
        let round = async |process: Process| {
            if process.sql(PAID).await.is_some() {
                process.sql(FINISH).await;
            }
        };
        process.every(50, round).await;
    });
    Case::new(&sql, IS_DONE, system).clients(1).workers(1).assert(Broken);
}

#[test]
fn a_poller_that_stops_or_exits_after_empty_polls_does_not_hold() {
    for exits in [false, true] {
        let system =
            polling(requesting(&[OPEN, PAY]), 50, async move |process: &Process, empty: u32| match empty {
                25 if exits => process.exit(),
                25 => process.sleep(3_600_000).await,
                _ => {}
            });
        let reason = case(system).undecided();
        assert!(
            matches!(reason, Reason::PollsStopped { waited, .. } if waited.is_none() == exits),
            "{reason:?}"
        );
    }
}

#[test]
fn a_poller_that_backs_off_holds_unless_it_gives_up() {
    let backing_off = |limit: u32| {
        case(polling(requesting(&[OPEN, PAY]), 50, async move |process: &Process, empty: u32| {
            if empty.is_multiple_of(limit) {
                process.sql(DROP_OPEN).await;
            }
            process.sleep(10 << empty.saturating_sub(10).min(8)).await;
        }))
    };
    backing_off(u32::MAX).assert(Holds);
    backing_off(30).assert(Undecided);
}

#[test]
fn a_task_that_needs_empty_polls_is_not_blamed_while_there_is_work() {
    let sql = format!("{JOB}; update job set credits = 1");
    let system = with_task(requesting(&["select 1 from job"]), 50, 20, DROP_NEW);
    let outcome = Case::new(&sql, IS_DONE, system).clients(1).workers(1).assert(Undecided);
    assert!(matches!(outcome.reasons[0], Reason::PollsSkipped { .. }), "{outcome:#?}");
}

#[test]
fn a_consumer_that_counts_empty_receives_does_not_hold() {
    let consuming = |limit: u32| {
        let system = System::default().route("/", async |process: Process| {
            process.sql(OPEN).await;
            process.sqs("SendMessage", json!({ "QueueUrl": "orders", "MessageBody": "paid" })).await;
            202
        });
        case(system.command("worker", async move |process: Process| {
            let mut empty = 0;
            loop {
                let response = process.sqs("ReceiveMessage", json!({ "QueueUrl": "orders" })).await;
                if let Some(receipt) = response["Messages"][0].get("ReceiptHandle") {
                    empty = 0;
                    process.sql(FINISH).await;
                    process
                        .sqs("DeleteMessage", json!({ "QueueUrl": "orders", "ReceiptHandle": receipt }))
                        .await;
                } else {
                    empty += 1;
                    if empty % limit == 0 {
                        process.sql(DROP_OPEN).await;
                    }
                    process.sleep(50).await;
                }
            }
        }))
    };
    for limit in [1, 25] {
        let reason = consuming(limit).undecided();
        assert!(matches!(reason, Reason::StepAfterEmptyPoll { .. }), "{reason:?}");
    }
    assert!(consuming(u32::MAX).assert(Holds).notes.contains("empty polls in a row"));
}
