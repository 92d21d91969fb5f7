//! Glossary terms about brokers, ordering, duplicates and the outbox.

use super::{Term, term};

/// Terms, each with the scene that teaches it.
pub(super) const SCENES: [(&str, &str); 3] = [
    ("Eventual consistency", "read-your-write"),
    ("Read your writes", "read-your-write"),
    ("Replay", "replay"),
];

pub(super) const TERMS: &[Term] = &[
    term("Broker", "A service that stores messages from producers and delivers them to consumers.")
        .also(&["message queue", "topic (Kafka)", "exchange and queue (RabbitMQ)", "queue (SQS)", "stream (NATS JetStream)"])
        .taught("out-of-order", &[]),
    term("Acknowledgement", "The consumer tells the broker that a message is handled. Without it, the broker redelivers the message.")
        .also(&["ack", "nack", "offset commit (Kafka)", "basic.ack (RabbitMQ)", "DeleteMessage (SQS)"])
        .taught("once-more", &[]),
    term("Visibility timeout", "How long a consumer may hold a message without acknowledging it. After that, another consumer can get it while the first still works.")
        .also(&["ack timeout", "ack wait (NATS)", "max.poll.interval.ms (Kafka)", "consumer_timeout (RabbitMQ quorum queues)", "VisibilityTimeout (SQS)"])
        .taught("ack-timeout", &["payments/heartbeat"]),
    term("Heartbeat", "A consumer's signal that it is still working on a message. It restarts the visibility timeout. A paused process sends none.")
        .also(&["ChangeMessageVisibility (SQS)", "in-progress ack (NATS)", "heartbeat() (KafkaJS)"])
        .taught("ack-timeout", &["payments/heartbeat"]),
    term("At-least-once delivery", "The broker redelivers a message until it is acknowledged. No message is lost, and any message can arrive twice.")
        .also(&["at least once", "redelivery", "duplicate message", "double charge", "standard queue (SQS)", "webhook retries (Stripe)"])
        .taught("once-more", &["payments/none"]),
    term("At-most-once delivery", "A message is acknowledged or recorded before it is handled. It is never handled twice, and a crash loses it.")
        .also(&["at most once", "auto ack (RabbitMQ)"])
        .taught("once-more", &["payments/dedup-then-effect"]),
    term("Exactly-once", "No broker can deliver a message exactly once: after a lost ack it must redeliver or risk a loss. An effect can happen exactly once, with at-least-once delivery plus an inbox or an idempotency key. Kafka's exactly-once semantics commit a consumer's offsets and its output records in one transaction, for readers that use read_committed. That covers Kafka topics only: a write to your database or a call to an API can still happen twice.")
        .also(&["exactly once", "exactly-once delivery", "exactly-once processing", "exactly-once semantics", "EOS (Kafka)", "transactions (Kafka)", "exactly_once_v2 (Kafka Streams)"])
        .taught("once-more", &["payments/inbox", "payments/idempotency-key"]),
    term("Inbox", "A table of handled message ids. The id is inserted in the same transaction as the effect, so a duplicate changes nothing.")
        .also(&["idempotent consumer", "deduplicate", "deduplication", "processed messages table", "effectively once"])
        .taught("once-more", &["payments/inbox", "payments/inbox-select-first", "payments/memory-cache"]),
    term("Idempotent", "Doing it twice has the same effect as doing it once.")
        .also(&["idempotency", "idempotence"])
        .taught("once-more", &["payments/natural"]),
    term("Idempotency key", "The client sends the same key with every retry of one request. The server does the work once and returns the stored response.")
        .also(&["request id", "Idempotency-Key header (Stripe)", "client token (AWS)"])
        .taught("another-service", &["payments/idempotency-key", "payments/idempotency-key-attempt", "payments/idempotency-key-reused"]),
    term("Deduplication window", "How long an id or a key is remembered. A duplicate that comes later is handled again. A broker's window drops repeated publishes, not redeliveries.")
        .also(&["retention", "MessageDeduplicationId (SQS FIFO)", "Nats-Msg-Id (NATS)"])
        .taught("another-service", &["payments/broker-window"]),
    term("Out-of-order events", "A later event is handled before an earlier one, because of competing consumers, retries or the network.")
        .also(&["reordering", "stale event", "message ordering", "webhook order (Stripe)"])
        .taught("out-of-order", &["order-status/arrival-order"]),
    term("Last-write-wins", "Each event overwrites the state. A late event, or one with a wrong clock, replaces newer state.")
        .also(&["LWW", "clock skew"])
        .taught("out-of-order", &["order-status/arrival-order", "order-status/newest-timestamp"]),
    term("Event versioning", "The source numbers the events of each entity. The consumer ignores an event that is not newer than its state, or buffers one that came early.")
        .also(&["version", "version check", "sequence number", "resequencer"])
        .taught("out-of-order", &["order-status/version-ignore-stale", "order-status/version-buffer", "order-status/version-requeue"]),
    term("Refetch", "A handler ignores an event's payload and fetches the current state from the source. Two handlers can still write the older state last, unless a lock covers the fetch and the write.")
        .also(&["webhook", "event notification", "thin event (Stripe)"])
        .taught("out-of-order", &["order-status/refetch", "order-status/refetch-locked"]),
    term("Delta", "An event that holds only a change, so every one must be applied. An event with the full state replaces all earlier ones.")
        .also(&["full state", "event-carried state transfer"])
        .taught("out-of-order", &["order-status/version-buffer"]),
    term("Read model", "A table that consumers keep up to date from events.")
        .also(&["view", "projection", "materialized view", "CQRS"])
        .taught("out-of-order", &[]),
    term("Eventual consistency", "A copy, such as a read model or a replica, lags behind its source, and agrees with it once all changes have arrived. A read in between is stale. Waiting does not repair a lost or misapplied event.")
        .also(&["eventually consistent", "replication lag", "projection lag"]),
    term("Read your writes", "The guarantee that a client sees its own earlier writes. A read model gives it only if the read waits for the write's version. Otherwise answer from the write, or read the source.")
        .also(&["read your own writes", "read-after-write consistency", "ConsistentRead (DynamoDB)"]),
    term("Replay", "Stored events are delivered again, usually to rebuild a read model. An inbox drops those that it knows, and a consumer without one repeats its side effects.")
        .also(&["event replay", "rebuild a projection", "reset offsets (Kafka)"]),
    term("Partition", "An ordered part of a topic. All messages with one key go to the same partition. Within a consumer group, one consumer handles them in order.")
        .also(&["partitioning", "partition key", "message key (Kafka)", "MessageGroupId (SQS FIFO)", "consistent hash exchange (RabbitMQ)", "shard (Kinesis)"])
        .taught("in-line", &["order-status/partitioned", "order-status/partitioned-versioned"]),
    term("Consumer group", "Consumers that share a topic, each owning some partitions. In a rebalance a partition moves, and its old owner may still be working on a message.")
        .also(&["consumer", "rebalance", "group.id (Kafka)", "single active consumer (RabbitMQ)"])
        .taught("in-line", &["order-status/partitioned-versioned"]),
    term("Offset", "A position in a partition. A consumer commits the offset of the next message to read, which marks every earlier message as finished.")
        .also(&["committed offset", "seek (Kafka)", "CommitFailedException (Kafka)"])
        .taught("kafka", &["order-status/offsets-read-on", "order-status/offsets-seek-back"]),
    term("Idempotent producer", "A publisher that numbers its messages, so that the broker can drop a repeated one and refuse one that would overtake a retry.")
        .also(&["enable.idempotence (Kafka)", "max.in.flight.requests.per.connection (Kafka)"])
        .taught("kafka", &["order-status/idempotent-producer"]),
    term("Competing consumers", "Several consumers take messages from one queue. Two messages about one entity can be handled at the same time.")
        .also(&["shared queue", "work queue (RabbitMQ)", "share group (Kafka)"])
        .taught("out-of-order", &["order-status/arrival-order"]),
    term("Consumer lag", "The number of messages that are published and not yet handled.")
        .also(&["backlog", "queue depth", "head-of-line blocking"])
        .taught("in-line", &[]),
    term("Poison message", "A message that fails on every delivery. Without a delivery limit it blocks its partition.")
        .also(&["poison pill"])
        .taught("dead-letters", &[]),
    term("Dead-letter queue", "Where a message goes after too many failed deliveries, so that the messages behind it can go on.")
        .also(&["DLQ", "dead letter", "dead letter exchange, DLX (RabbitMQ)", "maxReceiveCount (SQS)", "dead letter topic (Kafka Connect)"])
        .taught("dead-letters", &[]),
    term("Redrive", "Dead letters are published again. They arrive after the events that overtook them.")
        .also(&["retry topic", "StartMessageMoveTask (SQS)", "shovel (RabbitMQ)"])
        .taught("dead-letters", &[]),
    term("Dual write", "A service writes to its database and publishes to a broker, with no transaction around both. A failure between the two loses an event or publishes a false one.")
        .also(&["lost event", "publish after commit"])
        .taught("two-systems", &["order-placed/publish-after-commit", "order-placed/publish-before-commit"]),
    term("Phantom event", "An event about a change that was rolled back.")
        .also(&["ghost message"])
        .taught("two-systems", &["order-placed/publish-before-commit"]),
    term("Transactional outbox", "The event is inserted into a table in the same transaction as the change. A relay publishes it later, at least once.")
        .also(&["outbox", "outbox pattern", "outbox event router (Debezium)"])
        .taught("two-systems", &["order-placed/outbox-polling", "shop/outbox-alone"]),
    term("Relay", "The process that publishes the outbox's rows and marks them as sent.")
        .also(&["polling publisher", "message relay", "LISTEN/NOTIFY (PostgreSQL)"])
        .taught("relay", &["order-placed/outbox-polling", "order-placed/outbox-notify", "order-placed/outbox-last-id"]),
    term("Outbox cursor", "A relay remembers its position instead of marking rows. On PostgreSQL, a cursor by row id skips a row that commits late. A cursor by transaction id that stays below the oldest running transaction does not.")
        .also(&["sequence gap", "xmin (PostgreSQL)", "pg_current_snapshot (PostgreSQL)", "xid8 (PostgreSQL)"])
        .taught("relay", &["order-placed/outbox-last-id", "order-placed/outbox-transaction-id"]),
    term("Change data capture", "A relay reads committed changes from the database's log instead of polling a table.")
        .also(&["CDC", "log tailing", "connector (Debezium)", "logical decoding and replication slot (PostgreSQL)", "binlog (MySQL)"])
        .taught("relay", &["order-placed/outbox-cdc"]),
];
