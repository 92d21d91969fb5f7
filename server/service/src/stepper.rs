//! Keeps a service running, and makes the runs that a user chooses step by step.
//!
//! Each call replays its choices from the saved state and then lets the run end. So nothing is held while the user thinks,
//! and no timeout of the service expires.

use std::collections::BTreeSet;
use std::time::Duration;

use script::{Database, Ending, Failure, Interleaving, Played, Verdict};
use tokio::sync::{Mutex, mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::harness::Harness;
use crate::judge::activity::Activity;
use crate::judge::baseline::Baseline;
use crate::judge::{Judge, Judged};
use crate::run::{Abort, Choice, Habits, Record, Run};
use crate::{Options, Stepped, TestFile};

/// Calls of [`Stepper::play`] that wait for their turn.
const PLAYS_MAX: usize = 4;

type Play = (Vec<usize>, oneshot::Sender<Result<Stepped, Failure>>);

/// A running service. Dropping it ends the service too, but does not wait for that.
pub struct Stepper {
    plays: mpsc::Sender<Play>,
    cancel: CancellationToken,
    worker: Mutex<Option<JoinHandle<Result<(), Failure>>>>,
    _cancel_on_drop: DropGuard,
}

impl Stepper {
    /// Sets the service up, and runs its requests once.
    ///
    /// # Errors
    /// As [`crate::test()`].
    pub async fn start(file: &TestFile, options: &Options) -> Result<Self, Failure> {
        let (file, cancel) = (file.clone(), options.cancel.child_token());
        let options = Options { cancel: cancel.clone(), ..options.clone() };
        let ((plays, asked), (on_ready, ready)) = (mpsc::channel(PLAYS_MAX), oneshot::channel());
        let work = async move |harness: &mut Harness<'_>| {
            let cancel = harness.options.cancel.clone();
            cancel
                .run_until_cancelled(serve(harness, on_ready, asked))
                .await
                .unwrap_or(Err(Failure::Cancelled))
        };
        let worker = tokio::spawn(async move { Harness::with(&file, &options, work).await });
        let stepper = Self {
            plays,
            worker: Mutex::new(Some(worker)),
            _cancel_on_drop: cancel.clone().drop_guard(),
            cancel,
        };
        match ready.await {
            Ok(()) => Ok(stepper),
            Err(_) => Err(stepper.join().await),
        }
    }

    /// Makes these moves from the saved state. Each is the `choice` of a [`crate::Move`].
    ///
    /// # Errors
    /// [`Failure::Choice`] if one is not possible; otherwise as [`crate::test()`].
    pub async fn play(&self, choices: &[usize]) -> Result<Stepped, Failure> {
        let (answer, answered) = oneshot::channel();
        self.plays.send((choices.to_vec(), answer)).await.map_err(|_| Failure::Cancelled)?;
        answered.await.unwrap_or(Err(Failure::Cancelled))
    }

    /// Ends the service, and waits until the scratch database is dropped.
    pub async fn stop(&self) {
        self.cancel.cancel();
        self.join().await;
    }

    /// Why the worker has ended.
    async fn join(&self) -> Failure {
        let mut worker = self.worker.lock().await;
        let Some(running) = worker.take() else { return Failure::Cancelled };
        running.await.ok().and_then(Result::err).unwrap_or(Failure::Cancelled)
    }
}

async fn serve(
    harness: &mut Harness<'_>,
    on_ready: oneshot::Sender<()>,
    mut asked: mpsc::Receiver<Play>,
) -> Result<(), Failure> {
    let mut habits = Habits::default();
    let baseline = Baseline::take(harness, &mut habits, &mut Activity::default()).await?;
    let mut judge = Judge::new(harness, &mut habits).await?;
    let _ = on_ready.send(());
    loop {
        // Between two plays, background work runs. Held for long, a poller could use up the service's pool.
        harness.hub.release();
        let next = loop {
            tokio::select! {
                next = asked.recv() => break next,
                _ = harness.hub.wait(tokio::time::Instant::now() + Duration::from_secs(60)) => {}
            }
        };
        let Some((choices, answer)) = next else { return Ok(()) };
        harness.park().await?;
        let played = match baseline.warm_up(harness, &mut habits).await {
            Ok(()) => play(harness, &mut habits, &mut judge, &choices).await,
            Err(failure) => Err(failure),
        };
        drop(answer.send(played.map_err(|failure| harness.mask(failure))));
    }
}

async fn play(
    harness: &mut Harness<'_>,
    habits: &mut Habits,
    judge: &mut Judge,
    choices: &[usize],
) -> Result<Stepped, Failure> {
    let (file, wanted) =
        (harness.file.clone(), crate::run::Wanted { tables: true, ..judge.wanted(Duration::ZERO) });
    let mut run = Run::begin(harness, habits, BTreeSet::new()).await?;
    for choice in choices {
        if let Err(failure) = run.step(Choice::of_number(*choice)).await {
            return run.finish(wanted).await.and(Err(failure));
        }
    }
    let moves = run.offered_moves();
    let (choices, transcript, output) =
        (run.record.choices.clone(), run.record.transcript.clone(), run.output());
    let record = run.finish(wanted).await?;
    if let Some(Abort::Stall(stall)) = record.abort.as_ref().filter(|_| moves.is_empty()) {
        return Err(Failure::Choice(format!("{}.", stall.message)));
    }
    let is_doubted = !record.doubts.is_empty();
    let judged = if moves.is_empty() {
        judge.judge(harness, habits, record).await?
    } else {
        let mut so_far = Record::default();
        (so_far.choices, so_far.transcript, so_far.output, so_far.secrets) =
            (choices, transcript, output, record.secrets);
        Judged { record: so_far, ending: Ending::default() }
    };
    let shown = judged.show(&file);
    let mut next = Vec::from_iter(moves.iter().map(|step| step.session));
    next.dedup();
    let interleaving = Interleaving {
        choices: shown.choices,
        steps: shown.steps,
        next,
        ending: moves.is_empty().then_some(shown.ending),
    };
    let mut played = Played::new(Database::Postgres, shown.sessions, interleaving);
    played.verdict = played
        .verdict
        .map(|verdict| if is_doubted && verdict == Verdict::Holds { Verdict::Undecided } else { verdict });
    played.explanation = moves.is_empty().then_some(shown.explanation);
    Ok(Stepped { played, details: shown.details, moves })
}
