//! Tests simulated time: job delays, business deadlines and `horizon_seconds`.

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{COUNTER, JOB, add, backoff, finish, undo_window};
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

const DAY: u64 = 24 * 60 * 60;

#[test]
fn a_retry_within_the_horizon_is_made() {
    for seconds in [30, 300, 4 * 60 * 60] {
        backoff(seconds, false).assert(Broken);
        backoff(seconds, true).assert(Holds);
    }
}

#[test]
fn a_retry_beyond_the_horizon_is_named_until_the_horizon_reaches_it() {
    assert!(matches!(backoff(DAY, true).undecided(), Reason::WorkBeyondHorizon { .. }));
    backoff(DAY, true).key("horizon_seconds = 100000").assert(Holds);
    backoff(7 * DAY, false).key("horizon_seconds = 1000000").assert(Broken);
}

#[test]
fn a_poll_that_waits_for_an_age_gets_its_work() {
    undo_window(30, true).assert(Holds);
    undo_window(3_600, false).assert(Broken);
}

#[test]
fn a_process_that_compares_times_itself_gets_its_work() {
    let system = System::default().route("/", async |process: Process| {
        process.sql("update job set state = 'posted', due = now()").await;
        202
    });
    let system = system.poller("worker", async |process: Process| {
        let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs().cast_signed();
        if process.sql("select due from job where state = 'posted'").await.is_some_and(|due| due < now - 600)
        {
            finish(&process, true).await;
        }
    });
    Case::new(JOB, "select credits = 1 from job", system).clients(1).workers(2).assert(Holds);
}

/// Two requests add to a counter and place an order, on which `sweep` acts after 15 minutes.
fn shop(invariant: &str, is_fixed: bool, sweep: &'static str) -> Case {
    let system = System::default().route("/", async move |process: Process| {
        add(&process, is_fixed).await;
        process.sql("update job set state = 'unpaid', due = now()").await;
        201
    });
    let system = system.poller("service", async move |process: Process| {
        if process.sql("select id from job where state = 'unpaid' and due < now() - 900").await.is_some() {
            process.sql(sweep).await;
        }
    });
    Case::new(&format!("{COUNTER}{JOB}"), invariant, system).clients(2).key("preemptions = 1")
}

#[test]
fn runs_are_judged_before_a_deadline_of_the_business() {
    let shop = |is_fixed| {
        shop(
            "select n = 2 and state = 'unpaid' from counter, job",
            is_fixed,
            "update job set state = 'cancelled'",
        )
    };
    assert!(shop(true).assert(Holds).notes.contains("after about 15 minutes"));
    shop(false).assert(Broken);
    shop(true).key("horizon_seconds = 1000").assert(Broken);
}

#[test]
fn later_work_does_not_hide_a_violation() {
    let invariant = "select n = 2 or not exists (select 1 from job where state = 'unpaid') from counter";
    shop(invariant, false, "delete from job").assert(Broken);
    let cancels = |is_fixed| shop(invariant, is_fixed, "update job set state = 'cancelled'");
    assert!(matches!(cancels(false).undecided(), Reason::WrongUntilDeadline { .. }));
    cancels(true).assert(Holds);
}

#[test]
fn deadlines_come_in_their_order() {
    let system = System::default().route("/", async |process: Process| {
        process.sql("insert or ignore into timer values (2, now() + 600), (1, now() + 300)").await;
        201
    });
    let system = system.poller("worker", async |process: Process| {
        if let Some(id) = process.sql("select id from timer where due <= now() order by id desc").await {
            process.sql(&format!("update counter set n = 10 * n + {id}")).await;
            process.sql(&format!("delete from timer where id = {id}")).await;
        }
    });
    let sql = format!("{COUNTER} create table timer (id bigint primary key, due bigint)");
    Case::new(&sql, "select n = 12 from counter", system)
        .clients(2)
        .workers(1)
        .key("preemptions = 0")
        .assert(Holds);
}

#[test]
fn a_job_that_reschedules_itself_ends_at_the_horizon_and_is_named() {
    let system = System::default().poller("worker", async |process: Process| {
        if process.sql("select id from job where due <= now()").await.is_some() {
            process.sql("update job set due = now() + 60, credits = credits + 1").await;
        }
    });
    let outcome =
        Case::new(JOB, "select credits > 0 from job", system).workers(1).fault("crash").assert(Holds);
    assert!(outcome.notes.contains("a job of the worker payer in the table job"), "{}", outcome.notes);
}

#[test]
fn cells_that_are_no_times_near_the_present_stay() {
    let system = System::default().poller("worker", async |process: Process| {
        if process.sql("select id from job where state = 'new' and due <= now()").await.is_some() {
            let odd = "owner = -now(), meta = '{\"at\": \"9999-12-31 23:59:59\", \"phone\": 4155550123}'";
            process
                .sql(&format!(
                    "update job set due = now() + 60, credits = credits + 1, {odd} where credits = 0"
                ))
                .await;
            process.sql("update job set state = 'done' where due <= now()").await;
        }
    });
    let invariant =
        "select state = 'done' and owner < -now() + 30 and meta like '%23:59:59%4155550123}' from job";
    Case::new(JOB, invariant, system).workers(1).fault("crash").assert(Holds);
}

#[test]
fn a_time_that_is_used_as_a_value_does_not_get_older() {
    let keyed_by = |column: &'static str| {
        let system = System::default().route("/", async |process: Process| {
            process
                .sql(
                    "update job set state = 'posted', owner = now() - 1, due = now() - 1 where state = 'new'",
                )
                .await;
            202
        });
        let system = system.poller("worker", async move |process: Process| {
            let take =
                format!("select {column} from job where state = 'posted' and due < now() - 300 * credits");
            let Some(key) = process.sql(&take).await else { return };
            let is_answered = process.call(&format!("/charges/{key}")).await;
            process
                .sql(if is_answered { "update job set state = 'done'" } else { "update job set credits = 1" })
                .await;
        });
        let invariant = "select count(distinct path) = 1 from interleave.calls";
        Case::new(JOB, invariant, system).clients(1).workers(1).fault("lost-call")
    };
    keyed_by("owner").assert(Holds);
    assert_eq!(keyed_by("due").undecided(), Reason::OlderTimeUsed { column: "job.due".into() });
}

#[test]
fn a_job_of_the_setup_comes_due() {
    let system = System::default().poller("worker", async |process: Process| {
        if process.sql("select id from job where state = 'new' and due < now()").await.is_some() {
            finish(&process, true).await;
        }
    });
    let sql = format!("{JOB} update job set due = now() + 600");
    Case::new(&sql, "select credits = 1 from job", system).workers(2).assert(Holds);
}

#[test]
fn a_job_with_a_short_delay_races_with_later_requests() {
    let system = System::default().route("/", async |process: Process| {
        process.sql("update counter set n = n + 1").await;
        process.sql("update job set state = 'queued', due = now() + 4 where state <> 'queued'").await;
        200
    });
    let system = system.poller("worker", async |process: Process| {
        if process.sql("select id from job where state = 'queued' and due <= now()").await.is_some() {
            let count = process.sql("select n from counter").await.unwrap();
            process.sql(&format!("update job set state = 'done', credits = {count}")).await;
        }
    });
    Case::new(&format!("{COUNTER}{JOB}"), "select credits = 2 from job", system)
        .clients(2)
        .workers(1)
        .assert(Broken);
}
