//! The shop as a company would write it: an order service, a relay and consumers.
//!
//! An order becomes a shipment in three steps. Each has one file, which reads from top to bottom.
//!
//! 1. [`orders`] takes a unit from the stock and inserts the order, in one transaction. The order is now "placed". Two
//!    more transactions make it "paid" and "shipped". Each of the three also writes an event into the outbox.
//! 2. [`relay`] reads the outbox, publishes the events to the broker, and marks them as sent.
//! 3. [`consumer`] takes each event from the broker, and updates the order's row in `order_view`. For "shipped", it also
//!    inserts the shipment. It commits, and then acknowledges the event.
//!
//! Each protection has a file in [`protections`], and a switch on the dashboard:
//!
//! | protection | where it acts | what goes wrong without it |
//! |---|---|---|
//! | idempotency key | `orders`, before the stock is touched | A retried request orders twice. |
//! | a lock or a check on the stock | `orders`, around the stock's read and write | Two orders take the same unit. |
//! | outbox | `orders`, in each transaction; then `relay` | An event is lost after its commit. |
//! | partition by key | the broker | One order's events overtake each other. |
//! | inbox | `consumer`, first in its transaction | A second delivery ships again. |
//! | buffer | `consumer`, after the inbox | An early event takes effect too soon. |
//! | version check | `consumer`, when it writes the view | A late event sets the view back. |
//! | saga | `consumer`, for "cancelled" | A cancelled order keeps its unit. |
//!
//! All statements are real. An [`ActorContext`](lab_runner::context::ActorContext), always called `ctx`, is a connection
//! to the database and the broker that records each step in the journal. The payment provider and the carrier are
//! simulated.
//!
//! The services know no fault. They pass the named [`points`], such as "before the ack", at which the dashboard can stop
//! or crash them. When nothing is aimed at an order, a point returns at once, so a reader can skip those calls. The same
//! holds for calls of `journal`, `progress` and `health`, which report what a service has done.

pub(crate) mod broker;
pub(crate) mod connections;
pub(crate) mod consumer;
pub(crate) mod orders;
mod placement;
pub(crate) mod points;
pub(crate) mod protections;
pub(crate) mod relay;
pub(crate) mod request;
mod stock;
