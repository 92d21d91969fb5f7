//! Decides the verdict of a search, and writes its report.

use schedule_search::{End, Search};
use sql_check::{Database, ScriptError, Unfinished, Verdict};

use super::budget::Budget;
use super::evaluator::RunEvaluator;
use super::findings::Finding;
use super::sampling::Sampled;
use super::saved::SavedRun;
use super::shown::Shown;
use super::{Attempt, evidence, notes};
use crate::judge::verdict::{Evidence, verdict};
use crate::report::doubt::{Doubt, Doubts, Reason};
use crate::report::{Bound, Method, Tested};
use crate::run::Runner;
use crate::step::ids::{ActorId, ProcessId};
use crate::world::World;

/// The verdict of a search and its reasons, from which the final report is written.
pub(super) struct Report<'a> {
    attempt: &'a Attempt,
    budget: &'a Budget,
    verdict: Verdict,
    doubts: Doubts,
    /// The limit that has stopped the search, with advice.
    limit: Option<String>,
}

impl<'a> Report<'a> {
    pub(super) fn decide(runner: &Runner<'_>, attempt: &'a Attempt, budget: &'a Budget) -> Self {
        let (world, mut doubts, mut limit) = (&*runner.world, Doubts::default(), None);
        match Stop::of(world, attempt, budget) {
            Some(Stop::Doubt(doubt)) => doubts.add(doubt),
            Some(Stop::Limit(reason)) => limit = Some(reason),
            None => {}
        }
        doubts.extend([&*attempt.doubts, &world.doubts, &runner.timing.doubts].concat());
        doubts.extend(evidence::refused_connections(world));
        let has_all_runs = attempt.end() == Some(End::Exhausted) || attempt.replayed.is_some();
        let verdict = verdict(&Evidence {
            violation: attempt.findings.shown().map(|finding| &finding.violation),
            is_complete: has_all_runs && attempt.is_over,
            doubts: &doubts,
        });
        if verdict == Verdict::Undecided && !doubts.is_empty() {
            let sql_error = world.testbed.fleet.sql_error().cloned();
            doubts.extend(sql_error.map(|(line, error)| Reason::SqlError(error).at(line)));
        }
        Self { attempt, budget, verdict, doubts, limit }
    }

    /// The verdict, and the reasons why the result is inconclusive or incomplete.
    pub(crate) fn into_verdict(self) -> (Verdict, Doubts) {
        (self.verdict, self.doubts)
    }

    /// Builds the final report. `sampled` is set if the results come from sampling instead of a search.
    pub(super) fn write(
        &self,
        evaluator: &RunEvaluator<'_>,
        sampled: Option<&Sampled>,
        preemptions: usize,
    ) -> Tested {
        let (world, findings) = (evaluator.world(), &self.attempt.findings);
        let (mut report, finding) = (self.outline(evaluator, sampled), findings.shown());
        let details = finding.map(|finding| {
            let shown = Shown::of(finding, sampled.and_then(Sampled::serial_run).or(evaluator.serial_run()));
            report.broken_invariants = shown.ending.broken();
            report.sessions = shown.sessions;
            report.counterexample = shown.steps;
            report.choices = shown.choices;
            report.ending = Some(shown.ending);
            report.explanation = Some(shown.explanation);
            shown.details
        });
        let replayable = finding.map(|finding| &finding.judged.record).filter(|record| !record.is_burst());
        let other_finding = findings.serial().filter(|_| findings.has_main());
        let [setup_ms, search_ms, total_ms] = self.budget.milliseconds();
        Tested {
            report,
            method: if sampled.is_some() { Method::Sampling } else { Method::Search },
            bound: bound(world, preemptions),
            details: details.unwrap_or_default(),
            setup_ms,
            search_ms,
            total_ms,
            is_confirmed: self.verdict == Verdict::Broken || finding.is_none(),
            waited_ms: findings
                .confirmed()
                .and_then(|found| found.violation.waited)
                .map(|time| time.as_millis() as u64),
            caveats: if self.verdict == Verdict::Holds {
                notes::caveats(world, &evaluator.runner.timing, self.attempt)
            } else {
                Vec::new()
            },
            also_broken: other_finding.map(also_broken).unwrap_or_default(),
            warnings: Vec::new(),
            connections_unwatched: world.guard.is_blind(),
            replay: self.attempt.replayed,
            saved_run: replayable.map(|record| SavedRun::write(record, &world.file)),
        }
    }

    fn outline(&self, evaluator: &RunEvaluator<'_>, sampled: Option<&Sampled>) -> sql_check::Report {
        let (world, attempt, verdict) = (evaluator.world(), self.attempt, self.verdict);
        let mut notes = if let Some(sampled) = sampled {
            sampled.notes(world, &attempt.findings, verdict)
        } else {
            let mut notes = notes::of_search(evaluator, attempt, verdict);
            let slowest_wait = evaluator.runner.timing.delays.advice(self.budget.elapsed());
            notes.extend(slowest_wait.filter(|_| verdict != Verdict::Broken));
            notes
        };
        let mut secrets = world.secrets_of_messages();
        if let Some(serial) = evaluator.serial_run() {
            secrets.learn_names(serial.steps());
        }
        let mut doubts: Vec<ScriptError> = self.doubts.iter().map(Doubt::to_error).collect();
        doubts.dedup();
        for doubt in doubts.iter_mut() {
            secrets.mask_message(&mut doubt.message);
        }
        for note in &mut notes {
            secrets.mask(note);
        }
        let first_doubt = doubts.first().map(|doubt| format!("of line {}: {}", doubt.line, doubt.message));
        let cut_short = (verdict == Verdict::Broken && (sampled.is_some() || attempt.pending() > 0))
            .then(|| "the search stops at the first counterexample".to_owned());
        let incomplete_reason = self.limit.clone().or(first_doubt).or(cut_short);
        let renamed_columns = evaluator.serial_orders().map(|orders| orders.comparison.renamed_columns());
        let covered = attempt.search.as_ref().and_then(Search::covered).filter(|_| doubts.is_empty());
        // A fault costs 1, so covering only cost 0 completes no preemption bound if faults are enabled.
        let covered = covered.filter(|cost| *cost > 0 || world.file.faults.is_empty());
        let limit = self.limit.clone().filter(|_| verdict == Verdict::Undecided);
        sql_check::Report {
            verdict,
            complete: incomplete_reason.is_none() && attempt.replayed.is_none(),
            incomplete_reason,
            runs: self.budget.runs(),
            stress_runs: self.budget.bursts(),
            broken_runs: u64::from(verdict == Verdict::Broken),
            broken_invariants: Vec::new(),
            counterexample: Vec::new(),
            choices: Vec::new(),
            ending: None,
            database: Database::Postgres,
            server: world.server.clone(),
            sessions: world.file.sessions.iter().map(|session| session.name.clone()).collect(),
            errors: attempt.observations.errors().to_vec(),
            ignored_columns: renamed_columns.unwrap_or_default(),
            notes,
            final_states: Vec::new(),
            explanation: None,
            error_example: None,
            doubts,
            unfinished: limit.map(|reason| Unfinished { reason, preemptions_covered: covered }),
            assumptions: world.file.assume.iter().map(|assumption| assumption.name().to_owned()).collect(),
        }
    }
}

enum Stop {
    /// The search hit a limit or was interrupted. The text tells the user which.
    Limit(String),
    Doubt(Doubt),
}

impl Stop {
    /// Why the search stopped early, or `None` if it did not.
    fn of(world: &World, attempt: &Attempt, budget: &Budget) -> Option<Self> {
        let reason = match attempt.end() {
            Some(End::Stopped(reason)) => reason,
            _ if attempt.was_cut_off => schedule_search::Reason::Time,
            _ if !attempt.is_over && attempt.doubts.is_empty() => schedule_search::Reason::Cancelled,
            _ => return None,
        };
        Some(match reason {
            schedule_search::Reason::Runs => Self::Limit(budget.advice_on_runs()),
            schedule_search::Reason::Time => Self::Limit(budget.advice_on_time(attempt.pending())),
            schedule_search::Reason::Branches => {
                Self::Limit("more branches were pending than the search can keep".into())
            }
            schedule_search::Reason::Stalled(_)
                if let Some(stall) = attempt.observations.most_frequent_stall() =>
            {
                Self::Doubt(stall.clone())
            }
            schedule_search::Reason::Diverged(name) => {
                let actor = world.cast.actors.get(ActorId::new(name.actor));
                let (name, process) =
                    actor.map_or(("an actor", ProcessId::FIRST), |actor| (&actor.name, actor.process));
                let reason = Reason::ReplaysDiverged { actor: name.into(), step: attempt.divergence.clone() };
                Self::Doubt(reason.at(world.line_of(process)))
            }
            schedule_search::Reason::Disturbed => {
                Self::Doubt(Reason::RunsDisturbed.at(world.cast.line_of_system()))
            }
            schedule_search::Reason::Cancelled => Self::Limit("it was interrupted".into()),
            schedule_search::Reason::Stalled(_) => Self::Limit("some runs stalled".into()),
            schedule_search::Reason::Unfinished => Self::Limit("it ended before all runs were made".into()),
            schedule_search::Reason::InvalidConflict => {
                Self::Limit("a run could not be analysed, which is a bug in Interleave".into())
            }
        })
    }
}

fn bound(world: &World, preemptions: usize) -> Bound {
    let faults = &world.file.faults;
    Bound {
        preemptions,
        faults: faults.iter().map(|fault| fault.name().to_owned()).collect(),
        preemptions_with_fault: (!faults.is_empty()).then(|| preemptions.saturating_sub(1)),
        short_batches: world.has_brokers(),
    }
}

fn also_broken(serial: &Finding) -> Vec<String> {
    let sentence = |name: String| {
        let result = serial.judged.ending.invariants.iter().find(|invariant| invariant.name == name);
        let returned = result.map(|result| result.returned.clone());
        let mut found = returned.filter(|returned| returned != "false").unwrap_or_default();
        serial.judged.record.secrets().mask(&mut found);
        let before_step = found.split(" in step ").next();
        let found = before_step.filter(|found| !found.is_empty()).map(|found| format!(": {found}"));
        format!("Even a run without a race breaks {name:?}{}.", found.unwrap_or_default())
    };
    serial.judged.ending.broken().into_iter().map(sentence).collect()
}
