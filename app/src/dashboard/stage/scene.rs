//! Defines a scene: the traces that the stage plays for one trigger, or for one background order.

use std::collections::BTreeMap;

use model::journal::event::Value;
use model::shop::scenes::SceneSpec;
use model::shop::{
    Action, ActionResult, Ordering, Protection, Protections, StepKind, StockRow, Trace, TraceFrame, TraceStep,
};
use model::spec::names::STOCK;

use super::layout::{Focus, PARTITIONS, Plan};
use super::picture::{LAST_VERSION, Picture, Repaired, Request, StockLine, Tables};
use super::script::{Script, Shot, Subject};
use super::sentences::{Caption, Tone};
use super::sprite::Sprite;
use super::{overview, triggers};

/// What the tables and the audit say about all orders of a trigger, drawn or not.
#[derive(Debug, Clone, Default)]
pub struct Findings {
    /// The orders that were placed or refused.
    pub orders: u64,
    pub refused: u64,
    /// By product, the longest time from request to response, in milliseconds.
    pub slowest_ms: BTreeMap<String, u64>,
    /// The product's row at the end.
    pub stock: Option<StockLine>,
    /// The anomalies, in a sentence.
    pub damage: Option<String>,
    /// The protections that were switched while the orders were on their way.
    pub switched: Vec<Protection>,
    pub repaired: Repaired,
}

/// The outcome of all orders for one stock row.
#[derive(Debug, Clone, Copy)]
pub struct Sales {
    pub sold: usize,
    pub refused: usize,
    /// The units by which the stock fell.
    pub fall: i64,
}

/// Everything that a [`Frames`](super::frames::Frames) is made of.
#[derive(Debug, Clone)]
pub struct Scene {
    /// The number of its trigger.
    pub action: Option<u64>,
    pub script: Script,
    pub protections: Protections,
    pub replicas: u64,
    /// The broker's partitions when the scene begins.
    pub partitions: u8,
    pub consumers: u8,
    /// The inbox's retention, if it forgets.
    pub inbox_keeps_s: Option<u64>,
    /// Whether the broker has partitions even without a key, as Kafka does.
    pub is_always_partitioned: bool,
    pub is_broker_cut: bool,
    pub traces: Vec<Trace>,
    pub findings: Findings,
    /// The steps up to this journal entry were played in the scene that this one continues.
    pub played_seq: u64,
    /// Whether the scene is part of the tour. It then tells only its opening and its outcome.
    pub is_brief: bool,
    /// Whether the scene is a side from the registry, which keeps its close-up whatever happens.
    pub is_side: bool,
    /// Whether a second press has ended the fault of that side.
    pub is_fault_over: bool,
    /// The rows that earlier scenes have left.
    pub earlier: Tables,
    /// An order of an earlier scene whose events still wait in the outbox.
    pub unsent: Option<Trace>,
}

impl Scene {
    /// The empty stage.
    pub fn idle(protections: Protections) -> Self {
        Self {
            action: None,
            script: triggers::idle(),
            protections,
            replicas: 1,
            partitions: PARTITIONS,
            consumers: PARTITIONS,
            inbox_keeps_s: None,
            is_always_partitioned: false,
            is_broker_cut: false,
            traces: Vec::new(),
            findings: Findings::default(),
            played_seq: 0,
            is_brief: false,
            is_side: false,
            is_fault_over: false,
            earlier: Tables::default(),
            unsent: None,
        }
    }

    /// The scene of an order that the user follows. Its trace is the last, after that of an order which it met.
    pub fn background(traces: Vec<Trace>, protections: Protections) -> Self {
        let script = match traces.as_slice() {
            // A customer who has timed out has lost no response.
            [first, retry]
                if count(first, |step| step.kind == StepKind::ResponseLost) > 0
                    && count(retry, |step| step.other_order.is_some()) > 0 =>
            {
                Script { subject: Subject::Background, ..triggers::script(&Action::LoseResponse {}) }
            }
            _ => triggers::background(traces.last().map_or(0, |trace| trace.order_id)),
        };
        Self { script, traces, ..Self::idle(protections) }
    }

    /// Whether a followed order stands before a cut broker at this journal entry. A later cut is no part of its explanation.
    pub fn meets_cut(&self, seq: u64, is_cut_now: bool) -> bool {
        let is_publish =
            |step: &&TraceStep| matches!(step.kind, StepKind::Published | StepKind::PublishFailed);
        let publishes = || self.all_steps().filter(is_publish);
        let last = publishes().filter(|step| step.seq <= seq).last();
        let is_stuck = publishes().all(|step| step.seq <= seq) && self.traces.iter().any(has_unsent_events);
        last.is_some_and(|step| step.kind == StepKind::PublishFailed) || is_cut_now && is_stuck
    }

    /// The scene of a trigger, still without traces.
    pub fn of(action: u64, trigger: &Action, protections: Protections) -> Self {
        Self { action: Some(action), script: triggers::script(trigger), ..Self::idle(protections) }
    }

    /// One side of a scene from the registry, with all its presses so far. Without results it is unplayed.
    pub fn of_side(
        spec: &'static SceneSpec,
        side: usize,
        results: &[ActionResult],
        traces: &[Trace],
    ) -> Self {
        let Some(side) = spec.sides.get(side) else { return Self::idle(Protections::ON) };
        let mut scene = Self {
            action: results.first().map(|result| result.action),
            script: triggers::script_of_side(side.presses),
            replicas: side.replicas,
            is_side: true,
            is_fault_over: results.len() > 1,
            ..Self::idle(side.protections)
        };
        match results.last() {
            Some(result) => {
                scene.traces = traces.to_vec();
                scene.take_findings(result);
                // Until the last press, damage is not the side's outcome.
                scene.findings.damage.take_if(|_| results.len() < side.presses.len() || !result.settled);
            }
            None => scene.script.opening = unplayed(spec.button),
        }
        scene
    }

    /// Brings the scene up to date with its result.
    pub fn take_findings(&mut self, result: &ActionResult) {
        // In manual mode, the stage follows the switches itself.
        if self.subject() != Subject::Manual {
            // A sale gets its orders, and its protection, after it has begun.
            (self.protections, self.replicas) = (result.protections, result.replicas);
            self.inbox_keeps_s = result.inbox_keeps_s;
            self.findings.orders = result.counters.orders + result.counters.refused;
            self.findings.refused = result.counters.refused;
            self.findings.switched.clone_from(&result.switched);
        }
        self.findings.slowest_ms.clone_from(&result.slowest_ms);
        self.findings.stock = stock_of(result);
        self.findings.damage = (result.anomalies.total() > 0).then(|| triggers::verdict(result).1);
    }

    /// Ends the scene with the rows that these repairs have left.
    pub fn take_repairs(&mut self, results: &[ActionResult]) {
        self.findings.repaired = Repaired::by(results);
    }

    /// Whether a side's first order has yet to arrive. Its close-up then shows the premise and the starting rows.
    pub const fn is_unplayed(&self, picture: &Picture) -> bool {
        self.is_side && picture.requests.is_empty() && picture.events.is_empty()
    }

    pub const fn subject(&self) -> Subject {
        self.script.subject
    }

    /// The order whose last event met a crash, or else the first. A crash can strike background orders too.
    pub fn main_order(&self) -> Option<u64> {
        let is_crash =
            |step: &TraceStep| step.kind == StepKind::Crashed && step.version == Some(LAST_VERSION);
        let crashed = self.traces.iter().find(|trace| trace.steps.iter().any(is_crash));
        crashed.or(self.traces.first()).map(|trace| trace.order_id)
    }

    /// Whether an order's id picks the partition of its events.
    pub fn has_keys(&self) -> bool {
        self.protections.is_on(Protection::Routing)
    }

    /// Whether an outage has ended in a picture. No step says so: the first publish shows it, or else the animation's
    /// end.
    pub fn is_broker_back(&self, picture: &Picture) -> bool {
        let is_shown = picture.is_last || picture.events.iter().any(|chip| !chip.place.is_unpublished());
        self.subject() == Subject::Recovery
            || self.subject() == Subject::Outage && self.is_fault_over && is_shown
    }

    /// The number of the trigger's orders, drawn or not.
    pub fn order_count(&self) -> u64 {
        self.script.orders.max(self.findings.orders)
    }

    /// Whether every order of the trigger is in a picture, and has its answer there.
    pub fn is_answered(&self, picture: &Picture) -> bool {
        picture.requests.len() as u64 >= self.order_count() && picture.requests.iter().all(Request::has_ended)
    }

    /// The outcome of all orders, once a picture can show it. The result counts those that are not drawn.
    pub fn sales(&self, picture: &Picture) -> Option<Sales> {
        let fall = picture.stock().map(|stock| stock.first_amount - stock.row.amount)?;
        if self.is_answered(picture) {
            return Some(Sales {
                sold: picture.sold(),
                refused: picture.requests.len() - picture.sold(),
                fall,
            });
        }
        let Findings { orders, refused, .. } = self.findings;
        let is_counted = picture.is_last && self.findings.stock.is_some() && orders >= self.script.orders;
        is_counted.then_some(Sales { sold: (orders - refused) as usize, refused: refused as usize, fall })
    }

    /// Takes over the chips of the scene before that still matter: those that an outage or a poison message holds up.
    pub fn follow(&mut self, before: &Self) {
        let mut orders = before.unsent.iter().chain(&before.traces).cloned();
        let was_cut = before.is_broker_cut || before.subject() == Subject::Outage;
        match self.subject() {
            Subject::Recovery if was_cut => self.resume(orders.take(self.script.drawn_max).collect()),
            Subject::Redrive if before.subject() == Subject::Poison => self.resume(before.traces.clone()),
            _ if was_cut && self.is_broker_cut => self.unsent = orders.find(has_unsent_events),
            _ => {}
        }
    }

    /// Starts with these traces, as if their steps had been played.
    pub fn resume(&mut self, traces: Vec<Trace>) {
        self.played_seq =
            traces.iter().flat_map(|trace| &trace.steps).map(|step| step.seq).max().unwrap_or(0);
        self.traces = traces;
    }

    /// Adds a frame's steps, unless the scene has no room for its order or has missed its earlier steps.
    pub fn add(&mut self, frame: TraceFrame) {
        let has_room = self.traces.len() < self.script.drawn_max;
        match self.traces.iter_mut().find(|known| known.order_id == frame.trace.order_id) {
            Some(known) if frame.from == 0 => *known = frame.trace,
            Some(known) if frame.from == known.steps.len() => known.steps.extend(frame.trace.steps),
            None if frame.from == 0 && has_room => self.traces.push(frame.trace),
            _ => {}
        }
    }

    /// The steps that are drawn, in the order of the journal.
    pub fn steps(&self) -> Vec<OrderStep<'_>> {
        let mut steps = Vec::new();
        for trace in &self.traces {
            steps.extend(trace.steps.iter().map(|step| OrderStep { order: trace.order_id, step }));
        }
        if let Shot::CloseUp(close_up) = (self.script.shot)(self) {
            (close_up.select)(self, &mut steps);
        }
        steps.sort_by_key(|played| played.step.seq);
        steps
    }

    pub fn all_steps(&self) -> impl Iterator<Item = &TraceStep> {
        self.traces.iter().flat_map(|trace| &trace.steps)
    }

    pub fn is_close_up(&self) -> bool {
        matches!((self.script.shot)(self), Shot::CloseUp(_))
    }

    /// The arrangement of the shop's parts in one of the scene's pictures.
    pub fn plan(&self, picture: &Picture) -> Plan {
        let is_buffered = self.all_steps().any(|step| step.kind == StepKind::Buffered);
        let focus = match (self.script.shot)(self) {
            Shot::CloseUp(close_up) => Focus::CloseUp(close_up.zones),
            Shot::Whole if !is_buffered => Focus::Whole,
            Shot::Whole | Shot::Delivery => Focus::Delivery,
        };
        let added = self.all_steps().find(|step| step.kind == StepKind::PartitionAdded);
        let at_first = added.and_then(|step| step.partition).unwrap_or(self.partitions);
        let used = picture.events.iter().map(|chip| chip.partition).chain(picture.new_partition).max();
        Plan {
            focus,
            partitions: at_first.max(used.unwrap_or(0).saturating_add(1)),
            consumers: self.consumer_count(),
            has_buffer: focus == Focus::Delivery
                && (is_buffered || self.protections.ordering == Ordering::Buffer),
        }
    }

    /// The consumers to draw. One may have left since it took a step.
    pub fn consumer_count(&self) -> u8 {
        self.all_steps().filter_map(|step| Some(step.consumer? + 1)).fold(self.consumers, u8::max)
    }

    /// Draws one of the scene's pictures.
    pub fn sprites(&self, picture: &Picture) -> Vec<Sprite> {
        if let Shot::CloseUp(close_up) = (self.script.shot)(self) {
            return (close_up.draw)(self, picture);
        }
        let mut sprites = overview::draw(self, picture);
        sprites.extend((self.script.marks)(self, picture));
        sprites
    }
}

/// A step, with the order that took it.
#[derive(Debug, Clone, Copy)]
pub struct OrderStep<'a> {
    pub order: u64,
    pub step: &'a TraceStep,
}

impl OrderStep<'_> {
    /// Whether the step moves only an event, and neither a request nor the stock.
    pub const fn is_of_event(self) -> bool {
        self.step.version.is_some() && self.step.stock.is_none()
    }
}

/// The first stock row of a result. A burst, a sale and a restock have one.
fn stock_of(result: &ActionResult) -> Option<StockLine> {
    let row = result.rows_of(STOCK).first()?;
    match (row.get("product")?, row.get("amount")?, row.get("version")?) {
        (Value::Text(product), Value::Integer(amount), Value::Integer(version)) => Some(StockLine {
            product: product.to_string(),
            row: StockRow { amount: *amount, version: *version },
            first_amount: *amount,
            has_lost_update: result.anomalies.lost_updates > 0,
        }),
        _ => None,
    }
}

fn count(trace: &Trace, is_meant: fn(&TraceStep) -> bool) -> usize {
    trace.steps.iter().filter(|step| is_meant(step)).count()
}

/// Whether an order has events that wait for the user.
pub fn has_held_events(trace: &Trace) -> bool {
    count(trace, |step| matches!(step.kind, StepKind::Held | StepKind::Duplicated))
        > count(trace, |step| step.was_held)
}

fn has_unsent_events(trace: &Trace) -> bool {
    count(trace, |step| step.in_outbox) > count(trace, |step| step.kind == StepKind::Published)
}

fn unplayed(button: &str) -> Caption {
    Tone::Plain.says("Ready", format!("Press \u{201c}{button}\u{201d}."))
}
