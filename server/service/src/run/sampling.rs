//! A sampled run: new processes run in real time, and one step is held or one fault strikes.
//!
//! Sampling knows no polls. Its knowledge comes from the first run, the [`Guide`]: the *effects*, which are the
//! calls and the writes to what the invariants read, and the states that unfinished work has. A false invariant counts
//! only if the run has done all that work, so a slow worker is never taken for a wrong one.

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
pub use blockers::Suspect;
pub(super) use blockers::taken_rows;
use holds::{Hold, Spacing};
pub use plan::Plan;
use plan::Seen;
pub use repair::find_repair;
use script::{Failure, InvariantResult};
use subject::Subject;
use tokio::time::Instant;
use tracing::debug;
use trail::{Counts, Trail, Usual, Write, Writer, is_renewal};

use super::record::Record;
use super::{Clients, Clock, Connector, Halt, Leases, Reading, Run, Runner, Scene, Variation};
use crate::limits::waits::sampling;
use crate::limits::{CALLS_MAX, EVENTS_MAX, STEPS_MAX};
use crate::report::doubt::{Reason, Stall};
use crate::step::rows::RowChange;
use crate::step::{ActorId, ActorKind, Fault, Step, StepBody, TransactionEnd};
use crate::transport::{ChannelId, Effect, Operation, OperationKind, Stage};
use crate::world::fallback::IdleClock;
use crate::world::router::Owner;
use crate::world::{Readiness, Rig};

/// How often a transcript shows a read of a process that finds nothing.
const IDLE_READS_SHOWN: usize = 2;

/// The facts of the first run, with which later runs are planned and judged.
#[derive(Default)]
pub struct Guide {
    subject: Subject,
    usual: Usual,
    seen: Vec<Seen>,
    /// The first run's effects: all, and those before `[[after]]`.
    effects: Counts,
    effects_before_after: Counts,
}

/// A run that has ended.
pub struct Sample {
    pub record: Record,
    /// The guide for later runs, if this is a first run.
    pub guide: Guide,
    /// The rows that may block a queue. If there are any, the processes live on for [`examine_suspects`].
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
    /// How often the process has sent each shape since it started.
    shapes: Counts,
    /// The tables of the subject that the process has read.
    read: BTreeSet<u32>,
}

/// A transaction that has not ended.
#[derive(Default)]
struct Open {
    /// The writes, each with its shape and its step.
    writes: Vec<(u64, usize)>,
    is_shown: bool,
    touches_subject: bool,
}

struct Sampler<'r, 'g> {
    scene: Scene<'r>,
    clients: Clients,
    cdc: Connector,
    /// The leases, which here track only the rows that were made older.
    leases: Leases,
    plan: Plan,
    guide: &'g Guide,
    /// A violation is given time to be repaired.
    rests: bool,
    subject: Subject,
    trail: Trail,
    processes: Vec<Process>,
    open: BTreeMap<ChannelId, Open>,
    hold: Hold,
    spacing: Spacing,
    seen: Vec<Seen>,
    /// The effects, and those of them that changed more than a time.
    effects: Counts,
    changing_effects: Counts,
    effects_before_after: Option<Counts>,
    effective_transactions: BTreeSet<usize>,
    /// By step: the shapes of those that touch the subject.
    subject_steps: BTreeMap<usize, u64>,
    /// The step of the fault, and a step of the job that it struck.
    fault: Option<(usize, Option<usize>)>,
    clock: IdleClock,
    /// On that clock: when something new last happened, and when the invariants were last read.
    last_news: Duration,
    last_reading: Duration,
}

impl Guide {
    pub fn has_effects(&self) -> bool {
        !self.effects.is_empty()
    }

    /// Whether the outline of a statement names a table that the invariants read.
    pub fn is_about(&self, rig: &Rig, outline: &str) -> bool {
        let words = outline.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        subject::tables_named(rig, words.map(str::to_owned)).into_iter().any(|table| self.subject.has(table))
    }

    pub fn plans(&self, rig: &Rig) -> Vec<Plan> {
        plan::plans(&self.seen, &self.effects, &rig.file.faults, rig.cast.sessions)
    }
}

impl Runner<'_> {
    /// Makes a run. If it `rests`, it waits after a violation, and its processes live on for [`find_repair`].
    pub async fn sample(&mut self, plan: Plan, guide: &Guide, rests: bool) -> Result<Sample, Halt> {
        self.world.reset_for_sample().await?;
        let subject =
            if plan == Plan::Serial { Subject::of(&mut self.world.rig) } else { guide.subject.clone() };
        let Run { scene, clients, cdc, leases, .. } = self.new_run(&Variation::default());
        let mut sampler = Sampler {
            processes: scene.rig.cast.processes().map(|_| Process::default()).collect(),
            scene,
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

/// Finds out whether one of a sample's suspects blocks its queue, notes that in the record, and ends the processes.
pub async fn examine_suspects(
    rig: &mut Rig,
    record: &mut Record,
    suspects: &[Suspect],
) -> Result<(), Failure> {
    if let Some(finding) = blockers::examine(rig, record, suspects).await? {
        note_blocker(rig, record, finding);
    }
    rig.kill_processes().await
}

/// A row that blocks others breaks the test by itself, and one that is only never finished is an excuse.
fn note_blocker(rig: &Rig, record: &mut Record, finding: Finding) {
    match finding {
        Finding::NeverFinished(blocker) => {
            let Step { actor, process, .. } = record.steps()[blocker.steps[0]];
            let reason =
                Reason::RowTakenAgain { worker: record.actors()[actor].name.clone(), row: blocker.row };
            let printed = blocker.error.map(|error| format!(" It printed: {error}")).unwrap_or_default();
            record.add_excuses([reason.at(rig.cast.line_of(process)).with_output(printed)]);
        }
        Finding::GivenUp(blocker) => {
            let Step { actor, process, .. } = record.steps()[blocker.steps[0]];
            let reason =
                Reason::RowGivenUpLate { worker: record.actors()[actor].name.clone(), row: blocker.row };
            record.add_excuses([reason.at(rig.cast.line_of(process))]);
        }
        Finding::Blocks(blocker) => {
            // A sample delivers no messages, so an invariant on a consumer's work would be false in any case.
            record.note_blocker(blocker, rig.can_be_sampled());
        }
    }
}

impl Sampler<'_, '_> {
    async fn follow(&mut self) -> Result<(), Halt> {
        while !self.scene.record.is_aborted() && !self.scene.notice_exit() {
            self.scene.rig.pump(Instant::now() + sampling::LOOK).await?;
            self.clock.advance(self.scene.rig);
            self.scene.rig.offer_pops()?;
            self.watch_starts().await?;
            self.serve_clients().await?;
            self.watch_hold().await?;
            for _ in 0..EVENTS_MAX {
                self.start_steps();
                if !self.finish_steps().await? {
                    break;
                }
            }
            if self.scene.record.steps().len() >= STEPS_MAX {
                self.scene.stall(self.scene.record.steps()[STEPS_MAX - 1].actor, Stall::TooManySteps);
            } else if self.has_ended().await? {
                break;
            }
        }
        Ok(())
    }

    /// The rows that may block a queue, if this is a first run that has not ended well.
    async fn suspects(&mut self) -> Result<Vec<Suspect>, Failure> {
        if self.plan != Plan::Serial || self.scene.record.is_aborted() {
            return Ok(Vec::new());
        }
        let (results, _) = super::ending::invariants(self.scene.rig, &self.scene.record).await?;
        let is_right = results.iter().all(InvariantResult::holds) && !self.changing_effects.is_empty();
        Ok(if is_right {
            Vec::new()
        } else {
            blockers::suspects(self.scene.rig, &self.scene.record, self.clock.now())
        })
    }

    async fn finish(mut self) -> Result<Sample, Halt> {
        self.scene.rig.fleet.check_connections()?;
        if !self.rests {
            self.scene.rig.kill_processes().await?;
        }
        let reasons = [self.older_time_used(), self.lapsed_lease()];
        reasons.into_iter().flatten().for_each(|reason| self.excuse(reason));
        let record = &mut self.scene.record;
        jobs::number(record, &self.subject_steps);
        if let Some((fault, Some(struck))) = self.fault {
            record.assign_like(fault, struck);
        }
        record.note_sampled_plan(self.plan.is_race());
        let guide = Guide {
            subject: self.subject,
            usual: self.trail.into_usual(),
            seen: self.seen,
            effects_before_after: self.effects_before_after.unwrap_or_default(),
            effects: self.changing_effects,
        };
        let Self { scene, leases, cdc, .. } = self;
        let mut record =
            super::ending::read(scene, leases, &cdc, &Clock::default(), Reading::Changes).await?;
        // The tables of a library differ from run to run, and explain nothing.
        let writes = record.steps().iter().filter_map(Step::statement);
        let writes = writes.filter(|write| self.effective_transactions.contains(&write.transaction));
        let tables =
            BTreeSet::from_iter(writes.flat_map(|write| &write.changes).map(|change| change.table.oid));
        record.keep_differences(|table| guide.subject.has(table) || tables.contains(&table));
        Ok(Sample { record, guide, suspects: Vec::new() })
    }

    fn note_news(&mut self) {
        self.last_news = self.clock.now();
    }

    fn writer(&self, process: usize) -> Writer {
        Writer { process, start: self.processes[process].starts }
    }

    /// Starts the stopped processes of the service, and the first or all copies of each worker.
    fn start_processes(&mut self, all_copies: bool) -> Result<(), Failure> {
        let cast = self.scene.rig.cast.clone();
        for (index, process) in self.processes.iter_mut().enumerate() {
            let is_wanted = all_copies || !cast.is_declared(index) || cast.first_twin(index) == index;
            if is_wanted && matches!(process.start, Start::Stopped) {
                self.scene.rig.spawn_watched(index)?;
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
            if readiness.is_up(self.scene.rig).await? {
                process.start = Start::Up;
            }
        }
        Ok(())
    }

    /// The sessions run side by side in a race, and otherwise one after another.
    async fn serve_clients(&mut self) -> Result<(), Halt> {
        let (sessions, after) = (self.scene.rig.cast.sessions, self.scene.rig.cast.after());
        for actor in (0..sessions).chain(self.effects_before_after.as_ref().map(|_| after)) {
            if self.scene.has_response(actor) {
                self.note_news();
                if self.plan == Plan::LoseResponse(actor) && !self.scene.record.has_fault() {
                    self.clients.lose_response(&mut self.scene, actor);
                } else {
                    self.clients.receive(&mut self.scene, actor, None).await?;
                }
            }
            let services = &self.processes[..self.scene.rig.cast.service_processes];
            let is_up = services.iter().all(|process| matches!(process.start, Start::Up));
            let can_send = |client| self.clients.send_choice(&self.scene, client).is_some();
            let is_next = !(0..sessions)
                .any(|other| self.scene.is_in_flight(other) || other < actor && can_send(other));
            if is_up && (self.plan.is_race() || is_next) && can_send(actor) {
                self.note_news();
                self.clients.send(&mut self.scene, actor)?;
            }
        }
        Ok(())
    }

    /// The only client that waits for the process, or else the process's worker.
    fn lane_of(&self, process: usize) -> ActorId {
        let waits =
            |actor: &ActorId| self.scene.process_of(*actor) == process && self.scene.is_in_flight(*actor);
        match Vec::from_iter(self.scene.actors().filter(waits))[..] {
            [only] => only,
            _ => self.scene.rig.cast.worker_in(process),
        }
    }

    /// Starts every step that has come, unless the plan holds it.
    fn start_steps(&mut self) {
        let held =
            self.scene.router().held(Owner::Unexpected).filter(|(_, line)| line.stage() == Stage::Held);
        let mut held = Vec::from_iter(held.map(|(id, line)| (line.arrived, id, line.process)));
        held.sort_unstable();
        for (_, id, process) in held {
            let Some(operation) = self.scene.router().operation(id) else { continue };
            if !self.must_wait(id, process, operation) {
                self.scene.start(self.lane_of(process), id);
            }
        }
    }

    /// Passes on the results that have come, and tells whether there were any.
    async fn finish_steps(&mut self) -> Result<bool, Failure> {
        let router = self.scene.router();
        self.open.retain(|id, _| router.line(*id).is_some());
        let done = router.lines().filter(|(_, line)| line.stage() == Stage::Done);
        let done = Vec::from_iter(done.map(|(id, line)| (id, line.process)));
        for (id, process) in &done {
            let Some(operation) = self.scene.router().operation(*id) else { continue };
            let loses_answer = self.loses_answer(operation);
            let body = match self.scene.router().step(*id) {
                Some(StepBody::Call(call)) if loses_answer => {
                    self.scene.rig.gate().lose_answer(*id);
                    self.trail.struck.push(self.writer(*process));
                    self.start_processes(true)?;
                    Some(StepBody::Fault(Fault::LostCall(call)))
                }
                _ => self.scene.rig.gate().finish(*id).map(|finished| finished.step),
            };
            let is_shown = |body: &StepBody| {
                operation.kind != OperationKind::Preparation && !matches!(body, StepBody::Notification { .. })
            };
            if let Some(body) = body.filter(is_shown) {
                let committed = self.add(*id, *process, operation, body);
                let actor = self.lane_of(*process);
                self.cdc.publish(&mut self.scene, actor).await?;
                self.after_commit(*id, *process, &committed).await?;
            }
        }
        Ok(!done.is_empty())
    }

    /// Records a step. Returns the shapes and the steps of the writes that have taken effect with it.
    fn add(
        &mut self,
        id: ChannelId,
        process: usize,
        operation: Operation,
        body: StepBody,
    ) -> Vec<(u64, usize)> {
        let touches_subject = self.subject.is_touched(self.scene.rig, operation.shape, &body);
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
        // A claim that finds nothing would look like a write whose row count was ignored.
        let is_early_read = count <= IDLE_READS_SHOWN && operation.effect == Effect::Reads;
        open.is_shown |= writes || has_result || touches_subject || is_early_read;
        open.touches_subject |= touches_subject;
        if open.touches_subject {
            self.spacing.note_step(self.clock.now());
        }
        if open.is_shown {
            debug!(process, channel = id, step = body.outline(), writes, "sampled step");
            let step = self.scene.add_step(self.lane_of(process), body);
            self.scene.record.assign_to_process(step, process);
            self.subject_steps.extend(touches_subject.then_some((step, operation.shape)));
            open.writes.extend(writes.then_some((operation.shape, step)));
            if let Some((_, struck @ None)) = self.fault.as_mut().filter(|_| self.hold.was_on(id)) {
                *struck = Some(step);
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

    fn changes_of(&self, step: usize) -> &[RowChange] {
        self.scene.record.steps()[step].statement().map_or(&[], |statement| &statement.changes)
    }

    fn is_effect(&self, step: usize) -> bool {
        self.scene.record.steps()[step].body.is_outgoing()
            || self.changes_of(step).iter().any(|change| self.subject.has(change.table.oid))
    }

    fn commit(&mut self, process: usize, writes: &[(u64, usize)]) {
        let first_effect = writes.iter().map(|(_, step)| *step).find(|step| self.is_effect(*step));
        for &(shape, index) in writes {
            let (step, write) =
                (&self.scene.record.steps()[index], Write { shape, writer: self.writer(process) });
            let changes = step.statement().map_or(&[][..], |statement| &statement.changes);
            changes.iter().for_each(|change| {
                self.trail.add_row(&self.guide.usual, change, write, first_effect.is_some())
            });
            if let Some((command, server)) = step.command().zip(self.scene.rig.fleet.redis()) {
                let has_times = |key: &_| server.has_times(key, self.scene.rig.file.reach());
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
                    is_of_request: self.scene.record.actors()[step.actor].kind != ActorKind::Worker,
                });
            }
            if is_effect {
                *self.changing_effects.entry(shape).or_default() += 1;
                self.note_effect(process);
            }
        }
    }

    fn note_effect(&mut self, process: usize) {
        self.note_news();
        self.spacing.note_effect();
        // A seeming delay was a lease, if its writer goes on without taking the job again.
        let mut marks = self.trail.marks.iter();
        let skipped =
            marks.find(|(_, mark)| mark.was_hastened && mark.row.is_some() && mark.writer.process == process);
        self.trail.lapsed_lease =
            self.trail.lapsed_lease.take().or(skipped.map(|(place, mark)| mark.name(place)));
    }
}
