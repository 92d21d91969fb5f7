//! Steps that fetch an order's current state from its source, as a webhook handler calls a provider's API.
//!
//! The source is a model in memory. An order changes there when its event is first sent, and a fetch always returns
//! the latest state.

use std::sync::Arc;

use hashbrown::HashMap;
use model::journal::event::{Event, Message, RowRef, Text, Value};
use model::spec::names::{SOURCE, STEPS, VIEW};
use parking_lot::{Mutex, MutexGuard};

use super::records::{fields, integer};
use super::{Halt, Tools};
use crate::Error;
use crate::schedule::message::LockEffect;

/// The latest state of each order, shared by a run's actors.
#[derive(Debug, Clone, Default)]
pub struct Source(Arc<Mutex<HashMap<Text, Message>>>);

impl Source {
    /// Stores the full state that an event announces. A resent event changes nothing.
    pub(super) fn record(&self, event: &Message) {
        let mut orders = self.lock();
        if orders.get(&event.key).is_none_or(|state| state.version < event.version) {
            let status = Value::Text(event.text("status").into());
            let body = fields([("status", status), (STEPS, integer(event.version))]);
            orders.insert(event.key.clone(), Message { body, ..event.clone() });
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Text, Message>> {
        self.0.lock()
    }
}

impl Tools {
    /// Returns the source's current state of an order. It carries a version only so that the checks can judge the view.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn fetch(&mut self, order: &Text) -> Result<Message, Halt> {
        self.steps.about = Some(order.clone());
        let mut draft = self.start_step("fetch", None).await?;
        let state = self.source.as_ref().and_then(|source| source.lock().get(order).cloned());
        let state = state.ok_or_else(|| Halt::Broken(Error::new(format!("the source has no {order}"))))?;
        let row = RowRef { table: SOURCE.into(), key: order.clone() };
        draft.event = Event::Looked { row, found: Some(state.body.clone()) };
        self.turn.answered(draft, LockEffect::Same).await?;
        Ok(state)
    }

    /// Takes an advisory lock on an order until the transaction ends. On SQLite, a transaction that began in order to
    /// write has locked the whole database already.
    ///
    /// # Errors
    /// As [`Tools::take_lock`].
    pub(crate) async fn lock_order(&mut self, order: &Text) -> Result<(), Halt> {
        if self.is_on_sqlite() {
            return Ok(());
        }
        self.take_lock(&RowRef { table: VIEW.into(), key: order.clone() }).await
    }
}
