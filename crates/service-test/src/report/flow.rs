//! The parts of a system, and what passed between them in a run. Everything in it was observed in steps.

/// The data-flow graph of the tested system, with the events of one run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Flow {
    /// The components that have been observed in any run so far.
    pub nodes: Vec<FlowNode>,
    /// The events of this run, unsorted.
    pub events: Vec<FlowEvent>,
}

/// A component of the tested system, such as a service, a queue or a polled table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FlowNode {
    /// The component's name in the test file, the database or the broker.
    pub name: String,
    /// The kind of component.
    pub kind: NodeKind,
    /// The number of sessions, processes or partitions that the node stands for.
    pub copies: usize,
    /// The indexes of the nodes that have sent data to this one, in order of first occurrence.
    pub sources: Vec<usize>,
    /// The tables that this node writes, except those that are nodes themselves.
    pub tables: Vec<String>,
}

/// The kind of component that a [`FlowNode`] stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeKind {
    /// The senders of the test file's requests.
    Clients,
    /// The service, its background work, or a worker.
    Process,
    /// A table whose rows a worker polls and then changes or deletes. Untouched rows are its backlog.
    Jobs,
    /// A table that a worker polls and only reads. Its backlog is the rows that were inserted.
    Log,
    /// A queue of a broker. Its backlog is the messages that were never delivered.
    Queue,
    /// A topic of Kafka. Its backlog is the records that some of its consumers have not got.
    Topic,
    /// The Redis server.
    Redis,
    /// The stub behind `{{outside}}`.
    Outside,
}

/// An event at one node of the data-flow graph, such as an arrival or a crash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FlowEvent {
    /// The number of steps after which the event has happened; 0 for the initial state.
    pub steps: usize,
    /// The index in [`Flow::nodes`] of the node where the event happened.
    pub node: usize,
    /// The kind of event.
    pub change: FlowChange,
}

/// The kind of a [`FlowEvent`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FlowChange {
    /// The node made a step.
    Step,
    /// The node received a request, a row, a message or a call.
    Arrival,
    /// The backlog of this partition grew by one. A table or a queue has only partition 0.
    Queued(usize),
    /// The backlog of this partition shrank by one.
    Taken(usize),
    /// The node committed a changed row in this table.
    Write(String),
    /// A statement waited for a lock, or failed because of another transaction.
    Conflict,
    /// A request, or a statement that had failed, was sent again.
    Retry,
    /// The node received a message that one of its replicas had received before.
    Redelivery,
    /// The node handled a duplicate message or request without any write, publish or call.
    DroppedDuplicate,
    /// One of the node's processes was killed.
    Crash,
    /// The node lost a lease, a message or a partition while it was still running.
    Expiry,
}

/// A step's effect on transactions and messages, in structured form for the timeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StepRole {
    /// A statement of SQL.
    Statement {
        /// Identifies the statement's transaction within the run.
        transaction: usize,
        /// The transaction committed with this step.
        commits: bool,
    },
    /// The actor publishes the messages with these numbers.
    Publish(Vec<usize>),
    /// A consumer receives the messages with these numbers.
    Receive(Vec<usize>),
    /// A consumer acknowledges, deletes, requeues or rejects a message of a queue.
    Settle,
    /// A consumer commits offsets.
    CommitOffsets,
    /// The broker takes a consumer's partitions away.
    LosePartitions,
    /// A consumer rejoins its group after losing its partitions.
    Rejoin,
    /// A consumer gives up partitions to another that has rejoined the group.
    GiveUpPartitions,
    /// A rebalance assigns partitions to a consumer.
    GetPartitions,
    /// The broker takes a consumer's unacknowledged messages back.
    LoseMessages,
    /// The actor's process is killed.
    Crash,
    /// A process of this service is killed while it works for the actor.
    CrashService(String),
    /// Change data capture restarts.
    CrashCdc,
    /// The actor's lease expires.
    Expire,
    /// The response to the actor's request or call is lost.
    LoseAnswer,
    /// Simulated time advances, so that leases and delays run out.
    PassTime,
    /// A command of Redis.
    Command,
    /// A listener is notified.
    Notification,
    /// The actor calls the named service.
    CallService(String),
    /// The named service answers a call with this HTTP status, or None if it fails to answer.
    ServiceAnswer(String, Option<u16>),
    /// A request, a call to the outside or a response.
    Http,
    /// The actor's call fails in an outage.
    FailCall,
    /// The actor's publish fails in an outage.
    FailPublish,
}
