//! Builds the wait-for graph of a moment from the journal.

use std::collections::BTreeMap;

use super::{HeldLocks, Leases};
use crate::checks::mail::is_relay;
use crate::journal::event::{Entry, Event, Lock, Refusal, Text};

/// The lock or lease that an actor waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Awaited {
    /// A lock of the database.
    Lock(Lock),
    /// A lease that the lock service has granted to another actor.
    Lease(Text),
}

impl std::fmt::Display for Awaited {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Lock(lock) => lock.fmt(f),
            Self::Lease(name) => write!(f, "the lease of {name}"),
        }
    }
}

/// An edge of the wait-for graph.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wait {
    /// The waiting actor.
    pub waiter: Text,
    /// The actor that it waits for.
    pub holder: Text,
    /// The lock or lease; `None` if only a deadlock error reveals the wait.
    pub awaited: Option<Awaited>,
    /// Whether the scheduler holds the waiter back, because the other actor already waits for the same lock.
    pub is_queued: bool,
}

/// The wait-for graph at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Waits {
    /// For each waiter: the lock or lease, its holders, and whether the scheduler holds the waiter back.
    by_waiter: BTreeMap<Text, (Awaited, Vec<Text>, bool)>,
    /// The victim of the latest deadlock.
    victim: Option<Text>,
}

impl Waits {
    /// Returns the edges, ordered by waiter.
    pub fn arrows(&self) -> Vec<Wait> {
        let mut arrows = Vec::new();
        for (waiter, (awaited, holders, is_queued)) in &self.by_waiter {
            arrows.extend(holders.iter().map(|holder| Wait {
                waiter: waiter.clone(),
                holder: holder.clone(),
                awaited: Some(awaited.clone()),
                is_queued: *is_queued,
            }));
        }
        arrows.extend(self.deadlock_edge());
        arrows
    }

    /// Returns an actor's first edge, if it waits.
    pub fn of(&self, actor: &str) -> Option<Wait> {
        self.arrows().into_iter().find(|arrow| arrow.waiter == actor)
    }

    /// Whether an actor waits for anything.
    pub(super) fn has(&self, actor: &str) -> bool {
        self.by_waiter.contains_key(actor)
    }

    /// The actors of a deadlock cycle, in order; empty if there is none.
    pub fn circle(&self) -> Vec<Text> {
        let arrows = self.arrows();
        let waiters = self.by_waiter.keys().chain(&self.victim);
        let mut circle: Vec<Text> =
            waiters.filter(|actor| waits_for_itself(&arrows, actor)).cloned().collect();
        circle.sort();
        circle
    }

    /// A lease is free again, so its waiters only need to retry.
    pub(super) fn lease_is_free(&mut self, lease: &str) {
        self.by_waiter.retain(|_, (awaited, ..)| !matches!(awaited, Awaited::Lease(name) if name == lease));
    }

    /// The victim of the latest deadlock.
    pub fn victim(&self) -> Option<&str> {
        self.victim.as_deref()
    }

    /// The database refuses the wait that closes a cycle before it can be recorded. If exactly one actor waits for
    /// the victim, the victim was about to wait for that actor.
    fn deadlock_edge(&self) -> Option<Wait> {
        let victim = self.victim.as_ref()?;
        let direct = |(waiter, (_, holders, _)): (&Text, &(Awaited, Vec<Text>, bool))| {
            holders.contains(victim).then(|| waiter.clone())
        };
        let mut waiters = self.by_waiter.iter().filter_map(direct);
        let only = waiters.next().filter(|_| self.by_waiter.len() == 1)?;
        Some(Wait { waiter: victim.clone(), holder: only, awaited: None, is_queued: false })
    }
}

/// Whether an actor is on a cycle of the graph.
fn waits_for_itself(arrows: &[Wait], actor: &Text) -> bool {
    let mut reached = vec![actor];
    let mut index = 0;
    while let Some(&waiter) = reached.get(index) {
        for arrow in arrows.iter().filter(|arrow| arrow.waiter == *waiter) {
            if arrow.holder == *actor {
                return true;
            }
            if !reached.contains(&&arrow.holder) {
                reached.push(&arrow.holder);
            }
        }
        index += 1;
    }
    false
}

impl Waits {
    /// An actor took the lock on this row or name. A wait is recorded only once, so the remaining waiters now wait for
    /// this actor.
    pub(super) fn pass_lock(&mut self, locked: &str, holder: &Text, has_one_lock: bool) {
        self.hand_over(holder, &|awaited| match awaited {
            Awaited::Lock(Lock::Database) => has_one_lock,
            Awaited::Lock(Lock::Row { row } | Lock::Key { row }) => {
                locked.split_once(' ') == Some((&row.table, &row.key))
            }
            Awaited::Lock(Lock::Advisory { name }) => name == locked,
            _ => false,
        });
    }

    /// An actor sold its unit, so its waiters move to the first unit that is still locked.
    pub(super) fn pass_to_next_unit(&mut self, seller: &Text, locks: &HeldLocks) {
        let product = self.by_waiter.values().find_map(|(awaited, holders, _)| match awaited {
            Awaited::Lock(Lock::Unit { of }) if holders.contains(seller) => Some(of.clone()),
            _ => None,
        });
        let Some(product) = product else { return };
        if let Some(holder) = locks.holder_of_first_unit(&product.to_string()) {
            let unit = Awaited::Lock(Lock::Unit { of: product });
            self.hand_over(holder, &|awaited| *awaited == unit);
        }
    }

    /// Makes the waiters for such a lock wait for this holder.
    fn hand_over(&mut self, holder: &Text, is_match: &dyn Fn(&Awaited) -> bool) {
        for (waiter, (awaited, by, is_queued)) in &mut self.by_waiter {
            if !*is_queued && waiter != holder && !by.contains(holder) && is_match(awaited) {
                *by = vec![holder.clone()];
            }
        }
    }

    /// Updates the graph: an actor's entry either starts a wait or ends its previous one.
    pub(super) fn see(&mut self, actor: &str, entry: &Entry, leases: &Leases) {
        self.victim = None;
        match &entry.event {
            Event::Blocked { lock, by } => {
                let wait = (Awaited::Lock(lock.clone()), by.clone(), false);
                self.by_waiter.insert(actor.into(), wait);
            }
            Event::Queued { lock, behind } => {
                let wait = (Awaited::Lock(lock.clone()), vec![behind.clone()], true);
                self.by_waiter.insert(actor.into(), wait);
            }
            Event::LeaseRefused { lease, no_majority: None } if !is_relay(entry) => {
                let holder = leases.holder(lease).cloned();
                let wait = (Awaited::Lease(lease.clone()), holder.into_iter().collect(), false);
                self.by_waiter.insert(actor.into(), wait);
            }
            // It leaves the queue without the lock, and the actors behind it move up.
            Event::EngineRefused { refusal: Refusal::LockTimeout, .. } => {
                let front = self.by_waiter.remove(actor).map(|(_, front, _)| front).unwrap_or_default();
                for (waiter, (_, by, _)) in &mut self.by_waiter {
                    let before = by.len();
                    by.retain(|other| other != actor);
                    if by.is_empty() && before > 0 {
                        by.extend(front.iter().filter(|other| *other != waiter).cloned());
                    }
                }
            }
            event => {
                self.by_waiter.remove(actor);
                if matches!(event, Event::EngineRefused { refusal: Refusal::Deadlock, .. }) {
                    self.victim = Some(actor.into());
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::event::RowRef;
    use crate::view::fold::FoldedRun;

    fn entry(seq: u64, actor: &str, event: Event) -> Entry {
        Entry {
            seq,
            at_us: seq,
            wall_us: 0,
            actor: Some(actor.into()),
            step: None,
            line: None,
            began_us: None,
            operation: None,
            attempt: None,
            causes: Vec::new(),
            event,
            sql: Vec::new(),
            raw: BTreeMap::new(),
        }
    }

    fn lock(key: &str) -> Lock {
        Lock::Row { row: RowRef { table: "accounts".into(), key: key.into() } }
    }

    fn blocked(by: &str, key: &str) -> Event {
        Event::Blocked { lock: lock(key), by: vec![by.into()] }
    }

    fn of(events: Vec<(&str, Event)>) -> Waits {
        let mut folded = FoldedRun::default();
        for (index, (actor, event)) in events.into_iter().enumerate() {
            folded.see(&entry(index as u64 + 1, actor, event));
        }
        folded.waits
    }

    fn arrows(waits: &Waits) -> Vec<String> {
        waits.arrows().iter().map(|arrow| format!("{} > {}", arrow.waiter, arrow.holder)).collect()
    }

    #[test]
    fn wait_passes_to_the_next_holder() {
        let mut folded = FoldedRun { has_one_lock: true, ..FoldedRun::default() };
        let blocked = Event::Blocked { lock: Lock::Database, by: vec!["a".into()] };
        folded.see(&entry(30, "b", blocked));
        folded.see(&entry(31, "a", Event::Committed));
        folded.see(&entry(32, "c", Event::TransactionBegan { mode: "immediate".into() }));
        assert_eq!(arrows(&folded.waits), ["b > c"]);
    }

    #[test]
    fn wait_ends_at_the_next_entry() {
        let waiting = vec![
            ("b", blocked("a", "1")),
            ("c", Event::Queued { lock: lock("1"), behind: "b".into() }),
            ("a", Event::Committed),
        ];
        assert_eq!(arrows(&of(waiting.clone())), ["b > a", "c > b"]);
        assert_eq!(of(waiting.clone()).circle(), Vec::<Text>::new());
        let answered = [waiting, vec![("b", Event::Committed), ("c", blocked("b", "1"))]].concat();
        assert_eq!(arrows(&of(answered)), ["c > b"]);
    }

    #[test]
    fn requeue_after_timeout_is_no_cycle() {
        let behind = |front: &str| Event::Queued { lock: lock("1"), behind: front.into() };
        let timed_out = Event::EngineRefused { refusal: Refusal::LockTimeout, code: "55P03".into() };
        let waits = of(vec![("b", behind("a")), ("c", behind("b")), ("b", timed_out), ("b", behind("c"))]);
        assert_eq!(arrows(&waits), ["b > c", "c > a"]);
    }

    #[test]
    fn refused_lease_waits_for_its_holder() {
        let granted = Event::LeaseGranted { lease: "x".into(), token: 1, until_us: None };
        let refused = Event::LeaseRefused { lease: "x".into(), no_majority: None };
        let mut folded = FoldedRun::default();
        for (index, (actor, event)) in [("a", granted), ("b", refused)].into_iter().enumerate() {
            folded.see(&entry(index as u64 + 1, actor, event));
        }
        assert_eq!(arrows(&folded.waits), ["b > a"]);
        let released = Event::LeaseReleased(crate::journal::event::LeaseReleased {
            lease: "x".into(),
            token: 1,
            was_held: true,
            no_majority: None,
            freed: None,
        });
        folded.see(&entry(3, "a", released));
        assert!(folded.waits.arrows().is_empty());
    }

    #[test]
    fn cycle_excludes_other_waiters() {
        let waits = of(vec![
            ("a", blocked("b", "1")),
            ("b", blocked("c", "2")),
            ("c", blocked("a", "3")),
            ("d", blocked("a", "3")),
        ]);
        assert_eq!(waits.circle(), ["a", "b", "c"]);
    }

    #[test]
    fn deadlock_error_closes_the_cycle() {
        let refused = Event::EngineRefused { refusal: Refusal::Deadlock, code: "40P01".into() };
        let broken = vec![("a", blocked("b", "1")), ("b", refused)];
        let waits = of(broken.clone());
        assert_eq!((waits.victim(), waits.circle()), (Some("b"), vec!["a".into(), "b".into()]));
        let later = of([broken, vec![("b", Event::RolledBack)]].concat());
        assert_eq!((later.victim(), arrows(&later)), (None, vec!["a > b".to_owned()]));
    }
}
