//! Lists the designs that the crash matrix compares, each a strategy with its parameters.

use model::spec::catalog::Design;

/// A design's definition.
struct DesignDef {
    scenario: &'static str,
    title: &'static str,
    strategy: &'static str,
    settings: &'static [(&'static str, u64)],
}

/// The dual-write scenario.
const ORDERS: &str = "order-placed";
/// The duplicate payments scenario.
const PAYMENTS: &str = "payments";
/// The saga scenario.
const CHECKOUT: &str = "checkout";
/// The end-to-end scenario.
const SHOP: &str = "shop";
/// Protects all stages but the last two.
const ALL_BUT_INBOX: &[(&str, u64)] =
    &[("request", 3), ("handed_on", 2), ("queue", 1), ("receipt", 0), ("sequence", 0)];
/// The warehouse has no inbox.
const NO_INBOX: &[(&str, u64)] = &[("keeps_inbox", 0)];
/// The warehouse has an inbox.
const INBOX: &[(&str, u64)] = &[("keeps_inbox", 1)];
/// The charge is a row in the same database.
const LEDGER_ROW: &[(&str, u64)] = &[("effect", 0)];
/// The charge is a call to the provider.
const PROVIDER_CALL: &[(&str, u64)] = &[("effect", 1)];

/// All designs by scenario, from the weakest to the strongest.
const ALL: &[DesignDef] = &[
    of(ORDERS, "Publish before commit", "publish-before-commit", INBOX),
    of(ORDERS, "Publish after commit", "publish-after-commit", INBOX),
    of(ORDERS, "Outbox, no inbox", "outbox-polling", NO_INBOX),
    of(ORDERS, "Outbox + inbox", "outbox-polling", INBOX),
    of(PAYMENTS, "Unprotected", "none", LEDGER_ROW),
    of(PAYMENTS, "Store ID, then charge", "dedup-then-effect", LEDGER_ROW),
    of(PAYMENTS, "Charge, then store ID", "effect-then-dedup", LEDGER_ROW),
    of(PAYMENTS, "Inbox", "inbox", LEDGER_ROW),
    of(PAYMENTS, "Inbox, provider call", "inbox", PROVIDER_CALL),
    of(PAYMENTS, "Idempotency key, provider call", "idempotency-key", PROVIDER_CALL),
    of(CHECKOUT, "No compensation", "no-compensation", &[]),
    of(CHECKOUT, "Compensation in memory", "compensation-in-memory", &[]),
    of(CHECKOUT, "Saga log", "saga-log", &[]),
    of(SHOP, "No protection", "no-stage", &[]),
    of(SHOP, "Outbox only", "outbox-alone", &[]),
    of(SHOP, "Outbox + idempotency keys", "stage-by-stage", ALL_BUT_INBOX),
    of(SHOP, "All stages protected", "every-stage", &[]),
];

const fn of(
    scenario: &'static str,
    title: &'static str,
    strategy: &'static str,
    settings: &'static [(&'static str, u64)],
) -> DesignDef {
    DesignDef { scenario, title, strategy, settings }
}

/// Returns the designs of a scenario, or none if it is not about crashes.
pub(crate) fn listed(scenario: &str) -> Vec<Design> {
    let here = ALL.iter().filter(|listed| listed.scenario == scenario);
    let design = |listed: &DesignDef| Design {
        title: listed.title.into(),
        strategy: listed.strategy.into(),
        settings: listed.settings.iter().map(|&(setting, value)| (setting.to_owned(), value)).collect(),
    };
    here.map(design).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::content::catalog::{Missing, catalog};

    #[test]
    fn designs_name_known_strategies_and_settings() {
        let catalog = catalog(Missing::default());
        for listed in ALL {
            let label = format!("{} {}", listed.scenario, listed.title);
            assert!(catalog.strategy(listed.scenario, listed.strategy).is_some(), "{label}");
            let card = catalog.scenarios.iter().find(|card| card.name == listed.scenario).expect(&label);
            for (name, value) in listed.settings {
                let setting = card.settings.iter().find(|setting| setting.name == *name).expect(&label);
                assert!((setting.min..=setting.max).contains(value), "{label}: {name}");
            }
        }
    }
}
