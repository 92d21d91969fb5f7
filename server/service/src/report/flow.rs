//! The parts of a system, and what passed between them in a run. Everything in it was observed in steps.

/// A system's parts, and the events of one run in them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Flow {
    /// The parts that any run has shown so far.
    pub nodes: Vec<FlowNode>,
    /// In no order.
    pub events: Vec<FlowEvent>,
}

/// A part of a system.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FlowNode {
    /// As the test file, the database or the broker names it.
    pub name: String,
    /// What it is.
    pub kind: NodeKind,
    /// Its sessions, its processes or its partitions.
    pub copies: usize,
    /// The nodes that it has got something from, in the order in which that first happened.
    pub sources: Vec<usize>,
    /// The tables that it writes, except those that are nodes.
    pub tables: Vec<String>,
}

/// What a [`FlowNode`] is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeKind {
    /// The senders of the test file's requests.
    Clients,
    /// The service, its background work, or a worker.
    Process,
    /// A table that a worker polls, and whose rows it changes or deletes. Its backlog is the rows that it has not touched.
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

/// Something that happened at a node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FlowEvent {
    /// It has happened once this many steps are made.
    pub steps: usize,
    /// An index into the nodes.
    pub node: usize,
    /// What happened.
    pub change: FlowChange,
}

/// What a [`FlowEvent`] is.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum FlowChange {
    /// The node made a step.
    Step,
    /// It got a request, a row, a message or a call.
    Arrival,
    /// The backlog of this partition grew by one. A table or a queue has only partition 0.
    Queued(usize),
    /// It shrank by one.
    Taken(usize),
    /// The node committed a changed row in this table.
    Write(String),
    /// A statement waited for a lock, or failed because of another transaction.
    Conflict,
    /// A request, or a statement that had failed, was sent again.
    Retry,
    /// It got a message that it or one of its copies had got before.
    Redelivery,
    /// It handled a repeated message or request, and changed no row, published nothing and called nobody.
    DroppedDuplicate,
    /// One of its processes was killed.
    Crash,
    /// It lost a lease, a message or a partition while it lived.
    Expiry,
}

/// What a step does to transactions and messages, which its text only describes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum StepRole {
    /// A statement of SQL.
    Statement {
        /// The same for all steps of one transaction.
        transaction: usize,
        /// The transaction committed with this step.
        commits: bool,
    },
    /// It publishes the messages with these numbers.
    Publish(Vec<usize>),
    /// A consumer gets them.
    Receive(Vec<usize>),
    /// It acknowledges, deletes, requeues or rejects a message of a queue.
    Settle,
    /// It commits offsets.
    CommitOffsets,
    /// The broker takes its partitions away.
    LosePartitions,
    /// It is back in its group after that.
    Rejoin,
    /// It leaves partitions to a consumer that has rejoined.
    GiveUpPartitions,
    /// A rebalance assigns partitions to it.
    GetPartitions,
    /// The broker takes its messages back.
    LoseMessages,
    /// Its process is killed.
    Crash,
    /// A process of this service is killed while it works for the actor.
    CrashService(String),
    /// Change data capture restarts.
    CrashCdc,
    /// Its lease ends.
    Expire,
    /// The answer to its request or its call is lost.
    LoseAnswer,
    /// Leases and delays run out.
    PassTime,
    /// A command of Redis.
    Command,
    /// A listener is notified.
    Notification,
    /// It calls this service.
    CallService(String),
    /// That service answers with this status, or fails to.
    ServiceAnswer(String, Option<u16>),
    /// A request, a call to the outside or a response.
    Http,
    /// The actor's call fails in an outage.
    FailCall,
    /// The actor's publish fails in an outage.
    FailPublish,
}
