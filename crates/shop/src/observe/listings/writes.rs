//! Writes the listings of the scenes in which the order service decides.

use model::shop::{StepKind, Stock, Trace, TraceStep};

use super::{Code, Played, first};

pub(super) const READ: &[&str] = &[" > select amount, … from stock", " >   where product = ?"];
pub(crate) const READ_VERSION: &[&str] =
    &[" > select amount, version, … from stock", " >   where product = ?"];
pub(super) const WRITE: &[&str] =
    &[" > update stock set amount = ?, … -- as read, minus 1", " >   where product = ?"];
pub(crate) const CHECKED_WRITE: &[&str] = &[
    " > update stock set amount = ?, -- as read, minus 1",
    "+>   version = version + 1, …",
    " >   where product = ?",
    "+>   and version = ? -- as read",
];
pub(crate) const RAISE_FENCE: &[&str] = &[
    "+> update stock set fence = ? -- commits on its own",
    "+>   where product = ? and fence < ? -- token",
    "+>   returning amount, …",
];
pub(crate) const FENCED_WRITE: &[&str] = &[WRITE[0], WRITE[1], "+>   and fence = ?"];
pub(crate) const IF_FENCED_OUT: &str = "+  -- if 0 rows: start again with a new lease";
pub(crate) const IF_CONFLICT: &str = "+> -- if 0 rows: roll back, and start again";
pub(crate) const IF_SOLD_OUT: &str = "   -- if amount < 1: stop, sold out";
pub(crate) const UNLOCK: &str = "   -- unlock the mutex, also after a stop or an error";
pub(crate) const RELEASE: &str = "   -- always release the lease, if it is still yours";
pub(crate) const TRANSACTION_ALONE: &str =
    "A transaction alone is no fix: a plain select after “begin” still loses the update at READ COMMITTED.";

/// The second order to commit, which meets the write of the first.
pub(super) fn race(&Played { verdict, traces, .. }: &Played<'_>) -> Option<Code> {
    let written_version = |trace: &Trace| first(trace, StepKind::Committed)?.stock.map(|row| row.version);
    let trace = traces.iter().find(|trace| written_version(trace) == Some(2))?;
    let read = first(trace, StepKind::Read)?;
    let commit = first(trace, StepKind::Committed)?;
    let mut code = Code::new(format!("Buyer {}, the second to write", trace.order_id), trace, true);
    code.caveat(TRANSACTION_ALONE);
    match verdict.protections.stock {
        Stock::Optimistic => check_version(&mut code, trace, read, commit)?,
        Stock::RowLock => lock_row(&mut code, trace, read, commit)?,
        Stock::Mutex => {
            let locked = first(trace, StepKind::Locked)?;
            code.comment(locked, &format!(" > -- lock the mutex of server {}", locked.replica? + 1));
            code.result(wait_of(trace));
            read_then_write(&mut code, read, commit)?;
            code.comment(commit, UNLOCK);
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
    code.comment(read, IF_SOLD_OUT);
    code.sql(commit, &["   begin"])?;
    write(code, commit)?;
    commit_order(code, commit)
}

/// The write that checks nothing.
fn write(code: &mut Code, commit: &TraceStep) -> Option<()> {
    let amount = commit.stock?.amount;
    code.sql(commit, WRITE)?;
    match commit.overwrote {
        Some(other) => code.wrong(format!("wrote {amount} over buyer {other}'s update")),
        None => code.result(format!("wrote {amount}")),
    }
    Some(())
}

pub(crate) fn commit_order(code: &mut Code, commit: &TraceStep) -> Option<()> {
    code.sql(commit, &["   insert into orders …"])?;
    code.sql(commit, &["   commit"])?;
    Some(())
}

fn check_version(code: &mut Code, trace: &Trace, read: &TraceStep, commit: &TraceStep) -> Option<()> {
    let conflict = first(trace, StepKind::Conflict)?;
    let seen = read.stock?;
    code.sql(read, READ_VERSION)?;
    code.result(format!("read {}, version {}", seen.amount, seen.version));
    code.comment(read, IF_SOLD_OUT);
    code.sql(conflict, &["   begin"])?;
    code.sql(conflict, CHECKED_WRITE)?.result("0 rows: it has changed");
    code.comment(first(trace, StepKind::Retry)?, IF_CONFLICT);
    commit_order(code, commit)?;
    code.result(retry_of(trace, commit)?);
    Some(())
}

fn retry_of(trace: &Trace, commit: &TraceStep) -> Option<String> {
    let read = trace.steps.iter().rfind(|step| step.kind == StepKind::Read)?;
    Some(format!("the retry read {}, wrote {}", read.stock?.amount, commit.stock?.amount))
}

/// Begins a transaction, and reads under a lock. SQLite locks with its `begin`, and PostgreSQL with the read.
pub(crate) fn locking_read(code: &mut Code, trace: &Trace, read: &TraceStep, outcome: String) -> Option<()> {
    if code.sql(read, &["+  begin immediate -- SQLite's lock; PostgreSQL: begin"]).is_some() {
        code.sql(read, READ)?.result(outcome);
        code.comment(read, "+>   for update -- PostgreSQL's lock; not run on SQLite");
    } else {
        add_first_begin(code, trace)?;
        code.sql(read, &[READ, &["+>   for update"]].concat())?.result(outcome);
    }
    code.comment(read, "   -- if amount < 1: roll back, sold out");
    Some(())
}

/// Adds the trace's first `begin`. If the read had to wait, that statement belongs to the wait's step.
fn add_first_begin(code: &mut Code, trace: &Trace) -> Option<()> {
    for step in &trace.steps {
        if code.sql(step, &["   begin"]).is_some() {
            return Some(());
        }
    }
    None
}

fn lock_row(code: &mut Code, trace: &Trace, read: &TraceStep, commit: &TraceStep) -> Option<()> {
    let wait = if first(trace, StepKind::Waited).is_some() { "waited, then " } else { "" };
    locking_read(code, trace, read, format!("{wait}read {}", read.stock?.amount))?;
    write(code, commit)?;
    commit_order(code, commit)
}

pub(crate) fn paused_holder(&Played { trace, is_intact: is_fenced, .. }: &Played<'_>) -> Option<Code> {
    let read = first(trace, StepKind::Read)?;
    let commit = first(trace, StepKind::Committed)?;
    let locked = first(trace, StepKind::Locked)?;
    let mut code = Code::new(format!("Buyer {}, the holder that pauses", trace.order_id), trace, is_fenced);
    code.comment(locked, "   -- take the lease; each has a higher token");
    code.result(format!("token {}", locked.token?));
    code.sql(read, if is_fenced { RAISE_FENCE } else { READ })?;
    code.result(format!("read {}", read.stock?.amount));
    code.comment(read, IF_FENCED_OUT);
    code.comment(read, IF_SOLD_OUT);
    code.comment(first(trace, StepKind::Paused)?, "   -- a long pause; the lease expires");
    if is_fenced {
        let refused = first(trace, StepKind::Conflict)?;
        code.sql(refused, &["   begin"])?;
        code.sql(refused, FENCED_WRITE)?;
        code.result(format!("0 rows: the row has token {}", refused.fence?));
        code.comment(first(trace, StepKind::Retry)?, IF_CONFLICT);
    } else {
        code.sql(commit, &["   begin"])?;
        write(&mut code, commit)?;
    }
    commit_order(&mut code, commit)?;
    if is_fenced {
        code.result(retry_of(trace, commit)?);
    }
    code.comment(commit, RELEASE);
    Some(code)
}

/// The order at the end of the longest queue.
pub(crate) fn queued_order(&Played { verdict, traces, .. }: &Played<'_>) -> Option<Code> {
    let trace = traces.iter().max_by_key(|trace| first(trace, StepKind::Queued)?.ahead)?;
    let queued = first(trace, StepKind::Queued)?;
    let product = trace.steps.first()?.product.as_deref()?;
    let writer = queued.writer? + 1;
    let mut code = Code::new(format!("Order {}, the last in its queue", trace.order_id), trace, false);
    code.comment(queued, &format!("   -- the hash of '{product}' picks writer {writer}"));
    code.comment(queued, &format!(" > -- wait in the queue of writer {writer}"));
    code.result(format!("{} ahead; answered after {} ms", queued.ahead?, verdict.slowest_ms.get(product)?));
    read_then_write(&mut code, first(trace, StepKind::Read)?, first(trace, StepKind::Committed)?)?;
    code.caveat("This is safe only if one writer, across all servers, makes every write to the product, one at a time.");
    Some(code)
}

pub(crate) fn retried_request(played: &Played<'_>) -> Option<Code> {
    const CLAIM_KEY: &[&str] = &[
        "+> insert into requests (id, order_id, request)",
        "+>   values (?, ?, …)",
        "+>   on conflict (id) do nothing -- the client's key",
    ];
    const LOOK_UP: &[&str] = &["+> select r.order_id, r.request, … from requests r …", "+>   where r.id = ?"];
    const ORDER: &[&str] = &[" > insert into orders …"];
    let request = played.trace;
    let retry = played.traces.get(1)?;
    let has_key = played.is_intact;
    let placed = first(request, StepKind::Committed)?;
    let mut code = Code::new("The order service, on the request and its retry", request, has_key);
    code.comment(placed, "+  -- make the order's id first; the key's row needs it");
    code.sql(placed, &["   begin"])?;
    code.sql(placed, CLAIM_KEY)?;
    code.comment(placed, "+> -- if 0 rows: roll back, and go to “key is known”");
    code.sql(placed, ORDER)?.result(format!("order {}", request.order_id));
    code.sql(placed, &["   commit"])?;
    code.comment(first(request, StepKind::ResponseLost)?, "   -- no response, so the customer retries");
    if let Some(replayed) = first(retry, StepKind::Replayed) {
        code.comment(replayed, "+  -- if the key is known:");
        code.sql(replayed, LOOK_UP)?;
        code.comment(replayed, "+  -- if the stored request differs: refuse this one");
        code.comment(replayed, "+  -- else: return that order");
        code.result(format!("the retry gets order {}", replayed.other_order?));
        code.caveat("A key belongs to one customer. Prefix it with the customer's id, or one customer can get another's order.");
    } else {
        let again = first(retry, StepKind::Committed)?;
        code.sql(again, &["   begin"])?;
        code.sql(again, ORDER)?;
        code.wrong(format!("order {}, for the same request", retry.order_id));
        code.sql(again, &["   commit"])?;
    }
    Some(code)
}
