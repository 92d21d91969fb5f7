//! Explains each broken invariant: what went wrong, with its numbers, and the steps that led there.
//!
//! `steps` selects the entries, `repeats` traces why a message came twice, `context` words each step, and `remarks`
//! names a mechanism where the journal proves it. The steps are listed in order, without any further claim.

mod context;
mod remarks;
mod repeats;
mod steps;

use super::clause::Clause;
use super::excerpt::Excerpt;
use super::phrases::{capitalised, listed};
use super::{Sentence, SentenceKind};
use crate::checks;
use crate::journal::event::{Entry, Event, Text};
use crate::journal::verdict::{Judgement, Ruling, Verdict};
use crate::spec::Spec;
use crate::spec::catalog::Catalog;

/// Once the causes have this many words, further invariants get a headline only.
const WORDS_MAX: usize = 70;
/// The most clauses of one subject that share a sentence.
const JOINED_MAX: usize = 3;

/// The inputs from which a cause is traced.
#[derive(Clone, Copy)]
pub(super) struct CauseContext<'a> {
    pub spec: &'a Spec,
    pub catalog: &'a Catalog,
    pub excerpt: &'a Excerpt,
    /// The actor that bypassed the strategy, if one did.
    pub outsider: Option<&'a Text>,
}

/// One step of a cause.
struct CauseStep<'a> {
    entry: &'a Entry,
    clause: Clause,
    /// The sort key: twice the entry's `seq`, or an odd number to place it after another entry.
    position: u64,
}

/// Returns a sentence for each broken invariant. Invariants with the same evidence share one.
pub(super) fn sentences(run: CauseContext<'_>, verdict: &Verdict) -> Vec<Sentence> {
    let seqs = |judgement: &Judgement| judgement.evidence.iter().map(|piece| piece.seq).collect::<Vec<_>>();
    let mut causes: Vec<(Vec<u64>, Sentence)> = Vec::new();
    let mut notes = Vec::new();
    for judgement in verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken) {
        let cited = seqs(judgement);
        if let Some((_, cause)) = causes.iter_mut().find(|(other, _)| *other == cited) {
            cause.about.push(judgement.invariant.clone());
            continue;
        }
        let evidence: Vec<&Entry> = cited.iter().filter_map(|seq| run.excerpt.get(*seq)).collect();
        let links = steps::select(run, &evidence);
        let is_known =
            |link: &&CauseStep<'_>| causes.iter().any(|(_, cause)| cause.entries.contains(&link.entry.seq));
        let is_new = 2 * links.iter().filter(is_known).count() < links.len();
        let has_room = causes.iter().map(|(_, cause)| cause.words()).sum::<usize>() < WORDS_MAX;
        let about = vec![judgement.invariant.clone()];
        let mut parts = vec![headline(judgement, &evidence)];
        if is_new && has_room {
            let entries: Vec<&Entry> = links.iter().map(|link| link.entry).collect();
            parts.extend(narrate(&links));
            parts.extend(remarks::of(run, &judgement.invariant, &entries));
            let note = remarks::lost_cache(run, &entries);
            notes.extend(note.map(|text| Sentence::new(SentenceKind::Trouble, text, about.clone())));
        }
        causes.push((cited, Sentence::new(SentenceKind::Cause, parts.join(" "), about)));
    }
    causes.into_iter().map(|(_, cause)| cause).chain(notes).collect()
}

/// Returns a cause's first sentence, such as `Double charge: payment-1 was charged 2 times, 2000 cents instead of 1000
/// [12].`
fn headline(judgement: &Judgement, evidence: &[&Entry]) -> String {
    let check = checks::ALL.iter().find(|check| check.name == judgement.invariant);
    let mut name = check.map_or(judgement.invariant.as_str(), |check| check.breach).chars();
    let name: String = name.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(name).collect();
    let end = evidence
        .iter()
        .rfind(|entry| matches!(entry.event, Event::FinalRead { .. } | Event::ServiceRead { .. }));
    let seq = end.map(|end| end.seq).or(judgement.evidence.last().map(|piece| piece.seq));
    let citation = seq.map(|seq| format!(" [{seq}]")).unwrap_or_default();
    format!("{name}: {}{citation}.", judgement.found)
}

/// Lists the steps as sentences. Neighbours share a sentence if they have the same subject or the same predicate.
fn narrate(links: &[CauseStep<'_>]) -> Vec<String> {
    let mut sentences = Vec::new();
    let mut rest = links;
    while let [first, others @ ..] = rest {
        let Clause { subject, predicate } = &first.clause;
        let twin = others
            .first()
            .filter(|next| next.clause.predicate == *predicate && next.clause.subject != *subject);
        let (text, taken) = if let Some(twin) = twin {
            let (other, seqs) = (&twin.clause.subject, [first.entry.seq, twin.entry.seq]);
            let both = match predicate.strip_prefix("did not find") {
                Some(rest) => format!("Neither {subject} nor {other} found{rest}"),
                None => format!("{subject} and {other} both {predicate}"),
            };
            (format!("{both} [{}] [{}].", seqs[0], seqs[1]), 2)
        } else {
            let own = rest.iter().take(JOINED_MAX).take_while(|link| link.clause.subject == *subject);
            let own: Vec<String> =
                own.map(|link| format!("{} [{}]", link.clause.predicate, link.entry.seq)).collect();
            let text = match own.as_slice() {
                [one, next] if one.split(' ').next() == next.split(' ').next() => {
                    format!("{one}, then {next}")
                }
                _ => listed(&own),
            };
            (format!("{subject} {text}."), own.len())
        };
        sentences.push(capitalised(&text));
        rest = &rest[taken..];
    }
    sentences
}
