//! Runs one row of a comparison in a whole shop of its own, so that no backlog reaches the next row.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use model::journal::event::Value;
use model::shop::comparison::{Load, Measurement, Plan, Press};
use model::shop::{Engines, Status};
use tokio::time::{Instant, sleep, timeout};
use uuid::Uuid;

use crate::experiments::comparison::workload::Workload;
use crate::instance::parts::{Parts, open_parts};
use crate::instance::resources::{Blueprint, Resources, Site, TEAR_DOWN_MAX};
use crate::observe::tally::Tally;
use crate::state::error::ShopError;

/// The time between two samples.
const TICK: Duration = Duration::from_millis(50);
/// The growing row is shown once in this many samples.
const TICKS_PER_SHOW: u32 = 5;
/// The audits that must end after a load. The first may have begun before the last order. The second finds the damage,
/// and the third confirms that it is final.
const LAST_AUDITS: u64 = 3;
/// A machine or a database is overloaded if one tick, with a query in it, is this late.
const LATE_MAX: Duration = Duration::from_millis(400);
/// It is also overloaded if the ticks are this late on average. On a quiet machine they are 1 or 2 ms late.
const MEAN_LATE_MAX: Duration = Duration::from_millis(10);

/// A shop with tables and locks of its own, on the embedded broker.
pub(super) struct ScratchShop {
    plan: Plan,
    resources: Resources,
    parts: Arc<Parts>,
}

impl ScratchShop {
    /// Starts a shop with the settings of `plan`.
    pub(super) async fn open(site: &Site, engines: &Engines, plan: Plan) -> Result<Self, ShopError> {
        let blueprint = Blueprint {
            shop_id: Uuid::now_v7().to_string(),
            engines: Engines { broker: Engines::default().broker, ..engines.clone() },
            protections: plan.protections,
            traffic: plan.traffic,
        };
        let resources = Resources::scratch(site, blueprint).await?;
        match open_parts(&resources).await {
            Ok(parts) => Ok(Self { plan, resources, parts }),
            Err(error) => {
                resources.engines.tear_down().await;
                Err(error)
            }
        }
    }

    /// Runs the question's load, and shows the row as it grows. Returns whether the machine and the database kept up.
    pub(super) async fn measure(
        &self,
        value: Value,
        products: u64,
        show: impl Fn(Measurement),
    ) -> Result<bool, ShopError> {
        let workload = Workload::new(self.parts.clone());
        let observer = self.parts.observer();
        let load = &self.plan.asks().load;
        workload.prepare(load).await?;
        *observer.tally() = Some(Tally::default());
        self.sample()?;
        let start_us = observer.now_us();
        let window = self.window(start_us);
        let mut next_press_us = load.press().map(|press| start_us + press.at_ms * 1_000);
        let mut running = Some(workload.start(load, products, window.end));
        let mut ticks = 0_u32;
        let mut last_audit = None;
        while !last_audit.is_some_and(|round| self.is_audited(round)) {
            let status = self.sample()?;
            let began = Instant::now();
            if ticks.is_multiple_of(TICKS_PER_SHOW) {
                self.show_row(&show, (value.clone(), products), &window, &status);
            }
            if let Some(Press { action, every_ms, .. }) = load.press()
                && let Some(due_us) = next_press_us
                && (due_us..window.end).contains(&observer.now_us())
            {
                workload.press(action.clone());
                next_press_us = every_ms.map(|ms| due_us + ms * 1_000);
            }
            if let Some(ended) = running.take_if(|task| task.is_finished()) {
                ended.await.ok().flatten().ok_or(ShopError::Stopped)??;
                last_audit = Some(self.parts.audit().findings().rounds + LAST_AUDITS);
            }
            sleep(TICK).await;
            self.parts.ask_database().await.map_err(|_| voided_by("A connection to the database failed"))?;
            ticks += 1;
            observer.tally().get_or_insert_default().lateness.push(began.elapsed().saturating_sub(TICK));
        }
        let status = self.sample()?;
        self.show_row(&show, (value, products), &window, &status);
        let is_punctual = |tally: &Tally| {
            tally.mean_lateness() < MEAN_LATE_MAX && tally.lateness.iter().all(|late| *late < LATE_MAX)
        };
        Ok(observer.tally().as_ref().is_some_and(is_punctual))
    }

    /// Whether this round of the audit has ended. An idle shop needs no further round.
    fn is_audited(&self, round: u64) -> bool {
        let mut status = Status::new(String::new());
        self.parts.report(&mut status);
        status.idle || self.parts.audit().findings().rounds >= round
    }

    /// The span of the journal's clock that is measured. Bursts have no fixed end, so their span is open.
    fn window(&self, start_us: u64) -> Range<u64> {
        let at = |ms: u64| start_us + ms * 1_000;
        match self.plan.asks().load {
            Load::Clients { ms } => start_us..at(ms),
            Load::Bursts { .. } => start_us..u64::MAX,
            Load::Traffic { ms, warm_up_ms, ref press } => {
                // The span grows, so that it holds several polls of a slow relay, and a duplicate that comes late.
                let poll_ms = self.plan.traffic.relay_poll_ms.unwrap_or(0).saturating_sub(1_000);
                let delay_ms = if press.is_some() { self.plan.traffic.duplicate_delay_s * 1_000 } else { 0 };
                at(warm_up_ms + poll_ms)..at(ms + 4 * poll_ms + delay_ms)
            }
        }
    }

    /// Adds the shop's numbers to the tally, unless an engine has failed.
    fn sample(&self) -> Result<Status, ShopError> {
        let observer = self.parts.observer();
        let mut status = Status::new(String::new());
        self.resources.tempo.hurry();
        self.resources.tempo.note_sample();
        self.parts.report(&mut status);
        if self.resources.engines.locks.as_ref().is_some_and(|locks| locks.was_interrupted()) {
            return Err(voided_by("A connection to the lock service failed"));
        }
        let mut tally = observer.tally();
        let tally = tally.get_or_insert_default();
        tally.samples.push((observer.now_us(), status.sample.clone()));
        if let Some(failure) = &tally.failure {
            return Err(voided_by(failure));
        }
        Ok(status)
    }

    fn show_row(&self, show: impl Fn(Measurement), row: (Value, u64), window: &Range<u64>, status: &Status) {
        let row = self.parts.observer().tally().get_or_insert_default().row(&self.plan, row, window, status);
        show(row);
    }

    /// Ends the orders in flight, and drops the tables and the locks.
    pub(super) async fn close(self) {
        let _ = timeout(TEAR_DOWN_MAX, self.parts.close()).await;
        let _ = timeout(TEAR_DOWN_MAX, self.resources.engines.tear_down()).await;
    }
}

fn voided_by(failure: &str) -> ShopError {
    ShopError::Unavailable(format!("{failure}, so this measurement is void. Measure again."))
}
