//! Lists every fix that a report can print.
//!
//! Each fix has a proof in the service tests: `assert_fixes("NAME", broken, followed...)`. `tests/proofs.py` reads the
//! entries from this file, and `tests/test_registry.py` fails if one lacks its proof, its recipe or its scene.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fix {
    /// The advice, as a sentence that follows "Fix:".
    pub text: &'static str,
    /// The name of the recipe that demonstrates the fix.
    pub recipe: Option<&'static str>,
    /// The name of the dashboard's scene that plays the bug.
    pub scene: Option<&'static str>,
}

const fn fix(text: &'static str) -> Fix {
    Fix { text, recipe: None, scene: None }
}

impl Fix {
    const fn recipe(self, name: &'static str) -> Self {
        Self { recipe: Some(name), ..self }
    }

    const fn scene(self, name: &'static str) -> Self {
        Self { scene: Some(name), ..self }
    }
}

// Stale reads

pub const LOCK_OR_ONE_UPDATE: Fix =
    fix("lock the row when you read it (FOR UPDATE), or update it in one statement.")
        .recipe("row-locks")
        .scene("lost-update");
pub const LOCK_OR_CHECK_AGAIN: Fix =
    fix("lock the row before you check it, or repeat the check in the write's WHERE.")
        .recipe("row-locks")
        .scene("row-lock");
pub const LOCK_IN_TRANSACTION: Fix =
    fix("read the row with FOR UPDATE, and keep that transaction open until the work is done.")
        .recipe("row-locks")
        .scene("row-lock");
pub const HOLD_LOCK: Fix =
    fix("hold the lock until the work is done and its writes are committed.").recipe("row-locks");
pub const READ_UNDER_LOCK: Fix =
    fix("take the lock before the read, or read again once you hold it.").recipe("row-locks");
pub const COMMON_LOCK: Fix =
    fix("check and write in one transaction, and begin each with the same pg_advisory_xact_lock.")
        .recipe("row-locks")
        .scene("mutex");
pub const SERIALIZABLE: Fix =
    fix("check and write in one SERIALIZABLE transaction, and retry it after error 40001.");
pub const ONE_SNAPSHOT: Fix = fix("read both in one statement, or in one REPEATABLE READ transaction.");
pub const CHECK_ROW_COUNT: Fix = fix("check how many rows the statement changed, and stop or retry if none.");
pub const CACHE_GENERATION: Fix =
    fix("put a generation into the cache key, and replace it after the commit.").recipe("cache-invalidation");

// Inserts

pub const CONSTRAINT: Fix = fix("add a unique or exclusion constraint, and insert with ON CONFLICT.");
pub const ON_CONFLICT: Fix = fix("insert with ON CONFLICT, or catch the error and read the row again.");
pub const INSERT_FIRST: Fix =
    fix("insert that row first, under a unique key, and do the other work only if it was new.")
        .recipe("inbox");

// Deadlocks and conflicts

pub const LOCK_ORDER: Fix = fix("take the locks in the same order everywhere.").recipe("row-locks");
pub const LOCK_ORDER_OR_RETRY: Fix =
    fix("take the locks in the same order everywhere, or retry the transaction.").recipe("row-locks");
pub const RETRY_DEADLOCK: Fix = fix("retry the whole transaction after error 40P01.");
pub const RETRY_SERIALIZATION: Fix = fix("retry the whole transaction after error 40001.");
pub const KEEP_RETRYING: Fix = fix("after a conflict, read again and retry until the write succeeds.");

// Locks and claims that outlive their holder

pub const RELEASE_LOCKS: Fix =
    fix("release each lock on every path, also when a later step is refused or fails.");
pub const EXPIRE_LOCK: Fix =
    fix("give the lock a time to live, in the command that takes it.").recipe("fenced-lease");
pub const EXPIRE_CLAIM: Fix =
    fix("make the claim a lease: store its time, and let a worker take over a claim that is too old.")
        .recipe("fenced-lease");
pub const FENCING_TOKEN: Fix = fix("check a fencing token in each write, and make calls safe to repeat.")
    .recipe("fenced-lease")
    .scene("fencing");

// Repeated work

pub const STORE_KEY: Fix = fix("store an idempotency key with the work, and send one with each call.")
    .recipe("idempotency-keys")
    .scene("retried-request");
pub const SEND_KEY: Fix =
    fix("send an idempotency key derived from the work, so that the receiver can drop the repeat.")
        .recipe("idempotency-keys")
        .scene("retried-request");
pub const SAME_KEY: Fix =
    fix("derive the idempotency key from the work, so that every attempt sends the same key.")
        .recipe("idempotency-keys")
        .scene("retried-request");
pub const INBOX: Fix = fix("record the message's id under a unique key, in the transaction of its work.")
    .recipe("inbox")
    .scene("second-delivery");
pub const CONSUME_ONCE: Fix =
    fix("give the event a fixed id, which each consumer records under a unique key with its work.")
        .recipe("inbox")
        .scene("relay-crash");
pub const CLAIM_ROWS: Fix =
    fix("poll with FOR UPDATE SKIP LOCKED, and mark the row as done in that transaction.").recipe("outbox");

// Order of messages

pub const VERSION_CHECK: Fix = fix("store each message's version, and write only if it is newer.")
    .recipe("version-check")
    .scene("late-event");
pub const KEEP_ORDER: Fix =
    fix("handle the events of one key one at a time and in order, or retry one that comes early.")
        .recipe("early-events")
        .scene("gap");
pub const MARK_EACH_ROW: Fix =
    fix("mark or delete each row that is done; ids do not commit in order.").recipe("outbox");
pub const SET_ASIDE: Fix =
    fix("count each row's failed attempts, and after a few set it aside as a dead letter.")
        .scene("dead-letter");

// Work that is lost or half done

pub const ONE_TRANSACTION: Fix =
    fix("commit both in one transaction, or let the retry finish the rest.").recipe("saga");
pub const FINISH_ON_RETRY: Fix =
    fix("let the retry finish the rest, and make each step safe to repeat.").recipe("saga");
pub const OUTBOX: Fix = fix("write the event to an outbox in the same transaction, and relay it from there.")
    .recipe("outbox")
    .scene("dual-write");
pub const COMMIT_FIRST: Fix =
    fix("commit first and call afterwards, through an outbox if the call must not be lost.")
        .recipe("outbox")
        .scene("dual-write");
pub const ENQUEUE_WITH_COMMIT: Fix =
    fix("enqueue the job in the same transaction, or after its commit.").recipe("outbox");
pub const ACKNOWLEDGE_LAST: Fix =
    fix("acknowledge or commit after the work, not automatically, and make the work safe to repeat.")
        .recipe("inbox");
pub const MARK_LAST: Fix =
    fix("acknowledge or commit after the work, not automatically, and make the work safe to repeat.")
        .recipe("outbox");
pub const AWAIT_PUBLISH: Fix =
    fix("publish, wait for the broker's confirmation (flush), and only then mark the work as done.")
        .recipe("outbox")
        .scene("relay-crash");

// Outages

pub const REPEAT_CALL: Fix = fix("after an error status or no answer, keep the work pending and repeat the call until it succeeds. An outage outlasts a few tries.").recipe("saga");
pub const REPEAT_PUBLISH: Fix = fix("check the result of the publish, and repeat it until it succeeds. Only then mark, ack or commit the work.").recipe("outbox").scene("broker-outage");
pub const CONFIRM_PUBLISH: Fix = fix(
    "ask for confirmations (publisher confirms, or acks=all), and keep the event pending until one has come.",
)
.recipe("outbox");
pub const STORE_NO_FAILURE: Fix = fix("roll back after a failure that may pass, and store only a final result, so that the retry does the work.").recipe("idempotency-keys");
pub const RECORD_LAST: Fix = fix("commit that row only after the work has succeeded, or store the work as pending, for the retry or an outbox relay.").recipe("outbox");
pub const RECONNECT: Fix = fix(
    "after a lost connection, exit and be restarted; or connect again, open a new channel and retry the failed work.",
);
