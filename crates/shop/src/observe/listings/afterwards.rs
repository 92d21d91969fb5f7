//! Writes the listings of the scenes about a view that is late or wrong.

use model::shop::{Action, READ_WAIT_MS_MAX, ReplayTarget, StepKind, Trace, TraceStep};

use super::consumer::{
    ADDED_VERSION_CHECK, SHIP, UPSERT, begin_with_inbox, commit_and_acknowledge, write_view,
};
use super::{Code, Played, SHIPPED, first, step, steps};

pub(crate) fn read_back(&Played { verdict, trace, .. }: &Played<'_>) -> Option<Code> {
    const READ: &[&str] = &[
        " > select status, version from order_view",
        " >   where order_id = ?",
        "+>   and version >= ? -- as written",
    ];
    let Action::ReadBack { wait, outage } = verdict.trigger else { return None };
    let placed = first(trace, StepKind::Committed)?;
    let mut code = Code::new("The buyer's write, and then the read", trace, wait);
    code.sql(placed, &["   begin"])?;
    code.sql(placed, &["   insert into orders …"])?;
    code.sql(placed, &["   insert into outbox …"])?;
    code.sql(placed, &["   commit"])?.result(format!("order {}, version 1", trace.order_id));
    if !wait {
        code.sql(first(trace, StepKind::ViewMissed)?, READ)?.wrong("0 rows: 404 Not Found");
        let applied = first(trace, StepKind::Applied)?;
        code.comment(applied, "   -- only later does a consumer write the view");
        return Some(code);
    }
    let awaited = first(trace, StepKind::ViewAwaited)?;
    let answer = if outage { StepKind::ViewTimedOut } else { StepKind::ViewFound };
    let answered = first(trace, answer)?;
    code.sql(awaited, READ)?.result("0 rows");
    let give_up = format!("+> -- if 0 rows after {} s: 503, with Retry-After", READ_WAIT_MS_MAX / 1_000);
    let read_again = "+> -- if 0 rows: wait, and read again";
    code.comment(answered, &give_up);
    if outage {
        code.result(format!("gave up after {} ms", answered.wait_ms?));
        code.comment(awaited, read_again);
    } else {
        code.comment(answered, read_again).result(format!("1 row after {} ms", answered.wait_ms?));
    }
    Some(code)
}

pub(super) fn replay(&Played { verdict, trace, .. }: &Played<'_>) -> Option<Code> {
    let began = first(trace, StepKind::ReplayBegan)?;
    if matches!(verdict.trigger, Action::Replay { into: ReplayTarget::View, .. }) {
        replay_into_view(trace, began)
    } else {
        replay_through_broker(trace, began)
    }
}

/// The first step of a kind that "shipped" has taken since the replay `began`.
fn replayed<'a>(trace: &'a Trace, began: &TraceStep, kind: StepKind) -> Option<&'a TraceStep> {
    steps(trace, kind, SHIPPED).find(|step| step.seq > began.seq)
}

fn replay_into_view(trace: &Trace, began: &TraceStep) -> Option<Code> {
    const READ_EVENTS: &[&str] = &[
        "   select revision, status from outbox",
        "     where id in (…) -- the order's events",
        "     and state = ? order by revision",
    ];
    let applied = replayed(trace, began, StepKind::Applied)?;
    let mut code = Code::new("A handler for the view alone", trace, true);
    code.sql(began, READ_EVENTS)?;
    code.comment(began, "+> -- for each event, write only the view:");
    write_view(&mut code, applied, Some(ADDED_VERSION_CHECK))?;
    code.comment(applied, "+> -- no inbox, and no shipment");
    Some(code)
}

fn replay_through_broker(trace: &Trace, began: &TraceStep) -> Option<Code> {
    let delivered = replayed(trace, began, StepKind::Delivered)?;
    let dropped = replayed(trace, began, StepKind::DuplicateDropped);
    let handled = dropped.or_else(|| replayed(trace, began, StepKind::Applied))?;
    let mut code = Code::new("The replay, and then the consumer", trace, false);
    code.sql(began, &["   update outbox set state = ? where id in (…)"])?;
    code.comment(delivered, " > -- receive “shipped” again");
    if dropped.is_some() {
        begin_with_inbox(&mut code, handled, " >")?;
        code.sql(step(trace, StepKind::Applied, SHIPPED)?, UPSERT)?.skipped_at(handled);
        code.wrong("not run: the view stays stale");
    } else {
        code.sql(handled, &["   begin"])?;
        code.sql(handled, UPSERT)?.result("the view is repaired");
        code.sql(handled, SHIP)?.wrong(format!("a second parcel for order {}", trace.order_id));
    }
    commit_and_acknowledge(&mut code, handled)?;
    Some(code)
}
