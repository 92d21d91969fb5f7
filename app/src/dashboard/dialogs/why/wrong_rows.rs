//! Shows the rows that Why? is about, as they are now.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{AnomalyKind, COMPENSATIONS, Evidence, MarkedRows, RowFilter, WrongRow};
use model::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::damage::note;
use crate::dashboard::dialogs::rows;
use crate::dashboard::state::Shop;
use crate::dashboard::story;
use crate::dashboard::text::LOADING;
use crate::pictures::share::WrongRows;
use crate::platform::reactive::{Each, effect, piece};

/// The most rows that one filter adds to a table.
const ROWS_MAX: usize = 8;

/// Tables by name, with the rows of an anomaly.
type Tables = Vec<(&'static str, MarkedRows)>;

/// The tables, once the shop has answered.
pub type LoadedRows = RwSignal<Option<Result<Tables, Failure>>>;

/// The filters that select the rows of one anomaly.
pub fn of(evidence: &Evidence) -> Vec<RowFilter> {
    match &evidence.product {
        Some(product) => vec![RowFilter::of_product(product)],
        None => evidence.orders.iter().copied().map(RowFilter::of_order).collect(),
    }
}

/// Reads the rows, and reads them again whenever fewer of this kind are wrong.
pub fn follow(shop: Shop, kind: AnomalyKind, filters: Vec<RowFilter>) -> LoadedRows {
    let loaded = RwSignal::new(None);
    let counts = Memo::new(move |before: Option<&(u64, u64)>| {
        let open = shop.measurements.damage.get().open.of(kind);
        (open, before.map_or(0, |(was_open, falls)| falls + u64::from(open < *was_open)))
    });
    let falls = Memo::new(move |_| counts.get().1);
    effect(move || {
        let (wanted, id, filters) =
            (falls.get(), shop.connection.id.get_untracked().unwrap_or_default(), filters.clone());
        spawn_local(async move {
            let tables = load(&id, kind, &filters).await;
            if falls.try_get_untracked() == Some(wanted) {
                loaded.set(Some(tables));
            }
        });
    });
    loaded
}

/// The rows that are wrong, for Share.
pub fn shared(loaded: LoadedRows) -> Vec<WrongRows> {
    let tables = loaded.get().and_then(Result::ok).unwrap_or_default();
    let marked = |(name, found): &(&str, MarkedRows)| {
        story::wrong_rows(name, &found.page.columns, &found.page.rows, &found.wrong)
    };
    tables.iter().filter_map(marked).collect()
}

/// Renders the rows.
pub fn show(loaded: LoadedRows) -> AnyView {
    let table = |(name, found): &(&'static str, MarkedRows)| {
        view! { <div class="dash-scroll dash-rows" tabindex="0" role="group" aria-label=*name>{rows::table(name, found)}</div> }
    };
    let rows = piece(move || match loaded.get() {
        None => note("quiet", LOADING),
        Some(Err(failure)) => note("fault", &failure.detail),
        Some(Ok(tables)) => {
            let ending = match tables.iter().any(|(_, rows)| !rows.wrong.is_empty()) {
                false => Some(note("after-good", "No row here has this anomaly now.")),
                true => tables
                    .iter()
                    .any(|(_, rows)| rows.page.next.is_some())
                    .then(|| note("quiet", "These are the newest. The query at the end finds all.")),
            };
            view! { {tables.iter().map(table).each()}{ending} }.into_any()
        }
    });
    view! { <div class="dash-why-rows" data-testid="why-rows">{rows}</div> }.into_any()
}

async fn load(id: &str, kind: AnomalyKind, filters: &[RowFilter]) -> Result<Tables, Failure> {
    let names: &[&'static str] = match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => &[STOCK],
        AnomalyKind::DuplicateOrders => &[ORDERS],
        AnomalyKind::LostEvents | AnomalyKind::StaleViews => &[ORDERS, VIEW],
        AnomalyKind::DoubleShipments => &[SHIPMENTS],
        AnomalyKind::StrandedUnits | AnomalyKind::DoubleCompensations => &[ORDERS, STOCK, COMPENSATIONS],
    };
    let mut tables = Tables::new();
    for name in names {
        let mut all = MarkedRows::default();
        for filter in filters {
            let found = shops::rows(id, name, filter, ROWS_MAX).await?;
            let offset = all.page.rows.len();
            all.wrong.extend(
                found.wrong.iter().map(|mark| WrongRow { index: offset + mark.index, kind: mark.kind }),
            );
            all.page.rows.extend(found.page.rows);
            (all.page.columns, all.page.next) = (found.page.columns, found.page.next);
        }
        if !all.page.rows.is_empty() {
            tables.push((*name, all));
        }
    }
    Ok(tables)
}
