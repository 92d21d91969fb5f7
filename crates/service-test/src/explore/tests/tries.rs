//! Tests pollers that count their tries in memory.

use std::cell::Cell;
use std::rc::Rc;

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::JOB;
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

const WAITING: &str = "select id from job where state = 'new'";
pub(super) const OPEN: &str = "update job set state = 'open'";
pub(super) const PAY: &str = "update job set credits = 1";
pub(super) const IS_DONE: &str = "select state = 'done' from job";

/// A count of tries in a worker's memory.
#[derive(Clone)]
struct Tries {
    made: Rc<Cell<u32>>,
    limit: u32,
}

impl Tries {
    fn up_to(limit: u32) -> Self {
        Self { made: Rc::default(), limit }
    }

    /// Finishes the job if it is ready, or gives it up at the last try.
    async fn finish(&self, process: &Process, is_ready: bool) {
        self.made.set(self.made.get() + 1);
        if is_ready || self.made.get() >= self.limit {
            self.made.set(0);
            process
                .sql(&format!("update job set state = '{}'", if is_ready { "done" } else { "dead" }))
                .await;
        }
    }
}

/// A system whose request sends these statements.
pub(super) fn requesting(statements: &'static [&'static str]) -> System {
    System::default().route("/", async move |process: Process| {
        for statement in statements {
            process.sql(statement).await;
        }
        200
    })
}

/// A worker finds its job with `poll`, and then reads whether it is paid.
fn reading_on(request: &'static [&'static str], poll: &'static str, limit: u32, invariant: &str) -> Case {
    let tries = Tries::up_to(limit);
    let system = requesting(request).poller("worker", async move |process: Process| {
        if process.sql(poll).await.is_some() {
            let is_paid = process.sql("select credits from job").await == Some(1);
            tries.finish(&process, is_paid).await;
        }
    });
    Case::new(JOB, invariant, system).clients(1).workers(1)
}

#[test]
fn a_poller_that_counts_its_tries_in_memory_can_give_up() {
    let counting =
        |limit| reading_on(&[OPEN, PAY], "select id from job where state = 'open'", limit, IS_DONE);
    counting(10).assert(Broken);
    let outcome = counting(u32::MAX).assert(Holds);
    assert!(outcome.caveats.concat().contains("payer changed nothing in"), "{outcome:#?}");
}

#[test]
fn a_poller_that_counts_in_memory_with_the_setups_row_is_not_idle() {
    reading_on(&[PAY], WAITING, 25, IS_DONE).assert(Broken);
    let outcome = reading_on(&[PAY], WAITING, u32::MAX, IS_DONE).assert(Holds);
    assert!(outcome.caveats.concat().contains("counted as idle"), "{outcome:#?}");
}

#[test]
fn a_poller_can_give_up_after_the_others_have_finished() {
    let is_kept = "select state = 'open' from job";
    let counting = |limit| reading_on(&[OPEN], "select id from job where state = 'open'", limit, is_kept);
    counting(5).assert(Broken);
    counting(u32::MAX).assert(Holds);
}

/// A worker's poll returns 0 for a job that is unpaid, 1 for one that is paid, and 2 for one that it ignores.
fn polling_only(request: &'static [&'static str], poll: &'static str, limit: u32) -> Case {
    let tries = Tries::up_to(limit);
    let system = requesting(request).poller("worker", async move |process: Process| {
        if let Some(paid @ 0..=1) = process.sql(poll).await {
            tries.finish(&process, paid == 1).await;
        }
    });
    Case::new(JOB, IS_DONE, system).clients(1).workers(1)
}

const OPEN_JOBS: &str = "select credits from job where state = 'open'";

#[test]
fn a_poller_that_sends_only_its_poll_can_give_up() {
    polling_only(&[OPEN, PAY], OPEN_JOBS, 2).assert(Broken);
    polling_only(&[OPEN, PAY], OPEN_JOBS, 10).assert(Broken);
    let outcome = polling_only(&[OPEN, PAY], OPEN_JOBS, u32::MAX).assert(Holds);
    assert!(outcome.caveats.concat().contains("payer changed nothing in"), "{outcome:#?}");
}

#[test]
fn a_row_that_a_poller_ignores_does_not_hide_one_that_it_counts() {
    let request = &["update job set state = 'open', credits = 2", "update job set credits = 0", PAY];
    polling_only(request, OPEN_JOBS, 10).assert(Broken);
    polling_only(request, OPEN_JOBS, u32::MAX).assert(Holds);
}

#[test]
fn a_poller_that_sends_only_its_poll_for_the_setups_row_is_not_idle() {
    let unfiltered = "select iif(state = 'new', credits, 2), id from job";
    let by_key = "select credits from job where id = 1 and state = 'new'";
    let aggregate = "select coalesce(max(credits), 2), count(*) from job where state = 'new'";
    let only_zero = "select coalesce(max(credits), 2) from job where state = 'new'";
    for poll in ["select credits from job where state = 'new'", unfiltered, by_key, aggregate, only_zero] {
        polling_only(&[PAY], poll, 25).assert(Broken);
        polling_only(&[PAY], poll, u32::MAX).assert(Holds);
    }
}

/// A request opens a job and pays it at once, under a lease of `seconds`. A worker waits for the lease.
fn waiting_for_a_lease(seconds: u32, limit: u32) -> Case {
    let system = System::default().route("/", async move |process: Process| {
        process.sql("update job set state = 'open' where state = 'new'").await;
        process.sql("update job set owner = 1").await;
        200
    });
    let tries = Tries::up_to(limit);
    let system = system.poller("worker", async move |process: Process| {
        let claim = format!("update job set due = now() + {seconds} where due < now() returning id");
        if process.sql("select id from job where state = 'open' and owner = 1").await.is_some() {
            let has_lease = process.sql(&claim).await.is_some();
            tries.finish(&process, has_lease).await;
        }
    });
    Case::new(JOB, IS_DONE, system).clients(1).workers(1).fault("crash").key("preemptions = 0")
}

#[test]
fn a_poller_can_give_up_while_it_waits_for_the_lease_of_a_crashed_one() {
    waiting_for_a_lease(30, 5).assert(Broken);
    waiting_for_a_lease(30, u32::MAX).assert(Holds);
}

#[test]
fn a_lease_that_ends_about_when_the_tries_do_is_named() {
    let reason = waiting_for_a_lease(1, 25).undecided();
    assert!(matches!(reason, Reason::TriesOrTime { .. }), "{reason:?}");
}

#[test]
fn a_poller_that_drops_its_job_in_silence_does_not_hold() {
    let system = requesting(&[OPEN, PAY]).command("worker", async |process: Process| {
        let made = Cell::new(0);
        let round = async |process: Process| match process.sql(OPEN_JOBS).await {
            Some(0) => made.set(made.get() + 1),
            Some(_) if made.get() < 10 => _ = process.sql("update job set state = 'done'").await,
            Some(_) => {}
            None => {}
        };
        process.every(50, round).await;
    });
    let reason = Case::new(JOB, IS_DONE, system).clients(1).workers(1).undecided();
    assert!(matches!(reason, Reason::BrokenByRepeats { .. }), "{reason:?}");
}

#[test]
fn a_poller_that_exits_when_it_gives_up_is_broken() {
    let system = requesting(&[OPEN, PAY]).command("worker", async |process: Process| {
        let made = Cell::new(0);
        let round = async |process: Process| match process.sql(OPEN_JOBS).await {
            Some(0) if made.replace(made.get() + 1) == 10 => process.exit(),
            Some(1) => {
                made.set(0);
                process.sql("update job set state = 'done'").await;
            }
            _ => {}
        };
        process.every(50, round).await;
    });
    Case::new(JOB, IS_DONE, system).clients(1).workers(1).assert(Broken);
}
