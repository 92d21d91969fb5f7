//! Carries out triggers. Each places the orders that it needs and aims its fault at one of them.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use lab::event::Event;
use lab::system::{
    Action, AnyAction, BURST_CLIENTS_DEFAULT, Link, ManualAction, NoticeKind, OrderRequest, Process,
    Publishing, SALE_PAYMENT_CHECK_MS_DEFAULT, Sale, Stock,
};
use tokio::time::timeout;

use super::orders::Request;
use super::placement::Overlap;
use super::products::{Product, SCARCE, SCARCE_UNITS};
use super::progress::TargetedFault;
use super::schema::order_of;
use super::shop::Shop;
use super::workers::RECONNECT_EVERY;
use super::{SystemError, locked};
use crate::backends::broker::Broker;

/// The most triggers that wait or run at once.
pub(super) const TRIGGERS_MAX: usize = 64;
/// A poison message is refused while this many dead letters wait.
const DEAD_LETTERS_MAX: u64 = 1_000;
/// A burst's wait between read and write is at least this, so that its overlap shows in the evidence.
const BURST_PAYMENT_CHECK_MIN: Duration = Duration::from_millis(20);
/// How long a call waits for its trigger's first order; the trigger then goes on without the caller.
const FIRST_ORDER_WAIT_MAX: Duration = Duration::from_secs(5);
/// One slow consumer follows another after this, so that other consumers are free to overtake it.
const STALLS_APART: Duration = Duration::from_millis(2_200);
const RESTOCK_DEFAULT: u64 = 100;
const TICKETS_DEFAULT: u64 = 5;
const COUNTDOWN_S_DEFAULT: u64 = 3;

impl Shop {
    /// Accepts a trigger, and returns the number of its result. The system is not idle again before its effects have settled.
    pub async fn trigger(self: &Arc<Self>, action: AnyAction) -> Result<u64, SystemError> {
        match &action {
            AnyAction::Trigger(trigger) => self.check_trigger(trigger)?,
            _ => self.health.check_database()?,
        }
        let place = self.triggers.clone().try_acquire_owned().map_err(|_| {
            SystemError::Busy(format!(
                "{TRIGGERS_MAX} triggers are in progress, the most that may be; try again shortly."
            ))
        })?;
        let (shop, work, kind) = (self.clone(), self.progress.work(), action.kind());
        let number = self.begin_result(&action);
        let takes_long = matches!(
            action,
            AnyAction::Trigger(Action::Burst { .. } | Action::SlowConsumer {}) | AnyAction::Group(_)
        );
        let task = self.spawn(async move {
            let done = match action {
                AnyAction::Trigger(trigger) => shop.run_trigger(number, trigger).await,
                _ => shop.rebalance(number).await,
            };
            if let Err(error) = &done {
                shop.feed.notice(NoticeKind::Fault, kind, format!("The trigger did not strike. {error}"));
            }
            shop.results.finish(number, done.as_ref().err().map(ToString::to_string));
            drop((place, work));
            done
        });
        if takes_long {
            return Ok(number);
        }
        match timeout(FIRST_ORDER_WAIT_MAX, task).await {
            Ok(Ok(Some(done))) => done.map(|()| number),
            _ => Ok(number),
        }
    }

    /// Announces a trigger and starts its result. Returns the number of both.
    pub fn begin_result(&self, action: &AnyAction) -> u64 {
        let text = match action {
            AnyAction::Trigger(trigger) => announcement(trigger),
            AnyAction::Manual(ManualAction::Hold {}) => "Hold: an order's events wait for you".into(),
            AnyAction::Group(_) => "Rebalance: a stalled consumer loses its partition".into(),
            _ => "Release of the held events".into(),
        };
        let number = self.feed.notice_with_id(NoticeKind::Trigger, action.kind(), text);
        self.results.begin(number, action, self.switches.protections());
        let mut tracer = locked(&self.tracer);
        tracer.begin(number, action, self.recorder.last_seq());
        tracer.prune(|action| self.results.is_ongoing(action));
        self.feed.wake();
        number
    }

    fn check_trigger(&self, action: &Action) -> Result<(), SystemError> {
        let not_now = |sentence: &str| Err(SystemError::NotNow(sentence.to_owned()));
        match action {
            Action::Cut { target: Link::Database } | Action::Restore { target: Link::Database }
                if !self.is_postgres =>
            {
                not_now("SQLite runs inside this process and has no link to cut; use a system on PostgreSQL.")
            }
            Action::Cut { .. } | Action::Restore { .. } | Action::EndSale {} => Ok(()),
            Action::Crash { target: Process::Relay }
                if self.switches.protections().publishing != Publishing::Outbox =>
            {
                not_now("Without the outbox there is no relay to crash; set publishing to outbox first.")
            }
            Action::Poison {} if self.network.dead_letter_count() >= DEAD_LETTERS_MAX => not_now(&format!(
                "{DEAD_LETTERS_MAX} dead letters wait, the most that may; redrive them first."
            )),
            Action::Redrive {} if self.health.is_cut(Link::Broker) => {
                not_now("The link to the broker is cut; restore it first.")
            }
            Action::Restock { product: Some(name), .. } => {
                self.products.named(name).and(self.health.check_database())
            }
            _ => self.health.check_database(),
        }
    }

    async fn run_trigger(self: &Arc<Self>, number: u64, action: Action) -> Result<(), SystemError> {
        match action {
            Action::Burst { clients } => self.burst(number, clients.unwrap_or(BURST_CLIENTS_DEFAULT)).await,
            Action::LoseResponse {} => self.lose_response(number).await,
            Action::Crash { target: Process::Service } => {
                self.aim(number, Some(TargetedFault::CrashService)).await
            }
            Action::Crash { target: Process::Relay } => {
                self.aim(number, Some(TargetedFault::CrashRelay)).await
            }
            Action::Crash { target: Process::Consumer } => {
                self.aim(number, Some(TargetedFault::CrashConsumer)).await
            }
            Action::Duplicate {} => self.aim(number, Some(TargetedFault::Duplicate)).await,
            Action::Reorder {} => self.aim(number, Some(TargetedFault::Reorder)).await,
            Action::Poison {} => self.aim(number, Some(TargetedFault::Poison)).await,
            Action::SlowConsumer {} => self.slow_consumer(number).await,
            Action::Cut { target } => self.cut(number, target).await,
            Action::Restore { target } => {
                self.restore(Some(number), target);
                Ok(())
            }
            Action::Redrive {} => self.redrive(number).await,
            Action::Restock { amount, product } => {
                let is_meant =
                    |it: &Arc<Product>| product.as_ref().map_or(!it.is_ticket, |name| it.row.key == name);
                for product in self.products.all().into_iter().filter(is_meant).collect::<Vec<_>>() {
                    self.restock(&product, amount.unwrap_or(RESTOCK_DEFAULT)).await?;
                }
                self.record_stock(number, product.as_deref(), None).await
            }
            Action::FlashSale { tickets, countdown_s, payment_check_ms } => {
                let check_ms = payment_check_ms.unwrap_or(SALE_PAYMENT_CHECK_MS_DEFAULT);
                self.open_sale(
                    number,
                    tickets.unwrap_or(TICKETS_DEFAULT),
                    countdown_s.unwrap_or(COUNTDOWN_S_DEFAULT),
                    check_ms,
                )
                .await
            }
            // A reset replaces the whole shop, which its system does.
            Action::EndSale {} | Action::Reset {} => {
                *locked(&self.products.sale) = None;
                Ok(())
            }
        }
    }

    /// Places one order with a fault aimed at it.
    pub async fn aim(self: &Arc<Self>, number: u64, aim: Option<TargetedFault>) -> Result<(), SystemError> {
        self.order(&Request { aim, action: Some(number), ..self.own_request().await? }).await.map(drop)
    }

    async fn slow_consumer(self: &Arc<Self>, number: u64) -> Result<(), SystemError> {
        let mut next = self.next_stall.lock().await;
        tokio::time::sleep_until(*next).await;
        self.aim(number, Some(TargetedFault::Stall)).await?;
        *next = tokio::time::Instant::now() + STALLS_APART;
        Ok(())
    }

    /// Waits for the rebalance before it. If all consumers stalled at once, none could take over.
    async fn rebalance(self: &Arc<Self>, number: u64) -> Result<(), SystemError> {
        let _alone = self.rebalancing.lock().await;
        let request = Request {
            aim: Some(TargetedFault::Rebalance),
            action: Some(number),
            ..self.own_request().await?
        };
        let order = self.order(&request).await?.id;
        while self.progress.is_in_flight(order) {
            tokio::time::sleep(RECONNECT_EVERY).await;
        }
        Ok(())
    }

    async fn lose_response(self: &Arc<Self>, number: u64) -> Result<(), SystemError> {
        let request = Request { action: Some(number), ..self.own_request().await? };
        let first = self.order(&request).await?;
        let text = "The response is lost on its way. The customer retries with the same key.".to_owned();
        self.note(first.id, None, Event::Note { text }).await;
        self.order(&request).await.map(drop)
    }

    async fn burst(self: &Arc<Self>, number: u64, clients: u64) -> Result<(), SystemError> {
        let mut current = self.burst_product.lock().await;
        let product = self.prepare_burst(&mut current).await?;
        let (_no_restock, began_us) = (product.orders.read().await, self.recorder.elapsed_us());
        let before = self.stock_level(&current).await?;
        let clients = usize::try_from(clients).unwrap_or(usize::MAX);
        let overlap = Some(Arc::new(Overlap::new(clients, self.counters().lock_waits)));
        let body = OrderRequest { product: Some(current.clone()), customer: None };
        let payment_check = self.payment_check(&product).unwrap_or_default().max(BURST_PAYMENT_CHECK_MIN);
        let request = Request {
            body,
            key: None,
            product: product.clone(),
            payment_check,
            not_on_sale: None,
            aim: None,
            overlap,
            action: Some(number),
        };
        let requests: Vec<_> =
            (0..clients).map(|_| Request { key: Some(self.new_key()), ..request.clone() }).collect();
        // Some are refused as sold out, which the journal counts.
        join_all(requests.iter().map(|request| self.place(request, began_us))).await;
        // Before the next burst or restock changes the row.
        while self.record_stock(number, Some(current.as_str()), Some(before)).await.is_err() {
            tokio::time::sleep(RECONNECT_EVERY).await;
        }
        Ok(())
    }

    /// A product with a few units. One that has lost updates holds units that do not exist, and selling them would
    /// oversell under any protection, so a protected burst gets a new product.
    async fn prepare_burst(&self, current: &mut String) -> Result<Arc<Product>, SystemError> {
        let product = self.products.named(current)?;
        let level = self.stock_level(current).await?;
        let is_protected = self.switches.protections().stock != Stock::None;
        if level.lost_updates() > 0 && (is_protected || level.amount == 0) {
            let name = self.products.next_name(SCARCE, 2);
            let product = self.add_product(&name, SCARCE_UNITS, false).await?;
            *current = name;
            return Ok(product);
        }
        if level.lost_updates() == 0 && level.amount < SCARCE_UNITS / 2 {
            self.restock(&product, SCARCE_UNITS - level.amount).await?;
        }
        Ok(product)
    }

    async fn cut(self: &Arc<Self>, number: u64, link: Link) -> Result<(), SystemError> {
        self.health.set_cut(link, true);
        if link == Link::Broker {
            self.network.set_cut(true);
            // One order meets the outage, however short it is.
            return if self.health.check_database().is_ok() { self.aim(number, None).await } else { Ok(()) };
        }
        self.results.add(number, self.progress.in_flight());
        // The sockets are closed in any case; an error only says that the server was not told.
        if let Some(cable) = &self.cable {
            let _ = cable.cut().await;
        }
        Ok(())
    }

    /// Ends an outage; `number` is the trigger that does so.
    pub fn restore(&self, number: Option<u64>, link: Link) {
        match link {
            Link::Broker => self.network.set_cut(false),
            Link::Database => self.cable.iter().for_each(|cable| cable.lift()),
        }
        self.health.set_cut(link, false);
        self.results.end_outage(link, number);
    }

    async fn redrive(&self, number: u64) -> Result<(), SystemError> {
        let _alone = self.redriving.lock().await;
        let unavailable =
            |error: crate::backends::store::BackendError| SystemError::Unavailable(error.into_sentence());
        for letter in self.network.dead_letters().await.map_err(unavailable)? {
            self.results.add(number, order_of(&letter.message.key));
            self.network.redrive(&letter, 0).await.map_err(unavailable)?;
        }
        Ok(())
    }

    async fn open_sale(
        &self,
        number: u64,
        tickets: u64,
        countdown_s: u64,
        payment_check_ms: u64,
    ) -> Result<(), SystemError> {
        let product = self.products.next_name("ticket", 1);
        self.add_product(&product, tickets, true).await?;
        self.results.open_sale(number, &product);
        let opens_at_ms = self.feed.now_ms() + countdown_s * 1_000;
        let sale = Sale { product, tickets, opens_at_ms, payment_check_ms, sold: 0, holders: Vec::new() };
        *locked(&self.products.sale) = Some(sale);
        Ok(())
    }
}

fn announcement(action: &Action) -> String {
    match action {
        Action::Burst { clients } => {
            format!("Burst: {} concurrent orders", clients.unwrap_or(BURST_CLIENTS_DEFAULT))
        }
        Action::LoseResponse {} => "Response lost; the customer retries".into(),
        Action::Crash { target } => format!("Crash of the {}", target.name()),
        Action::Cut { target } => format!("Link to the {} cut", target.name()),
        Action::Restore { target } => format!("Link to the {} restored", target.name()),
        Action::Duplicate {} => "Duplicate: an event is delivered twice".into(),
        Action::Reorder {} => "Reorder: shipped overtakes paid".into(),
        Action::SlowConsumer {} => "Slow consumer".into(),
        Action::Poison {} => "Poison message".into(),
        Action::Redrive {} => "Redrive of the dead letters".into(),
        Action::Restock { amount, .. } => format!("Restock: {} units", amount.unwrap_or(RESTOCK_DEFAULT)),
        Action::FlashSale { tickets, .. } => {
            format!("Flash sale: {} tickets", tickets.unwrap_or(TICKETS_DEFAULT))
        }
        Action::EndSale {} => "Flash sale ended".into(),
        Action::Reset {} => "Reset".into(),
    }
}
