//! Tracks each actor's latest lease and the process pauses that began during it.

use std::collections::BTreeMap;

use crate::journal::event::{Entry, Text};
use crate::story::leases::{name, until_us};

/// Follows who believes to have which lease.
#[derive(Debug, Default)]
pub(super) struct Tenures {
    /// By everybody who ever had a lease.
    latest: BTreeMap<Text, Tenure>,
    /// By standstill that began with a lease in force: the entry which shows that the lease ran out over it, if it did.
    standstills: BTreeMap<u64, Option<u64>>,
    /// The first of them; one over which a lease ran out, if there is such.
    pub example: Option<Entry>,
}

/// Somebody's time with one lease.
#[derive(Debug)]
struct Tenure {
    grant: Entry,
    standing: Standing,
    /// The last standstill that began while it was in force.
    standstill: Option<Entry>,
}

#[derive(Debug)]
enum Standing {
    /// Nobody else was granted it, though its time may be over.
    Held,
    /// Somebody else was, by this entry, and the holder has not noticed.
    Lost(Box<Entry>),
    /// The holder came to give it back.
    Released,
}

impl Tenures {
    /// Somebody is granted a lease: whoever had it before has lost it.
    pub fn granted(&mut self, actor: &Text, grant: &Entry) {
        self.latest.remove(actor);
        let has_it = |tenure: &&mut Tenure| tenure.is_held() && name(&tenure.grant) == name(grant);
        if let Some(before) = self.latest.values_mut().find(has_it) {
            before.standing = Standing::Lost(Box::new(grant.clone()));
            let standstill = before.end_of_session();
            self.blame(standstill, grant);
        }
        let tenure = Tenure { grant: grant.clone(), standing: Standing::Held, standstill: None };
        self.latest.insert(actor.clone(), tenure);
    }

    /// Somebody comes to give its lease back, and may learn by that answer that it was gone.
    pub fn released(&mut self, actor: &Text, answer: &Entry, was_gone: bool) {
        let Some(tenure) = self.latest.get_mut(actor) else { return };
        let standstill = tenure.end_of_session().filter(|_| was_gone && tenure.is_held());
        tenure.standing = Standing::Released;
        self.blame(standstill, answer);
    }

    /// Somebody has stood still for so long. The entry of a standstill stands at its end.
    pub fn stood_still(&mut self, actor: &Text, pause: &Entry, for_us: u64) {
        let began_us = pause.at_us.saturating_sub(for_us);
        let Some(tenure) = self.latest.get_mut(actor).filter(|tenure| tenure.was_in_force(began_us)) else {
            return;
        };
        tenure.standstill = Some(pause.clone());
        let is_over = until_us(&tenure.grant).is_some_and(|until_us| until_us <= pause.at_us);
        let shown = tenure.next_grant().or(is_over.then_some(&tenure.grant)).map(|shown| shown.seq);
        self.standstills.insert(pause.seq, shown);
        if self.example.as_ref().is_none_or(|first| shown.is_some() && self.ran_out_over(first).is_none()) {
            self.example = Some(pause.clone());
        }
    }

    /// Somebody goes on to other work, which its standstill has nothing to do with.
    pub fn forget_standstill(&mut self, actor: &Text) {
        if let Some(tenure) = self.latest.get_mut(actor) {
            tenure.standstill = None;
        }
    }

    /// Whether somebody was ever granted a lease.
    pub fn had_one(&self, actor: &Text) -> bool {
        self.latest.contains_key(actor)
    }

    /// The grant by which the lease that somebody believes to have went to the next one.
    pub fn lost_by(&self, actor: &Text) -> Option<&Entry> {
        self.latest.get(actor)?.next_grant()
    }

    /// Somebody's last standstill that began while its latest lease was in force.
    pub fn standstill(&self, actor: &Text) -> Option<&Entry> {
        self.latest.get(actor)?.standstill.as_ref()
    }

    /// Whether a standstill began with a lease in force.
    pub fn began_in_one(&self, pause: &Entry) -> bool {
        self.standstills.contains_key(&pause.seq)
    }

    /// The entry which shows that a lease ran out over a standstill.
    pub fn ran_out_over(&self, pause: &Entry) -> Option<u64> {
        *self.standstills.get(&pause.seq)?
    }

    /// An entry shows that a lease ran out over a standstill; the first that does so is kept.
    fn blame(&mut self, standstill: Option<u64>, shown: &Entry) {
        if let Some(ran_out) = standstill.and_then(|seq| self.standstills.get_mut(&seq)) {
            ran_out.get_or_insert(shown.seq);
        }
    }
}

impl Tenure {
    fn is_held(&self) -> bool {
        matches!(self.standing, Standing::Held)
    }

    fn next_grant(&self) -> Option<&Entry> {
        match &self.standing {
            Standing::Lost(next) => Some(next),
            Standing::Held | Standing::Released => None,
        }
    }

    /// The standstill that has ended it, if it is gone and was to last as long as its session.
    fn end_of_session(&self) -> Option<u64> {
        self.standstill.as_ref().filter(|_| until_us(&self.grant).is_none()).map(|pause| pause.seq)
    }

    /// Whether its holder believes to have it, and was right about that at a moment.
    fn was_in_force(&self, at_us: u64) -> bool {
        match until_us(&self.grant) {
            _ if matches!(self.standing, Standing::Released) => false,
            Some(until_us) => at_us < until_us,
            // An earlier standstill that counts has ended its session.
            None => self.standstill.is_none() && self.next_grant().is_none_or(|next| at_us < next.at_us),
        }
    }
}
