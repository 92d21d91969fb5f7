//! Derives triggers, the fault and reordering scenarios that a user can run, from one serial run.
//!
//! A trigger is identified by kind, worker and ordinal rather than by its steps, so that "the relay's first
//! crash point" can be run again after a fix.

mod order;
mod wording;

use std::collections::BTreeSet;

use fake_brokers::{Act, BrokerStep};
pub(super) use order::Order;
use typed_index_collections::{TiSlice, TiVec, ti_vec};

use super::schedule::{Entry, Schedule};
use super::shown::secrets_of;
use crate::analysis::flow::Role;
use crate::run::record::Record;
use crate::run::{Action, Choice};
use crate::step::ids::{ActorId, MoveId, StepId};
use crate::step::{Step, StepBody, TransactionEnd};

/// The maximum number of scenarios of one kind, such as crashes, that the dashboard offers.
const OF_A_KIND_MAX: usize = 16;
/// The maximum number of scenarios of one kind that the dashboard offers per worker or service.
const OF_A_ROLE_MAX: usize = 6;

/// The kind of fault or reordering that a trigger causes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TriggerKind {
    /// All actors run concurrently, taking steps round-robin.
    Burst,
    /// A message, a job or a request comes twice.
    Duplicate,
    /// Later work overtakes earlier work.
    Reorder,
    /// A worker loses its lease, its message or its partition, and the others go first.
    Expire,
    /// A process is killed between two steps.
    Crash,
}

/// Identifies a fault scenario across code changes: by title, or else as in "the relay's second crash".
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TriggerName {
    pub kind: TriggerKind,
    role: String,
    number: usize,
    pub title: String,
}

impl TriggerName {
    pub(crate) fn find_in<'a>(&self, recipes: &'a [Recipe]) -> Option<&'a Recipe> {
        let mut alike = recipes.iter().filter(|it| it.name.kind == self.kind && it.name.role == self.role);
        let same = alike.clone().find(|recipe| recipe.name.title == self.title);
        same.or_else(|| alike.find(|recipe| recipe.name.number == self.number))
    }
}

/// A fault or reordering scenario that the user can run, with the schedule that produces it.
#[derive(Clone)]
pub(super) struct Recipe {
    pub name: TriggerName,
    /// The moves up to and including the fault. `order` decides the remaining moves.
    pub schedule: Schedule,
    pub order: Order,
    pub has_fault: bool,
}

/// A serial run and the faults possible at each of its steps, from which runnable scenarios are derived.
pub(super) struct Survey<'a> {
    pub record: &'a Record,
    /// The choices that were offered before each move.
    pub offers: &'a TiSlice<MoveId, Vec<Choice>>,
    /// The service or worker that each actor belongs to.
    pub roles: &'a TiSlice<ActorId, Role>,
}

/// A place where a fault could be injected: just before the move `at`.
#[derive(Clone, Copy)]
struct Point {
    at: MoveId,
    actor: ActorId,
    /// The step that would run right after the fault.
    next: StepId,
    /// The last step before the fault in the same request or job.
    previous: Option<StepId>,
}

impl Survey<'_> {
    pub(super) fn recipes(&self) -> Vec<Recipe> {
        let (mut recipes, points) = (Vec::new(), self.points());
        if points.iter().map(|point| point.actor).collect::<BTreeSet<_>>().len() > 1 {
            self.add(&mut recipes, TriggerKind::Burst, None, wording::BURST.into(), None, Order::InTurn);
        }
        self.add_duplicates(&mut recipes, &points);
        self.add_reorderings(&mut recipes, &points);
        for point in self.first_writes(&points) {
            let (title, order) =
                (wording::expiry(self.name(point), self.next(point)), Order::Holding(point.actor));
            self.add_fault(&mut recipes, TriggerKind::Expire, point, Action::Expire, title, order);
        }
        self.add_crashes(&mut recipes, &points);
        recipes
    }

    fn points(&self) -> Vec<Point> {
        let steps = self.record.steps();
        let mut last_steps: TiVec<ActorId, _> = ti_vec![None; self.record.actors().len()];
        let mut points = Vec::new();
        for (next, step) in steps.iter_enumerated() {
            let (at, actor) = (self.record.move_of_step()[next], step.actor);
            let begins_move = next.previous().is_none_or(|before| self.record.move_of_step()[before] != at);
            let is_same_work = |earlier: &StepId| steps[*earlier].attempt == step.attempt;
            let previous = last_steps[actor].replace(next).filter(is_same_work);
            if begins_move && at < self.offers.next_key() {
                points.push(Point { at, actor, next, previous });
            }
        }
        points
    }

    fn add_duplicates(&self, recipes: &mut Vec<Recipe>, points: &[Point]) {
        let kind = TriggerKind::Duplicate;
        let settles = |sent: &BrokerStep| matches!(sent.act, Act::Ack | Act::Commit | Act::AutoCommit);
        for point in points.iter().copied().filter(|point| self.next(*point).broker().is_some_and(settles)) {
            let title = wording::redelivery(self.name(point), self.next(point));
            self.add_fault(recipes, kind, point, Action::Crash, title, Order::Serial);
        }
        for point in points.iter().copied().filter(|point| self.ends_polled_job(*point)) {
            let title = wording::repeated_job(self.name(point));
            self.add_fault(recipes, kind, point, Action::Crash, title, Order::Serial);
        }
        for point in points.iter().copied() {
            for choice in self.offers[point.at].iter().filter(|choice| choice.actor() == point.actor) {
                let title = match (choice.action, &self.next(point).body) {
                    (Action::CrashCdc(_), _) => wording::repeated_change(self.name(point)),
                    (Action::LoseCall(_), StepBody::ServiceAnswer(call, _)) => wording::lost_answer(call),
                    _ => continue,
                };
                self.add_fault(recipes, kind, point, choice.action, title, Order::Serial);
            }
            let is_response = matches!(self.next(point).body, StepBody::Response(_));
            let is_request = |step: &&Step| matches!(step.body, StepBody::Request(_));
            if is_response && let Some(request) = self.own_steps(point).rfind(is_request) {
                let title = wording::repeated_request(request);
                self.add_fault(recipes, kind, point, Action::LoseResponse, title, Order::Serial);
            }
        }
    }

    fn add_reorderings(&self, recipes: &mut Vec<Recipe>, points: &[Point]) {
        let kind = TriggerKind::Reorder;
        let is_copy = |one: ActorId, other: ActorId| one != other && self.roles[one] == self.roles[other];
        let mut stalled = BTreeSet::new();
        for point in
            points.iter().copied().filter(|point| point.previous.is_some() && writes(self.next(*point)))
        {
            let (role, job) = (&self.roles[point.actor], (point.actor, self.next(point).attempt));
            let is_other_job =
                |step: &Step| self.roles[step.actor] == *role && (step.actor, step.attempt) != job;
            let can_be_overtaken = role.clients.is_none() && role.copies > 1;
            if !can_be_overtaken
                || !stalled.insert(&role.name)
                || !self.record.steps()[point.next..].iter().any(is_other_job)
            {
                continue;
            }
            let order = Order::Holding(point.actor);
            let takes_next = |choice: &Choice| is_copy(choice.actor(), point.actor) && !choice.is_fault();
            if self.offers[point.at].iter().any(takes_next) {
                self.add(recipes, kind, Some(point), wording::overtaken(&role.name), None, order);
            } else {
                self.add_fault(recipes, kind, point, Action::Expire, wording::replaced(&role.name), order);
            }
        }
        if self.offers.iter().any(|offer| order::has_two_deliveries(offer)) {
            self.add(recipes, kind, None, wording::LAST_MESSAGE_FIRST.into(), None, Order::LastMessageFirst);
        }
        if self.offers.iter().any(|offer| order::has_two_requests(offer)) {
            self.add(recipes, kind, None, wording::LAST_REQUEST_FIRST.into(), None, Order::LastRequestFirst);
        }
    }

    fn add_crashes(&self, recipes: &mut Vec<Recipe>, points: &[Point]) {
        let kind = TriggerKind::Crash;
        for point in points.iter().copied() {
            let (name, next) = (self.name(point), self.next(point));
            if let Some(previous) = point.previous.filter(|previous| self.has_lasting_effect(*previous)) {
                let title = wording::crash(name, &self.record.steps()[..=previous], next);
                self.add_fault(recipes, kind, point, Action::Crash, title, Order::Serial);
            }
            if self.is_first_write(point) {
                let title = wording::crash_after_auto_commit(name, next);
                self.add_fault(recipes, kind, point, Action::AutoCommitAndCrash, title, Order::Serial);
            }
        }
    }

    /// Adds a scenario that injects the fault `action` at `point`, if it is possible there.
    fn add_fault(
        &self,
        recipes: &mut Vec<Recipe>,
        kind: TriggerKind,
        point: Point,
        action: Action,
        title: String,
        order: Order,
    ) {
        let is_match = |choice: &&Choice| choice.actor() == point.actor && choice.action == action;
        if let Some(fault) = self.offers[point.at].iter().find(is_match) {
            self.add(recipes, kind, Some(point), title, Some(fault), order);
        }
    }

    /// Adds a scenario, unless its title is a duplicate or its kind or its worker already has too many.
    fn add(
        &self,
        recipes: &mut Vec<Recipe>,
        kind: TriggerKind,
        point: Option<Point>,
        mut title: String,
        fault: Option<&Choice>,
        order: Order,
    ) {
        secrets_of(self.record).mask(&mut title);
        let role = point.map(|point| self.name(point).to_owned()).unwrap_or_default();
        let of_kind: Vec<_> = recipes.iter().filter(|recipe| recipe.name.kind == kind).collect();
        let number = of_kind.iter().filter(|recipe| recipe.name.role == role).count();
        let is_known = of_kind.iter().any(|recipe| recipe.name.title == title);
        if is_known || of_kind.len() >= OF_A_KIND_MAX || number >= OF_A_ROLE_MAX {
            return;
        }
        let moves = self.record.moves()[..point.map_or(MoveId::FIRST, |point| point.at)].iter().chain(fault);
        let schedule =
            Schedule { variation: self.record.variation().clone(), entries: moves.map(Entry::of).collect() };
        recipes.push(Recipe {
            name: TriggerName { kind, role, number, title },
            schedule,
            order,
            has_fault: fault.is_some(),
        });
    }

    fn name(&self, point: Point) -> &str {
        &self.roles[point.actor].name
    }

    fn next(&self, point: Point) -> &Step {
        &self.record.steps()[point.next]
    }

    /// The steps before `point` that belong to the same actor and job or attempt.
    fn own_steps(&self, point: Point) -> impl DoubleEndedIterator<Item = &Step> {
        let attempt = self.next(point).attempt;
        let earlier = self.record.steps()[..point.next].iter();
        earlier.filter(move |step| step.actor == point.actor && step.attempt == attempt)
    }

    /// For each job or request, the point before its first write at which a lease expiry can be injected.
    fn first_writes(&self, points: &[Point]) -> Vec<Point> {
        let can_expire = |point: &Point| {
            self.offers[point.at]
                .iter()
                .any(|choice| choice.actor() == point.actor && choice.action == Action::Expire)
        };
        let mut jobs = BTreeSet::new();
        let writes = points.iter().copied().filter(|point| writes(self.next(*point)) && can_expire(point));
        writes.filter(|point| jobs.insert((point.actor, self.next(*point).attempt))).collect()
    }

    fn is_first_write(&self, point: Point) -> bool {
        writes(self.next(point)) && !self.own_steps(point).any(writes)
    }

    /// Whether `point` precedes the final commit of a polled job that already had a durable effect.
    fn ends_polled_job(&self, point: Point) -> bool {
        let next = self.next(point);
        let is_same_job = |step: &Step| step.actor == point.actor && step.attempt == next.attempt;
        let is_worker = self.roles[point.actor].clients.is_none();
        if !is_worker || next.statement().is_none() || !self.has_lasting_effect(point.next) {
            return false;
        }
        let is_delivery = |step: &Step| step.broker().is_some_and(BrokerStep::is_delivery);
        let mut job = self.record.steps().keys().filter(|index| is_same_job(&self.record.steps()[*index]));
        let mut lasting = job.clone().filter(|index| self.has_lasting_effect(*index));
        let (first, last) = (lasting.next(), lasting.next_back());
        first < Some(point.next)
            && last == Some(point.next)
            && !job.any(|index| is_delivery(&self.record.steps()[index]))
    }

    /// Whether the step's effect survives a crash.
    fn has_lasting_effect(&self, index: StepId) -> bool {
        let step = &self.record.steps()[index];
        match &step.body {
            StepBody::Statement(statement) => {
                statement.end == Some(TransactionEnd::Committed)
                    && !wording::tables_of_commit(&self.record.steps()[..=index]).is_empty()
            }
            StepBody::Broker(sent) => sent.act != Act::Receive,
            _ => writes(step),
        }
    }
}

/// Whether a step changes rows or keys, publishes or calls.
fn writes(step: &Step) -> bool {
    match &step.body {
        StepBody::Statement(statement) => !statement.changes.is_empty(),
        StepBody::Command(command) => !command.changes.is_empty(),
        body => body.is_outgoing(),
    }
}
