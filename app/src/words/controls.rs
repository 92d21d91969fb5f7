//! Labels and help texts for the form controls.

use model::spec::Pace;
use model::spec::retry::Policy;

/// The value of a switch that is off.
pub const NO: &str = "No";
/// The value of a switch that is on.
pub const YES: &str = "Yes";
/// The group of the main settings.
pub const HAPPENS: &str = "Experiment";
/// The group of engines, schedule, speed and seed.
pub const RUNS: &str = "Engines and schedule";
/// The group of retry settings.
pub const RETRIES: &str = "Retries";
/// The group of faults at named steps.
pub const INJECTED_FAULTS: &str = "Injected faults";

/// A strategy that the chosen database does not support.
pub fn not_on(strategy: &str, store: &str) -> String {
    let engine = if store == "sqlite" { "SQLite" } else { "PostgreSQL" };
    format!("{strategy} (not on {engine})")
}

/// A field's label and its line of help.
pub type Field = [&'static str; 2];

/// The retry policy.
pub const POLICY: Field = ["Retry policy", "How long to wait before the next attempt."];
/// The limit of attempts.
pub const ATTEMPTS: Field = ["Maximum attempts", "Includes the first attempt."];
/// The base delay of the policy.
pub const BASE: Field = ["Base delay", "The first delay of the policy, in run time."];
/// The unit of the base delay.
pub const BASE_UNIT: &str = "ms";

/// The placeholder for an example step in a fault's help text.
const AT: &str = "{at}";

/// A fault's help text, with an example from the chosen scenario.
pub fn strikes(help: &str, at: &str) -> String {
    help.replace(AT, at)
}

/// The field for crashes.
pub const CRASH: Field = [
    "Crash before a step",
    "One per line, such as {at}. The process crashes before this step. With @3000 its \
    machine is unreachable for 3 s, and PostgreSQL keeps its locks until it notices.",
];
/// The field for process pauses.
pub const PROCESS_PAUSE: Field = [
    "Pause before a step",
    "One per line, such as {at}. The process pauses before this step for two lease periods.",
];
/// The field for lost responses.
pub const LOST_ANSWER: Field = [
    "Lose a response",
    "One per line, such as {at}. The request succeeds, but its response is lost. The \
    response to a commit can be lost only on PostgreSQL.",
];
/// The field for late responses.
pub const LATE_ANSWER: Field = [
    "Delay a response",
    "One per line, such as {at}. The provider takes 600 ms, longer than the default ack timeout.",
];
/// The field for lost publisher confirms.
pub const LOST_CONFIRM: Field = [
    "Lose a publisher confirm",
    "One per line, such as {at}. The broker stores the message, but the publisher gets no confirm.",
];
/// The field for failed sends.
pub const FAILED_SEND: Field = [
    "Fail a send",
    "One per line, such as {at}. The message does not reach the broker, and the publisher retries it.",
];
/// The field for poison messages.
pub const POISON: Field = [
    "Poison a message",
    "One per line: a publishing step, such as {at}, or a message, such as \
    order-1/event#2. The consumer cannot parse the message.",
];
/// The field for delayed messages.
pub const LATE_MESSAGE: Field = [
    "Delay a message",
    "One per line. The simulated network delays the message by 60 ms, or by the given time, as in {at}@200.",
];
/// The field for duplicated messages.
pub const DOUBLE_MESSAGE: Field =
    ["Duplicate a message", "One per line, such as {at}. The network delivers the message twice."];
/// The field for dropped deliveries.
pub const LOST_MESSAGE: Field = [
    "Drop a delivery",
    "One per line, such as {at}. The first delivery is lost, and the broker redelivers after the ack timeout.",
];
/// The field for dropped acks.
pub const LOST_ACK: Field =
    ["Drop an ack", "One per line, such as {at}. The first ack of this message is lost."];
/// The field for database outages.
pub const CUT_DATABASE: Field = [
    "Disconnect the database",
    "One per line, such as {at}. Before this step, the real TCP connections to \
    PostgreSQL are cut for 60 ms. Not available on SQLite, which runs in this process.",
];
/// The field for broker outages.
pub const CUT_BROKER: Field = [
    "Disconnect the broker",
    "One per line, such as {at}. From this step on, the simulated network drops all traffic for 60 ms.",
];
/// The field for network partitions of the lock service.
pub const CUT_NODE: Field = [
    "Isolate a Raft node",
    "One per line, such as {at}. Before this step, the actor's node is partitioned \
    from the other two for three lease periods. The links are simulated.",
];

/// The help text of the database field.
pub const DATABASE_HELP: &str = "Where the statements run.";
/// The help text of the broker field.
pub const BROKER_HELP: &str = "Stores and delivers the messages. The network in front of it is simulated, so \
    the same seed affects the same messages. NATS redelivers on its own clock, so its timing may vary.";
/// The help text of the lock service field.
pub const LOCKS_HELP: &str = "Grants the leases.";

/// An engine that this server does not have.
pub fn not_here(engine: &str) -> String {
    format!("{engine} (not available)")
}

/// The field for a recorded interleaving.
pub const CHOICES: Field = [
    "Recorded steps",
    "One per line: actor/step#occurrence. In manual mode, they run before your first choice.",
];
/// The help text of the speed field.
pub const PACE_HELP: &str = "How long each step stays on screen. It does not change a scheduled run. In a \
    live run it lengthens the waits, which can change the interleaving.";
/// The help text of the seed field.
pub const SEED_HELP: &str = "Random seed. Timing still varies in live runs.";
/// The button beside the seed.
pub const ROLL_SEED: &str = "Pick a random seed";

/// The accessible name of the slider beside a number.
pub fn slider(label: &str) -> String {
    format!("{label}, slider")
}

/// A number's help text, with its range.
pub fn range(help: &str, (min, max): (u64, u64), unit: &str) -> String {
    format!("{help} {min} to {max}{}{unit}.", if unit.is_empty() { "" } else { " " })
}

/// The label of a speed.
pub fn pace(pace: Pace) -> &'static str {
    match pace {
        Pace::Watch => "Slow: one step at a time",
        Pace::Brisk => "Fast: a few steps per second",
        Pace::Instant => "Instant: no added delay",
    }
}

/// The label of a kind of schedule.
pub fn schedule(kind: &str) -> &'static str {
    match kind {
        "live" => "Live: real concurrency",
        "seeded" => "Seeded: a random interleaving",
        "by-hand" => "Manual: you choose each step",
        _ => "Recorded: a fixed interleaving",
    }
}

/// The help text of a kind of schedule.
pub fn schedule_help(kind: &str) -> String {
    let help = match kind {
        "by-hand" => {
            let minutes = model::journal::manual::IDLE_S_MAX / 60;
            return format!(
                "Each actor has a button that runs its next step. The run ends after {minutes} idle minutes."
            );
        }
        "seeded" => "The seed picks one actor at a time. You can pause the run and step through it.",
        "recorded" => "The actors take the steps listed below, one at a time.",
        _ => "The actors run concurrently, without a scheduler.",
    };
    help.to_owned()
}

/// The label of a retry policy.
pub fn policy(policy: Policy) -> &'static str {
    match policy {
        Policy::None => "None: one attempt only",
        Policy::Immediate => "Immediate: no delay",
        Policy::Fixed => "Fixed: the same delay each time",
        Policy::Exponential => "Exponential: the delay doubles",
        Policy::ExponentialJitter => "Exponential with full jitter: a random delay up to that",
    }
}
/// The group of parameters for the size of a run.
pub const WORKLOAD: &str = "Workload";
/// The group of parameters for the behaviour of the application and its infrastructure.
pub const DESIGN: &str = "Design options";
/// The group of faults that occur at a rate or at a time.
pub const RANDOM_FAULTS: &str = "Fault rates and outages";
/// The label of the list of faults.
pub const FAULT_KIND: &str = "Fault to inject";
/// Adds the picked fault.
pub const ADD_FAULT: &str = "Add fault";
/// Shows the text fields for faults.
pub const AS_TEXT: &str = "Edit as text";
/// The list of places for a fault.
pub const FAULT_PLACE: Field =
    ["At step or message", "After a run, this lists every step that the run took."];

/// A fault in the form.
pub fn fault(kind: &str, place: &str) -> String {
    format!("{kind}: {place}")
}

/// The accessible name of the button that removes a fault.
pub fn remove(fault: &str) -> String {
    format!("Remove \u{201c}{fault}\u{201d}")
}

/// The families of strategies, each with the prefixes of its members' names. The first match counts.
const FAMILIES: [(&str, &[&str]); 23] = [
    ("No protection", &["unprotected", "none", "no-", "arrival-order"]),
    ("Single statement", &["relative-update", "check-constraint", "atomic-update"]),
    ("Isolation levels", &["transaction-only", "read-", "repeatable-read", "serializable"]),
    ("Pessimistic locking", &["row-lock", "counter-skip-locked", "advisory-lock", "locks-"]),
    ("Optimistic locking", &["optimistic", "versions-"]),
    ("Distributed locks", &["distributed-lock"]),
    ("Custom", &["your-own", "stage-by-stage"]),
    ("Single writer", &["single-writer"]),
    ("One row per unit", &["units-"]),
    ("Sagas", &["compensation-", "saga-"]),
    ("Idempotent writes", &["natural", "version-gate"]),
    ("Timestamps and versions", &["newest-timestamp", "version-"]),
    ("Refetch from the source", &["refetch"]),
    ("Partitioning by key", &["partitioned"]),
    ("Models of Kafka clients", &["idempotent-producer", "offsets-"]),
    ("Fewer redeliveries", &["heartbeat"]),
    ("Deduplication outside the transaction", &["memory-cache", "broker-window", "dedup-", "effect-"]),
    ("Inbox", &["inbox"]),
    ("Idempotency keys", &["idempotency-key"]),
    ("Dual write", &["publish-"]),
    ("Outbox with competing relays", &["outbox-competing"]),
    ("Transactional outbox", &["outbox-"]),
    ("Full protection", &["every-stage"]),
];

/// The heading under which a strategy is listed.
pub fn family(strategy: &str) -> &'static str {
    let is_member = |prefixes: &[&str]| prefixes.iter().any(|prefix| strategy.starts_with(prefix));
    FAMILIES.iter().find(|(_, prefixes)| is_member(prefixes)).map_or("Other", |(family, _)| family)
}
