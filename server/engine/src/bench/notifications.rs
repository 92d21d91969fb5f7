//! Steps that send and wait for database notifications.

use lab::event::Event;

use super::{Halt, Tools};
use crate::Error;
use crate::backends::store::{Answer, Statement};
use crate::schedule::message::Held;

/// The setting for whether a relay that is notified also looks without that.
pub(crate) const UNASKED_KNOB: &str = "looks_unasked";
/// How long a listener waits before it checks whether any actor could still notify it, in microseconds of run time.
const LISTENS_US: u64 = 100_000;

/// What arrived while the actor listened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Heard {
    /// A notification.
    Notice,
    /// Nothing.
    Nothing,
    /// Nothing, and all other actors are idle.
    Silence,
}

impl Tools {
    /// Listens from now on. What was said before was not heard, and will not be.
    ///
    /// # Errors
    /// When the connection is lost, the process dies, or the engine has no notifications.
    pub async fn listen(&mut self) -> Result<(), Halt> {
        let mut draft = self.come_to_database("listen", None).await?;
        match self.database.ground.listener().await.map_err(Halt::of) {
            Ok(listener) => self.database.listener = Some(listener),
            Err(Halt::Lost(reason)) => return Err(self.cut_off(draft, reason).await?),
            Err(halt) => return Err(halt),
        }
        draft.event = Event::Note { text: "it listens for notifications from now on".into() };
        self.turn.answered(draft, Held::Same).await?;
        Ok(())
    }

    /// Notifies the listeners. The database sends the notification only if the transaction commits.
    ///
    /// # Errors
    /// As [`Tools::listen`].
    pub async fn notify(&mut self) -> Result<(), Halt> {
        let told = |_: &Self, _: &Answer| {
            (Event::Note { text: "the commit will notify whoever listens".into() }, Vec::new())
        };
        self.step("notify", &Statement::Notify, told).await.map(drop)
    }

    /// Waits for a notification, at most this long; true when all other actors are idle.
    ///
    /// # Errors
    /// When the connection is lost, or the run is over.
    pub async fn poll_or_hear(&mut self, at_most_us: u64) -> Result<bool, Halt> {
        Ok(self.hear_for(at_most_us).await? == Heard::Silence)
    }

    /// Waits for a notification without a limit; false when no actor is left that could send one.
    ///
    /// # Errors
    /// As [`Tools::poll_or_hear`].
    pub async fn hear(&mut self) -> Result<bool, Halt> {
        loop {
            match self.hear_for(LISTENS_US).await? {
                Heard::Notice => return Ok(true),
                Heard::Nothing => {}
                Heard::Silence => return Ok(false),
            }
        }
    }

    async fn hear_for(&mut self, at_most_us: u64) -> Result<Heard, Halt> {
        let until_us = self.now_us + at_most_us * self.turn.stretch();
        let Some(mut listener) = self.database.listener.take() else {
            return Err(Halt::Broken(Error::new("this actor has no listener")));
        };
        let heard = loop {
            if listener.heard().await.map_err(Halt::of)? {
                break Heard::Notice;
            }
            let (woken, was_heard) = self.turn.poll_or_hear(self.now_us, until_us, listener.as_mut()).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if was_heard.map_err(Halt::of)? {
                break Heard::Notice;
            }
            if self.now_us >= until_us {
                break if woken.alone { Heard::Silence } else { Heard::Nothing };
            }
        };
        if heard == Heard::Notice {
            let text = "a notification wakes it".to_owned();
            self.turn.note(self.draft(Event::Note { text })).await?;
        }
        self.database.listener = Some(listener);
        self.process.has_polled(heard == Heard::Silence);
        Ok(heard)
    }
}
