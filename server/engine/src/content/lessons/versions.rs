//! A lesson on optimistic locking.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

pub(super) const LESSON: LessonDef = LessonDef {
    name: "versions",
    title: "Optimistic locking",
    aim: "How a version column detects conflicts without a long lock, and what the retries cost.",
    challenge: "",
    parts: &[
        PartDef {
            text: &[
                "Each row has a *version*. Every update increments it, and names the version that was \
                 read:",
                "`update stock set quantity = $1, version = version + 1 where sku = $2 and version = $3`",
            ],
            scenario: "stock",
            strategy: "optimistic",
            given: &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"],
            question: "Both buyers read version 1. Buyer 1 writes first. What happens to buyer 2's update?",
            answers: &[
                ("It overwrites buyer 1's write", Breaks("no-lost-update")),
                ("It waits for a lock", Times("blocked", "buyer-2", 1)),
                ("It matches no row", Times("conflict", "buyer-2", 1)),
            ],
            right: 2,
            after: &[
                "The update asked for version 1, but the row had version 2. This is a *conflict*. Buyer 2 \
                 reads again, sees `0`, and answers that the product is sold out.",
                "No lock was held between the read and the write; the update itself locks only briefly. The \
                 cost is wasted work: buyer 2's first attempt.",
            ],
            shows: &[AllHold, Times("read", "buyer-2", 2), Times("retry-planned", "buyer-2", 1)],
        },
        PartDef {
            text: &[
                "The wasted work depends on *contention*: how many writers want the same row. Here eight \
                 buyers read one row and then write one after another. There are eight units. After a \
                 conflict, a buyer reads again and retries until it succeeds.",
            ],
            scenario: "stock",
            strategy: "optimistic",
            given: &[
                "buyers=8",
                "quantity=8",
                "buyer-1/read#1",
                "buyer-2/read#1",
                "buyer-3/read#1",
                "buyer-4/read#1",
                "buyer-5/read#1",
                "buyer-6/read#1",
                "buyer-7/read#1",
                "buyer-8/read#1",
                "buyer-1/write#1",
                "buyer-2/write#1",
                "buyer-3/write#1",
                "buyer-4/write#1",
                "buyer-5/write#1",
                "buyer-6/write#1",
                "buyer-7/write#1",
                "buyer-8/write#1",
            ],
            question: "How many conflicts are there in total?",
            answers: &[
                ("None", Times("conflict", "", 0)),
                ("Seven", Times("conflict", "", 7)),
                ("More than seven", Times("conflict", "", 22)),
            ],
            right: 2,
            after: &[
                "There were 22 conflicts for eight sales. The first write made seven reads stale. Those \
                 buyers read again, the next write made some of the new reads stale, and so on.",
                "Before each retry, a buyer waits for a random time whose upper limit doubles with each \
                 attempt. This *exponential backoff with jitter* spreads the retries out.",
                "Every invariant holds. Optimistic locking is as safe as a lock here, and cheap when \
                 contention is low.",
            ],
            shows: &[AllHold, Times("wrote", "", 8), Times("retry-planned", "", 22)],
        },
        PartDef {
            text: &[
                "This program sends the same update, but never looks at the *row count* that comes back.",
                "Our check counts a sale as recorded only if its update changed a row.",
            ],
            scenario: "stock",
            strategy: "your-own",
            given: &["writing=1", "buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"],
            question: "Both buyers read version 1, and buyer 1 writes first. What is the result for buyer 2?",
            answers: &[
                ("A sold-out response", AllHold),
                ("A success response, but no recorded sale", Breaks("every-request-answered")),
                ("A success response and a second recorded sale", Breaks("no-oversell")),
            ],
            right: 1,
            after: &[
                "To the database, an update that matches no row is a success. No second sale was recorded, \
                 but buyer 2 was told that it had bought the unit. A program that records the sale in a \
                 separate statement would have sold the unit twice.",
                "Some frameworks check the row count for you. With a plain driver, you must check it \
                 yourself.",
                "The lab's *Custom* strategy lets you choose each part: the transaction, the read, the \
                 write and the row count check. Remove one to see what it protects.",
            ],
            shows: &[Times("conflict", "buyer-2", 1), Times("wrote", "", 1), Times("retry-planned", "", 0)],
        },
    ],
};
