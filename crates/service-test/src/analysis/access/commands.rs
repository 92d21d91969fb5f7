//! Finds the pairs of steps that conflict through Redis: those that may use the same key, which one of them may write.

use super::conflicts::Pairs;
use super::run::Run;
use crate::step::StepBody;
use crate::step::commands::{Command, Reach, commands};

/// Adds the pairs of Redis steps whose order may matter.
pub(super) fn find(run: &Run, pairs: &mut Pairs) {
    let all: Vec<_> = commands(run.steps).collect();
    let messages = run.steps_where(|step| matches!(run.steps[step].body, StepBody::Notification { .. }));
    for (place, (step, command)) in all.iter().enumerate() {
        for (other, _) in all[place + 1..].iter().filter(|(_, other)| conflict(command, other)) {
            pairs.add(*step, *other);
        }
        if command.reach == Reach::Everything {
            pairs.add_each(&[*step], &messages);
        }
    }
}

fn conflict(one: &Command, other: &Command) -> bool {
    let may_share_a_key = one.reach == Reach::Everything
        || other.reach == Reach::Everything
        || one.keys.iter().any(|key| other.keys.contains(key));
    may_share_a_key && (one.may_write || other.may_write)
}
