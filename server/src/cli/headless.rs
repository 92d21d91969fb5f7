//! Runs the engine without a server, in a temporary data folder.

use std::pin::pin;

use lab_runner::search::matrix::MatrixError;
use lab_runner::{Config, LabRunner};
use model::journal::event::Entry;
use model::search::explore::Reduced;
use model::search::matrix::CrashResult;
use model::spec::Spec;
use tokio_util::sync::CancellationToken;

use super::arguments::EngineArguments;
use super::exit::{Exit, Failure};
use super::folders::Scratch;
use super::{progress, signals};
use crate::support::engines::Engines;

/// The maximum number of crash points in one matrix. Each takes a run.
const POINTS_MAX: usize = 500;

/// An engine that stores no runs.
pub(super) struct Headless {
    /// The engine.
    pub(super) lab: LabRunner,
    /// The addresses of the external engines.
    pub(super) engines: Engines,
    /// Cancelled by a signal.
    pub(super) stop: CancellationToken,
    _scratch: Scratch,
}

impl Headless {
    /// Opens the engine in a new temporary folder.
    pub(super) async fn open(arguments: &EngineArguments) -> Result<Self, Failure> {
        let engines = Engines::read(&arguments.engine)?;
        let scratch = Scratch::new()?;
        let config = Config {
            data: scratch.folder().to_owned(),
            postgres: engines.postgres.clone(),
            nats: engines.nats.clone(),
            zookeeper: engines.zookeeper.clone(),
            ..Config::default()
        };
        let lab = LabRunner::open(config).await.map_err(|error| mask_passwords(error.into(), &engines))?;
        let stop = CancellationToken::new();
        signals::cancel(stop.clone())?;
        Ok(Self { lab, engines, stop, _scratch: scratch })
    }

    /// Runs a spec to its end. An interrupted run still ends with the reason and a verdict.
    pub(super) async fn run(
        &self,
        spec: Spec,
        each: impl FnMut(&Entry) + Send,
    ) -> Result<Vec<Entry>, Failure> {
        let mut running = pin!(self.lab.run_headless(spec, each));
        let ended = tokio::select! {
            ended = &mut running => ended,
            // Closing the lab interrupts its runs and waits for them.
            () = self.stop.cancelled() => tokio::join!(running, self.lab.close()).0,
        };
        ended.map_err(|error| mask_passwords(error.into(), &self.engines))
    }

    /// Fails with this message if the user has interrupted the command.
    pub(super) fn check_not_interrupted(&self, interrupted: &str) -> Result<(), Failure> {
        if self.stop.is_cancelled() {
            return Err(Failure { exit: Exit::Undecided, sentence: interrupted.into() });
        }
        Ok(())
    }

    /// Crashes before every step of a spec's run, or of one actor in it.
    pub(super) async fn matrix(&self, spec: &Spec, actor: Option<&str>) -> Result<Vec<CrashResult>, Failure> {
        let runs = self.lab.matrix(spec, actor, POINTS_MAX);
        self.await_search(
            progress::show(&self.lab, &spec.strategy, None, runs),
            "The matrix was interrupted.",
        )
        .await
    }

    /// Runs a spec in every interleaving, up to `orders_max`.
    pub(super) async fn explore(
        &self,
        spec: &Spec,
        orders_max: usize,
        reduce: bool,
    ) -> Result<Reduced, Failure> {
        let search = async {
            if reduce {
                return self.lab.explore_reduced(spec, orders_max).await;
            }
            self.lab.explore(spec, orders_max).await.map(Reduced::from)
        };
        let runs = progress::show(&self.lab, &spec.strategy, Some(orders_max as u64), search);
        self.await_search(runs, "The exploration was interrupted.").await
    }

    /// Waits for a search, unless the user interrupts it.
    async fn await_search<T>(
        &self,
        runs: impl Future<Output = Result<T, MatrixError>>,
        interrupted: &str,
    ) -> Result<T, Failure> {
        let result = tokio::select! {
            result = runs => Some(result),
            () = self.stop.cancelled() => None,
        };
        let Some(result) = result else {
            return Err(Failure { exit: Exit::Undecided, sentence: interrupted.into() });
        };
        result.map_err(|error| match error {
            MatrixError::Unfit(faults) => faults.into(),
            MatrixError::Start(error) => mask_passwords(error.into(), &self.engines),
        })
    }

    /// Interrupts the remaining runs and disconnects from the engines.
    pub(super) async fn close(&self) {
        self.lab.close().await;
    }
}

/// Masks the passwords in a failure's message.
pub(super) fn mask_passwords(failure: Failure, engines: &Engines) -> Failure {
    Failure { sentence: engines.mask(&failure.sentence), ..failure }
}
