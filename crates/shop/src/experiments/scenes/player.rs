//! Presses a scene's triggers on a shop, one after the other, and follows their orders to the end.

use std::sync::Arc;
use std::time::Duration;

use model::shop::PARTITIONS;
use model::shop::scenes::{SceneSpec, SideSpec};
use model::shop::{Action, ActionResult, DISK, Link, Listing, StepKind, Trace};
use tokio::time::{Instant, sleep};

use crate::faults::network::partition_of;
use crate::instance::parts::Parts;
use crate::observe::listings;
use crate::state::error::ShopError;
use crate::state::health::engine_in_words;
use crate::state::schema::{LAST_VERSION, order_name};

/// The time limit of one player. Most scenes take a second or two, and a rebalance of Kafka much longer.
const PLAY_MAX: Duration = Duration::from_mins(1);
/// A play fails once an engine has not answered for this long.
const SILENCE_MAX: Duration = Duration::from_secs(3);
/// How long a statement may take to reach its trace after the audit has seen its effect.
const CODE_WAIT_MAX: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(20);
const CUT_BROKER: Action = Action::Cut { target: Link::Broker };

/// A trigger's result and the traces of its orders, as they were when the next trigger was due.
type Pressed = (ActionResult, Vec<Trace>);

/// Plays on one shop, and passes all results and traces to `show` each time that it looks at them.
pub(crate) struct SideRunner<Show> {
    parts: Arc<Parts>,
    show: Show,
    results: Vec<ActionResult>,
    /// The traces of all triggers' orders, without SQL.
    traces: Vec<Trace>,
    began: Instant,
    engines_answered: Instant,
}

impl<Show: FnMut(&[ActionResult], &[Trace])> SideRunner<Show> {
    pub(crate) fn new(parts: Arc<Parts>, show: Show) -> Self {
        let now = Instant::now();
        Self { parts, show, results: Vec::new(), traces: Vec::new(), began: now, engines_answered: now }
    }

    /// Plays a side until the audit has judged all its orders. The last trigger gets the traces of them all.
    pub(crate) async fn play(&mut self, side: &SideSpec) -> Result<Vec<Pressed>, ShopError> {
        let mut pressed = Vec::new();
        for action in side.presses {
            let adds_order = side.adds_order && pressed.is_empty();
            pressed.push(self.press(action, adds_order).await?);
        }
        self.until_settled().await?;
        if let Some((_, traces)) = pressed.last_mut() {
            traces.clone_from(&self.traces);
        }
        Ok(pressed)
    }

    /// Presses one trigger, and waits until its orders have come as far as they can.
    async fn press(&mut self, action: &Action, adds_order: bool) -> Result<Pressed, ShopError> {
        let parts = self.parts.clone();
        let number = self.during(parts.trigger(action.clone())).await?;
        self.follow(number, adds_order).await
    }

    /// Follows a trigger that was pressed.
    async fn follow(&mut self, number: u64, adds_order: bool) -> Result<Pressed, ShopError> {
        let result = self.parts.results().get(number).ok_or(ShopError::Stopped)?;
        self.results.push(result);
        if adds_order {
            self.add_order().await?;
        }
        self.until(|player| player.latest().filter(has_ended)).await
    }

    /// Checks that a side has ended as its texts say, and returns its code.
    pub(super) async fn conclude(self, scene: &SceneSpec, side: &SideSpec) -> Result<Listing, ShopError> {
        let verdict = self.results.last().ok_or(ShopError::Stopped)?;
        if let Some(error) = self.results.iter().find_map(|result| result.error.clone()) {
            return Err(ShopError::Unavailable(error));
        }
        if self.results.iter().any(|result| result.counters.refused > 0) {
            return Err(ShopError::Unavailable(
                "The shop refused an order of the scene. Play it again.".into(),
            ));
        }
        let is_as_described = verdict.went_wrong() == side.breaks();
        let began = Instant::now();
        while is_as_described && began.elapsed() < CODE_WAIT_MAX {
            let with_sql = |short: &Trace| self.parts.observer().tracer().trace(short.order_id);
            let traces: Vec<Trace> = self.traces.iter().filter_map(with_sql).collect();
            if let Some(listing) = listings::listing(scene, verdict, &traces) {
                return Ok(listing);
            }
            sleep(LOOK_EVERY).await;
        }
        Err(ShopError::Unavailable(
            "The scene did not go as described; the machine may be too busy. Play it again.".into(),
        ))
    }

    /// Places an ordinary order behind that of the latest trigger. One stock row accounts for both.
    async fn add_order(&mut self) -> Result<(), ShopError> {
        let is_held_up = |trace: &Trace| {
            is_written(trace) && trace.steps.iter().any(|step| step.kind == StepKind::PublishFailed)
        };
        let has_struck = |(result, traces): &Pressed| result.settled || traces.iter().any(is_held_up);
        let (result, traces) = self.until(|player| player.latest().filter(has_struck)).await?;
        let Some(first) = traces.first() else { return Ok(()) };
        let product = first.steps.iter().find_map(|step| step.product.as_deref());
        // An outage strikes every partition, and a bad event only its own.
        let partition = |id| partition_of(&order_name(id), PARTITIONS);
        let meets_fault = |id| result.trigger == CUT_BROKER || partition(id) == partition(first.order_id);
        let parts = self.parts.clone();
        self.during(parts.intake().add_order(result.action, product, meets_fault)).await
    }

    /// The latest trigger's result, with the traces of its orders.
    fn latest(&self) -> Option<Pressed> {
        let result = self.results.last()?;
        // A retry that gets a stored response takes the next id, but becomes no order.
        let has_replay = result.counters.requests_replayed > 0;
        let replay = if has_replay { result.orders.last().map(|id| id + 1) } else { None };
        let is_own =
            |trace: &&Trace| result.orders.contains(&trace.order_id) || replay == Some(trace.order_id);
        Some((result.clone(), self.traces.iter().filter(is_own).cloned().collect()))
    }

    /// Waits for a call to the shop, and shows the progress meanwhile.
    async fn during<T>(&mut self, call: impl Future<Output = Result<T, ShopError>>) -> Result<T, ShopError> {
        tokio::select! {
            biased;
            outcome = call => outcome,
            failure = self.until(|_| None) => failure,
        }
    }

    async fn until_settled(&mut self) -> Result<(), ShopError> {
        self.until(|player| {
            let are_settled = player.results.iter().all(|result| result.settled);
            if are_settled { Some(()) } else { None }
        })
        .await
    }

    /// Reads and shows the results and the traces again and again, until `find` returns a value.
    async fn until<T>(&mut self, find: impl Fn(&Self) -> Option<T>) -> Result<T, ShopError> {
        loop {
            // The results are read before the traces, so that a result that has settled comes with all its steps.
            for result in &mut self.results {
                *result = self.parts.results().get(result.action).ok_or(ShopError::Stopped)?;
            }
            self.traces = self.parts.observer().tracer().of_triggers();
            (self.show)(&self.results, &self.traces);
            self.check_shop()?;
            if let Some(found) = find(self) {
                return Ok(found);
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Gives up on a shop that has stopped, has lost an engine, or is too slow.
    fn check_shop(&mut self) -> Result<(), ShopError> {
        if self.parts.is_closed() {
            return Err(ShopError::Stopped);
        }
        let mut silent = self.parts.down().unreachable;
        // A link that the scene itself has cut is no reason to give up.
        for result in &self.results {
            if let Some(link) = result.trigger.cut_link() {
                silent.remove(link.name());
            }
        }
        let has_refusal = self.results.iter().any(|result| result.counters.refused > 0);
        match silent.first_key_value() {
            None => self.engines_answered = Instant::now(),
            Some((engine, sentence)) if engine == DISK => {
                return Err(ShopError::Unavailable(sentence.clone()));
            }
            Some((engine, error)) if has_refusal || self.engines_answered.elapsed() > SILENCE_MAX => {
                return Err(ShopError::Unavailable(format!(
                    "The {} is down: {error}",
                    engine_in_words(engine)
                )));
            }
            Some(_) => {}
        }
        if self.began.elapsed() > PLAY_MAX {
            return Err(ShopError::Unavailable(format!(
                "The scene did not end within {} s. An engine may be down, or the machine too busy.",
                PLAY_MAX.as_secs()
            )));
        }
        Ok(())
    }
}

/// Whether an order has committed its last version.
fn is_written(trace: &Trace) -> bool {
    trace.steps.iter().filter(|step| step.kind == StepKind::Committed).count() as u64 == LAST_VERSION
}

/// Whether a trigger's orders have come as far as they can. An order whose events wait in the outbox does not settle
/// while the broker is cut off, so its last commit counts as its end.
fn has_ended((result, traces): &Pressed) -> bool {
    if result.settled {
        return true;
    }
    let waits_in_outbox = traces.iter().flat_map(|trace| &trace.steps).any(|step| step.in_outbox);
    result.trigger == CUT_BROKER && waits_in_outbox && traces.iter().all(is_written)
}
