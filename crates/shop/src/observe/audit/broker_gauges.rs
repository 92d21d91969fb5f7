//! Says what the audit needs to know of the broker, whose messages are in no table.

use lab_runner::backends::broker::Broker;
use lab_runner::backends::broker::standing::Topic;

/// The audit's view of a shop's broker.
pub(crate) trait BrokerGauges: Broker {
    fn topic(&self) -> &dyn Topic;

    /// Takes note of the broker's new dead letters, and returns the number of all that wait for a redrive.
    fn count_dead_letters(&self) -> u64;

    /// Why the latest publish failed, if it did so lately.
    fn publish_error(&self) -> Option<String>;

    /// Whether a partition has been added since the shop started.
    fn has_new_partition(&self) -> bool;
}
