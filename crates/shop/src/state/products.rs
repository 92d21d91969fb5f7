//! Lists the shop's products, with their locks in memory, and the flash sale.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use model::journal::event::{RowRef, Text};
use model::shop::{Sale, Setting};
use model::spec::names::STOCK;
use parking_lot::Mutex;
use tokio::sync::RwLock;

use crate::state::error::ShopError;
use crate::state::schema::row;
use crate::state::validation;

pub(crate) use model::shop::REGULAR_PRODUCTS as REGULAR;

/// A regular product with fewer units is restocked when the shop picks it next.
pub(crate) const LOW_UNITS: u64 = 500;
/// The first product of bursts.
pub(crate) const SCARCE: &str = "console";
/// The most products. Each flash sale or race by hand adds one, and so does a burst after one that lost updates.
pub(crate) const PRODUCTS_MAX: usize = 500;

pub(crate) struct Product {
    pub row: RowRef,
    /// Each order holds this for reading until it has committed, and a restock for writing.
    pub orders: Arc<RwLock<()>>,
    /// Whether the last audit found few units.
    pub is_low: AtomicBool,
    /// The units in its stock row at the last audit.
    pub amount: AtomicU64,
    /// Whether the audit has found a cancelled order whose unit was not returned exactly once.
    pub has_wrong_return: AtomicBool,
    pub is_ticket: bool,
    /// Its mutex in each replica of the order service.
    pub mutexes: [Arc<tokio::sync::Mutex<()>>; Setting::Replicas.max() as usize],
}

#[derive(Default)]
pub(crate) struct Products {
    by_name: Mutex<BTreeMap<Text, Arc<Product>>>,
    sale: Mutex<Option<Sale>>,
}

impl Products {
    pub(crate) fn get(&self, name: &str) -> Option<Arc<Product>> {
        self.by_name.lock().get(name).cloned()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.by_name.lock().len() >= PRODUCTS_MAX
    }

    /// Lists a product whose row is in the table, unless it is listed already.
    pub(crate) fn add(&self, name: &str, units: u64, is_ticket: bool) -> Arc<Product> {
        let product = Product {
            row: row(STOCK, name),
            orders: Arc::default(),
            is_low: AtomicBool::new(false),
            amount: AtomicU64::new(units),
            has_wrong_return: AtomicBool::new(false),
            mutexes: Default::default(),
            is_ticket,
        };
        self.by_name.lock().entry(name.into()).or_insert(Arc::new(product)).clone()
    }

    pub(crate) fn open_sale(&self, sale: Sale) {
        *self.sale.lock() = Some(sale);
    }

    pub(crate) fn sale(&self) -> Option<Sale> {
        self.sale.lock().clone()
    }

    pub(crate) fn end_sale(&self) {
        *self.sale.lock() = None;
    }

    /// Shows who has bought a ticket, unless its sale has ended.
    pub(crate) fn list_holders(&self, ticket: &str, sold: u64, holders: Vec<String>) {
        if let Some(sale) = self.sale.lock().as_mut()
            && sale.product == ticket
        {
            sale.sold = sold;
            sale.holders = holders;
        }
    }

    /// The stock of a sale's product at the last audit.
    pub(crate) fn tickets_left(&self, sale: &Sale) -> Option<u64> {
        self.get(&sale.product).map(|product| product.amount.load(Ordering::Relaxed))
    }

    /// The product that a caller has named.
    pub(crate) fn named(&self, name: &str) -> Result<Arc<Product>, ShopError> {
        self.get(name).ok_or_else(|| {
            let name = validation::echo(name);
            let message =
                format!("There is no product {name}; the stock table lists them, for instance {SCARCE}.");
            validation::invalid("product", message)
        })
    }

    pub(crate) fn all(&self) -> Vec<Arc<Product>> {
        self.by_name.lock().values().cloned().collect()
    }

    /// The first free name of the form `stem-N`.
    pub(crate) fn next_name(&self, stem: &str, from: usize) -> String {
        let mut names = (from..=PRODUCTS_MAX).map(|number| format!("{stem}-{number}"));
        names.find(|name| self.get(name).is_none()).unwrap_or_default()
    }
}
