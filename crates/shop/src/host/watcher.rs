//! Connects one client to a shop's feed, and counts that client among the shop's audience.

use std::sync::Arc;

use crate::host::audience::Viewer;
use crate::host::shop::Shop;
use crate::state::feed::{FellBehind, Interest, Subscription, Wanted};

/// One client of a shop's feed. The shop runs on while it has a watcher.
pub struct Watcher {
    shop: Shop,
    subscription: Subscription,
    interest: Interest,
    /// `None` while the client is a hidden page.
    viewer: Option<Viewer>,
}

impl Watcher {
    pub(super) fn new(shop: Shop, wanted: Wanted) -> Self {
        let interest = shop.feed().register(wanted);
        let join = || shop.feed().join(|| shop.snapshot());
        let subscription =
            if wanted.flow { shop.parts().observer().flow().between_frames(join) } else { join() };
        if wanted.traces {
            shop.resend_ongoing_traces();
        }
        let viewer = Some(shop.audience().join());
        Self { shop, subscription, interest, viewer }
    }

    /// Notes that the client is a page, and whether it is on the screen. From then on, the shop's traffic pauses
    /// while all its pages are hidden or closed, unless it has another watcher or gets requests.
    pub fn set_page_visible(&mut self, is_visible: bool) {
        let audience = self.shop.audience();
        audience.note_page();
        self.viewer = if is_visible { Some(audience.join()) } else { None };
        self.shop.feed().wake();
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
        *self = Self { viewer, ..Self::new(self.shop.clone(), self.interest.wanted()) };
    }
}
