//! A lesson on how isolation levels differ between databases.

use super::Told::{AllHold, Breaks, Times};
use super::{Plan, Scene};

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

/// Two tellers have read both accounts of a person before either writes, each inside a transaction.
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

/// Somebody reads what is rolled back afterwards.
const TAKEN_BACK: [&str; 8] = [
    "anomaly=2",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/write#1",
    "session-2/read#1",
    "session-1/rollback#1",
    "session-2/read#2",
    "session-2/commit#1",
];

pub(super) const LESSON: Plan = Plan {
    name: "levels",
    title: "The same word, another promise",
    aim: "What isolation levels really promise: the same transactions on PostgreSQL and on SQLite, and what each engine \
          does.",
    challenge: "each-within-the-limit-safe",
    parts: &[
        Scene {
            text: &[
                "How much do transactions notice of each other? That is their *isolation*. The SQL standard has names for \
                 four levels of it, and engines differ in what they make of the names.",
                "PostgreSQL uses READ COMMITTED when nobody asks for another level: each statement sees what was \
                 committed before it began.",
            ],
            scenario: "stock",
            strategy: "transaction-only",
            given: &on_postgres(BOTH_READ),
            question: "On PostgreSQL two buyers each begin a transaction, and read `1`. Buyer 1 writes `0`, and has not \
                       committed yet. Now buyer 2 writes its `0`. What comes of it?",
            answers: &[
                ("It is refused, and begins again", Times("engine-refused", "buyer-2", 1)),
                ("It waits for buyer 1, and then writes: the unit is sold twice", Breaks("no-oversell")),
                ("It waits for buyer 1, and then finds nothing left", AllHold),
            ],
            right: 1,
            after: &[
                "It waited for the row, and that was all the protection there was. When buyer 1 had committed, it wrote \
                 what followed from its old read. Both transactions happened as a whole, no statement saw anything that \
                 was not committed, and an update is lost. No error told anybody.",
            ],
            shows: &[
                Breaks("no-lost-update"),
                Times("blocked", "buyer-2", 1),
                Times("committed", "", 2),
                Times("engine-refused", "", 0),
            ],
        },
        Scene {
            text: &[
                "SQLite gives every transaction the same level, unless connections share one cache and ask for less. Here is \
                 the same program. (SQLite keeps a log beside its file here, its *WAL mode*. Without that, a commit has to \
                 wait until nobody is reading.)",
            ],
            scenario: "stock",
            strategy: "transaction-only",
            given: &BOTH_READ,
            question: "Both buyers have read `1`, and buyer 1 has written and not committed. What does SQLite say to \
                       buyer 2's write?",
            answers: &[
                ("It lets it wait, as PostgreSQL does, and then write", Breaks("no-lost-update")),
                ("It refuses it", Times("engine-refused", "buyer-2", 1)),
            ],
            right: 1,
            after: &[
                "There can be one writer at a time, and whoever has read already is not even allowed to wait for it: \
                 when its turn came, its read would be old. So buyer 2 is refused, begins again, and finds `0`. A program \
                 that runs on SQLite without a fault can lose updates on the day when it moves to PostgreSQL.",
            ],
            shows: &[AllHold, Times("blocked", "", 0), Times("rolled-back", "buyer-2", 1)],
        },
        Scene {
            text: &[
                "PostgreSQL has more to give, if one asks. At REPEATABLE READ a transaction reads one *snapshot*, the \
                 database as it was at its first statement, and whoever writes a row that has changed since is refused. \
                 The two buyers would be safe.",
                "Now the rule over two rows: a person has 100 in each of two accounts, which may not fall below zero \
                 together. Two tellers take 150, each from another one.",
            ],
            scenario: "transfer",
            strategy: "repeatable-read",
            given: &on_postgres(PAIR_READ),
            question: "On PostgreSQL at REPEATABLE READ both tellers have read both accounts, 200 in all. Both write and \
                       commit. What comes of it?",
            answers: &[
                ("The second one is refused, and begins again", Times("engine-refused", "teller-2", 1)),
                ("Both go through, and the accounts are below zero together", Breaks("joint-limit-kept")),
            ],
            right: 1,
            after: &[
                "Each wrote a row that nobody else had written, so there was nothing to refuse. That what each had *read* \
                 was no longer true, a snapshot does not notice. It is the *write skew* of the lesson before, this time \
                 inside transactions.",
            ],
            shows: &[Times("committed", "", 2), Times("engine-refused", "", 0), Times("blocked", "", 0)],
        },
        Scene {
            text: &[
                "The strongest level is SERIALIZABLE: the outcome is one that the transactions could have had one after the \
                 other. PostgreSQL still lets everybody read and write at the same time, and keeps track of who read what \
                 others changed.",
            ],
            scenario: "transfer",
            strategy: "serializable",
            given: &on_postgres(PAIR_READ),
            question: "The same two tellers on PostgreSQL, at SERIALIZABLE. What comes of it?",
            answers: &[
                ("One waits until the other one has committed", Times("blocked", "", 1)),
                ("One is refused, begins again, and moves nothing", Times("engine-refused", "", 1)),
                ("Both go through: they write different rows", Breaks("joint-limit-kept")),
            ],
            right: 1,
            after: &[
                "Nobody waited. One was refused with the error 40001, tried the whole transaction again, and found that 150 \
                 was not covered any more. The level is only half of the protection: the other half is a program that \
                 tries again, and that everybody else uses the level, too.",
            ],
            shows: &[AllHold, Times("blocked", "", 0), Times("retry-planned", "", 1)],
        },
        Scene {
            text: &["And on SQLite, in WAL mode and in its ordinary transaction?"],
            scenario: "transfer",
            strategy: "transaction-only",
            given: &PAIR_READ,
            question: "Both tellers have read both accounts. Teller 1 writes and commits, and then teller 2 writes to another \
                       row. What does SQLite do?",
            answers: &[
                ("It lets it write: nobody else has touched that row", Breaks("joint-limit-kept")),
                (
                    "It refuses: something has changed since teller 2 read",
                    Times("engine-refused", "teller-2", 1),
                ),
            ],
            right: 1,
            after: &[
                "SQLite does not ask which rows. Whoever has read may write only if nobody at all has committed since. So its \
                 ordinary transaction is serializable, and pays with one writer at a time, also where two would never have \
                 met.",
            ],
            shows: &[AllHold, Times("retry-planned", "teller-2", 1)],
        },
        Scene {
            text: &[
                "The weakest name is left: READ UNCOMMITTED. It allows a *dirty read*, a look at what somebody has written and \
                 not committed. PostgreSQL takes the name, and shows nobody anything of the kind.",
                "SQLite can do it, where connections share one cache and ask for it. A row holds `10`. Session 1 writes `101`, and \
                 then takes it back with a rollback.",
            ],
            scenario: "anomalies",
            strategy: "read-uncommitted",
            given: &TAKEN_BACK,
            question: "Session 2 reads the row between the write and the rollback. What does it see?",
            answers: &[
                ("`10`, which is what was committed", AllHold),
                ("Nothing yet: it waits for session 1", Times("blocked", "session-2", 1)),
                ("`101`, which in the end never was", Breaks("no-aborted-read")),
            ],
            right: 2,
            after: &[
                "Session 2 went on with a number that was never committed. What was read and then rolled back is called an *aborted read*. Some \
                 engines give this to whoever asks for READ UNCOMMITTED, MySQL and SQL Server among them. PostgreSQL never \
                 does, and SQLite only where connections share one cache.",
                "These were a few of ten anomalies. *What your database really promises*, a situation of this lab, plays all of them \
                 at every level that the two engines have.",
            ],
            shows: &[
                Times("rolled-back", "session-1", 1),
                Times("blocked", "", 0),
                Times("read", "session-2", 2),
            ],
        },
    ],
};

/// The same order of steps on PostgreSQL.
const fn on_postgres(steps: [&'static str; 8]) -> [&'static str; 9] {
    let [a, b, c, d, e, f, g, h] = steps;
    ["store=postgres", a, b, c, d, e, f, g, h]
}
