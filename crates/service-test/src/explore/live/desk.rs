//! Serves a live system's user requests, between search runs and after the search.

use std::collections::BTreeMap;
use std::time::Duration;

use schedule_search::Search;
use sql_check::Failure;
use tokio::sync::mpsc;
use tokio::time::Instant;
use typed_index_collections::TiVec;

use super::{Purpose, Request, Trigger, Update};
use crate::analysis::flow::{CLIENTS, FlowMap, Role, WEBHOOKS};
use crate::explore::evaluator::RunEvaluator;
use crate::explore::triggers::{Recipe, Survey};
use crate::explore::{Explorer, RESTARTS_MAX};
use crate::file::FaultKind;
use crate::limits::waits;
use crate::report::Flow;
use crate::run::record::Record;
use crate::run::{Halt, Reading, Variation};
use crate::step::ids::{ActorId, ProcessId};
use crate::step::{ActorKind, Statement};
use crate::world::World;

/// How long an idle live system handles process traffic before checking for user requests again.
const IDLE_PAUSE: Duration = Duration::from_millis(10);
/// The maximum number of attempts at a requested run that newly discovered timers keep interrupting.
const TRIES_MAX: usize = 12;
const UNREPEATABLE: &str = "Statements keep coming at other times, so no run can be repeated.";

pub(crate) struct Desk {
    purpose: Purpose,
    requests: mpsc::Receiver<Request>,
    pub(super) updates: mpsc::Sender<Update>,
    /// An interrupted request to retry, and its number of attempts so far.
    halted: Option<(Request, usize)>,
    roles: TiVec<ActorId, Role>,
    pub(super) map: FlowMap,
    pub(super) recipes: Vec<Recipe>,
    pub stops_search: bool,
    /// A crash may have erased what the setup's requests left in a process's memory.
    pub(super) may_have_lost_setup: bool,
    /// Whether the search has tried every serial order of the workers' jobs. Until then, a run that matches
    /// no known serial outcome is inconclusive.
    pub(super) knows_job_orders: bool,
}

impl Desk {
    pub(super) fn new(
        world: &World,
        purpose: Purpose,
        requests: mpsc::Receiver<Request>,
        updates: mpsc::Sender<Update>,
    ) -> Self {
        let roles: TiVec<_, _> = world.cast.actors.keys().map(|actor| role_of(world, actor)).collect();
        let topics = world.file.topics.iter().map(|topic| (topic.name.clone(), topic.partitions));
        let topics = world.testbed.brokers.has_kafka().then(|| topics.collect::<BTreeMap<_, _>>());
        let map = FlowMap::new(roles.clone(), topics).with_services(services(world));
        Self {
            purpose,
            requests,
            updates,
            halted: None,
            roles,
            map,
            recipes: Vec::new(),
            stops_search: false,
            knows_job_orders: false,
            may_have_lost_setup: !world.file.setup.requests.is_empty()
                && world.file.faults.contains(&FaultKind::Crash),
        }
    }

    pub(super) fn variation(&self) -> Variation {
        Variation { offers_other_faults: self.purpose == Purpose::Dashboard, ..Variation::default() }
    }

    /// Builds the data flow diagram of a finished run.
    pub(super) fn draw(&mut self, world: &mut World, record: &Record) -> Flow {
        let tables = world.testbed.database.tables();
        self.map.learn_polls(record.steps(), |statement: &Statement| {
            let read =
                world.testbed.analysis.tables_read(statement.database, &statement.source).unwrap_or_default();
            read.into_iter().filter_map(|oid| Some(tables.get(oid)?.name.clone())).collect()
        });
        self.map.draw(record.steps())
    }

    async fn serve(&mut self, evaluator: &mut RunEvaluator<'_>) -> Result<(), Halt> {
        while let Some((request, tries)) =
            self.halted.take().or_else(|| Some((self.requests.try_recv().ok()?, 0)))
        {
            let result = match &request {
                _ if tries == TRIES_MAX => Err(Failure::Choice(UNREPEATABLE.into()).into()),
                Request::Run(plan) => self.watch(evaluator, plan).await,
                Request::Play(numbers) => self.step_through(evaluator, numbers).await,
                Request::StopSearch => {
                    self.stops_search = true;
                    continue;
                }
            };
            let answer = match result {
                Ok(watched) => Ok(Box::new(watched)),
                Err(Halt::Failed(failure)) => {
                    evaluator.runner.world.abandon_run().await?;
                    Err(evaluator.runner.world.mask(failure))
                }
                Err(halt) => {
                    self.halted = Some((request, tries + 1));
                    return Err(halt);
                }
            };
            self.send_update(Update::Ran(answer)).await;
        }
        Ok(())
    }

    /// Runs serially to discover the system's components and fault points, then sends `Update::Ready`.
    async fn survey(&mut self, evaluator: &mut RunEvaluator<'_>) -> Result<(), Halt> {
        evaluator.warm_up().await?;
        let (mut plan, mut offers) = (schedule_search::Plan::serial(), TiVec::new());
        let mut run = evaluator.runner.begin(&self.variation()).await?;
        run.follow(|choices, offer| {
            offers.push(choices.to_vec());
            plan.choose(offer)
        })
        .await?;
        let record = run.finish(Reading::Invariants).await?;
        self.recipes = Survey { record: &record, offers: &offers, roles: &self.roles }.recipes();
        let (flow, triggers) =
            (self.draw(evaluator.runner.world, &record), self.recipes.iter().map(Trigger::of).collect());
        self.send_update(Update::Ready(flow, triggers)).await;
        Ok(())
    }

    /// Sends an update. A closed channel is ignored, because the system is then shutting down.
    async fn send_update(&self, update: Update) {
        drop(self.updates.send(update).await);
    }
}

/// The name and the number of copies of each process's service, if there are several services.
fn services(world: &World) -> TiVec<ProcessId, (String, usize)> {
    let all = world.cast.processes().map_while(|process| world.cast.service(&world.file, process));
    let named = all.filter(|_| world.file.services.len() > 1);
    named.map(|service| (service.name.clone(), service.processes)).collect()
}

fn role_of(world: &World, actor: ActorId) -> Role {
    let (cast, own) = (&world.cast, &world.cast.actors[actor]);
    let count = |kind: ActorKind| cast.actors.iter().filter(|other| other.kind == kind).count();
    let copies = cast.service(&world.file, own.process).map_or(0, |service| service.processes);
    let service = |name: &str, clients| Role {
        name: cast.service_name(own.process).unwrap_or(name).into(),
        copies,
        clients,
    };
    match (own.kind, cast.declared_worker(&world.file, own.process)) {
        (ActorKind::Worker, Some(worker)) => {
            Role { name: worker.name.clone(), copies: worker.copies, clients: None }
        }
        (ActorKind::Worker, None) => service("background work", None),
        (ActorKind::Delivery, _) => service("service", Some((WEBHOOKS, count(ActorKind::Delivery)))),
        (ActorKind::Client | ActorKind::After, _) => {
            service("service", Some((CLIENTS, count(ActorKind::Client))))
        }
    }
}

impl Explorer<'_> {
    /// Runs the initial search, if any, then serves user requests until the update channel closes.
    pub(super) async fn keep_live(&mut self, desk: Desk) -> Result<(), Failure> {
        let (purpose, updates) = (desk.purpose, desk.updates.clone());
        self.desk = Some(desk);
        if purpose == Purpose::Dashboard {
            self.search_live(&updates).await?;
        } else {
            self.until_undisturbed(async |explorer| {
                explorer.evaluator.runner.await_timers(waits::TIMER).await
            })
            .await?;
            self.until_undisturbed(async |explorer| explorer.evaluator.watch_for_auto_commits().await)
                .await?;
            drop(updates.send(Update::Ready(Flow::default(), Vec::new())).await);
        }
        while !updates.is_closed() {
            self.until_undisturbed(async |explorer| explorer.serve_requests().await).await?;
            // Stop holding operations while idle, or an unknown poller could exhaust the connection pool.
            self.evaluator.runner.world.testbed.run_free(Duration::ZERO).await?;
            while !updates.is_closed() && self.desk.as_ref().is_some_and(|desk| desk.requests.is_empty()) {
                self.evaluator.runner.world.testbed.pump(Instant::now() + IDLE_PAUSE).await?;
            }
        }
        Ok(())
    }

    async fn search_live(&mut self, updates: &mpsc::Sender<Update>) -> Result<(), Failure> {
        // Drop progress updates if the channel is full, since later ones supersede them.
        let result = self.run(&mut |progress| drop(updates.try_send(Update::Progress(progress)))).await;
        self.excuse_by_obstacle(result)?;
        let (tested, findings) = (self.report(), std::mem::take(&mut self.attempt.findings));
        let found = self.desk.as_mut().zip(findings.confirmed());
        let counterexample = found.map(|(desk, finding)| desk.counterexample(&mut self.evaluator, finding));
        drop(updates.send(Update::Searched(Box::new(tested), counterexample.map(Box::new))).await);
        self.evaluator
            .runner
            .world
            .testbed
            .obstacle()
            .map_or(Ok(()), |obstacle| Err(obstacle.to_error().into()))
    }

    /// Retries `work` until no newly discovered timer or poller interrupts it.
    async fn until_undisturbed(
        &mut self,
        mut work: impl AsyncFnMut(&mut Self) -> Result<(), Halt>,
    ) -> Result<(), Failure> {
        for _ in 0..RESTARTS_MAX {
            let is_prepared = self.evaluator.is_prepared();
            match if is_prepared { work(self).await } else { self.prepare().await } {
                Ok(()) if is_prepared => return Ok(()),
                Ok(()) => {}
                Err(halt) => {
                    self.evaluator.recover(halt).await?;
                    self.evaluator.forget_judge();
                }
            }
        }
        Err(Failure::Choice(UNREPEATABLE.into()))
    }

    /// Executes the runs that a user has requested interactively. Does nothing in a plain test.
    pub(in crate::explore) async fn serve_requests(&mut self) -> Result<(), Halt> {
        let Some(desk) = &mut self.desk else { return Ok(()) };
        if desk.purpose == Purpose::Dashboard && !self.attempt.is_surveyed {
            desk.survey(&mut self.evaluator).await?;
            self.attempt.is_surveyed = true;
        }
        desk.knows_job_orders = self.attempt.search.as_ref().and_then(Search::covered).is_some();
        desk.serve(&mut self.evaluator).await
    }
}
