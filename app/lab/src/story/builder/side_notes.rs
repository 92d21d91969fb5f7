//! Adds side notes to the causes: process pauses, missed notifications and intermediate states.

use std::collections::BTreeSet;

use super::held_during_pause::Waited;
use super::{HEADER, Teller};
use crate::journal::event::{Entry, Event, Text};
use crate::journal::verdict::{Judgement, Ruling};
use crate::spec::knobs;
use crate::spec::names::COMMIT;
use crate::spec::names::request_of;
use crate::spec::{Hardship, HardshipKind};
use crate::story::observations::Seen;
use crate::story::{Counted, Kind, Sentence, phrases};

/// So many deliveries for each consumer are enough to keep all of them busy.
const ENOUGH: u64 = 3;
/// Of so many is told that they stood still.
const STANDSTILLS_MAX: usize = 2;
/// So many moves may be passed over before the story says so.
const DEPARTURES_UNTOLD: u64 = 10;
/// The database that answers without a connection.
const SQLITE: &str = "sqlite";

impl Teller<'_> {
    /// Who stood still where something broke by what the others did meanwhile; not who is told of in this sentence already,
    /// about a lease that ran out.
    pub(super) fn standstills(&self, told: Option<&Text>) -> Vec<Sentence> {
        let waited_for = || self.waited_for.iter().filter(|waited| self.is_cited(&waited.other));
        let mut pauses: Vec<&Entry> = Vec::new();
        if self.verdict.is_broken() {
            for pause in self.slept_through().chain(waited_for().map(|waited| &waited.pause)) {
                if pauses.iter().all(|other| other.actor != pause.actor) {
                    pauses.push(pause);
                }
            }
            pauses.retain(|pause| pause.actor.as_ref() != told);
        } else {
            pauses.extend(self.lapses.tenures.example.as_ref());
        }
        let room = STANDSTILLS_MAX - told.iter().len();
        let standstills = pauses.into_iter().take(room).filter_map(|pause| {
            self.standstill(pause, waited_for().find(|waited| waited.pause.seq == pause.seq))
        });
        standstills.collect()
    }

    /// What came of a standstill: a lease ran out, or somebody waited in vain.
    fn standstill(&self, pause: &Entry, waited: Option<&Waited>) -> Option<Sentence> {
        // A lease keeps nobody away who does not ask for one.
        let may_matter = !self.verdict.is_broken()
            || self.ruled(Ruling::Broken).any(|judgement| self.is_among_holders(judgement));
        let run_out = self.lapses.tenures.ran_out_over(pause).filter(|_| may_matter);
        let and = run_out.map(|seq| format!("Its lease ran out meanwhile [{seq}], and it did not notice."));
        let and = and
            .or_else(|| waited.map(in_vain))
            .unwrap_or_else(|| "It went on as if no time had passed.".to_owned());
        let text = format!("{} stood still for a while [{}]. {and}", phrases::who(pause), pause.seq);
        self.where_it_matters(text)
    }

    /// The standstills before something that the verdict cites, where a breach rests on what somebody else did meanwhile.
    fn slept_through(&self) -> impl Iterator<Item = &Entry> {
        self.ruled(Ruling::Broken).flat_map(|judgement| {
            judgement.evidence.iter().rev().filter_map(|piece| {
                let act = self.cited.get(&piece.seq)?;
                let mut lapses = self.lapses.before.get(&piece.seq)?.iter();
                lapses.find(|pause| self.cited_by(judgement).any(|other| came_between(pause, act, other)))
            })
        })
    }

    /// Whether the verdict cites an entry, or what somebody did with the message that it was handed there.
    fn is_cited(&self, other: &Entry) -> bool {
        let Event::Delivered { message, .. } = &other.event else { return true };
        let is_act = |act: &&Entry| {
            act.actor == other.actor
                && act.seq > other.seq
                && act.operation.as_deref().map(request_of) == Some(&message.id)
        };
        self.cited.contains_key(&other.seq) || self.cited.values().any(|act| is_act(&act))
    }

    /// What became of those who waited for somebody while it stood still.
    pub(super) fn waited_in_vain(&self, pause: &Entry) -> Option<Waited> {
        let Event::Paused { .. } = pause.event else { return None };
        let about = pause.operation.as_deref().map(request_of)?;
        let holder = pause.actor.as_ref()?;
        let waited = |other: &Entry, wait: Option<&Entry>| Waited {
            pause: pause.clone(),
            other: other.clone(),
            wait: wait.cloned(),
        };
        let handed = self.returned.from(holder, about).filter(|other| is_meanwhile(pause, other));
        if let Some(other) = handed.or_else(|| self.unanswered(pause, pause)) {
            return Some(waited(other, None));
        }
        let mut behind = self.returned.behind(holder).filter(|wait| is_meanwhile(pause, wait));
        behind.find_map(|wait| Some(waited(self.unanswered(pause, wait)?, Some(wait))))
    }

    /// That a caller got no answer while somebody stood still, if the verdict cites that. `held_up` is an entry of whoever was
    /// called, at work on that request: another try of it, or its message, keeps no answer away.
    fn unanswered(&self, pause: &Entry, held_up: &Entry) -> Option<&Entry> {
        let (actor, request) = (held_up.actor.as_ref()?, request_of(held_up.operation.as_deref()?));
        self.cited.values().filter(|other| is_meanwhile(pause, other)).find(|other| {
            matches!(&other.event, Event::NoAnswer(call) if !call.answered)
                && other.operation.as_deref().map(request_of) == Some(request)
                && self.returned.was_called(actor, other)
        })
    }

    /// Whether a breach lies between those who ask for leases. One that somebody did alone, or with an outsider, would have
    /// come with every lease in force, too.
    pub(super) fn is_among_holders(&self, judgement: &Judgement) -> bool {
        let outsider = self.seen.outsider.as_ref().map(|(outsider, _)| outsider);
        let actors: BTreeSet<&Text> =
            self.cited_by(judgement).filter_map(|entry| entry.actor.as_ref()).collect();
        let holders = actors.iter().filter(|actor| self.lapses.tenures.had_one(actor));
        holders.count() > 1 && outsider.is_none_or(|outsider| !actors.contains(outsider))
    }

    pub(super) fn cited_by(&self, judgement: &Judgement) -> impl Iterator<Item = &Entry> {
        judgement.evidence.iter().filter_map(|piece| self.cited.get(&piece.seq))
    }

    /// In which outage something got lost where something broke by that.
    pub(super) fn outage(&self) -> Option<Sentence> {
        let [outage, lost] = self.losses.in_outage.as_ref()?;
        let text = format!(
            "The broker could not be reached for a while [{}], so {}.",
            outage.seq,
            phrases::mishap(lost)?
        );
        self.where_it_matters(text).filter(|_| self.verdict.is_broken())
    }

    /// Why something was published once more, where something broke by that and the evidence has no room for the reason.
    pub(super) fn sent_again(&self) -> Option<Sentence> {
        let [lost, again] = self.losses.sent_again.as_ref()?;
        let text = format!("{}, so it published that once more [{}].", phrases::mishap(lost)?, again.seq);
        self.where_it_matters(text).filter(|_| self.verdict.is_broken())
    }

    /// Whose notice nobody heard, where nobody looked unasked either.
    pub(super) fn unheard(&self) -> Option<Sentence> {
        let [put, commit] = self.seen.notice.unheard.as_ref()?;
        let text = format!(
            "Nobody listened when the commit of {} notified [{}], and a notification is kept for nobody: whoever waits for one alone never looks for this row [{}], unless another one wakes it.",
            phrases::who(commit),
            commit.seq,
            put.seq
        );
        self.where_it_matters(text).filter(|_| self.verdict.is_broken())
    }

    /// Consumers who were handed nothing where there was enough for all: a partition has one consumer, however many there are.
    pub(super) fn idle(&self) -> Option<Sentence> {
        let Seen { post, consumers, .. } = &self.seen;
        let idle: Vec<String> =
            consumers.iter().filter(|actor| !post.busy.contains(actor.as_str())).cloned().collect();
        let is_enough = post.count >= ENOUGH * consumers.len() as u64;
        if idle.is_empty() || !is_enough || !self.catalog.is_partitioned(self.spec) {
            return None;
        }
        let (end, was_cut_off) = self.seen.end();
        // A partition that went from one to another was somebody's before.
        if was_cut_off || self.seen.any(&[Counted::Rebalances]) {
            return None;
        }
        let were = if idle.len() == 1 { "was" } else { "were" };
        let joins_us = self.spec.knob(knobs::JOINS_AT_MS) * 1_000 * self.spec.stretch();
        let why = if joins_us > self.end_us && idle.len() == 1 {
            "it had not joined yet"
        } else if self.spec.knob(knobs::PARTITIONS) < consumers.len() as u64 {
            "a partition has one consumer, and there are more consumers than partitions with events in them"
        } else if self.first_handed_us.is_some_and(|first_us| first_us < joins_us)
            && idle.last() == consumers.last()
        {
            "a partition has one consumer, and from when the last one joined no event lay in a partition of theirs"
        } else {
            "a partition has one consumer, and no event's key led to a partition of theirs"
        };
        let text = format!(
            "Of all consumers [{HEADER}], {} {were} handed nothing up to the end [{end}]: {why}.",
            phrases::listed(&idle)
        );
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        Some(Sentence::new(Kind::Trouble, text, about))
    }

    /// What the spec asks for and nobody came to, so that it put nothing to the test.
    pub(super) fn never_came(&self) -> Option<Sentence> {
        // The classic bad luck is the same for every strategy, and strikes some of them in one place alone.
        let card = self.catalog.scenario(&self.spec.lab, &self.spec.scenario);
        let is_classic =
            |hardship: &Hardship| card.is_some_and(|card| card.classic.hardships.contains(hardship));
        let places: Vec<String> = self
            .awaited
            .iter()
            .filter(|hardship| !is_classic(hardship))
            .map(|hardship| format!("{} at {}", hardship.name(), hardship.place()))
            .collect();
        let is_of_commit =
            |hardship: &&Hardship| hardship.kind == HardshipKind::LostAnswer && hardship.at.step == COMMIT;
        let is_unlosable = self.spec.engine.store == SQLITE && self.awaited.iter().any(is_of_commit);
        let why = if is_unlosable {
            " On SQLite the database is a file in this process: the answer to a commit cannot be lost."
        } else {
            ""
        };
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        let text = format!(
            "The run was set up with {} [{HEADER}]. It never came to that, so this changed nothing.{why}",
            phrases::listed(&places)
        );
        (!places.is_empty()).then(|| Sentence::new(Kind::Untested, text, about))
    }

    /// That a crash of the classic bad luck struck somebody else than under other strategies: whoever takes its step here.
    pub(super) fn struck_instead(&self) -> Option<Sentence> {
        let classic = &self.catalog.scenario(&self.spec.lab, &self.spec.scenario)?.classic.hardships;
        let mishaps = &self.seen.mishaps;
        let is_spared = |hardship: &&&Hardship| {
            hardship.kind == HardshipKind::Crash
                && classic.contains(hardship)
                && mishaps.takes_part(&hardship.at.actor)
        };
        let spared = &self.awaited.iter().find(is_spared)?.at;
        let is_instead = |other: &&Hardship| {
            other.kind == HardshipKind::Crash
                && other.at.step == spared.step
                && other.at.actor != spared.actor
                && classic.contains(other)
        };
        let struck = &mishaps.struck().iter().find(is_instead)?.at;
        let text = format!(
            "The bad luck that was asked for [{HEADER}] strikes whoever comes to the step \u{201c}{}\u{201d}. Here that was {} and not {}, so that is who crashed there.",
            spared.step, struck.actor, spared.actor
        );
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        Some(Sentence::new(Kind::Trouble, text, about))
    }

    /// That an order of moves was hardly the one that was asked for. A few that are passed over are the cure at work.
    pub(super) fn departed(&self) -> Option<Sentence> {
        let sight = self.seen.sight(Counted::Departures).filter(|sight| sight.times > DEPARTURES_UNTOLD)?;
        let text = format!(
            "The recorded order of moves could not be kept to the letter from [{}] on: a move was passed over {} times. Each time an entry says why.",
            sight.first.first()?.seq,
            sight.times
        );
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        Some(Sentence::new(Kind::Trouble, text, about).counting(Counted::Departures, sight.times))
    }

    /// Which row of the database's log held up the orders of others, whether anything broke or not.
    pub(super) fn held_up(&self) -> Option<Sentence> {
        let [parked, mended, sent] = self.seen.held_up.found.as_ref()?;
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        let text = format!(
            "{} could not read {} and parked it [{}]. The database's log is read in order, so all later orders waited, too, until {} had mended that row [{}]. Only then was {} published [{}].",
            phrases::who(parked),
            phrases::stored(parked)?.row.key,
            parked.seq,
            phrases::who(mended),
            mended.seq,
            phrases::operation(sent),
            sent.seq
        );
        Some(Sentence::new(Kind::Trouble, text, about))
    }

    /// That a row which nobody could read was kept until it was mended, where nothing waited behind it and nothing broke.
    pub(super) fn mended(&self) -> Option<Sentence> {
        let [parked, mended, sent] = self.seen.behind.mended.as_slice() else { return None };
        if self.verdict.is_broken() || self.seen.any(&[Counted::HeldInOutbox]) {
            return None;
        }
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        let text = format!(
            "{} could not read {} and parked it [{}]. It stayed in the outbox until {} had mended it [{}], and was published then [{}].",
            phrases::who(parked),
            phrases::stored(parked)?.row.key,
            parked.seq,
            phrases::who(mended),
            mended.seq,
            sent.seq
        );
        Some(Sentence::new(Kind::Trouble, text, about))
    }

    /// What somebody saw of an order between its steps, whether anything broke or not.
    pub(super) fn half_done(&self) -> Option<Sentence> {
        // Only then is the order of the entries that of the engine.
        let found = self.seen.glimpse.found.as_slice();
        let [there, missing, next] = found else { return None };
        if !self.spec.is_scheduled() {
            return None;
        }
        let (Event::Looked { row, .. }, Event::Looked { row: other, .. }) = (&there.event, &missing.event)
        else {
            return None;
        };
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        let text = format!(
            "{} saw {} half done: taken in {} [{}] and not in {} [{}], before the next step came [{}]. Each service commits for itself, and nothing hides what lies between.",
            phrases::who(there),
            row.key,
            row.table,
            there.seq,
            other.table,
            missing.seq,
            next.seq
        );
        Some(Sentence::new(Kind::Trouble, text, about))
    }
}

/// Whether somebody did the like of an act, gave up waiting for it or was handed its message, while whoever did it stood still
/// before it.
fn came_between(pause: &Entry, act: &Entry, other: &Entry) -> bool {
    let is_sent = |entry: &Entry| matches!(entry.event, Event::Published { .. });
    let matters = match &other.event {
        Event::Wrote { .. } | Event::Stored { .. } | Event::Published { .. } => {
            is_sent(other) == (is_sent(act) || matches!(act.event, Event::Committed))
        }
        Event::Delivered { message, .. } => act.operation.as_ref() == Some(&message.id),
        Event::NoAnswer { .. } => true,
        _ => false,
    };
    matters && is_meanwhile(pause, other)
}

/// Whether somebody else did something while one stood still. The entry of a standstill stands at its end.
pub(super) fn is_meanwhile(pause: &Entry, other: &Entry) -> bool {
    let Event::Paused { for_us } = pause.event else { return false };
    other.actor != pause.actor && other.seq < pause.seq && other.at_us + for_us > pause.at_us
}

/// What became of those who waited for somebody who stood still.
fn in_vain(waited: &Waited) -> String {
    let other = &waited.other;
    let (actor, seq) = (phrases::who(other), other.seq);
    if let Some(wait) = &waited.wait
        && let Event::Blocked { lock, .. } = &wait.event
    {
        return format!(
            "It held {lock}, for which {} had to wait [{}]. So {actor} got no answer in time [{seq}].",
            phrases::who(wait),
            wait.seq
        );
    }
    match &other.event {
        Event::Delivered { message, .. } => format!(
            "It had not acknowledged {}, so the broker handed the message out again, to {actor} [{seq}].",
            message.id
        ),
        _ => format!("So {actor} got no answer in time [{seq}]."),
    }
}
