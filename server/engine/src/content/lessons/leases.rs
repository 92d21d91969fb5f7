//! A lesson on distributed locks, leases and fencing tokens.

use super::FactDef::{AllHold, Breaks, Times};
use super::{LessonDef, PartDef};
use crate::strategies::stock::RELEASES_LATE;

pub(super) const LESSON: LessonDef = LessonDef {
    name: "leases",
    title: "Distributed locks and fencing tokens",
    aim: "Why a lease alone does not protect a row, how a fencing token rejects a late write, and \
                 why ZooKeeper needs a majority.",
    challenge: "the-late-fence",
    parts: &[
        PartDef {
            text: &[
                "Services on different machines can share a *distributed lock*, stored in a table, in \
                 ZooKeeper or in a Raft cluster. A holder may crash and never release it, so the lock \
                 expires after a time. Such a lock is a *lease*.",
                "A process can also *pause*: for garbage collection, a VM migration or a suspended laptop. \
                 It then continues with its next statement. In this run the row checks no fencing token.",
            ],
            scenario: "stock",
            strategy: "distributed-lock",
            given: &["pause buyer-1/write#1"],
            question: "Buyer 1 holds the lease, reads `1`, and pauses until the lease has expired. Buyer 2 \
                       takes the lease and buys the unit. What happens when buyer 1 resumes?",
            answers: &[
                ("It writes, and the database rejects the write", Times("fenced", "buyer-1", 1)),
                ("It detects the expiry and does not write", AllHold),
                ("It writes, and the unit is sold twice", Breaks("no-oversell")),
            ],
            right: 2,
            after: &[
                "The write succeeded. The stock row knows nothing about the lease, and buyer 1 did not know \
                 that the lease had expired.",
                "Checking the lease just before the write does not help, because the process can pause \
                 between the check and the write. A lock service built on consensus has the same problem.",
            ],
            shows: &[
                Breaks("no-lost-update"),
                Times("lease-granted", "buyer-1", 1),
                Times("lease-granted", "buyer-2", 1),
                Times("paused", "buyer-1", 1),
            ],
        },
        PartDef {
            text: &[
                "A *fencing token* is a number that increases with every lease granted. Each write carries \
                 its token, and the row rejects a token lower than the highest it has stored.",
                "It matters when the row learns of a token. This row stores one when its holder writes.",
            ],
            scenario: "stock",
            strategy: "distributed-lock-fenced-late",
            given: &["pause buyer-1/write#1", "pause buyer-2/write#1"],
            question: "Buyer 1 has token 1 and pauses before its write. Buyer 2 gets token 2 and reads `1`. \
                       Buyer 1 resumes before buyer 2 writes. What happens?",
            answers: &[
                ("Buyer 1's write is rejected", Times("fenced", "buyer-1", 1)),
                ("Both writes succeed", Breaks("no-lost-update")),
            ],
            right: 1,
            after: &["The row had not seen token 2 yet, so it accepted token 1. Then it accepted buyer 2's \
                 write, because token 2 is higher. That write was based on a stale read, so buyer 1's \
                 update was lost."],
            shows: &[Breaks("no-oversell"), Times("fenced", "", 0), Times("wrote", "", 2)],
        },
        PartDef {
            text: &[
                "Now each write carries its *fencing token*, and the row remembers the highest one. A new \
                 holder stores its token *before it reads*. It does so in every row that its decision \
                 depends on, and reads in the same statement or later.",
            ],
            scenario: "stock",
            strategy: "distributed-lock-fenced",
            given: &["pause buyer-1/write#1", "pause buyer-2/write#1"],
            question: "Buyer 1 pauses with token 1. Buyer 2 gets token 2, reads, and pauses too. What happens to \
                 buyer 1's late write?",
            answers: &[
                ("It succeeds", Breaks("no-oversell")),
                ("It is rejected", Times("fenced", "buyer-1", 1)),
            ],
            right: 1,
            after: &[
                "The row held token 2 when buyer 1 wrote with token 1, so nothing changed. Buyer 1 took a \
                 new lease, which made buyer 2's token stale in turn. Each buyer was rejected once and \
                 retried, and the unit was sold once.",
                "The lease avoids wasted work. The fencing token keeps the data correct.",
            ],
            shows: &[
                AllHold,
                Times("fenced", "buyer-2", 1),
                Times("retry-planned", "buyer-1", 1),
                Times("retry-planned", "buyer-2", 1),
                Times("wrote", "", 1),
            ],
        },
        PartDef {
            text: &[
                "A holder can also be late with its release. Many locks are released by name alone, such \
                 as a Redis key with a plain `DEL`. Here a lease table models such a lock, and the row \
                 checks no token.",
                "Three buyers want two units. Buyer 1 buys one within its lease, and pauses before the \
                 release.",
            ],
            scenario: "stock",
            strategy: "distributed-lock-no-owner-check",
            given: RELEASES_LATE,
            question: "The lease expires, and buyer 2 acquires it and reads `1`. Buyer 1 resumes and \
                       releases. Buyer 3 then asks for the lease. What happens?",
            answers: &[
                ("Buyer 3 waits for buyer 2", Times("lease-refused", "buyer-3", 1)),
                ("Buyer 3 gets the lease, and three units are sold", Breaks("no-oversell")),
            ],
            right: 1,
            after: &[
                "Buyer 1 released buyer 2's lease. Buyers 2 and 3 then both read `1`, and both sold the \
                 last unit. Neither of them ran out of time. A release must name the grant that it ends.",
            ],
            shows: &[Breaks("no-lost-update"), Times("paused", "", 1), Times("wrote", "", 3)],
        },
        PartDef {
            text: &[
                "An *owner check* gives each grant a unique value, and the release names it: `where token = \
                 $1`. The check and the release must be one atomic step. In Redis, a script compares the \
                 value and deletes the key.",
            ],
            scenario: "stock",
            strategy: "distributed-lock",
            given: RELEASES_LATE,
            question: "Buyer 1's lease has expired, and buyer 2 holds it. Buyer 1 sends its release, and buyer 3 \
                 asks for the lease. What happens?",
            answers: &[
                ("Buyer 3 waits for buyer 2", Times("lease-refused", "buyer-3", 1)),
                ("Buyer 3 gets the lease, and three units are sold", Breaks("no-oversell")),
            ],
            right: 0,
            after: &[
                "The late release matched no row, so buyer 2 kept its lease. Buyer 3 waited, and found the \
                 product sold out.",
                "The owner check protects the lock, not the data. Only a fencing token stops a late write.",
            ],
            shows: &[AllHold, Times("lease-released", "buyer-1", 1), Times("wrote", "", 2)],
        },
        PartDef {
            text: &[
                "ZooKeeper can be the lock service. It numbers the clients that ask for a lock, and the \
                 lowest number holds it. When a client's heartbeats stop, its session expires and the next \
                 client takes over.",
                "To survive a crash, ZooKeeper keeps that list on several nodes. This run uses three Raft \
                 nodes, which replicate a lock in a similar way. The network between them is simulated.",
            ],
            scenario: "stock",
            strategy: "distributed-lock",
            given: &["locks=raft", "buyer-1/acquire#1", "cut-node buyer-2/acquire#1", "buyer-2/acquire#1"],
            question: "Node 2 is cut off from the other two nodes, and cannot tell whether they are alive. \
                       Buyer 2 asks node 2 for the lock. What does node 2 do?",
            answers: &[
                ("It grants nothing until it reaches another node", AllHold),
                ("It decides alone, and grants the lock", Breaks("no-oversell")),
            ],
            right: 0,
            after: &[
                "A grant counts only when a majority has stored it: two nodes of three. If a node could \
                 decide alone, each side of a broken network would grant the same lock. Two majorities \
                 always share a node, so only one side can go on.",
                "Three nodes therefore survive the loss of one, and five the loss of two. A majority does \
                 not stop a holder that pauses, so the write still needs its fencing token.",
            ],
            shows: &[
                Times("outage-began", "", 1),
                Times("lease-granted", "buyer-2", 1),
                Times("wrote", "", 1),
            ],
        },
    ],
};
