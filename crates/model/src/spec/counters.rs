//! Describes the counter tables: rows with one contended amount, and the table that logs each change.
//!
//! A scenario's rows name their table. The database adapter creates it with these columns, and the page shows
//! the same ones.

/// A table of counters and the table of its records.
#[derive(Debug, PartialEq, Eq)]
pub struct Counters {
    /// The table's name.
    pub table: &'static str,
    /// The column of its key.
    pub key: &'static str,
    /// The column with the product or owner that a row belongs to.
    pub group: &'static str,
    /// The column of the amount.
    pub amount: &'static str,
    /// The table that records how much each operation took from each row; empty if there is none.
    pub records: &'static str,
    /// The column of `records` with the row's key.
    pub record_key: &'static str,
    /// The column of `records` with the amount taken.
    pub taken: &'static str,
}

/// A shop's stock: how many are left of each product, and what was sold.
pub static STOCK: Counters = Counters {
    table: "stock",
    key: "sku",
    group: "product",
    amount: "quantity",
    records: "sales",
    record_key: "sku",
    taken: "quantity",
};

/// A bank's accounts: each balance, and what every transfer took from it. A deposit is negative.
pub static ACCOUNTS: Counters = Counters {
    table: crate::spec::names::ACCOUNTS,
    key: "account",
    group: "owner",
    amount: "balance",
    records: "postings",
    record_key: "account",
    taken: "taken",
};

/// A few plain values, as in the literature. Their changes are not recorded in another table.
pub static TEST: Counters = Counters {
    table: crate::spec::names::TEST,
    key: "id",
    group: "part_of",
    amount: "value",
    records: "",
    record_key: "",
    taken: "",
};

impl Counters {
    /// Returns the table of this name, or the stock table for an unknown name.
    pub fn of(table: &str) -> &'static Self {
        [&ACCOUNTS, &TEST].into_iter().find(|counters| counters.table == table).unwrap_or(&STOCK)
    }

    /// Whether each change is recorded.
    pub fn has_records(&self) -> bool {
        !self.records.is_empty()
    }

    /// The columns that every statement returns of a row, in this order.
    pub fn returned(&self) -> String {
        format!("{}, version, last_op", self.amount)
    }
}
