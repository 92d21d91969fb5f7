//! Runs one server on a socket until it is stopped.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use lab_runner::LabRunner;
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::api::scripts::runner::Runner;
use crate::class::file::ClassFile;
use crate::class::{Class, ClassOptions, snapshot};
use crate::exercises::Library;
use crate::http::connections::{self, ConnectionLimits};
use crate::pages::site::Site;
use crate::router::router;
use crate::state::AppState;
use crate::support::engines::Engines;
use crate::support::open_files;

/// How long responses in progress may take to finish after the stop signal.
const RESPONSES_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the whole shutdown may take. Docker kills a container 10 s after SIGTERM, and temporary servers must be
/// removed before that.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(8);

/// The features that a server offers beside its lab.
pub struct ServerConfig {
    /// The files that browsers load.
    pub site: Site,
    /// The options for sharing and talks.
    pub class: ClassOptions,
    /// Where the server keeps its class or its talk.
    pub class_file: Option<ClassFile>,
    /// The database servers on which users' SQL scripts may run.
    pub engines: Engines,
    /// The exercises that learners can try.
    pub exercises: Library,
}

impl Default for ServerConfig {
    fn default() -> Self {
        Self {
            site: Site::none(),
            class: ClassOptions::default(),
            class_file: None,
            engines: Engines::default(),
            exercises: Library::default(),
        }
    }
}

/// Serves until `stop` is cancelled. Then it closes the feeds, stops the shops, ends the runs and returns.
///
/// # Errors
/// When the socket has no address.
pub async fn serve(
    listener: TcpListener,
    lab: LabRunner,
    config: ServerConfig,
    stop: CancellationToken,
) -> io::Result<()> {
    let ServerConfig { site, class, class_file, engines, exercises } = config;
    open_files::raise_limit();
    let class = Class::new(class, class_file);
    let state = AppState::new(lab.clone(), listener.local_addr()?, site, class, stop.clone());
    let scripts = Arc::new(Runner::new(engines, stop.clone()).with_postgres_of(lab.clone()));
    let state = AppState { scripts: scripts.clone(), exercises: Arc::new(exercises), ..state };
    snapshot::continue_earlier_class(&state);
    let served = CancellationToken::new();
    let saving = tokio::spawn(state.class.clone().keep_stored(served.clone()));
    let (samples, shops) = (state.samples.clone(), state.shops.clone());
    let sample_task = tokio::spawn({
        let lab = lab.clone();
        async move { samples.make(&lab).await }
    });
    let answering = async {
        let accepting =
            connections::accept_loop(listener, router(state), ConnectionLimits::default(), stop.clone());
        tokio::select! {
            () = accepting => {}
            () = deadline(&stop) => {
                tracing::warn!("some answers were cut off: they did not end within {RESPONSES_TIMEOUT:?}");
            }
        }
    };
    let signal = async {
        stop.cancelled().await;
        Instant::now()
    };
    let ((), stopped_at) = tokio::join!(answering, signal);
    sample_task.abort();
    served.cancel();
    // All at once, so that an engine that is down does not use up the time of the others.
    let end = stopped_at + SHUTDOWN_TIMEOUT;
    tokio::join!(
        finish_by(end, saving, "the class was not saved"),
        finish_by(end, scripts.close(), "some scripts did not drop their scratch databases"),
        finish_by(end, shops.close(), "the dashboard's systems did not remove all their tables and topics"),
        finish_by(end, lab.close(), "some runs, which the next start marks as interrupted, did not end"),
    );
    Ok(())
}

async fn finish_by(end: Instant, work: impl Future, failure: &str) {
    if timeout_at(end, work).await.is_err() {
        tracing::warn!("{failure} within {SHUTDOWN_TIMEOUT:?}");
    }
}

async fn deadline(stop: &CancellationToken) {
    stop.cancelled().await;
    sleep(RESPONSES_TIMEOUT).await;
}
