//! Pauses a lock's holder between its read and its write, until its lease has expired and a second order has committed.

use std::sync::Arc;

use lab::shop::Action;
use tokio::sync::Notify;

use super::{Strike, Trigger, burst, check_settings, request_for};
use crate::shop::SystemError;
use crate::shop::breakpoints::Point;
use crate::shop::orders::Request;
use crate::shop::state::Shop;

pub struct PauseHolder;

impl Trigger for PauseHolder {
    fn announcement(&self) -> String {
        "Pause: a lock's holder outlasts its lease".into()
    }

    fn takes_long(&self) -> bool {
        true
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let mut name = shop.turns.scarce_product.lock().await;
            check_settings(shop, &Action::PauseHolder {})?;
            let product = burst::prepare_product(shop, &mut name).await?;
            let _no_restock = product.orders.read().await;
            let before = shop.stock_level(&name).await?;
            let raced =
                race(shop, request_for(shop, number, &name).await?, request_for(shop, number, &name).await?)
                    .await;
            burst::record_rise(shop, number, &name, before).await;
            raced
        })
    }
}

/// Both orders start at once, so that no switch comes between them.
async fn race(shop: &Arc<Shop>, mut holder: Request, mut successor: Request) -> Result<(), SystemError> {
    let pause = shop.breakpoints.set(*holder.id.insert(shop.progress.begin(None)), Point::AfterLeasedRead);
    let start = shop.breakpoints.set(*successor.id.insert(shop.progress.begin(None)), Point::BeforeLease);
    let began_us = shop.recorder.elapsed_us();
    let holder_ended = Notify::new();
    let first = async {
        let placed = shop.place(&holder, began_us).await;
        holder_ended.notify_one();
        placed
    };
    let second = async {
        let start_in_pause = async {
            tokio::select! {
                () = pause.reached() => {}
                () = holder_ended.notified() => {}
            }
            drop(start);
        };
        let (placed, ()) = tokio::join!(shop.place(&successor, began_us), start_in_pause);
        drop(pause);
        placed
    };
    let (first, second) = tokio::join!(first, second);
    first.and(second).map(drop)
}
