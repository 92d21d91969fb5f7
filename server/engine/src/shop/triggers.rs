//! Lists the triggers, and runs them. Each has a file, places the orders that it needs, and aims its fault at one.

mod add_partition;
mod burst;
mod crash;
mod decline_payment;
mod duplicate;
pub(super) mod hold;
mod hot_key;
mod lose_response;
pub(super) mod outage;
mod pause_holder;
mod poison;
pub(super) mod rebalance;
mod redrive;
mod reorder;
mod restock;
mod sale;
pub(super) mod slow_consumer;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use lab::shop::{Action, NoticeKind, OrderRequest};
use tokio::sync::Mutex;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

use super::orders::Request;
use super::products::SCARCE;
use super::progress::TargetedFault;
use super::state::Shop;
use super::{SystemError, locked};

/// The most triggers that wait or run at once.
const TRIGGERS_MAX: usize = 64;
/// How long a call waits for its trigger's first order; the trigger then goes on without the caller.
const FIRST_ORDER_WAIT_MAX: Duration = Duration::from_secs(5);

/// The registry. A reset and the actions on held events are not in it, because they have no task of their own.
fn trigger_of(action: Action) -> Option<Box<dyn Trigger>> {
    Some(match action {
        Action::Burst { clients } => Box::new(burst::Burst { clients }),
        Action::Crash { target } => Box::new(crash::Crash { target }),
        Action::Cut { target } => Box::new(outage::Cut { link: target }),
        Action::Restore { target } => Box::new(outage::Restore { link: target }),
        Action::LoseResponse {} => Box::new(lose_response::LoseResponse),
        Action::Duplicate {} => Box::new(duplicate::Duplicate),
        Action::Reorder {} => Box::new(reorder::Reorder),
        Action::SlowConsumer {} => Box::new(slow_consumer::SlowConsumer),
        Action::Rebalance {} => Box::new(rebalance::Rebalance),
        Action::Poison {} => Box::new(poison::Poison),
        Action::Redrive {} => Box::new(redrive::Redrive),
        Action::PauseHolder {} => Box::new(pause_holder::PauseHolder),
        Action::DeclinePayment {} => Box::new(decline_payment::DeclinePayment),
        Action::HotKey {} => Box::new(hot_key::HotKey),
        Action::AddPartition {} => Box::new(add_partition::AddPartition),
        Action::Restock { amount, product } => Box::new(restock::Restock { amount, product }),
        Action::FlashSale { tickets, countdown_s, payment_check_ms } => {
            Box::new(sale::FlashSale { tickets, countdown_s, payment_check_ms })
        }
        Action::EndSale {} => Box::new(sale::EndSale),
        _ => return None,
    })
}

/// The work of a trigger, which ends when all its orders are placed.
type Strike<'a> = BoxFuture<'a, Result<(), SystemError>>;

/// One kind of fault or load, with the values that the caller sent.
trait Trigger: Send + Sync {
    /// The text of the trigger's notice.
    fn announcement(&self) -> String;

    /// Refuses a value that is out of range, or a moment at which the trigger cannot strike.
    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        shop.health.check_database()
    }

    /// Whether the caller gets its response without waiting for the strike.
    fn takes_long(&self) -> bool {
        false
    }

    /// Places the orders and injects the fault. `number` names the trigger's result.
    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a>;
}

/// The locks at which triggers that would disturb each other take turns.
pub(super) struct Turns {
    /// Places for triggers in progress.
    places: Arc<Semaphore>,
    /// The product with few units, which background orders leave alone.
    scarce_product: Mutex<String>,
    /// The earliest start of the next slow consumer.
    next_stall: Mutex<Instant>,
    /// Locked while a consumer is held back until another has handled an event.
    rebalance: Mutex<()>,
    hot_key: Mutex<()>,
    redrive: Mutex<()>,
}

impl Turns {
    pub fn new() -> Self {
        Self {
            places: Arc::new(Semaphore::new(TRIGGERS_MAX)),
            scarce_product: SCARCE.to_owned().into(),
            next_stall: Instant::now().into(),
            rebalance: Mutex::default(),
            hot_key: Mutex::default(),
            redrive: Mutex::default(),
        }
    }
}

/// Accepts a trigger, and returns the number of its result. The shop is not idle again before its effects have settled.
pub(super) async fn start(shop: &Arc<Shop>, action: Action) -> Result<u64, SystemError> {
    if matches!(action, Action::Hold {} | Action::Deliver { .. } | Action::Release {}) {
        return hold::act(shop, action).await;
    }
    let kind = action.kind();
    let trigger = trigger_of(action.clone())
        .ok_or_else(|| SystemError::NotNow(format!("This shop has no trigger {kind}.")))?;
    check_settings(shop, &action)?;
    trigger.check(shop)?;
    let place = shop.turns.places.clone().try_acquire_owned().map_err(|_| {
        SystemError::Busy(format!(
            "{TRIGGERS_MAX} triggers are in progress, the most that may be; try again shortly."
        ))
    })?;
    let (shop, work, takes_long) = (shop.clone(), shop.progress.work(), trigger.takes_long());
    let number = begin_result(&shop, &action, trigger.announcement());
    let task = shop.clone().spawn(async move {
        let done = trigger.strike(&shop, number).await;
        if let Err(error) = &done {
            shop.feed.notice(NoticeKind::Fault, kind, format!("The trigger did not strike. {error}"));
        }
        shop.results.finish(number, done.as_ref().err().map(ToString::to_string));
        drop((place, work));
        done
    });
    if takes_long {
        return Ok(number);
    }
    match timeout(FIRST_ORDER_WAIT_MAX, task).await {
        Ok(Ok(Some(done))) => done.map(|()| number),
        _ => Ok(number),
    }
}

/// Refuses a trigger that lacks a setting. A trigger that has waited for its turn asks again.
fn check_settings(shop: &Shop, action: &Action) -> Result<(), SystemError> {
    let need = action.needs(shop.switches.protections(), &shop.engines);
    need.map_or(Ok(()), |need| Err(SystemError::NotNow(need.reason.into())))
}

/// Announces a trigger and starts its result. Returns the number of both.
pub(super) fn begin_result(shop: &Shop, action: &Action, text: String) -> u64 {
    let number = shop.feed.notice_with_id(NoticeKind::Trigger, action.kind(), text);
    shop.results.begin(number, action, shop.switches.protections(), shop.switches.traffic().replicas);
    let mut tracer = locked(&shop.tracer);
    tracer.begin(number, action, shop.recorder.last_seq());
    tracer.prune(|action| shop.results.is_ongoing(action));
    shop.feed.wake();
    number
}

/// Places one order with a fault aimed at it.
async fn aim(shop: &Arc<Shop>, number: u64, aim: Option<TargetedFault>) -> Result<(), SystemError> {
    shop.order(&Request { aim, action: Some(number), ..shop.own_request().await? }).await.map(drop)
}

/// A trigger's request for one product, with a key of its own.
async fn request_for(shop: &Shop, number: u64, product: &str) -> Result<Request, SystemError> {
    let body = OrderRequest { product: Some(product.to_owned()), customer: None };
    Ok(Request { action: Some(number), ..shop.request(body, Some(shop.new_key())).await? })
}
