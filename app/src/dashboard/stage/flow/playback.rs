//! Keeps the last few seconds of the shop, and says what each station of the flow shows now.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::shop::{FlowFrame, FlowTables, MarkKind, Protections, StepKind, Traffic};

use super::faults::{Fault, Labelling, Labels, Shape};
use super::layout::{self, Point, Station};
use super::legs::{self, Goal, Leg, Tone};
use crate::dashboard::stage::picture::LAST_VERSION;
use crate::dashboard::stage::{Surroundings, Zone};

/// The picture runs this far behind the feed, beyond the time between two samples, so that it has no need to stop.
const RESERVE_MS: f64 = 150.0;
/// The usual and the longest time between two samples.
const SAMPLE_GAP_MS: std::ops::Range<f64> = 200.0..1_000.0;
/// A picture that is further behind the feed jumps, so that a page that was hidden or paused plays no backlog.
const BEHIND_MS_MAX: f64 = 2_000.0;
/// A sample reports the end of a cut up to this long after it.
const CUT_REPORTED_MS: f64 = 100.0;
/// A fault can be followed for this long. The server keeps its steps a little longer.
const FOLLOWABLE_MS: f64 = 20_000.0;
/// The time that an order takes through the picture.
const PASSAGE_MS: f64 = layout::TABLES.delay_ms + 800.0;

/// An order, and the gates that it met.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Followed {
    pub order: u64,
    pub protections: Protections,
}

/// The shop, with each part as it was at its station's delay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stations {
    pub around: Surroundings,
    /// Whether the cut has reached the broker's exit. `around` says so for its entry.
    pub is_delivery_cut: bool,
}

/// The name on one event of the tagged order.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Tag {
    pub order: u64,
    pub version: u8,
    pub goal: Goal,
    pub point: Point,
    pub is_moving: bool,
}

/// A request or an event at its present place.
#[derive(Debug, Clone, PartialEq)]
pub struct Mark {
    /// 0 if the order is not known.
    pub order: u64,
    pub gates: Protections,
    pub shape: Shape,
    pub tone: Tone,
    pub point: Point,
    pub trail: Vec<Point>,
}

/// The moves of one order, and the gates as it met them.
struct Journey {
    legs: Vec<Leg>,
    gates: Protections,
}

struct Moment {
    at_ms: f64,
    around: Surroundings,
    /// `None` until the feed has sent any.
    tables: Option<Arc<FlowTables>>,
    one_in: u64,
}

/// A fault, and the time at which it reaches its station.
#[derive(Clone, Copy)]
struct Sighting {
    at_ms: f64,
    fault: Fault,
    followed: Option<Followed>,
}

/// The marks and samples that the picture still needs. Each sample drops the older ones, which bounds all of this.
pub struct Playback {
    /// The picture's time, on the shop's clock.
    now_ms: f64,
    since_sample_ms: f64,
    sample_gap_ms: f64,
    /// Oldest first. There is at least one.
    moments: VecDeque<Moment>,
    /// By order. Those of an unknown order are under 0.
    journeys: BTreeMap<u64, Journey>,
    sightings: Vec<Sighting>,
    newest_sighting: Option<Sighting>,
    labelling: Labelling,
    tagged_order: u64,
    tagged_until_ms: f64,
    tables: Option<Arc<FlowTables>>,
    /// The sampling of the frames since the last sample.
    one_in: u64,
    /// The time up to which no station changes.
    steady_until_ms: f64,
}

const fn station_of(zone: Zone) -> Station {
    match zone {
        Zone::Customers => layout::ORDERS,
        Zone::Service => layout::STOCK,
        Zone::Outbox | Zone::Relay => layout::OUTBOX,
        Zone::Broker => layout::BROKER_ENTRY,
        Zone::Consumers => layout::CONSUMER,
        Zone::Results => layout::TABLES,
    }
}

impl Playback {
    pub fn new(at_ms: u64, around: Surroundings) -> Self {
        let at_ms = at_ms as f64;
        Self {
            now_ms: at_ms - SAMPLE_GAP_MS.start - RESERVE_MS,
            since_sample_ms: 0.0,
            sample_gap_ms: SAMPLE_GAP_MS.start,
            moments: VecDeque::from([Moment { at_ms, around, tables: None, one_in: 1 }]),
            journeys: BTreeMap::new(),
            sightings: Vec::new(),
            newest_sighting: None,
            labelling: Labelling::default(),
            tagged_order: 0,
            tagged_until_ms: 0.0,
            tables: None,
            one_in: 1,
            steady_until_ms: f64::MIN,
        }
    }

    fn newest(&self) -> &Moment {
        &self.moments[self.moments.len() - 1]
    }

    pub fn add_moment(&mut self, at_ms: u64, around: Surroundings) {
        let at_ms = at_ms as f64;
        let gap_ms = (at_ms - self.newest().at_ms).max(self.sample_gap_ms * 0.95);
        self.sample_gap_ms = gap_ms.clamp(SAMPLE_GAP_MS.start, SAMPLE_GAP_MS.end);
        self.since_sample_ms = 0.0;
        let one_in = std::mem::replace(&mut self.one_in, 1);
        self.moments.push_back(Moment { at_ms, around, tables: self.tables.clone(), one_in });

        let past_ms = self.now_ms.max(at_ms - BEHIND_MS_MAX);
        while self.moments.get(1).is_some_and(|next| next.at_ms + layout::TABLES.delay_ms < past_ms) {
            self.moments.pop_front();
        }
        self.journeys.retain(|order, Journey { legs, .. }| {
            legs.retain(|leg| leg.ends_ms > past_ms || leg.version.is_some() && *order == self.tagged_order);
            !legs.is_empty()
        });
        self.sightings.retain(|sighting| sighting.at_ms > at_ms - BEHIND_MS_MAX);
    }

    pub fn add_frame(&mut self, frame: &FlowFrame) {
        let around = &self.moments[self.moments.len() - 1].around;
        for mark in &frame.marks {
            let (order, at_ms) = (mark.order_id.unwrap_or(0), mark.at_ms as f64);
            let now = around.protections;
            let Journey { legs, gates } =
                self.journeys.entry(order).or_insert(Journey { legs: Vec::new(), gates: now });
            if mark.consumer.is_some() {
                (gates.dedup, gates.ordering) = (now.dedup, now.ordering);
            }
            if let Some(fault) = legs::add(legs, mark, around) {
                let followed = mark.order_id.map(|order| Followed { order, protections: *gates });
                self.sightings.push(Sighting {
                    at_ms: at_ms + fault.zone.station().delay_ms,
                    fault,
                    followed,
                });
            }
            let is_placed = mark.kind == MarkKind::Step(StepKind::Committed) && mark.version == Some(1);
            if is_placed && (at_ms > self.tagged_until_ms || !around.has_traffic) {
                (self.tagged_order, self.tagged_until_ms) = (order, at_ms + PASSAGE_MS);
            }
        }
        self.one_in = self.one_in.max(frame.one_in);
        if let Some(tables) = &frame.tables {
            self.tables = Some(Arc::new(tables.clone()));
        }
    }

    /// Moves the picture's time on, a little faster or slower to keep its distance from the feed. Returns whether more
    /// than the marks may have changed.
    pub fn advance(&mut self, elapsed_ms: f64) -> bool {
        self.since_sample_ms += elapsed_ms;
        let newest_ms = self.newest().at_ms;
        let wanted_ms = newest_ms + self.since_sample_ms - self.sample_gap_ms - RESERVE_MS;
        let speed = (1.0 + (wanted_ms - self.now_ms) / 1_000.0).clamp(0.5, 1.5);
        let is_far_behind = newest_ms - self.now_ms > BEHIND_MS_MAX;
        self.now_ms = newest_ms.min(if is_far_behind { wanted_ms } else { self.now_ms + elapsed_ms * speed });
        if self.now_ms < self.steady_until_ms {
            return false;
        }
        self.steady_until_ms = self.next_change_ms();
        self.go_to(self.now_ms);
        true
    }

    /// Sets the picture's time, and names the faults that have reached their stations by then.
    pub fn go_to(&mut self, now_ms: f64) {
        self.now_ms = now_ms;
        for sighting in self.sightings.extract_if(.., |sighting| sighting.at_ms <= self.now_ms) {
            self.labelling.see(sighting.fault, self.now_ms);
            // A wrong row is more worth following than the faults that were stopped just after it.
            let is_outranked = self.newest_sighting.is_some_and(|known| {
                known.fault.is_wrong && !sighting.fault.is_wrong && self.now_ms < known.at_ms + PASSAGE_MS
            });
            if sighting.followed.is_some() && !is_outranked {
                self.newest_sighting = Some(sighting);
            }
        }
    }

    /// While a switch or a cut passes through the stations, they follow at once. Otherwise they keep the samples' pace.
    fn next_change_ms(&self) -> f64 {
        let gates = |moment: &Moment| (moment.around.protections, moment.around.is_broker_cut);
        let is_steady = self.moments.iter().all(|moment| gates(moment) == gates(self.newest()));
        self.now_ms + if is_steady { SAMPLE_GAP_MS.start } else { CUT_REPORTED_MS / 2.0 }
    }

    fn moment(&self, delay_ms: f64) -> &Moment {
        let later = self.moments.partition_point(|moment| moment.at_ms <= self.now_ms - delay_ms);
        &self.moments[later.saturating_sub(1)]
    }

    fn at(&self, station: Station) -> &Surroundings {
        &self.moment(station.delay_ms).around
    }

    fn is_cut_at(&self, station: Station) -> bool {
        self.at(station).is_broker_cut && self.moment(station.delay_ms - CUT_REPORTED_MS).around.is_broker_cut
    }

    fn gates(&self) -> Protections {
        let mut gates = self.at(layout::OUTBOX).protections;
        gates.requests = self.at(layout::KEYS).protections.requests;
        gates.stock = self.at(layout::STOCK).protections.stock;
        gates.routing = self.at(layout::BROKER_ENTRY).protections.routing;
        gates.dedup = self.at(layout::INBOX).protections.dedup;
        gates.ordering = self.at(layout::VERSION_CHECK).protections.ordering;
        gates
    }

    pub fn stations(&self) -> Stations {
        let (outbox, exit) = (self.at(layout::OUTBOX), self.at(layout::BROKER_EXIT));
        let Traffic { hot_share, replicas, .. } = self.at(layout::STOCK).traffic;
        let Traffic { relay_poll_ms, relay_batch, .. } = outbox.traffic;
        let around = Surroundings {
            protections: self.gates(),
            is_broker_cut: self.is_cut_at(layout::BROKER_ENTRY),
            has_traffic: self.moments.iter().any(|moment| moment.around.has_traffic),
            outbox_depth: outbox.outbox_depth,
            outbox_scale: outbox.outbox_scale,
            traffic: Traffic {
                hot_share,
                replicas,
                relay_poll_ms,
                relay_batch,
                ..self.at(layout::CONSUMER).traffic
            },
            dead_letters: self.at(layout::CONSUMER).dead_letters,
            buffer_depth: self.at(layout::VERSION_CHECK).buffer_depth,
            figures: Zone::ALL.map(|zone| self.at(station_of(zone)).figures[zone as usize].clone()),
            troubles: Zone::ALL.map(|zone| self.at(station_of(zone)).troubles[zone as usize]),
            partition_lag: exit.partition_lag.clone(),
            lanes: exit.lanes.clone(),
            ..*self.at(layout::BROKER_ENTRY)
        };
        Stations { around, is_delivery_cut: self.is_cut_at(layout::BROKER_EXIT) }
    }

    /// The rows of a page that has just opened are shown without their delay.
    pub fn tables(&self) -> FlowTables {
        let first = self.moments.iter().find_map(|moment| moment.tables.as_deref());
        let at = |station: Station| self.moment(station.delay_ms).tables.as_deref().or(first);
        let mut tables = at(layout::TABLES).cloned().unwrap_or_default();
        tables.stock = at(layout::STOCK).map(|tables| tables.stock.clone()).unwrap_or_default();
        tables
    }

    pub fn one_in(&self) -> u64 {
        self.moments.iter().map(|moment| moment.one_in).max().unwrap_or(1)
    }

    pub fn labels(&self) -> Labels {
        self.labelling.shown(self.now_ms, self.gates())
    }

    pub fn newest_fault(&self) -> Option<Followed> {
        self.newest_sighting.filter(|sighting| self.now_ms < sighting.at_ms + FOLLOWABLE_MS)?.followed
    }

    pub fn tags(&self) -> Vec<Tag> {
        let tag = |version| {
            let legs = &self.journeys.get(&self.tagged_order)?.legs;
            let leg = legs.iter().rfind(|leg| leg.version == Some(version) && leg.has_begun(self.now_ms))?;
            let (mut point, is_moving) = (leg.point(self.now_ms), self.now_ms < leg.ends_ms);
            if leg.goal == Goal::Outbox && !is_moving {
                point.along = layout::OUTBOX.along + layout::TANK_LENGTH / 2.0;
            }
            Some(Tag { order: self.tagged_order, version, goal: leg.goal, point, is_moving })
        };
        (1..=LAST_VERSION).filter_map(tag).collect()
    }

    /// The marks that are in the picture now.
    pub fn marks(&self) -> Vec<Mark> {
        let mut marks = Vec::new();
        for (order, Journey { legs, gates }) in &self.journeys {
            for leg in legs {
                if self.now_ms < leg.ends_ms && leg.has_begun(self.now_ms) {
                    let (point, trail) = (leg.point(self.now_ms), leg.trail(self.now_ms));
                    marks.push(Mark {
                        order: *order,
                        gates: *gates,
                        shape: leg.shape,
                        tone: leg.tone_at(point),
                        point,
                        trail,
                    });
                }
            }
        }
        marks
    }
}

#[cfg(test)]
mod tests;
