//! Lists the triggers, and runs them. Each has a file, places the orders that it needs, and aims its fault at one.

mod add_partition;
mod burst;
mod crash;
mod decline_payment;
mod duplicate;
mod hold;
mod hot_key;
mod lose_response;
mod outage;
mod pause_holder;
mod poison;
mod press;
pub(super) mod rebalance;
mod redrive;
mod reorder;
mod restock;
mod sale;
pub(super) mod slow_consumer;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use lab::shop::{Action, Engines, Link, NoticeKind};
use tokio::sync::{Mutex, Semaphore};
use tokio::time::{Instant, timeout};

use self::add_partition::KeyMove;
use self::hold::Holds;
use self::outage::Links;
use self::press::Press;
use super::{
    Audit, Health, Inventory, Messaging, OrderService, Switches, SystemError, TargetedFault, Wiring,
};

/// The most triggers that wait or run at once.
const TRIGGERS_MAX: usize = 64;
/// How long a call waits for its trigger's first order; the trigger then goes on without the caller.
const FIRST_ORDER_WAIT_MAX: Duration = Duration::from_secs(5);

/// The work of a trigger, which ends when all its orders are placed.
type Strike = BoxFuture<'static, Result<(), SystemError>>;
/// A lock at which triggers that would disturb each other take turns.
type Turn<T = ()> = Arc<Mutex<T>>;

/// One fault or load that is ready to strike.
struct Trigger {
    /// The text of the trigger's notice.
    announcement: String,
    /// Refuses the trigger while a link that it needs is down.
    check_links: fn(&Health) -> Result<(), SystemError>,
    takes_long: bool,
    strike: Box<dyn FnOnce(Press) -> Strike + Send>,
}

impl Trigger {
    /// A trigger that needs the database. `strike` places the orders and injects the fault.
    fn new<F>(announcement: impl Into<String>, strike: impl FnOnce(Press) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<(), SystemError>> + Send + 'static,
    {
        Self {
            announcement: announcement.into(),
            check_links: Health::check_database,
            takes_long: false,
            strike: Box::new(|press| Box::pin(strike(press))),
        }
    }

    /// A trigger that places one order, and aims a fault at it.
    fn aiming(announcement: impl Into<String>, fault: TargetedFault) -> Self {
        Self::new(announcement, move |press| async move { press.aim(Some(fault)).await.map(drop) })
    }

    /// Gives the caller its response without waiting for the strike.
    fn taking_long(self) -> Self {
        Self { takes_long: true, ..self }
    }

    fn needing_both_links(self) -> Self {
        Self { check_links: Health::check_links, ..self }
    }

    fn needing_no_link(self) -> Self {
        Self { check_links: |_| Ok(()), ..self }
    }
}

#[derive(Clone, Default)]
struct Turns {
    /// The earliest start of the next slow consumer.
    next_stall: Turn<Option<Instant>>,
    /// Locked while a consumer is held back until another has handled an event.
    rebalance: Turn,
    hot_key: Turn,
    redrive: Turn,
}

/// Starts the triggers of one shop, and gives each the parts that it needs.
#[derive(Clone)]
pub(super) struct Triggers {
    /// Places for triggers in progress.
    places: Arc<Semaphore>,
    turns: Turns,
    wiring: Wiring,
    orders: Arc<OrderService>,
    inventory: Arc<Inventory>,
    messaging: Arc<Messaging>,
    audit: Arc<Audit>,
}

impl Triggers {
    pub fn new(
        wiring: &Wiring,
        orders: Arc<OrderService>,
        inventory: Arc<Inventory>,
        messaging: Arc<Messaging>,
        audit: Arc<Audit>,
    ) -> Self {
        let places = Arc::new(Semaphore::new(TRIGGERS_MAX));
        Self { places, turns: Turns::default(), wiring: wiring.clone(), orders, inventory, messaging, audit }
    }

    /// The registry. A reset and the actions on held events are not in it, because they have no task of their own.
    fn trigger_of(&self, action: Action) -> Result<Trigger, SystemError> {
        let Self { turns, wiring, inventory, messaging, .. } = self.clone();
        Ok(match action {
            Action::Burst { clients } => burst::trigger(clients, inventory, wiring.journal)?,
            Action::Crash { target } => crash::trigger(target),
            Action::Cut { target } => outage::cut(target, Links::new(&wiring)),
            Action::Restore { target } => outage::restore(target, Links::new(&wiring)),
            Action::LoseResponse {} => lose_response::trigger(wiring.journal),
            Action::Duplicate {} => duplicate::trigger(),
            Action::Reorder {} => reorder::trigger(),
            Action::SlowConsumer {} => slow_consumer::trigger(turns.next_stall),
            Action::Rebalance {} => rebalance::trigger(turns.rebalance, wiring.progress),
            Action::Poison {} => poison::trigger(&wiring.network)?,
            Action::Redrive {} => redrive::trigger(turns.redrive, messaging),
            Action::PauseHolder {} => pause_holder::trigger(inventory, wiring.progress, wiring.breakpoints),
            Action::DeclinePayment {} => decline_payment::trigger(inventory, wiring.results),
            Action::HotKey {} => hot_key::trigger(turns.hot_key, inventory, wiring.journal),
            Action::AddPartition {} => add_partition::trigger(turns.rebalance, KeyMove::new(&wiring))?,
            Action::Restock { amount, product } => {
                restock::trigger(amount, product, &wiring.products, inventory)?
            }
            Action::FlashSale { tickets, countdown_s, payment_check_ms } => {
                sale::open(tickets, countdown_s, payment_check_ms, inventory, wiring.results)?
            }
            Action::EndSale {} => sale::end(wiring.products),
            _ => return Err(SystemError::NotNow(format!("This shop has no trigger {}.", action.kind()))),
        })
    }

    /// Accepts a trigger, and returns the number of its result. The shop is not idle again before its effects have settled.
    pub async fn start(&self, action: Action) -> Result<u64, SystemError> {
        if matches!(action, Action::Hold {} | Action::Deliver { .. } | Action::Release {}) {
            return Holds::new(&self.wiring, self.orders.clone(), self.messaging.clone()).act(action).await;
        }
        let Wiring { engines, switches, feed, journal, results, progress, health, tasks, .. } =
            self.wiring.clone();
        check_settings(&action, &switches, &engines)?;
        let trigger = self.trigger_of(action.clone())?;
        (trigger.check_links)(&health)?;
        let place = self.places.clone().try_acquire_owned().map_err(|_| {
            SystemError::Busy(format!(
                "{TRIGGERS_MAX} triggers are in progress, the most that may be; try again shortly."
            ))
        })?;
        let (kind, work) = (action.kind(), progress.work());
        let number = journal.begin_trigger(&action, trigger.announcement);
        let press = Press::new(&self.wiring, number, action, self.orders.clone(), self.audit.clone());
        let strike = (trigger.strike)(press);
        let task = tasks.spawn(async move {
            let done = strike.await;
            if let Err(error) = &done {
                feed.notice(NoticeKind::Fault, kind, format!("The trigger did not strike. {error}"));
            }
            results.finish(number, done.as_ref().err().map(ToString::to_string));
            drop((place, work));
            done
        });
        if trigger.takes_long {
            return Ok(number);
        }
        match timeout(FIRST_ORDER_WAIT_MAX, task).await {
            Ok(Ok(Some(done))) => done.map(|()| number),
            _ => Ok(number),
        }
    }

    /// Ends an outage of the database without a trigger, as a reset does.
    pub fn restore_database(&self) {
        Links::new(&self.wiring).restore(Link::Database, None);
    }
}

/// Refuses a trigger that lacks a setting.
fn check_settings(action: &Action, switches: &Switches, engines: &Engines) -> Result<(), SystemError> {
    let need = action.needs(switches.protections(), engines);
    need.map_or(Ok(()), |need| Err(SystemError::NotNow(need.reason.into())))
}
