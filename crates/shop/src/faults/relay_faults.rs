//! Crashes the relay between its publish and its mark.

use std::sync::Arc;

use async_trait::async_trait;
use lab_runner::context::{ActorContext, Halt};
use model::journal::event::{Event, Message};
use model::shop::Process;

use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::observe::results::Results;
use crate::services::points::{Fate, RelayPoints};
use crate::state::health::Health;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::schema::{LAST_VERSION, order_of_event};
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// What happens to one shop's relay.
pub(crate) struct RelayFaults {
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    observer: Arc<Observer>,
    results: Arc<Results>,
}

impl RelayFaults {
    pub(crate) fn new(wiring: &Wiring) -> Self {
        let Wiring { shared, observer, results, .. } = wiring.clone();
        let Shared { switches, progress, health, .. } = shared;
        Self { switches, progress, health, observer, results }
    }

    /// Whether a trigger has aimed a crash at this event. Only the first call says so.
    fn takes_crash(&self, event: &Message) -> bool {
        event.version == LAST_VERSION
            && self.progress.take_fault(order_of_event(event), TargetedFault::CrashRelay)
    }
}

#[async_trait]
impl RelayPoints for RelayFaults {
    fn before_query(&self) {
        // A relay that is woken by commits also looks now and then while the shop is idle. That is no cost of its design.
        if self.switches.traffic().relay_poll_ms.is_some() || !self.progress.is_settled() {
            self.observer.count(|counters| counters.relay_queries += 1);
        }
    }

    async fn before_mark(&self, ctx: &mut ActorContext, confirmed: &[&Message]) -> Result<Fate, Halt> {
        let Some(struck) = confirmed.iter().find(|event| self.takes_crash(event)) else {
            return Ok(Fate::GoesOn);
        };
        // The whole batch stays unmarked, so all its events will be published again.
        let order = order_of_event(struck);
        self.results.add_beside(order, confirmed.iter().map(|event| order_of_event(event)));
        ctx.work_on(struck.id.clone());
        ctx.crash_before("mark").await?;
        let text = format!("The relay crashed after publishing order {order}, before marking it as sent.");
        self.health.restart(Process::Relay, text).await;
        ctx.record(Event::Restarted).await?;
        Ok(Fate::Interrupted)
    }
}
