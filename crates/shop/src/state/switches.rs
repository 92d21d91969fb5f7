//! Holds a shop's protections and traffic settings, and changes a protection only between operations.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::backends::broker::standing::Topic;
use model::shop::load::Throttle;
use model::shop::{Ordering, Protection, Protections, Routing, Traffic, switch_name};
use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedRwLockReadGuard, RwLock, watch};
use tokio::time::{Instant, timeout, timeout_at};

use crate::state::error::ShopError;

/// How long a switch waits for the operations in flight. Under one lock, the service's connections may each have to
/// sit out the longest payment check in turn.
const SWITCH_WAIT_MAX: Duration = Duration::from_secs(20);

/// The settings of one shop, which outlast a reset.
pub(crate) struct Switches {
    positions: Mutex<Positions>,
    throttle: Mutex<Option<Throttle>>,
    /// Wakes the loop in which the background customers arrive.
    rate_changed: Notify,
    /// Wakes the actors whose waits depend on the settings.
    changed: watch::Sender<()>,
    /// Each operation of the order service holds this for reading, and a switch for writing.
    service: Arc<RwLock<()>>,
    /// The consumers' counterpart of `service`.
    consumers: Arc<RwLock<()>>,
    /// Whether a switch waits for the order service.
    is_service_awaited: watch::Sender<bool>,
}

/// How the switches stand. Both parts share one lock, so that an operation never sees half of a switch.
#[derive(Clone, Copy)]
struct Positions {
    protections: Protections,
    traffic: Traffic,
}

/// The protections of one operation. While this value exists, those of the operation's stage cannot be switched. The
/// two stages are the order service and the consumers.
pub(crate) struct Pinned {
    pub protections: Protections,
    pub replicas: u64,
    _stage: OwnedRwLockReadGuard<()>,
}

impl Switches {
    pub(crate) fn new(protections: Protections, traffic: Traffic) -> Self {
        Self {
            positions: Mutex::new(Positions { protections, traffic }),
            throttle: Mutex::default(),
            rate_changed: Notify::new(),
            changed: watch::Sender::new(()),
            service: Arc::default(),
            consumers: Arc::default(),
            is_service_awaited: watch::Sender::new(false),
        }
    }

    pub(crate) fn protections(&self) -> Protections {
        self.positions.lock().protections
    }

    pub(crate) fn traffic(&self) -> Traffic {
        self.positions.lock().traffic
    }

    /// The server's limit on the background traffic, if that applies to the current settings.
    pub(crate) fn throttle(&self) -> Option<Throttle> {
        let traffic = self.traffic();
        let throttle = (*self.throttle.lock())?;
        let applies = match throttle {
            Throttle::Unwatched | Throttle::Comparing => traffic.orders_per_s > 0,
            _ => traffic.automatic,
        };
        if applies { Some(throttle) } else { None }
    }

    pub(crate) fn set_throttle(&self, throttle: Option<Throttle>) {
        let previous = std::mem::replace(&mut *self.throttle.lock(), throttle);
        if previous != throttle {
            self.rate_changed.notify_one();
        }
    }

    /// The rate of background orders that is in force.
    pub(crate) fn orders_per_min(&self) -> u64 {
        self.throttle().map_or(self.traffic().orders_per_s * 60, Throttle::orders_per_min)
    }

    pub(crate) async fn until_rate_changes(&self) {
        self.rate_changed.notified().await;
    }

    /// Returns when the settings meet a condition.
    pub(crate) async fn until(&self, holds: impl Fn(&Traffic) -> bool) {
        let _ = self.changed.subscribe().wait_for(|()| holds(&self.traffic())).await.map(drop);
    }

    /// Sleeps until a time that depends on the settings, and follows their changes meanwhile.
    pub(crate) async fn sleep_until(&self, end: impl Fn(&Traffic) -> Instant) {
        let mut changed = self.changed.subscribe();
        loop {
            let end = end(&self.traffic());
            if end <= Instant::now() || timeout_at(end, changed.changed()).await.is_err() {
                return;
            }
        }
    }

    /// Replaces the settings in a reset, when no operation is in flight.
    pub(crate) fn replace(&self, protections: Protections, traffic: Traffic) {
        *self.positions.lock() = Positions { protections, traffic };
    }

    pub(crate) async fn pin_service(&self) -> Pinned {
        self.pin(&self.service).await
    }

    /// Returns when a switch waits for the order service's pins.
    pub(crate) async fn until_service_switch_waits(&self) {
        let _ = self.is_service_awaited.subscribe().wait_for(|is_awaited| *is_awaited).await.map(drop);
    }

    pub(crate) async fn pin_consumers(&self) -> Pinned {
        self.pin(&self.consumers).await
    }

    async fn pin(&self, stage: &Arc<RwLock<()>>) -> Pinned {
        let stage = stage.clone().read_owned().await;
        let Positions { protections, traffic } = *self.positions.lock();
        Pinned { protections, replicas: traffic.replicas, _stage: stage }
    }

    /// Switches once the operations in flight at the stages concerned have ended. Returns what changed.
    pub(crate) async fn switch(
        &self,
        new: Protections,
        traffic: Traffic,
        topic: &dyn Topic,
    ) -> Result<Vec<Protection>, ShopError> {
        let old = self.protections();
        let differs = |protection: &Protection| old.value(*protection) != new.value(*protection);
        let changed: Vec<_> = Protection::ALL.iter().copied().filter(differs).collect();
        let stops_service = changed.iter().any(is_of_service) || traffic.replicas != self.traffic().replicas;
        let stops_consumers = !changed.iter().all(is_of_service);

        let drained = async {
            let service = if stops_service { Some(self.service.write().await) } else { None };
            let consumers = if stops_consumers { Some(self.consumers.write().await) } else { None };
            (service, consumers)
        };
        self.is_service_awaited.send_replace(stops_service);
        let stages = timeout(SWITCH_WAIT_MAX, drained).await;
        self.is_service_awaited.send_replace(false);
        let _stages = stages.map_err(|_| {
            ShopError::Unavailable(format!(
                "Nothing was switched: the operations in flight did not end within {} s. An engine may be down \
                 or slow; try again.",
                SWITCH_WAIT_MAX.as_secs()
            ))
        })?;

        if old.routing != new.routing {
            let shared = topic.share(new.routing == Routing::SharedQueue).await;
            shared.map_err(|error| ShopError::Unavailable(error.into_sentence()))?;
        }
        *self.positions.lock() = Positions { protections: new, traffic };
        self.rate_changed.notify_one();
        self.changed.send_replace(());
        Ok(changed)
    }
}

/// Whether a protection acts in the order service. All others concern the consumers.
fn is_of_service(protection: &Protection) -> bool {
    matches!(protection, Protection::Stock | Protection::Requests | Protection::Publishing)
}

/// The sentence that announces a switch.
pub(crate) fn announcement(protections: Protections, switched: Protection) -> String {
    let name = match switched {
        Protection::Stock if protections.is_on(switched) => {
            return format!("Stock protection on: {}", protections.value(switched).replace('-', " "));
        }
        Protection::Ordering if protections.ordering == Ordering::Buffer => "Buffer",
        _ => switch_name(switched),
    };
    format!("{name} {}", if protections.is_on(switched) { "on" } else { "off" })
}
