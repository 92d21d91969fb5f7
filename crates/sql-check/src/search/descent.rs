//! One run of the search: it replays a branch's prefix, runs on to the end, and notes the choices that it passed.

use super::frontier::{Branch, Edge, Fork, Move, Path, Sessions, Sleep, Trail, Visited};
use super::state::{Key, States, Tracker};
use crate::Failure;
use crate::findings::{Finished, Observed, Wanted};
use crate::harness::Harness;
use crate::run::{Mode, Run, session_of};

/// After this many runs of a branch in which a waiter was overtaken, that is taken for its usual course.
const OVERTAKEN_MAX: u8 = 8;

/// Why a run adds nothing to the tree. Most left the path of the run that had found their branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Divergence {
    /// Beyond the path a waiter was overtaken, which a replay would hardly repeat.
    Overtaken,
    /// After several waiters or a deadlock.
    Timing,
    /// A deadlock had another victim than the chosen one.
    Victim,
    Elsewhere,
}

pub(super) struct Descent {
    pub observed: Observed,
    pub trail: Result<Trail, Divergence>,
}

pub(super) async fn run(
    harness: &mut Harness<'_>,
    branch: &Branch,
    states: &States,
    visited: &Visited,
    wanted: Wanted,
) -> Result<Descent, Failure> {
    let mut run = Run::begin(harness, Mode::Scheduled).await?;
    let mut walk =
        Walk { tracker: Tracker::new(states, &run), path: Path::new(), current: None, was_overtaken: false };
    let trail = match walk.follow(&mut run, branch).await? {
        None => {
            let trail = walk.descend(&mut run, branch, visited, wanted).await?;
            if walk.was_overtaken && branch.overtaken < OVERTAKEN_MAX {
                Err(Divergence::Overtaken)
            } else {
                Ok(trail)
            }
        }
        Some(divergence) => Err(divergence),
    };
    // Every way on from here is equivalent to another run's. This one only has to end.
    while let Some(&session) = if trail.is_ok() { walk.movable(&run) } else { run.movable() }.first() {
        walk.step(&mut run, session).await?;
    }
    let finished = Finished::of(run);
    let wanted = Wanted { shown_tables: branch.first.is_none(), ..wanted };
    Ok(Descent { observed: Observed::read(harness, finished, wanted).await?, trail })
}

struct Walk<'s> {
    tracker: Tracker<'s>,
    path: Path,
    /// The session that can go on without a preemption.
    current: Option<usize>,
    /// A waiter was overtaken in the branch's own step, or later.
    was_overtaken: bool,
}

impl Walk<'_> {
    async fn step(&mut self, run: &mut Run<'_, '_>, choice: usize) -> Result<(), Failure> {
        self.path.push((choice, run.fingerprint()));
        self.current = Some(session_of(choice));
        self.tracker.step(run, choice).await?;
        self.was_overtaken |= run.was_overtaken;
        Ok(())
    }

    /// The sessions whose step would do more than wait, the current one first.
    fn movable(&mut self, run: &Run<'_, '_>) -> Vec<usize> {
        let mut movable = run.movable();
        if run.harness.options.reduce {
            movable.retain(|session| {
                !run.would_only_wait(*session) && !self.tracker.would_only_wait(run, *session)
            });
        }
        movable.sort_by_key(|session| Some(*session) != self.current);
        movable
    }

    /// Replays a branch's prefix and takes its step, unless the run passes through other states than before.
    async fn follow(
        &mut self,
        run: &mut Run<'_, '_>,
        branch: &Branch,
    ) -> Result<Option<Divergence>, Failure> {
        let Some(first) = branch.first else { return Ok(None) };
        for (depth, (session, fingerprint)) in branch.path[..=branch.depth].iter().enumerate() {
            if run.fingerprint() != *fingerprint {
                return Ok(Some(if run.depends_on_timing() {
                    Divergence::Timing
                } else {
                    Divergence::Elsewhere
                }));
            }
            self.was_overtaken = false;
            self.step(run, if depth == branch.depth { first.session } else { *session }).await?;
            if std::mem::take(&mut run.harness.missed_victim) {
                return Ok(Some(Divergence::Victim));
            }
        }
        Ok(None)
    }

    /// Goes on until the run ends or all its moves are asleep. Its choices never depend on `visited`, which only saves
    /// reading states that the frontier will not look at.
    async fn descend(
        &mut self,
        run: &mut Run<'_, '_>,
        branch: &Branch,
        visited: &Visited,
        wanted: Wanted,
    ) -> Result<Trail, Failure> {
        let awake = Sleep { all: Some(0), within_bound: 0 };
        let (mut sleep, mut preemptions) =
            branch.first.map_or((awake, 0), |first| (first.sleep, first.preemptions));
        let (mut forks, mut has_joined) = (Vec::new(), false);
        loop {
            // Nothing is known to commute with the choice of a deadlock's victim.
            let victim = |session: usize| Move {
                session,
                sleep: Sleep { all: sleep.all.and(Some(0)), ..awake },
                preemptions,
                edge: None,
            };
            let victims: Vec<Move> = run.other_victims().into_iter().map(victim).collect();
            if wanted.other_victims && !has_joined && !victims.is_empty() {
                let taken = Move { sleep, ..victim(run.choices[self.path.len() - 1]) };
                forks.push(Fork { depth: self.path.len() - 1, taken, others: victims });
            }
            let movable = self.movable(run);
            let persistent = movable.iter().copied().find(|session| is_persistent(run, *session));
            let mut moves = match persistent {
                Some(session) => moves(run, &[session], None, sleep, preemptions),
                None => moves(run, &movable, self.current, sleep, preemptions),
            };
            if moves.is_empty() {
                break;
            }
            if moves.len() > 1
                && !has_joined
                && let Some(key) = self.tracker.key(run).await?
            {
                moves.iter_mut().for_each(|step| step.edge = Some(edge(&key, step)));
            }
            let taken = moves.remove(moves.iter().position(|step| step.sleep.all.is_some()).unwrap_or(0));
            // Without siblings it still matters that the rest of the run is optional.
            if !has_joined && (!moves.is_empty() || taken.sleep.all.is_some() != sleep.all.is_some()) {
                forks.push(Fork { depth: self.path.len(), taken, others: moves });
                has_joined = visited.remainder(taken).is_none();
            }
            (sleep, preemptions) = (taken.sleep, taken.preemptions);
            let current = self.current;
            self.step(run, taken.session).await?;
            if persistent.is_some() {
                self.current = current;
            }
        }
        Ok(Trail { path: self.path.clone(), forks })
    }
}

/// The moves of those `candidates` that are awake. Each puts the earlier ones to sleep.
///
/// Moving the current session's step ahead of those that it commutes with adds no preemption. Moving another's may.
fn moves(
    run: &Run<'_, '_>,
    candidates: &[usize],
    current: Option<usize>,
    sleep: Sleep,
    preemptions: usize,
) -> Vec<Move> {
    let current = current.filter(|current| candidates.contains(current));
    let (mut moves, mut earlier) = (Vec::new(), sleep);
    for &session in candidates {
        let bit = 1 << session;
        if sleep.within_bound & bit != 0 || has_earlier_twin(run, session) {
            continue;
        }
        let sleep = Sleep {
            all: earlier.all.filter(|all| all & bit == 0).map(|all| still_asleep(run, all, session)),
            within_bound: still_asleep(run, earlier.within_bound, session),
        };
        let preemptions = preemptions + usize::from(current.is_some_and(|current| current != session));
        moves.push(Move { session, sleep, preemptions, edge: None });
        earlier.all = earlier.all.map(|all| all | bit);
        if current == Some(session) {
            earlier.within_bound |= bit;
        }
    }
    moves
}

fn edge(key: &Key, step: &Move) -> Edge {
    let renumber = |sessions: Sessions| {
        let members = key.numbers.iter().enumerate().filter(|(session, _)| sessions & 1 << session != 0);
        members.map(|(_, number)| 1 << number).sum()
    };
    let sleep = Sleep { all: step.sleep.all.map(renumber), within_bound: renumber(step.sleep.within_bound) };
    Edge { state: key.hash, session: key.numbers[step.session], sleep }
}

fn is_persistent(run: &Run<'_, '_>, session: usize) -> bool {
    if run.is_local(session) {
        return true;
    }
    let Some(step) = run.footprint(session).filter(|_| run.harness.options.reduce) else { return false };
    let mut others = run.sessions.iter().filter(|other| other.index != session && !other.has_ended());
    others.all(|other| {
        step.commutes_with(run.harness.conflicts.programs[run.harness.script.sessions[other.index].program])
    })
}

fn has_earlier_twin(run: &Run<'_, '_>, session: usize) -> bool {
    let sessions = &run.harness.script.sessions;
    let program = sessions[session].program;
    run.harness.options.reduce
        && run.harness.conflicts.is_symmetric[program]
        && !run.sessions[session].has_started
        && (0..session).any(|twin| {
            sessions[twin].program == program
                && run.sessions[twin].can_move()
                && !run.sessions[twin].has_started
        })
}

/// Those of `sleepers` whose next step commutes with that of `mover`. While a session waits, a step may wake it and so
/// run another statement, or decide who is the victim of a deadlock; then nothing commutes.
fn still_asleep(run: &Run<'_, '_>, sleepers: Sessions, mover: usize) -> Sessions {
    let Some(step) = run.footprint(mover).filter(|_| run.harness.options.reduce && run.waits.is_empty())
    else {
        return 0;
    };
    let commutes = |session: &usize| run.footprint(*session).is_some_and(|other| other.commutes_with(step));
    (0..run.sessions.len())
        .filter(|session| sleepers & 1 << session != 0)
        .filter(commutes)
        .map(|session| 1 << session)
        .sum()
}
