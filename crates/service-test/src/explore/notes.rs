//! Writes the notes of a report, which say how the search ran and what it left out.

use schedule_search::End;
use sql_check::Verdict;

use super::Attempt;
use super::evaluator::RunEvaluator;
use super::listeners::assigned_consumers;
use super::observations::Observations;
use crate::analysis::explain::has_overlap;
use crate::file::FaultKind;
use crate::limits::{TRIES_MAX, waits};
use crate::report::doubt::span;
use crate::run::record::Record;
use crate::run::{Action, RequestId, Timing};
use crate::step::{ActorKind, Http, Step};
use crate::world::World;

/// Builds the report's notes for a search. The caller must mask secrets in them.
pub(super) fn of_search(evaluator: &RunEvaluator<'_>, attempt: &Attempt, verdict: Verdict) -> Vec<String> {
    let world = evaluator.world();
    let finding = attempt.findings.confirmed().map(|finding| &finding.judged.record);
    // An undecided verdict already lists the SQL error among its doubts.
    let sql_error = world.testbed.fleet.sql_error().into_iter().filter(|_| verdict != Verdict::Undecided);
    let mut notes: Vec<_> = sql_error.map(|(_, error)| error.to_string()).collect();
    notes.extend(attempt.findings.shown().and_then(|found| early_webhook(world, &found.judged.record)));
    notes.extend(default_notes(world, attempt, verdict).into_iter().map(str::to_owned));
    notes
        .extend([world.notes(), world.system_notes(), time_notes(evaluator, &attempt.observations)].concat());
    let metrics = world.testbed.background().metrics.known().take(1);
    notes.extend(metrics.map(|metric| {
        format!(
            "`{}` came on a timer, and nothing followed it. It was taken for a metric, and is no step.",
            metric.text
        )
    }));
    let mut add = |applies: bool, note: &str| {
        if applies {
            notes.push(note.to_owned());
        }
    };
    add(
        finding.is_some_and(|record| record.is_serial() && !has_overlap(record.steps())),
        if world.file.sessions.is_empty() {
            "No jobs overlap in this run, and it has no fault. --verbose shows what the workers printed."
        } else {
            "No requests overlap in this run, and it has no fault."
        },
    );
    add(
        finding.is_none() && world.file.faults.contains(&FaultKind::Expire) && !world.has_brokers(),
        &format!("The fault expire made stored times older by at most {}.", span(world.file.horizon())),
    );
    match finding
        .filter(|record| record.is_burst())
        .map(|record| record.variation().shares_one_process || world.cast.service_processes().len() == 1)
    {
        Some(true) => add(
            true,
            "A burst found this, with all sessions in one process. Look for a connection or a variable that its requests share.",
        ),
        Some(false) => add(
            true,
            "A burst found this, and no scheduled run did. Look for a race inside one statement, function or trigger.",
        ),
        None => {}
    }
    for note in memory_notes(evaluator, finding.is_some()).iter() {
        add(true, note);
    }
    let has_polls = world.testbed.background().rounds.iter().any(|round| round.has_worked);
    add(
        has_polls && finding.is_none(),
        "Background work was scheduled like the requests, one job at a time in each process.",
    );
    if let Some(bound) = &evaluator.runner.timing.idle_bound {
        add(verdict == Verdict::Holds, &bound.text());
    }
    add(
        world.testbed.background().rounds.is_empty()
            && !world.has_brokers()
            && evaluator.runner.timing.idle_bound.is_none()
            && world.file.settle.is_none()
            && !attempt.has_awaited_timers()
            && attempt.findings.shown().is_none_or(|found| found.violation.waited.is_none())
            && finding.is_none_or(|record| !record.is_concurrent()),
        "No poller was seen. One that takes over two seconds may be missed; shorten its interval, or set settle_ms.",
    );
    add(
        world.file.shares_processes() && finding.is_none(),
        "Sessions shared a process, so its memory may have protected them. Test without the key processes too.",
    );
    if let Some(serial) = evaluator.serial_orders() {
        add(
            true,
            "The file has no invariant, so statuses and final rows were compared with those of serial orders. Bodies of responses and calls are not compared.",
        );
        notes.extend(serial.refused.map(|(RequestId { actor: session, position: index }, status)| {
            let title = world.file.program(session).requests[index].title();
            format!("{title} was refused with {status} in a run. It changed nothing there, so it was left out of the comparison.")
        }));
    }
    if let Some(table) = attempt.activity.unattended_queue(world).filter(|_| finding.is_none()) {
        notes.push(format!(
            "Nothing took up the rows of {table}, so no relay or worker of that table was tested."
        ));
    }
    notes.extend(fault_notes(world, attempt, verdict));
    if attempt.doubts.is_empty() {
        notes.extend(
            world
                .guard
                .other_connections()
                .map(|others| format!("Not scheduled and not reset: {}.", others.clause)),
        );
    }
    notes
}

/// The caveats printed after a `holds` verdict, such as that retries outlasted the longest outage.
pub(super) fn caveats(world: &World, timing: &Timing, attempt: &Attempt) -> Vec<String> {
    let hidden = timing.outages.hidden_by().map(|remedy| {
        let length = span(waits::OUTAGE);
        format!(
            "The longest outage was {length}, and retries outlasted it; to test giving up, limit any retry loop of \
             your own, and {remedy}."
        )
    });
    let pause = (!timing.pause_after_fault.is_zero()).then(|| {
        format!("After a fault, new work waited {} for your code to recover.", span(timing.pause_after_fault))
    });
    let trying = world.testbed.background().rounds.iter().find(|round| round.may_be_a_try);
    let idle = trying.and_then(|round| round.senders.keys().next()).map(|process| {
        let worker = world.cast.title(*process);
        format!("A poll of {worker} changed nothing {TRIES_MAX} times in a row, so it counted as idle.")
    });
    hidden
        .chain(pause)
        .chain(timing.endless_jobs.caveat())
        .chain(timing.tries.caveats())
        .chain(idle)
        .chain(inferred_orders(world))
        .chain(attempt.timer_caveat.clone())
        .collect()
}

/// Names each order of a call and a webhook that the test has inferred.
fn inferred_orders(world: &World) -> impl Iterator<Item = String> {
    let inferred = world.file.webhooks_after_calls().filter(|(_, call)| call.is_inferred);
    inferred.map(|(webhook, call)| {
        format!(
            "The webhook {} was sent only after a call to {}, because the stub of that call issues its id. If it can \
             come earlier, add after_call = false to its [[message]].",
            webhook.title(),
            call.path
        )
    })
}

fn time_notes(evaluator: &RunEvaluator<'_>, observations: &Observations) -> Vec<String> {
    let cut = evaluator.baseline().and_then(|baseline| baseline.horizon_note.clone());
    let postponed = observations.postponed().map(|subject| {
        let horizon = span(evaluator.runner.horizon.limit);
        format!("Time went on for at most {horizon}, and {subject} was still to come. horizon_seconds sets that limit.")
    });
    cut.or(postponed).into_iter().collect()
}

/// The notes on the state that processes keep from run to run.
fn memory_notes(evaluator: &RunEvaluator<'_>, has_finding: bool) -> Vec<String> {
    let (world, mut notes) = (evaluator.world(), Vec::new());
    let holds_ids = evaluator.baseline().is_some_and(|baseline| baseline.held_ids.has_any());
    if let Some(cause) = world.testbed.restarts.cause() {
        notes.push(format!("The processes were restarted for each run, because {cause}."));
    } else if evaluator.serial_run().is_some_and(|serial| !assigned_consumers(serial).is_empty()) {
        notes.push(
            "A rebalance changes what a consumer does, so each run had new processes and real rebalances. A shorter \
             heartbeat.interval.ms makes those faster."
                .into(),
        );
    } else if holds_ids && !has_finding {
        notes.push("The processes take ids in blocks, and kept them between runs. No other order of their blocks was tried.".into());
    }
    if world.renews_tokens() {
        notes.push("Runs differed until the setup's requests were sent again before each run.".into());
    }
    notes
}

/// Names the key `after_call` if a run has a webhook before a call that may be its cause.
fn early_webhook(world: &World, record: &Record) -> Option<String> {
    let steps = record.steps();
    let is_webhook = |step: &Step| record.actors()[step.actor].kind == ActorKind::Delivery;
    let is_free = |step: &Step| is_webhook(step) && world.file.program(step.actor).after_call.is_none();
    let first = steps.position(is_free)?;
    let later_calls = steps[first..].iter().filter(|step| !is_webhook(step));
    let mut paths = later_calls.filter_map(|step| step.body.outside_call()).map(Http::path);
    let path =
        paths.find(|path| steps.position(|step| step.body.calls(path)).is_some_and(|call| call > first))?;
    Some(format!(
        "In this run, a webhook came before your call to {path}. If only that call causes the webhook, add \
         after_call = \"{path}\" to its [[message]]."
    ))
}

/// The notes on what the test tried without being asked, each with the line that switches it off.
fn default_notes(world: &World, attempt: &Attempt, verdict: Verdict) -> Vec<&'static str> {
    let mut notes = Vec::new();
    if verdict == Verdict::Holds {
        return notes;
    }
    let shown = attempt.findings.shown().map(|finding| &finding.judged.record);
    let mut moves = shown.iter().flat_map(|record| record.moves());
    if moves.any(|choice| matches!(choice.action, Action::CrashSender(_))) {
        notes.push("If that sender never publishes a message twice, add deliveries = 1 to its [[message]].");
    }
    if shown.is_some_and(|record| record.variation().key_placement.is_some()) {
        notes.push(
            "This run put keys on different partitions that otherwise share one by chance. If they always share \
             one, add partition = 0 to each [[message]].",
        );
    }
    if world.file.has_faults() && !world.file.names_faults && shown.is_none_or(Record::has_fault) {
        notes.push(
            "The fault crash was tried, because a process consumes from a broker. To try no fault, add \
             faults = [] at the top of the file.",
        );
    }
    notes
}

/// The notes on the faults that were not tried.
fn fault_notes(world: &World, attempt: &Attempt, verdict: Verdict) -> Vec<String> {
    let is_distributed = world.has_brokers() || world.file.services.len() > 1;
    if verdict == Verdict::Holds && is_distributed && !world.file.has_faults() {
        return vec!["No fault was tried. Add faults = [\"crash\"] to test redelivery.".into()];
    }
    let is_exhausted = attempt.end() == Some(End::Exhausted);
    let faults = world.file.faults.iter();
    let unused = faults.filter(|fault| is_exhausted && !attempt.observations.has_struck(**fault));
    unused.map(|fault| format!("The fault {} found nothing to strike in any run.", fault.name())).collect()
}
