//! A lesson on how isolation levels differ between databases.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef, Spec, spec};

/// Two buyers have read before either writes, each inside a transaction.
const BOTH_READ: [&str; 8] = [
    "buyer-1/begin#1",
    "buyer-2/begin#1",
    "buyer-1/read#1",
    "buyer-2/read#1",
    "buyer-1/write#1",
    "buyer-2/write#1",
    "buyer-1/commit#1",
    "buyer-2/commit#1",
];

/// Two tellers read both of a customer's accounts before either writes, each inside a transaction.
const PAIR_READ: [&str; 8] = [
    "teller-1/begin#1",
    "teller-2/begin#1",
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-1/read#3",
    "teller-2/read#1",
    "teller-2/read#2",
    "teller-2/read#3",
];

/// Session 2 reads a value that session 1 then rolls back.
const ABORTED_READ: [&str; 8] = [
    "anomaly=2",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/write#1",
    "session-2/read#1",
    "session-1/rollback#1",
    "session-2/read#2",
    "session-2/commit#1",
];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "levels",
    title: "Isolation levels",
    aim: "What READ COMMITTED, REPEATABLE READ and SERIALIZABLE guarantee, and how databases differ.",
    challenge: "each-within-the-limit-safe",
    parts: &[
        PartDef {
            text: &[
                "PostgreSQL's default is READ COMMITTED: each statement sees the data that was committed \
                 before the statement began.",
            ],
            scenario: "stock",
            strategy: "transaction-only",
            given: &on_postgres(BOTH_READ),
            question: "On PostgreSQL, two buyers each begin a transaction and read `1`. Buyer 1 writes `0` \
                       and has not committed yet. What happens when buyer 2 writes `0`?",
            answers: &[
                ("It gets an error and retries", Times("engine-refused", "buyer-2", 1)),
                ("It waits, then sells the unit again", Breaks("no-oversell")),
                ("It waits, then finds the product sold out", AllHold),
            ],
            right: 1,
            after: &[
                "Buyer 2 waited for the row lock. After buyer 1 committed, buyer 2 wrote the value computed \
                 from its stale read. Both transactions were atomic and saw only committed data, yet an \
                 update was lost, without an error.",
            ],
            shows: &[
                Breaks("no-lost-update"),
                Times("blocked", "buyer-2", 1),
                Times("committed", "", 2),
                Times("engine-refused", "", 0),
            ],
        },
        PartDef {
            text: &[
                "Two buyers want the last unit, each in a transaction on SQLite. SQLite has one isolation \
                 level, unless connections share a cache and ask for a weaker one.",
                "SQLite runs in *WAL mode* here, with a write-ahead log. In its other modes, a commit must \
                 wait for all readers to finish.",
            ],
            scenario: "stock",
            strategy: "transaction-only",
            given: &BOTH_READ,
            question: "Both buyers have read `1`. Buyer 1 has written and not committed. What happens to \
                       buyer 2's write?",
            answers: &[
                ("It waits, then succeeds", Breaks("no-lost-update")),
                ("It fails with an error", Times("engine-refused", "buyer-2", 1)),
            ],
            right: 1,
            after: &[
                "SQLite allows one writer at a time. A transaction that has already read may not wait for \
                 that writer, because its snapshot would be stale afterwards. Buyer 2 gets an error, \
                 retries, and reads `0`.",
                "A program that is correct on SQLite can therefore lose updates when it moves to \
                 PostgreSQL.",
            ],
            shows: &[AllHold, Times("blocked", "", 0), Times("rolled-back", "buyer-2", 1)],
        },
        PartDef {
            text: &[
                "At REPEATABLE READ, a PostgreSQL transaction reads one *snapshot*, taken at its first \
                 statement. If it updates a row that has changed since then, it is aborted. The two buyers \
                 would be safe.",
                "Now take the rule over two rows. A customer has 100 in each of two accounts, and the sum \
                 must not fall below zero. Two tellers each transfer 150, one from each account.",
            ],
            scenario: "transfer",
            strategy: "repeatable-read",
            given: &on_postgres(PAIR_READ),
            question: "On PostgreSQL at REPEATABLE READ, both tellers read both accounts. Then each tries \
                       to write and commit. What happens?",
            answers: &[
                ("The second teller is aborted and retries", Times("engine-refused", "teller-2", 1)),
                ("Both commit, and the sum is negative", Breaks("joint-limit-kept")),
            ],
            right: 1,
            after: &[
                "The tellers updated different rows, so there was no write conflict. Snapshot isolation \
                 does not check whether a row that was only *read* has changed. This is *write skew* again, \
                 now inside transactions.",
                "Warning: REPEATABLE READ is weaker in MySQL and MariaDB. There InnoDB lets both buyers \
                 commit and *loses the update*, unless MariaDB's `innodb_snapshot_isolation` is on. This \
                 script shows it: `/sql?example=lost-update-repeatable-read-mysql`",
            ],
            shows: &[Times("committed", "", 2), Times("engine-refused", "", 0), Times("blocked", "", 0)],
        },
        PartDef {
            text: &[
                "SERIALIZABLE is the strongest level. The result must be the same as if the transactions \
                 had run one at a time, in some order.",
            ],
            scenario: "transfer",
            strategy: "serializable",
            given: &on_postgres(PAIR_READ),
            question: "The same two tellers run on PostgreSQL at SERIALIZABLE. What happens?",
            answers: &[
                ("One waits until the other commits", Times("blocked", "", 1)),
                ("One is aborted and retries", Times("engine-refused", "", 1)),
                ("Both commit, and the sum is negative", Breaks("joint-limit-kept")),
            ],
            right: 1,
            after: &[
                "Neither teller waited. PostgreSQL tracked what each had read and aborted one with error \
                 40001. Its retry found that 150 was no longer covered.",
                "SERIALIZABLE protects you only if the program retries and every writer uses this level.",
            ],
            shows: &[AllHold, Times("blocked", "", 0), Times("retry-planned", "", 1)],
        },
        PartDef {
            text: &[
                "Two tellers each take 150 from one of two accounts, whose sum of 200 must not fall below \
                 zero. They use ordinary transactions on SQLite, in WAL mode.",
            ],
            scenario: "transfer",
            strategy: "transaction-only",
            given: &PAIR_READ,
            question: "Both tellers read both accounts. Teller 1 writes and commits. What happens when \
                       teller 2 writes a different row?",
            answers: &[
                ("The write succeeds", Breaks("joint-limit-kept")),
                ("The write fails with an error", Times("engine-refused", "teller-2", 1)),
            ],
            right: 1,
            after: &["SQLite does not track rows. A transaction that has read may write only if no other \
                 transaction has committed since. This makes ordinary transactions serializable. The cost \
                 is one writer at a time, even for unrelated rows."],
            shows: &[AllHold, Times("retry-planned", "teller-2", 1)],
        },
        PartDef {
            text: &[
                "READ UNCOMMITTED is the weakest level in the standard, and databases differ on it too. \
                 Here two SQLite connections share a cache and ask for this level.",
                "A row holds `10`. Session 1 writes `101` and then rolls back.",
            ],
            scenario: "anomalies",
            strategy: "read-uncommitted",
            given: &ABORTED_READ,
            question: "Session 2 reads the row between the write and the rollback. What does it get?",
            answers: &[
                ("`10`", AllHold),
                ("Nothing until session 1 ends", Times("blocked", "session-2", 1)),
                ("`101`", Breaks("no-aborted-read")),
            ],
            right: 2,
            after: &[
                "Session 2 read a value that was not committed: a *dirty read*. Because the value was then \
                 rolled back, it is also an *aborted read*.",
                "MySQL and SQL Server allow this at READ UNCOMMITTED. SQLite allows it only with a shared \
                 cache. PostgreSQL accepts the level's name but never shows uncommitted data.",
                "The scenario *Isolation anomalies* runs ten anomalies at every level that SQLite and \
                 PostgreSQL have.",
            ],
            shows: &[
                Times("rolled-back", "session-1", 1),
                Times("blocked", "", 0),
                Times("read", "session-2", 2),
            ],
        },
    ],
};

/// The same interleaving on PostgreSQL.
const fn on_postgres(steps: [&'static str; 8]) -> [&'static str; 9] {
    let [a, b, c, d, e, f, g, h] = steps;
    ["store=postgres", a, b, c, d, e, f, g, h]
}

/// Session 2 changes two rows between session 1's reads of them, at SQLite's weakest and strongest level.
pub(super) fn opening_runs() -> [Option<Spec>; 2] {
    let read_skew = [
        "anomaly=8",
        "session-1/begin#1",
        "session-1/read#1",
        "session-2/begin#1",
        "session-2/read#1",
        "session-2/read#2",
        "session-2/write#1",
        "session-2/write#2",
        "session-2/commit#1",
        "session-1/read#2",
    ];
    ["read-uncommitted", "serializable"].map(|level| spec("anomalies", level, &read_skew))
}
