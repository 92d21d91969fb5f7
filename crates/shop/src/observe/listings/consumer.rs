//! Writes the parts of a consumer's transaction, which the listings of several scenes share.

use model::shop::{StepKind, Trace, TraceStep};

use super::{Code, SHIPPED, step, steps};

pub(crate) const SHIP: &[&str] = &[" > insert into shipments (order_id, event)", " >   values (?, ?)"];
/// The write of the view in which the last write wins. A version check is one more line.
pub(crate) const UPSERT: &[&str] = &[
    " > insert into order_view (order_id, status, version)",
    " >   values (?, ?, ?)",
    " >   on conflict (order_id) do update",
    " >   set status = excluded.status,",
    " >     version = excluded.version, …",
];
pub(crate) const VERSION_CHECK: &str = " >   where order_view.version < excluded.version";
pub(crate) const ADDED_VERSION_CHECK: &str = "+>   where order_view.version < excluded.version";

/// Begins a transaction that the inbox guards. `margin` is that of the inbox's lines.
pub(crate) fn begin_with_inbox(code: &mut Code, handled: &TraceStep, margin: &str) -> Option<()> {
    let insert = format!("{margin:2} insert into inbox (id, …) values (?, …)");
    let on_conflict = format!("{margin:2}   on conflict (id) do nothing");
    let branch = format!("{margin:2} -- if 0 rows: skip to the commit");
    code.sql(handled, &["   begin"])?;
    code.sql(handled, &[&insert, &on_conflict])?;
    if handled.kind == StepKind::DuplicateDropped {
        code.result("0 rows: handled before");
    }
    code.comment(handled, &branch);
    Some(())
}

pub(crate) fn commit_and_acknowledge(code: &mut Code, handled: &TraceStep) -> Option<()> {
    code.sql(handled, &["   commit"])?;
    code.comment(handled, "   -- acknowledge the message, only after the commit");
    Some(())
}

/// Writes an event into the view, with the line of a version check if there is one.
pub(crate) fn write_view(code: &mut Code, handled: &TraceStep, check: Option<&str>) -> Option<()> {
    let upsert = [UPSERT, check.as_slice()].concat();
    code.sql(handled, &upsert)?;
    view_result(code, handled);
    Some(())
}

/// Gives the last line the view's change as its outcome.
pub(crate) fn view_result(code: &mut Code, handled: &TraceStep) {
    match handled.view {
        None => code.result("0 rows: the view is newer"),
        Some(view) if view.to < view.from => {
            code.wrong(format!("back from version {} to {}", view.from, view.to))
        }
        Some(view) => code.result(format!("version {} to {}", view.from, view.to)),
    }
}

/// The transaction for the second copy of "shipped".
pub(crate) fn handle_copy(code: &mut Code, trace: &Trace) -> Option<()> {
    let dropped = step(trace, StepKind::DuplicateDropped, SHIPPED);
    let copy = dropped.or_else(|| steps(trace, StepKind::Applied, SHIPPED).nth(1))?;
    begin_with_inbox(code, copy, "+>")?;
    if dropped.is_some() {
        code.sql(step(trace, StepKind::Applied, SHIPPED)?, SHIP)?.skipped_at(copy);
    } else {
        code.sql(copy, SHIP)?.wrong(format!("a second parcel for order {}", trace.order_id));
    }
    commit_and_acknowledge(code, copy)
}
