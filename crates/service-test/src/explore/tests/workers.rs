//! Tests workers that use leases, job takeover, heartbeats and leader election.

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{CLAIM, CREDITED_ONCE, JOB, heartbeats, leader, leased, queue};
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

#[test]
fn a_lease_ends_by_expire_and_after_a_crash() {
    leased(30, false).assert(Holds);
    leased(30, false).fault("crash").assert(Holds);
    leased(30, false).fault("expire").assert(Broken);
    leased(3_600, true).fault("expire").assert(Holds);
}

#[test]
fn a_lease_beyond_the_horizon_is_a_doubt() {
    assert!(matches!(leased(86_400, false).fault("expire").undecided(), Reason::LeaseBeyondHorizon { .. }));
}

#[test]
fn a_lease_may_be_inside_json() {
    let take = "update job set meta = json_object('until', now() + 30) where state = 'new' and meta ->> 'until' < now() returning id";
    queue(take.into(), false).fault("expire").assert(Broken);
    queue(take.into(), true).fault("expire").assert(Holds);
}

#[test]
fn a_claimed_job_must_be_taken_over() {
    let claimed = || queue(CLAIM.into(), false).fault("expire");
    assert!(matches!(claimed().undecided(), Reason::JobNotTakenOver { .. }));
    claimed().key("assume = ['no-redelivery']").assert(Holds);
    claimed()
        .reaper("update job set state = 'new' where state = 'running' and due < now() - 3600")
        .assert(Broken);
}

#[test]
fn a_claim_counts_also_if_a_timer_ends_the_job() {
    let system = System::default().poller("worker", async |process: Process| {
        if process.sql(CLAIM).await.is_some() {
            process.sql("update wallet set credits = credits + 1").await;
            process.later(250, async |process| _ = process.sql("update job set state = 'done'").await);
        }
    });
    let sql = format!(
        "{JOB} create table wallet (id bigint primary key, credits bigint); insert into wallet values (1, 0)"
    );
    Case::new(&sql, "select credits = 1 from wallet", system).workers(2).fault("expire").undecided();
}

#[test]
fn a_crash_that_leaves_a_claimed_job_is_undecided_whichever_way_the_invariant_goes() {
    let at_most_once = Case {
        tables: queue(CLAIM.into(), false).tables.replace("credits = 1", "credits <= 1"),
        ..queue(CLAIM.into(), false)
    };
    assert!(matches!(at_most_once.fault("crash").undecided(), Reason::JobNotTakenOver { .. }));
    assert!(matches!(
        queue(CLAIM.into(), false).fault("crash").undecided(),
        Reason::WorkLeftUnfinished { .. }
    ));
}

#[test]
fn a_heartbeat_is_a_lease() {
    heartbeats(false).assert(Holds);
    heartbeats(false).fault("crash").assert(Holds);
    heartbeats(false).fault("expire").assert(Broken);
    heartbeats(true).fault("expire").assert(Holds);
}

#[test]
fn a_standby_takes_over_from_its_leader() {
    leader(true).assert(Holds);
    leader(false).assert(Broken);
}

#[test]
fn more_copies_find_what_one_copy_does() {
    // The threads of one process share a variable.
    let threaded = |copies| {
        let system = System::default().command("worker", async |process: Process| {
            let current = std::rc::Rc::new(std::cell::Cell::new(0));
            let round = async |process: Process| {
                let take = "update job set state = 'running' where id = (select min(id) from job where state = 'new') returning id";
                let Some(id) = process.sql(take).await else { return };
                current.set(id);
                let current = current.clone();
                process.later(0, async move |process| {
                    process.call("/rates").await;
                    process.sql(&format!("update job set credits = credits + 1 where id = {}", current.get())).await;
                });
            };
            process.every(50, round).await;
        });
        let sql = format!("{JOB} insert into job select 2, state, owner, due, meta, credits from job");
        Case::new(&sql, "select min(credits) = 1 from job", system).workers(copies)
    };
    threaded(1).assert(Broken);
    threaded(2).assert(Broken);
}

#[test]
fn an_error_in_the_users_sql_comes_first() {
    let failing = |poll: &'static str, work: &'static str| {
        let system = System::default().poller("worker", async move |process: Process| {
            if process.sql(poll).await.is_some() {
                process.sql(work).await;
            }
        });
        Case::new(JOB, CREDITED_ONCE, system).workers(2)
    };
    for case in [
        failing("select id from jobz", ""),
        failing("select id from job where state = 'new'", "delete from jobz"),
    ] {
        let reason = case.undecided();
        assert!(matches!(&reason, Reason::SqlError(error) if error.message.contains("jobz")), "{reason:?}");
    }
}

#[test]
fn a_slow_build_is_no_reason_to_give_the_search_up() {
    let case = leased(30, false).key("build = 'build'");
    let system = case.system.command("build", async |process: Process| {
        process.sleep(300_000).await;
        process.exit();
    });
    Case { system, may_sample: true, ..case }.assert(Holds);
}
