//! Lists each lesson's idea and main questions. The basic question comes first.

use crate::words::opening as words;

/// A lesson's name, its idea, and its main questions.
pub const ALL: [(&str, &str, &[usize]); 17] = [
    ("lost-update", words::LOST_UPDATE, &[1, 2, 3]),
    ("wait-your-turn", words::WAIT_YOUR_TURN, &[2, 3, 1]),
    ("versions", words::VERSIONS, &[1, 3, 2]),
    ("two-rows", words::TWO_ROWS, &[1, 2]),
    ("levels", words::LEVELS, &[1, 3, 4]),
    ("leases", words::LEASES, &[1, 3, 6]),
    ("undo", words::UNDO, &[7, 2, 4]),
    ("out-of-order", words::OUT_OF_ORDER, &[1, 4, 5]),
    ("in-line", words::IN_LINE, &[1, 2, 3]),
    ("dead-letters", words::DEAD_LETTERS, &[1, 2, 3]),
    ("kafka", words::KAFKA, &[1, 2, 3]),
    ("once-more", words::ONCE_MORE, &[1, 3, 5]),
    ("another-service", words::ANOTHER_SERVICE, &[2, 3, 1]),
    ("ack-timeout", words::ACK_TIMEOUT, &[1, 3, 4]),
    ("two-systems", words::TWO_SYSTEMS, &[1, 2, 3]),
    ("relay", words::RELAY, &[1, 2, 4]),
    ("whole-way", words::WHOLE_WAY, &[1, 2, 3]),
];

/// The main questions of earlier releases, whose stored answers still finish a lesson.
pub const FORMER: [(&str, &[usize]); 6] = [
    ("wait-your-turn", &[1, 3]),
    ("leases", &[2, 3, 6]),
    ("out-of-order", &[3, 4, 5]),
    ("another-service", &[1, 3]),
    ("ack-timeout", &[3, 4, 5]),
    ("two-systems", &[2, 3, 4]),
];
