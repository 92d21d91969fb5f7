//! Steps for the actors of a standing system, which bring their own SQL and outlive any failure.

use std::time::Duration;

use lab::event::{CutOff, Event, Port, Text};

use super::{Halt, Tools};
use crate::backends::store::{Answer, Custom, Statement};
use crate::journal::recorder::Draft;
use crate::schedule::message::Held;

impl Tools {
    /// Records the next steps under this actor's name and attempt; pooled connections serve many requests.
    pub(crate) fn work_as(&mut self, actor: Text, operation: Text, attempt: u64) {
        self.actor = actor;
        self.operation.id = operation;
        self.operation.attempt = attempt;
    }

    /// Runs a statement as one step. `describe` makes the entry's event from the engine's answer.
    pub(crate) async fn run_sql(
        &mut self,
        label: &'static str,
        statement: Custom,
        describe: impl FnOnce(&Answer) -> Event + Send,
    ) -> Result<Answer, Halt> {
        let event = |_: &Self, answer: &Answer| (describe(answer), Vec::new());
        Ok(self.step(label, &Statement::Custom(statement), event).await?.0)
    }

    /// Records an event that is no step.
    pub(crate) async fn record(&mut self, event: Event) -> Result<(), Halt> {
        Ok(self.turn.note(self.draft(event)).await.map(drop)?)
    }

    /// Pauses the actor's process, as a long garbage collection would.
    pub(crate) async fn pause(&mut self, duration: Duration) -> Result<(), Halt> {
        let for_us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        let began_us = Some(self.turn.be_silent(for_us).await?);
        Ok(self.turn.note(Draft { began_us, ..self.draft(Event::Paused { for_us }) }).await.map(drop)?)
    }

    /// Kills the actor's process before the step with this label, and starts a new one.
    pub(crate) async fn crash_before(&mut self, label: &'static str) -> Result<(), Halt> {
        let draft = self.come_to(label, None).await?;
        Ok(self.crash(draft).await?)
    }

    /// Closes the connection, which rolls back what is open, and tries once to open another. The old
    /// connection's transaction has ended for sure when this returns true.
    pub(crate) async fn replace_connection(&mut self) -> bool {
        if self.database.is_connected() {
            self.database.disconnect().break_off().await;
            let draft = self.draft(Event::CutOff(CutOff { port: Port::Database }));
            // It fails only when the system stops.
            let _ = self.hand_in(draft, Held::Nothing, None).await;
        }
        self.open_session().await.unwrap_or(false)
    }
}
