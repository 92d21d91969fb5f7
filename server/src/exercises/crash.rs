//! Shows a simulated crash as a real one: the run ends there, with the rows that were committed.
//!
//! The session `crash` only notes what is committed at some moment, in the table `crash`, and the other sessions go on.
//! So a run that is shown is cut at that step, and keeps only the invariants that read that table.

use check_report::exercise::{CRASH, is_crash};
use sql_check::{
    Ending, Explanation, Failure, Interleaving, Options, Played, Pool, Report, Script, Step, Table,
};

use super::Exercise;

impl Exercise {
    /// Cuts a counterexample at its crash, if the crash breaks an invariant.
    pub(super) async fn cut_counterexample(
        &self,
        report: &mut Report,
        script: &Script,
        pool: &Pool,
        options: &Options,
    ) -> Result<(), Failure> {
        let Some(crash) = report.counterexample.iter().position(is_crash) else { return Ok(()) };
        let Some(before) = report.choices.get(..crash) else { return Ok(()) };
        let has_waited = report.counterexample[crash].waits_for.is_some();
        if has_waited || !report.broken_invariants.iter().any(|name| self.is_about_crash(name)) {
            return Ok(());
        }
        let committed = pool.play(script, options, before).await?.rows;
        report.broken_invariants.retain(|name| self.is_about_crash(name));
        report.counterexample.truncate(crash + 1);
        report.choices.truncate(crash + 1);
        self.cut_ending(report.ending.as_mut(), report.explanation.as_mut(), committed);
        Ok(())
    }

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
        self.cut_ending(ending.as_mut(), ended.explanation.as_mut(), committed);
        let interleaving = Interleaving { choices, steps, next: Vec::new(), ending };
        let mut cut = Played::new(ended.database, ended.sessions, interleaving);
        cut.explanation = ended.explanation;
        Ok(cut)
    }

    fn cut_ending(
        &self,
        ending: Option<&mut Ending>,
        explanation: Option<&mut Explanation>,
        committed: Vec<Table>,
    ) {
        if let Some(ending) = ending {
            ending.invariants.retain(|invariant| self.is_about_crash(&invariant.name));
            ending.tables = committed;
            self.hide_grading_tables(&mut ending.tables);
        }
        if let Some(explanation) = explanation {
            explanation.cause = None;
        }
    }

    /// Whether the invariant with this name reads the table of the crash.
    fn is_about_crash(&self, name: &str) -> bool {
        let mut named = self.invariants.iter().filter(|invariant| invariant.title == name);
        named.any(|invariant| {
            let mut words = invariant.sql.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            words.any(|word| word.eq_ignore_ascii_case(CRASH))
        })
    }
}
