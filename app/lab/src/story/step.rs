//! Describes in plain words a step that an actor did not reach, such as `ack`.

/// Steps, and what is done in each. A name that means one thing to a relay and another to a saga is not here.
const DEEDS: [(&str, &str); 13] = [
    ("ack", "acknowledge"),
    ("charge", "charge"),
    ("commit", "commit"),
    ("mark", "mark the row as sent"),
    ("pay", "ask for the payment"),
    ("publish", "publish"),
    ("read", "read"),
    ("refund", "ask for the refund"),
    ("remember", "remember the message"),
    ("reserve", "ask for the goods"),
    ("respond", "answer"),
    ("ship", "ship"),
    ("write", "write"),
];

/// When somebody dies who stands before the step with this label: `before it could acknowledge`. `can` is that verb in the
/// tense of the sentence.
pub fn before(step: &str, can: &str) -> String {
    match DEEDS.iter().find(|(label, _)| *label == step) {
        Some((_, deed)) => format!("before it {can} {deed}"),
        None => format!("before its step \u{201c}{step}\u{201d}"),
    }
}
