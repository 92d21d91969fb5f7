//! Compares the guarantee for each invariant with the run's result.

mod untested_conditions;

use std::collections::BTreeMap;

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
use crate::spec::{Hardship, HardshipKind, Spec};
pub(super) use untested_conditions::{is_remedy, is_tried_with_crashes};

/// The most titles that one sentence lists.
const TITLES_MAX: usize = 4;

/// All promises about what the run was, each with its outcome; `cited` has the entries that the verdict cites.
pub(super) fn pledges(
    spec: &Spec,
    verdict: &Verdict,
    catalog: &Catalog,
    seen: &Seen,
    cited: &BTreeMap<u64, Entry>,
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
            judgement.evidence.iter().filter_map(|piece| cited.get(&piece.seq)).collect();
        let asked = Circumstances { spec, seen, scenario, card };
        let (outcome, text) = outcome(&asked, &cells, judgement, &evidence);
        let title = title(catalog, &judgement.invariant);
        Pledge { invariant: judgement.invariant.clone(), title, outcome, text }
    };
    verdict.judgements.iter().map(pledge).collect()
}

/// The title of an invariant; its name if the catalog has none.
pub(super) fn title(catalog: &Catalog, invariant: &str) -> String {
    catalog.invariant(invariant).map_or_else(|| invariant.to_owned(), |card| card.title.clone())
}

/// Titles in a list: `"No lost update" and "No oversell"`. Where there are too many, `others` says what the rest have in common
/// with them: `held`.
pub(super) fn titles<'a>(
    catalog: &Catalog,
    invariants: impl Iterator<Item = &'a str>,
    others: &str,
) -> String {
    let mut titles: Vec<String> =
        invariants.map(|name| format!("\u{201c}{}\u{201d}", title(catalog, name))).collect();
    if titles.len() > TITLES_MAX {
        titles.truncate(TITLES_MAX - 1);
        titles.push(format!("all the others that {others}"));
    }
    super::phrases::listed(&titles)
}

/// What the run was, as far as promises depend on it.
#[derive(Clone, Copy)]
pub(super) struct Circumstances<'a> {
    /// What was asked.
    pub spec: &'a Spec,
    /// What came.
    pub seen: &'a Seen,
    /// The scenario, for its knobs.
    pub scenario: Option<&'a ScenarioCard>,
    /// The strategy whose promises are asked for.
    pub card: Option<&'a StrategyCard>,
}

fn outcome(
    asked: &Circumstances<'_>,
    cells: &[&Promise],
    judgement: &Judgement,
    evidence: &[&Entry],
) -> (Kept, String) {
    let of = |value: PromiseValue| cells.iter().copied().find(|cell| cell.value == value);
    let keeps = of(PromiseValue::Holds).or_else(|| of(PromiseValue::Refused));
    let breaks = cells.iter().copied().filter(|cell| cell.value == PromiseValue::Breaks);
    let shown = |cell: &Promise| asked.shown(cell, evidence);
    let met = breaks.clone().filter(|cell| asked.meets(cell) && shown(cell) != Some(false));
    let met = met.max_by_key(|cell| (shown(cell), weight(cell)));
    match judgement.ruling {
        Ruling::Undecided => {
            let promised = match (keeps, breaks.clone().next()) {
                (Some(_), _) => "Promised to hold.",
                (None, Some(_)) => "Known to break.",
                (None, None) => "Nothing is promised.",
            };
            (Kept::Undecided, format!("{promised} Whether it did, the journal does not say."))
        }
        Ruling::Holds => held(asked, keeps, met, breaks.clone().next()),
        Ruling::Broken => broken(asked, keeps, met, breaks.clone().next(), evidence),
    }
}

/// How it begins what is said of an invariant that held by luck.
pub(super) const KNOWN_TO_BREAK: &str = "Known to break";

fn held(
    asked: &Circumstances<'_>,
    keeps: Option<&Promise>,
    met: Option<&Promise>,
    breaks: Option<&Promise>,
) -> (Kept, String) {
    let is_put_aside = met.is_some_and(|cell| cell.invariant == no_event_lost::CHECK.name)
        && asked.seen.mishaps.left_letter().is_some();
    let why = match met.and_then(|cell| cell.witness.as_ref()) {
        _ if met.or(breaks).is_some_and(|cell| asked.seen.caveats.standing.would_break(&cell.invariant)) => {
            "an order that would break it needs a person, and is not judged"
        }
        Some(witness) if has_outage(witness) => "nobody's attempts ran out in the outage",
        Some(witness) if !witness.hardships.is_empty() => "what came did no lasting harm",
        Some(witness) if asked.takes_an_order_alone(witness) && is_put_aside => {
            "an event that nobody handled lies with the dead letters, and that counts as no loss"
        }
        // Whoever died may have been on the way to it.
        Some(witness) if asked.takes_an_order_alone(witness) && !asked.struck("crash") => {
            "the steps came in an order that does no harm"
        }
        Some(witness) if asked.spec.knob(knobs::ANOMALY) != witness.knob(knobs::ANOMALY) => {
            "this run follows the script of another anomaly"
        }
        Some(witness) if !asked.has_same_transfers(witness) => {
            "to break it may take other transfers, or another order of the steps"
        }
        Some(_) => "chance and the order of the steps were kind",
        None => crate::spec::names::TAKES_MORE,
    };
    let departure = keeps.and_then(|cell| asked.departure(cell, &[]));
    match (keeps, met, breaks, departure) {
        (_, Some(cell), ..) | (None, None, Some(cell), _) => {
            (Kept::HeldThisTime, format!("{KNOWN_TO_BREAK}{}. It held this time: {why}.", under(cell)))
        }
        (Some(cell), _, _, Some(departure)) => {
            let text =
                format!("Promised to hold: {}. It held, though the promise was {departure}.", cell.premises);
            (Kept::HeldThisTime, text)
        }
        (Some(cell), ..) if cell.value == PromiseValue::Refused => {
            (Kept::Held, format!("The engine refuses rather than break it: {}. It held.", cell.premises))
        }
        (Some(cell), ..) => (Kept::Held, format!("Promised to hold: {}. It held.", cell.premises)),
        (None, None, None, _) => (Kept::NothingPromised, "Nothing is promised here. It held.".to_owned()),
    }
}

fn broken(
    asked: &Circumstances<'_>,
    keeps: Option<&Promise>,
    met: Option<&Promise>,
    breaks: Option<&Promise>,
    evidence: &[&Entry],
) -> (Kept, String) {
    if let Some(cell) = met {
        // With more trouble than the table's way has, it may have broken in another way.
        let is_its_way = asked.shown(cell, evidence) == Some(true) || !asked.has_more_trouble(cell);
        let by = if is_its_way { under(cell) } else { for_instance(cell) };
        return (Kept::Broke, format!("Known to break{by}. It broke."));
    }
    let cell = match (keeps, breaks) {
        (Some(cell), _) => cell,
        // The table's own way was not seen to be this run's, so nothing is said of it but that it is the table's.
        (None, Some(cell)) => {
            let by = for_instance(cell);
            return (Kept::Broke, format!("Not promised: this is known to break{by}. It broke."));
        }
        (None, None) => return (Kept::NothingPromised, "Nothing is promised here. It broke.".to_owned()),
    };
    let start = format!("Promised to hold: {}. It broke", cell.premises);
    match asked.departure(cell, evidence) {
        None => (
            Kept::Contradicted,
            format!(
                "{start}, and no premise was seen to be violated: this contradicts the promise. It is a bug, and worth a report with this run's journal."
            ),
        ),
        Some(departure) => (Kept::OutsideItsPremises, format!("{start}, but the promise was {departure}.")),
    }
}

/// The premises after what they are of; one word, as in the table of anomalies, says no more than that it breaks.
pub(super) fn under(cell: &Promise) -> String {
    if cell.premises.contains(' ') { format!(": {}", cell.premises) } else { String::new() }
}

/// The same, as one way among others.
fn for_instance(cell: &Promise) -> String {
    under(cell).replacen(':', ", for instance by:", 1)
}

/// How much trouble a cell's witness needs: the more, the closer it describes a run that has it all.
fn weight(cell: &Promise) -> usize {
    cell.witness.as_ref().map_or(0, |witness| witness.hardships.len() * 2 + witness.workload.len())
}

impl Circumstances<'_> {
    /// Whether the run had all the trouble with which a cell is known to break: each kind of hardship struck, a process
    /// before a step of the same name, and each setting of its witness that is not the default is not at its default here
    /// either. Where values have names it is this very value; and where a cell says which values it is about, its witness
    /// only keeps the others out of the way, but for when messages are acknowledged, which is trouble.
    pub fn meets(&self, cell: &Promise) -> bool {
        // A hand or a hardship makes one as well as the knob, whose own may come when the run is over.
        if cell.witness.as_ref().is_some_and(has_outage) {
            return self.struck("cut-broker");
        }
        self.may_meet(cell) && self.had(cell, |hardship| self.seen.mishaps.struck_at(hardship))
    }

    /// Whether the evidence of a breach shows that it came about in this way; `None` if it does not say.
    fn shown(&self, cell: &Promise, evidence: &[&Entry]) -> Option<bool> {
        let witness = cell.witness.as_ref().filter(|_| !evidence.is_empty())?;
        let has = |slot: Slot| evidence.iter().any(|entry| Slot::of(entry) == Some(slot));
        if witness.knob(knobs::SLOT_DROPPED_AT_MS) > 0 {
            return Some(has(Slot::Dropped));
        }
        // Whoever drops a slot has the next one made.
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
        // What an outsider spoils may show in what others do.
        let (outsider, _) = self.seen.outsider.as_ref().filter(|_| witness.knob(OUTSIDER) > 0)?;
        evidence.iter().any(|entry| entry.actor.as_ref() == Some(outsider)).then_some(true)
    }

    /// The same for another strategy under this bad luck. Its steps have other names, so it is enough that such a process
    /// was struck.
    pub fn would_meet(&self, cell: &Promise) -> bool {
        self.may_meet(cell) && self.had(cell, |hardship| self.seen.victims.contains(role(&hardship.at.actor)))
    }

    /// Whether each hardship of a cell's witness came; of those that strike a process, only such as are like it.
    fn had(&self, cell: &Promise, is_like_it: impl Fn(&Hardship) -> bool) -> bool {
        let is_of_process =
            |hardship: &Hardship| matches!(hardship.kind, HardshipKind::Crash | HardshipKind::Pause);
        let mut hardships = cell.witness.iter().flat_map(|witness| &witness.hardships);
        hardships.all(|hardship| {
            self.struck(hardship.name()) && (!is_of_process(hardship) || is_like_it(hardship))
        })
    }

    /// Whether the run is set so that nothing but bad luck is missing for that.
    pub fn may_meet(&self, cell: &Promise) -> bool {
        let Some(witness) = &cell.witness else { return false };
        // What breaks because nobody sends the dead letters again does not where somebody does.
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

    /// Whether another order of the run's steps is all that a witness has: under another script no order might break anything,
    /// and what comes by chance may never have come.
    fn takes_an_order_alone(&self, witness: &Spec) -> bool {
        let knobs = self.scenario.map_or(&[][..], |card| &card.knobs);
        let is_by_chance = |knob: &Knob| knob.unit == "%" && witness.knob(&knob.name) != knob.default;
        self.spec.knob(knobs::ANOMALY) == witness.knob(knobs::ANOMALY)
            && self.has_same_transfers(witness)
            && !knobs.iter().any(is_by_chance)
    }

    /// Whether money goes between the same accounts as in a witness.
    fn has_same_transfers(&self, witness: &Spec) -> bool {
        let knobs = self.scenario.map_or(&[][..], |card| &card.knobs);
        !knobs.iter().any(picks_transfers) || self.spec.knob(knobs::ORDERS) == witness.knob(knobs::ORDERS)
    }

    /// Whether a hardship of this kind struck anybody.
    pub fn struck(&self, kind: &str) -> bool {
        self.seen.struck.contains(&kind)
    }
}

/// Whether a witness breaks by an outage of the broker, in which somebody gives up.
fn has_outage(witness: &Spec) -> bool {
    witness.knob(knobs::OUTAGE_MS) > 0
}

/// Whether a knob says between which accounts money goes; one of that name without named values is an amount. What breaks with
/// some transfers may well break with others.
fn picks_transfers(knob: &Knob) -> bool {
    knob.name == knobs::ORDERS && !knob.words.is_empty()
}

/// A knob and its value in words.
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
