//! Removes what killed runs left on a database server.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::backends::store::postgres::Database;

/// How often to look for what dead runs left at a server.
const LOOK_EVERY: Duration = Duration::from_secs(60);

/// Drops every minute what dead runs left at a server: a slot that nobody reads fills its disk.
pub(super) async fn clear_away(database: Arc<Database>, closing: CancellationToken) {
    loop {
        tokio::select! {
            () = tokio::time::sleep(LOOK_EVERY) => {}
            () = closing.cancelled() => return,
        }
        if let Err(error) = database.drop_leftovers().await {
            tracing::warn!(%error, "what dead runs left was not looked for");
        }
    }
}
