//! Stalls the consumer that has received an order's second event.

use std::sync::Arc;
use std::time::Duration;

use lab::shop::NoticeKind;

use super::{Strike, Trigger, aim};
use crate::bench::Bench;
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;

/// How long a slow consumer stalls.
const STALL: Duration = Duration::from_secs(2);
/// One slow consumer follows another after this, so that other consumers are free to overtake it.
const STALLS_APART: Duration = Duration::from_millis(2_200);

pub struct SlowConsumer;

impl Trigger for SlowConsumer {
    fn announcement(&self) -> String {
        "Slow consumer".into()
    }

    fn takes_long(&self) -> bool {
        true
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let mut next = shop.turns.next_stall.lock().await;
            tokio::time::sleep_until(*next).await;
            aim(shop, number, Some(TargetedFault::Stall)).await?;
            *next = tokio::time::Instant::now() + STALLS_APART;
            Ok(())
        })
    }
}

/// The consumer's side of the fault.
pub async fn stall(shop: &Shop, bench: &mut Bench, consumer: u64, order: u64) {
    let text =
        format!("Consumer {} stalls for {} s with order {order} in hand.", consumer + 1, STALL.as_secs());
    shop.feed.notice(NoticeKind::Fault, "slow-consumer", text);
    shop.health.set_stalled(consumer, true);
    let _ = bench.pause(STALL).await;
    shop.health.set_stalled(consumer, false);
}
