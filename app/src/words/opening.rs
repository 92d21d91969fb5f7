//! Holds the texts of the scene with which each lesson opens.

pub const SCENE: &str = "The lesson's scene";
pub const SWITCH: &str = "Setting";
pub const IN_DASHBOARD: &str = "Open in the dashboard";
pub const IN_LAB: &str = "Open in the lab";
pub const RECORDED_SHOP: &str =
    "Recorded from real transactions on SQLite and the embedded broker. Faults and servers are simulated.";
pub const RECORDED_RUN: &str = "Recorded from real transactions on SQLite.";
pub const RECORDING: &str = "Recording the scene\u{2026}";
pub const NOT_RECORDED: &str = "The scene could not be recorded.";
pub const TRY_AGAIN: &str = "Try again";
pub const PLAYING: &str = "The run plays, step by step.";

/// The sentence above a timeline that has not been played.
pub fn unplayed(button: &str) -> String {
    format!("Press \u{201c}{button}\u{201d}.")
}

/// Says in plain words what the verdict on a lesson's timeline means.
pub fn ending(lesson: &str, is_broken: bool) -> &'static str {
    match (lesson, is_broken) {
        ("two-rows", true) => "Both checks passed, but together the transfers break the rule.",
        ("two-rows", false) => "The second teller sees the first transfer, and declines.",
        ("levels", true) => {
            "Session 1 reads the old A and the new B: a sum that was never committed. READ COMMITTED allows this too."
        }
        ("levels", false) => "Session 1 reads both rows from one snapshot, so its sum is right.",
        _ => "",
    }
}

// The sentences above each lesson's scene, marked up like a lesson's paragraph.

pub const LOST_UPDATE: &str = "A sale reads the stock, subtracts one, and writes it back. Two sales must not overlap, \
    so this shop has a mutex: a lock in one server's memory. Then it gets a second server, a replica.";

pub const WAIT_YOUR_TURN: &str = "Take a lock in the database, which all servers share, and hold it until you commit. PostgreSQL \
    locks one row with `select .. for update`; SQLite locks the whole database.";

pub const VERSIONS: &str = "Take no lock. Write only if the row still has the version that you read, and otherwise start \
    again.";

pub const TWO_ROWS: &str = "Some rules span several rows. Two accounts hold 100 each, and their sum must not fall below \
    zero. Two tellers each check the sum, and then take 150 from a different account.";

pub const LEVELS: &str = "The *isolation level* decides what a transaction sees of the others. Two rows always add up to \
    30. Session 1 reads them, while session 2 moves 2 from one to the other.";

pub const LEASES: &str = "A *lease* is a lock that expires, in case its holder has crashed. But a holder may only \
    have paused. Try it with and without a *fencing token*, a number that rises with each lease.";

pub const UNDO: &str = "An order commits step by step, in several services. When a late step fails, a *saga* undoes \
    each earlier one with a *compensation*.";

pub const OUT_OF_ORDER: &str = "An order publishes three events: placed, paid and shipped. A *broker* delivers them to \
    *consumers*, which keep a *view* for the customer. One event can overtake another on the way.";

pub const IN_LINE: &str = "Split the work by a key, here the product, and give each part one worker. That keeps the order \
    without a lock. But a *hot key*, here the camera with most of the orders, fills one queue while \
    the others idle.";

pub const DEAD_LETTERS: &str = "Some events fail in every delivery. They are set aside in a *dead-letter queue*: by \
    the broker, or in a Kafka consumer group by your own code. After a fix, a *redrive* publishes them again.";

pub const KAFKA: &str = "Kafka keeps the order within a partition, and a hash of the key picks the partition. Add a \
    partition, and some keys move while their older events still wait.";

pub const ONCE_MORE: &str = "The same event can arrive twice. An *inbox* is a table of the events that a consumer has \
    handled, so that it can drop a copy.";

pub const ANOTHER_SERVICE: &str = "A caller that gets no response cannot know whether its request worked, so it retries. An \
    *idempotency key* is a name that the caller gives to its request.";

pub const ACK_TIMEOUT: &str = "A broker waits for each acknowledgement, but only until its *ack timeout*. Here nothing \
    crashes: one consumer is just slow.";

pub const TWO_SYSTEMS: &str = "A service commits an order, and then publishes its event. This is a *dual write*: the database \
    and the broker share no transaction, and a crash can come between them.";

pub const RELAY: &str = "An event commits with its order, as a row of the outbox. The *relay* publishes those rows \
    whenever it can reach the broker.";

pub const WHOLE_WAY: &str = "An order passes a service, a relay, a broker and a consumer. Any of them can crash, and every \
    retry can repeat work.";
