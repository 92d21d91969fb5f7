//! Lists the strategies for an order that spans three services.

use super::{About, EVERY_STORE, GuaranteeDecl, Play, Strategy};

/// The assumption that one coordinator bypasses the strategy.
const ONE_ASIDE: &str = "one coordinator bypasses the strategy: it keeps no log and never compensates";

registry! {
    "checkout" in "checkout", check_out:
    no_compensation,
    compensation_in_memory,
    saga_log,
}
