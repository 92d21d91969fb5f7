//! Writes the listing of a buyer in a race by hand, as far as its latest attempt has come.

use model::shop::{Listing, Race, StepKind, Stock, Trace, TraceStep};

use super::Code;
use super::writes::{
    CHECKED_WRITE, FENCED_WRITE, IF_CONFLICT, IF_FENCED_OUT, IF_SOLD_OUT, RAISE_FENCE, READ, READ_VERSION,
    RELEASE, TRANSACTION_ALONE, UNLOCK, WRITE, commit_order, locking_read,
};

/// The listing up to the buyer's latest event; `None` if the trace lacks one of its statements.
pub(crate) fn latest_attempt(race: &Race, buyer: u64, trace: &Trace) -> Option<Listing> {
    let events = race.events.iter().filter(|event| event.buyer == buyer);
    let steps: Vec<&TraceStep> = events.map(|event| &event.step).collect();
    // A conflict ends an attempt.
    let attempt = steps.split_inclusive(|step| step.kind == StepKind::Conflict).next_back()?;
    let title = if attempt.len() < steps.len() { "retry" } else { "code so far" };
    let mut code = Code::new(format!("Buyer {buyer}'s {title}"), trace, true);
    let rival = Race::rival(buyer);
    let mut has_waited = false;
    for event in attempt {
        let step = trace.steps.iter().find(|step| step.seq == event.seq && step.stock == event.stock)?;
        match event.kind {
            StepKind::Waited => has_waited = true,
            StepKind::Read => read(&mut code, race.stock, trace, step, has_waited)?,
            _ => write(&mut code, race.stock, step, rival)?,
        }
    }
    if matches!(race.stock, Stock::None | Stock::Optimistic | Stock::RowLock | Stock::Mutex) {
        code.caveat(TRANSACTION_ALONE);
    }
    Some(code.listing)
}

/// The line of a lock that the service takes before it reads.
fn lock_comment(stock: Stock, step: &TraceStep) -> Option<String> {
    match stock {
        Stock::Mutex => Some(format!("+> -- lock the mutex of server {}", step.replica? + 1)),
        Stock::SingleWriter => Some(format!("+> -- wait in the queue of writer {}", step.writer? + 1)),
        Stock::DistributedLock | Stock::UnfencedLock => Some("+> -- take the lease".into()),
        Stock::None | Stock::Optimistic | Stock::RowLock | Stock::AtomicUpdate => None,
    }
}

fn read(code: &mut Code, stock: Stock, trace: &Trace, step: &TraceStep, has_waited: bool) -> Option<()> {
    if let Some(comment) = lock_comment(stock, step) {
        code.comment(step, &comment);
    }
    let seen = step.stock?;
    let outcome = match stock {
        Stock::Optimistic => format!("read {}, version {}", seen.amount, seen.version),
        _ if has_waited => format!("waited, then read {}", seen.amount),
        _ => format!("read {}", seen.amount),
    };
    match stock {
        Stock::RowLock => return locking_read(code, trace, step, outcome),
        Stock::Optimistic => code.sql(step, READ_VERSION)?.result(outcome),
        Stock::DistributedLock => {
            code.sql(step, RAISE_FENCE)?.result(outcome);
            code.comment(step, IF_FENCED_OUT);
        }
        _ => code.sql(step, READ)?.result(outcome),
    }
    code.comment(step, IF_SOLD_OUT);
    Some(())
}

fn write(code: &mut Code, stock: Stock, step: &TraceStep, rival: u64) -> Option<()> {
    const DECREMENT: &[&str] =
        &["+> update stock set amount = amount - 1, …", " >   where product = ?", "+>   and amount > 0"];
    // This statement may be missing: with a row lock, the transaction has begun before the read.
    code.sql(step, &["   begin"]);
    let update = match stock {
        Stock::Optimistic => CHECKED_WRITE,
        Stock::AtomicUpdate => DECREMENT,
        Stock::DistributedLock => FENCED_WRITE,
        _ => WRITE,
    };
    code.sql(step, update)?;
    match (step.stock, step.overwrote) {
        (Some(row), Some(_)) => code.wrong(format!("wrote {} over buyer {rival}'s update", row.amount)),
        (Some(row), None) => code.result(format!("wrote {}", row.amount)),
        (None, _) => code.result("0 rows"),
    }
    if let Some(comment) = no_rows_comment(stock) {
        code.comment(step, comment);
    }
    if step.kind == StepKind::Committed {
        commit_order(code, step)?;
        if let Some(comment) = unlock_comment(stock) {
            code.comment(step, comment);
        }
    }
    Some(())
}

/// The line that says what happens if the write's condition matches no row.
fn no_rows_comment(stock: Stock) -> Option<&'static str> {
    match stock {
        Stock::Optimistic | Stock::DistributedLock => Some(IF_CONFLICT),
        Stock::AtomicUpdate => Some("+  -- if 0 rows: roll back; sold out"),
        _ => None,
    }
}

/// The line that gives a lock back after the commit.
fn unlock_comment(stock: Stock) -> Option<&'static str> {
    match stock {
        Stock::Mutex => Some(UNLOCK),
        Stock::DistributedLock | Stock::UnfencedLock => Some(RELEASE),
        _ => None,
    }
}
