//! Token renewal: repeats the setup's requests before each run, so that sessions get fresh login tokens.
//!
//! A service may keep per-login state in memory, which a database reset does not clear. Logging in again is
//! much faster than a restart. With renewal, the state is saved before the setup's requests.

use std::time::Duration;

use sql_check::Failure;
use tracing::info;

use super::router::Mode;
use super::{Client, TimedRows, World};
use crate::limits::waits;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Renewal {
    #[default]
    Untried,
    /// Logins are repeated before each run. `expected` hashes the result of a serial run without that.
    On {
        expected: u64,
    },
    /// The setup's requests could not be repeated, so the setup must be redone before the next run.
    Failed,
    GivenUp,
}

impl World {
    pub(crate) fn renews_tokens(&self) -> bool {
        matches!(self.renewal, Renewal::On { .. })
    }

    /// Whether to try, once, to repeat the setup's logins before each run. That needs tokens to renew, no
    /// background work, an invariant (or the logins' rows would be compared between runs), and no
    /// preallocated id blocks (or their ids would differ each time).
    pub(crate) fn may_renew_tokens(&self) -> bool {
        let has_tokens = !self.client.variables.is_empty() || self.file.keeps_cookies();
        self.renewal == Renewal::Untried
            && !self.file.setup.requests.is_empty()
            && has_tokens
            && !self.file.invariants.is_empty()
            && !self.has_background_work()
            && !self.has_id_blocks()
    }

    /// Whether a database has a sequence that hands out blocks of ids.
    pub(crate) fn has_id_blocks(&self) -> bool {
        let tables = self.testbed.database.tables();
        tables.all().iter().flat_map(|table| &table.columns).any(|column| column.highest_saved_id.is_some())
    }

    /// Whether the system has workers, brokers or pollers, so that setup requests may leave work queued.
    pub(crate) fn has_background_work(&self) -> bool {
        !self.file.workers.is_empty() || self.has_brokers() || !self.testbed.background().rounds.is_empty()
    }

    /// Redoes the setup, and tests whether its requests can be repeated. Sets `renewal` to `On` or `Failed`.
    pub(crate) async fn begin_renewal(&mut self, expected: u64) -> Result<(), Failure> {
        self.renewal = Renewal::On { expected };
        let trial = async {
            self.set_up_again().await?;
            self.send_setup_again().await?;
            self.testbed.note_written();
            let calls = self.testbed.calls.borrow().len();
            self.testbed.run_free(self.file.settle.unwrap_or(waits::TIMER)).await?;
            self.testbed.quiesce().await?;
            let has_late_work =
                !self.testbed.database.take_written().is_empty() || self.testbed.calls.borrow().len() > calls;
            self.restore().await?;
            Ok(!has_late_work)
        };
        let result = trial.await;
        self.note_renewal(result)
    }

    /// Turns token renewal off, and redoes the setup so that the saved state includes its requests again.
    pub(crate) async fn give_up_renewal(&mut self) -> Result<(), Failure> {
        self.renewal = Renewal::GivenUp;
        self.set_up_again().await
    }

    /// Repeats the setup's requests to get fresh login tokens, if that is enabled. Call it after a restore.
    pub(super) async fn renew_tokens(&mut self) -> Result<(), Failure> {
        if !self.renews_tokens() {
            return Ok(());
        }
        let result = async {
            self.send_setup_again().await?;
            self.testbed.quiesce().await?;
            self.timed_rows = TimedRows::read(&mut *self.testbed.database, self.file.reach()).await?;
            Ok(!self.has_background_work())
        };
        let result = result.await;
        self.note_renewal(result)
    }

    async fn send_setup_again(&mut self) -> Result<(), Failure> {
        self.testbed.router.set_mode(Mode::Free);
        self.client = Client::default();
        for request in &self.file.clone().setup.requests {
            self.send_setup_request(request).await?;
        }
        self.testbed.run_free(Duration::ZERO).await
    }

    /// Marks token renewal as failed if it proved unusable. The user never asked for it, so this is no error.
    fn note_renewal(&mut self, is_usable: Result<bool, Failure>) -> Result<(), Failure> {
        match is_usable {
            Ok(true) => return Ok(()),
            Ok(false) => info!("the setup's requests are not repeated, because work follows them"),
            Err(Failure::Script(error)) => info!(error.line, "the setup's requests cannot be repeated"),
            Err(failure) => return Err(failure),
        }
        self.renewal = Renewal::Failed;
        Ok(())
    }
}
