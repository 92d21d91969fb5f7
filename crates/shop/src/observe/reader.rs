//! Serves the reads that a production database could serve too: checks for damage, and an order's row of the view.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::backends::store::Custom;
use lab_runner::context::integer;
use model::journal::event::Record;
use model::shop::{
    AnomalyKind, Check, OrderView, Query, READ_WAIT_MS_MAX, READS_MAX, Rows, TABLE_ROWS_MAX, TableRow,
};
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep};

use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::inspector::{Inspector, unavailable};
use crate::state::progress::Progress;
use crate::state::schema::{count, query};
use crate::state::shared::Shared;

/// How often a waiting read looks at the view.
const VIEW_LOOK_EVERY: Duration = Duration::from_millis(50);

/// The reader of one shop's tables.
pub(crate) struct Reader {
    places: Semaphore,
    /// Checks scan whole tables on the audit's connection. They take turns, so the audit waits for one at most.
    scanning: Mutex<()>,
    inspector: Arc<Inspector>,
    health: Arc<Health>,
    progress: Arc<Progress>,
}

/// The statement that reads an order's row of the view, if that has at least `min_version`.
pub(crate) fn select_view(order: u64, min_version: Option<u64>) -> Custom {
    const SELECT: &str = "select status, version from order_view where order_id = $1";
    match min_version {
        None => query(SELECT, [integer(order)]),
        Some(version) => query(format!("{SELECT} and version >= $2"), [integer(order), integer(version)]),
    }
}

/// The error for a read whose shop has closed.
pub(crate) fn interrupted() -> ShopError {
    ShopError::Unavailable("The system was reset or stopped during this call.".into())
}

/// The named columns of a record, as a row for the API.
pub(super) fn cells(record: &Record, columns: &[&str]) -> TableRow {
    let mut row = TableRow::new();
    for &column in columns {
        if let Some(value) = record.fields.get(column) {
            row.insert(column.to_owned(), value.clone());
        }
    }
    row
}

impl Reader {
    pub(crate) fn new(shared: &Shared) -> Self {
        let Shared { inspector, health, progress, .. } = shared.clone();
        Self { places: Semaphore::new(READS_MAX), scanning: Mutex::default(), inspector, health, progress }
    }

    /// Runs the query for one kind of anomaly.
    pub(crate) async fn check(&self, kind: AnomalyKind) -> Result<Check, ShopError> {
        let _place = self.admit()?;
        let Query { sql, columns, .. } = kind.check();
        let Rows { columns, mut rows, .. } = self.rows(sql, columns, TABLE_ROWS_MAX + 1).await?;
        let truncated = rows.len() as u64 > TABLE_ROWS_MAX;
        if truncated {
            rows.pop();
        }
        Ok(Check { sql: sql.to_owned(), columns, rows, truncated })
    }

    /// The first rows of a query, by its first column.
    pub(crate) async fn rows(&self, sql: &str, columns: &[&str], limit: u64) -> Result<Rows, ShopError> {
        let _turn = self.scanning.lock().await;
        let select = query(format!("{sql} order by 1 limit {limit}"), []);
        let records = self.inspector.run(select).await.map_err(unavailable)?;
        Ok(Rows {
            columns: columns.iter().map(|column| (*column).to_owned()).collect(),
            rows: records.iter().map(|record| cells(record, columns)).collect(),
            next: None,
        })
    }

    /// Serves a caller's read of the view. A read of an order that does not exist does not wait.
    pub(crate) async fn read(
        &self,
        order: u64,
        min_version: Option<u64>,
    ) -> Result<Option<OrderView>, ShopError> {
        let _place = self.admit()?;
        let version = match min_version {
            Some(version) if self.progress.is_placed(order) => version,
            _ => return self.look(order, min_version).await,
        };
        match self.wait_for(order, version).await? {
            Some(view) => Ok(Some(view)),
            None => Err(ShopError::Unavailable(format!(
                "The view of order {order} did not reach version {version} within {READ_WAIT_MS_MAX} ms. \
                 Try again if the order has that version, or read the table orders."
            ))),
        }
    }

    /// Reads the view once.
    pub(crate) async fn look(
        &self,
        order: u64,
        min_version: Option<u64>,
    ) -> Result<Option<OrderView>, ShopError> {
        let rows = self.inspector.run(select_view(order, min_version)).await.map_err(unavailable)?;
        Ok(rows.first().map(|row| OrderView {
            order_id: order,
            status: row.text("status").to_owned(),
            version: count(row, "version"),
        }))
    }

    /// Reads the view until it has a version; `None` after the time limit.
    pub(crate) async fn wait_for(&self, order: u64, version: u64) -> Result<Option<OrderView>, ShopError> {
        let deadline = Instant::now() + Duration::from_millis(READ_WAIT_MS_MAX);
        loop {
            let view = self.look(order, Some(version)).await?;
            if view.is_some() || Instant::now() >= deadline {
                return Ok(view);
            }
            sleep(VIEW_LOOK_EVERY).await;
        }
    }

    fn admit(&self) -> Result<SemaphorePermit<'_>, ShopError> {
        self.health.check_database()?;
        self.places.try_acquire().map_err(|_| {
            ShopError::Busy(format!(
                "{READS_MAX} reads are in progress, the most that may be; try again shortly."
            ))
        })
    }
}
