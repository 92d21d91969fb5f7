//! Holds which shop the page is connected to, and whether this browser may control it.

use leptos::prelude::*;

use super::ReadOnly;
use crate::client::transport::Failure;
use crate::dashboard::setup::{BUY_KEY, PageRequest};
use crate::platform::reactive::{Live, flag};
use crate::routes::{address, following};

const NOT_SENT: &str = "The shop did not get that press: the connection to it is lost.";

/// The state of the page's connection to its shop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Phase {
    Starting,
    /// The teacher has no shop to watch yet, or the home page has left its own.
    Waiting,
    Live,
    Reconnecting,
    /// There is no shop, for this reason.
    Gone(String),
}

impl Phase {
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Starting => "starting",
            Self::Waiting => "waiting",
            Self::Live => "live",
            Self::Reconnecting => "reconnecting",
            Self::Gone(_) => "gone",
        }
    }
}

/// The page's connection to its shop. Copies share it.
#[derive(Clone, Copy)]
pub struct ShopConnection {
    pub phase: ReadOnly<Phase>,
    pub id: ReadOnly<Option<String>>,
    started_shop: StoredValue<Option<String>>,
    /// The shop that the address names, if it names one.
    pub named_shop: ReadOnly<Option<String>>,
    generation: StoredValue<u64>,
    pub is_owner: ReadOnly<bool>,
    pub is_follower: bool,
    /// Whether this is a guest's browser, and the teacher had a shop when the page last looked.
    pub has_teacher: ReadOnly<bool>,
    /// Whether the page shows one scene at a time, on a shop that it may reset.
    pub is_for_scenes: bool,
    /// Whether the page is the customer's view, which has no picture.
    pub is_customer: bool,
    /// The error of the last command, or the errors in the URL.
    pub problem: ReadOnly<Option<String>>,
}

impl ShopConnection {
    pub(super) fn new(request: &PageRequest) -> Self {
        let problem = if request.faults.is_empty() { None } else { Some(request.faults.join(" ")) };
        Self {
            phase: ReadOnly::new(Phase::Starting),
            id: ReadOnly::default(),
            started_shop: StoredValue::default(),
            named_shop: ReadOnly::new(request.shop.clone()),
            generation: StoredValue::default(),
            is_owner: ReadOnly::new(true),
            is_follower: following::is_follower(),
            has_teacher: ReadOnly::default(),
            is_for_scenes: request.scene.is_some(),
            is_customer: address::initial_value(BUY_KEY).is_some(),
            problem: ReadOnly::new(problem),
        }
    }

    /// The feed with the frames that the page draws.
    pub const fn feed_path(self) -> &'static str {
        if self.is_for_scenes {
            "/feed"
        } else if self.is_customer {
            "/feed?traces=1"
        } else {
            "/feed?traces=1&flow=1"
        }
    }

    /// Whether there is a shop that may take a request.
    pub fn is_running(self) -> bool {
        self.phase.with(|phase| matches!(phase, Phase::Live | Phase::Reconnecting))
    }

    /// Whether triggers and switches work.
    pub fn can_control(self) -> bool {
        self.is_running() && self.is_owner.get() && !self.is_follower
    }

    /// Returns a flag that enables a widget only for the shop's owner.
    pub fn control_flag(self) -> Live<bool> {
        flag(move || self.can_control())
    }

    /// The shop that this tab has started. Only that one takes the settings of an address.
    pub fn started(self) -> Option<String> {
        self.started_shop.get_value()
    }

    pub fn remember_started(self, id: Option<String>) {
        self.started_shop.set_value(id);
    }

    /// Rises when the page switches to another shop. Tasks of an earlier generation then end.
    pub fn generation(self) -> u64 {
        self.generation.get_value()
    }

    pub fn forget_named_shop(self) {
        self.named_shop.set(None);
    }

    /// Notes that the teacher has a shop. A browser that owns that shop is the teacher's own, and not a guest's.
    pub fn meet_teacher(self, is_owner: bool) {
        self.has_teacher.set(!is_owner);
    }

    /// Shows that a new shop is being created.
    pub fn begin_start(self) {
        self.phase.set(Phase::Starting);
        self.dismiss_problem();
    }

    pub(super) fn join(self, id: String, is_owner: bool) {
        self.generation.update_value(|generation| *generation += 1);
        self.id.set(Some(id));
        self.is_owner.set(is_owner);
        self.phase.change(Phase::Starting);
    }

    /// Closes the feed, and waits without a shop.
    pub fn leave(self) {
        self.generation.update_value(|generation| *generation += 1);
        self.phase.change(Phase::Waiting);
    }

    pub fn wait_for_teacher(self) {
        self.phase.change(Phase::Waiting);
    }

    pub fn go_live(self) {
        if self.problem.with_untracked(|problem| problem.as_deref() == Some(NOT_SENT)) {
            self.dismiss_problem();
        }
        self.phase.change(Phase::Live);
    }

    pub fn begin_reconnect(self) {
        self.phase.change(Phase::Reconnecting);
        self.dismiss_problem();
    }

    /// Leaves the page without a shop, and shows the reason.
    pub fn end(self, reason: String) {
        if untrack(|| self.is_running()) {
            self.dismiss_problem();
        }
        self.phase.set(Phase::Gone(reason));
    }

    /// Shows an error in the page's banner.
    pub fn report_problem(self, problem: String) {
        self.problem.set(Some(problem));
    }

    /// Shows why a call has failed, unless the shop has gone. The banner about that already explains the failure.
    pub fn report_failure(self, failure: Failure) {
        if matches!(self.phase.get_untracked(), Phase::Gone(_)) {
            return;
        }
        let has_no_response = failure.status == 0;
        if failure.is_missing() || has_no_response {
            self.report_problem(NOT_SENT.to_owned());
        } else {
            self.report_problem(failure.detail);
        }
    }

    pub fn dismiss_problem(self) {
        self.problem.change(None);
    }
}
