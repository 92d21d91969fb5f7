//! Tracks leases that expired while their holder kept writing, had crashed, or had yet to release them.

use std::collections::BTreeMap;

use super::phrases::who;
use crate::journal::event::{Entry, Event, FreedLease, LeaseReleased, Text};
use crate::spec::knobs;

/// The remark on a cause in which a release ended another holder's lease.
pub(super) const NO_OWNER_CHECK: &str = "The release had no owner check.";
/// The condition by which a release in the lease table checks its owner.
const OWNER_CHECK: &str = " and token = ";

/// Follows who believes to have a lease, until there is an example of each.
#[derive(Debug, Default)]
pub(super) struct Leases {
    /// How long a lease lasts, in microseconds of run time.
    lease_us: u64,
    is_scheduled: bool,
    /// The outages of the lock service's nodes that go on.
    cuts: Vec<Entry>,
    /// The first two of them that went on at the same time: of three nodes no majority was left.
    no_majority: Option<[Entry; 2]>,
    /// By actor: the lease that it believes to have.
    held: BTreeMap<Text, Held>,
    /// The first write after the time of a lease was over: the grant, and the write.
    overrun: Option<[Entry; 2]>,
    /// The same where the lock service has a clock of its own: the write, and the answer which shows that.
    given_up: Option<[Entry; 2]>,
    /// The first who died with a lease: its grant, its crash, and the next grant of that lease, once there is one.
    died: Vec<Entry>,
    /// The first release that ended another holder's lease.
    freed: Option<Entry>,
    /// The first late release that an owner check made harmless: the next holder's grant, and the release.
    checked: Option<[Entry; 2]>,
}

/// A lease, and what came since it was granted.
#[derive(Debug)]
struct Held {
    grant: Entry,
    /// Whether it may be gone: its holder was paused for as long as it lasts, a node was cut off, or another one has
    /// it.
    was_silent: bool,
    /// Whether it is gone for certain.
    is_gone: bool,
    /// The holder's write after it was gone, or else after the latest thing by which it may be.
    write: Option<Entry>,
    /// Whether the holder has taken no step since a pause.
    has_just_resumed: bool,
}

impl Held {
    fn fall_silent(&mut self) {
        self.was_silent = true;
        self.write = self.write.take().filter(|_| self.is_gone);
    }
}

impl Leases {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        self.see_run(entry);
        let Some(actor) = &entry.actor else { return };
        self.see_late_release(actor, entry);
        match &entry.event {
            Event::LeaseGranted { .. } => {
                let others = self.held.values_mut().filter(|held| name(&held.grant) == name(entry));
                others.for_each(|held| (held.was_silent, held.is_gone) = (true, true));
                if matches!(self.died.as_slice(), [grant, _] if name(grant) == name(entry)) {
                    self.died.push(entry.clone());
                }
                let held = Held {
                    grant: entry.clone(),
                    was_silent: false,
                    is_gone: false,
                    write: None,
                    has_just_resumed: false,
                };
                self.held.insert(actor.clone(), held);
            }
            Event::Paused { for_us } if *for_us >= self.lease_us => {
                if let Some(held) = self.held.get_mut(actor) {
                    held.fall_silent();
                    // A scheduled run waits until the service has ended it, which takes a majority.
                    held.is_gone |= self.is_scheduled && self.cuts.len() < 2;
                }
            }
            Event::Wrote { .. } => self.wrote(actor, entry),
            Event::LeaseReleased(LeaseReleased { was_held, .. }) => {
                let write = self.held.remove(actor).and_then(|held| held.write).filter(|_| !was_held);
                self.given_up = self.given_up.take().or(write.map(|write| [write, entry.clone()]));
            }
            Event::Crashed => {
                let held = self.held.remove(actor).filter(|held| self.died.is_empty() && !held.was_silent);
                self.died.extend(held.into_iter().flat_map(|held| [held.grant, entry.clone()]));
            }
            _ => {}
        }
    }

    /// Notes a release that came while another actor held the lease.
    fn see_late_release(&mut self, actor: &Text, entry: &Entry) {
        if self.freed.is_none() && freed(entry).is_some() {
            self.freed = Some(entry.clone());
        }
        let Some(own) = self.held.get_mut(actor) else { return };
        let has_just_resumed =
            std::mem::replace(&mut own.has_just_resumed, matches!(entry.event, Event::Paused { .. }));
        let Event::LeaseReleased(LeaseReleased { lease, was_held: false, .. }) = &entry.event else { return };
        let has_check = entry.sql.iter().any(|sql| sql.text.contains(OWNER_CHECK));
        if self.checked.is_none() && has_just_resumed && has_check {
            let is_current =
                |grant: &&Entry| name(grant) == Some(lease) && until_us(grant) > Some(entry.at_us);
            let current = self.held.values().map(|held| &held.grant).find(is_current);
            self.checked = current.map(|grant| [grant.clone(), entry.clone()]);
        }
    }

    /// Describes a release that ended another holder's lease, in a run in which nothing broke.
    pub fn freed_by_another(&self) -> Option<String> {
        let release = self.freed.as_ref()?;
        let (actor, holder) = (who(release), &freed(release)?.holder);
        Some(format!("{actor} released {holder}'s lease [{}]. Nothing broke, but only by luck.", release.seq))
    }

    /// Describes a late release that the owner check ignored.
    pub fn owner_check(&self) -> Option<String> {
        let [grant, release] = self.checked.as_ref()?;
        Some(format!(
            "{}'s lease had expired, and {} held the next one [{}]. The owner check matched no row, so the late release changed nothing [{}].",
            who(release),
            who(grant),
            grant.seq,
            release.seq
        ))
    }

    /// Takes what is no actor's doing into account.
    fn see_run(&mut self, entry: &Entry) {
        match &entry.event {
            Event::Header(header) => {
                self.lease_us = header.spec.knob(knobs::LEASE_MS) * 1_000 * header.spec.stretch();
                self.is_scheduled = header.spec.is_scheduled();
            }
            Event::OutageBegan(outage) if outage.port.node().is_some() => {
                if let ([other], None) = (self.cuts.as_slice(), &self.no_majority) {
                    self.no_majority = Some([other.clone(), entry.clone()]);
                }
                self.cuts.push(entry.clone());
                self.held.values_mut().for_each(Held::fall_silent);
            }
            Event::OutageEnded(ended) => {
                self.cuts
                    .retain(|cut| !matches!(&cut.event, Event::OutageBegan(it) if it.port == ended.port));
            }
            _ => {}
        }
    }

    fn wrote(&mut self, actor: &Text, write: &Entry) {
        let Some(held) = self.held.get_mut(actor) else { return };
        // In a live run an entry is written after its statement, and the lease may have run out in between.
        let sent_us = if self.is_scheduled { write.at_us } else { write.began_us.unwrap_or_default() };
        match until_us(&held.grant) {
            Some(until_us) if until_us < sent_us && self.overrun.is_none() => {
                self.overrun = Some([held.grant.clone(), write.clone()]);
            }
            // Without a majority the service ends no lease.
            None if held.is_gone || held.was_silent && self.cuts.len() < 2 => {
                held.write = Some(write.clone())
            }
            _ => {}
        }
    }

    /// Describes a write after its lease had expired.
    pub fn overrun(&self) -> Option<String> {
        let by_session =
            self.given_up.as_ref().filter(|_| self.is_scheduled).map(|[write, release]| (write, release));
        let (write, proof) = self.overrun.as_ref().map(|[grant, write]| (write, grant)).or(by_session)?;
        let (actor, seq) = (who(write), write.seq);
        Some(format!(
            "{actor} wrote [{seq}] after its lease had expired [{}]. Nothing broke, but only by luck.",
            proof.seq
        ))
    }

    /// Describes the wait for the lease of a crashed holder.
    pub fn outlived(&self) -> Option<String> {
        let [grant, crash, next] = self.died.as_slice() else { return None };
        until_us(grant).is_none_or(|until_us| until_us > crash.at_us).then(|| {
            let (holder, waiter) = (who(crash), who(next));
            format!(
                "{holder} crashed holding the lease [{}], so {waiter} got it only after it expired [{}].",
                crash.seq, next.seq
            )
        })
    }

    /// Describes the loss of the lock service's majority.
    pub fn no_majority(&self) -> Option<String> {
        let [one, other] = self.no_majority.as_ref()?;
        Some(format!(
            "Two lock service nodes were cut off at once [{}] [{}]. Without a majority, no lease is granted or expires.",
            one.seq, other.seq
        ))
    }
}

/// Which lease an entry grants.
pub(super) fn name(grant: &Entry) -> Option<&Text> {
    let Event::LeaseGranted { lease, .. } = &grant.event else { return None };
    Some(lease)
}

/// When a granted lease ends; nothing where it lasts as long as a session.
fn until_us(grant: &Entry) -> Option<u64> {
    let Event::LeaseGranted { until_us, .. } = grant.event else { return None };
    until_us
}

/// The other holder's lease that a release ended.
pub(super) fn freed(release: &Entry) -> Option<&FreedLease> {
    let Event::LeaseReleased(LeaseReleased { freed, .. }) = &release.event else { return None };
    freed.as_ref()
}
