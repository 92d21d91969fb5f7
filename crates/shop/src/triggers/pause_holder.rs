//! Pauses a lock's holder between its read and its write, until its lease has expired and a second order has committed.

use std::sync::Arc;

use tokio::sync::Notify;

use super::Strike;
use crate::faults::breakpoints::{Breakpoints, Point};
use crate::state::error::ShopError;
use crate::state::progress::Progress;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::{PlannedOrder, Storefront};

pub(super) fn strike(
    inventory: Arc<Inventory>,
    progress: Arc<Progress>,
    breakpoints: Arc<Breakpoints>,
) -> Strike {
    Strike::new("Pause: a lock's holder outlasts its lease", |press| async move {
        let mut name = inventory.reserve_scarce().await;
        press.check_settings()?;
        let product = inventory.prepare_scarce(&mut name).await?;
        let _no_restock = product.orders.read().await;
        let requests = [press.request(Some(&name)).await?, press.request(Some(&name)).await?];
        let racing = race(&press.storefront, &progress, &breakpoints, requests);
        press.record_rise(&name, racing).await?
    })
    .taking_long()
}

/// Places two orders. The successor asks for the lease once the holder is paused, and the holder goes on when the
/// successor has its response. Both orders start at once, so that no switch comes between them.
async fn race(
    storefront: &Arc<Storefront>,
    progress: &Progress,
    breakpoints: &Breakpoints,
    [mut holder, mut successor]: [PlannedOrder; 2],
) -> Result<(), ShopError> {
    let holder_id = progress.begin(None);
    holder.id = Some(holder_id);
    let pause = breakpoints.set(holder_id, Point::AfterLeasedRead);

    let successor_id = progress.begin(None);
    successor.id = Some(successor_id);
    let start = breakpoints.set(successor_id, Point::BeforeLease);

    let holder_ended = Notify::new();
    let first = async {
        let placed = storefront.place(&holder).await;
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
        let (placed, ()) = tokio::join!(storefront.place(&successor), start_in_pause);
        drop(pause);
        placed
    };
    let (first, second) = tokio::join!(first, second);
    first.and(second).map(drop)
}
