//! What a scratch database needs to serve several scripts: connections to hand out again, and a limit on its size.

use std::time::{Duration, Instant};

use super::{Connection, Scratch};
use crate::limits::POOLED_BYTES_MAX;
use crate::{Failure, ScriptError};

/// The time between two looks at the size. A look costs about two milliseconds.
const SIZE_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(super) struct Reuse {
    /// Reset connections of the scratch login. They have the settings that the database had when they were opened.
    pub connections: Vec<Connection>,
    pub keeper: Option<Connection>,
    /// When the size was last found to be within the limit; none without a limit.
    measured_at: Option<Instant>,
}

impl Scratch {
    /// Whether all its connections are alike, and a reset makes them as good as new.
    pub(crate) fn is_reusable(&self) -> bool {
        self.application.is_none() && self.target.search_path.is_none() && self.custom_settings.is_empty()
    }

    /// Keeps reset connections for the next script.
    pub(crate) fn take_back(&mut self, keeper: Connection, connections: impl Iterator<Item = Connection>) {
        self.pids.clear();
        self.reuse.keeper = Some(keeper);
        self.reuse.connections.extend(connections);
    }

    /// Makes the lock watch, which looks at every slow statement, also look at the database's size.
    pub(crate) fn limit_size(&mut self) {
        self.reuse.measured_at = Some(Instant::now());
    }

    pub(super) async fn check_size(&mut self) -> Result<(), Failure> {
        if self.reuse.measured_at.is_none_or(|at| at.elapsed() < SIZE_INTERVAL) {
            return Ok(());
        }
        let too_large = format!("select 1 where pg_database_size('{}') > {POOLED_BYTES_MAX}", self.name);
        if !self.admin.query(&too_large).await?.is_empty() {
            let message =
                format!("the database has grown beyond the limit of {} MiB", POOLED_BYTES_MAX >> 20);
            return Err(ScriptError { line: 1, column: 1, message }.into());
        }
        self.reuse.measured_at = Some(Instant::now());
        Ok(())
    }
}
