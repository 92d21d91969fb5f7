//! Holds what the user has chosen to see: the layout of the page, and the subjects of its dialogs.

use lab::shop::RowFilter;
use leptos::prelude::*;

/// The choices that rearrange the page. Copies share them.
#[derive(Clone, Copy)]
pub struct Layout {
    pub is_presenting: RwSignal<bool>,
    pub wants_sale: RwSignal<bool>,
}

/// The subjects of the dialogs. Copies share them.
#[derive(Clone, Copy, Default)]
pub struct Dialogs {
    /// The anomaly whose evidence was last asked for.
    pub why: RwSignal<Option<u64>>,
    /// The table whose rows were last asked for.
    pub table: RwSignal<Option<&'static str>>,
    pub filter: RwSignal<RowFilter>,
    /// The order whose steps were last asked for.
    pub selected_order: RwSignal<Option<u64>>,
}
