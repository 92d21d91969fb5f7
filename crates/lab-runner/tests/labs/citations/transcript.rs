//! Runs specs, checks their explanations, and collects the wording for one snapshot per test.

use std::fmt;

use lab_runner::LabRunner;
use model::explanation::SentenceKind;
use model::journal::event::Entry;
use model::spec::{Pace, Spec};
use serde_json::Value;

use super::explained::Explained;
use crate::explanations::check;
use crate::harness::{Folder, open_lab, run, run_at, spec, verdict};

impl Explained {
    /// Whether one sentence, of any kind, cites all these entries.
    pub(crate) fn cites_anywhere(&self, wanted: &str) -> bool {
        self.why.iter().any(|sentence| self.cites(sentence.kind, wanted))
    }
}

/// The explanations of a test's runs. Only scheduled runs belong in a snapshot: a live run differs each time.
pub(crate) struct Transcript {
    pub lab: LabRunner,
    _folder: Folder,
    render: fn(&Explained) -> String,
    explanations: Vec<String>,
}

impl Transcript {
    /// Collects the sentences on what happened.
    pub(crate) async fn new() -> Self {
        let (lab, _folder) = open_lab().await;
        Self { lab, _folder, render: Explained::why_text, explanations: Vec::new() }
    }

    /// Also collects the guarantees and the suggested runs.
    pub(crate) async fn full() -> Self {
        Self { render: Explained::full_text, ..Self::new().await }
    }

    /// Adds and returns the explanation of a journal; `label` heads it in the snapshot.
    pub(crate) fn add(&mut self, label: &str, entries: &[Entry]) -> Explained {
        let explanation = check(label, entries, &self.lab.catalog());
        let explanation = Explained { entries: entries.to_vec(), explanation };
        self.explanations.push(format!("# {label}\n{}", (self.render)(&explanation)));
        explanation
    }

    /// Runs an address below `/labs/`. Returns whether every invariant holds, and the explanation.
    pub(crate) async fn at(&mut self, address: &str) -> (bool, Explained) {
        let entries = run_at(&self.lab, &format!("/labs/{address}")).await;
        (verdict(&entries).holds(), self.add(address, &entries))
    }

    /// Runs an address, and checks that a sentence of this kind cites these entries; the list may be empty.
    pub(crate) async fn check(&mut self, address: &str, kind: SentenceKind, cited: &str) -> Explained {
        let (_, explanation) = self.at(address).await;
        assert!(explanation.cites(kind, cited), "{address}: no {kind:?} cites {cited}: {explanation:?}");
        explanation
    }

    /// Runs an address, and checks that a sentence of any kind cites these entries.
    pub(crate) async fn check_anywhere(&mut self, address: &str, cited: &str) {
        let (_, explanation) = self.at(address).await;
        assert!(explanation.cites_anywhere(cited), "{address}: nothing cites {cited}: {explanation:?}");
    }

    /// Runs the first suggestion of an explanation.
    pub(crate) async fn first_fix(&mut self, explanation: &Explained) -> (bool, Explained) {
        self.at(&explanation.next[0].address.trim_start_matches("/labs/").replace("%23", "#")).await
    }

    /// Runs a spec at instant pace.
    pub(crate) async fn of_spec(&mut self, spec: Spec) -> Explained {
        let label = format!("{}, {}, {}", spec.scenario, spec.strategy, spec.engine.store);
        let entries = run(&self.lab, Spec { pace: Pace::Instant, ..spec }).await;
        self.add(&label, &entries)
    }

    /// Runs a spec with these fields on a store; seeded, unless the fields name a schedule.
    pub(crate) async fn on(&mut self, store: &str, mut fields: Value) -> Explained {
        if fields.get("schedule").is_none() {
            fields["schedule"] = serde_json::json!({ "kind": "seeded" });
        }
        self.of_spec(spec(&self.lab, store, fields)).await
    }

    /// Runs a spec with these fields on SQLite.
    pub(crate) async fn of(&mut self, fields: Value) -> Explained {
        self.on("sqlite", fields).await
    }
}

impl fmt::Display for Transcript {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.explanations.join("\n"))
    }
}

/// Returns the entries that a verdict cites, each like `[10] buyer-1 paused`.
pub(crate) fn evidence(entries: &[Entry], invariant: &str) -> Vec<String> {
    let judged = verdict(entries).on(invariant).expect("it is judged");
    judged.evidence.iter().map(|piece| super::explained::describe(entries, piece.seq)).collect()
}

/// Renders what a verdict says about each invariant that it has evidence for, for a snapshot.
pub(crate) fn evidence_text(entries: &[Entry]) -> String {
    let mut lines = Vec::new();
    for judged in verdict(entries).judgements.iter().filter(|judged| !judged.evidence.is_empty()) {
        lines.push(format!("{:?} ({}): {}\n", judged.ruling, judged.invariant, judged.found));
        lines.extend(judged.evidence.iter().map(|piece| format!("    [{}] {}\n", piece.seq, piece.sentence)));
    }
    lines.concat()
}
