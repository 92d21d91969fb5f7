//! Builds an explanation: one pass over the journal, then the sentences.

use super::cause::{self, CauseContext};
use super::excerpt::Excerpt;
use super::observations::{OUTSIDER, Observations};
use super::phrases::listed;
use super::{Counted, Explanation, SENTENCES_MAX, Sentence, SentenceKind};
use super::{caveat, guarantees, invariant_held, notes, suggestions, unresolved};
use crate::journal::choices::Choices;
use crate::journal::event::{Entry, Event};
use crate::journal::verdict::{Ruling, Verdict};
use crate::spec::catalog::Catalog;
use crate::spec::names::{COMMIT, PUBLISH, RETURN, is_always_answered};
use crate::spec::{FaultKind, InjectedFault, Selector, Spec, settings};

/// The entry that holds the spec.
pub(super) const HEADER: u64 = 1;
/// Once an explanation has this many words, it takes only sentences that the reader must not miss.
const WORDS_MAX: usize = 70;

/// Builds a [`Explanation`] entry by entry, so that a long journal need not be held in memory.
pub struct Explainer<'a> {
    spec: &'a Spec,
    verdict: &'a Verdict,
    catalog: &'a Catalog,
    excerpt: Excerpt,
    seen: Observations,
    choices: Choices,
    /// The faults of the spec whose step or message has not been reached.
    pending_faults: Vec<&'a InjectedFault>,
}

impl<'a> Explainer<'a> {
    /// Starts before the first entry.
    pub fn new(spec: &'a Spec, verdict: &'a Verdict, catalog: &'a Catalog) -> Self {
        Self {
            spec,
            verdict,
            catalog,
            excerpt: Excerpt::new(verdict),
            seen: Observations::default(),
            choices: Choices::for_an_address(),
            pending_faults: spec.faults.iter().collect(),
        }
    }

    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        self.seen.observe(entry);
        self.choices.see(entry);
        self.excerpt.observe(entry);
        if let (Some(actor), Some(step)) = (&entry.actor, &entry.step) {
            let may_strike = |fault: &InjectedFault| match fault.kind {
                // Only a published message can be made unreadable.
                FaultKind::Poison => matches!(entry.event, Event::Published { .. }),
                // A recorded commit means that its response arrived.
                FaultKind::LostAnswer => {
                    !matches!(entry.event, Event::Committed) && !is_always_answered(actor, &fault.at.step)
                }
                _ => true,
            };
            self.pending_faults.retain(|fault| !(may_strike(fault) && is_at(&fault.at, actor, step)));
        }
        if let Event::Published { message, .. } = &entry.event {
            self.pending_faults.retain(|fault| !fault.at.names(message));
        }
    }

    /// The faults of the spec that the entries so far have not reached.
    pub fn pending_faults(&self) -> &[&'a InjectedFault] {
        &self.pending_faults
    }

    /// Explains the entries seen so far.
    pub fn explanation(mut self) -> Explanation {
        self.forget_irrelevant();
        let (spec, catalog, seen) = (&self.with_defaults(), self.catalog, &self.seen);
        let outsider = seen.outsider.as_ref().map(|(outsider, _)| outsider);
        let mut why =
            cause::sentences(CauseContext { spec, catalog, excerpt: &self.excerpt, outsider }, self.verdict);
        let held = self.ruled(Ruling::Holds);
        let mut optional = notes::sentences(spec, catalog, seen, &held, self.verdict.holds());
        if self.verdict.holds() {
            why.extend(caveat::sentences(
                spec,
                catalog.strategy(&spec.scenario, &spec.strategy),
                seen,
                &held,
            ));
            let cited: Vec<u64> =
                why.iter().chain(&optional).flat_map(|sentence| sentence.entries.clone()).collect();
            optional.splice(0..0, invariant_held::sentences(spec, catalog, seen, &held, &cited));
            optional.sort_by_key(|sentence| sentence.kind == SentenceKind::Untested);
        } else {
            why.extend(unresolved::sentence(SentenceKind::Trouble, seen, &[]));
            why.extend(self.undecided());
        }

        let last: Vec<Sentence> =
            self.never_injected().into_iter().chain(notes::set_aside(spec, seen, &held)).collect();
        let room = SENTENCES_MAX - last.len();
        // Every broken invariant is explained, however many there are.
        why.truncate(room.max(why.iter().filter(|sentence| sentence.kind == SentenceKind::Cause).count()));
        for sentence in optional {
            let is_first_protection = sentence.kind == SentenceKind::Protection
                && why.iter().all(|other| other.kind != SentenceKind::Protection);
            let is_needed =
                is_first_protection || sentence.counts.iter().any(|count| count.of == Counted::GaveUp);
            if why.len() < room && (is_needed || why.iter().map(Sentence::words).sum::<usize>() < WORDS_MAX) {
                why.push(sentence);
            }
        }
        why.extend(last.into_iter().take(SENTENCES_MAX.saturating_sub(why.len())));
        let guarantee = guarantees::checks(spec, self.verdict, catalog, seen, &self.excerpt);
        let next = suggestions::steps(spec, self.verdict, catalog, seen, self.choices.list(), &why);
        Explanation { guarantee, why, next }
    }

    /// Returns the spec with the default of each parameter that was added after the run was stored.
    fn with_defaults(&self) -> Spec {
        let mut spec = self.spec.clone();
        for setting in self.catalog.scenario(&spec.lab, &spec.scenario).iter().flat_map(|card| &card.settings)
        {
            spec.workload.entry(setting.name.clone()).or_insert(setting.default);
        }
        spec
    }

    /// Drops observations that mean nothing under the run's strategy.
    fn forget_irrelevant(&mut self) {
        if !self.catalog.is_partitioned(self.spec) {
            // A scenario without this parameter has one consumer, which reads in order.
            if self.spec.workload.contains_key(settings::CONSUMERS) {
                self.seen.forget(Counted::WaitedBehind);
            }
            self.seen.forget(Counted::OneConsumer);
        }
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        if card.is_some_and(|card| card.unused.iter().any(|setting| setting == OUTSIDER)) {
            self.seen.outsider = None;
        }
    }

    /// Describes the faults that the spec asks for and the run never reached.
    fn never_injected(&self) -> Option<Sentence> {
        // The classic failure lists a fault for each strategy, so most of its faults are never reached.
        let card = self.catalog.scenario(&self.spec.lab, &self.spec.scenario);
        let is_example = |fault: &InjectedFault| card.is_some_and(|card| card.example.faults.contains(fault));
        // A crash before publishing and one before returning are the same fault, without and with an outbox.
        let is_paired = |fault: &InjectedFault| {
            self.spec.faults.iter().any(|other| {
                let steps = [fault.at.step.as_str(), other.at.step.as_str()];
                (steps == [PUBLISH, RETURN] || steps == [RETURN, PUBLISH])
                    && [fault.kind, other.kind] == [FaultKind::Crash; 2]
                    && other.at.actor == fault.at.actor
                    && !self.pending_faults.contains(&other)
            })
        };
        let missed = self.pending_faults.iter().filter(|fault| !is_example(fault) && !is_paired(fault));
        let places: Vec<String> =
            missed.map(|fault| format!("{} at {}", fault.name(), fault.place())).collect();
        let is_of_commit =
            |fault: &&InjectedFault| fault.kind == FaultKind::LostAnswer && fault.at.step == COMMIT;
        let reason = if self.spec.engine.store == "sqlite" && self.pending_faults.iter().any(is_of_commit) {
            " SQLite runs in this process, so the response to a commit cannot be lost."
        } else {
            ""
        };
        let text = format!("Requested but never injected: {} [{HEADER}].{reason}", listed(&places));
        let about = self.verdict.judgements.iter().map(|judgement| judgement.invariant.clone()).collect();
        (!places.is_empty() && self.seen.cut.is_none())
            .then(|| Sentence::new(SentenceKind::Untested, text, about))
    }

    /// Describes the invariants that the journal cannot decide.
    fn undecided(&self) -> Option<Sentence> {
        let about = self.ruled(Ruling::Undecided);
        let (seq, _) = self.seen.end();
        let text = match &self.seen.cut {
            Some((_, reason)) => {
                format!("The run was interrupted [{seq}]: {}.", reason.trim_end_matches('.'))
            }
            None => format!("The journal ends early [{seq}]."),
        };
        let titles = guarantees::titles(self.catalog, about.iter().map(String::as_str));
        let text = format!("{text} Undecided without the final read: {titles}.");
        (!about.is_empty()).then(|| Sentence::new(SentenceKind::Undecided, text, about))
    }

    /// Returns the names of the invariants with this ruling.
    fn ruled(&self, ruling: Ruling) -> Vec<String> {
        let ruled = self.verdict.judgements.iter().filter(|judgement| judgement.ruling == ruling);
        ruled.map(|judgement| judgement.invariant.clone()).collect()
    }
}

/// Whether a selector names this step of this actor.
fn is_at(place: &Selector, actor: &str, step: &str) -> bool {
    let label = step.split_once('#');
    let is_step = label.is_some_and(|(label, nth)| label == place.step && nth.parse() == Ok(place.nth));
    place.actor == actor && is_step
}

/// Explains a whole journal; `None` if it has no header. A journal without a verdict is judged first.
pub fn explain(entries: &[Entry], catalog: &Catalog) -> Option<Explanation> {
    let Event::Header(header) = &entries.first()?.event else { return None };
    let written = entries.iter().rev().find_map(|entry| match &entry.event {
        Event::Verdict(verdict) => Some((**verdict).clone()),
        _ => None,
    });
    let verdict = written.unwrap_or_else(|| crate::checks::judge(entries));
    let mut explainer = Explainer::new(&header.spec, &verdict, catalog);
    entries.iter().for_each(|entry| explainer.see(entry));
    Some(explainer.explanation())
}
