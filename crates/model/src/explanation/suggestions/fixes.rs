//! Suggests strategies that preserve the broken invariant, on the same schedule where possible.

use std::collections::BTreeSet;

use super::same_schedule::{Similarity, cuts_a_node, has_message_moves};
use super::{Suggester, is_concurrency};
use crate::explanation::Suggestion;
use crate::explanation::guarantees::{
    Circumstances, describe_setting, is_remedy, is_tested_with_crashes, titles,
};
use crate::journal::manual::OutageMove;
use crate::spec::Spec;
use crate::spec::catalog::{Guarantee, GuaranteeValue, Setting, StrategyCard};
use crate::spec::settings;
use crate::spec::settings::ACKNOWLEDGED;

/// Parameters that configure a protection; all others are hazards.
const PROTECTIVE_SETTINGS: [&str; 8] = [
    "kept_ms",
    "buffer_ms",
    "deliveries_max",
    "redrive",
    "keeps_inbox",
    "version_check",
    "park_row_only",
    ACKNOWLEDGED,
];
/// The one value of a hazard parameter that protects: a source that restarts its numbering with an epoch.
const PROTECTIVE_VALUE: (&str, u64) = ("numbering", 2);

/// Strategies, each with the fix that keeps its design. That fix is suggested first.
const CLOSEST_FIXES: [(&str, &str); 2] =
    [("outbox-last-id", "outbox-transaction-id"), ("refetch", "refetch-locked")];

/// A strategy that guarantees what broke.
struct Fix<'a> {
    card: &'a StrategyCard,
    /// The run's settings that its guarantee does not cover, each with a value that it does.
    settings: Vec<(&'a Setting, u64)>,
    /// Whether it is not known to break anything else under the faults of the run.
    breaks_nothing_else: bool,
    /// Whether it guarantees every invariant for this kind of run. An inbox, for example, does not prevent a second
    /// call to a provider.
    is_guaranteed: bool,
    /// Whether it was tested with redeliveries. Another strategy's interleaving may keep a consumer busy beyond the
    /// ack timeout.
    is_tested_with_redelivery: bool,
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
    /// The number of invariants that it is known to break under some fault.
    breaches: usize,
    /// Whether the run keeps all of its faults.
    has_same_faults: bool,
    /// The suggested run, and what it has in common with the original.
    spec: Spec,
    same: Similarity,
}

/// Whether a setting is a protection and not a hazard.
pub(in crate::explanation) fn is_protective(setting: &str, value: u64) -> bool {
    PROTECTIVE_SETTINGS.contains(&setting) || PROTECTIVE_VALUE == (setting, value)
}

impl Suggester<'_> {
    /// Suggests strategies that guarantee what broke on this engine, the scenario's own fix first. Settings that a
    /// guarantee does not cover are changed to ones that it does.
    pub(super) fn fixes(&self, broken: &[&str]) -> Vec<Suggestion> {
        let here = |card: &&StrategyCard| {
            !card.mistake
                && !card.is_missing_on(&self.spec.engine.store)
                && card.runs_on_broker(&self.spec.engine.broker)
        };
        let cards = self.catalog.strategies_of(&self.spec.scenario).filter(here);
        let (again, same) = self.again();
        // Without the random faults, for a guarantee that was never tested with them.
        let without_random_faults = Spec { schedule: again.schedule.clone(), ..self.spec.clone() };
        // Manual outages and message actions are only in the choices, and also apply behind a relay.
        let is_listed = has_message_moves(&again) || OutageMove::is_in(again.schedule.choices());
        let [reseeded, crashing] = [self.reseeded(), self.reseeded_with_crashes()]
            .map(|spec| if is_listed { Spec { schedule: again.schedule.clone(), ..spec } } else { spec });
        let [again, without_random_faults, reseeded, crashing] =
            [&again, &without_random_faults, &reseeded, &crashing].map(|spec| self.about(spec));
        let fix = |card| {
            if !self.has_same_steps(card) {
                return [&crashing, &reseeded]
                    .into_iter()
                    .find_map(|run| run.rate_fix(card, broken, Similarity::Clients));
            }
            let fix = again
                .rate_fix(card, broken, again.similarity_under(card, same))
                .or_else(|| without_random_faults.rate_fix(card, broken, same.without_faults()))?;
            let (spec, same) = self.at_its_steps(card, &fix.spec, fix.same);
            let fix = Fix { spec, same, ..fix };
            // With fewer actors, choices and faults that name the others no longer apply.
            let is_smaller = fix.settings.iter().any(|(setting, _)| is_concurrency(&setting.name));
            if is_smaller { reseeded.rate_fix(card, broken, Similarity::Clients) } else { Some(fix) }
        };
        let mut fixes: Vec<Fix<'_>> = cards.filter_map(fix).collect();
        let is_closest = |fix: &Fix<'_>| CLOSEST_FIXES.contains(&(&self.spec.strategy, &fix.card.name));
        // The most important criterion comes first. One that no candidate meets is ignored.
        let criteria: [fn(&Fix<'_>) -> bool; 10] = [
            |fix| fix.is_guaranteed,
            |fix| fix.is_tested_with_redelivery,
            |fix| fix.has_same_faults,
            |fix| fix.same != Similarity::Clients,
            |fix| fix.protects,
            |fix| fix.is_no_worse,
            |fix| fix.is_as_sound,
            |fix| fix.holds_elsewhere,
            |fix| fix.settings.is_empty(),
            |fix| fix.breaks_nothing_else,
        ];
        for criterion in criteria {
            if fixes.iter().any(criterion) {
                // The scenario's own fix is tested best, and stays unless it needs a fault removed.
                let is_known = |fix: &Fix<'_>| {
                    fix.is_guaranteed && (fix.card.name == self.scenario.fix || is_closest(fix))
                };
                let keeps_hazards = |fix: &Fix<'_>| {
                    fix.settings.iter().all(|(setting, value)| is_protective(&setting.name, *value))
                };
                fixes.retain(|fix| criterion(fix) || is_known(fix) && keeps_hazards(fix));
            }
        }
        // A user who tried a lease wants to know how to make one safe.
        let has_leases = self.circumstances.card.is_some_and(|own| own.leases);
        fixes.sort_by_key(|fix| {
            let name = &fix.card.name;
            (
                *name != self.spec.strategy,
                !is_closest(fix),
                has_leases && !fix.card.leases,
                *name != self.scenario.fix,
                fix.breaches,
            )
        });
        fixes.into_iter().map(|fix| self.offer(&fix)).collect()
    }

    /// Rates a strategy as a fix for the run; `None` if it does not guarantee what broke.
    fn rate_fix<'c>(&'c self, card: &'c StrategyCard, broken: &[&str], same: Similarity) -> Option<Fix<'c>> {
        // A cut node means nothing to a strategy without leases.
        if !card.leases && cuts_a_node(self.spec) {
            return None;
        }
        let circumstances = Circumstances { card: Some(card), ..self.circumstances };
        let settings = self.settings(card, broken)?;
        if settings.is_empty() && card.name == self.spec.strategy {
            return None;
        }
        // Find what it is known to break with the changed settings.
        let mut spec = Spec { strategy: card.name.clone(), ..self.spec.clone() };
        spec.workload.extend(settings.iter().map(|(setting, value)| (setting.name.clone(), *value)));
        let then = Circumstances { spec: &spec, ..circumstances };
        let is_known = |guarantee: &&Guarantee| {
            guarantee.value == GuaranteeValue::Breaks
                && guarantee.scenario == spec.scenario
                && guarantee.is_about(&spec)
                && then.would_meet(guarantee)
        };
        let known: Vec<&str> =
            card.guarantees.iter().filter(is_known).map(|guarantee| guarantee.invariant.as_str()).collect();
        if known.iter().any(|invariant| broken.contains(invariant)) {
            return None;
        }
        let own = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        let breaches = self.known_breaches(card);
        let is_no_worse = own.is_none_or(|own| breaches.is_subset(&self.known_breaches(own)));
        let breaks_nothing_else = known.is_empty();
        // The scenario's own fix has more known counterexamples only because it was tested most.
        let is_as_sound = card.name == self.scenario.fix
            || own.is_none_or(|own| self.ever_broken(card).is_subset(&self.ever_broken(own)));
        let breaks_elsewhere = |guarantee: &Guarantee| {
            guarantee.value == GuaranteeValue::Breaks
                && guarantee.scenario == spec.scenario
                && guarantee.engine != spec.engine.store
                && broken.contains(&guarantee.invariant.as_str())
                && then.may_meet(guarantee)
        };
        let keeps_hazards = settings.iter().all(|(setting, value)| is_protective(&setting.name, *value));
        Some(Fix {
            card,
            holds_elsewhere: !card.guarantees.iter().any(breaks_elsewhere),
            breaks_nothing_else,
            is_guaranteed: self.guarantees_all(card),
            is_tested_with_redelivery: !self.scenario.messages
                || self.guarantees(card).any(is_tested_with_crashes),
            protects: card.name != self.scenario.example.strategy,
            is_no_worse,
            is_as_sound,
            given_up: own.map_or_else(Vec::new, |own| self.about(&spec).given_up(own, card, broken)),
            breaches: breaches.len(),
            has_same_faults: keeps_hazards && same != Similarity::Clients,
            same: if keeps_hazards { same } else { same.without_faults() },
            settings,
            spec,
        })
    }

    /// Returns the run's settings under which a strategy does not guarantee what broke, each with a value under which
    /// it does. Returns `None` if it has no such guarantee.
    pub(super) fn settings<'c>(
        &'c self,
        card: &'c StrategyCard,
        broken: &[&str],
    ) -> Option<Vec<(&'c Setting, u64)>> {
        let circumstances = Circumstances { card: Some(card), ..self.circumstances };
        let mut settings: Vec<(&Setting, u64)> = Vec::new();
        for invariant in broken {
            let keeps = |guarantee: &&Guarantee| {
                guarantee.invariant == *invariant
                    && matches!(guarantee.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
                    && circumstances.untested_fault_kinds(guarantee).next().is_none()
            };
            let guarantee = self.guarantees(card).find(keeps)?;
            // Dead-lettering and redrive stay on, since any strategy would lose messages without them.
            let untested =
                circumstances.untested_settings(guarantee).filter(|setting| !is_remedy(&setting.name));
            for setting in untested.chain(circumstances.missing_remedies(guarantee)) {
                if !settings.iter().any(|(known, _)| known.name == setting.name) {
                    settings.push((
                        setting,
                        guarantee
                            .trial
                            .as_ref()
                            .map_or(setting.default, |trial| trial.setting(&setting.name)),
                    ));
                }
            }
            // A strategy that always acknowledges last fixes an early acknowledgement that way, and the suggestion
            // must say so.
            let acknowledged = self.scenario.settings.iter().find(|setting| setting.name == ACKNOWLEDGED);
            if let Some(setting) =
                acknowledged.filter(|setting| self.spec.setting(ACKNOWLEDGED) != setting.default)
                && circumstances.is_unused(ACKNOWLEDGED)
                && !self.circumstances.is_unused(ACKNOWLEDGED)
                && !settings.iter().any(|(known, _)| known.name == ACKNOWLEDGED)
            {
                settings.push((setting, setting.default));
            }
            let redrive = self.scenario.settings.iter().find(|setting| setting.name == settings::REDRIVE);
            if circumstances.untested_dead_letter(guarantee).is_some()
                && self.spec.setting(settings::REDRIVE) == 0
                && !settings.iter().any(|(known, _)| known.name == settings::REDRIVE)
            {
                settings.extend(redrive.map(|setting| (setting, 1)));
            }
        }
        Some(settings)
    }

    fn offer(&self, fix: &Fix<'_>) -> Suggestion {
        let mut title = fix.card.title.clone();
        for (setting, value) in &fix.settings {
            title += &format!(", {}", describe_setting(setting, *value));
        }
        let mut text = fix.card.idea.clone();
        let own = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy);
        if let Some(own) = own.filter(|_| !fix.given_up.is_empty()) {
            let given_up = titles(self.catalog, fix.given_up.iter().copied());
            text += &format!(" But it can break {given_up}, which \u{201c}{}\u{201d} guarantees.", own.title);
        }
        // What follows is about the suggested run, and not about the fix.
        let change = format!("{title}. {text}");
        if fix.card.name != self.spec.strategy
            && self.circumstances.struck("poison")
            && fix.settings.iter().any(|(setting, _)| setting.name == settings::POISONED)
        {
            text += " No strategy can process an unreadable message, so this run has none.";
        }
        let is_cut_again = self.circumstances.seen.had_manual_outage
            && OutageMove::is_in(fix.spec.schedule.choices())
            && !self.circumstances.seen.had_manual_stall;
        if is_cut_again {
            text += " The manual outage is repeated between the same steps.";
        } else if self.circumstances.seen.had_manual_outage {
            text += " The manual outage is not repeated, so the fix may go untested.";
        }
        if self.circumstances.seen.had_manual_message_move && !has_message_moves(&fix.spec) {
            text += " Manual actions on messages are not repeated, so the fix may go untested.";
        } else if self.circumstances.seen.had_manual_message_move && fix.card.name != self.spec.strategy {
            text +=
                " A manual action on a message is repeated only if that message is in flight at that point.";
        }
        if self.crashes_instead(&fix.spec) {
            text += " It has no commit to lose, so its consumer crashes before the acknowledgement instead.";
        }
        if self.is_spared_in(&fix.spec) {
            text += " That run has no crash or pause, so it may be an easier test.";
        }
        let title =
            if is_cut_again { title + ", with the same outage" } else { self.titled(&title, fix.same) };
        let mut step = self.step(title, text, &fix.spec);
        // A button has no room for a warning.
        step.spec = step.spec.filter(|_| fix.given_up.is_empty());
        step.fix = Some(change);
        step
    }

    /// The invariants that one strategy always keeps and another can break, perhaps with more actors. Those that
    /// broke in this run are excluded.
    fn given_up<'c>(&self, own: &StrategyCard, other: &'c StrategyCard, broken: &[&str]) -> Vec<&'c str> {
        let kept = self.ever_broken(own);
        let breaks = |guarantee: &&Guarantee| {
            let Some(witness) =
                guarantee.witness.as_ref().filter(|_| guarantee.value == GuaranteeValue::Breaks)
            else {
                return false;
            };
            let mut crowded = self.spec.clone();
            for (setting, value) in crowded.workload.iter_mut().filter(|(setting, _)| is_concurrency(setting))
            {
                *value = witness.setting(setting).max(*value);
            }
            Circumstances { spec: &crowded, card: Some(other), ..self.circumstances }.may_meet(guarantee)
        };
        let guarantees = self.guarantees(other).filter(breaks).map(|guarantee| guarantee.invariant.as_str());
        let given_up: BTreeSet<&str> =
            guarantees.filter(|name| !kept.contains(name) && !broken.contains(name)).collect();
        given_up.into_iter().collect()
    }

    /// Whether a strategy guarantees each invariant of the scenario, for the parameter values that its guarantees
    /// distinguish.
    fn guarantees_all(&self, card: &StrategyCard) -> bool {
        self.scenario.invariants.iter().all(|invariant| {
            let mut guarantees =
                self.guarantees(card).filter(|guarantee| guarantee.invariant == *invariant).peekable();
            let depends_on_settings =
                guarantees.peek().is_some_and(|guarantee| !guarantee.settings.is_empty());
            !depends_on_settings
                || guarantees.any(|guarantee| {
                    matches!(guarantee.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
                })
        })
    }

    /// Whether a strategy guarantees all of these, and has no counterexample with the run's settings.
    pub(super) fn keeps(&self, card: &StrategyCard, broken: &[&str]) -> bool {
        let breaches = self.known_breaches(card);
        let is_guaranteed = |invariant: &&str| {
            self.guarantees(card).any(|guarantee| {
                guarantee.invariant == **invariant
                    && matches!(guarantee.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
            })
        };
        broken.iter().all(|invariant| is_guaranteed(invariant) && !breaches.contains(invariant))
    }

    /// Whether the run had an unreadable message, and lacked the dead-lettering or redrive that a guarantee needs.
    pub(super) fn lacks_remedies(&self, card: &StrategyCard, broken: &[&str]) -> bool {
        let lacks = |guarantee: &Guarantee| {
            broken.contains(&guarantee.invariant.as_str()) && self.circumstances.missing(guarantee).is_some()
        };
        self.guarantees(card).any(lacks)
    }

    /// The invariants that a strategy is known to break with the run's settings.
    pub(super) fn known_breaches<'c>(&self, card: &'c StrategyCard) -> BTreeSet<&'c str> {
        let breaks = |guarantee: &&Guarantee| {
            guarantee.value == GuaranteeValue::Breaks && self.circumstances.may_meet(guarantee)
        };
        self.guarantees(card).filter(breaks).map(|guarantee| guarantee.invariant.as_str()).collect()
    }

    /// Returns the invariants that a strategy is known to break under any conditions.
    fn ever_broken<'c>(&self, card: &'c StrategyCard) -> BTreeSet<&'c str> {
        let breaks = |guarantee: &&Guarantee| guarantee.value == GuaranteeValue::Breaks;
        self.guarantees(card).filter(breaks).map(|guarantee| guarantee.invariant.as_str()).collect()
    }

    /// Returns a strategy's guarantees for a run like this one.
    pub(super) fn guarantees<'c>(&self, card: &'c StrategyCard) -> impl Iterator<Item = &'c Guarantee> {
        let spec = self.spec;
        card.guarantees
            .iter()
            .filter(move |guarantee| guarantee.scenario == spec.scenario && guarantee.is_about(spec))
    }
}
