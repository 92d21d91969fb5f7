//! Explains violations by an actor that kept working after it lost its lease or partition.

use super::Teller;
use super::side_notes::is_meanwhile;
use crate::journal::event::{Entry, Event, Rebalanced, Text};
use crate::journal::verdict::{Evidence, Judgement, Ruling};
use crate::spec::Pace;
use crate::spec::knobs::LEASE_MS;
use crate::story::{Counted, Sentence, phrases};

/// A lease is not taken away when a link breaks, though the times of a scheduled run make it seem so.
const AFTER_A_LEASE: &str =
    " They waited for as long as a lease lasts, by their own clock: that takes no run time.";

/// In a live run the lab's own waiting is time like any other.
const SLOWED: &str = " At this pace every step waits so that you can follow, and that uses a lease up.";

/// A lease that had run out where something broke.
pub(super) struct RanOut {
    /// Who believed to have it.
    pub holder: Text,
    /// What the first sentence of the story says of it: without that, a lock would seem to fail as no lock does.
    pub in_short: String,
    /// All about it.
    pub told: Sentence,
}

impl Teller<'_> {
    /// The change of owner that has most to do with a breach: by which a cited message came again, else before the last cited act,
    /// else before any.
    fn deciding_rebalance(&self) -> Option<&Entry> {
        let is_move = |entry: &&Entry| matches!(entry.event, Event::Rebalanced(_));
        let before = |piece: &Evidence| self.lapses.before.get(&piece.seq);
        let deciding = |judgement: &Judgement| {
            let pieces = || judgement.evidence.iter().rev();
            // A delivery before the first write has repeated nothing.
            let is_write = |entry: &&Entry| matches!(entry.event, Event::Wrote { .. } | Event::Stored { .. });
            let written = self.cited_by(judgement).find(is_write).map_or(u64::MAX, |write| write.seq);
            let mut later = pieces().filter(|piece| piece.seq > written);
            let again = later.find_map(|piece| self.lapses.handed_over.get(&piece.seq));
            again.or_else(|| pieces().find_map(before)?.iter().find(is_move))
        };
        self.ruled(Ruling::Broken).find_map(deciding).or_else(|| {
            let pieces = self.ruled(Ruling::Broken).flat_map(|judgement| judgement.evidence.iter().rev());
            pieces.filter_map(before).flatten().find(is_move)
        })
    }

    /// Who lost its partition without being told, where something broke by that.
    pub(super) fn rebalance(&self) -> Option<Sentence> {
        let entry = self.deciding_rebalance()?;
        let Event::Rebalanced(change) = &entry.event else { return None };
        let Rebalanced { partition, from, to, joined, .. } = change;
        let why = if *joined { format!("{to} joined") } else { format!("{from} had not been heard of") };
        // Whoever has died, or does nothing more, has nothing to notice.
        let goes_on = self.lapses.before.values().flatten().any(|lapse| lapse.seq == entry.seq);
        let unaware = if goes_on { format!(" {from} does not notice.") } else { String::new() };
        let text = format!(
            "Partition {partition} went from {from} to {to} [{}], because {why}.{unaware}",
            entry.seq
        );
        self.where_it_matters(text)
    }

    /// Whose lease had run out where something broke by what it did afterwards, and whether it had stood still.
    pub(super) fn ran_out(&self) -> Option<RanOut> {
        let by_holders = self.ruled(Ruling::Broken).filter(|judgement| self.is_among_holders(judgement));
        let cited = by_holders
            .flat_map(|judgement| judgement.evidence.iter().rev().map(move |piece| (judgement, piece)));
        let found = cited.filter_map(|(judgement, piece)| {
            let mut acts =
                self.cited.get(&piece.seq).into_iter().chain(self.lapses.late_commits.get(&piece.seq));
            let (act, lapses, next) = acts.find_map(|act| {
                let lapses = self.lapses.before.get(&act.seq)?;
                Some((
                    act,
                    lapses,
                    lapses.iter().find(|entry| matches!(entry.event, Event::LeaseGranted { .. }))?,
                ))
            })?;
            // What others had done by then they had not done because of that.
            let is_later =
                |other: &Entry| other.actor.is_some() && other.actor != act.actor && other.seq > next.seq;
            let has_part = self.cited_by(judgement).any(|other| other.actor == next.actor);
            self.cited.values().any(is_later).then_some((judgement, has_part, act, next, lapses))
        });
        let found: Vec<_> = found.collect();
        // The lease that matters went to somebody who had a part in the first breach.
        let matters = found.iter().find(|(judgement, has_part, ..)| *has_part && *judgement == found[0].0);
        let &(_, has_part, act, next, lapses) = matters.or(found.first())?;
        let (holder, next_holder) = (phrases::who(act), phrases::who(next));
        let pause = self.deciding_pause(lapses, next);
        let lease = pause.map_or_else(
            || format!("The lease of {holder}"),
            |pause| format!("{holder} stood still for a while [{}]. Its lease", pause.seq),
        );
        let late = if self.is_in_front(act) {
            format!(
                " No write had come with the newer token yet: only a fence that is raised before the read would have turned {holder} away."
            )
        } else {
            String::new()
        };
        // The client of a lock service with a clock of its own renews its lease meanwhile.
        let has_end = matches!(next.event, Event::LeaseGranted { until_us: Some(_), .. });
        let is_slowed =
            has_end && pause.is_none() && !self.spec.is_scheduled() && self.spec.pace != Pace::Instant;
        let late = if is_slowed { late + SLOWED } else { late };
        let text = format!(
            "{lease} had run out, and {next_holder} was granted the next one [{}], before {holder} came to the step {} [{}]. It had not noticed.{late}",
            next.seq,
            phrases::step(act),
            act.seq
        );
        // The next holder may have been a bystander.
        let granted = if has_part {
            format!(", and {next_holder} had been granted the next one")
        } else {
            String::new()
        };
        let in_short = format!(" The lease of {holder} had run out{granted} [{}].", next.seq);
        Some(RanOut { holder: act.actor.clone()?, in_short, told: self.where_it_matters(text)? })
    }

    /// The standstill that has most to do with a lease having gone to the next one: in which it ended, else in which the next one
    /// was granted, else one that used up half of it.
    fn deciding_pause<'e>(&self, lapses: &'e [Entry], next: &Entry) -> Option<&'e Entry> {
        let lease_us = self.spec.knob(LEASE_MS) * 1_000 * self.spec.stretch();
        let is_long = |pause: &&Entry| {
            self.lapses.tenures.began_in_one(pause)
                && matches!(pause.event, Event::Paused { for_us } if 2 * for_us >= lease_us)
        };
        let ended_in = lapses.iter().find(|pause| self.lapses.tenures.ran_out_over(pause).is_some());
        ended_in
            .or_else(|| lapses.iter().find(|pause| is_meanwhile(pause, next)))
            .or_else(|| lapses.iter().find(is_long))
    }

    /// Whether nobody had written a row between somebody's read and this write of it.
    fn is_in_front(&self, write: &Entry) -> bool {
        let reads = write.causes.iter().filter_map(|seq| phrases::read(self.cited.get(seq)?));
        let overwrote = phrases::wrote(write).map(|write| write.overwrote);
        reads.into_iter().any(|(_, found)| Some(found.last_op.as_str()) == overwrote)
    }

    /// Which node of the lock service was cut off. Where something broke, only if a lease ran out after that.
    pub(super) fn cut_node(&self, ran_out: Option<&Sentence>) -> Option<Sentence> {
        let entry = self.seen.sight(Counted::Outages)?.first.last()?;
        let Event::OutageBegan(outage) = &entry.event else { return None };
        outage.port.node()?;
        if let Some([one, other]) =
            self.seen.caveats.leases.no_majority.as_ref().filter(|_| !self.verdict.is_broken())
        {
            return self.where_it_matters(format!(
                "Two nodes of the lock service were cut off at the same time, one [{}] and then another [{}]. No majority was left: until one was back, no lease could be granted, and none ended.",
                one.seq, other.seq
            ));
        }
        // It cites the next grant, and then what its old holder did.
        let came_after = |told: &Sentence| told.entries.iter().rev().take(2).all(|seq| *seq > entry.seq);
        if self.verdict.is_broken() && !ran_out.is_some_and(came_after) {
            return None;
        }
        let clock = if self.spec.is_scheduled() && ran_out.is_some() { AFTER_A_LEASE } else { "" };
        let text = format!(
            "The lock service's {} was cut off from the other two [{}]: they did not hear whoever talked to it any more.{clock}",
            outage.port.name(),
            entry.seq
        );
        self.where_it_matters(text)
    }
}
