//! Decides which actor moves next.
//!
//! In a scheduled run, every actor parks at a yield point before each step. The scheduler (`director`) picks one,
//! lets it take its step, waits until the database has settled, records the answers in a fixed order, and picks again.
//! Time is virtual: a move costs `scheduler::MOVE_US`, and the clock jumps when all actors sleep.

mod actor_state;
pub(crate) mod chooser;
pub(crate) mod listener;
pub mod live;
pub(crate) mod lock_holders;
mod manual;
pub(crate) mod message;
mod message_moves;
mod outage;
mod pacing;
pub mod quiet;
mod replay;
pub(crate) mod scheduler;
mod selection;
mod settle;
mod timeout;
pub mod turn;
