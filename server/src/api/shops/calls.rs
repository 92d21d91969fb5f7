//! Declares the parameters, responses and limits of the calls on shops.

use axum::http::Method;
use axum::routing::{delete, get, patch, post};
use model::shop::{
    CUSTOMER_CHARS_MAX, HELD_ORDERS_MAX, IDEMPOTENCY_KEY_BYTES_MAX, RESULT_ORDERS_MAX, RESULTS_KEPT, Setting,
    TABLE_ROWS_MAX, TRACED_TRIGGERS,
};
use shop::{ORDERS_IN_FLIGHT_MAX, OUTBOX_DEPTH_MAX, SHOPS_MAX, UNWATCHED_MAX};

use super::act_text::ACT_TEXT;
use super::owners::{GUEST_ORDERS_PER_S_MAX, GUEST_SHOPS_MAX, GUESTS_ORDERS_PER_S_MAX, PROGRAMS_SHOPS_MAX};
use super::{
    FLAG, OWNER, SHOPS, TABLE_ROWS_DEFAULT, WRONG_ONLY, act, change, create, evidence, examples, feed, held,
    order, result, show, stop, table, trace,
};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::api::feed::CLIENT_MESSAGE_BYTES_MAX;
use crate::api::feed::socket::SILENCE_MAX;
use crate::api::rate_limit;
use crate::support::limits::FEEDS_MAX;

const STATUS: Content = json("SystemStatus", None);
const TOKEN: (&str, &str) =
    ("interleave-run-token", "The owner's token, for programs; browsers get it as a cookie.");
const IS_OWNER: (&str, &str) =
    (OWNER, "`true` if this caller may trigger, switch, reset and stop; else `false`.");

const ALL_TRAFFIC: Limit = Limit {
    name: "background orders a second over all systems",
    max: Setting::OrdersPerS.max(),
    text: "More are refused: system-limit.",
};
const GUEST_TRAFFIC: Limit = Limit {
    name: "background orders a second on a guest's system",
    max: GUEST_ORDERS_PER_S_MAX,
    text: "More are refused: system-limit.",
};
const GUESTS_TRAFFIC: Limit = Limit {
    name: "background orders a second over all guests' systems",
    max: GUESTS_ORDERS_PER_S_MAX,
    text: "The rest is left to the teacher.",
};

/// `POST /systems`.
pub const CREATE: Call = Call {
    id: "createSystem",
    method: Method::POST,
    path: SHOPS,
    summary: "Start a system: the dashboard's shop",
    text: "Every field is optional, and an empty body counts as {}: all protections on, 20 orders a second, SQLite and the \
           embedded broker. The caller gets the owner's token; only a shared server asks for it. A system does not outlive \
           its server.",
    query: &[
        Parameter {
            name: "standby",
            text: "With 1, the system leaves the teacher's watchers where they are until it gets a trigger or plays a scene. At \
               a guest's limit, it replaces that guest's standby system that has been unwatched for the longest.",
            takes: ParameterType::Name(FLAG),
        },
        Parameter {
            name: "preview",
            text: "With 1, the system is the home page's: it has the default engines and traffic with random faults, counts for \
               no owner, and stops after 30 s without a watcher or a request, unless it is kept. Other engines or traffic are refused.",
            takes: ParameterType::Name(FLAG),
        },
    ],
    body: Some(json("SystemSettings", Some(examples::SETTINGS))),
    answers: &[SuccessResponse {
        status: 201,
        text: "The system runs.",
        headers: &[("Location", "The system's address."), TOKEN, IS_OWNER],
        content: Some(STATUS),
    }],
    refusals: &[
        "bad-body",
        "not-json",
        "too-large",
        "broken-body",
        "engine-missing",
        "engine-unreachable",
        "no-room",
        "flood",
        "system-limit",
    ],
    limits: &[
        Limit {
            name: "systems",
            max: SHOPS_MAX as u64,
            text: "One place is reserved for the teacher. More are refused: system-limit.",
        },
        Limit {
            name: "previews",
            max: shop::PREVIEWS_MAX as u64,
            text: "They take none of the systems' places.",
        },
        Limit {
            name: "systems of one guest",
            max: GUEST_SHOPS_MAX as u64,
            text: "More are refused: system-limit.",
        },
        Limit {
            name: "systems of all guests' programs that keep no cookies",
            max: PROGRAMS_SHOPS_MAX as u64,
            text: "They count as one session.",
        },
        ALL_TRAFFIC,
        GUEST_TRAFFIC,
        GUESTS_TRAFFIC,
        Limit {
            name: "systems and runs started at once in a session",
            max: rate_limit::BURST as u64,
            text: "After that, one a second; more are refused: flood.",
        },
        Limit {
            name: "seconds without a watcher or a request",
            max: UNWATCHED_MAX.as_secs(),
            text: "Then the system is stopped.",
        },
    ],
    handler: || post(create),
};

/// `GET /systems/{id}`.
pub const SHOW: Call = Call {
    id: "getSystem",
    method: Method::GET,
    path: "/api/v1/systems/{id}",
    summary: "A system's settings, counters, gauges and anomalies",
    text: "With traffic at 0 and `idle` true, the anomalies agree with the tables. In this call and all others, the id \
           `teacher` names the teacher's system on a shared server that was last created, triggered or played on: \
           /api/v1/systems/teacher.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The status.",
        headers: &[IS_OWNER],
        content: Some(json("SystemStatus", Some(examples::STATUS))),
    }],
    refusals: &["no-such-system"],
    limits: &[],
    handler: || get(show),
};

/// `PATCH /systems/{id}`.
pub const CHANGE: Call = Call {
    id: "changeSystem",
    method: Method::PATCH,
    path: "/api/v1/systems/{id}",
    summary: "Switch protections or change the traffic",
    text: "Fields that are left out keep their values. A switch takes effect once the operations in flight at its stage have \
           ended, and the call returns then.",
    query: &[],
    body: Some(json("SystemPatch", Some(examples::PATCH))),
    answers: &[ok("The change is in force.", STATUS)],
    refusals: &[
        "no-such-system",
        "not-yours",
        "bad-body",
        "not-json",
        "too-large",
        "broken-body",
        "system-limit",
        "system-busy",
        "engine-unreachable",
        "system-unavailable",
    ],
    limits: &[ALL_TRAFFIC, GUEST_TRAFFIC, GUESTS_TRAFFIC],
    handler: || patch(change),
};

/// `POST /systems/{id}/actions`.
pub const ACT: Call = Call {
    id: "triggerSystem",
    method: Method::POST,
    path: "/api/v1/systems/{id}/actions",
    summary: "Trigger a race, a fault, a flash sale or a reset",
    text: ACT_TEXT.as_str(),
    query: &[],
    body: Some(json("SystemAction", Some(examples::ACTION))),
    answers: &[SuccessResponse {
        status: 202,
        text: "The trigger was accepted. `idle` is false until its effects have settled, and `action` is the \
               number of its result.",
        headers: &[],
        content: Some(json("SystemAccepted", None)),
    }],
    refusals: &[
        "no-such-system",
        "not-yours",
        "bad-body",
        "not-json",
        "too-large",
        "broken-body",
        "not-possible",
        "system-busy",
        "system-unavailable",
    ],
    limits: &[
        Limit {
            name: "orders whose events are held",
            max: HELD_ORDERS_MAX as u64,
            text: "More are refused: not-possible.",
        },
        Limit {
            name: "orders in a replay",
            max: model::shop::REPLAY_ORDERS_MAX as u64,
            text: "Beyond that, the result's `truncated` is true.",
        },
        Limit {
            name: "partitions",
            max: model::shop::PARTITIONS_MAX,
            text: "More are refused: not-possible.",
        },
    ],
    handler: || post(act),
};

/// `GET /systems/{id}/actions/{action}`.
pub const RESULT: Call = Call {
    id: "getSystemActionResult",
    method: Method::GET,
    path: "/api/v1/systems/{id}/actions/{action}",
    summary: "A trigger's result: its orders, their anomalies and their rows",
    text: "Poll until `settled` is true. An outage or a flash sale goes on collecting orders while `ongoing` is true. \
           The result of `restore` has the orders of the outage that it ends.",
    query: &[],
    body: None,
    answers: &[ok("The result so far.", json("SystemActionResult", Some(examples::RESULT)))],
    refusals: &["no-such-system", "no-such-path"],
    limits: &[
        Limit {
            name: "results",
            max: RESULTS_KEPT as u64,
            text: "Older ones, and those from before a reset, are gone: no-such-path.",
        },
        Limit {
            name: "orders in a result",
            max: RESULT_ORDERS_MAX as u64,
            text: "Beyond that, `truncated` is true.",
        },
    ],
    handler: || get(result),
};

/// `GET /systems/{id}/traces/{order_id}`.
pub(in crate::api) const TRACE: Call = Call {
    id: "getSystemTrace",
    method: Method::GET,
    path: "/api/v1/systems/{id}/traces/{order_id}",
    summary: "The steps of one order, from its request to its rows",
    text: "Each step comes from the journal. The first 64 orders of a trigger also have their SQL. \
           While a feed has `flow=1`, the other orders of the last 30 s have steps too, up to 2,000 orders.",
    query: &[],
    body: None,
    answers: &[ok("The steps so far.", json("SystemTrace", Some(examples::TRACE)))],
    refusals: &["no-such-system", "no-such-path"],
    limits: &[Limit {
        name: "triggers whose orders have a trace",
        max: TRACED_TRIGGERS as u64,
        text: "Those of older triggers are gone: no-such-path.",
    }],
    handler: || get(trace),
};

/// `GET /systems/{id}/held`.
pub(in crate::api) const HELD: Call = Call {
    id: "getSystemHeld",
    method: Method::GET,
    path: "/api/v1/systems/{id}/held",
    summary: "The events that wait for a deliver or a release",
    text: "All are released after five minutes without a hold or a delivery.",
    query: &[],
    body: None,
    answers: &[ok("The held events.", json("SystemHeld", Some(examples::HELD)))],
    refusals: &["no-such-system"],
    limits: &[],
    handler: || get(held),
};

/// `GET /systems/{id}/broker`.
pub(in crate::api) const BROKER: Call = Call {
    id: "getSystemBroker",
    method: Method::GET,
    path: "/api/v1/systems/{id}/broker",
    summary: "The broker's partitions or queues, with their owners",
    text: "On Kafka each has its offsets, and on RabbitMQ its ready and unacknowledged messages.",
    query: &[],
    body: None,
    answers: &[ok("The broker's state.", json("SystemBroker", Some(examples::BROKER)))],
    refusals: &["no-such-system"],
    limits: &[],
    handler: || get(super::broker),
};

/// `POST /systems/{id}/orders`.
pub const ORDER: Call = Call {
    id: "placeOrder",
    method: Method::POST,
    path: "/api/v1/systems/{id}/orders",
    summary: "Order one unit",
    text: "For curl, k6, wrk and Playwright: an empty body counts as {}, and a JSON object is read whatever its declared \
           type. With the protection `requests` on, a request that repeats the header Idempotency-Key gets the stored \
           response. Every guest of a shared server may order.",
    query: &[],
    body: Some(json("OrderRequest", Some(examples::ORDER))),
    answers: &[SuccessResponse {
        status: 201,
        text: "The order is committed.",
        headers: &[("Idempotent-Replayed", "`true` if this is the stored response; otherwise absent.")],
        content: Some(json("OrderPlaced", Some(examples::PLACED))),
    }],
    refusals: &[
        "no-such-system",
        "bad-body",
        "not-json",
        "too-large",
        "broken-body",
        "sold-out",
        "out-of-retries",
        "key-reused",
        "system-busy",
        "system-unavailable",
    ],
    limits: &[
        Limit {
            name: "orders in flight or queued",
            max: ORDERS_IN_FLIGHT_MAX as u64,
            text: "More are refused: system-busy, with Retry-After.",
        },
        Limit {
            name: "unsent outbox rows",
            max: OUTBOX_DEPTH_MAX,
            text: "Beyond that, orders are refused: system-busy.",
        },
        Limit {
            name: "characters in `customer`",
            max: CUSTOMER_CHARS_MAX as u64,
            text: "More are refused: bad-body.",
        },
        Limit {
            name: "bytes in Idempotency-Key",
            max: IDEMPOTENCY_KEY_BYTES_MAX as u64,
            text: "More are refused: bad-body.",
        },
    ],
    handler: || post(order),
};

/// `GET /systems/{id}/tables/{name}`.
pub const TABLE: Call = Call {
    id: "getSystemTable",
    method: Method::GET,
    path: "/api/v1/systems/{id}/tables/{name}",
    summary: "A table's rows, newest first, page by page",
    text: "The tables are stock, orders, requests, outbox, inbox, order_view and shipments. The dead letters are read \
           in the same way, as dead_letters. A row must match every filter that is given.",
    query: &[
        Parameter {
            name: "limit",
            text: "The most rows in the page.",
            takes: ParameterType::Number { min: 1, max: TABLE_ROWS_MAX, default: TABLE_ROWS_DEFAULT },
        },
        Parameter {
            name: "before",
            text: "The `next` of the previous page.",
            takes: ParameterType::Text("411"),
        },
        Parameter {
            name: "order_id",
            text: "Only the rows of this order; in stock, its product.",
            takes: ParameterType::Text("412"),
        },
        Parameter {
            name: "product",
            text: "Only the rows of this product and of its orders.",
            takes: ParameterType::Text("console"),
        },
        Parameter {
            name: "wrong",
            text: "Only the rows that are part of an anomaly, among those of the newest 1,000 wrong orders.",
            takes: ParameterType::Name(WRONG_ONLY),
        },
        Parameter {
            name: "anomaly",
            text: "Only the rows of the orders or products that this kind of anomaly has left wrong.",
            takes: ParameterType::Name(super::ANOMALIES),
        },
    ],
    body: None,
    answers: &[ok("A page. `next` is null on the last one.", json("SystemMarkedRows", Some(examples::ROWS)))],
    refusals: &["no-such-system", "no-such-table", "system-unavailable"],
    limits: &[Limit { name: "rows in a page", max: TABLE_ROWS_MAX, text: "More are refused: bad-query." }],
    handler: || get(table),
};

/// `GET /systems/{id}/anomalies/{n}`.
pub const EVIDENCE: Call = Call {
    id: "getSystemAnomaly",
    method: Method::GET,
    path: "/api/v1/systems/{id}/anomalies/{n}",
    summary: "Why an anomaly happened",
    text: "`n` is the id of the anomaly's notice in the feed. The evidence of the newest 100 anomalies is kept.",
    query: &[],
    body: None,
    answers: &[ok(
        "The journal entries of the orders involved, and the protections that were off.",
        json("SystemEvidence", Some(examples::EVIDENCE)),
    )],
    refusals: &["no-such-system", "no-such-anomaly"],
    limits: &[],
    handler: || get(evidence),
};

/// `GET /systems/{id}/feed`.
pub const FEED: Call = Call {
    id: "openSystemFeed",
    method: Method::GET,
    path: "/api/v1/systems/{id}/feed",
    summary: "A system's samples and notices, live, over a websocket",
    text: "The first frame is a snapshot with the last five minutes, so a client that reconnects misses nothing. Samples \
           follow five times a second, and events as they happen. A new snapshot follows a reset, and replaces the frames \
           that a slow client missed. The last frame is `stopped`. An open feed keeps the system running. \
           Under a `throttle`, samples may come only once a second. A page sends the text `visible` or `hidden`, which \
           lets the traffic pause without it. Snapshots and samples also have the fields of SystemFrameDetails.",
    query: &[
        Parameter {
            name: "traces",
            text: "With 1, the feed also has messages of the type `trace`: SystemTraceFrame.",
            takes: ParameterType::Name(FLAG),
        },
        Parameter {
            name: "flow",
            text: "With 1, the feed also has messages of the type `flow`: SystemFlowFrame.",
            takes: ParameterType::Name(FLAG),
        },
    ],
    body: None,
    answers: &[SuccessResponse {
        status: 101,
        text: "The websocket is open; each text message is a frame.",
        headers: &[],
        content: Some(json("SystemFrame", Some(examples::FRAME))),
    }],
    refusals: &["no-such-system", "not-a-websocket", "feeds-taken"],
    limits: &[
        Limit {
            name: "seconds without a pong or a message from the client",
            max: SILENCE_MAX.as_secs(),
            text: "The server pings every 20 seconds. It also disconnects a client that blocks a frame for 20 seconds.",
        },
        Limit {
            name: "open feeds of runs and systems",
            max: FEEDS_MAX as u64,
            text: "More are refused: feeds-taken.",
        },
        Limit {
            name: "bytes in a message from the client",
            max: CLIENT_MESSAGE_BYTES_MAX as u64,
            text: "Messages are ignored, and a longer one ends the feed.",
        },
    ],
    handler: || get(feed::open),
};

/// `POST /systems/{id}/keep`.
pub(crate) const KEEP: Call = Call {
    id: "keepSystem",
    method: Method::POST,
    path: "/api/v1/systems/{id}/keep",
    summary: "Turn a preview into the caller's own system",
    text: "Any other system stays as it is.",
    query: &[],
    body: None,
    answers: &[ok("The system runs on.", STATUS)],
    refusals: &["no-such-system", "not-yours", "system-limit"],
    limits: &[],
    handler: || post(super::keep),
};

/// `DELETE /systems/{id}`.
pub const STOP: Call = Call {
    id: "stopSystem",
    method: Method::DELETE,
    path: "/api/v1/systems/{id}",
    summary: "Stop a system and drop its tables",
    text: "",
    query: &[],
    body: None,
    answers: &[SuccessResponse { status: 204, text: "It has stopped.", headers: &[], content: None }],
    refusals: &["no-such-system", "not-yours"],
    limits: &[],
    handler: || delete(stop),
};

pub(super) const fn json(schema: &'static str, example: Option<&'static str>) -> Content {
    Content { media: "application/json", schema: Some(schema), example }
}

pub(super) const fn ok(text: &'static str, content: Content) -> SuccessResponse {
    SuccessResponse { status: 200, text, headers: &[], content: Some(content) }
}
