//! An explanation with its journal, for assertions that do not depend on wording; the engine's tests include this file too.
//!
//! A test asserts facts: the kind of a sentence, the entries that it cites, the outcome of a guarantee, the strategy of a
//! suggested run. The wording goes into a snapshot. After a rewording, run the tests with `INSTA_UPDATE=always` and review
//! the diff.

use std::fmt;
use std::ops::Deref;

use model::explanation::{Explanation, GuaranteeCheck, Sentence, SentenceKind};
use model::journal::event::Entry;

/// An explanation and the journal that it explains.
pub(crate) struct Explained {
    pub entries: Vec<Entry>,
    pub explanation: Explanation,
}

impl Deref for Explained {
    type Target = Explanation;

    fn deref(&self) -> &Explanation {
        &self.explanation
    }
}

impl fmt::Debug for Explained {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "\n{}", self.full_text())
    }
}

/// An entry as `[10] buyer-1 paused`: its number, its actor if it has one, and its event.
pub(crate) fn describe(entries: &[Entry], seq: u64) -> String {
    let entry = entries.iter().find(|entry| entry.seq == seq).expect("the cited entry exists");
    let actor = entry.actor.as_deref().map(|actor| format!(" {actor}")).unwrap_or_default();
    format!("[{seq}]{actor} {}", entry.event.name())
}

impl Explained {
    /// The entries that a sentence cites, in the order of the journal.
    pub(crate) fn cited(&self, sentence: &Sentence) -> String {
        let mut seqs = sentence.entries.clone();
        seqs.sort_unstable();
        seqs.iter().map(|seq| describe(&self.entries, *seq)).collect::<Vec<_>>().join(", ")
    }

    /// The sentences of one kind.
    pub(crate) fn of_kind(&self, kind: SentenceKind) -> impl Iterator<Item = &Sentence> {
        self.why.iter().filter(move |sentence| sentence.kind == kind)
    }

    /// Whether the explanation has a sentence of this kind.
    pub(crate) fn has(&self, kind: SentenceKind) -> bool {
        self.of_kind(kind).next().is_some()
    }

    /// Whether one sentence of this kind cites all these entries.
    ///
    /// `wanted` is a list with commas. Each item has one or more parts of what [`describe`] gives: `paused`,
    /// `buyer-1 paused` or `[10] buyer-1 paused`. A part with a digit may also be a name in the entry, such as a message.
    pub(crate) fn cites(&self, kind: SentenceKind, wanted: &str) -> bool {
        let fits = |seq: u64, item: &str| {
            let described = describe(&self.entries, seq);
            let entry = self.entries.iter().find(|entry| entry.seq == seq);
            let json = serde_json::to_string(&entry).expect("JSON");
            let is_name = |part: &str| !part.starts_with('[') && part.contains(char::is_numeric);
            item.split(' ').all(|part| {
                described.split(' ').any(|has| has == part) || is_name(part) && json.contains(part)
            })
        };
        self.of_kind(kind).any(|sentence| {
            wanted.split_terminator(", ").all(|item| sentence.entries.iter().any(|seq| fits(*seq, item)))
        })
    }

    /// What the explanation says about the guarantee for an invariant.
    pub(crate) fn pledge(&self, invariant: &str) -> &GuaranteeCheck {
        self.guarantee.iter().find(|pledge| pledge.invariant == invariant).expect("the invariant is judged")
    }

    /// The strategy of each suggested run, in order. The comparison page is left out.
    pub(crate) fn fixes(&self) -> Vec<&str> {
        let runs = self.next.iter().filter(|step| step.address.starts_with("/labs/"));
        runs.map(|step| {
            let strategy = step.address.split(['?', '&']).find_map(|pair| pair.strip_prefix("strategy="));
            strategy.unwrap_or("the default")
        })
        .collect()
    }

    /// For a snapshot: every sentence on what happened, with its kind and the entries that it cites.
    pub(crate) fn why_text(&self) -> String {
        let line = |sentence: &Sentence| {
            let (kind, about) = (sentence.kind, sentence.about.join(", "));
            format!("{kind:?} ({about}): {}\n    cites {}\n", sentence.text, self.cited(sentence))
        };
        self.why.iter().map(line).collect()
    }

    /// For a snapshot: what happened, the guarantees and the suggested runs.
    pub(crate) fn full_text(&self) -> String {
        let mut lines = Vec::new();
        for pledge in &self.guarantee {
            lines.push(format!("{:?} ({}): {}\n", pledge.outcome, pledge.invariant, pledge.text));
        }
        for step in &self.next {
            lines.push(format!("Next: {}\n    {}\n    {}\n", step.title, step.text, step.address));
        }
        self.why_text() + &lines.concat()
    }
}
