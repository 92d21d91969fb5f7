//! Matches the messages that RabbitMQ returns as unroutable with their publishes.
//!
//! lapin attaches a returned message to whichever publish is confirmed next. So a publish knows its fate only when the
//! publishes beside it have their confirms too.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tokio::sync::RwLock;

use crate::backends::store::BackendError;

/// A publisher confirm, as lapin reports it.
pub(super) struct Confirm {
    pub is_ack: bool,
    /// The number of the returned message that came with the confirm.
    pub returned: Option<u64>,
}

/// The outcome of a publish that RabbitMQ has answered.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Stored,
    Unroutable,
    Refused,
    /// A confirm that may have carried the message's return was lost.
    Unknown,
}

/// The returned messages of one publisher.
#[derive(Default)]
pub(super) struct Returns {
    /// Each publish holds this for reading until it has recorded its confirm.
    in_flight: RwLock<()>,
    /// The numbers of returned messages, until their publishes end.
    numbers: Mutex<HashSet<u64>>,
    lost_confirms: AtomicU64,
}

impl Returns {
    /// Runs the publish of the message with this number.
    pub(crate) async fn fate_of(
        &self,
        number: u64,
        publish: impl Future<Output = Result<Confirm, BackendError>>,
    ) -> Result<Fate, BackendError> {
        let in_flight = self.in_flight.read().await;
        let lost_before = self.lost_confirms.load(Ordering::SeqCst);
        let confirm = publish.await;
        if let Ok(confirm) = &confirm {
            self.numbers.lock().extend(confirm.returned);
        } else {
            self.lost_confirms.fetch_add(1, Ordering::SeqCst);
        }
        drop(in_flight);

        let _all_recorded = self.in_flight.write().await;
        let is_returned = self.numbers.lock().remove(&number);
        Ok(match confirm?.is_ack {
            false => Fate::Refused,
            true if is_returned => Fate::Unroutable,
            true if self.lost_confirms.load(Ordering::SeqCst) > lost_before => Fate::Unknown,
            true => Fate::Stored,
        })
    }
}

#[cfg(test)]
mod tests {
    use futures::future::{join, ready};

    use super::*;

    /// The fates of two messages, of which the second sees its plain ack before the first sees its confirm.
    async fn fates(first: Result<Confirm, BackendError>) -> [Option<Fate>; 2] {
        let returns = Returns::default();
        let late = async {
            tokio::task::yield_now().await;
            first
        };
        let plain = ready(Ok(Confirm { is_ack: true, returned: None }));
        let (first, second) = join(returns.fate_of(1, late), returns.fate_of(2, plain)).await;
        [first.ok(), second.ok()]
    }

    #[tokio::test]
    async fn a_return_counts_for_its_own_message() {
        let confirm = Confirm { is_ack: true, returned: Some(2) };
        assert_eq!(fates(Ok(confirm)).await, [Some(Fate::Stored), Some(Fate::Unroutable)]);
    }

    #[tokio::test]
    async fn a_lost_confirm_leaves_its_neighbour_in_doubt() {
        assert_eq!(fates(Err(BackendError::Lost("silence".into()))).await, [None, Some(Fate::Unknown)]);
    }
}
