//! The payments scenario: a payment is requested once and may be delivered several times.
//!
//! A publisher requests payments, and consumers charge them to a ledger in the same database or at a payment
//! provider. The broker delivers at least once. Runs show double and missing charges after a crash, and what
//! happens when a cache, an inbox or the provider no longer has an ID.

use model::journal::event::{Message, Value};
use model::spec::catalog::Setting;
use model::spec::dice::NamedRng;
use model::spec::names::{LEDGER, PAYMENTS};
use model::spec::settings::EFFECT;
use smol_str::format_smolstr;

use super::acting::OUTSIDER_SETTING;
use super::{About, Actor, ActorTask, Only, Role, Scenario, acting, database_outage, no_rows, setting};
use crate::Error;
use crate::backends::outages::{CUT_BROKER, CUT_DATABASE};
use crate::backends::store::{Column, Table};
use crate::context::{ActorContext, INBOX_TABLE, ONE_SNAPSHOT_SETTING, RETENTION_SETTING, fields};
use crate::strategies::{Play, Strategy};

/// Each payment's amount, in cents.
const AMOUNT: i64 = 1_000;
/// The amount that a correction adds, in cents.
const RAISE: i64 = 200;

/// The ledger, with one row per charge. No constraint prevents a double charge.
static LEDGER_TABLE: Table = Table {
    name: LEDGER,
    columns: &[("payment", Column::Text), ("request", Column::Text), ("amount", Column::Integer)],
    numbered: false,
};

/// The payments, with the total charged for each.
static PAYMENTS_TABLE: Table = Table {
    name: PAYMENTS,
    columns: &[
        ("payment", Column::Text),
        ("request", Column::Text),
        ("amount", Column::Integer),
        ("version", Column::Integer),
        ("previous_version", Column::Integer),
    ],
    numbered: false,
};

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "payments",
    about,
    rows: no_rows,
    tables: &[&INBOX_TABLE, &LEDGER_TABLE, &PAYMENTS_TABLE],
    actors: acting::publisher_and_consumers,
    live,
    trial: &[],
};

fn about() -> About {
    About {
        lab: "duplicates",
        title: "Duplicate payments",
        description: "A shop requests payments by message. The broker delivers at least once: it redelivers every \
                unacknowledged message. A charge is either a row in the ledger or a call to a payment \
                provider.",
        settings: settings(),
        invariants: vec!["no-double-charge", "no-missing-charge"],
        faults: &[
            ("crash", "consumer-1/receive#1"),
            ("pause", "consumer-1/charge#1"),
            ("lost-confirm", "publisher/publish#1"),
            ("late-message", "payment-1/event#1"),
            ("double-message", "payment-1/event#1"),
            ("lost-message", "payment-1/event#1"),
            ("lost-ack", "payment-1/event#1"),
            ("lost-answer", "consumer-1/call#1"),
            ("late-answer", "consumer-1/call#1"),
            (CUT_DATABASE, "consumer-1/charge#1"),
            (CUT_BROKER, "publisher/publish#1"),
        ],
        only: &[
            Only { by: |strategy| strategy.about.has_inbox, settings: &[ONE_SNAPSHOT_SETTING] },
            // When the broker deduplicates, consumers have no protection to bypass.
            Only { by: |strategy| !strategy.has_broker_window(), settings: &[OUTSIDER_SETTING] },
        ],
    }
}

/// All parameters, in form order.
fn settings() -> Vec<Setting> {
    let mut settings = vec![
        setting(EFFECT, "Charge type")
            .help("A row in the consumer's own database, or an HTTP call to the built-in payment provider.")
            .options(&[("ledger-row", "Ledger row"), ("provider-call", "Provider call")]),
        setting("payments", "Payments")
            .help("Number of payments requested.")
            .range(1..=200, "payments")
            .default(1),
        setting("consumers", "Consumers")
            .help("Number of consumers that receive payments.")
            .range(1..=8, "consumers")
            .default(1),
        setting("corrections", "Corrections")
            .help("Share of payments whose amount is raised by a second message.")
            .range(0..=100, "%")
            .default(0),
        setting(RETENTION_SETTING, "ID retention")
            .help("How long the cache, broker, inbox or provider retains an ID. 0 means forever.")
            .range(0..=600_000, "ms")
            .zero_means("forever")
            .default(0),
        one_snapshot(),
        acting::acknowledged(),
        acting::ack_timeout(),
        setting("lost_acks", "Lost acks")
            .help("Share of acks that the simulated network drops.")
            .range(0..=100, "%")
            .default(0),
        setting("lost_confirms", "Lost publish confirmations")
            .help("Share of publishes that reach the broker but are not confirmed to the publisher.")
            .range(0..=100, "%")
            .default(0),
        setting("held_back", "Delayed messages")
            .help("Share of messages that the simulated network delays by 60 ms.")
            .range(0..=100, "%")
            .default(0),
        setting("doubled", "Duplicated messages")
            .help("Share of messages that the simulated network delivers twice.")
            .range(0..=100, "%")
            .default(0),
        setting("lost_messages", "Lost messages")
            .help(
                "Share of messages whose first delivery the simulated network drops. The broker redelivers \
                 after the ack timeout.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("lost_answers", "Lost responses")
            .help("Share of calls that the provider executes but whose response is lost.")
            .range(0..=100, "%")
            .default(0),
        setting("late_answers", "Late responses")
            .help(
                "Share of calls that the provider takes 600 ms to execute. If the ack timeout is shorter, a \
                 second consumer receives the message in the meantime.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("provider_errors", "Provider errors")
            .help(
                "Share of calls that the provider rejects with 429 or 503, without charging. From the fourth \
                 delivery of a message on, it accepts the call.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("pauses", "Process pause rate")
            .help("Chance that a process pauses before a step for one second, without noticing.")
            .range(0..=50, "%")
            .default(0),
        setting(OUTSIDER_SETTING, "Unprotected consumer")
            .help(
                "The last consumer runs an old release that ignores the strategy and charges for every \
                 delivery. Use at least two consumers.",
            )
            .off_by_default(),
        setting("crashes", "Crash rate")
            .help("Chance that a process, including the publisher, crashes before a step.")
            .range(0..=50, "%")
            .default(0),
    ];
    settings.extend(database_outage());
    settings
}

fn one_snapshot() -> Setting {
    setting(ONE_SNAPSHOT_SETTING, "Snapshot isolation")
        .help(
            "Run the inbox transaction at REPEATABLE READ. If two consumers handle the same message at once, \
             PostgreSQL aborts the second instead of letting it find the ID, and the message is redelivered. \
             SQLite transactions always read one snapshot.",
        )
        .off_by_default()
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    match (actor.role, &strategy.play) {
        (Role::Consumer(number), Play::Handle(handle) | Play::HandleWindowed(handle)) => {
            Box::pin(acting::consume(ctx, number, *handle))
        }
        (Role::Outsider(number), Play::Handle(handle)) => {
            Box::pin(acting::consume(ctx, number as u64, *handle))
        }
        _ => Box::pin(publish_all(ctx)),
    }
}

/// Runs the publisher, which sends each payment once, followed by its correction if it has one.
async fn publish_all(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    let (dice, corrected) = (NamedRng::new(ctx.spec().seed), ctx.spec().setting("corrections"));
    for number in 1..=ctx.spec().setting("payments") {
        let payment = format!("payment-{number}");
        acting::publish(&mut ctx, &payment_request(&payment, 1, AMOUNT, AMOUNT)).await?;
        if dice.below(&["correction", &payment], 100) < corrected {
            acting::publish(&mut ctx, &payment_request(&payment, 2, AMOUNT + RAISE, RAISE)).await?;
        }
    }
    ctx.finish().await
}

/// Builds a payment request with the total amount and the part that this message adds.
fn payment_request(payment: &str, version: u64, amount: i64, adds: i64) -> Message {
    let id = if version == 1 { payment.into() } else { format_smolstr!("{payment}.raised") };
    let body = fields([("amount", Value::Integer(amount)), ("adds", Value::Integer(adds))]);
    Message { id, key: payment.into(), version, body }
}
