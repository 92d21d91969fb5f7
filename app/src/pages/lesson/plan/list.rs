//! Lists each lesson's opening scene and main questions. A question that the scene answers is not a main one.

use lab::shop::{Action, Link, Process};

use super::Ending::{self, Broken, Intact};
use super::{Plan, Side};
use crate::words::opening as words;

const CUT: Action = Action::Cut { target: Link::Broker };
const RESTORE: Action = Action::Restore { target: Link::Broker };
const UNPROTECTED: &str = "stock=none&requests=none&publishing=after-commit&routing=shared-queue&dedup=none&ordering=last-write-wins";

const fn shop(query: &'static str, triggers: &'static [Action], ending: Ending) -> Side {
    Side { query, triggers, ending }
}

/// A side that shows a lab's run, which the lesson's file in `engine` defines.
const fn run(ending: Ending) -> Side {
    Side { query: "", triggers: &[], ending }
}

pub static ALL: [Plan; 17] = [
    Plan {
        lesson: "lost-update",
        texts: &words::LOST_UPDATE,
        sides: [
            shop("stock=mutex", &[Action::Burst { clients: Some(4) }], Intact),
            shop("stock=mutex&replicas=2", &[Action::Burst { clients: Some(4) }], Broken),
        ],
        first_side: 1,
        questions: &[1, 2, 3],
    },
    Plan {
        lesson: "wait-your-turn",
        texts: &words::WAIT_YOUR_TURN,
        sides: [
            shop("stock=none", &[Action::Burst { clients: Some(2) }], Broken),
            shop("stock=row-lock", &[Action::Burst { clients: Some(2) }], Intact),
        ],
        first_side: 1,
        questions: &[1, 3],
    },
    Plan {
        lesson: "versions",
        texts: &words::VERSIONS,
        sides: [
            shop("stock=none", &[Action::Burst { clients: Some(2) }], Broken),
            shop("", &[Action::Burst { clients: Some(2) }], Intact),
        ],
        first_side: 1,
        questions: &[1, 3, 2],
    },
    Plan {
        lesson: "two-rows",
        texts: &words::TWO_ROWS,
        sides: [run(Intact), run(Broken)],
        first_side: 1,
        questions: &[1, 2],
    },
    Plan {
        lesson: "levels",
        texts: &words::LEVELS,
        sides: [run(Broken), run(Intact)],
        first_side: 0,
        questions: &[1, 3, 4],
    },
    Plan {
        lesson: "leases",
        texts: &words::LEASES,
        sides: [
            shop("stock=unfenced-lock", &[Action::PauseHolder {}], Broken),
            shop("stock=distributed-lock", &[Action::PauseHolder {}], Intact),
        ],
        first_side: 1,
        questions: &[2, 3, 6],
    },
    Plan {
        lesson: "undo",
        texts: &words::UNDO,
        sides: [
            shop("compensation=none", &[Action::DeclinePayment {}], Broken),
            shop("", &[Action::DeclinePayment {}], Intact),
        ],
        first_side: 1,
        questions: &[7, 2, 4],
    },
    Plan {
        lesson: "out-of-order",
        texts: &words::OUT_OF_ORDER,
        sides: [
            shop("routing=shared-queue&ordering=last-write-wins", &[Action::Reorder {}], Broken),
            shop("routing=shared-queue", &[Action::Reorder {}], Intact),
        ],
        first_side: 1,
        questions: &[3, 4, 5],
    },
    Plan {
        lesson: "in-line",
        texts: &words::IN_LINE,
        sides: [
            shop("stock=single-writer", &[Action::Burst { clients: Some(4) }], Intact),
            shop("stock=single-writer", &[Action::HotKey {}], Intact),
        ],
        first_side: 1,
        questions: &[1, 2, 3],
    },
    Plan {
        lesson: "dead-letters",
        texts: &words::DEAD_LETTERS,
        sides: [
            shop("", &[Action::Poison {}], Intact),
            shop("", &[Action::Poison {}, Action::Redrive {}], Intact),
        ],
        first_side: 0,
        questions: &[1, 2, 3],
    },
    Plan {
        lesson: "kafka",
        texts: &words::KAFKA,
        sides: [
            shop("ordering=last-write-wins", &[Action::AddPartition {}], Broken),
            shop("", &[Action::AddPartition {}], Intact),
        ],
        first_side: 0,
        questions: &[1, 2, 3],
    },
    Plan {
        lesson: "once-more",
        texts: &words::ONCE_MORE,
        sides: [
            shop("dedup=none", &[Action::Duplicate {}], Broken),
            shop("", &[Action::Duplicate {}], Intact),
        ],
        first_side: 1,
        questions: &[1, 3, 5],
    },
    Plan {
        lesson: "another-service",
        texts: &words::ANOTHER_SERVICE,
        sides: [
            shop("requests=none", &[Action::LoseResponse {}], Broken),
            shop("", &[Action::LoseResponse {}], Intact),
        ],
        first_side: 1,
        questions: &[1, 3],
    },
    Plan {
        lesson: "ack-timeout",
        texts: &words::ACK_TIMEOUT,
        sides: [
            shop("dedup=none", &[Action::Rebalance {}], Broken),
            shop("", &[Action::Rebalance {}], Intact),
        ],
        first_side: 0,
        questions: &[3, 4, 5],
    },
    Plan {
        lesson: "two-systems",
        texts: &words::TWO_SYSTEMS,
        sides: [
            shop("publishing=after-commit", &[Action::Crash { target: Process::Service }], Broken),
            shop("", &[Action::Crash { target: Process::Service }], Intact),
        ],
        first_side: 0,
        questions: &[2, 3, 4],
    },
    Plan {
        lesson: "relay",
        texts: &words::RELAY,
        sides: [shop("publishing=after-commit", &[CUT], Broken), shop("", &[CUT, RESTORE], Intact)],
        first_side: 1,
        questions: &[1, 2, 4],
    },
    Plan {
        lesson: "whole-way",
        texts: &words::WHOLE_WAY,
        sides: [
            shop(UNPROTECTED, &[Action::Crash { target: Process::Consumer }], Broken),
            shop("", &[Action::Crash { target: Process::Consumer }], Intact),
        ],
        first_side: 1,
        questions: &[1, 2, 3],
    },
];
