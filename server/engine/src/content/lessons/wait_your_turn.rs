//! A lesson on pessimistic locking.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

pub(super) const LESSON: LessonDef = LessonDef {
    name: "wait-your-turn",
    title: "Pessimistic locking",
    aim: "What a transaction alone protects, what a lock adds, and why every writer must take the lock.",
    challenge: "two-buyers-safe",
    parts: &[
        PartDef {
            text: &["What a transaction does without the lock depends on the database. A transaction is \
                 atomic: all its writes commit, or none do. But other transactions still run at the same \
                 time."],
            scenario: "stock",
            strategy: "transaction-only",
            given: &[
                "buyer-1/read#1",
                "buyer-2/read#1",
                "buyer-1/write#1",
                "buyer-1/commit#1",
                "buyer-2/write#1",
            ],
            question: "On SQLite, two buyers each begin a transaction and read `1`. One writes and commits. \
                       What happens to the other buyer's write?",
            answers: &[
                ("It succeeds", Breaks("no-lost-update")),
                ("It fails with an error", Times("engine-refused", "", 1)),
                ("It waits for a lock", Times("blocked", "", 1)),
            ],
            right: 1,
            after: &[
                "A transaction alone is enough on SQLite, but not by default on PostgreSQL. In WAL mode, \
                 SQLite rejects a write from a transaction that has read an outdated snapshot (error 517). \
                 The buyer retries the whole transaction and reads `0`.",
                "PostgreSQL accepts the second write at its default isolation level, so the same program \
                 loses the update there. The scenario *Isolation anomalies* runs ten such anomalies on both \
                 engines, at each level.",
            ],
            shows: &[
                AllHold,
                Times("retry-planned", "", 1),
                Times("rolled-back", "", 1),
                Times("committed", "", 2),
            ],
        },
        PartDef {
            text: &[
                "Two buyers want the last unit, and both use *pessimistic locking*. This run is on SQLite, so \
                 each starts with `begin immediate`.",
            ],
            scenario: "stock",
            strategy: "row-lock",
            given: &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"],
            question: "Buyer 1 holds the lock and has not written yet. What does buyer 2 do?",
            answers: &[
                ("It reads `1`, then waits before its write", Breaks("no-oversell")),
                ("It waits before its read", Times("blocked", "buyer-2", 1)),
                ("It gets an error and retries", Times("engine-refused", "buyer-2", 1)),
            ],
            right: 1,
            after: &[
                "Buyer 2 waited for the lock and then read what buyer 1 had committed: `0`. The read that \
                 decides must happen under the lock. If you lock after reading, read again.",
                "The cost is waiting: buyer 2 is idle for as long as buyer 1 holds the lock. SQLite waits \
                 only if the connection has a *busy timeout*, and otherwise returns an error at once.",
            ],
            shows: &[
                AllHold,
                Times("read", "buyer-2", 1),
                Times("wrote", "buyer-2", 0),
                Times("retry-planned", "", 0),
            ],
        },
        PartDef {
            text: &["Two buyers take the lock before they read. A third program, an *unprotected writer*, \
                 reads and writes without taking it. Its lane is called *outsider*."],
            scenario: "stock",
            strategy: "row-lock",
            given: &[
                "outsider=1",
                "outsider/read#1",
                "buyer-1/read#1",
                "buyer-2/read#1",
                "buyer-1/write#1",
                "outsider/write#1",
            ],
            question: "The unprotected writer reads `1` before the buyers start, and writes as soon as it \
                       can. Is every update preserved?",
            answers: &[
                ("Yes: every write waits for the lock", AllHold),
                ("No: a buyer's write is overwritten", Breaks("no-lost-update")),
            ],
            right: 1,
            after: &[
                "The unprotected writer did wait, because SQLite allows one writer at a time. But it had \
                 already read `1`, and it wrote a value computed from that stale read.",
                "A lock protects the data only if every writer takes it, including migrations, scripts and \
                 other teams' services. To try this with other strategies, turn on *Unprotected writer* in \
                 the lab.",
            ],
            shows: &[Breaks("no-oversell"), Times("blocked", "outsider", 1), Times("wrote", "outsider", 1)],
        },
    ],
};
