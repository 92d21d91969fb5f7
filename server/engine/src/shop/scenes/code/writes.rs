//! Writes the listings of the scenes in which the order service decides.

use lab::shop::{ActionResult, StepKind, Stock, Trace, TraceStep};

use super::{Code, first, steps};

pub const READ: &[&str] = &[" > select amount, … from stock", " >   where product = ?"];
pub const WRITE: &[&str] = &[" > update stock set amount = ?, …", " >   where product = ?"];
pub const CHECKED_WRITE: &[&str] = &[
    " > update stock set amount = ?,",
    "+>   version = version + 1, …",
    " >   where product = ?",
    "+>   and version = ?",
];
pub const RAISE_FENCE: &[&str] =
    &["+> update stock set fence = ? where …", "+>   and fence < ? returning amount, …"];

/// The second order to commit, which meets the write of the first.
pub fn race(stock: Stock, traces: &[Trace]) -> Option<Code> {
    let written = |trace: &&Trace| first(trace, StepKind::Committed)?.stock.map(|row| row.version);
    let trace = traces.iter().find(|trace| written(trace) == Some(2))?;
    let (read, commit) = (first(trace, StepKind::Read)?, first(trace, StepKind::Committed)?);
    let mut code = Code::new(format!("Order {}, the second to write", trace.order_id), trace, true);
    match stock {
        Stock::Optimistic => check_version(&mut code, trace, read, commit)?,
        Stock::RowLock => lock_row(&mut code, trace, read, commit)?,
        Stock::Mutex => {
            let locked = first(trace, StepKind::Locked)?;
            code.comment(locked, &format!(" > -- lock the mutex of server {}", locked.replica? + 1));
            code.result(wait_of(trace));
            read_then_write(&mut code, read, commit)?;
            code.comment(commit, "   -- unlock the mutex");
        }
        _ => read_then_write(&mut code, read, commit)?,
    }
    Some(code)
}

fn wait_of(trace: &Trace) -> &'static str {
    if first(trace, StepKind::Waited).is_some() { "waited for its turn" } else { "no wait" }
}

fn read_then_write(code: &mut Code, read: &TraceStep, commit: &TraceStep) -> Option<()> {
    code.sql(read, READ)?.result(format!("read {}", read.stock?.amount));
    code.sql(commit, &["   begin"])?;
    write(code, commit)?;
    commit_order(code, commit)
}

/// The write that checks nothing.
fn write(code: &mut Code, commit: &TraceStep) -> Option<()> {
    let amount = commit.stock?.amount;
    code.sql(commit, WRITE)?;
    match commit.overwrote {
        Some(other) => code.wrong(format!("wrote {amount} over order {other}'s update")),
        None => code.result(format!("wrote {amount}")),
    }
    Some(())
}

pub fn commit_order(code: &mut Code, commit: &TraceStep) -> Option<()> {
    code.sql(commit, &["   insert into orders …"])?.sql(commit, &["   commit"]).map(drop)
}

fn check_version(code: &mut Code, trace: &Trace, read: &TraceStep, commit: &TraceStep) -> Option<()> {
    let (conflict, seen) = (first(trace, StepKind::Conflict)?, read.stock?);
    code.sql(read, &["   select amount, version, … from stock", "     where product = ?"])?;
    code.result(format!("read {}, version {}", seen.amount, seen.version));
    code.sql(conflict, &["   begin"])?;
    code.sql(conflict, CHECKED_WRITE)?.result("0 rows: the version has changed");
    code.comment(first(trace, StepKind::Retry)?, "+> -- if 0 rows: roll back, and start again");
    code.result(retry_of(trace, commit)?);
    commit_order(code, commit)
}

fn retry_of(trace: &Trace, commit: &TraceStep) -> Option<String> {
    let read = trace.steps.iter().rfind(|step| step.kind == StepKind::Read)?;
    Some(format!("the retry read {}, wrote {}", read.stock?.amount, commit.stock?.amount))
}

/// SQLite locks with its `begin`, and PostgreSQL with the read.
fn lock_row(code: &mut Code, trace: &Trace, read: &TraceStep, commit: &TraceStep) -> Option<()> {
    let amount = read.stock?.amount;
    if code.sql(read, &["+> begin immediate"]).is_some() {
        code.result(wait_of(trace));
        code.comment(read, "+  -- PostgreSQL: begin; select … for update");
        code.sql(read, READ)?.result(format!("read {amount}"));
    } else {
        trace.steps.iter().find_map(|step| code.sql(step, &["+  begin"]).map(drop))?;
        code.sql(read, &[READ, &["+>   for update"]].concat())?;
        code.result(format!("{}, then read {amount}", wait_of(trace)));
    }
    write(code, commit)?;
    commit_order(code, commit)
}

pub fn paused_holder(trace: &Trace, is_fenced: bool) -> Option<Code> {
    let (read, commit) = (first(trace, StepKind::Read)?, first(trace, StepKind::Committed)?);
    let locked = first(trace, StepKind::Locked)?;
    let mut code = Code::new(format!("Order {}, the holder that pauses", trace.order_id), trace, is_fenced);
    code.comment(locked, &format!("   -- take the lease, with token {}", locked.token?));
    code.sql(read, if is_fenced { RAISE_FENCE } else { READ })?;
    code.result(format!("read {}", read.stock?.amount));
    code.comment(read, "+  -- this update commits on its own");
    code.comment(first(trace, StepKind::Paused)?, "   -- a long pause; the lease expires");
    if !is_fenced {
        return write(&mut code, commit).map(|()| code);
    }
    let refused = first(trace, StepKind::Conflict)?;
    code.sql(refused, &[WRITE, &["+>   and fence = ?"]].concat())?;
    code.result(format!("0 rows: the row has token {}", refused.fence?));
    code.comment(first(trace, StepKind::Retry)?, "+  -- if 0 rows: start again with a new lease");
    code.result(retry_of(trace, commit)?);
    Some(code)
}

/// The order at the end of the longest queue.
pub fn queued_order(verdict: &ActionResult, traces: &[Trace]) -> Option<Code> {
    let trace = traces.iter().max_by_key(|trace| first(trace, StepKind::Queued)?.ahead)?;
    let (queued, product) = (first(trace, StepKind::Queued)?, trace.steps.first()?.product.as_deref()?);
    let writer = queued.writer? + 1;
    let mut code = Code::new(format!("Order {}, the last in its queue", trace.order_id), trace, false);
    code.comment(queued, &format!("   -- the hash of '{product}' picks writer {writer}"));
    code.comment(queued, &format!(" > -- wait in the queue of writer {writer}"));
    code.result(format!("{} ahead; answered after {} ms", queued.ahead?, verdict.slowest_ms.get(product)?));
    read_then_write(&mut code, first(trace, StepKind::Read)?, first(trace, StepKind::Committed)?)?;
    Some(code)
}

pub fn cancellation(trace: &Trace, has_saga: bool) -> Option<Code> {
    const CANCELLED: u8 = 2;
    let of_cancelled = |kind| steps(trace, kind, CANCELLED).next();
    let placed = first(trace, StepKind::Committed)?;
    let handled = of_cancelled(if has_saga { StepKind::Compensated } else { StepKind::Applied })?;
    let mut code = Code::new("The order service, and then a consumer", trace, has_saga);
    code.sql(placed, &[" > update stock set amount = ?, …"])?.sql(placed, &["   commit"])?;
    code.comment(first(trace, StepKind::Declined)?, " > -- the payment is declined");
    code.sql(of_cancelled(StepKind::Committed)?, &["   update orders set status = ?, …"])?;
    code.comment(of_cancelled(StepKind::Delivered)?, " > -- a consumer receives “cancelled”");
    if !has_saga {
        code.wrong(format!("no undo: the stock stays at {}", placed.stock?.amount));
    }
    code.sql(handled, &["+  begin"])?.comment(handled, "+  -- insert into the inbox; if 0 rows: stop");
    if has_saga {
        code.sql(handled, &["+> update stock set amount = amount + 1, …", "+>   where product = ?"])?;
        code.result(format!("the stock is back at {}", handled.stock?.amount));
    }
    code.sql(handled, &["+  commit"])?;
    Some(code)
}

pub fn retried_request(request: &Trace, retry: &Trace, has_key: bool) -> Option<Code> {
    const CLAIM_KEY: &[&str] = &["+> insert into requests … (?, ?, …)", "+>   on conflict (id) do nothing"];
    const ORDER: &[&str] = &[" > insert into orders …"];
    let placed = first(request, StepKind::Committed)?;
    let mut code = Code::new("The order service, on the request and its retry", request, has_key);
    code.sql(placed, &["   begin"])?.sql(placed, CLAIM_KEY)?;
    code.comment(placed, "+  -- if 0 rows: roll back, and look it up");
    code.sql(placed, ORDER)?.result(format!("order {}", request.order_id));
    code.sql(placed, &["   commit"])?;
    code.comment(first(request, StepKind::ResponseLost)?, "   -- no response, so the customer retries");
    if let Some(replayed) = first(retry, StepKind::Replayed) {
        code.sql(replayed, &["+> select r.order_id, … from requests r …", "+>   where r.id = ?"])?;
        code.result(format!("the retry gets order {}", replayed.other_order?));
    } else {
        let again = first(retry, StepKind::Committed)?;
        code.sql(again, &["   begin"])?.sql(again, ORDER)?;
        code.wrong(format!("order {}, for the same request", retry.order_id));
        code.sql(again, &["   commit"])?;
    }
    Some(code)
}
