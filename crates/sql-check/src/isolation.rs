//! Runs a spec of PostgreSQL's `isolationtester` in its given orders, and prints what that tool prints.

mod output;
mod permutation;

use tokio::sync::mpsc;

use super::database::{Connection, Scratch};
use super::scheduler::Scheduler;
use super::syntax::spec::{self, Entry};
use super::value::quote;
use super::{Database, Failure, Options, ScriptError, syntax, worker};
use permutation::PermutationRunner;

/// Pieces of output that wait to be printed.
const PIECES_MAX: usize = 64;

/// A parsed spec.
#[derive(Debug, Clone)]
pub struct Spec {
    text: String,
    parts: std::sync::Arc<spec::Spec>,
}

impl Spec {
    /// Parses a spec.
    ///
    /// # Errors
    /// The first fault, with its place.
    pub fn parse(text: &str) -> Result<Self, ScriptError> {
        let text = syntax::normalize(text, crate::limits::SCRIPT_BYTES_MAX)?;
        Ok(Self { parts: spec::Spec::parse(&text)?.into(), text })
    }
}

/// Runs the spec's permutations, or all of them if it lists none, in a scratch database. `print` gets the output.
///
/// # Errors
/// A setup failed, a step did not end within the statement timeout, or PostgreSQL cannot be used.
pub async fn run(spec: &Spec, options: &Options, mut print: impl FnMut(&str)) -> Result<(), Failure> {
    let (spec, (sender, mut receiver)) = (spec.clone(), mpsc::channel::<String>(PIECES_MAX));
    let work = worker::run(options, async move |options| {
        let mut scheduler = Scheduler::new(Scratch::create(Database::Postgres, &options).await?, &options);
        let result = play(&spec, &mut scheduler, &sender).await;
        if let Err(failure) = scheduler.close().await {
            tracing::warn!("{failure}");
        }
        result
    });
    let printing = async {
        while let Some(piece) = receiver.recv().await {
            print(&piece);
        }
    };
    tokio::join!(work, printing).0
}

async fn play(spec: &Spec, scheduler: &mut Scheduler, sender: &mpsc::Sender<String>) -> Result<(), Failure> {
    let (text, spec) = (spec.text.to_lowercase(), &*spec.parts);
    let send = async |piece: String| sender.send(piece).await.map_err(|_| Failure::Cancelled);
    send(output::heading(spec)).await?;
    if let Scratch::Postgres(scratch) = &mut scheduler.scratch {
        let of_sessions =
            spec.sessions.iter().flat_map(|session| session.setup.iter().chain(&session.teardown));
        let of_steps = spec.steps.iter().map(|step| &step.block);
        for block in spec.setup.iter().chain(&spec.teardown).chain(of_sessions).chain(of_steps) {
            scratch.expect_roles(&block.sql).await?;
        }
    }
    let mut events = Vec::new();
    // The connection after the sessions' runs the setup and the teardown.
    for name in spec.sessions.iter().map(|session| session.name.as_str()).chain(["control connection"]) {
        let connection = scheduler.add_session().await?;
        let name = quote(&format!("/{name}"), Database::Postgres);
        connection
            .query(&format!(
                "select set_config('application_name', current_setting('application_name') || {name}, false)"
            ))
            .await?;
        if let Connection::Postgres(connection) = connection {
            events.push(connection.events.insert(Default::default()).clone());
        }
    }
    let has_timers =
        ["timeout", "pg_cancel_backend", "pg_terminate_backend"].iter().any(|word| text.contains(word));
    let mut runner = PermutationRunner::new(spec, scheduler, events, has_timers);
    let mut play_one = async |permutation: &[Entry]| {
        let result = runner.play(permutation).await;
        send(std::mem::take(&mut runner.output)).await.and(result)
    };
    for permutation in &spec.permutations {
        play_one(permutation).await?;
    }
    let mut sessions: Vec<usize> = spec.steps.iter().map(|step| step.session).collect();
    let mut has_more = spec.permutations.is_empty();
    while has_more {
        let mut next: Vec<usize> = (0..spec.sessions.len())
            .map(|session| spec.steps.partition_point(|step| step.session < session))
            .collect();
        let entry = |session: &usize| {
            next[*session] += 1;
            Entry { step: next[*session] - 1, markers: Vec::new() }
        };
        play_one(&sessions.iter().map(entry).collect::<Vec<_>>()).await?;
        has_more = super::serial::next_permutation(&mut sessions);
    }
    Ok(())
}
