//! Holds the rows of the shop's tables that are on the stage.

use model::shop::StockRow;

/// A product's row in `stock`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StockLine {
    pub product: String,
    pub row: StockRow,
    /// The amount before the scene's first write.
    pub first_amount: i64,
    pub has_lost_update: bool,
}

/// An order's row in `order_view`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ViewRow {
    pub order: u64,
    pub version: u8,
    pub is_cancelled: bool,
    /// The highest version that the row has had, or that was lost on its way.
    pub expected: u8,
}

impl ViewRow {
    pub const fn is_wrong(self) -> bool {
        self.version < self.expected
    }
}

/// A row of `shipments`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shipment {
    pub id: u64,
    pub order: u64,
}

/// The rows on the stage. Views and shipments are newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tables {
    pub stock: Vec<StockLine>,
    pub views: Vec<ViewRow>,
    pub shipments: Vec<Shipment>,
}

impl Tables {
    pub fn stock_of(&self, product: &str) -> Option<&StockLine> {
        self.stock.iter().find(|line| line.product == product)
    }

    /// Shows a product's row, unless a newer version of it is shown.
    pub fn show_stock(&mut self, line: StockLine) {
        let Some(shown) = self.stock.iter_mut().find(|shown| shown.product == line.product) else {
            return self.stock.push(line);
        };
        shown.has_lost_update |= line.has_lost_update;
        if shown.row.version <= line.row.version {
            shown.row = line.row;
        }
    }

    pub fn view_of(&self, order: u64) -> Option<ViewRow> {
        self.views.iter().find(|view| view.order == order).copied()
    }

    pub fn shipments_of(&self, order: u64) -> usize {
        self.shipments.iter().filter(|shipment| shipment.order == order).count()
    }
}
