//! Holds the labels of the close-ups. A label has room for about three words.

use model::shop::{HeldEvent, StepKind, ViewChange};

use super::{EventName, FAILED, OVERWRITES, RETRY, SOLD_OUT, retries, writer};
use crate::words::dashboard::{many, number, texts};

texts! {
    SERVICE = "order service";
    BROKER = "broker";
    CONSUMER = "consumer";
    CONSUMERS = "consumers";

    ORDER = "an order";
    BUYER = "a buyer";
    READ = "read";
    WRITE = "write";
    MUTEX = "mutex";
    DATABASE = "database";
    LOCK = "lock";
    WAITED = "waited";
    TIME = "time";
    NO_BACKLOG = "no backlog";

    LOCK_SERVICE = "lock service";
    LEASE_HELD = "held";
    LEASE_EXPIRED = "expired";
    LEASE_RELEASED = "released";
    WOKE_UP = "paused too long";
    WRITES_LAST = "last, no lock";
    RETRIES = "retries";
    REJECTED = "rejected";

    PAYMENT = "payment (simulated)";
    TAKES_UNIT = "takes a unit, and commits";
    UNDO = "returns unit";
    NO_UNDO = "no undo";
    STRANDED = "unit stranded";
    RETURNED_TWICE = "returned twice";
    SERVICE_COMMITS = "by the service";
    UNSENT = "not sent yet";
    OPTIMISTIC_LOCKING = "optimistic locking";

    OWN_PARTITION = "the order's partition";
    ANY_PARTITION = "any partition";
    OTHER_KEYS = "other keys";
    OTHER_CONSUMERS = "other consumers";
    NOT_HELD_UP = "not held up";
    KAFKA_REMAINDER = "This shop divides the hashes into ranges. Kafka by default takes the remainder, hash\u{a0}%\u{a0}partitions, so a new partition moves most keys.";
    STALLED = "stalled";
    TOO_EARLY = "1st: too early";
    FROM_BUFFER = "3rd: v3 applied";
    TOO_OLD = "2nd: older, ignored";

    DEAD_LETTERS = "dead-letter queue";
    TAKEN_OUT = "taken out";
    REDRIVE = "redrive";
    APPLIED = "applied";
    APPLIED_AT_LAST = "applied at last";
    OTHERS_GO_ON = "others go on";

    CUSTOMER = "customer";
    REQUEST = "request";
    COMMITS_KEY = "commits with its key";
    KEY_IGNORED = "key ignored: second order";
    KNOWN_KEY = "key is known";

    FIRST_DELIVERY = "first delivery";
    SAME_EVENT = "the same event again";
    NEW_ID = "id is new";
    KNOWN_ID = "id is known";
    SHIPS = "ships";
    SHIPS_AGAIN = "ships again";
    CRASHES = "crashes";
    NOT_MARKED = "not marked as sent";
    SAME_ROW = "the same row";
    RESTARTED = "restarted";

    COMMIT = "1. commit";
    SAME_COMMIT = "same commit";
    THEN_CRASH = "2.\u{a0}crash";
    STORED = "a stored row";
    IN_MEMORY = "only in memory";
    NEVER_PUBLISHED = "3. publish: never happens";
    NO_EVENT = "no event";
    SENT_AGAIN = "sent by repair";
    NO_PARCEL = "no parcel";
    BROKER_CUT = "broker: cut off";
    BROKER_BACK = "broker: back";
    ROWS_WAIT = "outage: rows wait";
}

/// The end of a request that placed no order.
pub fn refusal(last: StepKind) -> &'static str {
    if last == StepKind::SoldOut { SOLD_OUT } else { FAILED }
}

/// The orders of a burst that have no trail.
pub fn undrawn(count: u64) -> String {
    format!("Not drawn: {} for the same row", many(count, "more buyer", "more buyers"))
}

/// The stock before a scene, and the units that its orders have taken, if that is known.
pub fn sold(first_amount: i64, sold: Option<usize>) -> String {
    sold.map_or_else(|| format!("had {first_amount}"), |sold| format!("had {first_amount}, sold {sold}"))
}

/// The requests that placed no order.
pub fn refused(count: usize) -> String {
    format!("{count} refused")
}

/// The values that a row has had.
pub fn history(values: impl Iterator<Item = String>) -> String {
    values.collect::<Vec<_>>().join(" \u{2192} ")
}

fn stock_row(amount: i64, version: Option<i64>) -> String {
    version.map_or_else(|| amount.to_string(), |version| format!("{amount}, version\u{a0}{version}"))
}

/// The stock row that a request has read.
pub fn read(amount: i64, version: Option<i64>) -> String {
    format!("read {}", stock_row(amount, version))
}

/// The stock row that a request has committed.
pub fn wrote(amount: i64, version: Option<i64>) -> String {
    format!("wrote {}", stock_row(amount, version))
}

/// A read or a write with the row's version, where there is little room.
pub fn at_version(step: &str, version: i64) -> String {
    format!("{step}, v{version}")
}

/// The lock, the mutex or the queue that protects a read.
pub fn passed(gate: &str) -> String {
    format!("with {gate}")
}

/// A write that has cost the stock this many updates.
pub fn overwrites(lost: i64) -> String {
    if lost == 1 { OVERWRITES.to_owned() } else { format!("{OVERWRITES} {lost} sales") }
}

/// An atomic update, and the amount that it left.
pub fn subtracted(amount: i64) -> String {
    format!("amount - 1 = {amount}")
}

/// The reason for a conflict.
pub fn outdated(version: i64) -> String {
    format!("version {version} is old")
}

/// A request's latest retry.
pub fn retry(count: u32) -> String {
    if count > 1 { retries(count) } else { RETRY.to_owned() }
}

/// An order's number with its product.
pub fn order_for(order: u64, product: &str) -> String {
    format!("#{order} {product}")
}

/// A writer, with the number of the scene's orders that it has finished.
pub fn writer_done(index: u8, done: usize) -> String {
    if done == 0 { writer(index) } else { format!("{}: {done} done", writer(index)) }
}

/// The products of a writer's queue.
pub fn queue_for(products: &[&str]) -> String {
    if products.is_empty() { "queue".to_owned() } else { format!("queue for {}", products.join(", ")) }
}

/// Names the slim chips in the hot product's queue.
pub fn hot_orders(count: usize, product: &str) -> String {
    format!("hot: {count} \u{d7} {product}")
}

/// The orders that a request found at its writer.
pub fn waited_behind(ahead: u32) -> String {
    format!("waited behind {ahead}")
}

/// The time from a request to its response.
pub fn duration(ms: u64) -> String {
    format!("{}\u{a0}ms", number(ms as f64))
}

/// The longest such time among several orders.
pub fn slowest(ms: u64) -> String {
    format!("within {}", duration(ms))
}

/// A lease in the lock service.
pub fn lease(token: i64, state: &str) -> String {
    format!("token {token}: {state}")
}

/// A party to a race, who has the number of its order.
pub fn buyer(order: u64) -> String {
    format!("Buyer {order}")
}

/// The note below a lease's holder.
pub fn token(token: i64) -> String {
    format!("has token {token}")
}

/// The fence, with the token to which a holder has raised it.
pub fn fence(is_on: bool, raised: Option<i64>) -> String {
    match raised {
        _ if !is_on => "no fence".to_owned(),
        Some(token) => format!("fence, now at {token}"),
        None => "fence".to_owned(),
    }
}

/// The reason why the fence stops a write.
pub fn older_token(token: i64, newer: i64) -> String {
    format!("token {token} < {newer}")
}

/// A version of an order.
pub fn version(version: u8) -> String {
    format!("v{version}")
}

/// One of an order's commits.
pub fn commit(event: EventName) -> String {
    format!("{}, v{}", event.status(), event.version)
}

/// A row of the inbox.
pub fn event_id(event: EventName) -> String {
    HeldEvent::new(event.order, event.version.into()).event
}

/// The first or the second of two writes to the view.
pub fn view_write(is_second: bool, ViewChange { from, to, .. }: ViewChange) -> String {
    let turn = if is_second { "2nd" } else { "1st" };
    if to < from { format!("{turn}: overwrites v{from}") } else { format!("{turn}: v{to} applied") }
}

/// The state of an event in the buffer, while the view needs the version `next`.
pub fn gap(next: u8, buffered: u8) -> String {
    if next < buffered { super::missing(next) } else { format!("v{buffered} is next") }
}

/// The note that an event leaves in the buffer.
pub fn waited_in_buffer(version: u8) -> String {
    format!("v{version} waited")
}

/// The title of a partition, whose number is known once it has an event.
pub fn partition(number: Option<u8>, is_new: bool) -> String {
    let name = number.map_or_else(|| "partition".to_owned(), |number| super::partition(number.into()));
    if is_new { format!("new {name}") } else { name }
}

/// The size of the topic, before or after it has grown.
pub fn partitions(count: u8, is_after: bool) -> String {
    format!("{}: {count} ranges", if is_after { "now" } else { "before" })
}

/// The partitions in which the drawn order has no event.
pub fn other_partitions(count: u8) -> String {
    many(count.into(), "other partition", "other partitions")
}

/// The hash of an order's key, from 0 to 99.
pub fn key_hash(hash: u8) -> String {
    format!("key hash {hash}")
}

/// The hashes of one of `count` partitions, which divide the range from 0 to 99 evenly.
pub fn hash_range(partition: u8, count: u8) -> String {
    let (partition, count) = (u32::from(partition), u32::from(count.max(1)));
    format!("is in {}\u{2013}{}", 100 * partition / count, (100 * (partition + 1)).div_ceil(count) - 1)
}

/// The deliveries in which an event could not be read.
pub fn failures(count: usize) -> String {
    if count == 1 { "failed once".to_owned() } else { format!("failed {count} times") }
}

/// The cost of a dead letter.
pub fn not_shipped(order: u64) -> String {
    format!("no parcel for #{order}")
}

/// A request on its way to the service. It has a key whether or not the service checks keys.
pub fn purchase(product: &str, is_retry: bool) -> String {
    format!("1 {product}, {} key", if is_retry { "same" } else { "new" })
}

/// The response that reaches a customer.
pub fn response(order: u64) -> String {
    format!("response: #{order}")
}

/// The row of an idempotency key.
pub fn stored_key(order: u64) -> String {
    format!("key of #{order}")
}

/// The events of an order whose publish failed.
pub fn lost_in_outage(count: usize) -> String {
    format!("outage: {count} lost")
}

/// The events of an order that the broker has got after its outage.
pub fn sent_afterwards(count: usize) -> String {
    format!("later: {count} sent")
}

/// An event that has reached the broker.
pub fn sent(event: EventName) -> String {
    format!("{}: sent", event.status())
}

/// An order that has no row in the view.
pub fn missing_order(order: u64) -> String {
    format!("#{order} is missing")
}
