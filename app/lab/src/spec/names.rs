//! Names the tables, columns, states and actors that the engine records and the other layers look for.

// Tables.

/// The table of products, by what is left of each.
pub const STOCK: &str = "stock";
/// The table of accounts.
pub const ACCOUNTS: &str = "accounts";
/// The table in which the anomalies are shown.
pub const TEST: &str = "test";
/// The table of orders as they were placed and changed.
pub const ORDERS: &str = "orders";
/// The table of goods that a warehouse keeps for orders.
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
/// The table of how far each order has come, as its consumer knows.
pub const PROGRESS: &str = "progress";
/// The dead-letter queue, as the final read shows it.
pub const DEAD_LETTERS: &str = "dead_letters";
/// The table of charges.
pub const LEDGER: &str = "ledger";
/// The table of payments, where each is one row that says what became of it.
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
/// The column of an order in which the engine itself keeps which event the latest one replaced.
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
/// The column that keeps what a service's row said before.
pub const PREVIOUS_STATE: &str = "previous_state";

// What rows say.

/// What an unsent row of the outbox says in its column `state`.
pub const WAITS: &str = "waits";
/// What a sent row says there.
pub const SENT: &str = "sent";
/// The state of an outbox row that cannot be sent until it is repaired.
pub const PARKED: &str = "parked";
/// What a service's row says of a step that was taken.
pub const TAKEN: &str = "taken";
/// What it says of a step that the service refused.
pub const DECLINED: &str = "declined";
/// What a service's row says of a step that was taken back or must not be taken, and an order that came to nothing.
pub const CANCELLED: &str = "cancelled";
/// What a row says that it held before it was there.
pub const NOTHING: &str = "nothing";
/// What a saga says in the log until its order has ended.
pub const OPEN: &str = "open";
/// What an order says that was carried out.
pub const CONFIRMED: &str = "confirmed";
/// The status of an order that needs manual repair.
pub const NEEDS_A_PERSON: &str = "needs a person";

// Actors, steps and operations.

/// Who is named as the writer of what was there before the run.
pub const SETUP: &str = "setup";
/// What the names of relays begin with.
pub const RELAY: &str = "relay";
/// Who publishes where there is no database before the broker.
pub const PUBLISHER: &str = "publisher";
/// The consumer of the outbox lab, where there is only one.
pub const WAREHOUSE: &str = "warehouse";
/// The step that commits a transaction.
pub const COMMIT: &str = "commit";
/// What stands between a request and the number of its delivery, where a request came again and was written down as
/// another sale.
pub const TAKEN_UP_AGAIN: &str = "~";
/// The label of a pause, and of the mark by which a live run announces one.
pub const STANDS_STILL: &str = "paused";
/// The label of the mark where a machine is gone and the database has not noticed.
pub const UNNOTICED: &str = "machine down";
/// Why an invariant held that is known to break, where another order of the same steps is not what it takes.
pub const TAKES_MORE: &str = "the conditions to break it were not met";

/// The request that an operation carries out: itself, unless it was written for a later delivery of the request.
pub fn request_of(operation: &str) -> &str {
    operation.split_once(TAKEN_UP_AGAIN).map_or(operation, |(request, _)| request)
}

/// What the name of a checkout's coordinator begins with.
pub(crate) const COORDINATOR: &str = "coordinator";
/// The steps in which the coordinator calls a service.
pub(crate) const SERVED: [&str; 3] = ["reserve", "pay", "ship"];

/// Whether this is a step of a checkout's coordinator whose answer cannot be lost.
pub fn is_always_answered(actor: &str, step: &str) -> bool {
    actor.starts_with(COORDINATOR) && !SERVED.contains(&step)
}
