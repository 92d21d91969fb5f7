//! Lists the recipes' statements for pruning and alerts.

macro_rules! operations {
    ($($name:literal),+) => {
        &[$(($name, include_str!(concat!("../../../../recipes/", $name, "/operations.sql")))),+]
    };
}

const OPERATIONS: &[(&str, &str)] =
    operations!("idempotency-keys", "inbox", "early-events", "outbox", "saga", "cache-invalidation");

/// The `operations.sql` of the recipe with this name, if it has one.
pub(crate) fn operations_of(recipe: &str) -> Option<&'static str> {
    OPERATIONS.iter().find(|(name, _)| *name == recipe).map(|(_, sql)| *sql)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::operations_of;
    use crate::reference::recipes::content::RECIPES;

    /// The words after each "alert on", up to the end of their clause.
    fn alerts(text: &str) -> BTreeSet<String> {
        let subject = |rest: &str| rest.split(['.', ',']).next().map(str::to_owned);
        text.to_lowercase().split("alert on ").skip(1).filter_map(subject).collect()
    }

    #[test]
    fn pitfalls_and_queries_name_the_same_alerts() {
        for recipe in RECIPES {
            let queried = alerts(operations_of(recipe.name).unwrap_or_default());
            assert_eq!(alerts(&recipe.pitfalls.join(" ")), queried, "{}", recipe.name);
        }
    }
}
