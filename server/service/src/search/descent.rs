//! One run of the search: it replays a branch's prefix, runs on to the end, and notes the choices that it passed.

use std::collections::{BTreeSet, HashSet};
use std::rc::Rc;

use script::Failure;

use crate::harness::Harness;
use crate::run::{Action, Choice, Habits, Operation, Record, Run, Wanted, hash};

/// A set of sessions, one bit each.
type Sessions = u16;

/// A choice, with what the path has cost up to and including it.
#[derive(Debug, Clone, Copy)]
struct Move {
    choice: Choice,
    /// The sessions that need not move afterwards, because other branches cover their moves without more preemptions.
    asleep: Sessions,
    preemptions: usize,
    has_fault: bool,
    /// Among branches of equal cost, lower ones run first.
    urgency: u8,
}

/// Follow `path` for `depth` moves, then make the move `first`. The root has none.
#[derive(Clone, Default)]
pub struct Branch {
    /// Each move with the fingerprint of the state in which it was made.
    path: Rc<Vec<(Move, u64)>>,
    depth: usize,
    first: Option<Move>,
    pub tries: u8,
}

impl Branch {
    /// Its preemptions. A fault counts as one.
    pub fn cost(&self) -> usize {
        self.first.map_or(0, |first| first.preemptions + usize::from(first.has_fault))
    }

    /// The same for another try.
    pub fn again(self) -> Self {
        Self { tries: self.tries + 1, ..self }
    }

    pub fn urgency(&self) -> u8 {
        self.first.map_or(0, |first| first.urgency)
    }
}

pub struct Descent {
    pub record: Record,
    pub branches: Vec<Branch>,
    /// Present if it did not reach the branch's move.
    pub divergence: Option<Divergence>,
}

/// Where a replay left the path of the run that had found its branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Divergence {
    /// The server had chosen among several waiters, or a deadlock's victim.
    AfterContention,
    Elsewhere,
}

/// `adopted` holds the points of divergence whose branches are already queued.
pub async fn run(
    harness: &mut Harness<'_>,
    habits: &mut Habits,
    branch: &Branch,
    adopted: &mut HashSet<u64>,
    wanted: Wanted,
) -> Result<Descent, Failure> {
    let bound = harness.options.preemptions;
    let mut run = Run::begin(harness, habits, BTreeSet::new()).await?;
    let (mut path, mut forks, mut has_diverged) = (Vec::new(), Vec::new(), false);
    for (depth, (step, fingerprint)) in
        branch.path.iter().enumerate().take(branch.first.map_or(0, |_| branch.depth + 1))
    {
        let step = branch.first.filter(|_| depth == branch.depth).unwrap_or(*step);
        has_diverged = run.fingerprint() != *fingerprint || run.operation_of(step.choice).is_none();
        if has_diverged {
            break;
        }
        path.push((step, *fingerprint));
        run.step(step.choice).await?;
    }
    // Where the server chose otherwise, no other branch leads.
    let point = hash((&run.record.choices, run.fingerprint()));
    let is_contended = run.record.had_contention && !run.record.had_late_arrival;
    let divergence = has_diverged.then_some(if is_contended {
        Divergence::AfterContention
    } else {
        Divergence::Elsewhere
    });
    let explores = !has_diverged || is_contended && adopted.insert(point);
    let mut last =
        path.last().map(|(step, _)| Move { asleep: if has_diverged { 0 } else { step.asleep }, ..*step });
    while explores && let Some((taken, others)) = moves(&run, last, bound).split_first() {
        forks.extend(others.iter().map(|other| (path.len(), *other)));
        path.push((*taken, run.fingerprint()));
        run.step(taken.choice).await?;
        last = Some(*taken);
    }
    let path = Rc::new(path);
    let branches = forks.into_iter().map(|(depth, first)| Branch {
        path: Rc::clone(&path),
        depth,
        first: Some(first),
        tries: 0,
    });
    Ok(Descent { branches: branches.collect(), record: run.finish(wanted).await?, divergence })
}

/// The moves after `last` that are awake and within the bound. The first adds no cost.
///
/// A preempted session sleeps until a step conflicts with its own: moving that ahead of the others adds no preemption.
fn moves(run: &Run<'_, '_>, last: Option<Move>, bound: usize) -> Vec<Move> {
    let (asleep, preemptions, has_fault) =
        last.map_or((0, 0, false), |last| (last.asleep, last.preemptions, last.has_fault));
    let (local, mut moves) = (run.local_mover(), Vec::new());
    let candidates = local.map_or_else(|| run.movable(), |session| vec![session]);
    let current = run.current().filter(|_| local.is_none());
    for session in
        candidates.into_iter().filter(|session| asleep & 1 << session == 0 && !run.has_earlier_twin(*session))
    {
        let preempted = current.filter(|current| *current != session);
        let sleepers = asleep | preempted.map_or(0, |current| 1 << current);
        let stays_asleep = |other: &usize| sleepers & 1 << other != 0 && run.commute(*other, session);
        // Most races need a switch just before a write, and few one before the first statement.
        let urgency = match preempted {
            Some(current) if run.is_about_to_write(current) => 0,
            Some(_) if run.has_just_sent() => 2,
            _ => 1,
        };
        let step = Move {
            choice: Choice::step(session),
            asleep: (0..Sessions::BITS as usize).filter(stays_asleep).map(|other| 1 << other).sum(),
            preemptions: preemptions + usize::from(preempted.is_some()),
            has_fault,
            urgency,
        };
        moves.push(step);
        let operations = run.operations(session);
        for index in (1..operations.len()).filter(|_| operations[0] != Operation::Respond) {
            let choice = Choice { session, action: Action::Step(index) };
            moves.push(Move { choice, asleep: 0, preemptions: preemptions + 1, ..step });
        }
        let is_new = |fault: &Choice| fault.action != Action::Crash || !run.repeats_earlier_crash(session);
        moves.extend(run.faults(session).into_iter().filter(is_new).map(|choice| Move {
            choice,
            asleep: 0,
            has_fault: true,
            urgency: 0,
            ..step
        }));
    }
    moves.retain(|step| step.preemptions <= if step.has_fault { bound.saturating_sub(1) } else { bound });
    moves
}
