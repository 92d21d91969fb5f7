//! Lists the triggers, and runs them. Each has a file, places the orders that it needs, and aims its fault at one.
//!
//! The background traffic starts in this wing too, because the random faults strike its orders.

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
mod lose_response;
mod outage;
mod pause_holder;
mod poison;
mod press;
mod race;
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
use self::held_orders::HeldOrders;
use self::hold_actions::HoldActions;
use self::outage::Links;
use self::press::Press;
use self::random_faults::RandomFaults;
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

/// The most triggers that wait or run at once.
const TRIGGERS_MAX: usize = 64;
/// How long a call waits for its trigger's first order; the trigger then goes on without the caller.
const FIRST_ORDER_WAIT_MAX: Duration = Duration::from_secs(5);

/// How each trigger starts. The compiler checks that the list has every trigger, in the order of [`Trigger`].
const REGISTRY: [(Trigger, Start); Trigger::ALL.len()] = [
    (Trigger::Burst, Checked(|parts, action| burst::strike(action, parts.inventory, parts.wiring.observer))),
    (Trigger::LoseResponse, Plain(|parts| lose_response::strike(parts.wiring.shared.journal))),
    (Trigger::Spike, Plain(|parts| spike::strike(parts.customers))),
    (
        Trigger::HotKey,
        Plain(|parts| hot_key::strike(parts.turns.hot_key, parts.inventory, parts.wiring.observer)),
    ),
    (
        Trigger::PauseHolder,
        Plain(|parts| {
            pause_holder::strike(parts.inventory, parts.wiring.shared.progress, parts.wiring.breakpoints)
        }),
    ),
    (Trigger::DeclinePayment, Plain(|parts| decline_payment::strike(parts.inventory, parts.wiring.results))),
    (Trigger::CrashService, Plain(|_| crash::strike(Process::Service))),
    (Trigger::CutBroker, Plain(|parts| outage::cut(Link::Broker, Links::new(&parts.wiring)))),
    (Trigger::RestoreBroker, Plain(|parts| outage::restore(Link::Broker, Links::new(&parts.wiring)))),
    (Trigger::SlowConsumer, Plain(|parts| slow_consumer::strike(parts.turns.next_stall))),
    (
        Trigger::CarrierDown,
        Checked(|parts, _| carrier_down::strike(&parts.wiring.network, parts.wiring.shared.health)),
    ),
    (
        Trigger::AddPartition,
        Checked(|parts, _| add_partition::strike(parts.turns.rebalance, KeyMove::new(&parts.wiring))),
    ),
    (Trigger::Duplicate, Plain(|_| duplicate::strike())),
    (Trigger::Reorder, Plain(|_| reorder::strike())),
    (
        Trigger::Rebalance,
        Plain(|parts| rebalance::strike(parts.turns.rebalance, parts.wiring.shared.progress)),
    ),
    (Trigger::CrashRelay, Plain(|_| crash::strike(Process::Relay))),
    (Trigger::CrashConsumer, Plain(|_| crash::strike(Process::Consumer))),
    (Trigger::CutDatabase, Plain(|parts| outage::cut(Link::Database, Links::new(&parts.wiring)))),
    (Trigger::RestoreDatabase, Plain(|parts| outage::restore(Link::Database, Links::new(&parts.wiring)))),
    (Trigger::Poison, Checked(|parts, _| poison::strike(&parts.wiring.network))),
    (
        Trigger::Redrive,
        Plain(|parts| redrive::strike(parts.turns.redrive, parts.wiring.network, parts.wiring.results)),
    ),
    (
        Trigger::Repair,
        Checked(|parts, action| {
            let repairer = Repairer::new(&parts.wiring, parts.reader, parts.audit, parts.outbox);
            repair::strike(action, parts.turns.repair, repairer)
        }),
    ),
    (
        Trigger::Replay,
        Queried(|parts, action| {
            let replayer = Replayer::new(&parts.wiring, parts.reader, parts.audit, parts.outbox);
            Box::pin(replay::strike(action, parts.turns.repair, replayer))
        }),
    ),
    (
        Trigger::ReadBack,
        Checked(|parts, action| {
            read_back::strike(action, parts.turns.read_back, Buyer::new(&parts.wiring, parts.reader))
        }),
    ),
    (
        Trigger::Restock,
        Checked(|parts, action| restock::strike(action, &parts.wiring.shared.products, parts.inventory)),
    ),
    (Trigger::FlashSale, Checked(|parts, action| sale::open(action, parts.inventory, parts.wiring.results))),
    (Trigger::EndSale, Plain(|parts| sale::end(parts.wiring.shared.products))),
    (Trigger::Reset, ByShop),
    (Trigger::HoldWrites, Checked(|parts, _| hold_writes::strike(&parts.wiring, parts.inventory))),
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
    /// The trigger has nothing to check first.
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
    /// Whether the caller gets its response without waiting for the trigger's orders.
    takes_long: bool,
    /// Whether the trigger starts a race by hand. Every other trigger ends such a race.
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

/// The locks at which the triggers of one shop take turns.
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
    storefront: Arc<Storefront>,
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
        storefront: Arc<Storefront>,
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
            storefront,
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
        let Shared { engines, switches, tasks, .. } = &self.wiring.shared;
        check_settings(&action, switches, engines)?;
        if let Some(number) = self.pass_to_race(&action).await? {
            return Ok(number);
        }
        let strike = match REGISTRY[action.trigger() as usize].1 {
            Plain(strike) => strike(self.clone()),
            Checked(strike) => strike(self.clone(), action.clone())?,
            Queried(strike) => {
                let _place = self.take_place()?;
                let querying = tasks.spawn(strike(self.clone(), action.clone()));
                let Ok(Some(queried)) = querying.await else { return Err(interrupted()) };
                queried?
            }
            ByHolds => {
                self.random_faults.make_way_for(&action);
                let actions =
                    HoldActions::new(&self.wiring, self.storefront.clone(), self.held_orders.clone());
                return actions.act(action).await;
            }
            ByRace | ByShop => return Err(misrouted(&action)),
        };
        self.launch(action, strike).await
    }

    /// Opens a trigger's result, and runs its strike in a task, which goes on even if the caller hangs up.
    async fn launch(&self, action: Action, strike: Strike) -> Result<u64, ShopError> {
        let Wiring { shared, observer, results, .. } = self.wiring.clone();
        let Shared { feed, progress, health, races, tasks, .. } = shared;
        let place = self.take_place()?;
        self.random_faults.make_way_for(&action);
        (strike.check_links)(&health)?;
        if !strike.starts_race {
            // The audit cannot judge later orders while those of a race are open.
            races.interrupt("Another trigger ended the race.").await;
            races.forget_ended();
        }

        let kind = action.kind();
        let work = progress.work();
        let number = observer.begin_trigger(&action, strike.announcement);
        self.random_faults.update();
        let press = Press::new(&self.wiring, number, action, self.storefront.clone(), self.audit.clone());
        let striking = (strike.run)(press);
        let task = tasks.spawn(async move {
            let done = striking.await;
            if let Err(error) = &done {
                feed.notice(NoticeKind::Fault, kind, format!("The trigger did not strike. {error}"));
            }
            results.finish(number, done.as_ref().err().map(ToString::to_string));
            drop(place);
            drop(work);
            done
        });

        let has_race_begun = strike.starts_race && races.has_begun(number).await;
        if has_race_begun || strike.takes_long {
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
            Action::Release {} => {
                let Some(number) = races.release().await else { return Ok(None) };
                // A release also ends the holds, and then gets a result of its own.
                let has_holds = !self.held_orders.held().is_empty();
                if has_holds { Ok(None) } else { Ok(Some(number)) }
            }
            Action::Hold {} | Action::HoldDeclined {} | Action::Deliver { .. } => {
                races.forget_ended();
                races.check_unlocked()?;
                Ok(None)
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
    match action.needs(switches.protections(), &switches.traffic(), engines) {
        Some(need) => Err(ShopError::NotNow(need.reason.into())),
        None => Ok(()),
    }
}

/// The error for an action that has reached the code of another trigger.
fn misrouted(action: &Action) -> ShopError {
    ShopError::NotNow(format!("This shop has no trigger {}.", action.kind()))
}
