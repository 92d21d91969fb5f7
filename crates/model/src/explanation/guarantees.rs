//! Compares the guarantee for each invariant with the run's result.

mod untested_conditions;

use super::excerpt::Excerpt;
use super::observations::{OUTSIDER, Observations, role};
use super::{GuaranteeCheck, GuaranteeOutcome};
use crate::checks::mail::SlotChange;
use crate::checks::no_event_lost;
use crate::checks::no_oversell;
use crate::journal::event::{Entry, Event};
use crate::journal::verdict::{Judgement, Ruling, Verdict};
use crate::spec::catalog::{Catalog, Guarantee, GuaranteeValue, ScenarioCard, Setting, StrategyCard};
use crate::spec::names::CONDITIONS_NOT_MET;
use crate::spec::settings;
use crate::spec::settings::ACKNOWLEDGED;
use crate::spec::{FaultKind, InjectedFault, Spec};
pub(super) use untested_conditions::{is_remedy, is_tested_with_crashes};

/// The most titles that one sentence lists.
const TITLES_MAX: usize = 4;

/// Returns the guarantee for each invariant of the run, with its outcome.
pub(super) fn checks(
    spec: &Spec,
    verdict: &Verdict,
    catalog: &Catalog,
    seen: &Observations,
    excerpt: &Excerpt,
) -> Vec<GuaranteeCheck> {
    let card = catalog.strategy(&spec.scenario, &spec.strategy);
    let check = |judgement: &Judgement| {
        let guarantees = card.map_or(&[][..], |card| &card.guarantees);
        let is_here = |guarantee: &&Guarantee| {
            guarantee.scenario == spec.scenario
                && guarantee.invariant == judgement.invariant
                && guarantee.is_about(spec)
        };
        let guarantees: Vec<&Guarantee> = guarantees.iter().filter(is_here).collect();
        let scenario = catalog.scenario(&spec.lab, &spec.scenario);
        let evidence: Vec<&Entry> =
            judgement.evidence.iter().filter_map(|piece| excerpt.get(piece.seq)).collect();
        let circumstances = Circumstances { spec, seen, scenario, card };
        let (outcome, text) = outcome(&circumstances, &guarantees, judgement, &evidence, verdict.is_broken());
        let title = title(catalog, &judgement.invariant);
        GuaranteeCheck { invariant: judgement.invariant.clone(), title, outcome, text }
    };
    verdict.judgements.iter().map(check).collect()
}

/// The title of an invariant; its name if the catalog has none.
pub(super) fn title(catalog: &Catalog, invariant: &str) -> String {
    catalog.invariant(invariant).map_or_else(|| invariant.to_owned(), |card| card.title.clone())
}

/// Lists the titles of invariants, and abbreviates a long list.
pub(super) fn titles<'a>(catalog: &Catalog, invariants: impl Iterator<Item = &'a str>) -> String {
    let mut titles: Vec<String> =
        invariants.map(|name| format!("\u{201c}{}\u{201d}", title(catalog, name))).collect();
    if titles.len() > TITLES_MAX {
        titles.truncate(TITLES_MAX - 1);
        titles.push("others".to_owned());
    }
    super::phrases::listed(&titles)
}

/// The circumstances of a run on which guarantees depend.
#[derive(Clone, Copy)]
pub(super) struct Circumstances<'a> {
    /// The run's spec.
    pub spec: &'a Spec,
    /// The observations of the run.
    pub seen: &'a Observations,
    /// The scenario, for its parameters.
    pub scenario: Option<&'a ScenarioCard>,
    /// The strategy whose guarantees are asked for.
    pub card: Option<&'a StrategyCard>,
}

/// The start of the text for an invariant that has a counterexample.
pub(super) const KNOWN_TO_BREAK: &str = "Known to break";
/// Separates the summary of a guarantee from its assumptions.
pub(super) const ASSUMPTIONS: &str = " Assumptions: ";

/// Whether this is a guarantee on SQLite whose invariant breaks on PostgreSQL with the same settings.
fn holds_only_on_sqlite(guarantee: &Guarantee, card: &StrategyCard) -> bool {
    let is_its_failure = |other: &Guarantee| {
        (&other.scenario, &other.invariant, &other.settings)
            == (&guarantee.scenario, &guarantee.invariant, &guarantee.settings)
            && card.is_hidden_by_sqlite(other)
    };
    guarantee.engine == "sqlite" && card.guarantees.iter().any(is_its_failure)
}

/// Compares the guarantee with the ruling.
///
/// A counterexample from the catalog is named as this run's cause only if the evidence shows it.
fn outcome(
    circumstances: &Circumstances<'_>,
    guarantees: &[&Guarantee],
    judgement: &Judgement,
    evidence: &[&Entry],
    is_run_broken: bool,
) -> (GuaranteeOutcome, String) {
    let of = |value: GuaranteeValue| guarantees.iter().copied().find(|guarantee| guarantee.value == value);
    let keeps = of(GuaranteeValue::Holds).or_else(|| of(GuaranteeValue::Refused));
    let breaks = guarantees.iter().copied().filter(|guarantee| guarantee.value == GuaranteeValue::Breaks);
    let shown = |guarantee: &Guarantee| circumstances.shown(guarantee, evidence);
    let met = breaks.filter(|guarantee| circumstances.meets(guarantee) && shown(guarantee) != Some(false));
    let met = met.max_by_key(|guarantee| (shown(guarantee), weight(guarantee)));
    let known = met.or(of(GuaranteeValue::Breaks).filter(|_| keeps.is_none()));
    match (judgement.ruling, known, keeps) {
        (Ruling::Undecided, ..) => {
            (GuaranteeOutcome::Undecided, "Undecided: the journal does not show whether it held.".into())
        }
        (Ruling::Holds, Some(guarantee), _) => {
            // Beside a violation, an example would be read as its cause.
            let example = conditions(guarantee).replacen(':', ", for example:", 1);
            let example = if is_run_broken { "" } else { &example };
            let reason = circumstances
                .why_it_held(guarantee, met.is_some())
                .map(|why| format!(": {why}"))
                .unwrap_or_default();
            (GuaranteeOutcome::HeldThisTime, format!("{KNOWN_TO_BREAK}{example}. It held this time{reason}."))
        }
        (Ruling::Broken, Some(guarantee), _) => {
            let how = if shown(guarantee) == Some(true) { conditions(guarantee) } else { String::new() };
            (GuaranteeOutcome::Broke, format!("{KNOWN_TO_BREAK} with this strategy{how}. It broke."))
        }
        (Ruling::Holds, None, None) => {
            (GuaranteeOutcome::NothingGuaranteed, "No guarantee with these settings. It held.".into())
        }
        (Ruling::Broken, None, None) => {
            (GuaranteeOutcome::NothingGuaranteed, "No guarantee with these settings. It broke.".into())
        }
        (ruling, None, Some(guarantee)) => {
            let (kept, summary) = match (ruling, circumstances.not_covered_because(guarantee, evidence)) {
                (Ruling::Broken, Some(reason)) => (
                    GuaranteeOutcome::OutsideItsPremises,
                    format!("Not guaranteed here: {reason}. It broke."),
                ),
                (Ruling::Broken, None) => (GuaranteeOutcome::Contradicted, CONTRADICTED.to_owned()),
                (_, Some(reason)) => {
                    (GuaranteeOutcome::HeldThisTime, format!("It held. Not guaranteed here: {reason}."))
                }
                _ if circumstances.card.is_some_and(|card| holds_only_on_sqlite(guarantee, card)) => (
                    GuaranteeOutcome::Held,
                    "Guaranteed only on SQLite: it can break on PostgreSQL. It held.".to_owned(),
                ),
                _ if guarantee.value == GuaranteeValue::Refused => (
                    GuaranteeOutcome::Held,
                    "Guaranteed: the database returns an error instead. It held.".to_owned(),
                ),
                _ => (GuaranteeOutcome::Held, "Guaranteed, and it held.".to_owned()),
            };
            (kept, format!("{summary}{ASSUMPTIONS}{}.", guarantee.premises))
        }
    }
}

const CONTRADICTED: &str = "Guaranteed, but it broke, and no assumption was seen to fail. Please report this bug with the run's journal.";

/// Returns a colon and the guarantee's conditions; empty for a single word, as in the table of anomalies.
pub(super) fn conditions(guarantee: &Guarantee) -> String {
    if guarantee.premises.contains(' ') { format!(": {}", guarantee.premises) } else { String::new() }
}

/// Scores how many conditions a counterexample has. The more it has, the better it describes a run that meets them all.
fn weight(guarantee: &Guarantee) -> usize {
    guarantee.witness.as_ref().map_or(0, |witness| witness.faults.len() * 2 + witness.workload.len())
}

impl Circumstances<'_> {
    /// Whether the run had every condition of a guarantee's counterexample. Each kind of fault must have struck, a
    /// crash or pause at a step of the same name, and each non-default setting must be non-default here too. Named
    /// values must match exactly, unless the guarantee lists its own parameters; `acknowledged` must always match.
    pub(super) fn meets(&self, guarantee: &Guarantee) -> bool {
        // A manual or injected outage counts like the parameter's, which may come after the run is over.
        if guarantee.witness.as_ref().is_some_and(has_outage) {
            return self.struck("cut-broker");
        }
        self.may_meet(guarantee) && self.had(guarantee, |fault| self.seen.faults.struck_at(fault))
    }

    /// Whether a violation's evidence shows the counterexample's mechanism; `None` if the evidence does not decide it.
    fn shown(&self, guarantee: &Guarantee, evidence: &[&Entry]) -> Option<bool> {
        let witness = guarantee.witness.as_ref().filter(|_| !evidence.is_empty())?;
        let has = |slot: SlotChange| evidence.iter().any(|entry| SlotChange::of(entry) == Some(slot));
        if witness.setting(settings::SLOT_DROPPED_AT_MS) > 0 {
            return Some(has(SlotChange::Dropped));
        }
        // A dropped slot is always followed by a new one.
        if witness.setting(settings::SLOT_LATE) > 0 {
            return Some(has(SlotChange::Made) && !has(SlotChange::Dropped));
        }
        if has_outage(witness) {
            return Some(evidence.iter().any(|entry| matches!(entry.event, Event::OperationEnded { .. })));
        }
        // The evidence of an oversell includes sales that did nothing wrong.
        if guarantee.invariant == no_oversell::CHECK.name {
            return None;
        }
        // An unprotected writer's damage may show in other actors' entries.
        let (outsider, _) = self.seen.outsider.as_ref().filter(|_| witness.setting(OUTSIDER) > 0)?;
        evidence.iter().any(|entry| entry.actor.as_ref() == Some(outsider)).then_some(true)
    }

    /// Like `meets`, for another strategy with these faults. Its steps have other names, so a fault on the same kind of
    /// actor is enough.
    pub(super) fn would_meet(&self, guarantee: &Guarantee) -> bool {
        self.may_meet(guarantee)
            && self.had(guarantee, |fault| self.seen.victims.contains(role(&fault.at.actor)))
    }

    /// Whether each fault of a guarantee's counterexample struck. Crashes and pauses must also satisfy the predicate.
    fn had(&self, guarantee: &Guarantee, is_similar: impl Fn(&InjectedFault) -> bool) -> bool {
        let is_of_process = |fault: &InjectedFault| matches!(fault.kind, FaultKind::Crash | FaultKind::Pause);
        let mut faults = guarantee.witness.iter().flat_map(|witness| &witness.faults);
        faults.all(|fault| self.struck(fault.name()) && (!is_of_process(fault) || is_similar(fault)))
    }

    /// Whether the run's settings allow the counterexample, given the right faults and interleaving.
    pub(super) fn may_meet(&self, guarantee: &Guarantee) -> bool {
        let Some(witness) = &guarantee.witness else { return false };
        // A violation that needs dead letters to stay put does not occur with a redrive.
        let is_left =
            witness.setting(settings::DELIVERIES_MAX) > 0 && witness.setting(settings::REDRIVE) == 0;
        let is_sent_again = is_left && self.spec.setting(settings::REDRIVE) > 0;
        if is_sent_again || !self.spec.retry.gives_up_like(&witness.retry) {
            return false;
        }
        self.scenario.map_or(&[][..], |card| &card.settings).iter().all(|setting| {
            let needed = witness.setting(&setting.name);
            let actual = self.spec.setting(&setting.name);
            if !setting.words.is_empty() && !picks_transfers(setting) {
                let is_irrelevant = !guarantee.settings.is_empty() && setting.name != ACKNOWLEDGED;
                return is_irrelevant || needed == setting.default || actual == needed;
            }
            // For a number of actors, at least as many as the counterexample has are enough.
            let is_concurrency = super::suggestions::is_concurrency(&setting.name);
            let has_more_actors = needed < actual && is_concurrency;
            if actual < needed && is_concurrency && !self.is_unused(&setting.name) {
                return false;
            }
            needed == setting.default || actual == needed || actual != setting.default || has_more_actors
        })
    }

    /// Returns why an invariant that is known to break held; `None` unless the journal shows a reason.
    fn why_it_held(&self, guarantee: &Guarantee, is_met: bool) -> Option<String> {
        let stock = || self.seen.stock.values();
        if guarantee.invariant == no_oversell::CHECK.name
            && stock().all(|(units, requested)| requested <= units)
        {
            let (units, requested) = stock()
                .fold((0_i64, 0_i64), |sum, one| (sum.0.saturating_add(one.0), sum.1.saturating_add(one.1)));
            return Some(format!(
                "{CONDITIONS_NOT_MET}, since the buyers asked for only {requested} of the {units} in stock"
            ));
        }
        let reason = if self.seen.caveats.unresolved_orders.would_break(&guarantee.invariant) {
            "the order that would break it needs manual repair, so the check skips it"
        } else if guarantee.invariant == no_event_lost::CHECK.name
            && self.seen.faults.first_dead_letter().is_some()
        {
            "an unprocessed event is in the dead-letter queue, which does not count as lost"
        } else if is_met {
            return None;
        } else {
            CONDITIONS_NOT_MET
        };
        Some(reason.to_owned())
    }

    /// Whether a fault of this kind struck.
    pub(super) fn struck(&self, kind: &str) -> bool {
        self.seen.struck.contains(&kind)
    }
}

/// Whether a counterexample uses a broker outage that outlasts the retries.
fn has_outage(witness: &Spec) -> bool {
    witness.setting(settings::OUTAGE_MS) > 0
}

/// Whether a parameter chooses the accounts of the transfers; without named values, the same parameter is an amount. A
/// strategy that breaks with some transfers may break with others.
fn picks_transfers(setting: &Setting) -> bool {
    setting.name == settings::ORDERS && !setting.words.is_empty()
}

/// Describes a parameter and its value.
pub(super) fn describe_setting(setting: &Setting, value: u64) -> String {
    match setting.word(value) {
        Some(word) => format!("\u{201c}{}: {}\u{201d}", setting.label, word.title),
        None if value == 0 && !setting.zero.is_empty() => {
            format!("\u{201c}{}: {}\u{201d}", setting.label, setting.zero)
        }
        None if setting.max == 1 => {
            format!("\u{201c}{}\u{201d} {}", setting.label, if value == 1 { "on" } else { "off" })
        }
        None => {
            let one = (value == 1).then(|| setting.unit.strip_suffix('s')).flatten();
            let unit = one.filter(|one| *one != "m").unwrap_or(&setting.unit);
            format!("\u{201c}{}\u{201d} at {value} {unit}", setting.label).trim().to_owned()
        }
    }
}
