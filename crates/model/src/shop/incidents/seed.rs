//! Plans the larger shop of a seed: its purchases, and those that the fault strikes.

use std::fmt;

use super::{Case, Incident, Scope};
use crate::shop::{Compensation, REGULAR_PRODUCTS};
use crate::spec::dice::NamedRng;
use crate::spec::names::VIEW;

/// The key in an incident's address that names the seed.
pub const SEED_KEY: &str = "seed";
/// The number of strikes, by seed. All differ, so that no list of ids is right for two seeds.
const STRIKES: [u64; 3] = [4, 3, 5];
/// The orders in a shop at the time of the ticket.
const ORDERS: u64 = 60;
/// The number of products that a shop's customers buy.
const PRODUCTS_SOLD: u64 = 12;
/// Where a compensation makes it harmless, the payment of about one order in this many is declined.
const DECLINED_ONE_IN: u64 = 12;
/// Where the ticket is about the view, one order in this many has not shipped yet.
const WAITING_ONE_IN: u64 = 9;
/// In a shop that lacks the compensation, the first orders of this many healthy products are declined and still get one.
const COMPENSATED_PRODUCTS: u64 = 3;

/// Chooses a shop's orders, products and victims.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Seed(u8);

impl Seed {
    /// The seed of an address that names neither a case nor a seed, so that a class shares it.
    pub const FIRST: Self = Self(1);
    /// All seeds.
    pub const ALL: &[Self] = &[Self::FIRST, Self(2), Self(3)];

    /// The seed whose number an address gives.
    pub fn parse(number: &str) -> Option<Self> {
        number.parse().ok().map(Self).filter(|seed| Self::ALL.contains(seed))
    }

    /// The following seed; after the last, the first.
    #[must_use]
    pub fn next(self) -> Self {
        Self::ALL[usize::from(self.0) % Self::ALL.len()]
    }

    /// Adds an optional seed to a path that has no query.
    pub fn add_to(seed: Option<Self>, path: &str) -> String {
        seed.map_or_else(|| path.to_owned(), |seed| format!("{path}?{SEED_KEY}={seed}"))
    }
}

impl fmt::Display for Seed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// The course of a purchase.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PurchaseKind {
    /// The order ships once.
    Shipped,
    /// The order is cancelled, and returns its unit. A careless query takes it for a victim.
    Declined,
    /// The order is paid, and has not shipped yet. Its view looks like that of a victim.
    Waiting,
    /// The case's fault strikes.
    Struck,
}

/// One healthy order, or the orders of one strike.
#[derive(Debug, Clone)]
pub struct Purchase {
    /// The ids that the orders get.
    pub orders: Vec<u64>,
    /// The product of the orders.
    pub product: &'static str,
    /// The course of the orders.
    pub kind: PurchaseKind,
}

/// The history of a seed's shop.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The purchases, oldest first.
    pub purchases: Vec<Purchase>,
    /// The ticket's order. It is the same in all cases, so the ticket gives none of them away.
    pub ticket_order: u64,
}

impl Plan {
    /// Spreads the strikes over the orders, and gives each strike another product.
    pub fn new(incident: &Incident, case: &Case, seed: Seed) -> Self {
        let dice = NamedRng::new(u64::from(seed.0));
        let draw =
            |name: &str, number: u64, bound| dice.below(&[incident.name, name, &number.to_string()], bound);
        let mut products = REGULAR_PRODUCTS;
        products.sort_by_key(|product| draw(product, 0, u64::from(u32::MAX)));
        let strikes = STRIKES[usize::from(seed.0 - 1)];
        let spacing = ORDERS / strikes;
        let last_order_of = |strike: u64| (strike + 1) * spacing - draw("strike", strike, spacing - 2);
        let has_compensation = incident.protections(None).compensation == Compensation::Saga;

        let (mut purchases, mut id) = (Vec::<Purchase>::new(), 1);
        while id <= ORDERS {
            let strike = (0..strikes).find(|strike| last_order_of(*strike) + 1 == id + case.orders);
            let position = strike.unwrap_or_else(|| draw("product", id, PRODUCTS_SOLD));
            let product = products[usize::try_from(position).unwrap_or(0)];
            let is_declined = if has_compensation {
                draw("declined", id, DECLINED_ONE_IN) == 0
            } else {
                (strikes..strikes + COMPENSATED_PRODUCTS).contains(&position)
                    && purchases.iter().all(|earlier| earlier.product != product)
            };
            let is_waiting =
                incident.tables.contains(&VIEW) && (id + u64::from(seed.0)) % WAITING_ONE_IN == 0;
            let (kind, count) = match strike {
                Some(_) => (PurchaseKind::Struck, case.orders),
                None if is_declined => (PurchaseKind::Declined, 1),
                None if is_waiting => (PurchaseKind::Waiting, 1),
                None => (PurchaseKind::Shipped, 1),
            };
            purchases.push(Purchase { orders: (id..id + count).collect(), product, kind });
            id += count;
        }
        Self { purchases, ticket_order: last_order_of(u64::from(seed.0) % strikes) }
    }

    /// For each strike, the values by which a query may name it.
    pub fn victims(&self, scope: Scope) -> Vec<Vec<String>> {
        let names = |purchase: &Purchase| match scope {
            Scope::Orders => purchase.orders.iter().map(u64::to_string).collect(),
            Scope::Products => vec![purchase.product.to_owned()],
        };
        self.purchases.iter().filter(|purchase| purchase.kind == PurchaseKind::Struck).map(names).collect()
    }
}
