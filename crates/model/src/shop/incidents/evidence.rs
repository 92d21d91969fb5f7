//! Defines the rows that an incident shows, and reads its ticket and the outcome of a fault from them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::journal::event::Value;
use crate::shop::{ActionResult, Check, DEAD_LETTERS, TableRow, order_of_row};
use crate::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

/// The tables of every incident, with the columns that are shown.
pub const TABLES: [(&str, &[&str]); 5] = [
    (ORDERS, &["id", "product", "status", "version", "request_key"]),
    (SHIPMENTS, &["order_id", "event"]),
    (VIEW, &["order_id", "status", "version"]),
    (STOCK, &["product", "supplied", "amount"]),
    (DEAD_LETTERS, &["order_id", "status", "deliveries", "reason"]),
];
const INTEGER_COLUMNS: [&str; 6] = ["id", "order_id", "version", "supplied", "amount", "deliveries"];

/// A shop's rows at one moment, by table and newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tables(BTreeMap<String, Vec<TableRow>>);

/// The facts that the writer of a ticket knows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ticket {
    /// The order in the customer's confirmation.
    pub order_id: u64,
    /// The order's product.
    pub product: String,
    /// The product's units that were supplied, and have not left in a parcel.
    pub on_shelf: i64,
}

/// The fate of the orders that one fault has struck.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The orders' parcels.
    pub parcels: i64,
    /// The status that the view shows for the newest of the orders.
    pub shown: String,
    /// The units by which the stock of their product fell.
    pub taken: i64,
}

/// A case as the learner gets it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseFile {
    /// The ticket.
    pub ticket: Ticket,
    /// All rows, once the shop is idle.
    pub tables: Tables,
    /// The name and version of the shop's database.
    pub store: String,
}

/// The result of deploying one fix, and striking again.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// The outcome of the second strike.
    pub outcome: Outcome,
    /// The rows that show the second strike.
    pub rows: Tables,
    /// The diagnosis and the repair, if the fix has helped.
    pub solution: Option<Solution>,
}

/// The damage behind a ticket, and its repair.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Solution {
    /// The rows that show the first strike, at the time of the ticket.
    pub damaged: Tables,
    /// The rows of the first strike's orders after the repair or the redrive.
    pub repaired: Tables,
    /// The dead letters after the second strike.
    pub queue: Vec<TableRow>,
    /// The query that finds the damage; `None` for a dead letter.
    pub check: Option<Check>,
    /// The repair, where SQL can make one.
    pub repair: Option<ActionResult>,
}

impl Tables {
    /// Adds a table. Its rows are sorted by order, because parcels that overtook each other would look like a clue.
    pub fn insert(&mut self, table: &str, mut rows: Vec<TableRow>) {
        rows.sort_by_key(|row| Reverse(order_of_row(table, row)));
        self.0.insert(table.to_owned(), rows);
    }

    /// The rows of one table.
    pub fn rows(&self, table: &str) -> &[TableRow] {
        self.0.get(table).map_or(&[], Vec::as_slice)
    }

    /// The rows of these orders, and the stock of their products.
    #[must_use]
    pub fn of_orders(&self, orders: &[u64]) -> Self {
        self.filtered(|table, row| match order_of_row(table, row) {
            Some(order) => orders.contains(&order),
            None => orders.iter().any(|order| self.product_of(*order) == text(row, "product")),
        })
    }

    /// The stock of these orders' products, and the rows of all orders for those products.
    pub(super) fn of_products(&self, orders: &[u64]) -> Self {
        let shares_product =
            |id: &u64| orders.iter().any(|order| self.product_of(*order) == self.product_of(*id));
        let all = self.rows(ORDERS).iter().filter_map(|row| order_of_row(ORDERS, row));
        self.of_orders(&all.filter(shares_product).collect::<Vec<u64>>())
    }

    /// The stock and the orders of one product.
    #[must_use]
    pub fn of_product(&self, product: &str) -> Self {
        self.filtered(|_, row| row.contains_key("product") && text(row, "product") == product)
    }

    /// The rows that a search finds. A number names an order. Any other text is looked for in each row, and in the
    /// product and the key of the row's order.
    #[must_use]
    pub fn matching(&self, search: &str) -> Self {
        let search = search.trim().to_lowercase();
        if let Some(order) = search.parse::<u64>().ok().filter(|order| self.order(*order).is_some()) {
            return self.of_orders(&[order]);
        }
        let contains = |row: &TableRow, column: &str| text(row, column).contains(&search);
        self.filtered(|table, row| {
            let order = order_of_row(table, row).and_then(|order| self.order(order));
            row.keys().any(|column| contains(row, column))
                || order.is_some_and(|order| contains(order, "product") || contains(order, "request_key"))
        })
    }

    /// The ticket about an order.
    pub fn ticket(&self, order_id: u64) -> Ticket {
        let product = self.product_of(order_id);
        let shipped = self.rows(SHIPMENTS).iter().filter_map(|row| order_of_row(SHIPMENTS, row));
        let parcels = count(shipped.filter(|order| self.product_of(*order) == product));
        Ticket { order_id, product: product.to_owned(), on_shelf: self.stock(product, "supplied") - parcels }
    }

    /// The outcome for some orders of one product. `before` has the rows from before those orders.
    pub fn outcome(&self, orders: &[u64], before: &Self) -> Outcome {
        let own = self.of_orders(orders);
        let product = orders.first().map_or("", |order| self.product_of(*order));
        let taken = |tables: &Self| tables.stock(product, "supplied") - tables.stock(product, "amount");
        Outcome {
            parcels: count(own.rows(SHIPMENTS).iter()),
            shown: own.rows(VIEW).first().map_or("", |row| text(row, "status")).to_owned(),
            taken: taken(self) - taken(before),
        }
    }

    /// The SQLite statements that copy the shown columns of all tables, oldest row first.
    pub fn to_sql(&self) -> String {
        let mut statements = Vec::new();
        for (table, columns) in TABLES {
            let declare = |column: &&str| {
                format!("{column} {}", if INTEGER_COLUMNS.contains(column) { "integer" } else { "text" })
            };
            let declared: Vec<String> = columns.iter().map(declare).collect();
            statements.push(format!("create table {table} ({});", declared.join(", ")));
            for row in self.rows(table).iter().rev() {
                let literal = |column: &&str| row.get(*column).unwrap_or(&Value::Null).to_string();
                let values: Vec<String> = columns.iter().map(literal).collect();
                statements.push(format!("insert into {table} values ({});", values.join(", ")));
            }
        }
        statements.concat()
    }

    fn filtered(&self, keeps: impl Fn(&str, &TableRow) -> bool) -> Self {
        let mut kept = self.clone();
        for (table, rows) in &mut kept.0 {
            rows.retain(|row| keeps(table, row));
        }
        kept
    }

    fn order(&self, id: u64) -> Option<&TableRow> {
        self.rows(ORDERS).iter().find(|row| order_of_row(ORDERS, row) == Some(id))
    }

    fn product_of(&self, order: u64) -> &str {
        self.order(order).map_or("", |row| text(row, "product"))
    }

    /// A column of a product's stock; 0 before the shop has the product.
    fn stock(&self, product: &str, column: &str) -> i64 {
        let row = self.rows(STOCK).iter().find(|row| text(row, "product") == product);
        match row.and_then(|row| row.get(column)) {
            Some(Value::Integer(number)) => *number,
            _ => 0,
        }
    }
}

fn text<'a>(row: &'a TableRow, column: &str) -> &'a str {
    match row.get(column) {
        Some(Value::Text(text)) => text.as_str(),
        _ => "",
    }
}

fn count(items: impl Iterator) -> i64 {
    i64::try_from(items.count()).unwrap_or(i64::MAX)
}
