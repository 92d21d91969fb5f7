//! Describes a request to the order service.

use std::sync::Arc;
use std::time::Duration;

use model::shop::OrderRequest;

use crate::services::points::OrderPoints;
use crate::state::products::Product;

/// A request for one unit of one product.
pub(crate) struct Request<'a> {
    /// The id that the order gets if it is placed.
    pub id: u64,
    pub body: &'a OrderRequest,
    /// The `Idempotency-Key` header.
    pub key: Option<&'a str>,
    pub product: &'a Product,
    /// Why the product was not on sale when the request arrived. A retry still gets its stored response.
    pub not_on_sale: Option<&'static str>,
    /// The client's number. Successive clients go to the service's replicas in turn.
    pub client: u64,
    /// The time of arrival on the journal's clock.
    pub arrived_us: u64,
    /// How long the payment check takes. `None` stands for the shop's setting at the time of the check.
    pub payment_check: Option<Duration>,
    pub course: Course,
    /// The time that the payment and the packing each take.
    pub between_versions: Duration,
    pub points: Arc<dyn OrderPoints>,
}

/// What the simulated payment provider and warehouse do with an order once it is placed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Course {
    PaidAndShipped,
    /// The order waits for the warehouse for as long as the shop runs.
    StaysPaid,
    PaymentDeclined,
}
