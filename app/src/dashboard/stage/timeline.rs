//! Draws the steps of a scene or of a race as a timeline, for Share. The page shows them as a close-up instead.
//!
//! `labels` words each chip, and `levels` reads the values that the steps commit.

mod labels;
mod levels;

use model::shop::{Anomalies, AnomalyKind, Process, Race, StepKind, TraceStep};

use super::scene::{OrderStep, Scene};
use super::sentences;
use crate::dashboard::text::consumer;
use crate::pictures::step_view::Line;
use crate::pictures::timeline::{Moment, Playback, Timeline};

/// Of a scene with more orders than these two numbers together, only the first and the last are drawn.
const FIRST_ORDERS: usize = 2;
const LAST_ORDERS: usize = 3;

/// The subject of a timeline, which decides its lanes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Topic {
    /// Buyers compete for the stock, each in a lane.
    Buyers,
    /// A request and its retry each have a lane.
    Retry,
    /// Events pass through the shop, whose parts each have a lane.
    Events,
}

/// The steps that get a chip.
struct Drawn<'a> {
    topic: Topic,
    steps: Vec<OrderStep<'a>>,
    /// All steps, with or without a chip.
    all: &'a [OrderStep<'a>],
    /// The orders, the first to take a step first.
    orders: Vec<u64>,
    /// The audit's findings. A step is a cause only of damage that is in the tables.
    anomalies: Anomalies,
}

/// The timeline of the steps that a scene's close-up plays.
pub fn of_scene(scene: &Scene, anomalies: Anomalies) -> Timeline {
    let mut steps = scene.steps();
    let orders = orders_of(&steps);
    if orders.len() <= FIRST_ORDERS + LAST_ORDERS {
        return Drawn::new(&steps, anomalies).timeline(true);
    }
    let left_out = &orders[FIRST_ORDERS..orders.len() - LAST_ORDERS];
    steps.retain(|played| !left_out.contains(&played.order));
    let omission = format!("The timeline leaves out {} of {} orders.", left_out.len(), orders.len());
    Timeline { omission: Some(omission), ..Drawn::new(&steps, anomalies).timeline(false) }
}

/// The timeline of a race by hand.
pub fn of_race(race: &Race) -> Timeline {
    let steps =
        Vec::from_iter(race.events.iter().map(|event| OrderStep { order: event.buyer, step: &event.step }));
    let anomalies = Anomalies { lost_updates: race.lost_updates.unwrap_or(0), ..Anomalies::default() };
    Drawn::new(&steps, anomalies).timeline(true)
}

fn orders_of(steps: &[OrderStep<'_>]) -> Vec<u64> {
    let mut orders = Vec::new();
    for played in steps {
        if !orders.contains(&played.order) {
            orders.push(played.order);
        }
    }
    orders
}

fn is_same_event(one: OrderStep<'_>, other: OrderStep<'_>) -> bool {
    one.order == other.order && one.step.version == other.step.version
}

impl<'a> Drawn<'a> {
    fn new(all: &'a [OrderStep<'a>], anomalies: Anomalies) -> Self {
        let topic = if all.iter().any(|played| played.is_of_event()) {
            Topic::Events
        } else if all.iter().any(|played| played.step.kind == StepKind::ResponseLost) {
            Topic::Retry
        } else {
            Topic::Buyers
        };
        let mut drawn = Self { topic, steps: Vec::new(), all, orders: orders_of(all), anomalies };
        drawn.steps = all.iter().copied().filter(|played| drawn.has_chip(*played)).collect();
        drawn
    }

    fn has_chip(&self, played: OrderStep<'_>) -> bool {
        match played.step.kind {
            StepKind::Requested => self.topic == Topic::Retry,
            StepKind::Read => self.topic == Topic::Buyers,
            // An arrow shows a delivery. A stall is recorded when it ends, so its chip is the delivery that began it.
            StepKind::Delivered => self.stalls(played),
            StepKind::Stalled | StepKind::Retry => false,
            _ => true,
        }
    }

    fn stalls(&self, delivery: OrderStep<'_>) -> bool {
        let is_its_stall =
            |other: &OrderStep<'_>| other.step.kind == StepKind::Stalled && is_same_event(*other, delivery);
        self.all.iter().any(is_its_stall)
    }

    /// The levels would be wrong unless the steps are those of all orders.
    fn timeline(&self, has_all_orders: bool) -> Timeline {
        let mut lanes: Vec<(u8, String)> = Vec::new();
        for lane in self.steps.iter().map(|played| self.lane(*played)) {
            if !lanes.contains(&lane) {
                lanes.push(lane);
            }
        }
        lanes.sort_by_key(|(rank, _)| *rank);
        let moment = |(index, played): (usize, &OrderStep<'_>)| {
            let own = self.lane(*played);
            let lane = lanes.iter().position(|lane| *lane == own).unwrap_or(0);
            let is_cause = self.damage(index).is_some() || played.step.kind == StepKind::ViewMissed;
            let line = Line { number: (index + 1).to_string(), is_cause, ..Line::default() };
            let (source, is_repeat) = self.arrow(index);
            Moment { source, is_repeat, ..Moment::new(lane, labels::action(self, index), line) }
        };
        let moments: Vec<Moment> = self.steps.iter().enumerate().map(moment).collect();
        let mut levels = if has_all_orders { levels::of(self) } else { Vec::new() }.into_iter();
        Timeline {
            level: levels.next(),
            more_levels: levels.collect(),
            // A played run folds its chips to fit a screen, even if it has no cause.
            playback: Some(Playback { shown: moments.len(), asked: None, is_in_card: false }),
            ..Timeline::new(lanes.into_iter().map(|(_, name)| name).collect(), moments)
        }
    }

    /// A step's lane: its rank on the way of an event, and its name.
    fn lane(&self, OrderStep { order, step }: OrderStep<'_>) -> (u8, String) {
        match self.topic {
            Topic::Buyers => (0, self.buyer(order)),
            Topic::Retry if self.orders.first() == Some(&order) => (0, "request".to_owned()),
            Topic::Retry => (0, "its retry".to_owned()),
            Topic::Events => self.part_of_shop(step),
        }
    }

    /// Names a buyer, with its server or its product if the buyers differ in that.
    fn buyer(&self, order: u64) -> String {
        let own = || self.all.iter().filter(|played| played.order == order).map(|played| played.step);
        let has_two_servers = self.all.iter().any(|played| played.step.replica > Some(0));
        let product = own().find_map(|step| step.product.as_deref());
        match (own().find_map(|step| step.replica), product) {
            (Some(replica), _) if has_two_servers => {
                format!("buyer {order}, {}", sentences::replica(replica))
            }
            (_, Some(product)) if self.has_several_products() => format!("buyer {order}, {product}"),
            _ => format!("buyer {order}"),
        }
    }

    fn has_several_products(&self) -> bool {
        let mut products = self.all.iter().filter_map(|played| played.step.product.as_ref());
        products.next().is_some_and(|first| products.any(|other| other != first))
    }

    fn part_of_shop(&self, step: &TraceStep) -> (u8, String) {
        let has_outbox = self.all.iter().any(|played| played.step.in_outbox);
        let (rank, name) = match step.kind {
            StepKind::ViewAwaited | StepKind::ViewMissed | StepKind::ViewFound | StepKind::ViewTimedOut => {
                (0, "buyer")
            }
            StepKind::Published | StepKind::PublishFailed if has_outbox => (2, "relay"),
            StepKind::Crashed if step.process == Some(Process::Relay) => (2, "relay"),
            StepKind::Delayed | StepKind::Duplicated | StepKind::Held => (3, "network"),
            StepKind::PartitionAdded => (3, "broker"),
            _ if let Some(index) = step.consumer => return (index.saturating_add(4), consumer(index)),
            // A replay into the view passes no consumer.
            StepKind::ReplayBegan | StepKind::Applied | StepKind::RepeatIgnored | StepKind::LateIgnored => {
                (u8::MAX, "replay")
            }
            _ => (1, "order service"),
        };
        (rank, name.to_owned())
    }

    /// The steps before `index` that concern the same event, with their indexes.
    fn earlier(&self, index: usize) -> impl Iterator<Item = (usize, &TraceStep)> {
        let own = self.steps[index];
        let before = self.steps[..index].iter().enumerate();
        before.filter(move |(_, other)| is_same_event(**other, own)).map(|(at, other)| (at, other.step))
    }

    /// Whether an event reaches a consumer at this step.
    fn is_arrival(&self, index: usize) -> bool {
        let played = self.steps[index];
        let is_received = played.step.kind == StepKind::Delivered || !self.stalls(played);
        played.step.consumer.is_some()
            && played.step.kind != StepKind::Crashed
            && !played.step.from_buffer
            && is_received
    }

    /// The step that sent what this one receives, and whether that has arrived before.
    fn arrow(&self, index: usize) -> (Option<usize>, bool) {
        // For each publish, the step at which it was last seen.
        let mut copies = Vec::new();
        let mut arrivals = 0;
        for (at, step) in self.earlier(index) {
            match step.kind {
                StepKind::Published => copies.push(at),
                StepKind::Delayed | StepKind::Duplicated => {
                    copies.pop();
                    copies.push(at);
                }
                _ => arrivals += usize::from(self.is_arrival(at)),
            }
        }
        match self.steps[index].step.kind {
            StepKind::Delayed | StepKind::Duplicated => (copies.last().copied(), false),
            _ if self.is_arrival(index) => (copies.get(arrivals).or(copies.last()).copied(), arrivals > 0),
            _ => (None, false),
        }
    }

    fn has_shipped_before(&self, index: usize) -> bool {
        self.earlier(index).any(|(_, step)| step.shipment.is_some())
    }

    /// The kind of wrong rows that a step has caused.
    fn damage(&self, index: usize) -> Option<AnomalyKind> {
        let step = self.steps[index].step;
        let kind = match step.kind {
            StepKind::Committed if step.overwrote.is_some() => AnomalyKind::LostUpdates,
            StepKind::Committed if step.other_order.is_some() => AnomalyKind::DuplicateOrders,
            StepKind::PublishFailed => AnomalyKind::LostEvents,
            StepKind::Crashed if step.process == Some(Process::Service) => AnomalyKind::LostEvents,
            StepKind::Applied if step.cancelled => AnomalyKind::StrandedUnits,
            StepKind::Applied if step.shipment.is_some() && self.has_shipped_before(index) => {
                AnomalyKind::DoubleShipments
            }
            StepKind::Applied if step.view.is_some_and(|view| view.to < view.from) => AnomalyKind::StaleViews,
            _ => return None,
        };
        (self.anomalies.of(kind) > 0).then_some(kind)
    }
}
