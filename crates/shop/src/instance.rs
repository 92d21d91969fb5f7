//! Builds, resets and stops one shop.

pub(crate) mod owner;
pub(crate) mod parts;
pub(crate) mod resources;
pub(crate) mod running;
mod sample_timer;
mod switcher;

use lab_runner::StartError;

use crate::state::error::ShopError;

/// Runs work to its end even if the caller stops waiting for it.
pub(crate) async fn detached<T: Send + 'static>(
    work: impl Future<Output = Result<T, ShopError>> + Send + 'static,
) -> Result<T, ShopError> {
    tokio::spawn(work).await.map_err(|error| StartError::Broken(error.to_string()))?
}
