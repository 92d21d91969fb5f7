//! Lists the symptoms that no lab, scene or SQL example reproduces. Many of them have an exercise.

use super::SqlSymptom;
use super::in_scenes::BLANK;
use super::list::{MISSING_DATA, OLD_DATA, STUCK_WORK, TWICE, WRONG_NUMBERS};

/// Exercises, each with the symptoms that it reproduces.
pub(super) const EXERCISES: &[(&str, &[&str])] = &[
    ("child-before-parent", &["child-before-parent", "webhook-before-order"]),
    ("late-payment", &["late-payment"]),
    ("join-two-events", &["join-two-events"]),
    ("fan-in", &["fan-in"]),
    ("two-formats", &["two-formats"]),
];

/// The symptoms, each with its heading.
pub(super) const SYMPTOMS: &[(&str, SqlSymptom)] = &[
    (
        MISSING_DATA,
        SqlSymptom {
            name: "child-before-parent",
            title: "An event came before the row that it refers to, and was dropped",
            also: &[
                "child event arrives before its parent",
                "insert or update violates foreign key constraint",
                "Cannot add or update a child row",
                "ForeignKeyViolation, SQLSTATE 23503",
                "DataIntegrityViolationException for a foreign key",
                "foreign key error in a consumer: a line item came before its order",
                "referenced user, account or product does not exist yet",
                "lookup finds nothing, because the other topic lags behind",
                "invoice or subscription event for an unknown customer",
                "message is consumed before the one that creates its row",
                "related events on different topics, queues or streams",
                "orphan record whose dependency is not synced yet",
                "saga instance not found, because the reply came before the start",
            ],
            cause: "Two topics or queues have no common order. The consumer found no parent row for the child, and \
                acknowledged the event anyway.",
            fix: "Insert a placeholder that the parent's event fills in. Or park the child at READ COMMITTED, \
                under a lock that the parent's handler takes too. Failing the event also works, if its \
                redeliveries last until the parent has come.",
            recipe: "early-events",
            ..BLANK
        },
    ),
    (
        STUCK_WORK,
        SqlSymptom {
            name: "webhook-before-order",
            title: "The customer has paid, and the order stays pending",
            also: &[
                "webhook arrives too early, before the order is saved or committed",
                "payment succeeded, but the order is still unpaid or awaiting payment",
                "webhook handler finds no order for the payment ID",
                "status callback is faster than the API response",
                "Stripe or PayPal notification is ignored: order not found",
            ],
            cause: "The provider's webhook came before the order, or its payment's ID, was committed. The handler \
                found nothing and answered 200, so the provider did not retry.",
            fix: "Commit the order before you call the provider, and pass its ID along. Store a webhook that \
                matches nothing and apply it later, or answer 503 if the provider retries.",
            recipe: "early-events",
            ..BLANK
        },
    ),
    (
        MISSING_DATA,
        SqlSymptom {
            name: "late-payment",
            title: "A timeout cancelled the order, and then its payment arrived",
            also: &[
                "payment succeeds after the order, booking or reservation has expired",
                "cron job that cancels unpaid orders races with the payment webhook",
                "paid order was cancelled automatically",
                "late payment revives a cancelled order",
                "late reply after the saga's deadline",
                "webhook or callback comes after the timeout",
                "saga's timeout and the success message come at the same time",
                "checkout expires while the customer is paying, and the card is still charged",
            ],
            cause: "A timeout does not stop a payment that is under way. Both handlers saw a pending order, or the \
                payment found a cancelled one and did nothing.",
            fix: "Let both update only `where status = 'pending'`. A payment that loses records a refund, in the \
                transaction that stores the payment's ID, so that a second delivery changes nothing.",
            recipe: "saga",
            ..BLANK
        },
    ),
    (
        STUCK_WORK,
        SqlSymptom {
            name: "join-two-events",
            title: "Both events arrived, and the next step ran never or twice",
            also: &[
                "order is paid and packed, but does not ship",
                "saga or process manager waits for two events that come at the same time",
                "composite event of a state machine is not raised",
                "join after parallel branches of a workflow never fires",
                "both flags or approvals are set, but the state does not advance",
                "saga gets two replies or messages concurrently, is stuck, and never completes",
            ],
            cause: "Each handler looked for the other event before that one was committed, so neither went on. If \
                both commit first and look afterwards, both go on.",
            fix: "Record both events on one row. In the same transaction, claim the next step with an UPDATE \
                `where paid and packed and not shipped`, and go on only if it changed the row.",
            recipe: "row-locks",
            ..BLANK
        },
    ),
    (
        STUCK_WORK,
        SqlSymptom {
            name: "fan-in",
            title: "A batch completes before its last part, or never",
            also: &[
                "fan-out and fan-in",
                "scatter-gather or aggregator",
                "parent job is marked finished while child jobs are still running",
                "parent is stuck waiting although all children or subtasks are done",
                "Sidekiq batch or Celery chord callback fires too early, twice or never",
                "counter of pending jobs goes negative, or never reaches zero",
                "import is reported complete before all chunks are enqueued",
                "progress is stuck at 99 per cent, one short of the total",
            ],
            cause: "The count reached zero while parts were still being added, or a redelivered part counted twice. \
                Or the last two parts each missed the other's uncommitted write.",
            fix: "Seal the batch when its last part is added. Mark each part as done once, update the batch's row, \
                and only then count. At REPEATABLE READ, a mere lock is not enough, and the update needs a retry \
                after 40001. Complete only a sealed batch, and only once.",
            recipe: "row-locks",
            ..BLANK
        },
    ),
    (
        WRONG_NUMBERS,
        SqlSymptom {
            name: "two-formats",
            title: "After a deploy, queued events fail or are misread",
            also: &[
                "schema evolution, event versioning and upcasting",
                "old and new message formats are mixed during a rolling upgrade",
                "jobs enqueued by the previous release have the old arguments or signature",
                "unexpected keyword argument, or wrong number of arguments, in a worker",
                "payload cannot be deserialized after a field or class was renamed, added or removed",
                "producer changed the Avro, Protobuf or JSON schema, and broke old consumers",
                "breaking change of a contract is not backward compatible",
                "consumer crashes on old messages that lack a new or renamed field",
                "price is 100x or 1000x too high or too low after a migration",
                "amounts are 100 times off: cents and euros or dollars, seconds and milliseconds",
            ],
            cause: "The queue still holds events of the old format, and old and new instances run side by side. A \
                field has changed its name or its unit.",
            fix: "Deploy consumers that read both formats first, and the producers afterwards. Put the format's \
                version into each event, and park an unknown one. It is not the entity's version, and says nothing \
                about which event is newer.",
            ..BLANK
        },
    ),
    (
        MISSING_DATA,
        SqlSymptom {
            name: "unroutable-message",
            title: "The broker confirmed a message, and no queue received it",
            also: &[
                "unroutable message is silently dropped or discarded",
                "RabbitMQ 312 NO_ROUTE, basic.return, mandatory flag",
                "publish to an exchange succeeds, but the queue is empty",
                "wrong routing key or missing binding",
                "published before the subscriber declared and bound its queue",
                "messages are lost until the consumer has started for the first time",
                "SNS or Pub/Sub topic has no matching subscription",
            ],
            cause: "No binding matched the routing key, or the queue did not exist yet. RabbitMQ then drops the \
                message, and still confirms it.",
            fix: "Publish with `mandatory`, and treat a returned message as a failure. Or give the exchange an \
                alternate exchange with a queue. Declare queues and bindings before you deploy the producer.",
            recipe: "outbox",
            ..BLANK
        },
    ),
    (
        STUCK_WORK,
        SqlSymptom {
            name: "pooled-session-lock",
            title: "An advisory lock stays held after its unlock",
            also: &[
                "pg_advisory_unlock returns false",
                "WARNING: you don't own a lock of type ExclusiveLock",
                "lock and unlock run on different connections of the pool, not in the same session",
                "session-level advisory lock leaks behind PgBouncer in transaction mode",
                "pg_try_advisory_lock always fails until a restart",
                "idle connection holds an advisory lock in pg_locks",
                "migration hangs or times out acquiring its advisory lock",
                "GET_LOCK and RELEASE_LOCK with a connection pool",
            ],
            cause: "`pg_advisory_lock` belongs to a session. The pool ran the unlock on another connection, where it \
                only returned false. The first connection keeps the lock, and any request that borrows it gets \
                the lock too.",
            fix: "Use `pg_advisory_xact_lock` in the work's transaction, at READ COMMITTED. Or keep one connection \
                from the lock to the unlock, which PgBouncer's transaction mode cannot do. For long work, use a \
                lease.",
            recipe: "fenced-lease",
            ..BLANK
        },
    ),
    (
        TWICE,
        SqlSymptom {
            name: "queued-again",
            title: "A scheduler queues the same work on every tick",
            also: &[
                "cron, sweeper or Celery beat enqueues a pending row again each minute",
                "duplicate jobs pile up while the worker is down, slow or not running",
                "same mail, reminder or notification is dispatched every time the scheduler runs",
                "periodic task picks up records that are already queued or still in progress",
                "queue backlog fills with copies of one scheduled job",
            ],
            cause: "The scheduler selects the rows that are due, and only the worker marks them. While the job waits \
                in the queue, each tick finds its row again.",
            fix: "Claim the rows with one `update ... set state = 'queued' where state = 'due' returning id`, and \
                write their jobs to an outbox in that transaction. A job can still be delivered twice, so make \
                its work safe to repeat.",
            recipe: "outbox",
            ..BLANK
        },
    ),
    (
        OLD_DATA,
        SqlSymptom {
            name: "threads-reorder-partition",
            title: "Messages of one partition are handled out of order by a consumer's threads",
            also: &[
                "Kafka worker pool, thread pool or executor processes records out of order",
                "goroutine or async task for each message breaks the ordering",
                "Promise.all or asyncio.gather over a batch of messages",
                "listener with @Async, or a handler that is not awaited",
                "same key is processed in parallel after raising the consumer's concurrency",
            ],
            cause: "The broker delivered the messages in order. The consumer passed them to several threads, and a \
                later one finished first.",
            fix: "Choose the thread by a hash of the key, and let each handle one message at a time. Commit an \
                offset only when all earlier messages of its partition are done. A rebalance can repeat \
                messages, so check versions too.",
            recipe: "version-check",
            ..BLANK
        },
    ),
    (
        MISSING_DATA,
        SqlSymptom {
            name: "shared-inbox-key",
            title: "One consumer group handles an event, and the others skip it",
            also: &[
                "first group to claim an event prevents other groups from processing it",
                "second subscriber or handler drops a new message as already processed",
                "services share an inbox table or a Redis deduplication key",
                "idempotency check is not scoped by consumer, endpoint or subscription",
                "only one of several handlers runs for a fan-out event",
            ],
            cause: "The groups share an inbox whose key is only the message ID. The first group records the ID, and \
                the others take the event for a duplicate.",
            fix: "Make the key `(consumer, message_id)`. Name the group or the handler there, never the instance, \
                and keep that name across deploys. Before you replay the skipped events, record those that each \
                group has handled.",
            recipe: "inbox",
            ..BLANK
        },
    ),
];
