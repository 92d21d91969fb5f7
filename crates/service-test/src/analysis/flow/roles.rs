//! Tells what a step does to transactions and messages.

use fake_brokers::Act;

use crate::report::StepRole;
use crate::step::{Fault, Outage, Reply, Step, StepBody, TransactionEnd};

pub(crate) fn role_of(step: &Step) -> StepRole {
    match &step.body {
        StepBody::Statement(statement) => StepRole::Statement {
            transaction: statement.transaction.get(),
            commits: statement.end == Some(TransactionEnd::Committed),
        },
        StepBody::Broker(step) => match step.act {
            Act::Publish => StepRole::Publish(step.messages.clone()),
            Act::Receive | Act::ReceiveWithAutoAck => StepRole::Receive(step.messages.clone()),
            Act::Commit | Act::AutoCommit => StepRole::CommitOffsets,
            Act::Lose if step.messages.is_empty() => StepRole::LosePartitions,
            Act::Lose => StepRole::LoseMessages,
            Act::Assign => StepRole::GetPartitions,
            Act::Rejoin => StepRole::Rejoin,
            Act::Revoke => StepRole::GiveUpPartitions,
            Act::Ack | Act::Requeue | Act::Reject | Act::Due | Act::Republish => StepRole::Settle,
        },
        StepBody::Fault(Fault::Crash { .. }) => StepRole::Crash,
        StepBody::Fault(Fault::Outage(outage)) => match **outage {
            Outage::Call(..) => StepRole::FailCall,
            Outage::Publish(..) => StepRole::FailPublish,
        },
        StepBody::Fault(Fault::CdcCrash) => StepRole::CrashCdc,
        StepBody::Fault(Fault::Expire(_)) => StepRole::Expire,
        StepBody::Fault(Fault::TimePasses(..)) => StepRole::PassTime,
        StepBody::Fault(Fault::LostResponse(_) | Fault::LostCall(_) | Fault::LostAnswer(_)) => {
            StepRole::LoseAnswer
        }
        StepBody::Command(_) => StepRole::Command,
        StepBody::Notification { .. } => StepRole::Notification,
        StepBody::ServiceCall(call) => StepRole::CallService(call.service.clone().unwrap_or_default()),
        StepBody::ServiceAnswer(call, reply) => {
            let status = if let Reply::Answered { status, .. } = reply { Some(*status) } else { None };
            StepRole::ServiceAnswer(call.service.clone().unwrap_or_default(), status)
        }
        StepBody::Request(_) | StepBody::Call(_) | StepBody::Response(_) => StepRole::Http,
    }
}
