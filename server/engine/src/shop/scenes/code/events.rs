//! Writes the listings of the scenes about events: their publish, their order and their duplicates.

use lab::shop::{StepKind, Trace, TraceStep};

use super::{Code, first, steps};
use crate::shop::schema::{order_name, status};

const PLACED: u8 = 1;
const PAID: u8 = 2;
const SHIPPED: u8 = 3;
const SHORT_UPSERT: &[&str] = &[" > insert into order_view … (?, ?, ?) …"];
const SHIP: &[&str] = &[" > insert into shipments … values (?, …)"];
const MARK_SENT: &[&str] = &["+  update outbox set state = ?", "+    where id in (…)"];

fn step(trace: &Trace, kind: StepKind, version: u8) -> Option<&TraceStep> {
    steps(trace, kind, version).next()
}

/// The step in which a consumer tried to write an event into the view.
fn handling(trace: &Trace, version: u8) -> Option<&TraceStep> {
    step(trace, StepKind::Applied, version).or_else(|| step(trace, StepKind::LateIgnored, version))
}

fn receive(code: &mut Code, trace: &Trace, version: u8) -> Option<()> {
    let line = format!("   -- receive “{}”, version {version}", status(version.into()));
    code.comment(step(trace, StepKind::Delivered, version)?, &line);
    Some(())
}

fn write_view(code: &mut Code, handled: &TraceStep, lines: &[&str]) -> Option<()> {
    code.sql(handled, lines)?;
    match handled.view {
        None => code.result("0 rows: the view is newer"),
        Some(view) if view.to < view.from => {
            code.wrong(format!("back from version {} to {}", view.from, view.to))
        }
        Some(view) => code.result(format!("from version {} to {}", view.from, view.to)),
    }
    Some(())
}

/// The write of "paid" after "shipped".
fn write_late(code: &mut Code, trace: &Trace) -> Option<()> {
    const UPSERT: &[&str] = &[
        " > insert into order_view … (?, ?, ?)",
        " >   on conflict (order_id) do update",
        " >   set status = …, version = …",
        "+>   where order_view.version",
        "+>     < excluded.version",
    ];
    receive(code, trace, PAID)?;
    write_view(code, handling(trace, PAID)?, UPSERT)
}

pub fn late_event(trace: &Trace, has_check: bool) -> Option<Code> {
    let mut code = Code::new("The consumer, on the late event", trace, has_check);
    code.comment(step(trace, StepKind::Applied, SHIPPED)?, "   -- the view has “shipped”, version 3");
    write_late(&mut code, trace).map(|()| code)
}

pub fn moved_key(trace: &Trace, has_check: bool) -> Option<Code> {
    let mut code = Code::new("The consumer of the old partition", trace, has_check);
    let (paid, shipped) =
        (step(trace, StepKind::Published, PAID)?, step(trace, StepKind::Published, SHIPPED)?);
    code.comment(paid, &format!("   -- “paid” waits in partition {}", paid.partition?));
    code.comment(first(trace, StepKind::PartitionAdded)?, "   -- a partition is added; the key moves");
    code.comment(shipped, &format!("   -- “shipped” overtakes in partition {}", shipped.partition?));
    write_late(&mut code, trace).map(|()| code)
}

pub fn gap(trace: &Trace) -> Option<Code> {
    const CHECKED_UPSERT: &[&str] =
        &[SHORT_UPSERT[0], " >   where order_view.version", " >     < excluded.version"];
    let (paid, shipped) = (handling(trace, PAID)?, handling(trace, SHIPPED)?);
    let mut code = Code::new("The consumers, on both events", trace, true);
    receive(&mut code, trace, SHIPPED)?;
    let Some(buffered) = step(trace, StepKind::Buffered, SHIPPED) else {
        write_view(&mut code, shipped, SHORT_UPSERT)?;
        receive(&mut code, trace, PAID)?;
        return write_view(&mut code, paid, CHECKED_UPSERT).map(|()| code);
    };
    code.comment(buffered, &format!("+  -- version {} is missing, so store this one", buffered.missing?));
    code.sql(buffered, &["+> insert into buffer …"])?;
    code.result("“shipped” waits");
    receive(&mut code, trace, PAID)?;
    write_view(&mut code, paid, SHORT_UPSERT)?;
    code.comment(shipped, "+  -- the gap is closed: apply “shipped” now");
    code.sql(shipped, &["+  begin"])?.sql(shipped, &["+> delete from buffer where id = ?"])?;
    code.comment(shipped, "+  -- go on only if that deleted the row");
    write_view(&mut code, shipped, SHORT_UPSERT)?;
    code.sql(shipped, &["+  commit"])?;
    Some(code)
}

pub fn slow_consumer(trace: &Trace, is_partitioned: bool) -> Option<Code> {
    let published = step(trace, StepKind::Published, PAID)?;
    let mut code = Code::new("The publisher, and then the consumers", trace, is_partitioned);
    code.comment(published, " > -- publish “paid”, then “shipped”");
    if is_partitioned {
        code.comment(published, &format!("+> -- with '{}' as the partition key", order_name(trace.order_id)));
        code.result(format!("both in partition {}", published.partition?));
    }
    for step in trace.steps.iter().filter(|step| step.version >= Some(PAID)) {
        let Some(consumer) = step.consumer.map(|index| index + 1) else { continue };
        let action = match step.kind {
            StepKind::Delivered if step.version == Some(PAID) => "takes “paid”, and stalls",
            StepKind::Delivered => "takes “shipped”",
            StepKind::Stalled => "goes on",
            _ => {
                write_view(&mut code, step, SHORT_UPSERT)?;
                continue;
            }
        };
        code.comment(step, &format!("   -- consumer {consumer} {action}"));
    }
    Some(code)
}

pub fn dead_letter(trace: &Trace, next: &Trace) -> Option<Code> {
    let mut code = Code::new("The consumer, on an event that it cannot read", trace, true);
    receive(&mut code, trace, SHIPPED)?;
    let mut delivery = 1;
    for rejected in steps(trace, StepKind::Rejected, SHIPPED) {
        code.comment(rejected, &format!("   -- delivery {delivery} fails: give it back (nack)"));
        delivery += 1;
    }
    let dead = first(trace, StepKind::DeadLettered)?;
    code.comment(dead, &format!(" > -- delivery {delivery} fails, and is the last"));
    code.comment(dead, " > -- move it to the dead-letter queue");
    code.result(format!("order {} is not shipped", trace.order_id));
    code.comment(first(next, StepKind::Delivered)?, "   -- go on with the next events");
    code.sql(step(next, StepKind::Applied, SHIPPED)?, SHIP)?.result(format!("order {} ships", next.order_id));
    if let Some(shipped) = step(trace, StepKind::Applied, SHIPPED) {
        let redriven = steps(trace, StepKind::Delivered, SHIPPED).last()?;
        code.comment(redriven, "+> -- redrive: publish the dead letter again");
        code.sql(shipped, SHIP)?.result(format!("order {} ships", trace.order_id));
    }
    Some(code)
}

/// The transaction for the second copy of "shipped". Returns its step.
fn handle_copy<'a>(code: &mut Code, trace: &'a Trace) -> Option<&'a TraceStep> {
    let dropped = step(trace, StepKind::DuplicateDropped, SHIPPED);
    let copy = dropped.or_else(|| steps(trace, StepKind::Applied, SHIPPED).nth(1))?;
    code.sql(copy, &["   begin"])?;
    if dropped.is_some() {
        code.sql(copy, &["+> insert into inbox … values (?, …)", "+>   on conflict (id) do nothing"])?;
        code.result("0 rows: handled before");
        code.comment(copy, "+> -- if 0 rows: skip to the commit");
        code.sql(step(trace, StepKind::Applied, SHIPPED)?, SHIP)?.skipped_at(copy);
    } else {
        code.sql(copy, SHIP)?.wrong(format!("a second parcel for order {}", trace.order_id));
    }
    code.sql(copy, &["   commit"]).map(|_| copy)
}

pub fn second_delivery(trace: &Trace, has_inbox: bool) -> Option<Code> {
    let mut code = Code::new("The consumer, on the second delivery", trace, has_inbox);
    code.comment(steps(trace, StepKind::Delivered, SHIPPED).nth(1)?, " > -- receive “shipped” again");
    let copy = handle_copy(&mut code, trace)?;
    code.comment(copy, "   -- acknowledge the message");
    Some(code)
}

pub fn relay_crash(trace: &Trace, has_inbox: bool) -> Option<Code> {
    let again = steps(trace, StepKind::Published, SHIPPED).skip(1).last()?;
    let mut code = Code::new("The relay, and then the consumer", trace, has_inbox);
    code.comment(step(trace, StepKind::Published, SHIPPED)?, "   -- the relay publishes “shipped”");
    code.comment(first(trace, StepKind::Crashed)?, "   -- it crashes, and the row stays unsent");
    code.comment(again, " > -- the relay publishes the row again");
    code.sql(again, &["   update outbox set state = ? …"])?;
    code.comment(steps(trace, StepKind::Delivered, SHIPPED).nth(1)?, "   -- the consumer receives the copy");
    handle_copy(&mut code, trace).map(|_| code)
}

/// The transaction that writes one version of an order.
fn commit_version(trace: &Trace, version: u8, write: &[&str], has_outbox: bool) -> Option<Code> {
    let commit = step(trace, StepKind::Committed, version)?;
    let title = if has_outbox { "The order service, and then the relay" } else { "The order service" };
    let mut code = Code::new(title, trace, has_outbox);
    code.sql(commit, &["   begin"])?.sql(commit, write)?;
    code.sql(commit, &["+> insert into outbox … values (?, …)"])?.sql(commit, &[" > commit"])?;
    Some(code)
}

pub fn service_crash(trace: &Trace, has_outbox: bool) -> Option<Code> {
    let write = [" > update orders set status = ?, …"];
    let (mut code, crash) =
        (commit_version(trace, SHIPPED, &write, has_outbox)?, first(trace, StepKind::Crashed)?);
    code.comment(crash, " > -- the service crashes");
    if let Some(published) = step(trace, StepKind::Published, SHIPPED) {
        code.comment(published, "+> -- the relay publishes each unsent row")
            .result("the broker has “shipped”");
        code.sql(published, MARK_SENT)?;
    } else {
        code.comment(crash, " > -- publish “shipped”").skipped_at(crash);
        code.wrong("never runs: the event is lost");
    }
    Some(code)
}

pub fn outage(trace: &Trace, has_outbox: bool) -> Option<Code> {
    let mut code = commit_version(trace, PLACED, &[" > insert into orders …"], has_outbox)?;
    let failed = step(trace, StepKind::PublishFailed, PLACED)?;
    if let Some(published) = steps(trace, StepKind::Published, PLACED).last() {
        code.comment(failed, "+> -- the relay publishes each unsent row")
            .result("no broker: the row stays unsent");
        code.comment(published, "+> -- it retries until the broker confirms")
            .result("the broker has “placed”");
        code.sql(published, MARK_SENT)?;
    } else {
        code.comment(failed, " > -- publish “placed”").wrong("no broker: the event is lost");
    }
    Some(code)
}
