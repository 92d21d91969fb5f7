//! Runs one race by hand: places both orders, and carries out the callers' commands one at a time.

use std::sync::Arc;
use std::time::Duration;

use model::shop::{BuyerState, NoticeKind, Race};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::buyers::{Buyers, Failure, HeldBuyer};
use super::upkeep::Upkeep;
use crate::faults::breakpoints::Breakpoints;
use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::progress::Progress;
use crate::state::race::{Command, Races, Reply};
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::traffic::inventory::SCARCE_UNITS;
use crate::traffic::storefront::{PlannedOrder, Storefront};

/// How often a race that waits for the user renews its locks.
const RENEW_EVERY: Duration = Duration::from_millis(250);

/// The owner of a shop's one running race.
pub(crate) struct Runner {
    commands: mpsc::Receiver<(Command, Reply)>,
    /// The caller whose command is being carried out. The last one waits for the verdict.
    caller: Option<Reply>,
    upkeep: Upkeep,
    races: Arc<Races>,
    breakpoints: Arc<Breakpoints>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    observer: Arc<Observer>,
    feed: Arc<Feed>,
}

impl Runner {
    /// Fails while another race runs.
    pub(crate) fn new(wiring: &Wiring) -> Result<Self, ShopError> {
        let Wiring { shared, breakpoints, observer, .. } = wiring.clone();
        let Shared { races, switches, progress, feed, .. } = shared;
        let commands = races.open()?;
        let upkeep = Upkeep::new(wiring);
        Ok(Self { commands, caller: None, upkeep, races, breakpoints, switches, progress, observer, feed })
    }

    /// Places both orders, and returns when both have their responses.
    pub(crate) async fn run(
        &mut self,
        action: u64,
        storefront: &Arc<Storefront>,
        [first, second]: [PlannedOrder; 2],
    ) -> Race {
        let stock = self.switches.protections().stock;
        let replicas = self.switches.traffic().replicas;
        let mut race = Race::new(action, first.product.row.key.to_string(), SCARCE_UNITS, stock, replicas);
        race.pauses_traffic = self.upkeep.blocks_other_orders(stock);

        let breakpoints = self.breakpoints.clone();
        let observer = self.observer.clone();
        let hold = |number, mut request: PlannedOrder| {
            let order = self.progress.begin(None);
            request.id = Some(order);
            let ended = CancellationToken::new();
            let buyer = HeldBuyer::new(&breakpoints, stock, number, order, ended.clone());
            let placing = place(storefront.clone(), request, ended);
            (buyer, placing)
        };
        let (first, placing_first) = hold(1, first);
        let (second, placing_second) = hold(2, second);

        let serving = async {
            let buyers = Buyers { held: [first, second], race: &mut race, observer: &observer };
            let served = self.serve(buyers).await;
            if let Err(failure) = served {
                self.give_up(&mut race, failure);
            }
        };
        tokio::join!(placing_first, placing_second, serving);
        race
    }

    /// Publishes the race with its verdict, and answers the last caller.
    pub(crate) fn conclude(mut self, race: Race) {
        self.commands.close();
        if let Some(reason) = &race.interruption {
            self.feed.notice(NoticeKind::Fault, "hold-writes", reason.clone());
        }
        self.races.report.send_if_modified(|report| match report {
            Some(shown) if shown.action == race.action => {
                shown.clone_from(&race);
                true
            }
            _ => false,
        });
        self.feed.wake();
        self.answer(Ok(race.action));
    }

    /// Carries out commands until both buyers are done. Between commands, it keeps the race's locks alive.
    async fn serve(&mut self, mut buyers: Buyers<'_>) -> Result<(), Failure> {
        self.upkeep.note_step();
        self.upkeep.renew(buyers.race).await?;
        buyers.settle().await?;
        while buyers.next_to_finish().is_some() {
            self.publish(buyers.race);
            self.answer(Ok(buyers.race.action));
            let received = timeout(RENEW_EVERY, self.commands.recv()).await.unwrap_or(None);
            let (command, caller) = received.unzip();
            self.caller = caller;
            self.upkeep.renew(buyers.race).await?;
            buyers.settle().await?;
            match command {
                Some(Command::Step { buyer }) => self.step(&mut buyers, buyer).await?,
                Some(Command::Release) => buyers.finish().await?,
                Some(Command::Interrupt { reason }) => buyers.race.interruption = Some(reason.into()),
                None => buyers.race.interruption = self.upkeep.abandonment(),
            }
            if buyers.race.interruption.is_some() {
                buyers.finish().await?;
            }
        }
        Ok(())
    }

    async fn step(&mut self, buyers: &mut Buyers<'_>, number: u64) -> Result<(), Failure> {
        let rival = Race::rival(number);
        let refusal = match buyers.race.buyer(number).map(|buyer| buyer.state) {
            Some(BuyerState::Ready) => {
                self.upkeep.note_step();
                return buyers.step(number).await;
            }
            Some(BuyerState::Waiting) => {
                format!("Buyer {number} waits for buyer {rival}; step buyer {rival} first.")
            }
            _ => format!("Buyer {number} is done; step buyer {rival}."),
        };
        self.answer(Err(ShopError::NotNow(refusal)));
        Ok(())
    }

    /// Stops taking commands. The buyers are no longer held, and end like any order, after the outage if there is one.
    fn give_up(&mut self, race: &mut Race, failure: Failure) {
        race.interruption = Some(failure.into());
        race.buyers.clear();
        self.publish(race);
        self.commands.close();
        self.caller = None;
        while self.commands.try_recv().is_ok() {}
    }

    fn publish(&self, race: &Race) {
        let previous = self.races.report.send_replace(Some(race.clone()));
        if previous.as_ref() != Some(race) {
            self.feed.wake();
        }
    }

    fn answer(&mut self, answer: Result<u64, ShopError>) {
        if let Some(caller) = self.caller.take() {
            // The caller may have hung up.
            let _ = caller.send(answer);
        }
    }
}

async fn place(storefront: Arc<Storefront>, request: PlannedOrder, ended: CancellationToken) {
    // The journal records a refusal.
    let _ = Box::pin(storefront.place(&request)).await;
    ended.cancel();
}
