//! Defines the interface between a running shop and its owner, which is a server or a recording.

use model::shop::ScenePlay;

use crate::state::error::ShopError;

/// The owner of one running shop.
pub(crate) trait Owner: Send + Sync {
    /// Grants the shop this rate of background orders, in place of its former rate.
    ///
    /// # Errors
    /// When the owner's shops would together place too many orders, or the shop has lost its place.
    fn reserve_traffic(&self, orders_per_s: u64) -> Result<(), ShopError>;

    /// The usual duration of a lease on the stock.
    ///
    /// # Errors
    /// When the owner is gone.
    fn lease_ms(&self) -> Result<u64, ShopError>;

    /// Frees the place of the shop, which is stopping.
    fn release(&self);

    /// Whether the machine is too busy, which the shop's status reports.
    fn is_overloaded(&self) -> bool;

    /// The scene for a snapshot of the feed. The feed's lock is held during this call.
    fn scene(&self) -> Option<ScenePlay>;

    /// The scene for a sample, if it has changed since the last one. The feed's lock is held during this call.
    fn take_unsent_scene(&self) -> Option<ScenePlay>;
}
