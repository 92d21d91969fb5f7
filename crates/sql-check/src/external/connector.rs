//! Connects a setup's commands and a service to the scratch database, each with its own privileges.

use std::sync::Arc;

use super::ExternalDatabase;
use crate::Failure;
use crate::database::patiently;
use crate::database::postgres::{Access, Client, Refusal, Upstream};

/// Opens connections to a scratch database.
#[derive(Clone)]
pub struct Connector {
    access: Arc<Access>,
    client: Client,
}

impl Connector {
    pub(super) fn for_service(access: &Arc<Access>) -> Self {
        Self { access: Arc::clone(access), client: Client::Service }
    }

    /// Logs in with these startup parameters. The user and the database are always those of the scratch database.
    ///
    /// # Errors
    /// The server refuses, or the parameters ask for replication.
    pub async fn open(&self, parameters: &[(String, String)]) -> Result<Upstream, Failure> {
        self.access.open(self.client, parameters).await
    }

    /// Tells why a query string must not be sent on one of these connections. Call it just before each is sent: it
    /// also notes the roles that the string creates, so that they are dropped with the database.
    ///
    /// Unlike [`refusal`](super::refusal), it knows which roles, databases and routines are whose. It asks the server
    /// only about a string that names a role.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn admit(&self, sql: &str) -> Result<Option<Refusal>, Failure> {
        self.access.admit(self.client, sql).await
    }
}

impl ExternalDatabase {
    /// Opens connections for a setup's command, under the login of the server's URL. What they create goes to the
    /// service's role when [`Self::connector`] next opens a connection.
    pub fn setup_connector(&self) -> Connector {
        Connector { access: Arc::clone(&self.access), client: Client::Setup }
    }

    /// Why no verdict can be trusted: a table has row security, and the service's login bypasses it.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn row_security_doubt(&mut self) -> Result<Option<String>, Failure> {
        let mut inside = patiently(self.scratch.connect(None)).await?;
        self.scratch.row_security_doubt(&mut inside).await
    }

    /// As [`Self::remove`]. The result is a warning that names what could not be dropped.
    pub async fn remove_or_warn(self) -> Option<String> {
        self.remove().await.err().map(|failure| failure.to_string())
    }
}
