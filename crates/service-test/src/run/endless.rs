//! Ends a request or a job that loops, and judges a run that was stopped in a loop.
//!
//! A loop may give up after the test has stopped it, and the code that follows may change any row. Only calls and
//! publishes cannot be taken back. So such a run is `broken` only by an invariant that reads nothing else, and that no
//! later call or publish can make true again.

use std::collections::{BTreeSet, HashSet};
use std::ops::Range;

use fake_brokers::limits::MESSAGES_MAX;
use sql_check::{Cause, Failure};
use text::counted;
use tokio::time::Instant;

use super::{Action, Choice, Clock, Leases, RunState, acks, ending};
use crate::analysis::row_limit::is_row_limit;
use crate::limits::{CALLS_MAX, waits};
use crate::report::STUCK_INVARIANT;
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::step::ids::{ActorId, StepId};
use crate::step::{Step, hash};

/// A loop has at least this many steps that its request or job has made before.
const REPEATS_MIN: usize = 10;
/// The fewest rounds by which a loop is recognized in a record.
const ROUNDS_MIN: usize = 3;
/// The most steps of one round.
const ROUND_STEPS_MAX: usize = 200;
/// The most calls and publishes, from the first, after each of which the invariants are evaluated again.
const ROWS_JUDGED_MAX: usize = 128;

/// The steps that one request or job has made since another actor last moved.
pub(super) struct LoopWatch {
    work: (ActorId, usize),
    shapes: HashSet<u64>,
    /// When it last made a step of a new shape.
    since: Instant,
    repeats: usize,
}

impl LoopWatch {
    /// Counts a move that was just made as `action`. Returns a stall if its actor has long made only known steps.
    pub(super) fn check(
        watch: &mut Option<Self>,
        state: &RunState,
        choice: &Choice,
        action: Action,
    ) -> Option<Stall> {
        let work = (choice.actor(), state.lane(choice.actor()).work());
        watch.take_if(|known| known.work != work || !matches!(action, Action::Release(_)));
        let since = Instant::now();
        let watch = watch.get_or_insert_with(|| Self { work, shapes: HashSet::new(), since, repeats: 0 });
        watch.repeats += 1;
        if watch.shapes.insert(choice.offered.shape) {
            (watch.since, watch.repeats) = (since, 0);
        }
        let published = state.testbed.brokers.ask(|broker| broker.published().len());
        let room = CALLS_MAX.saturating_sub(state.testbed.calls.borrow().len());
        let is_full = room.min(MESSAGES_MAX.saturating_sub(published)) <= REPEATS_MIN;
        let has_lasted = watch.since.elapsed() > waits::ENDLESS.max(state.testbed.file.timeout);
        (watch.repeats >= REPEATS_MIN && (is_full || has_lasted)).then_some(Stall::EndlessRetries)
    }
}

/// The steps that a run repeated at its end.
struct Loop {
    first_round: Range<StepId>,
    rounds: usize,
}

impl Loop {
    /// Finds the longest periodic stretch before the actor's last step, which may have no result yet.
    fn of(state: &RunState, actor: ActorId) -> Option<Self> {
        let record = &state.record;
        let end = record.steps().rposition(|step| step.actor == actor)?;
        let key = |(index, step): (StepId, &Step)| {
            let shape = record.moves().get(record.move_of_step()[index]).map(|taken| taken.offered.shape);
            let result = step.statement().map(|own| (own.error.is_some(), own.changes.is_empty()));
            hash((state.class_of(step.actor), shape, result))
        };
        let keys: Vec<_> = record.steps()[..end].iter_enumerated().map(key).collect();
        let length = |period: usize| {
            let pairs = keys.iter().rev().zip(keys.iter().rev().skip(period));
            period + pairs.take_while(|(later, earlier)| later == earlier).count()
        };
        let stretches = (1..=ROUND_STEPS_MAX).rev().map(|period| (period, length(period)));
        let (period, length) = stretches
            .filter(|(period, length)| length / period >= ROUNDS_MIN)
            .max_by_key(|(_, length)| *length)?;
        Some(Self { first_round: end - length..end - length + period, rounds: (length + 1) / period })
    }
}

/// The false invariants that only limit a count of calls or publishes, and that were true before the later of those.
async fn broken_for_good(state: &mut RunState<'_>) -> Result<BTreeSet<String>, Failure> {
    let RunState { testbed, record, .. } = state;
    let (file, mut lasting) = (testbed.file.clone(), BTreeSet::new());
    let mut open = BTreeSet::new();
    for invariant in record.broken_of(&file).filter(|invariant| !invariant.mentions("responses")) {
        let sql = invariant.sql.text.as_str();
        let tables = testbed.analysis.tables_read(invariant.database, &sql.into());
        if tables.is_some_and(|tables| tables.is_empty()) && is_row_limit(sql) {
            open.insert(invariant.name.clone());
        }
    }
    let (calls, published) = (testbed.calls.borrow().clone(), ending::published(testbed, record));
    for rows in 0..calls.len().max(published.len()).min(ROWS_JUDGED_MAX) {
        if open.is_empty() {
            break;
        }
        let (calls, published) = (&calls[..rows.min(calls.len())], &published[..rows.min(published.len())]);
        testbed.database.set_lists(&[], calls, published).await?;
        let results = testbed.invariants().await?.0.into_iter();
        lasting.extend(results.filter(|one| one.holds() && open.remove(&one.name)).map(|one| one.name));
    }
    Ok(lasting)
}

/// Judges a run in which `actor` did not end, and keeps one round of its loop. `doubt` says why it was stopped.
pub(super) async fn judge(
    state: &mut RunState<'_>,
    (actor, doubt): (ActorId, Doubt),
    leases: &Leases,
    clock: &Clock,
) -> Result<(), Failure> {
    let found = Loop::of(state, actor);
    // A handler that is only slow to delete its message does not loop.
    let may_be_slow = matches!(doubt.reason, Reason::Stall { stall: Stall::NoDelete, .. });
    let judging = async {
        if state.record.is_aborted() {
            ending::judge(state, leases, clock).await?;
        }
        if found.is_some() && !may_be_slow { broken_for_good(state).await } else { Ok(BTreeSet::new()) }
    };
    let lasting = match judging.await {
        // An invariant may fail on work that is half done.
        Err(Failure::Script(_)) => BTreeSet::new(),
        result => result?,
    };
    let name = state.record.actors()[actor].name.clone();
    let false_so_far = state.record.broken_of(&state.testbed.file).next();
    let false_so_far = false_so_far.map(|invariant| format!(", and {:?} is false so far", invariant.name));
    // The control runs of another finding must not take these results for final ones.
    state.record.keep_violations(&lasting);
    if lasting.is_empty() {
        let headline =
            acks::excuse_missing_ack(state).unwrap_or_else(|| format!("the work of {name} did not end"));
        state.record.note_broken(STUCK_INVARIANT, headline + &false_so_far.unwrap_or_default());
        state.record.add_excuses([doubt.clone()]);
    }
    let Some(Loop { first_round, rounds }) = found else { return Ok(()) };
    // The cause of a message that comes again counts its deliveries.
    if !doubt.reason.is_missing_ack() {
        state.record.truncate(first_round.end);
    }
    let sentence = format!(
        "The marked steps are one round of a loop. The test stopped {name} after {}.",
        counted(rounds, "round")
    );
    state.record.note_round(Cause::new(sentence, (first_round.start.get()..first_round.end.get()).collect()));
    Ok(())
}
