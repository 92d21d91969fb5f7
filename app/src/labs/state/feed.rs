//! Starts to read a run's feed into a replay.

#[cfg(feature = "hydrate")]
mod socket;

use super::replay::Replay;

/// Follows a run's feed from the last loaded entry to its end, and reconnects as needed.
pub fn follow(replay: Replay, id: String) {
    #[cfg(feature = "hydrate")]
    {
        // Set at once, so that the next caller sees that a feed is open.
        leptos::prelude::Set::set(&replay.connection, crate::labs::state::replay::Connection::Connecting);
        leptos::task::spawn_local(socket::follow(replay, id));
    }
    #[cfg(not(feature = "hydrate"))]
    let _ = (replay, id);
}
