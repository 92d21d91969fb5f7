//! Writes the report of a search.

use script::{Checked, Database, Report, ScriptError, Unfinished, Verdict};
use search::{End, Search};

use super::Explorer;
use super::findings::Finding;
use super::listeners::assigned_consumers;
use super::saved::SavedRun;
use super::shown::Shown;
use crate::analysis::explain::has_overlap;
use crate::file::FaultKind;
use crate::judge::verdict::{Evidence, verdict};
use crate::report::doubt::{Doubt, Doubts, Reason, span};
use crate::report::secrets::Secrets;
use crate::report::{Bound, Method, Tested};
use crate::step::hash;

/// Why a search is incomplete.
enum Stop {
    /// The user can let it go further.
    Limit(String),
    Doubt(Doubt),
}

impl Explorer<'_> {
    /// None if the search has come to its end.
    fn stop(&self) -> Option<Stop> {
        match self.attempt.search.as_ref().map(Search::end) {
            Some(End::Stopped(reason)) => Some(self.stop_for(&reason)),
            _ if self.attempt.was_cut_off => Some(self.stop_for(&search::Reason::Time)),
            _ if !self.attempt.is_over && self.attempt.doubts.is_empty() => {
                Some(Stop::Limit("it was interrupted".into()))
            }
            _ => None,
        }
    }

    /// The verdict, and the doubts that the report lists.
    pub(super) fn decide(&self) -> (Verdict, Doubts) {
        let (world, attempt, mut doubts) = (&*self.runner.world, &self.attempt, Doubts::default());
        if let Some(Stop::Doubt(doubt)) = self.stop() {
            doubts.add(doubt);
        }
        doubts.extend([&*attempt.doubts, &world.doubts, &self.runner.timing.doubts].concat());
        let finding =
            attempt.finding.as_ref().or(attempt.serial_finding.as_ref()).or(attempt.unconfirmed.as_ref());
        let has_all_runs =
            attempt.search.as_ref().map(Search::end) == Some(End::Exhausted) || attempt.replayed.is_some();
        let verdict = verdict(&Evidence {
            violation: finding.map(|finding| &finding.violation),
            is_complete: has_all_runs && attempt.is_over,
            doubts: &doubts,
        });
        if verdict == Verdict::Undecided && !doubts.is_empty() {
            let sql_error = world.rig.fleet.sql_error().cloned();
            doubts.extend(sql_error.map(|(line, error)| Reason::SqlError(error).at(line)));
        }
        (verdict, doubts)
    }

    pub(super) fn report(&mut self) -> Tested {
        let (verdict, doubts) = self.decide();
        let limit = match self.stop() {
            Some(Stop::Limit(reason)) => Some(reason),
            _ => None,
        };
        let world = &*self.runner.world;
        let mut doubts: Vec<ScriptError> = doubts.iter().map(Doubt::to_error).collect();
        let secrets = self.secrets();
        doubts.iter_mut().for_each(|doubt| secrets.mask(&mut doubt.message));
        let confirmed = self.attempt.finding.as_ref().or(self.attempt.serial_finding.as_ref());
        let first_doubt = doubts.first().map(|doubt| format!("of line {}: {}", doubt.line, doubt.message));
        let has_more =
            self.sampled.is_some() || self.attempt.search.as_ref().is_some_and(|search| search.pending() > 0);
        let cut_short = (verdict == Verdict::Broken && has_more)
            .then(|| "the search stops at the first counterexample".to_owned());
        let mut checked = Checked::from(self.outline(verdict, limit.clone().or(first_doubt).or(cut_short)));
        let covered = self.attempt.search.as_ref().and_then(Search::covered).filter(|_| doubts.is_empty());
        // With faults, a bound of 0 includes runs of cost 1.
        let covered = covered.filter(|cost| *cost > 0 || world.file.faults.is_empty());
        checked.unfinished =
            limit.filter(|_| verdict == Verdict::Undecided).map(|reason| Unfinished::new(reason, covered));
        checked.assumptions =
            world.file.assume.iter().map(|assumption| assumption.name().to_owned()).collect();
        checked.doubts = doubts;

        let finding = confirmed.or(self.attempt.unconfirmed.as_ref());
        let details = finding.map(|finding| {
            let sampled = self.sampled.as_ref().and_then(|sampled| sampled.serial.as_ref());
            let shown =
                Shown::of(finding, sampled.or(self.baseline.as_ref().map(|baseline| &baseline.record)));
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
            method: if self.sampled.is_some() { Method::Sampling } else { Method::Search },
            bound: self.bound(),
            details: details.unwrap_or_default(),
            setup_ms: self
                .first_run
                .borrow()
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
            connections_unwatched: world.guard.is_blind(),
            replay: self.attempt.replayed,
            saved_run: replayable.map(|record| SavedRun::write(record, &world.file)),
        }
    }

    /// The test's secrets, with the names that the first run has shown.
    fn secrets(&self) -> Secrets {
        let mut secrets = self.runner.world.secrets.clone();
        self.baseline.iter().for_each(|baseline| secrets.learn_names(&baseline.record.steps));
        secrets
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
            notes: self.sampling_notes(verdict).unwrap_or_else(|| self.notes(verdict)),
            final_states: Vec::new(),
            journal: None,
        }
    }

    fn bound(&self) -> Bound {
        let (preemptions, faults) = (self.preemptions(), &self.runner.world.file.faults);
        Bound {
            preemptions,
            faults: faults.iter().map(|fault| fault.name().to_owned()).collect(),
            preemptions_with_fault: (!faults.is_empty()).then(|| preemptions.saturating_sub(1)),
            short_batches: self.runner.world.has_brokers(),
        }
    }

    fn stop_for(&self, reason: &search::Reason) -> Stop {
        let doubt = |reason: Reason| Stop::Doubt(reason.at(self.runner.world.cast.line_of_system()));
        match reason {
            search::Reason::Runs => Stop::Limit(format!(
                "the limit of {} runs was reached; raise it with --max-runs",
                self.options.max_runs
            )),
            search::Reason::Time => Stop::Limit(format!(
                "the limit of {:?} was reached; raise --max-time, or lower --preemptions{}",
                self.options.max_time,
                self.time_still_needed().unwrap_or_default()
            )),
            search::Reason::Branches => {
                Stop::Limit("more branches were pending than the search can keep; lower --preemptions".into())
            }
            search::Reason::Stalled(_)
                if let Some((stall, _)) =
                    self.attempt.stalls.iter().rev().max_by_key(|(_, count)| *count) =>
            {
                Stop::Doubt(stall.clone())
            }
            search::Reason::Diverged(name) => {
                let actor = self.runner.world.cast.actors.get(name.actor);
                let (name, process) = actor.map_or(("an actor", 0), |actor| (&actor.name, actor.process));
                let reason =
                    Reason::ReplaysDiverged { actor: name.into(), step: self.attempt.divergence.clone() };
                Stop::Doubt(reason.at(self.runner.world.line_of(process)))
            }
            search::Reason::Disturbed => doubt(Reason::RunsDisturbed),
            _ => Stop::Limit("it was interrupted".into()),
        }
    }

    /// How long the runs that are known to be pending would take, as a sentence without its full stop.
    fn time_still_needed(&self) -> Option<String> {
        let pending = u32::try_from(self.attempt.search.as_ref()?.pending()).ok()?;
        let each = self.busy.checked_div(u32::try_from(self.runs).ok()?)?;
        let needed = each.checked_mul(pending).filter(|needed| needed.as_secs() > 0)?;
        Some(format!(". The search needs at least {} more", span(needed)))
    }

    fn time_notes(&self) -> Vec<String> {
        let cut = self.baseline.as_ref().and_then(|baseline| baseline.horizon_note.clone());
        let postponed = self.attempt.postponed.as_ref().map(|subject| {
            let horizon = span(self.runner.horizon.limit);
            format!("Time went on for at most {horizon}, and {subject} was still to come. horizon_seconds sets that limit.")
        });
        Vec::from_iter(cut.or(postponed))
    }

    /// What was done about the state that processes keep from run to run.
    fn memory_notes(&self, has_finding: bool) -> Vec<String> {
        let (world, mut notes) = (&*self.runner.world, Vec::new());
        let holds_ids = self.baseline.as_ref().is_some_and(|baseline| baseline.held_ids.has_any());
        if let Some(cause) = world.rig.restarts.cause() {
            notes.push(format!("The processes were restarted for each run, because {cause}."));
        } else if self
            .baseline
            .as_ref()
            .is_some_and(|baseline| !assigned_consumers(&baseline.record).is_empty())
        {
            notes.push(
                "A rebalance changes what a consumer does, so each run had new processes and real rebalances. A shorter \
                 heartbeat.interval.ms makes those faster."
                    .into(),
            );
        } else if holds_ids && !has_finding {
            notes.push("The processes take ids in blocks, and kept them between runs. No other order of their blocks was tried.".into());
        }
        if world.renews_tokens() {
            notes.push(
                "The processes remember logins, so the setup's requests were sent again before each run."
                    .into(),
            );
        }
        notes
    }

    /// Which faults were not tried.
    fn fault_notes(&self, verdict: Verdict) -> Vec<String> {
        let (world, attempt) = (&*self.runner.world, &self.attempt);
        let is_distributed = world.has_brokers() || world.file.services.len() > 1;
        if verdict == Verdict::Holds && is_distributed && !world.file.has_faults() {
            return vec!["No fault was tried, so nothing was delivered twice or lost. Add faults = [\"crash\"] to test that.".into()];
        }
        let is_exhausted = attempt.search.as_ref().is_some_and(|search| search.end() == End::Exhausted);
        let faults = world.file.faults.iter();
        let unused = faults.filter(|fault| is_exhausted && !attempt.struck.contains(&hash(fault.name())));
        unused
            .map(|fault| format!("The fault {} found nothing to strike in any run.", fault.name()))
            .collect()
    }

    fn notes(&self, verdict: Verdict) -> Vec<String> {
        let (world, attempt) = (&*self.runner.world, &self.attempt);
        let finding = attempt.finding.as_ref().or(attempt.serial_finding.as_ref());
        let finding = finding.map(|finding| &finding.judged.record);
        // Otherwise it is the first doubt.
        let sql_error = world.rig.fleet.sql_error().into_iter().filter(|_| verdict != Verdict::Undecided);
        let mut notes = Vec::from_iter(sql_error.map(|(_, error)| error.to_string()));
        notes.extend([world.notes(), world.system_notes(), self.time_notes()].concat());
        let metrics = world.rig.background().metrics.known().take(1);
        notes.extend(metrics.map(|metric| {
            format!(
                "`{}` came on a timer, and nothing followed it. It was taken for a metric, and is no step.",
                metric.text
            )
        }));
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
            &format!("Leases got older by at most {}.", span(world.file.horizon())),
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
        self.memory_notes(finding.is_some()).iter().for_each(|note| add(true, note));
        let has_polls = world.rig.background().rounds.iter().any(|round| round.has_worked);
        add(
            has_polls && finding.is_none(),
            "Background work was scheduled like the requests, one job at a time in each process.",
        );
        add(
            world.rig.background().rounds.is_empty()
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
        notes.extend(self.fault_notes(verdict));
        if attempt.doubts.is_empty() {
            notes.extend(
                world
                    .guard
                    .other_connections()
                    .map(|others| format!("Not scheduled and not reset: {}.", others.clause)),
            );
        }
        let secrets = self.secrets();
        notes.iter_mut().for_each(|note| secrets.mask(note));
        notes
    }
}

fn also_broken(serial: &Finding) -> Vec<String> {
    let sentence = |name: String| {
        let result = serial.judged.ending.invariants.iter().find(|invariant| invariant.name == name);
        let returned = result.map(|result| result.returned.clone());
        let mut found = returned.filter(|returned| returned != "false").unwrap_or_default();
        serial.judged.record.secrets.mask(&mut found);
        let before_step = found.split(" in step ").next();
        let found = before_step.filter(|found| !found.is_empty()).map(|found| format!(": {found}"));
        format!("Even one request after another breaks {name:?}{}.", found.unwrap_or_default())
    };
    serial.judged.ending.broken().into_iter().map(sentence).collect()
}
