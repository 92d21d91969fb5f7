//! Single writer, fenced: the row learns of a partition's new owner before that one reads, and a command is carried out
//! once.
//!
//! Idea: each owner of a partition has a generation, which rises whenever the partition changes hands. The owner first
//! raises the fence in the row to its generation, and reads in the same statement; its write says `where fence =
//! generation`. The command's id goes into an inbox in the transaction of the write.
//! What it promises: no update is lost and nothing is oversold, through rebalances, standstills and redeliveries. The
//! fence turns the old owner's late write away; the inbox turns away what was carried out before.
//! How it still fails: never wrongly. It holds for as long as the inbox keeps its ids, and a writer without the fence is
//! not stopped.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Command, Halt, Isolation, Written};

const PREMISES: &str = "every writer stores and checks its fencing token, generations come from one broker, \
    and the inbox retains every ID";

/// What it says of itself.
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
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, PREMISES),
        Cell::holds("no-oversell", EVERY_STORE, PREMISES),
        Cell::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        Cell::holds(
            "every-request-answered",
            EVERY_STORE,
            "the broker redelivers unacknowledged commands, and crashed processes restart",
        ),
    ],
    ..About::PLAIN
};

/// Carries out a command.
pub async fn carry(bench: &mut Bench, command: &Command) -> Result<(), Halt> {
    // From here on no older owner can write the row: what is read stays true until a newer one comes.
    let Some(seen) = bench.raise_generation(command).await? else {
        // The partition has another owner, and so has the command: there is nothing to answer.
        return Ok(());
    };
    let buy = &command.purchase;
    bench.think().await?;
    bench.begin(Isolation::Standard).await?;
    if !bench.remember(&command.delivery.message).await? {
        bench.rollback().await?;
        return bench.answer(command, Outcome::Done).await;
    }
    // A refusal is not remembered: units only ever leave, so a command that comes again is refused again.
    if seen.amount < buy.quantity {
        bench.rollback().await?;
        return bench.answer(command, Outcome::Refused(Reason::SoldOut)).await;
    }
    if bench.write_if_generation(command, seen.amount - buy.quantity).await? == Written::Fenced {
        return bench.rollback().await;
    }
    bench.commit().await?;
    bench.answer(command, Outcome::Done).await
}
