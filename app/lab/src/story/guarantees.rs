//! Compares the guarantee for each invariant with the run's result.

mod untested_conditions;

use super::excerpt::Excerpt;
use super::observations::{OUTSIDER, Seen, role};
use super::{Kept, Pledge};
use crate::checks::mail::Slot;
use crate::checks::no_event_lost;
use crate::checks::no_oversell;
use crate::journal::event::{Entry, Event};
use crate::journal::verdict::{Judgement, Ruling, Verdict};
use crate::spec::catalog::{Catalog, Knob, Promise, PromiseValue, ScenarioCard, StrategyCard};
use crate::spec::knobs;
use crate::spec::knobs::ACKNOWLEDGED;
use crate::spec::names::TAKES_MORE;
use crate::spec::{Hardship, HardshipKind, Spec};
pub(super) use untested_conditions::{is_remedy, is_tried_with_crashes};

/// The most titles that one sentence lists.
const TITLES_MAX: usize = 4;

/// The guarantee for each invariant of the run, with its outcome.
pub(super) fn pledges(
    spec: &Spec,
    verdict: &Verdict,
    catalog: &Catalog,
    seen: &Seen,
    excerpt: &Excerpt,
) -> Vec<Pledge> {
    let card = catalog.strategy(&spec.scenario, &spec.strategy);
    let pledge = |judgement: &Judgement| {
        let promises = card.map_or(&[][..], |card| &card.promises);
        let is_here = |cell: &&Promise| {
            cell.scenario == spec.scenario && cell.invariant == judgement.invariant && cell.is_about(spec)
        };
        let cells: Vec<&Promise> = promises.iter().filter(is_here).collect();
        let scenario = catalog.scenario(&spec.lab, &spec.scenario);
        let evidence: Vec<&Entry> =
            judgement.evidence.iter().filter_map(|piece| excerpt.get(piece.seq)).collect();
        let asked = Circumstances { spec, seen, scenario, card };
        let (outcome, text) = outcome(&asked, &cells, judgement, &evidence, verdict.is_broken());
        let title = title(catalog, &judgement.invariant);
        Pledge { invariant: judgement.invariant.clone(), title, outcome, text }
    };
    verdict.judgements.iter().map(pledge).collect()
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
    /// What was asked.
    pub spec: &'a Spec,
    /// What came.
    pub seen: &'a Seen,
    /// The scenario, for its parameters.
    pub scenario: Option<&'a ScenarioCard>,
    /// The strategy whose guarantees are asked for.
    pub card: Option<&'a StrategyCard>,
}

/// How the text begins for an invariant that held without a guarantee.
pub(super) const KNOWN_TO_BREAK: &str = "Known to break";
/// What stands between the summary of a guarantee and its assumptions.
pub(super) const ASSUMPTIONS: &str = " Assumptions: ";

/// Compares the guarantee with the ruling.
///
/// A counterexample from the catalog is named as this run's cause only if the evidence shows it.
fn outcome(
    asked: &Circumstances<'_>,
    cells: &[&Promise],
    judgement: &Judgement,
    evidence: &[&Entry],
    is_run_broken: bool,
) -> (Kept, String) {
    let of = |value: PromiseValue| cells.iter().copied().find(|cell| cell.value == value);
    let keeps = of(PromiseValue::Holds).or_else(|| of(PromiseValue::Refused));
    let breaks = cells.iter().copied().filter(|cell| cell.value == PromiseValue::Breaks);
    let shown = |cell: &Promise| asked.shown(cell, evidence);
    let met = breaks.filter(|cell| asked.meets(cell) && shown(cell) != Some(false));
    let met = met.max_by_key(|cell| (shown(cell), weight(cell)));
    let known = met.or(of(PromiseValue::Breaks).filter(|_| keeps.is_none()));
    match (judgement.ruling, known, keeps) {
        (Ruling::Undecided, ..) => {
            (Kept::Undecided, "Undecided: the journal does not show whether it held.".into())
        }
        (Ruling::Holds, Some(cell), _) => {
            // Beside a violation, an example would be read as its cause.
            let example = under(cell).replacen(':', ", for example:", 1);
            let example = if is_run_broken { "" } else { &example };
            let reason =
                asked.why_it_held(cell, met.is_some()).map(|why| format!(": {why}")).unwrap_or_default();
            (Kept::HeldThisTime, format!("{KNOWN_TO_BREAK}{example}. It held this time{reason}."))
        }
        (Ruling::Broken, Some(cell), _) => {
            let how = if shown(cell) == Some(true) { under(cell) } else { String::new() };
            (Kept::Broke, format!("{KNOWN_TO_BREAK} with this strategy{how}. It broke."))
        }
        (Ruling::Holds, None, None) => {
            (Kept::NothingPromised, "No guarantee with these settings. It held.".into())
        }
        (Ruling::Broken, None, None) => {
            (Kept::NothingPromised, "No guarantee with these settings. It broke.".into())
        }
        (ruling, None, Some(cell)) => {
            let (kept, summary) = match (ruling, asked.departure(cell, evidence)) {
                (Ruling::Broken, Some(reason)) => {
                    (Kept::OutsideItsPremises, format!("Not guaranteed here: {reason}. It broke."))
                }
                (Ruling::Broken, None) => (Kept::Contradicted, CONTRADICTED.to_owned()),
                (_, Some(reason)) => (Kept::HeldThisTime, format!("It held. Not guaranteed here: {reason}.")),
                _ if cell.value == PromiseValue::Refused => {
                    (Kept::Held, "Guaranteed: the database returns an error instead. It held.".to_owned())
                }
                _ => (Kept::Held, "Guaranteed, and it held.".to_owned()),
            };
            (kept, format!("{summary}{ASSUMPTIONS}{}.", cell.premises))
        }
    }
}

const CONTRADICTED: &str = "Guaranteed, but it broke, and no assumption was seen to fail. Please report this bug with the run's journal.";

/// A colon and the cell's conditions; empty for a single word, as in the table of anomalies.
pub(super) fn under(cell: &Promise) -> String {
    if cell.premises.contains(' ') { format!(": {}", cell.premises) } else { String::new() }
}

/// How much a counterexample needs. The more it needs, the closer it describes a run that has it all.
fn weight(cell: &Promise) -> usize {
    cell.witness.as_ref().map_or(0, |witness| witness.hardships.len() * 2 + witness.workload.len())
}

impl Circumstances<'_> {
    /// Whether the run had every condition of a cell's counterexample. Each kind of fault must have struck, a crash
    /// or pause at a step of the same name, and each non-default setting must be non-default here too. Named values
    /// must match exactly, unless the cell lists its own parameters; `acknowledged` must always match.
    pub fn meets(&self, cell: &Promise) -> bool {
        // A manual or injected outage counts like the parameter's, which may come after the run is over.
        if cell.witness.as_ref().is_some_and(has_outage) {
            return self.struck("cut-broker");
        }
        self.may_meet(cell) && self.had(cell, |hardship| self.seen.faults.struck_at(hardship))
    }

    /// Whether the evidence of a violation shows that it came about in this way; `None` if it does not say.
    fn shown(&self, cell: &Promise, evidence: &[&Entry]) -> Option<bool> {
        let witness = cell.witness.as_ref().filter(|_| !evidence.is_empty())?;
        let has = |slot: Slot| evidence.iter().any(|entry| Slot::of(entry) == Some(slot));
        if witness.knob(knobs::SLOT_DROPPED_AT_MS) > 0 {
            return Some(has(Slot::Dropped));
        }
        // A dropped slot is always followed by a new one.
        if witness.knob(knobs::SLOT_LATE) > 0 {
            return Some(has(Slot::Made) && !has(Slot::Dropped));
        }
        if has_outage(witness) {
            return Some(evidence.iter().any(|entry| matches!(entry.event, Event::OperationEnded { .. })));
        }
        // Among the sales that were too many are innocent ones.
        if cell.invariant == no_oversell::CHECK.name {
            return None;
        }
        // An unprotected writer's damage may show in other actors' entries.
        let (outsider, _) = self.seen.outsider.as_ref().filter(|_| witness.knob(OUTSIDER) > 0)?;
        evidence.iter().any(|entry| entry.actor.as_ref() == Some(outsider)).then_some(true)
    }

    /// The same for another strategy with these faults. Its steps have other names, so a fault on the same kind of
    /// actor is enough.
    pub fn would_meet(&self, cell: &Promise) -> bool {
        self.may_meet(cell) && self.had(cell, |hardship| self.seen.victims.contains(role(&hardship.at.actor)))
    }

    /// Whether each fault of a cell's counterexample struck; crashes and pauses must also satisfy the predicate.
    fn had(&self, cell: &Promise, is_like_it: impl Fn(&Hardship) -> bool) -> bool {
        let is_of_process =
            |hardship: &Hardship| matches!(hardship.kind, HardshipKind::Crash | HardshipKind::Pause);
        let mut hardships = cell.witness.iter().flat_map(|witness| &witness.hardships);
        hardships.all(|hardship| {
            self.struck(hardship.name()) && (!is_of_process(hardship) || is_like_it(hardship))
        })
    }

    /// Whether the run's settings allow the counterexample, given the right faults and interleaving.
    pub fn may_meet(&self, cell: &Promise) -> bool {
        let Some(witness) = &cell.witness else { return false };
        // A violation that needs dead letters to stay put does not occur with a redrive.
        let is_left = witness.knob(knobs::DELIVERIES_MAX) > 0 && witness.knob(knobs::REDRIVE) == 0;
        let is_sent_again = is_left && self.spec.knob(knobs::REDRIVE) > 0;
        if is_sent_again || !self.spec.retry.gives_up_like(&witness.retry) {
            return false;
        }
        self.scenario.map_or(&[][..], |card| &card.knobs).iter().all(|knob| {
            let needed = witness.knob(&knob.name);
            let is = self.spec.knob(&knob.name);
            if !knob.words.is_empty() && !picks_transfers(knob) {
                let is_aside = !cell.knobs.is_empty() && knob.name != ACKNOWLEDGED;
                return is_aside || needed == knob.default || is == needed;
            }
            // Of how many take part, as many as there are by default are enough; and where few are enough, so are more.
            let is_crowd = super::suggestions::is_crowd(&knob.name);
            let is_calmer = needed < is && is_crowd;
            if is < needed && is_crowd && !self.is_unused(&knob.name) {
                return false;
            }
            needed == knob.default || is == needed || is != knob.default || is_calmer
        })
    }

    /// Why an invariant held that is known to break; `None` unless the journal shows a reason.
    fn why_it_held(&self, cell: &Promise, is_met: bool) -> Option<String> {
        let stock = || self.seen.stock.values();
        if cell.invariant == no_oversell::CHECK.name && stock().all(|(units, requested)| requested <= units) {
            let (units, requested) = stock()
                .fold((0_i64, 0_i64), |sum, one| (sum.0.saturating_add(one.0), sum.1.saturating_add(one.1)));
            return Some(format!(
                "{TAKES_MORE}, since the buyers asked for only {requested} of the {units} in stock"
            ));
        }
        let reason = if self.seen.caveats.standing.would_break(&cell.invariant) {
            "the order that would break it needs manual repair, so the check skips it"
        } else if cell.invariant == no_event_lost::CHECK.name && self.seen.faults.left_letter().is_some() {
            "an unprocessed event is in the dead-letter queue, which does not count as lost"
        } else if is_met {
            return None;
        } else {
            TAKES_MORE
        };
        Some(reason.to_owned())
    }

    /// Whether a fault of this kind struck.
    pub fn struck(&self, kind: &str) -> bool {
        self.seen.struck.contains(&kind)
    }
}

/// Whether a counterexample uses a broker outage that outlasts the retries.
fn has_outage(witness: &Spec) -> bool {
    witness.knob(knobs::OUTAGE_MS) > 0
}

/// Whether a parameter says between which accounts money goes; one of that name without named values is an amount.
/// What breaks with some transfers may well break with others.
fn picks_transfers(knob: &Knob) -> bool {
    knob.name == knobs::ORDERS && !knob.words.is_empty()
}

/// A parameter and its value in words.
pub(super) fn set(knob: &Knob, value: u64) -> String {
    match knob.word(value) {
        Some(word) => format!("\u{201c}{}: {}\u{201d}", knob.label, word.title),
        None if value == 0 && !knob.zero.is_empty() => {
            format!("\u{201c}{}: {}\u{201d}", knob.label, knob.zero)
        }
        None if knob.max == 1 => {
            format!("\u{201c}{}\u{201d} {}", knob.label, if value == 1 { "on" } else { "off" })
        }
        None => {
            let one = (value == 1).then(|| knob.unit.strip_suffix('s')).flatten();
            let unit = one.filter(|one| *one != "m").unwrap_or(&knob.unit);
            format!("\u{201c}{}\u{201d} at {value} {unit}", knob.label).trim().to_owned()
        }
    }
}
