//! Finds the next moment at which time alone lets something happen.
//!
//! Brokers and Redis know their deadlines. That of a row may be in a poll's SQL, so it is the least age at which the poll's
//! trial finds work.

use std::collections::BTreeSet;
use std::time::Duration;

use script::Failure;

use super::Run;
use super::clock::{Deadline, DeadlineKind, EXACT_PASSAGES, Postponed};
use super::leases::{Aging, FAR, Holder, Written};
use crate::file::FaultKind;
use crate::report::doubt::Reason;
use crate::step::edits::{Cells, Edit};
use crate::step::{ActorId, hash};
use crate::transport::postgres::Trial;
use crate::world::background::RoundId;

/// The ages that are tried first, before the horizon itself.
const USUAL_AGES: [Duration; 2] = [Duration::from_secs(125), Duration::from_secs(16 * 60)];
/// A longer delay may be a deadline of the business.
const SHORT_DELAY_MAX: Duration = Duration::from_secs(120);
const SECOND: Duration = Duration::from_secs(1);

/// A worker's poll, and what it finds now.
struct Poller {
    actor: ActorId,
    round: RoundId,
    now: Trial,
    /// Its answer has the times of rows in it, so only the number of its rows tells whether it finds more.
    shows_times: bool,
}

/// The usual ages below `longest`, and then that.
pub fn ages_up_to(longest: Duration) -> Vec<Duration> {
    let longest = Duration::from_secs(longest.as_secs());
    USUAL_AGES
        .into_iter()
        .filter(|age| *age < longest)
        .chain((!longest.is_zero()).then_some(longest))
        .collect()
}

fn shared(by: Duration) -> Aging {
    Aging { by, holder: Holder::AnyStruck, is_shared: true }
}

impl Run<'_> {
    /// The earliest deadline within the horizon. Without one, notes what lies beyond it.
    pub(super) async fn next_deadline(&mut self) -> Result<Option<Deadline>, Failure> {
        self.record.postponed = None;
        let remaining = self.clock.remaining();
        let mut deadlines = Vec::from_iter(self.retry_deadline().into_iter().chain(self.key_deadline()));
        deadlines.extend(self.message_deadline());
        let pollers = self.pollers_of_timed_rows().await?;
        for poller in &pollers {
            deadlines.extend(self.poll_deadline(poller, remaining).await?);
        }
        let earliest = deadlines.into_iter().min_by_key(|deadline| deadline.after);
        if let Some(deadline) =
            earliest.filter(|deadline| deadline.after <= remaining && !remaining.is_zero())
        {
            return Ok(Some(deadline));
        }
        self.record.postponed = self.postponed_work(&pollers).await?;
        self.doubt_refused_aging(&pollers).await?;
        self.excuse_ignored_work(&pollers, remaining).await?;
        Ok(None)
    }

    /// A lease that a fault has left behind ends even if the clock cannot go that far. Only its rows then get older.
    pub(super) async fn lease_beyond_the_clock(&mut self) -> Result<Option<(Deadline, Aging)>, Failure> {
        let alone = |by, holder| Aging { by, holder, is_shared: false };
        if let Some(retry) = self.retry_deadline() {
            let aging = alone(self.leases.client_lease(retry.actor), Holder::Struck(retry.actor));
            return Ok(Some((retry, aging)));
        } else if let Some(key) = self.key_deadline() {
            return Ok(Some((key, alone(USUAL_AGES[0], Holder::AnyStruck))));
        } else if !self.has_abandoned_lease() {
            return Ok(None);
        }
        let horizon = self.rig.file.horizon();
        let is_lease = |kind| kind == DeadlineKind::Lease;
        let ended = self.record.passages.iter().filter(|passage| is_lease(passage.deadline.kind)).count();
        let mut found = None;
        if self.clock.remaining() + USUAL_AGES[0] < horizon && ended < EXACT_PASSAGES {
            found = self.age_that_wakes(Holder::AnyStruck, &ages_up_to(horizon)).await?;
        }
        // Its lease may be in a table that a worker reads only once its poll has found work.
        let waiting = self.waiting_worker().filter(|_| ended == 0).map(|worker| (horizon, worker));
        Ok(found.or(waiting).map(|(after, actor)| {
            (
                Deadline { after, actor, kind: DeadlineKind::Lease, subject: "a lease".into() },
                alone(after, Holder::AnyStruck),
            )
        }))
    }

    fn has_abandoned_lease(&self) -> bool {
        let has_reaper =
            self.leases.owners(Holder::AnyStruck).into_iter().any(|owner| self.reaper_of(owner).is_some());
        has_reaper
            || self.leases.of(Holder::AnyStruck).any(Written::can_expire)
            || self.has_keys(Holder::AnyStruck)
    }

    /// The least of the ages at which a worker finds something new in the holder's rows, and that worker.
    pub(super) async fn age_that_wakes(
        &mut self,
        holder: Holder,
        ages: &[Duration],
    ) -> Result<Option<(Duration, ActorId)>, Failure> {
        let pollers = self.pollers(|_, _| true).await?;
        for by in ages {
            for poller in &pollers {
                let poller = Poller { shows_times: false, ..*poller };
                if self.finds_more(&poller, Aging { by: *by, holder, is_shared: false }).await? {
                    return Ok(Some((*by, poller.actor)));
                }
            }
        }
        Ok(None)
    }

    /// A worker that would find more. The times that its poll returns do not count.
    pub(super) async fn worker_woken_by(&mut self, aging: Aging) -> Result<Option<ActorId>, Failure> {
        for poller in self.pollers(|run, round| run.timed_rows(round).next().is_some()).await? {
            if self.finds_more(&Poller { shows_times: true, ..poller }, aging).await? {
                return Ok(Some(poller.actor));
            }
        }
        Ok(None)
    }

    /// In a file with `horizon_seconds`, the fault `expire` may pause a request until a poll finds work.
    pub(super) async fn look_for_poll_deadline(&mut self) -> Result<(), Failure> {
        let file = &self.rig.file;
        let can_pause =
            file.horizon.is_some() && file.faults.contains(&FaultKind::Expire) && !self.record.has_fault;
        let has_request = (0..self.rig.cast.sessions).any(|actor| self.is_in_flight(actor));
        if can_pause && has_request && self.clock.poll_deadline.is_none() {
            let mut deadlines = Vec::new();
            for poller in self.pollers_of_timed_rows().await? {
                deadlines.extend(self.least_age(&poller, self.clock.remaining()).await?);
            }
            self.clock.poll_deadline = Some(deadlines.into_iter().min());
        }
        Ok(())
    }

    /// A trigger or a constraint may keep a row from getting older, and then no trial finds its deadline.
    async fn doubt_refused_aging(&mut self, pollers: &[Poller]) -> Result<(), Failure> {
        for poller in pollers {
            let round = &self.rig.background().rounds[poller.round];
            let edits = if round.may_read_clock {
                round.relevant(&self.row_edits(shared(USUAL_AGES[1])))
            } else {
                Vec::new()
            };
            for edit in edits {
                let Edit::Replace(Cells { table, .. }) = &edit else { continue };
                let is_accepted = match self.timing.accepts_aging.get(&table.oid) {
                    Some(known) => *known,
                    None => self.rig.database.accepts(&edit).await?,
                };
                self.timing.accepts_aging.insert(table.oid, is_accepted);
                if !is_accepted {
                    let doubt =
                        Reason::RowCannotAge { table: table.name.clone() }.at(self.line_of(poller.actor));
                    self.record.excuses.add(doubt.clone());
                    self.record.doubts.add(doubt);
                }
            }
        }
        Ok(())
    }

    /// A worker that was slow once seems to ignore what its poll found, and then time no longer passes for that job.
    async fn excuse_ignored_work(&mut self, pollers: &[Poller], remaining: Duration) -> Result<(), Failure> {
        for poller in pollers {
            if self.rig.background().rounds[poller.round].quiet_answers.len() < 2 {
                continue;
            }
            let edits = self.trial_edits(shared(Duration::from_secs(remaining.as_secs())));
            let later = self.rig.trial(self.process_of(poller.actor), poller.round, &edits).await?;
            let round = &self.rig.background().rounds[poller.round];
            if later.counts != poller.now.counts && round.was_ignored(later) {
                let reason = Reason::DueWorkIgnored { subject: self.subject_of(poller) };
                self.record.excuses.add(reason.at(self.line_of(poller.actor)));
            }
        }
        Ok(())
    }

    /// Whether a poll would lose sight of work. A cursor in a process's memory does not get older with the rows.
    pub(super) async fn hides_work(&mut self, aging: Aging) -> Result<bool, Failure> {
        let edits = self.trial_edits(aging);
        for Poller { actor, round, now, .. } in self.pollers(|_, _| true).await? {
            let later = self.rig.trial(self.process_of(actor), round, &edits).await?;
            if self.work_in(actor, round, now).is_some() && self.work_in(actor, round, later).is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn retry_deadline(&self) -> Option<Deadline> {
        (0..self.rig.cast.sessions).find_map(|actor| {
            let waited = self.clock.now() - self.actors[actor].client.waits_since?;
            let after = self.leases.client_lease(actor).saturating_sub(waited);
            Some(Deadline { after, actor, kind: DeadlineKind::Retry, subject: "a client's retry".into() })
        })
    }

    fn message_deadline(&self) -> Option<Deadline> {
        let broker::Deadline { after, subject, .. } = self.rig.brokers.ask(broker::Broker::next_deadline)?;
        let consumer = self.workers().find(|worker| self.rig.brokers.consumes(self.process_of(*worker)))?;
        Some(Deadline { after, actor: consumer, kind: DeadlineKind::Message, subject })
    }

    /// The polls for which `is_wanted`, each of its first sender that could send it.
    async fn pollers(&mut self, is_wanted: impl Fn(&Self, RoundId) -> bool) -> Result<Vec<Poller>, Failure> {
        let mut pollers: Vec<Poller> = Vec::new();
        for actor in self.workers() {
            for round in self.rounds_of(actor) {
                let known = &self.rig.background().rounds[round];
                if !known.is_heartbeat
                    && is_wanted(self, round)
                    && !pollers.iter().any(|poller| self.is_equal(poller, actor, round))
                {
                    let now = self.rig.trial(self.process_of(actor), round, &[]).await?;
                    pollers.push(Poller { actor, round, now, shows_times: false });
                }
            }
        }
        Ok(pollers)
    }

    /// Whether a worker sends the same poll as another, with the same values.
    fn is_equal(&self, poller: &Poller, actor: ActorId, round: RoundId) -> bool {
        let senders = &self.rig.background().rounds[round].senders;
        let latest = |actor: ActorId| senders.get(&self.process_of(actor))?.as_ref();
        poller.round == round
            && latest(actor)
                .zip(latest(poller.actor))
                .is_some_and(|(one, other)| !one.has_other_values(other))
    }

    async fn pollers_of_timed_rows(&mut self) -> Result<Vec<Poller>, Failure> {
        let has_lease = self.has_abandoned_lease();
        let mut pollers =
            self.pollers(|run, round| has_lease || run.timed_rows(round).next().is_some()).await?;
        let edits = self.trial_edits(shared(SECOND));
        for poller in &mut pollers {
            let later = self.rig.trial(self.process_of(poller.actor), poller.round, &edits).await?;
            poller.shows_times = later.counts == poller.now.counts && later.rows != poller.now.rows;
        }
        Ok(pollers)
    }

    fn timed_rows(&self, round: RoundId) -> impl Iterator<Item = &Written> {
        let round = &self.rig.background().rounds[round];
        self.leases.timed_rows().filter(|row| round.may_touch(row.table.oid))
    }

    async fn finds_more(&mut self, poller: &Poller, aging: Aging) -> Result<bool, Failure> {
        let edits = self.trial_edits(aging);
        let round = &self.rig.background().rounds[poller.round];
        if round.relevant(&edits).is_empty() {
            return Ok(false);
        }
        let compares_rows = round.has_steady_rows && !poller.shows_times;
        let later = self.rig.trial(self.process_of(poller.actor), poller.round, &edits).await?;
        let differs = later.counts != poller.now.counts || compares_rows && later.rows != poller.now.rows;
        Ok(differs && self.work_in(poller.actor, poller.round, later).is_some())
    }

    async fn poll_deadline(
        &mut self,
        poller: &Poller,
        remaining: Duration,
    ) -> Result<Option<Deadline>, Failure> {
        let written = BTreeSet::from_iter(self.timed_rows(poller.round).flat_map(Written::deadlines));
        let is_short = |after: Duration| {
            written
                .iter()
                .any(|ahead| *ahead <= SHORT_DELAY_MAX && ahead.abs_diff(after) <= 2 * SECOND + after / 50)
        };
        let found = match self.least_age(poller, remaining).await? {
            Some(after) if is_short(after) => Some((after, DeadlineKind::ShortDelay)),
            Some(after) => Some((after, DeadlineKind::Poll)),
            None => None,
        };
        // A trial tells nothing about a round that compares times in its process, or that writes each time.
        let is_opaque = poller.shows_times || self.rig.background().rounds[poller.round].is_periodic;
        let explicit = written.first().filter(|_| is_opaque).map(|ahead| {
            (*ahead, if *ahead <= SHORT_DELAY_MAX { DeadlineKind::ShortDelay } else { DeadlineKind::Poll })
        });
        let guess = self.next_guess(remaining).filter(|_| is_opaque && found.is_none() && explicit.is_none());
        let candidates = [found, explicit, guess.map(|after| (after, DeadlineKind::Guess))];
        let earliest = candidates.into_iter().flatten().min_by_key(|(after, _)| *after);
        Ok(earliest.map(|(after, kind)| Deadline {
            after,
            actor: poller.actor,
            kind,
            subject: self.subject_of(poller),
        }))
    }

    /// Each of the usual ages is tried once, and the horizon last.
    fn next_guess(&self, remaining: Duration) -> Option<Duration> {
        let made = self
            .record
            .passages
            .iter()
            .filter(|passage| passage.deadline.kind == DeadlineKind::Guess)
            .count();
        let age = (made <= USUAL_AGES.len())
            .then(|| USUAL_AGES.get(made).map_or(remaining, |age| remaining.min(*age)));
        age.filter(|_| self.clock.horizon.has_guesses)
    }

    /// To within a second and a hundredth.
    async fn least_age(&mut self, poller: &Poller, longest: Duration) -> Result<Option<Duration>, Failure> {
        let mut too_young = Duration::ZERO;
        for mut old_enough in ages_up_to(longest) {
            if !self.finds_more(poller, shared(old_enough)).await? {
                too_young = old_enough;
                continue;
            }
            while old_enough - too_young > SECOND + old_enough / 100 {
                let middle = Duration::from_secs(u64::midpoint(too_young.as_secs(), old_enough.as_secs()));
                match self.finds_more(poller, shared(middle)).await? {
                    true => old_enough = middle,
                    false => too_young = middle,
                }
            }
            return Ok(Some(old_enough));
        }
        Ok(None)
    }

    fn subject_of(&self, poller: &Poller) -> String {
        let tables = BTreeSet::from_iter(self.timed_rows(poller.round).map(|row| row.table.name.as_str()));
        let place = tables.first().map(|table| format!(" in the table {table}")).unwrap_or_default();
        format!("a job of {}{place}", self.rig.cast.title(self.process_of(poller.actor)))
    }

    async fn postponed_work(&mut self, pollers: &[Poller]) -> Result<Option<Postponed>, Failure> {
        if let Some(Deadline { actor, subject, .. }) = self.message_deadline() {
            return Ok(Some(Postponed {
                line: self.line_of(actor),
                origins: [hash(&subject)].into(),
                subject,
            }));
        }
        let mut postponed: Option<Postponed> = None;
        for poller in pollers {
            let has_deadline = |row: &Written| row.has_long_deadline() || !row.deadlines().is_empty();
            let may_wait = poller.shows_times && self.timed_rows(poller.round).any(has_deadline);
            if may_wait || self.finds_more(poller, shared(FAR)).await? {
                let (subject, line) = (self.subject_of(poller), self.line_of(poller.actor));
                let all = postponed.get_or_insert(Postponed { subject, line, origins: Vec::new() });
                all.origins.extend(self.timed_rows(poller.round).map(|row| row.shape));
            }
        }
        Ok(postponed)
    }
}
