//! Keeps the released calls on the shop, which take and return the types of `lab::system`.

#![expect(deprecated, reason = "these calls keep the released types")]

use lab::system::{
    Accepted, Action, ActionResult, AuditSummary, Evidence, GroupAction, ManualAction, MarkedRows, Patch,
    RowFilter, Settings, Status,
};

use crate::runs::Priority;
use crate::shop::{System, SystemError, Systems};

impl Systems {
    /// Starts a system.
    ///
    /// # Errors
    /// As [`Self::start`].
    #[deprecated(note = "use `start`")]
    pub async fn create(&self, settings: Settings, rank: Priority) -> Result<System, SystemError> {
        self.start(settings.into(), rank).await
    }
}

impl System {
    /// The system's current status.
    #[deprecated(note = "use `report`")]
    pub fn status(&self) -> Status {
        self.report().into()
    }

    /// Changes protections and traffic.
    ///
    /// # Errors
    /// As [`Self::change`].
    #[deprecated(note = "use `change`")]
    pub async fn patch(&self, patch: Patch) -> Result<Status, SystemError> {
        self.change(patch.into()).await.map(Into::into)
    }

    /// Starts a trigger.
    ///
    /// # Errors
    /// As [`Self::trigger`].
    #[deprecated(note = "use `trigger`")]
    pub async fn act(&self, action: Action) -> Result<Status, SystemError> {
        Ok(self.trigger(action.into()).await?.status.into())
    }

    /// Starts a trigger, and returns the number of its result.
    ///
    /// # Errors
    /// As [`Self::trigger`].
    #[deprecated(note = "use `trigger`")]
    pub async fn start_action(&self, action: Action) -> Result<Accepted, SystemError> {
        self.trigger(action.into()).await.map(Into::into)
    }

    /// Starts a trigger that acts on the group of consumers.
    ///
    /// # Errors
    /// As [`Self::trigger`].
    #[deprecated(note = "use `trigger`")]
    pub async fn act_on_group(&self, action: GroupAction) -> Result<Accepted, SystemError> {
        self.trigger(action.into()).await.map(Into::into)
    }

    /// Holds, delivers or releases events.
    ///
    /// # Errors
    /// As [`Self::trigger`].
    #[deprecated(note = "use `trigger`")]
    pub async fn act_manually(&self, action: ManualAction) -> Result<Accepted, SystemError> {
        self.trigger(action.into()).await.map(Into::into)
    }

    /// The rows of a table that match a filter.
    ///
    /// # Errors
    /// As [`Self::page`].
    #[deprecated(note = "use `page`")]
    pub async fn filtered_table(
        &self,
        name: &str,
        filter: &RowFilter,
        before: Option<u64>,
        limit: u64,
    ) -> Result<MarkedRows, SystemError> {
        self.page(name, filter, before, limit).await.map(Into::into)
    }

    /// The result of a trigger that the released types can name.
    #[deprecated(note = "use `action_result`")]
    pub fn result(&self, action: u64) -> Option<ActionResult> {
        self.action_result(action)?.try_into().ok()
    }

    /// The audit's findings and totals.
    #[deprecated(note = "use `audit_summary`")]
    pub fn audit(&self) -> AuditSummary {
        self.audit_summary().into()
    }

    /// The evidence of an anomaly that the released types can name.
    #[deprecated(note = "use `anomaly`")]
    pub fn evidence(&self, id: u64) -> Option<Evidence> {
        self.anomaly(id)?.try_into().ok()
    }
}
