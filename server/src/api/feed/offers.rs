//! Sends the latest offer of manual moves to a feed, never before the entries that led to it.

use std::future::pending;

use model::journal::manual::Offer;
use tokio::sync::watch;

/// A run's offers, and the last one sent to this client.
pub(super) struct Offers {
    latest: Option<watch::Receiver<Option<Offer>>>,
    last_sent: u64,
}

impl Offers {
    /// Takes the receiver of a running run's offers. With `None`, no offers are sent.
    pub(super) fn new(latest: Option<watch::Receiver<Option<Offer>>>) -> Self {
        Self { latest, last_sent: 0 }
    }

    /// The next offer for a client that has the entries up to `seq`; pending for ever if none will come. Cancel safe.
    pub(super) async fn next(&mut self, seq: u64) -> Offer {
        let last_sent = self.last_sent;
        let is_due = |offer: &Option<Offer>| {
            offer.as_ref().is_some_and(|offer| offer.number > last_sent && offer.seq <= seq)
        };
        let found = match &mut self.latest {
            Some(latest) => latest.wait_for(is_due).await.ok().and_then(|offer| offer.clone()),
            None => pending().await,
        };
        if let Some(offer) = found {
            self.last_sent = offer.number;
            return offer;
        }
        // The run has finished, so no more offers will come.
        self.latest = None;
        pending().await
    }
}
