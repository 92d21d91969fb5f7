//! Divides the processor time that a server can spare among the shops with automatic traffic.
//!
//! The budget is a number of orders. It shrinks while the runtime's workers are busier than a target, and grows while
//! they are not. The teacher's shops are served first, and all others get equal shares of the rest.

use std::sync::Arc;
use std::time::{Duration, Instant};

use lab_runner::runs::Priority;
use model::shop::Traffic;
use model::shop::load::Throttle;
use parking_lot::Mutex;
use tokio::runtime::Handle;

/// The rate of a shop that is not throttled, in orders a minute.
const FULL_PER_MIN: u64 = Traffic::DEFAULT.orders_per_s * 60;
/// Every shop gets at least this rate, so that its dashboard still moves.
const SHARE_PER_MIN_MIN: u64 = 6;
/// A teacher's shop gets at least this rate, so that an outage still builds a backlog on the projector.
const TEACHER_PER_MIN_MIN: u64 = 300;
/// The budget exceeds the demand by at most this many shops. That absorbs a spike, but not a class that arrives at once.
const SPARE_SHOPS_MAX: u64 = 3;
/// With the workers this busy, a press usually finds one of them free.
const BUSY_PERCENT_TARGET: u64 = 40;
/// From this load on, the server reports that it is overloaded.
const BUSY_PERCENT_OVERLOADED: u64 = 85;
/// One measurement raises the budget to at most this share of itself, because an order's work comes with a delay.
const GROWTH_PERCENT_MAX: u64 = 150;
const MEASURE_EVERY: Duration = Duration::from_secs(1);

/// The background orders that one server can afford.
#[derive(Default)]
pub(super) struct Budget {
    shares: Mutex<Shares>,
    load: Mutex<Load>,
}

/// One shop's part in the budget, which goes to the others when it is dropped.
pub(super) struct Claim {
    budget: Arc<Budget>,
    rank: Priority,
}

impl Budget {
    pub(super) fn claim(self: &Arc<Self>, rank: Priority) -> Claim {
        *self.shares.lock().shops_of(rank) += 1;
        Claim { budget: self.clone(), rank }
    }

    /// Adapts the budget to the load, if a measurement is due. Every running shop calls this with each sample.
    pub(super) fn update(&self) {
        if let Some(busy_percent) = self.load.lock().measure() {
            self.shares.lock().adapt(busy_percent);
        }
    }

    pub(super) fn is_overloaded(&self) -> bool {
        self.load.lock().busy_percent >= BUSY_PERCENT_OVERLOADED
    }
}

impl Claim {
    /// The shop's share, if that is less than the default rate.
    pub(super) fn throttle(&self) -> Option<Throttle> {
        let orders_per_min = self.budget.shares.lock().share_of(self.rank);
        if orders_per_min >= FULL_PER_MIN {
            return None;
        }
        Some(Throttle::Busy { orders_per_min })
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        *self.budget.shares.lock().shops_of(self.rank) -= 1;
    }
}

/// The share of their time in which the runtime's workers have a task. Other programs raise it too, by preempting them.
#[derive(Default)]
struct Load {
    /// The time of the last measurement, and the workers' total busy time by then.
    last: Option<(Instant, Duration)>,
    busy_percent: u64,
}

impl Load {
    fn measure(&mut self) -> Option<u64> {
        if self.last.is_some_and(|(at, _)| at.elapsed() < MEASURE_EVERY) {
            return None;
        }
        let metrics = Handle::current().metrics();
        let workers = metrics.num_workers();
        let busy: Duration = (0..workers).map(|worker| metrics.worker_total_busy_duration(worker)).sum();
        let (since, busy_before) = self.last.replace((Instant::now(), busy))?;
        let available_us = since.elapsed().as_micros() * workers as u128;
        let busy_us = busy.saturating_sub(busy_before).as_micros();
        self.busy_percent = u64::try_from(busy_us * 100 / available_us).ok()?;
        Some(self.busy_percent)
    }
}

/// The budget, and the number of shops that claim a share of it.
struct Shares {
    orders_per_min: u64,
    teachers: u64,
    others: u64,
}

impl Default for Shares {
    fn default() -> Self {
        Self { orders_per_min: SPARE_SHOPS_MAX * FULL_PER_MIN, teachers: 0, others: 0 }
    }
}

impl Shares {
    fn shops_of(&mut self, rank: Priority) -> &mut u64 {
        match rank {
            Priority::First => &mut self.teachers,
            Priority::InTurn => &mut self.others,
        }
    }

    fn adapt(&mut self, busy_percent: u64) {
        let percent = (BUSY_PERCENT_TARGET * 100 / busy_percent.max(1)).min(GROWTH_PERCENT_MAX);
        let most = (self.shops() + SPARE_SHOPS_MAX) * FULL_PER_MIN;
        self.orders_per_min = (self.orders_per_min * percent / 100).clamp(self.least(), most);
    }

    fn shops(&self) -> u64 {
        self.teachers + self.others
    }

    /// The lowest budget. A shop that is alone keeps its rate on any machine, and a crowd gives up almost all.
    fn least(&self) -> u64 {
        (FULL_PER_MIN / self.shops().max(1)).max(SHARE_PER_MIN_MIN)
    }

    /// The rate of each shop of this rank, in orders a minute.
    fn share_of(&self, rank: Priority) -> u64 {
        match rank {
            Priority::First => {
                self.divide(self.teachers, self.others * SHARE_PER_MIN_MIN, TEACHER_PER_MIN_MIN)
            }
            Priority::InTurn => self.divide(self.others, self.teachers * FULL_PER_MIN, SHARE_PER_MIN_MIN),
        }
    }

    /// Divides the budget among `shops`, without the part that is `reserved` for the other rank.
    fn divide(&self, shops: u64, reserved: u64, share_min: u64) -> u64 {
        let available = self.orders_per_min.max(self.least()).saturating_sub(reserved);
        (available / shops.max(1)).clamp(share_min, FULL_PER_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rates of a teacher and of another shop after a minute, if the budget causes this load.
    fn settled(shares: &mut Shares, busy_percent: impl Fn(u64) -> u64) -> [u64; 2] {
        for _ in 0..60 {
            shares.adapt(busy_percent(shares.orders_per_min));
        }
        [Priority::First, Priority::InTurn].map(|rank| shares.share_of(rank))
    }

    #[test]
    fn the_teacher_yields_last_and_all_recover() {
        let mut shares = Shares { teachers: 1, others: 59, ..Shares::default() };
        // The target leaves 30% for orders, which pays for five full shops.
        let [teacher, guest] = settled(&mut shares, |orders| 10 + 6 * orders / FULL_PER_MIN);
        assert_eq!(teacher, FULL_PER_MIN);
        assert!(guest.abs_diff(4 * FULL_PER_MIN / 59) < 5, "{guest}");
        assert_eq!(settled(&mut shares, |_| 100), [TEACHER_PER_MIN_MIN, SHARE_PER_MIN_MIN]);
        assert_eq!(settled(&mut shares, |_| 0), [FULL_PER_MIN; 2]);
    }

    #[test]
    fn a_shop_that_is_left_alone_gets_its_full_rate_under_any_load() {
        let budget = Arc::<Budget>::default();
        let staying = budget.claim(Priority::InTurn);
        let leaving = budget.claim(Priority::InTurn);
        settled(&mut budget.shares.lock(), |_| 100);
        assert_eq!(staying.throttle(), Some(Throttle::Busy { orders_per_min: FULL_PER_MIN / 4 }));
        drop(leaving);
        assert_eq!(staying.throttle(), None);
    }
}
