//! Slows or pauses a shop's background traffic when the server needs the processor for something else.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::runs::Priority;
use model::shop::load::Throttle;

use crate::experiments::comparison::Comparisons;
use crate::host::audience::Audience;
use crate::host::budget::{Budget, Claim};
use crate::instance::running::Instance;
use crate::state::switches::Switches;

/// Sets the throttle of one shop.
pub(super) struct Throttler {
    switches: Arc<Switches>,
    pause_after: Duration,
    rank: Priority,
    budget: Arc<Budget>,
    audience: Arc<Audience>,
    comparisons: Arc<Comparisons>,
    /// The shop's part in the budget. It is given up when the traffic is no longer automatic, or has no audience.
    claim: Option<Claim>,
}

impl Throttler {
    pub(super) fn new(
        instance: &Instance,
        rank: Priority,
        budget: Arc<Budget>,
        audience: Arc<Audience>,
        comparisons: Arc<Comparisons>,
    ) -> Self {
        let switches = instance.switches().clone();
        let pause_after = instance.limits().pause_after();
        Self { switches, pause_after, rank, budget, audience, comparisons, claim: None }
    }

    /// Pauses the traffic while it has no audience or a comparison runs, and keeps automatic traffic within its share
    /// of the budget. A comparison that has lost its audience is cancelled.
    pub(super) fn update(&mut self) {
        self.budget.update();
        let is_unwatched = self.audience.has_left_for(self.pause_after);
        let throttle = if let Some(comparison) = self.comparisons.running() {
            if is_unwatched {
                comparison.cancel();
            }
            Some(Throttle::Comparing)
        } else if is_unwatched {
            self.claim = None;
            Some(Throttle::Unwatched)
        } else if self.switches.traffic().automatic {
            let claim = self.claim.get_or_insert_with(|| self.budget.claim(self.rank));
            claim.throttle()
        } else {
            self.claim = None;
            None
        };
        self.switches.set_throttle(throttle);
    }
}
