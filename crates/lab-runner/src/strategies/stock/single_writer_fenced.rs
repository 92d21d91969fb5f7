//! Single writer with a fencing token: old owners are rejected, and an inbox skips duplicates.
//!
//! Idea: a partition's generation increases with every reassignment. The owner stores its generation in the
//! row and reads in the same statement. Its write says `where fence = generation`, and the same transaction
//! stores the command's ID in an inbox.
//! Guarantee: no lost update and no oversell, despite rebalances, process pauses and redeliveries.
//! Limits: the inbox must retain its IDs. A writer that ignores the token is not stopped.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Command, Halt, Isolation, Written};

const PREMISES: &str = "every writer stores and checks its fencing token, generations come from one broker, \
    and the inbox retains every ID";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "single-writer-fenced",
    title: "Single writer with fencing token",
    idea: "Each new partition owner has a higher generation. It stores that in the row before reading, \
           writes only if it is still there, and stores the command's ID in the same transaction.",
    costs: "The costs of the single writer, plus two writes per command: the fencing token and the inbox \
            row.",
    fails: "When a writer ignores the token. An old owner is rejected safely, and the new owner executes \
            the command.",
    by_key: true,
    trial: &["pauses=8", "crashes=8", "rebalance=1"],
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-oversell", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds(
            "every-request-answered",
            EVERY_STORE,
            "the broker redelivers unacknowledged commands, and crashed processes restart",
        ),
    ],
    ..About::PLAIN
};

/// Executes one command.
pub async fn carry(ctx: &mut ActorContext, command: &Command) -> Result<(), Halt> {
    // Older owners can no longer write the row. The read stays valid until a newer owner arrives.
    let Some(seen) = ctx.raise_generation(command).await? else {
        // The partition has a new owner, which will execute the command and reply.
        return Ok(());
    };
    let buy = &command.purchase;
    ctx.think().await?;
    ctx.begin(Isolation::Standard).await?;
    if !ctx.remember(&command.delivery.message).await? {
        ctx.rollback().await?;
        return ctx.answer(command, Outcome::Done).await;
    }
    // A refusal need not be stored: stock only decreases, so a redelivered command is refused again.
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return ctx.answer(command, Outcome::Refused(Reason::SoldOut)).await;
    }
    if ctx.write_if_generation(command, seen.amount - buy.quantity).await? == Written::Fenced {
        return ctx.rollback().await;
    }
    ctx.commit().await?;
    ctx.answer(command, Outcome::Done).await
}
