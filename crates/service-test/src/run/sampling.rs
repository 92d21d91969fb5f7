//! A sampled run: fresh processes run in real time, with one step delayed or one fault injected.
//!
//! Sampling does not model polls. A first, serial run supplies the [`Guide`]: the expected *effects* (calls,
//! and writes to tables that invariants read) and the row states that mean unfinished work. A violation
//! counts only once all expected work is done, so a slow worker is not reported as a bug.

mod aging;
mod blockers;
mod ending;
mod holds;
mod jobs;
mod plan;
mod repair;
mod subject;
mod trail;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use blockers::Finding;
pub(crate) use blockers::Suspect;
pub(super) use blockers::taken_rows;
use holds::{Hold, Spacing};
pub(crate) use plan::Plan;
use plan::Seen;
pub(crate) use repair::find_repair;
use sql_check::{Failure, InvariantResult};
use subject::Subject;
use tokio::time::Instant;
use tracing::debug;
use trail::{Counts, Trail, Usual, Write, Writer, is_renewal};
use typed_index_collections::TiVec;

use super::record::Record;
use super::{Clients, Clock, Connector, Halt, Leases, Reading, Run, RunState, Runner, Variation};
use crate::limits::waits::sampling;
use crate::limits::{CALLS_MAX, EVENTS_MAX, STEPS_MAX};
use crate::report::doubt::{Reason, Stall};
use crate::step::ids::{ActorId, ChannelId, ProcessId, StepId, TransactionId};
use crate::step::rows::RowChange;
use crate::step::{ActorKind, Fault, Step, StepBody, TransactionEnd};
use crate::transport::{Effect, Operation, OperationKind, Stage};
use crate::world::fallback::IdleClock;
use crate::world::router::Owner;
use crate::world::{Readiness, Testbed};

/// How many repeats of a query with an empty result the transcript shows per process.
const IDLE_READS_SHOWN: usize = 2;

/// Observations from the first, serial sampled run, used to plan and judge later runs.
#[derive(Default)]
pub(crate) struct Guide {
    subject: Subject,
    usual: Usual,
    seen: Vec<Seen>,
    /// How often each call, and each write to a table that invariants read, occurred in the first run.
    effects: Counts,
    effects_before_after: Counts,
}

pub(crate) struct Sample {
    pub record: Record,
    /// Observations for planning later runs. Only those of the first, serial run are used.
    pub guide: Guide,
    /// Rows that may block a queue. If any exist, the processes keep running for [`examine_suspects`].
    pub suspects: Vec<Suspect>,
}

#[derive(Default)]
enum Start {
    #[default]
    Stopped,
    Starting(Box<Readiness>),
    Up,
}

#[derive(Default)]
struct Process {
    start: Start,
    starts: u32,
    /// How often the process has sent each kind of operation since it started.
    shapes: Counts,
    /// The OIDs of the tables that both this process and the invariants read.
    read: BTreeSet<u32>,
}

/// A recorded write or call: its operation hash, and its step.
struct WriteStep {
    shape: u64,
    step: StepId,
}

/// The position of an injected crash or lease expiry among the run's steps.
struct InjectedFault {
    step: StepId,
    /// A step in the job that the fault hit, once known.
    victim_step: Option<StepId>,
}

#[derive(Default)]
struct OpenTransaction {
    writes: Vec<WriteStep>,
    is_shown: bool,
    touches_subject: bool,
}

struct Sampler<'r, 'g> {
    state: RunState<'r>,
    clients: Clients,
    cdc: Connector,
    /// Tracks backdated rows, so that their timestamps can be restored.
    leases: Leases,
    plan: Plan,
    guide: &'g Guide,
    /// Whether to wait after a violation, to give background work time to repair it.
    rests: bool,
    subject: Subject,
    trail: Trail,
    processes: TiVec<ProcessId, Process>,
    open: BTreeMap<ChannelId, OpenTransaction>,
    hold: Hold,
    spacing: Spacing,
    seen: Vec<Seen>,
    /// How often each outgoing call, and each write to a table that invariants read, has occurred.
    effects: Counts,
    /// Counts of outgoing calls and of writes that invariants can see, excluding heartbeats.
    changing_effects: Counts,
    effects_before_after: Option<Counts>,
    effective_transactions: BTreeSet<TransactionId>,
    /// The operation hash, by step, of each call or access to a table that invariants read.
    subject_steps: BTreeMap<StepId, u64>,
    fault: Option<InjectedFault>,
    clock: IdleClock,
    /// When the run last made progress, on a clock that measures the processes' idle time.
    last_news: Duration,
    /// When we last checked whether the run can end, on a clock that measures idle time.
    last_reading: Duration,
}

impl Guide {
    pub(crate) fn has_effects(&self) -> bool {
        !self.effects.is_empty()
    }

    /// Whether `outline`, a statement's shortened SQL, names a table that the invariants read.
    pub(crate) fn is_about(&self, testbed: &Testbed, outline: &str) -> bool {
        let words = outline.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        subject::tables_named(testbed, words.map(str::to_owned))
            .into_iter()
            .any(|table| self.subject.has(table))
    }

    pub(crate) fn plans(&self, testbed: &Testbed) -> Vec<Plan> {
        plan::plans(&self.seen, &self.effects, &testbed.file.faults, testbed.cast.sessions())
    }
}

impl Runner<'_> {
    /// Executes one real-time run. If `rests`, the processes keep running, so they may repair a violation.
    pub(crate) async fn sample(&mut self, plan: Plan, guide: &Guide, rests: bool) -> Result<Sample, Halt> {
        self.world.reset_for_sample().await?;
        let subject =
            if plan == Plan::Serial { Subject::of(&mut self.world.testbed) } else { guide.subject.clone() };
        let Run { state, clients, cdc, leases, .. } = self.new_run(&Variation::default());
        let mut sampler = Sampler {
            processes: state.testbed.cast.processes().map(|_| Process::default()).collect(),
            state,
            clients,
            cdc,
            leases,
            plan,
            guide,
            rests,
            subject,
            trail: Trail::default(),
            open: BTreeMap::new(),
            hold: Hold::default(),
            spacing: Spacing::default(),
            seen: Vec::new(),
            effects: Counts::new(),
            changing_effects: Counts::new(),
            effects_before_after: None,
            effective_transactions: BTreeSet::new(),
            subject_steps: BTreeMap::new(),
            fault: None,
            clock: IdleClock::default(),
            last_news: Duration::ZERO,
            last_reading: Duration::ZERO,
        };
        sampler.start_processes(plan.is_race())?;
        sampler.follow().await?;
        let suspects = sampler.suspects().await?;
        sampler.rests |= !suspects.is_empty();
        Ok(Sample { suspects, ..sampler.finish().await? })
    }
}

/// Tests whether a suspect row blocks its queue, records the result, and kills the processes.
pub(crate) async fn examine_suspects(
    testbed: &mut Testbed,
    record: &mut Record,
    suspects: &[Suspect],
) -> Result<(), Failure> {
    if let Some(finding) = blockers::examine(testbed, record, suspects).await? {
        note_blocker(testbed, record, finding);
    }
    testbed.kill_processes().await
}

/// Records a row that blocks its queue as a violation, and any other stuck row as inconclusive.
fn note_blocker(testbed: &Testbed, record: &mut Record, finding: Finding) {
    match finding {
        Finding::NeverFinished(blocker) => {
            let Step { actor, process, .. } = record.steps()[blocker.steps[0]];
            let reason =
                Reason::RowTakenAgain { worker: record.actors()[actor].name.clone(), row: blocker.row };
            let printed = blocker.error.map(|error| format!(" It printed: {error}")).unwrap_or_default();
            record.add_excuses([reason.at(testbed.cast.line_of(process)).with_output(printed)]);
        }
        Finding::GivenUp(blocker) => {
            let Step { actor, process, .. } = record.steps()[blocker.steps[0]];
            let reason =
                Reason::RowGivenUpLate { worker: record.actors()[actor].name.clone(), row: blocker.row };
            record.add_excuses([reason.at(testbed.cast.line_of(process))]);
        }
        Finding::Blocks(blocker) => {
            // Sampled runs deliver no broker messages, so drop invariant results that may depend on them.
            record.note_blocker(blocker, testbed.can_be_sampled());
        }
    }
}

impl Sampler<'_, '_> {
    async fn follow(&mut self) -> Result<(), Halt> {
        while !self.state.record.is_aborted() && !self.state.notice_exit() {
            self.state.testbed.pump(Instant::now() + sampling::LOOK).await?;
            self.clock.advance(self.state.testbed);
            self.state.testbed.offer_pops()?;
            self.watch_starts().await?;
            self.serve_clients().await?;
            self.watch_hold().await?;
            for _ in 0..EVENTS_MAX {
                self.start_steps();
                if !self.finish_steps().await? {
                    break;
                }
            }
            if self.state.record.steps().len() >= STEPS_MAX {
                self.state
                    .stall(self.state.record.steps()[StepId::new(STEPS_MAX - 1)].actor, Stall::TooManySteps);
            } else if self.has_ended().await? {
                break;
            }
        }
        Ok(())
    }

    /// Returns the rows that may block a queue, if the serial run failed or did no work.
    async fn suspects(&mut self) -> Result<Vec<Suspect>, Failure> {
        if self.plan != Plan::Serial || self.state.record.is_aborted() {
            return Ok(Vec::new());
        }
        let (results, _) = super::ending::invariants(self.state.testbed, &self.state.record).await?;
        let is_right = results.iter().all(InvariantResult::holds) && !self.changing_effects.is_empty();
        Ok(if is_right {
            Vec::new()
        } else {
            blockers::suspects(self.state.testbed, &self.state.record, self.clock.now())
        })
    }

    async fn finish(mut self) -> Result<Sample, Halt> {
        self.state.testbed.fleet.check_connections()?;
        if !self.rests {
            self.state.testbed.kill_processes().await?;
        }
        let reasons = [self.older_time_used(), self.lapsed_lease()];
        for reason in reasons.into_iter().flatten() {
            self.excuse(reason);
        }
        let record = &mut self.state.record;
        jobs::number(record, &self.subject_steps);
        if let Some(InjectedFault { step, victim_step: Some(victim) }) = self.fault {
            record.assign_like(step, victim);
        }
        record.note_sampled_plan(self.plan.is_race());
        let guide = Guide {
            subject: self.subject,
            usual: self.trail.into_usual(),
            seen: self.seen,
            effects_before_after: self.effects_before_after.unwrap_or_default(),
            effects: self.changing_effects,
        };
        let Self { state, leases, cdc, .. } = self;
        let mut record =
            super::ending::read(state, leases, &cdc, &Clock::default(), Reading::Changes).await?;
        // The tables of a library differ from run to run, and explain nothing.
        let writes = record.steps().iter().filter_map(Step::statement);
        let writes = writes.filter(|write| self.effective_transactions.contains(&write.transaction));
        let tables: BTreeSet<_> =
            writes.flat_map(|write| &write.changes).map(|change| change.table.oid).collect();
        record.keep_differences(|table| guide.subject.has(table) || tables.contains(&table));
        Ok(Sample { record, guide, suspects: Vec::new() })
    }

    fn note_news(&mut self) {
        self.last_news = self.clock.now();
    }

    fn writer(&self, process: ProcessId) -> Writer {
        Writer { process, start: self.processes[process].starts }
    }

    /// Starts the stopped processes of the service, and the first or all copies of each worker.
    fn start_processes(&mut self, all_copies: bool) -> Result<(), Failure> {
        let cast = self.state.testbed.cast.clone();
        for (index, process) in self.processes.iter_mut_enumerated() {
            let is_wanted = all_copies || !cast.is_declared(index) || cast.first_twin(index) == index;
            if is_wanted && matches!(process.start, Start::Stopped) {
                self.state.testbed.spawn_watched(index)?;
                let start = Start::Starting(Box::new(Readiness::of(index)));
                *process = Process { start, starts: process.starts + 1, ..Process::default() };
            }
        }
        Ok(())
    }

    async fn watch_starts(&mut self) -> Result<(), Failure> {
        for process in &mut self.processes {
            let Start::Starting(readiness) = &mut process.start else { continue };
            self.last_news = self.clock.now();
            if readiness.is_up(self.state.testbed).await? {
                process.start = Start::Up;
            }
        }
        Ok(())
    }

    /// Receives responses and sends requests: concurrently in a race plan, otherwise session by session.
    async fn serve_clients(&mut self) -> Result<(), Halt> {
        let (sessions, after) = (self.state.testbed.cast.sessions(), self.state.testbed.cast.after());
        for actor in sessions.clone().chain(self.effects_before_after.as_ref().map(|_| after)) {
            if self.state.has_response(actor) {
                self.note_news();
                if self.plan == Plan::LoseResponse(actor) && !self.state.record.has_fault() {
                    self.clients.lose_response(&mut self.state, actor);
                } else {
                    self.clients.receive(&mut self.state, actor, None).await?;
                }
            }
            let mut services = self.state.testbed.cast.service_processes();
            let is_up = services.all(|process| matches!(self.processes[process].start, Start::Up));
            let can_send = |client| self.clients.send_choice(&self.state, client).is_some();
            let is_next = !sessions
                .clone()
                .any(|other| self.state.is_in_flight(other) || other < actor && can_send(other));
            if is_up && (self.plan.is_race() || is_next) && can_send(actor) {
                self.note_news();
                self.clients.send(&mut self.state, actor)?;
            }
        }
        Ok(())
    }

    /// Picks the actor for a process's step: its only waiting client, or else its background worker.
    fn lane_of(&self, process: ProcessId) -> ActorId {
        let waits =
            |actor: &ActorId| self.state.process_of(*actor) == process && self.state.is_in_flight(*actor);
        match self.state.actors().filter(waits).collect::<Vec<_>>()[..] {
            [only] => only,
            _ => self.state.testbed.cast.worker_in(process),
        }
    }

    /// Releases all held operations in arrival order, except those that the plan delays.
    fn start_steps(&mut self) {
        let held =
            self.state.router().held(Owner::Unexpected).filter(|(_, line)| line.stage() == Stage::Held);
        let mut held: Vec<_> = held.map(|(id, line)| (line.arrived, id, line.process)).collect();
        held.sort_unstable();
        for (_, id, process) in held {
            let Some(operation) = self.state.router().operation(id) else { continue };
            if !self.must_wait(id, process, operation) {
                self.state.start(self.lane_of(process), id);
            }
        }
    }

    /// Forwards and records the results of completed operations. Returns whether there were any.
    async fn finish_steps(&mut self) -> Result<bool, Failure> {
        let router = self.state.router();
        self.open.retain(|id, _| router.line(*id).is_some());
        let done = router.lines().filter(|(_, line)| line.stage() == Stage::Done);
        let done: Vec<_> = done.map(|(id, line)| (id, line.process)).collect();
        for (id, process) in &done {
            let Some(operation) = self.state.router().operation(*id) else { continue };
            let loses_answer = self.loses_answer(operation);
            let body = match self.state.router().step(*id) {
                Some(StepBody::Call(call)) if loses_answer => {
                    self.state.testbed.gate().lose_answer(*id);
                    self.trail.struck.push(self.writer(*process));
                    self.start_processes(true)?;
                    Some(StepBody::Fault(Fault::LostCall(call)))
                }
                _ => self.state.testbed.gate().finish(*id).map(|finished| finished.step),
            };
            let is_shown = |body: &StepBody| {
                operation.kind != OperationKind::Preparation && !matches!(body, StepBody::Notification { .. })
            };
            if let Some(body) = body.filter(is_shown) {
                let committed = self.add(*id, *process, operation, body);
                let actor = self.lane_of(*process);
                self.cdc.publish(&mut self.state, actor).await?;
                self.after_commit(*id, *process, &committed).await?;
            }
        }
        Ok(!done.is_empty())
    }

    /// Records a step, and returns the writes that it committed.
    fn add(
        &mut self,
        id: ChannelId,
        process: ProcessId,
        operation: Operation,
        body: StepBody,
    ) -> Vec<WriteStep> {
        let touches_subject = self.subject.is_touched(self.state.testbed, operation.shape, &body);
        let sent = self.processes[process].shapes.entry(operation.shape);
        let count = *sent.and_modify(|count| *count += 1).or_insert(1);
        if count == 1 {
            self.note_news();
        }
        let mut open = self.open.remove(&id).unwrap_or_default();
        let at_once = Some(TransactionEnd::Committed);
        let (writes, has_result, end) = match &body {
            StepBody::Statement(statement) => {
                let has_result = !statement.rows.is_empty() || statement.error.is_some();
                (!statement.changes.is_empty(), has_result, statement.end)
            }
            StepBody::Command(command) => (!command.changes.is_empty(), false, at_once),
            other => (other.is_outgoing() || matches!(other, StepBody::Broker(_)), true, at_once),
        };
        // Only reads qualify: an empty claim would look like a write whose row count was ignored.
        let is_early_read = count <= IDLE_READS_SHOWN && operation.effect == Effect::Reads;
        open.is_shown |= writes || has_result || touches_subject || is_early_read;
        open.touches_subject |= touches_subject;
        if open.touches_subject {
            self.spacing.note_step(self.clock.now());
        }
        if open.is_shown {
            debug!(%process, channel = %id, step = body.outline(), writes, "sampled step");
            let step = self.state.add_step(self.lane_of(process), body);
            self.state.record.assign_to_process(step, process);
            if touches_subject {
                self.subject_steps.insert(step, operation.shape);
            }
            if writes {
                open.writes.push(WriteStep { shape: operation.shape, step });
            }
            if let Some(fault) = self.fault.as_mut().filter(|_| self.hold.was_on(id)) {
                fault.victim_step.get_or_insert(step);
            }
        }
        if touches_subject && !writes {
            self.processes[process].read.extend(self.subject.tables_of(operation.shape));
        }
        match end {
            Some(TransactionEnd::Committed) => {
                self.commit(process, &open.writes);
                return open.writes;
            }
            Some(TransactionEnd::RolledBack) => {}
            None => drop(self.open.insert(id, open)),
        }
        Vec::new()
    }

    fn changes_of(&self, step: StepId) -> &[RowChange] {
        self.state.record.steps()[step].statement().map_or(&[], |statement| &statement.changes)
    }

    fn is_effect(&self, step: StepId) -> bool {
        self.state.record.steps()[step].body.is_outgoing()
            || self.changes_of(step).iter().any(|change| self.subject.has(change.table.oid))
    }

    fn commit(&mut self, process: ProcessId, writes: &[WriteStep]) {
        let first_effect = writes.iter().map(|write| write.step).find(|step| self.is_effect(*step));
        for &WriteStep { shape, step: index } in writes {
            let (step, write) =
                (&self.state.record.steps()[index], Write { shape, writer: self.writer(process) });
            let changes = step.statement().map_or(&[][..], |statement| &statement.changes);
            for change in changes.iter() {
                self.trail.add_row(&self.guide.usual, change, write, first_effect.is_some())
            }
            if let Some((command, server)) = step.command().zip(self.state.testbed.fleet.redis()) {
                let has_times = |key: &_| server.has_times(key, self.state.testbed.file.reach());
                self.trail.add_keys(&self.guide.usual, &command.changes, write, has_times);
            }
            let is_effect = self.is_effect(index);
            if is_effect {
                *self.effects.entry(shape).or_default() += 1;
                self.effective_transactions.extend(step.statement().map(|statement| statement.transaction));
            }
            if !changes.is_empty() && changes.iter().all(is_renewal) {
                continue;
            }
            if self.seen.len() < CALLS_MAX {
                let read = &self.processes[process].read;
                self.seen.push(Seen {
                    shape,
                    is_effect,
                    is_call: matches!(step.body, StepBody::Call(_)),
                    follows_read: changes.iter().any(|change| read.contains(&change.table.oid)),
                    is_first: first_effect == Some(index),
                    is_of_request: self.state.record.actors()[step.actor].kind != ActorKind::Worker,
                });
            }
            if is_effect {
                *self.changing_effects.entry(shape).or_default() += 1;
                self.note_effect(process);
            }
        }
    }

    fn note_effect(&mut self, process: ProcessId) {
        self.note_news();
        self.spacing.note_effect();
        // If a worker continues without reclaiming a row that we backdated, its "delay" was a lease.
        let mut marks = self.trail.marks.iter();
        let skipped =
            marks.find(|(_, mark)| mark.was_hastened && mark.row.is_some() && mark.writer.process == process);
        self.trail.lapsed_lease =
            self.trail.lapsed_lease.take().or(skipped.map(|(place, mark)| mark.name(place)));
    }
}
