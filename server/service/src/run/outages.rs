//! The fault `outage`: one call or publish fails without effect, and the next works again.
//!
//! The process that has met an outage may do what no other run shows. So until the run ends:
//!
//! - Its pauses get the file's whole timeout, since it may sleep before a retry.
//! - Its idle jobs teach nothing about its poll, since it may wait for a new connection.
//! - A worker that exits is restarted, as a supervisor would do.

use broker::{Act, Debt, PublishError};
use script::Failure;

use super::waiting::Watch;
use super::{Action, Choice, Halt, Run, Scene};
use crate::file::FaultKind;
use crate::limits::waits::POLL_ALLOWANCE;
use crate::report::doubt::{Reason, Stall};
use crate::step::{ActorId, CallError, Fault, Outage, StepBody, hash};
use crate::transport::ChannelId;
use crate::world::Rig;

/// The outages that can strike a held operation.
pub fn choices(scene: &Scene, actor: ActorId, channel: ChannelId) -> Vec<Choice> {
    let usual =
        Choice::fault(actor, Action::Outage(channel, CallError::Unavailable), FaultKind::Outage.name());
    let silent =
        Choice::fault(actor, Action::Outage(channel, CallError::Disconnected), "outage without an answer");
    match scene.router().step(channel) {
        Some(StepBody::Call(_) | StepBody::ServiceCall(_)) => vec![usual, silent],
        Some(StepBody::Broker(step)) if step.act == Act::Publish => vec![usual],
        _ => Vec::new(),
    }
}

impl Run<'_> {
    pub(super) async fn inject_outage(
        &mut self,
        actor: ActorId,
        id: ChannelId,
        error: CallError,
    ) -> Result<(), Halt> {
        let scene = &mut self.scene;
        let Some((process, turn)) = scene.router().line(id).map(|line| (line.process, line.turn)) else {
            return Ok(());
        };
        let job = self.deliveries.job_of_turn(turn);
        scene.set_place(actor, Some(process));
        self.deliveries.begin_turn(scene, actor, job.unwrap_or(scene.lane(actor).jobs));
        let Some(outage) = scene.rig.gate().fail(id, error) else { return Ok(()) };
        if matches!(outage, Outage::Publish(_, PublishError::ConnectionClosed)) {
            // The process may notice the closed connection only in the next run.
            scene.rig.restarts.request();
        }
        let step = scene.add_step(actor, Fault::Outage(Box::new(outage)));
        if let Some(job) = job {
            scene.record.assign_to_job(step, job);
        }
        scene.record.add_shape(error);
        scene.extend_history(actor, hash(("outage", error)));
        scene.set_last_step_undone(actor, false);
        scene.process_in_outage = Some(process);
        if scene.rig.file.invariants.is_empty() {
            // No serial order has a failed call, and calls are not compared.
            scene.doubt_run(Reason::OutageWithoutInvariant);
            scene.excuse_run(Reason::OutageWithoutInvariant);
        }
        self.workers.note_interruption(actor);
        // If the actor gives up, its lease runs out as after a crash.
        self.leases.abandon(actor, scene.is_in_flight(actor));
        self.await_actor(actor).await
    }
}

/// Waits until a process whose connection was closed consumes its queues again, once the actor has nothing held.
pub async fn await_consumers(scene: &mut Scene<'_>, actor: ActorId) -> Result<(), Failure> {
    let process = scene.place_of(actor);
    let is_back =
        |rig: &Rig| rig.brokers.debt(process) != Some(Debt::Rejoin) && rig.brokers.is_subscribed(process);
    if !scene.has_met_outage(actor) || !scene.held_work(actor).is_empty() || scene.record.is_aborted() {
        return Ok(());
    }
    let limit = scene.rig.file.timeout + POLL_ALLOWANCE;
    if !Watch::of(scene, actor).wait_or(scene.rig, limit, is_back).await? {
        scene.stall(actor, Stall::NoRejoin(limit));
    }
    Ok(())
}
