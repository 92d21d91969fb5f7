//! Lists each lesson's idea and main questions. A question that the lesson's scene answers is not a main one.

use crate::words::opening as words;

/// A lesson's name, its idea, the side on which its scene opens, and its main questions.
pub const ALL: [(&str, &str, usize, &[usize]); 17] = [
    ("lost-update", words::LOST_UPDATE, 1, &[1, 2, 3]),
    ("wait-your-turn", words::WAIT_YOUR_TURN, 1, &[1, 3]),
    ("versions", words::VERSIONS, 1, &[1, 3, 2]),
    ("two-rows", words::TWO_ROWS, 1, &[1, 2]),
    ("levels", words::LEVELS, 0, &[1, 3, 4]),
    ("leases", words::LEASES, 1, &[2, 3, 6]),
    ("undo", words::UNDO, 1, &[7, 2, 4]),
    ("out-of-order", words::OUT_OF_ORDER, 1, &[3, 4, 5]),
    ("in-line", words::IN_LINE, 1, &[1, 2, 3]),
    ("dead-letters", words::DEAD_LETTERS, 0, &[1, 2, 3]),
    ("kafka", words::KAFKA, 0, &[1, 2, 3]),
    ("once-more", words::ONCE_MORE, 1, &[1, 3, 5]),
    ("another-service", words::ANOTHER_SERVICE, 1, &[1, 3]),
    ("ack-timeout", words::ACK_TIMEOUT, 0, &[3, 4, 5]),
    ("two-systems", words::TWO_SYSTEMS, 0, &[2, 3, 4]),
    ("relay", words::RELAY, 1, &[1, 2, 4]),
    ("whole-way", words::WHOLE_WAY, 1, &[1, 2, 3]),
];
