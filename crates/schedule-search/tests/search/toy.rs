//! A toy world of small programs over registers, locks and transactions, and a brute-force enumeration of its runs.

use std::collections::{BTreeSet, HashSet};

use fastrand::Rng;
use schedule_search::{Kind, Move, Offer, Outcome, Plan};

const REGISTERS: usize = 4;
const LOCKS: usize = 2;
const CRASH: u64 = 1_000;
const EXPIRY: u64 = 1_001;
const RESPONSE: u64 = 1_002;
/// Added to the shape of the second of two parallel statements.
const SECOND: u64 = 500;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Op {
    /// Touches nothing that is shared.
    Local,
    Read(usize),
    /// Reads the register that the actor's value selects.
    ReadIndirect,
    Write(usize),
    WriteIndirect,
    /// Reads a register, and skips the next operation if it is 0.
    SkipIfZero(usize),
    /// Is offered only once the register is not 0.
    Await(usize),
    /// Is offered only while the lock is free.
    Lock(usize),
    /// Is always offered, and then waits in the lock's queue, as a statement does.
    Queue(usize),
    /// Skips the next operation if the lock is taken.
    TryLock(usize),
    Unlock(usize),
    /// Reads whether the actor still holds the lock.
    CheckLock(usize),
    Begin,
    /// Publishes the writes since `Begin`, and releases the actor's locks.
    Commit,
    /// A read and a write that are sent together.
    Parallel(usize, usize),
    /// Ends a request. Its response is forced, and the next request is a free choice.
    Respond,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Crashes {
    Never,
    OfActor,
    OfProcess,
}

#[derive(Debug, Clone)]
pub(crate) struct World {
    pub programs: Vec<Vec<Op>>,
    /// The program of each actor.
    pub classes: Vec<usize>,
    pub crashes: Crashes,
    pub has_expiry: bool,
    /// Each step of a program has its own shape; otherwise steps of one kind share it.
    pub has_unique_shapes: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Actor {
    next: usize,
    value: u32,
    has_started: bool,
    has_just_read: bool,
    transaction: Option<Vec<(usize, u32)>>,
    /// Which of two parallel statements is done.
    done_half: Option<bool>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct State {
    registers: [u32; REGISTERS],
    /// The holder of each lock, and then its waiters.
    locks: [Vec<usize>; LOCKS],
    actors: Vec<Actor>,
    current: Option<usize>,
    has_fault: bool,
}

/// The registers, and each actor's class, position and value. Twins are interchangeable.
pub(crate) type Final = ([u32; REGISTERS], Vec<(usize, usize, u32)>);

/// The registers and locks that a move touched, as bits.
#[derive(Debug, Clone, Copy, Default)]
struct Footprint {
    reads: u32,
    writes: u32,
}

fn conflicts(taken: &[(usize, Footprint)]) -> Vec<(usize, usize)> {
    let all = taken.iter().map(|(_, touched)| touched).enumerate();
    let shared = Vec::from_iter(all.filter(|(_, touched)| touched.reads | touched.writes != 0));
    let mut pairs = Vec::new();
    for (position, (second, later)) in shared.iter().enumerate() {
        for (first, earlier) in &shared[..position] {
            if later.writes & (earlier.reads | earlier.writes) != 0 || later.reads & earlier.writes != 0 {
                pairs.push((*first, *second));
            }
        }
    }
    pairs
}

fn lock_bit(lock: usize) -> u32 {
    1 << (REGISTERS + lock)
}

impl World {
    pub(crate) fn new(programs: Vec<Vec<Op>>) -> Self {
        let classes = (0..programs.len()).collect();
        Self { programs, classes, crashes: Crashes::Never, has_expiry: false, has_unique_shapes: true }
    }

    pub(crate) fn random(rng: &mut Rng) -> Self {
        let actors = rng.usize(2..=3);
        let programs = (0..actors).map(|_| random_program(rng, 5 - actors)).collect();
        let mut world = Self::new(programs);
        if rng.u8(..4) == 0 {
            world.classes[1] = 0;
        }
        world.crashes =
            [Crashes::OfActor, Crashes::OfProcess].get(rng.usize(..6)).copied().unwrap_or(Crashes::Never);
        world.has_expiry = rng.u8(..4) == 0;
        world.has_unique_shapes = rng.bool();
        world
    }

    pub(crate) fn start(&self) -> State {
        State { actors: vec![Actor::default(); self.classes.len()], ..State::default() }
    }

    fn op(&self, state: &State, actor: usize) -> Option<Op> {
        self.programs[self.classes[actor]].get(state.actors[actor].next).copied()
    }

    fn steps(&self, state: &State, actor: usize) -> Vec<Move> {
        let own = &state.actors[actor];
        let is_queued = state.locks.iter().any(|queue| queue.iter().skip(1).any(|waiter| *waiter == actor));
        let Some(op) = self.op(state, actor).filter(|_| !is_queued) else { return Vec::new() };
        let is_read = matches!(op, Op::Read(_) | Op::ReadIndirect | Op::SkipIfZero(_) | Op::CheckLock(_));
        let is_write = matches!(op, Op::Write(_) | Op::WriteIndirect | Op::Parallel(..));
        let shape = if self.has_unique_shapes { own.next as u64 } else { u64::from(is_read) };
        let mut step = Move::step(actor, shape);
        step.is_read = is_read;
        step.is_durable = op == Op::Commit || is_write && own.transaction.is_none();
        step.is_redundant = !own.has_started
            && (0..actor)
                .any(|twin| self.classes[twin] == self.classes[actor] && !state.actors[twin].has_started);
        let mut second = step;
        second.shape += SECOND;
        match op {
            Op::Await(register) if state.registers[register] == 0 => Vec::new(),
            Op::Lock(lock) if state.locks[lock].first().is_some_and(|holder| *holder != actor) => Vec::new(),
            Op::Parallel(..) => match own.done_half {
                None => vec![step, second],
                Some(false) => vec![second],
                Some(true) => vec![step],
            },
            Op::Respond => {
                step.shape = RESPONSE;
                step.is_forced = true;
                vec![step]
            }
            _ => vec![step],
        }
    }

    pub(crate) fn offer(&self, state: &State) -> Offer {
        let mut moves = Vec::from_iter((0..self.classes.len()).flat_map(|actor| self.steps(state, actor)));
        let can_fault = !moves.is_empty() && !state.has_fault;
        for (actor, own) in state.actors.iter().enumerate().filter(|_| can_fault) {
            let is_active = own.has_started && self.op(state, actor).is_some();
            if is_active && self.crashes != Crashes::Never {
                let mut crash = Move::fault(actor, CRASH);
                crash.is_redundant = own.has_just_read && self.crashes == Crashes::OfActor;
                moves.push(crash);
            }
            if is_active && self.has_expiry && state.locks[0].first() == Some(&actor) {
                let mut expiry = Move::fault(actor, EXPIRY);
                expiry.kind = Kind::Fault { frees_switch: true };
                moves.push(expiry);
            }
        }
        moves.iter_mut().for_each(|offered| offered.class = self.classes[offered.actor]);
        let current = state.current.filter(|actor| !self.steps(state, *actor).is_empty());
        Offer { moves, current }
    }

    fn apply(&self, state: &mut State, taken: &Move) -> Footprint {
        let actor = taken.actor;
        let mut touched = Footprint::default();
        state.has_fault |= taken.kind != Kind::Step;
        match taken.shape {
            CRASH => {
                let is_hit = |other: &usize| {
                    *other == actor || self.crashes == Crashes::OfProcess && self.op(state, *other).is_some()
                };
                for victim in Vec::from_iter((0..self.classes.len()).filter(is_hit)) {
                    (0..LOCKS).for_each(|lock| state.release(victim, lock, &mut touched));
                    let has_started = state.actors[victim].has_started;
                    state.actors[victim] = Actor { has_started, ..Actor::default() };
                }
                state.current = None;
            }
            EXPIRY => state.release(actor, 0, &mut touched),
            RESPONSE => {
                state.actors[actor].next += 1;
                state.actors[actor].has_just_read = false;
                state.current = state.current.filter(|current| *current != actor);
            }
            _ => {
                state.current = Some(actor);
                state.actors[actor].has_started = true;
                let op = self.op(state, actor).expect("the step was offered");
                state.execute(taken, op, &mut touched);
                // If the actor now waits, others run for free, which they could not before the read.
                state.actors[actor].has_just_read = taken.is_read && !self.steps(state, actor).is_empty();
            }
        }
        touched
    }

    pub(crate) fn final_state(&self, state: &State) -> Final {
        let describe = |(actor, class): (&Actor, &usize)| (*class, actor.next, actor.value);
        let mut actors = Vec::from_iter(state.actors.iter().zip(&self.classes).map(describe));
        actors.sort_unstable();
        (state.registers, actors)
    }

    /// Makes one run.
    pub(crate) fn run(&self, plan: &mut Plan) -> (Final, Outcome) {
        let mut state = self.start();
        let mut taken: Vec<(usize, Footprint)> = Vec::new();
        loop {
            let offer = self.offer(&state);
            let Some(index) = plan.choose(&offer) else { break };
            let chosen = offer.moves[index];
            taken.push((chosen.actor, self.apply(&mut state, &chosen)));
        }
        for actor in 0..self.classes.len() {
            let awaited = match self.op(&state, actor) {
                Some(Op::Await(register)) => 1 << register,
                Some(Op::Lock(lock)) => lock_bit(lock),
                _ => 0,
            };
            if let Some((_, last)) = taken.iter_mut().rfind(|(mover, _)| *mover == actor) {
                last.reads |= awaited;
            }
        }
        let outcome =
            Outcome::Completed { conflicts: conflicts(&taken), was_contended: false, was_unusual: false };
        (self.final_state(&state), outcome)
    }

    /// The final states of all runs within the bound. It shares no code with the search.
    pub(crate) fn brute_force(&self, bound: usize) -> BTreeSet<Final> {
        let mut finals = BTreeSet::new();
        let mut visited = HashSet::new();
        let mut stack = vec![(self.start(), 0, false)];
        while let Some(entry) = stack.pop() {
            if !visited.insert(entry.clone()) {
                continue;
            }
            let (state, preemptions, is_free) = entry;
            let Offer { moves, current, .. } = self.offer(&state);
            if moves.is_empty() {
                finals.insert(self.final_state(&state));
            }
            let forced = moves.iter().find(|offered| offered.is_forced);
            for (index, offered) in moves.iter().enumerate() {
                let is_step = offered.kind == Kind::Step;
                if forced.is_some_and(|forced| forced.actor != offered.actor) {
                    continue;
                }
                let is_second = is_step && index > 0 && moves[index - 1].actor == offered.actor;
                let is_switch = !is_free && current.is_some_and(|current| current != offered.actor);
                let preemptions = preemptions + usize::from(forced.is_none() && (is_second || is_switch));
                let mut next = state.clone();
                self.apply(&mut next, offered);
                if preemptions <= bound.saturating_sub(next.has_fault.into()) {
                    stack.push((next, preemptions, offered.shape == EXPIRY || is_free && offered.is_forced));
                }
            }
        }
        finals
    }
}

impl State {
    fn execute(&mut self, step: &Move, op: Op, touched: &mut Footprint) {
        let actor = step.actor;
        let selected = self.actors[actor].value as usize % REGISTERS;
        let mut advance = 1;
        match op {
            Op::Local | Op::Respond => {}
            Op::Read(register) | Op::Await(register) => _ = self.read(actor, register, touched),
            Op::ReadIndirect => _ = self.read(actor, selected, touched),
            Op::Write(register) => self.write(step, register, touched),
            Op::WriteIndirect => self.write(step, selected, touched),
            Op::SkipIfZero(register) => advance += usize::from(self.read(actor, register, touched) == 0),
            Op::TryLock(lock) if self.locks[lock].first().is_some_and(|holder| *holder != actor) => {
                touched.reads |= lock_bit(lock);
                self.observe(actor, 1);
                advance = 2;
            }
            Op::Lock(lock) | Op::Queue(lock) | Op::TryLock(lock) => {
                touched.writes |= lock_bit(lock);
                if !self.locks[lock].contains(&actor) {
                    self.locks[lock].push(actor);
                }
            }
            Op::Unlock(lock) => self.release(actor, lock, touched),
            Op::CheckLock(lock) => {
                touched.reads |= lock_bit(lock);
                self.observe(actor, (self.locks[lock].first() == Some(&actor)).into());
            }
            Op::Begin => _ = self.actors[actor].transaction.get_or_insert_default(),
            Op::Commit => {
                for (register, value) in self.actors[actor].transaction.take().unwrap_or_default() {
                    self.registers[register] = value;
                    touched.writes |= 1 << register;
                }
                (0..LOCKS).for_each(|lock| self.release(actor, lock, touched));
            }
            Op::Parallel(read, written) => {
                let is_second = step.shape >= SECOND;
                if is_second {
                    self.write(step, written, touched);
                } else {
                    self.read(actor, read, touched);
                }
                if self.actors[actor].done_half.take().is_none() {
                    self.actors[actor].done_half = Some(is_second);
                    advance = 0;
                }
            }
        }
        self.actors[actor].next += advance;
    }

    fn observe(&mut self, actor: usize, value: u32) {
        let own = &mut self.actors[actor].value;
        *own = own.wrapping_mul(31).wrapping_add(value);
    }

    fn read(&mut self, actor: usize, register: usize, touched: &mut Footprint) -> u32 {
        touched.reads |= 1 << register;
        let value = self.registers[register];
        self.observe(actor, value);
        value
    }

    fn write(&mut self, step: &Move, register: usize, touched: &mut Footprint) {
        let own = &mut self.actors[step.actor];
        let value = own.value.wrapping_mul(7).wrapping_add((1 + step.class + 3 * own.next) as u32);
        if let Some(writes) = &mut own.transaction {
            writes.push((register, value));
        } else {
            self.registers[register] = value;
            touched.writes |= 1 << register;
        }
    }

    fn release(&mut self, actor: usize, lock: usize, touched: &mut Footprint) {
        if self.locks[lock].contains(&actor) {
            self.locks[lock].retain(|other| *other != actor);
            touched.writes |= lock_bit(lock);
        }
    }
}

fn random_program(rng: &mut Rng, parts_max: usize) -> Vec<Op> {
    let mut program = Vec::new();
    for _ in 0..rng.usize(1..=parts_max) {
        let lock = rng.usize(..3) / 2;
        let inner = Vec::from_iter((0..rng.usize(1..=2)).map(|_| random_op(rng)));
        let (open, close) = match rng.u8(..14) {
            0 => (Op::Lock(lock), Op::Unlock(lock)),
            1 => (Op::Queue(lock), Op::Unlock(lock)),
            2 => (Op::TryLock(lock), Op::Unlock(lock)),
            3 => (Op::Begin, Op::Commit),
            4 => (Op::Queue(lock), Op::Commit),
            5 => (Op::Local, Op::Respond),
            _ => {
                program.push(inner[0]);
                continue;
            }
        };
        program.extend([open].into_iter().chain(inner).chain([close]));
    }
    program
}

fn random_op(rng: &mut Rng) -> Op {
    let register = rng.usize(..REGISTERS);
    match rng.u8(..24) {
        0..=3 => Op::Local,
        4..=7 => Op::Read(register),
        8..=14 => Op::Write(register),
        15 => Op::ReadIndirect,
        16 => Op::WriteIndirect,
        17..=19 => Op::SkipIfZero(register),
        20 => Op::Await(register),
        21 => Op::CheckLock(0),
        22 => Op::Lock(1),
        _ => Op::Parallel(register, rng.usize(..REGISTERS)),
    }
}
