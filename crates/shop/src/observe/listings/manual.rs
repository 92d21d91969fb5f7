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
    let attempt = steps.split_inclusive(|step| step.kind == StepKind::Conflict).next_back()?;
    let title = if attempt.len() < steps.len() { "retry" } else { "code so far" };
    let mut code = Code::new(format!("Buyer {buyer}'s {title}"), trace, true);
    let (rival, mut has_waited) = (Race::rival(buyer), false);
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
    // A row lock has begun its transaction before the read.
    code.sql(step, &["   begin"]);
    match stock {
        Stock::Optimistic => code.sql(step, CHECKED_WRITE)?,
        Stock::AtomicUpdate => code.sql(step, DECREMENT)?,
        Stock::DistributedLock => code.sql(step, FENCED_WRITE)?,
        _ => code.sql(step, WRITE)?,
    };
    match (step.stock, step.overwrote) {
        (Some(row), Some(_)) => code.wrong(format!("wrote {} over buyer {rival}'s update", row.amount)),
        (Some(row), None) => code.result(format!("wrote {}", row.amount)),
        (None, _) => code.result("0 rows"),
    }
    match stock {
        Stock::Optimistic | Stock::DistributedLock => code.comment(step, IF_CONFLICT),
        Stock::AtomicUpdate => code.comment(step, "+  -- if 0 rows: roll back; sold out"),
        _ => &mut *code,
    };
    if step.kind == StepKind::Committed {
        commit_order(code, step)?;
        match stock {
            Stock::Mutex => code.comment(step, UNLOCK),
            Stock::DistributedLock | Stock::UnfencedLock => code.comment(step, RELEASE),
            _ => code,
        };
    }
    Some(())
}
