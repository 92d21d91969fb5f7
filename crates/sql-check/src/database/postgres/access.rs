//! Opens the connections of other programs to a scratch database: a setup's as the administrator, a service's as the
//! ordinary role.

use std::sync::Arc;

use tokio::sync::Mutex;

use super::application::{Application, END_MIGRATIONS};
use super::guard::{Guard, Login, Refusal};
use super::roles::Roles;
use super::{Connection, Scratch, Target, Upstream, text_array};
use crate::Failure;
use crate::database::words::Words;
use crate::database::{Keep, patiently};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Client {
    Setup,
    Service,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// The setup may have created objects that the service's role does not own yet.
    Setup,
    /// The service may run its migrations.
    Start,
    /// Its migrations have created a role, so it has CREATEROLE until the state is saved.
    StartWithRoles,
    /// The state is saved.
    Runs,
}

pub(crate) struct Access {
    /// The administrator in the scratch database.
    admin: Target,
    is_superuser: bool,
    application: Option<Application>,
    guard: Arc<Guard>,
    roles: Roles,
    phase: Mutex<Phase>,
}

impl Access {
    pub(crate) fn new(scratch: &Scratch) -> Self {
        Self {
            admin: scratch.target.clone(),
            is_superuser: scratch.is_superuser,
            application: scratch.application.clone(),
            guard: Arc::clone(&scratch.guard),
            roles: scratch.roles.clone(),
            phase: Mutex::new(Phase::Setup),
        }
    }

    pub(crate) async fn open(
        &self,
        client: Client,
        parameters: &[(String, String)],
    ) -> Result<Upstream, Failure> {
        let is_off = |value: &str| ["false", "off", "no", "0"].contains(&value.to_lowercase().as_str());
        if parameters.iter().any(|(name, value)| name == "replication" && !is_off(value)) {
            return Err(Failure::Engine(
                "A replication connection is refused, because its slots would belong to the whole server."
                    .into(),
            ));
        }
        let mut phase = self.phase.lock().await;
        match (client, *phase) {
            (Client::Setup, Phase::Start | Phase::StartWithRoles) => *phase = Phase::Setup,
            (Client::Service, Phase::Setup) => {
                self.prepare_start().await?;
                *phase = Phase::Start;
            }
            _ => {}
        }
        drop(phase);
        let application = self.application.as_ref().filter(|_| client == Client::Service);
        patiently(application.map_or(&self.admin, |application| &application.target).connect_for(parameters))
            .await
    }

    /// Judges a query string that is about to be sent. The roles that it creates are dropped with the database.
    pub(crate) async fn admit(&self, client: Client, sql: &str) -> Result<Option<Refusal>, Failure> {
        let application = self.application.as_ref().filter(|_| client == Client::Service);
        let login = application.map_or(Login::Engine, |application| application.login);
        let new_roles = match self.guard.admit(sql, login).await? {
            Ok(new_roles) => new_roles,
            Err(refusal) => return Ok(Some(refusal)),
        };
        let Some(application) = application else {
            self.roles.claim(new_roles);
            return Ok(None);
        };
        let mut phase = self.phase.lock().await;
        if matches!(*phase, Phase::Start | Phase::StartWithRoles) && super::creates_roles(sql) {
            *phase = Phase::StartWithRoles;
            self.roles.claim(new_roles);
            let allow = format!("alter role {} createrole", application.role);
            // If the administrator may not, the statement itself fails and says why.
            patiently(self.connect().await?.execute(&allow, Keep::Nothing)).await?;
        } else if *phase == Phase::StartWithRoles && Words::of([sql]).has("role") {
            // SET ROLE needs a membership.
            self.hand_over_with(&mut self.connect().await?).await?;
        }
        Ok(None)
    }

    /// Gives a service that is already connected what the setup's SQL has just created.
    pub(crate) async fn hand_over(&self) -> Result<(), Failure> {
        match *self.phase.lock().await {
            Phase::Setup => self.hand_over_with(&mut self.connect().await?).await,
            Phase::Start | Phase::StartWithRoles => self.prepare_start().await,
            Phase::Runs => Ok(()),
        }
    }

    /// Hands everything over for the last time, and removes what let the service run migrations.
    pub(crate) async fn end_setup(&self) -> Result<(), Failure> {
        *self.phase.lock().await = Phase::Runs;
        let mut inside = self.connect().await?;
        if self.is_superuser {
            inside.query(END_MIGRATIONS).await?;
        }
        if let Some(application) = &self.application {
            inside.query(&format!("alter role {} nocreaterole", application.role)).await?;
        }
        // A role that was not created after all may be created by a stranger later.
        let claimed = text_array(&self.roles.created());
        let absent = format!("select unnest({claimed}) except select rolname::text from pg_roles");
        inside.query(&absent).await?.concat().iter().for_each(|role| self.roles.forget(role));
        self.hand_over_with(&mut inside).await
    }

    /// A setup's command may dump the schema into the project, so the event triggers come only after it.
    async fn prepare_start(&self) -> Result<(), Failure> {
        let mut inside = self.connect().await?;
        self.hand_over_with(&mut inside).await?;
        if let Some(application) = self.application.as_ref().filter(|_| self.is_superuser) {
            inside.query(&application.allow_migrations(&self.roles.created())).await?;
        }
        inside.report_writes().await
    }

    async fn hand_over_with(&self, inside: &mut Connection) -> Result<(), Failure> {
        if let Some(application) = &self.application {
            inside.query(&application.hand_over(&self.roles.created())).await?;
        }
        inside.report_writes().await
    }

    /// A superuser's connection fires none of the user's event triggers.
    async fn connect(&self) -> Result<Connection, Failure> {
        let mut inside = patiently(self.admin.connect()).await?;
        if self.is_superuser {
            inside.query("set session_replication_role = replica").await?;
        }
        Ok(inside)
    }
}
