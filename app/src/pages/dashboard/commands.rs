//! Sends triggers and switches to the server one at a time, in the order in which they were pressed.

use lab::system::{Action, AnyAction, Patch, Protection, Protections, ProtectionsPatch, TrafficPatch};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::state::{Shop, change};
use crate::client::systems;
use crate::words::dashboard as words;

/// The most commands that wait for their turn.
const QUEUED_MAX: usize = 32;

/// A request that changes the system.
#[derive(Debug, Clone)]
pub enum Command {
    Patch(Patch),
    Act(AnyAction),
}

impl Shop {
    /// Queues a trigger or a manual action.
    pub fn act(self, action: impl Into<AnyAction>) {
        self.submit(Command::Act(action.into()));
    }

    /// Queues a change of protections.
    pub fn set_protections(self, protections: ProtectionsPatch) {
        self.submit(Command::Patch(Patch { protections, ..Patch::default() }));
    }

    /// Moves one switch to its position in `all`.
    pub fn switch(self, protection: Protection, all: Protections) {
        self.switch_all([protection], all);
    }

    /// The same for several switches at once.
    pub fn switch_all(self, protections: impl IntoIterator<Item = Protection>, all: Protections) {
        let mut patch = ProtectionsPatch::default();
        for protection in protections {
            match protection {
                Protection::Stock => patch.stock = Some(all.stock),
                Protection::Requests => patch.requests = Some(all.requests),
                Protection::Publishing => patch.publishing = Some(all.publishing),
                Protection::Routing => patch.routing = Some(all.routing),
                Protection::Dedup => patch.dedup = Some(all.dedup),
                Protection::Ordering => patch.ordering = Some(all.ordering),
            }
        }
        self.set_protections(patch);
    }

    /// Queues a change of traffic.
    pub fn set_traffic(self, traffic: TrafficPatch) {
        self.submit(Command::Patch(Patch { traffic, ..Patch::default() }));
    }

    /// A switch is in force only when its call returns, so a trigger that is pressed right after it has to wait.
    fn submit(self, command: Command) {
        if !untrack(|| self.can_control()) {
            return;
        }
        self.end_tour();
        self.pause(false);
        change(self.problem, None);
        // Do not queue this: a queued switch may be waiting for the very outage that it ends.
        let is_cut = |link| self.down.with_untracked(|down| down.cut.contains(link));
        if matches!(&command, Command::Act(AnyAction::Trigger(Action::Restore { target })) if is_cut(target))
        {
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

    async fn send(self, command: Command) {
        let Some(id) = self.id.get_untracked() else { return };
        let outcome = match &command {
            Command::Patch(patch) => systems::patch(&id, patch).await,
            Command::Act(action) => systems::send(&id, action).await,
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
