//! Plays seeded random sequences of all triggers and switches, and compares the audit with a recount of the tables.

use model::shop::{Action, Link, Ordering, Patch, Process, Protection, Protections, Status, Stock};
use model::spec::dice::NamedRng;
use serde_json::json;
use shop::ShopError;

use crate::harness::{Server, TestShop};
use crate::triggers::engines;

pub(crate) async fn protections_survive_random_triggers(on: &str) {
    for seed in seeds(on) {
        let end = play(on, seed, true).await.sample;
        assert_eq!((end.anomalies.total(), end.gauges.buffer_depth), (0, 0), "seed {seed}: {end:#?}");
    }
}

pub(crate) async fn the_audit_agrees_with_the_tables_after_random_switches(on: &str) {
    for seed in seeds(on) {
        play(on, seed, false).await;
    }
}

pub(crate) fn seeds(on: &str) -> std::ops::Range<u64> {
    let is_full = test_support::is_full_tier();
    0..if is_full && ["embedded", "servers"].contains(&on) { 8 } else { 1 }
}

/// Seeded choices, one after another.
pub(crate) struct Draws {
    dice: NamedRng,
    count: u64,
}

impl Draws {
    pub(crate) fn new(seed: u64) -> Self {
        Self { dice: NamedRng::new(seed), count: 0 }
    }

    pub(crate) fn pick<T: Clone>(&mut self, options: &[T]) -> T {
        self.count += 1;
        options[self.dice.below(&[&self.count.to_string()], options.len() as u64) as usize].clone()
    }

    /// New positions for all switches, and a number of replicas.
    pub(crate) fn settings(&mut self, stays_safe: bool) -> Patch {
        let (mut protections, replicas) = (Protections::ON, self.pick(&[1, 2]));
        for protection in Protection::ALL {
            protections = self.pick(&[protections, protections, protections.without(*protection)]);
        }
        protections.stock = self.pick(Stock::ALL);
        protections.ordering = self.pick(Ordering::ALL);
        let mut patch = Patch::from(if stays_safe { protections.all_on(replicas) } else { protections });
        // The version check and the buffer are safe on a shared queue too.
        patch.protections.routing = Some(protections.routing);
        patch.traffic.replicas = Some(replicas);
        patch
    }
}

/// Every trigger but a reset, shuffled. Restores and deliveries follow from the shop's state.
fn triggers(seed: u64) -> Vec<Action> {
    let plain = Action::KINDS.iter().filter(|kind| **kind != "reset").chain(&["decline-payment"; 3]);
    let mut all: Vec<Action> =
        plain.filter_map(|kind| serde_json::from_value(json!({ "kind": kind })).ok()).collect();
    all.extend(Process::ALL.iter().map(|&target| Action::Crash { target }));
    all.extend(Link::ALL.iter().map(|&target| Action::Cut { target }));
    let mut numbered: Vec<_> = all.into_iter().enumerate().collect();
    numbered.sort_by_key(|(index, _)| NamedRng::new(seed).below(&["place", &index.to_string()], u64::MAX));
    numbered.into_iter().map(|(_, action)| action).collect()
}

/// Makes the setting that a trigger needs, and starts it.
async fn press(shop: &TestShop, action: Action, stays_safe: bool) {
    let now = shop.report();
    if let Some(need) = action.needs(now.protections, &now.traffic, &now.engine) {
        let Some(patch) = need.patch() else { return };
        let needed = now.protections.with(patch.protections);
        let needed = if stays_safe { needed.all_on(now.traffic.replicas) } else { needed };
        shop.0.change(needed.into()).await.expect("it is switched");
    }
    match shop.0.trigger(action.clone()).await {
        // A race may pause the background orders, for which the test waits next.
        Ok(_) if action == Action::HoldWrites {} => {
            for action in [Action::Step { buyer: 1 }, Action::Step { buyer: 2 }, Action::Release {}] {
                let taken = shop.0.trigger(action).await;
                // A connection that an earlier outage has closed ends the race.
                assert!(matches!(taken, Ok(_) | Err(ShopError::NotNow(_))), "{taken:?}");
            }
        }
        Ok(_) => {}
        Err(ShopError::NotNow(_)) if !now.down.cut.is_empty() => {}
        Err(error) => panic!("{action:?}: {error}"),
    }
}

/// Waits until the shop is idle. On a busy machine the backlog is long, so only a lack of progress fails.
pub(crate) async fn drain(shop: &TestShop) {
    let mut last = shop.report();
    while !last.idle {
        let handled = last.sample.counters.handled;
        last = shop
            .until("idle, or one more event", |now| now.idle || now.sample.counters.handled > handled)
            .await;
        assert!(handled < 10 * last.sample.counters.orders, "events are delivered without end: {last:#?}");
    }
}

async fn play(on: &str, seed: u64, stays_safe: bool) -> Status {
    let server = Server::for_engines(on).await;
    let shop = server.shop(json!({ "engine": engines(on), "traffic": { "orders_per_s": 6 } })).await;
    let mut draws = Draws::new(seed);
    for action in triggers(seed) {
        if draws.pick(&[true, false]) {
            shop.0.change(draws.settings(stays_safe)).await.expect("it is switched");
        }
        println!("seed {seed}: {action:?} with {:?}", shop.report().protections);
        press(&shop, action, stays_safe).await;
        for target in shop.report().down.cut {
            if target == Link::Database || draws.pick(&[true, false]) {
                press(&shop, Action::Restore { target }, stays_safe).await;
            }
        }
        let orders = shop.report().sample.counters.orders;
        let now = shop
            .until("one more order", |now| {
                now.sample.counters.orders > orders && now.down.unreachable.is_empty()
            })
            .await;
        assert!(!stays_safe || now.sample.anomalies.total() == 0, "{now:#?}");
        let held = shop.held().events;
        if !held.is_empty() {
            let delivery =
                Action::Deliver { event: draws.pick(&held).event, keep: draws.pick(&[true, false]) };
            press(&shop, delivery, stays_safe).await;
        }
    }
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    for action in [Action::Restore { target: Link::Broker }, Action::Release {}, Action::Redrive {}] {
        press(&shop, action, stays_safe).await;
        drain(&shop).await;
    }
    let (end, _) = shop.recounted().await;
    assert_eq!(end.sample.gauges.dead_letters, 0);
    shop.stop().await;
    end
}

#[test]
fn all_on_keeps_only_a_safe_choice() {
    let after = |stock, replicas| Protections::OFF.with_stock(stock).all_on(replicas);
    assert_eq!(after(Stock::DistributedLock, 2), Protections::ON.with_stock(Stock::DistributedLock));
    assert_eq!(after(Stock::UnfencedLock, 1).stock, Stock::DistributedLock);
    assert_eq!(
        (after(Stock::Mutex, 1).stock, after(Stock::Mutex, 2).stock),
        (Stock::Mutex, Stock::Optimistic)
    );
}
