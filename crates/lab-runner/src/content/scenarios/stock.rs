//! The stock scenario: many buyers compete for few items.
//!
//! Each product has one counter row, and all buyers want the same few products. Runs show a lost update, an
//! oversell, and the cost of each way to prevent them.

use model::journal::event::{Counter, CounterRow, RowRef};
use model::spec::Spec;
use model::spec::catalog::Setting;
use model::spec::dice::NamedRng;
use model::spec::names::STOCK;
use smol_str::format_smolstr;

use super::{About, Actor, ActorTask, Only, Role, SETUP, Scenario, acting, setting};
use crate::Error;
use crate::backends::outages::CUT_NODE;
use crate::context::{
    ActorContext, Command, Halt, LOCK_TIMEOUT_SETTING, NO_ROW_SETTING, OPENED_SETTING, Purchase,
    READING_SETTING, TRANSACTION_SETTING, WRITING_SETTING,
};
use crate::strategies::{Play, Strategy};

/// Each purchase takes one unit, which keeps the numbers easy to follow.
const UNITS: i64 = 1;

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "stock",
    about,
    rows,
    tables: &[],
    actors,
    live,
    trial: &[("buyers", 3), ("purchases", 2), ("quantity", 4), ("think_ms", 3), ("crashes", 3)],
};

fn about() -> About {
    About {
        lab: "concurrency",
        title: "Lost update: many buyers, few items",
        description: "A shop stores the stock of each product in one row. Several buyers want the same product at \
                once. Each sale is recorded in the same transaction as its stock update, so sales and \
                remaining stock must add up.",
        settings: [custom_strategy_settings(), settings(), fault_settings(), single_writer_settings()]
            .concat(),
        invariants: vec!["no-lost-update", "no-oversell", "no-wrong-refusal", "every-request-answered"],
        faults: &[("pause", "buyer-1/read#1"), ("crash", "buyer-1/read#1"), (CUT_NODE, "buyer-1/read#1")],
        only: &[
            Only { by: |strategy| strategy.about.times_out, settings: &[LOCK_TIMEOUT_SETTING] },
            Only {
                by: Strategy::has_partitions,
                settings: &["consumers", "partitions", "rebalance", model::spec::settings::ACK_TIMEOUT_MS],
            },
            Only {
                by: Strategy::is_put_together,
                settings: &[TRANSACTION_SETTING, READING_SETTING, WRITING_SETTING, NO_ROW_SETTING],
            },
        ],
    }
}

/// The parameters of the custom strategy.
fn custom_strategy_settings() -> Vec<Setting> {
    vec![
        setting(TRANSACTION_SETTING, "Transaction")
            .help(
                "Whether the read and the write share one transaction, at the engine's default isolation \
                 level.",
            )
            .options(&[("nothing", "None"), ("transaction", "One transaction")]),
        setting(READING_SETTING, "Read type")
            .help(
                "Whether the read locks the row (select … for update). SQLite has no row locks; it takes the \
                 database's write lock when the transaction begins.",
            )
            .options(&[("plain", "Plain read"), ("locking", "Locking read")]),
        setting(WRITING_SETTING, "Write type")
            .help(
                "What the UPDATE sets, and under which condition. The computed value comes from the earlier \
                 read.",
            )
            .options(&[
                ("worked-out", "Set computed value"),
                ("if-unchanged", "Set computed value if version matches"),
                ("subtract", "Decrement"),
                ("subtract-if-enough", "Decrement if enough stock"),
            ]),
        setting(NO_ROW_SETTING, "Row count")
            .help(
                "An UPDATE whose condition is false succeeds with a row count of 0. A buyer that checks the \
                 count reads again, or reports that the product is sold out.",
            )
            .options(&[("unnoticed", "Ignored"), ("noticed", "Checked")]),
    ]
}

fn settings() -> Vec<Setting> {
    vec![
        setting("buyers", "Buyers")
            .help("Number of concurrent buyers, each with its own connection.")
            .range(1..=64, "buyers")
            .default(2),
        setting("purchases", "Purchases each")
            .help("Purchases that each buyer makes, one after another.")
            .range(1..=1_000, "purchases")
            .default(1),
        setting("products", "Products")
            .help("Number of products. Fewer products mean more contention.")
            .range(1..=100, "products")
            .default(1),
        setting("quantity", "Units in stock")
            .help("Initial stock of each product.")
            .range(1..=1_000_000, "units")
            .default(1),
        setting("think_ms", "Think time")
            .help("Average delay between a buyer's read and its write.")
            .range(0..=1_000, "ms")
            .default(20),
        setting(LOCK_TIMEOUT_SETTING, "Lock timeout")
            .help(
                "How long a buyer waits for one lock holder before PostgreSQL returns an error. Behind \
                 several holders, the total wait can be longer. Pausing a live run does not stop this timer.",
            )
            .range(1..=1_000, "ms")
            .default(10),
        setting(OPENED_SETTING, "Single-write transactions")
            .help(
                "How a write outside a larger transaction runs. Autocommit is one step. Explicit BEGIN and \
                 COMMIT are separate steps that you can interleave, and the lock is held until the commit.",
            )
            .options(&[("one-step", "Autocommit"), ("opened", "Explicit BEGIN and COMMIT")]),
    ]
}

/// The fault parameters.
fn fault_settings() -> Vec<Setting> {
    vec![
        setting("outsider", "Unprotected writer")
            .help("Adds a buyer that reads and writes without the strategy's protection.")
            .range(0..=1, "unprotected writers")
            .default(0),
        setting("lease_ms", "Lease duration")
            .help(
                "The lifetime of a distributed lock. A process pause lasts twice as long. The lease table \
                 never renews a lease. With ZooKeeper and Raft, the client renews it and loses it after this \
                 much silence (at least a second in a live run).",
            )
            .range(20..=10_000, "ms")
            .default(200),
        setting("pauses", "Process pause rate")
            .help(
                "Chance that a process pauses before a step for two lease durations, without noticing. The \
                 seed picks the steps, at most three per process.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("crashes", "Crash rate")
            .help("Chance that a process crashes before a step and restarts.")
            .range(0..=50, "%")
            .default(0),
    ]
}

/// The parameters of the single-writer strategies.
fn single_writer_settings() -> Vec<Setting> {
    vec![
        setting("consumers", "Command consumers")
            .help("Number of consumers that execute the buyers' commands. Single-writer strategies only.")
            .range(1..=8, "consumers")
            .default(2),
        setting("partitions", "Partitions")
            .help("Number of partitions for the commands. Single-writer strategies only.")
            .range(1..=16, "partitions")
            .default(2),
        acting::ack_timeout(),
        setting("rebalance", "Rebalance")
            .help(
                "Reassign a partition to the next consumer when its owner is silent for the ack timeout. \
                 Single-writer strategies only.",
            )
            .off_by_default(),
    ]
}

fn rows(spec: &Spec) -> Vec<CounterRow> {
    let amount = i64::try_from(spec.setting("quantity")).unwrap_or(i64::MAX);
    let counter = Counter { amount, version: 1, last_op: SETUP.into() };
    (0..spec.setting("products"))
        .map(|number| CounterRow { row: product(number), counter: counter.clone(), unit_of: None })
        .collect()
}

/// Returns the same stock with a row for each unit.
pub fn unit_rows(products: &[CounterRow]) -> Vec<CounterRow> {
    let units = |product: &CounterRow| {
        let row = product.row.clone();
        let counter = Counter { amount: 1, ..product.counter.clone() };
        (1..=product.counter.amount).map(move |number| CounterRow {
            row: RowRef { table: row.table.clone(), key: format!("{}.{number:03}", row.key).into() },
            counter: counter.clone(),
            unit_of: Some(row.clone()),
        })
    };
    products.iter().flat_map(units).collect()
}

/// The buyers, then the unprotected writer, then the command consumers.
fn actors(spec: &Spec) -> Vec<Actor> {
    let buyers = spec.setting("buyers");
    let buyer = |number| {
        let role = Role::Buyer(usize::try_from(number).unwrap_or_default());
        Actor { name: format!("buyer-{}", number + 1).into(), role }
    };
    let outsider = Role::Outsider(usize::try_from(buyers).unwrap_or_default());
    let outsider = (spec.setting("outsider") == 1).then(|| Actor { name: "outsider".into(), role: outsider });
    let consumer =
        |number| Actor { name: format!("consumer-{}", number + 1).into(), role: Role::Consumer(number) };
    (0..buyers).map(buyer).chain(outsider).chain((0..spec.setting("consumers")).map(consumer)).collect()
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    match (actor.role, &strategy.play) {
        (Role::Buyer(number), Play::Carry(_)) => Box::pin(send_commands(ctx, number)),
        (Role::Consumer(number), Play::Carry(carry)) => {
            let carry = *carry;
            Box::pin(acting::consume(ctx, number, move |ctx, delivery| {
                let command = Command::of(delivery, STOCK);
                ctx.set_operation(&command.operation());
                Box::pin(async move { carry(ctx, &command).await })
            }))
        }
        _ => Box::pin(buy_all(ctx, strategy, actor)),
    }
}

/// Runs a buyer that sends a command for each purchase and waits for the reply.
async fn send_commands(mut ctx: ActorContext, number: usize) -> Result<(), Error> {
    ctx.start().await?;
    for (index, purchase) in purchases(ctx.spec(), number).iter().enumerate() {
        let operation = format_smolstr!("{}.{}", ctx.actor(), index + 1);
        ctx.begin_operation(operation.clone(), purchase.row.clone(), purchase.quantity).await?;
        acting::publish(&mut ctx, &Command::message(&operation, purchase)).await?;
        let outcome = ctx.await_answer().await?;
        ctx.end_operation(Ok(outcome)).await?;
    }
    ctx.finish().await
}

/// Runs a buyer's purchases in sequence.
async fn buy_all(mut ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> Result<(), Error> {
    let (Role::Buyer(number) | Role::Outsider(number), Play::Buy(buy) | Play::BuyUnits(buy)) =
        (actor.role, &strategy.play)
    else {
        return Err(Error::new(format!("{} cannot buy with strategy {}", actor.name, strategy.about.name)));
    };
    ctx.start().await?;
    for (index, purchase) in purchases(ctx.spec(), number).iter().enumerate() {
        let operation = format_smolstr!("{}.{}", actor.name, index + 1);
        ctx.begin_operation(operation, purchase.row.clone(), purchase.quantity).await?;
        let result = buy(&mut ctx, purchase).await;
        let died = matches!(result, Err(Halt::Crashed));
        ctx.end_operation(result).await?;
        if died {
            ctx.restart().await?;
        }
    }
    ctx.finish().await
}

fn purchases(spec: &Spec, actor: usize) -> Vec<Purchase> {
    let dice = NamedRng::new(spec.seed);
    let product_of = |index: u64| {
        let name = ["product", &actor.to_string(), &index.to_string()];
        product(dice.below(&name, spec.setting("products")))
    };
    (0..spec.setting("purchases")).map(|index| Purchase { row: product_of(index), quantity: UNITS }).collect()
}

/// Returns a product's row. Keys are padded, so that key order is number order.
fn product(number: u64) -> RowRef {
    RowRef { table: STOCK.into(), key: format!("sku-{:03}", number + 1).into() }
}
