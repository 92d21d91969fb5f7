//! Writes the listings of the scenes in which a consumer decides.

use model::shop::{StepKind, Trace, TraceStep};

use super::consumer::{
    ADDED_VERSION_CHECK, SHIP, VERSION_CHECK, begin_with_inbox, commit_and_acknowledge, handle_copy,
    view_result, write_view,
};
use super::{Code, PAID, Played, SHIPPED, first, step, steps};
use crate::state::schema::{order_name, status};

/// The step in which a consumer tried to write an event into the view.
fn handling(trace: &Trace, version: u8) -> Option<&TraceStep> {
    step(trace, StepKind::Applied, version).or_else(|| step(trace, StepKind::LateIgnored, version))
}

/// The handler that only writes the view, from an event's delivery to its acknowledgement.
fn project(code: &mut Code, trace: &Trace, version: u8, check: &str) -> Option<()> {
    let delivered = step(trace, StepKind::Delivered, version)?;
    let handled = handling(trace, version)?;
    code.comment(delivered, &format!("   -- receive “{}”, version {version}", status(version.into())));
    code.sql(handled, &["   begin"])?;
    write_view(code, handled, Some(check))?;
    commit_and_acknowledge(code, handled)
}

pub(super) fn cancellation(&Played { trace, is_intact: has_saga, .. }: &Played<'_>) -> Option<Code> {
    const CANCELLED: u8 = 2;
    const RETURN_UNIT: &[&str] = &[
        "+> update stock set amount = amount + 1, …",
        "+>   version = version + 1, … -- buyers check it",
        "+>   where product = ?",
    ];
    let placed = first(trace, StepKind::Committed)?;
    let effect = if has_saga { StepKind::Compensated } else { StepKind::Applied };
    let handled = step(trace, effect, CANCELLED)?;
    let mut code = Code::new("The consumer, on a cancelled order", trace, has_saga);
    code.comment(placed, "   -- the order took a unit, with a version check");
    code.comment(first(trace, StepKind::Declined)?, " > -- declined: “cancelled” commits to the outbox");
    code.comment(step(trace, StepKind::Delivered, CANCELLED)?, "   -- receive “cancelled”");
    begin_with_inbox(&mut code, handled, "")?;
    code.comment(handled, " > -- update the view");
    if has_saga {
        code.sql(handled, RETURN_UNIT)?.result(format!("the stock is back at {}", handled.stock?.amount));
    } else {
        code.wrong(format!("no undo: the stock stays at {}", placed.stock?.amount));
    }
    commit_and_acknowledge(&mut code, handled)?;
    Some(code)
}

pub(crate) fn late_event(&Played { trace, is_intact: has_check, .. }: &Played<'_>) -> Option<Code> {
    let mut code = Code::new("The consumer, on the late event", trace, has_check);
    code.comment(step(trace, StepKind::Applied, SHIPPED)?, "   -- the view has “shipped”, version 3");
    project(&mut code, trace, PAID, ADDED_VERSION_CHECK)?;
    Some(code)
}

pub(crate) fn moved_key(&Played { trace, is_intact: has_check, .. }: &Played<'_>) -> Option<Code> {
    let mut code = Code::new("The consumer of the old partition", trace, has_check);
    let paid = step(trace, StepKind::Published, PAID)?;
    let shipped = step(trace, StepKind::Published, SHIPPED)?;
    code.comment(paid, &format!("   -- “paid” waits in partition {}", paid.partition?));
    code.comment(first(trace, StepKind::PartitionAdded)?, "   -- a partition is added; the key moves");
    code.comment(shipped, &format!("   -- “shipped” overtakes in partition {}", shipped.partition?));
    project(&mut code, trace, PAID, ADDED_VERSION_CHECK)?;
    Some(code)
}

pub(super) fn gap(&Played { trace, .. }: &Played<'_>) -> Option<Code> {
    let paid = handling(trace, PAID)?;
    let shipped = handling(trace, SHIPPED)?;
    let mut code = Code::new("Each consumer, on “shipped” and then on “paid”", trace, true);
    let Some(buffered) = step(trace, StepKind::Buffered, SHIPPED) else {
        project(&mut code, trace, SHIPPED, VERSION_CHECK)?;
        code.comment(paid, " > -- the same for “paid”, version 2");
        view_result(&mut code, paid);
        return Some(code);
    };
    begin_with_inbox(&mut code, buffered, "+")?;
    code.comment(buffered, "+> -- if its version > the view's (0 if none) + 1:");
    code.sql(buffered, &["+> insert into buffer …"])?.result("“shipped” waits");
    code.comment(paid, "   -- else: apply it, with its version");
    view_result(&mut code, paid);
    code.sql(buffered, &["   commit"])?;
    code.comment(buffered, "+> -- always, even after buffering or skipping:");
    code.comment(buffered, "+> -- while the buffer has the view's version + 1:");
    code.sql(shipped, &["+  begin"])?;
    code.sql(shipped, &["+> delete from buffer where id = ? -- that event's row"])?;
    code.comment(shipped, "+> -- if 0 rows: skip to the commit");
    code.comment(shipped, "+  -- else: apply that, with its version");
    view_result(&mut code, shipped);
    code.sql(shipped, &["+  commit"])?;
    code.comment(shipped, "   -- after the loop: acknowledge the message");
    code.caveat(
        "Read the buffer and the view after the commit, or two consumers can miss each other's rows.",
    );
    Some(code)
}

pub(crate) fn slow_consumer(&Played { trace, is_intact: is_partitioned, .. }: &Played<'_>) -> Option<Code> {
    let published = step(trace, StepKind::Published, PAID)?;
    let taken = step(trace, StepKind::Delivered, PAID)?;
    let paid = handling(trace, PAID)?;
    let shipped = handling(trace, SHIPPED)?;
    let mut code = Code::new("The publisher, and then the consumers", trace, is_partitioned);
    code.comment(published, " > -- publish “paid”; once it is confirmed, “shipped”");
    if is_partitioned {
        code.comment(published, &format!("+> -- partition key: '{}'", order_name(trace.order_id)));
        code.result(format!("both in partition {}", published.partition?));
    }
    code.comment(taken, &format!("   -- consumer {} takes “paid”, and stalls", taken.consumer? + 1));
    if !is_partitioned {
        let overtakes = format!(" > -- consumer {} handles “shipped”", shipped.consumer? + 1);
        code.comment(shipped, &overtakes);
        view_result(&mut code, shipped);
    }
    begin_with_inbox(&mut code, paid, "")?;
    write_view(&mut code, paid, None)?;
    commit_and_acknowledge(&mut code, paid)?;
    if is_partitioned {
        code.comment(shipped, "+> -- only then take “shipped”");
        view_result(&mut code, shipped);
        code.caveat("A redrive or a new partition still needs a version check.");
    }
    Some(code)
}

pub(super) fn dead_letter(&Played { trace, traces, .. }: &Played<'_>) -> Option<Code> {
    let next = traces.get(1)?;
    let rejected = step(trace, StepKind::Rejected, SHIPPED)?;
    let dead = first(trace, StepKind::DeadLettered)?;
    let mut code = Code::new("The consumer, on a bad event and on the next", trace, true);
    code.comment(step(trace, StepKind::Delivered, SHIPPED)?, "   -- receive “shipped”, version 3");
    code.comment(rejected, " > -- if it fails: reject it, to be delivered again");
    let deliveries = steps(trace, StepKind::Rejected, SHIPPED).count() + 1;
    code.comment(dead, &format!(" > -- if {deliveries} deliveries failed: it is a dead letter"));
    code.result(format!("order {} is not shipped", trace.order_id));
    code.comment(first(next, StepKind::Delivered)?, "   -- go on with the next events");
    let handled = step(next, StepKind::Applied, SHIPPED)?;
    begin_with_inbox(&mut code, handled, "")?;
    code.sql(handled, SHIP)?.result(format!("order {} ships", next.order_id));
    commit_and_acknowledge(&mut code, handled)?;
    if let Some(shipped) = step(trace, StepKind::Applied, SHIPPED) {
        let redriven = steps(trace, StepKind::Delivered, SHIPPED).last()?;
        code.comment(redriven, "+> -- redrive: publish the dead letter under its id");
        code.comment(shipped, "+  -- remove it once that is confirmed");
        code.result(format!("order {} ships", trace.order_id));
    }
    code.caveat(
        "RabbitMQ needs a quorum queue, or this loops for ever, and a dead-letter exchange, or the event is dropped. \
         Use basic.reject: from 4.3, basic.nack does not count.",
    );
    Some(code)
}

pub(crate) fn second_delivery(&Played { trace, is_intact: has_inbox, .. }: &Played<'_>) -> Option<Code> {
    let mut code = Code::new("The consumer, on the second delivery", trace, has_inbox);
    let again = steps(trace, StepKind::Delivered, SHIPPED).nth(1)?;
    code.comment(again, " > -- receive “shipped” again, with the same id");
    handle_copy(&mut code, trace)?;
    Some(code)
}
