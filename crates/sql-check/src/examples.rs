//! The gallery: well-known races, each with a plausible fix that still breaks and a fix that holds.
//!
//! An example is a script in the folder beside this file. Its first comment line is its title, and its second is its
//! description. The tests check every verdict.

use serde::Serialize;

use super::{Database, Verdict};

/// A race and its fixes.
#[derive(Debug, Clone, Serialize)]
pub struct Problem {
    /// A stable name, for addresses.
    pub name: &'static str,
    /// The race's usual name.
    pub title: &'static str,
    /// The situation, in one line.
    pub description: &'static str,
    /// The bug, then the wrong fix, then one or more right fixes. A scene's twin has no wrong fix.
    pub examples: Vec<Example>,
}

/// What an example shows of its problem.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The code as people first write it.
    Bug,
    /// A plausible fix that still breaks.
    WrongFix,
    /// A fix that holds.
    Fix,
}

/// One script of the gallery.
#[derive(Debug, Clone, Serialize)]
pub struct Example {
    /// A stable name, unique in the gallery.
    pub name: &'static str,
    /// The approach that it takes.
    pub title: &'static str,
    /// What happens, in one line.
    pub description: &'static str,
    /// Its place in its problem.
    pub role: Role,
    /// The database that it is written for.
    pub database: Database,
    /// Its verdict on that database.
    pub expected: Verdict,
    /// The script.
    pub text: &'static str,
}

fn problem(
    name: &'static str,
    title: &'static str,
    description: &'static str,
    files: &[(&'static str, &'static str)],
) -> Problem {
    let wrong_fix = (files.len() > 2).then_some(Role::WrongFix);
    let roles = std::iter::once(Role::Bug).chain(wrong_fix).chain(std::iter::repeat(Role::Fix));
    let examples = files.iter().zip(roles).map(|(&(name, text), role)| {
        let comment = |line: usize| text.lines().nth(line).unwrap_or_default().trim_start_matches("-- ");
        Example {
            name,
            title: comment(0),
            description: comment(1),
            role,
            database: comment(2).trim_start_matches("@database ").parse().unwrap_or_default(),
            expected: if role == Role::Fix { Verdict::Holds } else { Verdict::Broken },
            text,
        }
    });
    Problem { name, title, description, examples: examples.collect() }
}

macro_rules! files {
    ($($name:expr),+ $(,)?) => { &[$(($name, include_str!(concat!("examples/", $name, ".sql")))),+] };
}

/// All problems. Those on SQLite, which need nothing installed, come first.
pub fn problems() -> &'static [Problem] {
    static PROBLEMS: std::sync::OnceLock<Vec<Problem>> = std::sync::OnceLock::new();
    PROBLEMS.get_or_init(|| {
        [writes_on_sqlite(), events_on_sqlite(), stuck_work_on_sqlite(), on_postgres(), on_mysql()].concat()
    })
}

/// The examples of all problems.
pub fn all() -> impl Iterator<Item = &'static Example> {
    problems().iter().flat_map(|problem| &problem.examples)
}

/// The example or the twin's script with this name.
pub fn find(name: &str) -> Option<&'static Example> {
    all().chain(twins().iter().flat_map(|twin| &twin.examples)).find(|example| example.name == name)
}

/// The twins of the dashboard's scenes. Each has a scene's bug and its fix, with the statements of their listings.
pub fn twins() -> &'static [Problem] {
    macro_rules! twin {
        ($name:literal, $title:literal, $description:literal) => {
            problem($name, $title, $description, files![$name, concat!($name, "-fixed")])
        };
    }
    static TWINS: std::sync::OnceLock<Vec<Problem>> = std::sync::OnceLock::new();
    TWINS.get_or_init(|| {
        vec![
            twin!(
                "scene-lost-update",
                "Scene: Lost update",
                "Two customers buy the last unit at the same moment."
            ),
            twin!(
                "scene-row-lock",
                "Scene: Waiting for a lock",
                "Two orders want the same row. This needs PostgreSQL, because SQLite has no row locks."
            ),
            twin!(
                "scene-fencing",
                "Scene: A lock that expires",
                "Two orders take a lease, which can expire at any moment."
            ),
            twin!(
                "scene-compensation",
                "Scene: Compensation",
                "A cancellation is delivered twice while another customer buys."
            ),
            twin!(
                "scene-late-event",
                "Scene: A late event",
                "Two consumers write events of one order into a view."
            ),
            twin!(
                "scene-gap",
                "Scene: A gap in the versions",
                "Unlike the scene's events, these carry changes, so none may be skipped. This needs PostgreSQL."
            ),
            twin!(
                "scene-retried-request",
                "Scene: A retried request",
                "A customer retries, perhaps while the first request still runs."
            ),
            twin!("scene-second-delivery", "Scene: A second delivery", "Two consumers get the same event."),
            twin!(
                "scene-dual-write",
                "Scene: A crash after the commit",
                "A service commits an order and publishes its event, and may crash at any moment."
            ),
        ]
    })
}

fn writes_on_sqlite() -> Vec<Problem> {
    vec![
        problem(
            "lost-update",
            "Lost update",
            "Two buyers read the stock, subtract one and write it back.",
            files![
                "lost-update",
                "lost-update-late-transaction",
                "lost-update-atomic",
                "lost-update-begin-immediate"
            ],
        ),
        problem(
            "get-or-create",
            "Get or create",
            "Two requests look for a label and create it if it is missing.",
            files!["get-or-create", "get-or-create-unique-index", "get-or-create-upsert"],
        ),
        problem(
            "stale-cache",
            "Stale cache",
            "A reader fills a cache while a writer changes the price. A table stands for the cache.",
            files![
                "stale-cache",
                "stale-cache-evict-after-commit",
                "stale-cache-lease",
                "stale-cache-generation"
            ],
        ),
        problem(
            "optimistic-locking",
            "Optimistic locking",
            "Two writers add to a bill that has a version column.",
            files!["optimistic-locking", "optimistic-locking-no-retry", "optimistic-locking-retry"],
        ),
        problem(
            "double-charge",
            "Double charge",
            "A client sends the same payment twice with one idempotency key.",
            files!["double-charge", "double-charge-ignore-conflict", "double-charge-claim-key"],
        ),
        problem(
            "overdraft",
            "Overdraft",
            "Two withdrawals of 70 meet a balance of 100.",
            files!["overdraft", "overdraft-atomic-decrement", "overdraft-guarded-update"],
        ),
        problem(
            "database-is-locked",
            "Database is locked",
            "Two deposits read a balance and then write it. SQLite has one writer at a time.",
            files![
                "database-is-locked",
                "database-is-locked-autocommit",
                "database-is-locked-begin-immediate"
            ],
        ),
        problem(
            "expired-lease",
            "Expired lease",
            "A lease passes to a new holder while the old one is still at work.",
            files!["expired-lease", "expired-lease-fence-on-write", "expired-lease-fence-first"],
        ),
    ]
}

fn events_on_sqlite() -> Vec<Problem> {
    vec![
        problem(
            "stale-event",
            "Stale event",
            "Two consumers apply two events of one order to a view.",
            files!["stale-event", "stale-event-read-first", "stale-event-version-check"],
        ),
        problem(
            "deleted-row-returns",
            "Deleted row returns",
            "An update of a customer arrives after the event that deleted it.",
            files!["deleted-row-returns", "deleted-row-returns-flag", "deleted-row-returns-tombstone"],
        ),
        problem(
            "saga-step",
            "Saga step",
            "A paid order is shipped and cancelled at the same time. A table stands for the services.",
            files!["saga-step", "saga-step-check-after", "saga-step-log-first"],
        ),
        problem(
            "publish-before-commit",
            "Publish before commit",
            "An event overtakes the write that it announces. A table stands for the broker.",
            files![
                "publish-before-commit",
                "publish-before-commit-create-first",
                "publish-before-commit-outbox"
            ],
        ),
        problem(
            "compensation-overtakes",
            "Early compensation",
            "A saga gives up on a slow booking, and its compensation arrives before the booking does.",
            files![
                "compensation-overtakes",
                "compensation-overtakes-retry",
                "compensation-overtakes-tombstone"
            ],
        ),
    ]
}

fn stuck_work_on_sqlite() -> Vec<Problem> {
    vec![
        problem(
            "blocked-outbox",
            "Blocked outbox",
            "One event is too large to publish. A table stands for the broker.",
            files!["blocked-outbox", "blocked-outbox-park-row", "blocked-outbox-park-key"],
        ),
        problem(
            "abandoned-idempotency-key",
            "Abandoned idempotency key",
            "A payment is sent twice, and one attempt dies. A table stands for the provider.",
            files![
                "abandoned-idempotency-key",
                "abandoned-idempotency-key-start-again",
                "abandoned-idempotency-key-take-over"
            ],
        ),
        problem(
            "failed-compensation",
            "Failed compensation",
            "A saga must refund while the payment service is down. A table stands for that service.",
            files!["failed-compensation", "failed-compensation-retry", "failed-compensation-stay-open"],
        ),
    ]
}

fn on_postgres() -> Vec<Problem> {
    vec![
        problem(
            "read-committed",
            "Lost update in a transaction",
            "Two buyers read and write the stock at READ COMMITTED, PostgreSQL's default.",
            files![
                "lost-update-read-committed",
                "lost-update-lock-without-transaction",
                "lost-update-for-update",
                "lost-update-repeatable-read-postgres"
            ],
        ),
        problem(
            "double-booking",
            "Double booking",
            "Two guests book one room for hours that overlap.",
            files!["double-booking", "double-booking-for-update", "double-booking-exclusion"],
        ),
        problem(
            "write-skew",
            "Write skew",
            "Two doctors each go off call if the other is still on.",
            files!["write-skew", "write-skew-repeatable-read", "write-skew-serializable"],
        ),
        problem(
            "foreign-key-deadlock",
            "Foreign key deadlock",
            "One transaction locks a project and its tasks while another adds a task.",
            files!["foreign-key-deadlock", "foreign-key-weaker-child-lock", "foreign-key-no-key-update"],
        ),
        problem(
            "job-limit",
            "Job limit",
            "Workers take jobs from a queue, and at most one job may run at a time.",
            files!["job-limit", "job-limit-one-statement", "job-limit-lock-queue"],
        ),
        problem(
            "transfer-deadlock",
            "Transfer deadlock",
            "Two transfers move money between the same accounts in opposite directions.",
            files!["transfer-deadlock", "transfer-lock-source-first", "transfer-lock-in-order"],
        ),
        problem(
            "outbox-relays",
            "Competing outbox relays",
            "Two relays publish two events of one order. A table stands for the broker.",
            files!["outbox-relays", "outbox-relays-skip-locked", "outbox-relays-oldest-per-key"],
        ),
        problem(
            "early-unlock",
            "Early unlock",
            "Two buyers take a lock of the application. An advisory lock stands for it.",
            files!["early-unlock", "early-unlock-read-first", "early-unlock-around-transaction"],
        ),
    ]
}

fn on_mysql() -> Vec<Problem> {
    vec![
        problem(
            "innodb-repeatable-read",
            "Lost update on InnoDB",
            "REPEATABLE READ prevents a lost update on PostgreSQL, but not on MySQL.",
            files![
                "lost-update-repeatable-read-mysql",
                "lost-update-share-lock-mysql",
                "lost-update-for-update-mysql"
            ],
        ),
        problem(
            "gap-lock",
            "Gap lock deadlock",
            "Two requests lock a missing row on InnoDB, and then insert it.",
            files!["gap-lock", "gap-lock-read-committed", "gap-lock-upsert"],
        ),
        problem(
            "catch-and-select",
            "Catch and select",
            "Two requests create one tag in a transaction on InnoDB, as an ORM's find-or-create does.",
            files!["catch-and-select", "catch-and-select-snapshot", "catch-and-select-locking-read"],
        ),
    ]
}
