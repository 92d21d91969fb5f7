//! Lists the symptoms. To add one, copy the nearest; the page, search and the tests pick it up.

use super::Symptom;

pub(super) const WRONG_NUMBERS: &str = "The numbers are wrong";
pub(super) const TWICE: &str = "Something happened twice";
pub(super) const MISSING_DATA: &str = "Something is missing";
pub(super) const OLD_DATA: &str = "Old data replaced new data";
pub(super) const STUCK_WORK: &str = "Something is stuck";

/// The symptoms under their headings.
pub const GROUPS: &[(&str, &[Symptom])] = &[
    (TWICE, DUPLICATES),
    (WRONG_NUMBERS, NUMBERS),
    (OLD_DATA, ORDER),
    (MISSING_DATA, MISSING),
    (STUCK_WORK, STUCK),
];

/// Symptoms, each with the playground's example of a similar race.
pub const EXAMPLES: &[(&str, &str)] = &[
    ("charged-twice", "double-charge"),
    ("oversold", "overdraft"),
    ("negative-stock", "overdraft-atomic-decrement"),
    ("overwritten", "lost-update"),
    ("transaction-not-enough", "lost-update-read-committed"),
    ("balance-mismatch", "overdraft"),
    ("limit-exceeded", "write-skew"),
    ("two-lock-holders", "expired-lease"),
    ("status-went-back", "stale-event"),
    ("second-relay", "outbox-relays-skip-locked"),
    ("event-without-order", "publish-before-commit"),
];

const DUPLICATES: &[Symptom] = &[
    Symptom {
        name: "charged-twice",
        title: "Customers were charged twice",
        also: &[
            "double charge",
            "duplicate payment",
            "billed twice",
            "refunded twice, or a duplicate refund or payout",
            "card charged again after a timeout",
            "Stripe or PayPal payment retried",
        ],
        cause: "The payment provider charged the card, but its response was lost. The retry looked like a new \
            payment.",
        fix: "Send an idempotency key, so that the provider answers the retry with the stored response.",
        run: "scenario=payments&strategy=none&effect=provider-call&lost-answer=consumer-1/call#1&choices=",
        breaks: "no-double-charge",
        fixed_by: "strategy=idempotency-key",
        recipe: "idempotency-keys",
    },
    Symptom {
        name: "key-per-attempt",
        title: "We send an idempotency key and still charge twice",
        also: &["idempotency key does not work", "new UUID on retry", "Idempotency-Key header changes"],
        cause: "The key is generated for each attempt, so the provider cannot recognise a retry.",
        fix: "Use the message's ID as the key, or store a key before the first attempt.",
        run: "scenario=payments&strategy=idempotency-key-attempt&effect=provider-call&\
            lost-answer=consumer-1/call#1&choices=",
        breaks: "no-double-charge",
        fixed_by: "strategy=idempotency-key",
        recipe: "idempotency-keys",
    },
    Symptom {
        name: "two-orders",
        title: "One checkout created two orders",
        also: &[
            "duplicate orders",
            "double submit",
            "client retry after a timeout",
            "double click on the button",
            "POST request sent twice creates two records",
        ],
        cause: "The order was committed, but the response never reached the client, which sent the request \
            again.",
        fix: "Store the request's idempotency key in the order's transaction, and answer retries from it.",
        run: "scenario=shop&strategy=outbox-alone&lost-answer=customer-1/request#1&choices=",
        breaks: "no-double-order",
        fixed_by: "strategy=every-stage",
        recipe: "idempotency-keys",
    },
    Symptom {
        name: "job-ran-twice",
        title: "A job ran twice after a deploy",
        also: &[
            "message processed twice",
            "duplicate job after a restart",
            "worker killed",
            "email or notification sent twice",
            "Sidekiq, Celery or BullMQ job repeats on shutdown",
            "pod restart or rollout",
            "redelivered or requeued after the connection closed",
            "consumer reprocesses messages",
        ],
        cause: "The worker was stopped after it did the work and before it acknowledged. The broker delivered \
            the message again.",
        fix: "Insert the message ID into an inbox, in the same transaction as the work.",
        run: "scenario=payments&strategy=none&crash=consumer-1/ack#1&choices=",
        breaks: "no-double-charge",
        fixed_by: "strategy=inbox",
        recipe: "inbox",
    },
    Symptom {
        name: "slow-job-twice",
        title: "A slow job was picked up by a second worker",
        also: &[
            "visibility timeout expired",
            "long job runs twice",
            "ack wait exceeded",
            "SQS message visible again while still processing",
            "Celery task runs twice on different workers",
            "BullMQ job stalled",
            "RabbitMQ consumer_timeout with a large prefetch",
            "Pub/Sub ack deadline",
            "Kafka poll timeout has expired",
            "MessageLockLostException",
            "the receipt handle has expired",
            "PRECONDITION_FAILED: delivery acknowledgement timed out",
            "two consumers of one queue receive the same message",
        ],
        cause: "The job took longer than the broker's ack timeout, so the broker gave it to another worker.",
        fix: "Extend the timeout with a heartbeat while the job runs; in KafkaJS, call `heartbeat()` within \
            `sessionTimeout`. Kafka's Java client, librdkafka and RabbitMQ cannot extend it: raise \
            `max.poll.interval.ms` or `consumer_timeout`, and fetch fewer messages at once. \
            From RabbitMQ 4.3, only quorum queues have this timeout. \
            Keep the handler idempotent too, because a paused process sends no heartbeats.",
        run: "scenario=payments&strategy=none&effect=provider-call&consumers=2&\
            late-answer=consumer-1/call#1&choices=publisher/publish#1,consumer-1/receive#1",
        breaks: "no-double-charge",
        fixed_by: "strategy=heartbeat",
        recipe: "idempotency-keys",
    },
    Symptom {
        name: "dedup-cache",
        title: "Duplicates came back when we added a second consumer",
        also: &[
            "deduplication cache misses",
            "scaled out",
            "in-memory set of seen IDs",
            "several replicas or instances",
        ],
        cause: "Each consumer remembers message IDs in its own memory, and the duplicate went to the other one.",
        fix: "Keep the IDs in the database that all consumers write to.",
        run: "scenario=payments&strategy=memory-cache&consumers=2&lost-confirm=publisher/publish#1&\
            choices=publisher/publish#1,publisher/publish#2,consumer-1/receive#1,consumer-2/receive#1",
        breaks: "no-double-charge",
        fixed_by: "strategy=inbox",
        recipe: "inbox",
    },
    Symptom {
        name: "shipped-twice",
        title: "An order shipped twice, although we have an outbox",
        also: &[
            "event published twice",
            "duplicate events",
            "Debezium connector sends events again after a restart",
            "outbox message sent twice",
        ],
        cause: "The relay crashed after it published the event and before it recorded that. An outbox delivers \
            at least once.",
        fix: "Give the consumer an inbox.",
        run: "scenario=order-placed&strategy=outbox-polling&keeps_inbox=0&crash=relay/mark#1&choices=",
        breaks: "no-double-effect",
        fixed_by: "keeps_inbox=1",
        recipe: "inbox",
    },
];

const NUMBERS: &[Symptom] = &[
    Symptom {
        name: "oversold",
        title: "We sold the last item twice",
        also: &[
            "oversold",
            "overselling",
            "overbooked",
            "two customers booked the same seat or slot",
            "sold more tickets than available",
            "concurrent checkout in a flash sale",
            "coupon or voucher redeemed twice",
        ],
        cause: "Two requests read the same stock before either wrote, so both passed the check.",
        fix: "Write only if the row still has the version that was read.",
        run: "scenario=stock&strategy=unprotected&choices=buyer-1/read#1,buyer-2/read#1,buyer-1/write#1,\
            buyer-2/write#1",
        breaks: "no-oversell",
        fixed_by: "strategy=optimistic",
        recipe: "optimistic-locking",
    },
    Symptom {
        name: "negative-stock",
        title: "Stock went negative",
        also: &["negative inventory", "quantity below zero", "count shows -1", "negative balance"],
        cause: "The UPDATE subtracts atomically, but does not check that enough is left.",
        fix: "Put the check into the UPDATE, `where quantity >= 1`, and test the row count. For a rule that \
            needs more than one statement, lock the row.",
        run: "scenario=stock&strategy=relative-update&choices=buyer-1/write#1,buyer-2/write#1",
        breaks: "no-oversell",
        fixed_by: "strategy=atomic-update",
        recipe: "row-locks",
    },
    Symptom {
        name: "overwritten",
        title: "One update silently overwrote another",
        also: &[
            "counter is off",
            "changes disappeared",
            "count drifts under load",
            "concurrent increments are lost",
            "two users edit and save the same record",
            "read-modify-write race condition",
        ],
        cause: "Both requests read the row, computed a new value in the application and wrote it back. The \
            second write replaced the first.",
        fix: "Check a version column in the UPDATE, and read again if no row matched.",
        run: "scenario=stock&strategy=unprotected&quantity=5&choices=buyer-1/read#1,buyer-2/read#1,\
            buyer-1/write#1,buyer-2/write#1",
        breaks: "no-lost-update",
        fixed_by: "strategy=optimistic",
        recipe: "optimistic-locking",
    },
    Symptom {
        name: "transaction-not-enough",
        title: "It is in a transaction, and updates still get lost",
        also: &[
            "race condition inside a transaction",
            "@Transactional or transaction.atomic does not prevent the race",
        ],
        cause: "At READ COMMITTED, PostgreSQL's default, a plain SELECT locks no row. Both transactions read \
            the same value.",
        fix: "Read the row with `for update`.",
        run: "scenario=stock&strategy=transaction-only&engine.store=postgres&choices=buyer-1/begin#1,\
            buyer-2/begin#1,buyer-1/read#1,buyer-2/read#1",
        breaks: "no-lost-update",
        fixed_by: "strategy=row-lock",
        recipe: "row-locks",
    },
    Symptom {
        name: "balance-mismatch",
        title: "A balance does not match its ledger",
        also: &[
            "money disappeared",
            "reconciliation fails",
            "double spend",
            "wallet or account total differs from the sum of its transactions",
        ],
        cause: "Two transfers read the same balance. Both were booked, and one new balance overwrote the other.",
        fix: "Lock the accounts, in key order, before reading them.",
        run: "scenario=transfer&strategy=unprotected&orders=single&choices=teller-1/read#1,teller-1/read#2,\
            teller-2/read#1,teller-2/read#2",
        breaks: "money-conserved",
        fixed_by: "strategy=locks-on-all-read",
        recipe: "row-locks",
    },
    Symptom {
        name: "limit-exceeded",
        title: "Two withdrawals both passed the limit check",
        also: &[
            "credit limit exceeded",
            "overdrawn",
            "quota exceeded",
            "concurrent requests bypass the limit",
            "TOCTOU: time of check to time of use",
        ],
        cause: "The limit spans two rows. Each withdrawal read both and changed a different one, so neither saw \
            a conflict. This is write skew.",
        fix: "Check and raise the version of every row that the rule reads, or lock them all.",
        run: "scenario=transfer&strategy=versions-of-moved&choices=teller-1/read#1,teller-1/read#2,\
            teller-1/read#3,teller-2/read#1,teller-2/read#2,teller-2/read#3",
        breaks: "joint-limit-kept",
        fixed_by: "strategy=versions-of-all-read",
        recipe: "row-locks",
    },
    Symptom {
        name: "two-lock-holders",
        title: "Two workers held the same lock",
        also: &[
            "lock expired",
            "Redis lock timeout",
            "GC pause",
            "Redlock or Redisson lock acquired by two processes",
            "Curator or ZooKeeper session expired",
            "etcd or Consul lease",
            "two leaders at the same time",
            "mutex held by two clients",
            "cron job runs on both pods",
            "scheduler fires on every replica, node or server",
        ],
        cause: "The first worker paused for longer than its lease. It woke up and wrote, although the lock had \
            a new holder.",
        fix: "Store a fencing token in the row before reading, and write only if it is still there.",
        run: "scenario=stock&strategy=distributed-lock&pause=buyer-1/write#1&choices=",
        breaks: "no-lost-update",
        fixed_by: "strategy=distributed-lock-fenced",
        recipe: "fenced-lease",
    },
    Symptom {
        name: "lock-released-by-another",
        title: "Our lock was released by another worker",
        also: &[
            "lock disappeared early",
            "Redis DEL removed another client's lock",
            "unlock deletes the key of another process",
            "cannot release a lock that is no longer owned",
            "attempt to unlock lock, not locked by current thread",
            "LockNotOwnedError",
            "IllegalMonitorStateException",
        ],
        cause: "A worker's lock expired during a pause. Its late release then deleted the next worker's \
            lock, and a third worker got in.",
        fix: "Release the lock only if you still own it. An error such as `LockNotOwnedError` means that your \
            client has this check, and that the work outlasted the lease: renew or lengthen it. To stop a late \
            write as well, add a fencing token.",
        run: "scenario=stock&strategy=distributed-lock-no-owner-check&buyers=3&quantity=2&think_ms=0&\
            pause=buyer-1/release#1&choices=buyer-1/acquire#1,buyer-1/read#1,buyer-1/write#1,\
            buyer-2/acquire#1,buyer-2/acquire#2,buyer-2/acquire#3,buyer-2/acquire#4,buyer-2/acquire#5,\
            buyer-2/acquire#6,buyer-2/acquire#7,buyer-2/read#1,buyer-1/release#1,buyer-3/acquire#1,\
            buyer-3/read#1,buyer-2/write#1",
        breaks: "no-lost-update",
        fixed_by: "strategy=distributed-lock",
        recipe: "fenced-lease",
    },
    Symptom {
        name: "zombie-consumer",
        title: "The old consumer kept writing after a rebalance",
        also: &[
            "zombie consumer",
            "split brain",
            "Kafka CommitFailedException: the group has already rebalanced",
            "two consumers process the same partition after it was revoked",
            "ProducerFencedException",
            "RebalanceInProgressException",
        ],
        cause: "The broker moved the partition while its consumer was paused. The consumer then finished the \
            message that it already had.",
        fix: "Use the partition's generation as a fencing token, and keep an inbox for the redelivered message.",
        run: "scenario=stock&strategy=single-writer&partitions=1&rebalance=1&pause=consumer-1/write#1&\
            choices=buyer-1/publish#1,buyer-2/publish#1,consumer-1/receive#1,consumer-1/read#1",
        breaks: "no-lost-update",
        fixed_by: "strategy=single-writer-fenced",
        recipe: "fenced-lease",
    },
];

const ORDER: &[Symptom] = &[
    Symptom {
        name: "status-went-back",
        title: "The status went back to pending",
        also: &[
            "status reverted",
            "webhooks arrive out of order",
            "stale status",
            "RabbitMQ messages out of order after nack and requeue",
            "prefetch with concurrent consumers",
            "state flips back to an earlier one",
            "old event overwrites the new state",
        ],
        cause: "Two consumers handled two events of one order at the same time. The older event was written \
            last.",
        fix: "Give each event a version, and apply it only if it is newer than the row.",
        run: "scenario=order-status&strategy=arrival-order&choices=publisher/publish#1,publisher/publish#2,\
            consumer-1/receive#1,consumer-2/receive#1,consumer-2/apply#1,consumer-1/apply#1",
        breaks: "view-never-goes-back",
        fixed_by: "strategy=version-ignore-stale",
        recipe: "version-check",
    },
    Symptom {
        name: "newer-update-ignored",
        title: "The newest update was ignored as stale",
        also: &[
            "wrong timestamp",
            "clock drift",
            "last write wins drops the latest change",
            "clock skew between servers",
        ],
        cause: "The consumer compares timestamps. The newer event came from a machine whose clock was behind.",
        fix: "Compare a version that the order's owner increments, not a time.",
        run: "scenario=order-status&strategy=newest-timestamp&clock_skew_ms=50&consumers=1&\
            choices=publisher/publish#1,publisher/publish#2",
        breaks: "final-view-correct",
        fixed_by: "strategy=version-ignore-stale",
        recipe: "version-check",
    },
    Symptom {
        name: "producer-retry-reordered",
        title: "Events are out of order inside one partition",
        also: &[
            "Kafka producer retry reordered messages",
            "max.in.flight.requests",
            "messages with the same key out of order",
            "OutOfOrderSequenceException",
        ],
        cause: "A send failed while later ones were in flight, and its retry was stored behind them.",
        fix: "Use an idempotent producer, or allow only one send in flight. `OutOfOrderSequenceException` comes \
            from a producer that is idempotent already: records may be lost, so check what the topic has.",
        run: "scenario=order-status&strategy=partitioned&consumers=1&in_flight=2&\
            failed-send=publisher/publish#1&choices=publisher/publish#1",
        breaks: "final-view-correct",
        fixed_by: "strategy=idempotent-producer",
        recipe: "version-check",
    },
    Symptom {
        name: "webhook-stale",
        title: "We refetch on every webhook and still store stale data",
        also: &[
            "webhooks out of order",
            "subscription status is stale",
            "order stays partially paid although it is fully charged",
            "concurrent webhooks race",
        ],
        cause: "Two handlers fetched the same object, and the one with the older response wrote last.",
        fix: "Hold a lock for that object around the fetch and the write. On SQLite, the lock covers the whole \
            database.",
        run: "scenario=order-status&strategy=refetch&choices=publisher/publish#1,consumer-1/receive#1,\
            consumer-1/fetch#1,publisher/publish#2,consumer-2/receive#1,consumer-2/fetch#1,\
            consumer-2/apply#1,consumer-1/apply#1",
        breaks: "final-view-correct",
        fixed_by: "strategy=refetch-locked",
        recipe: "",
    },
    Symptom {
        name: "redrive-overwrote",
        title: "Replaying dead letters overwrote newer data",
        also: &["old message replayed", "DLQ redrive brought old values back"],
        cause: "Later events were applied while the failed one waited in the dead-letter queue. It came back \
            behind them.",
        fix: "Add a version check, even if the topic is partitioned by key.",
        run: "scenario=order-status&strategy=partitioned&consumers=1&deliveries_max=1&redrive=1&\
            poison=publisher/publish#1&choices=publisher/publish#1,publisher/publish#2",
        breaks: "view-never-goes-back",
        fixed_by: "strategy=partitioned-versioned",
        recipe: "version-check",
    },
    Symptom {
        name: "second-relay",
        title: "Events arrive out of order since we run two relays",
        also: &[
            "updated before created",
            "competing relays",
            "outbox pollers with SKIP LOCKED publish out of order",
        ],
        cause: "Each relay claimed one event of the same order, and the relay with the later event published \
            first.",
        fix: "Let only one relay at a time publish the events of a key.",
        run: "scenario=order-placed&strategy=outbox-competing-leases&changes=1&relays=2&\
            choices=service-1/begin#1,service-1/order#1,service-1/outbox#1,service-1/commit#1,relay-1/claim#1,\
            service-1/begin#2,service-1/change#1,service-1/outbox#2,service-1/commit#2,relay-2/claim#1,\
            relay-2/publish#1",
        breaks: "order-kept-per-key",
        fixed_by: "strategy=outbox-competing-by-key",
        recipe: "outbox",
    },
];

const MISSING: &[Symptom] = &[
    Symptom {
        name: "event-never-sent",
        title: "The order is in the database, but no event was sent",
        also: &[
            "missing event",
            "downstream never notified",
            "services out of sync",
            "saved in the database but never published to Kafka or RabbitMQ",
        ],
        cause: "The service crashed between its commit and its publish. The database and the broker share no \
            transaction.",
        fix: "Write the event to an outbox table in the order's transaction, and let a relay publish it.",
        run: "scenario=order-placed&strategy=publish-after-commit&crash=service-1/publish#1,service-1/return#1&\
            choices=",
        breaks: "no-event-lost",
        fixed_by: "strategy=outbox-polling",
        recipe: "outbox",
    },
    Symptom {
        name: "event-without-order",
        title: "We got an event for an order that does not exist",
        also: &[
            "record not found in the consumer",
            "ghost event",
            "DoesNotExist or RecordNotFound in a job for an object just created",
            "job enqueued before the transaction commits",
            "EntityNotFoundException or ModelNotFoundException in a listener",
            "ActiveJob::DeserializationError",
        ],
        cause: "The service published inside its transaction, and the transaction then rolled back.",
        fix: "Publish from an outbox, where only committed events are visible.",
        run: "scenario=order-placed&strategy=publish-before-commit&crash=service-1/commit#1&choices=",
        breaks: "no-phantom",
        fixed_by: "strategy=outbox-polling",
        recipe: "outbox",
    },
    Symptom {
        name: "relay-skipped-row",
        title: "The poller skips a row now and then",
        also: &[
            "gap in IDs",
            "outbox row never published",
            "polling by auto increment ID or sequence misses records",
            "projection or JDBC connector is missing events",
        ],
        cause: "The poller asks for IDs above the last one it saw. A transaction with a lower ID committed \
            later.",
        fix: "Select the rows that are still unsent. If you cannot mark rows, use a cursor on the transaction ID.",
        run: "scenario=order-placed&strategy=outbox-last-id&engine.store=postgres&services=2&\
            choices=service-1/begin#1,service-1/order#1,service-1/outbox#1,service-2/begin#1,service-2/order#1,\
            service-2/outbox#1,service-2/commit#1,relay/claim#1,relay/publish#1,service-1/commit#1",
        breaks: "no-event-lost",
        fixed_by: "strategy=outbox-polling",
        recipe: "outbox",
    },
    Symptom {
        name: "message-vanished",
        title: "Messages vanish when a consumer crashes",
        also: &[
            "lost messages",
            "auto ack",
            "autoAck or noAck loses prefetched messages",
            "job lost when the worker is killed or runs out of memory (OOM)",
        ],
        cause: "The consumer acknowledges each message on receipt. After the crash, the broker had nothing to \
            deliver again.",
        fix: "Acknowledge after the commit, and use an inbox for the duplicates that this allows.",
        run: "scenario=payments&strategy=inbox&acknowledged=before&crash=consumer-1/charge#1&choices=",
        breaks: "no-missing-charge",
        fixed_by: "acknowledged=after",
        recipe: "inbox",
    },
    Symptom {
        name: "failed-never-retried",
        title: "A failed message was never retried, and the lag is zero",
        also: &[
            "Kafka offset committed past a failed record",
            "consumer skipped a message",
            "auto commit after the listener threw an exception",
        ],
        cause: "The consumer left the failed message uncommitted and read on. Its next offset commit covered \
            that message too.",
        fix: "Seek back to the failed message, and commit an offset only when everything before it is \
            finished.",
        run: "scenario=order-status&strategy=offsets-read-on&consumers=1&steps=3&deltas=1&failures=50&\
            choices=publisher/publish#1",
        breaks: "no-event-lost",
        fixed_by: "strategy=offsets-seek-back",
        recipe: "",
    },
    Symptom {
        name: "marked-not-done",
        title: "A message is marked as processed, but nothing happened",
        also: &[
            "skipped as a duplicate",
            "never charged",
            "dedup table has the ID but the side effect is missing",
        ],
        cause: "The consumer committed the message ID and crashed before the work. The redelivery was skipped \
            as a duplicate.",
        fix: "Commit the ID and the work in one transaction.",
        run: "scenario=payments&strategy=dedup-then-effect&crash=consumer-1/charge#1&choices=",
        breaks: "no-missing-charge",
        fixed_by: "strategy=inbox",
        recipe: "inbox",
    },
    Symptom {
        name: "idempotency-key-reused",
        title: "A new request was taken for a retry",
        also: &[
            "idempotency key reused with a different payload, body or amount",
            "keys for idempotent requests can only be used with the same parameters",
            "IdempotentParameterMismatch",
            "IdempotencyValidationError",
            "cached response of another request, user or endpoint is returned",
            "idempotency keys collide",
        ],
        cause: "A payment and its correction had the same idempotency key. The provider refused the second \
            request, because its body differed.",
        fix: "Give each request a key of its own. If you receive keys, store a fingerprint of the request with each.",
        run: "scenario=payments&strategy=idempotency-key-reused&effect=provider-call&corrections=100&\
            choices=publisher/publish#1,consumer-1/receive#1",
        breaks: "no-missing-charge",
        fixed_by: "strategy=idempotency-key",
        recipe: "idempotency-keys",
    },
    Symptom {
        name: "paid-not-shipped",
        title: "The order was cancelled, but the customer still paid",
        also: &["paid but never shipped", "no refund", "payment captured but the order failed"],
        cause: "Shipping refused the order after the payment had succeeded. Nothing undid the earlier steps.",
        fix: "Give each step a compensation, and run them in reverse order.",
        run: "scenario=checkout&strategy=no-compensation&unshippable=100&choices=",
        breaks: "nobody-charged-for-nothing",
        fixed_by: "strategy=saga-log",
        recipe: "saga",
    },
];

const STUCK: &[Symptom] = &[
    Symptom {
        name: "stuck-orders",
        title: "Orders are stuck in processing after a restart",
        also: &[
            "stock stays reserved",
            "half-finished workflow",
            "saga hangs in pending forever",
            "orchestrator crashed",
        ],
        cause: "The coordinator kept its progress in memory, and crashed between two services.",
        fix: "Store each step before calling it, and resume unfinished orders from that log.",
        run: "scenario=checkout&strategy=compensation-in-memory&crash=coordinator-1/pay#1&choices=",
        breaks: "no-order-half-way",
        fixed_by: "strategy=saga-log",
        recipe: "saga",
    },
    Symptom {
        name: "poison-message",
        title: "One message fails forever, and blocks those behind it",
        also: &[
            "message is redelivered or requeued in an infinite loop",
            "consumer is stuck on one offset, and the lag grows",
            "RecordDeserializationException",
            "MessageConversionException",
            "bad message blocks the queue or the partition",
            "handler always fails, so the message is never acknowledged",
        ],
        cause: "The handler can never process this message, and the deliveries have no limit. The partition \
            keeps its order, so the later messages wait.",
        fix: "Limit the deliveries, and then move the message to a dead-letter queue. Add a version check before \
            you replay it. In RabbitMQ, only a quorum queue has a limit, and it drops the message unless it has \
            a dead-letter exchange. From 4.3, `basic.reject` counts towards the limit, but `basic.nack` does \
            not.",
        run: "scenario=order-status&strategy=partitioned&consumers=1&poison=publisher/publish#1&\
            choices=publisher/publish#1,publisher/publish#2",
        breaks: "no-event-lost",
        fixed_by: "deliveries_max=3",
        recipe: "",
    },
];
