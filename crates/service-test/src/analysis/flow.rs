//! Draws the flow of a system from the steps of its runs: who wrote or read which table, queue or topic.

mod backlog;
mod counts;
mod losses;
mod roles;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use fake_brokers::{Act, BrokerStep};
pub(crate) use roles::role_of;
use typed_index_collections::TiVec;
use writes::{Write, committed_writes};

use crate::report::{Flow, FlowChange, FlowEvent, FlowNode, NodeKind};
use crate::step::ids::{ActorId, DatabaseId, NodeId, ProcessId, StepId};
use crate::step::{Fault, Statement, Step, StepBody, Steps};

/// The most nodes in the flow diagram. Further ones are not drawn.
const NODES_MAX: usize = 24;
const TABLES_MAX: usize = 12;
const POLLS_MAX: usize = 200;

/// The name of the node that sends the sessions' requests.
pub(crate) const CLIENTS: &str = "clients";
pub(crate) const WEBHOOKS: &str = "webhooks";

/// An actor's place in the flow diagram. Replicas have equal roles.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Role {
    /// The name of the service or worker that does the actor's work.
    pub name: String,
    pub copies: usize,
    /// The label of the diagram node that sends this actor's requests, and how many clients that node stands
    /// for, such as `("clients", 2)`. `None` for a worker, which gets no requests.
    pub clients: Option<(&'static str, usize)>,
}

/// The components seen in all runs so far. The map only grows, so that the diagram stays stable.
#[derive(Default)]
pub(crate) struct FlowMap {
    roles: TiVec<ActorId, Role>,
    /// The service name and replica count of each process. Empty unless the test has several services.
    services: TiVec<ProcessId, (String, usize)>,
    /// The number of partitions of each declared topic; none without Kafka.
    topics: Option<BTreeMap<String, usize>>,
    nodes: TiVec<NodeId, FlowNode>,
    /// Maps each statement that begins a worker's job, as database and SQL, to the tables it polls.
    polls: BTreeMap<(DatabaseId, Rc<str>), Vec<String>>,
}

#[derive(Default)]
struct Events(Vec<FlowEvent>);

impl Events {
    /// Records an event at `node` during `step`. Does nothing without a node.
    fn add(&mut self, step: StepId, node: Option<NodeId>, change: FlowChange) {
        if let Some(node) = node {
            self.0.push(FlowEvent { steps: step.get() + 1, node: node.get(), change });
        }
    }

    fn add_at_start(&mut self, node: NodeId, change: FlowChange) {
        self.0.push(FlowEvent { steps: 0, node: node.get(), change });
    }
}

fn poll_of(statement: &Statement) -> (DatabaseId, Rc<str>) {
    (statement.database, Rc::clone(&statement.source))
}

impl FlowMap {
    pub(crate) fn new(roles: TiVec<ActorId, Role>, topics: Option<BTreeMap<String, usize>>) -> Self {
        Self { roles, topics, ..Self::default() }
    }

    pub(crate) fn with_services(self, services: TiVec<ProcessId, (String, usize)>) -> Self {
        Self { services, ..self }
    }

    /// Learns which tables the workers poll. `tables_read` names the tables that a statement reads.
    pub(crate) fn learn_polls(
        &mut self,
        steps: &Steps,
        mut tables_read: impl FnMut(&Statement) -> Vec<String>,
    ) {
        let mut explained_jobs = BTreeSet::new();
        for step in steps {
            let job = (step.actor, step.attempt);
            if self.role(step.actor).clients.is_some() || explained_jobs.contains(&job) {
                continue;
            }
            let statement = match &step.body {
                StepBody::Statement(statement) => statement,
                StepBody::Notification { .. } => continue,
                _ => {
                    explained_jobs.insert(job);
                    continue;
                }
            };
            let changed: BTreeSet<_> =
                statement.changes.iter().map(|change| change.table.name.clone()).collect();
            let tables = if changed.is_empty() {
                tables_read(statement)
            } else {
                changed.into_iter().collect::<Vec<_>>()
            };
            if !tables.is_empty() && self.polls.len() < POLLS_MAX {
                explained_jobs.insert(job);
                self.polls.entry(poll_of(statement)).or_insert(tables);
            }
        }
    }

    /// Builds the flow diagram of a complete or partial run, and remembers any new components.
    pub(crate) fn draw(&mut self, steps: &Steps) -> Flow {
        let (mut events, writes) = (Events::default(), committed_writes(steps));
        let mut begun_jobs = BTreeSet::new();
        for (index, step) in steps.iter_enumerated() {
            let is_notification = matches!(step.body, StepBody::Notification { .. });
            let begins_job = !is_notification && begun_jobs.insert((step.actor, step.attempt));
            self.draw_step(index, step, begins_job, &mut events);
            self.draw_call(steps, index, &mut events);
        }
        for write in &writes {
            self.draw_write(write, &mut events);
        }
        backlog::of_tables(self, &writes, &mut events);
        backlog::of_brokers(self, steps, &mut events);
        counts::count(self, steps, &writes, &mut events);
        let mut nodes = self.nodes.clone();
        for node in &mut nodes {
            node.tables.retain(|table| !self.is_polled(table));
        }
        Flow { nodes: nodes.into(), events: events.0 }
    }

    fn draw_step(&mut self, index: StepId, step: &Step, begins_job: bool, events: &mut Events) {
        let role = self.role(step.actor).clone();
        let is_worker = role.clients.is_none();
        let sources = match &step.body {
            StepBody::Request(_) => role
                .clients
                .and_then(|(name, count)| self.add_node(NodeKind::Clients, name, count))
                .into_iter()
                .collect::<Vec<_>>(),
            StepBody::Statement(statement) if is_worker => {
                let tables = self.polls.get(&poll_of(statement)).cloned().unwrap_or_default();
                tables.iter().filter_map(|table| self.add_node(NodeKind::Log, table, 1)).collect()
            }
            StepBody::Command(_) if is_worker && begins_job => {
                self.add_redis().into_iter().collect::<Vec<_>>()
            }
            StepBody::Broker(step) if step.is_delivery() => self.add_places(step),
            _ => Vec::new(),
        };
        let (name, copies) = self.program(step.actor, step.process);
        let name = name.to_owned();
        let own = self.add_node(NodeKind::Process, &name, copies);
        let targets = match &step.body {
            StepBody::Call(_) | StepBody::Fault(Fault::LostCall(_)) => {
                self.add_node(NodeKind::Outside, "outside", 1).into_iter().collect::<Vec<_>>()
            }
            StepBody::Command(_) if sources.is_empty() => self.add_redis().into_iter().collect::<Vec<_>>(),
            StepBody::Broker(step) if step.act == Act::Publish => self.add_places(step),
            _ => Vec::new(),
        };
        for source in sources {
            self.link(Some(source), own);
            if self.nodes[source].kind == NodeKind::Clients {
                events.add(index, Some(source), FlowChange::Step);
            }
            events.add(index, own, FlowChange::Arrival);
        }
        for target in targets {
            self.link(own, Some(target));
            events.add(index, Some(target), FlowChange::Arrival);
        }
        let change = match &step.body {
            StepBody::Fault(Fault::Crash { .. }) => FlowChange::Crash,
            StepBody::Fault(Fault::Expire(_)) => FlowChange::Expiry,
            // The preceding fault step has already recorded this loss.
            StepBody::Broker(step) if step.act == Act::Lose => return,
            _ => FlowChange::Step,
        };
        events.add(index, own, change);
    }

    /// Draws a call between services. The caller is the process of the actor's previous step.
    fn draw_call(&mut self, steps: &Steps, index: StepId, events: &mut Events) {
        let call = &steps[index];
        if matches!(call.body, StepBody::ServiceCall(_)) {
            let before = steps[..index].iter().rfind(|step| step.actor == call.actor);
            let (caller, callee) = (before.and_then(|step| self.node_of(step)), self.node_of(call));
            self.link(caller.filter(|_| caller != callee), callee);
            events.add(index, callee, FlowChange::Arrival);
        }
    }

    fn draw_write(&mut self, write: &Write<'_>, events: &mut Events) {
        let (own, table) = (self.node_of(write.step), &write.change.table.name);
        if !self.is_polled(table) {
            let tables = own.map(|own| &mut self.nodes[own].tables);
            if let Some(tables) = tables.filter(|tables| !tables.contains(table) && tables.len() < TABLES_MAX)
            {
                tables.push(table.clone());
            }
            events.add(write.commit, own, FlowChange::Write(table.clone()));
            return;
        }
        let Some(node) = self.add_node(NodeKind::Log, table, 1) else { return };
        if !self.is_source(node, own) || write.change.old.is_none() {
            self.link(own, Some(node));
            events.add(write.commit, Some(node), FlowChange::Arrival);
        } else {
            self.nodes[node].kind = NodeKind::Jobs;
        }
    }

    /// An actor's place in the flow diagram. A stress run's extra clients share that of the first session.
    fn role(&self, actor: ActorId) -> &Role {
        self.roles.get(actor).unwrap_or(&self.roles[ActorId::FIRST])
    }

    fn is_polled(&self, table: &str) -> bool {
        self.polls.values().flatten().any(|polled| polled == table)
    }

    fn is_source(&self, source: NodeId, of: Option<NodeId>) -> bool {
        of.is_some_and(|node| self.nodes[node].sources.contains(&source.get()))
    }

    /// The name and replica count of the service or worker that does an actor's work in `process`.
    fn program(&self, actor: ActorId, process: ProcessId) -> (&str, usize) {
        match self.services.get(process) {
            Some((name, copies)) => (name, *copies),
            None => (&self.role(actor).name, self.role(actor).copies),
        }
    }

    fn node_of(&self, step: &Step) -> Option<NodeId> {
        self.find(NodeKind::Process, self.program(step.actor, step.process).0)
    }

    /// Finds a node. [`NodeKind::Log`] also matches a table since reclassified as [`NodeKind::Jobs`].
    fn find(&self, kind: NodeKind, name: &str) -> Option<NodeId> {
        let has_kind =
            |node: &FlowNode| node.kind == kind || (node.kind, kind) == (NodeKind::Jobs, NodeKind::Log);
        self.nodes.position(|node| has_kind(node) && node.name == name)
    }

    /// Adds a node unless it exists. None if the diagram is full.
    fn add_node(&mut self, kind: NodeKind, name: &str, copies: usize) -> Option<NodeId> {
        if let Some(index) = self.find(kind, name) {
            self.nodes[index].copies = copies.max(self.nodes[index].copies);
            return Some(index);
        } else if self.nodes.len() >= NODES_MAX {
            return None;
        }
        self.nodes.push(FlowNode {
            name: name.into(),
            kind,
            copies,
            sources: Vec::new(),
            tables: Vec::new(),
        });
        self.nodes.last_key()
    }

    fn add_redis(&mut self) -> Option<NodeId> {
        self.add_node(NodeKind::Redis, "Redis", 1)
    }

    fn add_places(&mut self, step: &BrokerStep) -> Vec<NodeId> {
        let nodes = step.places.iter().filter_map(|place| self.add_place(place));
        nodes.map(|(node, _)| node).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Adds the node for a queue or a `topic/partition`. Returns the node and the partition number.
    fn add_place(&mut self, place: &str) -> Option<(NodeId, usize)> {
        let partition =
            place.rsplit_once('/').and_then(|(topic, number)| Some((topic, number.parse().ok()?)));
        match (partition, &self.topics) {
            (Some((topic, number)), Some(topics)) => {
                let count = topics.get(topic).copied().unwrap_or(1).max(number + 1);
                Some((self.add_node(NodeKind::Topic, topic, count)?, number))
            }
            _ => Some((self.add_node(NodeKind::Queue, place, 1)?, 0)),
        }
    }

    fn link(&mut self, from: Option<NodeId>, to: Option<NodeId>) {
        if let (Some(from), Some(to)) = (from, to)
            && !self.nodes[to].sources.contains(&from.get())
        {
            self.nodes[to].sources.push(from.get());
        }
    }
}
