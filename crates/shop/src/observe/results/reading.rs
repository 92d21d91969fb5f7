//! Reads the rows of a trigger's orders into its result, and declares it settled.

use std::time::{Duration, Instant};

use model::shop::{ActionResult, AnomalyKind, MarkedRows, RowFilter, TABLE_ROWS_MAX, TABLES, WrongRow};
use model::spec::names::STOCK;

use super::Results;
use super::record::Record;
use crate::observe::audit::{Audit, Level};
use crate::observe::meter::Meter;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::progress::OrderState;

/// A result has the rows of this many orders: all those of the largest burst.
const ORDERS_READ_MAX: usize = 64;
/// The rows of an outage or a sale are read this often while its orders have not settled.
const ONGOING_READ_EVERY: Duration = Duration::from_millis(500);

/// A result whose rows are to be read now.
struct Due {
    action: u64,
    examples: Vec<u64>,
    ticket: Option<String>,
    shown_product: Option<String>,
    /// The result's extent, if all orders were judged.
    settled_as: Option<Extent>,
}

/// What a result covers. If this changes while its rows are being read, they are out of date, and it does not settle.
#[derive(PartialEq, Eq)]
struct Extent {
    orders: usize,
    is_ongoing: bool,
    resumptions: u64,
}

impl Record {
    fn extent(&self) -> Extent {
        Extent { orders: self.orders.len(), is_ongoing: self.result.ongoing, resumptions: self.resumptions }
    }

    fn due(&self, counted_up_to: u64) -> Option<Due> {
        if self.result.settled {
            return None;
        }
        let is_judged = |(id, state): (&u64, &OrderState)| match state {
            OrderState::Placing | OrderState::InFlight => false,
            OrderState::Refused => true,
            // Until an order is counted, it is not known whether it repeats a request key.
            OrderState::Parked | OrderState::Settled(_) => *id <= counted_up_to,
        };
        let is_settled = !self.is_running && self.orders.iter().all(is_judged);
        let needs_refresh = self.result.ongoing && self.rows_read.elapsed() >= ONGOING_READ_EVERY;
        if !is_settled && !needs_refresh {
            return None;
        }
        Some(Due {
            action: self.result.action,
            examples: self.examples(ORDERS_READ_MAX),
            ticket: self.ticket.clone(),
            shown_product: self.shown_product.clone(),
            settled_as: is_settled.then_some(self.extent()),
        })
    }
}

/// Stores a page in a result, oldest row first.
fn store(result: &mut ActionResult, table: &str, marked: MarkedRows) {
    let mut rows = marked.page.rows;
    let mut wrong = marked.wrong;
    rows.reverse();
    wrong.reverse();
    for mark in &mut wrong {
        mark.index = rows.len() - 1 - mark.index;
    }
    result.rows.insert(table.to_owned(), rows);
    result.wrong.insert(table.to_owned(), wrong);
}

impl Results {
    /// Completes the results whose orders the audit has judged, which must happen before those orders are pruned.
    pub(crate) async fn complete(
        &self,
        audit: &Audit,
        observer: &Observer,
        feed: &Feed,
        counted_up_to: u64,
    ) -> Result<(), ShopError> {
        for Due { action, examples, ticket, shown_product, settled_as } in self.find_due(counted_up_to) {
            if let Some(ticket) = &ticket {
                self.record_stock(audit, action, Some(ticket), Some(Level::default())).await?;
            }
            if let Some(product) = &shown_product {
                self.record_stock(audit, action, Some(product), None).await?;
            }
            let mut pages = Vec::new();
            for table in TABLES {
                if *table != STOCK {
                    pages.push((*table, audit.pages().rows_of_orders(table, &examples).await?));
                }
            }
            observer.catch_up().await;
            self.change(action, |record| {
                record.follow(&self.progress);
                for (table, page) in pages {
                    store(&mut record.result, table, page);
                }
                record.rows_read = Instant::now();
                record.result.settled = settled_as == Some(record.extent());
                if !record.result.is_open() {
                    record.meter = Meter::default();
                }
            });
            feed.wake();
        }
        Ok(())
    }

    /// Brings all results up to date, and returns those whose rows are to be read now.
    fn find_due(&self, counted_up_to: u64) -> Vec<Due> {
        let mut due = Vec::new();
        for record in self.records.lock().iter_mut() {
            record.follow(&self.progress);
            due.extend(record.due(counted_up_to));
        }
        due
    }

    /// Stores the stock of one product, or of all, in a result. With the level from `before` the trigger, it also
    /// stores the rise of the product's anomalies.
    pub(crate) async fn record_stock(
        &self,
        audit: &Audit,
        action: u64,
        product: Option<&str>,
        before: Option<Level>,
    ) -> Result<(), ShopError> {
        let filter = product.map(RowFilter::of_product).unwrap_or_default();
        let mut page = audit.pages().page(STOCK, &filter, None, TABLE_ROWS_MAX).await?;
        let mut newly_lost = 0;
        let mut newly_oversold = 0;
        if let Some(product) = product
            && let Some(before) = before
        {
            let now = audit.stock_level(product).await?;
            newly_lost = now.lost_updates().saturating_sub(before.lost_updates());
            newly_oversold = now.oversold().saturating_sub(before.oversold());
            // The page has the marks of the last audit, which may not have seen this level yet.
            page.wrong.clear();
            if now.lost_updates() > 0 && !page.page.rows.is_empty() {
                page.wrong.push(WrongRow { index: 0, kind: AnomalyKind::LostUpdates });
            }
        }
        self.change(action, |record| {
            record.result.anomalies.lost_updates = newly_lost;
            record.result.anomalies.oversold = newly_oversold;
            store(&mut record.result, STOCK, page);
        });
        Ok(())
    }
}
