//! A lesson on write skew.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef, Spec, spec};

/// Each teller has read everything before either writes.
const BOTH_READ: &[&str] = &[
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-1/read#3",
    "teller-2/read#1",
    "teller-2/read#2",
    "teller-2/read#3",
];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "two-rows",
    title: "Write skew",
    aim: "How two valid updates to different rows break a rule that spans both, and how to prevent it.",
    challenge: "each-within-the-limit",
    parts: &[
        PartDef {
            text: &[
                "A customer has two accounts with 100 in each. One account may be overdrawn, but their sum \
                 must not fall below zero. Two tellers each transfer 150 at the same time, one from each \
                 account.",
                "Each teller reads both accounts and checks that their sum covers 150. It then writes with \
                 optimistic locking, checking the version of each account that it changes.",
            ],
            scenario: "transfer",
            strategy: "versions-of-moved",
            given: BOTH_READ,
            question: "Both tellers read both accounts before either writes. What happens?",
            answers: &[
                ("The second teller gets a conflict and reads again", Times("conflict", "", 1)),
                ("Both transfers commit, and the sum is negative", Breaks("joint-limit-kept")),
                ("The first transfer is overwritten", Breaks("money-conserved")),
            ],
            right: 1,
            after: &[
                "Both commit, leaving -50 and -50. No update was lost and no money is missing. But each \
                 teller relied on a row that it only *read*, and the other teller changed that row. This is \
                 *write skew*.",
                "Snapshot isolation does not prevent it. At REPEATABLE READ, PostgreSQL aborts a \
                 transaction when two write the same row, and these two write different rows.",
            ],
            shows: &[Times("conflict", "", 0), Times("wrote", "teller-1", 2), Times("wrote", "teller-2", 2)],
        },
        PartDef {
            text: &[
                "Now each teller checks and increments the versions of both accounts, including the one \
                 that it only reads.",
            ],
            scenario: "transfer",
            strategy: "versions-of-all-read",
            given: BOTH_READ,
            question: "The interleaving is the same. What happens to the second teller's transfer?",
            answers: &[
                ("It commits, and the sum is negative", Breaks("joint-limit-kept")),
                ("It hits a conflict, and the retry is declined", Times("conflict", "teller-2", 1)),
            ],
            right: 1,
            after: &[
                "The teller expected version 1 and found version 2. On the retry it read a sum of 50, \
                 which does not cover 150. Protect every row that a decision depends on.",
                "Locks also work, if you lock every row that you read, always in the same order. Two \
                 tellers that lock in different orders can wait for each other. That is a *deadlock*, and \
                 the database aborts one of them.",
                "SERIALIZABLE works too, if every writer uses it and the reads are in the same transaction \
                 as the writes (here they are not). PostgreSQL tracks the reads and aborts one transaction, \
                 which must retry.",
            ],
            shows: &[AllHold, Times("read", "teller-2", 6), Times("wrote", "teller-2", 0)],
        },
    ],
};

/// Two unprotected transfers: one after the other, and at the same time.
pub(super) fn opening_runs() -> [Option<Spec>; 2] {
    let in_turn: &[&str] =
        &[BOTH_READ[0], BOTH_READ[1], BOTH_READ[2], "teller-1/write#1", "teller-1/write#2"];
    [in_turn, BOTH_READ].map(|given| spec("transfer", "unprotected", given))
}
