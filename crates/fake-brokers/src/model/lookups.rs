//! Answers a client that asks whether a queue, an exchange or a topic exists.
//!
//! One client asks so that it can create what is missing, with settings that matter. Another relies on what was created
//! for it elsewhere. So the first answer is "missing". If no client then creates the thing, it is taken to exist, and
//! the caller starts the processes again.

use std::collections::BTreeMap;

use super::{Model, QueueId};
use crate::Process;
use crate::limits::DECLARATIONS_MAX;

/// A process that asks more often than this waits for the thing, and will not create it.
const DENIALS_MAX: u32 = 2;
/// librdkafka sends up to three requests for one lookup.
const TOPIC_DENIALS_MAX: u32 = 3;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Resource {
    Queue(QueueId),
    Exchange(String),
    Topic(String),
}

#[derive(Default)]
pub(crate) struct Lookups {
    /// How often each process was told that something is missing.
    denials: BTreeMap<(Resource, Process), u32>,
    /// The processes have started, so whatever they ask for exists.
    pub is_closed: bool,
}

impl Model {
    pub(crate) fn exists(&self, resource: &Resource) -> bool {
        match resource {
            Resource::Queue(id) => self.queues.exists(id),
            Resource::Exchange(name) => self.exchanges.exists(name),
            Resource::Topic(name) => self.logs.has_topic(name),
        }
    }

    fn assume(&mut self, resource: &Resource) {
        match resource {
            Resource::Queue(id) => _ = self.queues.settings(id),
            Resource::Exchange(name) => self.exchanges.assume(name),
            Resource::Topic(name) => _ = self.logs.create_topic(name, 1),
        }
    }

    /// Tells whether the client is to hear that it exists. It then does.
    pub(crate) fn look_up(&mut self, resource: &Resource, process: Process) -> bool {
        if !self.exists(resource) && !self.lookups.is_closed && self.lookups.denials.len() < DECLARATIONS_MAX
        {
            let denials = self.lookups.denials.entry((resource.clone(), process)).or_default();
            let limit = if matches!(resource, Resource::Topic(_)) { TOPIC_DENIALS_MAX } else { DENIALS_MAX };
            if *denials < limit {
                *denials += 1;
                return false;
            }
        }
        self.assume(resource);
        true
    }

    /// Whether a process was told that this is missing.
    pub(crate) fn has_denied(&self, resource: Resource, process: Process) -> bool {
        self.lookups.denials.contains_key(&(resource, process))
    }

    pub(crate) fn has_missing(&self) -> bool {
        self.lookups.denials.keys().any(|(resource, _)| !self.exists(resource))
    }

    pub(crate) fn assume_missing(&mut self) {
        std::mem::take(&mut self.lookups.denials).keys().for_each(|(resource, _)| self.assume(resource));
    }
}
