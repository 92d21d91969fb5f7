//! Puts the rows of the setup back, in the tables that a run wrote. That is cheaper than running the setup again.

use std::collections::BTreeSet;

use super::catalog::Catalog;
use super::words::Words;
use super::{Connection, Scratch, mysql, postgres, sqlite};
use crate::Failure;

/// The SQL that runs between two restores.
pub(crate) struct Workload {
    /// The words of the statements that may write a table that they name.
    pub writes: Words,
    /// The words of all statements.
    pub all: Words,
}

/// A copy of the rows and sequences, in temporary tables of one connection.
pub(crate) enum Snapshot {
    Sqlite(sqlite::Snapshot),
    Postgres(postgres::Snapshot),
    Mysql(mysql::Snapshot),
}

impl Snapshot {
    /// There is none where a restore would not give the database of a fresh setup.
    pub(crate) async fn take(
        keeper: &mut Connection,
        catalog: &Catalog,
        workload: &Workload,
    ) -> Result<Option<Self>, Failure> {
        Ok(match keeper {
            Connection::Sqlite(keeper) => Some(Self::Sqlite(sqlite::Snapshot::take(keeper).await?)),
            Connection::Postgres(keeper) => {
                postgres::Snapshot::take(keeper, workload).await?.map(Self::Postgres)
            }
            Connection::Mysql(keeper) => {
                mysql::Snapshot::take(keeper, catalog, workload).await?.map(Self::Mysql)
            }
        })
    }

    /// The tables that may differ from the copy, as [`super::catalog::Relation::sql`]; none if the schema may differ.
    /// The other connections must have called [`Connection::report_writes`].
    pub(crate) async fn written(
        &mut self,
        keeper: &mut Connection,
    ) -> Result<Option<BTreeSet<String>>, Failure> {
        match (self, keeper) {
            (Self::Sqlite(snapshot), Connection::Sqlite(keeper)) => Ok(snapshot.written(keeper)),
            (Self::Postgres(snapshot), Connection::Postgres(keeper)) => snapshot.written(keeper).await,
            (Self::Mysql(snapshot), _) => Ok(Some(snapshot.written())),
            _ => Ok(None),
        }
    }

    /// Takes the changes of the catalog since [`Self::written`] for ours, and for undone.
    pub(crate) async fn excuse_catalog(&mut self, keeper: &mut Connection) -> Result<(), Failure> {
        match (self, keeper) {
            (Self::Postgres(snapshot), Connection::Postgres(keeper)) => snapshot.excuse_catalog(keeper).await,
            _ => Ok(()),
        }
    }

    /// Tells whether it worked. If not, or after an error, the database and `keeper` are in no known state.
    pub(crate) async fn restore(
        &mut self,
        scratch: &mut Scratch,
        keeper: &mut Connection,
    ) -> Result<bool, Failure> {
        match (self, scratch, keeper) {
            (Self::Sqlite(snapshot), _, Connection::Sqlite(keeper)) => snapshot.restore(keeper).await,
            (Self::Postgres(snapshot), Scratch::Postgres(scratch), Connection::Postgres(keeper)) => {
                snapshot.restore(scratch, keeper).await
            }
            (Self::Mysql(snapshot), _, Connection::Mysql(keeper)) => snapshot.restore(keeper).await,
            _ => Ok(false),
        }
    }
}
