//! Tracks the backends of a run's actors, and cuts or stalls their connections through a proxy.

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::Mutex;

use super::backend::Backend;
use super::owner::Owner;
use super::proxy::{Mode, Proxy};
use crate::backends::store::BackendError;
use crate::backends::store::cable::DatabaseLink;

/// The backend of each actor, by the actor's number; `None` once it has been terminated.
pub(super) type ActorBackends = Arc<Mutex<Vec<Option<Backend>>>>;

/// The link between one run's actors and PostgreSQL.
pub(super) struct ProxiedLink {
    pub proxy: Proxy,
    pub backends: ActorBackends,
    /// Provides a connection that bypasses the proxy.
    pub owner: Arc<Owner>,
}

impl DatabaseLink for ProxiedLink {
    /// Also terminates the backends: the server would notice only later, especially one that waits for a lock.
    fn cut(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.proxy.set(Mode::Cut);
            for backend in self.backends.lock().await.iter_mut() {
                terminate(&self.owner, backend).await?;
            }
            Ok(())
        })
    }

    fn stall(&self) {
        self.proxy.set(Mode::Stalled);
    }

    fn lift(&self) {
        self.proxy.set(Mode::Open);
    }

    fn let_go(&self, actor: usize) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            match self.backends.lock().await.get_mut(actor) {
                Some(backend) => terminate(&self.owner, backend).await,
                None => Ok(()),
            }
        })
    }
}

/// Terminates an actor's backend, if it has one. After a failure it stays listed, so that the next call tries again.
pub(super) async fn terminate(owner: &Owner, backend: &mut Option<Backend>) -> Result<(), BackendError> {
    if let Some(running) = *backend {
        running.terminate(&mut *owner.connection().await?).await?;
        *backend = None;
    }
    Ok(())
}
