//! Moves the two buyers from one breakpoint to the next, and reads what they did from their traces.

use std::collections::VecDeque;
use std::time::Duration;

use model::shop::{Buyer, BuyerState, BuyerStep, Race, RaceEvent, StepKind, Stock, Trace, TraceStep};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::faults::breakpoints::{Breakpoint, Breakpoints, Point};
use crate::observe::listings::manual::latest_attempt;
use crate::observe::observer::Observer;

/// A race is given up if a buyer has neither stopped nor been seen waiting after this long.
const STEP_MAX: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// The reason why a race cannot go on by hand.
pub(super) type Failure = &'static str;

/// One buyer's request. Dropping it lets the request run to its end.
pub(super) struct HeldBuyer<'a> {
    number: u64,
    order: u64,
    /// The breakpoints that the buyer has not left, each with the step that follows it.
    stops: VecDeque<(Breakpoint<'a>, BuyerStep)>,
    /// Cancelled when the request has its response.
    ended: CancellationToken,
    trace: Trace,
    /// The number of the trace's steps that the race has reported.
    reported: usize,
}

impl<'a> HeldBuyer<'a> {
    pub(super) fn new(
        breakpoints: &'a Breakpoints,
        stock: Stock,
        number: u64,
        order: u64,
        ended: CancellationToken,
    ) -> Self {
        let attempt = |number| {
            [(Point::BeforeAttempt(number), BuyerStep::Read), (Point::BeforeWrite(number), BuyerStep::Write)]
        };
        let points = match stock {
            Stock::AtomicUpdate => vec![(Point::BeforeAttempt(1), BuyerStep::Write)],
            // One rival can cause only one conflict.
            Stock::Optimistic => [attempt(1), attempt(2)].concat(),
            _ => attempt(1).to_vec(),
        };
        let stops = points.into_iter().map(|(point, step)| (breakpoints.set(order, point), step)).collect();
        let trace = Trace { order_id: order, steps: Vec::new() };
        Self { number, order, stops, ended, trace, reported: 0 }
    }

    /// The step before which the buyer has stopped.
    fn next(&self) -> Option<BuyerStep> {
        let (stop, step) = self.stops.front()?;
        if stop.is_reached() { Some(*step) } else { None }
    }

    fn count(&self, kind: StepKind) -> usize {
        self.trace.steps.iter().filter(|step| step.kind == kind).count()
    }

    /// The buyer's state; `None` while it is on its way.
    fn state(&self, is_locked_out: bool) -> Option<Buyer> {
        let (next, state) = if self.ended.is_cancelled() {
            (None, BuyerState::Done)
        } else if let Some(next) = self.next() {
            (Some(next), BuyerState::Ready)
        } else if is_locked_out && self.trace.steps.iter().any(is_wait) {
            (Some(BuyerStep::Read), BuyerState::Waiting)
        } else {
            return None;
        };
        Some(Buyer { buyer: self.number, order_id: self.order, next, state })
    }

    /// Whether an attempt has failed for another reason than the rival's write.
    fn has_failed(&self, rival: &Self) -> bool {
        // The rival's commit explains one retry, and no more.
        let lost_to_rival = self.count(StepKind::Conflict) > 0 && rival.count(StepKind::Committed) > 0;
        self.count(StepKind::Failed) > 0 || self.count(StepKind::Retry) > usize::from(lost_to_rival)
    }

    /// Adds the buyer's new steps to the report. A short wait for another actor of the shop is left out.
    fn report_steps(&mut self, race: &mut Race) {
        let is_waiting = race.buyer(self.number).is_some_and(|buyer| buyer.state == BuyerState::Waiting);
        for step in self.trace.steps.iter().skip(self.reported) {
            let kind = match step.kind {
                _ if is_waiting && is_wait(step) => StepKind::Waited,
                StepKind::Read | StepKind::Conflict => step.kind,
                StepKind::Committed if step.stock.is_some() => step.kind,
                _ => continue,
            };
            let mut shown = step.clone();
            shown.kind = kind;
            shown.sql = Vec::new();
            race.events.push(RaceEvent { buyer: self.number, step: shown });
            if kind != StepKind::Waited {
                race.code = latest_attempt(race, self.number, &self.trace);
            } else if let Some(code) = &mut race.code {
                // A statement that waits is not in the trace yet, so the holder's code stays.
                code.title = format!(
                    "Buyer {}'s code; buyer {} waits its turn",
                    Race::rival(self.number),
                    self.number
                );
            }
        }
        self.reported = self.trace.steps.len();
    }
}

/// Whether a buyer has waited for a lock, or behind another order in a writer's queue.
fn is_wait(step: &TraceStep) -> bool {
    step.kind == StepKind::Waited || (step.kind == StepKind::Queued && step.ahead > Some(0))
}

/// Both buyers, and the report of their race.
pub(super) struct Buyers<'a> {
    pub held: [HeldBuyer<'a>; 2],
    pub race: &'a mut Race,
    pub observer: &'a Observer,
}

impl Buyers<'_> {
    /// Has a ready buyer take its step.
    pub(super) async fn step(&mut self, number: u64) -> Result<(), Failure> {
        // The buyer who steps is reported first, because its commit comes before the read of a waiter.
        self.held.sort_by_key(|buyer| buyer.number != number);
        self.held[0].stops.pop_front();
        self.race.steps.push(number);
        self.settle().await
    }

    /// Takes all remaining steps. A buyer who has read writes first, so that this adds no overlap.
    pub(super) async fn finish(&mut self) -> Result<(), Failure> {
        while let Some(number) = self.next_to_finish() {
            self.step(number).await?;
        }
        Ok(())
    }

    /// A buyer who can take a step, and preferably one who is about to write.
    pub(super) fn next_to_finish(&self) -> Option<u64> {
        let ready = self.race.buyers.iter().filter(|buyer| buyer.state == BuyerState::Ready);
        ready.min_by_key(|buyer| buyer.next != Some(BuyerStep::Write)).map(|buyer| buyer.buyer)
    }

    /// Waits until each buyer is stopped, done or seen waiting, and brings the report up to date.
    pub(super) async fn settle(&mut self) -> Result<(), Failure> {
        let began = Instant::now();
        while began.elapsed() < STEP_MAX {
            let [one, other] = &self.held;
            let holds_lock =
                |buyer: &HeldBuyer<'_>| self.has_shared_lock() && buyer.next() == Some(BuyerStep::Write);
            if holds_lock(one) && holds_lock(other) {
                return Err("A buyer lost its lock while it was held.");
            }
            // The states are read before the traces, so that a stopped buyer's trace has all its steps.
            let one_state = one.state(holds_lock(other));
            let other_state = other.state(holds_lock(one));
            self.read_traces().await?;
            if let (Some(one), Some(other)) = (one_state, other_state) {
                self.race.buyers = vec![one, other];
                self.race.buyers.sort_by_key(|buyer| buyer.buyer);
                for buyer in &mut self.held {
                    buyer.report_steps(self.race);
                }
                return Ok(());
            }
            sleep(LOOK_EVERY).await;
        }
        Err("A step did not end in time. An engine may be down.")
    }

    /// Whether the protection lets only one buyer be between its read and its write.
    fn has_shared_lock(&self) -> bool {
        match self.race.stock {
            Stock::None | Stock::Optimistic | Stock::AtomicUpdate => false,
            Stock::Mutex => self.race.replicas == 1,
            Stock::RowLock | Stock::DistributedLock | Stock::UnfencedLock | Stock::SingleWriter => true,
        }
    }

    async fn read_traces(&mut self) -> Result<(), Failure> {
        self.observer.catch_up().await;
        for buyer in &mut self.held {
            if let Some(trace) = self.observer.tracer().trace(buyer.order) {
                buyer.trace = trace;
            }
        }
        let [one, other] = &self.held;
        if one.has_failed(other) || other.has_failed(one) {
            return Err("The database or the lock service failed, or did not answer in time.");
        }
        Ok(())
    }
}
