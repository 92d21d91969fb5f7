//! The transfer scenario: money moves between two account rows.
//!
//! A customer with one account may not overdraw it. A customer with two may overdraw one if the other covers
//! it, so a transfer reads a row that it does not write. Runs show write skew, and the deadlock caused by
//! locking rows in different orders.

use model::journal::event::{Counter, CounterRow, RowRef};
use model::spec::Spec;
use model::spec::catalog::Setting;
use model::spec::dice::NamedRng;
use model::spec::names::ACCOUNTS;
use model::spec::settings::ORDERS;
use smol_str::format_smolstr;

use super::{About, Actor, ActorTask, Role, SETUP, Scenario, setting};
use crate::Error;
use crate::context::{ActorContext, Halt, Transfer};
use crate::strategies::{Play, Strategy};

/// A transfer from a two-account customer takes 150% of one balance, so only one transfer is covered.
const FROM_JOINT_PERCENT: i64 = 150;
/// A transfer from a one-account customer takes most of the balance, so only one transfer is covered.
const FROM_ONLY_PERCENT: i64 = 80;
/// The values of the pattern parameter. With 0, the seed picks each transfer.
const JOINT: u64 = 1;
const SINGLE: u64 = 2;
const CROSSING: u64 = 3;

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "transfer",
    about,
    rows,
    tables: &[],
    actors,
    live,
    trial: &[("tellers", 3), ("transfers", 2), ("orders", 0), ("think_ms", 3), ("crashes", 2)],
};

fn about() -> About {
    About {
        lab: "concurrency",
        title: "Write skew: bank transfers",
        description: "A bank transfers money between accounts. A customer with two accounts, a and b, may \
                overdraw one if the other covers it. A teller takes 1.5 times the initial balance from such \
                an account, so two concurrent transfers can break the rule together: write skew. Each \
                balance change is recorded as a posting in the same transaction, so balances and postings \
                must agree.",
        settings: settings(),
        invariants: vec![
            "money-conserved",
            "no-account-below-zero",
            "joint-limit-kept",
            "every-request-answered",
        ],
        faults: &[("crash", "teller-1/write#2")],
        only: &[],
    }
}

fn settings() -> Vec<Setting> {
    vec![
        setting("tellers", "Tellers")
            .help("Number of concurrent tellers, each with its own connection.")
            .range(1..=64, "tellers")
            .default(2),
        setting("transfers", "Transfers each")
            .help("Transfers that each teller makes, one after another.")
            .range(1..=1_000, "transfers")
            .default(1),
        pattern(),
        setting("pairs", "Two-account customers")
            .help("Number of customers with accounts a and b.")
            .range(1..=20, "customers")
            .default(1),
        setting("singles", "One-account customers")
            .help("Number of customers with a single account.")
            .range(2..=100, "customers")
            .default(2),
        setting("balance", "Initial balance")
            .help("The balance of each account at the start.")
            .range(2..=1_000_000, "units")
            .default(100),
        setting("think_ms", "Think time")
            .help("Average delay between a teller's reads and its writes.")
            .range(0..=1_000, "ms")
            .default(0),
        setting("outsider", "Unprotected writer")
            .help("Adds a teller that reads and writes without the strategy's protection.")
            .range(0..=1, "unprotected writers")
            .default(0),
        setting("crashes", "Crash rate")
            .help("Chance that a teller crashes before a step.")
            .range(0..=50, "%")
            .default(0),
    ]
}

/// The parameter that selects the accounts of each transfer.
fn pattern() -> Setting {
    let help = "Transfers from both accounts of a customer can cause write skew. Transfers from one account \
        can lose an update. Opposite transfers can deadlock.";
    let patterns = [
        ("drawn", "Random (from the seed)"),
        ("joint", "From both accounts of a customer"),
        ("single", "All from one account"),
        ("crossing", "In opposite directions"),
    ];
    Setting { default: JOINT, ..setting(ORDERS, "Transfer pattern").help(help).options(&patterns) }
}

fn rows(spec: &Spec) -> Vec<CounterRow> {
    let amount = i64::try_from(spec.setting("balance")).unwrap_or(i64::MAX);
    let counter = Counter { amount, version: 1, last_op: SETUP.into() };
    let (pairs, people) = (spec.setting("pairs"), spec.setting("pairs") + spec.setting("singles"));
    let of_person = |person: u64| {
        let owner = account(format!("person-{person:03}"));
        let of_pair = |name: &str| (account(format!("{}.{name}", owner.key)), Some(owner.clone()));
        if person <= pairs { vec![of_pair("a"), of_pair("b")] } else { vec![(owner, None)] }
    };
    let row = |(row, unit_of)| CounterRow { row, counter: counter.clone(), unit_of };
    (1..=people).flat_map(of_person).map(row).collect()
}

fn account(key: String) -> RowRef {
    RowRef { table: ACCOUNTS.into(), key: key.into() }
}

/// The tellers, then the unprotected writer.
fn actors(spec: &Spec) -> Vec<Actor> {
    let tellers = spec.setting("tellers");
    let number = |number| usize::try_from(number).unwrap_or_default();
    let teller =
        |index| Actor { name: format!("teller-{}", index + 1).into(), role: Role::Teller(number(index)) };
    let outsider = Role::Outsider(number(tellers));
    let outsider = (spec.setting("outsider") == 1).then(|| Actor { name: "outsider".into(), role: outsider });
    (0..tellers).map(teller).chain(outsider).collect()
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    Box::pin(transfer_all(ctx, strategy, actor))
}

/// Runs a teller's transfers in sequence. A crash loses the current transfer's response.
async fn transfer_all(mut ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> Result<(), Error> {
    let (Role::Teller(number) | Role::Outsider(number), Play::Move(carry_out)) = (actor.role, &strategy.play)
    else {
        return Err(Error::new(format!(
            "{} cannot transfer with strategy {}",
            actor.name, strategy.about.name
        )));
    };
    ctx.start().await?;
    for (index, order) in orders(ctx.spec(), number).iter().enumerate() {
        let operation = format_smolstr!("transfer-{}.{}", number + 1, index + 1);
        ctx.begin_transfer(operation, order).await?;
        let result = carry_out(&mut ctx, order).await;
        let died = matches!(result, Err(Halt::Crashed));
        ctx.end_operation(result).await?;
        if died {
            ctx.restart().await?;
        }
    }
    ctx.finish().await
}

fn orders(spec: &Spec, actor: usize) -> Vec<Transfer> {
    let accounts = rows(spec);
    (0..spec.setting("transfers")).map(|index| order(spec, &accounts, actor, index)).collect()
}

/// Builds one transfer. The fixed patterns use the first two-account customer and the one-account customers.
fn order(spec: &Spec, accounts: &[CounterRow], actor: usize, index: u64) -> Transfer {
    let singles: Vec<&CounterRow> = accounts.iter().filter(|row| row.unit_of.is_none()).collect();
    // Use different destinations where possible, so that transfers conflict only on the intended rows.
    let another = singles[actor % singles.len()];
    let (from, to) = match spec.setting(ORDERS) {
        JOINT => (&accounts[actor % 2], another),
        SINGLE => (singles[0], singles[1 + actor % (singles.len() - 1)]),
        CROSSING => (singles[actor % 2], singles[(actor + 1) % 2]),
        _ => drawn(spec, accounts, actor, index),
    };
    let balance = from.counter.amount;
    let is_partner =
        |row: &&CounterRow| row.unit_of.is_some() && row.unit_of == from.unit_of && row.row != from.row;
    let partner = accounts.iter().find(is_partner).map(|row| row.row.clone());
    let percent = if partner.is_some() { FROM_JOINT_PERCENT } else { FROM_ONLY_PERCENT };
    Transfer { from: from.row.clone(), to: to.row.clone(), amount: balance * percent / 100, partner }
}

fn drawn<'a>(
    spec: &Spec,
    accounts: &'a [CounterRow],
    actor: usize,
    index: u64,
) -> (&'a CounterRow, &'a CounterRow) {
    let dice = NamedRng::new(spec.seed);
    let (actor, index) = (actor.to_string(), index.to_string());
    let count = accounts.len();
    let below = |name, count: usize| {
        let drawn = dice.below(&[name, &actor, &index], count as u64);
        usize::try_from(drawn).unwrap_or_default()
    };
    let from = below("from", count);
    // Any account but the source.
    let to = (from + 1 + below("to", count - 1)) % count;
    (&accounts[from], &accounts[to])
}
