//! The checkout scenario: an order spans three services that share no transaction.
//!
//! A coordinator reserves goods, takes a payment and ships a parcel. The services are tables in one database,
//! and no transaction touches more than one. Any service may decline, and the coordinator may crash. Runs
//! show orphaned reservations and charges, how a saga compensates them, and that an auditor sees partial
//! orders.

use model::journal::event::RowRef;
use model::spec::Spec;
use model::spec::catalog::Setting;
use model::spec::names::{ORDERS, PARCELS, PAYMENTS, PREVIOUS_STATE, RESERVATIONS};
use smol_str::format_smolstr;

use super::acting::OUTSIDER_SETTING;
use super::{About, Actor, ActorTask, Only, Role, Scenario, acting, no_rows, setting};
use crate::Error;
use crate::backends::store::{Column, Table};
use crate::context::{ActorContext, Halt, SAGAS_TABLE};
use crate::strategies::{Play, Recovery, Strategy, TakeOver};

static ORDERS_TABLE: Table = Table {
    name: ORDERS,
    columns: &[("status", Column::Text), ("previous_status", Column::Text)],
    numbered: false,
};
const STATE: &[(&str, Column)] = &[("state", Column::Text), (PREVIOUS_STATE, Column::Text)];
static RESERVATIONS_TABLE: Table = Table { name: RESERVATIONS, columns: STATE, numbered: false };
static PAYMENTS_TABLE: Table = Table { name: PAYMENTS, columns: STATE, numbered: false };
static PARCELS_TABLE: Table = Table { name: PARCELS, columns: STATE, numbered: false };

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "checkout",
    about,
    rows: no_rows,
    tables: &[&ORDERS_TABLE, &PARCELS_TABLE, &PAYMENTS_TABLE, &RESERVATIONS_TABLE, &SAGAS_TABLE],
    actors,
    live,
    trial: &[
        ("coordinators", 2),
        ("orders", 3),
        ("declined", 30),
        ("unshippable", 20),
        ("unanswered", 40),
        ("lost_answers", 40),
        ("auditor", 1),
    ],
};

fn about() -> About {
    About {
        lab: "concurrency",
        title: "Saga across three services",
        description: "A coordinator reserves goods, takes a payment and ships a parcel, each through a different \
                service. Here the services are three tables in one database, and no transaction touches \
                more than one. A service may decline, its response may be lost, and the coordinator may \
                crash. A failed order must be compensated, but a shipped parcel cannot be recalled.",
        settings: settings(),
        invariants: vec!["no-order-half-way", "nothing-kept-unpaid", "nobody-charged-for-nothing"],
        faults: &[
            ("crash", "coordinator-1/reserve#1"),
            ("pause", "coordinator-1/pay#1"),
            ("lost-answer", "coordinator-1/pay#1"),
        ],
        only: &[Only { by: Strategy::recovers, settings: &["supervisor"] }],
    }
}

fn settings() -> Vec<Setting> {
    vec![
        setting("coordinators", "Coordinators")
            .help("Number of concurrent coordinators.")
            .range(1..=8, "coordinators")
            .default(1),
        setting("orders", "Orders each")
            .help("Orders that each coordinator processes.")
            .range(1..=100, "orders")
            .default(1),
        setting("sold_out", "Sold-out orders")
            .help("Share of orders that the warehouse cannot reserve.")
            .range(0..=100, "%")
            .default(0),
        setting("declined", "Declined payments")
            .help("Share of orders whose payment is declined.")
            .range(0..=100, "%")
            .default(0),
        setting("unshippable", "Unshippable orders")
            .help("Share of orders that the carrier rejects.")
            .range(0..=100, "%")
            .default(0),
        setting("unanswered", "Lost requests")
            .help(
                "Share of calls that never reach their service. The coordinator follows the retry policy and \
                 gives the order up when no attempts are left. Cancellations are not affected; see Stuck \
                 reservations.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("lost_answers", "Lost responses")
            .help(
                "Share of calls that succeed but whose response is lost. The coordinator cannot tell them \
                 from lost requests. Cancellations are not affected.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("stuck", "Stuck reservations")
            .help("Share of orders whose reservation the warehouse cannot release.")
            .range(0..=100, "%")
            .default(0),
        setting("auditor", "Auditor")
            .help("Adds a reader that queries the services while the saga runs.")
            .range(0..=1, "auditors")
            .default(0),
        setting("crashes", "Crash rate")
            .help("Chance that a process crashes before a step.")
            .range(0..=50, "%")
            .default(0),
        setting("pauses", "Process pause rate")
            .help("Chance that a process pauses for a second before a step, without noticing.")
            .range(0..=50, "%")
            .default(0),
        setting(OUTSIDER_SETTING, "Unprotected writer")
            .help("Adds a coordinator that keeps no log and never compensates.")
            .range(0..=1, "unprotected writers")
            .default(0),
        setting("supervisor", "Supervisor")
            .help("Adds a process that cancels orders whose coordinator makes no progress. Needs a saga log.")
            .range(0..=1, "supervisors")
            .default(0),
    ]
}

fn actors(spec: &Spec) -> Vec<Actor> {
    let coordinator = |number| Actor {
        name: format!("coordinator-{}", number + 1).into(),
        role: Role::Coordinator(number),
    };
    let outsider = Actor { name: "outsider".into(), role: Role::Outsider(0) };
    let outsider = (spec.setting(OUTSIDER_SETTING) == 1).then_some(outsider);
    let auditor = Actor { name: "auditor".into(), role: Role::Auditor };
    let auditor = (spec.setting("auditor") == 1).then_some(auditor);
    let supervisor = Actor { name: "supervisor".into(), role: Role::Supervisor };
    let supervisor = (spec.setting("supervisor") == 1).then_some(supervisor);
    (0..spec.setting("coordinators"))
        .map(coordinator)
        .chain(outsider)
        .chain(auditor)
        .chain(supervisor)
        .collect()
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    match actor.role {
        Role::Auditor => Box::pin(audit(ctx)),
        Role::Supervisor => Box::pin(supervise(ctx, strategy)),
        _ => Box::pin(coordinate(ctx, strategy, actor)),
    }
}

/// Runs a coordinator's orders in sequence. A crash loses the current order's response, and the coordinator
/// then runs its strategy's recovery.
async fn coordinate(mut ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> Result<(), Error> {
    let Play::CheckOut { check_out, recover } = &strategy.play else {
        return Err(Error::new(format!(
            "{} cannot check out with strategy {}",
            actor.name, strategy.about.name
        )));
    };
    ctx.start().await?;
    for number in orders_of(ctx.spec(), actor.role) {
        let order = format_smolstr!("order-{number}");
        let row = RowRef { table: ORDERS.into(), key: order.clone() };
        ctx.begin_operation(order.clone(), row, 1).await?;
        let result = check_out(&mut ctx, &order).await;
        let died = matches!(result, Err(Halt::Crashed));
        ctx.end_operation(result).await?;
        if died {
            ctx.restart().await?;
            recover_until_done(&mut ctx, recover.as_ref()).await?;
        }
    }
    ctx.finish().await
}

/// Returns the order numbers of one coordinator. They alternate between coordinators, and the unprotected writer's come
/// last.
fn orders_of(spec: &Spec, role: Role) -> Vec<u64> {
    let (coordinators, orders) = (spec.setting("coordinators"), spec.setting("orders"));
    let number = |index: u64| match role {
        Role::Coordinator(number) => index * coordinators + number + 1,
        _ => coordinators * orders + index + 1,
    };
    (0..orders).map(number).collect()
}

/// Runs recovery, restarting it after each crash.
async fn recover_until_done(ctx: &mut ActorContext, recovery: Option<&Recovery>) -> Result<(), Error> {
    let Some(recovery) = recovery else { return Ok(()) };
    loop {
        match (recovery.recover)(ctx).await {
            Ok(()) => return Ok(()),
            Err(Halt::Crashed) => ctx.restart().await?,
            Err(halt) => return Err(halt.into_error()),
        }
    }
}

/// How often the supervisor reads the log, in microseconds of run time. A coordinator that logs nothing in
/// one interval is presumed dead: a process pause is longer, and a step is much shorter.
const SUPERVISOR_POLL_US: u64 = 250_000;

/// Runs the supervisor, which ends the orders of unresponsive coordinators.
async fn supervise(mut ctx: ActorContext, strategy: &'static Strategy) -> Result<(), Error> {
    ctx.start().await?;
    let Play::CheckOut { recover: Some(recovery), .. } = &strategy.play else { return ctx.finish().await };
    let mut seen = Vec::new();
    loop {
        match take_over_stalled(&mut ctx, recovery.take_over, &mut seen).await {
            Ok(true) => {}
            Ok(false) => return ctx.finish().await,
            Err(halt) => acting::recover(&mut ctx, Err(halt)).await?,
        }
    }
}

/// Ends the sagas that made no progress since the last poll. Returns false when all other actors are idle and no saga
/// is open.
async fn take_over_stalled(
    ctx: &mut ActorContext,
    take_over: TakeOver,
    seen: &mut Vec<(String, String)>,
) -> Result<bool, Halt> {
    let alone = ctx.poll(SUPERVISOR_POLL_US).await?;
    let open = ctx.sagas_of_all().await?;
    for (order, _) in open.iter().filter(|saga| seen.contains(saga)) {
        ctx.set_operation(order);
        take_over(ctx, order).await?;
    }
    let is_over = alone && open.is_empty();
    *seen = open;
    Ok(!is_over)
}

/// Runs the auditor, which reads the first order's state from each service.
async fn audit(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    for table in [RESERVATIONS, PAYMENTS, PARCELS] {
        match ctx.state_of(table, "order-1").await {
            Ok(_) => {}
            Err(Halt::Crashed) => ctx.restart().await?,
            Err(halt) => return Err(halt.into_error()),
        }
    }
    ctx.finish().await
}
