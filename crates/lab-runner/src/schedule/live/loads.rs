//! Throttles each kind of actor in a live run to the share of time that the user sets.
//!
//! Actors rest between two units of work, never within one, so a lower load breaks no assumption of a guarantee.

use std::sync::Arc;

use model::journal::event::{Load, Text};
use model::journal::manual::LOAD_FULL;
use tokio::sync::watch;

use super::Clock;

/// The longest rest, in microseconds at the pace *instant*; slower paces stretch it like every wait. The limit is
/// needed because a unit of work may have lasted as long as an outage.
const REST_US_MAX: u64 = 1_500_000;
/// The longest rest at any pace, so that the run does not seem to hang.
const STRETCHED_REST_US_MAX: u64 = 8_000_000;

/// The unit of work before which an actor rests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// An operation, such as a purchase, a transfer or an order.
    Operation,
    /// Publishing a message.
    Publication,
    /// Receiving a message from the broker.
    Delivery,
}

/// A group of actors whose names differ only by their number.
#[derive(Debug)]
struct Kind {
    name: Text,
    count: u64,
    percent: watch::Sender<u64>,
}

/// The loads of a run, shared by the user's controls and all actors.
#[derive(Debug, Clone)]
pub struct Loads {
    kinds: Arc<[Kind]>,
}

impl Loads {
    /// Creates a full load for each kind among these actors, which must be able to rest.
    pub fn new<'a>(names: impl IntoIterator<Item = &'a Text>) -> Self {
        let mut kinds: Vec<Kind> = Vec::new();
        for name in names.into_iter().map(|name| kind_of(name)) {
            match kinds.iter_mut().find(|kind| kind.name == name) {
                Some(kind) => kind.count += 1,
                None => {
                    kinds.push(Kind { name: name.into(), count: 1, percent: watch::Sender::new(LOAD_FULL) })
                }
            }
        }
        Self { kinds: kinds.into() }
    }

    /// Returns the current load of each kind.
    pub fn offered(&self) -> Vec<Load> {
        self.kinds.iter().map(Kind::load).collect()
    }

    /// Sets the load of a kind. Returns the new load, or `None` if it did not change.
    ///
    /// # Errors
    /// A message for the user, if the run has no such kind.
    pub fn set(&self, actors: &str, percent: u64) -> Result<Option<Load>, String> {
        let Some(kind) = self.kinds.iter().find(|kind| kind.name == actors) else {
            let names: Vec<&str> = self.kinds.iter().map(|kind| kind.name.as_str()).collect();
            let others = if names.is_empty() { "nobody".into() } else { names.join(", ") };
            return Err(format!("This run has no load of {actors} to set; it has that of {others}."));
        };
        Ok((kind.percent.send_replace(percent) != percent).then(|| kind.load()))
    }

    /// Returns this actor's throttle, or `None` if its load cannot be set.
    pub fn duty(&self, actor: &str, before: Work, clock: &Clock) -> Option<Throttle> {
        let percent = self.kinds.iter().find(|kind| kind.name == kind_of(actor))?.percent.subscribe();
        let clock = clock.clone();
        Some(Throttle { before, percent, works_since_us: clock.elapsed_us(), ahead_us: 0, clock })
    }
}

impl Kind {
    fn load(&self) -> Load {
        Load { actors: self.name.clone(), count: self.count, percent: *self.percent.borrow() }
    }
}

/// Returns a name without its number: `buyer` for `buyer-12`.
pub(super) fn kind_of(name: &str) -> &str {
    name.trim_end_matches(|letter: char| letter.is_ascii_digit()).trim_end_matches('-')
}

/// Throttles one actor by tracking its time at work and at rest.
#[derive(Debug)]
pub struct Throttle {
    before: Work,
    percent: watch::Receiver<u64>,
    clock: Clock,
    works_since_us: u64,
    /// The time by which the last rest overshot. Timers have millisecond resolution, and a unit of work may be shorter.
    ahead_us: u64,
}

impl Throttle {
    /// Accounts for a wait since this run time. Waiting for a message is not work, but waiting for the response to the
    /// actor's own request is.
    pub fn has_waited(&mut self, since_us: u64) {
        if self.before != Work::Operation {
            self.works_since_us += self.clock.elapsed_us().saturating_sub(since_us);
        }
    }

    /// Rests in proportion to the work since the last rest, if the actor rests before this kind of work. Returns the
    /// run time afterwards. A new load or pace takes effect at once.
    pub(crate) async fn rest_before(&mut self, work: Work) -> Option<u64> {
        if work != self.before {
            return None;
        }
        let since_us = self.clock.elapsed_us();
        let (worked_us, mut now_us) = (since_us.saturating_sub(self.works_since_us), since_us);
        let mut is_as_planned = true;
        loop {
            let most_us = (REST_US_MAX * self.clock.pace().stretch()).min(STRETCHED_REST_US_MAX);
            let due_us = rest_us(worked_us, *self.percent.borrow_and_update()).min(most_us);
            let rested_us = self.ahead_us + now_us.saturating_sub(since_us);
            if rested_us >= due_us {
                // Rest taken under another load or pace does not count towards the next one.
                self.ahead_us = if is_as_planned { rested_us - due_us } else { 0 };
                self.works_since_us = now_us;
                return Some(now_us);
            }
            is_as_planned = tokio::select! {
                () = self.clock.sleep(due_us - rested_us) => true,
                () = self.clock.touched() => false,
                Ok(()) = self.percent.changed() => false,
            };
            now_us = self.clock.elapsed_us();
        }
    }
}

/// Returns the rest after which `worked_us` is `percent` of the total time.
fn rest_us(worked_us: u64, percent: u64) -> u64 {
    worked_us.saturating_mul(LOAD_FULL.saturating_sub(percent)) / percent.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn loads() -> Loads {
        Loads::new(&["service-1", "service-2", "relay"].map(Text::from))
    }

    #[test]
    fn load_applies_to_a_kind_and_reports_changes() {
        let loads = loads();
        let services = Load { actors: "service".into(), count: 2, percent: 30 };
        assert_eq!(loads.set("service", 30), Ok(Some(services.clone())));
        assert_eq!(loads.set("service", 30), Ok(None));
        assert_eq!(loads.offered(), [services, Load { actors: "relay".into(), count: 1, percent: 100 }]);
        assert!(loads.set("buyer", 30).expect_err("there is none").contains("service, relay"));
    }

    #[test]
    fn rest_is_proportional_to_work() {
        assert_eq!([100, 50, 10].map(|percent| rest_us(1_000, percent)), [0, 1_000, 9_000]);
    }

    #[tokio::test]
    async fn full_load_ends_a_rest_at_once() {
        let (loads, clock) = (loads(), Clock::default());
        let mut duty = loads.duty("relay", Work::Publication, &clock).expect("it has a load");
        clock.sleep(1_000).await;
        // While the clock is paused, no rest ends by itself.
        clock.pause(true);
        loads.set("relay", 10).expect("it is there");
        duty.rest_before(Work::Delivery).await;
        let rests = duty.rest_before(Work::Publication);
        tokio::pin!(rests);
        assert!(futures::poll!(rests.as_mut()).is_pending());
        loads.set("relay", 100).expect("it is there");
        rests.await;
    }
}
