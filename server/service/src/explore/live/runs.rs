//! Makes and judges the runs of a live system: a trigger's, a repeated one, and one that a user chooses step by step.

use std::time::Duration;

use script::{Database, Failure, Interleaving, Played, SERIAL_INVARIANT, ScriptError, Verdict};
use tokio::time::Instant;

use super::{Desk, Plan, RunPlan, Trigger, Update, Watched};
use crate::analysis::explain::transcript;
use crate::explore::causes::candidates;
use crate::explore::findings::Finding;
use crate::explore::schedule::Schedule;
use crate::explore::shown::{Shown, number_of, secrets_of};
use crate::explore::triggers::Order;
use crate::explore::{Explorer, HORIZON};
use crate::file::{FaultKind, error_at};
use crate::judge::activity::Activity;
use crate::report::{Flow, Move, StepKind, Stepped};
use crate::run::record::{Abort, Record};
use crate::run::{Action, Choice, Halt, Reading, Run};
use crate::step::{ActorKind, Step, StepBody};

/// The least time between two reports of a run's steps so far. Each costs as much as the run is long.
const STEPS_GAP: Duration = Duration::from_millis(150);
const NO_TRIGGER: &str = "The code takes other steps now, and has no place for that trigger any more.";
const NO_EFFECT: &str = "no row was changed and nobody was called, so nothing was tested";
const NO_FAULT: &str = "the code takes other steps now, so the fault of the earlier run did not strike";
const LOST_SETUP: &str = "a serial run now ends differently, so a crash has probably erased what the setup left in memory. Search starts anew";
const NO_JOB_ORDERS: &str = "the rows equal those of no serial order so far, but the search has yet to try every order of \
                             the jobs; try again when it has ended";

impl Watched {
    fn has_verdict(&self, verdict: Verdict) -> bool {
        self.stepped.played.verdict == Some(verdict)
    }

    fn doubt(&mut self, cause: &str) {
        self.stepped.played.verdict = Some(Verdict::Undecided);
        self.doubts.push(cause.into());
    }
}

impl Explorer<'_> {
    pub(super) async fn watch(&mut self, desk: &mut Desk, plan: &RunPlan) -> Result<Watched, Halt> {
        let (schedule, order, trigger, has_fault) = match &plan.0 {
            Plan::Moves { schedule, has_fault } => (schedule.clone(), Order::Serial, None, *has_fault),
            Plan::Trigger(name) => {
                let recipe = name.find_in(&desk.recipes).ok_or_else(|| Failure::Choice(NO_TRIGGER.into()))?;
                (recipe.schedule.clone(), recipe.order, Some(Trigger::of(recipe)), recipe.has_fault)
            }
        };
        self.warm_up().await?;
        let mut run = self.runner.begin(&schedule.variation).await?;
        let (mut follower, mut serial) = (schedule.follower(), search::Plan::serial());
        let mut next_report = Instant::now();
        loop {
            let (choices, offer) = run.offer().await?;
            let last = run.record.moves.last().map(Choice::actor);
            let index = follower.choose(&choices).or_else(|| order.choose(&choices, offer.current, last));
            let Some(choice) = index.or_else(|| serial.choose(&offer)).map(|index| choices[index]) else {
                break;
            };
            // A fault may take long, so the steps before it are reported first.
            if !run.record.steps.is_empty() && (Instant::now() >= next_report || choice.is_fault()) {
                let began = Instant::now();
                let shown = Shown::so_far(&run.record, &secrets_of(&run.record));
                let watched = unjudged(shown, desk.map.draw(&run.record.steps));
                drop(desk.updates.try_send(Update::Steps(Box::new(watched))));
                next_report = Instant::now() + STEPS_GAP.max(4 * began.elapsed());
            }
            run.take(choice).await?;
        }
        run.check_trials().await?;
        let record = run.finish(Reading::Tables).await?;
        self.stop_search_if_spoilt(desk, &record);
        let mut finding = Finding::new(self.judge(record).await?, 1);
        self.explain_run(&mut finding).await?;
        let mut watched = self.checked(desk, &finding).await?;
        if has_fault && !finding.judged.record.has_fault && watched.has_verdict(Verdict::Holds) {
            watched.doubt(NO_FAULT);
        }
        Ok(Watched { trigger, plan: Some(plan.clone()), ..watched })
    }

    /// Lets timers show themselves, and finds the cause if the run is broken.
    async fn explain_run(&mut self, finding: &mut Finding) -> Result<(), Halt> {
        let broken = finding.judged.ending.broken();
        if broken.is_empty() {
            return self.runner.await_timers(self.runner.world.file.settle.unwrap_or(HORIZON)).await;
        }
        self.await_repairs(&finding.judged, &broken).await?;
        let candidates = candidates(self.runner.world, self.baseline.as_ref(), finding);
        finding.cause = self.establish(candidates, &broken).await?;
        Ok(())
    }

    /// A crash that the file does not expect may erase what the setup's requests left in memory.
    fn stop_search_if_spoilt(&self, desk: &mut Desk, record: &Record) {
        let has_requests = !self.runner.world.file.setup.requests.is_empty();
        let is_spoilt = has_requests && self.unlisted_fault(record) == Some(FaultKind::Crash);
        desk.stops_search |= is_spoilt;
        desk.may_have_lost_setup |= is_spoilt;
    }

    fn unlisted_fault(&self, record: &Record) -> Option<FaultKind> {
        let fault = record.moves.iter().find_map(|choice| choice.action.fault_kind());
        fault.filter(|fault| !self.runner.world.file.faults.contains(fault))
    }

    pub(super) async fn step_through(&mut self, desk: &mut Desk, numbers: &[usize]) -> Result<Watched, Halt> {
        self.warm_up().await?;
        let mut run = self.runner.begin(&desk.variation()).await?;
        for (index, number) in numbers.iter().enumerate() {
            let choice = run.offer().await?.0.into_iter().find(|choice| number_of(choice) == *number);
            let impossible = || Failure::Choice(format!("Move {} is not possible at that point.", index + 1));
            run.take(choice.ok_or_else(impossible)?).await?;
        }
        let offered = run.offer().await?.0;
        run.read_output();
        let mut shown = Shown::so_far(&run.record, &secrets_of(&run.record));
        let moves = Vec::from_iter(offered.iter().map(|choice| move_of(&run, choice, &mut shown.sessions)));
        let record = run.finish(Reading::Tables).await?;
        self.stop_search_if_spoilt(desk, &record);
        if !moves.is_empty() {
            // The rest of the run shows what the setup has queued.
            let mut watched = unjudged(shown, desk.draw(self.runner.world, &record));
            let next = &mut watched.stepped.played.interleaving.next;
            next.extend(moves.iter().map(|offered| offered.session));
            next.dedup();
            watched.stepped.moves = moves;
            return Ok(watched);
        } else if let Some(Abort::Stall { error, .. }) = &record.abort {
            return Err(Failure::Choice(format!("{}.", error.message)).into());
        }
        let finding = Finding::new(self.judge(record).await?, 1);
        self.checked(desk, &finding).await
    }

    /// Does not blame the code for what an earlier crash has erased.
    async fn checked(&mut self, desk: &mut Desk, finding: &Finding) -> Result<Watched, Halt> {
        let mut watched = self.judged(desk, finding);
        if desk.may_have_lost_setup
            && let Some(baseline) = &self.baseline
            && !baseline.is_repeatable(&mut self.runner).await?
        {
            watched.doubt(LOST_SETUP);
        }
        Ok(watched)
    }

    /// The run that the search's report shows.
    pub(super) fn counterexample(&mut self) -> Option<Watched> {
        let attempt = &mut self.attempt;
        let finding = attempt.finding.take().or(attempt.serial_finding.take())?;
        let mut desk = self.desk.take()?;
        let mut watched = self.judged(&mut desk, &finding);
        self.desk = Some(desk);
        // The search has confirmed it.
        watched.stepped.played.verdict = Some(Verdict::Broken);
        watched.doubts.clear();
        Some(watched)
    }

    fn judged(&mut self, desk: &mut Desk, finding: &Finding) -> Watched {
        let record = &finding.judged.record;
        let shown = Shown::of(finding, self.baseline.as_ref().map(|baseline| &baseline.record));
        let broken = shown.ending.broken();
        let interleaving = Interleaving {
            choices: shown.choices,
            steps: shown.steps,
            next: Vec::new(),
            ending: Some(shown.ending),
        };
        let mut played = Played::new(Database::Postgres, shown.sessions, interleaving);
        played.explanation = Some(shown.explanation);
        let mut doubts =
            Vec::from_iter(self.doubts_about(record, &broken).into_iter().map(|doubt| doubt.message));
        doubts.iter_mut().for_each(|doubt| record.secrets.mask(doubt));
        if !doubts.is_empty() {
            played.verdict = Some(Verdict::Undecided);
        }
        let moves = Plan::Moves { schedule: Schedule::of(record), has_fault: record.has_fault };
        let serial = self.baseline.as_ref().map(|baseline| &baseline.record.steps);
        let mut loss = serial.and_then(|serial| desk.map.loss(&record.actors, &record.steps, serial));
        loss.iter_mut().for_each(|loss| record.secrets.mask(loss));
        Watched {
            loss,
            stepped: Stepped { played, details: shown.details, moves: Vec::new() },
            flow: desk.draw(self.runner.world, record),
            trigger: None,
            doubts,
            unlisted_fault: self.unlisted_fault(record).map(FaultKind::name),
            plan: (!record.is_burst).then_some(RunPlan(moves)),
        }
    }

    /// Why one run's rows may not be believed.
    fn doubts_about(&self, record: &Record, broken: &[String]) -> Vec<ScriptError> {
        let (world, is_broken) = (&*self.runner.world, !broken.is_empty());
        if let Some(Abort::Stall { error, .. }) = &record.abort {
            return vec![error.clone()];
        }
        let mut activity = Activity::default();
        activity.add(world, record);
        // Only a run without a fault shows which answers are usual.
        let mut with_baseline = Activity::default();
        self.baseline.iter().for_each(|baseline| with_baseline.add(world, &baseline.record));
        with_baseline.add(world, record);
        let mut doubts = Vec::from_iter(with_baseline.logout());
        if !is_broken || activity.is_all_turned_away(&world.file) {
            doubts.extend(activity.turned_away(&world.file));
        }
        if is_broken {
            doubts.extend(record.unfinished_work.clone());
            if !with_baseline.has_changed {
                doubts.extend(with_baseline.idle_workers(world));
            }
            if broken == [SERIAL_INVARIANT] && !self.knows_job_orders(record) {
                doubts.push(error_at(world.line_of(0), NO_JOB_ORDERS));
            }
            return doubts;
        }
        doubts.extend(
            [&record.doubts, &world.doubts, &self.runner.timing.doubts].into_iter().flatten().cloned(),
        );
        doubts.extend(self.baseline.as_ref().and_then(|baseline| baseline.doubt.clone()));
        doubts.extend(with_baseline.idle_workers(world));
        doubts.extend((!with_baseline.has_changed).then(|| error_at(world.line_of(0), NO_EFFECT)));
        doubts.extend(self.other_connections_doubt());
        doubts.extend(self.merged_servers_doubt());
        doubts
            .extend(self.attempt.judge.as_ref().and_then(|judge| judge.serial.as_ref()?.doubt(&self.runner)));
        doubts
    }

    /// The judge learns the serial orders of jobs from the search's runs without a preemption.
    fn knows_job_orders(&self, record: &Record) -> bool {
        let has_jobs = record.steps.iter().any(|step| record.actors[step.actor].kind == ActorKind::Worker);
        !has_jobs || self.attempt.search.as_ref().and_then(search::Search::covered).is_some()
    }
}

fn unjudged(shown: Shown, flow: Flow) -> Watched {
    let interleaving =
        Interleaving { choices: shown.choices, steps: shown.steps, next: Vec::new(), ending: None };
    let played = Played::new(Database::Postgres, shown.sessions, interleaving);
    let stepped = Stepped { played, details: shown.details, moves: Vec::new() };
    Watched { stepped, flow, trigger: None, doubts: Vec::new(), loss: None, unlisted_fault: None, plan: None }
}

/// Adds the move's actor to the sessions if it has made no step yet.
fn move_of(run: &Run<'_>, choice: &Choice, sessions: &mut Vec<String>) -> Move {
    let name = &run.record.actors[choice.actor()].name;
    if !sessions.contains(name) {
        sessions.push(name.clone());
    }
    let session = sessions.iter().position(|known| known == name).unwrap_or_default();
    let (kind, text) = describe(run, choice);
    Move { choice: number_of(choice), session, kind, text }
}

fn describe(run: &Run<'_>, choice: &Choice) -> (StepKind, String) {
    let actor = choice.actor();
    let body = match choice.action {
        Action::Send => run.next_request(actor).ok().map(|request| StepBody::Request(request.shown())),
        Action::Respond => run.reply(actor).map(StepBody::Response),
        Action::Release(channel) | Action::Repeat(channel) => run.step_of(channel),
        Action::Poll(round) => return (StepKind::Statement, run.poll_text(round)),
        Action::Deliver(index) => run.delivery_step(actor, index),
        Action::DeliverBatch(_) | Action::DeliverWithNext(_) => {
            return (StepKind::Statement, "receive two messages at once".into());
        }
        Action::AutoCommit => return (StepKind::Statement, "auto-commit".into()),
        Action::AutoCommitAndCrash => return (StepKind::Fault, "auto-commit, then crash".into()),
        Action::PassTime => return (StepKind::Fault, "let time pass".into()),
        Action::Crash => return (StepKind::Fault, "crash".into()),
        Action::LoseResponse => return (StepKind::Fault, "lose the response".into()),
        Action::LoseCall(_) => return (StepKind::Fault, "lose the answer".into()),
        Action::Expire => return (StepKind::Fault, "expire the lease".into()),
    };
    let step = body.map(|body| Step { actor, line: 1, attempt: 1, body });
    let (steps, kinds) = transcript(&run.record.actors, step.as_slice());
    let mut text = steps.into_iter().next().map(|step| step.sql).unwrap_or_default();
    secrets_of(&run.record).mask(&mut text);
    (kinds.first().copied().unwrap_or(StepKind::Request), text)
}
