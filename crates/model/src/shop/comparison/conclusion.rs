//! Draws the conclusion from a comparison's rows, and gives a reason only where the rows show it.

use serde::{Deserialize, Serialize};

use super::{CHECK_MS, CLIENTS, CONTENDED, Comparison, Measurement, SPREAD, Stock};

/// A difference counts from this many standard errors.
const STANDARD_ERRORS_MIN: u64 = 3;
/// A difference must also exceed this share of the higher rate. Rows are measured one after another, and their
/// standard errors do not show how the machine's load has changed in between.
const DIFFERENCE_MIN_PERCENT: u64 = 30;
/// The rate of clients that wait for nothing but the payment check. The atomic update comes close on an idle machine.
const UNHINDERED_PER_S: u64 = CLIENTS * 1_000 / CHECK_MS;

/// One row's throughput against another's.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemPace"))]
#[serde(rename_all = "kebab-case")]
pub enum Pace {
    /// Clearly more orders a second.
    Faster,
    /// The measurement cannot tell the two apart.
    WithinNoise,
    /// Clearly fewer orders a second.
    Slower,
}

/// How the protections without a lock fared against the row lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemConclusion"))]
pub struct Conclusion {
    /// Optimistic locking, on 16 products.
    pub optimistic_spread: Pace,
    /// Optimistic locking, on one product.
    pub optimistic_contended: Pace,
    /// The atomic update, on one product.
    pub atomic_contended: Pace,
}

/// What explains a row's throughput.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// Nothing is held during the payment check, and no attempt met a conflict.
    NoConflicts,
    /// The checks overlap, but most attempts then meet a conflict and start again.
    WastedAttempts,
    /// The check runs before the one statement that locks the row. Not every rule allows that.
    CheckOutsideLock,
    /// An order keeps its connection during the check, and all connections were in use.
    ConnectionsHeld,
    /// SQLite locks the whole database, so orders for different products take turns too.
    DatabaseLocked,
    /// Each writer handles one order at a time, and all writers were busy.
    WritersBusy,
    /// The orders for one product take turns, at its lock or at its writer.
    OneAtATime,
}

impl Measurement {
    /// This row's throughput against another's.
    pub fn pace(&self, other: &Self) -> Pace {
        let square = |number: u64| number.saturating_mul(number);
        let error = square(self.noise_per_s).saturating_add(square(other.noise_per_s)).isqrt();
        let least = self.orders_per_s.max(other.orders_per_s).saturating_mul(DIFFERENCE_MIN_PERCENT) / 100;
        if self.orders_per_s.abs_diff(other.orders_per_s) <= least.max(STANDARD_ERRORS_MIN * error) {
            Pace::WithinNoise
        } else if self.orders_per_s > other.orders_per_s {
            Pace::Faster
        } else {
            Pace::Slower
        }
    }
}

impl Comparison {
    /// The conclusion of a comparison that has finished without an error.
    pub fn conclusion(&self) -> Option<Conclusion> {
        if !self.finished || self.error.is_some() {
            return None;
        }
        let pace =
            |stock, products| Some(self.row(stock, products)?.pace(self.row(Stock::RowLock, products)?));
        Some(Conclusion {
            optimistic_spread: pace(Stock::Optimistic, SPREAD)?,
            optimistic_contended: pace(Stock::Optimistic, CONTENDED)?,
            atomic_contended: pace(Stock::AtomicUpdate, CONTENDED)?,
        })
    }

    /// Ends the comparison, and judges its rows unless an error has cut them short.
    pub fn finish(&mut self, error: Option<String>) {
        (self.finished, self.error) = (true, error);
        self.conclusion = self.conclusion();
        let is_slow =
            |row: &Measurement| row.stock == Stock::AtomicUpdate && row.orders_per_s < UNHINDERED_PER_S / 2;
        self.overloaded = self.error.is_none() && (self.overloaded || self.rows.iter().any(is_slow));
    }

    /// The reason for a row's throughput; `None` unless its retries and overlapping checks bear one out.
    pub fn reason(&self, row: &Measurement) -> Option<Reason> {
        let (at_once, is_spread) = (row.checks_at_once, row.products > CONTENDED);
        let holds_nothing = at_once > self.connections && row.retries == 0;
        Some(match row.stock {
            Stock::Optimistic if holds_nothing => Reason::NoConflicts,
            Stock::Optimistic if at_once > 1 && row.retries > row.orders => Reason::WastedAttempts,
            Stock::AtomicUpdate if holds_nothing => Reason::CheckOutsideLock,
            Stock::RowLock | Stock::DistributedLock | Stock::SingleWriter if !is_spread && at_once == 1 => {
                Reason::OneAtATime
            }
            _ if !is_spread => return None,
            Stock::RowLock if at_once == 1 && self.store == "sqlite" => Reason::DatabaseLocked,
            Stock::RowLock | Stock::DistributedLock if at_once == self.connections => Reason::ConnectionsHeld,
            Stock::SingleWriter if at_once == self.writers => Reason::WritersBusy,
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(stock: Stock, products: u64, orders_per_s: u64) -> Measurement {
        Measurement { orders_per_s, orders: 2 * orders_per_s, ..Measurement::new(stock, products) }
    }

    fn on(store: &str, rows: Vec<Measurement>) -> Comparison {
        Comparison {
            finished: true,
            rows,
            store: store.into(),
            connections: 6,
            writers: 4,
            ..Comparison::default()
        }
    }

    #[test]
    fn a_small_or_unsteady_difference_is_within_the_noise() {
        let rate = |rate, noise_per_s| Measurement { noise_per_s, ..row(Stock::RowLock, SPREAD, rate) };
        assert_eq!(rate(19, 0).pace(&rate(23, 0)), Pace::WithinNoise);
        assert_eq!(rate(0, 0).pace(&rate(0, 0)), Pace::WithinNoise);
        assert_eq!(rate(275, 60).pace(&rate(121, 5)), Pace::WithinNoise);
        assert_eq!(rate(275, 9).pace(&rate(121, 5)), Pace::Faster);
        assert_eq!(rate(121, 5).pace(&rate(275, 9)), Pace::Slower);
    }

    #[test]
    fn the_conclusion_follows_the_rows_and_needs_a_whole_comparison() {
        let rows = vec![
            row(Stock::Optimistic, SPREAD, 50),
            row(Stock::RowLock, SPREAD, 120),
            row(Stock::Optimistic, CONTENDED, 90),
            row(Stock::RowLock, CONTENDED, 23),
            row(Stock::AtomicUpdate, CONTENDED, 24),
        ];
        let whole = on("postgres", rows.clone());
        let expected = Conclusion {
            optimistic_spread: Pace::Slower,
            optimistic_contended: Pace::Faster,
            atomic_contended: Pace::WithinNoise,
        };
        assert_eq!(whole.conclusion(), Some(expected));
        assert_eq!(on("postgres", rows[1..].to_vec()).conclusion(), None);
        assert_eq!(Comparison { finished: false, ..whole.clone() }.conclusion(), None);
        assert_eq!(Comparison { error: Some("stopped".into()), ..whole }.conclusion(), None);
    }

    #[test]
    fn a_slow_atomic_update_reveals_an_overloaded_machine() {
        for (rate, overloaded) in [(UNHINDERED_PER_S * 3 / 4, false), (UNHINDERED_PER_S / 4, true)] {
            let mut comparison =
                on("sqlite", vec![row(Stock::RowLock, SPREAD, 12), row(Stock::AtomicUpdate, SPREAD, rate)]);
            comparison.finish(None);
            assert_eq!(comparison.overloaded, overloaded);
        }
    }

    #[test]
    fn a_reason_needs_its_evidence() {
        for (store, stock, products, checks_at_once, retries, expected) in [
            ("sqlite", Stock::RowLock, SPREAD, 1, 0, Some(Reason::DatabaseLocked)),
            ("postgres", Stock::RowLock, SPREAD, 1, 0, None),
            ("postgres", Stock::RowLock, SPREAD, 6, 0, Some(Reason::ConnectionsHeld)),
            ("postgres", Stock::RowLock, CONTENDED, 6, 0, None),
            ("postgres", Stock::DistributedLock, SPREAD, 16, 0, None),
            ("postgres", Stock::Optimistic, CONTENDED, 16, 300, Some(Reason::WastedAttempts)),
            ("postgres", Stock::Optimistic, CONTENDED, 16, 3, None),
            ("postgres", Stock::AtomicUpdate, CONTENDED, 1, 0, None),
        ] {
            let row = Measurement { checks_at_once, retries, ..row(stock, products, 20) };
            assert_eq!(on(store, Vec::new()).reason(&row), expected, "{store}: {row:?}");
        }
    }
}
