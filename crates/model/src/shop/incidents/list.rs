//! Lists the incidents, with their cases and the fixes on offer.

use super::{Case, Choice, Incident, Scope};
use crate::shop::{Action, AnomalyKind, DEAD_LETTERS, Process, Protection};
use crate::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

/// The incidents, in teaching order.
pub static INCIDENTS: [Incident; 3] = [
    Incident {
        name: "two-parcels",
        title: "Two parcels",
        about: "A customer bought one item, and two arrived.",
        source: "Support ticket",
        ticket: |it| {
            format!(
                "I bought one {}, and two arrived. My confirmation says order {}.",
                it.product, it.order_id
            )
        },
        hint: "Look at `shipments`: do the two parcels belong to one order? If not, compare the keys in `orders`.",
        tables: &[ORDERS, SHIPMENTS],
        is_healthy: |outcome| outcome.parcels == 1,
        report: |outcome| format!("the next customer bought one item, and got {}", parcels(outcome.parcels)),
        scope: Scope::Orders,
        choices: &[&INBOX, &IDEMPOTENCY_KEYS, &OPTIMISTIC_LOCKING],
        cases: &[
            Case {
                fault: Action::LoseResponse {},
                orders: 2,
                fix: &IDEMPOTENCY_KEYS,
                anomaly: Some(AnomalyKind::DuplicateOrders),
                reason: "Two orders have one `request_key`: the response was lost, and the customer's app retried. \
                         Each order has its own events, so an inbox sees no duplicate.",
                query: concat!(
                    "select id from orders\n",
                    "where request_key in (\n",
                    "  select request_key from orders\n",
                    "  group by request_key having count(*) > 1);"
                ),
                scene: "retried-request",
            },
            Case {
                fault: Action::Duplicate {},
                orders: 1,
                fix: &INBOX,
                anomaly: Some(AnomalyKind::DoubleShipments),
                reason: "One order has two shipments from the same event, which was delivered twice. \
                         There was only one request, so its idempotency key changes nothing.",
                query: concat!("select order_id from shipments\n", "group by order_id having count(*) > 1;"),
                scene: "second-delivery",
            },
        ],
    },
    Incident {
        name: "still-paid",
        title: "Still paid",
        about: "An order's page says \u{201c}paid\u{201d}, and never moves on to \u{201c}shipped\u{201d}.",
        source: "Support ticket",
        ticket: |it| {
            format!(
                "I sent a friend a {}. Order {} still says \u{2018}paid\u{2019}. Has it shipped?",
                it.product, it.order_id
            )
        },
        hint: "Follow the event \u{201c}shipped\u{201d}. Did it make a parcel in `shipments`? Is it in `dead_letters`? Or is it nowhere?",
        tables: &[ORDERS, VIEW, SHIPMENTS, DEAD_LETTERS],
        is_healthy: |outcome| outcome.shown == "shipped" && outcome.parcels == 1,
        report: |outcome| {
            format!(
                "the next order shows \u{201c}{}\u{201d}, and has {}",
                outcome.shown,
                parcels(outcome.parcels)
            )
        },
        scope: Scope::Orders,
        choices: &[&VERSION_CHECK, &REDRIVE, &OUTBOX],
        cases: &[
            Case {
                fault: Action::Crash { target: Process::Service },
                orders: 1,
                fix: &OUTBOX,
                anomaly: Some(AnomalyKind::LostEvents),
                reason: "The order is shipped, but has no parcel and no dead letter, so no consumer got the event. \
                         The service crashed between its commit and its publish.",
                query: concat!(
                    "select id from orders\n",
                    "where status = 'shipped'\n",
                    "  and id not in (select order_id from shipments)\n",
                    "  and id not in (select order_id from dead_letters);"
                ),
                scene: "dual-write",
            },
            Case {
                fault: Action::Reorder {},
                orders: 1,
                fix: &VERSION_CHECK,
                anomaly: Some(AnomalyKind::StaleViews),
                reason: "The parcel exists, so a consumer did handle \u{201c}shipped\u{201d}. \
                         \u{201c}Paid\u{201d} arrived after it, and set the view back to version 2.",
                query: concat!(
                    "select id from orders\n",
                    "join order_view on order_id = id\n",
                    "where order_view.version < orders.version;"
                ),
                scene: "late-event",
            },
            Case {
                fault: Action::Poison {},
                orders: 1,
                fix: &REDRIVE,
                anomaly: None,
                reason: "The event \u{201c}shipped\u{201d} is in `dead_letters`, so it was published. \
                         The consumer failed on each delivery, and the event was set aside.",
                query: "select order_id from dead_letters;",
                scene: "dead-letter",
            },
        ],
    },
    Incident {
        name: "wrong-count",
        title: "The wrong count",
        about: "The shelf and the database disagree about a product.",
        source: "Ticket from the warehouse",
        ticket: |it| {
            format!(
                "I counted {} units of the {} on the shelf, and your stock has another number.",
                it.on_shelf, it.product
            )
        },
        hint: "Is the product's `amount` in `stock` too high or too low? Then filter `orders` by the product.",
        tables: &[STOCK, ORDERS],
        is_healthy: |outcome| outcome.taken == outcome.parcels,
        report: |outcome| match outcome.taken {
            0 => format!("the shop sent {}, and the stock ended where it began", parcels(outcome.parcels)),
            taken => format!("the shop sent {}, and the stock fell by {taken}", parcels(outcome.parcels)),
        },
        scope: Scope::Products,
        choices: &[&COMPENSATION, &IDEMPOTENCY_KEYS, &OPTIMISTIC_LOCKING],
        cases: &[
            Case {
                fault: Action::Burst { clients: Some(2) },
                orders: 2,
                fix: &OPTIMISTIC_LOCKING,
                anomaly: Some(AnomalyKind::LostUpdates),
                reason: "The stock is too high: it fell by less than was sold. \
                         Two of the product's orders read the same amount, and the second write replaced the first.",
                query: concat!(
                    "select product from stock\n",
                    "where supplied - amount < (\n",
                    "  select count(*) from orders\n",
                    "  where orders.product = stock.product\n",
                    "    and status <> 'cancelled');"
                ),
                scene: "lost-update",
            },
            Case {
                fault: Action::DeclinePayment {},
                orders: 1,
                fix: &COMPENSATION,
                anomaly: Some(AnomalyKind::StrandedUnits),
                reason: "The stock is too low, beside a cancelled order. \
                         That order took its unit before its payment was declined, and nothing gave the unit back.",
                query: concat!(
                    "select product from stock\n",
                    "where supplied - amount > (\n",
                    "  select count(*) from orders\n",
                    "  where orders.product = stock.product\n",
                    "    and status <> 'cancelled');"
                ),
                scene: "compensation",
            },
        ],
    },
];

static INBOX: Choice = Choice {
    name: "inbox",
    cause: "An event was handled twice.",
    button: "Deploy an inbox",
    deployed: "With the inbox",
    protection: Some(Protection::Dedup),
};

static IDEMPOTENCY_KEYS: Choice = Choice {
    name: "idempotency-keys",
    cause: "A request was sent twice.",
    button: "Deploy idempotency keys",
    deployed: "With idempotency keys",
    protection: Some(Protection::Requests),
};

static OPTIMISTIC_LOCKING: Choice = Choice {
    name: "optimistic-locking",
    cause: "Two orders raced for the stock.",
    button: "Deploy optimistic locking",
    deployed: "With optimistic locking",
    protection: Some(Protection::Stock),
};

static VERSION_CHECK: Choice = Choice {
    name: "version-check",
    cause: "A late event overwrote a newer one.",
    button: "Deploy a version check",
    deployed: "With the version check",
    protection: Some(Protection::Ordering),
};

static REDRIVE: Choice = Choice {
    name: "redrive",
    cause: "The consumer failed on an event.",
    button: "Fix the consumer, and redrive",
    deployed: "After the redrive",
    protection: None,
};

static OUTBOX: Choice = Choice {
    name: "outbox",
    cause: "An event was never published.",
    button: "Deploy an outbox",
    deployed: "With the outbox",
    protection: Some(Protection::Publishing),
};

static COMPENSATION: Choice = Choice {
    name: "compensation",
    cause: "An order failed, and kept its unit.",
    button: "Deploy a compensation",
    deployed: "With the compensation",
    protection: Some(Protection::Compensation),
};

fn parcels(count: i64) -> String {
    match count {
        0 => "no parcel".to_owned(),
        1 => "1 parcel".to_owned(),
        _ => format!("{count} parcels"),
    }
}
