//! Describes in plain words a step that an actor did not reach, such as `ack`.

/// Steps, and what is done in each. A name that means one thing to a relay and another to a saga is not here.
const DEEDS: [(&str, &str); 21] = [
    ("ack", "acknowledge"),
    ("answer", "read the response"),
    ("apply", "apply the event"),
    ("begin", "begin its transaction"),
    ("call", "call the provider"),
    ("charge", "charge"),
    ("commit", "commit"),
    ("fetch", "fetch the order"),
    ("mark", "mark the row as sent"),
    ("pay", "take the payment"),
    ("publish", "publish"),
    ("read", "read"),
    ("receive", "receive a message"),
    ("refund", "refund"),
    ("remember", "record the message id"),
    ("reserve", "reserve the goods"),
    ("respond", "respond"),
    ("seek", "seek back"),
    ("ship", "ship"),
    ("skip", "skip the event"),
    ("write", "write"),
];

/// Says when a crash before this step happens: `before it could acknowledge`. `can` is that verb in the sentence's
/// tense.
pub fn before(step: &str, can: &str) -> String {
    match DEEDS.iter().find(|(label, _)| *label == step) {
        Some((_, deed)) => format!("before it {can} {deed}"),
        None => format!("before its step \u{201c}{step}\u{201d}"),
    }
}
