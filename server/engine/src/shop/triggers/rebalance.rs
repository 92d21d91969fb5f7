//! Stalls a consumer until the broker has given its event to another, so that both handle it.

use std::sync::Arc;
use std::time::Duration;

use lab::shop::NoticeKind;
use tokio::time::{Instant, sleep};

use super::{Strike, Trigger};
use crate::bench::{Bench, Delivery};
use crate::shop::orders::Request;
use crate::shop::progress::TargetedFault;
use crate::shop::schema::LAST_VERSION;
use crate::shop::state::Shop;
use crate::shop::workers::RECONNECT_EVERY;

/// A consumer that stalls for a rebalance goes on after this, even if no other has handled its event.
const TAKEOVER_WAIT_MAX: Duration = Duration::from_mins(1);
const TAKEOVER_LOOK_EVERY: Duration = Duration::from_millis(50);

pub struct Rebalance;

impl Trigger for Rebalance {
    fn announcement(&self) -> String {
        "Rebalance: a stalled consumer loses its partition".into()
    }

    fn takes_long(&self) -> bool {
        true
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            // If all consumers stalled at once, none could take over.
            let _alone = shop.turns.rebalance.lock().await;
            let request = Request {
                aim: Some(TargetedFault::Rebalance),
                action: Some(number),
                ..shop.own_request().await?
            };
            let order = shop.order(&request).await?.id;
            while shop.progress.is_in_flight(order) {
                tokio::time::sleep(RECONNECT_EVERY).await;
            }
            Ok(())
        })
    }
}

/// Stalls until another consumer has handled the event, and then goes on as if the event were still its own.
pub async fn lose_partition(shop: &Shop, bench: &mut Bench, consumer: u64, order: u64, delivery: &Delivery) {
    let text =
        format!("Consumer {} stalls with order {order} in hand, and is about to lose it.", consumer + 1);
    shop.feed.notice(NoticeKind::Fault, "rebalance", text);
    shop.health.set_stalled(consumer, true);
    shop.network.topic.stall(consumer, delivery);
    let until = Instant::now() + TAKEOVER_WAIT_MAX;
    let takeover = async {
        while shop.progress.handled(order) < LAST_VERSION && Instant::now() < until {
            sleep(TAKEOVER_LOOK_EVERY).await;
        }
    };
    let _ = bench.pause_until(takeover).await;
    shop.health.set_stalled(consumer, false);
    shop.handle_to_end(bench, order, &delivery.message).await;
    shop.acknowledge(bench, consumer, order, delivery).await;
    shop.network.topic.rejoin(consumer);
}
