//! Reads filtered pages of the shop's tables, and marks the rows in which the audit has found an anomaly.

use lab_runner::backends::broker::DeadLetter;
use lab_runner::context::integer;
use model::journal::event::Value;
use model::shop::{
    AnomalyKind, BUFFER, COMPENSATIONS, DEAD_LETTERS, LEASES, MarkedRows, RowFilter, Rows, TABLE_ROWS_MAX,
    TABLES, TableRow, WrongRow, order_of_row,
};
use model::spec::names::{INBOX, ORDERS, OUTBOX, STOCK};

use super::BrokerGauges;
use super::stock::StockAudit;
use crate::observe::reader::cells;
use crate::state::error::ShopError;
use crate::state::inspector::{Inspector, unavailable};
use crate::state::products::Products;
use crate::state::progress::{Order, Progress};
use crate::state::schema::{LAST_VERSION, count, event_id, order_of, query, text};
use crate::state::validation;

/// The filter for wrong rows finds those of this many orders, the newest.
const WRONG_ORDERS_MAX: usize = 1_000;
const STOCK_ANOMALIES: [AnomalyKind; 2] = [AnomalyKind::LostUpdates, AnomalyKind::Oversold];
/// The condition that no row matches.
const NOTHING: &str = "1 = 0";

/// Selects rows by the orders and the product that they belong to.
#[derive(Default)]
struct Selection<'a> {
    orders: Option<Vec<u64>>,
    product: Option<&'a str>,
    /// Only for `stock`: the products with anomalies.
    wrong_products: Option<Vec<String>>,
}

/// A reader of the shop's tables that knows the audit's findings.
pub(crate) struct Pages<'a> {
    pub(super) inspector: &'a Inspector,
    pub(super) broker: &'a dyn BrokerGauges,
    pub(super) products: &'a Products,
    pub(super) progress: &'a Progress,
    pub(super) stock: &'a tokio::sync::Mutex<StockAudit>,
}

impl Pages<'_> {
    /// One page of a table, newest first.
    pub(crate) async fn page(
        &self,
        table: &str,
        filter: &RowFilter,
        before: Option<u64>,
        limit: u64,
    ) -> Result<MarkedRows, ShopError> {
        let orders = filter.order_id.map(|id| vec![id]);
        let product = filter.product.as_deref();
        let mut selection = Selection { orders, product, wrong_products: None };
        let wants_wrong_products = match filter.anomaly {
            Some(kind) => STOCK_ANOMALIES.contains(&kind),
            None => filter.is_wrong,
        };
        if table == STOCK && wants_wrong_products {
            selection.wrong_products = Some(self.wrong_products(filter.anomaly).await);
        } else if filter.is_wrong || filter.anomaly.is_some() {
            selection.orders = Some(self.wrong_orders(table, filter));
        }
        // A caller's text reaches the database only if it is a product's name.
        if product.is_some_and(|name| self.products.get(name).is_none()) {
            selection = Selection { orders: Some(Vec::new()), ..Selection::default() };
        }
        self.read(table, &selection, before, limit).await
    }

    /// The products that have one kind of anomaly, or any kind.
    async fn wrong_products(&self, wanted: Option<AnomalyKind>) -> Vec<String> {
        let stock = self.stock.lock().await;
        let mut products = Vec::new();
        for kind in STOCK_ANOMALIES {
            if wanted.is_none_or(|wanted| wanted == kind) {
                products.extend(stock.wrong_products(kind));
            }
        }
        products
    }

    /// The newest orders that have the filter's anomaly or, if it names none, a wrong row in this table.
    fn wrong_orders(&self, table: &str, filter: &RowFilter) -> Vec<u64> {
        let ids = filter.order_id.map_or(0..=u64::MAX, |id| id..=id);
        let is_wanted = |order: &Order| match filter.anomaly {
            Some(kind) => order.shows(kind),
            None => order.anomaly_in(table).is_some(),
        };
        self.progress.newest_orders(ids, is_wanted, WRONG_ORDERS_MAX)
    }

    /// All rows of some orders.
    pub(crate) async fn rows_of_orders(&self, table: &str, orders: &[u64]) -> Result<MarkedRows, ShopError> {
        let selection = Selection { orders: Some(orders.to_vec()), ..Selection::default() };
        self.read(table, &selection, None, TABLE_ROWS_MAX).await
    }

    async fn read(
        &self,
        table: &str,
        selection: &Selection<'_>,
        before: Option<u64>,
        limit: u64,
    ) -> Result<MarkedRows, ShopError> {
        let Some((key, columns)) = shape(table) else {
            let name = validation::echo(table);
            let all = TABLES.join(", ");
            return Err(ShopError::NoSuchTable(format!(
                "There is no table {name}; the tables are {all}, {LEASES}."
            )));
        };
        validation::within("limit", Some(limit), 1..=TABLE_ROWS_MAX)?;
        let before = before.unwrap_or(u64::MAX);
        let mut found: Vec<(u64, TableRow)> = if selection.orders.as_ref().is_some_and(Vec::is_empty) {
            Vec::new()
        } else if table == DEAD_LETTERS {
            self.dead_letter_rows(selection, before).await?
        } else {
            // One row more than the limit shows whether there is a next page.
            let mut values = vec![integer(before), integer(limit + 1)];
            let condition = condition(table, selection, &mut values);
            let select =
                format!("select * from {table} where {key} < $1{condition} order by {key} desc limit $2");
            let records = self.inspector.run(query(select, values)).await.map_err(unavailable)?;
            records.iter().map(|record| (count(record, key), cells(record, columns))).collect()
        };
        let has_more = found.len() as u64 > limit;
        found.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        let next = if has_more { found.last().map(|(key, _)| *key) } else { None };
        let page = Rows {
            next,
            columns: columns.iter().map(|column| (*column).to_owned()).collect(),
            rows: found.into_iter().map(|(_, row)| row).collect(),
        };
        let wrong = self.marks(table, &page.rows).await;
        Ok(MarkedRows { page, wrong })
    }

    /// The rows of a page in which the audit has found an anomaly.
    async fn marks(&self, table: &str, rows: &[TableRow]) -> Vec<WrongRow> {
        let mut wrong_products = Vec::new();
        if table == STOCK {
            for kind in STOCK_ANOMALIES {
                let names = self.stock.lock().await.wrong_products(kind);
                wrong_products.extend(names.iter().map(|name| (text(name), kind)));
            }
        }
        let anomaly_of_product = |row: &TableRow| {
            let product = row.get("product")?;
            let (_, kind) = wrong_products.iter().find(|(name, _)| name == product)?;
            Some(*kind)
        };

        let mut marks = Vec::new();
        for (index, row) in rows.iter().enumerate() {
            let anomaly = match order_of_row(table, row) {
                Some(order) => self.progress.anomaly_in(table, order),
                None => anomaly_of_product(row),
            };
            if let Some(kind) = anomaly {
                marks.push(WrongRow { index, kind });
            }
        }
        marks
    }

    /// The dead letters as rows, each with its order's id. An order has one at most.
    async fn dead_letter_rows(
        &self,
        selection: &Selection<'_>,
        before: u64,
    ) -> Result<Vec<(u64, TableRow)>, ShopError> {
        let letters = self.broker.dead_letters().await.map_err(unavailable)?;
        let mut rows: Vec<_> = letters.iter().filter_map(dead_letter_row).collect();
        rows.retain(|(id, _)| *id < before);
        if let Some(orders) = &selection.orders {
            rows.retain(|(id, _)| orders.contains(id));
        }
        if let Some(product) = selection.product
            && !rows.is_empty()
        {
            let ids = list(rows.iter().map(|(id, _)| id.to_string()));
            let select = format!("select id from orders where product = $1 and id in ({ids})");
            let orders = self.inspector.run(query(select, [text(product)])).await.map_err(unavailable)?;
            rows.retain(|(id, _)| orders.iter().any(|order| count(order, "id") == *id));
        }
        rows.sort_by_key(|(id, _)| std::cmp::Reverse(*id));
        Ok(rows)
    }
}

fn dead_letter_row(letter: &DeadLetter) -> Option<(u64, TableRow)> {
    let order = order_of(&letter.message.key)?;
    let cells = [
        ("id", text(&letter.message.id)),
        ("order_id", integer(order)),
        ("status", text(letter.message.text("status"))),
        ("partition", integer(letter.place.partition)),
        ("deliveries", integer(letter.deliveries)),
        ("reason", text(&letter.reason)),
    ];
    Some((order, cells.into_iter().map(|(column, value)| (column.to_owned(), value)).collect()))
}

fn list(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(", ")
}

/// The SQL conditions of a selection, each after an `and`. Texts are appended to `values`.
fn condition(table: &str, selection: &Selection<'_>, values: &mut Vec<Value>) -> String {
    let mut bind = |name: &str| {
        values.push(text(name));
        format!("${}", values.len())
    };
    let mut conditions = Vec::new();
    if let Some(orders) = &selection.orders {
        conditions.push(belongs_to_orders(table, orders));
    }
    if let Some(product) = selection.product {
        conditions.push(belongs_to_product(table, &bind(product)));
    }
    if let Some(products) = &selection.wrong_products {
        if products.is_empty() {
            conditions.push(NOTHING.to_owned());
        } else {
            let names = list(products.iter().map(|name| bind(name)));
            conditions.push(format!("product in ({names})"));
        }
    }
    conditions.iter().flat_map(|condition| [" and ", condition]).collect()
}

/// The SQL condition for a table's rows that belong to one of these orders.
fn belongs_to_orders(table: &str, orders: &[u64]) -> String {
    let ids = list(orders.iter().map(u64::to_string));
    let events = |id: &u64| list((1..=LAST_VERSION).map(|version| format!("'{}'", event_id(*id, version))));
    match table {
        STOCK => format!("product in (select product from orders where id in ({ids}))"),
        LEASES => format!("id in (select '{STOCK} ' || product from orders where id in ({ids}))"),
        ORDERS => format!("id in ({ids})"),
        OUTBOX | INBOX => format!("id in ({})", list(orders.iter().map(events))),
        _ => format!("order_id in ({ids})"),
    }
}

/// The SQL condition for a table's rows that belong to a product. `placeholder`, such as `$3`, stands for its name.
fn belongs_to_product(table: &str, placeholder: &str) -> String {
    let of_product = format!("from orders o where o.product = {placeholder}");
    match table {
        LEASES => format!("id = '{STOCK} ' || {placeholder}"),
        STOCK | ORDERS => format!("product = {placeholder}"),
        // An event's id is its order's name, a dot and one digit.
        OUTBOX | INBOX => format!("substr(id, 1, length(id) - 2) in (select 'order-' || o.id {of_product})"),
        _ => format!("order_id in (select o.id {of_product})"),
    }
}

/// The column by which a table is paged, and the columns that are shown.
fn shape(table: &str) -> Option<(&'static str, &'static [&'static str])> {
    Some(match table {
        "stock" => ("place", &["product", "amount", "supplied", "version", "fence", "returned"]),
        "orders" => ("id", &["id", "product", "customer", "request_key", "status", "version"]),
        "requests" => ("order_id", &["id", "order_id", "request"]),
        "outbox" => {
            ("place", &["place", "id", "key", "revision", "status", "state", "claimed_by", "until_us"])
        }
        "inbox" => ("place", &["id", "handled_by", "handled_us"]),
        "order_view" => ("order_id", &["order_id", "status", "version"]),
        "shipments" => ("id", &["id", "order_id", "event"]),
        LEASES => ("place", &["id", "holder", "token", "taken_us", "until_us"]),
        BUFFER => ("id", &["id", "order_id", "event", "version", "status"]),
        COMPENSATIONS => ("id", &["id", "order_id", "product", "event"]),
        DEAD_LETTERS => ("order_id", &["id", "order_id", "status", "partition", "deliveries", "reason"]),
        _ => return None,
    })
}
