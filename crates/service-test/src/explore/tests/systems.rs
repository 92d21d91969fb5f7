//! Small systems, each with a bug and its fix.

use super::Case;
use crate::world::driver::scripted::{Process, System};

pub(crate) const COUNTER: &str =
    "create table counter (id bigint primary key, n bigint); insert into counter values (1, 0);";
pub(super) const ADD: &str = "update counter set n = n + 1";
pub(crate) const JOB: &str = "
    create table job (id bigint primary key, state text, owner bigint, due bigint, meta text, credits bigint);
    insert into job values (1, 'new', 0, 0, '{\"until\": 0}', 0);";
pub(crate) const CREDITED_ONCE: &str = "select credits = 1 from job";
pub(crate) const CLAIM: &str =
    "update job set state = 'running', due = now() where state = 'new' returning id";

pub(super) async fn add(process: &Process, is_fixed: bool) {
    if is_fixed {
        process.sql(ADD).await;
    } else {
        let count = process.sql("select n from counter").await.unwrap();
        process.sql(&format!("update counter set n = {}", count + 1)).await;
    }
}

/// Completes the job and adds a credit. The fixed version is idempotent.
pub(super) async fn finish(process: &Process, is_fixed: bool) {
    let condition = if is_fixed { " where state <> 'done'" } else { "" };
    process.sql(&format!("update job set state = 'done', credits = credits + 1{condition}")).await;
}

/// Two requests add to a counter, at once or some milliseconds after their responses.
pub(super) fn counter(delay: Option<u64>, is_fixed: bool) -> Case {
    let system = System::default().route("/", async move |process: Process| {
        process.sql("select id from counter").await;
        match delay {
            Some(delay) => process.later(delay, async move |process| add(&process, is_fixed).await),
            None => add(&process, is_fixed).await,
        }
        200
    });
    Case::new(COUNTER, "select n = 2 from counter", system).clients(2)
}

/// A test case in which two workers poll for one job with the statement `take`.
pub(super) fn queue(take: String, is_fixed: bool) -> Case {
    let system = System::default().poller("worker", async move |process: Process| {
        if process.sql(&take).await.is_some() {
            finish(&process, is_fixed).await;
        }
    });
    Case::new(JOB, CREDITED_ONCE, system).workers(2)
}

pub(crate) fn leased(seconds: u64, is_fixed: bool) -> Case {
    queue(
        format!("update job set due = now() + {seconds} where state = 'new' and due < now() returning id"),
        is_fixed,
    )
}

/// A worker that retries a failed charge after `seconds`. The buggy version changes the idempotency key.
pub(crate) fn backoff(seconds: u64, is_fixed: bool) -> Case {
    let system = System::default().poller("worker", async move |process: Process| {
        let Some(tries) = process.sql("select credits from job where state = 'new' and due <= now()").await
        else {
            return;
        };
        if process.call(&format!("/charges/{}", if is_fixed { 0 } else { tries })).await {
            process.sql("update job set state = 'done'").await;
        } else {
            process.sql(&format!("update job set due = now() + {seconds}, credits = credits + 1")).await;
        }
    });
    let invariant =
        "select state = 'done' and (select count(distinct path) = 1 from interleave.calls) from job";
    Case::new(JOB, invariant, system).workers(1).fault("lost-call")
}

/// Two workers compete for a job once it is `seconds` old. The buggy version can credit it twice.
pub(crate) fn undo_window(seconds: u64, is_fixed: bool) -> Case {
    let system = System::default().route("/", async |process: Process| {
        process.sql("update job set state = 'posted', due = now()").await;
        202
    });
    let system = system.poller("worker", async move |process: Process| {
        if process
            .sql(&format!("select id from job where state = 'posted' and due < now() - {seconds}"))
            .await
            .is_some()
        {
            finish(&process, is_fixed).await;
        }
    });
    Case::new(JOB, CREDITED_ONCE, system).clients(1).workers(2)
}

/// A test case in which a worker owns a job for as long as its heartbeat is fresh.
pub(crate) fn heartbeats(is_fixed: bool) -> Case {
    let system = System::default().command("worker", async move |process: Process| {
        let me = process.id();
        process.sql(&format!("insert into runner values ({me}, now() - 1)")).await;
        process.later(500, async move |process| {
            let beat = format!("update runner set seen = max(seen + 1, now()) where id = {me}");
            process.every(500, async |process: Process| _ = process.sql(&beat).await).await;
        });
        let take = format!(
            "update job set owner = {me} where state = 'new' and owner not in (select id from runner where seen > now() - 30) returning id"
        );
        let work = async |process: Process| {
            if process.sql(&take).await.is_some() {
                finish(&process, is_fixed).await;
            }
        };
        process.every(50, work).await;
    });
    Case::new(
        &format!("{JOB} create table runner (id bigint primary key, seen bigint)"),
        CREDITED_ONCE,
        system,
    )
    .workers(2)
}

/// Two outbox relays with leader election. The buggy version marks an event as sent before publishing.
pub(super) fn leader(is_fixed: bool) -> Case {
    let system = System::default().command("worker", async move |process: Process| {
        while !process.try_advisory_lock().await {
            process.sleep(100).await;
        }
        let relay = async |process: Process| {
            if process.sql("select id from job where state = 'new'").await.is_none() {
                return;
            } else if is_fixed {
                process.call("/events").await;
            }
            process.sql("update job set state = 'done'").await;
            if !is_fixed {
                process.call("/events").await;
            }
        };
        process.every(50, relay).await;
    });
    Case::new(JOB, "select count(*) >= 1 from interleave.calls", system).workers(2).fault("crash")
}
