//! Finds the next point in simulated time at which a lease, delay or timeout ends.
//!
//! Brokers and Redis know their deadlines. A row's deadline may exist only in a polling query, so it is found
//! by backdating rows until a dry run of the poll returns work. Dry runs are rolled back.

use std::collections::BTreeSet;
use std::time::Duration;

use sql_check::Failure;

use super::clock::{Deadline, DeadlineKind, EXACT_PASSAGES, Postponed, SHORT_DELAY};
use super::inbox::{Inbox, deferred_delivery};
use super::leases::{Aging, FAR, Holder, Written};
use super::reapers::Reaper;
use super::workers::rounds_of;
use super::{Clients, Clock, KeyLeases, Leases, RunState, Workers};
use crate::limits::PAUSES_MAX;
use crate::report::doubt::Reason;
use crate::step::edits::{Cells, Edit};
use crate::step::hash;
use crate::step::ids::{ActorId, ProcessId, RoundId};
use crate::step::rows::Row;
use crate::transport::postgres::Trial;

/// The time jumps to try first when probing for a deadline: just over 2 and 15 minutes.
const USUAL_AGES: [Duration; 2] = [Duration::from_secs(125), Duration::from_secs(16 * 60)];
/// The longest wait classified as a job's delay. A longer one may be a business deadline.
const SHORT_DELAY_MAX: Duration = Duration::from_secs(120);
const SECOND: Duration = Duration::from_secs(1);

/// A worker's polling query and its current dry-run result.
#[derive(Clone)]
struct Poller {
    actor: ActorId,
    process: ProcessId,
    round: RoundId,
    now: Trial,
    /// Whether the result includes timestamps, so that only its row count is comparable after backdating.
    shows_times: bool,
    /// The one row that dry runs backdate. `None` if they backdate all.
    only_row: Option<Row>,
}

/// The time jumps to probe: each of [`USUAL_AGES`] below `longest`, then `longest` itself.
pub(crate) fn ages_up_to(longest: Duration) -> Vec<Duration> {
    let longest = Duration::from_secs(longest.as_secs());
    let shorter = USUAL_AGES.into_iter().filter(|age| *age < longest);
    let mut all: Vec<_> = shorter.collect();
    if !longest.is_zero() {
        all.push(longest);
    }
    all
}

fn shared(by: Duration) -> Aging {
    Aging { by, holder: Holder::AnyStruck, is_shared: true }
}

/// A time that is safely beyond a deadline which was measured as `age`.
fn just_after(age: Duration) -> Duration {
    Duration::from_secs((age + 2 * SECOND + age / 50).as_secs())
}

fn backdated_row(edit: &Edit) -> Option<&Row> {
    match edit {
        Edit::Replace(cells) => Some(&cells.row),
        _ => None,
    }
}

pub(super) struct Deadlines<'a, 'r> {
    pub state: &'a mut RunState<'r>,
    pub clock: &'a Clock,
    pub leases: &'a Leases,
    pub keys: &'a KeyLeases,
    pub clients: &'a Clients,
    pub workers: &'a Workers,
}

impl Deadlines<'_, '_> {
    /// Returns the next deadline and the time jump that reaches it. Called when no actor can move.
    pub(super) async fn next(&mut self) -> Result<Option<(Deadline, Aging)>, Failure> {
        let Some(deadline) = self.next_deadline().await? else { return self.lease_beyond_the_clock().await };
        let by = self.clock.step_to(deadline.after, self.state.record.passages().len());
        let is_retry = deadline.kind == DeadlineKind::Retry;
        let holder = if is_retry { Holder::Struck(deadline.actor) } else { Holder::AnyStruck };
        Ok(Some((deadline, Aging { by, holder, is_shared: true })))
    }

    /// Returns the earliest deadline within the time limit. If there is none, records any work due later.
    async fn next_deadline(&mut self) -> Result<Option<Deadline>, Failure> {
        self.state.record.note_postponed(None);
        let remaining = self.clock.remaining();
        let mut deadlines: Vec<_> =
            self.retry_deadline().into_iter().chain(self.keys.deadline(self.state)).collect();
        deadlines.extend(self.message_deadline());
        let pollers = self.pollers_of_timed_rows().await?;
        for poller in &pollers {
            deadlines.extend(self.poll_deadline(poller, remaining).await?);
        }
        let earliest = deadlines.into_iter().min_by_key(|deadline| deadline.after);
        if earliest.as_ref().is_some_and(|deadline| deadline.after <= remaining && !remaining.is_zero()) {
            return Ok(earliest);
        }
        let postponed = self.postponed_work(&pollers).await?;
        self.state.record.note_postponed(postponed);
        self.doubt_refused_aging(&pollers).await?;
        self.excuse_ignored_work(&pollers, remaining).await?;
        Ok(None)
    }

    /// Plans the expiry of a lease that a fault left behind, if it ends after the simulated time limit. Only
    /// its holder's rows and keys are backdated.
    async fn lease_beyond_the_clock(&mut self) -> Result<Option<(Deadline, Aging)>, Failure> {
        let alone = |by, holder| Aging { by, holder, is_shared: false };
        if let Some(retry) = self.retry_deadline() {
            let aging = alone(self.leases.client_lease(retry.actor), Holder::Struck(retry.actor));
            return Ok(Some((retry, aging)));
        } else if let Some(key) = self.keys.deadline(self.state) {
            return Ok(Some((key, alone(USUAL_AGES[0], Holder::AnyStruck))));
        } else if !self.has_abandoned_lease() {
            return Ok(None);
        }
        let horizon = self.state.testbed.file.horizon();
        let ended = self.state.record.count_passages(DeadlineKind::Lease);
        let mut found = None;
        if self.clock.remaining() + USUAL_AGES[0] < horizon && ended < EXACT_PASSAGES {
            found = self.age_that_wakes(Holder::AnyStruck, &ages_up_to(horizon)).await?;
        }
        // The lease may be in a table that a worker reads only once its poll has found work.
        let waiting = self.workers.first_waiting().or_else(|| Some(deferred_delivery(self.state)?.actor()));
        let waiting = waiting.filter(|_| ended == 0).map(|worker| (horizon, worker));
        let Some((after, actor)) = found.or(waiting) else { return Ok(None) };
        let deadline = Deadline { after, actor, kind: DeadlineKind::Lease, subject: "a lease".into() };
        Ok(Some((deadline, alone(after, Holder::AnyStruck))))
    }

    fn has_abandoned_lease(&self) -> bool {
        !Reaper::all(self.state, self.leases, Holder::AnyStruck).is_empty()
            || self.leases.of(Holder::AnyStruck).any(Written::can_expire)
            || self.keys.has_any(self.state, Holder::AnyStruck)
    }

    /// Finds the first of `ages` by which backdating the holder's rows gives a worker work, and that worker.
    pub(crate) async fn age_that_wakes(
        &mut self,
        holder: Holder,
        ages: &[Duration],
    ) -> Result<Option<(Duration, ActorId)>, Failure> {
        let pollers = self.pollers(false).await?;
        for by in ages {
            for poller in &pollers {
                if self.finds_more(poller, Aging { by: *by, holder, is_shared: false }).await? {
                    return Ok(Some((*by, poller.actor)));
                }
            }
        }
        Ok(None)
    }

    /// Finds a worker with a briefly delayed job that could race with the remaining work.
    pub(crate) async fn worker_after_short_delay(&mut self) -> Result<Option<ActorId>, Failure> {
        let (state, rounds) = (&*self.state, &self.state.testbed.background().rounds);
        let is_polled = |table| rounds.iter().any(|round| round.may_read_clock && round.may_touch(table));
        let has_job = self.leases.of(Holder::Finished).any(|row| row.has_times() && is_polled(row.table.oid));
        let has_work = |worker| state.is_under_way(worker) || !Inbox::of(state, worker).messages().is_empty();
        if has_job && (self.clients.have_more_to_do(state) || state.testbed.cast.workers().any(has_work)) {
            let aging = Aging { by: SHORT_DELAY, holder: Holder::Finished, is_shared: false };
            for poller in self.pollers(true).await? {
                if self.finds_more(&Poller { shows_times: true, ..poller }, aging).await? {
                    return Ok(Some(poller.actor));
                }
            }
        }
        Ok(None)
    }

    /// The times after which a poll finds further work, in ascending order. The list is complete only if it has
    /// at most [`PAUSES_MAX`] entries.
    pub(crate) async fn times_until_work(&mut self) -> Result<Vec<Duration>, Failure> {
        let mut ages = Vec::new();
        for poller in self.pollers_of_timed_rows().await? {
            ages.extend(self.deadlines_of(&poller).await?);
        }
        // Of deadlines that are too close to tell apart, keep the last.
        ages.sort_unstable_by(|one, other| other.cmp(one));
        ages.dedup_by(|earlier, later| just_after(*earlier) >= *later);
        ages.reverse();
        Ok(ages)
    }

    /// The times after which one poll finds further work. Stops once there are more than [`PAUSES_MAX`].
    async fn deadlines_of(&mut self, poller: &Poller) -> Result<Vec<Duration>, Failure> {
        let (mut ages, mut past, longest) = (Vec::new(), Duration::ZERO, self.clock.remaining());
        let mut aged = poller.clone();
        while ages.len() <= PAUSES_MAX
            && let Some(age) = self.least_age(&aged, past, longest).await?
        {
            ages.push(age);
            past = just_after(age);
            let edits = self.trial_edits(shared(past));
            aged.now = self.state.testbed.trial(poller.process, poller.round, &edits).await?;
            aged.shows_times = true;
        }
        // A poll with a LIMIT shows only the rows that are due first, so look for later ones in each row alone.
        let round = self.state.round(poller.round);
        let edits = round.relevant(&self.row_edits(shared(longest)));
        let rows: Vec<_> = edits.iter().filter_map(backdated_row).collect();
        for row in &rows {
            if rows.len() == 1 || ages.is_empty() || ages.len() > PAUSES_MAX {
                break;
            }
            let alone = Poller { only_row: Some(Row::clone(row)), ..poller.clone() };
            if !self.finds_more(&alone, shared(past)).await?
                && let Some(age) = self.least_age(&alone, past, longest).await?
            {
                ages.push(age);
                past = just_after(age);
            }
        }
        Ok(ages)
    }

    /// The row updates that simulate a time jump by backdating timestamps. While requests remain, setup rows
    /// in unpolled tables are left alone, so that logins do not expire.
    pub(crate) fn row_edits(&self, aging: Aging) -> Vec<Edit> {
        let has_requests =
            !self.state.testbed.file.after.is_empty() || self.clients.have_more_to_do(self.state);
        self.leases
            .edits(aging, |table| !has_requests || self.state.testbed.background().is_polled(table.oid))
    }

    /// The writes for a dry run of a time jump: backdate rows, renew heartbeats, free abandoned jobs.
    fn trial_edits(&mut self, aging: Aging) -> Vec<Edit> {
        let mut edits = self.row_edits(aging);
        if !edits.is_empty() {
            edits.extend(self.state.testbed.heartbeats_mut().refresh());
        }
        edits.extend(Reaper::all(self.state, self.leases, aging.holder).iter().map(Reaper::edit));
        edits
    }

    /// Marks the run inconclusive if a trigger or constraint prevents backdating a polled row.
    async fn doubt_refused_aging(&mut self, pollers: &[Poller]) -> Result<(), Failure> {
        for poller in pollers {
            let round = self.state.round(poller.round);
            let edits = round.may_read_clock.then(|| round.relevant(&self.row_edits(shared(USUAL_AGES[1]))));
            for edit in edits.unwrap_or_default() {
                let Edit::Replace(Cells { table, .. }) = &edit else { continue };
                let is_accepted = match self.state.timing.accepts_aging.get(&table.oid) {
                    Some(known) => *known,
                    None => self.state.testbed.database.accepts(&edit).await?,
                };
                self.state.timing.accepts_aging.insert(table.oid, is_accepted);
                if !is_accepted {
                    let doubt = Reason::RowCannotAge { table: table.name.clone() }
                        .at(self.state.line_of(poller.actor));
                    self.state.record.add_excuses([doubt.clone()]);
                    self.state.record.add_doubts([doubt]);
                }
            }
        }
        Ok(())
    }

    /// Marks any violation as inconclusive if we did not advance time to a delayed job, because its worker
    /// had earlier seemed to ignore the same poll result.
    async fn excuse_ignored_work(&mut self, pollers: &[Poller], remaining: Duration) -> Result<(), Failure> {
        for poller in pollers {
            if self.state.round(poller.round).quiet_answers.len() < 2 {
                continue;
            }
            let edits = self.trial_edits(shared(Duration::from_secs(remaining.as_secs())));
            let later = self.state.testbed.trial(poller.process, poller.round, &edits).await?;
            let round = self.state.round(poller.round);
            if later.counts != poller.now.counts && round.was_ignored(later) {
                let reason = Reason::DueWorkIgnored { subject: self.subject_of(poller) };
                self.state.record.add_excuses([reason.at(self.state.line_of(poller.actor))]);
            }
        }
        Ok(())
    }

    /// Whether backdating would hide work from a poll, as by moving rows behind an in-memory cursor.
    pub(crate) async fn hides_work(&mut self, aging: Aging) -> Result<bool, Failure> {
        let edits = self.trial_edits(aging);
        for Poller { actor, process, round, now, .. } in self.pollers(false).await? {
            let later = self.state.testbed.trial(process, round, &edits).await?;
            let has_work = |trial| self.workers.work_in(self.state, actor, round, trial).is_some();
            if has_work(now) && !has_work(later) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn retry_deadline(&self) -> Option<Deadline> {
        let (actor, since) = self.clients.first_waiting()?;
        let after = self.leases.client_lease(actor).saturating_sub(self.clock.now() - since);
        Some(Deadline { after, actor, kind: DeadlineKind::Retry, subject: "a client's retry".into() })
    }

    fn message_deadline(&self) -> Option<Deadline> {
        let (cast, brokers) = (&self.state.testbed.cast, &self.state.testbed.brokers);
        let fake_brokers::Deadline { after, subject, .. } =
            brokers.ask(fake_brokers::Broker::next_deadline)?;
        let consumer = cast.processes().find(|process| brokers.consumes(*process))?;
        Some(Deadline { after, actor: cast.worker_in(consumer), kind: DeadlineKind::Message, subject })
    }

    /// Dry-runs each distinct poll. `needs_timed_rows` skips polls of tables with no rows to backdate.
    async fn pollers(&mut self, needs_timed_rows: bool) -> Result<Vec<Poller>, Failure> {
        let mut pollers: Vec<Poller> = Vec::new();
        for actor in self.state.testbed.cast.workers() {
            for round in rounds_of(self.state, actor) {
                let (process, known) = (self.state.process_of(actor), self.state.round(round));
                let latest = |process: ProcessId| known.senders.get(&process)?.as_ref();
                let is_equal = |poller: &Poller| {
                    let both = latest(process).zip(latest(poller.process));
                    poller.round == round && both.is_some_and(|(one, other)| !one.has_other_values(other))
                };
                let is_wanted = !needs_timed_rows || self.timed_rows(round).next().is_some();
                if !known.is_heartbeat && is_wanted && !pollers.iter().any(is_equal) {
                    let now = self.state.testbed.trial(process, round, &[]).await?;
                    pollers.push(Poller { actor, process, round, now, shows_times: false, only_row: None });
                }
            }
        }
        Ok(pollers)
    }

    async fn pollers_of_timed_rows(&mut self) -> Result<Vec<Poller>, Failure> {
        let mut pollers = self.pollers(!self.has_abandoned_lease()).await?;
        let edits = self.trial_edits(shared(SECOND));
        for poller in &mut pollers {
            let later = self.state.testbed.trial(poller.process, poller.round, &edits).await?;
            poller.shows_times = later.counts == poller.now.counts && later.rows != poller.now.rows;
        }
        Ok(pollers)
    }

    fn timed_rows(&self, round: RoundId) -> impl Iterator<Item = &Written> {
        let round = self.state.round(round);
        self.leases.timed_rows().filter(|row| round.may_touch(row.table.oid))
    }

    async fn finds_more(&mut self, poller: &Poller, aging: Aging) -> Result<bool, Failure> {
        let mut edits = self.trial_edits(aging);
        if let Some(only) = &poller.only_row {
            edits.retain(|edit| backdated_row(edit).is_none_or(|row| row == only));
        }
        let round = self.state.round(poller.round);
        if round.relevant(&edits).is_empty() {
            return Ok(false);
        }
        let compares_rows = round.has_steady_rows && !poller.shows_times;
        let later = self.state.testbed.trial(poller.process, poller.round, &edits).await?;
        let differs = later.counts != poller.now.counts || compares_rows && later.rows != poller.now.rows;
        Ok(differs && self.workers.work_in(self.state, poller.actor, poller.round, later).is_some())
    }

    async fn poll_deadline(&mut self, poller: &Poller, limit: Duration) -> Result<Option<Deadline>, Failure> {
        let written: BTreeSet<_> = self.timed_rows(poller.round).flat_map(Written::deadlines).collect();
        let is_short = |after: Duration| {
            written.range(..=SHORT_DELAY_MAX).any(|ahead| ahead.abs_diff(after) <= 2 * SECOND + after / 50)
        };
        let found = match self.least_age(poller, Duration::ZERO, limit).await? {
            Some(after) if is_short(after) => Some((after, DeadlineKind::ShortDelay)),
            Some(after) => Some((after, DeadlineKind::Poll)),
            None => None,
        };
        // A dry run reveals no deadline if the worker compares times in code or writes on every poll.
        let is_opaque = poller.shows_times || self.state.round(poller.round).is_periodic;
        let explicit = written.first().filter(|_| is_opaque).map(|ahead| {
            (*ahead, if *ahead <= SHORT_DELAY_MAX { DeadlineKind::ShortDelay } else { DeadlineKind::Poll })
        });
        let guess = self.next_guess(limit).filter(|_| is_opaque && found.is_none() && explicit.is_none());
        let candidates = [found, explicit, guess.map(|after| (after, DeadlineKind::Guess))];
        let earliest = candidates.into_iter().flatten().min_by_key(|(after, _)| *after);
        let (actor, subject) = (poller.actor, self.subject_of(poller));
        Ok(earliest.map(|(after, kind)| Deadline { after, actor, kind, subject }))
    }

    /// The next time jump to try when a worker's deadline is unknown: about 2 min, 16 min, then the rest.
    fn next_guess(&self, remaining: Duration) -> Option<Duration> {
        let made = self.state.record.count_passages(DeadlineKind::Guess);
        let age = (made <= USUAL_AGES.len())
            .then(|| USUAL_AGES.get(made).map_or(remaining, |age| remaining.min(*age)));
        age.filter(|_| self.clock.allows_guesses())
    }

    /// Binary-searches for the smallest time jump above `too_young` that gives a poll new work, to within 1 s
    /// plus 1%.
    async fn least_age(
        &mut self,
        poller: &Poller,
        mut too_young: Duration,
        longest: Duration,
    ) -> Result<Option<Duration>, Failure> {
        for mut old_enough in ages_up_to(longest) {
            if old_enough <= too_young {
                continue;
            } else if !self.finds_more(poller, shared(old_enough)).await? {
                too_young = old_enough;
                continue;
            }
            while old_enough - too_young > SECOND + old_enough / 100 {
                let middle = Duration::from_secs(u64::midpoint(too_young.as_secs(), old_enough.as_secs()));
                if self.finds_more(poller, shared(middle)).await? {
                    old_enough = middle
                } else {
                    too_young = middle
                }
            }
            return Ok(Some(old_enough));
        }
        Ok(None)
    }

    fn subject_of(&self, poller: &Poller) -> String {
        let tables: BTreeSet<_> = self.timed_rows(poller.round).map(|row| row.table.name.as_str()).collect();
        let place = tables.first().map(|table| format!(" in the table {table}")).unwrap_or_default();
        format!("a job of {}{place}", self.state.testbed.cast.title(poller.process))
    }

    /// Describes the delayed work that falls due only after the simulated time limit, if any.
    async fn postponed_work(&mut self, pollers: &[Poller]) -> Result<Option<Postponed>, Failure> {
        if let Some(Deadline { actor, subject, .. }) = self.message_deadline() {
            let (line, origins) = (self.state.line_of(actor), vec![hash(&subject)]);
            return Ok(Some(Postponed { subject, line, origins }));
        }
        let mut postponed: Option<Postponed> = None;
        for poller in pollers {
            let has_deadline = |row: &Written| row.has_long_deadline() || !row.deadlines().is_empty();
            let may_wait = poller.shows_times && self.timed_rows(poller.round).any(has_deadline);
            if may_wait || self.finds_more(poller, shared(FAR)).await? {
                let (subject, line) = (self.subject_of(poller), self.state.line_of(poller.actor));
                let all = postponed.get_or_insert(Postponed { subject, line, origins: Vec::new() });
                all.origins.extend(self.timed_rows(poller.round).map(|row| row.shape));
            }
        }
        Ok(postponed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn the_deadline_of_a_row_is_found_without_changing_it() {
        with_run(WITH_WORKER, job_queue(600), async |run| {
            assert!(run.deadlines().next().await.unwrap().is_none());
            play(run, &[ANN, ANN, ANN]).await;
            let (deadline, aging) = run.deadlines().next().await.unwrap().unwrap();
            assert_eq!((deadline.actor, deadline.kind), (WORKER, DeadlineKind::Poll));
            assert!((600..=607).contains(&deadline.after.as_secs()) && aging.by > deadline.after);
            assert_eq!(run.deadlines().times_until_work().await.unwrap(), [deadline.after]);
        });
    }

    #[test]
    fn work_beyond_the_horizon_is_postponed() {
        with_run(WITH_WORKER, job_queue(86_400), async |run| {
            play(run, &[ANN, ANN, ANN]).await;
            assert!(run.deadlines().next().await.unwrap().is_none());
            assert!(run.record().postponed().is_some());
        });
    }
}
