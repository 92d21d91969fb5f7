//! `interleave judge`: recomputes a verdict from a journal file alone.

use model::checks::Judge;
use model::journal::event::{Event, Header};
use model::journal::verdict::{Judgement, Verdict};

use super::arguments::JudgeArguments;
use super::exit::{Exit, Failure};
use super::single_line::{self, warn};
use super::soundness::Soundness;
use super::table::RunDetails;
use super::{journal, table};

/// Recomputes the journal's verdict. The verdict stored in it is only compared with the result.
pub(super) fn judge(arguments: JudgeArguments) -> Result<Exit, Failure> {
    judge_file(&arguments).map_err(single_line::failure)
}

fn judge_file(arguments: &JudgeArguments) -> Result<Exit, Failure> {
    let mut judge = Judge::default();
    let mut header: Option<Header> = None;
    let mut written: Option<Verdict> = None;
    let mut interruption: Option<String> = None;
    let mut skipped = Vec::new();
    let mut soundness = Soundness::default();
    journal::read(&arguments.journal, |mut entry| {
        if let Event::Header(header) = &mut entry.event {
            add_missing_invariants(header);
        }
        judge.see(&entry);
        soundness.see(&entry);
        match entry.event {
            Event::Header(found) => header = header.take().or(Some(*found)),
            Event::Departed { .. } => skipped.push(entry),
            Event::Interrupted { reason } => interruption = Some(reason),
            Event::Verdict(found) => written = Some(*found),
            _ => {}
        }
    })?;
    let header = header.ok_or_else(|| Failure::usage("The journal has no header."))?;
    note_other_catalog(&header);
    let verdict = judge.verdict();
    // A violation is proved by its own entries. That everything holds needs a journal that is consistent as a whole.
    if let Some(contradiction) = soundness.contradiction.filter(|_| !verdict.is_broken()) {
        return Err(Failure::usage(format!("The journal contradicts itself: {contradiction}.")));
    }
    let agrees = written.as_ref().map(|written| is_same(written, &verdict));
    match agrees {
        None => drop(interruption.get_or_insert_with(|| "the journal ends before its verdict".into())),
        Some(false) if written.is_some_and(|written| have_same_rulings(&written, &verdict)) => {
            warn("The verdict stored in this journal has the same rulings, but cites other entries.")
        }
        Some(false) => warn("The verdict stored in this journal differs from the one that its entries give."),
        Some(true) => {}
    }
    // JSON escapes line breaks itself.
    let (header, verdict, interruption) = match arguments.verdict.json {
        true => (header, verdict, interruption),
        false => single_line::all_texts(&(header, verdict, interruption))?,
    };
    let beside = RunDetails {
        cut: interruption.as_deref(),
        explanation: None,
        written_agrees: agrees,
        entries: &skipped,
    };
    table::report(&header, &verdict, beside, &arguments.verdict)
}

/// Adds the scenario's invariants that the header leaves out, so that editing the header cannot hide a violation.
fn add_missing_invariants(header: &mut Header) {
    let scenario = lab_runner::content::scenarios::find(&header.spec.scenario)
        .filter(|_| header.catalog == lab_runner::content::catalog::VERSION);
    for name in scenario.map(|scenario| (scenario.about)().invariants).unwrap_or_default() {
        if !header.invariants.iter().any(|named| named == name) {
            warn(&format!("The journal's header leaves out {name}; it is checked anyway."));
            header.invariants.push(name.to_owned());
        }
    }
}

/// Whether two verdicts have the same rulings and counts.
pub(super) fn have_same_rulings(one: &Verdict, other: &Verdict) -> bool {
    let ruled = |judgement: &Judgement| (judgement.invariant.clone(), judgement.ruling, judgement.count);
    one.judgements.iter().map(ruled).eq(other.judgements.iter().map(ruled))
}

/// Whether two verdicts have the same rulings and also cite the same entries.
fn is_same(one: &Verdict, other: &Verdict) -> bool {
    let cited = |judgement: &Judgement| judgement.evidence.iter().map(|piece| piece.seq).collect::<Vec<_>>();
    have_same_rulings(one, other) && one.judgements.iter().map(cited).eq(other.judgements.iter().map(cited))
}

fn note_other_catalog(header: &Header) {
    let (then, now) = (&header.catalog, lab_runner::content::catalog::VERSION);
    if then != now {
        warn(&format!("The catalog was {then}; now it is {now}."));
    }
}
