//! Finds the conditions of a run under which a guarantee was never tested.

use super::{Circumstances, set};
use crate::journal::event::{Entry, Event, Text, UNREADABLE};
use crate::spec::catalog::{Knob, Promise, StrategyCard};
use crate::spec::knobs;
use crate::spec::{DATABASE_OUTAGE_KNOB, Spec};
use crate::story::Counted;
use crate::story::observations::OUTSIDER;
use crate::story::phrases::listed;
use crate::story::suggestions::is_own;

/// Time parameters that are no fault: think time, timeouts, and the start of an outage that may not be enabled.
const CALM_KNOBS: [&str; 5] =
    [knobs::ACK_TIMEOUT_MS, "lock_timeout_ms", "think_ms", "outage_at_ms", "database_at_ms"];
/// Outages that no trial has. They count as crashes, since the actor starts over and its messages are redelivered.
/// The engine's `outages.rs` tests them separately.
const OUTAGES: [&str; 2] = ["cut-database", "cut-broker"];
/// Parameters that bring a crash at a moment, or an outage that counts as one.
const CRASH_KNOBS: [&str; 2] = [DATABASE_OUTAGE_KNOB, knobs::RELAY_KILLED_MS];
/// Parameters that are hazards although their unit does not show it. A guarantee for one relay does not cover
/// several.
const TROUBLE_KNOBS: [&str; 2] = ["poison", "relays"];
/// Parameters whose faults strike only calls.
const CALL_KNOBS: [&str; 3] = ["lost_answers", "late_answers", "provider_errors"];
/// The name of a parameter's value that leaves it to the seed.
const DRAWN_WORD: &str = "drawn";
/// The fault of a message that no consumer can read.
const POISON: &str = "poison";
/// What gets such a message out of the way, and back when it can be read.
const REMEDY_KNOBS: [&str; 2] = [knobs::DELIVERIES_MAX, knobs::REDRIVE];

/// Each kind of fault with the parameter that injects it at random. An actor cut off from the lock service loses its
/// lease as a paused one does.
const DRAWN: [(&str, &str); 12] = [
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
    /// Why the guarantee does not cover this run; `None` if it does. `evidence` is that of a violation.
    pub(super) fn departure(&self, cell: &Promise, evidence: &[&Entry]) -> Option<String> {
        let tried = |knob: &Knob| cell.trial.as_ref().map_or(knob.default, |trial| trial.knob(&knob.name));
        let knobs = self.strange_knobs(cell).filter(|knob| self.came(knob)).chain(self.other_choices(cell));
        let (own, others): (Vec<&Knob>, Vec<&Knob>) =
            knobs.partition(|knob| is_own(&knob.name, tried(knob)) && !is_remedy(&knob.name));
        let missing = self.missing(cell);
        let is_unreadable =
            |entry: &&Entry| matches!(&entry.event, Event::Nacked { reason, .. } if reason == UNREADABLE);
        // An unreadable message gets stuck with or without an unprotected writer.
        let outsider =
            self.seen.outsider.as_ref().filter(|_| missing.is_none() || !evidence.iter().any(is_unreadable));
        let need = |knob: &&Knob| match (knob.name.as_str(), tried(knob)) {
            ("keeps_inbox", 1) => "an inbox".to_owned(),
            (_, value) => set(knob, value),
        };
        let mut needs: Vec<String> = own.iter().map(need).chain(missing).collect();
        needs.extend(outsider.map(|(name, _)| format!("{name} to follow the strategy")));
        let mut untested: Vec<String> =
            others.iter().map(|knob| set(knob, self.spec.knob(&knob.name))).collect();
        untested.extend(self.strange_events(cell));
        // With no other cause, the interleaving kept a consumer busy beyond the ack timeout.
        if own.is_empty() && untested.is_empty() {
            untested.extend(
                self.handed_again(cell)
                    .map(|(message, seq)| format!("a redelivery ({message}, entry {seq})")),
            );
        }
        let parts = [("it needs", needs), ("it was not tested with", untested)];
        let parts = parts.iter().filter(|(_, list)| !list.is_empty());
        let parts: Vec<String> = parts.map(|(verb, list)| format!("{verb} {}", listed(list))).collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// The faults of the run with which the guarantee was never tested.
    fn strange_events(&self, cell: &Promise) -> Vec<String> {
        let mut kinds: Vec<&str> = self.strange_hardships(cell).filter(|kind| self.struck(kind)).collect();
        kinds.dedup();
        let mut found: Vec<String> =
            kinds.into_iter().map(|kind| format!("the fault \u{201c}{kind}\u{201d}")).collect();
        let letter = self.strange_letter(cell);
        found.extend(
            letter.map(|(message, seq)| {
                format!("a dead letter that is never redriven ({message}, entry {seq})")
            }),
        );
        found.extend(self.strange_redrive(cell).into_iter().chain(self.kept_waiting()));
        // A manual outage counts as a crash, like the outages in a spec.
        found.extend(
            (self.seen.was_cut_by_hand && !is_tried_with_crashes(cell)).then(|| "a manual outage".to_owned()),
        );
        found
    }

    /// A manually redriven dead letter, if the guarantee was never tested with redrives.
    fn strange_redrive(self, cell: &Promise) -> Option<String> {
        let was_tried = cell.trial.as_ref().is_some_and(|trial| trial.knob(knobs::REDRIVE) > 0);
        let (message, seq) = self.seen.redriven_by_hand.as_ref().filter(|_| !was_tried)?;
        Some(format!("a redriven dead letter ({message}, entry {seq})"))
    }

    /// A readable message that got stuck, because the user held its predecessor back.
    fn kept_waiting(self) -> Option<String> {
        let sight =
            self.seen.sight(Counted::Stuck).filter(|_| self.seen.was_tray_used && !self.has_poison())?;
        let entry = sight.first.last()?;
        let Event::Stuck(stuck) = &entry.event else { return None };
        Some(format!(
            "a message that was requeued until the lab stopped it ({}, entry {})",
            stuck.message, entry.seq
        ))
    }

    /// The first redelivery, if the guarantee was never tested with any.
    fn handed_again(self, cell: &Promise) -> Option<(&'a Text, u64)> {
        let sight = self.seen.sight(Counted::Doubled).filter(|_| !is_tried_with_crashes(cell))?;
        let entry = sight.first.last()?;
        let Event::Delivered { message, .. } = &entry.event else { return None };
        Some((&message.id, entry.seq))
    }

    /// What the guarantee needs against unreadable messages, if the run had such a message and lacked it.
    pub fn missing(&self, cell: &Promise) -> Option<String> {
        let missing: Vec<&Knob> = self.missing_remedies(cell).filter(|_| self.struck(POISON)).collect();
        let lacks = |name: &str| missing.iter().any(|knob| knob.name == name);
        let remedy = match (lacks(knobs::DELIVERIES_MAX), lacks(knobs::REDRIVE)) {
            (true, true) => "a dead-letter queue and a redrive",
            (true, false) => "a dead-letter queue",
            (false, true) => "a redrive",
            (false, false) => return None,
        };
        Some(format!("{remedy} for unreadable messages"))
    }

    /// The run's hazardous settings with which the guarantee was never tested.
    pub fn strange_knobs(self, cell: &Promise) -> impl Iterator<Item = &'a Knob> {
        let tried = |name: &str| cell.trial.as_ref().map_or(0, |trial| trial.knob(name));
        // Tried with whatever the seed drew, it was tried with each.
        let was_drawn =
            move |knob: &Knob| knob.word(tried(&knob.name)).is_some_and(|word| word.name == DRAWN_WORD);
        let knobs = self.scenario.map_or(&[][..], |card| &card.knobs).iter();
        knobs.filter(move |knob| {
            let value = self.spec.knob(&knob.name);
            // Of a parameter whose values have names, any but the first is something that a trial may lack.
            (is_trouble(knob) || !knob.words.is_empty())
                && knob.name != knobs::DATABASE_MANNER
                && !(CRASH_KNOBS.contains(&knob.name.as_str()) && is_tried_with_crashes(cell))
                && knob.name != OUTSIDER
                // Without leases or redeliveries, a pause is just another interleaving.
                && (knob.name != knobs::PAUSES || self.card.is_none_or(|card| card.leases || card.messages))
                && value != knob.default
                && value != tried(&knob.name)
                // A test with another amount of it still counts.
                && !(is_amount(knob) && tried(&knob.name) > knob.min)
                && !was_drawn(knob)
                && !self.is_free(&knob.name)
        })
    }

    /// Choices that differ here from the only value with which the guarantee was tested.
    fn other_choices(self, cell: &Promise) -> impl Iterator<Item = &'a Knob> {
        let tried = |name: &str| cell.trial.as_ref().map_or(0, |trial| trial.knob(name));
        let knobs = self.scenario.map_or(&[][..], |card| &card.knobs).iter();
        knobs.filter(move |knob| {
            let (is, needed) = (self.spec.knob(&knob.name), tried(&knob.name));
            let is_choice = knob.word(needed).is_some_and(|word| word.name != DRAWN_WORD);
            is_choice
                && needed != knob.default
                && is != needed
                && self.is_free(&knob.name)
                && !self.is_unused(&knob.name)
                && !cell.knobs.contains_key(&knob.name)
        })
    }

    /// The settings that injected faults into the run.
    pub fn troubles(self) -> impl Iterator<Item = &'a Knob> {
        let knobs = self.scenario.map_or(&[][..], |card| &card.knobs).iter();
        knobs.filter(move |knob| {
            let is_set = self.spec.knob(&knob.name) != knob.default;
            // A named value is a design choice, not a fault.
            is_set
                && is_trouble(knob)
                && knob.words.is_empty()
                && !self.is_unused(&knob.name)
                && self.came(knob)
        })
    }

    /// Whether a parameter's fault actually struck.
    fn came(&self, knob: &Knob) -> bool {
        let kinds: Vec<&str> =
            DRAWN.iter().filter(|(_, drawn)| *drawn == knob.name).map(|(kind, _)| *kind).collect();
        if knob.name == knobs::RELAY_KILLED_MS {
            return self.struck("crash");
        }
        kinds.is_empty() || kinds.iter().any(|kind| self.struck(kind))
    }

    /// Whether the strategy's guarantees hold whatever this parameter says, unless they name it.
    fn is_free(&self, knob: &str) -> bool {
        let names = |card: &StrategyCard| card.promises.iter().any(|cell| cell.knobs.contains_key(knob));
        self.is_unused(knob) || self.card.is_some_and(names)
    }

    /// Whether a parameter has no effect under the strategy, or because the provider is never called.
    pub fn is_unused(&self, knob: &str) -> bool {
        let nobody_calls = self.spec.workload.get(knobs::EFFECT) == Some(&0);
        nobody_calls && CALL_KNOBS.contains(&knob)
            || self.card.is_some_and(|card| card.unused.iter().any(|unused| unused == knob))
    }

    /// The kinds of the run's faults with which the guarantee was never tested.
    pub fn strange_hardships(&self, cell: &Promise) -> impl Iterator<Item = &'static str> {
        let trial = cell.trial.as_ref();
        let was_tried = move |kind: &str| {
            let is_listed = trial.is_some_and(|trial| trial.hardships.iter().any(|each| each.name() == kind));
            let drawn = DRAWN.iter().find(|(drawn, _)| *drawn == kind);
            is_listed
                || drawn.is_some_and(|(_, knob)| trial.is_some_and(|trial| trial.knob(knob) > 0))
                || OUTAGES.contains(&kind) && is_tried_with_crashes(cell)
        };
        self.spec.hardships.iter().map(|hardship| hardship.name()).filter(move |kind| !was_tried(kind))
    }

    /// A readable message that was dead-lettered when its attempts ran out, if the guarantee was never tested with
    /// one.
    pub fn strange_letter(self, cell: &Promise) -> Option<(&'a Text, u64)> {
        let left_some =
            |trial: &Spec| trial.knob(knobs::DELIVERIES_MAX) > 0 && trial.knob(knobs::REDRIVE) == 0;
        let was_tried = cell.trial.as_ref().is_some_and(left_some);
        self.seen.faults.left_letter().filter(|_| !was_tried && !self.has_poison())
    }

    /// Whether the run may have unreadable messages.
    pub fn has_poison(&self) -> bool {
        self.spec.knob(knobs::POISONED) > 0
            || self.spec.hardships.iter().any(|hardship| hardship.name() == POISON)
    }

    /// The settings against unreadable messages that the guarantee was tested with and the run lacked.
    pub fn missing_remedies(self, cell: &Promise) -> impl Iterator<Item = &'a Knob> {
        let has_poison = self.has_poison();
        let tried = |name: &str| cell.trial.as_ref().map_or(0, |trial| trial.knob(name));
        let knobs = self.scenario.map_or(&[][..], |card| &card.knobs).iter();
        knobs.filter(move |knob| {
            has_poison && is_remedy(&knob.name) && tried(&knob.name) > 0 && self.spec.knob(&knob.name) == 0
        })
    }
}

/// Whether a guarantee was tested with crashes, which cause redeliveries.
pub(in crate::story) fn is_tried_with_crashes(cell: &Promise) -> bool {
    cell.trial.as_ref().is_some_and(|trial| trial.knob(knobs::CRASHES) > 0)
}

/// Whether a parameter dead-letters or redrives messages.
pub(in crate::story) fn is_remedy(knob: &str) -> bool {
    REMEDY_KNOBS.contains(&knob)
}

/// Whether raising a parameter adds a hazard.
fn is_trouble(knob: &Knob) -> bool {
    let is_of_it = ["%", "ms"].contains(&knob.unit.as_str()) || knob.max == 1;
    let name = knob.name.as_str();
    (is_of_it || TROUBLE_KNOBS.contains(&name)) && !CALM_KNOBS.contains(&name)
}

/// Whether a parameter says how much of something there is.
fn is_amount(knob: &Knob) -> bool {
    ["%", "ms"].contains(&knob.unit.as_str()) || TROUBLE_KNOBS.contains(&knob.name.as_str())
}
