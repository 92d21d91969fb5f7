//! Builds an explanation: one pass over the journal, then the sentences.

mod ack_timeouts;
mod background;
mod held_during_pause;
mod inbox_rollback;
mod lease_terms;
mod lost_acks;
mod outages;
mod side_notes;
mod stale_owners;
mod unnoticed_faults;

use std::collections::{BTreeMap, BTreeSet};

use super::cause::{self, Joint, Proof};
use super::caveat;
use super::guarantees;
use super::invariant_held;
use super::observations::{OUTSIDER, Seen};
use super::suggestions;
use super::unresolved;
use super::{Counted, Kind, SENTENCES_MAX, Sentence, Story};
use crate::checks::view_never_goes_back;
use crate::journal::choices::Choices;
use crate::journal::event::{Entry, Event};
use crate::journal::verdict::{Judgement, Ruling, Verdict};
use crate::spec::catalog::{Catalog, Promise, PromiseValue};
use crate::spec::names::is_always_answered;
use crate::spec::{Hardship, HardshipKind, Selector, Spec};
use background::Background;
use held_during_pause::{Returned, Waited};
use lost_acks::Losses;
use stale_owners::RanOut;
use unnoticed_faults::Lapses;

/// The entry that holds the spec.
const HEADER: u64 = 1;

/// Gathers what a story needs, entry by entry. It keeps what the verdict cites, and a first example of each thing that it
/// counts: a long journal need not be held.
pub struct Teller<'a> {
    spec: &'a Spec,
    verdict: &'a Verdict,
    catalog: &'a Catalog,
    /// The entries that the verdict cites.
    wanted: BTreeSet<u64>,
    cited: BTreeMap<u64, Entry>,
    seen: Seen,
    choices: Choices,
    /// The run time of the latest entry.
    end_us: u64,
    /// That of the first delivery.
    first_handed_us: Option<u64>,
    /// The hardships that the spec asks for and nobody has come to.
    awaited: Vec<&'a Hardship>,
    /// The standstills of those whom others waited for, each with what came of it.
    waited_for: Vec<Waited>,
    /// What was handed out again, and to whom.
    returned: Returned,
    /// Why an answer of the broker got lost, and what came of that.
    losses: Losses,
    /// What lay behind a breach.
    background: Background,
    /// What those whom the verdict cites did not know.
    lapses: Lapses,
}

impl<'a> Teller<'a> {
    /// Before the first entry.
    pub fn new(spec: &'a Spec, verdict: &'a Verdict, catalog: &'a Catalog) -> Self {
        let evidence = verdict.judgements.iter().flat_map(|judgement| &judgement.evidence);
        Self {
            spec,
            verdict,
            catalog,
            wanted: evidence.map(|piece| piece.seq).collect(),
            cited: BTreeMap::new(),
            seen: Seen::default(),
            choices: Choices::for_an_address(),
            end_us: 0,
            first_handed_us: None,
            awaited: spec.hardships.iter().collect(),
            waited_for: Vec::new(),
            returned: Returned::default(),
            losses: Losses::default(),
            background: Background::default(),
            lapses: Lapses::default(),
        }
    }

    /// Takes one entry into account.
    pub fn see(&mut self, entry: &Entry) {
        self.seen.see(entry);
        self.choices.see(entry);
        self.end_us = entry.at_us;
        if matches!(entry.event, Event::Delivered { .. }) {
            self.first_handed_us.get_or_insert(entry.at_us);
        }
        if let (Some(actor), Some(step)) = (&entry.actor, &entry.step) {
            let may_strike = |hardship: &Hardship| match hardship.kind {
                // Only what is published can be made unreadable.
                HardshipKind::Poison => matches!(entry.event, Event::Published { .. }),
                // Whoever reads that it has committed has got the answer.
                HardshipKind::LostAnswer => {
                    !matches!(entry.event, Event::Committed) && !is_always_answered(actor, &hardship.at.step)
                }
                _ => true,
            };
            self.awaited.retain(|hardship| !(may_strike(hardship) && is_at(&hardship.at, actor, step)));
        }
        if let Event::Published { message, .. } = &entry.event {
            self.awaited.retain(|hardship| !hardship.at.names(message));
        }
        self.returned.see(entry);
        self.losses.see(entry, |seq| self.wanted.contains(&seq));
        let is_cited = self.wanted.contains(&entry.seq);
        self.background.see(entry, is_cited);
        if !self.seen.caveats.leases.is_too_short(entry) {
            self.lapses.see(entry, is_cited, &self.seen.consumers);
            self.waited_for.extend(self.waited_in_vain(entry));
        }
        if is_cited {
            self.cited.insert(entry.seq, entry.clone());
        }
    }

    /// The story of all that was seen.
    pub fn story(mut self) -> Story {
        if !self.catalog.is_partitioned(self.spec) {
            // Where the number of consumers is nobody's choice, the one that there is reads in order.
            if self.spec.workload.contains_key(crate::spec::knobs::CONSUMERS) {
                self.seen.forget(Counted::WaitedBehind);
            }
            self.seen.forget(Counted::OneConsumer);
        }
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        if card.is_some_and(|card| card.unused.iter().any(|knob| knob == OUTSIDER)) {
            self.seen.outsider = None;
        }
        // That one row waited is no protection where another one of them went ahead.
        if !self.background.claims.passed_over.is_empty() {
            self.seen.forget(Counted::HeldInOutbox);
        }
        let ran_out = self.ran_out();
        let mut why = self.causes(ran_out.as_ref());
        let told_causes = why.len();
        let causes: BTreeSet<u64> = why.iter().flat_map(|cause| cause.entries.clone()).collect();
        // A lost lease says already how somebody stood still.
        let (holder, ran_out) = ran_out.map(|lease| (lease.holder, lease.told)).unzip();
        let cut = self.cut_node(ran_out.as_ref());
        let stood = self.standstills(holder.as_ref());
        let kept: Vec<&str> =
            self.ruled(Ruling::Holds).map(|judgement| judgement.invariant.as_str()).collect();
        let broken: Vec<&str> =
            self.ruled(Ruling::Broken).map(|judgement| judgement.invariant.as_str()).collect();
        let all_hold = self.verdict.holds();
        if all_hold {
            why.extend(caveat::sentences(self.spec, card, &self.seen, &kept));
        }
        let outlived = self.seen.caveats.leases.outlived(self.spec.is_scheduled()).filter(|_| all_hold);
        // What has a sentence of its own is not told again among the trouble.
        let told = [
            (!stood.is_empty(), Counted::Standstills),
            (cut.is_some(), Counted::Outages),
            (outlived.is_some() && self.seen.times(Counted::Crashes) == 1, Counted::Crashes),
            (all_hold && caveat::thrown_away(&self.seen).is_some(), Counted::TurnedAway),
        ];
        let told: Vec<Counted> = told.into_iter().filter(|(is_told, _)| *is_told).map(|(_, of)| of).collect();
        why.extend(stood.into_iter().chain(self.rebalance()).chain(cut).chain(ran_out));
        why.extend(outlived.and_then(|text| self.where_it_matters(text)));
        why.extend(self.outage().into_iter().chain(self.sent_again()));
        why.extend(self.background().chain(self.unheard()));
        why.extend(self.held_up().or_else(|| self.mended()));
        why.extend(self.half_done());
        // Where all holds it is the first caveat; else a breach comes first.
        why.extend(unresolved::sentence(Kind::Trouble, &self.seen, &[]).filter(|_| !all_hold));
        why.extend(self.idle());
        why.extend(self.undecided());
        // Every broken invariant is told, however many there are.
        why.truncate(SENTENCES_MAX.max(told_causes));
        let never_came = self
            .never_came()
            .filter(|_| self.seen.cut.is_none())
            .or_else(|| self.struck_instead())
            .or_else(|| self.departed());
        let mut held = invariant_held::sentences(self.spec, &kept, &broken, &self.seen, self.catalog, &told);
        // What broke an invariant is no protection.
        let did_harm = |told: &Sentence| told.entries.last().is_some_and(|last| causes.contains(last));
        held.retain(|told| told.kind != Kind::Protection || !did_harm(told));
        let room = SENTENCES_MAX.saturating_sub(why.len() + never_came.iter().len());
        why.extend(held.into_iter().take(room));
        why.extend(never_came);
        let promise = guarantees::pledges(self.spec, self.verdict, self.catalog, &self.seen, &self.cited);
        let choices = std::mem::take(&mut self.choices).list();
        let next = suggestions::steps(self.spec, self.verdict, self.catalog, &self.seen, choices, &why);
        Story { promise, why, next }
    }

    /// One sentence for each broken invariant; invariants that the same entries break share one.
    fn causes(&self, ran_out: Option<&RanOut>) -> Vec<Sentence> {
        let mut causes: Vec<(Vec<u64>, Sentence)> = Vec::new();
        for judgement in self.ruled(Ruling::Broken) {
            let seqs: Vec<u64> = judgement.evidence.iter().map(|piece| piece.seq).collect();
            let entries: Vec<&Entry> = seqs.iter().filter_map(|seq| self.cited.get(seq)).collect();
            // It is told once, in the sentence that everybody reads.
            let by_lease = || Some(ran_out.filter(|_| self.is_among_holders(judgement))?.in_short.clone());
            let by = if causes.is_empty() {
                self.by_outsider(judgement, &entries).or_else(by_lease)
            } else {
                None
            };
            let proof = Proof { judgement, entries, overlaps: self.seen.times(Counted::Overlaps) };
            let besides = self.scripted_held().filter(|_| causes.is_empty()).unwrap_or_default();
            let text = besides + &cause::of(&proof) + &by.unwrap_or_default();
            if let Some((_, told)) = causes.iter_mut().find(|(other, _)| *other == seqs)
                && let Some(joint) = cause::joint(judgement)
            {
                let mut about = std::mem::take(&mut told.about);
                about.push(judgement.invariant.clone());
                let text = if joint == Joint::Later { text } else { std::mem::take(&mut told.text) };
                *told = Sentence::new(Kind::Cause, text, about);
                continue;
            }
            let told = Sentence::new(Kind::Cause, text, vec![judgement.invariant.clone()]);
            let told = match proof.losses() {
                Some(times) => told.counting(Counted::Overlaps, times),
                None => told,
            };
            causes.push((seqs, told));
        }
        causes.into_iter().map(|(_, told)| told).collect()
    }

    /// That the anomaly did not come for which the script was written: whoever asked for it would take another one for it.
    fn scripted_held(&self) -> Option<String> {
        let place = usize::try_from(self.spec.knob(crate::spec::knobs::ANOMALY)).ok()?.checked_sub(1)?;
        let name = self.catalog.scenario(&self.spec.lab, &self.spec.scenario)?.invariants.get(place)?;
        let title = guarantees::title(self.catalog, name);
        let held = self.verdict.on(name)?.ruling == Ruling::Holds;
        held.then(|| format!("\u{201c}{title}\u{201d} held, but the same steps show another anomaly. "))
    }

    /// That somebody who takes no part in the strategy had a hand in a breach, and whether the strategy relies on everybody: it
    /// keeps all who take part from that, or is known to break by whoever does not.
    fn by_outsider(&self, judgement: &Judgement, entries: &[&Entry]) -> Option<String> {
        let (outsider, _) = self.seen.outsider.as_ref()?;
        // What is put aside is so under any strategy, and a view goes back by its last write alone.
        let is_deed = |entry: &&&Entry| !matches!(entry.event, Event::DeadLettered(_) | Event::Stuck(_));
        let last_write = entries.iter().rfind(|entry| matches!(entry.event, Event::Stored { .. }));
        let went_back = last_write.filter(|_| judgement.invariant == view_never_goes_back::CHECK.name);
        if went_back.is_some_and(|write| write.actor.as_ref() != Some(outsider)) {
            return None;
        }
        let did = entries.iter().filter(is_deed).rfind(|entry| entry.actor.as_ref() == Some(outsider))?;
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy)?;
        let breaks_by_outsider =
            |cell: &Promise| cell.witness.as_ref().is_some_and(|witness| witness.knob(OUTSIDER) > 0);
        let relies = |cell: &Promise| {
            cell.invariant == judgement.invariant
                && cell.is_about(self.spec)
                && (matches!(cell.value, PromiseValue::Holds | PromiseValue::Refused)
                    || breaks_by_outsider(cell))
        };
        let relying = if card.promises.iter().any(relies) { ", which relies on everybody" } else { "" };
        // Under the classic failure's strategy nobody does otherwise than the outsider.
        let classic = &self.catalog.scenario(&self.spec.lab, &self.spec.scenario)?.classic;
        (!relying.is_empty() || classic.strategy != card.name)
            .then(|| format!(" {outsider} takes no part in the strategy{relying} [{}].", did.seq))
    }

    /// Trouble that is told where something broke, and always where somebody may have lost a lease by it.
    fn where_it_matters(&self, text: String) -> Option<Sentence> {
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let ruling = if self.verdict.is_broken() { Ruling::Broken } else { Ruling::Holds };
        let is_told = ruling == Ruling::Broken || card.is_some_and(|card| card.leases);
        let about: Vec<String> =
            self.ruled(ruling).filter(|_| is_told).map(|judgement| judgement.invariant.clone()).collect();
        (!about.is_empty()).then(|| Sentence::new(Kind::Trouble, text, about))
    }

    /// What the journal does not say, in one sentence for all of it.
    fn undecided(&self) -> Option<Sentence> {
        let open: Vec<&Judgement> = self.ruled(Ruling::Undecided).collect();
        let names = open.iter().map(|judgement| judgement.invariant.as_str());
        let titles = guarantees::titles(self.catalog, names, "are undecided");
        let (seq, is_cut) = self.seen.end();
        let cut = if is_cut { "was cut off" } else { "ends" };
        let why = self
            .seen
            .cut
            .as_ref()
            .map_or_else(String::new, |(_, why)| format!(": {}", why.trim_end_matches('.')));
        let text = format!(
            "The journal {cut} before anybody looked what was left in the end [{seq}]{why}. So nobody can say of this run: {titles}."
        );
        let about = open.iter().map(|judgement| judgement.invariant.clone()).collect();
        (!open.is_empty()).then(|| Sentence::new(Kind::Undecided, text, about))
    }

    fn ruled(&self, ruling: Ruling) -> impl Iterator<Item = &'a Judgement> {
        self.verdict.judgements.iter().filter(move |judgement| judgement.ruling == ruling)
    }
}

/// Whether a step of an actor is this place.
fn is_at(place: &Selector, actor: &str, step: &str) -> bool {
    let label = step.split_once('#');
    let is_step = label.is_some_and(|(label, nth)| label == place.step && nth.parse() == Ok(place.nth));
    place.actor == actor && is_step
}

/// The story of a whole journal; nothing if it has no header. A verdict that is not written in it is found anew.
pub fn tell(entries: &[Entry], catalog: &Catalog) -> Option<Story> {
    let Event::Header(header) = &entries.first()?.event else { return None };
    let written = entries.iter().rev().find_map(|entry| match &entry.event {
        Event::Verdict(verdict) => Some((**verdict).clone()),
        _ => None,
    });
    let verdict = written.unwrap_or_else(|| crate::checks::judge(entries));
    let mut teller = Teller::new(&header.spec, &verdict, catalog);
    entries.iter().for_each(|entry| teller.see(entry));
    Some(teller.story())
}
