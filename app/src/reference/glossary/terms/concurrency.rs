//! Glossary terms about transactions, locks and sagas.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term("Lost update", "Two transactions read the same value and each writes a result computed from it. The second write replaces the first.")
        .also(&["race condition", "read-modify-write", "check-then-act", "oversell"])
        .taught("lost-update", &["stock/unprotected", "stock/transaction-only"]),
    term("Mutex", "A lock in the memory of one process. It does not stop a second server, which has a mutex of its own.")
        .also(&["in-process lock", "synchronized (Java)"])
        .taught("lost-update", &[]),
    term("Atomic update", "One UPDATE checks the condition and computes the new value, so no other write can come between the two.")
        .also(&["conditional update", "atomic decrement"])
        .taught("lost-update", &["stock/atomic-update", "stock/relative-update"]),
    term("Optimistic locking", "The UPDATE succeeds only if the row still has the version that was read. After a conflict the transaction reads again and retries.")
        .also(&["optimistic concurrency control", "OCC", "compare-and-swap", "CAS", "version column", "conflict", "ETag and If-Match (HTTP)", "conditional write (DynamoDB)"])
        .taught("versions", &["stock/optimistic", "transfer/versions-of-all-read"]),
    term("Pessimistic locking", "A transaction locks the row before it reads. Other writers wait until it commits or rolls back.")
        .also(&["row lock", "SELECT FOR UPDATE", "NOWAIT", "lock timeout", "BEGIN IMMEDIATE (SQLite)"])
        .taught("wait-your-turn", &["stock/row-lock", "stock/row-lock-nowait", "stock/row-lock-timeout"]),
    term("Skip locked", "A locking read passes over rows that another transaction has locked. It suits interchangeable rows, such as jobs or seats.")
        .also(&["FOR UPDATE SKIP LOCKED", "job queue"])
        .taught("", &["stock/units-skip-locked", "stock/counter-skip-locked", "order-placed/outbox-competing"]),
    term("Advisory lock", "A database lock on a name that the application chooses. It stops only the writers that also take it.")
        .also(&["pg_advisory_xact_lock (PostgreSQL)", "GET_LOCK (MySQL)"])
        .taught("", &["stock/advisory-lock", "stock/advisory-lock-with-read"]),
    term("Deadlock", "Transactions wait for each other's locks in a cycle, and the database aborts one. Taking locks in one order prevents it.")
        .also(&["lock ordering", "40P01 (PostgreSQL)", "error 1213 (MySQL)"])
        .taught("two-rows", &["transfer/locks-request-order", "transfer/locks-on-all-read"]),
    term("Contention", "Many transactions or messages compete for the same row or partition, so they wait or retry.")
        .also(&["hot row"])
        .taught("versions", &[]),
    term("Hot key", "One key gets much of the traffic. Its partition falls behind, and the other keys of that partition wait too.")
        .also(&["hot partition", "partition skew"])
        .taught("in-line", &[]),
    term("Exponential backoff", "Each retry waits longer than the one before. Jitter makes the wait random, so that clients that collided do not collide again.")
        .also(&["exponential backoff with jitter", "jitter"])
        .taught("versions", &[]),
    term("Retry storm", "Retries add so much load that a service stays overloaded. Backoff only spreads them out. To bound their load, cap the attempts, or give retries a budget, such as a tenth of all requests.")
        .also(&["retry budget", "retry amplification", "metastable failure"]),
    term("Isolation level", "How much of other transactions' work a transaction can see. Databases differ in what a level of the same name prevents.")
        .also(&["isolation", "read committed", "repeatable read", "serializable", "serialization failure", "40001 (PostgreSQL)"])
        .taught("levels", &["anomalies/read-committed", "anomalies/repeatable-read", "anomalies/serializable"]),
    term("Snapshot", "The committed state of the database at one moment. A transaction that reads a snapshot does not see later commits.")
        .also(&["snapshot isolation", "MVCC"])
        .taught("levels", &["stock/repeatable-read"]),
    term("Dirty read", "A transaction reads a write that is not committed and may still be rolled back.")
        .also(&["aborted read", "read uncommitted", "G1a"])
        .taught("levels", &["anomalies/read-uncommitted"]),
    term("Phantom read", "A transaction repeats a query and finds rows that another transaction has inserted meanwhile.")
        .taught("levels", &[]),
    term("Write skew", "Two transactions read the same rows and each writes a different one. Each keeps a rule alone, and together they break it.")
        .also(&["double booking", "G2-item"])
        .taught("two-rows", &["transfer/repeatable-read", "transfer/serializable"]),
    term("Upsert", "One statement inserts a row, or updates or skips it if its key exists. A SELECT followed by an INSERT is a race.")
        .also(&["get-or-create", "ON CONFLICT (PostgreSQL, SQLite)", "ON DUPLICATE KEY UPDATE (MySQL)"])
        .taught("once-more", &["payments/inbox", "payments/inbox-select-first", "order-status/version-ignore-stale"]),
    term("Busy timeout", "How long a SQLite writer waits for the database's single write lock before it fails.")
        .also(&["SQLITE_BUSY", "database is locked", "WAL mode"])
        .taught("levels", &[]),
    term("Distributed lock", "A lock that a service outside the transaction grants. It expires, so its holder can lose it without knowing.")
        .also(&["lease", "ephemeral node (ZooKeeper)", "Redlock (Redis)"])
        .taught("leases", &["stock/distributed-lock"]),
    term("Owner check", "A release that succeeds only for the lock's current holder. Without it, a holder whose lease has expired releases the next holder's lock. It does not stop a late write.")
        .also(&["safe release", "compare-and-delete (Redis)"])
        .taught("leases", &["stock/distributed-lock", "stock/distributed-lock-no-owner-check"]),
    term("Fencing token", "A number that rises with every grant of a lock. The data store refuses a write with an older token, which stops a holder whose lease has expired.")
        .also(&["epoch", "fence", "zombie fencing (Kafka)"])
        .taught("leases", &["stock/distributed-lock-fenced", "stock/single-writer-fenced"]),
    term("Process pause", "A process stops for a while and then continues as if no time had passed. Its leases and deliveries may have expired.")
        .also(&["pause", "GC pause", "stop-the-world"])
        .taught("leases", &[]),
    term("Single writer", "All commands for one key go to one consumer, so that its writes never overlap while it owns the key.")
        .also(&["actor model"])
        .taught("", &["stock/single-writer", "stock/single-writer-fenced"]),
    term("Saga", "A sequence of local transactions in several services. When one fails, the earlier ones are compensated. A saga log lets the coordinator resume after a crash.")
        .also(&["saga log", "coordinator", "orchestration", "process manager"])
        .taught("undo", &["checkout/saga-log"]),
    term("Compensation", "A new transaction that undoes the effect of a committed one, such as a refund.")
        .also(&["compensating transaction"])
        .taught("undo", &["checkout/compensation-in-memory", "checkout/no-compensation"]),
    term("Tombstone", "A record that something was cancelled or deleted. It lets a service refuse a request that arrives after its own cancellation.")
        .taught("undo", &[]),
    term("Two-phase commit", "A coordinator asks every participant to prepare, and then to commit. Most brokers and HTTP services cannot take part, which is why sagas and outboxes exist.")
        .also(&["2PC", "XA", "distributed transaction"])
        .taught("two-systems", &[]),
];
