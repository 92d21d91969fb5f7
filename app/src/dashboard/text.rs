//! Holds the text that several of the dashboard's views share, and formats their numbers.

pub(crate) mod cards;
pub mod integrity;
pub(crate) mod protections;
pub(crate) mod race;
pub(crate) mod repairs;
pub(crate) mod scenes;
pub(crate) mod verdicts;

use std::ops::RangeInclusive;

use model::shop::{EngineNames, KAFKA, RABBITMQ};

pub(crate) const FLASH_SALE: &str = "Flash sale";
pub(crate) const BUY: &str = "Buy";

pub(crate) const TITLE: &str = "Dashboard";
pub(crate) const NO_SCRIPT: &str = "The dashboard needs JavaScript to start a shop and follow it.";

pub(crate) const RESET: &str = "Reset";
pub(crate) const CLOSE: &str = "Close";
pub(crate) const DISMISS: &str = "Dismiss";
pub(crate) const LOADING: &str = "Loading\u{2026}";

pub(crate) const NO_TEACHER: &str = "The teacher's shop is not available right now.";

pub(crate) const COPY: &str = "Copy";
pub(crate) const COPIED: &str = "Copied";
pub(crate) const COPY_MANUALLY: &str = "Select it to copy";

/// Formats a whole number with thousands separators.
pub fn number(value: f64) -> String {
    let mut digits = (value.round() as u64).to_string();
    for index in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(index, ',');
    }
    digits
}

/// A count with thousands separators, and its noun.
pub(crate) fn many(count: u64, one: &str, several: &str) -> String {
    format!("{} {}", number(count as f64), if count == 1 { one } else { several })
}

/// A control's help, with its keyboard shortcut.
pub(crate) fn with_key(help: &str, key: &str) -> String {
    format!("{help} Key: {key}")
}

/// The names of the shop's engines.
pub fn engines(names: &EngineNames) -> String {
    let names = [&names.store, &names.broker, &names.locks].map(String::as_str);
    names.into_iter().filter(|name| !name.is_empty()).collect::<Vec<_>>().join(" \u{b7} ")
}

/// The error for an invalid value in the URL.
pub(crate) fn ignored(key: &str, value: &str, expected: &str) -> String {
    format!("{key}={value} in the address was ignored: it must be {expected}.")
}

/// Describes the valid values of a number.
pub(crate) fn number_in(range: &RangeInclusive<u64>) -> String {
    format!("a whole number from {} to {}", range.start(), range.end())
}

/// Whether the shop runs on Kafka or RabbitMQ.
pub(crate) fn is_external(broker: &str) -> bool {
    [KAFKA, RABBITMQ].contains(&broker)
}

/// A consumer's label; `index` counts from 0.
pub(crate) fn consumer(index: u8) -> String {
    format!("consumer {}", u32::from(index) + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated() {
        assert_eq!(
            [0.4, 999.0, 1_000.0, 123_456.0, 1_234_567.0].map(number),
            ["0", "999", "1,000", "123,456", "1,234,567"]
        );
    }
}
