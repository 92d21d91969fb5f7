//! Hands a PostgreSQL scratch database and its connections from one script to the next.

use super::{Harness, connected, creates_roles};
use crate::Failure;
use crate::database::{Connection, Scratch};

/// The empty database that a script has left, if any.
#[derive(Default)]
pub(crate) struct Spare(pub(super) Option<Scratch>);

impl Spare {
    pub(crate) async fn remove(&mut self) {
        let Some(scratch) = self.0.take() else { return };
        if let Err(failure) = scratch.remove().await {
            tracing::warn!("{failure}");
        }
    }
}

impl Harness<'_> {
    /// Empties the database, and gives it the connections to hand out again. Tells whether it is as good as new.
    pub(super) async fn recycle(&mut self) -> Result<bool, Failure> {
        let is_disturbed = self.options.cancel.is_cancelled()
            || self.scheduler.running().next().is_some()
            || self.deadlock_timeout.is_some()
            || creates_roles(self.script);
        let is_reusable =
            matches!(&self.scheduler.scratch, Scratch::Postgres(scratch) if scratch.is_reusable());
        if is_disturbed || !is_reusable {
            return Ok(false);
        }
        self.scheduler.reset_all().await?;
        self.scheduler.scratch.reset(connected(&mut self.keeper)?, None).await?;
        let builder = connected(&mut self.builder)?;
        self.scheduler.scratch.wipe(builder).await?;
        self.scheduler.scratch.reset(builder, None).await?;
        let mut connections = self.scheduler.take_idle();
        connections.extend(self.builder.take());
        let (Scratch::Postgres(scratch), Some(Connection::Postgres(keeper))) =
            (&mut self.scheduler.scratch, self.keeper.take())
        else {
            return Ok(false);
        };
        let connections = connections.into_iter().filter_map(|connection| match connection {
            Connection::Postgres(connection) => Some(*connection),
            _ => None,
        });
        scratch.take_back(*keeper, connections);
        Ok(true)
    }
}
