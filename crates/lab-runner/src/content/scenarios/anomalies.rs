//! The anomalies scenario: transactions that produce the standard isolation anomalies.
//!
//! There are ten scripts on a table with two rows, after Martin Kleppmann's Hermitage
//! (<https://github.com/ept/hermitage>). Each interleaves two or three transactions so that an anomaly occurs
//! if the engine allows it. The strategy is the isolation level. A run shows whether the level prevents the
//! anomaly by blocking, by an error or by a snapshot.

use model::journal::event::{Counter, CounterRow, RowRef};
use model::spec::Spec;
use model::spec::catalog::Setting;
use model::spec::dice::NamedRng;
use model::spec::names::TEST;

use super::{About, Actor, ActorTask, Role, SETUP, Scenario, setting};
use crate::Error;
use crate::context::{ActorContext, Halt};
use crate::strategies::{Open, Play, Strategy};

/// The initial rows, by key.
const ROWS: [(&str, i64); 2] = [("1", 10), ("2", 20)];

/// One statement of a script.
#[derive(Debug, Clone, Copy)]
enum Op {
    Read(&'static str),
    ReadAll,
    ReadMultiplesOf(i64),
    Set(&'static str, i64),
    Insert(&'static str, i64),
    /// Ends the transaction in place of a commit.
    Rollback,
}

use Op::{Insert, Read, ReadAll, ReadMultiplesOf, Rollback, Set};

/// The statements of each transaction. An empty third transaction is omitted.
type Script = [&'static [Op]; 3];

/// The scripts, in the order of the `anomaly` parameter, from 1.
const SCRIPTS: [Script; 10] = [
    // G0: both write both rows.
    [&[Set("1", 11), Set("2", 21)], &[Set("1", 12), Set("2", 22)], &[]],
    // G1a: one reads a value that the other rolls back.
    [&[Set("1", 101), Rollback], &[Read("1"), Read("1")], &[]],
    // G1b: one reads a value that the other overwrites before committing.
    [&[Set("1", 101), Set("1", 11)], &[Read("1"), Read("1")], &[]],
    // G1c: each reads what the other one writes.
    [&[Set("1", 11), Read("2")], &[Set("2", 22), Read("1")], &[]],
    // OTV: a third transaction sees the first, and then possibly half of the second.
    [&[Set("1", 11), Set("2", 19)], &[Set("1", 12), Set("2", 18)], &[ReadAll, ReadAll, ReadAll]],
    // PMP: the same query runs twice, with an insert in between.
    [&[ReadMultiplesOf(3), ReadMultiplesOf(3)], &[Insert("3", 30)], &[]],
    // P4: both read, then both write.
    [&[Read("1"), Set("1", 11)], &[Read("1"), Set("1", 12)], &[]],
    // G-single: one row from before the other's commit, one from after it.
    [&[Read("1"), Read("2")], &[Read("1"), Read("2"), Set("1", 12), Set("2", 18)], &[]],
    // G2-item: both read both rows, and write one each.
    [&[Read("1"), Read("2"), Set("1", 11)], &[Read("1"), Read("2"), Set("2", 21)], &[]],
    // G2: both query for rows that do not exist, and insert one each.
    [&[ReadMultiplesOf(3), Insert("3", 30)], &[ReadMultiplesOf(3), Insert("4", 42)], &[]],
];

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario =
    Scenario { name: "anomalies", about, rows, tables: &[], actors, live, trial: &[("anomaly", 0)] };

fn about() -> About {
    About {
        lab: "concurrency",
        title: "Isolation anomalies",
        description: "Two or three transactions run on a table with two rows, at the isolation level that you \
                choose. The anomaly table uses an interleaving that produces each anomaly wherever the \
                engine allows it. In live and seeded runs, the anomaly appears only sometimes. The names \
                come from Adya (G0 to G2), Berenson (P4) and Kleppmann's Hermitage (OTV, PMP).",
        settings: settings(),
        invariants: vec![
            "no-dirty-write",
            "no-aborted-read",
            "no-intermediate-read",
            "no-circular-flow",
            "no-vanishing-transaction",
            "no-predicate-phantom",
            "no-lost-write",
            "no-read-skew",
            "no-write-skew",
            "no-anti-dependency-cycle",
        ],
        faults: &[],
        only: &[],
    }
}

/// The values of the `anomaly` parameter: a random script, then each script in order.
const ANOMALIES: [(&str, &str); 11] = [
    ("drawn", "Random (from the seed)"),
    ("g0", "G0: dirty write"),
    ("g1a", "G1a: aborted read"),
    ("g1b", "G1b: intermediate read"),
    ("g1c", "G1c: circular information flow"),
    ("otv", "OTV: observed transaction vanishes"),
    ("pmp", "PMP: phantom read"),
    ("p4", "P4: lost update"),
    ("g-single", "G-single: read skew"),
    ("g2-item", "G2-item: write skew"),
    ("g2", "G2: anti-dependency cycle"),
];
/// The default script: P4, the lost update of the lab's first scenario.
const DEFAULT: u64 = 7;

fn settings() -> Vec<Setting> {
    let help = "The anomaly that the transactions try to produce.";
    vec![Setting { default: DEFAULT, ..setting("anomaly", "Anomaly").help(help).options(&ANOMALIES) }]
}

fn rows(_: &Spec) -> Vec<CounterRow> {
    let counter = |amount| Counter { amount, version: 1, last_op: SETUP.into() };
    ROWS.map(|(key, amount)| CounterRow { row: row(key), counter: counter(amount), unit_of: None }).to_vec()
}

fn row(key: &str) -> RowRef {
    RowRef { table: TEST.into(), key: key.into() }
}

fn script(spec: &Spec) -> &'static Script {
    let drawn = || NamedRng::new(spec.seed).below(&["anomaly"], SCRIPTS.len() as u64);
    let index = spec.setting("anomaly").checked_sub(1).unwrap_or_else(drawn);
    &SCRIPTS[usize::try_from(index).unwrap_or_default() % SCRIPTS.len()]
}

fn actors(spec: &Spec) -> Vec<Actor> {
    let acts = script(spec).iter().enumerate().filter(|(_, ops)| !ops.is_empty());
    let session =
        |number| Actor { name: format!("session-{}", number + 1).into(), role: Role::Session(number) };
    acts.map(|(number, _)| session(number)).collect()
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    Box::pin(play(ctx, strategy, actor))
}

/// Runs a session's one transaction. An aborted transaction rolls back and is not retried.
async fn play(mut ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> Result<(), Error> {
    let (Role::Session(number), Play::Open(open)) = (actor.role, &strategy.play) else {
        return Err(Error::new(format!(
            "{} cannot run a script with strategy {}",
            actor.name, strategy.about.name
        )));
    };
    let ops = script(ctx.spec())[number];
    ctx.start().await?;
    ctx.set_operation(&format!("transaction-{}", number + 1));
    let ended = match transact(&mut ctx, *open, ops).await {
        Err(Halt::Refused(_)) => ctx.rollback().await,
        other => other,
    };
    ended.map_err(Halt::into_error)?;
    ctx.finish().await
}

async fn transact(ctx: &mut ActorContext, open: Open, ops: &[Op]) -> Result<(), Halt> {
    open(ctx).await?;
    for op in ops {
        match *op {
            Read(key) => ctx.read(&row(key)).await.map(drop)?,
            ReadAll => ctx.select(None).await.map(drop)?,
            ReadMultiplesOf(number) => ctx.select(Some(number)).await.map(drop)?,
            Set(key, amount) => ctx.set(&row(key), amount).await?,
            Insert(key, amount) => ctx.insert(&row(key), amount).await?,
            Rollback => return ctx.rollback().await,
        }
    }
    ctx.commit().await
}
