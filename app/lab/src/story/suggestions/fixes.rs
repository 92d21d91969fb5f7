//! Suggests strategies that preserve the broken invariant, on the same schedule where possible.

use std::collections::BTreeSet;

use super::same_schedule::{Same, cuts_a_node, has_tray_moves};
use super::{Asked, is_crowd};
use crate::journal::hand::CutMove;
use crate::spec::Spec;
use crate::spec::catalog::{Knob, Promise, PromiseValue, StrategyCard};
use crate::spec::knobs;
use crate::spec::knobs::ACKNOWLEDGED;
use crate::story::Step;
use crate::story::guarantees::{Circumstances, is_remedy, is_tried_with_crashes, set, titles};

/// Knobs that say how a strategy protects; all others are what it must protect against.
const OWN_KNOBS: [&str; 8] = [
    "kept_ms",
    "buffer_ms",
    "deliveries_max",
    "redrive",
    "keeps_inbox",
    "version_check",
    "park_row_only",
    ACKNOWLEDGED,
];
/// A knob of which one value protects: a source that begins anew and says so.
const OWN_VALUE: (&str, u64) = ("numbering", 2);

/// A strategy that promises to keep what broke.
struct Cure<'a> {
    card: &'a StrategyCard,
    /// Settings of the run for which it promises nothing, each with a value for which it does.
    settings: Vec<(&'a Knob, u64)>,
    /// Whether it is not known to break anything else under the trouble of the run.
    is_whole: bool,
    /// Whether everything that is judged is promised for what the run is about: an inbox keeps nobody from calling a provider
    /// twice.
    is_promised: bool,
    /// Whether it was tried with messages that come again. Another strategy's order of steps may hold a consumer for so long
    /// that the broker hands its message out once more.
    is_tried_twice: bool,
    /// Whether it protects at all: the scenario's classic failure is that of somebody who does not.
    protects: bool,
    /// Whether it is not known to break anything that the run's own strategy keeps.
    is_no_worse: bool,
    /// Whether there is no trouble at all, set as the run is or otherwise, by which it breaks what the run's own strategy
    /// keeps through everything.
    is_as_sound: bool,
    /// What the run's own strategy keeps through everything, and this one breaks by bad luck alone.
    given_up: Vec<&'a str>,
    /// Whether it is not known to break on another engine what broke here.
    holds_elsewhere: bool,
    /// How many invariants it is known to break, whatever the trouble.
    breaches: usize,
    /// Whether the run keeps all of its trouble.
    has_same_trouble: bool,
    /// The run that is offered, and what it has in common with the one that was seen.
    spec: Spec,
    same: Same,
}

/// Whether a setting protects, and is no trouble.
pub(in crate::story) fn is_own(knob: &str, value: u64) -> bool {
    OWN_KNOBS.contains(&knob) || OWN_VALUE == (knob, value)
}

impl Asked<'_> {
    /// Strategies that promise to keep what broke, on this engine; the scenario's own cure first. Where no promise was made
    /// for the settings of this run, those that keep it with settings for which one was.
    pub(super) fn cures(&self, broken: &[&str]) -> Vec<Step> {
        let here = |card: &&StrategyCard| !card.mistake && !card.is_missing_on(&self.spec.engine.store);
        let cards = self.catalog.strategies_of(&self.spec.scenario).filter(here);
        let (again, same) = self.again();
        // Without what the seed drew, where a promise was never tried with it.
        let calm = Spec { schedule: again.schedule.clone(), ..self.spec.clone() };
        // What a hand cut off or did to messages stands in the list alone, and finds them behind a relay too.
        let is_listed = has_tray_moves(&again) || CutMove::is_in(again.schedule.choices());
        let [anew, crashing] = [self.anew(), self.anew_with_crashes()]
            .map(|spec| if is_listed { Spec { schedule: again.schedule.clone(), ..spec } } else { spec });
        let [again, calm, anew, crashing] = [&again, &calm, &anew, &crashing].map(|spec| self.about(spec));
        let cure = |card| {
            if !self.has_same_steps(card) {
                return [&crashing, &anew].into_iter().find_map(|run| run.cure(card, broken, Same::Askers));
            }
            let cure = again
                .cure(card, broken, again.under(card, same))
                .or_else(|| calm.cure(card, broken, same.without_trouble()))?;
            let (spec, same) = self.at_its_steps(card, &cure.spec, cure.same);
            let cure = Cure { spec, same, ..cure };
            // With fewer at work, an order or a trouble that names the others finds nobody.
            let is_smaller = cure.settings.iter().any(|(knob, _)| is_crowd(&knob.name));
            if is_smaller { anew.cure(card, broken, Same::Askers) } else { Some(cure) }
        };
        let mut cures: Vec<Cure<'_>> = cards.filter_map(cure).collect();
        // What matters most comes first; where nobody has it, the others are better than nothing.
        let virtues: [fn(&Cure<'_>) -> bool; 10] = [
            |cure| cure.is_promised,
            |cure| cure.is_tried_twice,
            |cure| cure.has_same_trouble,
            |cure| cure.same != Same::Askers,
            |cure| cure.protects,
            |cure| cure.is_no_worse,
            |cure| cure.is_as_sound,
            |cure| cure.holds_elsewhere,
            |cure| cure.settings.is_empty(),
            |cure| cure.is_whole,
        ];
        for has_it in virtues {
            if cures.iter().any(has_it) {
                // The scenario's cure is known best, and stays beside others unless it takes the trouble away first.
                let is_known = |cure: &Cure<'_>| cure.is_promised && cure.card.name == self.scenario.cure;
                let is_as_it_was =
                    |cure: &Cure<'_>| cure.settings.iter().all(|(knob, value)| is_own(&knob.name, *value));
                cures.retain(|cure| has_it(cure) || is_known(cure) && is_as_it_was(cure));
            }
        }
        // Whoever has tried a lease is asking how to make one safe.
        let has_leases = self.circumstances.card.is_some_and(|own| own.leases);
        cures.sort_by_key(|cure| {
            let name = &cure.card.name;
            (
                *name != self.spec.strategy,
                has_leases && !cure.card.leases,
                *name != self.scenario.cure,
                cure.breaches,
            )
        });
        cures.into_iter().map(|cure| self.offer(&cure)).collect()
    }

    /// What a strategy needs to keep what broke; `None` if it promises nothing of the kind.
    fn cure<'c>(&'c self, card: &'c StrategyCard, broken: &[&str], same: Same) -> Option<Cure<'c>> {
        // Nobody can be cut off from a lock service that nobody asks.
        if !card.leases && cuts_a_node(self.spec) {
            return None;
        }
        let circumstances = Circumstances { card: Some(card), ..self.circumstances };
        let settings = self.settings(card, broken)?;
        if settings.is_empty() && card.name == self.spec.strategy {
            return None;
        }
        // What it is known to break as it would then be set.
        let mut spec = Spec { strategy: card.name.clone(), ..self.spec.clone() };
        spec.workload.extend(settings.iter().map(|(knob, value)| (knob.name.clone(), *value)));
        let then = Circumstances { spec: &spec, ..circumstances };
        let is_known = |cell: &&Promise| {
            cell.value == PromiseValue::Breaks
                && cell.scenario == spec.scenario
                && cell.is_about(&spec)
                && then.would_meet(cell)
        };
        let known: Vec<&str> =
            card.promises.iter().filter(is_known).map(|cell| cell.invariant.as_str()).collect();
        if known.iter().any(|invariant| broken.contains(invariant)) {
            return None;
        }
        let own = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let breaches = self.known_breaches(card);
        let is_no_worse = own.is_none_or(|own| breaches.is_subset(&self.known_breaches(own)));
        let is_whole = known.is_empty();
        // What the scenario names as its cure is known for what it breaks because it was looked at most closely.
        let is_as_sound = card.name == self.scenario.cure
            || own.is_none_or(|own| self.ever_broken(card).is_subset(&self.ever_broken(own)));
        let breaks_elsewhere = |cell: &Promise| {
            cell.value == PromiseValue::Breaks
                && cell.scenario == spec.scenario
                && cell.engine != spec.engine.store
                && broken.contains(&cell.invariant.as_str())
                && then.may_meet(cell)
        };
        let is_as_it_was = settings.iter().all(|(knob, value)| is_own(&knob.name, *value));
        Some(Cure {
            card,
            holds_elsewhere: !card.promises.iter().any(breaks_elsewhere),
            is_whole,
            is_promised: self.promises_all(card),
            is_tried_twice: !self.scenario.messages || self.cells(card).any(is_tried_with_crashes),
            protects: card.name != self.scenario.classic.strategy,
            is_no_worse,
            is_as_sound,
            given_up: own.map_or_else(Vec::new, |own| self.about(&spec).given_up(own, card, broken)),
            breaches: breaches.len(),
            has_same_trouble: is_as_it_was && same != Same::Askers,
            same: if is_as_it_was { same } else { same.without_trouble() },
            settings,
            spec,
        })
    }

    /// Settings of the run for which a strategy does not promise to keep what broke, each with a value for which it does;
    /// `None` if there is no such promise at all.
    pub(super) fn settings<'c>(
        &'c self,
        card: &'c StrategyCard,
        broken: &[&str],
    ) -> Option<Vec<(&'c Knob, u64)>> {
        let circumstances = Circumstances { card: Some(card), ..self.circumstances };
        let mut settings: Vec<(&Knob, u64)> = Vec::new();
        for invariant in broken {
            let keeps = |cell: &&Promise| {
                cell.invariant == *invariant
                    && matches!(cell.value, PromiseValue::Holds | PromiseValue::Refused)
                    && circumstances.strange_hardships(cell).next().is_none()
            };
            let cell = self.cells(card).find(keeps)?;
            // Without its remedies the run would lose what they bring back, whoever handles it.
            let strange = circumstances.strange_knobs(cell).filter(|knob| !is_remedy(&knob.name));
            for knob in strange.chain(circumstances.missing_remedies(cell)) {
                if !settings.iter().any(|(known, _)| known.name == knob.name) {
                    settings.push((
                        knob,
                        cell.trial.as_ref().map_or(knob.default, |trial| trial.knob(&knob.name)),
                    ));
                }
            }
            // A strategy that always acknowledges last cures an early acknowledgement by that, and the offer must say so.
            let acknowledged = self.scenario.knobs.iter().find(|knob| knob.name == ACKNOWLEDGED);
            if let Some(knob) = acknowledged.filter(|knob| self.spec.knob(ACKNOWLEDGED) != knob.default)
                && circumstances.is_unused(ACKNOWLEDGED)
                && !self.circumstances.is_unused(ACKNOWLEDGED)
                && !settings.iter().any(|(known, _)| known.name == ACKNOWLEDGED)
            {
                settings.push((knob, knob.default));
            }
            let redrive = self.scenario.knobs.iter().find(|knob| knob.name == knobs::REDRIVE);
            if circumstances.strange_letter(cell).is_some()
                && self.spec.knob(knobs::REDRIVE) == 0
                && !settings.iter().any(|(known, _)| known.name == knobs::REDRIVE)
            {
                settings.extend(redrive.map(|knob| (knob, 1)));
            }
        }
        Some(settings)
    }

    fn offer(&self, cure: &Cure<'_>) -> Step {
        let mut title = cure.card.title.clone();
        for (knob, value) in &cure.settings {
            title += &format!(", {}", set(knob, *value));
        }
        let mut text = cure.card.idea.clone();
        let own = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        if let Some(own) = own.filter(|_| !cure.given_up.is_empty()) {
            let given_up = titles(self.catalog, cure.given_up.iter().copied());
            text += &format!(" But it can break {given_up}, which \u{201c}{}\u{201d} guarantees.", own.title);
        }
        if cure.card.name != self.spec.strategy
            && self.circumstances.struck("poison")
            && cure.settings.iter().any(|(knob, _)| knob.name == knobs::POISONED)
        {
            text += " No strategy can process an unreadable message, so this run has none.";
        }
        let is_cut_again = self.circumstances.seen.was_cut_by_hand
            && CutMove::is_in(cure.spec.schedule.choices())
            && !self.circumstances.seen.was_stalled_by_hand;
        if is_cut_again {
            text += " The manual outage is repeated between the same steps.";
        } else if self.circumstances.seen.was_cut_by_hand {
            text += " The manual outage is not repeated, so the fix may go untested.";
        }
        if self.circumstances.seen.was_tray_used && !has_tray_moves(&cure.spec) {
            text += " Manual actions on messages are not repeated, so the fix may go untested.";
        } else if self.circumstances.seen.was_tray_used && cure.card.name != self.spec.strategy {
            text +=
                " A manual action on a message is repeated only if that message is in flight at that point.";
        }
        if self.crashes_instead(&cure.spec) {
            text += " It has no commit to lose, so its consumer crashes before the acknowledgement instead.";
        }
        if self.is_spared_in(&cure.spec) {
            text += " That run has no crash or pause, so it may be an easier test.";
        }
        let title =
            if is_cut_again { title + ", with the same outage" } else { self.titled(&title, cure.same) };
        let mut step = self.step(title, text, &cure.spec);
        // A button has no room for a warning.
        step.spec = step.spec.filter(|_| cure.given_up.is_empty());
        step
    }

    /// What one strategy keeps through everything and another one breaks by bad luck alone, though more may have to be at work
    /// for it. Of what broke under the first one nobody would say that it keeps it.
    fn given_up<'c>(&self, own: &StrategyCard, other: &'c StrategyCard, broken: &[&str]) -> Vec<&'c str> {
        let kept = self.ever_broken(own);
        let breaks = |cell: &&Promise| {
            let Some(witness) = cell.witness.as_ref().filter(|_| cell.value == PromiseValue::Breaks) else {
                return false;
            };
            let mut crowded = self.spec.clone();
            for (knob, value) in crowded.workload.iter_mut().filter(|(knob, _)| is_crowd(knob)) {
                *value = witness.knob(knob).max(*value);
            }
            Circumstances { spec: &crowded, card: Some(other), ..self.circumstances }.may_meet(cell)
        };
        let cells = self.cells(other).filter(breaks).map(|cell| cell.invariant.as_str());
        let given_up: BTreeSet<&str> =
            cells.filter(|name| !kept.contains(name) && !broken.contains(name)).collect();
        given_up.into_iter().collect()
    }

    /// Whether a strategy promises to keep each invariant of the scenario, with the values that its promises tell apart.
    fn promises_all(&self, card: &StrategyCard) -> bool {
        self.scenario.invariants.iter().all(|invariant| {
            let mut cells = self.cells(card).filter(|cell| cell.invariant == *invariant).peekable();
            let is_told_apart = cells.peek().is_some_and(|cell| !cell.knobs.is_empty());
            !is_told_apart
                || cells.any(|cell| matches!(cell.value, PromiseValue::Holds | PromiseValue::Refused))
        })
    }

    /// Whether a strategy promises to keep all of this, and is not known to break any of it by bad luck alone.
    pub(super) fn keeps(&self, card: &StrategyCard, broken: &[&str]) -> bool {
        let breaches = self.known_breaches(card);
        let is_promised = |invariant: &&str| {
            self.cells(card).any(|cell| {
                cell.invariant == **invariant
                    && matches!(cell.value, PromiseValue::Holds | PromiseValue::Refused)
            })
        };
        broken.iter().all(|invariant| is_promised(invariant) && !breaches.contains(invariant))
    }

    /// Whether a message came that nobody could read, and a strategy promises to keep some of this only where such are got out
    /// of the way, which they were not.
    pub(super) fn lacks_remedies(&self, card: &StrategyCard, broken: &[&str]) -> bool {
        let lacks = |cell: &Promise| {
            broken.contains(&cell.invariant.as_str()) && self.circumstances.missing(cell).is_some()
        };
        self.cells(card).any(lacks)
    }

    /// The invariants that a strategy is known to break by bad luck alone, set as the run is.
    pub(super) fn known_breaches<'c>(&self, card: &'c StrategyCard) -> BTreeSet<&'c str> {
        let breaks =
            |cell: &&Promise| cell.value == PromiseValue::Breaks && self.circumstances.may_meet(cell);
        self.cells(card).filter(breaks).map(|cell| cell.invariant.as_str()).collect()
    }

    /// The invariants that a strategy is known to break, whatever it takes.
    fn ever_broken<'c>(&self, card: &'c StrategyCard) -> BTreeSet<&'c str> {
        let breaks = |cell: &&Promise| cell.value == PromiseValue::Breaks;
        self.cells(card).filter(breaks).map(|cell| cell.invariant.as_str()).collect()
    }

    /// What a strategy promises about a run like this one.
    pub(super) fn cells<'c>(&self, card: &'c StrategyCard) -> impl Iterator<Item = &'c Promise> {
        let spec = self.spec;
        card.promises.iter().filter(move |cell| cell.scenario == spec.scenario && cell.is_about(spec))
    }
}
