//! Injects the triggers' faults into the background traffic at random, and keeps them out of the user's way.
//!
//! A random fault opens no result. The counters and the audit show its effect.

mod cuts;
mod drawn_faults;

use std::sync::Arc;
use std::time::Duration;

use model::shop::{Action, Link};
use model::spec::dice::NamedRng;
use uuid::Uuid;

use self::cuts::Cuts;
use self::drawn_faults::DrawnFaults;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::state::tempo::Tempo;
use crate::traffic::storefront::{PlannedOrder, Storefront};

pub(super) use self::drawn_faults::DrawnFault;

/// No cut begins this soon after a press. From then on, the trigger's open result keeps cuts away.
const CALM_AFTER_PRESS: Duration = Duration::from_secs(2);
/// No cut begins this soon after the user's own outage, race, hold or sale.
const CALM_AFTER_REST: Duration = Duration::from_secs(8);

/// The reason why no random fault strikes.
#[derive(Clone, Copy)]
enum Rest {
    SwitchedOff,
    NoTraffic,
    /// A race, a hold, a sale or an outage lasts, or background orders would carry their faults into a trigger's result.
    Trigger,
}

/// The random faults of one shop.
pub(crate) struct RandomFaults {
    cuts: Cuts,
    drawn_faults: DrawnFaults,
    switches: Arc<Switches>,
    results: Arc<Results>,
    health: Arc<Health>,
}

impl RandomFaults {
    pub(crate) fn new(wiring: &Wiring, storefront: Arc<Storefront>, audit: Arc<Audit>) -> Self {
        let Wiring { shared, results, .. } = wiring.clone();
        let Shared { switches, health, .. } = shared;
        Self {
            cuts: Cuts::new(wiring, audit),
            drawn_faults: DrawnFaults::new(wiring, storefront),
            switches,
            results,
            health,
        }
    }

    /// Follows the clock for as long as the shop runs.
    pub(crate) async fn run(self: Arc<Self>, tempo: Arc<Tempo>) {
        loop {
            tempo.until_next_sample().await;
            self.update();
        }
    }

    /// Begins or ends a cut if that is due. During a rest, the faults that have not struck yet are withdrawn.
    pub(crate) fn update(&self) {
        let Some(rest) = self.rest() else { return self.cuts.advance() };
        self.drawn_faults.withdraw();
        match rest {
            Rest::SwitchedOff | Rest::NoTraffic => self.cuts.restart(),
            Rest::Trigger => self.cuts.suspend_for(CALM_AFTER_REST),
        }
    }

    /// Ends a random cut, which would delay or lose the events of a trigger. The user's own cut takes it over instead.
    pub(super) fn make_way_for(&self, action: &Action) {
        if *action == (Action::Cut { target: Link::Broker }) {
            self.cuts.hand_over();
        }
        self.cuts.suspend_for(CALM_AFTER_PRESS);
    }

    /// Has the next cut begin as soon as it may.
    pub(crate) fn cut_soon(&self) {
        self.cuts.bring_forward();
    }

    /// The fault for the next background order, if it gets one.
    pub(super) fn draw(&self) -> Option<DrawnFault> {
        if self.rest().is_some() { None } else { self.drawn_faults.draw() }
    }

    /// Places a background order with the fault that was drawn for it.
    pub(super) async fn strike(&self, fault: DrawnFault, request: PlannedOrder) -> Result<(), ShopError> {
        self.drawn_faults.strike(fault, request).await
    }

    /// The sentence that says why no fault strikes although random faults are on.
    pub(crate) fn note(&self) -> Option<&'static str> {
        match self.rest()? {
            Rest::SwitchedOff => None,
            Rest::NoTraffic => Some("Random faults need traffic, because they strike background orders."),
            Rest::Trigger => Some("Random faults rest until your trigger has ended."),
        }
    }

    /// Why no random fault may strike now, or `None` if one may.
    fn rest(&self) -> Option<Rest> {
        if !self.switches.traffic().random_faults {
            return Some(Rest::SwitchedOff);
        }
        if self.switches.orders_per_min() == 0 {
            return Some(Rest::NoTraffic);
        }
        let (down, is_cut_random) = self.health.down_and_random_cut();
        let has_own_outage = !down.cut.is_empty() && !is_cut_random;
        let has_trigger =
            self.results.has_open(|result| result.ongoing || result.trigger.description().strikes_traffic);
        if has_own_outage || has_trigger { Some(Rest::Trigger) } else { None }
    }
}

/// A random number below `bound`. The last bits of a version 7 UUID are random.
fn random_below(bound: u64) -> u64 {
    let (_, seed) = Uuid::now_v7().as_u64_pair();
    NamedRng::new(seed).below(&[], bound)
}
