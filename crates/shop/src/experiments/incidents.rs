//! Runs the case of an incident on a shop of its own: healthy orders around one fault, and then a fix and the same fault.
//!
//! Every run of a case places the same orders, so each fix is tried on the history that the learner has studied.

mod history;

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use lab_runner::runs::LabRunner;
use model::shop::incidents::{
    Attempt, Case, CaseFile, Choice, Incident, Plan, Seed, Solution, TABLES, Tables,
};
use model::shop::{Action, ActionResult, AnomalyKind, DEAD_LETTERS, Settings, TABLE_ROWS_MAX};
use tokio::time::{Instant, sleep, timeout};

use crate::experiments::recording::on_new_shop;
use crate::instance::running::Instance;
use crate::state::error::ShopError;
use crate::state::products::SCARCE;

/// The orders in a shop without a seed, at the time of the ticket.
const ORDERS: u64 = 20;
/// The last order that the fault strikes. It is the same in all cases, so the ticket gives none of them away.
const TICKET_ORDER: u64 = 14;
/// The healthy orders for the scarce product, at which the faults of the stock aim.
const SCARCE_ORDERS: [u64; 2] = [4, 9];
/// The time limit of one run, which takes a few seconds.
const RUN_MAX: Duration = Duration::from_mins(1);
/// A seeded run that fails is repeated, up to this many runs. On a busy machine, events can overtake each other unplanned.
const SEEDED_RUNS_MAX: usize = 3;
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// Runs a case up to its ticket.
///
/// # Errors
/// When the shop fails or is too slow, or the fault does no damage.
pub async fn record_case(
    lab: LabRunner,
    incident: &'static Incident,
    case: &'static Case,
) -> Result<CaseFile, ShopError> {
    on_new_shop(lab, settings(incident), move |shop| {
        in_time(CaseRun { shop, incident, case, plan: None }.open())
    })
    .await
}

/// Runs a case, deploys a fix, and lets the fault strike again.
///
/// # Errors
/// As [`record_case`]. A run that fails has no verdict.
pub async fn record_attempt(
    lab: LabRunner,
    incident: &'static Incident,
    case: &'static Case,
    choice: &'static Choice,
) -> Result<Attempt, ShopError> {
    on_new_shop(lab, settings(incident), move |shop| {
        in_time(CaseRun { shop, incident, case, plan: None }.attempt(choice))
    })
    .await
}

/// As [`record_case`], on the larger shop of a seed.
///
/// # Errors
/// As [`record_case`].
pub async fn record_seeded_case(
    lab: LabRunner,
    incident: &'static Incident,
    case: &'static Case,
    seed: Seed,
) -> Result<CaseFile, ShopError> {
    on_seeded_shop(lab, incident, case, seed, CaseRun::open).await
}

/// As [`record_attempt`], on the larger shop of a seed.
///
/// # Errors
/// As [`record_attempt`].
pub async fn record_seeded_attempt(
    lab: LabRunner,
    incident: &'static Incident,
    case: &'static Case,
    seed: Seed,
    choice: &'static Choice,
) -> Result<Attempt, ShopError> {
    on_seeded_shop(lab, incident, case, seed, move |run| run.attempt(choice)).await
}

async fn on_seeded_shop<T, F: Future<Output = Result<T, ShopError>>>(
    lab: LabRunner,
    incident: &'static Incident,
    case: &'static Case,
    seed: Seed,
    record: impl Fn(CaseRun) -> F + Copy,
) -> Result<T, ShopError> {
    let started = Instant::now();
    let mut runs = 1;
    loop {
        let plan = Some(Plan::new(incident, case, seed));
        let run = move |shop| in_time(record(CaseRun { shop, incident, case, plan }));
        match on_new_shop(lab.clone(), settings(incident), run).await {
            Err(error) if runs < SEEDED_RUNS_MAX && started.elapsed() < RUN_MAX => {
                tracing::info!(%error, incident = incident.name, "a run of an incident is repeated");
                runs += 1;
            }
            result => return result,
        }
    }
}

fn settings(incident: &Incident) -> Settings {
    let mut settings = Settings { protections: incident.protections(None).into(), ..Settings::default() };
    settings.traffic.orders_per_s = Some(0);
    settings.traffic.payment_check_ms = Some(0);
    settings
}

async fn in_time<T>(run: impl Future<Output = Result<T, ShopError>>) -> Result<T, ShopError> {
    timeout(RUN_MAX, run).await.map_err(|_| {
        let seconds = RUN_MAX.as_secs();
        ShopError::Unavailable(format!(
            "The shop did not finish within {seconds} s; the machine may be too busy."
        ))
    })?
}

fn missed() -> ShopError {
    ShopError::Unavailable("The fault did not strike as planned; the machine may be too busy.".into())
}

/// One case on its shop.
struct CaseRun {
    shop: Arc<Instance>,
    incident: &'static Incident,
    case: &'static Case,
    /// `None` for the small shop of a case without a seed.
    plan: Option<Plan>,
}

impl CaseRun {
    async fn open(self) -> Result<CaseFile, ShopError> {
        let (tables, _) = self.make_history().await?;
        let ticket_order = self.plan.as_ref().map_or(TICKET_ORDER, |plan| plan.ticket_order);
        Ok(CaseFile { ticket: tables.ticket(ticket_order), tables, store: self.shop.report().versions.store })
    }

    async fn attempt(self, choice: &'static Choice) -> Result<Attempt, ShopError> {
        let (at_ticket, damaged) = self.make_history().await?;
        self.shop.change(self.incident.protections(Some(choice)).into()).await?;
        let struck = self.press(self.case.fault.clone()).await?.orders;
        let queue = self.shop.table(DEAD_LETTERS, None, TABLE_ROWS_MAX).await?.rows;
        if choice.protection.is_none() {
            self.press(Action::Redrive {}).await?;
        }
        let tables = self.idle_tables().await?;
        let mut attempt = Attempt {
            outcome: tables.outcome(&struck, &at_ticket),
            rows: self.incident.evidence(&tables, &struck),
            solution: None,
        };
        let has_helped = (self.incident.is_healthy)(&attempt.outcome);
        // A fault that misses its moment makes any fix look right, and every learner would be shown that run.
        if has_helped != (choice == self.case.fix) {
            return Err(missed());
        }
        if has_helped {
            let mut solution = Solution {
                damaged: self.incident.evidence(&at_ticket, &damaged),
                queue,
                ..Solution::default()
            };
            if let Some(anomaly) = self.case.anomaly {
                solution.check = Some(self.shop.check(anomaly).await?);
                solution.repair = self.repair(anomaly).await?;
            }
            solution.repaired = self.idle_tables().await?.of_orders(&damaged);
            attempt.solution = Some(solution);
        }
        Ok(attempt)
    }

    /// Places all orders up to the ticket. Returns the tables, and the orders of the strike behind the ticket.
    async fn make_history(&self) -> Result<(Tables, Vec<u64>), ShopError> {
        self.shop.parts().orders().use_repeatable_keys();
        match &self.plan {
            Some(plan) => self.make_seeded_history(plan).await,
            None => self.make_small_history().await,
        }
    }

    async fn make_seeded_history(&self, plan: &Plan) -> Result<(Tables, Vec<u64>), ShopError> {
        history::place(&self.shop, self.case, plan).await?;
        let tables = self.idle_tables().await?;
        if !history::is_as_planned(self.incident, plan, &tables) {
            return Err(missed());
        }
        let reported = plan.purchases.iter().find(|purchase| purchase.orders.contains(&plan.ticket_order));
        let damaged = reported.ok_or_else(missed)?.orders.clone();
        Ok((tables, damaged))
    }

    async fn make_small_history(&self) -> Result<(Tables, Vec<u64>), ShopError> {
        self.place_healthy(1..=TICKET_ORDER - self.case.orders).await?;
        let before = self.idle_tables().await?;
        let number = self.shop.trigger(self.case.fault.clone()).await?.action;
        // Only a burst returns before its orders are placed, and the next orders must not take their ids.
        if matches!(self.case.fault, Action::Burst { .. }) {
            self.until_idle().await;
        }
        self.place_healthy(TICKET_ORDER + 1..=ORDERS).await?;
        let damaged = self.settled(number).await?.orders;
        let tables = self.idle_tables().await?;
        if !damaged.contains(&TICKET_ORDER) || (self.incident.is_healthy)(&tables.outcome(&damaged, &before))
        {
            return Err(missed());
        }
        Ok((tables, damaged))
    }

    /// Places orders one after the other, so that they are safe without a protection.
    async fn place_healthy(&self, ids: RangeInclusive<u64>) -> Result<(), ShopError> {
        let parts = self.shop.parts();
        for id in ids {
            let product = if SCARCE_ORDERS.contains(&id) { Some(SCARCE) } else { None };
            parts.intake().place_own(product).await?;
        }
        Ok(())
    }

    async fn repair(&self, anomaly: AnomalyKind) -> Result<Option<ActionResult>, ShopError> {
        if anomaly.remedy().is_err() {
            return Ok(None);
        }
        let mut result = self.press(Action::Repair { anomaly }).await?;
        if let Some(repair) = &mut result.repair {
            // The shop still lacks the other fixes on offer, but this case's cause is gone.
            repair.will_return = false;
        }
        Ok(Some(result))
    }

    async fn press(&self, action: Action) -> Result<ActionResult, ShopError> {
        let number = self.shop.trigger(action).await?.action;
        self.settled(number).await
    }

    /// Waits for a trigger's result, and fails unless the shop took all its orders.
    async fn settled(&self, number: u64) -> Result<ActionResult, ShopError> {
        loop {
            self.until_idle().await;
            let result = self.shop.parts().results().get(number).ok_or(ShopError::Stopped)?;
            if let Some(error) = &result.error {
                return Err(ShopError::Unavailable(error.clone()));
            }
            if result.settled {
                return if result.counters.refused == 0 { Ok(result) } else { Err(missed()) };
            }
            sleep(LOOK_EVERY).await;
        }
    }

    async fn until_idle(&self) {
        while !self.shop.report().idle {
            sleep(LOOK_EVERY).await;
        }
    }

    /// Reads all rows, once no event is on its way.
    async fn idle_tables(&self) -> Result<Tables, ShopError> {
        self.until_idle().await;
        let mut tables = Tables::default();
        for (name, _) in TABLES {
            let page = self.shop.table(name, None, TABLE_ROWS_MAX).await?;
            tables.insert(name, page.rows);
        }
        Ok(tables)
    }
}
