//! Runs the engine without a server, in a temporary data folder.

use std::pin::pin;

use engine::matrix::MatrixError;
use engine::{Config, Lab};
use lab::event::Entry;
use lab::explore::Explored;
use lab::matrix::Point;
use lab::spec::Spec;
use tokio_util::sync::CancellationToken;

use super::arguments::EngineArguments;
use super::engines::Engines;
use super::exit::{Exit, Failure};
use super::folders::Scratch;
use super::signals;

/// The most crash points of one matrix: each is a run, and nobody waits for more.
const POINTS_MAX: usize = 500;

/// An open lab that keeps nothing.
pub(super) struct Headless {
    /// The engine.
    pub(super) lab: Lab,
    engines: Engines,
    /// Cancelled by a signal.
    stop: CancellationToken,
    _scratch: Scratch,
}

impl Headless {
    /// Opens it.
    pub(super) async fn open(arguments: &EngineArguments) -> Result<Self, Failure> {
        let engines = Engines::read(&arguments.engine)?;
        let scratch = Scratch::new()?;
        let config = Config {
            data: scratch.folder().to_owned(),
            postgres: engines.postgres.clone(),
            nats: engines.nats.clone(),
            zookeeper: engines.zookeeper.clone(),
        };
        let lab = Lab::open(config).await.map_err(|error| hide(error.into(), &engines))?;
        let stop = CancellationToken::new();
        signals::cancel(stop.clone())?;
        Ok(Self { lab, engines, stop, _scratch: scratch })
    }

    /// Runs a spec to its end. A run that the user breaks off has its last entries too: that it was interrupted, and the
    /// verdict on what there is.
    pub(super) async fn run(
        &self,
        spec: Spec,
        each: impl FnMut(&Entry) + Send,
    ) -> Result<Vec<Entry>, Failure> {
        let mut running = pin!(self.lab.run_headless(spec, each));
        let ended = tokio::select! {
            ended = &mut running => ended,
            // Whoever closes a lab interrupts its runs and waits for them.
            () = self.stop.cancelled() => tokio::join!(running, self.lab.close()).0,
        };
        ended.map_err(|error| hide(error.into(), &self.engines))
    }

    /// Fails with this sentence if the user has broken the command off.
    pub(super) fn goes_on(&self, broken_off: &str) -> Result<(), Failure> {
        if self.stop.is_cancelled() {
            return Err(Failure { exit: Exit::Undecided, sentence: broken_off.into() });
        }
        Ok(())
    }

    /// Crashes before every step of a spec's run, or of one actor in it.
    pub(super) async fn matrix(&self, spec: &Spec, actor: Option<&str>) -> Result<Vec<Point>, Failure> {
        self.many(self.lab.matrix(spec, actor, POINTS_MAX), "The matrix was broken off.").await
    }

    /// Plays a spec in every order of its steps, at most so many.
    pub(super) async fn explore(&self, spec: &Spec, orders_max: usize) -> Result<Explored, Failure> {
        self.many(self.lab.explore(spec, orders_max), "The orders were broken off.").await
    }

    /// Many runs for one answer.
    async fn many<T>(
        &self,
        runs: impl Future<Output = Result<T, MatrixError>>,
        broken_off: &str,
    ) -> Result<T, Failure> {
        let tried = tokio::select! {
            tried = runs => Some(tried),
            () = self.stop.cancelled() => None,
        };
        let Some(tried) = tried else {
            return Err(Failure { exit: Exit::Undecided, sentence: broken_off.into() });
        };
        tried.map_err(|error| match error {
            MatrixError::Unfit(faults) => faults.into(),
            MatrixError::Start(error) => hide(error.into(), &self.engines),
        })
    }

    /// Ends what still goes on and lets the engines go.
    pub(super) async fn close(&self) {
        self.lab.close().await;
    }
}

/// The same failure without passwords.
pub(super) fn hide(failure: Failure, engines: &Engines) -> Failure {
    Failure { sentence: engines.mask(&failure.sentence), ..failure }
}
