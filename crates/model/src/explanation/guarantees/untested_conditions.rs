//! Finds the conditions of a run under which a guarantee was never tested.

use super::{Circumstances, describe_setting};
use crate::explanation::Counted;
use crate::explanation::observations::OUTSIDER;
use crate::explanation::phrases::listed;
use crate::explanation::suggestions::is_protective;
use crate::journal::event::{Entry, Event, Text, UNREADABLE};
use crate::spec::catalog::{Guarantee, Setting, StrategyCard};
use crate::spec::settings;
use crate::spec::{DATABASE_OUTAGE_SETTING, Spec};

/// Time parameters that are no fault: think time, timeouts, and the start of an outage that may not be enabled.
const HARMLESS_SETTINGS: [&str; 5] =
    [settings::ACK_TIMEOUT_MS, "lock_timeout_ms", "think_ms", "outage_at_ms", "database_at_ms"];
/// Outages that no trial has. They count as crashes, since the actor starts over and its messages are redelivered.
/// The engine's `outages.rs` tests them separately.
const OUTAGES: [&str; 2] = ["cut-database", "cut-broker"];
/// Parameters that cause a timed crash, or an outage that counts as one.
const CRASH_SETTINGS: [&str; 2] = [DATABASE_OUTAGE_SETTING, settings::RELAY_KILLED_MS];
/// Parameters that are hazards although their unit does not show it. A guarantee for one relay does not cover
/// several.
const HAZARD_SETTINGS: [&str; 2] = ["poison", "relays"];
/// Parameters whose faults strike only calls.
const CALL_SETTINGS: [&str; 3] = ["lost_answers", "late_answers", "provider_errors"];
/// The name of a parameter's value that leaves it to the seed.
const DRAWN_WORD: &str = "drawn";
/// The fault of a message that no consumer can read.
const POISON: &str = "poison";
/// Parameters that dead-letter such a message, and redrive it once it is readable.
const REMEDY_SETTINGS: [&str; 2] = [settings::DELIVERIES_MAX, settings::REDRIVE];

/// Each kind of fault with the parameter that injects it at random. An actor cut off from the lock service loses its
/// lease as a paused one does.
const RANDOM_FAULTS: [(&str, &str); 12] = [
    ("crash", "crashes"),
    ("pause", "pauses"),
    ("cut-node", "pauses"),
    ("late-message", "held_back"),
    ("double-message", "doubled"),
    ("lost-message", "lost_messages"),
    ("lost-ack", "lost_acks"),
    ("lost-answer", "lost_answers"),
    ("late-answer", "late_answers"),
    ("lost-confirm", "lost_confirms"),
    ("failed-send", "failed_sends"),
    ("poison", "poisoned"),
];

impl<'a> Circumstances<'a> {
    /// Returns why the guarantee does not cover this run; `None` if it does. `evidence` is that of a violation.
    pub(super) fn not_covered_because(&self, guarantee: &Guarantee, evidence: &[&Entry]) -> Option<String> {
        let tested = |setting: &Setting| {
            guarantee.trial.as_ref().map_or(setting.default, |trial| trial.setting(&setting.name))
        };
        let settings = self
            .untested_settings(guarantee)
            .filter(|setting| self.took_effect(setting))
            .chain(self.other_choices(guarantee));
        let (own, others): (Vec<&Setting>, Vec<&Setting>) = settings
            .partition(|setting| is_protective(&setting.name, tested(setting)) && !is_remedy(&setting.name));
        let missing = self.missing(guarantee);
        let is_unreadable =
            |entry: &&Entry| matches!(&entry.event, Event::Nacked { reason, .. } if reason == UNREADABLE);
        // An unreadable message gets stuck with or without an unprotected writer.
        let outsider =
            self.seen.outsider.as_ref().filter(|_| missing.is_none() || !evidence.iter().any(is_unreadable));
        let need = |setting: &&Setting| match (setting.name.as_str(), tested(setting)) {
            ("keeps_inbox", 1) => "an inbox".to_owned(),
            (_, value) => describe_setting(setting, value),
        };
        let mut needs: Vec<String> = own.iter().map(need).chain(missing).collect();
        needs.extend(outsider.map(|(name, _)| format!("{name} to follow the strategy")));
        let mut untested: Vec<String> = others
            .iter()
            .map(|setting| describe_setting(setting, self.spec.setting(&setting.name)))
            .collect();
        untested.extend(self.untested_faults(guarantee));
        // With no other cause, the interleaving kept a consumer busy beyond the ack timeout.
        if own.is_empty() && untested.is_empty() {
            untested.extend(
                self.untested_redelivery(guarantee)
                    .map(|(message, seq)| format!("a redelivery ({message}, entry {seq})")),
            );
        }
        let parts = [("it needs", needs), ("it was not tested with", untested)];
        let parts = parts.iter().filter(|(_, list)| !list.is_empty());
        let parts: Vec<String> = parts.map(|(verb, list)| format!("{verb} {}", listed(list))).collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// Describes the run's faults with which the guarantee was never tested.
    fn untested_faults(&self, guarantee: &Guarantee) -> Vec<String> {
        let mut kinds: Vec<&str> =
            self.untested_fault_kinds(guarantee).filter(|kind| self.struck(kind)).collect();
        kinds.dedup();
        let mut found: Vec<String> =
            kinds.into_iter().map(|kind| format!("the fault \u{201c}{kind}\u{201d}")).collect();
        let letter = self.untested_dead_letter(guarantee);
        found.extend(
            letter.map(|(message, seq)| {
                format!("a dead letter that is never redriven ({message}, entry {seq})")
            }),
        );
        found.extend(self.untested_redrive(guarantee).into_iter().chain(self.stuck_by_manual_delay()));
        // A manual outage counts as a crash, like the outages in a spec.
        found.extend(
            (self.seen.had_manual_outage && !is_tested_with_crashes(guarantee))
                .then(|| "a manual outage".to_owned()),
        );
        found
    }

    /// Describes a manually redriven dead letter, if the guarantee was never tested with redrives.
    fn untested_redrive(self, guarantee: &Guarantee) -> Option<String> {
        let was_tested = guarantee.trial.as_ref().is_some_and(|trial| trial.setting(settings::REDRIVE) > 0);
        let (message, seq) = self.seen.manual_redrive.as_ref().filter(|_| !was_tested)?;
        Some(format!("a redriven dead letter ({message}, entry {seq})"))
    }

    /// Describes a readable message that got stuck because the user held its predecessor back.
    fn stuck_by_manual_delay(self) -> Option<String> {
        let occurrences = self
            .seen
            .occurrences(Counted::Stuck)
            .filter(|_| self.seen.had_manual_message_move && !self.has_poison())?;
        let entry = occurrences.first.last()?;
        let Event::Stuck(stuck) = &entry.event else { return None };
        Some(format!(
            "a message that was requeued until the lab stopped it ({}, entry {})",
            stuck.message, entry.seq
        ))
    }

    /// Returns the first redelivery, if the guarantee was never tested with any.
    fn untested_redelivery(self, guarantee: &Guarantee) -> Option<(&'a Text, u64)> {
        let occurrences =
            self.seen.occurrences(Counted::Doubled).filter(|_| !is_tested_with_crashes(guarantee))?;
        let entry = occurrences.first.last()?;
        let Event::Delivered { message, .. } = &entry.event else { return None };
        Some((&message.id, entry.seq))
    }

    /// Describes what the guarantee needs against unreadable messages, if the run had such a message and lacked it.
    pub(crate) fn missing(&self, guarantee: &Guarantee) -> Option<String> {
        let missing: Vec<&Setting> =
            self.missing_remedies(guarantee).filter(|_| self.struck(POISON)).collect();
        let lacks = |name: &str| missing.iter().any(|setting| setting.name == name);
        let remedy = match (lacks(settings::DELIVERIES_MAX), lacks(settings::REDRIVE)) {
            (true, true) => "a dead-letter queue and a redrive",
            (true, false) => "a dead-letter queue",
            (false, true) => "a redrive",
            (false, false) => return None,
        };
        Some(format!("{remedy} for unreadable messages"))
    }

    /// The run's hazardous settings with which the guarantee was never tested.
    pub(crate) fn untested_settings(self, guarantee: &Guarantee) -> impl Iterator<Item = &'a Setting> {
        let tested = |name: &str| guarantee.trial.as_ref().map_or(0, |trial| trial.setting(name));
        // A test that lets the seed draw the value covers every value.
        let was_drawn = move |setting: &Setting| {
            setting.word(tested(&setting.name)).is_some_and(|word| word.name == DRAWN_WORD)
        };
        let settings = self.scenario.map_or(&[][..], |card| &card.settings).iter();
        settings.filter(move |setting| {
            let value = self.spec.setting(&setting.name);
            // For a parameter with named values, any value but the default may be untested.
            (is_hazard(setting) || !setting.words.is_empty())
                && setting.name != settings::DATABASE_MANNER
                && !(CRASH_SETTINGS.contains(&setting.name.as_str()) && is_tested_with_crashes(guarantee))
                && setting.name != OUTSIDER
                // Without leases or redeliveries, a pause is just another interleaving.
                && (setting.name != settings::PAUSES || self.card.is_none_or(|card| card.leases || card.messages))
                && value != setting.default
                && value != tested(&setting.name)
                // A test with another amount of it still counts.
                && !(is_amount(setting) && tested(&setting.name) > setting.min)
                && !was_drawn(setting)
                && !self.is_free(&setting.name)
        })
    }

    /// Choices that differ here from the only value with which the guarantee was tested.
    fn other_choices(self, guarantee: &Guarantee) -> impl Iterator<Item = &'a Setting> {
        let tested = |name: &str| guarantee.trial.as_ref().map_or(0, |trial| trial.setting(name));
        let settings = self.scenario.map_or(&[][..], |card| &card.settings).iter();
        settings.filter(move |setting| {
            let (is, needed) = (self.spec.setting(&setting.name), tested(&setting.name));
            let is_choice = setting.word(needed).is_some_and(|word| word.name != DRAWN_WORD);
            is_choice
                && needed != setting.default
                && is != needed
                && self.is_free(&setting.name)
                && !self.is_unused(&setting.name)
                && !guarantee.settings.contains_key(&setting.name)
        })
    }

    /// The settings that injected faults into the run.
    pub(crate) fn fault_settings(self) -> impl Iterator<Item = &'a Setting> {
        let settings = self.scenario.map_or(&[][..], |card| &card.settings).iter();
        settings.filter(move |setting| {
            let is_set = self.spec.setting(&setting.name) != setting.default;
            // A named value is a design choice, not a fault.
            is_set
                && is_hazard(setting)
                && setting.words.is_empty()
                && !self.is_unused(&setting.name)
                && self.took_effect(setting)
        })
    }

    /// Whether a parameter's fault actually struck.
    fn took_effect(&self, setting: &Setting) -> bool {
        let kinds: Vec<&str> =
            RANDOM_FAULTS.iter().filter(|(_, drawn)| *drawn == setting.name).map(|(kind, _)| *kind).collect();
        if setting.name == settings::RELAY_KILLED_MS {
            return self.struck("crash");
        }
        kinds.is_empty() || kinds.iter().any(|kind| self.struck(kind))
    }

    /// Whether a parameter's value cannot make a run untested: it has no effect, or the guarantees name its values.
    fn is_free(&self, setting: &str) -> bool {
        let names = |card: &StrategyCard| {
            card.guarantees.iter().any(|guarantee| guarantee.settings.contains_key(setting))
        };
        self.is_unused(setting) || self.card.is_some_and(names)
    }

    /// Whether a parameter has no effect under the strategy, or because the provider is never called.
    pub(crate) fn is_unused(&self, setting: &str) -> bool {
        let has_no_calls = self.spec.workload.get(settings::EFFECT) == Some(&0);
        has_no_calls && CALL_SETTINGS.contains(&setting)
            || self.card.is_some_and(|card| card.unused.iter().any(|unused| unused == setting))
    }

    /// The kinds of the run's faults with which the guarantee was never tested.
    pub(crate) fn untested_fault_kinds(&self, guarantee: &Guarantee) -> impl Iterator<Item = &'static str> {
        let trial = guarantee.trial.as_ref();
        let was_tested = move |kind: &str| {
            let is_listed = trial.is_some_and(|trial| trial.faults.iter().any(|each| each.name() == kind));
            let drawn = RANDOM_FAULTS.iter().find(|(drawn, _)| *drawn == kind);
            is_listed
                || drawn.is_some_and(|(_, setting)| trial.is_some_and(|trial| trial.setting(setting) > 0))
                || OUTAGES.contains(&kind) && is_tested_with_crashes(guarantee)
        };
        self.spec.faults.iter().map(|fault| fault.name()).filter(move |kind| !was_tested(kind))
    }

    /// A readable message that was dead-lettered when its attempts ran out, if the guarantee was never tested with
    /// one.
    pub(crate) fn untested_dead_letter(self, guarantee: &Guarantee) -> Option<(&'a Text, u64)> {
        let left_some = |trial: &Spec| {
            trial.setting(settings::DELIVERIES_MAX) > 0 && trial.setting(settings::REDRIVE) == 0
        };
        let was_tested = guarantee.trial.as_ref().is_some_and(left_some);
        self.seen.faults.first_dead_letter().filter(|_| !was_tested && !self.has_poison())
    }

    /// Whether the run may have unreadable messages.
    pub(crate) fn has_poison(&self) -> bool {
        self.spec.setting(settings::POISONED) > 0
            || self.spec.faults.iter().any(|fault| fault.name() == POISON)
    }

    /// The settings against unreadable messages that the guarantee was tested with and the run lacked.
    pub(crate) fn missing_remedies(self, guarantee: &Guarantee) -> impl Iterator<Item = &'a Setting> {
        let has_poison = self.has_poison();
        let tested = |name: &str| guarantee.trial.as_ref().map_or(0, |trial| trial.setting(name));
        let settings = self.scenario.map_or(&[][..], |card| &card.settings).iter();
        settings.filter(move |setting| {
            has_poison
                && is_remedy(&setting.name)
                && tested(&setting.name) > 0
                && self.spec.setting(&setting.name) == 0
        })
    }
}

/// Whether a guarantee was tested with crashes, which cause redeliveries.
pub(in crate::explanation) fn is_tested_with_crashes(guarantee: &Guarantee) -> bool {
    guarantee.trial.as_ref().is_some_and(|trial| trial.setting(settings::CRASHES) > 0)
}

/// Whether a parameter dead-letters or redrives messages.
pub(in crate::explanation) fn is_remedy(setting: &str) -> bool {
    REMEDY_SETTINGS.contains(&setting)
}

/// Whether raising a parameter adds a hazard.
fn is_hazard(setting: &Setting) -> bool {
    let is_rate_or_switch = ["%", "ms"].contains(&setting.unit.as_str()) || setting.max == 1;
    let name = setting.name.as_str();
    (is_rate_or_switch || HAZARD_SETTINGS.contains(&name)) && !HARMLESS_SETTINGS.contains(&name)
}

/// Whether a parameter is a rate, a duration or a count.
fn is_amount(setting: &Setting) -> bool {
    ["%", "ms"].contains(&setting.unit.as_str()) || HAZARD_SETTINGS.contains(&setting.name.as_str())
}
