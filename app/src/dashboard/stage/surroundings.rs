//! Defines the state of the shop that the stage shows around its orders: gates, backlogs, figures and outages.

use model::shop::{Lane, Protection, Protections, Traffic};

use super::layout::{PARTITIONS, Zone};
use super::player::Shown;
use super::script::Subject;
use super::sentences;
use crate::dashboard::text::protections;
use crate::pictures::system_flow::Trouble;

/// The events that fill the outbox's smallest scale. A random cut of the default traffic stays below it.
const OUTBOX_SCALE_MIN: u64 = 250;

/// The state of the shop around the drawn orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Surroundings {
    pub protections: Protections,
    pub traffic: Traffic,
    pub is_broker_cut: bool,
    /// The sentence about an outage of the broker.
    pub outage: Option<&'static str>,
    /// Whether background orders pass.
    pub has_traffic: bool,
    pub outbox_depth: u64,
    /// The depth at which the outbox is drawn full.
    pub outbox_scale: u64,
    pub buffer_depth: u64,
    pub dead_letters: u64,
    pub partition_lag: Vec<u64>,
    /// The broker's own view of its partitions or queues.
    pub lanes: Vec<Lane>,
    /// Whether the broker has partitions even without a key, as Kafka does.
    pub is_always_partitioned: bool,
    /// For each of [`Zone::ALL`], the figure beside its name.
    pub figures: [String; Zone::ALL.len()],
    /// For each, its problem.
    pub troubles: [Option<Trouble>; Zone::ALL.len()],
}

impl Surroundings {
    /// The shop around a recorded scene, which has no other orders.
    pub fn recorded(shown: &Shown) -> Self {
        let mut around = Self::quiet(shown.protections);
        around.is_broker_cut = shown.subject == Subject::Outage;
        around.troubles[Zone::Broker as usize] =
            around.is_broker_cut.then_some(Trouble::Down(protections::UNREACHABLE));
        if matches!(shown.subject, Subject::Outage | Subject::Recovery)
            && shown.protections.is_on(Protection::Publishing)
        {
            around.figures[Zone::Outbox as usize] =
                sentences::figure(shown.unsent as f64, protections::UNSENT);
        }
        around
    }

    /// A shop without other orders.
    pub fn quiet(protections: Protections) -> Self {
        Self {
            protections,
            traffic: Traffic::DEFAULT,
            is_broker_cut: false,
            outage: None,
            has_traffic: false,
            outbox_depth: 0,
            outbox_scale: OUTBOX_SCALE_MIN,
            buffer_depth: 0,
            dead_letters: 0,
            partition_lag: Vec::new(),
            lanes: Vec::new(),
            is_always_partitioned: false,
            figures: Default::default(),
            troubles: Default::default(),
        }
    }

    /// The smallest scale for this many unsent events. Each scale is twice the one before.
    pub const fn outbox_scale_for(depth: u64) -> u64 {
        depth.div_ceil(OUTBOX_SCALE_MIN).next_power_of_two() * OUTBOX_SCALE_MIN
    }

    /// The number of the broker's lanes; `None` for one shared queue.
    pub fn partitions(&self) -> Option<u8> {
        let count = u8::try_from(self.partition_lag.len()).unwrap_or(0).max(PARTITIONS);
        (self.protections.is_on(Protection::Routing) || self.is_always_partitioned).then_some(count)
    }

    pub fn consumers(&self) -> u8 {
        u8::try_from(self.traffic.consumers).unwrap_or(PARTITIONS)
    }

    /// The broker's view of a partition, or of the shared queue.
    pub fn lane(&self, partition: Option<u8>) -> Lane {
        self.lanes.iter().find(|lane| lane.partition == partition).cloned().unwrap_or_default()
    }

    /// The lag of a partition, or of the shared queue.
    pub fn lag(&self, partition: Option<u8>) -> u64 {
        match partition {
            Some(number) => self.partition_lag.get(usize::from(number)).copied().unwrap_or(0),
            None => self.partition_lag.iter().sum(),
        }
    }
}
