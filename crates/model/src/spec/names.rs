//! Names the tables, columns, states and actors that the engine records and the other layers look for.

// Tables.

/// The table of products and their remaining units.
pub const STOCK: &str = "stock";
/// The table of accounts.
pub const ACCOUNTS: &str = "accounts";
/// The table in which the anomalies are shown.
pub const TEST: &str = "test";
/// The table of orders as they were placed and changed.
pub const ORDERS: &str = "orders";
/// The table of goods that are reserved for orders.
pub const RESERVATIONS: &str = "reservations";
/// The table of parcels.
pub const PARCELS: &str = "parcels";
/// The table of a coordinator's log.
pub const SAGAS: &str = "sagas";
/// The table of orders as readers see them.
pub const VIEW: &str = "order_view";
/// The simulated API from which a consumer fetches an order's current state. It is not in the database.
pub const SOURCE: &str = "source";
/// The table of events that wait for their predecessors.
pub const BUFFER: &str = "buffer";
/// The table in which a consumer records each order's latest processed event.
pub const PROGRESS: &str = "progress";
/// The dead-letter queue, as the final read shows it.
pub const DEAD_LETTERS: &str = "dead_letters";
/// The table of charges.
pub const LEDGER: &str = "ledger";
/// The table with one row for each payment, which holds its amount or state.
pub const PAYMENTS: &str = "payments";
/// The payment provider's ledger.
pub const CHARGES: &str = "charges";
/// The table of messages and commands that were handled.
pub const INBOX: &str = "inbox";
/// The table of messages that wait to be sent.
pub const OUTBOX: &str = "outbox";
/// The table of shipments.
pub const SHIPMENTS: &str = "shipments";

// Columns, and fields of events.

/// The column of an order that holds the id of its latest event, and of a shipment that holds the id of its event.
pub const EVENT: &str = "event";
/// The column of an order in which the database records the event that the latest one replaced.
pub const PREVIOUS_EVENT: &str = "previous_event";
/// The column of an order, and of its row in the outbox, that counts the order's events.
pub const REVISION: &str = "revision";
/// The column with a row's id, in the order in which the database assigned the ids.
pub const PLACE: &str = "place";
/// The column of the view, and the field of an event, that holds the time by its sender's clock, in microseconds.
pub const STAMP: &str = "stamp_us";
/// The field with an event's source version, where that differs from its position because the source restarted its
/// numbering.
pub const SOURCE_VERSION: &str = "source_version";
/// The column of the view, and the field of an order's full state, that counts the order's events.
pub const STEPS: &str = "steps";
/// The column with the previous state of a service's row.
pub const PREVIOUS_STATE: &str = "previous_state";

// States and statuses.

/// The state of an unsent outbox row.
pub const WAITS: &str = "waits";
/// The state of a sent outbox row.
pub const SENT: &str = "sent";
/// The state of an outbox row that cannot be sent until it is repaired.
pub const PARKED: &str = "parked";
/// The state of a step that a service has done.
pub const TAKEN: &str = "taken";
/// The state of a step that a service has refused.
pub const DECLINED: &str = "declined";
/// The state of a step that was compensated or must not run, and the status of an order that was undone.
pub const CANCELLED: &str = "cancelled";
/// The previous state of a row that did not exist.
pub const NOTHING: &str = "nothing";
/// The state of a saga in the log until its order has ended.
pub const OPEN: &str = "open";
/// The status of a completed order.
pub const CONFIRMED: &str = "confirmed";
/// The status of an order that needs manual repair.
pub const NEEDS_A_PERSON: &str = "needs a person";

// Actors, steps and operations.

/// The operation that is named as the writer of the initial rows.
pub const SETUP: &str = "setup";
/// The prefix of the relays' names.
pub const RELAY: &str = "relay";
/// The actor that publishes in scenarios without a database before the broker.
pub const PUBLISHER: &str = "publisher";
/// The consumer of the outbox lab, where there is only one.
pub const WAREHOUSE: &str = "warehouse";
/// The step that commits a transaction.
pub const COMMIT: &str = "commit";
/// The step that publishes a message.
pub(crate) const PUBLISH: &str = "publish";
/// The step in which a service returns from its work on an order. It is taken only where a fault crashes the service
/// there, and the service's n-th operation is its n-th occurrence.
pub const RETURN: &str = "return";
/// Separates a request's id from the number of its delivery, if the request was carried out again as another operation.
pub const REPEAT_SEPARATOR: &str = "~";
/// The reason why an invariant held that is known to break, if breaking it takes more than another interleaving.
pub const CONDITIONS_NOT_MET: &str = "the conditions to break it were not met";

/// Returns the request that an operation carries out: its id without the number of a repeat.
pub fn request_of(operation: &str) -> &str {
    operation.split_once(REPEAT_SEPARATOR).map_or(operation, |(request, _)| request)
}

/// The prefix of the names of a checkout's coordinators.
pub(crate) const COORDINATOR: &str = "coordinator";
/// The steps in which the coordinator calls a service.
pub(crate) const SERVICE_CALL_STEPS: [&str; 3] = ["reserve", "pay", "ship"];

/// Whether this is a coordinator's step whose response cannot be lost.
pub fn is_always_answered(actor: &str, step: &str) -> bool {
    actor.starts_with(COORDINATOR) && !SERVICE_CALL_STEPS.contains(&step)
}
