//! Lists the audit's findings, and splits its totals at the last time that a protection was switched on.

use std::collections::VecDeque;

use lab::shop::{Anomalies, AnomalyKind, AuditSummary, Finding, Fix};

/// The most findings that are listed.
const FINDINGS_MAX: usize = 40;

#[derive(Default)]
pub struct Ledger {
    fix: Option<Fix>,
    /// The last order that began before the fix.
    last_earlier_order: u64,
    pub earlier: Anomalies,
    pub new: Anomalies,
    /// Newest first, each with its product if it is about the stock.
    findings: VecDeque<(Finding, Option<String>)>,
}

impl Ledger {
    pub fn is_new(&self, order: u64) -> bool {
        order > self.last_earlier_order
    }

    /// The totals in which an order's anomalies count.
    pub fn totals_of(&mut self, order: u64) -> &mut Anomalies {
        if self.is_new(order) { &mut self.new } else { &mut self.earlier }
    }

    /// Lists a finding. One about a product replaces the earlier one about it.
    pub fn list(&mut self, finding: Finding, product: Option<&str>) {
        self.findings.retain(|(_, other)| other.is_none() || other.as_deref() != product);
        self.findings.push_front((finding, product.map(str::to_owned)));
        self.findings.truncate(FINDINGS_MAX);
    }

    pub fn summary(&self) -> AuditSummary {
        let mut summary = AuditSummary::default();
        (summary.fix, summary.earlier, summary.new) = (self.fix.clone(), self.earlier, self.new);
        summary.findings = self.findings.iter().map(|(finding, _)| finding.clone()).collect();
        summary
    }

    pub fn split(&mut self, fix: Fix, last_order: u64) {
        for kind in AnomalyKind::ALL {
            *self.earlier.of_mut(*kind) += std::mem::take(self.new.of_mut(*kind));
        }
        self.findings.iter_mut().for_each(|(finding, _)| finding.is_new = false);
        (self.fix, self.last_earlier_order) = (Some(fix), last_order);
    }
}
