//! Turns each of the feed's marks into a leg: one move of a request or an event from a station to the next.
//!
//! A leg needs no earlier one, so a fault can be drawn even if the rest of its order was left out.

use model::shop::{AnomalyKind, FlowMark, MarkKind, StepKind};

use super::faults::{self, Fault, Shape};
use super::layout::{
    self, BROKER_ENTRY, BROKER_EXIT, CONSUMER, GAP, INBOX, KEYS, ORDERS, OUTBOX, Point, STOCK, Station,
    TABLES, VERSION_CHECK, at,
};
use crate::dashboard::stage::Surroundings;

/// The time of a bounce. A wait is shown at least as long, although most take a few milliseconds.
const BOUNCE_MS: f64 = 500.0;
/// A mark that was stopped stays in view this long.
const STOPPED_MS: f64 = 500.0;
/// A waiting mark leaves the picture after this, since the mark that ends its wait may have been left out.
const WAIT_MS_MAX: f64 = 4_000.0;
/// The time that a delayed event takes to leave its wire.
const DETOUR_MS: f64 = 200.0;
/// A late event is drawn this much later still, since it is overtaken by only a few milliseconds.
const OVERTAKEN_MS: f64 = 100.0;

/// The colour of a mark: grey, blue or red.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    Healthy,
    Fault,
    Wrong,
}

/// The place to which a leg leads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Goal {
    Stock,
    Lock,
    /// The request turns back.
    Customer,
    Outbox,
    /// The service is about to publish the event itself.
    Sending,
    Lost,
    Lane,
    Detour,
    Consumer,
    DeadLetter,
    Dropped,
    Ignored,
    Buffer,
    Tables,
}

#[derive(Debug, Clone, Copy)]
struct Stop {
    at_ms: f64,
    point: Point,
}

#[derive(Debug, Clone)]
pub struct Leg {
    pub version: Option<u8>,
    pub goal: Goal,
    pub shape: Shape,
    tone: Tone,
    /// A wrong mark is blue up to this place, where its gate would have stopped it.
    wrong_from: f64,
    /// There is at least one.
    stops: Vec<Stop>,
    /// The mark rests at its last stop until this time.
    pub ends_ms: f64,
    /// Whether the mark leaves a dashed trail, because it has left the usual way.
    has_trail: bool,
    is_continued: bool,
}

impl Leg {
    fn last(&self) -> Stop {
        self.stops[self.stops.len() - 1]
    }

    fn then(mut self, stop: Stop) -> Self {
        self.ends_ms = stop.at_ms.max(self.last().at_ms + 1.0);
        self.stops.push(Stop { at_ms: self.ends_ms, ..stop });
        self
    }

    fn then_within(self, duration_ms: f64, point: Point) -> Self {
        let at_ms = self.last().at_ms + duration_ms;
        self.then(Stop { at_ms, point })
    }

    /// Ends the leg with an arc that leads back by `back`, and aside by `aside`.
    fn bounce(self, back: f64, aside: f64) -> Self {
        let Point { along, across } = self.last().point;
        let leg = self
            .then_within(BOUNCE_MS * 0.3, at(along - back * 0.35, across + aside * 0.7))
            .then_within(BOUNCE_MS * 0.7, at(along - back, across + aside));
        Self { has_trail: true, ..leg }
    }

    fn resting(self, duration_ms: f64) -> Self {
        Self { ends_ms: self.ends_ms + duration_ms, ..self }
    }

    fn faulty(self, shape: Shape) -> Self {
        Self { shape, tone: Tone::Fault, ..self }
    }

    pub fn has_begun(&self, now_ms: f64) -> bool {
        self.stops[0].at_ms <= now_ms
    }

    pub fn tone_at(&self, point: Point) -> Tone {
        if point.along < self.wrong_from { Tone::Fault } else { self.tone }
    }

    /// The stops that a mark with a trail has passed.
    pub fn trail(&self, now_ms: f64) -> Vec<Point> {
        if !self.has_trail {
            return Vec::new();
        }
        self.stops.iter().filter(|stop| stop.at_ms <= now_ms).map(|stop| stop.point).collect()
    }

    /// The mark's place at a time after the leg has begun.
    pub fn point(&self, now_ms: f64) -> Point {
        let mut from = self.stops[0];
        for to in &self.stops {
            if now_ms < to.at_ms {
                let share = (now_ms - from.at_ms) / (to.at_ms - from.at_ms);
                let (start, end) = (from.point, to.point);
                return at(
                    start.along + (end.along - start.along) * share,
                    start.across + (end.across - start.across) * share,
                );
            }
            from = *to;
        }
        from.point
    }
}

/// Adds a mark to the legs of its order, and returns the fault that it shows.
pub fn add(legs: &mut Vec<Leg>, mark: &FlowMark, around: &Surroundings) -> Option<Fault> {
    let mut builder = Builder { legs, mark, around };
    let MarkKind::Step(kind) = mark.kind else { return builder.blame(mark.anomaly?) };
    let (leg, fault) = match (mark.version, mark.consumer) {
        (None, _) => builder.of_request(kind),
        (Some(_), None) => builder.of_transport(kind),
        (Some(_), Some(consumer)) => {
            builder.of_consumer(kind, layout::consumer(consumer, around.consumers()))
        }
    }?;
    legs.push(leg);
    fault
}

struct Builder<'a> {
    legs: &'a mut Vec<Leg>,
    mark: &'a FlowMark,
    around: &'a Surroundings,
}

impl Builder<'_> {
    /// A stop at the time at which the mark's step is shown at a station.
    fn stop(&self, station: Station, point: Point) -> Stop {
        let behind_ms = if self.mark.late { OVERTAKEN_MS } else { 0.0 };
        Stop { at_ms: self.mark.at_ms as f64 + station.delay_ms + behind_ms, point }
    }

    fn on(&self, station: Station, across: f64) -> Stop {
        self.stop(station, at(station.along, across))
    }

    fn before(&self, station: Station, across: f64) -> Stop {
        self.stop(station, at(station.along - GAP, across))
    }

    fn leg(&self, goal: Goal, start: Stop) -> Leg {
        let (shape, tone) = match self.mark {
            FlowMark { version: None, .. } => (Shape::Request, Tone::Healthy),
            FlowMark { copy: true, .. } => (Shape::EventCopy, Tone::Fault),
            FlowMark { late: true, .. } => (Shape::Late, Tone::Fault),
            _ => (Shape::Event, Tone::Healthy),
        };
        let (version, ends_ms) = (self.mark.version, start.at_ms);
        Leg {
            version,
            goal,
            shape,
            tone,
            wrong_from: 0.0,
            stops: vec![start],
            ends_ms,
            has_trail: false,
            is_continued: false,
        }
    }

    /// Ends the rest of a mark that waits at `goal`, and returns the stop from which it goes on.
    fn leave(&mut self, goal: Goal, version: Option<u8>, station: Station) -> Option<Stop> {
        let leg = self
            .legs
            .iter_mut()
            .find(|leg| leg.goal == goal && leg.version == version && !leg.is_continued)?;
        leg.is_continued = true;
        leg.ends_ms = leg.last().at_ms.max(self.mark.at_ms as f64 + station.delay_ms);
        Some(Stop { at_ms: leg.ends_ms, ..leg.last() })
    }

    fn stock_row(&self) -> f64 {
        layout::middle_of(layout::stock_row(self.mark.product.as_deref()), layout::STOCK_ROWS)
    }

    fn lane(&self) -> f64 {
        layout::lane(self.mark.partition.unwrap_or(0), self.around.partitions())
    }

    /// A number from 0 to 1 that keeps the marks of neighbouring orders apart.
    fn scatter(&self) -> f64 {
        ((self.mark.order_id.unwrap_or(0) * 5 + u64::from(self.mark.version.unwrap_or(0)) * 3) % 11) as f64
            / 10.0
    }

    fn of_request(&mut self, kind: StepKind) -> Option<(Leg, Option<Fault>)> {
        let row = self.stock_row();
        let (entry, at_row) = (row * 0.8 + self.scatter() * 20.0, self.before(STOCK, row));
        let inwards = if row < 50.0 { 7.0 } else { -7.0 };
        let arrival = self.leg(Goal::Stock, self.on(ORDERS, entry));
        let rebound = self.leg(Goal::Customer, at_row).faulty(Shape::Request);
        Some(match kind {
            StepKind::Requested => (arrival.then(self.on(KEYS, entry)).then(at_row), None),
            StepKind::Replayed => {
                self.legs.clear();
                let leg = arrival.then(self.before(KEYS, entry)).bounce(32.0, inwards).resting(STOPPED_MS);
                (leg.faulty(Shape::RequestCopy), Some(faults::REPLAYED))
            }
            StepKind::Conflict => (rebound.bounce(60.0, inwards), Some(faults::CONFLICT)),
            StepKind::Retry => {
                let bounced = self.legs.pop_if(|leg| leg.goal == Goal::Customer)?;
                let (aside, wait_ms) = (bounced.last().point, f64::from(self.mark.wait_ms.unwrap_or(0)));
                let leg = bounced.then_within(wait_ms, aside).then_within(BOUNCE_MS, at_row.point);
                (Leg { goal: Goal::Stock, ..leg }, None)
            }
            StepKind::Resent => {
                self.legs.clear();
                (
                    arrival.then(self.on(KEYS, entry)).then(at_row).faulty(Shape::RequestCopy),
                    Some(faults::RESENT),
                )
            }
            StepKind::Waited => {
                let leg = rebound.then_within(BOUNCE_MS, at_row.point).resting(WAIT_MS_MAX);
                (Leg { goal: Goal::Lock, ..leg }, Some(faults::WAITS))
            }
            StepKind::SoldOut | StepKind::Failed => {
                self.leave(Goal::Lock, None, STOCK);
                (self.leg(Goal::Customer, at_row).then_within(BOUNCE_MS, at(KEYS.along + GAP, entry)), None)
            }
            _ => return None,
        })
    }

    fn of_transport(&mut self, kind: StepKind) -> Option<(Leg, Option<Fault>)> {
        let (version, lane) = (self.mark.version, self.lane());
        let spread = |point: Point| at(point.along, point.across + 10.0 * (self.scatter() - 0.5));
        let (exit, fan_out) =
            (self.stop(STOCK, spread(layout::SERVICE_EXIT)), self.stop(OUTBOX, spread(layout::FAN_OUT)));
        self.leave(Goal::Lock, None, STOCK);
        self.leave(Goal::Sending, version, OUTBOX);
        let leg = match kind {
            StepKind::Committed if self.mark.no_outbox => self.leg(Goal::Sending, exit).then(fan_out),
            StepKind::Committed => {
                let along = OUTBOX.along + GAP + self.scatter() * (layout::TANK_LENGTH - 2.0 * GAP);
                let level = layout::level(self.around.outbox_depth, self.around.outbox_scale);
                self.leg(Goal::Outbox, exit)
                    .then_within(230.0, layout::TANK_INLET)
                    .then_within(120.0, at(along, layout::TANK_RIM - 2.0))
                    .then(self.stop(OUTBOX, at(along, level - 2.0)))
            }
            StepKind::Published => {
                let leg = if self.mark.no_outbox {
                    self.leg(Goal::Lane, fan_out)
                } else {
                    self.leg(Goal::Lane, self.stop(OUTBOX, layout::TANK_OUTLET))
                        .then_within(130.0, layout::RELAY)
                };
                leg.then(self.on(BROKER_ENTRY, lane)).then(self.before(BROKER_EXIT, lane))
            }
            StepKind::PublishFailed if self.mark.no_outbox => {
                let cut = self.before(BROKER_ENTRY, 25.0 + self.scatter() * 35.0);
                self.legs.push(Leg { is_continued: true, ..self.leg(Goal::Sending, fan_out).then(cut) });
                let floor = at(cut.point.along - self.scatter() * 60.0, 97.0);
                let leg = self.leg(Goal::Lost, cut).then_within(BOUNCE_MS, floor);
                Leg { shape: Shape::Lost, ..leg }
            }
            StepKind::Delayed | StepKind::Held => {
                let mut start = self.leave(Goal::Lane, version, BROKER_EXIT)?;
                start.point.along = BROKER_EXIT.along + GAP / 2.0;
                let aside = at(layout::DETOUR, start.point.across - 9.0);
                let leg = self.leg(Goal::Detour, start).faulty(Shape::Late).then_within(DETOUR_MS, aside);
                return Some((Leg { has_trail: true, ..leg.resting(WAIT_MS_MAX) }, Some(faults::DELAYED)));
            }
            _ => return None,
        };
        Some((leg, None))
    }

    fn of_consumer(&mut self, kind: StepKind, row: f64) -> Option<(Leg, Option<Fault>)> {
        let (version, consumer) = (self.mark.version, self.on(CONSUMER, row));
        if kind == StepKind::Delivered {
            let start = self
                .leave(Goal::Detour, version, BROKER_EXIT)
                .or_else(|| self.leave(Goal::Lane, version, BROKER_EXIT))
                .unwrap_or(self.on(BROKER_EXIT, self.lane()));
            return Some((
                self.leg(Goal::Consumer, start).then(consumer).resting(self.around.traffic.handler_ms as f64),
                self.mark.copy.then_some(faults::COPY),
            ));
        }
        self.leave(Goal::Consumer, version, CONSUMER);
        let from_buffer = match kind {
            StepKind::Applied | StepKind::Compensated => self.leave(Goal::Buffer, version, VERSION_CHECK),
            _ => None,
        };
        let past_inbox = |goal| self.leg(goal, consumer).then(self.on(INBOX, row));
        let at_check = |goal| past_inbox(goal).then(self.before(VERSION_CHECK, row));
        let stopped = |leg: Leg| leg.bounce(10.0 + self.scatter() * 22.0, 10.0).resting(STOPPED_MS);
        Some(match kind {
            StepKind::Applied | StepKind::Compensated => {
                let leg = match from_buffer {
                    Some(start) => self.leg(Goal::Tables, start).faulty(Shape::Event),
                    None => past_inbox(Goal::Tables).then(self.on(VERSION_CHECK, row)),
                };
                // The view is the first table, and only an order's last event ships.
                let table = if version == Some(3) { 52.0 } else { 4.0 };
                let duration_ms = TABLES.delay_ms - VERSION_CHECK.delay_ms;
                (leg.then_within(duration_ms, at(TABLES.along, table + row * 0.24)), None)
            }
            StepKind::DuplicateDropped => {
                let leg = self.leg(Goal::Dropped, consumer).then(self.before(INBOX, row));
                (stopped(leg.faulty(Shape::EventCopy)), Some(faults::DROPPED))
            }
            StepKind::LateIgnored => {
                (stopped(at_check(Goal::Ignored).faulty(Shape::Late)), Some(faults::IGNORED))
            }
            StepKind::RepeatIgnored => (stopped(at_check(Goal::Ignored).faulty(Shape::EventCopy)), None),
            StepKind::Buffered => {
                let leg = at_check(Goal::Buffer).faulty(Shape::Event).bounce(2.0, 8.0);
                (leg.resting(WAIT_MS_MAX), Some(faults::BUFFERED))
            }
            StepKind::CarrierRefused => {
                // The mark waits beside its consumer, and each further try ends that wait.
                let beside =
                    self.stop(CONSUMER, at(CONSUMER.along + layout::CONSUMER_LENGTH / 2.0 + GAP, row));
                let leg =
                    self.leg(Goal::Consumer, beside).faulty(Shape::Event).resting(self.mark.wait_ms?.into());
                (leg, (self.mark.wait_ms > Some(0)).then_some(faults::RETRY_WAITS))
            }
            StepKind::DeadLettered => {
                (stopped(self.leg(Goal::DeadLetter, consumer).faulty(Shape::Lost)), Some(faults::DEAD_LETTER))
            }
            _ => return None,
        })
    }

    /// Turns the marks behind an anomaly red. The audit usually reports it before they reach their station.
    fn blame(&mut self, anomaly: AnomalyKind) -> Option<Fault> {
        let (fault, goal, shape) = match anomaly {
            AnomalyKind::LostUpdates => {
                let leg = self.leg(Goal::Stock, self.on(STOCK, self.stock_row())).resting(2.0 * STOPPED_MS);
                self.legs.push(Leg { shape: Shape::Lost, tone: Tone::Wrong, ..leg });
                return Some(faults::OVERWRITE);
            }
            AnomalyKind::DuplicateOrders => (faults::SECOND_ORDER, Goal::Stock, Shape::Request),
            AnomalyKind::LostEvents => (faults::LOST, Goal::Lost, Shape::Lost),
            AnomalyKind::DoubleShipments => (faults::SHIPPED_TWICE, Goal::Tables, Shape::EventCopy),
            AnomalyKind::StaleViews => (faults::STALE, Goal::Tables, Shape::Late),
            AnomalyKind::Oversold | AnomalyKind::StrandedUnits | AnomalyKind::DoubleCompensations => {
                return None;
            }
        };
        let has_shape = |leg: &Leg| leg.shape == shape || leg.shape == fault.shape;
        for leg in self.legs.iter_mut().filter(|leg| leg.goal == goal && has_shape(leg)) {
            (leg.tone, leg.shape) = (Tone::Wrong, fault.shape);
            if goal != Goal::Lost {
                (leg.has_trail, leg.wrong_from) = (true, fault.zone.station().along);
            }
            leg.ends_ms = leg.last().at_ms + STOPPED_MS;
        }
        Some(fault)
    }
}
