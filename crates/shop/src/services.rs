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
//! Each protection has a switch on the dashboard, and all but partitioning have a file in [`protections`]:
//!
//! | protection | where it acts | what goes wrong without it |
//! |---|---|---|
//! | idempotency key | `orders`, before the stock is touched | A retried request orders twice. |
//! | a lock or a check on the stock | `orders`, around the stock's read and write | Two orders take the same unit. |
//! | outbox | `orders`, in each transaction; then `relay` | An event is lost after its commit. |
//! | partition by key | the broker; an event's key is its order | One order's events overtake each other. |
//! | inbox | `consumer`, first in its transaction | A second delivery ships again. |
//! | buffer | `consumer`, after the inbox | An early event takes effect too soon. |
//! | version check | `consumer`, when it writes the view | A late event sets the view back. |
//! | saga | `consumer`, for "cancelled" | A cancelled order keeps its unit. |
//!
//! The buffer and the version check share the switch `ordering`. Choosing the buffer turns the version check on too.
//!
//! Four things recur in these files:
//!
//! - `ctx` is a connection to the database and the broker, which records each step in the journal. All its statements
//!   are real. The payment provider and the carrier are simulated.
//! - `points` are the named [`points`], such as "before the ack", at which the dashboard can stop or crash a service. The
//!   services do not know what happens there. A point returns at once unless a fault is aimed at the order, so a reader
//!   can skip those calls.
//! - A *pin* keeps the protections as they are. A switch on the dashboard waits until the operations in progress have
//!   dropped their pins, so no transaction runs half with a protection and half without.
//! - `journal`, `progress` and `health` take the reports of what a service has done. A consumer also asks them three
//!   questions: whether the carrier is down, which version of an order was acknowledged, and whether a saga has begun.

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
