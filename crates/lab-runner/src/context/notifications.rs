//! Steps that send and wait for database notifications.

use model::journal::event::Event;

use super::{Halt, Tools};
use crate::Error;
use crate::backends::store::{Statement, StatementResult};
use crate::schedule::message::LockEffect;

/// The setting for whether a listening relay also polls.
pub(crate) const ALSO_POLLS_SETTING: &str = "looks_unasked";
/// How long a listener waits before it checks whether any actor could still notify it, in microseconds of run time.
const IDLE_CHECK_US: u64 = 100_000;

/// The result of one wait for a notification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ListenResult {
    /// A notification arrived.
    Notified,
    /// No notification arrived.
    Nothing,
    /// No notification arrived, and all other actors are idle.
    AllIdle,
}

impl Tools {
    /// Starts to listen for notifications. Earlier ones are never received.
    ///
    /// # Errors
    /// When the connection is lost, the process crashes, or the database has no notifications.
    pub async fn listen(&mut self) -> Result<(), Halt> {
        let mut draft = self.start_database_step("listen", None).await?;
        match self.database.run_database.listener().await.map_err(Halt::from_backend) {
            Ok(listener) => self.database.listener = Some(listener),
            Err(Halt::Lost(reason)) => return Err(self.cut_off(draft, reason).await?),
            Err(halt) => return Err(halt),
        }
        draft.event = Event::Note { text: "it listens for notifications from now on".into() };
        self.turn.answered(draft, LockEffect::Same).await?;
        Ok(())
    }

    /// Notifies the listeners. The database sends the notification only if the transaction commits.
    ///
    /// # Errors
    /// As [`Tools::listen`].
    pub async fn notify(&mut self) -> Result<(), Halt> {
        let event = |_: &Self, _: &StatementResult| {
            (Event::Note { text: "the commit will notify whoever listens".into() }, Vec::new())
        };
        self.step("notify", &Statement::Notify, event).await.map(drop)
    }

    /// Waits for a notification, at most this long; true when all other actors are idle.
    ///
    /// # Errors
    /// When the connection is lost, or the run is over.
    pub(crate) async fn poll_or_hear(&mut self, at_most_us: u64) -> Result<bool, Halt> {
        Ok(self.listen_for(at_most_us).await? == ListenResult::AllIdle)
    }

    /// Waits for a notification without a limit; false when no actor is left that could send one.
    ///
    /// # Errors
    /// As [`Tools::poll_or_hear`].
    pub(crate) async fn hear(&mut self) -> Result<bool, Halt> {
        loop {
            match self.listen_for(IDLE_CHECK_US).await? {
                ListenResult::Notified => return Ok(true),
                ListenResult::Nothing => {}
                ListenResult::AllIdle => return Ok(false),
            }
        }
    }

    async fn listen_for(&mut self, at_most_us: u64) -> Result<ListenResult, Halt> {
        let until_us = self.now_us + at_most_us * self.turn.stretch();
        let Some(mut listener) = self.database.listener.take() else {
            return Err(Halt::Broken(Error::new("this actor has no listener")));
        };
        let heard = loop {
            if listener.heard().await.map_err(Halt::from_backend)? {
                break ListenResult::Notified;
            }
            let (woken, was_heard) = self.turn.poll_or_hear(self.now_us, until_us, listener.as_mut()).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if was_heard.map_err(Halt::from_backend)? {
                break ListenResult::Notified;
            }
            if self.now_us >= until_us {
                break if woken.alone { ListenResult::AllIdle } else { ListenResult::Nothing };
            }
        };
        if heard == ListenResult::Notified {
            let text = "a notification wakes it".to_owned();
            self.turn.note(self.draft(Event::Note { text })).await?;
        }
        self.database.listener = Some(listener);
        self.process.has_polled(heard == ListenResult::AllIdle);
        Ok(heard)
    }
}
