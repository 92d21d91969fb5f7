//! Maps strategies and lessons to their recipes, and a recipe to its subject.
//!
//! The browser's program uses this table. It holds only names, so that the recipes' texts stay out of it.

use leptos::prelude::*;

use crate::learn::lessons::provided::served_lessons;
use crate::learn::subject::{self, Page, Subject};
use crate::platform::reactive::Each;
use crate::platform::static_site::StaticSite;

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

/// The name of a strategy's recipe.
pub(crate) fn of_strategy(scenario: &str, strategy: &str) -> Option<&'static str> {
    let found = STRATEGIES.iter().find(|(path, _)| path.split_once('/') == Some((scenario, strategy)));
    found.map(|(_, recipe)| *recipe)
}

/// The name of the recipe in a lesson's file. Only the server knows it.
pub(crate) fn in_lesson(lesson: &str) -> Option<String> {
    served_lessons().get(lesson)?.recipe.clone()
}

/// Renders a recipe's strip. A static host ignores `subject`, so there `static-site.js` chooses among templates.
pub(super) fn strip(recipe: &str) -> AnyView {
    let template = |subject: &Subject| {
        view! { <template class="other-subject">{subject.strip(Page::Recipe)}</template> }.into_any()
    };
    let others =
        StaticSite::current().map(|_| Subject::sharing(Page::Recipe, recipe).skip(1).map(template).each());
    (subject::strip(Page::Recipe, recipe), others).into_any()
}
