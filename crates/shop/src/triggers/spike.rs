//! Lets more background customers arrive at once.

use std::sync::Arc;

use futures::future::join_all;
use model::shop::SPIKE_CUSTOMERS;

use super::Strike;
use crate::traffic::customers::Customers;

pub(super) fn strike(customers: Arc<Customers>) -> Strike {
    Strike::new(format!("Spike: {SPIKE_CUSTOMERS} more customers at once"), |press| async move {
        let arrivals = (0..SPIKE_CUSTOMERS).map(|_| customers.add(press.number));
        let outcomes = join_all(arrivals).await;
        outcomes.into_iter().collect()
    })
    .taking_long()
}
