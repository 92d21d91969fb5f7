//! Lists the audit's findings, and splits its totals at the last time that a protection was switched on.

use std::collections::{BTreeSet, VecDeque};

use model::shop::{Anomalies, AnomalyKind, AuditSummary, Evidence, Finding, Fix};

use crate::state::progress::OrderFindings;

/// The most findings that are listed.
const FINDINGS_MAX: usize = 40;

#[derive(Default)]
pub(super) struct Ledger {
    fix: Option<Fix>,
    /// The last order that began before the fix.
    last_earlier_order: u64,
    pub earlier: Anomalies,
    pub new: Anomalies,
    pub repaired: Anomalies,
    /// The orders that lost events have left incomplete, until they are pruned.
    pub missing_events: BTreeSet<u64>,
    /// The orders that a repair or a replay has reopened, until they are audited again.
    in_repair: BTreeSet<u64>,
    /// The earlier order for which a replay has last repeated an effect. That damage is from after the fix.
    damaged_anew: Option<u64>,
    /// Newest first.
    findings: VecDeque<Line>,
}

/// A listed finding. Its evidence lasts as long as it does.
struct Line {
    finding: Finding,
    subject: Subject,
    evidence: Evidence,
}

/// The rows that a finding is about.
#[derive(PartialEq)]
enum Subject {
    Order(u64),
    Product(String),
}

impl Ledger {
    pub(super) fn is_new(&self, order: u64) -> bool {
        order > self.last_earlier_order
    }

    /// The totals in which an order's anomalies count.
    pub(crate) fn totals_of(&mut self, order: u64) -> &mut Anomalies {
        if self.is_new(order) { &mut self.new } else { &mut self.earlier }
    }

    pub(crate) fn list_for_order(&mut self, mut finding: Finding, evidence: Evidence, order: u64) {
        finding.is_new |= self.damaged_anew == Some(order);
        self.list(Line { finding, subject: Subject::Order(order), evidence });
    }

    /// Replaces or removes the finding about a product.
    pub(crate) fn list_for_product(&mut self, finding: Option<(Finding, Evidence)>, product: &str) {
        let subject = Subject::Product(product.to_owned());
        self.findings.retain(|line| line.subject != subject);
        if let Some((finding, evidence)) = finding {
            self.list(Line { finding, subject, evidence });
        }
    }

    /// Adds a line. A full list drops its oldest one, but keeps the newest line about each kind of anomaly, so that a
    /// frequent kind does not push a rare one out.
    fn list(&mut self, line: Line) {
        if self.findings.len() >= FINDINGS_MAX {
            let newest_about =
                |kind: &AnomalyKind| self.findings.iter().position(|listed| listed.finding.is_about(*kind));
            let kept: Vec<usize> = AnomalyKind::ALL.iter().filter_map(newest_about).collect();
            let oldest = (0..self.findings.len()).rfind(|index| !kept.contains(index));
            self.findings.remove(oldest.unwrap_or(0));
        }
        self.findings.push_front(line);
    }

    pub(super) fn evidence(&self, id: u64) -> Option<&Evidence> {
        self.findings.iter().map(|line| &line.evidence).find(|evidence| evidence.id == id)
    }

    /// Records whether an order's rows are right despite its lost events.
    pub(crate) fn set_lost_events_harmless(&mut self, order: u64, is_harmless: bool) {
        for Line { finding, subject, .. } in &mut self.findings {
            if finding.kind == AnomalyKind::LostEvents && *subject == Subject::Order(order) {
                finding.is_harmless = is_harmless;
            }
        }
    }

    pub(crate) fn expect_repair(&mut self, orders: &BTreeSet<u64>) {
        self.in_repair.extend(orders);
    }

    /// Counts the anomalies that a reopened order no longer has, and takes them off the list.
    pub(crate) fn count_repaired(&mut self, order: u64, before: OrderFindings, now: OrderFindings) {
        self.damaged_anew = None;
        if !self.in_repair.remove(&order) {
            return;
        }
        for ((kind, old), (_, new)) in before.counts().into_iter().zip(now.counts()) {
            *self.repaired.of_mut(kind) += old.saturating_sub(new);
            // A replay can ship or compensate an order again. That happens after the fix, even to an earlier order.
            let is_effect = matches!(kind, AnomalyKind::DoubleShipments | AnomalyKind::DoubleCompensations);
            if is_effect && new > old && !self.is_new(order) {
                *self.earlier.of_mut(kind) = self.earlier.of(kind).saturating_sub(new - old);
                *self.new.of_mut(kind) += new - old;
                self.damaged_anew = Some(order);
            }
            if new == 0 {
                self.findings
                    .retain(|line| line.finding.kind != kind || line.subject != Subject::Order(order));
            }
        }
    }

    pub(super) fn summary(&self) -> AuditSummary {
        let earlier = self.missing_events.range(..=self.last_earlier_order).count() as u64;
        AuditSummary {
            fix: self.fix.clone(),
            earlier: self.earlier,
            new: self.new,
            earlier_orders_missing_events: (earlier > 0).then_some(earlier),
            findings: self.findings.iter().map(|line| line.finding.clone()).collect(),
        }
    }

    pub(super) fn split(&mut self, fix: Fix, last_order: u64) {
        for kind in AnomalyKind::ALL {
            *self.earlier.of_mut(*kind) += std::mem::take(self.new.of_mut(*kind));
        }
        for line in &mut self.findings {
            line.finding.is_new = false;
        }
        self.fix = Some(fix);
        self.last_earlier_order = last_order;
    }
}
