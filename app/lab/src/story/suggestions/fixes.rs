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

/// Parameters that say how a strategy protects; all others are what it must protect against.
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
/// The one value of a parameter that protects: a source that restarts its numbering with an epoch.
const OWN_VALUE: (&str, u64) = ("numbering", 2);

/// Strategies, each with the fix that keeps its design. That fix is suggested first.
const CLOSEST_FIXES: [(&str, &str); 2] =
    [("outbox-last-id", "outbox-transaction-id"), ("refetch", "refetch-locked")];

/// A strategy that guarantees what broke.
struct Cure<'a> {
    card: &'a StrategyCard,
    /// The run's settings that its guarantee does not cover, each with a value that it does.
    settings: Vec<(&'a Knob, u64)>,
    /// Whether it is not known to break anything else under the faults of the run.
    is_whole: bool,
    /// Whether it guarantees every invariant for this kind of run. An inbox, for example, does not prevent a second
    /// call to a provider.
    is_promised: bool,
    /// Whether it was tested with redeliveries. Another strategy's interleaving may keep a consumer busy beyond the
    /// ack timeout.
    is_tried_twice: bool,
    /// Whether it protects at all, unlike the strategy of the classic failure.
    protects: bool,
    /// Whether it is not known to break anything that the run's own strategy keeps.
    is_no_worse: bool,
    /// Whether, under any faults and settings, it keeps everything that the run's own strategy always keeps.
    is_as_sound: bool,
    /// The invariants that the run's own strategy always keeps, and this one can break with these settings.
    given_up: Vec<&'a str>,
    /// Whether it is not known to break on another engine what broke here.
    holds_elsewhere: bool,
    /// How many invariants it is known to break, whatever the faults.
    breaches: usize,
    /// Whether the run keeps all of its faults.
    has_same_trouble: bool,
    /// The run that is offered, and what it has in common with the one that was seen.
    spec: Spec,
    same: Same,
}

/// Whether a setting is a protection and not a hazard.
pub(in crate::story) fn is_own(knob: &str, value: u64) -> bool {
    OWN_KNOBS.contains(&knob) || OWN_VALUE == (knob, value)
}

impl Asked<'_> {
    /// Strategies that guarantee what broke on this engine, the scenario's own fix first. Settings that a guarantee
    /// does not cover are changed to ones that it does.
    pub(super) fn cures(&self, broken: &[&str]) -> Vec<Step> {
        let here = |card: &&StrategyCard| {
            !card.mistake
                && !card.is_missing_on(&self.spec.engine.store)
                && card.runs_on_broker(&self.spec.engine.broker)
        };
        let cards = self.catalog.strategies_of(&self.spec.scenario).filter(here);
        let (again, same) = self.again();
        // Without the random faults, for a guarantee that was never tested with them.
        let calm = Spec { schedule: again.schedule.clone(), ..self.spec.clone() };
        // Manual outages and message actions are only in the choices, and also apply behind a relay.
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
            // With fewer actors, choices and faults that name the others no longer apply.
            let is_smaller = cure.settings.iter().any(|(knob, _)| is_crowd(&knob.name));
            if is_smaller { anew.cure(card, broken, Same::Askers) } else { Some(cure) }
        };
        let mut cures: Vec<Cure<'_>> = cards.filter_map(cure).collect();
        let is_closest = |cure: &Cure<'_>| CLOSEST_FIXES.contains(&(&self.spec.strategy, &cure.card.name));
        // The most important criterion comes first. One that no candidate meets is ignored.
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
                // The scenario's own fix is tested best, and stays unless it needs a fault removed.
                let is_known = |cure: &Cure<'_>| {
                    cure.is_promised && (cure.card.name == self.scenario.cure || is_closest(cure))
                };
                let is_as_it_was =
                    |cure: &Cure<'_>| cure.settings.iter().all(|(knob, value)| is_own(&knob.name, *value));
                cures.retain(|cure| has_it(cure) || is_known(cure) && is_as_it_was(cure));
            }
        }
        // A user who tried a lease wants to know how to make one safe.
        let has_leases = self.circumstances.card.is_some_and(|own| own.leases);
        cures.sort_by_key(|cure| {
            let name = &cure.card.name;
            (
                *name != self.spec.strategy,
                !is_closest(cure),
                has_leases && !cure.card.leases,
                *name != self.scenario.cure,
                cure.breaches,
            )
        });
        cures.into_iter().map(|cure| self.offer(&cure)).collect()
    }

    /// What a strategy needs to fix the run; `None` if it has no such guarantee.
    fn cure<'c>(&'c self, card: &'c StrategyCard, broken: &[&str], same: Same) -> Option<Cure<'c>> {
        // A cut node means nothing to a strategy without leases.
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
        // The scenario's own fix has more known counterexamples only because it was tested most.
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

    /// The run's settings under which a strategy does not guarantee what broke, each with a value under which it
    /// does;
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
            // Dead-lettering and redrive stay on, since any strategy would lose messages without them.
            let strange = circumstances.strange_knobs(cell).filter(|knob| !is_remedy(&knob.name));
            for knob in strange.chain(circumstances.missing_remedies(cell)) {
                if !settings.iter().any(|(known, _)| known.name == knob.name) {
                    settings.push((
                        knob,
                        cell.trial.as_ref().map_or(knob.default, |trial| trial.knob(&knob.name)),
                    ));
                }
            }
            // A strategy that always acknowledges last fixes an early acknowledgement that way, and the suggestion
            // must say so.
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

    /// The invariants that one strategy always keeps and another can break, perhaps with more actors. Those that
    /// broke in this run are excluded.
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

    /// Whether a strategy guarantees each invariant of the scenario, for the parameter values that its cells
    /// distinguish.
    fn promises_all(&self, card: &StrategyCard) -> bool {
        self.scenario.invariants.iter().all(|invariant| {
            let mut cells = self.cells(card).filter(|cell| cell.invariant == *invariant).peekable();
            let is_told_apart = cells.peek().is_some_and(|cell| !cell.knobs.is_empty());
            !is_told_apart
                || cells.any(|cell| matches!(cell.value, PromiseValue::Holds | PromiseValue::Refused))
        })
    }

    /// Whether a strategy guarantees all of these, and has no counterexample with the run's settings.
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

    /// Whether the run had an unreadable message, and lacked the dead-lettering or redrive that a guarantee needs.
    pub(super) fn lacks_remedies(&self, card: &StrategyCard, broken: &[&str]) -> bool {
        let lacks = |cell: &Promise| {
            broken.contains(&cell.invariant.as_str()) && self.circumstances.missing(cell).is_some()
        };
        self.cells(card).any(lacks)
    }

    /// The invariants that a strategy is known to break with the run's settings.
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

    /// A strategy's guarantees for a run like this one.
    pub(super) fn cells<'c>(&self, card: &'c StrategyCard) -> impl Iterator<Item = &'c Promise> {
        let spec = self.spec;
        card.promises.iter().filter(move |cell| cell.scenario == spec.scenario && cell.is_about(spec))
    }
}
