//! Tracks which links, engines and processes of a shop are down, and whether its disk is full.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::{Duration, Instant};

use lab_runner::context::Halt;
use model::shop::{CARRIER, DISK, Down, Link, NoticeKind, Process};
use parking_lot::Mutex;

use crate::state::error::ShopError;
use crate::state::feed::Feed;

/// The name of the lock service among the engines that do not answer.
pub(crate) const LOCKS: &str = "locks";
/// How long a crashed process takes to restart: long enough to be seen.
const RESTART: Duration = Duration::from_secs(1);
/// For this long after a failed write, the disk counts as full. Actors repeat a failed write several times as often.
const DISK_FULL_FOR: Duration = Duration::from_secs(1);

/// The latest write that the disk has refused.
struct FailedWrite {
    sentence: String,
    at: Instant,
    /// Whether a later write has committed. Reads succeed on a full disk, so only a write shows that there is room.
    has_later_commit: bool,
}

/// What is down in one shop.
pub(crate) struct Health {
    down: Mutex<Down>,
    /// `None` while the disk has room. It is locked before `down`.
    failed_write: Mutex<Option<FailedWrite>>,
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
            failed_write: Mutex::default(),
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
        if is_cut {
            down.cut.push(link);
        }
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
                let was_up = down.unreachable.insert(engine.to_owned(), error).is_none();
                if was_up { Some(text) } else { None }
            }
            None => {
                let was_down = down.unreachable.remove(engine).is_some();
                if was_down { Some(format!("The {shown} is back.")) } else { None }
            }
        };
        drop(down);
        if let Some(text) = change {
            self.feed.notice(NoticeKind::Fault, engine, text);
        }
    }

    /// Shows the disk as full if that is why a write has failed, and then returns the error for the caller.
    pub(crate) fn note_failed_write(&self, halt: &Halt) -> Option<ShopError> {
        let error = match halt {
            Halt::Broken(error) if error.is_disk_full() => error.to_string(),
            _ => return None,
        };
        let sentence = full_disk(&error);
        let mut failed_write = self.failed_write.lock();
        if failed_write.is_none() {
            tracing::warn!("{sentence}");
            self.down.lock().unreachable.insert(DISK.to_owned(), sentence.clone());
            self.feed.notice(NoticeKind::Fault, DISK, sentence.clone());
        }
        *failed_write =
            Some(FailedWrite { sentence: sentence.clone(), at: Instant::now(), has_later_commit: false });
        Some(ShopError::Unavailable(sentence))
    }

    /// Notes that a transaction with writes has committed.
    pub(crate) fn note_commit(&self) {
        if let Some(failed) = self.failed_write.lock().as_mut() {
            failed.has_later_commit = true;
        }
    }

    /// Refuses an order while writes fail. Once none has failed lately, an order finds out whether there is room.
    pub(crate) fn check_disk(&self) -> Result<(), ShopError> {
        match &*self.failed_write.lock() {
            Some(failed) if failed.at.elapsed() < DISK_FULL_FOR => {
                Err(ShopError::Unavailable(failed.sentence.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Stops showing the disk as full once writes succeed again.
    pub(crate) fn review_disk(&self) {
        let mut failed_write = self.failed_write.lock();
        let Some(failed) = failed_write.as_ref() else { return };
        if failed.has_later_commit && failed.at.elapsed() >= DISK_FULL_FOR {
            *failed_write = None;
            self.forget(DISK);
            self.feed.notice(NoticeKind::Fault, DISK, "The disk has room again.".into());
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
        let is_still_down = self.count_carrier_outage(-1);
        if !is_still_down {
            self.feed.notice(NoticeKind::Fault, CARRIER, "The carrier takes shipments again.".into());
        }
    }

    /// Counts an outage that begins or ends, since several may overlap. Returns whether the carrier is down afterwards.
    fn count_carrier_outage(&self, change: i64) -> bool {
        let mut down = self.down.lock();
        let outages = self.carrier_outages.fetch_add(change, Ordering::Relaxed) + change;
        down.carrier = outages > 0;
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

/// Says that the disk refuses writes, with the database's own error.
pub(crate) fn full_disk(error: &str) -> String {
    format!(
        "The disk that holds the shop's database is full, or cannot be written ({error}). Make room on it."
    )
}

pub(crate) fn engine_in_words(engine: &str) -> &str {
    if engine == LOCKS { "lock service" } else { engine }
}
