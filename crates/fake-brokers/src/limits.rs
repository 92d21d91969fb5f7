//! The limits of the stand-ins.

/// The size of a frame of Kafka, a request of SQS, a message of AMQP, and a batch after decompression.
pub const REQUEST_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The size of a batch of records as it is sent, by the default of Kafka's `message.max.bytes`.
pub(crate) const KAFKA_BATCH_BYTES_MAX: usize = 1024 * 1024 + 12;
/// The size of a frame of AMQP, as RabbitMQ has it.
pub(crate) const AMQP_FRAME_BYTES_MAX: u32 = 128 * 1024;
/// Bytes that wait on one connection, in each direction.
pub const BACKLOG_BYTES_MAX: usize = 4 * REQUEST_BYTES_MAX;
/// Connections of all processes.
pub const CONNECTIONS_MAX: usize = 500;
/// Channels of one AMQP connection, as RabbitMQ has it.
pub(crate) const CHANNELS_MAX: u16 = 2_047;
/// Messages of the setup and of one run together.
pub const MESSAGES_MAX: usize = 1_000;
/// Their bodies, keys and headers together.
pub(crate) const MESSAGES_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Queues, exchanges, bindings, consumers, topics, groups and members: each of these.
pub(crate) const DECLARATIONS_MAX: usize = 1_000;
/// Partitions of one topic.
pub const PARTITIONS_MAX: usize = 256;
/// The most ways in which one publish may spread its records without a key over partitions.
pub(crate) const SPREADS_MAX: usize = 32;
/// Exchanges and dead-letter queues through which one message is routed.
pub(crate) const HOPS_MAX: usize = 16;
/// Deadlines at which one advance of the time stops.
pub(crate) const DEADLINES_MAX: usize = MESSAGES_MAX * HOPS_MAX;
/// Headers of one request of SQS.
pub(crate) const HTTP_HEADERS_MAX: usize = 100;
/// Doubts that are kept, and notes.
pub const DOUBTS_MAX: usize = 10;
