//! Sends triggers and switches to the server one at a time, in the order in which they were pressed.

use std::collections::VecDeque;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{Action, Link, Patch, Protection, Protections, ProtectionsPatch, TrafficPatch};

use super::offer::Offer;
use super::tour::Tour;
use super::{LiveStatus, Measurements, ReadOnly, Results, ShopConnection, TourProgress, storage};
use crate::client::shops;
use crate::dashboard::setup::Setup;
use crate::platform::browser::sleep;
use crate::platform::reactive::Live;

/// The most commands that wait for their turn.
const QUEUED_MAX: usize = 32;
const QUEUE_IS_FULL: &str = "Too many presses are waiting for the server. Try again in a moment.";
const SETTLE_LOOK_EVERY_MS: u32 = 100;
/// The queue goes on after this many looks, even if a trigger has not settled.
const SETTLE_LOOKS_MAX: u32 = 30;
pub const RESTORE: Action = Action::Restore { target: Link::Broker };

/// A request that changes the shop, or a wait between two.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "only a few wait at a time")]
pub enum Command {
    Patch(Patch),
    Act(Action),
    /// Waits until the triggers after this one have settled, so that the next switch does not cut into them.
    Settle {
        after: u64,
    },
}

/// The queue of commands. A user's command also ends the tour and unfreezes the numbers. Copies share the queue.
#[derive(Clone, Copy)]
pub struct Commands {
    queue: StoredValue<VecDeque<Command>>,
    /// The trigger that waits for the user to accept a setting.
    pub offer: ReadOnly<Option<Offer>>,
    connection: ShopConnection,
    status: LiveStatus,
    measurements: Measurements,
    results: Results,
    tour: TourProgress,
}

impl Commands {
    pub(super) fn new(
        connection: ShopConnection,
        status: LiveStatus,
        measurements: Measurements,
        results: Results,
        tour: TourProgress,
    ) -> Self {
        Self {
            queue: StoredValue::default(),
            offer: ReadOnly::default(),
            connection,
            status,
            measurements,
            results,
            tour,
        }
    }

    /// Whether this browser may send commands (tracked).
    pub fn are_allowed(self) -> bool {
        self.connection.can_control()
    }

    /// Returns a flag that enables a widget only while commands are allowed.
    pub fn allowed_flag(self) -> Live<bool> {
        self.connection.control_flag()
    }

    pub fn are_all_sent(self) -> bool {
        self.queue.with_value(VecDeque::is_empty)
    }

    /// Queues a trigger.
    pub fn act(self, action: Action) {
        self.submit(Command::Act(action));
    }

    /// Queues a change of protections.
    pub fn set_protections(self, protections: ProtectionsPatch) {
        self.submit(Command::Patch(protections.into()));
    }

    /// Moves one switch to its position in `all`.
    pub fn switch(self, protection: Protection, all: Protections) {
        let position = all.value(protection);
        self.set_protections(ProtectionsPatch::of(protection, position).unwrap_or_default());
    }

    /// Queues a change of any settings.
    pub fn change(self, patch: Patch) {
        self.submit(Command::Patch(patch));
    }

    /// Queues a change of traffic.
    pub fn set_traffic(self, edit: impl FnOnce(&mut TrafficPatch)) {
        let mut traffic = TrafficPatch::default();
        edit(&mut traffic);
        self.submit(Command::Patch(traffic.into()));
    }

    /// Holds a trigger back until the user accepts the setting that it needs.
    pub fn show_offer(self, offer: Offer) {
        self.offer.set(Some(offer));
    }

    pub fn close_offer(self) {
        self.offer.change(None);
    }

    /// Unfreezes the numbers, and removes the problem and the offer of an earlier press.
    fn clear_screen(self) {
        self.measurements.freeze(false);
        self.connection.dismiss_problem();
        self.close_offer();
    }

    /// The settings that will be in force once the queued commands have been sent.
    pub fn expected_setup(self) -> Setup {
        let mut setup = self.status.setup.get_untracked();
        for command in self.queue.get_value() {
            if let Command::Patch(patch) = command {
                setup = setup.with(&patch);
            }
        }
        setup
    }

    /// Takes a command of the user.
    ///
    /// Commands are queued because a switch is in force only when its call returns. A trigger that is pressed right
    /// after the switch has to wait for that.
    fn submit(self, command: Command) {
        if !untrack(|| self.connection.can_control()) {
            return;
        }
        self.end_tour();
        self.clear_screen();
        if self.ends_outage(&command) {
            // This command skips the queue, because a queued switch may be waiting for the outage to end.
            spawn_local(self.send(command));
        } else {
            self.enqueue(command);
        }
    }

    fn ends_outage(self, command: &Command) -> bool {
        let Command::Act(Action::Restore { target }) = command else {
            return false;
        };
        self.status.down.with_untracked(|down| down.cut.contains(target))
    }

    /// Sends a command after those that are queued.
    pub fn enqueue(self, command: Command) {
        let queued = self.queue.with_value(|queue| queue.len());
        if queued >= QUEUED_MAX {
            self.connection.report_problem(QUEUE_IS_FULL.to_owned());
            return;
        }
        self.queue.update_value(|queue| queue.push_back(command));
        if queued == 0 {
            spawn_local(self.send_queued());
        }
    }

    /// Sends commands until the queue is empty. A command stays in the queue while it is sent, so that `enqueue` starts
    /// no second task, and `expected_setup` still counts the command.
    async fn send_queued(self) {
        while let Some(command) = self.queue.with_value(|queue| queue.front().cloned()) {
            self.send(command).await;
            self.queue.update_value(|queue| {
                queue.pop_front();
            });
        }
    }

    /// Marks a tour as running, until [`Self::end_tour`] or a user's command.
    pub fn begin_tour(self, tour: Tour) {
        self.clear_screen();
        self.tour.begin(tour);
    }

    /// Ends the tour, if there is one, and undoes its settings and its outage.
    pub fn end_tour(self) {
        let Some(tour) = self.tour.end() else { return };
        if tour.has_cut_broker {
            self.enqueue(Command::Act(RESTORE));
        }
        self.enqueue(Command::Settle { after: tour.last_action });
        self.enqueue(Command::Patch(tour.protections.into()));
        self.enqueue(Command::Patch(TrafficPatch::from(tour.traffic).into()));
        storage::set(storage::TOUR, "");
    }

    async fn settle(self, after: u64) {
        for _ in 0..SETTLE_LOOKS_MAX {
            sleep(SETTLE_LOOK_EVERY_MS).await;
            if self.results.has_settled_after(after) {
                return;
            }
        }
    }

    async fn send(self, command: Command) {
        let Some(id) = self.connection.id.get_untracked() else { return };
        let response = match &command {
            Command::Patch(patch) => shops::patch(&id, patch).await,
            Command::Act(action) => shops::act(&id, action).await,
            Command::Settle { after } => return self.settle(*after).await,
        };
        // The page may have switched to another shop during the call.
        if self.connection.id.get_untracked() != Some(id) {
            return;
        }
        match response {
            Ok(status) => self.status.apply(&status),
            Err(failure) => {
                self.connection.report_failure(failure);
                self.status.reset_fields();
            }
        }
    }
}
