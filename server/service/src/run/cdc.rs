//! Change data capture in a run. Its messages are steps of the actor that has committed, in the same move.

use script::Failure;

use super::Run;
use crate::database::Inserted;
use crate::report::doubt::Reason;
use crate::step::{ActorId, Fault, Step, StepBody};
use crate::transport::{ChannelId, Effect};
use crate::world::cdc;

impl Run<'_> {
    /// Call it right after a statement has finished.
    pub(super) async fn publish_changes(&mut self, actor: ActorId) -> Result<(), Failure> {
        let messages = self.rig.take_outbox_rows().await?;
        self.add_publishes(actor, &messages)?;
        if !messages.is_empty() && std::mem::take(&mut self.cdc_will_crash) {
            self.add_step(actor, StepBody::Fault(Fault::CdcCrash));
            self.repeated_changes = messages.len();
            self.add_publishes(actor, &messages)?;
        }
        Ok(())
    }

    fn add_publishes(&mut self, actor: ActorId, messages: &[Inserted]) -> Result<(), Failure> {
        for message in messages {
            let step = self
                .add_step(actor, cdc::publish(&self.rig.file.cdc[message.cdc], message, &self.rig.brokers)?);
            self.cdc_lines.insert(step, self.rig.file.cdc[message.cdc].line);
        }
        Ok(())
    }

    /// A late delivery stands for a connector's lag only if nothing else publishes to its partitions.
    pub(super) fn doubt_shared_partitions(&mut self) {
        let steps = self.record.steps.iter().enumerate().filter(|(_, step)| step.body.is_outgoing());
        let publishes = Vec::from_iter(
            steps.filter_map(|(index, step)| Some((self.cdc_lines.get(&index), step.broker()?))),
        );
        for (line, own) in publishes.iter().filter_map(|(line, step)| Some(((*line)?, step))) {
            if publishes.iter().any(|(other, step)| *other != Some(line) && step.places == own.places) {
                self.record.doubts.add(Reason::CdcLagNotTried { topic: own.subject.clone() }.at(*line));
            }
        }
    }

    /// Whether a held operation commits rows that are then published.
    pub(super) fn commits_changes(&self, channel: ChannelId) -> bool {
        let is_commit =
            self.rig.router().operation(channel).is_some_and(|held| held.effect == Effect::Durable);
        let cdc = &self.rig.file.cdc;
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
