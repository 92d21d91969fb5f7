//! The shop scenario: an order travels from the customer's request to the warehouse.
//!
//! A customer sends a request, a service saves the order, the broker delivers its event, and the warehouse
//! ships. Each stage has its own failure and its own protection. Runs show which stage violated an invariant.

mod settings;

use futures::future::BoxFuture;
use model::journal::event::Reason::EngineRefused;
use model::journal::event::{Outcome, Text};
use model::spec::Spec;
use model::spec::names::RELAY;
use smol_str::format_smolstr;

use super::order_placed::{ORDERS_TABLE, SHIPMENTS_TABLE};
use super::{About, Actor, ActorTask, Only, Role, Scenario, acting, no_rows, order_placed};
use crate::Error;
use crate::backends::outages::{CUT_BROKER, CUT_DATABASE};
use crate::context::{
    ActorContext, CustomerRequest, HANDED_ON_SETTING, Halt, INBOX_TABLE, OUTBOX_TABLE, PROGRESS_TABLE,
    QUEUE_SETTING, RECEIPT_SETTING, REQUEST_SETTING, REQUESTS_TABLE, Recognises, Reply, SEQUENCE_SETTING,
};
use crate::strategies::{Play, Strategy};

/// A customer's most attempts at one request.
const ATTEMPTS_MAX: u64 = 12;
/// A customer's first retry delay, in microseconds of run time. It doubles with each attempt, up to a limit.
const BACKOFF_MIN_US: u64 = 10_000;
const BACKOFF_MAX_US: u64 = 500_000;

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "shop",
    about,
    rows: no_rows,
    tables: &[&INBOX_TABLE, &ORDERS_TABLE, &OUTBOX_TABLE, &PROGRESS_TABLE, &REQUESTS_TABLE, &SHIPMENTS_TABLE],
    actors,
    live,
    trial: &[],
};

fn about() -> About {
    About {
        lab: "whole",
        title: "Shop",
        description: "A customer places an order over a simulated network, retries if there is no response, and \
                may change the order later. A service saves the order and notifies the warehouse through a \
                broker. The warehouse's consumers handle each event. The run checks the invariants of every \
                stage.",
        settings: settings::all(),
        invariants: vec![
            "no-double-order",
            "no-event-lost",
            "every-event-acted-upon",
            "no-phantom",
            "outbox-drained",
            "order-kept-per-key",
            "no-double-effect",
        ],
        faults: &[
            ("crash", "service-1/begin#1"),
            ("pause", "service-1/order#1"),
            ("lost-answer", "customer-1/request#1"),
            ("lost-confirm", "relay/publish#1"),
            ("poison", "relay/publish#1"),
            ("late-message", "order-1/event#1"),
            ("double-message", "order-1/event#1"),
            ("lost-message", "order-1/event#1"),
            ("lost-ack", "order-1/event#1"),
            (CUT_DATABASE, "service-1/commit#1"),
            (CUT_BROKER, "relay/publish#1"),
        ],
        only: &[
            Only {
                by: Strategy::is_chosen,
                settings: &[
                    REQUEST_SETTING,
                    HANDED_ON_SETTING,
                    QUEUE_SETTING,
                    RECEIPT_SETTING,
                    SEQUENCE_SETTING,
                ],
            },
            Only { by: Strategy::has_partitions, settings: &["partitions", "rebalance"] },
            Only { by: Strategy::has_relay, settings: &["relay_batch", "relay_killed_ms"] },
        ],
    }
}

fn actors(spec: &Spec) -> Vec<Actor> {
    let customer =
        |number| Actor { name: format!("customer-{}", number + 1).into(), role: Role::Customer(number) };
    let service = |number| Actor { name: service(number).into(), role: Role::Service(number) };
    let consumer =
        |number| Actor { name: format!("consumer-{}", number + 1).into(), role: Role::Consumer(number) };
    let relay = Actor { name: RELAY.into(), role: Role::Relay };
    let [customers, services, consumers] =
        ["customers", "services", "consumers"].map(|setting| spec.setting(setting));
    let writers =
        (0..customers).map(customer).chain((0..services).map(service)).chain(order_placed::outsider(spec));
    writers.chain([relay]).chain((0..consumers).map(consumer)).chain(acting::operator(spec)).collect()
}

fn service(number: u64) -> String {
    format!("service-{}", number + 1)
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    match (actor.role, &strategy.play) {
        (Role::Customer(number), _) => Box::pin(order_all(ctx, strategy, number)),
        (Role::Relay, Play::Serve { relay: Some(relay), .. }) => Box::pin(acting::run_relay(ctx, *relay)),
        (Role::Consumer(number), Play::Serve { handle, .. }) => {
            Box::pin(acting::consume(ctx, number, *handle))
        }
        (Role::Script, _) => Box::pin(order_placed::run_unprotected_writer(ctx)),
        (Role::Operator, _) => Box::pin(acting::redrive(ctx)),
        _ => Box::pin(serve_all(ctx, strategy)),
    }
}

/// Runs a customer, which places and changes each order before it places the next.
async fn order_all(mut ctx: ActorContext, strategy: &'static Strategy, number: u64) -> Result<(), Error> {
    ctx.start().await?;
    let [customers, orders, changes] =
        ["customers", "orders", "changes"].map(|setting| ctx.spec().setting(setting));
    let makes_new_keys = strategy.is_chosen() && ctx.recognises() == Recognises::NewKeys;
    let customer = Customer { number, makes_new_keys };
    for order in 0..orders {
        let name = format!("order-{}", order * customers + number + 1);
        let Some(order) = customer.request_with_retries(&mut ctx, &name, &name, 0).await? else { continue };
        for change in 1..=changes {
            customer
                .request_with_retries(&mut ctx, &CustomerRequest::intent_id(&name, change), &order, change)
                .await?;
        }
    }
    ctx.finish().await
}

/// A customer.
struct Customer {
    /// Its index.
    number: u64,
    /// Whether it makes a new key for each attempt.
    makes_new_keys: bool,
}

impl Customer {
    /// Retries a request until it gets a response. Returns the order in the response, or `None` if it gave
    /// up.
    async fn request_with_retries(
        &self,
        ctx: &mut ActorContext,
        intent: &str,
        order: &str,
        change: u64,
    ) -> Result<Option<Text>, Error> {
        let services = ctx.spec().setting("services");
        let mut attempt = 1;
        for _ in 1..=ATTEMPTS_MAX {
            let key = if self.makes_new_keys { format_smolstr!("{intent}#{attempt}") } else { intent.into() };
            // Each attempt goes to the next service.
            let to = service((self.number + attempt - 1) % services);
            let request = CustomerRequest::new(order, change, attempt, key);
            let replied = ctx.request(request.clone(), &to).await;
            // A crash before sending does not count as an attempt.
            attempt += u64::from(ctx.has_sent(&request));
            match replied {
                Ok(Reply::Done(order)) => return Ok(Some(order)),
                Ok(Reply::NotThere) => return Ok(None),
                Ok(Reply::Nothing) => {
                    let doublings = u32::try_from(attempt - 2).unwrap_or(u32::MAX);
                    ctx.rest((BACKOFF_MIN_US << doublings.min(16)).min(BACKOFF_MAX_US)).await?;
                }
                // A customer's keys survive a crash, so it retries with them.
                Err(halt) => acting::recover(ctx, Err(halt)).await?,
            }
        }
        ctx.give_up(intent).await?;
        Ok(None)
    }
}

/// Runs a service until all customers have finished.
async fn serve_all(mut ctx: ActorContext, strategy: &'static Strategy) -> Result<(), Error> {
    ctx.start().await?;
    loop {
        match ctx.accept().await {
            Ok(Some(request)) => serve(&mut ctx, strategy, &request).await?,
            Ok(None) => return ctx.finish().await,
            Err(halt) => acting::recover(&mut ctx, Err(halt)).await?,
        }
    }
}

/// Handles one request. After a crash or a lost connection, there is no response.
async fn serve(
    ctx: &mut ActorContext,
    strategy: &'static Strategy,
    request: &CustomerRequest,
) -> Result<(), Error> {
    let Play::Serve { place, .. } = &strategy.play else {
        return Err(Error::new(format!("strategy {} cannot serve requests", strategy.about.name)));
    };
    let event = request.event();
    let placed: BoxFuture<'_, Result<Outcome, Halt>> = place(ctx, &event);
    let result = placed.await;
    let responded = match ctx.return_with(result).await {
        Ok(outcome) => ctx.respond(outcome).await,
        Err(Halt::Refused(_)) => ctx.respond(Outcome::Refused(EngineRefused)).await,
        Err(halt) => Err(halt),
    };
    let (ended, after) = match responded {
        Ok(()) => return Ok(()),
        Err(Halt::Crashed) => (Halt::Crashed, Halt::Crashed),
        Err(Halt::Lost(reason)) => (Halt::Lost(reason.clone()), Halt::Lost(reason)),
        Err(halt) => return Err(halt.into_error()),
    };
    ctx.end_operation(Err(ended)).await?;
    acting::recover(ctx, Err(after)).await
}
