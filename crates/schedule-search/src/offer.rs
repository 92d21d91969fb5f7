//! The moves that the caller's world offers, and their names.

/// Whether a move is an actor's own step, or happens to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Kind {
    /// What the actor does next.
    Step,
    /// A crash, a lost answer or an expiry.
    Fault {
        /// Leaving the actor after it is no preemption, as after an expiry.
        frees_switch: bool,
    },
}

/// Something that can happen next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Move {
    /// Who makes the step, or suffers the fault.
    pub actor: usize,
    /// A hash of what it does, without the values that differ between runs.
    pub shape: u64,
    /// A step or a fault.
    pub kind: Kind,
    /// Actors that run the same code share a class. The default is the actor.
    pub class: usize,
    /// Nobody can notice when this step happens, so it is taken at once. Only its actor's faults are alternatives.
    pub is_forced: bool,
    /// It only reads.
    pub is_read: bool,
    /// It commits a write or calls out.
    pub is_durable: bool,
    /// The world knows an equivalent move, so a search that reduces takes this one only if it has no other. The
    /// equivalent must cost no more: a crash after a read is not redundant if the actor had to wait after that read.
    pub is_redundant: bool,
    /// Lower runs first among branches of equal cost. For a preemption, that of the preempted step counts.
    pub urgency: u8,
}

impl Move {
    /// A step with no flag set.
    pub fn step(actor: usize, shape: u64) -> Self {
        Self {
            actor,
            shape,
            kind: Kind::Step,
            class: actor,
            is_forced: false,
            is_read: false,
            is_durable: false,
            is_redundant: false,
            urgency: 0,
        }
    }

    /// A fault that does not free the switch, such as a crash.
    pub fn fault(actor: usize, shape: u64) -> Self {
        Self { kind: Kind::Fault { frees_switch: false }, ..Self::step(actor, shape) }
    }
}

/// Everything that can happen next.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Offer {
    /// An actor's first step is its default. Each further one costs a preemption. If there are only faults, one of them
    /// is taken whatever the bound, so offer nothing when the run may end.
    pub moves: Vec<Move>,
    /// The actor that can go on without a preemption.
    pub current: Option<usize>,
}

/// Identifies a move across runs, whatever its position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Name {
    /// As in [`Move::actor`].
    pub actor: usize,
    /// As in [`Move::shape`].
    pub shape: u64,
    /// How many moves of this shape the actor has taken before, plus those that precede this one in the same offer.
    pub occurrence: u32,
}
