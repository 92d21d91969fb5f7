//! Reads all tables of a run's file.

use model::journal::event::Sale;

use super::connection::{FileConnection, Row};
use super::session::internal_error;
use super::sql;
use crate::backends::store::common_statements::DriverRow;
use crate::backends::store::table::KEY;
use crate::backends::store::{BackendError, Contents, Counters, Layout, counter_sql};

/// Reads all rows of all tables, in key order.
pub(super) async fn contents(link: &FileConnection, layout: &Layout) -> Result<Contents, BackendError> {
    let mut contents = match layout.counters() {
        Some(counters) => counter_contents(link, counters).await?,
        None => Contents::default(),
    };
    for table in &layout.tables {
        let sql = counter_sql::plain(&format!("select * from {} order by {KEY}", table.name));
        for row in link.fetch(&sql, true).await.map_err(|error| internal_error(&error))? {
            contents.records.push(row.into_record(table.name)?);
        }
        contents.sql.push(sql);
    }
    Ok(contents)
}

async fn counter_contents(link: &FileConnection, counters: &Counters) -> Result<Contents, BackendError> {
    let mut sql = vec![sql::all_rows(counters)];
    let rows = link.fetch(&sql[0], true).await.map_err(|error| internal_error(&error))?;
    let rows = rows.iter().map(|row| row.grouped(counters)).collect::<Result<_, _>>()?;
    if !counters.has_records() {
        return Ok(Contents { rows, sql, ..Contents::default() });
    }
    let records = sql::all_records(counters);
    let sales = link.fetch(&records, true).await.map_err(|error| internal_error(&error))?;
    sql.push(records);
    let sale = |row: &Row| -> Result<Sale, BackendError> {
        Ok(Sale { operation: row.text(0)?, key: row.text(1)?, quantity: row.integer(2)? })
    };
    Ok(Contents {
        rows,
        sales: sales.iter().map(sale).collect::<Result<_, _>>()?,
        sql,
        ..Contents::default()
    })
}
