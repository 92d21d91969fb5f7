//! Detects request leases that outlast the `expire` fault, and whose length is not stored in the row.
//!
//! Runs with an expiry are repeated with the rows backdated by years, to see whether another request then
//! takes over. Their invariants are ignored, because such a jump also ends retention periods.

use std::collections::BTreeMap;

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::file::Assumption;
use crate::report::doubt::{Doubt, Reason};
use crate::run::record::Record;
use crate::run::{Halt, Reading};
use crate::step::rows::RowChange;
use crate::step::{ActorKind, Fault, Step, StepBody, Steps, hash};

/// The maximum number of runs repeated to detect long leases.
const TRIALS_MAX: usize = 16;

/// The runs to replay with a much longer process pause, to detect leases that `expire` did not outlast.
#[derive(Default)]
pub(super) struct Trials(BTreeMap<u64, Trial>);

struct Trial {
    schedule: Schedule,
    table: String,
    /// The number of writes and calls by other actors while the lease holder was paused.
    effects: usize,
}

/// A run's steps, split around the `expire` fault that paused a request.
struct Pause<'a> {
    before: &'a Steps,
    expiry: &'a Step,
    aged: &'a [RowChange],
    /// The steps between the expiry and the lease holder's next statement.
    during: &'a Steps,
    after: &'a Steps,
}

impl<'a> Pause<'a> {
    fn of(record: &'a Record) -> Option<Self> {
        let (index, expiry, aged) =
            record.steps().iter_enumerated().find_map(|(index, step)| match &step.body {
                StepBody::Fault(Fault::Expire(aged)) => Some((index, step, aged)),
                _ => None,
            })?;
        let later = &record.steps()[index + 1..];
        let goes_on = |step: &Step| step.actor == expiry.actor && step.statement().is_some();
        let (during, after) = later.split_at(later.position(goes_on)?);
        let is_request = record.actors()[expiry.actor].kind != ActorKind::Worker;
        is_request.then_some(Self { before: &record.steps()[..index], expiry, aged, during, after })
    }

    /// The likely lease table: a backdated table that the request updates or deletes from on resuming.
    fn lease_table(&self) -> Option<&'a str> {
        let own = self.after.iter().filter(|step| step.actor == self.expiry.actor);
        let is_aged = |change: &&RowChange| self.aged.iter().any(|aged| aged.table.oid == change.table.oid);
        let mut changes = own.filter_map(Step::statement).flat_map(|statement| &statement.changes);
        let rewrite = changes.find(|change| change.old.is_some() && is_aged(change));
        rewrite.map(|change| change.table.name.as_str())
    }

    fn effects(&self) -> usize {
        let has_written = |step: &Step| step.statement().is_some_and(|own| !own.changes.is_empty());
        self.during.iter().filter(|step| has_written(step) || step.body.is_outgoing()).count()
    }

    fn key(&self) -> u64 {
        let own = self.before.iter().filter(|step| step.actor == self.expiry.actor).count();
        hash((self.expiry.line, own, self.during.iter().map(|step| step.body.outline()).collect::<Vec<_>>()))
    }
}

impl Trials {
    pub(super) fn add(&mut self, record: &Record) {
        let Some(pause) = Pause::of(record).filter(|_| self.0.len() < TRIALS_MAX) else { return };
        let has_rival = pause.during.iter().any(|step| step.statement().is_some());
        if let Some(table) = pause.lease_table().filter(|_| has_rival) {
            let trial =
                Trial { schedule: Schedule::of(record), table: table.into(), effects: pause.effects() };
            self.0.entry(pause.key()).or_insert(trial);
        }
    }

    /// Replays each saved run with a pause of years, and reports the first lease that expires only then.
    pub(super) async fn run(&mut self, evaluator: &mut RunEvaluator<'_>) -> Result<Option<Doubt>, Halt> {
        if evaluator.runner.world.file.assume.contains(&Assumption::NoTimeouts) {
            return Ok(None);
        }
        for mut trial in std::mem::take(&mut self.0).into_values() {
            trial.schedule.variation.expires_beyond_horizon = true;
            evaluator.warm_up().await?;
            let (record, _) = trial.schedule.play(&mut evaluator.runner, Reading::Invariants).await?;
            if let Some(pause) = Pause::of(&record).filter(|pause| pause.effects() > trial.effects) {
                let reason = Reason::LeaseBeyondHorizon {
                    table: trial.table,
                    horizon: evaluator.runner.world.file.horizon(),
                };
                return Ok(Some(reason.at(pause.expiry.line)));
            }
        }
        Ok(None)
    }
}
