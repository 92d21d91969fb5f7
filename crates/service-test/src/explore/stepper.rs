//! Keeps a service running, and makes the runs that a user chooses step by step.

use sql_check::Failure;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use super::live::{Live, Purpose, Request, Update};
use crate::Options;
use crate::file::TestFile;
use crate::report::Stepped;

/// A running service to step through manually. Dropping it stops the service without waiting.
pub struct Stepper {
    turn: Mutex<Turn>,
    cancel: CancellationToken,
}

struct Turn {
    live: Live,
    /// Whether the reply to a `play` call is still unread, as happens if that call was cancelled.
    is_answer_due: bool,
}

impl Stepper {
    /// Sets the service up, and runs its requests once.
    ///
    /// # Errors
    /// As [`crate::test()`].
    pub async fn start(file: &TestFile, options: &Options) -> Result<Self, Failure> {
        let options = Options { cancel: options.cancel.child_token(), ..options.clone() };
        let mut live = Live::start_for(Purpose::Stepping, file, &options);
        match live.next().await {
            Update::Ended(failure) => Err(failure),
            _ => Ok(Self { turn: Mutex::new(Turn { live, is_answer_due: false }), cancel: options.cancel }),
        }
    }

    /// Resets the service and plays these moves, each the `choice` of a [`crate::Move`].
    ///
    /// # Errors
    /// [`Failure::Choice`] if a move is not possible; otherwise as [`crate::test()`].
    pub async fn play(&self, choices: &[usize]) -> Result<Stepped, Failure> {
        let mut turn = self.turn.lock().await;
        if turn.is_answer_due {
            turn.live.next().await;
        }
        turn.is_answer_due = turn.live.ask(Request::Play(choices.to_vec()));
        let update = turn.live.next().await;
        turn.is_answer_due = false;
        match update {
            Update::Ran(result) => result.map(|watched| watched.stepped),
            Update::Ended(failure) => Err(failure),
            _ => Err(Failure::Cancelled),
        }
    }

    /// Ends the service, and waits until the scratch database is dropped.
    pub async fn stop(&self) {
        self.cancel.cancel();
        self.turn.lock().await.live.stop().await;
    }
}
