//! Holds a shop's race by hand, and passes the callers' commands to the task that runs it.

use std::time::Duration;

use model::shop::{BuyerStep, Race, Stock, writer_of};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use crate::state::error::ShopError;
use crate::state::validation;

/// The most commands that wait for the runner.
const COMMANDS_MAX: usize = 16;
/// How long a caller waits for the runner. The command is carried out even after that.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(25);

/// Takes the number of the race's result back to a caller.
pub(crate) type Reply = oneshot::Sender<Result<u64, ShopError>>;

/// What a caller asks of the task that runs the race.
pub(crate) enum Command {
    Step { buyer: u64 },
    Release,
    Interrupt { reason: &'static str },
}

/// The latest race of one shop.
#[derive(Default)]
pub(crate) struct Races {
    /// The channel to the runner, which closes it when the race has ended.
    commands: Mutex<Option<mpsc::Sender<(Command, Reply)>>>,
    pub report: watch::Sender<Option<Race>>,
}

impl Races {
    pub(crate) fn report(&self) -> Option<Race> {
        self.report.borrow().clone()
    }

    pub(crate) fn pauses_traffic(&self) -> bool {
        self.report.borrow().as_ref().is_some_and(|race| race.is_running() && race.pauses_traffic)
    }

    /// Removes the report of a race that has ended.
    pub(crate) fn forget_ended(&self) {
        self.report.send_if_modified(|report| report.take_if(|race| !race.is_running()).is_some());
    }

    /// Refuses work that would wait for as long as a buyer locks all of SQLite.
    pub(crate) fn check_unlocked(&self) -> Result<(), ShopError> {
        let report = self.report.borrow();
        let Some(race) = report.as_ref() else { return Ok(()) };
        if !race.pauses_traffic {
            return Ok(());
        }
        match race.buyers.iter().find(|buyer| buyer.next == Some(BuyerStep::Write)) {
            Some(holder) => Err(ShopError::NotNow(format!(
                "Buyer {} holds SQLite's lock on the whole database; step or release it first.",
                holder.buyer
            ))),
            None => Ok(()),
        }
    }

    /// Whether an order for this product would change the row of the race, or queue behind its buyers.
    pub(crate) fn reserves(&self, product: &str) -> bool {
        let report = self.report.borrow();
        let Some(race) = report.as_ref() else { return false };
        if !race.is_running() {
            return false;
        }
        let shares_writer =
            race.stock == Stock::SingleWriter && writer_of(product) == writer_of(&race.product);
        shares_writer || race.product == product
    }

    /// Refuses an order that would disturb the race, or wait for it.
    pub(crate) fn check_order(&self, product: Option<&str>) -> Result<(), ShopError> {
        if product.is_some_and(|product| self.reserves(product)) {
            return Err(ShopError::NotNow(
                "Two held buyers use this product or its writer; step or release them first.".into(),
            ));
        }
        self.check_unlocked()
    }

    /// Waits until the buyers of this trigger have stopped; false if the trigger fails first, or takes too long.
    pub(crate) async fn has_begun(&self, action: u64) -> bool {
        let Some(commands) = self.commands.lock().clone() else { return false };
        let mut reports = self.report.subscribe();
        let is_own = |report: &Option<Race>| report.as_ref().is_some_and(|race| race.action == action);
        let begun = async { reports.wait_for(is_own).await.is_ok() };
        tokio::select! {
            has_begun = begun => has_begun,
            _ = timeout(ANSWER_WAIT_MAX, commands.closed()) => false,
        }
    }

    /// Has one buyer take a step, and returns the number of the race's result.
    pub(crate) async fn step(&self, buyer: u64) -> Result<u64, ShopError> {
        validation::within("buyer", Some(buyer), 1..=2)?;
        if let Some(answer) = self.ask(Command::Step { buyer }).await {
            return answer;
        }
        let reason = match self.report() {
            Some(race) => race.interruption.unwrap_or_else(|| "Both buyers are done.".into()),
            None => "No writes are held.".into(),
        };
        Err(ShopError::NotNow(format!("{reason} Start a race with hold-writes.")))
    }

    /// Lets both buyers finish, and returns the number of their race if one was running.
    pub(crate) async fn release(&self) -> Option<u64> {
        self.ask(Command::Release).await?.ok()
    }

    /// Lets both buyers finish, because the shop is about to change.
    pub(crate) async fn interrupt(&self, reason: &'static str) {
        self.ask(Command::Interrupt { reason }).await;
    }

    /// The runner's answer; `None` if no race takes commands.
    async fn ask(&self, command: Command) -> Option<Result<u64, ShopError>> {
        let commands = self.commands.lock().clone()?;
        let (reply, answer) = oneshot::channel();
        let asked = async {
            commands.send((command, reply)).await.ok()?;
            answer.await.ok()
        };
        timeout(ANSWER_WAIT_MAX, asked).await.unwrap_or_else(|_| {
            let seconds = ANSWER_WAIT_MAX.as_secs();
            Some(Err(ShopError::Unavailable(format!(
                "The race did not answer within {seconds} s. An engine may be down."
            ))))
        })
    }

    /// Opens the channel of a new race, unless one is running.
    pub(crate) fn open(&self) -> Result<mpsc::Receiver<(Command, Reply)>, ShopError> {
        let mut commands = self.commands.lock();
        if commands.as_ref().is_some_and(|commands| !commands.is_closed()) {
            return Err(ShopError::NotNow(
                "Writes are held already; step the buyers to their end, or release them.".into(),
            ));
        }
        let (sender, receiver) = mpsc::channel(COMMANDS_MAX);
        *commands = Some(sender);
        Ok(receiver)
    }
}
