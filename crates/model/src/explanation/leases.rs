//! Tracks leases that expired while their holder kept writing, had crashed, or had yet to release them.

use std::collections::BTreeMap;

use super::phrases::actor_of;
use crate::journal::event::{Entry, Event, FreedLease, LeaseReleased, Text};
use crate::spec::settings;

/// The remark on a cause in which a release ended another holder's lease.
pub(super) const NO_OWNER_CHECK: &str = "The release had no owner check.";
/// The condition by which a release in the lease table checks its owner.
const OWNER_CHECK: &str = " and token = ";

/// Tracks the leases that actors believe they hold, and keeps the first example of each problem.
#[derive(Debug, Default)]
pub(super) struct Leases {
    /// The duration of a lease, in microseconds of run time.
    lease_us: u64,
    is_scheduled: bool,
    /// The current outages of the lock service's nodes.
    node_outages: Vec<Entry>,
    /// The first two outages that overlapped, which leaves three nodes without a majority.
    no_majority: Option<[Entry; 2]>,
    /// The lease that each actor believes it holds.
    held: BTreeMap<Text, HeldLease>,
    /// The first write after its lease had expired: the grant, and the write.
    overrun: Option<[Entry; 2]>,
    /// The same for a lock service with its own clock: the write, and the failed release that shows the expiry.
    session_overrun: Option<[Entry; 2]>,
    /// The first crash of a lease holder: the grant, the crash, and the next grant of that lease once there is one.
    holder_crash: Vec<Entry>,
    /// The first release that ended another holder's lease.
    freed: Option<Entry>,
    /// The first late release that an owner check made harmless: the next holder's grant, and the release.
    checked: Option<[Entry; 2]>,
}

/// A lease, and what happened since it was granted.
#[derive(Debug)]
struct HeldLease {
    grant: Entry,
    /// Whether it may have expired: its holder was paused for the lease's duration, a node was cut off, or another
    /// actor has it.
    may_have_expired: bool,
    /// Whether it has certainly expired.
    has_expired: bool,
    /// The holder's write after the lease certainly expired, or else after the latest event that may have ended it.
    write: Option<Entry>,
    /// Whether the holder has taken no step since a pause.
    has_just_resumed: bool,
}

impl HeldLease {
    fn mark_maybe_expired(&mut self) {
        self.may_have_expired = true;
        self.write = self.write.take().filter(|_| self.has_expired);
    }
}

impl Leases {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        self.see_run(entry);
        let Some(actor) = &entry.actor else { return };
        self.see_late_release(actor, entry);
        match &entry.event {
            Event::LeaseGranted { .. } => {
                let others = self.held.values_mut().filter(|held| name(&held.grant) == name(entry));
                others.for_each(|held| (held.may_have_expired, held.has_expired) = (true, true));
                if matches!(self.holder_crash.as_slice(), [grant, _] if name(grant) == name(entry)) {
                    self.holder_crash.push(entry.clone());
                }
                let held = HeldLease {
                    grant: entry.clone(),
                    may_have_expired: false,
                    has_expired: false,
                    write: None,
                    has_just_resumed: false,
                };
                self.held.insert(actor.clone(), held);
            }
            Event::Paused { for_us } if *for_us >= self.lease_us => {
                if let Some(held) = self.held.get_mut(actor) {
                    held.mark_maybe_expired();
                    // A scheduled run waits until the service has ended it, which takes a majority.
                    held.has_expired |= self.is_scheduled && self.node_outages.len() < 2;
                }
            }
            Event::Wrote { .. } => self.wrote(actor, entry),
            Event::LeaseReleased(LeaseReleased { was_held, .. }) => {
                let write = self.held.remove(actor).and_then(|held| held.write).filter(|_| !was_held);
                self.session_overrun =
                    self.session_overrun.take().or(write.map(|write| [write, entry.clone()]));
            }
            Event::Crashed => {
                let held = self
                    .held
                    .remove(actor)
                    .filter(|held| self.holder_crash.is_empty() && !held.may_have_expired);
                self.holder_crash.extend(held.into_iter().flat_map(|held| [held.grant, entry.clone()]));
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
    pub(super) fn freed_by_another(&self) -> Option<String> {
        let release = self.freed.as_ref()?;
        let (actor, holder) = (actor_of(release), &freed(release)?.holder);
        Some(format!("{actor} released {holder}'s lease [{}]. Nothing broke, but only by luck.", release.seq))
    }

    /// Describes a late release that the owner check ignored.
    pub(super) fn owner_check(&self) -> Option<String> {
        let [grant, release] = self.checked.as_ref()?;
        Some(format!(
            "{}'s lease had expired, and {} held the next one [{}]. The owner check matched no row, so the late release changed nothing [{}].",
            actor_of(release),
            actor_of(grant),
            grant.seq,
            release.seq
        ))
    }

    /// Observes the header and the outages, which belong to no actor.
    fn see_run(&mut self, entry: &Entry) {
        match &entry.event {
            Event::Header(header) => {
                self.lease_us = header.spec.setting(settings::LEASE_MS) * 1_000 * header.spec.stretch();
                self.is_scheduled = header.spec.is_scheduled();
            }
            Event::OutageBegan(outage) if outage.port.node().is_some() => {
                if let ([other], None) = (self.node_outages.as_slice(), &self.no_majority) {
                    self.no_majority = Some([other.clone(), entry.clone()]);
                }
                self.node_outages.push(entry.clone());
                self.held.values_mut().for_each(HeldLease::mark_maybe_expired);
            }
            Event::OutageEnded(ended) => {
                self.node_outages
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
            None if held.has_expired || held.may_have_expired && self.node_outages.len() < 2 => {
                held.write = Some(write.clone())
            }
            _ => {}
        }
    }

    /// Describes a write after its lease had expired.
    pub(super) fn overrun(&self) -> Option<String> {
        let by_session = self
            .session_overrun
            .as_ref()
            .filter(|_| self.is_scheduled)
            .map(|[write, release]| (write, release));
        let (write, proof) = self.overrun.as_ref().map(|[grant, write]| (write, grant)).or(by_session)?;
        let (actor, seq) = (actor_of(write), write.seq);
        Some(format!(
            "{actor} wrote [{seq}] after its lease had expired [{}]. Nothing broke, but only by luck.",
            proof.seq
        ))
    }

    /// Describes the wait for the lease of a crashed holder.
    pub(super) fn outlived(&self) -> Option<String> {
        let [grant, crash, next] = self.holder_crash.as_slice() else { return None };
        until_us(grant).is_none_or(|until_us| until_us > crash.at_us).then(|| {
            let (holder, waiter) = (actor_of(crash), actor_of(next));
            format!(
                "{holder} crashed holding the lease [{}], so {waiter} got it only after it expired [{}].",
                crash.seq, next.seq
            )
        })
    }

    /// Describes the loss of the lock service's majority.
    pub(super) fn no_majority(&self) -> Option<String> {
        let [one, other] = self.no_majority.as_ref()?;
        Some(format!(
            "Two lock service nodes were cut off at once [{}] [{}]. Without a majority, no lease is granted or expires.",
            one.seq, other.seq
        ))
    }
}

/// Returns the name of the lease that an entry grants.
pub(super) fn name(grant: &Entry) -> Option<&Text> {
    let Event::LeaseGranted { lease, .. } = &grant.event else { return None };
    Some(lease)
}

/// Returns when a granted lease expires; `None` if it lasts as long as a session.
fn until_us(grant: &Entry) -> Option<u64> {
    let Event::LeaseGranted { until_us, .. } = grant.event else { return None };
    until_us
}

/// Returns the other holder's lease that a release ended.
pub(super) fn freed(release: &Entry) -> Option<&FreedLease> {
    let Event::LeaseReleased(LeaseReleased { freed, .. }) = &release.event else { return None };
    freed.as_ref()
}
