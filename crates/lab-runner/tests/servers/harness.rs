//! Opens labs on the servers of a test, and runs small specs on them.

use std::time::{Duration, Instant};

use lab_runner::{Config, LabRunner};
use model::journal::event::{Entry, Event};
use model::spec::Spec;
use serde_json::Value;
use tempfile::TempDir;
pub(crate) use test_support::{OwnServer as Server, certificates, is_full_tier};

/// How long a test waits for a state before it fails.
const WAIT_MAX: Duration = Duration::from_secs(60);

pub(crate) fn folder() -> TempDir {
    TempDir::with_prefix("interleave-test-").expect("a temporary folder")
}

/// Returns the path of a file in a folder.
pub(crate) fn path(folder: &TempDir, name: &str) -> String {
    folder.path().join(name).display().to_string()
}

/// Repeats a check until it returns a value.
pub(crate) async fn eventually<T>(what: &str, mut check: impl AsyncFnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + WAIT_MAX;
    loop {
        if let Some(value) = check().await {
            return value;
        }
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Opens a lab on a PostgreSQL or a NATS, or returns why that is refused.
pub(crate) async fn open(url: &str) -> Result<(LabRunner, TempDir), String> {
    let (folder, is_postgres) = (folder(), url.starts_with("postgres"));
    let (postgres, nats) = (is_postgres.then(|| url.to_owned()), (!is_postgres).then(|| url.to_owned()));
    let lab =
        LabRunner::open(Config { data: folder.path().to_owned(), postgres, nats, ..Config::default() }).await;
    lab.map(|lab| (lab, folder)).map_err(|error| error.to_string())
}

/// Returns why a lab on this URL does not open.
pub(crate) async fn refusal(url: &str) -> String {
    open(url).await.err().expect("it is refused")
}

pub(crate) fn spec(lab: &LabRunner, mut json: Value) -> Spec {
    json["pace"] = "instant".into();
    Spec::read(&json, &lab.catalog()).expect("a valid spec")
}

/// Runs a spec whose invariants must hold.
pub(crate) async fn run_holding(lab: &LabRunner, json: Value) -> Vec<Entry> {
    let entries = lab.run_headless(spec(lab, json), |_| ()).await.expect("the run starts");
    assert_eq!(interruption(&entries), None);
    assert!(model::checks::judge(&entries).holds());
    entries
}

/// Returns why a run was interrupted, if it was.
pub(crate) fn interruption(entries: &[Entry]) -> Option<&str> {
    entries.iter().find_map(|entry| match &entry.event {
        Event::Interrupted { reason } => Some(reason.as_str()),
        _ => None,
    })
}
