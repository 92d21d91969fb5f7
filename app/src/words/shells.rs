//! Texts for a run that is exported as steps for database shells.

/// The terminal that creates and reads the tables.
pub const OBSERVER: &str = "observer";

/// Identifies the run.
pub fn run(program: &str, scenario: &str, strategy: &str, seed: u64, engine: &str) -> String {
    format!("Interleave {program}: {scenario} under {strategy}, seed {seed}, as it ran on {engine}.")
}

/// Lists the terminals to open.
pub fn terminals(actors: &str) -> String {
    format!("Terminals: {OBSERVER}, {actors}.")
}

/// The instruction for opening the shells of PostgreSQL.
pub const OPEN_PSQL: &str =
    "Open one psql for each, all on the same empty scratch database. Then type the steps in this order.";
/// The instruction for opening the shells of SQLite.
pub const OPEN_SQLITE: &str = "Open one sqlite3 for each, all on the same new file, and make each wait for \
    locks with .timeout 600000. Then type the steps in this order. The shell reports error 517 as 5, its primary \
    code.";
/// The first step on SQLite.
pub const WAL_MODE: &str = "the run used WAL mode, so readers and the writer do not block each other.";
/// The note about blocked steps.
pub const WAITS: &str = "A blocked step returns to its prompt when a later step releases the lock.";
/// The note about deadlocks.
pub const DEADLOCK: &str =
    "Wait two seconds before the step that completes a deadlock, so that it becomes the victim.";
/// The note about live runs.
pub const LIVE: &str = "This run was live, so consecutive steps may have run concurrently. A shell may \
    block or respond differently than described.";

/// Describes the step that completes a deadlock.
pub fn completes_deadlock(description: &str) -> String {
    format!(
        "{description} Wait two seconds before this step, or another transaction becomes the deadlock victim."
    )
}

/// The heading of a step.
pub fn step(number: usize, terminal: &str, words: &str) -> String {
    format!("Step {number} in {terminal}: {words}")
}

/// Describes a blocked statement.
pub fn waits(words: &str) -> String {
    format!("waits. {words}")
}

/// Describes the end of a wait.
pub fn comes_back(actor: &str, words: &str) -> String {
    format!("{actor}'s prompt comes back: {words}")
}

/// The instruction before the database notices an unreachable machine.
pub fn noticed(actor: &str) -> String {
    format!(
        "Leave the shell of {actor} idle for a while: it keeps its locks, and other transactions wait for them. The next step simulates the database noticing."
    )
}

/// Describes an actor's restart.
pub fn new_shell(words: &str) -> String {
    format!("open a new shell. {words}")
}

/// Describes a relay that starts to listen.
pub fn listens(words: &str) -> String {
    format!("{}. This shell shows a notification only after its next statement.", words.trim_end_matches('.'))
}

/// An invariant with its ruling and finding.
pub fn judged(invariant: &str, ruling: &str, found: &str) -> String {
    format!("{invariant} {ruling}: {found}.")
}

/// The last step.
pub const CLEAN_UP: &str = "when you are done, clean up.";

/// The error for a journal without a header.
pub const NO_HEADER: &str = "The journal has no header, so the run's setup is unknown.";
/// The error for a journal without its table definitions.
pub const NO_TABLES: &str = "The journal was written by an older version and does not include its table definitions; start the run again.";
/// The error for a run that sent no SQL.
pub const NOT_BEGUN: &str = "The run ended before its tables were created, so there is nothing to type.";
/// The error for a run with dirty reads on SQLite.
pub const ONE_PROGRAM: &str = "The connections of this run read each other's uncommitted data. SQLite allows \
    that only within one process, and each shell is a separate process.";
/// The error for a run in which a connection was cut.
pub const CUT: &str = "A connection was cut in this run, so a statement may or may not have run. That cannot be reproduced in a shell.";
/// The error for a run that uses change data capture.
pub const READS_LOG: &str =
    "This run reads the database's log through a replication slot, which its steps do not create.";
