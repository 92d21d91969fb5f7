//! Runs a `reaper`: user-supplied SQL that releases abandoned jobs, in place of a slow cleanup timer.

use sql_check::Failure;

use super::RunState;
use super::leases::{Holder, Leases};
use crate::file::{Located, failure_at};
use crate::step::edits::Edit;
use crate::step::ids::{ActorId, DatabaseId};
use crate::step::rows::RowChange;
use crate::world::Testbed;

pub(super) struct Reaper {
    database: DatabaseId,
    sql: Located,
}

impl Reaper {
    pub(super) fn of(state: &RunState, actor: ActorId) -> Option<Self> {
        let launch = state.testbed.cast.launch(&state.testbed.file, state.process_of(actor));
        let sql = launch.reaper.clone().filter(|_| state.is_worker(actor))?;
        Some(Self { database: launch.database.unwrap_or(DatabaseId::FIRST), sql })
    }

    /// The SQL that releases abandoned jobs, for each worker that wrote rows as `holder` and has a `reaper`.
    pub(super) fn all(state: &RunState, leases: &Leases, holder: Holder) -> Vec<Self> {
        let owners = leases.owners(holder).into_iter().filter(|_| holder != Holder::Finished);
        owners.filter_map(|owner| Self::of(state, owner)).collect()
    }

    pub(super) fn edit(&self) -> Edit {
        Edit::Sql(self.database, self.sql.text.clone())
    }

    /// Runs the reaper's SQL and returns the changed rows, or none if it times out on a lock.
    pub(super) async fn run(&self, testbed: &mut Testbed) -> Result<Vec<RowChange>, Failure> {
        match testbed.database.edit(&[self.edit()]).await? {
            Ok(changes) => Ok(changes),
            Err(error) if error.is_lock_timeout => Ok(Vec::new()),
            Err(error) => Err(failure_at(self.sql.line, format!("the reaper failed: {}", error.message))),
        }
    }
}
