//! Maps strategies and lessons to their recipes.
//!
//! The browser's program uses these tables. They hold only names, so that the recipes' texts stay out of it.

/// Strategies as `scenario/strategy`, each with its recipe.
pub const STRATEGIES: &[(&str, &str)] = &[
    ("stock/optimistic", "optimistic-locking"),
    ("stock/row-lock", "row-locks"),
    ("transfer/locks-on-all-read", "row-locks"),
    ("stock/distributed-lock-fenced", "fenced-lease"),
    ("payments/idempotency-key", "idempotency-keys"),
    ("payments/inbox", "inbox"),
    ("order-status/version-ignore-stale", "version-check"),
    ("order-status/partitioned-versioned", "version-check"),
    ("order-status/version-buffer", "early-events"),
    ("order-placed/outbox-polling", "outbox"),
    ("order-placed/outbox-competing", "outbox"),
    ("order-placed/outbox-competing-by-key", "outbox"),
    ("checkout/saga-log", "saga"),
];

/// Lessons, each with its recipe.
pub const LESSONS: &[(&str, &str)] = &[
    ("versions", "optimistic-locking"),
    ("wait-your-turn", "row-locks"),
    ("leases", "fenced-lease"),
    ("another-service", "idempotency-keys"),
    ("once-more", "inbox"),
    ("out-of-order", "version-check"),
    ("two-systems", "outbox"),
    ("relay", "outbox"),
    ("undo", "saga"),
];

/// The name of a strategy's recipe.
pub fn of_strategy(scenario: &str, strategy: &str) -> Option<&'static str> {
    let found = STRATEGIES.iter().find(|(path, _)| path.split_once('/') == Some((scenario, strategy)));
    found.map(|(_, recipe)| *recipe)
}

/// The name of a lesson's recipe.
pub fn of_lesson(lesson: &str) -> Option<&'static str> {
    LESSONS.iter().find(|(name, _)| *name == lesson).map(|(_, recipe)| *recipe)
}
