//! Suggests the changes to a client that people try first: a longer ack timeout, one send in flight, and a seek.

use super::Suggester;
use crate::checks::{final_view_correct, no_double_charge, view_never_goes_back};
use crate::explanation::Suggestion;
use crate::explanation::guarantees::describe_setting;
use crate::spec::names::PUBLISHER;
use crate::spec::schedule::Schedule;
use crate::spec::{FaultKind, Spec, settings};

/// The strategy that commits past a failed event, and the one that does not.
const READS_ON: &str = "offsets-read-on";
const SEEKS_BACK: &str = "offsets-seek-back";
/// The ack timeouts that are offered, in milliseconds.
const TIMEOUTS_MS: [u64; 2] = [5_000, 30_000];
/// The longest delay by a late response or a process pause, unless the fault has its own duration.
const DELAY_MS: u64 = 1_000;

impl Suggester<'_> {
    /// Suggests an ack timeout that outlasts the run's delays, if those alone caused a double charge.
    pub(super) fn longer_ack_timeout(&self, broken: &[&str]) -> Option<Suggestion> {
        if broken != [no_double_charge::CHECK.name]
            || !self.had_only(&[FaultKind::LateAnswer, FaultKind::Pause])
        {
            return None;
        }
        let delay_ms: u64 = self.spec.faults.iter().map(|fault| fault.for_ms.unwrap_or(DELAY_MS)).sum();
        let least_ms = delay_ms.max(self.spec.setting(settings::ACK_TIMEOUT_MS));
        let timeout_ms = TIMEOUTS_MS.into_iter().find(|timeout_ms| *timeout_ms > least_ms)?;
        let text = "The broker waits longer than this delay before it redelivers. A longer delay, a crash or a lost \
                    ack still causes a duplicate, and recovery from a crash takes longer.";
        let mut spec = if self.spec.schedule.is_manual() { self.again().0 } else { self.spec.clone() };
        // A recorded redelivery to another consumer would hold the slow one back until any timeout expires.
        if let Schedule::Recorded { choices } = &mut spec.schedule {
            let is_struck = |actor: &str| self.spec.faults.iter().any(|fault| fault.at.actor == actor);
            choices.retain(|choice| choice.actor == PUBLISHER || is_struck(&choice.actor));
        }
        self.with_setting(spec, (settings::ACK_TIMEOUT_MS, timeout_ms), text)
    }

    /// Suggests one send at a time, if a failed send alone reordered a partition.
    pub(super) fn one_in_flight(&self, broken: &[&str]) -> Option<Suggestion> {
        let is_order =
            |name: &&str| [final_view_correct::CHECK.name, view_never_goes_back::CHECK.name].contains(name);
        let helps = broken.iter().all(is_order)
            && self.spec.setting(settings::IN_FLIGHT) > 1
            && self.catalog.is_partitioned(self.spec)
            && self.had_only(&[FaultKind::FailedSend]);
        let text = "The publisher waits for each confirmation, so a retry cannot land behind a newer event. Each \
                    event then costs a round trip.";
        self.with_setting(self.spec.clone(), (settings::IN_FLIGHT, 1), text).filter(|_| helps)
    }

    /// Suggests the same consumer with a seek after a failure, if that guarantees what broke.
    pub(super) fn seek_back(&self, broken: &[&str]) -> Option<Suggestion> {
        let card = self
            .catalog
            .strategy(&self.spec.scenario, SEEKS_BACK)
            .filter(|_| self.spec.strategy == READS_ON)?;
        let is_enough = self.settings(card, broken)?.is_empty();
        let spec = Spec { strategy: card.name.clone(), ..self.spec.clone() };
        is_enough.then(|| self.step(card.title.clone(), card.idea.clone(), &spec).fixing_by(&card.title))
    }

    /// Whether the spec lists faults, all of these kinds, and injects no others at random.
    fn had_only(&self, kinds: &[FaultKind]) -> bool {
        let faults = &self.spec.faults;
        !faults.is_empty()
            && faults.iter().all(|fault| kinds.contains(&fault.kind))
            && self.circumstances.fault_settings().next().is_none()
            && !self.circumstances.seen.had_manual_message_move
    }

    /// Suggests a run with one parameter changed.
    fn with_setting(&self, mut spec: Spec, (name, value): (&str, u64), text: &str) -> Option<Suggestion> {
        let setting = self.scenario.settings.iter().find(|setting| setting.name == name)?;
        spec.workload.insert(setting.name.clone(), value);
        let change = format!("Set {}", describe_setting(setting, value));
        Some(self.step(change.clone(), text.to_owned(), &spec).fixing_by(&change))
    }
}
