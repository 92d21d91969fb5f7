//! Chooses the runs of a bounded search over interleavings and faults, and says why the search ended.
//!
//! The caller makes the runs. It takes a [`Plan`] from [`Search::next_run`], lets it choose from each [`Offer`], and gives
//! it back to [`Search::record`]. Only [`End::Exhausted`] means that every run within the bound was made.
//!
//! The bound:
//! - The cost of a run is its preemptions plus its faults. Cheap runs come first, and at each cost crashes come last.
//! - A run has at most one fault, and then one preemption less. So faults are tried even at a bound of 0.
//! - A fault on another actor than the current one is also a preemption.
//!
//! The reduction relies on the caller for three things:
//! - The same choices lead to the same offers, apart from reads that conflict with nothing.
//! - [`Outcome::Completed`] lists every pair of moves by two actors whose order can matter, and every step whose result a
//!   fault can change, also within one actor. A step that an actor still waits for at the end counts as part of its
//!   last move.
//! - A step whose effect outlives a crash is marked [`Move::is_durable`].
//!
//! The modules, from the bottom: `limits`, `offer` (what the caller describes), `point` (an offer with names and costs),
//! `conflicts` (what the runs have shown), `sleep` (sleep sets), `plan` (the choices of one run), `tree` (the runs that
//! were made), `reduction` (which branches are needed) and `frontier` (the queue, retries and the end).

mod conflicts;
mod frontier;
mod limits;
mod offer;
mod plan;
mod point;
mod reduction;
mod sleep;
mod tree;

pub use frontier::{End, Outcome, Reason, Search};
pub use limits::Limits;
pub use offer::{Kind, Move, Name, Offer};
pub use plan::Plan;
