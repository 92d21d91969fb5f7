//! Finds a message that a crash has lost, by comparing the run with a serial run without faults.
//!
//! The crash must follow a commit or an acknowledgement of the same job or request, and the crashed process and its copies
//! must have done less than in the serial run. Work that was taken up again therefore is no loss.

use std::collections::BTreeMap;

use fake_brokers::Act;
use typed_index_collections::TiSlice;

use super::FlowMap;
use super::writes::committed_writes;
use crate::step::ids::ActorId;
use crate::step::{Actor, Fault, Step, StepBody, Steps};

/// A kind of effect that a crash can lose: a publish to a destination, a call, or a write to a table.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Effect<'a> {
    Publish(&'a str),
    Call,
    Write(&'a str),
}

impl FlowMap {
    /// Describes in one sentence the work that a crash lost compared with the `serial` run, if any.
    pub(crate) fn loss(
        &self,
        actors: &TiSlice<ActorId, Actor>,
        steps: &Steps,
        serial: &Steps,
    ) -> Option<String> {
        let crash = steps.position(|step| matches!(step.body, StepBody::Fault(Fault::Crash { .. })))?;
        let actor = steps[crash].actor;
        let begins = |step: &Step| match &step.body {
            StepBody::Request(_) => true,
            StepBody::Broker(sent) => sent.is_delivery(),
            _ => false,
        };
        let start = steps[..crash].rposition(|step| step.actor == actor && begins(step)).unwrap_or_default();
        let has_acknowledged =
            steps[start..crash].iter().any(|step| step.actor == actor && acknowledges(step));
        let writes = committed_writes(steps);
        let commit =
            writes.iter().rfind(|write| write.actor == actor && (start..crash).contains(&write.commit));
        let point = if has_acknowledged {
            "it had acknowledged its message".to_owned()
        } else {
            format!("its commit to `{}`", commit?.change.table.name)
        };

        let name = &self.role(actor).name;
        let done = self.effects(name, steps);
        self.effects(name, serial).into_iter().find_map(|(effect, expected)| {
            let found = done.get(&effect).copied().unwrap_or(0);
            let what = match effect {
                Effect::Publish(subject) => format!("Messages published to `{subject}`"),
                Effect::Call => "Calls to the outside".to_owned(),
                Effect::Write(table) if has_acknowledged => format!("Rows written to `{table}`"),
                Effect::Write(_) => return None,
            };
            let who = &actors.get(actor)?.name;
            (found < expected).then(|| {
                format!("{who} crashed after {point}. {what}: {found}, but {expected} without the crash.")
            })
        })
    }

    /// Counts the committed writes, calls and publishes of the service or worker called `name`.
    fn effects<'a>(&self, name: &str, steps: &'a Steps) -> BTreeMap<Effect<'a>, usize> {
        let mut counts = BTreeMap::new();
        for step in steps.iter().filter(|step| self.role(step.actor).name == name && step.body.is_outgoing())
        {
            match step.broker() {
                Some(sent) => {
                    *counts.entry(Effect::Publish(&sent.subject)).or_default() += sent.messages.len()
                }
                None => *counts.entry(Effect::Call).or_default() += 1,
            }
        }
        for write in committed_writes(steps).into_iter().filter(|write| self.role(write.actor).name == name) {
            *counts.entry(Effect::Write(&write.change.table.name)).or_default() += 1;
        }
        counts
    }
}

fn acknowledges(step: &Step) -> bool {
    let act = step.broker().map(|sent| sent.act);
    matches!(act, Some(Act::Ack | Act::Commit | Act::AutoCommit | Act::ReceiveWithAutoAck))
}
