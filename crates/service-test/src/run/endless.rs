//! Ends a request or a job that loops, and judges a run that was stopped in a loop.
//!
//! A loop may give up after the test has stopped it, and the code that follows may change any row. Only calls and
//! publishes cannot be taken back. So such a run is `broken` only by an invariant that reads nothing else, and that
//! the loop's repeats have made false.

use std::collections::{BTreeSet, HashSet};
use std::ops::Range;

use fake_brokers::limits::MESSAGES_MAX;
use sql_check::{Cause, Failure};
use text::counted;
use tokio::time::Instant;

use super::{Action, Choice, Clock, Leases, RunState, acks, ending};
use crate::limits::{CALLS_MAX, waits};
use crate::report::STUCK_INVARIANT;
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::step::ids::{ActorId, StepId};
use crate::step::{Step, StepBody, hash};

/// A loop has at least this many steps that its request or job has made before.
const REPEATS_MIN: usize = 10;
/// The fewest rounds by which a loop is recognized in a record.
const ROUNDS_MIN: usize = 3;
/// The most steps of one round.
const ROUND_STEPS_MAX: usize = 200;
/// The most rounds, from the first, after which the invariants are evaluated again.
const ROUNDS_JUDGED_MAX: usize = 64;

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

    /// The false invariants that read only calls and publishes, and that were true after an earlier round.
    async fn broken_for_good(&self, state: &mut RunState<'_>) -> Result<BTreeSet<String>, Failure> {
        let RunState { testbed, record, .. } = state;
        let (file, mut lasting) = (testbed.file.clone(), BTreeSet::new());
        let mut open = BTreeSet::new();
        for invariant in record.broken_of(&file).filter(|invariant| !invariant.mentions("responses")) {
            let tables =
                testbed.analysis.tables_read(invariant.database, &invariant.sql.text.as_str().into());
            open.extend(tables.filter(BTreeSet::is_empty).map(|_| invariant.name.clone()));
        }
        let sent = record.steps()[self.first_round.clone()].iter().filter(|step| step.body.is_outgoing());
        let messages: usize = sent.clone().filter_map(Step::broker).map(|own| own.messages.len()).sum();
        let calls = sent.clone().filter(|step| step.broker().is_none()).count();
        let (all_calls, published) = (testbed.calls.borrow().clone(), ending::published(testbed, record));
        // A retry loop begins after the try that lost a race, so its first round may be a repeat too.
        let earlier = &record.steps()[..self.first_round.start];
        let is_repeat = sent.clone().all(|step| earlier.iter().any(|first| sends_again(first, step)));
        let repeats = self.rounds - usize::from(!is_repeat);
        for later in (1..=repeats).rev().take(ROUNDS_JUDGED_MAX) {
            let kept = all_calls.len().checked_sub(later * calls);
            let kept = kept.zip(published.len().checked_sub(later * messages));
            let Some((calls, messages)) = kept.filter(|_| !open.is_empty()) else { break };
            testbed.database.set_lists(&[], &all_calls[..calls], &published[..messages]).await?;
            let results = testbed.invariants().await?.0.into_iter();
            lasting.extend(results.filter(|one| one.holds() && open.remove(&one.name)).map(|one| one.name));
        }
        Ok(lasting)
    }
}

/// Whether one actor makes the same call, or publishes the same body, in both steps.
fn sends_again(first: &Step, second: &Step) -> bool {
    first.actor == second.actor
        && match (&first.body, &second.body) {
            (StepBody::Call(one), StepBody::Call(other)) => one == other,
            (StepBody::Broker(one), StepBody::Broker(other)) => {
                (one.act, &one.subject, &one.body) == (other.act, &other.subject, &other.body)
            }
            _ => false,
        }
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
        match found.as_ref().filter(|_| !may_be_slow) {
            Some(found) => found.broken_for_good(state).await,
            None => Ok(BTreeSet::new()),
        }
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
