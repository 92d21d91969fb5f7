//! Shared setup of the engine's tests: labs, short specs, and the sizes of sweeps in each tier.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::StreamExt;
use lab_runner::{Config, LabRunner};
use model::journal::event::Entry;
use model::journal::manual::NETWORK;
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use serde_json::{Value, json};
use tempfile::TempDir;
pub(crate) use test_support::is_full_tier;

/// Both stores, by their names in a spec.
pub(crate) const STORES: [&str; 2] = ["sqlite", "postgres"];

pub(crate) fn postgres_url() -> String {
    test_support::POSTGRES.url()
}

pub(crate) fn nats_url() -> String {
    test_support::NATS.url()
}

/// A name that no other test of any process uses.
pub(crate) fn unused_name() -> String {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    format!("{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

/// The path of a data folder that does not exist yet. It is removed when this is dropped.
pub(crate) struct Folder(
    pub PathBuf,
    #[expect(dead_code, reason = "it removes the folder when dropped")] TempDir,
);

impl Folder {
    pub(crate) fn new() -> Self {
        let parent = TempDir::with_prefix("interleave-test-").expect("a temporary folder");
        Self(parent.path().join("data"), parent)
    }
}

/// Opens a lab on SQLite, and on PostgreSQL if the tests have one. The folder must outlive the lab.
pub(crate) async fn open_lab() -> (LabRunner, Folder) {
    let folder = Folder::new();
    let config = Config {
        data: folder.0.clone(),
        postgres: test_support::POSTGRES.optional_url(),
        ..Config::default()
    };
    (LabRunner::open(config).await.expect("the lab opens"), folder)
}

/// Builds a spec at instant pace, with these fields over the defaults.
pub(crate) fn spec(lab: &LabRunner, store: &str, fields: Value) -> Spec {
    let mut json = json!({ "pace": "instant", "engine": { "store": store } });
    for (key, value) in fields.as_object().expect("fields are an object") {
        json[key] = value.clone();
    }
    Spec::read(&json, &lab.catalog()).expect("a good spec")
}

/// Executes a spec and returns its journal.
pub(crate) async fn run(lab: &LabRunner, spec: Spec) -> Arc<[Entry]> {
    let entries = lab.run_headless(spec, |_| ()).await.expect("the run starts");
    // The steps of manual message actions are named after their messages.
    let of_actors = entries.iter().filter(|entry| entry.actor.as_deref() != Some(NETWORK));
    for step in of_actors.filter_map(|entry| entry.step.as_deref()) {
        let label = step.split('#').next().expect("a label");
        assert!(model::spec::schedule::is_step(label), "model::spec::schedule::STEPS does not know {label}");
    }
    entries.into()
}

/// Executes the run at a lab page's address; seeded, if the address names no schedule.
pub(crate) async fn run_at(lab: &LabRunner, address: &str) -> Arc<[Entry]> {
    let mut spec = crate::explanations::spec_at(address, &lab.catalog()).expect("the address of a workbench");
    if !address.contains("schedule=") {
        spec.schedule = Schedule::Seeded;
    }
    run(lab, Spec { pace: Pace::Instant, ..spec }).await
}

/// The verdict in a journal.
pub(crate) fn verdict(entries: &[Entry]) -> &model::journal::verdict::Verdict {
    match entries.last().map(|entry| &entry.event) {
        Some(model::journal::event::Event::Verdict(verdict)) => verdict,
        other => panic!("the last entry is no verdict: {other:?}"),
    }
}

/// The seeds of a sweep: `0..fast` in the fast tier, `0..full` in the full tier.
pub(crate) fn seeds(fast: u64, full: u64) -> std::ops::Range<u64> {
    0..if is_full_tier() { full } else { fast }
}

/// The cases of a sweep: every `stride`-th in the fast tier, all in the full tier.
pub(crate) fn sample<T>(cases: impl IntoIterator<Item = T>, stride: usize) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(if is_full_tier() { 1 } else { stride })
}

/// Runs in progress at once in [`run_all`]: most of a run is waiting for its engine.
const RUNS_AT_ONCE: usize = 6;

/// Executes specs several at a time, and passes each journal to `check` with the spec's label, in order.
pub(crate) async fn run_all<T>(
    lab: &LabRunner,
    specs: impl IntoIterator<Item = (T, Spec)>,
    mut check: impl FnMut(T, &[Entry]),
) {
    let runs = specs.into_iter().map(|(label, spec)| async move { (label, run(lab, spec).await) });
    let mut runs = futures::stream::iter(runs).buffered(RUNS_AT_ONCE);
    while let Some((label, entries)) = runs.next().await {
        check(label, &entries);
    }
}
