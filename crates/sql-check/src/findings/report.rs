//! Writes the report of a search.

use super::Findings;
use super::judge::Judged;
use crate::harness::Harness;
use crate::run::defaults::Defaults;
use crate::{Cause, Checked, ErrorExample, Journal, Report, ScriptError, Unfinished, Verdict};

impl Findings {
    /// It looks for causes, which takes a few more runs.
    pub(crate) async fn report(
        mut self,
        harness: &mut Harness<'_>,
        preemptions_covered: Option<usize>,
    ) -> Checked {
        self.prefer_serial_order(harness).await;
        self.add_doubts(harness.doubts());
        self.add_doubts(self.doubts_about_defaults(harness));
        let mut doubts: Vec<ScriptError> = self
            .doubts
            .iter()
            .cloned()
            .map(|(line, column, message)| ScriptError { line, column, message })
            .collect();
        // A search that stopped early may not have reached the runs in which something happens.
        if self.shortest.is_none() && self.incomplete.is_none() {
            doubts
                .extend(self.activity.doubts(harness).into_iter().map(|doubt| harness.script.locate(doubt)));
        }
        let ignored_columns = self.judge.serial.as_ref().map(|serial| serial.ignored_columns());
        let notes = self.notes(harness, &doubts);
        let journal = self.journal(harness);
        let mut shortest = self.shortest.take();
        let mut explanation = match &shortest {
            Some(shortest) => Some(self.judge.explain(harness, shortest).await),
            None => None,
        };
        let error_example = match (&shortest, self.failed.take()) {
            (Some(shortest), _) if shortest.race_error.is_some() => error_example(
                harness,
                shortest,
                explanation.as_ref().and_then(|explanation| explanation.cause.clone()),
            ),
            (_, Some(failed)) => {
                let cause = self.judge.cause(harness, &failed, |again| again.race_error.is_none()).await;
                error_example(harness, &failed, cause)
            }
            (_, None) => None,
        };
        if let Some((shortest, explanation)) = shortest.as_mut().zip(explanation.as_mut()) {
            self.judge.show_crash(harness, shortest, explanation).await;
        }
        let first_doubt = doubts.first().map(|doubt| format!("of line {}: {}", doubt.line, doubt.message));
        let incomplete_reason = self.incomplete.clone().or(first_doubt);
        let verdict = match (&shortest, &incomplete_reason) {
            (Some(_), _) => Verdict::Broken,
            (None, Some(_)) => Verdict::Undecided,
            (None, None) => Verdict::Holds,
        };
        let covered =
            preemptions_covered.filter(|_| shortest.is_none() && !self.has_unjudged && doubts.is_empty());
        let (run, ending) = shortest.map(|shortest| (shortest.run, shortest.ending)).unzip();
        let (counterexample, choices) = run.map(|run| (run.steps, run.choices)).unwrap_or_default();
        let report = Report {
            verdict,
            complete: incomplete_reason.is_none(),
            incomplete_reason,
            runs: self.runs,
            stress_runs: self.stress_runs,
            broken_runs: self.broken_runs,
            broken_invariants: ending.as_ref().map(|ending| ending.broken()).unwrap_or_default(),
            counterexample,
            choices,
            ending,
            database: harness.script.database,
            server: harness.scheduler.scratch.version(),
            sessions: harness.script.sessions.iter().map(|session| session.name.clone()).collect(),
            errors: self.errors,
            ignored_columns: ignored_columns.unwrap_or_default(),
            notes,
            final_states: self.states.into_iter().collect(),
            explanation,
            error_example,
            doubts,
            unfinished: self.incomplete.map(|reason| Unfinished { reason, preemptions_covered: covered }),
            assumptions: harness.script.assumptions.iter().map(|one| one.name().to_owned()).collect(),
        };
        Checked { report, journal }
    }

    /// A counterexample can happen whatever the other runs did, and also without SQLite's write lock.
    fn doubts_about_defaults(&self, harness: &Harness<'_>) -> Vec<ScriptError> {
        let mut defaults = match &self.shortest {
            Some(shortest) => Defaults { write_lock: None, ..shortest.run.defaults },
            None => self.defaults,
        };
        defaults.foreign_key = harness.unchosen_foreign_key.or(defaults.foreign_key);
        defaults.doubts().map(|doubt| harness.script.locate(doubt)).collect()
    }

    fn journal(&self, harness: &Harness<'_>) -> Option<Journal> {
        let Judged { run, ending, .. } = self.shortest.as_ref().or(self.first.as_ref())?;
        Some(Journal {
            script: harness.script.text.clone(),
            format: harness.script.format,
            foreign_keys_off: harness.has_foreign_keys_off(),
            database: harness.script.database,
            server: harness.scheduler.scratch.version(),
            sessions: harness.script.sessions.iter().map(|session| session.name.clone()).collect(),
            choices: run.choices.clone(),
            steps: run.steps.clone(),
            ending: Some(ending.clone()),
            written_verdict: Some(ending.verdict()),
        })
    }

    fn notes(&self, harness: &Harness<'_>, doubts: &[ScriptError]) -> Vec<String> {
        let mut notes = harness.notes();
        if self.shortest.as_ref().is_some_and(|shortest| shortest.run.late_lock.is_some()) {
            notes.push("The counterexample has a pause between a statement's snapshot and its try for a lock. The pause was simulated by waiting for that lock, so the run cannot be replayed.".into());
        } else if self.shortest.as_ref().is_some_and(|shortest| shortest.run.choices.is_empty()) {
            notes.push("The counterexample came from a run without the scheduler. Its statements overlapped, so it cannot be replayed.".into());
        }
        if self.shortest.is_some() && self.broken_runs == self.runs + self.stress_runs {
            notes
                .push("Every interleaving that ran is broken, also the sessions one after the other.".into());
        }
        if self.shortest.is_some() || self.incomplete.is_some() {
            let failing = self.activity.failing_sessions(harness);
            notes.extend(failing.iter().map(|name| {
                format!("Session {name} ended with an error in every run; check that this is intended.")
            }));
        } else if doubts.is_empty() {
            let idle = self.activity.idle_updates(harness);
            notes.extend(idle.iter().map(|line| {
                format!("The update on line {line} matched no row in any run; check that this is intended.")
            }));
        }
        if harness.script.invariants.is_empty() {
            notes.push("The script has no invariant, so the final tables were compared with those of serial orders. Values that were read are not compared.".into());
        }
        notes.push("Races inside one statement are not enumerated.".into());
        if self.had_several_waiters {
            notes.push(
                "Several sessions waited at once; the database chose the order in which they woke.".into(),
            );
        }
        // The setup's own SETs, which every dump has, do not reach the sessions.
        let setup = harness.script.setup.iter().filter(|statement| !statement.starts_with(&["set"]));
        let has_timeout = setup.chain(harness.script.statements()).any(|statement| {
            let sql = statement.sql.to_lowercase();
            ["lock_timeout", "lock_wait_timeout", "statement_timeout"].iter().any(|name| sql.contains(name))
        });
        if has_timeout {
            notes.push("The moments at which timeouts expire are not enumerated.".into());
        }
        if let Some(reason) = harness.conflicts.opaque.as_ref().filter(|_| harness.options.reduce) {
            notes.push(format!("All statements were taken to conflict, because {reason}."));
        }
        notes
    }
}

fn error_example(harness: &Harness<'_>, judged: &Judged, cause: Option<Cause>) -> Option<ErrorExample> {
    let uncaught = judged.race_error.as_ref()?;
    Some(ErrorExample {
        session: harness.script.sessions[uncaught.session].name.clone(),
        line: uncaught.line,
        code: uncaught.error.code.clone(),
        message: uncaught.error.message.clone(),
        steps: judged.run.steps.clone(),
        choices: judged.run.choices.clone(),
        cause,
    })
}
