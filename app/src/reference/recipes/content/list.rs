//! Lists the recipes. Their code is in `app/recipes`, where its tests run it.

use super::{Files, Recipe};

macro_rules! files {
    ($name:literal) => {
        Files {
            schema: include_str!(concat!("../../../../recipes/", $name, "/schema.sql")),
            queries: include_str!(concat!("../../../../recipes/", $name, "/queries.sql")),
            typescript: include_str!(concat!("../../../../recipes/", $name, "/handler.ts")),
            python: include_str!(concat!("../../../../recipes/", $name, "/handler.py")),
        }
    };
}

/// The recipes, in the order of the labs. Each lists its three worst pitfalls first.
pub const RECIPES: &[Recipe] = &[
    Recipe {
        name: "optimistic-locking",
        title: "Optimistic locking",
        summary: "Write a row only if it has not changed since you read it.",
        also: &[
            "compare and swap",
            "version column",
            "lost update",
            "version is not incremented by a bulk update or a change of a child row",
        ],
        when: "Use it when conflicts are rare, or when a person or a slow call comes between the read and the \
            write.",
        steps: &[
            "Read the row and its version, without a lock.",
            "Compute the new value in the application.",
            "Update the row only if it still has that version, and raise the version.",
            "If no row was updated, read again and retry.",
        ],
        pitfalls: &[
            "An UPDATE that matches no row is not an error. Check the row count, or the conflict goes unnoticed.",
            "Every writer must raise the version, including scripts and admin tools.",
            "Retry from the read. Repeating only the write fails again, or stores a stale value.",
            "A known ID is a retry only if the request is the same, so compare it with the stored sale. If two \
                different requests race with one ID, the primary key fails the second.",
            "If a person made the change in a form, do not retry. Report the conflict and show the newer data.",
            "On a hot row most attempts are wasted. Use one atomic UPDATE or a row lock there.",
            "The version protects only its own row. A rule that reads other rows can still break through write \
                skew.",
        ],
        symptom: "oversold",
        example: "optimistic-locking-retry",
        files: files!("optimistic-locking"),
    },
    Recipe {
        name: "row-locks",
        title: "Row locks",
        summary: "Lock the rows that a decision depends on, so that other writers wait.",
        also: &["pessimistic locking", "select for update", "deadlock"],
        when: "Use it when conflicts are common, or when a rule needs several rows or statements. If the rule \
            fits into one UPDATE or a constraint, prefer that.",
        steps: &[
            "Begin a transaction.",
            "Lock every row that the rule reads or changes, in key order.",
            "Check the rule against the values that the locking read returned.",
            "Write and commit. The commit releases the locks.",
        ],
        pitfalls: &[
            "A lock ends with its transaction. In autocommit mode, a locking read protects nothing.",
            "A row that does not exist cannot be locked. Use a unique constraint, or update a parent row before \
                you read. Only at READ COMMITTED is a lock on the parent enough: at REPEATABLE READ, the waiter \
                keeps its old snapshot and misses the new rows. The update makes it fail with 40001; retry it.",
            "Two transactions that lock the same rows in different orders can deadlock. PostgreSQL then aborts \
                one with 40P01; retry all of it.",
            "`for update` also blocks inserts that reference the row by a foreign key. `for no key update` does \
                not, and is enough unless you delete the row or change its key.",
            "A known ID is a retry only if the accounts and the amount are the same. Otherwise the caller \
                would be told that money moved when none did.",
            "Do not call other services while you hold the locks, and set `lock_timeout` so that waiting \
                requests cannot use up the pool.",
        ],
        symptom: "balance-mismatch",
        example: "transfer-lock-in-order",
        files: files!("row-locks"),
    },
    Recipe {
        name: "fenced-lease",
        title: "Fenced lease",
        summary: "Give one worker a lock that expires, and reject its writes once its successor has read.",
        also: &[
            "distributed lock",
            "fencing token",
            "leader election",
            "lock renewal, heartbeat or watchdog stops",
        ],
        when: "Use it for work that takes too long to hold a transaction open, such as a scheduled job.",
        steps: &[
            "Acquire the lease if it has expired. Each acquisition gets a higher token.",
            "Store the token in the protected row, in the statement that reads it.",
            "Do the work, then write only if the row still has your token.",
            "Release the lease only if it still has your token.",
        ],
        pitfalls: &[
            "A lease alone is not enough. A paused worker can wake up after the expiry, and checking the time \
                before the write leaves the same gap.",
            "Raise the fence before or with the read. If only the write raises it, the old holder can still \
                write between the new holder's read and write.",
            "The fence protects this row only. Two workers can run `work` at the same time, so its calls to \
                other systems need idempotency keys.",
            "Release the lock only after the work has committed, or the next holder reads the old row.",
            "A lock without an expiry is never released if its holder crashes, and the other workers wait forever.",
            "A lease does not deduplicate. A job that is delivered again after the release runs again.",
            "Choose a lease that is longer than the work, or renew it. Otherwise workers can keep displacing \
                each other, and none finishes.",
        ],
        symptom: "two-lock-holders",
        example: "expired-lease-fence-first",
        files: files!("fenced-lease"),
    },
    Recipe {
        name: "idempotency-keys",
        title: "Idempotency keys",
        summary: "Answer a retried request with the stored response, without charging again.",
        also: &["Idempotency-Key header", "safe retries", "request fingerprint"],
        when: "Use it for an API call with an effect outside your database. If all effects are in the database, \
            insert the key in their transaction, as the inbox does.",
        steps: &[
            "Claim the key, with a fingerprint of the request, and commit.",
            "Call the provider with a key that is stored with the claim.",
            "Store the response and the payment in one transaction.",
            "A retry gets the stored response, 409 while the claim is held, or 422 if its request differs.",
            "If an attempt dies or throws, its claim expires after 30 seconds. The next retry takes over with the same \
                provider key, unless the first attempt was over 23 hours ago.",
        ],
        pitfalls: &[
            "The client must create the key once and send it with every retry. A key for each attempt protects \
                nothing.",
            "A timeout is not a decline: the card may have been charged. Store no response, and retry \
                with the same key.",
            "The takeover is safe only if the provider deduplicates too, and only for as long as it keeps its \
                keys. Stripe may forget one after 24 hours, so after 23 a retry gets 409 until a person has stored \
                the outcome. Lower that limit if your provider forgets sooner.",
            "A retry cannot always find out. Stripe's API v1 stores a 500 under the key and replays it, although \
                the charge may exist. Do not switch to a new key; settle it from the provider's webhooks or records.",
            "409 is not a result. The client must retry later with the same key, and a consumer must not \
                acknowledge its message.",
            "Put every field that affects the outcome into the fingerprint, and scope keys to the authenticated \
                customer.",
            "If the client gives up after a crash, a charge can be left without a payment. Alert on old keys \
                without a response, and delete finished keys only after the last possible retry.",
            "Record the charge at READ COMMITTED. At SERIALIZABLE, unrelated payments abort each other after \
                their charges, and retries get 409 until the claim expires.",
        ],
        symptom: "charged-twice",
        example: "double-charge-claim-key",
        files: files!("idempotency-keys"),
    },
    Recipe {
        name: "inbox",
        title: "Inbox",
        summary: "Apply a message once, however often the broker delivers it.",
        also: &["idempotent consumer", "deduplication table", "processed messages"],
        when: "Use it when a consumer's effect is a write to your own database.",
        steps: &[
            "Begin a transaction and insert the message ID.",
            "If the ID was new, apply the effect in the same transaction.",
            "Commit, then acknowledge.",
        ],
        pitfalls: &[
            "The inbox row must commit with the effect. Committed earlier, a crash loses the effect; committed \
                later, a crash repeats it.",
            "Let the insert decide. With a SELECT first, two concurrent deliveries can both find nothing.",
            "Use an ID that the producer assigned. The broker's own ID or offset can change when the producer \
                sends again.",
            "A known ID with other contents is a producer's bug, not a duplicate. Send that message to a \
                dead-letter queue; acknowledged, it would be lost.",
            "A rollback does not undo an email or an HTTP call. Write those to an outbox, or send an \
                idempotency key.",
            "Delete old IDs only after the last possible redelivery, including replays from a dead-letter queue.",
            "Give each consumer group its own name in `consumer`. With a shared key, the first group to \
                record an event makes the others skip it.",
        ],
        symptom: "job-ran-twice",
        example: "double-charge-claim-key",
        files: files!("inbox"),
    },
    Recipe {
        name: "version-check",
        title: "Version check",
        summary: "Ignore an event that is older than what you have already stored.",
        also: &["out-of-order events", "conditional upsert", "read model"],
        when: "Use it for a copy of another service's data, when each event carries the whole state.",
        steps: &[
            "The owner of the data raises a version with each change, and sends it in the event.",
            "One upsert writes the event only if its version is higher than the stored one.",
            "Acknowledge the event, whether it was applied or skipped.",
        ],
        pitfalls: &[
            "Skipping is safe only for events that carry the whole state. A delta such as \"add 5\" needs an \
                inbox, or the recipe for early events if the order matters.",
            "Compare in the statement that writes. After a separate SELECT, two consumers can both pass the \
                check.",
            "A timestamp is not a version. Clocks differ between machines, and two changes can have the same \
                time.",
            "Keep the row and its version when the order is deleted. Otherwise a late event creates it again.",
            "Intermediate versions can be skipped, so do not attach effects such as emails to them.",
        ],
        symptom: "status-went-back",
        example: "stale-event-version-check",
        files: files!("version-check"),
    },
    Recipe {
        name: "early-events",
        title: "Early events",
        summary: "Park an event until its parent and all earlier versions have arrived.",
        also: &["resequencer", "reorder buffer", "gap in the versions", "missing parent", "placeholder row"],
        when: "Use it when every event counts and their order matters, or when an event needs a row from another \
            stream. If each event carries the whole state, a version check is enough for a gap.",
        steps: &[
            "Lock the parent's row by updating it. If the parent has not arrived, insert a placeholder first.",
            "Park the event in a table, unless its version was already applied.",
            "Apply the parked events that are due, up to the next gap. The parent's handler does this too.",
            "Commit, then acknowledge, also if the event is still parked.",
        ],
        pitfalls: &[
            "Both handlers must update the parent's row. Otherwise one parks an event just after the other \
                has looked, and it stays parked. `for update` or an advisory lock is not enough at REPEATABLE \
                READ, where the waiter keeps its old snapshot.",
            "Versions must count each account's changes without gaps, and this consumer must get them all. A \
                database sequence, a partition's offset or a filtered topic has gaps that never close.",
            "An event that never arrives holds up its account. Alert on events that stay parked, and have the \
                producer send the missing one again.",
            "A buffer in memory loses its acknowledged events in a crash or a rebalance.",
            "A known version counts as a duplicate, so the producer must never use one for two changes.",
            "If the children have no order, park them by message ID, and apply them all once the parent \
                exists. Duplicates then need an inbox.",
            "Other queries must leave out the placeholders: `where owner is not null`.",
            "A delayed redelivery is a valid fix too, if its attempts last long enough. From RabbitMQ 4.0, a \
                quorum queue by default requeues at once, and drops a message after 20 redeliveries. Retrying in \
                place blocks the partition, where the missing event may be next.",
        ],
        symptom: "skipped-delta",
        example: "scene-gap-fixed",
        files: files!("early-events"),
    },
    Recipe {
        name: "outbox",
        title: "Outbox and relay",
        summary: "Publish an event if, and only if, its transaction commits.",
        also: &["transactional outbox", "polling publisher", "skip locked"],
        when: "Use it whenever one request both changes the database and sends a message.",
        steps: &[
            "Write the order, then its event, in one transaction.",
            "A relay locks and deletes a batch of events, and keeps its transaction open.",
            "It publishes them, and commits once the broker has confirmed them all.",
        ],
        pitfalls: &[
            "Delivery is at least once. After a crash the batch is sent again, so consumers need an inbox keyed \
                by `event_id`.",
            "Check the result of each send, or the relay deletes events that were lost. Kafka's `flush` also \
                returns after a failed send. Set `acks=all`: by default, aiokafka, kafka-python 2 and sarama \
                wait only for the leader.",
            "`skip locked` alone lets one relay overtake another, and reorders the events of a key. Taking \
                only each key's `min(id)` prevents that, so a batch has one event for each key.",
            "RabbitMQ also confirms a message that matches no binding. Publish with `mandatory`, and treat a \
                returned message as a failure.",
            "With Kafka, make the producer idempotent, or its own retries can repeat and reorder events. That \
                is off by default in librdkafka (`enable.idempotence`), kafkajs (`idempotent`), aiokafka and \
                kafka-python 2 (`enable_idempotence`), sarama (`Producer.Idempotent`), and the Java client up to \
                3.0.0 and in 3.1.0.",
            "The relay looks only at the oldest 2,000 rows, so that a backlog does not slow it. A key with \
                more unsent events than that delays the keys behind it. Keep that limit above the sum of all \
                relays' batches.",
            "Here the ID is the whole request. If yours has more fields, compare them with the stored order \
                before you answer a repeated ID with success.",
            "Write or lock the order before inserting its event. Otherwise two transactions can take IDs in one \
                order and commit in the other.",
            "Pick the batch in a `materialized` CTE. PostgreSQL may run the subquery of `where id in (select \
                ... limit ...)` several times, and take more rows than the limit.",
            "The relay deletes the rows that it has sent, so a replay reaches back only as far as the broker keeps \
                events. To replay more, archive each event in the transaction that writes it, as the trigger in \
                `operations.sql` does. Keep its `id` for the order, and its `event_id` for the inboxes. Do not \
                archive in the relay: a copy that fails after the publish rolls the delete back, and every poll \
                publishes the event again.",
            "Do not poll for IDs above the last one sent. A transaction with a lower ID can commit later.",
            "The transaction is open while the relay publishes, so give `publish` a timeout. An event that \
                the broker always rejects fails every batch. Alert on the oldest row. It may belong to another \
                key, so log the key whose `publish` fails, and move that key's events aside.",
            "Polls slow down while vacuum cannot remove the sent rows. Alert on dead tuples. Alert on the \
                oldest transaction, which is their usual cause.",
        ],
        symptom: "event-never-sent",
        example: "outbox-relays-oldest-per-key",
        files: files!("outbox"),
    },
    Recipe {
        name: "saga",
        title: "Saga",
        summary: "Finish or undo a process that spans several services, even after a crash.",
        also: &[
            "compensation",
            "orchestration",
            "distributed transaction",
            "compensation runs twice",
            "cancel overtakes the step that it undoes",
        ],
        when: "Use it when the steps cannot share a transaction, and all but the last can be undone.",
        steps: &[
            "Store the step before calling its service.",
            "Call the service with a key made of the order and the step.",
            "If it succeeds, store the next step. If it refuses, store the first compensation.",
            "A timer resumes sagas that have stopped. A step that is over 23 hours old is left to a person.",
        ],
        pitfalls: &[
            "A timeout is not a refusal: the step may have happened. Retry it with the same key until the \
                service answers.",
            "Any step can be called twice, also by two coordinators at once. Each service must store its answer \
                under the key, including a refusal, for 24 hours. After 23, `run` calls no service and returns \
                `needs-attention`, and the row keeps its step. Lower that limit if a service forgets sooner.",
            "Do not cancel by overwriting the state while a call may be in flight. Wait for its answer, and \
                then compensate.",
            "A compensation can be refused too. Alert on sagas that need attention. Alert on sagas that stay \
                stalled, because their service may never answer.",
            "A repeated order ID joins the saga that exists. If your request has more fields, store them and \
                refuse a request that differs.",
            "A saga has no isolation. Other requests see the reservation and the charge before it ends.",
        ],
        symptom: "stuck-orders",
        example: "saga-step-log-first",
        files: files!("saga"),
    },
    Recipe {
        name: "cache-invalidation",
        title: "Cache invalidation",
        summary: "Keep a slow reader from putting an old value back into the cache.",
        also: &["cache-aside", "stale cache", "generation in the cache key", "evict after commit"],
        when: "Use it when readers fill a shared cache, such as Redis, and an old value must not stay until it \
            expires.",
        steps: &[
            "A reader gets the row's generation from the cache, or stores a new random one.",
            "It looks for the value under a key with that generation. After a miss, it reads the database and \
                fills that key.",
            "A writer commits, and then deletes the generation. A late fill goes to a key that no new reader uses.",
            "The writer's transaction also records the invalidation, so that a timer finishes it after a crash.",
        ],
        pitfalls: &[
            "Deleting the value after the commit is not enough. A reader that has already read the old row \
                stores it afterwards.",
            "Readers get the old value between the commit and the invalidation, and after a crash until the timer \
                runs. Where that is too late, read the database.",
            "Fill the cache from the primary, outside any transaction. A replica or an earlier snapshot can put \
                an old row under a new generation.",
            "Storing only a newer version fails too, if the invalidation deletes the version with the value.",
            "Never use a generation twice. A counter starts again after an eviction, and finds its old values.",
            "If the cache is down, the writer fails although its change has committed. Alert on the oldest \
                invalidation, and let the timer repeat `sweep` until it returns 0.",
            "Give every key an expiry. It removes unused values, and limits the damage if a failover or a \
                client's resent SET brings a deleted generation back.",
        ],
        symptom: "stale-cache",
        example: "stale-cache-generation",
        files: files!("cache-invalidation"),
    },
];
