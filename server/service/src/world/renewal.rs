//! Sends the setup's requests before each run, so that its sessions have tokens that no process has seen.
//!
//! A service may keep what it knows of a login in memory, where no reset reaches it. New logins take far less time than a
//! restart. The saved state is then the one before the setup's requests.

use std::time::Duration;

use script::Failure;
use tracing::info;

use super::router::Mode;
use super::{Client, TimedRows, World};
use crate::limits::waits;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Renewal {
    #[default]
    Untried,
    /// With a hash of how a serial run ended before.
    On {
        expected: u64,
    },
    /// The requests could not be repeated, so the state is not the one that a run needs.
    Failed,
    GivenUp,
}

impl World {
    pub fn renews_tokens(&self) -> bool {
        matches!(self.renewal, Renewal::On { .. })
    }

    /// Without an invariant, the rows of the setup's requests would be compared too. With blocks of ids, they would get
    /// other ids each time.
    pub fn may_renew_tokens(&self) -> bool {
        let has_tokens = !self.client.variables.is_empty() || self.file.keeps_cookies();
        self.renewal == Renewal::Untried
            && !self.file.setup.requests.is_empty()
            && has_tokens
            && !self.file.invariants.is_empty()
            && !self.has_background_work()
            && !self.has_id_blocks()
    }

    /// Whether a database has a sequence that hands out blocks of ids.
    pub fn has_id_blocks(&self) -> bool {
        let tables = self.rig.database.tables();
        tables.all().iter().flat_map(|table| &table.columns).any(|column| column.highest_saved_id.is_some())
    }

    /// Polls and deliveries are held between runs, so the work that the requests queue would be left to the run.
    pub fn has_background_work(&self) -> bool {
        !self.file.workers.is_empty() || self.has_brokers() || !self.rig.background().rounds.is_empty()
    }

    /// Sets up again, and tries the requests once. Afterwards the renewal is on, or has failed.
    pub async fn begin_renewal(&mut self, expected: u64) -> Result<(), Failure> {
        self.renewal = Renewal::On { expected };
        let trial = async {
            self.set_up_again().await?;
            self.send_setup_again().await?;
            self.rig.note_written();
            let calls = self.rig.calls.borrow().len();
            self.rig.run_free(self.file.settle.unwrap_or(waits::TIMER)).await?;
            self.rig.quiesce().await?;
            let has_late_work =
                !self.rig.database.take_written().is_empty() || self.rig.calls.borrow().len() > calls;
            self.restore().await?;
            Ok(!has_late_work)
        };
        let result = trial.await;
        self.note_renewal(result)
    }

    /// Sets up again, with the requests as part of the saved state.
    pub async fn give_up_renewal(&mut self) -> Result<(), Failure> {
        self.renewal = Renewal::GivenUp;
        self.set_up_again().await
    }

    /// Sends the setup's requests after a restore, if the renewal is on.
    pub(super) async fn renew_tokens(&mut self) -> Result<(), Failure> {
        if !self.renews_tokens() {
            return Ok(());
        }
        let result = async {
            self.send_setup_again().await?;
            self.rig.quiesce().await?;
            self.timed_rows = TimedRows::read(&mut *self.rig.database, self.file.reach()).await?;
            Ok(!self.has_background_work())
        };
        let result = result.await;
        self.note_renewal(result)
    }

    async fn send_setup_again(&mut self) -> Result<(), Failure> {
        self.rig.router.set_mode(Mode::Free);
        self.client = Client::default();
        for request in &self.file.clone().setup.requests {
            self.send_setup_request(request).await?;
        }
        self.rig.run_free(Duration::ZERO).await
    }

    /// The user has not asked for a renewal, so its failure is no fault of the test file.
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
