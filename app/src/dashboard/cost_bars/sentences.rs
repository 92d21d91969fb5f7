//! Holds the texts of Compare locks. A conclusion states only what the comparison's rows show.

use model::shop::Stock;
use model::shop::comparison::{CHECK_MS, CLIENTS, CONTENDED, Comparison, Pace, Reason, SPREAD};

use crate::dashboard::text::{many, protections};

pub(crate) const QUESTION: &str = "When is optimistic locking faster than a lock?";
pub(crate) const AGAIN: &str = "Measure again";
pub(crate) const NO_ROW_LOCKS: &str =
    "SQLite has no row locks, so its lock stops the orders for all products. PostgreSQL locks one row.";
pub(crate) const TOO_SLOW: &str = "The comparison did not end in time.";

/// One statement of a conclusion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Statement {
    pub claim: String,
    /// Empty if the rows bear out no reason.
    pub reason: String,
}

/// Describes the workload, and the engines that it runs on.
pub fn method(comparison: &Comparison, locks: &str) -> String {
    let store = match comparison.store.as_str() {
        "sqlite" => "SQLite",
        "postgres" => "PostgreSQL",
        _ => "a database",
    };
    format!(
        "{CLIENTS} clients order without a break, each with a simulated payment check of {CHECK_MS} ms. Real transactions in separate tables, on {store} and {locks}. Other workloads give other numbers."
    )
}

/// Whether a protection's bars show SQLite's lock of the whole database, in place of a row lock.
pub fn is_database_lock(comparison: &Comparison, stock: Stock) -> bool {
    stock == Stock::RowLock && comparison.store == "sqlite"
}

/// The conclusion of a comparison; empty until that has finished without an error.
pub fn conclusion(comparison: &Comparison) -> Vec<Statement> {
    let Some(conclusion) = comparison.conclusion() else { return Vec::new() };
    let paces = [
        (Stock::Optimistic, SPREAD, conclusion.optimistic_spread),
        (Stock::Optimistic, CONTENDED, conclusion.optimistic_contended),
        (Stock::AtomicUpdate, CONTENDED, conclusion.atomic_contended),
    ];
    paces
        .into_iter()
        .filter_map(|(stock, products, pace)| against_row_lock(comparison, stock, products, pace))
        .collect()
}

fn against_row_lock(comparison: &Comparison, stock: Stock, products: u64, pace: Pace) -> Option<Statement> {
    let (row, lock) = (comparison.row(stock, products)?, comparison.row(Stock::RowLock, products)?);
    let name = match stock {
        Stock::AtomicUpdate => "the atomic update".to_owned(),
        _ => protections::stock_name(stock).to_lowercase(),
    };
    let rival = if is_database_lock(comparison, lock.stock) { "a whole-database lock" } else { "a row lock" };
    let relation = match pace {
        Pace::Faster => format!("is faster than {rival}"),
        Pace::Slower => format!("is slower than {rival}"),
        Pace::WithinNoise => format!("and {rival} are within the noise"),
    };
    let workload = many(products, "product", "products");
    let claim =
        format!("On {workload}, {name} {relation}: {} against {}.", row.orders_per_s, lock.orders_per_s);
    // A reason is given only for the outcome that it explains.
    let reason = match (pace, comparison.reason(row), comparison.reason(lock)) {
        (Pace::Faster, Some(Reason::NoConflicts), Some(Reason::DatabaseLocked)) => NO_ROW_LOCKS.to_owned(),
        (Pace::Faster, Some(Reason::NoConflicts), Some(Reason::ConnectionsHeld)) => {
            format!(
                "It holds nothing during the payment check. The lock holds one of {} connections.",
                comparison.connections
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
            "Only one of the overlapping attempts can win. Optimistic locking needed {}, and refused {}.",
            many(row.retries, "retry", "retries"),
            many(row.refused, "order", "orders")
        ),
        _ => String::new(),
    };
    Some(Statement { claim, reason })
}

#[cfg(test)]
mod tests {
    use model::shop::comparison::Measurement;

    use model::shop::comparison::{STOCKS, WORKLOADS};

    use super::*;

    /// The first statement, when optimistic locking has this rate and every other protection has 100.
    fn first_statement(store: &str, optimistic_per_s: u64) -> Statement {
        let mut comparison = Comparison { store: store.into(), ..Comparison::default() };
        for products in WORKLOADS {
            for stock in STOCKS {
                let mut row = Measurement::new(stock, products);
                row.orders_per_s = if stock == Stock::Optimistic { optimistic_per_s } else { 100 };
                row.checks_at_once = CLIENTS;
                comparison.rows.push(row);
            }
        }
        assert_eq!(conclusion(&comparison), []);
        comparison.finished = true;
        conclusion(&comparison).remove(0)
    }

    #[test]
    fn only_postgres_is_said_to_have_a_row_lock() {
        assert!(first_statement("postgres", 300).claim.contains("row lock"));
        assert!(first_statement("sqlite", 300).claim.contains("whole-database lock"));
    }

    #[test]
    fn claim_follows_the_rows_and_only_a_win_gets_its_reason() {
        for (rate, word, has_reason) in [(300, "faster", true), (105, "noise", false), (30, "slower", false)]
        {
            let Statement { claim, reason } = first_statement("postgres", rate);
            assert!(claim.contains(word) && claim.contains(&rate.to_string()), "{claim}");
            assert_eq!(!reason.is_empty(), has_reason, "{claim} {reason}");
        }
    }
}
