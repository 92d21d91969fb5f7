//! Sends triggers and switches to the server one at a time, in the order in which they were pressed.

use lab::shop::{Action, Patch, Protection, Protections, ProtectionsPatch, TrafficPatch};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::setup::Setup;
use super::state::{Shop, change};
use crate::client::systems;
use crate::platform::browser::sleep;
use crate::words::dashboard as words;

/// The most commands that wait for their turn.
const QUEUED_MAX: usize = 32;
const SETTLE_LOOK_EVERY_MS: u32 = 100;
/// The queue goes on after this many looks, even if a trigger has not settled.
const SETTLE_LOOKS_MAX: u32 = 30;

/// A request that changes the system, or a wait between two.
#[derive(Debug, Clone)]
pub enum Command {
    Patch(Patch),
    Act(Action),
    /// Waits until the triggers after this one have settled, so that the next switch does not cut into them.
    Settle {
        after: u64,
    },
}

impl Shop {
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
        self.set_protections(ProtectionsPatch::of(protection, all.value(protection)).unwrap_or_default());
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

    /// The settings that will be in force once the queued commands have been sent.
    pub fn expected_setup(self) -> Setup {
        let mut setup = self.setup.get_untracked();
        for command in self.commands.get_value() {
            if let Command::Patch(patch) = command {
                setup.protections = setup.protections.with(patch.protections);
                setup.traffic = setup.traffic.with(patch.traffic);
            }
        }
        setup
    }

    /// A switch is in force only when its call returns, so a trigger that is pressed right after it has to wait.
    fn submit(self, command: Command) {
        if !untrack(|| self.can_control()) {
            return;
        }
        self.end_tour();
        self.pause(false);
        change(self.problem, None);
        change(self.offer, None);
        // Do not queue this: a queued switch may be waiting for the very outage that it ends.
        let is_cut = |link| self.down.with_untracked(|down| down.cut.contains(link));
        if matches!(&command, Command::Act(Action::Restore { target }) if is_cut(target)) {
            return spawn_local(self.send(command));
        }
        self.enqueue(command);
    }

    /// Sends a command after those that are queued.
    pub fn enqueue(self, command: Command) {
        let queued = self.commands.with_value(|commands| commands.len());
        if queued >= QUEUED_MAX {
            return self.problem.set(Some(words::TOO_MANY_COMMANDS.to_owned()));
        }
        self.commands.update_value(|commands| commands.push_back(command));
        if queued == 0 {
            spawn_local(async move {
                while let Some(command) = self.commands.with_value(|commands| commands.front().cloned()) {
                    self.send(command).await;
                    self.commands.update_value(|commands| drop(commands.pop_front()));
                }
            });
        }
    }

    async fn settle(self, after: u64) {
        for _ in 0..SETTLE_LOOKS_MAX {
            sleep(SETTLE_LOOK_EVERY_MS).await;
            if self.has_settled_after(after) {
                return;
            }
        }
    }

    async fn send(self, command: Command) {
        let Some(id) = self.id.get_untracked() else { return };
        let outcome = match &command {
            Command::Patch(patch) => systems::patch(&id, patch).await,
            Command::Act(action) => systems::act(&id, action).await,
            Command::Settle { after } => return self.settle(*after).await,
        };
        match outcome {
            _ if self.id.get_untracked() != Some(id) => {}
            Ok(status) => self.apply_status(&status),
            Err(failure) => {
                self.problem.set(Some(failure.detail));
                // Reset the fields to the current settings.
                self.setup.notify();
            }
        }
    }
}
