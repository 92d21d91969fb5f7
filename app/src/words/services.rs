//! Holds the texts of the page about testing a service. Text between backticks is code.

pub const TITLE: &str = "Test your own service";
pub const TAB: &str = "Your own service";
pub const ABOUT: &str = "Find the races, duplicates and lost events in your backend, without changing it. Interleave starts \
    your processes, sits between them and PostgreSQL or the broker, and chooses the order of their steps.";
/// Other words under which search finds the page.
pub const ALSO: [&str; 8] = [
    "interleave test",
    "test my service",
    "test my backend",
    "test my API",
    "ORM",
    "integration test",
    "concurrent requests",
    "Prisma, Django, SQLAlchemy, ActiveRecord",
];

pub const REPORT: &str = "A real finding";
pub const REPORT_ABOUT: &str = "`examples/events` is a small TypeScript system: an API, an outbox relay, Kafka and two \
    consumers. It works until a rebalance comes while billing handles a $49 order.";
/// The command that made the report.
pub const EXAMPLE_COMMAND: &str = "interleave test double-charge.toml --engine postgres=temporary";
pub const BROKEN: &str = "Broken";
pub const RECIPE: &str = "Open the recipe";
pub const CHANGED: &str = "What changed";

/// The wrong value, with the name of the anomaly.
pub fn finding(headline: &str, anomaly: &str) -> String {
    format!("{headline} ({anomaly})")
}

pub fn fix(sentence: &str) -> String {
    format!("Fix: {sentence}")
}

/// A cell that a step changed.
pub fn update(column: &str, old: &str, new: &str) -> String {
    format!("{column} {old} \u{2192} {new}")
}

/// Each with its heading.
pub const FACTS: [(&str, &str); 3] = [
    (
        "It searches the orders",
        "Concurrent requests, redeliveries, crashes and expired leases are tried in every order up to a bound. Your \
         invariants are checked after each run, and `--replay` repeats the run that breaks one.",
    ),
    (
        "Any language, any ORM",
        "It works at the wire protocols of PostgreSQL and Redis. Stand-ins for Kafka, RabbitMQ and SQS are built in, \
         so you install no broker. In CI, the exit code fails the job.",
    ),
    (
        "It finds real bugs",
        "It finds published races in unchanged releases of better-auth, Casbin's adapter for GORM, django-oscar and \
         Vendure, each within 30 runs.",
    ),
];

pub const START: &str = "Three commands";
/// Each command, with what it is for.
pub const COMMANDS: [(&str, &str); 3] = [
    ("interleave test --init", "In your service's folder, write a commented test file. Then fill it in."),
    (
        "interleave test interleave.toml --engine postgres=temporary",
        "Run it. `temporary` starts a throw-away server from PostgreSQL's installed programs; a URL works too.",
    ),
    ("interleave test interleave.toml --engine postgres=temporary --ui", "Watch it in the browser."),
];

pub const LIVE: &str = "Your own system, live";
pub const LIVE_ITEMS: [&str; 3] = [
    "`--ui` draws the flow from what it observes: which process wrote or read which table, queue or topic.",
    "A trigger, such as a duplicate or a crash, makes one run that you can watch.",
    "Save a source file, and the run is repeated. The page shows the result before your edit beside the one after it.",
];

pub const BLIND: &str = "What it cannot see";
pub const BLIND_ITEMS: [&str; 4] = [
    "Brokers, caches and lock services other than RabbitMQ, Kafka, SQS and Redis. Their calls are not interleaved, and their data is not reset.",
    "State inside your process, such as a cache or a mutex. By default each session gets its own process, like replicas behind a load balancer.",
    "Databases other than PostgreSQL. For MySQL or SQLite, paste the SQL into the playground.",
    "Interleavings beyond the bound that the report states. A result of `holds` is not a proof.",
];

pub const MORE: &str = "Read on";
pub const MORE_ITEMS: [&str; 2] = [
    "`examples/` in the repository has this system and a shop in TypeScript and Python, with their bugs and fixes.",
    "`docs/test/tutorial.md` leads from your own project to a CI job. `docs/reference/test-file.md` lists every key of the test file.",
];
pub const PLAYGROUND: &str = "Only have SQL? Use the playground";

pub const FILE: &str = "The test behind the finding";
pub const FILE_NAME: &str = "examples/events/double-charge.toml";

/// The saved report's finding in one line, for the home page.
pub fn example(headline: &str, anomaly: &str) -> String {
    format!("In our example it finds: {}.", finding(headline, anomaly))
}
