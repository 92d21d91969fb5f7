//! Tracks who holds each lease, as far as the lock service knows.

use std::collections::BTreeMap;

use crate::journal::event::{Entry, Event, LeaseReleased, Text};

/// The state of a run's lock service.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Leases {
    /// The latest grant of each lease.
    grants: BTreeMap<Text, Grant>,
    /// The entries in which a release succeeded although the lease had expired, in order.
    overdue: Vec<u64>,
}

#[derive(Debug, Clone, PartialEq)]
struct Grant {
    /// `None` once the lease is released or has expired.
    holder: Option<Text>,
    token: i64,
    /// The run time at which it expires. A lease that lasts as long as a session has `u64::MAX`.
    until_us: u64,
}

impl Leases {
    /// Whether an entry releases an expired lease that no other actor had taken.
    pub fn was_overdue(&self, seq: u64) -> bool {
        self.overdue.binary_search(&seq).is_ok()
    }

    pub(super) fn holder(&self, lease: &str) -> Option<&Text> {
        self.grants.get(lease)?.holder.as_ref()
    }

    /// Returns the leases whose holders lose them with this entry: by a release, by expiry, or to the next grant.
    pub(super) fn see(&mut self, actor: &Text, entry: &Entry) -> Vec<Text> {
        match &entry.event {
            Event::LeaseGranted { lease, token, until_us } => {
                let grant = Grant {
                    holder: Some(actor.clone()),
                    token: *token,
                    until_us: until_us.unwrap_or(u64::MAX),
                };
                self.grants.insert(lease.clone(), grant);
                vec![lease.clone()]
            }
            Event::LeaseReleased(release) if self.release(actor, release, entry) => {
                vec![release.lease.clone()]
            }
            _ => self.expire(entry.at_us),
        }
    }

    /// Returns whether the release ends the latest grant.
    fn release(&mut self, actor: &Text, release: &LeaseReleased, entry: &Entry) -> bool {
        let Some(grant) = self.grants.get_mut(&release.lease) else { return false };
        let began_us = entry.began_us.unwrap_or(entry.at_us);
        if release.was_held && release.token == grant.token && grant.until_us < began_us {
            self.overdue.push(entry.seq);
        }
        let frees_it = release.freed.as_ref().is_some_and(|freed| freed.token == grant.token);
        // In a live run, the next holder's grant may be recorded before this release, and must not be ended by it.
        let is_own = release.no_majority.is_none() && grant.holder.as_ref() == Some(actor);
        if frees_it || is_own {
            grant.holder = None;
        }
        frees_it || is_own
    }

    fn expire(&mut self, now_us: u64) -> Vec<Text> {
        let mut expired = Vec::new();
        for (lease, grant) in &mut self.grants {
            if grant.until_us <= now_us && grant.holder.take().is_some() {
                expired.push(lease.clone());
            }
        }
        expired
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::view::fold::fold_events;

    fn granted(token: i64, until_us: Option<u64>) -> Value {
        json!({ "type": "lease-granted", "lease": "it", "token": token, "until_us": until_us })
    }

    fn released(token: i64, was_held: bool) -> Value {
        json!({ "type": "lease-released", "lease": "it", "token": token, "was_held": was_held })
    }

    fn holder(events: &[(&str, Value)]) -> Option<String> {
        fold_events(events).leases.holder("it").map(ToString::to_string)
    }

    #[test]
    fn late_release_leaves_the_next_lease() {
        for until_us in [None, Some(9_000)] {
            let events = [("a", granted(1, until_us)), ("b", granted(2, until_us)), ("a", released(1, true))];
            assert_eq!(holder(&events).as_deref(), Some("b"));
            assert!(!fold_events(&events).leases.was_overdue(3));
        }
    }

    #[test]
    fn only_timed_leases_can_be_overdue() {
        let is_overdue = |until_us| {
            fold_events(&[("a", granted(1, until_us)), ("a", released(1, true))]).leases.was_overdue(2)
        };
        assert_eq!([Some(1_500), Some(2_500), None].map(is_overdue), [true, false, false]);
    }

    #[test]
    fn failed_release_ends_the_lease() {
        assert_eq!(holder(&[("a", granted(1, None)), ("a", released(1, false))]), None);
    }

    #[test]
    fn lease_expires_during_a_pause() {
        let after_pause = |until_us| {
            holder(&[("a", granted(1, Some(until_us))), ("a", json!({ "type": "paused", "for_us": 500 }))])
        };
        assert_eq!([1_700, 2_700].map(after_pause), [None, Some("a".to_owned())]);
    }
}
