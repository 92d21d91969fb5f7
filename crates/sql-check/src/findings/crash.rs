//! Shows a simulated crash as a real one: the counterexample ends there, with the rows that were committed.
//!
//! The session `crash` only notes what is committed at some moment, in the table `crash`, and the other sessions go on.
//! The invariants that read that table judge the crash, and the others judge the run without it.

use check_report::exercise::CRASH;

use super::activity::target;
use super::cause::committed_writes;
use super::judge::Judged;
use super::observed::{Finished, statement_of};
use crate::harness::Harness;
use crate::run::{Mode, Run};
use crate::syntax::statement::{Kind, Statement};
use crate::{Cause, CauseKind, Explanation, Failure};

/// Cuts a broken run at its crash, if only the crash breaks it. A run that is also wrong without the crash keeps its steps,
/// and loses the invariants that would blame the crash.
pub(super) async fn show(
    harness: &mut Harness<'_>,
    judged: &mut Judged,
    explanation: &mut Explanation,
) -> Result<(), Failure> {
    let script = harness.script;
    let Some(crash) = crash_step(harness, &judged.run) else { return Ok(()) };
    if !judged.ending.broken().iter().all(|name| script.is_about_crash(name)) {
        judged.ending.invariants.retain(|invariant| !script.is_about_crash(&invariant.name));
        return Ok(());
    }
    // A note that waited for a lock has seen a later moment.
    if judged.run.steps[crash].waits_for.is_some() {
        return Ok(());
    }
    let until_crash = run_until(harness, &judged.run, crash).await?;
    judged.ending.invariants.retain(|invariant| script.is_about_crash(&invariant.name));
    judged.ending.tables = harness.committed_rows().await;
    judged.ending.tables.retain(|table| table.name != CRASH);
    explanation.cause = cause(harness, &judged.run, crash, &until_crash);
    judged.run = until_crash;
    Ok(())
}

/// The first step of the session `crash`, if that session takes one look and writes only its own table.
fn crash_step(harness: &Harness<'_>, run: &Finished) -> Option<usize> {
    if run.choices.is_empty() {
        return None;
    }
    let crash = run.steps.iter().position(|step| step.session == CRASH)?;
    let own = run.steps.iter().filter(|step| step.session == CRASH);
    let mut statements = own.filter_map(|step| statement_of(harness.script, step));
    let is_note = |statement: &Statement| target(harness, statement).is_some_and(|table| table.word == CRASH);
    let first = statements.next()?;
    let only_watches = (first.kind == Kind::Read || is_note(first)) && statements.all(is_note);
    only_watches.then_some(crash)
}

/// Runs the steps up to the crash again. A write that would commit by itself only after the crash is left out, because
/// a reader would take it for done.
async fn run_until(harness: &mut Harness<'_>, run: &Finished, crash: usize) -> Result<Finished, Failure> {
    let is_unfinished = |index: usize| {
        let next = (index + 1..run.steps.len()).find(|later| run.mover(*later) == run.mover(index));
        let commits_later = next.is_some_and(|next| next > crash && run.steps[next].implicit);
        commits_later && run.steps[index].waits_for.is_none()
    };
    let mut again = Run::begin(harness, Mode::Scheduled).await?;
    for index in (0..crash).filter(|index| !is_unfinished(*index)).chain([crash]) {
        if again.sessions[run.mover(index)].can_move() {
            again.step(run.choices[index]).await?;
        }
    }
    Ok(Finished::of(again))
}

/// Names the first write that the crash prevented, among those to the tables that the crash reads.
fn cause(harness: &Harness<'_>, run: &Finished, crash: usize, until_crash: &Finished) -> Option<Cause> {
    let statements: Vec<Option<&Statement>> =
        run.steps.iter().map(|step| statement_of(harness.script, step)).collect();
    let look = statements[crash]?;
    let writes = committed_writes(harness, run, &statements).into_iter();
    writes.filter(|(_, commit)| *commit > crash).find_map(|(write, _)| {
        let session = &run.steps[write].session;
        let table = target(harness, statements[write]?)?;
        if table.word == CRASH || !look.tokens.iter().any(|token| token.text == table.word) {
            return None;
        }
        let last = until_crash.steps.iter().rposition(|step| step.session == *session)?;
        let sentence =
            format!("The crash stopped {session} before its write to `{}` was committed.", table.name);
        let steps = vec![last, until_crash.steps.len() - 1];
        Some(Cause::new(sentence, steps).with_kind(CauseKind::CrashBetweenCommits))
    })
}
