//! Connects one client to a shop's feed, and counts that client among the shop's audience.

use std::sync::Arc;

use crate::host::audience::{Audience, Viewer};
use crate::instance::running::Instance;
use crate::state::feed::{FellBehind, Interest, Subscription, Wanted};

/// One client of a shop's feed. The shop runs on while it has a watcher.
pub struct Watcher {
    instance: Arc<Instance>,
    audience: Arc<Audience>,
    subscription: Subscription,
    interest: Interest,
    /// `None` while the client is a hidden page.
    viewer: Option<Viewer>,
}

impl Watcher {
    pub(super) fn new(instance: Arc<Instance>, audience: Arc<Audience>, wanted: Wanted) -> Self {
        let interest = instance.feed().register(wanted);
        let join = || instance.feed().join(|| instance.snapshot());
        let subscription =
            if wanted.flow { instance.parts().observer().flow().between_frames(join) } else { join() };
        if wanted.traces {
            // The new watcher has missed the first steps of the triggers that are still running.
            let parts = instance.parts();
            parts.observer().tracer().resend(|action| parts.results().is_ongoing(action));
        }
        let viewer = Some(audience.join());
        Self { instance, audience, subscription, interest, viewer }
    }

    /// Notes that the client is a page, and whether it is on the screen. From then on, the shop's traffic pauses
    /// while all its pages are hidden or closed, unless it has another watcher or gets requests.
    pub fn set_page_visible(&mut self, is_visible: bool) {
        self.audience.note_page();
        self.viewer = if is_visible { Some(self.audience.join()) } else { None };
        self.instance.feed().wake();
    }

    /// The next [`Frame`] as JSON, a snapshot first; `None` after the shop has stopped. It is cancel-safe.
    ///
    /// A watcher of traces also gets [`TraceFrame`]s, and one of the flow [`FlowFrame`]s.
    ///
    /// [`Frame`]: model::shop::Frame
    /// [`TraceFrame`]: model::shop::TraceFrame
    /// [`FlowFrame`]: model::shop::FlowFrame
    pub async fn next(&mut self) -> Option<Arc<str>> {
        loop {
            match self.subscription.next(self.interest.wanted()).await {
                Ok(frame) => return frame,
                Err(FellBehind) => self.rejoin(),
            }
        }
    }

    /// Starts again with a new snapshot. A hidden page stays hidden.
    fn rejoin(&mut self) {
        let viewer = self.viewer.take();
        let joined = Self::new(self.instance.clone(), self.audience.clone(), self.interest.wanted());
        *self = Self { viewer, ..joined };
    }
}
