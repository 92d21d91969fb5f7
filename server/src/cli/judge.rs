//! `interleave judge`: recomputes a verdict from a journal file alone.

use lab::checks::Judge;
use lab::event::{Event, Header};
use lab::verdict::{Judgement, Verdict};

use super::arguments::JudgeArguments;
use super::exit::{Exit, Failure};
use super::soundness::Soundness;
use super::table::Beside;
use super::{journal, table, warn};

/// Judges the journal. The verdict that is written in it counts for nothing.
pub(super) fn judge(arguments: JudgeArguments) -> Result<Exit, Failure> {
    let mut judge = Judge::default();
    let mut header: Option<Header> = None;
    let mut written: Option<Verdict> = None;
    let mut cut: Option<String> = None;
    let mut soundness = Soundness::default();
    journal::read(&arguments.journal, |mut entry| {
        if let Event::Header(header) = &mut entry.event {
            complete(header);
        }
        judge.see(&entry);
        soundness.see(&entry);
        match entry.event {
            Event::Header(found) => header = header.take().or(Some(*found)),
            Event::Interrupted { reason } => cut = Some(reason),
            Event::Verdict(found) => written = Some(*found),
            _ => {}
        }
    })?;
    let header = header.ok_or_else(|| Failure::usage("The journal has no header."))?;
    check_version(&header)?;
    let verdict = judge.verdict();
    // A breach is proved by its own entries; that nothing broke, only by a journal that can be believed as a whole.
    if let Some(contradiction) = soundness.contradiction.filter(|_| !verdict.is_broken()) {
        return Err(Failure::usage(format!("The journal contradicts itself: {contradiction}.")));
    }
    let agrees = written.as_ref().map(|written| is_same(written, &verdict));
    match agrees {
        None => drop(cut.get_or_insert_with(|| "the journal ends before its verdict".into())),
        Some(false) if written.is_some_and(|written| rule_alike(&written, &verdict)) => warn(
            "The verdict that is written in this journal has the same rulings, and proves them by other entries.",
        ),
        Some(false) => warn(
            "The verdict that is written in this journal is another one: its entries do not bear it out.",
        ),
        Some(true) => {}
    }
    let beside = Beside { cut: cut.as_deref(), story: None, written_agrees: agrees };
    table::report(&header, &verdict, beside, &arguments.verdict)
}

/// A journal does not choose what it is judged by: what this catalog has for its scenario is judged, too.
fn complete(header: &mut Header) {
    let scenario =
        engine::scenarios::find(&header.spec.scenario).filter(|_| header.catalog == engine::catalog::VERSION);
    for name in scenario.map(|scenario| (scenario.about)().invariants).unwrap_or_default() {
        if !header.invariants.iter().any(|named| named == name) {
            warn(&format!("The journal's header leaves out {name}; it is judged all the same."));
            header.invariants.push(name.to_owned());
        }
    }
}

/// Whether two verdicts find each invariant broken as often, by whichever entries.
pub(super) fn rule_alike(one: &Verdict, other: &Verdict) -> bool {
    let ruled = |judgement: &Judgement| (judgement.invariant.clone(), judgement.ruling, judgement.count);
    one.judgements.iter().map(ruled).eq(other.judgements.iter().map(ruled))
}

/// Whether they also cite the same entries, in whatever words.
fn is_same(one: &Verdict, other: &Verdict) -> bool {
    let cited = |judgement: &Judgement| judgement.evidence.iter().map(|piece| piece.seq).collect::<Vec<_>>();
    rule_alike(one, other) && one.judgements.iter().map(cited).eq(other.judgements.iter().map(cited))
}

/// A journal of another version is refused; one of another catalog is judged, and that is said.
fn check_version(header: &Header) -> Result<(), Failure> {
    let (then, now) = (header.spec.version, lab::spec::VERSION);
    if then != now {
        return Err(Failure::usage(format!("The journal's spec has version {then}; it must be {now}.")));
    }
    let (then, now) = (&header.catalog, engine::catalog::VERSION);
    if then != now {
        warn(&format!("The catalog was {then}; now it is {now}."));
    }
    Ok(())
}
