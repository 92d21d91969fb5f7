//! Custom: build a strategy from four choices.
//!
//! Idea: choose whether to use a transaction, whether the read locks, what the write sets, and whether the
//! row count is checked. Many of the other single-row strategies are combinations of these.
//! Guarantee: that of the chosen combination.
//! Limits: a locking read outside a transaction releases its lock at once. A conditional write with an
//! ignored row count reports sales that did not happen.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Own, Purchase, Writing, Written};

/// Both buyers read before either writes. Any other steps run as they are reached.
const BOTH_READ_FIRST: &[&str] = &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];

/// The same interleaving inside transactions.
const BOTH_READ_AND_COMMIT: &[&str] = &[
    "buyer-1/read#1",
    "buyer-2/read#1",
    "buyer-1/write#1",
    "buyer-1/commit#1",
    "buyer-2/write#1",
    "buyer-2/commit#1",
];

const BOTH_READ: &str = "two buyers read before either writes";
const LOCK_IS_GONE: &str =
    "two buyers read before either writes: outside a transaction, the lock ends with the read";
const ASKS_NOBODY: &str = "two buyers read before either writes, and the write does not check the stock";
const READ_COMMITTED: &str =
    "two buyers read before either writes: READ COMMITTED lets a row change after it is read";
const REFUSED: &str = "in WAL mode, SQLite rejects a write from a stale snapshot (517) or while another \
    writer is active (5); the transaction is retried";
const LOCKED: &str = "every writer uses a locking read and holds the lock until the commit";
const SUBTRACTS: &str = "every writer subtracts in the UPDATE";
const GUARDED: &str = "every writer uses this condition";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "your-own",
    title: "Custom",
    idea: "Choose each part: the transaction, the read, the write and the row count check.",
    costs: "Depends on your choices.",
    fails: "Wherever your choices leave a protection out.",
    retries: true,
    guarantees: &[],
    ..About::PLAIN
};

/// The guarantees for each choice.
pub const CASES: &[GuaranteeCase] = &[
    about(&[], &[holds("no-wrong-refusal", "stock only decreases")]),
    // The write sets the computed value.
    about(
        &["writing=0", "transaction=0", "reading=0"],
        &[
            breaks("no-lost-update", BOTH_READ, BOTH_READ_FIRST),
            breaks("no-oversell", BOTH_READ, BOTH_READ_FIRST),
        ],
    ),
    about(
        &["writing=0", "transaction=0", "reading=1"],
        &[
            breaks("no-lost-update", LOCK_IS_GONE, BOTH_READ_FIRST),
            breaks("no-oversell", LOCK_IS_GONE, BOTH_READ_FIRST),
        ],
    ),
    about(
        &["writing=0", "transaction=1", "reading=0"],
        &[
            GuaranteeDecl::breaks("no-lost-update", POSTGRES, READ_COMMITTED, BOTH_READ_AND_COMMIT),
            GuaranteeDecl::refused("no-lost-update", SQLITE, REFUSED),
            GuaranteeDecl::breaks("no-oversell", POSTGRES, READ_COMMITTED, BOTH_READ_AND_COMMIT),
            GuaranteeDecl::refused("no-oversell", SQLITE, REFUSED),
        ],
    ),
    about(
        &["writing=0", "transaction=1", "reading=1"],
        &[holds("no-lost-update", LOCKED), holds("no-oversell", LOCKED)],
    ),
    // The write sets the computed value if the version matches.
    about(&["writing=1"], &[holds("no-lost-update", GUARDED), holds("no-oversell", GUARDED)]),
    // The write decrements.
    about(&["writing=2"], &[holds("no-lost-update", SUBTRACTS)]),
    about(&["writing=2", "transaction=0"], &[breaks("no-oversell", ASKS_NOBODY, BOTH_READ_FIRST)]),
    about(
        &["writing=2", "transaction=1", "reading=0"],
        &[
            GuaranteeDecl::breaks("no-oversell", POSTGRES, READ_COMMITTED, BOTH_READ_AND_COMMIT),
            GuaranteeDecl::refused("no-oversell", SQLITE, REFUSED),
        ],
    ),
    about(&["writing=2", "transaction=1", "reading=1"], &[holds("no-oversell", LOCKED)]),
    // The write decrements if enough stock is left.
    about(&["writing=3"], &[holds("no-lost-update", SUBTRACTS), holds("no-oversell", GUARDED)]),
    // Whether the row count is checked.
    about(&["no_row=1"], &[holds(ANSWERED, "the database responds; giving up counts as a response")]),
    about(&["no_row=0", "writing=0"], &[holds(ANSWERED, WRITES_ALWAYS)]),
    about(&["no_row=0", "writing=2"], &[holds(ANSWERED, WRITES_ALWAYS)]),
    about(&["no_row=0", "writing=1", "transaction=0"], UNNOTICED),
    about(&["no_row=0", "writing=1", "transaction=1", "reading=0"], UNNOTICED_IN_TRANSACTION),
    about(&["no_row=0", "writing=1", "transaction=1", "reading=1"], &[holds(ANSWERED, LOCKED)]),
    about(&["no_row=0", "writing=3", "transaction=0"], UNNOTICED),
    about(&["no_row=0", "writing=3", "transaction=1", "reading=0"], UNNOTICED_IN_TRANSACTION),
    about(&["no_row=0", "writing=3", "transaction=1", "reading=1"], &[holds(ANSWERED, LOCKED)]),
];

const ANSWERED: &str = "every-request-answered";
const WRITES_ALWAYS: &str = "the database responds, and this write has no condition that could fail";
const NOBODY_LOOKS: &str = "the second buyer's condition fails, but it is still told \u{201c}sold\u{201d}";

const UNNOTICED: &[GuaranteeDecl] = &[breaks(ANSWERED, NOBODY_LOOKS, BOTH_READ_FIRST)];
const UNNOTICED_IN_TRANSACTION: &[GuaranteeDecl] = &[
    GuaranteeDecl::breaks(ANSWERED, POSTGRES, NOBODY_LOOKS, BOTH_READ_AND_COMMIT),
    GuaranteeDecl::refused(ANSWERED, SQLITE, REFUSED),
];

const fn about(settings: &'static [&'static str], guarantees: &'static [GuaranteeDecl]) -> GuaranteeCase {
    GuaranteeCase { settings, trial: &[], guarantees }
}

const fn holds(invariant: &'static str, premises: &'static str) -> GuaranteeDecl {
    GuaranteeDecl::holds(invariant, EVERY_STORE, premises)
}

const fn breaks(
    invariant: &'static str,
    premises: &'static str,
    witness: &'static [&'static str],
) -> GuaranteeDecl {
    GuaranteeDecl::breaks(invariant, EVERY_STORE, premises, witness)
}

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    let own = ctx.own();
    loop {
        match attempt(ctx, buy, own).await {
            // The transaction was aborted, so its reads are invalid too.
            Err(Halt::Refused(_)) => ctx.rollback().await?,
            Err(halt) => return Err(halt),
            Ok(Some(outcome)) => return Ok(outcome),
            // Nothing was written, because the row had changed.
            Ok(None) => {}
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(ctx: &mut ActorContext, buy: &Purchase, own: Own) -> Result<Option<Outcome>, Halt> {
    if own.in_transaction {
        // On an engine without row locks, a locking read takes the database's write lock at `begin`.
        let isolation = if own.read_locks { Isolation::ToWrite } else { Isolation::Standard };
        ctx.begin(isolation).await?;
    }
    let seen = match own.read_locks {
        true => ctx.read_for_update(&buy.row).await?,
        false => ctx.read(&buy.row).await?,
    };
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return Ok(Some(Outcome::Refused(Reason::SoldOut)));
    }
    ctx.think().await?;
    let left = seen.amount - buy.quantity;
    let written = match own.writing {
        Writing::WorkedOut => ctx.write(buy, left).await?,
        Writing::IfUnchanged => ctx.write_if_version(buy, left, seen.version).await?,
        Writing::Subtract => ctx.take(buy).await?,
        Writing::SubtractIfEnough => ctx.take_if_enough(buy).await?,
    };
    if own.in_transaction {
        ctx.commit().await?;
    }
    Ok(match written {
        Written::Applied(_) => Some(Outcome::Done),
        _ if !own.looks_if_it_wrote => Some(Outcome::Done),
        Written::TooFew => Some(Outcome::Refused(Reason::SoldOut)),
        Written::Conflict | Written::Fenced => None,
    })
}
