//! Lists the triggers, and runs them. Each has a file, places the orders that it needs, and aims its fault at one.

mod add_partition;
pub(crate) mod background;
mod burst;
mod carrier_down;
mod crash;
mod damage;
mod decline_payment;
mod duplicate;
pub(crate) mod held_orders;
mod hold_actions;
mod hold_writes;
mod hot_key;
pub(crate) mod lose_response;
mod outage;
mod pause_holder;
mod poison;
mod press;
pub(crate) mod race;
pub(crate) mod random_faults;
mod read_back;
mod rebalance;
mod redrive;
mod reorder;
mod repair;
mod replay;
mod restock;
mod sale;
mod slow_consumer;
mod spike;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use model::shop::{Action, Engines, Link, NoticeKind, Process, Trigger};
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

use self::Start::{ByHolds, ByRace, ByShop, Checked, Plain, Queried};
use self::add_partition::KeyMove;
use self::hold_actions::Holds;
use self::outage::Links;
use self::press::Press;
use self::read_back::Buyer;
use self::repair::Repairer;
use self::replay::Replayer;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::reader::{Reader, interrupted};
use crate::services::protections::outbox::Outbox;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::progress::TargetedFault;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::traffic::customers::Customers;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::Storefront;
use crate::triggers::held_orders::HeldOrders;
use crate::triggers::random_faults::RandomFaults;

/// The most triggers that wait or run at once.
const TRIGGERS_MAX: usize = 64;
/// How long a call waits for its trigger's first order; the trigger then goes on without the caller.
const FIRST_ORDER_WAIT_MAX: Duration = Duration::from_secs(5);

/// The registry. The compiler checks that it has every trigger, in their order.
const REGISTRY: [(Trigger, Start); Trigger::ALL.len()] = [
    (Trigger::Burst, Checked(|it, action| burst::strike(action, it.inventory, it.wiring.observer))),
    (Trigger::LoseResponse, Plain(|it| lose_response::strike(it.wiring.shared.journal))),
    (Trigger::Spike, Plain(|it| spike::strike(it.customers))),
    (Trigger::HotKey, Plain(|it| hot_key::strike(it.turns.hot_key, it.inventory, it.wiring.observer))),
    (
        Trigger::PauseHolder,
        Plain(|it| pause_holder::strike(it.inventory, it.wiring.shared.progress, it.wiring.breakpoints)),
    ),
    (Trigger::DeclinePayment, Plain(|it| decline_payment::strike(it.inventory, it.wiring.results))),
    (Trigger::CrashService, Plain(|_| crash::strike(Process::Service))),
    (Trigger::CutBroker, Plain(|it| outage::cut(Link::Broker, Links::new(&it.wiring)))),
    (Trigger::RestoreBroker, Plain(|it| outage::restore(Link::Broker, Links::new(&it.wiring)))),
    (Trigger::SlowConsumer, Plain(|it| slow_consumer::strike(it.turns.next_stall))),
    (
        Trigger::CarrierDown,
        Checked(|it, _| carrier_down::strike(&it.wiring.network, it.wiring.shared.health)),
    ),
    (
        Trigger::AddPartition,
        Checked(|it, _| add_partition::strike(it.turns.rebalance, KeyMove::new(&it.wiring))),
    ),
    (Trigger::Duplicate, Plain(|_| duplicate::strike())),
    (Trigger::Reorder, Plain(|_| reorder::strike())),
    (Trigger::Rebalance, Plain(|it| rebalance::strike(it.turns.rebalance, it.wiring.shared.progress))),
    (Trigger::CrashRelay, Plain(|_| crash::strike(Process::Relay))),
    (Trigger::CrashConsumer, Plain(|_| crash::strike(Process::Consumer))),
    (Trigger::CutDatabase, Plain(|it| outage::cut(Link::Database, Links::new(&it.wiring)))),
    (Trigger::RestoreDatabase, Plain(|it| outage::restore(Link::Database, Links::new(&it.wiring)))),
    (Trigger::Poison, Checked(|it, _| poison::strike(&it.wiring.network))),
    (Trigger::Redrive, Plain(|it| redrive::strike(it.turns.redrive, it.wiring.network, it.wiring.results))),
    (
        Trigger::Repair,
        Checked(|it, action| {
            repair::strike(action, it.turns.repair, Repairer::new(&it.wiring, it.reader, it.audit, it.outbox))
        }),
    ),
    (
        Trigger::Replay,
        Queried(|it, action| {
            let replayer = Replayer::new(&it.wiring, it.reader, it.audit, it.outbox);
            Box::pin(replay::strike(action, it.turns.repair, replayer))
        }),
    ),
    (
        Trigger::ReadBack,
        Checked(|it, action| {
            read_back::strike(action, it.turns.read_back, Buyer::new(&it.wiring, it.reader))
        }),
    ),
    (
        Trigger::Restock,
        Checked(|it, action| restock::strike(action, &it.wiring.shared.products, it.inventory)),
    ),
    (Trigger::FlashSale, Checked(|it, action| sale::open(action, it.inventory, it.wiring.results))),
    (Trigger::EndSale, Plain(|it| sale::end(it.wiring.shared.products))),
    (Trigger::Reset, ByShop),
    (Trigger::HoldWrites, Checked(|it, _| hold_writes::strike(&it.wiring, it.inventory))),
    (Trigger::Step, ByRace),
    (Trigger::HoldDeclined, ByHolds),
    (Trigger::Hold, ByHolds),
    (Trigger::Deliver, ByHolds),
    (Trigger::Release, ByHolds),
];

const _: () = {
    let mut index = 0;
    while index < REGISTRY.len() {
        assert!(REGISTRY[index].0 as usize == index, "list the triggers in the order of `Trigger`");
        index += 1;
    }
};

/// The way in which a trigger starts.
#[derive(Clone, Copy)]
enum Start {
    Plain(fn(Triggers) -> Strike),
    /// The trigger first checks the caller's values, or a limit.
    Checked(fn(Triggers, Action) -> Result<Strike, ShopError>),
    /// The trigger first looks for its orders in the tables.
    Queried(fn(Triggers, Action) -> BoxFuture<'static, Result<Strike, ShopError>>),
    /// An action on held events answers only when it has ended.
    ByHolds,
    /// A step is a part of the race by hand, and has no result of its own.
    ByRace,
    /// A reset replaces the whole shop.
    ByShop,
}

/// The work of a trigger, which ends when all its orders are placed.
type Striking = BoxFuture<'static, Result<(), ShopError>>;
/// A lock at which triggers that would disturb each other take turns.
type Turn<T = ()> = Arc<Mutex<T>>;

/// One fault or load that is ready to strike.
struct Strike {
    /// The text of the trigger's notice.
    announcement: String,
    /// Refuses the trigger while a link that it needs is down.
    check_links: fn(&Health) -> Result<(), ShopError>,
    takes_long: bool,
    /// Every other trigger ends a race by hand.
    starts_race: bool,
    run: Box<dyn FnOnce(Press) -> Striking + Send>,
}

impl Strike {
    /// A trigger that needs the database. `run` places the orders and injects the fault.
    fn new<F>(announcement: impl Into<String>, run: impl FnOnce(Press) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<(), ShopError>> + Send + 'static,
    {
        Self {
            announcement: announcement.into(),
            check_links: Health::check_database,
            takes_long: false,
            starts_race: false,
            run: Box::new(|press| Box::pin(run(press))),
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

    /// Gives the caller its response once the buyers of the trigger's race have stopped.
    fn starting_race(self) -> Self {
        Self { starts_race: true, ..self }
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
    /// Locked during a repair or a replay.
    repair: Turn,
    read_back: Turn,
}

/// Starts the triggers of one shop, and gives each the parts that it needs.
#[derive(Clone)]
pub(crate) struct Triggers {
    /// Places for triggers in progress.
    places: Arc<Semaphore>,
    turns: Turns,
    wiring: Wiring,
    orders: Arc<Storefront>,
    inventory: Arc<Inventory>,
    outbox: Arc<Outbox>,
    held_orders: Arc<HeldOrders>,
    audit: Arc<Audit>,
    reader: Arc<Reader>,
    random_faults: Arc<RandomFaults>,
    customers: Arc<Customers>,
}

impl Triggers {
    pub(crate) fn new(
        wiring: &Wiring,
        orders: Arc<Storefront>,
        inventory: Arc<Inventory>,
        outbox: Arc<Outbox>,
        audit: Arc<Audit>,
        random_faults: Arc<RandomFaults>,
        customers: Arc<Customers>,
    ) -> Self {
        let places = Arc::new(Semaphore::new(TRIGGERS_MAX));
        let reader = Arc::new(Reader::new(&wiring.shared));
        Self {
            places,
            turns: Turns::default(),
            wiring: wiring.clone(),
            orders,
            inventory,
            outbox,
            held_orders: Arc::new(HeldOrders::new(wiring)),
            audit,
            reader,
            random_faults,
            customers,
        }
    }

    /// The reader that the triggers share with callers.
    pub(crate) fn reader(&self) -> Arc<Reader> {
        self.reader.clone()
    }

    pub(crate) fn held_orders(&self) -> &Arc<HeldOrders> {
        &self.held_orders
    }

    /// Accepts a trigger, and returns the number of its result. The shop is not idle again before its effects have settled.
    pub(crate) async fn start(&self, action: Action) -> Result<u64, ShopError> {
        let Wiring { shared, observer, results, .. } = self.wiring.clone();
        let Shared { engines, switches, feed, progress, health, tasks, .. } = shared;
        check_settings(&action, &switches, &engines)?;
        if let Some(number) = self.pass_to_race(&action).await? {
            return Ok(number);
        }
        let strike = match REGISTRY[action.trigger() as usize].1 {
            Plain(strike) => strike(self.clone()),
            Checked(strike) => strike(self.clone(), action.clone())?,
            Queried(strike) => {
                let _place = self.take_place()?;
                tasks
                    .spawn(strike(self.clone(), action.clone()))
                    .await
                    .ok()
                    .flatten()
                    .ok_or_else(interrupted)??
            }
            ByHolds => {
                self.random_faults.make_way_for(&action);
                return Holds::new(&self.wiring, self.orders.clone(), self.held_orders.clone())
                    .act(action)
                    .await;
            }
            ByRace | ByShop => return Err(misrouted(&action)),
        };
        let place = self.take_place()?;
        self.random_faults.make_way_for(&action);
        (strike.check_links)(&health)?;
        if !strike.starts_race {
            // The audit cannot judge later orders while those of a race are open.
            self.wiring.shared.races.interrupt("Another trigger ended the race.").await;
            self.wiring.shared.races.forget_ended();
        }
        let (kind, work) = (action.kind(), progress.work());
        let number = observer.begin_trigger(&action, strike.announcement);
        self.random_faults.update();
        let press = Press::new(&self.wiring, number, action, self.orders.clone(), self.audit.clone());
        let striking = (strike.run)(press);
        let task = tasks.spawn(async move {
            let done = striking.await;
            if let Err(error) = &done {
                feed.notice(NoticeKind::Fault, kind, format!("The trigger did not strike. {error}"));
            }
            results.finish(number, done.as_ref().err().map(ToString::to_string));
            drop((place, work));
            done
        });
        if strike.starts_race && self.wiring.shared.races.has_begun(number).await || strike.takes_long {
            return Ok(number);
        }
        match timeout(FIRST_ORDER_WAIT_MAX, task).await {
            Ok(Ok(Some(done))) => done.map(|()| number),
            _ => Ok(number),
        }
    }

    /// Gives the race by hand its part of an action. Returns the race's number if nothing else is left to do.
    async fn pass_to_race(&self, action: &Action) -> Result<Option<u64>, ShopError> {
        let races = &self.wiring.shared.races;
        match action {
            Action::Step { buyer } => races.step(*buyer).await.map(Some),
            Action::Release {} => Ok(races.release().await.filter(|_| self.held_orders.held().is_empty())),
            Action::Hold {} | Action::HoldDeclined {} | Action::Deliver { .. } => {
                races.forget_ended();
                races.check_unlocked().map(|()| None)
            }
            _ => Ok(None),
        }
    }

    fn take_place(&self) -> Result<OwnedSemaphorePermit, ShopError> {
        self.places.clone().try_acquire_owned().map_err(|_| {
            ShopError::Busy(format!(
                "{TRIGGERS_MAX} triggers are in progress, the most that may be; try again shortly."
            ))
        })
    }

    /// Ends an outage of the database without a trigger, as a reset does.
    pub(crate) fn restore_database(&self) {
        Links::new(&self.wiring).restore(Link::Database, None);
    }
}

/// Refuses a trigger that lacks a setting.
fn check_settings(action: &Action, switches: &Switches, engines: &Engines) -> Result<(), ShopError> {
    let need = action.needs(switches.protections(), &switches.traffic(), engines);
    need.map_or(Ok(()), |need| Err(ShopError::NotNow(need.reason.into())))
}

/// The error for an action that has reached the code of another trigger.
fn misrouted(action: &Action) -> ShopError {
    ShopError::NotNow(format!("This shop has no trigger {}.", action.kind()))
}
