//! Finds out which permissions the NATS user lacks.
//!
//! NATS does not fail a denied publish or subscription. It only sends a separate error message, so the request times
//! out and the subscription stays silent.

use std::time::Duration;

use async_nats::{Event, ServerError};
use tokio::sync::watch;

use super::{Nats, PREFIX};
use crate::backends::store::BackendError;

/// The most denials that are remembered.
const DENIALS_MAX: usize = 32;
/// How long the client may take to pass on error messages that it has already received.
const EVENTS_DELAY: Duration = Duration::from_millis(200);

/// Every subject that runs and the dashboard publish to. `docs/reference/engines.md` lists the same.
const PUBLISHED: [&str; 11] = [
    "interleave.run.>",
    "interleave.alive.*",
    "$JS.API.STREAM.LIST",
    "$JS.API.STREAM.CREATE.*",
    "$JS.API.STREAM.DELETE.*",
    "$JS.API.STREAM.MSG.GET.*",
    "$JS.API.STREAM.MSG.DELETE.*",
    "$JS.API.CONSUMER.CREATE.>",
    "$JS.API.CONSUMER.INFO.*.*",
    "$JS.API.CONSUMER.MSG.NEXT.*.*",
    "$JS.ACK.>",
];

/// The permission violations that the server has reported, such as `Publish to "a.b"`.
#[derive(Clone, Default)]
pub(super) struct Denials(watch::Sender<Vec<String>>);

impl Denials {
    pub(super) fn record(&self, event: &Event) {
        let Event::ServerError(ServerError::Other(message)) = event else { return };
        let Some((_, denied)) = message.split_once("Permissions Violation for ") else { return };
        self.0.send_modify(|denials| {
            if denials.len() < DENIALS_MAX && !denials.iter().any(|known| known == denied) {
                denials.push(denied.to_owned());
            }
        });
    }

    /// Returns when a publish or a subscription to this subject has been denied.
    pub(super) async fn wait_for(&self, subject: &str) {
        // The sender is `self`, so the channel stays open.
        let _ = self.0.subscribe().wait_for(|denials| denials.iter().any(|it| it.contains(subject))).await;
    }

    /// Returns the denials so far, and forgets them.
    pub(super) fn take(&self) -> Vec<String> {
        self.0.send_replace(Vec::new())
    }

    /// The end of an error message that names the latest denial, if there is one.
    pub(super) fn hint(&self) -> String {
        let latest = self.0.borrow().last().cloned();
        latest.map(|denied| format!("; the user lacks a permission: {denied}")).unwrap_or_default()
    }
}

impl Nats {
    /// The permissions that this user lacks, such as `subscribe to interleave.alive.*`. It publishes an empty message
    /// to each subject that is needed, for a stream that does not exist.
    ///
    /// # Errors
    /// When the server does not answer.
    pub async fn missing_permissions(&self) -> Result<Vec<String>, BackendError> {
        let name = format!("{PREFIX}{}", self.maker);
        let probes = PUBLISHED.map(|pattern| (pattern, pattern.replace(['*', '>'], &name)));
        for (_, subject) in &probes {
            let published = self.client().publish(subject.clone(), Vec::new().into()).await;
            published.map_err(|error| self.lost(error))?;
        }
        // The server handles one connection's messages in order, so all denials arrive before this answer.
        self.answers().await?;
        tokio::time::sleep(EVENTS_DELAY).await;
        let denials = self.denials.take();
        let is_denied = |subject: &str| denials.contains(&format!("Publish to \"{subject}\""));
        let denied = probes.iter().filter(|(_, subject)| is_denied(subject));
        let mut missing: Vec<String> = denied.map(|(pattern, _)| format!("publish to {pattern}")).collect();
        if self.startup_denials.iter().any(|denied| denied.starts_with("Subscription")) {
            missing.push("subscribe to interleave.alive.*".to_owned());
        }
        Ok(missing)
    }
}
