//! Resends the `[[after]]` requests after the grace period, in case a stale cache answered them before.
//!
//! Read-only requests go first, because a repeated write could hide that their responses are now correct.

use std::collections::BTreeSet;
use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;

use super::RequestId;
use super::ending::invariants_with;
use super::record::Record;
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::step::commands::commands;
use crate::step::ids::ProcessId;
use crate::transport::http::{Outgoing, Response, json_of};
use crate::world::Testbed;

/// A completed `[[after]]` request, kept so that it can be resent.
pub(super) struct AfterRequest {
    pub id: RequestId,
    pub outgoing: Outgoing,
    pub process: ProcessId,
    /// The index of the response's row in `interleave.responses`.
    pub row: usize,
}

/// Resends the `[[after]]` requests, in case a stale cache answered them. Returns a reason why the violation
/// of the `broken` invariants may be a false positive, if any.
pub(super) async fn repeat(
    testbed: &mut Testbed,
    record: &Record,
    broken: &[String],
) -> Result<Option<Reason>, Failure> {
    let file = testbed.file.clone();
    let only_reads = |request: &&AfterRequest| {
        file.after[request.id.position].method.is_safe()
            || record.answers().get(&request.id).is_none_or(|answer| answer.effects == 0)
    };
    let all: Vec<_> = record.after_requests().iter().collect();
    let reads: Vec<_> = all.iter().copied().filter(only_reads).collect();
    let if_right =
        Reason::AnsweredRightLater { after: testbed.grace.length, has_settle: file.settle.is_some() };
    match send_and_judge(testbed, record, broken, &reads, if_right).await? {
        None if reads.len() < all.len() => {
            send_and_judge(testbed, record, broken, &all, Reason::RepairedByRepeat).await
        }
        reason => Ok(reason),
    }
}

/// Resends these requests and rechecks the `broken` invariants. Returns `if_right` if they may now hold, and
/// another reason if a request gets no response.
async fn send_and_judge(
    testbed: &mut Testbed,
    record: &Record,
    broken: &[String],
    requests: &[&AfterRequest],
    if_right: Reason,
) -> Result<Option<Reason>, Failure> {
    if requests.is_empty() {
        return Ok(None);
    }
    expire_keys(testbed, record);
    let file = testbed.file.clone();
    let (mut responses, mut has_new_status) = (record.responses().to_vec(), false);
    for request in requests {
        let Some(response) = send(testbed, request).await? else {
            return Ok(Some(Reason::RepeatUnanswered { request: file.after[request.id.position].title() }));
        };
        let row = &mut responses[request.row];
        has_new_status |= row["status"] != response.status;
        row["status"] = response.status.into();
        row["body"] = json_of(&response.body);
    }
    let (results, _) = invariants_with(testbed, record, &responses).await?;
    let may_be_right = if file.invariants.is_empty() {
        has_new_status
    } else {
        broken.iter().all(|name| results.iter().any(|now| now.name == *name && now.holds()))
    };
    Ok(may_be_right.then_some(if_right))
}

/// Deletes the run's Redis keys whose TTL would have elapsed during the grace period.
fn expire_keys(testbed: &Testbed, record: &Record) {
    let Some(server) = testbed.fleet.redis() else { return };
    let used: BTreeSet<_> = commands(record.steps()).flat_map(|(_, command)| command.keys.clone()).collect();
    // Round up: the TTL is read just after it was set, so 60 s may show as 59.99 s.
    let is_over = |left: Duration| left.as_secs_f64().ceil() < testbed.grace.length.as_secs_f64();
    let due = used.into_iter().filter(|key| server.time_to_live(key).is_some_and(is_over));
    server.expire(&due.collect::<Vec<_>>());
}

async fn send(testbed: &mut Testbed, request: &AfterRequest) -> Result<Option<Response>, Failure> {
    let pending = testbed.fleet.send(request.process, request.outgoing.clone());
    let deadline = Instant::now() + testbed.file.timeout;
    while !testbed.wait_in_grace(waits::GRACE_LOOK, |_| pending.has_come()).await?
        && Instant::now() < deadline
    {
        testbed.feed_consumers()?;
    }
    testbed.await_all_idle().await?;
    Ok(pending.get().and_then(Result::ok))
}
