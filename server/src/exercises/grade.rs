//! Grades a handler by checking it on every starting state, and plays the starter step by step.

use std::time::{Duration, Instant};

use check_report::exercise::Grade;
use sql_check::{
    Cause, CauseKind, Database, Failure, Options, Played, Pool, Report, Script, ScriptError, Step, Verdict,
};

use super::compose::{Composed, Draws};
use super::file::Block;
use super::{Exercise, Handler, Rules, redelivery};

/// The longest that one statement may run.
const STATEMENT_TIME_MAX: Duration = Duration::from_secs(2);
/// The time that slow statements may take together on one starting state. An ordinary handler has none.
const SLOW_TIME_MAX: Duration = Duration::from_secs(4);
/// The runs on one starting state of an exercise that bounds its preemptions.
pub(crate) const BOUNDED_RUNS_MAX: u64 = 1_000;

impl Exercise {
    /// Checks a handler on each starting state, up to the first that breaks. The time limit is for all of them.
    ///
    /// # Errors
    /// The handler's SQL does not run, the database cannot be used, or the work was cancelled before any result.
    pub async fn grade(&self, handler: &Handler, options: &Options) -> Result<Grade, Failure> {
        let pool = Pool::default();
        let result = self.grade_in(&pool, handler, options).await;
        pool.close().await;
        result
    }

    /// As [`Self::grade`], in the scratch databases of a pool.
    pub(crate) async fn grade_in(
        &self,
        pool: &Pool,
        handler: &Handler,
        options: &Options,
    ) -> Result<Grade, Failure> {
        if let Some(why) = &handler.needs_postgres {
            let mut grade = Grade::unsolved(unchecked(), self.about.state.clone());
            withhold(&mut grade, why.clone());
            grade.needs_postgres = true;
            return Ok(grade);
        }
        let mut grade = self.check_each_state(pool, handler, self.rules, options).await?;
        if self.rules == Rules::Sqlite {
            grade.may_need_sqlite = grade.solved && handler.may_need_sqlite();
        } else {
            apply_postgres_rules(&mut grade, handler);
        }
        if grade.solved {
            grade.answers = self.answers.iter().map(Block::titled).collect();
            grade.caveat.clone_from(&self.caveat);
        }
        Ok(grade)
    }

    async fn check_each_state(
        &self,
        pool: &Pool,
        handler: &Handler,
        rules: Rules,
        options: &Options,
    ) -> Result<Grade, Failure> {
        let (started, draws) = (Instant::now(), self.draw(&handler.canonical));
        let (mut worst, mut interleavings) = (None::<Grade>, 0);
        let (mut checked_states, mut preemptions_covered) = (0, None);
        let max_runs = self.preemptions.map_or(options.max_runs, |_| options.max_runs.min(BOUNDED_RUNS_MAX));
        for state in &self.states {
            let time_limit = options.time_limit.map(|limit| limit.saturating_sub(started.elapsed()));
            let is_undecided = worst.as_ref().is_some_and(|grade| grade.report.verdict != Verdict::Holds);
            let options = Options { time_limit, max_runs, ..self.search_options(options) };
            let composed = self.compose(state, handler, rules, &draws);
            let mut report = check(&composed, &options, pool).await?;
            let covered = self.accept_within_bound(&mut report);
            preemptions_covered = preemptions_covered.into_iter().chain(covered).min();
            if let Some(experiment) = redelivery::experiment(state, &report)
                && let Some(explanation) = report.explanation.as_mut().filter(|it| it.cause.is_none())
            {
                let once = self.compose(&experiment.state, handler, rules, &draws);
                // After a failed experiment the verdict stands without a cause.
                let again = check(&once, &options, pool).await;
                if again.is_ok_and(|again| again.verdict == Verdict::Holds) {
                    explanation.cause = Some(experiment.cause);
                }
            }
            if let Some(ending) = &mut report.ending {
                self.hide_grading_tables(&mut ending.tables);
            }
            let verdict = report.verdict;
            // After a doubt, a later state may still show a counterexample. A budget that is used up ends the attempt.
            let is_spent =
                verdict == Verdict::Undecided && report.unfinished.is_some() && report.doubts.is_empty();
            interleavings += report.runs;
            checked_states += 1;
            if worst.is_none() || verdict == Verdict::Broken || verdict == Verdict::Undecided && !is_undecided
            {
                worst = Some(Grade::unsolved(report, state.shown(&draws)));
            }
            if verdict == Verdict::Broken || is_spent {
                break;
            }
        }
        let mut grade = worst.ok_or(Failure::Cancelled)?;
        grade.interleavings = interleavings;
        grade.solved = checked_states == self.states.len() && grade.report.verdict == Verdict::Holds;
        (grade.runs_max, grade.preemptions_covered) =
            (max_runs, preemptions_covered.filter(|_| grade.solved));
        Ok(grade)
    }

    fn search_options(&self, options: &Options) -> Options {
        Options {
            statement_timeout: STATEMENT_TIME_MAX,
            fail_on_error: true,
            fail_on_deadlock: self.forbids_deadlocks,
            preemptions: self.preemptions,
            slow_time: Some(SLOW_TIME_MAX),
            // A grade must not depend on chance or on timing. The requests run one handler, so each of them closes a
            // deadlock in some interleaving, and is its victim there.
            stress_hidden_steps: false,
            try_each_victim: self.preemptions.is_none(),
            // A right guard, such as `status = 'pending'`, matches no row in a state whose order is already cancelled.
            allow_unmatched_updates: true,
            ..options.clone()
        }
    }

    /// Lets a search hold that has found nothing within the exercise's bound, and returns the preemptions that it covers.
    fn accept_within_bound(&self, report: &mut Report) -> Option<usize> {
        let covered = report.unfinished.as_ref()?.preemptions_covered?;
        (covered >= self.preemptions? && report.verdict == Verdict::Undecided).then(|| {
            report.verdict = Verdict::Holds;
            covered
        })
    }

    /// Runs these steps of the starter on the first starting state.
    ///
    /// # Errors
    /// As [`sql_check::play`].
    pub async fn play(&self, choices: &[usize], options: &Options) -> Result<Played, Failure> {
        let pool = Pool::default();
        let result = self.play_in(&pool, choices, options).await;
        pool.close().await;
        result
    }

    /// As [`Self::play`], in a scratch database of a pool.
    pub(crate) async fn play_in(
        &self,
        pool: &Pool,
        choices: &[usize],
        options: &Options,
    ) -> Result<Played, Failure> {
        let state = self.states.first().ok_or(Failure::Cancelled)?;
        let composed = self.compose(state, &self.handler(&self.starter.sql)?, self.rules, &Draws::default());
        let script = composed.parse()?;
        let playing = async {
            let played = pool.play(&script, options, choices).await?;
            self.judge_crash(played, &script, pool, options).await
        };
        let mut played = playing.await.map_err(|failure| composed.locate_failure(failure))?;
        composed.relocate_steps(&mut played.interleaving.steps);
        for line in played.next_lines.iter_mut().flatten() {
            *line = composed.handler_line(*line);
        }
        self.hide_grading_tables(&mut played.rows);
        if let Some(ending) = &mut played.interleaving.ending {
            self.hide_grading_tables(&mut ending.tables);
        }
        Ok(played)
    }

    /// Tests the exercise with its own handlers. An error of the script has its line in the file.
    ///
    /// On SQLite they run as they are written, and those that need PostgreSQL are left out.
    pub(super) async fn verify(&self, options: &Options) -> Result<(), Failure> {
        let pool = Pool::default();
        let result = self.verify_in(&pool, options).await;
        pool.close().await;
        result
    }

    async fn verify_in(&self, pool: &Pool, options: &Options) -> Result<(), Failure> {
        let check = async |block: &Block| -> Result<Option<Grade>, Failure> {
            let handler = self.own_handler(block)?;
            if handler.needs_postgres.is_some() {
                return Ok(None);
            }
            self.check_each_state(pool, &handler, Rules::Sqlite, options).await.map(Some)
        };
        for answer in &self.answers {
            let Some(grade) = check(answer).await? else { continue };
            if !grade.solved {
                let (state, report) = (grade.state.name, grade.report);
                let why = match report.broken_invariants.first() {
                    Some(invariant) => format!("it breaks {invariant:?}"),
                    None => format!(
                        "the check is undecided, because {}",
                        report.incomplete_reason.unwrap_or_default()
                    ),
                };
                return Err(answer.error(format!("this answer fails on the state {state:?}: {why}")).into());
            }
        }
        let needs_postgres =
            || self.starter.error("this handler needs PostgreSQL; add -- @database postgres");
        let starter = check(&self.starter).await?.ok_or_else(needs_postgres)?;
        if starter.report.verdict != Verdict::Broken || starter.state != self.about.state {
            return Err(self.starter.error("no interleaving of the first state breaks this handler").into());
        }
        for wrong in &self.wrong {
            if check(wrong).await?.is_some_and(|grade| grade.report.verdict != Verdict::Broken) {
                return Err(wrong
                    .error("this wrong fix breaks no invariant; add a state or an invariant")
                    .into());
            }
        }
        Ok(())
    }
}

/// Withdraws a verdict of SQLite that PostgreSQL might not share. A counterexample stands unless SQLITE_BUSY has a part
/// in it, because PostgreSQL can run the same steps.
fn apply_postgres_rules(grade: &mut Grade, handler: &Handler) {
    let was_busy = grade.report.counterexample.iter().any(is_busy);
    grade.has_late_begin = !handler.reliance.late_begins.is_empty();
    if let Some(doubt) = handler.reliance.doubt.as_ref().filter(|_| grade.solved || was_busy) {
        let message = format!("SQLite has a single writer, and your fix may rely on that: {}", doubt.message);
        withhold(grade, ScriptError { message, ..doubt.clone() });
        grade.may_need_sqlite = true;
        grade.needs_postgres = true;
    }
}

/// Makes a grade undecided, for this reason.
fn withhold(grade: &mut Grade, why: ScriptError) {
    let ran = &grade.report;
    grade.report = Report {
        incomplete_reason: Some(why.message.clone()),
        runs: ran.runs,
        server: ran.server.clone(),
        sessions: ran.sessions.clone(),
        doubts: vec![why],
        ..unchecked()
    };
    grade.solved = false;
}

/// The report of a check on SQLite that has not run.
fn unchecked() -> Report {
    Report {
        verdict: Verdict::Undecided,
        complete: false,
        incomplete_reason: None,
        runs: 0,
        stress_runs: 0,
        broken_runs: 0,
        broken_invariants: Vec::new(),
        counterexample: Vec::new(),
        choices: Vec::new(),
        ending: None,
        database: Database::Sqlite,
        server: Database::Sqlite.title().to_owned(),
        sessions: Vec::new(),
        errors: Vec::new(),
        ignored_columns: Vec::new(),
        notes: Vec::new(),
        final_states: Vec::new(),
        explanation: None,
        error_example: None,
        doubts: Vec::new(),
        unfinished: None,
        assumptions: Vec::new(),
    }
}

fn is_busy(step: &Step) -> bool {
    step.error.as_ref().is_some_and(|error| error.code == "SQLITE_BUSY")
}

/// Checks one state. The report and an error have the handler's lines.
async fn check(composed: &Composed, options: &Options, pool: &Pool) -> Result<Report, Failure> {
    let script = composed.parse()?;
    let report = match pool.check(&script, options).await {
        Err(Failure::Script(error)) if composed.is_in_invariant(&error) => {
            let without_invariants = composed.parse_without_invariants()?;
            first_interleaving(&script, &without_invariants, options, pool, error).await
        }
        result => result.map(|found| found.report),
    };
    let mut report = report.map_err(|failure| composed.locate_failure(failure))?;
    composed.relocate_steps(&mut report.counterexample);
    let busy_cause = busy_cause(&report);
    if let Some(explanation) = &mut report.explanation {
        // A session that only watches for a half-done write is not its cause, unless it stands for a crash.
        let is_fixed = |index: &usize| report.counterexample.get(*index).is_none_or(|step| step.line == 0);
        let is_crash = |cause: &Cause| cause.kind == Some(CauseKind::CrashBetweenCommits);
        explanation.cause.take_if(|cause| !is_crash(cause) && cause.steps.iter().any(is_fixed));
        explanation.cause = busy_cause.or(explanation.cause.take());
    }
    if let Some(example) = &mut report.error_example {
        example.line = composed.handler_line(example.line);
        composed.relocate_steps(&mut example.steps);
    }
    for doubt in &mut report.doubts {
        doubt.line = composed.handler_line(doubt.line);
        // A handler cannot have directives.
        doubt.message = sql_check::without_assumption(&doubt.message).to_owned();
    }
    // These sentences cite lines of the composed script.
    report.notes.clear();
    if let (None, Some(doubt)) = (&report.unfinished, report.doubts.first()) {
        report.incomplete_reason = Some(doubt.message.clone());
    }
    Ok(report)
}

/// The cause if a session has ended on SQLITE_BUSY. Its stale read is then not what went wrong.
fn busy_cause(report: &Report) -> Option<Cause> {
    let steps = &report.counterexample;
    let last_of = |session: &String| steps.iter().rposition(|step| step.session == *session && step.line > 0);
    let index = report.sessions.iter().filter_map(last_of).find(|index| is_busy(&steps[*index]))?;
    let sentence = format!(
        "{} gave up after SQLITE_BUSY: a transaction that has read cannot wait for SQLite's write lock.",
        steps[index].session
    );
    Some(Cause::new(sentence, vec![index]))
}

/// A check takes an invariant that is never true for a mistake in the script. In an exercise it means that the handler
/// does not do its work, so the first interleaving is the counterexample. If that one holds, `error` stands.
async fn first_interleaving(
    script: &Script,
    without_invariants: &Script,
    options: &Options,
    pool: &Pool,
    error: ScriptError,
) -> Result<Report, Failure> {
    let found = pool.check(without_invariants, &Options { max_runs: 1, ..options.clone() }).await?;
    let choices = found.journal.ok_or(Failure::Cancelled)?.choices;
    let played = pool.play(script, options, &choices).await?;
    if played.verdict != Some(Verdict::Broken) {
        return Err(error.into());
    }
    Ok(Report {
        verdict: Verdict::Broken,
        complete: false,
        incomplete_reason: Some("the search stopped after it found a counterexample".into()),
        broken_runs: 1,
        broken_invariants: played.broken_invariants,
        counterexample: played.interleaving.steps,
        choices,
        ending: played.interleaving.ending,
        explanation: played.explanation,
        error_example: None,
        doubts: Vec::new(),
        unfinished: None,
        assumptions: Vec::new(),
        ..found.report
    })
}
