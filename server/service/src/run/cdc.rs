//! Change data capture in a run. Its messages are steps of the actor that has committed, in the same move.

use script::Failure;

use super::Run;
use crate::step::{ActorId, Fault, Step, StepBody};
use crate::transport::{ChannelId, Effect};

impl Run<'_> {
    /// Call it right after a statement has finished.
    pub(super) async fn publish_changes(&mut self, actor: ActorId) -> Result<(), Failure> {
        let messages = self.world.take_changes().await?;
        for message in messages.iter().cloned() {
            self.add_step(actor, self.world.publish_change(message)?.into());
        }
        if !messages.is_empty() && std::mem::take(&mut self.cdc_will_crash) {
            self.add_step(actor, StepBody::Fault(Fault::CdcCrash));
            self.repeated_changes = messages.len();
            for message in messages {
                self.add_step(actor, self.world.publish_change(message)?.into());
            }
        }
        Ok(())
    }

    /// Whether a held operation commits rows that are then published.
    pub(super) fn commits_changes(&self, channel: ChannelId) -> bool {
        let is_commit =
            self.world.router.operation(channel).is_some_and(|held| held.effect == Effect::Durable);
        let cdc = &self.world.file.cdc;
        let Some(StepBody::Statement(commit)) =
            self.step_of(channel).filter(|_| is_commit && !cdc.is_empty())
        else {
            return false;
        };
        let earlier = self.record.steps.iter().filter_map(Step::statement);
        let own = earlier.filter(|statement| statement.transaction == commit.transaction);
        let mut inserts = own.flat_map(|statement| &statement.changes).filter(|change| change.old.is_none());
        inserts.any(|change| cdc.iter().any(|cdc| cdc.may_name(&change.table)))
    }

    pub(super) async fn commit_and_crash_cdc(&mut self, actor: ActorId, channel: ChannelId) {
        self.cdc_will_crash = true;
        self.record.has_fault = true;
        self.start(actor, channel).await;
    }
}
