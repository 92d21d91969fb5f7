//! Holds the question that each scene of the essentials asks before it plays.

/// A question about the side on which a scene opens.
#[derive(PartialEq, Eq)]
pub struct Prediction {
    pub scene: &'static str,
    pub question: &'static str,
    pub answers: &'static [&'static str],
    pub right: &'static str,
}

pub const PREDICTIONS: &[Prediction] = &[
    Prediction {
        scene: "lost-update",
        question: "Both buyers read the same stock. Each then writes what it read, minus 1. How far does the stock fall?",
        answers: &["By 2", "By 1", "Not at all"],
        right: "By 1",
    },
    Prediction {
        scene: "compensation",
        question: "An order commits its unit of stock, and is then cancelled. What happens to the unit?",
        answers: &["A rollback returns it", "It stays taken"],
        right: "It stays taken",
    },
    Prediction {
        scene: "late-event",
        question: "A consumer stores the status of each event. \u{201c}Paid\u{201d} arrives after \u{201c}shipped\u{201d}. What does the customer see?",
        answers: &["Paid", "Shipped", "An error"],
        right: "Paid",
    },
    Prediction {
        scene: "dead-letter",
        question: "An order's event fails in every delivery, and is set aside. What happens to the next order?",
        answers: &["It ships", "It waits for ever"],
        right: "It ships",
    },
    Prediction {
        scene: "second-delivery",
        question: "A consumer sends a parcel when it gets \u{201c}shipped\u{201d}. The same event arrives twice. How many parcels leave?",
        answers: &["None", "One", "Two"],
        right: "Two",
    },
    Prediction {
        scene: "retried-request",
        question: "A response is lost, and the customer retries. Only the consumer checks for duplicates. How many orders exist?",
        answers: &["None", "One", "Two"],
        right: "Two",
    },
    Prediction {
        scene: "dual-write",
        question: "The service commits, crashes before it publishes the event, and restarts. When does the event arrive?",
        answers: &["After the restart", "Never"],
        right: "Never",
    },
    Prediction {
        scene: "relay-crash",
        question: "The relay publishes a row, crashes before it marks the row as sent, and restarts. How often does the event arrive?",
        answers: &["Never", "Once", "Twice"],
        right: "Twice",
    },
];

/// Repeats the learner's answer, and grades it once the play has shown the right one.
pub fn feedback(chosen: &str, right: Option<&str>) -> String {
    let said = format!("You said: {}.", chosen.to_lowercase());
    match right {
        None => said,
        Some(right) if right == chosen => format!("{said} Right."),
        Some(right) => format!("{said} The answer: {}.", right.to_lowercase()),
    }
}
