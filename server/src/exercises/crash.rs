//! Ends a manual run at its simulated crash, as a check ends its counterexample there.
//!
//! The session `crash` only notes what is committed at some moment, in the table `crash`, and the other sessions go on.
//! So a run that is shown is cut at that step, and keeps only the invariants that read that table.

use check_report::exercise::CRASH;
use sql_check::{Failure, Interleaving, Options, Played, Pool, Script, Step};

use super::Exercise;

impl Exercise {
    /// Judges a manual run in which the crash has happened, by letting all sessions end. Other runs stay as they are.
    pub(super) async fn judge_crash(
        &self,
        played: Played,
        script: &Script,
        pool: &Pool,
        options: &Options,
    ) -> Result<Played, Failure> {
        let is_noted = |step: &Step| step.session == CRASH;
        let Some(crash) = played.interleaving.steps.iter().position(is_noted) else { return Ok(played) };
        let Interleaving { mut choices, mut steps, .. } = played.interleaving.clone();
        choices.truncate(crash + 1);
        steps.truncate(crash + 1);
        let committed = pool.play(script, options, &choices[..crash]).await?.rows;
        // On SQLite the note waits for an open write. Just before that write, the same rows were committed.
        let (mut ended, mut position) = (played, crash);
        while position > 0 && ended.interleaving.steps[position].waits_for.is_some() {
            position -= 1;
            ended = pool.play(script, options, &[&choices[..position], &choices[crash..]].concat()).await?;
        }
        // The limit on a run's steps ends this loop.
        while let Some(session) = ended.interleaving.next.first() {
            let longer = [&ended.interleaving.choices[..], &[*session]].concat();
            ended = pool.play(script, options, &longer).await?;
        }
        let mut ending = ended.interleaving.ending;
        if let Some(ending) = &mut ending {
            ending.invariants.retain(|invariant| script.is_about_crash(&invariant.name));
            ending.tables = committed;
            self.hide_grading_tables(&mut ending.tables);
        }
        if let Some(explanation) = &mut ended.explanation {
            explanation.cause = None;
        }
        let interleaving = Interleaving { choices, steps, next: Vec::new(), ending };
        let mut cut = Played::new(ended.database, ended.sessions, interleaving);
        cut.explanation = ended.explanation;
        Ok(cut)
    }
}
