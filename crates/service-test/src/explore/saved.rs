//! The file that `--save` writes and `--replay` reads.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sql_check::Failure;
use text::clip;

use super::Explorer;
use super::breakers::keeps_refusing;
use super::confirmation::{bring_to_rest, may_be_late, rested_violation};
use super::findings::Finding;
use super::listeners::{activate_listeners, assigned_consumers};
use super::schedule::{Entry, Schedule};
use crate::file::cast::Cast;
use crate::file::{Parts, TestFile};
use crate::limits::STEPS_MAX;
use crate::limits::waits;
use crate::report::Replayed;
use crate::run::RequestId;
use crate::run::record::Record;
use crate::run::{self, Halt, OutageTrial, QuickRetries, Reading, Variation};
use crate::step::Actor;
use crate::step::ids::{ActorId, MoveId};

/// The format's version. A release that names steps differently must raise it, and still read the older ones.
const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
struct File {
    interleave_run: u32,
    /// The test file's fingerprint, used to reject a replay against a changed file.
    test_file: String,
    /// The requests removed by shrinking, as (session name, request index).
    skipped: Vec<(String, usize)>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    floods_consumers: bool,
    /// Whether an outage also fails retries. False in older files, where it fails only one operation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    outage_lasts: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    outage_trial: Option<OutageTrial>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    awaits_commit_timer: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    quick_retries: Option<QuickRetries>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key_placement: Option<usize>,
    /// Whether a service that several processes call had two processes by default. False in older files.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    doubles_called_services: bool,
    /// Whether a webhook waited for a call that the test file does not name. False in older files.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    infers_after_call: bool,
    /// The Kafka consumers whose partition assignments appear in `choices`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    assigned: Vec<String>,
    choices: Vec<Choice>,
}

#[derive(Serialize, Deserialize)]
struct Choice {
    actor: String,
    /// The hash that identifies the step across runs, in hexadecimal.
    shape: String,
    rank: usize,
    /// A human-readable summary of the step, which replay ignores.
    #[serde(default)]
    step: String,
}

/// Only the format version of a saved run, parsed first because newer formats may differ elsewhere.
#[derive(Deserialize)]
struct Header {
    interleave_run: u32,
}

pub(crate) struct SavedRun {
    schedule: Schedule,
    assigned: BTreeSet<ActorId>,
}

impl SavedRun {
    pub(crate) fn write(record: &Record, file: &Parts) -> String {
        let name = |actor: ActorId| record.actors()[actor].name.clone();
        let choice = |(index, entry): (MoveId, &Entry)| {
            let first = record.move_of_step().partition_point(|taken| *taken < index);
            let mut step = record.steps().get(first).map(|step| step.body.outline()).unwrap_or_default();
            record.secrets().mask(&mut step);
            let shape = format!("{:016x}", entry.shape);
            Choice { actor: name(entry.actor), shape, rank: entry.rank, step }
        };
        let skipped = record.variation().skipped.iter();
        let saved = File {
            interleave_run: FORMAT,
            test_file: file.fingerprint.clone(),
            skipped: skipped.map(|request| (name(request.actor), request.position)).collect(),
            floods_consumers: record.variation().floods_consumers,
            outage_lasts: record.has_outage() && !record.variation().has_brief_outage,
            outage_trial: record.variation().outage_trial,
            awaits_commit_timer: record.variation().awaits_commit_timer,
            quick_retries: record.variation().quick_retries,
            key_placement: record.variation().key_placement,
            doubles_called_services: file.services.iter().any(|service| service.is_doubled),
            infers_after_call: file.webhooks_after_calls().any(|(_, call)| call.is_inferred),
            assigned: assigned_consumers(record).into_iter().map(name).collect(),
            choices: Schedule::of(record).entries.iter_enumerated().map(choice).collect(),
        };
        serde_json::to_string_pretty(&saved).unwrap_or_default() + "\n"
    }

    /// Checks a saved run, and returns the test file with as many processes as that run had.
    pub(crate) fn file_for(text: &str, file: &TestFile) -> Result<TestFile, Failure> {
        let mut parts = Parts::clone(&file.0);
        if serde_json::from_str::<File>(text).is_ok_and(|saved| !saved.doubles_called_services) {
            for service in parts.services.iter_mut().filter(|service| service.is_doubled) {
                (service.processes, service.is_doubled) = (1, false);
            }
        }
        if serde_json::from_str::<File>(text).is_ok_and(|saved| !saved.infers_after_call) {
            for program in &mut parts.programs {
                program.after_call.take_if(|call| call.is_inferred);
            }
        }
        Self::read(text, &parts)?;
        Ok(TestFile(parts.into()))
    }

    /// Parses a saved run, or returns [`Failure::Choice`] if it is invalid or belongs to another file.
    pub(crate) fn read(text: &str, file: &Parts) -> Result<Self, Failure> {
        let refuse = |reason: String| Failure::Choice(format!("The saved run cannot be replayed: {reason}."));
        let damaged = |error: serde_json::Error| refuse(format!("it is no file of --save ({error})"));
        let version = serde_json::from_str::<Header>(text).map_err(damaged)?.interleave_run;
        if version != FORMAT {
            return Err(refuse(format!(
                "it has format {version}, and this version of Interleave reads format {FORMAT}"
            )));
        }
        let saved: File = serde_json::from_str(text).map_err(damaged)?;
        if saved.test_file != file.fingerprint && saved.test_file != file.earlier_fingerprint {
            let reason = "it belongs to another test file, or the file's commands, setup, requests or faults have changed; \
                          search again with --save";
            return Err(refuse(reason.into()));
        } else if saved.choices.len() > STEPS_MAX {
            return Err(refuse(format!("it has more than the limit of {STEPS_MAX} choices")));
        }
        let actors = Cast::of(file).actors;
        let actor = |name: &str| {
            let index = actors.position(|actor: &Actor| actor.name == name);
            index.ok_or_else(|| refuse(format!("the test file has no {:?}", clip(name))))
        };
        let entry = |choice: &Choice| {
            let shape = u64::from_str_radix(&choice.shape, 16)
                .map_err(|_| refuse(format!("{:?} is no shape", clip(&choice.shape))))?;
            Ok(Entry { actor: actor(&choice.actor)?, shape, rank: choice.rank })
        };
        let skipped = saved
            .skipped
            .iter()
            .map(|(name, position)| Ok(RequestId { actor: actor(name)?, position: *position }));
        let schedule = Schedule {
            variation: Variation {
                skipped: skipped.collect::<Result<_, Failure>>()?,
                floods_consumers: saved.floods_consumers,
                has_brief_outage: !saved.outage_lasts,
                outage_trial: saved.outage_trial,
                awaits_commit_timer: saved.awaits_commit_timer,
                quick_retries: saved.quick_retries,
                key_placement: saved.key_placement,
                ..Variation::default()
            },
            entries: saved.choices.iter().map(entry).collect::<Result<_, Failure>>()?,
        };
        let assigned = saved.assigned.iter().map(|name| actor(name)).collect::<Result<_, Failure>>()?;
        Ok(Self { schedule, assigned })
    }
}

impl Explorer<'_> {
    /// Makes and judges the saved run in place of a search.
    pub(super) async fn replay(&mut self, SavedRun { schedule, assigned }: &SavedRun) -> Result<(), Halt> {
        self.prepare().await?;
        activate_listeners(&mut self.evaluator.runner, assigned.iter().copied())?;
        let needs_timer =
            |entry: &Entry| *entry == Entry::of(&run::Choice::auto_commit_and_crash(entry.actor));
        if schedule.entries.iter().any(needs_timer) {
            self.evaluator.watch_for_auto_commits().await?;
        }
        self.evaluator.warm_up().await?;
        let (record, followed) =
            schedule.play_with_rebalances(&mut self.evaluator.runner, Reading::Tables).await?;
        self.budget.recount(1, 0);
        self.attempt.replayed = Some(Replayed { followed, choices: schedule.entries.len() });
        self.attempt.activity.add(self.evaluator.runner.world, &record);
        self.attempt.doubts.extend(record.doubts().iter().chain(record.stall()).cloned());
        // Without invariants, judging makes other runs, so wait for repairs before the result is known.
        let settle = self.evaluator.world().file.settle.unwrap_or(waits::SETTLE);
        let is_broken = record.breaks_an_invariant() && self.evaluator.serial_orders().is_none();
        let missed_work = if is_broken { None } else { self.evaluator.runner.rest(&record, settle).await? };
        let judged = self.evaluator.judge(record).await?;
        let broken = judged.ending.broken();
        if broken.is_empty() {
            self.attempt.doubts.extend(self.attempt.activity.turned_away(&self.evaluator.runner.world.file));
            self.attempt.doubts.extend(judged.record.doubts().iter().cloned().chain(missed_work));
            if followed < schedule.entries.len() {
                // The saved run may have a task that a poller sends only after many empty polls.
                self.attempt.doubts.extend(self.evaluator.runner.watch_idle_polls().await?);
            }
        } else if may_be_late(&self.evaluator, &judged, &broken) || keeps_refusing(&judged.record) {
            self.consider(judged).await?;
        } else if is_broken {
            let violation = bring_to_rest(&mut self.evaluator, &judged, &broken).await?;
            self.attempt.keep(Finding::new(judged, violation, 1));
        } else if judged.record.stall().is_none() {
            let violation = rested_violation(&self.evaluator, &judged.record, &broken, missed_work);
            self.attempt.keep(Finding::new(judged, violation, 1));
        }
        self.explain_finding().await
    }
}
