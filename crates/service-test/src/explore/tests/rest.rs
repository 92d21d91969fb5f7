//! Tests that `broken` waits for background work, and that `holds` requires runs that did real work.

use std::cell::Cell;

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{ADD, COUNTER, CREDITED_ONCE, JOB, counter, finish};
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

#[test]
fn a_lost_update_is_found_and_its_fix_holds() {
    counter(None, false).assert(Broken);
    counter(None, true).assert(Holds);
}

#[test]
fn work_after_the_response_is_awaited_and_interleaved() {
    for delay in [0, 250, 2_000] {
        counter(Some(delay), true).assert(Holds);
        counter(Some(delay), false).assert(Broken);
    }
}

#[test]
fn a_few_equal_reads_are_no_poller() {
    let system = System::default().route("/", async |process: Process| {
        process.sql(ADD).await;
        process.later(1_000, async |process| {
            for _ in 0..3 {
                process.sql("select n from counter where n > 0").await;
            }
        });
        if process.sql("select n from counter where n > 0").await.is_some() { 201 } else { 500 }
    });
    Case::new(COUNTER, "select n = 2 from counter", system).clients(2).assert(Holds);
}

#[test]
fn a_request_that_gets_a_polls_idle_reply_is_not_broken() {
    const READ: &str = "select n from counter where n > 0";
    let system = System::default().poller("service", async |process: Process| _ = process.sql(READ).await);
    let system = system.route("/", async |process: Process| {
        process.sql(ADD).await;
        if process.sql(READ).await.is_some() { 201 } else { 500 }
    });
    assert_eq!(
        Case::new(COUNTER, "select n = 2 from counter", system).clients(2).undecided(),
        Reason::MadeUpReply
    );
}

#[test]
fn a_poller_that_acts_only_every_few_rounds_is_not_broken() {
    let system = System::default().route("/", async |process: Process| {
        process.sql("update job set state = 'posted'").await;
        202
    });
    let system = system.command("service", async |process: Process| {
        let seen = Cell::new(0);
        let round = async |process: Process| {
            let has_work = process.sql("select id from job where state = 'posted'").await.is_some();
            seen.update(|count| if has_work { count + 1 } else { 0 });
            if seen.get() == 25 {
                finish(&process, true).await;
            }
        };
        process.every(50, round).await;
    });
    let outcome = Case::new(JOB, CREDITED_ONCE, system).clients(1).fault("lost-response").run();
    assert_ne!(outcome.verdict, Broken, "{outcome:#?}");
}

#[test]
fn requests_that_all_fail_test_nothing_even_if_they_write() {
    let answering = |status: u16| {
        let system = System::default().route("/", async move |process: Process| {
            process.sql(ADD).await;
            status
        });
        Case::new(COUNTER, "select n >= 0 from counter", system).clients(2)
    };
    assert_eq!(answering(303).undecided(), Reason::SentToLogin { address: "/accounts/login/".into() });
    assert!(matches!(answering(429).undecided(), Reason::AlwaysRefused { .. }));
    answering(200).assert(Holds);
}
