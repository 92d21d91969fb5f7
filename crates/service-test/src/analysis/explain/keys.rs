//! Explains what went wrong with a key of Redis: a lock that expired or was never released, or a stale cache.

use sql_check::{Cause, CauseKind};

use super::MissedWrite;
use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::races::{deletes, wanted_key};
use super::relevance::is_same_row;
use super::{Candidate, CauseTest};
use crate::step::commands::{Command, Key, Lifetime, commands};
use crate::step::ids::StepId;
use crate::step::{Fault, StepBody};

/// The keys that a Redis command wrote and did not delete.
fn stored(command: &Command) -> impl Iterator<Item = &Key> {
    command.changes.iter().filter(|change| change.lifetime != Lifetime::Ended).map(|change| &change.key)
}

/// Finds a Redis lock that expired while its holder still worked, and that another actor then took.
pub(crate) fn lost_lock(history: &History) -> Option<Candidate> {
    let fault = history.steps.position(|step| matches!(step.body, StepBody::Fault(Fault::Expire(_))))?;
    let expiry = history.steps.get(fault + 1)?.command().filter(|command| command.is_expiry())?;
    let is_other = |step: &StepId| *step > fault && history.actor(*step) != history.actor(fault);
    let (takeover, key) = commands(history.steps)
        .filter(|(step, _)| is_other(step))
        .find_map(|(step, command)| Some((step, stored(command).find(|key| expiry.keys.contains(key))?)))?;
    let taken = commands(&history.steps[..fault]).rfind(|(_, command)| command.has_changed(key))?.0;
    let late = history.after(fault + 1).iter().copied().find(|step| history.is_effect(*step));
    let (name, other) = (history.name(fault), history.name(takeover));
    let sentence = format!("{name}'s lock `{key}` expired while it worked, and {other} took it.");
    let steps = [taken, fault, fault + 1, takeover].into_iter().chain(late).collect();
    Some(Candidate {
        cause: Cause::with_steps(sentence, steps).with_kind(CauseKind::LeaseLost),
        test: CauseTest::WithoutFault,
    })
}

/// Finds a Redis lock that was never released, unlike in the serial run, and then blocked another actor.
pub(crate) fn kept_lock(history: &History) -> Option<(Pattern, Candidate)> {
    history.evidence.serial_differences?;
    let last_change = |steps, key: &Key| commands(steps).rfind(|(_, command)| command.has_changed(key));
    let refusals = || {
        commands(history.steps)
            .filter(|(_, command)| command.changes.is_empty() && wanted_key(command).is_some())
    };
    refusals().rev().find_map(|(refused, command)| {
        let key = wanted_key(command)?;
        last_change(history.evidence.serial_steps, key)
            .filter(|(_, last)| !last.is_expiry() && deletes(last, key))?;
        let (taken, taking) =
            last_change(history.steps, key).filter(|(_, last)| wanted_key(last) == Some(key))?;
        let end = *history.task(taken).last().filter(|end| **end < refused)?;
        let has_time_to_live = taking.changes.iter().any(|change| change.lifetime != Lifetime::Unlimited);
        let (verb, test) = match history.steps[end].body {
            StepBody::Fault(Fault::Crash { .. }) if !has_time_to_live => ("crashed", CauseTest::WithoutFault),
            StepBody::Response(_) | StepBody::Broker(_) => ("ended", CauseTest::None),
            _ => return None,
        };
        let own_refusal = refusals().map(|(step, _)| step).rfind(|step| history.after(taken).contains(step));
        let (name, other) = (history.name(taken), history.name(refused));
        let sentence =
            format!("{name} {verb} without releasing its lock `{key}`, so {other} could not take it.");
        let cause =
            Cause::with_steps(sentence, [taken, end, refused].into_iter().chain(own_refusal).collect());
        Some((Pattern::KeptLock, Candidate { cause, test }))
    })
}

/// Finds a cache fill with stale data: the key was stored after the row's writer had invalidated it.
pub(crate) fn stale_cache(history: &History) -> Option<Candidate> {
    let writes = |steps: &[StepId]| {
        let commands = steps.iter().filter_map(|step| Some((*step, history.steps[*step].command()?)));
        commands.filter(|(_, command)| command.may_write).collect::<Vec<_>>()
    };
    history.evidence.missed.iter().find_map(|&MissedWrite { read, write }| {
        let commit = history.commit(write)?;
        // A reader that goes on to write the row is not filling a cache. The keys may be those of its job queue.
        let is_missed = |own| history.changes(write).iter().any(|change| is_same_row(own, change));
        if history.after(read).iter().any(|step| history.changes(*step).iter().any(is_missed)) {
            return None;
        }
        let invalidations = writes(history.task(write));
        writes(history.after(read)).into_iter().find_map(|(fill, command)| {
            let is_last = |key: &&Key| !commands(&history.steps[fill + 1..]).any(|(_, later)| later.has_changed(key));
            let key = stored(command).find(is_last)?;
            let (invalidation, _) = invalidations.iter().rfind(|(step, other)| *step < fill && other.keys.contains(key))?;
            let (reader, writer) = (history.name(read), history.name(write));
            let sentence = format!(
                "{reader} read a row before {writer} committed its change, and stored `{key}` after {writer} had invalidated it."
            );
            let cause = Cause::with_steps(sentence, vec![read, write, commit, *invalidation, fill]);
            let test = CauseTest::Delay { step: read, until: commit };
            Some(Candidate { cause: cause.with_kind(CauseKind::StaleCache), test })
        })
    })
}
