//! Assigns partitions to consumers on brokers that do not do so themselves.
//!
//! The partitions go to the consumers in turn. While a consumer is stalled past its timeout, the next one that is not
//! stalled owns its partitions.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use model::shop::{BrokerState, Lane};

use super::Ack;
use crate::backends::broker::{Delivery, MessagePosition};

pub(crate) struct Owners {
    consumers: u64,
    /// By consumer, the stalls in progress.
    stalls: BTreeMap<u64, Stall>,
}

struct Stall {
    /// The position and the number of the delivery that the consumer has.
    delivery: (MessagePosition, u64),
    loses_at: Instant,
}

impl Owners {
    pub(crate) fn new(consumers: u64) -> Self {
        Self { consumers, stalls: BTreeMap::new() }
    }

    pub(crate) fn set_consumers(&mut self, consumers: u64) {
        self.consumers = consumers;
    }

    pub(crate) fn is_member(&self, consumer: u64) -> bool {
        consumer < self.consumers
    }

    /// Starts a stall, which costs the consumer its partition after `timeout`.
    pub(crate) fn stall(&mut self, consumer: u64, delivery: &Delivery, timeout: Duration) {
        let stall = Stall { delivery: (delivery.place, delivery.number), loses_at: Instant::now() + timeout };
        self.stalls.insert(consumer, stall);
    }

    pub(crate) fn rejoin(&mut self, consumer: u64) {
        self.stalls.remove(&consumer);
    }

    pub(crate) fn is_stalled(&self, consumer: u64) -> bool {
        self.stalls.contains_key(&consumer)
    }

    /// The consumer that owns a partition while no consumer is stalled.
    fn usual_owner(&self, partition: u64) -> u64 {
        partition.checked_rem(self.consumers).unwrap_or(0)
    }

    /// The partition's owner; `None` if all consumers are stalled.
    pub(crate) fn owner(&self, partition: u64) -> Option<u64> {
        let usual = self.usual_owner(partition);
        if self.stalls.get(&usual).is_none_or(|stall| Instant::now() < stall.loses_at) {
            return Some(usual);
        }
        let consumers = self.consumers;
        (1..consumers).map(|step| (usual + step) % consumers).find(|other| !self.is_stalled(*other))
    }

    /// The answer to the ack of a delivery that a stalled consumer has lost.
    pub(crate) fn refusal(&self, delivery: &Delivery) -> Option<Ack> {
        let is_lost = self.stalls.values().any(|stall| stall.delivery == (delivery.place, delivery.number));
        is_lost.then(|| Ack::Refused("its ack timeout had passed".into()))
    }

    pub(crate) fn state(&self, partitions: u64) -> BrokerState {
        let mut state = BrokerState::default();
        for partition in 0..partitions {
            let stall = self.stalls.get(&self.usual_owner(partition));
            let left = stall.and_then(|it| it.loses_at.checked_duration_since(Instant::now()));
            let lane = Lane {
                partition: u8::try_from(partition).ok(),
                owner: self.owner(partition).and_then(|owner| u8::try_from(owner).ok()),
                reassigned_in_ms: left.and_then(|left| u64::try_from(left.as_millis()).ok()),
                ..Lane::default()
            };
            state.lanes.push(lane);
        }
        state
    }
}
