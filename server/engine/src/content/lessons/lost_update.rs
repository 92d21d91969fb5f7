//! A lesson on the lost update, why tests miss it, and its simplest fix.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};

/// Both buyers read before either writes.
const BOTH_READ: &[&str] = &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];

pub(super) const LESSON: LessonDef = LessonDef {
    name: "lost-update",
    title: "Lost updates",
    aim: "Why a mutex fails on two servers, why tests miss the lost update, and the simplest fix.",
    challenge: "two-buyers",
    parts: &[
        PartDef {
            text: &[
                "A shop has one unit left. To sell it, the program reads the quantity, subtracts one, and \
                 writes the result. With one buyer, this is always correct.",
                "Now two buyers arrive at the same time, each on its own server. The database executes \
                 each statement atomically.",
            ],
            scenario: "stock",
            strategy: "unprotected",
            given: BOTH_READ,
            question: "Both buyers read `1`. Buyer 1 writes, then buyer 2 writes. How many purchases \
                       succeed?",
            answers: &[
                ("One", AllHold),
                ("Two", Breaks("no-oversell")),
                ("None", Breaks("every-request-answered")),
            ],
            right: 1,
            after: &[
                "Both succeed. Each buyer computed `0` from its own read, and buyer 2 overwrote buyer 1's \
                 write without seeing it. This is a *lost update*.",
                "There was no error, and the row looks right: `0` in stock. Only the sales show the \
                 problem: 2 sold, of 1 unit. The run violated an *invariant*, a rule that must hold in \
                 every run.",
            ],
            shows: &[
                Breaks("no-lost-update"),
                Times("wrote", "buyer-1", 1),
                Times("wrote", "buyer-2", 1),
                Times("conflict", "", 0),
                Times("engine-refused", "", 0),
            ],
        },
        PartDef {
            text: &["A test runs the same program, but buyer 2 happens to start a little later."],
            scenario: "stock",
            strategy: "unprotected",
            given: &["buyer-1/read#1", "buyer-1/write#1", "buyer-2/read#1", "buyer-2/write#1"],
            question: "Buyer 1 reads and writes. Then buyer 2 starts. What does buyer 2 get?",
            answers: &[
                ("The unit, which is now sold twice", Breaks("no-oversell")),
                ("A sold-out response", AllHold),
            ],
            right: 1,
            after: &[
                "Buyer 2 read `0`, so the result is correct. The bug is still there: it depends on the \
                 *interleaving*, the order in which the steps run.",
                "These four steps have six interleavings, and four of them lose an update. A passing test \
                 has tried one. The lab can run all six.",
            ],
            shows: &[Times("wrote", "buyer-2", 0), Times("read", "buyer-2", 1)],
        },
        PartDef {
            text: &[
                "All servers share the database, so the protection belongs there. An *atomic update* \
                 checks and subtracts in one statement:",
                "`update stock set quantity = quantity - 1 where sku = $1 and quantity >= 1`",
            ],
            scenario: "stock",
            strategy: "atomic-update",
            given: BOTH_READ,
            question: "Both buyers send this statement at the same time. What does the second statement do?",
            answers: &[
                ("It sets the stock to `-1`", Breaks("no-oversell")),
                ("It overwrites the first buyer's `0`", Breaks("no-lost-update")),
                ("It updates no row", AllHold),
            ],
            right: 2,
            after: &[
                "The condition was false, so no row was updated. The program sees a row count of 0 and \
                 answers that the product is sold out.",
                "Without the condition, no update is lost, but the shop oversells. Try *Relative update* in \
                 the lab.",
                "An atomic update works when the rule concerns only the updated row. The next lessons cover \
                 rules that need more than one statement.",
            ],
            shows: &[Times("insufficient", "buyer-2", 1), Times("read", "", 0)],
        },
    ],
};
