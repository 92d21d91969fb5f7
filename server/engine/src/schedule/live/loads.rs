//! Throttles each kind of actor in a live run to the share of time that the user sets.
//!
//! They rest between two pieces of work, never within one, so a lower load breaks no assumption of a guarantee.

use std::sync::Arc;

use lab::event::{Load, Text};
use lab::hand::LOAD_FULL;
use tokio::sync::watch;

use super::Clock;

/// The longest rest, in microseconds at the pace *instant*; it is stretched like every wait. A piece of work may have
/// lasted as long as an outage.
const REST_US_MAX: u64 = 1_500_000;
/// The longest rest at any pace, so that the run does not seem to hang.
const STRETCHED_REST_US_MAX: u64 = 8_000_000;

/// The piece of work before which an actor rests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// A purchase, a transfer, an order.
    Operation,
    /// A message that it publishes.
    Publication,
    /// A message that it takes from the broker.
    Delivery,
}

/// All actors whose names differ by their number alone.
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
    /// For those actors who can rest.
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

    /// Each kind, and its load now.
    pub fn offered(&self) -> Vec<Load> {
        self.kinds.iter().map(Kind::load).collect()
    }

    /// Sets the load of a kind, and answers with what it is now; with nothing if it was that already.
    ///
    /// # Errors
    /// A sentence, where the run has no such kind.
    pub fn set(&self, actors: &str, percent: u64) -> Result<Option<Load>, String> {
        let Some(kind) = self.kinds.iter().find(|kind| kind.name == actors) else {
            let names: Vec<&str> = self.kinds.iter().map(|kind| kind.name.as_str()).collect();
            let others = if names.is_empty() { "nobody".into() } else { names.join(", ") };
            return Err(format!("This run has no load of {actors} to set; it has that of {others}."));
        };
        Ok((kind.percent.send_replace(percent) != percent).then(|| kind.load()))
    }

    /// What this actor keeps to; nothing if its load cannot be set.
    pub fn duty(&self, actor: &str, before: Work, clock: &Clock) -> Option<Duty> {
        let percent = self.kinds.iter().find(|kind| kind.name == kind_of(actor))?.percent.subscribe();
        let clock = clock.clone();
        Some(Duty { before, percent, works_since_us: clock.elapsed_us(), ahead_us: 0, clock })
    }
}

impl Kind {
    fn load(&self) -> Load {
        Load { actors: self.name.clone(), count: self.count, percent: *self.percent.borrow() }
    }
}

/// A name without its number: `buyer` of `buyer-12`.
pub(super) fn kind_of(name: &str) -> &str {
    name.trim_end_matches(|letter: char| letter.is_ascii_digit()).trim_end_matches('-')
}

/// One actor's account of work and rest.
#[derive(Debug)]
pub struct Duty {
    before: Work,
    percent: watch::Receiver<u64>,
    clock: Clock,
    works_since_us: u64,
    /// By how much its last rest was too long: no timer is finer than a millisecond, and a piece of work may be.
    ahead_us: u64,
}

impl Duty {
    /// It has waited since this run time. For a message to come that is no work; for the answer to its own request it is.
    pub fn has_waited(&mut self, since_us: u64) {
        if self.before != Work::Operation {
            self.works_since_us += self.clock.elapsed_us().saturating_sub(since_us);
        }
    }

    /// Rests for what it has worked since its last rest, if it does so before such work. A new load or pace counts
    /// at once.
    /// Returns the run time after that.
    pub async fn rest_before(&mut self, work: Work) -> Option<u64> {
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
                // What was rested under another load or pace is no credit.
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

/// The rest that makes this much work such a share of the time.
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
    fn a_load_is_that_of_all_of_a_kind_and_is_told_when_it_changes() {
        let loads = loads();
        let services = Load { actors: "service".into(), count: 2, percent: 30 };
        assert_eq!(loads.set("service", 30), Ok(Some(services.clone())));
        assert_eq!(loads.set("service", 30), Ok(None));
        assert_eq!(loads.offered(), [services, Load { actors: "relay".into(), count: 1, percent: 100 }]);
        assert!(loads.set("buyer", 30).expect_err("there is none").contains("service, relay"));
    }

    #[test]
    fn work_and_rest_stand_to_each_other_as_the_load_says() {
        assert_eq!([100, 50, 10].map(|percent| rest_us(1_000, percent)), [0, 1_000, 9_000]);
    }

    #[tokio::test]
    async fn whoever_rests_goes_on_as_soon_as_the_load_is_full_again() {
        let (loads, clock) = (loads(), Clock::default());
        let mut duty = loads.duty("relay", Work::Publication, &clock).expect("it has a load");
        clock.sleep(1_000).await;
        // While the clock stands no rest comes to its end by itself.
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
