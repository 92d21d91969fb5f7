//! Judges each finished run, keeps the shortest counterexample that was found, and writes the report.

mod activity;
mod cause;
mod crash;
mod errors;
mod judge;
mod lock_order;
mod observed;
mod report;
pub(crate) mod values;

use std::collections::BTreeSet;

use self::activity::Activity;
pub(crate) use self::errors::{DEADLOCKS, run_sessions};
use self::judge::{Judge, Judged};
pub(crate) use self::observed::{Finished, Observed, Wanted, statement_of};
use super::failure::clip;
use super::harness::Harness;
use super::run::defaults::Defaults;
use super::{
    DEADLOCK_INVARIANT, ERROR_INVARIANT, Ending, ErrorCount, Failure, Interleaving, Options, Played,
    ScriptError, Verdict,
};

/// After the first counterexample, this many more runs look for a shorter one.
const SHORTENING_RUNS: u64 = 20;
/// An invariant that was not true at the start, nor after any of this many runs, is taken for a mistake.
const NEVER_TRUE_RUNS: u64 = 500;
/// Distinct error codes in a report.
const ERROR_CODES_MAX: usize = 100;

/// Why a run was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    Search,
    /// It took an unusual course, and its branch runs again. It counts only as a counterexample, so that the number of
    /// runs does not depend on chance.
    Repeated,
    Stress,
}

pub(crate) struct Findings {
    pub runs: u64,
    pub stress_runs: u64,
    broken_runs: u64,
    judge: Judge,
    first: Option<Judged>,
    shortest: Option<Judged>,
    /// The shortest run with an error that no serial order has.
    failed: Option<Judged>,
    /// The run that found the first counterexample.
    found_at: Option<u64>,
    /// By invariant: whether it has been true, before the sessions or after a run.
    has_been_true: Vec<bool>,
    activity: Activity,
    defaults: Defaults,
    /// Each with its line and column.
    doubts: BTreeSet<(usize, usize, String)>,
    incomplete: Option<String>,
    /// A run could not be judged, so no number of preemptions is covered.
    has_unjudged: bool,
    errors: Vec<ErrorCount>,
    states: BTreeSet<String>,
    had_several_waiters: bool,
}

impl Findings {
    /// Call it before the first run.
    pub(crate) async fn new(harness: &mut Harness<'_>, fails_on_error: bool) -> Result<Self, Failure> {
        Ok(Self {
            has_been_true: harness.invariants().await?.iter().map(|invariant| invariant.holds()).collect(),
            judge: Judge::new(harness, fails_on_error || harness.script.fails_on_error).await?,
            runs: 0,
            stress_runs: 0,
            broken_runs: 0,
            first: None,
            shortest: None,
            failed: None,
            found_at: None,
            activity: Activity::default(),
            defaults: Defaults::default(),
            doubts: BTreeSet::new(),
            incomplete: None,
            has_unjudged: false,
            errors: Vec::new(),
            states: BTreeSet::new(),
            had_several_waiters: false,
        })
    }

    pub(crate) fn fail_on_deadlock(&mut self, fails: bool) {
        self.judge.fails_on_deadlock = fails;
    }

    pub(crate) fn allow_unmatched_updates(&mut self, allows: bool) {
        self.activity.allows_unmatched_updates = allows;
    }

    pub(crate) fn wanted(&self) -> Wanted {
        self.judge.wanted()
    }

    /// Marks the search as incomplete. The first reason stays.
    pub(crate) fn give_up(&mut self, reason: String) {
        self.incomplete.get_or_insert(reason);
    }

    pub(crate) fn interrupt(&mut self) {
        self.give_up("the search was interrupted".into());
        if !self.is_proved() {
            self.has_unjudged |= self.shortest.take().is_some();
        }
    }

    /// Whether the counterexample breaks an invariant that can hold.
    pub(crate) fn is_proved(&self) -> bool {
        self.shortest.as_ref().is_some_and(|shortest| self.proves(&shortest.ending))
    }

    fn proves(&self, ending: &Ending) -> bool {
        let mut invariants = ending.invariants.iter().zip(&self.has_been_true);
        ending.serial.is_some()
            || ending
                .invariants
                .iter()
                .any(|invariant| [ERROR_INVARIANT, DEADLOCK_INVARIANT].contains(&&*invariant.name))
            || invariants.any(|(invariant, has_been_true)| *has_been_true && !invariant.holds())
    }

    /// Replaces the counterexample with a serial order that breaks too, because it then needs no race. The search may have
    /// run only an equivalent of that order, in which the sessions overlap.
    async fn prefer_serial_order(&mut self, harness: &mut Harness<'_>) {
        let Some(shortest) = &self.shortest else { return };
        let broken = self.judge.broken_serial_orders(harness, shortest).await;
        let proofs = broken.into_iter().filter(|judged| self.proves(&judged.ending));
        if let Some(serial) = proofs.min_by_key(|judged| judged.run.length()) {
            self.shortest = Some(serial);
        }
    }

    pub(crate) fn reason_to_stop(&self, options: &Options) -> Option<String> {
        let since_found = self.found_at.filter(|_| !options.exhaustive).map(|found_at| self.runs - found_at);
        if self.runs >= options.max_runs {
            Some(format!("the search reached its limit of {} runs", options.max_runs))
        } else if since_found >= Some(if self.is_proved() { SHORTENING_RUNS } else { NEVER_TRUE_RUNS }) {
            Some("the search stopped after it found a counterexample".into())
        } else {
            None
        }
    }

    /// Takes in a run. `harness` need not be the one that it ran on.
    pub(crate) async fn add(
        &mut self,
        mut observed: Observed,
        harness: &mut Harness<'_>,
        origin: Origin,
    ) -> Result<(), Failure> {
        if observed.run.is_unreal {
            self.runs += u64::from(origin == Origin::Search);
            return Ok(());
        }
        if harness.options.exhaustive {
            self.states.insert(Judge::state(&observed.tables));
        }
        self.add_doubts(std::mem::take(&mut observed.doubts));
        let judged = self.judge.judge(harness, observed).await?;
        match origin {
            Origin::Repeated if judged.ending.verdict() == Verdict::Holds && judged.race_error.is_none() => {
                return Ok(());
            }
            Origin::Search | Origin::Repeated => self.runs += 1,
            Origin::Stress => self.stress_runs += 1,
        }
        self.had_several_waiters |= judged.run.had_several_waiters;
        self.activity.add(harness, &judged.run);
        self.defaults.add(judged.run.defaults);
        self.count_errors(&judged.run);
        let rank = |findings: &Self, judged: &Judged| (!findings.proves(&judged.ending), judged.run.length());
        let is_better = self.shortest.as_ref().is_none_or(|kept| rank(self, &judged) < rank(self, kept));
        for (has_been_true, invariant) in self.has_been_true.iter_mut().zip(&judged.ending.invariants) {
            *has_been_true |= invariant.holds();
        }
        if judged.race_error.is_some()
            && self.failed.as_ref().is_none_or(|kept| judged.run.length() < kept.run.length())
        {
            self.failed = Some(judged.clone());
        }
        match judged.ending.verdict() {
            Verdict::Broken => {
                self.broken_runs += 1;
                self.found_at.get_or_insert(self.runs);
                if is_better {
                    self.shortest = Some(judged);
                }
                return Ok(());
            }
            Verdict::Undecided => {
                self.has_unjudged = true;
                self.give_up("a run had too many serial orders to compare, or none that can run".into());
            }
            Verdict::Holds if self.judge.has_unknown_error() => {
                self.has_unjudged = true;
                self.give_up(
                    "the sessions have too many serial orders to tell whether one has the same error".into(),
                );
            }
            Verdict::Holds => {}
        }
        self.first.get_or_insert(judged);
        Ok(())
    }

    fn add_doubts(&mut self, doubts: Vec<ScriptError>) {
        self.doubts.extend(doubts.into_iter().map(|doubt| (doubt.line, doubt.column, doubt.message)));
    }

    fn count_errors(&mut self, run: &Finished) {
        for error in run.steps.iter().filter_map(|step| step.error.as_ref()).chain(&run.errors) {
            if let Some(known) = self.errors.iter_mut().find(|known| known.code == error.code) {
                known.count += 1;
            } else if self.errors.len() < ERROR_CODES_MAX {
                self.errors.push(ErrorCount {
                    code: error.code.clone(),
                    message: error.message.clone(),
                    count: 1,
                });
            }
        }
    }

    /// An invariant that is never true shows no race.
    pub(crate) fn check_invariants(&self, harness: &Harness<'_>) -> Result<(), Failure> {
        let mut invariants = harness.script.invariants.iter().zip(&self.has_been_true);
        match invariants.find(|(_, has_been_true)| !**has_been_true).filter(|_| !self.is_proved()) {
            None => Ok(()),
            Some((invariant, _)) => Err(Failure::Script(invariant.query.place.error(format!(
                "the invariant {:?} is false before any session ran, and after every interleaving that was \
                 tried ({}); that is not a race, so check the invariant and the setup{}",
                clip(&invariant.name),
                self.runs,
                self.errors.first().map_or(String::new(), |error| format!(
                    ". A session failed: {} ({})",
                    error.message, error.code
                )),
            )))),
        }
    }

    /// The result of a single run, after which `next` can move.
    pub(crate) async fn played(
        mut self,
        harness: &mut Harness<'_>,
        run: Finished,
        next: Vec<usize>,
        explains: bool,
    ) -> Result<Played, Failure> {
        let mut interleaving =
            Interleaving { choices: run.choices.clone(), steps: run.steps.clone(), next, ending: None };
        let mut explanation = None;
        if interleaving.next.is_empty() {
            let observed =
                Observed::read(harness, run, Wanted { shown_tables: true, ..self.wanted() }).await?;
            let judged = self.judge.judge(harness, observed).await?;
            if explains {
                explanation = Some(self.judge.explain(harness, &judged).await);
            }
            interleaving.ending = Some(judged.ending);
        }
        let sessions = harness.script.sessions.iter().map(|session| session.name.clone()).collect();
        let mut played = Played::new(harness.script.database, sessions, interleaving);
        played.explanation = explanation;
        Ok(played)
    }
}
