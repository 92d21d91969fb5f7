//! Executes and judges a live system's runs: triggers, replays and manual stepping.

use std::time::Duration;

use sql_check::{Database, Failure, Interleaving, Played, Verdict};
use tokio::time::Instant;

use super::{Desk, Plan, RunPlan, Trigger, Update, Watched};
use crate::analysis::explain::transcript;
use crate::explore::causes::CauseSearch;
use crate::explore::confirmation::bring_to_rest;
use crate::explore::evaluator::RunEvaluator;
use crate::explore::evidence::doubts_about_run;
use crate::explore::findings::Finding;
use crate::explore::schedule::Schedule;
use crate::explore::shown::{Shown, number_of, secrets_of};
use crate::explore::triggers::Order;
use crate::file::{FaultKind, Parts};
use crate::judge::Judged;
use crate::judge::verdict::{Evidence, Violation, verdict};
use crate::limits::waits;
use crate::report::{Flow, Move, StepKind, Stepped};
use crate::run::record::Record;
use crate::run::{Action, Choice, Halt, Reading, Run};
use crate::step::CallError;
use crate::step::Step;
use crate::step::ids::{ActorId, LineNumber, ProcessId};

/// The minimum interval between progress updates of a run, each of which renders all steps so far.
const STEPS_GAP: Duration = Duration::from_millis(150);
const NO_TRIGGER: &str = "The code takes other steps now, and has no place for that trigger any more.";
const NO_FAULT: &str = "the code takes other steps now, so the fault of the earlier run did not strike";
const LOST_SETUP: &str = "a serial run now ends differently, so check whether a crash erased what the setup left in memory. Search starts anew";

impl Watched {
    fn has_verdict(&self, verdict: Verdict) -> bool {
        self.stepped.played.verdict == Some(verdict)
    }

    fn doubt(&mut self, cause: &str) {
        self.stepped.played.verdict = Some(Verdict::Undecided);
        self.doubts.push(cause.into());
    }
}

impl Desk {
    /// Plays a trigger or a schedule, for the live page.
    pub(super) async fn watch(
        &mut self,
        evaluator: &mut RunEvaluator<'_>,
        plan: &RunPlan,
    ) -> Result<Watched, Halt> {
        let (schedule, order, trigger, has_fault) = match &plan.0 {
            Plan::Moves { schedule, has_fault } => (schedule.clone(), Order::Serial, None, *has_fault),
            Plan::Trigger(name) => {
                let recipe = name.find_in(&self.recipes).ok_or_else(|| Failure::Choice(NO_TRIGGER.into()))?;
                (recipe.schedule.clone(), recipe.order, Some(Trigger::of(recipe)), recipe.has_fault)
            }
        };
        evaluator.warm_up().await?;
        let mut run = evaluator.runner.begin(&schedule.variation).await?;
        run.rebalance_at_takeovers();
        let (mut follower, mut serial) = (schedule.follower(), schedule_search::Plan::serial());
        let mut next_report = Instant::now();
        loop {
            let (choices, offer) = run.offer().await?;
            let last = run.record().moves().last().map(Choice::actor);
            let index = follower
                .choose(&choices)
                .or_else(|| order.choose(&choices, offer.current.map(ActorId::new), last));
            let Some(choice) = index.or_else(|| serial.choose(&offer)).map(|index| choices[index]) else {
                break;
            };
            // A fault may take long, so the steps before it are reported first.
            if !run.record().steps().is_empty() && (Instant::now() >= next_report || choice.is_fault()) {
                let began = Instant::now();
                let shown = Shown::so_far(run.record(), &secrets_of(run.record()));
                let watched = unjudged(shown, self.map.draw(run.record().steps()));
                drop(self.updates.try_send(Update::Steps(Box::new(watched))));
                next_report = Instant::now() + STEPS_GAP.max(4 * began.elapsed());
            }
            run.take(choice).await?;
        }
        run.check_trials().await?;
        let record = run.finish(Reading::Tables).await?;
        self.stop_search_if_spoilt(&evaluator.world().file, &record);
        let judged = evaluator.judge(record).await?;
        let mut finding = at_rest(evaluator, judged).await?;
        explain_run(evaluator, &mut finding).await?;
        let mut watched = self.checked(evaluator, &finding).await?;
        if has_fault && !finding.judged.record.has_fault() && watched.has_verdict(Verdict::Holds) {
            watched.doubt(NO_FAULT);
        }
        Ok(Watched { trigger, plan: Some(plan.clone()), ..watched })
    }

    /// Stops the search if the user injected a crash that the test file does not list. The crash may have
    /// erased in-memory state from the setup, such as a login.
    fn stop_search_if_spoilt(&mut self, file: &Parts, record: &Record) {
        let has_requests = !file.setup.requests.is_empty();
        let is_spoilt = has_requests && unlisted_fault(file, record) == Some(FaultKind::Crash);
        self.stops_search |= is_spoilt;
        self.may_have_lost_setup |= is_spoilt;
    }

    /// Makes the moves that a user has chosen, by their numbers, and offers the next ones.
    pub(super) async fn step_through(
        &mut self,
        evaluator: &mut RunEvaluator<'_>,
        numbers: &[usize],
    ) -> Result<Watched, Halt> {
        evaluator.warm_up().await?;
        let mut run = evaluator.runner.begin(&self.variation()).await?;
        run.rebalance_at_takeovers();
        for (index, number) in numbers.iter().enumerate() {
            let choice = run.offer().await?.0.into_iter().find(|choice| number_of(choice) == *number);
            let impossible = || Failure::Choice(format!("Move {} is not possible at that point.", index + 1));
            run.take(choice.ok_or_else(impossible)?).await?;
        }
        let offered = run.offer().await?.0;
        run.read_output();
        let mut shown = Shown::so_far(run.record(), &secrets_of(run.record()));
        let moves: Vec<_> = offered.iter().map(|choice| move_of(&run, choice, &mut shown.sessions)).collect();
        let record = run.finish(Reading::Tables).await?;
        self.stop_search_if_spoilt(&evaluator.world().file, &record);
        if !moves.is_empty() {
            // Draw from the completed run, because only that reveals the work queued by the setup.
            let mut watched = unjudged(shown, self.draw(evaluator.runner.world, &record));
            let next = &mut watched.stepped.played.interleaving.next;
            next.extend(moves.iter().map(|offered| offered.session));
            next.dedup();
            watched.stepped.moves = moves;
            return Ok(watched);
        } else if let Some(stall) = record.stall() {
            return Err(Failure::Choice(format!("{}.", stall.reason)).into());
        }
        let judged = evaluator.judge(record).await?;
        let finding = at_rest(evaluator, judged).await?;
        self.checked(evaluator, &finding).await
    }

    /// Prepares a run for display, as undecided if a crash seems to have erased in-memory setup state.
    async fn checked(
        &mut self,
        evaluator: &mut RunEvaluator<'_>,
        finding: &Finding,
    ) -> Result<Watched, Halt> {
        let mut watched = self.judged(evaluator, finding);
        if self.may_have_lost_setup && !evaluator.is_baseline_repeatable().await? {
            watched.doubt(LOST_SETUP);
        }
        Ok(watched)
    }

    pub(super) fn counterexample(&mut self, evaluator: &mut RunEvaluator<'_>, finding: &Finding) -> Watched {
        let mut watched = self.judged(evaluator, finding);
        // The search has already confirmed the violation, so single-run doubts do not apply.
        watched.stepped.played.verdict = Some(Verdict::Broken);
        watched.doubts.clear();
        watched
    }

    fn judged(&mut self, evaluator: &mut RunEvaluator<'_>, finding: &Finding) -> Watched {
        let record = &finding.judged.record;
        let shown = Shown::of(finding, evaluator.serial_run());
        let broken = shown.ending.broken();
        let interleaving = Interleaving {
            choices: shown.choices,
            steps: shown.steps,
            next: Vec::new(),
            ending: Some(shown.ending),
        };
        let mut played = Played::new(Database::Postgres, shown.sessions, interleaving);
        played.explanation = Some(shown.explanation);
        let mut doubts = doubts_about_run(evaluator, record, &broken, self.knows_job_orders);
        let violation = Violation { is_repeatable: doubts.is_empty(), ..finding.violation.clone() };
        doubts.extend(violation.doubts().cloned());
        let violation = (!broken.is_empty()).then_some(&violation);
        played.verdict = Some(verdict(&Evidence { violation, is_complete: true, doubts: &doubts }));
        let mut doubts: Vec<_> = doubts.iter().map(|doubt| doubt.to_error().message).collect();
        for doubt in doubts.iter_mut() {
            record.secrets().mask_message(doubt);
        }
        let moves = Plan::Moves { schedule: Schedule::of(record), has_fault: record.has_fault() };
        let serial = evaluator.serial_run().map(Record::steps);
        let mut loss = serial.and_then(|serial| self.map.loss(record.actors(), record.steps(), serial));
        for loss in loss.iter_mut() {
            record.secrets().mask(loss);
        }
        Watched {
            loss,
            stepped: Stepped { played, details: shown.details, moves: Vec::new() },
            flow: self.draw(evaluator.runner.world, record),
            trigger: None,
            doubts,
            unlisted_fault: unlisted_fault(&evaluator.world().file, record).map(FaultKind::name),
            plan: (!record.is_burst()).then_some(RunPlan(moves)),
        }
    }
}

/// Wraps a run in a finding, after giving background work time to repair any violation.
async fn at_rest(evaluator: &mut RunEvaluator<'_>, judged: Judged) -> Result<Finding, Halt> {
    let violation = match &judged.ending.broken()[..] {
        [] => Violation::default(),
        broken => bring_to_rest(evaluator, &judged, broken).await?,
    };
    Ok(Finding::new(judged, violation, 1))
}

/// Finds the cause of a failing run. After a passing run, waits briefly to detect undiscovered timers.
async fn explain_run(evaluator: &mut RunEvaluator<'_>, finding: &mut Finding) -> Result<(), Halt> {
    let broken = finding.judged.ending.broken();
    if broken.is_empty() {
        return evaluator
            .runner
            .await_timers(evaluator.runner.world.file.settle.unwrap_or(waits::SETTLE))
            .await;
    }
    CauseSearch::new(finding, broken).establish(evaluator).await
}

fn unlisted_fault(file: &Parts, record: &Record) -> Option<FaultKind> {
    let fault = record.moves().iter().find_map(|choice| choice.action.fault_kind());
    fault.filter(|fault| !file.faults.contains(fault))
}

fn unjudged(shown: Shown, flow: Flow) -> Watched {
    let interleaving =
        Interleaving { choices: shown.choices, steps: shown.steps, next: Vec::new(), ending: None };
    let played = Played::new(Database::Postgres, shown.sessions, interleaving);
    let stepped = Stepped { played, details: shown.details, moves: Vec::new() };
    Watched { stepped, flow, trigger: None, doubts: Vec::new(), loss: None, unlisted_fault: None, plan: None }
}

/// Converts a choice into a move for manual mode, and adds its actor to `sessions` if missing.
fn move_of(run: &Run<'_>, choice: &Choice, sessions: &mut Vec<String>) -> Move {
    let name = &run.record().actors()[choice.actor()].name;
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
        Action::Send
        | Action::Respond
        | Action::Release(_)
        | Action::Repeat(_)
        | Action::Deliver(_)
        | Action::CrashSender(_) => run.preview(actor, choice.action),
        Action::Poll(round) => return (StepKind::Statement, run.poll_text(round)),
        Action::DeliverBatch(..) | Action::DeliverWithNext(_) => {
            return (StepKind::Statement, "receive two messages at once".into());
        }
        Action::AutoCommit => return (StepKind::Statement, "auto-commit".into()),
        Action::AutoCommitAndCrash => return (StepKind::Fault, "auto-commit, then crash".into()),
        Action::CrashCaller(_) => return (StepKind::Fault, "crash the caller".into()),
        Action::CrashCdc(_) => return (StepKind::Fault, "commit, then crash the change data capture".into()),
        Action::PassTime => return (StepKind::Fault, "let time pass".into()),
        Action::Pause(0) => return (StepKind::Fault, "pause until a poll finds work".into()),
        Action::Pause(earlier) => {
            return (StepKind::Fault, format!("pause until deadline {} of the polls", earlier + 1));
        }
        Action::Crash => return (StepKind::Fault, "crash".into()),
        Action::LoseResponse => return (StepKind::Fault, "lose the response".into()),
        Action::LoseCall(_) => return (StepKind::Fault, "lose the answer".into()),
        Action::Outage(_, CallError::Unavailable) => return (StepKind::Fault, "fail in an outage".into()),
        Action::Outage(_, CallError::Disconnected) => {
            return (StepKind::Fault, "fail in an outage, without an answer".into());
        }
        Action::Expire => return (StepKind::Fault, "expire the lease".into()),
    };
    let step =
        body.map(|body| Step { actor, line: LineNumber::FIRST, attempt: 1, process: ProcessId::FIRST, body });
    let (steps, kinds) = transcript(run.record().actors(), step.as_slice().as_ref());
    let mut text = steps.into_iter().next().map(|step| step.sql).unwrap_or_default();
    if choice.spread > 0 {
        text += &format!(" (other partitions, {})", choice.spread);
    }
    secrets_of(run.record()).mask(&mut text);
    (kinds.first().copied().unwrap_or(StepKind::Request), text)
}
