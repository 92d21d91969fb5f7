//! Says why a setting can have no effect now.

use model::shop::{KAFKA, Protection, Setting, Stock, Traffic};

use crate::dashboard::setup::Setup;

/// The facts beside the settings that decide whether one matters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Situation {
    pub partitions: u64,
    pub is_carrier_down: bool,
    pub has_outbox_backlog: bool,
}

/// The reason why a setting changes nothing now, and what would make it matter.
pub fn why_idle(setting: Setting, setup: &Setup, now: Situation) -> Option<String> {
    let Setup { protections, traffic, engine } = setup;
    let is_partitioned = protections.is_on(Protection::Routing) || engine.broker == KAFKA;
    let reason = match setting {
        Setting::HotShare | Setting::ClientTimeoutMs if traffic.orders_per_s == 0 => {
            "No customers come: raise the traffic, or press Spike."
        }
        Setting::HotShare if (1..=6).contains(&traffic.hot_share) => "Each of the 16 products has 6% anyway.",
        Setting::HotShare => of_hot_share(setup)?,
        Setting::Attempts | Setting::Backoff | Setting::BackoffMs => of_retries(setting, setup)?,
        Setting::RelayPollMs | Setting::RelayBatch | Setting::RelayLimitPerS
            if !protections.is_on(Protection::Publishing) =>
        {
            "Without the outbox there is no relay."
        }
        Setting::RelayBatch if traffic.relay_poll_ms.is_none() && !now.has_outbox_backlog => {
            "Each commit wakes the relay: choose a poll."
        }
        Setting::Consumers if is_partitioned && traffic.consumers > now.partitions => {
            return Some(format!("{0} partitions give work to only {0} consumers.", now.partitions));
        }
        Setting::Consumers if traffic.handler_ms == 0 => "One is enough: raise the handler time.",
        Setting::HandlerRetryMs if traffic.handler_attempts == 1 => "A single try has no wait.",
        Setting::HandlerAttempts | Setting::HandlerRetryMs if !now.is_carrier_down => {
            "No handler fails: press Carrier down."
        }
        Setting::InboxKeepsS if !protections.is_on(Protection::Dedup) => "The inbox is off.",
        Setting::DuplicateDelayS if !traffic.random_faults => "To get a copy, press Duplicate.",
        _ => return None,
    };
    Some(reason.to_owned())
}

/// Whether a background order still checks its payment when the next one arrives.
const fn overlaps(traffic: &Traffic) -> bool {
    traffic.payment_check_ms * traffic.orders_per_s >= 1_000
}

fn of_hot_share(Setup { protections, traffic, engine }: &Setup) -> Option<&'static str> {
    match protections.stock {
        Stock::AtomicUpdate => Some("An atomic update holds no lock during the check."),
        Stock::RowLock if engine.store == "sqlite" => Some("SQLite locks all products at once."),
        _ => (!overlaps(traffic)).then_some("Orders do not overlap: raise the payment check."),
    }
}

fn of_retries(setting: Setting, Setup { protections, traffic, .. }: &Setup) -> Option<&'static str> {
    Some(match setting {
        _ if protections.stock != Stock::Optimistic => "Only optimistic locking uses these three.",
        Setting::Backoff | Setting::BackoffMs if traffic.attempts == 1 => "A single attempt has no wait.",
        Setting::BackoffMs if traffic.backoff == model::shop::Backoff::Immediate => {
            "An immediate retry does not wait."
        }
        _ if !overlaps(traffic) && !traffic.random_faults => "No order has to retry: press Burst.",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_idle(setting: Setting, traffic: Traffic, partitions: u64) -> bool {
        let now = Situation { partitions, is_carrier_down: false, has_outbox_backlog: false };
        why_idle(setting, &Setup { traffic, ..Setup::default() }, now).is_some()
    }

    #[test]
    fn a_hot_product_matters_once_the_check_outlasts_the_gap_between_orders() {
        let with_check = |payment_check_ms| Traffic { payment_check_ms, ..Traffic::DEFAULT };
        assert_eq!([40, 80].map(|ms| is_idle(Setting::HotShare, with_check(ms), 4)), [true, false]);
    }

    #[test]
    fn a_fifth_consumer_needs_a_fifth_partition() {
        let five = Traffic { consumers: 5, handler_ms: 100, ..Traffic::DEFAULT };
        assert_eq!([4, 5].map(|partitions| is_idle(Setting::Consumers, five, partitions)), [true, false]);
    }
}
