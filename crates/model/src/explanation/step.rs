//! Describes in plain words a step that an actor did not reach, such as `ack`.

/// The steps, each with its verb phrase. A label that means different things to a relay and a saga is left out.
const ACTIONS: [(&str, &str); 22] = [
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
    ("return", "return"),
    ("seek", "seek back"),
    ("ship", "ship"),
    ("skip", "skip the event"),
    ("write", "write"),
];

/// Says when a crash before this step happens: `before it could acknowledge`. `can` is that verb in the sentence's
/// tense.
pub fn before(step: &str, can: &str) -> String {
    match ACTIONS.iter().find(|(label, _)| *label == step) {
        Some((_, action)) => format!("before it {can} {action}"),
        None => format!("before its step \u{201c}{step}\u{201d}"),
    }
}
