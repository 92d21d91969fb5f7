//! Reads from the results of repairs which rows of a scene they have put right.

use model::journal::event::Value;
use model::shop::{ActionResult, TableRow, order_of_row};
use model::spec::names::{ORDERS, STOCK};

/// The rows that repairs have changed, as the shop read them afterwards.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Repaired {
    /// The amount of the scene's product.
    pub stock: Option<i64>,
    /// The orders whose view now says "shipped".
    pub views: Vec<u64>,
    /// The orders that have got their parcel.
    pub parcels: Vec<u64>,
}

impl Repaired {
    /// Sums up results, of which the oldest comes first.
    pub fn by(results: &[ActionResult]) -> Self {
        let mut repaired = Self::default();
        for result in results {
            if let Some(Value::Integer(amount)) =
                result.rows_of(STOCK).first().and_then(|row| row.get("amount"))
            {
                repaired.stock = Some(*amount);
            }
            for row in result.repair.iter().flat_map(|repair| &repair.after.rows) {
                let (order, has_parcel) = (order_of_row(ORDERS, row), says(row, "effect", "parcel"));
                repaired.parcels.extend(order.filter(|_| has_parcel));
                // A parcel commits together with its view.
                repaired.views.extend(order.filter(|_| has_parcel || says(row, "shown", "shipped")));
            }
        }
        repaired
    }
}

fn says(row: &TableRow, column: &str, expected: &str) -> bool {
    matches!(row.get(column), Some(Value::Text(text)) if text == expected)
}
