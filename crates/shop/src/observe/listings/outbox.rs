//! Writes the listings of the scenes about the way from a commit to the broker.

use model::shop::{StepKind, Trace, TraceStep};

use super::consumer::handle_copy;
use super::{Code, PLACED, Played, SHIPPED, first, step, steps};

const READ_UNSENT: &str = "+  -- one relay reads all unsent rows, oldest first";
const PUBLISH: &str = "+> -- publish each, and wait for the broker's confirm";

/// Begins the listing, and the transaction that writes one version of an order.
fn begin(trace: &Trace, commit: &TraceStep, has_outbox: bool) -> Option<Code> {
    let title = if has_outbox { "The order service, and then the relay" } else { "The order service" };
    let mut code = Code::new(title, trace, has_outbox);
    code.sql(commit, &["   begin"])?;
    Some(code)
}

fn commit_with_event(code: &mut Code, commit: &TraceStep) -> Option<()> {
    code.sql(commit, &["+> insert into outbox (id, …) values (?, …)"])?;
    code.sql(commit, &[" > commit"])?;
    Some(())
}

fn mark_sent(code: &mut Code, published: &TraceStep) -> Option<()> {
    const MARK_SENT: &[&str] =
        &["+  update outbox set state = ?", "+    where id in (…) -- only the confirmed rows"];
    code.caveat("A crash before the last update publishes the event again, so consumers need an inbox.");
    code.sql(published, MARK_SENT)?;
    Some(())
}

pub(crate) fn service_crash(&Played { trace, is_intact: has_outbox, .. }: &Played<'_>) -> Option<Code> {
    const UPDATE_ORDER: &[&str] = &[
        " > update orders set status = ?, version = ?",
        " >   where id = ? and version < ?",
        " >   and status <> ?",
    ];
    let commit = step(trace, StepKind::Committed, SHIPPED)?;
    let crash = first(trace, StepKind::Crashed)?;
    let mut code = begin(trace, commit, has_outbox)?;
    code.sql(commit, UPDATE_ORDER)?;
    code.comment(commit, "+  -- if 0 rows: skip to the commit");
    commit_with_event(&mut code, commit)?;
    code.comment(crash, " > -- the service crashes");
    if let Some(published) = step(trace, StepKind::Published, SHIPPED) {
        code.comment(published, READ_UNSENT);
        code.comment(published, PUBLISH).result("the broker has “shipped”");
        mark_sent(&mut code, published)?;
    } else {
        code.comment(crash, " > -- publish “shipped”").skipped_at(crash);
        code.wrong("not run: the event is lost");
    }
    Some(code)
}

pub(super) fn outage(&Played { trace, is_intact: has_outbox, .. }: &Played<'_>) -> Option<Code> {
    let commit = step(trace, StepKind::Committed, PLACED)?;
    let failed = step(trace, StepKind::PublishFailed, PLACED)?;
    let mut code = begin(trace, commit, has_outbox)?;
    code.sql(commit, &[" > insert into orders …"])?;
    commit_with_event(&mut code, commit)?;
    if let Some(published) = steps(trace, StepKind::Published, PLACED).last() {
        code.comment(failed, READ_UNSENT);
        code.comment(failed, PUBLISH).result("no broker: the row stays unsent");
        code.comment(published, "+> -- if it fails: retry, before the order's next row");
        code.result("the broker has “placed”");
        mark_sent(&mut code, published)?;
    } else {
        code.comment(failed, " > -- publish “placed”").wrong("no broker: the event is lost");
    }
    Some(code)
}

pub(crate) fn relay_crash(&Played { trace, is_intact: has_inbox, .. }: &Played<'_>) -> Option<Code> {
    let again = steps(trace, StepKind::Published, SHIPPED).skip(1).last()?;
    let mut code = Code::new("The relay, and then the consumer", trace, has_inbox);
    code.comment(step(trace, StepKind::Published, SHIPPED)?, "   -- the relay publishes “shipped”");
    code.comment(first(trace, StepKind::Crashed)?, "   -- it crashes, and the row stays unsent");
    code.comment(again, " > -- it publishes the row again, with the same id");
    code.sql(again, &["   update outbox set state = ?", "     where id in (…) -- only the confirmed rows"])?;
    code.comment(steps(trace, StepKind::Delivered, SHIPPED).nth(1)?, "   -- the consumer receives the copy");
    handle_copy(&mut code, trace)?;
    Some(code)
}
