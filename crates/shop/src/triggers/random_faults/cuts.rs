//! Cuts the link to the broker for a few seconds, about twice a minute.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::shop::{Down, Gauges, Link, NoticeKind, RANDOM_CUT, RANDOM_RESTORE};
use parking_lot::Mutex;

use super::random_below;
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::results::Results;
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::progress::Progress;
use crate::state::schema::LAST_VERSION;
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// The time from the start of random faults to their first cut.
const FIRST_AFTER: Duration = Duration::from_secs(4);
/// The length of a cut. The relay then needs about a second to reach the events of a new press.
const LENGTH: Duration = Duration::from_secs(3);
/// The shortest time from the start of one cut to the next.
const APART_MIN: Duration = Duration::from_secs(25);
/// The most that chance adds to [`APART_MIN`], in milliseconds.
const JITTER_MS_MAX: u64 = 10_000;

/// The random outages of one shop.
pub(super) struct Cuts {
    /// This lock may be held while any other is taken.
    schedule: Mutex<Schedule>,
    audit: Arc<Audit>,
    network: Arc<ShopNetwork>,
    health: Arc<Health>,
    progress: Arc<Progress>,
    results: Arc<Results>,
    switches: Arc<Switches>,
    feed: Arc<Feed>,
}

struct Schedule {
    /// The end of the cut in progress.
    ends: Option<Instant>,
    /// When the next cut is due.
    next: Instant,
    /// No cut begins before this, even if it is due.
    suspended_until: Instant,
    /// The last order that met the previous cut.
    last_struck_order: u64,
}

impl Cuts {
    pub(super) fn new(wiring: &Wiring, audit: Arc<Audit>) -> Self {
        let Wiring { shared, network, results, .. } = wiring.clone();
        let Shared { health, progress, switches, feed, .. } = shared;
        let now = Instant::now();
        let schedule =
            Schedule { ends: None, next: now + FIRST_AFTER, suspended_until: now, last_struck_order: 0 };
        Self { schedule: Mutex::new(schedule), audit, network, health, progress, results, switches, feed }
    }

    /// Begins or ends a cut if its time has come.
    pub(super) fn advance(&self) {
        let mut schedule = self.schedule.lock();
        let now = Instant::now();
        let is_due = now >= schedule.next.max(schedule.suspended_until);
        match schedule.ends {
            Some(ends) if now >= ends => self.end(&mut schedule),
            None if is_due && self.is_calm() && self.has_drained(&schedule) => self.begin(&mut schedule),
            _ => {}
        }
    }

    /// Ends the cut in progress, and makes the next one a first cut.
    pub(super) fn restart(&self) {
        let mut schedule = self.schedule.lock();
        self.end(&mut schedule);
        schedule.next = Instant::now() + FIRST_AFTER;
    }

    /// Ends the cut in progress, and begins none for a while.
    pub(super) fn suspend_for(&self, calm: Duration) {
        let mut schedule = self.schedule.lock();
        self.end(&mut schedule);
        schedule.suspended_until = schedule.suspended_until.max(Instant::now() + calm);
    }

    /// Makes the cut in progress the user's own, which lasts until the user restores the link.
    pub(super) fn hand_over(&self) {
        let mut schedule = self.schedule.lock();
        if schedule.ends.take().is_some() {
            self.health.set_cut(Link::Broker, true);
        }
    }

    /// Makes the next cut due now, unless one is in progress.
    pub(super) fn bring_forward(&self) {
        let mut schedule = self.schedule.lock();
        if schedule.ends.is_none() {
            schedule.next = Instant::now();
        }
    }

    /// Whether random faults are still on, nothing is down, and no trigger waits for its result.
    fn is_calm(&self) -> bool {
        self.switches.traffic().random_faults
            && self.health.down() == Down::default()
            && !self.results.has_open(|_| true)
    }

    /// Whether the previous cut's events are handled, and at most a second's events wait. On RabbitMQ each cut uses up
    /// one of the few deliveries of every prefetched message.
    fn has_drained(&self, schedule: &Schedule) -> bool {
        let Gauges { outbox_depth, consumer_lag, .. } = self.audit.findings().gauges;
        let events_per_s = self.switches.traffic().orders_per_s * LAST_VERSION;
        outbox_depth + consumer_lag <= events_per_s
            && self.progress.in_flight().iter().all(|order| *order > schedule.last_struck_order)
    }

    fn begin(&self, schedule: &mut Schedule) {
        let now = Instant::now();
        schedule.ends = Some(now + LENGTH);
        schedule.next = now + APART_MIN + Duration::from_millis(random_below(JITTER_MS_MAX));
        self.network.set_cut(true);
        self.health.cut_broker_at_random();
        self.announce(RANDOM_CUT, "A random fault has cut the link to the broker.");
    }

    fn end(&self, schedule: &mut Schedule) {
        if schedule.ends.take().is_some() {
            schedule.last_struck_order = self.progress.last_id();
            self.network.set_cut(false);
            self.health.set_cut(Link::Broker, false);
            self.announce(RANDOM_RESTORE, "The link to the broker is back.");
        }
    }

    fn announce(&self, name: &str, text: &str) {
        self.feed.notice(NoticeKind::Fault, name, text.to_owned());
        self.feed.wake();
    }
}
