//! Judges the stock's protections against the row lock, and gives a reason only where the rows show it.

use std::cmp::Ordering;

use text::counted;

use super::{CLIENTS, CONTENDED, Comparison, Key, Load, Measurement, Statement};
use crate::shop::{Protection, Stock, stock_name};

/// Says why SQLite's "row lock" is none.
pub const NO_ROW_LOCKS: &str =
    "SQLite has no row locks, so its lock stops the orders for all products. PostgreSQL locks one row.";

/// One row's throughput against another's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// Clearly more orders a second.
    Faster,
    /// The measurement cannot tell the two apart.
    WithinNoise,
    /// Clearly fewer orders a second.
    Slower,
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

impl Comparison {
    /// Whether a protection is SQLite's lock of the whole database, in place of a row lock.
    pub fn is_database_lock(&self, stock: Stock) -> bool {
        stock == Stock::RowLock && self.store == "sqlite"
    }

    /// Whether clients that wait for nothing but their payment check were far slower than that check allows.
    pub(super) fn has_slow_atomic_update(&self) -> bool {
        let is_slow = |row: &Measurement| {
            let check_ms = self.plan.of_row(&row.value).traffic.payment_check_ms;
            row.stock == Stock::AtomicUpdate
                && check_ms >= 80
                && row.orders_per_s < CLIENTS * 1_000 / check_ms / 2
        };
        matches!(self.plan.asks().load, Load::Clients { .. }) && self.rows.iter().any(is_slow)
    }

    /// One protection against the row lock, if the comparison has measured the throughput of both.
    pub(super) fn against_row_lock(&self, stock: Stock, products: u64) -> Option<Statement> {
        if self.plan.vary != Key::Protection(Protection::Stock)
            || !matches!(self.plan.asks().load, Load::Clients { .. })
        {
            return None;
        }
        let (row, lock) = (self.row(stock, products)?, self.row(Stock::RowLock, products)?);
        if self.flatters_wrong_value(row, lock) {
            return None;
        }
        let name = if stock == Stock::AtomicUpdate {
            "the atomic update".to_owned()
        } else {
            stock_name(stock).to_lowercase()
        };
        let rival = if self.is_database_lock(lock.stock) { "a whole-database lock" } else { "a row lock" };
        let (pace, relation) = match self.order_of(row, lock) {
            Some(Ordering::Greater) => (Pace::Faster, format!("is faster than {rival}")),
            Some(_) => (Pace::Slower, format!("is slower than {rival}")),
            None => (Pace::WithinNoise, format!("and {rival} are within the noise")),
        };
        let workload = counted(products, "product");
        let claim =
            format!("On {workload}, {name} {relation}: {} against {}.", row.orders_per_s, lock.orders_per_s);
        // A reason is given only for the outcome that it explains.
        let reason = match (pace, self.reason(row), self.reason(lock)) {
            (Pace::Faster, Some(Reason::NoConflicts), Some(Reason::DatabaseLocked)) => {
                NO_ROW_LOCKS.to_owned()
            }
            (Pace::Faster, Some(Reason::NoConflicts), Some(Reason::ConnectionsHeld)) => {
                format!(
                    "It holds nothing during the payment check. The lock holds one of {} connections.",
                    self.connections
                )
            }
            (Pace::Faster, Some(Reason::NoConflicts), _) => {
                "It holds nothing during the payment check, and met no conflict.".to_owned()
            }
            (Pace::Faster, Some(Reason::CheckOutsideLock), _) => {
                "Its payment check runs before the row is locked, which not every business rule allows."
                    .to_owned()
            }
            (Pace::WithinNoise | Pace::Slower, Some(Reason::WastedAttempts), _) => format!(
                "Only one of the overlapping attempts can win. Optimistic locking repeated {}, and refused {}.",
                counted(row.counters.retries, "attempt"),
                counted(row.counters.refused, "order")
            ),
            _ => String::new(),
        };
        Some(Statement { claim, reason })
    }

    /// The reason for a row's throughput; `None` unless its retries and overlapping checks bear one out.
    pub fn reason(&self, row: &Measurement) -> Option<Reason> {
        let (at_once, is_spread) = (row.checks_at_once, row.products > CONTENDED);
        let holds_nothing = at_once > self.connections && row.counters.retries == 0;
        Some(match row.stock {
            Stock::Optimistic if holds_nothing => Reason::NoConflicts,
            Stock::Optimistic if at_once > 1 && row.counters.retries > row.orders => Reason::WastedAttempts,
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
    use super::super::SPREAD;
    use super::super::conclusion::tests::row;
    use super::*;
    use crate::shop::Counters;

    fn on(store: &str, rows: Vec<Measurement>) -> Comparison {
        Comparison { rows, store: store.into(), connections: 6, writers: 4, ..Comparison::default() }
    }

    #[test]
    fn the_claim_follows_the_rows_and_only_a_win_gets_its_reason() {
        for (store, rate, pace, words) in [
            ("postgres", 300.0, Pace::Faster, "faster than a row lock"),
            ("sqlite", 300.0, Pace::Faster, "faster than a whole-database lock"),
            ("postgres", 105.0, Pace::WithinNoise, "within the noise"),
            ("postgres", 30.0, Pace::Slower, "slower than a row lock"),
        ] {
            let optimistic = Measurement { checks_at_once: CLIENTS, ..row("optimistic", SPREAD, rate, 0.0) };
            let mut comparison = on(store, vec![optimistic, row("row-lock", SPREAD, 100.0, 0.0)]);
            comparison.finish(None);
            let conclusion = comparison.conclusion.expect("a conclusion");
            let [Statement { claim, reason }] = conclusion.statements.as_slice() else {
                panic!("two rows give one statement: {conclusion:?}");
            };
            assert!(claim.starts_with("On 16 products, optimistic locking "), "{claim}");
            assert!(claim.contains(words) && reason.is_empty() != (pace == Pace::Faster), "{claim} {reason}");
        }
    }

    #[test]
    fn a_slow_atomic_update_reveals_an_overloaded_machine() {
        for (rate, overloaded) in [(150.0, false), (50.0, true)] {
            let mut comparison = on("sqlite", vec![row("atomic-update", SPREAD, rate, 0.0)]);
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
            let counters = Counters { retries, ..Counters::default() };
            let row = Measurement { checks_at_once, counters, ..row(stock.name(), products, 20.0, 0.0) };
            assert_eq!(on(store, Vec::new()).reason(&row), expected, "{store}: {row:?}");
        }
    }
}
