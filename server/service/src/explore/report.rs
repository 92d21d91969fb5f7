//! Writes the report of a search. This is the only place that says `holds`.

use script::{Checked, Database, Report, ScriptError, Unfinished, Verdict};
use search::{End, Reason, Search};

use super::Explorer;
use super::findings::Finding;
use super::saved::SavedRun;
use super::shown::Shown;
use crate::analysis::explain::has_overlap;
use crate::file::{FaultKind, error_at};
use crate::report::{Bound, Tested};
use crate::step::hash;

/// Why a search is incomplete.
enum Stop {
    /// The user can let it go further.
    Limit(String),
    Doubt(ScriptError),
}

impl Explorer<'_> {
    pub(super) fn report(&mut self) -> Tested {
        let end = self.attempt.search.as_ref().map(Search::end);
        let stop = match &end {
            Some(End::Stopped(reason)) => Some(self.stop_for(reason)),
            _ if !self.attempt.is_over && self.attempt.doubts.is_empty() => {
                Some(Stop::Limit("it was interrupted".into()))
            }
            _ => None,
        };
        let mut limit = None;
        match stop {
            Some(Stop::Limit(reason)) => limit = Some(reason),
            Some(Stop::Doubt(doubt)) => self.attempt.doubts.insert(0, doubt),
            None => {}
        }
        [self.runner.world.doubts.clone(), self.runner.timing.doubts.clone()]
            .concat()
            .into_iter()
            .for_each(|doubt| self.doubt(doubt));
        let world = &*self.runner.world;
        self.attempt.doubts.iter_mut().for_each(|doubt| world.secrets.mask(&mut doubt.message));

        let confirmed = self.attempt.finding.as_ref().or(self.attempt.serial_finding.as_ref());
        let is_done = end == Some(End::Exhausted) || self.attempt.replayed.is_some();
        let is_certain =
            self.attempt.is_over && self.attempt.doubts.is_empty() && self.attempt.unconfirmed.is_none();
        let verdict = match confirmed {
            Some(_) => Verdict::Broken,
            None if is_done && is_certain => Verdict::Holds,
            None => Verdict::Undecided,
        };
        let first_doubt =
            self.attempt.doubts.first().map(|doubt| format!("of line {}: {}", doubt.line, doubt.message));
        let has_more = self.attempt.search.as_ref().is_some_and(|search| search.pending() > 0);
        let cut_short = (verdict == Verdict::Broken && has_more)
            .then(|| "the search stops at the first counterexample".to_owned());
        let mut checked = Checked::from(self.outline(verdict, limit.clone().or(first_doubt).or(cut_short)));
        let covered =
            self.attempt.search.as_ref().and_then(Search::covered).filter(|_| self.attempt.doubts.is_empty());
        // With faults, a bound of 0 includes runs of cost 1.
        let covered = covered.filter(|cost| *cost > 0 || world.file.faults.is_empty());
        checked.unfinished =
            limit.filter(|_| verdict == Verdict::Undecided).map(|reason| Unfinished::new(reason, covered));
        checked.assumptions =
            world.file.assume.iter().map(|assumption| assumption.name().to_owned()).collect();
        checked.doubts.clone_from(&self.attempt.doubts);

        let finding = confirmed.or(self.attempt.unconfirmed.as_ref());
        let details = finding.map(|finding| {
            let shown = Shown::of(finding, self.baseline.as_ref().map(|baseline| &baseline.record));
            checked.report.broken_invariants = shown.ending.broken();
            checked.report.sessions = shown.sessions;
            checked.report.counterexample = shown.steps;
            checked.report.choices = shown.choices;
            checked.report.ending = Some(shown.ending);
            checked.explanation = Some(shown.explanation);
            shown.details
        });
        let replayable = finding.map(|finding| &finding.judged.record).filter(|record| !record.is_burst);
        Tested {
            checked,
            bound: self.bound(),
            details: details.unwrap_or_default(),
            setup_ms: self
                .first_run
                .map_or_else(|| self.started.elapsed(), |first| first - self.started)
                .as_millis() as u64,
            search_ms: self.busy.as_millis() as u64,
            total_ms: self.started.elapsed().as_millis() as u64,
            is_confirmed: confirmed.is_some() || finding.is_none(),
            also_broken: self
                .attempt
                .finding
                .as_ref()
                .and(self.attempt.serial_finding.as_ref())
                .map(also_broken)
                .unwrap_or_default(),
            warnings: Vec::new(),
            replay: self.attempt.replayed,
            saved_run: replayable.map(|record| SavedRun::write(record, &world.file)),
        }
    }

    /// The report without its counterexample.
    fn outline(&self, verdict: Verdict, incomplete_reason: Option<String>) -> Report {
        let serial = self.attempt.judge.as_ref().and_then(|judge| judge.serial.as_ref());
        Report {
            verdict,
            complete: incomplete_reason.is_none() && self.attempt.replayed.is_none(),
            incomplete_reason,
            runs: self.runs,
            stress_runs: self.bursts,
            broken_runs: u64::from(verdict == Verdict::Broken),
            broken_invariants: Vec::new(),
            counterexample: Vec::new(),
            choices: Vec::new(),
            ending: None,
            database: Database::Postgres,
            server: self.runner.world.server.clone(),
            sessions: self.runner.world.file.sessions.iter().map(|session| session.name.clone()).collect(),
            errors: self.attempt.errors.clone(),
            ignored_columns: serial.map(|serial| serial.comparison.renamed_columns()).unwrap_or_default(),
            notes: self.notes(),
            final_states: Vec::new(),
            journal: None,
        }
    }

    fn bound(&self) -> Bound {
        let (preemptions, faults) = (self.preemptions(), &self.runner.world.file.faults);
        Bound {
            preemptions,
            faults: faults.iter().map(|fault| fault.name().to_owned()).collect(),
            preemptions_with_fault: self
                .runner
                .world
                .file
                .has_faults()
                .then(|| preemptions.saturating_sub(1)),
            short_batches: self.runner.world.has_brokers(),
        }
    }

    fn stop_for(&self, reason: &Reason) -> Stop {
        let doubt = |cause: String| Stop::Doubt(error_at(self.runner.world.line_of(0), cause));
        match reason {
            Reason::Runs => Stop::Limit(format!(
                "the limit of {} runs was reached; raise it with --max-runs",
                self.options.max_runs
            )),
            Reason::Time => Stop::Limit(format!(
                "the limit of {:?} was reached; raise --max-time, or lower --preemptions",
                self.options.max_time
            )),
            Reason::Branches => {
                Stop::Limit("more branches were pending than the search can keep; lower --preemptions".into())
            }
            Reason::Stalled(cause) => {
                let (line, message) = cause.split_once(':').unwrap_or(("1", cause));
                Stop::Doubt(error_at(line.parse().unwrap_or(1), message))
            }
            Reason::Diverged(name) => {
                let actor =
                    self.runner.world.cast.actors.get(name.actor).map_or("an actor", |actor| &actor.name);
                let step =
                    self.attempt.divergence.as_ref().map(|step| format!(" at `{step}`")).unwrap_or_default();
                doubt(format!(
                    "replays diverged{step}: after the same steps, {actor} did something else. Switch off caches that hold \
                     data, timers, and choices by chance"
                ))
            }
            Reason::Disturbed => doubt(
                "a run was disturbed by a timer each time that it was made; switch timers off for the test"
                    .into(),
            ),
            _ => Stop::Limit("it was interrupted".into()),
        }
    }

    fn notes(&self) -> Vec<String> {
        let (world, attempt) = (&*self.runner.world, &self.attempt);
        let finding = attempt
            .finding
            .as_ref()
            .or(attempt.serial_finding.as_ref())
            .map(|finding| &finding.judged.record);
        let mut notes = [world.guard_notes(), world.notes.clone(), world.broker_notes()].concat();
        let mut add = |applies: bool, note: &str| notes.extend(applies.then(|| note.to_owned()));
        add(
            finding.is_some_and(|record| record.is_serial() && !has_overlap(&record.steps)),
            if world.file.sessions.is_empty() {
                "No jobs overlap in this run, and it has no fault. --verbose shows what the workers printed."
            } else {
                "No requests overlap in this run, and it has no fault."
            },
        );
        add(
            finding.is_none() && world.file.faults.contains(&FaultKind::Expire) && !world.has_brokers(),
            "Leases got older by at most 5 hours.",
        );
        match finding
            .filter(|record| record.is_burst)
            .map(|record| record.variation.shares_one_process || world.cast.service_processes == 1)
        {
            Some(true) => add(
                true,
                "A burst found this, with all sessions in one process. Look for a connection or a variable that its requests share.",
            ),
            Some(false) => add(
                true,
                "A burst found this, and no scheduled run did. Look for a race inside one statement, function or trigger.",
            ),
            None => {}
        }
        add(
            world.restarts_for_each_run,
            "The processes remember earlier runs in their memory, so they were restarted for each run. Replicas do not share that memory.",
        );
        let has_polls = world.router.background.rounds.iter().any(|round| round.has_worked);
        add(
            has_polls && finding.is_none(),
            "Background work was scheduled like the requests, one job at a time in each process.",
        );
        add(
            world.router.background.rounds.is_empty()
                && !world.has_brokers()
                && world.file.settle.is_none()
                && finding.is_none_or(|record| !record.is_concurrent),
            "No poller was seen. One that takes over two seconds may be missed; shorten its interval, or set settle_ms.",
        );
        add(
            world.file.shares_processes() && finding.is_none(),
            "Sessions shared a process, so its memory may have protected them. Test without the key processes too.",
        );
        if let Some(serial) = attempt.judge.as_ref().and_then(|judge| judge.serial.as_ref()) {
            add(
                true,
                "The file has no invariant, so statuses and final rows were compared with those of serial orders. Response bodies and calls are not compared.",
            );
            notes.extend(serial.refused.map(|((session, index), status)| {
                let title = world.file.program(session).requests[index].title();
                format!("{title} can be refused with {status} when it loses a race. It then changes nothing, so it was left out of the comparison.")
            }));
        }
        if let Some(table) = attempt.activity.unattended_queue(world).filter(|_| finding.is_none()) {
            notes.push(format!(
                "Nothing took up the rows of {table}, so no relay or worker of that table was tested."
            ));
        }
        let is_exhausted = attempt.search.as_ref().is_some_and(|search| search.end() == End::Exhausted);
        for fault in world
            .file
            .faults
            .iter()
            .filter(|fault| is_exhausted && !attempt.struck.contains(&hash(fault.name())))
        {
            notes.push(format!("The fault {} found nothing to strike in any run.", fault.name()));
        }
        if attempt.doubts.is_empty() {
            notes.extend(
                world.other_connections().map(|others| format!("Not scheduled and not reset: {others}.")),
            );
        }
        notes.iter_mut().for_each(|note| world.secrets.mask(note));
        notes
    }
}

fn also_broken(serial: &Finding) -> Vec<String> {
    let sentence = |name: String| {
        let result = serial.judged.ending.invariants.iter().find(|invariant| invariant.name == name);
        let mut found = result
            .map(|result| result.returned.clone())
            .filter(|returned| returned != "false")
            .unwrap_or_default();
        serial.judged.record.secrets.mask(&mut found);
        let found = found
            .split(" in step ")
            .next()
            .filter(|found| !found.is_empty())
            .map(|found| format!(": {found}"));
        format!("Even one request after another breaks {name:?}{}.", found.unwrap_or_default())
    };
    serial.judged.ending.broken().into_iter().map(sentence).collect()
}
