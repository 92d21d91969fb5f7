//! Holds the texts of the path's last page.

pub const TITLE: &str = "Failures and their fixes";
pub const ABOUT: &str =
    "The learning path ends here, on one sheet. Print it (Ctrl+P or \u{2318}P) for your next code review.";
/// Other names of the page, which search matches.
pub const ALSO: [&str; 3] = ["summary", "cheat sheet", "checklist"];

/// Says how much of a track the learner has done.
pub fn ending(track: &str, done: usize, all: usize) -> String {
    let track = track.to_lowercase();
    if done == all {
        format!("You finished {track}.")
    } else {
        format!("You have done {done} of the {all} steps of {track}.")
    }
}

/// One row of the summary.
pub struct Failure {
    pub name: &'static str,
    /// The symptom that a user or an operator notices.
    pub symptom: &'static str,
    /// The page that teaches the failure.
    pub address: &'static str,
    pub cause: &'static str,
    pub fix: &'static str,
    pub cost: &'static str,
    /// The name of the recipe, or else of the scene that shows the fix's code.
    pub recipe: &'static str,
}

pub const FAILURES: &[Failure] = &[
    Failure {
        name: "Lost update",
        symptom: "Stock is too high, or oversold.",
        address: "/lessons/lost-update",
        cause: "Two writers read the same value.",
        fix: "Use one conditional update, or check a version in the update and retry.",
        cost: "A version check retries often on a busy row.",
        recipe: "optimistic-locking",
    },
    Failure {
        name: "A mutex on two servers",
        symptom: "Counts drift after you scale out.",
        address: "/lessons/wait-your-turn",
        cause: "Each process has its own lock.",
        fix: "Lock the row in the database: `select .. for update`.",
        cost: "Writers wait, and can deadlock.",
        recipe: "row-locks",
    },
    Failure {
        name: "Write skew",
        symptom: "A rule over several rows is broken.",
        address: "/lessons/two-rows",
        cause: "Two checks pass, and the writes change different rows.",
        fix: "Lock every row that the rule reads. If rows can be added, first update their parent: only at READ COMMITTED is a lock on it enough. Or run all writers at SERIALIZABLE.",
        cost: "More waiting, or aborts to retry.",
        recipe: "row-locks",
    },
    Failure {
        name: "Expired lease",
        symptom: "A write is lost despite a lock.",
        address: "/lessons/leases",
        cause: "A holder pauses, and writes late.",
        fix: "Before the read, store a fencing token unless a higher one is there. Write only if it is still yours.",
        cost: "One more write, by every writer.",
        recipe: "fenced-lease",
    },
    Failure {
        name: "Half-done order",
        symptom: "Stock or money is taken for nothing.",
        address: "/lessons/undo",
        cause: "A late step fails in another service.",
        fix: "Log each step of a saga, and compensate the earlier ones.",
        cost: "Others see the unfinished order.",
        recipe: "saga",
    },
    Failure {
        name: "Late event",
        symptom: "A status goes backwards.",
        address: "/lessons/out-of-order",
        cause: "Old state overwrites new state.",
        fix: "Write only a higher version.",
        cost: "Each event must carry the whole state.",
        recipe: "version-check",
    },
    Failure {
        name: "Skipped delta",
        symptom: "A total in the view is wrong.",
        address: "/lessons/out-of-order",
        cause: "A version check drops a late change.",
        fix: "Apply only the next version, and buffer early events in a table. Look in the buffer after every commit.",
        cost: "A missing event holds up its key.",
        recipe: "early-events",
    },
    Failure {
        name: "Racing consumers",
        symptom: "A status is wrong under load.",
        address: "/lessons/in-line",
        cause: "Two handle the same order at once.",
        fix: "Partition by key. Still check versions, for redeliveries and rebalances.",
        cost: "A hot key fills one partition.",
        recipe: "version-check",
    },
    Failure {
        name: "Poison message",
        symptom: "One partition stops moving.",
        address: "/lessons/dead-letters",
        cause: "One event always fails.",
        fix: "Limit the deliveries, and move it to a dead-letter queue. RabbitMQ needs a quorum queue with a dead-letter exchange, and from 4.3 counts a reject, but no nack.",
        cost: "A redrive comes late: check versions, or buffer later deltas.",
        recipe: "dead-letter",
    },
    Failure {
        name: "Second delivery",
        symptom: "One order has two shipments.",
        address: "/lessons/once-more",
        cause: "An ack is lost or late.",
        fix: "Commit the message's ID with its effect, and then acknowledge. An outside call needs an idempotency key.",
        cost: "One more row for each message.",
        recipe: "inbox",
    },
    Failure {
        name: "Retried request",
        symptom: "One purchase makes two orders.",
        address: "/lessons/another-service",
        cause: "A response is lost.",
        fix: "Send the same idempotency key with every attempt.",
        cost: "The receiver stores keys and responses.",
        recipe: "idempotency-keys",
    },
    Failure {
        name: "Lost or phantom event",
        symptom: "An order or its event is missing.",
        address: "/lessons/two-systems",
        cause: "A crash comes between commit and publish.",
        fix: "Commit the event to an outbox, and let a relay publish it.",
        cost: "A relay to run, a delay, and duplicates.",
        recipe: "outbox",
    },
    Failure {
        name: "Stale read",
        symptom: "A new order shows up late.",
        address: "/dashboard?scene=read-your-write",
        cause: "The view lags behind the write.",
        fix: "Answer from the write, read the source, or wait for the version.",
        cost: "A waiting read times out in an outage.",
        recipe: "read-your-write",
    },
    Failure {
        name: "Replay repeats effects",
        symptom: "Parcels leave during a rebuild.",
        address: "/dashboard?scene=replay",
        cause: "Old events ship orders again.",
        fix: "Replay into the view alone.",
        cost: "Events must be kept, and the view needs its own handler.",
        recipe: "replay",
    },
];
