//! The order-placed scenario: an order must reach both the database and the broker.
//!
//! Services place orders, and a consumer with an inbox ships for each event. The database and the broker
//! share no transaction, and a service may crash between the two writes. Runs show lost events, phantom
//! events, and an outbox that grows during an outage and then drains.

mod settings;

pub(super) use self::settings::outsider as outsider_setting;

use model::journal::event::{Message, Outcome, Reason, Refusal, RowRef, Value};
use model::spec::Spec;
use model::spec::names::{EVENT, ORDERS, PREVIOUS_EVENT, RELAY, REVISION, SHIPMENTS, WAREHOUSE};
use smol_str::format_smolstr;

use super::acting::OUTSIDER_SETTING;
use super::{About, Actor, ActorTask, Only, Role, Scenario, acting, no_rows};
use crate::Error;
use crate::backends::outages::{CUT_BROKER, CUT_DATABASE};
use crate::backends::store::{Column, Table};
use crate::context::{
    ALSO_POLLS_SETTING, ActorContext, Delivery, Halt, INBOX_TABLE, Isolation, OUTBOX_TABLE, PROGRESS_TABLE,
    REMOVES_SENT_SETTING, event_of, fields,
};
use crate::strategies::{Place, Play, Strategy};

/// The orders. The database sets `previous_event` to the event that the latest write replaced.
pub(crate) static ORDERS_TABLE: Table = Table {
    name: ORDERS,
    columns: &[
        ("status", Column::Text),
        (REVISION, Column::Integer),
        (EVENT, Column::Text),
        (PREVIOUS_EVENT, Column::Text),
    ],
    numbered: false,
};

/// The shipments, with one row each time the warehouse ships.
pub(crate) static SHIPMENTS_TABLE: Table =
    Table { name: SHIPMENTS, columns: &[(EVENT, Column::Text)], numbered: false };

/// How often the operator checks for parked rows, in microseconds of run time.
const REPAIR_POLL_US: u64 = 100_000;
/// The most checks. They take six seconds, longer than all pauses and leases before a row is parked.
const REPAIR_POLLS_MAX: u64 = 60;
/// Parked rows that the operator repairs at once.
const REPAIR_ROWS: u64 = 100;

/// The unprotected writer's first delay before it looks for the first order, in microseconds of run time. The
/// delay doubles with each attempt.
const SCRIPT_US: u64 = 10_000;
/// The unprotected writer's most attempts, which take two and a half seconds.
const SCRIPT_ATTEMPTS_MAX: u32 = 8;

/// The administrator's retry delay while the slot is in use, in microseconds of run time.
const DROP_RETRY_US: u64 = 5_000;
/// The parameter that lets the outbox reuse row IDs.
pub(crate) const NUMBERS_AGAIN: &str = model::spec::settings::NUMBERS_AGAIN;
/// The parameter that creates the replication slot late.
pub(crate) const SLOT_LATE: &str = model::spec::settings::SLOT_LATE;
/// The parameter that drops the replication slot.
const SLOT_DROPPED: &str = model::spec::settings::SLOT_DROPPED_AT_MS;

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "order-placed",
    about,
    rows: no_rows,
    tables: &[&INBOX_TABLE, &ORDERS_TABLE, &OUTBOX_TABLE, &PROGRESS_TABLE, &SHIPMENTS_TABLE],
    actors,
    live,
    trial: &[],
};

fn about() -> About {
    About {
        lab: "outbox",
        title: "Dual write: database and broker",
        description: "A service saves an order in its database and notifies the warehouse through a broker. The \
                two share no transaction, so a crash between the writes loses the event. An outbox saves \
                the event in the order's transaction, and a relay publishes it later. In this lab's first \
                run, the service crashes after its commit.",
        settings: settings::all(),
        invariants: vec![
            "no-event-lost",
            "no-phantom",
            "outbox-drained",
            "every-event-acted-upon",
            "order-kept-per-key",
            "no-double-effect",
        ],
        faults: &[
            ("crash", "service-1/begin#1"),
            ("pause", "relay/publish#1"),
            ("lost-answer", "service-1/commit#1"),
            ("lost-confirm", "relay/publish#1"),
            (CUT_DATABASE, "service-1/commit#1"),
            (CUT_BROKER, "relay/publish#1"),
        ],
        only: &[
            Only { by: Strategy::has_relay, settings: &["relays", "poison", "relay_killed_ms"] },
            Only {
                by: |strategy| strategy.about.batches || strategy.reads_log(),
                settings: &["relay_batch"],
            },
            Only { by: |strategy| strategy.about.batches, settings: &["mark_together"] },
            // The WAL is one sequence, so an unreadable row blocks everything after it.
            Only {
                by: |strategy| strategy.has_relay() && !strategy.reads_log(),
                settings: &["park_row_only"],
            },
            Only {
                by: |strategy| strategy.about.by_number,
                settings: &[REMOVES_SENT_SETTING, NUMBERS_AGAIN],
            },
            Only { by: Strategy::listens, settings: &[ALSO_POLLS_SETTING] },
            Only { by: Strategy::reads_log, settings: &[SLOT_LATE, SLOT_DROPPED] },
        ],
    }
}

fn actors(spec: &Spec) -> Vec<Actor> {
    let service =
        |number| Actor { name: format!("service-{}", number + 1).into(), role: Role::Service(number) };
    let relays = spec.setting("relays");
    let relay = |number| {
        let name = if relays == 1 { RELAY.into() } else { format_smolstr!("{RELAY}-{}", number + 1) };
        Actor { name, role: Role::Relay }
    };
    let person = (spec.setting("poison") > 0).then(|| Actor { name: "person".into(), role: Role::Person });
    let administrator = (spec.setting(SLOT_DROPPED) > 0)
        .then(|| Actor { name: "administrator".into(), role: Role::Administrator });
    let warehouse = Actor { name: WAREHOUSE.into(), role: Role::Consumer(0) };
    let writers = (0..spec.setting("services")).map(service).chain(outsider(spec));
    writers.chain((0..relays).map(relay)).chain(person).chain(administrator).chain([warehouse]).collect()
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    match (actor.role, &strategy.play) {
        (Role::Service(number), Play::Place { place, .. }) => Box::pin(place_all(ctx, *place, number)),
        (Role::Script, _) => Box::pin(run_unprotected_writer(ctx)),
        (Role::Relay, Play::Place { relay: Some(relay), .. }) => Box::pin(acting::run_relay(ctx, *relay)),
        (Role::Person, _) => Box::pin(repair_all(ctx)),
        (Role::Administrator, _) => Box::pin(drop_slot(ctx)),
        _ => Box::pin(acting::consume(ctx, 0, |ctx, delivery| Box::pin(handle_at_warehouse(ctx, delivery)))),
    }
}

/// Runs a service, which alternates between placing an order and changing others.
async fn place_all(mut ctx: ActorContext, place: Place, service: u64) -> Result<(), Error> {
    ctx.start().await?;
    let [services, orders, changes] =
        ["services", "orders", "changes"].map(|setting| ctx.spec().setting(setting));
    for number in 0..orders {
        for change in 0..=changes {
            // The n-th change of an order comes from the n-th service after the one that placed it.
            let placed_by = (service + services - change % services) % services;
            let key = format!("order-{}", number * services + placed_by + 1);
            run_write(&mut ctx, place, order_event(key, change)).await?;
        }
    }
    ctx.finish().await
}

/// The script that bypasses the strategy, if enabled.
pub(super) fn outsider(spec: &Spec) -> Option<Actor> {
    (spec.setting(OUTSIDER_SETTING) == 1).then(|| Actor { name: "outsider".into(), role: Role::Script })
}

/// Runs that script, which changes the first order once.
pub(super) async fn run_unprotected_writer(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    let change = order_event("order-1".into(), ctx.spec().setting("changes") + 1);
    run_write(&mut ctx, |ctx, event| Box::pin(write_without_event(ctx, event)), change).await?;
    ctx.finish().await
}

/// Updates the order's row once it exists, without writing an event.
async fn write_without_event(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    for attempt in 0..SCRIPT_ATTEMPTS_MAX {
        ctx.rest(SCRIPT_US << attempt).await?;
        if ctx.write_order(event).await?.is_some() {
            return Ok(Outcome::Done);
        }
    }
    Ok(Outcome::Refused(Reason::NotThere))
}

/// Builds the event for an order's creation or change. Its version is assigned later.
fn order_event(key: String, change: u64) -> Message {
    let (name, status) = match change {
        0 => ("placed".to_owned(), "placed"),
        change => (format!("changed-{change}"), "changed"),
    };
    let body = fields([("status", Value::Text(status.into()))]);
    Message { id: format!("{key}.{name}").into(), key: key.into(), version: 0, body }
}

/// Runs one write to an order. A crash loses its response.
async fn run_write(ctx: &mut ActorContext, place: Place, event: Message) -> Result<(), Error> {
    let row = RowRef { table: ORDERS.into(), key: event.key.clone() };
    let operation = if event.id.ends_with(".placed") { event.key.clone() } else { event.id.clone() };
    ctx.begin_operation(operation, row, 1).await?;
    let result = place(ctx, &event).await;
    let result = ctx.return_with(result).await;
    // After a crash or a lost connection, report an unknown outcome and recover.
    let after = match &result {
        Err(Halt::Crashed) => Err(Halt::Crashed),
        Err(Halt::Lost(reason)) => Err(Halt::Lost(reason.clone())),
        _ => Ok(()),
    };
    ctx.end_operation(result).await?;
    acting::recover(ctx, after).await
}

/// Runs the operator, which repairs parked rows periodically until none is left.
async fn repair_all(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    let mut left = ctx.spec().setting("poison");
    for _ in 0..REPAIR_POLLS_MAX {
        if left == 0 {
            break;
        }
        ctx.rest(REPAIR_POLL_US).await?;
        let repaired = repair_parked(&mut ctx, &mut left).await;
        acting::recover(&mut ctx, repaired).await?;
    }
    ctx.finish().await
}

async fn repair_parked(ctx: &mut ActorContext, left: &mut u64) -> Result<(), Halt> {
    for row in &ctx.parked(REPAIR_ROWS).await? {
        ctx.mend(&event_of(row)).await?;
        *left = left.saturating_sub(1);
    }
    Ok(())
}

/// Runs the administrator, which drops the replication slot.
async fn drop_slot(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    let at_us = ctx.spec().setting(SLOT_DROPPED) * 1_000;
    ctx.rest(at_us).await?;
    loop {
        match ctx.drop_slot().await {
            // A slot cannot be dropped while a relay is reading it.
            Err(Halt::Refused(Refusal::Busy)) => ctx.rest(DROP_RETRY_US).await?,
            Err(Halt::Refused(_)) | Ok(()) => return ctx.finish().await,
            Err(halt) => acting::recover(&mut ctx, Err(halt)).await?,
        }
    }
}

/// Handles an event at the warehouse, with the inbox and the shipment in one transaction.
async fn handle_at_warehouse(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let (has_inbox, checks_versions) =
        (ctx.spec().setting("keeps_inbox") > 0, ctx.spec().setting("version_check") > 0);
    ctx.begin(Isolation::Standard).await?;
    let is_new = !has_inbox || ctx.remember(&delivery.message).await?;
    if is_new && (!checks_versions || ctx.is_newest(&delivery.message).await?) {
        ctx.ship(delivery).await?;
    }
    ctx.commit().await?;
    ctx.ack(delivery).await
}
