//! Defines a model of a Kafka consumer group, in which consumers commit offsets instead of acknowledging messages.
//!
//! A consumer reads its partition onwards, whether it commits or not. A commit covers every earlier message of the
//! partition. Uncommitted messages are read again only after a restart or a rebalance. A commit from before a
//! rebalance is refused.

use model::journal::event::Text;

use super::Delivery;

/// The result of an offset commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Commit {
    /// The offset was stored.
    Stored {
        /// The unprocessed messages that it covers, which are now lost.
        passed: Vec<Text>,
    },
    /// The partition was reassigned after the delivery.
    Refused {
        /// The partition's generation now.
        current: u64,
    },
}

/// The offsets of one run's consumer group.
pub trait ConsumerGroup: Send + Sync {
    /// Commits the offset after this delivery.
    fn commit(&self, delivery: &Delivery) -> Commit;
    /// Moves a consumer's position past a delivery without committing it.
    fn read_on(&self, delivery: &Delivery, is_processed: bool);
    /// Whether the delivery's partition has had the same owner since.
    fn is_current(&self, delivery: &Delivery) -> bool;
    /// Resets a restarted consumer's positions to the committed offsets.
    fn restart(&self, consumer: u64, now_us: u64);
}
