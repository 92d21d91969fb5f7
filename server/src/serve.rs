//! Runs one server on a socket until it is stopped.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use engine::Lab;
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::api::scripts::runner::Runner;
use crate::class::Class;
use crate::class::file::ClassFile;
use crate::exercises::Library;
use crate::http::connections::{self, ConnectionLimits};
use crate::pages::site::Site;
use crate::router::router;
use crate::state::AppState;
use crate::support::engines::Engines;
use crate::support::open_files;

/// How long responses in progress may take to finish after the stop signal.
const RESPONSES_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the last write of the class's file may take.
const CLASS_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the dashboard's systems may take to stop and to drop their tables.
const SYSTEMS_TIMEOUT: Duration = Duration::from_secs(10);
/// How long cancelled scripts may take to drop their scratch databases.
const SCRIPTS_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the engine may take to end its runs and to write their remaining entries.
const RUNS_TIMEOUT: Duration = Duration::from_secs(5);

/// Serves until `stop` is cancelled. Then it closes the feeds, stops the systems, ends the runs and returns. `class`
/// holds the options for sharing and talks.
///
/// # Errors
/// When the socket has no address.
pub async fn serve(
    listener: TcpListener,
    lab: Lab,
    site: Site,
    class: Class,
    stop: CancellationToken,
) -> io::Result<()> {
    serve_with(listener, lab, site, class, Extras::default(), stop).await
}

/// What only the command line gives a server.
#[derive(Default)]
pub(crate) struct Extras {
    /// The database servers on which users' SQL scripts may run.
    pub engines: Engines,
    pub exercises: Library,
    /// Where a shared server keeps its class.
    pub class_file: Option<ClassFile>,
}

/// As [`serve()`], with [`Extras`].
pub(crate) async fn serve_with(
    listener: TcpListener,
    lab: Lab,
    site: Site,
    class: Class,
    Extras { engines, exercises, class_file }: Extras,
    stop: CancellationToken,
) -> io::Result<()> {
    open_files::raise_limit();
    let state = AppState::new(lab.clone(), listener.local_addr()?, site, class, stop.clone());
    let scripts = Arc::new(Runner::new(engines, stop.clone()).with_postgres_of(lab.clone()));
    let state = AppState { scripts: scripts.clone(), exercises: Arc::new(exercises), ..state };
    let served = CancellationToken::new();
    let saving = class_file.map(|mut file| {
        file.restore(&state);
        tokio::spawn(file.keep_current(state.clone(), served.clone()))
    });
    let (samples, systems) = (state.samples.clone(), state.systems.clone());
    let sample_task = tokio::spawn({
        let lab = lab.clone();
        async move { samples.make(&lab).await }
    });
    tokio::select! {
        () = connections::accept_loop(listener, router(state), ConnectionLimits::default(), stop.clone()) => {}
        () = deadline(&stop) => {
            tracing::warn!("some answers were cut off: they did not end within {RESPONSES_TIMEOUT:?}");
        }
    }
    sample_task.abort();
    served.cancel();
    if let Some(saving) = saving
        && timeout(CLASS_TIMEOUT, saving).await.is_err()
    {
        tracing::warn!("the class was not saved within {CLASS_TIMEOUT:?}");
    }
    if timeout(SCRIPTS_TIMEOUT, scripts.close()).await.is_err() {
        tracing::warn!("some scripts did not drop their scratch databases within {SCRIPTS_TIMEOUT:?}");
    }
    if timeout(SYSTEMS_TIMEOUT, systems.close()).await.is_err() {
        tracing::warn!("the dashboard's systems did not stop within {SYSTEMS_TIMEOUT:?}");
    }
    if timeout(RUNS_TIMEOUT, lab.close()).await.is_err() {
        tracing::warn!(
            "the runs did not end within {RUNS_TIMEOUT:?}; the next start marks them as interrupted"
        );
    }
    Ok(())
}

async fn deadline(stop: &CancellationToken) {
    stop.cancelled().await;
    sleep(RESPONSES_TIMEOUT).await;
}
