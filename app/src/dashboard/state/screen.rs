//! Holds what the user has chosen to see: the layout of the page, and the subjects of its dialogs.

use model::shop::{AnomalyKind, RowFilter};

use super::ReadOnly;
use crate::dashboard::setup::PageRequest;

/// The choices that rearrange the page. Copies share them.
#[derive(Clone, Copy)]
pub struct Layout {
    pub is_presenting: ReadOnly<bool>,
    pub wants_sale: ReadOnly<bool>,
}

impl Layout {
    pub(super) fn new(request: &PageRequest) -> Self {
        Self {
            is_presenting: ReadOnly::new(request.is_presenting),
            wants_sale: ReadOnly::new(request.wants_sale),
        }
    }

    pub fn toggle_presenting(self) {
        self.is_presenting.update(|is_on| *is_on = !*is_on);
    }

    pub fn stop_presenting(self) {
        self.is_presenting.set(false);
    }

    pub fn open_sale(self) {
        self.wants_sale.set(true);
    }

    pub fn close_sale(self) {
        self.wants_sale.set(false);
    }
}

/// The wrong rows that Why? was last asked about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WhySubject {
    pub kind: AnomalyKind,
    /// The anomaly whose timeline is shown, while its evidence is kept.
    pub evidence: Option<u64>,
    /// The rows; `None` for those of the evidence.
    pub rows: Option<RowFilter>,
}

/// The subjects of the dialogs. Copies share them.
#[derive(Clone, Copy, Default)]
pub struct Dialogs {
    pub why: ReadOnly<Option<WhySubject>>,
    /// The table whose rows were last asked for.
    pub table: ReadOnly<Option<&'static str>>,
    pub filter: ReadOnly<RowFilter>,
    /// The order whose steps were last asked for.
    pub selected_order: ReadOnly<Option<u64>>,
}

impl Dialogs {
    pub fn explain(self, subject: WhySubject) {
        self.why.set(Some(subject));
    }

    pub fn choose_table(self, table: &'static str) {
        self.table.set(Some(table));
    }

    pub fn filter_rows(self, filter: RowFilter) {
        self.filter.set(filter);
    }

    pub fn show_only_wrong_rows(self, is_wrong: bool) {
        self.filter.update(|filter| filter.is_wrong = is_wrong);
    }

    pub fn reload_rows(self) {
        self.table.notify();
    }

    pub fn select_order(self, order: u64) {
        self.selected_order.set(Some(order));
    }
}
