//! Lets a trigger stop an actor at a point of one order, so that a race has the same outcome on a busy machine.

use std::collections::HashMap;

use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

/// A place at which an actor asks for a breakpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Point {
    /// The request is about to begin the attempt with this number, and holds no lock.
    BeforeAttempt(u64),
    /// The attempt with this number has read the stock, and is about to write.
    BeforeWrite(u64),
    /// The request is about to ask for its lease.
    BeforeLease,
    /// The request holds its lease and has read the stock.
    AfterLeasedRead,
    /// The service is about to write this version.
    BeforeVersion(u64),
    /// A consumer has received this version, and is about to handle it.
    BeforeHandling(u64),
    /// A consumer has acknowledged this version, and is about to take its next message.
    AfterAck(u64),
}

/// The breakpoints that no actor has reached, by order and point.
#[derive(Default)]
pub(crate) struct Breakpoints(Mutex<HashMap<(u64, Point), Stop>>);

/// The actor's side of a breakpoint.
#[derive(Clone, Default)]
pub(super) struct Stop {
    reached: CancellationToken,
    released: CancellationToken,
}

/// The trigger's side of a breakpoint. Dropping it lets the actor go on.
pub(crate) struct Breakpoint<'a> {
    all: &'a Breakpoints,
    order: u64,
    point: Point,
    stop: Stop,
}

impl Breakpoints {
    pub(crate) fn set(&self, order: u64, point: Point) -> Breakpoint<'_> {
        let stop = Stop::default();
        self.0.lock().insert((order, point), stop.clone());
        Breakpoint { all: self, order, point, stop }
    }

    /// Whether an order has a breakpoint ahead.
    pub(super) fn is_set_for(&self, order: u64) -> bool {
        self.0.lock().keys().any(|(other, _)| *other == order)
    }

    /// Removes a breakpoint, so that it stops an actor only once.
    pub(super) fn take(&self, order: u64, point: Point) -> Option<Stop> {
        self.0.lock().remove(&(order, point))
    }

    /// Waits here if a trigger has set a breakpoint.
    pub(super) async fn pass(&self, order: u64, point: Point) {
        if let Some(stop) = self.take(order, point) {
            stop.reach().await;
        }
    }
}

impl Stop {
    /// Tells the trigger at once that the actor has stopped. The future ends when the actor may go on.
    pub(super) fn reach(self) -> impl Future<Output = ()> {
        self.reached.cancel();
        self.released.cancelled_owned()
    }
}

impl Breakpoint<'_> {
    pub(crate) fn is_reached(&self) -> bool {
        self.stop.reached.is_cancelled()
    }

    pub(crate) async fn reached(&self) {
        self.stop.reached.cancelled().await;
    }
}

impl Drop for Breakpoint<'_> {
    fn drop(&mut self) {
        self.all.take(self.order, self.point);
        self.stop.released.cancel();
    }
}
