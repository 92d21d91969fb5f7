//! Checks invariants against a journal and produces the verdict.
//!
//! The checks are pure functions and know no strategy. One pass builds the [`history`], and each check is a
//! function of it. A check is one file and one line in [`ALL`].

mod accounts;
pub mod charges;
pub(crate) mod checkouts;
pub mod dependencies;
pub(crate) mod every_event_acted_upon;
pub(crate) mod every_request_answered;
pub(crate) mod final_view_correct;
pub mod history;
pub(crate) mod joint_limit_kept;
pub mod mail;
pub mod meter;
pub mod money_conserved;
pub(crate) mod no_aborted_read;
pub(crate) mod no_account_below_zero;
pub(crate) mod no_anti_dependency_cycle;
pub(crate) mod no_circular_flow;
pub(crate) mod no_dirty_write;
pub(crate) mod no_double_charge;
pub mod no_double_effect;
pub(crate) mod no_double_order;
pub(crate) mod no_event_lost;
pub(crate) mod no_intermediate_read;
pub(crate) mod no_lost_update;
pub(crate) mod no_lost_write;
pub(crate) mod no_missing_charge;
pub(crate) mod no_order_half_way;
pub(crate) mod no_oversell;
pub(crate) mod no_phantom;
pub(crate) mod no_predicate_phantom;
pub(crate) mod no_read_skew;
pub(crate) mod no_vanishing_transaction;
pub(crate) mod no_write_skew;
pub(crate) mod no_wrong_refusal;
pub(crate) mod nobody_charged_for_nothing;
pub(crate) mod none_applied_twice;
pub(crate) mod nothing_kept_unpaid;
pub(crate) mod order_kept_per_key;
pub mod outbox_drained;
mod shipments;
pub(crate) mod view_never_goes_back;

use crate::journal::event::{Entry, Event};
use crate::journal::verdict::{EVIDENCE_MAX, Evidence, Judgement, Ruling, Verdict};
use crate::spec::catalog::InvariantCard;
use history::History;
use meter::Meter;

/// An invariant and the function that checks it.
pub struct Check {
    /// The invariant's name.
    pub name: &'static str,
    /// Its title.
    pub title: &'static str,
    /// The name of a violation in a word or two, for a table cell.
    pub breach: &'static str,
    /// The exact rule, in a sentence.
    pub rule: &'static str,
    /// Checks a history against the rule.
    pub judge: fn(&History) -> Finding,
}

/// All checks, lab by lab, in the order in which verdicts show them.
pub const ALL: [&Check; 32] = [
    &no_lost_update::CHECK,
    &no_oversell::CHECK,
    &no_wrong_refusal::CHECK,
    &money_conserved::CHECK,
    &no_account_below_zero::CHECK,
    &joint_limit_kept::CHECK,
    &every_request_answered::CHECK,
    &no_order_half_way::CHECK,
    &nothing_kept_unpaid::CHECK,
    &nobody_charged_for_nothing::CHECK,
    &no_dirty_write::CHECK,
    &no_aborted_read::CHECK,
    &no_intermediate_read::CHECK,
    &no_circular_flow::CHECK,
    &no_vanishing_transaction::CHECK,
    &no_predicate_phantom::CHECK,
    &no_lost_write::CHECK,
    &no_read_skew::CHECK,
    &no_write_skew::CHECK,
    &no_anti_dependency_cycle::CHECK,
    &final_view_correct::CHECK,
    &view_never_goes_back::CHECK,
    &no_event_lost::CHECK,
    &none_applied_twice::CHECK,
    &no_double_charge::CHECK,
    &no_missing_charge::CHECK,
    &no_phantom::CHECK,
    &outbox_drained::CHECK,
    &order_kept_per_key::CHECK,
    &no_double_effect::CHECK,
    &no_double_order::CHECK,
    &every_event_acted_upon::CHECK,
];

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The result that the invariant requires.
    pub expected: String,
    /// The result that the journal shows.
    pub found: String,
    /// The number of violations.
    pub count: u64,
    /// The first violation. The last piece shows the damage; the others come most important first, and are dropped
    /// from the end if there are too many.
    pub evidence: Vec<Evidence>,
}

/// Returns the catalog's cards of all invariants.
pub fn cards() -> Vec<InvariantCard> {
    let card = |check: &&Check| InvariantCard {
        name: check.name.into(),
        title: check.title.into(),
        breach: check.breach.into(),
        rule: check.rule.into(),
    };
    ALL.iter().map(card).collect()
}

/// Judges entry by entry, so that a long journal need not be held.
#[derive(Debug, Default)]
pub struct Judge {
    invariants: Vec<String>,
    history: History,
    meter: Meter,
}

impl Judge {
    /// Observes the next entry. The header says which invariants will be judged.
    pub fn see(&mut self, entry: &Entry) {
        if let Event::Header(header) = &entry.event {
            self.invariants.clone_from(&header.invariants);
        }
        self.history.see(entry);
        self.meter.see(entry);
    }

    /// Returns the verdict on all entries seen.
    pub fn verdict(self) -> Verdict {
        let judgements = self.invariants.iter().map(|name| judgement(name, &self.history)).collect();
        let needs_a_person = checkouts::needs_a_person(&self.history);
        Verdict { judgements, metrics: self.meter.metrics(self.history.mail), needs_a_person }
    }
}

/// Judges a whole journal.
pub fn judge<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> Verdict {
    let mut judge = Judge::default();
    entries.into_iter().for_each(|entry| judge.see(entry));
    judge.verdict()
}

fn judgement(name: &str, history: &History) -> Judgement {
    let Some(check) = ALL.iter().find(|check| check.name == name) else {
        return undecided(
            name,
            "a check that this program knows",
            format!("this program has no check for {name}"),
        );
    };
    let finding = (check.judge)(history);
    // A violation counts even in an interrupted journal; only "holds" needs the final read.
    if finding.count == 0 && history.final_seq.is_none() {
        return undecided(name, FINAL_READ, "the journal ends before the final read".into());
    }
    Judgement {
        invariant: name.into(),
        ruling: if finding.count == 0 { Ruling::Holds } else { Ruling::Broken },
        expected: finding.expected,
        found: finding.found,
        count: finding.count,
        evidence: in_order(finding.evidence),
    }
}

/// Returns the most important pieces, each entry once, in journal order. The damage is always included.
fn in_order(mut evidence: Vec<Evidence>) -> Vec<Evidence> {
    let Some(damage) = evidence.pop() else { return evidence };
    let mut pieces = vec![damage];
    for piece in evidence {
        if pieces.len() < EVIDENCE_MAX && pieces.iter().all(|other| other.seq != piece.seq) {
            pieces.push(piece);
        }
    }
    pieces.sort_by_key(|piece| piece.seq);
    pieces
}

/// A saturating sum, since an edited journal may hold any number.
fn total(amounts: impl IntoIterator<Item = i64>) -> i64 {
    amounts.into_iter().fold(0, i64::saturating_add)
}

/// Adds an amount to a sum, saturating.
fn add(sum: &mut i64, amount: i64) {
    *sum = sum.saturating_add(amount);
}

/// The `expected` text of a check that is undecided because the journal ends early.
const FINAL_READ: &str = "a journal that includes the final read";

fn undecided(name: &str, expected: &str, why: String) -> Judgement {
    Judgement {
        invariant: name.into(),
        ruling: Ruling::Undecided,
        expected: expected.into(),
        found: why,
        count: 0,
        evidence: Vec::new(),
    }
}
