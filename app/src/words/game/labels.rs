//! Holds the labels of a challenge's timeline that only the labs' steps need.

pub const MARKS_SENT: &str = "marks sent";
pub const ACKS: &str = "acks";
pub const RESPONDS: &str = "responds";
pub const PAUSES: &str = "pauses";
pub const CONFIRM_LOST: &str = "confirm lost";
pub const ACK_LOST: &str = "ack lost";
pub const NO_ANSWER: &str = "no response";
pub const FINDS_NOTHING: &str = "finds nothing";
pub const RESTARTS: &str = "restarts";
pub const IS_DONE: &str = "is done";

/// A publish or a delivery. An id such as `order-1.paid` is shortened to its event.
pub fn message(verb: &str, id: Option<&str>) -> String {
    id.and_then(|id| id.rsplit('.').next()).map_or_else(|| verb.to_owned(), |event| format!("{verb} {event}"))
}

pub fn looked(table: &str, is_found: bool) -> String {
    if is_found { format!("found in {table}") } else { format!("not in {table}") }
}

pub fn answer(status: u16, is_replayed: bool) -> String {
    if is_replayed { format!("stored {status}") } else { status.to_string() }
}
