//! Tests pollers that see the same row until another actor changes it.

use serde_json::json;
use sql_check::Verdict::{Broken, Holds, Undecided};

use super::Case;
use super::systems::{CREDITED_ONCE, JOB, finish};
use crate::report::doubt::{Reason, Stall};
use crate::world::driver::scripted::{Process, System};

const QUEUE: &str = "jobs";
const WAITING: &str = "select id from job where state = 'new'";

/// Adds the command `consumer`, which handles each message and then deletes it.
fn with_consumer(system: System, handle: impl AsyncFn(&Process) + Clone + 'static) -> System {
    system.command("consumer", async move |process: Process| {
        loop {
            let response = process.sqs("ReceiveMessage", json!({ "QueueUrl": QUEUE })).await;
            for message in response["Messages"].as_array().into_iter().flatten() {
                handle(&process).await;
                let receipt = json!({ "QueueUrl": QUEUE, "ReceiptHandle": message["ReceiptHandle"] });
                process.sqs("DeleteMessage", receipt).await;
            }
        }
    })
}

impl Case {
    fn consumer(mut self) -> Self {
        self.tables += "[[worker]]\nname = 'consumer'\ncommand = 'consumer'\nenv = { SQS = '{{sqs_url}}' }\n";
        self
    }
}

async fn publish(process: &Process) {
    process.sqs("SendMessage", json!({ "QueueUrl": QUEUE, "MessageBody": "job" })).await;
}

/// A scheduler that queues the setup's job on each tick, until its consumer has done it.
fn scheduler(handle: impl AsyncFn(&Process) + Clone + 'static) -> Case {
    let system = System::default().poller("worker", async |process: Process| {
        if process.sql(WAITING).await.is_some() {
            publish(&process).await;
        }
    });
    Case::new(JOB, CREDITED_ONCE, with_consumer(system, handle)).key("faults = []")
}

#[test]
fn a_job_that_is_queued_on_each_tick_is_done_twice() {
    let crediting = |is_fixed| scheduler(async move |process| finish(process, is_fixed).await);
    crediting(false).workers(1).consumer().assert(Broken);
    crediting(false).consumer().workers(1).assert(Broken);
    let outcome = crediting(true).workers(1).consumer().assert(Holds);
    assert!(outcome.caveats.concat().contains("2 times in a row"), "{outcome:#?}");
}

#[test]
#[ignore = "slow: ./dev test full rust"]
fn a_consumer_that_only_reacts_to_a_scheduler_does_not_starve_the_others() {
    let case = scheduler(async |process| _ = process.sql("update job set owner = owner + 1").await);
    let system = case.system.command("finisher", async |process: Process| {
        let round = async |process: Process| {
            let finish =
                "update job set state = 'done', credits = 1 where state = 'new' and owner > 0 returning id";
            process.sql(finish).await;
        };
        process.every(50, round).await;
    });
    let mut case = Case { system, ..case }.key("preemptions = 0").consumer().workers(1);
    case.tables += "[[worker]]\nname = 'finisher'\ncommand = 'finisher'\n";
    case.assert(Holds);
}

/// A worker asks a provider about the setup's job until a request has finished it, or for `tries` times.
fn reminder(tries: u32, request: &'static str) -> Case {
    let system = System::default().route("/", async move |process: Process| {
        process.sql(request).await;
        200
    });
    let system = system.poller("worker", async move |process: Process| {
        if process.sql(WAITING).await.is_some() {
            process.call("/status").await;
            if tries > 0 {
                let count = "update job set owner = owner + 1";
                process
                    .sql(&format!(
                        "{count}, state = iif(owner + 1 < {tries}, state, 'dead') where state = 'new'"
                    ))
                    .await;
            }
        }
    });
    Case::new(JOB, CREDITED_ONCE, system).clients(1).workers(1)
}

const PAY: &str = "update job set state = 'done', credits = 1 where state = 'new'";

#[test]
fn a_poller_waits_for_a_request() {
    reminder(0, PAY).assert(Holds);
}

#[test]
fn a_poller_that_gives_up_is_not_bounded() {
    reminder(25, PAY).key("preemptions = 0").assert(Broken);
}

/// A request pays the setup's job. A worker runs `poll`, and counts in the job's row how often it was unpaid.
fn counting_in_the_row(poll: &'static str) -> Case {
    let system = System::default().route("/", async |process: Process| {
        process.sql("update job set credits = 1").await;
        200
    });
    let system = system.poller("worker", async move |process: Process| {
        if let Some(paid) = process.sql(poll).await {
            let change = if paid == 1 { "state = 'done'" } else { "owner = owner + 1" };
            process.sql(&format!("update job set {change}")).await;
        }
    });
    let case = Case::new(JOB, "select state = 'done' from job", system);
    case.clients(1).workers(1).key("preemptions = 1")
}

#[test]
fn a_poller_that_counts_its_tries_in_the_setups_row_is_not_idle() {
    counting_in_the_row("select credits from job where state = 'new' and owner < 20").assert(Broken);
}

#[test]
fn a_count_beyond_the_limit_on_jobs_matters_only_if_it_is_read() {
    let reason =
        counting_in_the_row("select credits from job where state = 'new' and owner < 50").undecided();
    assert!(matches!(&reason, Reason::TriesCounted { count, .. } if count == "job.owner"), "{reason:?}");
    counting_in_the_row("select credits from job where state = 'new'").assert(Holds);
}

#[test]
fn an_invariant_that_only_many_repeats_break_does_not_hold() {
    let mut case = counting_in_the_row("select credits from job where state = 'new'");
    case.tables += "[[invariant]]\nname = 'few tries'\nsql = 'select owner < 20 from job'\n";
    let reason = case.undecided();
    assert!(
        matches!(&reason, Reason::BrokenByRepeats { invariant, .. } if invariant == "few tries"),
        "{reason:?}"
    );
}

#[test]
fn a_race_that_leaves_a_poller_at_work_for_ever_is_shown() {
    let system = System::default().route("/", async |process: Process| {
        process.sql(PAY).await;
        200
    });
    let system = system.poller("worker", async |process: Process| {
        if process.sql(WAITING).await.is_some() {
            process.sql("update job set state = 'new', owner = owner + 1").await;
        }
    });
    let case = Case::new(JOB, "select state = 'done' from job", system);
    let outcome = case.clients(1).workers(1).key("preemptions = 1").assert(Undecided);
    assert!(
        outcome.reasons.iter().any(|reason| matches!(reason, Reason::JobNeverEnded { .. })),
        "{outcome:#?}"
    );
}

#[test]
fn a_poller_that_no_run_frees_is_named() {
    let freed_only_in_time = "update job set state = 'done', credits = 1 where owner = 0";
    let reason = reminder(1_000, freed_only_in_time).key("preemptions = 0").undecided();
    assert!(matches!(reason, Reason::Stall { stall: Stall::TooManyJobs, .. }), "{reason:?}");
}

#[test]
fn a_consumer_can_pause_until_a_sweeper_is_due() {
    let sweeping = |sweep: &'static str| {
        let system = System::default().poller("worker", async move |process: Process| {
            if process.sql(&format!("{WAITING} and due < now() - 900")).await.is_some() {
                process.call("/void").await;
                process.sql(sweep).await;
            }
        });
        let system = with_consumer(system, async |process| _ = process.sql(PAY).await);
        let mut case = Case::new(&format!("{JOB} update job set due = now()"), CREDITED_ONCE, system);
        case.tables += &format!("[[message]]\nqueue = '{QUEUE}'\njson = {{ paid = true }}\n");
        case.workers(1).consumer().key("horizon_seconds = 1800").fault("expire")
    };
    sweeping("update job set state = 'cancelled'").assert(Broken);
    sweeping("select id from job").assert(Holds);
}

/// A sweeper cancels one job at a time after 15 minutes. `ages` are those of further jobs, in seconds.
fn with_older_jobs(ages: &[i32], pay: &'static str) -> Case {
    let system = System::default().route("/", async move |process: Process| {
        if process.sql(&format!("{WAITING} and id = 1")).await.is_some() {
            process.sql(pay).await;
        }
        200
    });
    let system = system.poller("worker", async |process: Process| {
        let oldest = "select id from job where state = 'new' and due < now() - 900 order by due limit 1";
        let cancel = "update job set state = 'cancelled', owner = 1";
        process.sql(&format!("{cancel} where id in ({oldest}) returning id")).await;
    });
    let mut sql = format!("{JOB} update job set due = now();");
    for age in ages {
        sql += &format!("insert into job values ({age}, 'new', 0, now() - {age}, '', 0);");
    }
    let case = Case::new(&sql, "select owner + credits = 1 from job where id = 1", system);
    case.clients(1).workers(1).key("horizon_seconds = 1800").key("preemptions = 1").fault("expire")
}

#[test]
fn a_pause_can_last_until_each_deadline() {
    let careless = "update job set state = 'done', credits = 1 where id = 1";
    let careful = "update job set state = 'done', credits = 1 where id = 1 and state = 'new'";
    with_older_jobs(&[600], careless).assert(Broken);
    with_older_jobs(&[600], careful).assert(Holds);
}

#[test]
#[ignore = "slow: ./dev test full rust"]
fn too_many_deadlines_for_a_pause_are_named() {
    let careful = "update job set state = 'done', credits = 1 where id = 1 and state = 'new'";
    assert_eq!(
        with_older_jobs(&[-150, -300, -450, -600, -750], careful).undecided(),
        Reason::TooManyDeadlines
    );
}

#[test]
fn a_request_that_has_stored_a_time_can_pause_until_a_sweeper_is_due() {
    let paying = |pay: &'static str| {
        let mut case = with_older_jobs(&[], pay);
        case.system = case.system.route("/", async move |process: Process| {
            process.sql("insert into job values (2, 'received', 0, now(), '', 0)").await;
            if process.sql(&format!("{WAITING} and id = 1")).await.is_some() {
                process.sql(pay).await;
            }
            200
        });
        case
    };
    paying("update job set state = 'done', credits = 1 where id = 1").assert(Broken);
    paying("update job set state = 'done', credits = 1 where id = 1 and state = 'new'").assert(Holds);
}

#[test]
fn a_polled_job_can_pause_until_a_sweeper_is_due() {
    let paying = |pay: &'static str| {
        let system = System::default().poller("worker", async move |process: Process| {
            if process.sql("select id from inbox").await.is_some() {
                if process.sql(&format!("{WAITING} and id = 1")).await.is_some() {
                    process.sql(pay).await;
                }
                process.sql("delete from inbox").await;
            }
        });
        let system = system.poller("sweeper", async |process: Process| {
            let cancel = "update job set state = 'cancelled', owner = 1";
            process.sql(&format!("{cancel} where state = 'new' and due < now() - 900 returning id")).await;
        });
        let sql = format!(
            "{JOB} update job set due = now(); create table inbox (id bigint primary key); insert into inbox values (1)"
        );
        let mut case = Case::new(&sql, "select owner + credits = 1 from job", system).workers(1);
        case.tables += "[[worker]]\nname = 'sweeper'\ncommand = 'sweeper'\n";
        case.key("horizon_seconds = 1800").fault("expire")
    };
    paying("update job set state = 'done', credits = 1").assert(Broken);
    paying(PAY).assert(Holds);
}
