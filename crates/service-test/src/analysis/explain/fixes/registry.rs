//! Lists every fix that a report can print.
//!
//! Each fix has a proof in the service tests: `assert_fixes("NAME", broken, followed...)`. `tests/test_registry.py`
//! fails if an entry lacks its proof, its recipe or its scene.

use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct Fix {
    /// The advice, as a sentence that follows "Fix:".
    pub text: &'static str,
    /// The name of the recipe that demonstrates the fix.
    pub recipe: Option<&'static str>,
    /// The name of the dashboard's scene that plays the bug.
    pub scene: Option<&'static str>,
    /// Whether it holds a lock, such as that of a new unique key, for as long as the work takes.
    #[serde(skip)]
    holds_lock: bool,
}

const fn fix(text: &'static str) -> Fix {
    Fix { text, recipe: None, scene: None, holds_lock: false }
}

impl Fix {
    /// The advice for work that may call or publish, and so may wait for another server.
    pub(crate) fn advice(self, has_call: bool) -> String {
        const COST: &str = " Cost: a call or a publish in that transaction holds its locks and its connection \
            until the answer comes, so give it a short timeout.";
        format!("{}{}", self.text, if self.holds_lock && has_call { COST } else { "" })
    }

    const fn under_lock(self) -> Self {
        Self { holds_lock: true, ..self }
    }

    const fn recipe(self, name: &'static str) -> Self {
        Self { recipe: Some(name), ..self }
    }

    const fn scene(self, name: &'static str) -> Self {
        Self { scene: Some(name), ..self }
    }
}

/// Defines the fixes, and lists them in `ALL`.
macro_rules! fixes {
    ($(pub(crate) const $name:ident: Fix = $fix:expr;)+) => {
        $(pub(crate) const $name: Fix = $fix;)+

        /// Every fix, with the name of its constant.
        pub(crate) const ALL: &[(&str, Fix)] = &[$((stringify!($name), $name)),+];
    };
}

fixes! {
// Stale reads

pub(crate) const LOCK_OR_ONE_UPDATE: Fix =
    fix("lock the row when you read it (FOR UPDATE), or compute the new value in the UPDATE itself.")
        .recipe("row-locks")
        .scene("row-lock")
        .under_lock();
pub(crate) const VERSION_OR_LOCK: Fix = fix(
    "check and raise a version in the UPDATE; if no row changes, roll back and read again, up to 10 \
        times. Or read the row \
     with FOR UPDATE, in the transaction of the write.",
)
.recipe("optimistic-locking")
.scene("lost-update")
            .under_lock();
pub(crate) const READ_THE_SOURCE: Fix = fix(
    "read the client's own write from the table that it wrote. Or wait until the view has the version that \
     it wrote, and answer 503 if that takes too long.",
)
.scene("read-your-write");
pub(crate) const LOCK_OR_CHECK_AGAIN: Fix = fix(
    "lock the row before you check it, or repeat the check in the write's WHERE and roll back if no row \
     changes.",
)
.recipe("row-locks")
.scene("row-lock")
            .under_lock();
pub(crate) const LOCK_IN_TRANSACTION: Fix =
    fix("read the row with FOR UPDATE, and keep that transaction open until the work is done.")
        .recipe("row-locks")
        .scene("row-lock")
        .under_lock();
pub(crate) const HOLD_LOCK: Fix =
    fix("hold the lock until the work is done and its writes are committed.")
            .recipe("row-locks")
            .under_lock();
pub(crate) const READ_UNDER_LOCK: Fix =
    fix("take the lock before the read, or read again once you hold it.")
            .recipe("row-locks")
            .under_lock();
pub(crate) const COMMON_LOCK: Fix =
    fix("check and write in one READ COMMITTED transaction, and begin each with the same \
     pg_advisory_xact_lock.")
    .recipe("row-locks")
    .scene("mutex")
    .under_lock();
pub(crate) const SERIALIZABLE: Fix =
    fix("check and write in one SERIALIZABLE transaction, and retry it up to 10 times after error \
        40001.");
pub(crate) const ONE_SNAPSHOT: Fix = fix("read both in one statement, or in one REPEATABLE READ transaction.");
pub(crate) const CHECK_ROW_COUNT: Fix =
    fix("check how many rows the statement changed. If none, roll back and skip the rest of the work.");
pub(crate) const RETRY_IF_NO_ROW: Fix =
    fix("check how many rows the update changed. If none, roll back and start again from the read, up \
        to 10 times.")
        .recipe("optimistic-locking")
        .scene("lost-update");
pub(crate) const CACHE_GENERATION: Fix = fix(
    "put a generation into the cache key, and keep it in the cache too. Get it once, before you read the \
     database, and set a new random one after each commit.",
)
.recipe("cache-invalidation");

// Inserts

pub(crate) const CONSTRAINT: Fix = fix(
    "add a unique or exclusion constraint, and insert with ON CONFLICT DO NOTHING. If that inserts no row, roll back and start again from the \
        read, up to 10 times.",
);
pub(crate) const ON_CONFLICT: Fix = fix(
    "insert with ON CONFLICT DO NOTHING. If that inserts no row, roll back and start again from the \
        read, up to 10 times.",
);
pub(crate) const INSERT_FIRST: Fix =
    fix("insert that row first, under a unique key, and only if it was new do the other work, in the same \
     transaction.")
    .recipe("inbox")
    .under_lock();

// Deadlocks and conflicts

pub(crate) const PLAIN_FOR_UPDATE: Fix =
    fix("lock the row with FOR UPDATE, and use neither FOR SHARE nor NOWAIT.")
            .recipe("row-locks")
            .under_lock();
pub(crate) const RESTART_ON_CONFLICT: Fix =
    fix("if that write changes no row, do not fail: roll back, and start again from the read, up to 10 \
        times.");
pub(crate) const LOCK_ORDER: Fix = fix("take the locks in the same order everywhere.").recipe("row-locks");
pub(crate) const LOCK_ORDER_OR_RETRY: Fix =
    fix("take the locks in the same order everywhere, or retry the whole transaction up to 10 times after \
        error 40P01.")
        .recipe("row-locks");
pub(crate) const RETRY_DEADLOCK: Fix = fix("retry the whole transaction up to 10 times after error 40P01.");
pub(crate) const RETRY_SERIALIZATION: Fix = fix("retry the whole transaction up to 10 times after error 40001.");
pub(crate) const OUTBOX_AND_RETRY: Fix = fix(
    "replace the call or publish with an outbox row, and retry the whole transaction up to 10 times \
        after error 40001 or 40P01. Relay the row with a fixed id, by which receivers drop repeats. If a receiver may refuse, \
     commit the work as pending, and let the relay confirm or undo it.",
)
.recipe("outbox");
pub(crate) const KEEP_RETRYING: Fix = fix(
        "after a conflict, start a new transaction and read the row again, not from a cache or an ORM's \
        session. Allow up to 10 attempts, and then report the failure.",
    );

// Locks and claims that outlive their holder

pub(crate) const RELEASE_LOCKS: Fix =
    fix("release each lock on every path, also when a later step is refused or fails.");
pub(crate) const EXPIRE_LOCK: Fix = fix(
    "give the lock a time to live that outlasts the work, in the command that takes it. Make the work safe \
     to repeat.",
)
.recipe("fenced-lease");
pub(crate) const EXPIRE_CLAIM: Fix = fix(
    "make the claim a lease: store its time, and let a worker take over a claim that is too old. Make the \
     work safe to repeat.",
)
.recipe("fenced-lease");
pub(crate) const FENCING_TOKEN: Fix =
    fix("increment a fencing token in the row when you take the lease, before you read. In the work's \
     transaction, update that row WHERE the token is still yours, or else roll back and fail. Make calls \
     safe to repeat.")
    .recipe("fenced-lease")
    .scene("fencing")
    .under_lock();

// Repeated work

pub(crate) const STORE_KEY: Fix = fix(
    "store the request's idempotency key in a unique column, in the transaction of its work, and skip a \
     known key. Send each call with a key derived from it.",
)
.recipe("idempotency-keys")
.scene("retried-request")
            .under_lock();
pub(crate) const SEND_KEY: Fix =
    fix("send an idempotency key derived from the work, so that the receiver can drop the repeat. The \
     invariant must then count distinct keys, not calls.")
    .recipe("idempotency-keys")
    .scene("retried-request");
pub(crate) const SAME_KEY: Fix =
    fix("derive the idempotency key from the work, so that every attempt sends the same key.")
        .recipe("idempotency-keys")
        .scene("retried-request");
pub(crate) const RECORD_PROGRESS: Fix =
    fix("commit a record of each call that succeeded, and skip those calls on the retry. Also send an \
     idempotency key derived from the work, since a crash can still repeat one.")
    .recipe("idempotency-keys");
pub(crate) const INBOX: Fix =
    fix("record the message's id under a unique key, in the transaction of its work, and skip a known id.")
        .recipe("inbox")
        .scene("second-delivery")
        .under_lock();
pub(crate) const EVENT_ID: Fix = fix(
    "use the event's own id, since the broker gives a copy a new offset or id. Record it under a unique key, \
     in the transaction of its work, and skip a known id. Derive each idempotency key from it too.",
)
.recipe("inbox")
.scene("relay-crash")
.under_lock();
pub(crate) const JOB_ONCE: Fix = fix(
    "a job runs again after its lease expires. Record the job's id under a unique key, in the transaction of \
     its work, and skip a known id. Make calls safe to repeat.",
)
.recipe("inbox")
.scene("second-delivery")
            .under_lock();
pub(crate) const CONSUME_ONCE: Fix =
    fix("give the event a fixed id. Each consumer records it under a unique key, in the transaction of its \
     work, and skips a known id.")
    .recipe("inbox")
    .scene("relay-crash")
    .under_lock();
pub(crate) const CLAIM_ROWS: Fix =
    fix("in one transaction, poll with FOR UPDATE SKIP LOCKED, do the work, and mark the row as done.")
        .recipe("outbox")
        .under_lock();

// Order of messages

pub(crate) const VERSION_CHECK: Fix =
    fix("store each message's version, and write only if it is newer. Compare the two in the write's WHERE.")
        .recipe("version-check")
        .scene("late-event");
pub(crate) const VERSION_ACROSS_PARTITIONS: Fix = fix(
    "this key is in two partitions, which have no common order. Store each message's version, and write \
     only if it is newer. Compare the two in the write's WHERE.",
)
.recipe("version-check")
.scene("new-partition");
pub(crate) const PARTITION_BY_KEY: Fix =
    fix("publish the events of one entity in order and with one key, such as its id, so that they share a \
     partition. A rebalance can repeat an event, so write only WHERE its version is newer.")
    .recipe("version-check")
    .scene("partitioning");
pub(crate) const APPLY_IN_SEQUENCE: Fix =
    fix("each event carries a change, so skip none. Number an entity's events, lock its row at READ \
     COMMITTED, and apply only the next number. Keep an early event in a table until its turn, and drop a \
     repeat.")
    .recipe("early-events")
    .scene("gap")
    .under_lock();
pub(crate) const STOP_AT_FAILURE: Fix =
    fix("stop the batch at the first event that fails, and send that event again before any later one.")
        .recipe("outbox");
pub(crate) const KEEP_ORDER: Fix = fix(
    "handle the events of one key one at a time and in order. A consumer may instead keep one that comes \
     early in a table, and retry it from there once the older one is done.",
)
.recipe("early-events")
.scene("gap");
pub(crate) const REFUSE_EARLY: Fix =
    fix("handle each message in one transaction. If it comes early, roll back and answer 503, so that its \
     sender delivers it again; the test then needs allow_status = [503]. If the sender does not retry, as \
     with GitHub, store the message and apply it later.")
    .recipe("early-events")
    .scene("gap");
pub(crate) const RETRY_EARLY: Fix = fix(
    "handle each message in one transaction. If it comes early, roll back, pause, and let it come again: \
     requeue it (RabbitMQ), seek back to it without a commit (Kafka), or do not delete it (SQS). Give up \
        by the message's age, and not by its attempts: by default, a quorum queue drops it after 20, and Spring \
        Kafka after 10.",
)
.recipe("early-events")
.scene("gap");
pub(crate) const STORE_EARLY: Fix = fix(
    "store an early message in a table and acknowledge it, since a retry can block the one that it waits \
     for. Apply it in the transaction that writes the missing row. Run both transactions at READ \
     COMMITTED, and begin them with the same pg_advisory_xact_lock.",
)
.recipe("early-events")
.scene("gap")
            .under_lock();
pub(crate) const MARK_EACH_ROW: Fix = fix(
    "drop the cursor, because ids do not commit in order. Poll for all rows that are not done, and mark or \
     delete each after its work.",
)
.recipe("outbox");
pub(crate) const DEAD_LETTER: Fix =
    fix("if the message is invalid, catch the error, and after a few attempts move the message to a \
     dead-letter queue or topic. Do not count an outage.")
    .scene("dead-letter");
pub(crate) const SET_ASIDE: Fix = fix(
    "count each row's failed attempts outside the transaction that fails, and after a few set it aside as \
     a dead letter. Do not count an outage.",
)
.scene("dead-letter");

// Work that is lost or half done

pub(crate) const ONE_TRANSACTION: Fix = fix("commit both in one transaction.");
pub(crate) const COMPENSATE: Fix = fix(
    "when a later step is refused, undo the committed step in a new transaction. Record the undo in that \
     transaction, and skip it if it is already recorded.",
)
.recipe("saga")
.scene("compensation");
pub(crate) const FINISH_ON_RETRY: Fix =
    fix("let the retry finish the rest, and make each step safe to repeat.").recipe("saga");
pub(crate) const OUTBOX: Fix =
    fix("write the event to an outbox in the same transaction, and relay it from there with a fixed id, by \
     which receivers drop repeats.")
    .recipe("outbox")
    .scene("dual-write");
pub(crate) const OUTBOX_ROW_WITH_WORK: Fix =
    fix("insert the outbox row in the same transaction as the work, on the same connection.")
        .recipe("outbox")
        .scene("dual-write");
pub(crate) const OUTBOX_FOR_OUTAGE: Fix =
    fix("write the event to an outbox in the same transaction. Let a relay publish it with a fixed id, \
        by which receivers drop repeats. Retry with backoff until the broker confirms it, and set it aside \
        after a day.")
    .recipe("outbox")
    .scene("broker-outage");
pub(crate) const CALL_FROM_OUTBOX: Fix =
    fix("commit the work and an outbox row in one transaction. Let a relay repeat the call with backoff, \
        with that row's id as its idempotency key, and set it aside before the receiver forgets that key. If \
        the receiver may refuse, as with a payment, commit the work as pending, and let the relay confirm or undo it.")
    .recipe("outbox")
    .scene("dual-write");
pub(crate) const CALL_IF_CHANGED: Fix = fix(
    "write first, and only if a row changed, add an outbox row in the same transaction. Let a relay make \
     the call, with that row's id as its idempotency key. If the receiver may refuse, as with a payment, \
     commit the work as pending, and let the relay confirm or undo it.",
)
.recipe("saga");
pub(crate) const KEY_AND_OUTBOX: Fix =
    fix("commit the work, an outbox row and the request's unique idempotency key in one transaction, and \
     skip a known key. Relay the event with a fixed id, by which receivers drop repeats.")
    .recipe("idempotency-keys")
    .scene("retried-request");
pub(crate) const INBOX_AND_OUTBOX: Fix = fix(
    "commit the work, an outbox row and the message's unique id (an inbox) in one transaction, and skip \
     a known id. Relay the event with a fixed id, by which receivers drop repeats.",
)
.recipe("inbox")
.scene("second-delivery");
pub(crate) const OUTBOX_IF_CHANGED: Fix = fix(
    "write first, and only if a row changed, add the event to an outbox in the same transaction. Relay it \
     with a fixed id, by which receivers drop repeats.",
)
.recipe("outbox")
.scene("dual-write");
pub(crate) const COMMIT_FIRST: Fix =
    fix("commit first and call afterwards, through an outbox if the call must not be lost. If the \
     receiver may refuse, commit the work as pending, and then confirm or undo it.")
    .recipe("outbox")
    .scene("dual-write");
pub(crate) const ENQUEUE_WITH_COMMIT: Fix = fix(
    "enqueue the job in the same transaction, or write it to an outbox in that transaction and relay it \
     from there.",
)
.recipe("outbox");
pub(crate) const ACKNOWLEDGE_LAST: Fix =
    fix("acknowledge or commit after the work, not automatically, and make the work safe to repeat.")
        .recipe("inbox");
pub(crate) const MARK_LAST: Fix =
    fix("answer the client, or mark the row as done, only after the work, and make the work safe to repeat.")
        .recipe("outbox");
pub(crate) const AWAIT_PUBLISH: Fix = fix(
    "publish, wait for the broker's confirmation, and only then mark the work as done. Check the result \
     of each send, since a flush also returns after a failure. Consumers must drop repeats.",
)
.recipe("outbox");

// Outages

pub(crate) const REPEAT_CALL: Fix =
    fix("after an error status or no answer, keep the work pending and repeat the call, with backoff and the \
        same idempotency key. An outage outlasts a few tries, so set the work aside only after hours.")
    .recipe("saga");
pub(crate) const REPEAT_PUBLISH: Fix = fix(
    "check the result of the publish, and repeat it with backoff, reconnecting if needed. Mark, ack or \
        commit the work only after a success, and set it aside after a day.",
)
.recipe("outbox")
.scene("broker-outage");
pub(crate) const CONFIRM_PUBLISH: Fix = fix(
    "ask for confirmations (publisher confirms, or acks=all). Until one has come, keep the event pending \
     and repeat the publish with backoff, reconnecting if needed. Set it aside after a day.",
)
.recipe("outbox");
pub(crate) const STORE_NO_FAILURE: Fix = fix(
    "roll back after a failure that may pass, and store only a final result, so that the retry does the \
     work.",
)
.recipe("idempotency-keys");
pub(crate) const RECORD_LAST: Fix = fix(
    "commit that row only after the work has succeeded, or together with an outbox row from which a relay \
     does the work. Make the work safe to repeat.",
)
.recipe("outbox");
pub(crate) const RECONNECT: Fix = fix(
    "after a lost connection, exit and be restarted; or connect again, open a new channel and retry the \
        failed work with backoff, for a limited time.",
);
}
