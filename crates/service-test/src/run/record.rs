//! The record of a run: its steps and results, used to judge, report and replay it.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;
use std::time::SystemTime;

use fake_brokers::Draft;
use serde_json::Value as Json;
use sql_check::{Cause, Failure, InvariantResult, InvariantValue, Table};
use typed_index_collections::{TiSlice, TiVec};

use super::after::AfterRequest;
use super::clock::{DeadlineKind, Passage, Postponed};
use super::leases::Claim;
use super::{Action, Choice, OutageTrial, RequestId, Variation};
use crate::analysis::compare::Ended;
use crate::analysis::explain::Blocker;
use crate::file::{Invariant, Parts};
use crate::report::doubt::{Doubt, Doubts, Status};
use crate::report::secrets::Secrets;
use crate::report::{Output, STUCK_INVARIANT};
use crate::step::ids::{ActorId, MoveId, ProcessId, StepId};
use crate::step::rows::TableDifference;
use crate::step::{Actor, Statement, Step, StepBody, Steps, hash, times};
use crate::world::World;

#[derive(Debug, Clone)]
pub(crate) enum Abort {
    /// An actor was silent, or waited, for too long.
    Stall { doubt: Doubt, process: ProcessId },
    /// A process exited unexpectedly.
    Exit(String),
    /// Actors wait for each other's locks, and none gives up. The text says who waits for what.
    Deadlock(String),
}

/// The outcome of a request, over all its attempts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Answer {
    /// The status of the last attempt.
    pub status: Status,
    /// The number of committed writes and calls.
    pub effects: u32,
    /// A fault made the client send the request again.
    pub was_resent: bool,
    /// The path that the request was redirected to.
    pub location: Option<String>,
}

#[derive(Default)]
pub(crate) struct Record {
    variation: Variation,
    actors: TiVec<ActorId, Actor>,
    steps: TiVec<StepId, Step>,
    move_of_step: TiVec<StepId, MoveId>,
    moves: TiVec<MoveId, Choice>,
    /// The steps that ran a whole transaction of several statements.
    batches: Vec<StepId>,
    lease_tables: Vec<u32>,
    shapes: u64,
    answers: BTreeMap<RequestId, Answer>,
    invariants: Vec<InvariantResult>,
    values: Vec<InvariantValue>,
    ended: Option<Ended>,
    /// The final contents of the changed tables, read only on request or after a violation.
    tables: Vec<Table>,
    calls: usize,
    published: Vec<Draft>,
    output: Vec<Output>,
    secrets: Secrets,
    doubts: Doubts,
    excuses: Doubts,
    abort: Option<Abort>,
    /// The actor whose work went on until the test stopped it, and the limit that it reached.
    endless: Option<(ActorId, Doubt)>,
    round: Option<Cause>,
    /// The error from the first capture that found no value in a successful response.
    failed_capture: Option<Failure>,
    passages: Vec<Passage>,
    first_aging: Option<StepId>,
    postponed: Option<Postponed>,
    claims: Vec<Claim>,
    blocker: Option<Blocker>,
    has_ignored_row: bool,
    has_work_in_sight: bool,
    silent_takeovers: BTreeMap<ActorId, StepId>,
    has_done_too_much: bool,
    has_unfinished_row: bool,
    has_fault: bool,
    outage_trials: Vec<OutageTrial>,
    has_effect: bool,
    has_claim: bool,
    is_concurrent: bool,
    is_burst: bool,
    was_contended: bool,
    was_unusual: bool,
    began: Option<SystemTime>,
    /// An invariant violation seen just before simulated time jumped to a deadline. If all invariants hold at
    /// the end of the run, it is reported as a reason to doubt that result.
    wrong_before_deadline: Option<Doubt>,
    responses: Vec<Json>,
    after_requests: Vec<AfterRequest>,
    /// A description of the first unexpected 5xx status or missing response.
    server_error: Option<String>,
}

impl Record {
    pub(super) fn new(world: &World, variation: &Variation) -> Self {
        let mut actors = world.cast.actors.to_vec();
        if variation.shares_one_process {
            for session in world.cast.sessions() {
                actors[session].process = world.cast.first_twin(actors[session].process);
            }
        }
        let (variation, secrets) = (variation.clone(), world.secrets.clone());
        Self { variation, actors, secrets, began: Some(times::now()), ..Self::default() }
    }

    /// Appends a step and returns its id.
    pub(super) fn add(&mut self, step: Step) -> StepId {
        self.has_fault |= step.body.is_injected_fault();

        self.move_of_step.push(self.moves.last_key().unwrap_or_default());
        self.steps.push_and_get_key(step)
    }

    pub(super) fn statement_mut(&mut self, step: StepId) -> Option<&mut Statement> {
        if let StepBody::Statement(statement) = &mut self.steps[step].body { Some(statement) } else { None }
    }

    /// Drops the steps from `first` on, and their moves.
    pub(super) fn truncate(&mut self, first: StepId) {
        if let Some(first_move) = self.move_of_step.get(first) {
            self.moves.truncate(first_move.get());
        }
        self.steps.truncate(first.get());
        self.move_of_step.truncate(first.get());
        self.first_aging.take_if(|step| *step > first);
        self.silent_takeovers.retain(|_, step| *step < first);
    }

    pub(super) fn add_move(&mut self, choice: Choice) {
        self.moves.push(choice);
    }

    pub(super) fn add_shape(&mut self, shape: impl Hash) {
        self.shapes = hash((self.shapes, shape));
    }

    pub(super) fn add_actor(&mut self, actor: Actor) {
        self.actors.push(actor);
    }

    /// Notes that a client's next request goes to this process.
    pub(super) fn move_actor(&mut self, actor: ActorId, process: ProcessId) {
        self.actors[actor].process = process;
    }

    /// Replaces a step's body once its bind parameters or result are known.
    pub(super) fn update_step(&mut self, step: StepId, body: StepBody) {
        self.steps[step].body = body;
    }

    pub(super) fn assign_to_job(&mut self, step: StepId, job: u32) {
        self.steps[step].attempt = job;
    }

    pub(super) fn assign_to_process(&mut self, step: StepId, process: ProcessId) {
        self.steps[step].process = process;
    }

    /// Attributes the step `fault` to the same actor and job as the step `struck`.
    pub(super) fn assign_like(&mut self, fault: StepId, struck: StepId) {
        let Step { actor, line, attempt, .. } = self.steps[struck];
        self.steps[fault] = Step { actor, line, attempt, ..self.steps[fault].clone() };
    }

    pub(super) fn note_batch(&mut self, step: StepId) {
        self.batches.push(step);
    }

    pub(super) fn note_request(&mut self, request: RequestId) {
        self.answers.entry(request).or_default();
    }

    pub(super) fn note_resent(&mut self, request: RequestId) {
        self.answers.entry(request).or_default().was_resent = true;
    }

    pub(super) fn note_answer(&mut self, request: RequestId, status: Status, location: Option<String>) {
        let answer = self.answers.entry(request).or_default();
        (answer.status, answer.location) = (status, location);
    }

    pub(super) fn add_response(&mut self, row: Json) {
        self.responses.push(row);
    }

    /// Records an `[[after]]` request, replacing any earlier attempt.
    pub(super) fn note_after_request(&mut self, request: AfterRequest) {
        self.after_requests.retain(|earlier| earlier.id != request.id);
        self.after_requests.push(request);
    }

    /// Counts a committed write or an outgoing call. `request` is `None` for a worker.
    pub(super) fn note_effect(&mut self, request: Option<RequestId>) {
        self.has_effect = true;
        if let Some(request) = request {
            self.answers.entry(request).or_default().effects += 1;
        }
    }

    pub(super) fn secrets_mut(&mut self) -> &mut Secrets {
        &mut self.secrets
    }

    pub(super) fn note_failed_capture(&mut self, failure: Failure) {
        self.failed_capture.get_or_insert(failure);
    }

    pub(crate) fn take_failed_capture(&mut self) -> Option<Failure> {
        self.failed_capture.take()
    }

    pub(super) fn note_server_error(&mut self, error: String) {
        self.server_error.get_or_insert(error);
    }

    pub(super) fn take_server_error(&mut self) -> Option<String> {
        self.server_error.take()
    }

    pub(super) fn note_overlap(&mut self) {
        self.is_concurrent = true;
    }

    /// Records whether a sampled run was planned as a race, which its steps alone do not show.
    pub(super) fn note_sampled_plan(&mut self, is_race: bool) {
        self.is_concurrent = is_race;
    }

    /// Marks this as a stress run or sampled run, which has no schedule to replay.
    pub(crate) fn note_unscheduled(&mut self) {
        self.is_burst = true;
    }

    /// Marks the run as having a fault before the fault's step is recorded.
    pub(super) fn note_fault(&mut self) {
        self.has_fault = true;
    }

    pub(super) fn note_contention(&mut self) {
        self.was_contended = true;
    }

    pub(super) fn note_unusual_choice(&mut self) {
        self.was_unusual = true;
    }

    pub(super) fn note_claim(&mut self) {
        self.has_claim = true;
    }

    pub(super) fn note_work_in_sight(&mut self) {
        self.has_work_in_sight = true;
    }

    pub(super) fn note_ignored_row(&mut self) {
        self.has_ignored_row = true;
    }

    pub(super) fn note_silent_takeover(&mut self, consumer: ActorId) {
        self.silent_takeovers.entry(consumer).or_insert(self.steps.next_key());
    }

    pub(super) fn note_expiry(&mut self, lease_tables: Vec<u32>) {
        self.lease_tables = lease_tables;
    }

    /// Records that the next step backdates rows, if it is the first to do so.
    pub(super) fn note_aging(&mut self) {
        self.first_aging.get_or_insert(self.steps.next_key());
    }

    pub(super) fn add_passage(&mut self, passage: Passage) {
        self.passages.push(passage);
    }

    pub(super) fn note_postponed(&mut self, work: Option<Postponed>) {
        self.postponed = work;
    }

    pub(super) fn note_wrong_before_deadline(&mut self, doubt: Doubt) {
        self.wrong_before_deadline = Some(doubt);
    }

    pub(crate) fn add_doubts(&mut self, doubts: impl IntoIterator<Item = Doubt>) {
        self.doubts.extend(doubts);
    }

    pub(super) fn add_excuses(&mut self, excuses: impl IntoIterator<Item = Doubt>) {
        self.excuses.extend(excuses);
    }

    pub(super) fn note_abort(&mut self, abort: Abort) {
        self.abort = Some(abort);
    }

    pub(super) fn note_endless(&mut self, actor: ActorId, doubt: Doubt) {
        self.endless = Some((actor, doubt));
    }

    pub(super) fn note_round(&mut self, round: Cause) {
        self.round = Some(round);
    }

    /// Drops the results of the false invariants, except for those with these names.
    pub(super) fn keep_violations(&mut self, names: &BTreeSet<String>) {
        self.invariants.retain(|result| result.holds() || names.contains(&result.name));
        self.values.retain(|value| names.contains(&value.invariant));
    }

    pub(super) fn note_output(&mut self, output: Vec<Output>) {
        self.output = output;
    }

    pub(super) fn note_calls(&mut self, calls: usize) {
        self.calls = calls;
    }

    pub(super) fn note_published(&mut self, published: Vec<Draft>) {
        self.published = published;
    }

    pub(super) fn note_unfinished_row(&mut self) {
        self.has_unfinished_row = true;
    }

    /// Whether each broken invariant reads a table in which a fault has left a row half done.
    pub(crate) fn has_unfinished_row(&self) -> bool {
        self.has_unfinished_row
    }

    pub(crate) fn broken_of<'f>(&self, file: &'f Parts) -> impl Iterator<Item = &'f Invariant> {
        let is_broken =
            |name: &str| self.invariants().iter().any(|result| result.name == name && !result.holds());
        file.invariants.iter().filter(move |invariant| is_broken(&invariant.name))
    }

    pub(super) fn note_extra_calls(&mut self) {
        self.has_done_too_much = true;
    }

    /// Stores the final invariant results. A pass is inconclusive if one was violated before a time jump.
    pub(super) fn note_invariants(&mut self, results: Vec<InvariantResult>, values: Vec<InvariantValue>) {
        (self.invariants, self.values) = (results, values);
        if !self.breaks_an_invariant() {
            self.doubts.extend(self.wrong_before_deadline.take());
        }
    }

    pub(crate) fn note_broken(&mut self, name: &str, returned: String) {
        self.invariants.push(InvariantResult { name: name.into(), returned });
    }

    /// Records a row that blocks a queue, and drops the steps after the worker's second attempt at it.
    pub(super) fn note_blocker(&mut self, blocker: Blocker, keeps_invariants: bool) {
        if !keeps_invariants {
            self.invariants.clear();
        }
        let returned = format!("{} blocks the rows behind it", blocker.row);
        self.invariants.insert(0, InvariantResult { name: STUCK_INVARIANT.into(), returned });
        self.truncate(blocker.steps[1] + 1);
        self.output.clear();
        self.blocker = Some(blocker);
    }

    pub(super) fn note_final_rows(&mut self, differences: Vec<TableDifference>, tables: Vec<Table>) {
        self.ended = self.began.map(|started| Ended { differences, started, ended: times::now() });
        self.tables = tables;
    }

    /// Discards the row diffs of tables whose OID does not satisfy `matters`.
    pub(super) fn keep_differences(&mut self, matters: impl Fn(u32) -> bool) {
        if let Some(ended) = &mut self.ended {
            ended.differences.retain(|difference| matters(difference.table.oid));
        }
    }

    pub(super) fn with_claims(self, claims: Vec<Claim>) -> Self {
        Self { claims, ..self }
    }

    pub(crate) fn take_tables(&mut self) -> Vec<Table> {
        std::mem::take(&mut self.tables)
    }
}

impl Record {
    pub(crate) fn variation(&self) -> &Variation {
        &self.variation
    }

    pub(crate) fn actors(&self) -> &TiSlice<ActorId, Actor> {
        &self.actors
    }

    pub(crate) fn steps(&self) -> &Steps {
        &self.steps
    }

    /// Maps each step to the move that produced it.
    pub(crate) fn move_of_step(&self) -> &TiSlice<StepId, MoveId> {
        &self.move_of_step
    }

    pub(crate) fn moves(&self) -> &TiSlice<MoveId, Choice> {
        &self.moves
    }

    /// The OIDs of the tables in which the `expire` fault tried to end leases, even if the rows were locked.
    pub(crate) fn lease_tables(&self) -> &[u32] {
        &self.lease_tables
    }

    /// A hash of the run's sequence of operations, ignoring their values.
    pub(crate) fn shapes(&self) -> u64 {
        self.shapes
    }

    pub(crate) fn answers(&self) -> &BTreeMap<RequestId, Answer> {
        &self.answers
    }

    pub(crate) fn invariants(&self) -> &[InvariantResult] {
        &self.invariants
    }

    pub(crate) fn values(&self) -> &[InvariantValue] {
        &self.values
    }

    /// The run's final row diffs, available if they were requested or an invariant is violated.
    pub(crate) fn ended(&self) -> Option<&Ended> {
        self.ended.as_ref()
    }

    /// The number of calls and publishes.
    pub(crate) fn calls(&self) -> usize {
        self.calls
    }

    /// The messages that the processes have published.
    pub(crate) fn published(&self) -> &[Draft] {
        &self.published
    }

    pub(crate) fn output(&self) -> &[Output] {
        &self.output
    }

    pub(crate) fn secrets(&self) -> &Secrets {
        &self.secrets
    }

    /// The reasons why a pass of this run would be inconclusive.
    pub(crate) fn doubts(&self) -> &[Doubt] {
        &self.doubts
    }

    /// The reasons why a violation in this run might be a false positive.
    pub(crate) fn excuses(&self) -> &Doubts {
        &self.excuses
    }

    pub(crate) fn abort(&self) -> Option<&Abort> {
        self.abort.as_ref()
    }

    pub(crate) fn endless(&self) -> Option<&(ActorId, Doubt)> {
        self.endless.as_ref()
    }

    /// One round of the loop in which the run was stopped, with a sentence that says so.
    pub(crate) fn round(&self) -> Option<&Cause> {
        self.round.as_ref()
    }

    pub(crate) fn passages(&self) -> &[Passage] {
        &self.passages
    }

    /// The first step that backdated rows to simulate time.
    pub(crate) fn first_aging(&self) -> Option<StepId> {
        self.first_aging
    }

    pub(crate) fn postponed(&self) -> Option<&Postponed> {
        self.postponed.as_ref()
    }

    pub(crate) fn claims(&self) -> &[Claim] {
        &self.claims
    }

    /// The row that was seen to block a worker's queue.
    pub(crate) fn blocker(&self) -> Option<&Blocker> {
        self.blocker.as_ref()
    }

    /// Whether the last poll still returned a row with which its worker did nothing.
    pub(crate) fn has_ignored_row(&self) -> bool {
        self.has_ignored_row
    }

    /// Whether a worker's poll still finds work that the worker has not done.
    pub(crate) fn has_work_in_sight(&self) -> bool {
        self.has_work_in_sight || self.has_ignored_row
    }

    /// The Kafka consumers that took over a partition without a rebalance step, and at which step.
    pub(crate) fn silent_takeovers(&self) -> &BTreeMap<ActorId, StepId> {
        &self.silent_takeovers
    }

    /// Whether the run has made more calls than any run without a fault, which later work cannot undo.
    pub(crate) fn has_done_too_much(&self) -> bool {
        self.has_done_too_much
    }

    pub(crate) fn has_fault(&self) -> bool {
        self.has_fault
    }

    /// Whether the run committed a write or made an outgoing call.
    pub(crate) fn has_effect(&self) -> bool {
        self.has_effect
    }

    /// Whether a job had further effects after a commit, which suggests that the commit claimed the job.
    pub(crate) fn has_claim(&self) -> bool {
        self.has_claim
    }

    /// Whether the work of two actors overlapped.
    pub(crate) fn is_concurrent(&self) -> bool {
        self.is_concurrent
    }

    /// Whether the run was made without the scheduler.
    pub(crate) fn is_burst(&self) -> bool {
        self.is_burst
    }

    /// Whether the database had to choose among several lock waiters, or pick a deadlock victim.
    pub(crate) fn was_contended(&self) -> bool {
        self.was_contended
    }

    /// Whether the database woke lock waiters out of order, or picked an unexpected deadlock victim.
    pub(crate) fn was_unusual(&self) -> bool {
        self.was_unusual
    }

    /// The rows of `interleave.responses`, through which invariants see HTTP responses.
    pub(crate) fn responses(&self) -> &[Json] {
        &self.responses
    }

    pub(super) fn after_requests(&self) -> &[AfterRequest] {
        &self.after_requests
    }

    pub(crate) fn into_ended(self) -> Option<Ended> {
        self.ended
    }

    pub(crate) fn is_aborted(&self) -> bool {
        self.abort.is_some()
    }

    pub(crate) fn is_batch(&self, step: StepId) -> bool {
        self.batches.contains(&step)
    }

    pub(super) fn has_server_error(&self) -> bool {
        self.server_error.is_some()
    }

    pub(crate) fn count_passages(&self, kind: DeadlineKind) -> usize {
        self.passages.iter().filter(|passage| passage.deadline.kind == kind).count()
    }

    /// The reason for the abort, if the run was aborted because an actor made no progress.
    pub(crate) fn stall(&self) -> Option<&Doubt> {
        match &self.abort {
            Some(Abort::Stall { doubt, .. }) => Some(doubt),
            _ => None,
        }
    }

    /// The identifying hashes of the moves that an actor has made.
    pub(super) fn shapes_of(&self, actor: ActorId) -> impl Iterator<Item = u64> {
        self.moves.iter().filter(move |choice| choice.actor() == actor).map(|choice| choice.offered.shape)
    }

    pub(crate) fn breaks_an_invariant(&self) -> bool {
        self.invariants.iter().any(|invariant| !invariant.holds())
    }

    /// Requests a further run in which the outage fails in another way.
    pub(super) fn ask_for(&mut self, trial: OutageTrial) {
        if !self.outage_trials.contains(&trial) {
            self.outage_trials.push(trial);
        }
    }

    /// The other kinds of failure that may reach code which this run's outage did not.
    pub(crate) fn outage_trials(&self) -> &[OutageTrial] {
        &self.outage_trials
    }

    /// Whether a call to this path has begun, which a webhook with `after_call` waits for.
    pub(crate) fn has_called(&self, path: &str) -> bool {
        self.steps.iter().any(|step| step.body.calls(path))
    }

    pub(crate) fn has_outage(&self) -> bool {
        self.moves.iter().any(|choice| matches!(choice.action, Action::Outage(..)))
    }

    /// Whether an actor had sent several operations at once, and a later one went first.
    pub(crate) fn has_swapped_own_steps(&self) -> bool {
        self.moves.iter().any(|choice| matches!(choice.action, Action::Release(_)) && choice.rank > 0)
    }

    /// Whether the run had neither concurrency nor a fault.
    pub(crate) fn is_serial(&self) -> bool {
        !self.is_concurrent && !self.has_fault
    }
}
