//! Picks the cause and the fix out of a run's explanation, and fits their citations to a picture.

use model::explanation::{Explanation, GuaranteeCheck, GuaranteeOutcome, SentenceKind};
use model::journal::verdict::{Ruling, Verdict};
use serde::{Deserialize, Serialize};

use super::verdict::ruled;

/// Says that the faults which would test the strategy did not occur.
pub const UNTESTED: &str = "Nothing broke, but this run tested little.";

/// The sentences of an explanation that a story has. `[7]` in one of them cites entry 7.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reasons {
    /// Why the invariants broke. If none did: the faults, and what made them harmless.
    pub(super) causes: Vec<String>,
    /// Remarks on failures that break no invariant, and on anything that the run did not test or decide.
    pub(super) caveats: Vec<String>,
    pub(super) fix: Option<String>,
    /// Why a run that held does not show that its strategy is safe.
    pub(crate) doubt: Option<String>,
}

impl Reasons {
    /// Reads an explanation.
    pub fn of(explanation: &Explanation) -> Self {
        let texts = |kinds: &[SentenceKind]| -> Vec<String> {
            let sentences = explanation.why.iter().filter(|sentence| kinds.contains(&sentence.kind));
            sentences.map(|sentence| sentence.text.clone()).collect()
        };
        let causes = texts(&[SentenceKind::Cause]);
        if !causes.is_empty() {
            let fix = explanation.next.iter().find_map(|suggestion| suggestion.fix.clone());
            return Self { causes, fix, ..Self::default() };
        }
        Self {
            causes: texts(&[SentenceKind::Trouble, SentenceKind::Protection]),
            caveats: texts(&[SentenceKind::Caveat, SentenceKind::Untested, SentenceKind::Undecided]),
            fix: None,
            doubt: doubt(explanation).map(str::to_owned),
        }
    }

    /// Takes from each cause the finding that it begins with, which a story has below its headline.
    pub(super) fn without_repeating(mut self, verdict: &Verdict) -> Self {
        let shorten = |cause: &String| match SplitCause::of(cause, verdict) {
            None => Some(cause.clone()),
            Some(SplitCause { steps: "", .. }) => None,
            Some(SplitCause { anomaly, steps, .. }) => Some(format!("{anomaly}:{steps}")),
        };
        self.causes = self.causes.iter().filter_map(shorten).collect();
        self
    }
}

fn doubt(explanation: &Explanation) -> Option<&'static str> {
    let has = |kind| explanation.why.iter().any(|sentence| sentence.kind == kind);
    let begins_untested = explanation.why.first().is_some_and(|first| first.kind == SentenceKind::Untested);
    if explanation.guarantee.iter().any(GuaranteeCheck::is_known_to_break) {
        Some("Not guaranteed: another run can break it.")
    } else if explanation.guarantee.iter().any(|check| check.outcome != GuaranteeOutcome::Held) {
        Some("Not guaranteed with these settings.")
    } else if begins_untested && !has(SentenceKind::Caveat) {
        Some(UNTESTED)
    } else {
        None
    }
}

/// A cause that begins with its finding, as in `Lost update: 2 sold [13]. buyer-1 read 1 [5].`
pub struct SplitCause<'a> {
    /// The anomaly's name, without its colon.
    pub anomaly: &'a str,
    /// The finding, with its citation and its full stop.
    pub finding: &'a str,
    /// The sentences that follow, with their leading space. This may be empty.
    pub steps: &'a str,
}

impl<'a> SplitCause<'a> {
    /// Returns `None` unless the cause begins with exactly what was found for a broken invariant.
    pub fn of(cause: &'a str, verdict: &Verdict) -> Option<Self> {
        let is_citation = |letter: char| letter.is_ascii_digit() || " []".contains(letter);
        let (anomaly, rest) = cause.split_once(": ")?;
        let steps = ruled(verdict, Ruling::Broken).find_map(|judgement| {
            rest.strip_prefix(&judgement.found)?.trim_start_matches(is_citation).strip_prefix('.')
        })?;
        Some(Self { anomaly, finding: &rest[..rest.len() - steps.len()], steps })
    }
}

/// Replaces the cited entries by the numbers of their steps, and joins neighbours: `[5] [6]` may become `[1, 2]`. An
/// entry that the picture does not draw is not cited.
pub(super) fn citing_steps(text: &str, step_of: impl Fn(u64) -> Option<usize>) -> String {
    let mut pieces = text.split(" [");
    let mut told = pieces.next().unwrap_or_default().to_owned();
    let mut steps: Vec<String> = Vec::new();
    for piece in pieces {
        let citation = piece.split_once(']').and_then(|(seq, rest)| Some((seq.parse().ok()?, rest)));
        let Some((seq, rest)) = citation else {
            cite(&mut told, &mut steps);
            told += &format!(" [{piece}");
            continue;
        };
        let step = step_of(seq).map(|step| step.to_string());
        steps.extend(step.filter(|step| !steps.contains(step)));
        if !rest.is_empty() {
            cite(&mut told, &mut steps);
            told += rest;
        }
    }
    cite(&mut told, &mut steps);
    told
}

/// Appends the waiting steps as one citation.
fn cite(text: &mut String, steps: &mut Vec<String>) {
    if !steps.is_empty() {
        *text += &format!(" [{}]", std::mem::take(steps).join(", "));
    }
}
