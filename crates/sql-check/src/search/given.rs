//! Runs an interleaving whose choices are given.

use crate::findings::{Findings, Finished};
use crate::harness::Harness;
use crate::run::{Mode, Run, session_of};
use crate::session::Next;
use crate::{ERROR_INVARIANT, Failure, Interleaving, Journal, Played, Step};

/// Runs the given choices and no more. It also looks for the cause of a violation, which takes more runs.
pub(crate) async fn play(harness: &mut Harness<'_>, choices: &[usize]) -> Result<Played, Failure> {
    let findings = Findings::new(harness, false).await?;
    let mut run = Run::begin(harness, Mode::Scheduled).await?;
    for (number, session) in (1..).zip(choices) {
        take(&mut run, number, *session).await?;
    }
    let next = run.movable();
    let next_lines = run.next_lines();
    let finished = Finished::of(run);
    let mut played = findings.played(harness, finished, next, true).await?;
    if played.interleaving.ending.is_none() {
        played.rows = harness.committed_rows().await;
        played.next_lines = next_lines;
    }
    Ok(played)
}

/// Runs a journal's choices. A statement that committed by itself when the journal was written may now take two steps;
/// its commit is then taken at once, and left out of the result.
pub(crate) async fn replay(harness: &mut Harness<'_>, journal: &Journal) -> Result<Interleaving, Failure> {
    let mut invariants = journal.ending.iter().flat_map(|ending| &ending.invariants);
    let findings =
        Findings::new(harness, invariants.any(|invariant| invariant.name == ERROR_INVARIANT)).await?;
    let mut run = Run::begin(harness, Mode::Scheduled).await?;
    // For each step of this run: the journal's step that it is, or follows.
    let mut origins = Vec::new();
    for (index, session) in journal.choices.iter().enumerate() {
        take(&mut run, index + 1, *session).await?;
        origins.push(index);
        let lacks_commit = |run: &Run<'_, '_>, session: usize| {
            let later = journal
                .choices
                .iter()
                .zip(&journal.steps)
                .skip(index + 1)
                .find(|(other, _)| session_of(**other) == session);
            matches!(run.sessions[session].next, Next::Commit(_))
                && later.map_or(journal.ending.is_some(), |(_, step)| !step.implicit)
        };
        while let Some(session) = run.movable().into_iter().find(|session| lacks_commit(&run, *session)) {
            run.step(session).await?;
            origins.push(index);
        }
    }
    let next = run.movable();
    let finished = Finished::of(run);
    let played = findings.played(harness, finished, next, false).await?.interleaving;
    let own = played
        .steps
        .into_iter()
        .enumerate()
        .filter(|(index, _)| *index == 0 || origins[index - 1] != origins[*index]);
    let steps =
        own.map(|(_, step)| Step { resumed_after: step.resumed_after.map(|after| origins[after]), ..step });
    Ok(Interleaving { choices: journal.choices.clone(), steps: steps.collect(), ..played })
}

async fn take(run: &mut Run<'_, '_>, number: usize, choice: usize) -> Result<(), Failure> {
    let session = session_of(choice);
    if run.movable().contains(&session) {
        run.step(choice).await?;
        let missed =
            || Failure::Choice(format!("Step {number} cannot be taken: its deadlock had another victim."));
        return if std::mem::take(&mut run.harness.missed_victim) { Err(missed()) } else { Ok(()) };
    }
    let state = match (run.sessions.get(session), run.harness.script.sessions.get(session)) {
        (Some(state), Some(named)) if state.has_ended() => format!("{} has ended", named.name),
        (_, Some(named)) => format!("{} is waiting for a lock", named.name),
        _ => format!("there is no session {choice}"),
    };
    Err(Failure::Choice(format!("Step {number} cannot be taken: {state}.")))
}
