//! Holds the shop's settings, outages and sale, which stay current while the numbers are frozen.

use leptos::prelude::*;
use model::shop::load::Throttle;
use model::shop::{Down, EngineNames, KAFKA, Link, Protection, Protections, Sale, Status, Traffic};

use super::ReadOnly;
use crate::dashboard::setup::{PageRequest, Setup};

/// The shop's latest status, without its numbers. Copies share it.
#[derive(Clone, Copy)]
pub struct LiveStatus {
    /// The current settings; before there is a shop, those of the URL.
    pub setup: ReadOnly<Setup>,
    pub throttle: ReadOnly<Option<Throttle>>,
    pub is_overloaded: ReadOnly<bool>,
    pub versions: ReadOnly<EngineNames>,
    pub down: ReadOnly<Down>,
    /// Whether random faults, and not the user, have cut the broker.
    pub is_random_cut: ReadOnly<bool>,
    pub sale: ReadOnly<Option<Sale>>,
    /// The tickets that the sale's stock row shows.
    pub tickets_left: ReadOnly<Option<u64>>,
    /// The shop's clock.
    pub clock_ms: ReadOnly<u64>,
}

impl LiveStatus {
    pub(super) fn new(request: &PageRequest) -> Self {
        Self {
            setup: ReadOnly::new(request.setup.clone()),
            throttle: ReadOnly::default(),
            is_overloaded: ReadOnly::default(),
            versions: ReadOnly::default(),
            down: ReadOnly::default(),
            is_random_cut: ReadOnly::default(),
            sale: ReadOnly::default(),
            tickets_left: ReadOnly::default(),
            clock_ms: ReadOnly::default(),
        }
    }

    pub fn protections(self) -> Protections {
        self.setup.with(|setup| setup.protections)
    }

    pub fn is_on(self, protection: Protection) -> bool {
        self.protections().is_on(protection)
    }

    pub fn traffic(self) -> Traffic {
        self.setup.with(|setup| setup.traffic)
    }

    pub fn replicas(self) -> u64 {
        self.setup.with(|setup| setup.traffic.replicas)
    }

    /// Whether a switch is on, and in a position that no trigger defeats.
    pub fn is_safe(self, protection: Protection) -> bool {
        self.traffic().is_protected(self.protections(), protection)
    }

    pub fn is_on_sqlite(self) -> bool {
        self.setup.with(|setup| setup.engine.store == "sqlite")
    }

    /// The broker's name in `engine.broker`.
    pub fn broker_name(self) -> String {
        self.setup.with(|setup| setup.engine.broker.clone())
    }

    pub fn is_on_kafka(self) -> bool {
        self.setup.with(|setup| setup.engine.broker == KAFKA)
    }

    pub fn has_random_faults(self) -> bool {
        self.setup.with(|setup| setup.traffic.random_faults)
    }

    /// The links that the user has cut, and must restore.
    pub fn cut_by_user(self) -> Vec<Link> {
        let mut cut = self.down.get().cut;
        if self.is_random_cut.get() {
            cut.retain(|link| *link != Link::Broker);
        }
        cut
    }

    /// Whether a trigger has cut a link, or its engine does not answer.
    pub fn is_down(self, link: Link) -> bool {
        self.down.with(|down| down.cut.contains(&link) || down.unreachable.contains_key(link.name()))
    }

    /// Puts the current settings back into the fields, after the server has refused a change.
    pub(super) fn reset_fields(self) {
        self.setup.notify();
    }

    /// Names the engines on which a static site's plays were recorded.
    pub fn show_recorded_engines(self, engines: EngineNames) {
        self.versions.set(engines);
    }

    /// Applies everything but the numbers from a status, unless a newer one has already arrived.
    pub(super) fn apply(self, status: &Status) {
        if status.sample.at_ms < self.clock_ms.get_untracked() {
            return;
        }
        self.clock_ms.set(status.sample.at_ms);
        self.setup.change(Setup::of(status));
        self.throttle.change(status.throttle);
        self.is_overloaded.change(status.overloaded);
        self.versions.change(status.versions.clone());
        self.down.change(status.down.clone());
        self.is_random_cut.change(status.random_cut);
        self.sale.change(status.sale.clone());
    }
}
