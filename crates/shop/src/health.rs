//! Tracks which links, engines and processes of a shop are down.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use model::shop::{CARRIER, Down, Link, NoticeKind, Process};
use parking_lot::Mutex;

use super::{Feed, ShopError};

/// The name of the lock service among the engines that do not answer.
pub(crate) const LOCKS: &str = "locks";
/// How long a crashed process takes to restart: long enough to be seen.
const RESTART: Duration = Duration::from_secs(1);

pub(crate) struct Health {
    down: Mutex<Down>,
    /// Whether the broker's cut is a random fault. It is read and written under the lock of `down`.
    is_cut_random: AtomicBool,
    /// The outages of the carrier in progress. It is written under the lock of `down`.
    carrier_outages: AtomicI64,
    feed: Arc<Feed>,
}

impl Health {
    pub(crate) fn new(feed: Arc<Feed>) -> Self {
        Self {
            down: Mutex::default(),
            is_cut_random: AtomicBool::new(false),
            carrier_outages: AtomicI64::new(0),
            feed,
        }
    }

    pub(crate) fn down(&self) -> Down {
        self.down.lock().clone()
    }

    /// The parts that are down, and whether the broker's cut among them is a random fault.
    pub(crate) fn down_and_random_cut(&self) -> (Down, bool) {
        let down = self.down.lock();
        (down.clone(), self.is_cut_random.load(Ordering::Relaxed))
    }

    pub(crate) fn is_cut(&self, link: Link) -> bool {
        self.down.lock().cut.contains(&link)
    }

    pub(crate) fn set_cut(&self, link: Link, is_cut: bool) {
        let mut down = self.down.lock();
        down.cut.retain(|other| *other != link);
        down.cut.extend(is_cut.then_some(link));
        if link == Link::Broker {
            self.is_cut_random.store(false, Ordering::Relaxed);
        }
    }

    /// Shows the link to the broker, which was up, as cut by a random fault.
    pub(crate) fn cut_broker_at_random(&self) {
        let mut down = self.down.lock();
        down.cut.push(Link::Broker);
        self.is_cut_random.store(true, Ordering::Relaxed);
    }

    /// Refuses work that needs the database while that is known to be down.
    pub(crate) fn check_database(&self) -> Result<(), ShopError> {
        let down = self.down.lock();
        if down.cut.contains(&Link::Database) {
            return Err(ShopError::Unavailable("The link to the database is cut; restore it first.".into()));
        }
        match down.unreachable.get(Link::Database.name()) {
            Some(error) => Err(ShopError::Unavailable(format!("The database does not answer: {error}"))),
            None => Ok(()),
        }
    }

    /// Refuses work that needs both the broker and the database while one is down.
    pub(crate) fn check_links(&self) -> Result<(), ShopError> {
        if self.is_cut(Link::Broker) {
            return Err(ShopError::NotNow("The link to the broker is cut; restore it first.".into()));
        }
        self.check_database()
    }

    /// Records whether an engine answered, and announces a change.
    pub(crate) fn report(&self, engine: &str, error: Option<String>) {
        let mut down = self.down.lock();
        let shown = engine_in_words(engine);
        let change = match error {
            Some(error) => {
                let text = format!("The {shown} is down: {error}");
                down.unreachable.insert(engine.to_owned(), error).is_none().then_some(text)
            }
            None => down.unreachable.remove(engine).map(|_| format!("The {shown} is back.")),
        };
        drop(down);
        if let Some(text) = change {
            self.feed.notice(NoticeKind::Fault, engine, text);
        }
    }

    /// Stops reporting an engine that is no longer in use.
    pub(crate) fn forget(&self, engine: &str) {
        self.down.lock().unreachable.remove(engine);
    }

    /// Shows a process as crashed, and returns when it has restarted.
    pub(crate) async fn restart(&self, process: Process, text: String) {
        self.down.lock().crashed.push(process);
        self.feed.notice(NoticeKind::Fault, "crash", text);
        tokio::time::sleep(RESTART).await;
        let mut down = self.down.lock();
        if let Some(index) = down.crashed.iter().position(|other| *other == process) {
            down.crashed.remove(index);
        }
    }

    pub(crate) fn is_carrier_down(&self) -> bool {
        self.down.lock().carrier
    }

    /// Has the carrier refuse shipments, and returns when this outage is over.
    pub(crate) async fn stop_carrier(&self, length: Duration) {
        self.count_carrier_outage(1);
        tokio::time::sleep(length).await;
        if !self.count_carrier_outage(-1) {
            self.feed.notice(NoticeKind::Fault, CARRIER, "The carrier takes shipments again.".into());
        }
    }

    /// Returns whether the carrier is down afterwards.
    fn count_carrier_outage(&self, change: i64) -> bool {
        let mut down = self.down.lock();
        down.carrier = self.carrier_outages.fetch_add(change, Ordering::Relaxed) + change > 0;
        down.carrier
    }

    /// Announces that a consumer stalls, and shows it as stalled until `pause` ends.
    pub(crate) async fn stall(&self, consumer: u64, trigger: &str, text: String, pause: impl Future) {
        self.feed.notice(NoticeKind::Fault, trigger, text);
        self.down.lock().stalled.push(consumer);
        pause.await;
        self.down.lock().stalled.retain(|other| *other != consumer);
    }
}

pub(crate) fn engine_in_words(engine: &str) -> &str {
    if engine == LOCKS { "lock service" } else { engine }
}
