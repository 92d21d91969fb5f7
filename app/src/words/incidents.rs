//! Holds the texts of the incidents' pages, and the notes on symptoms that look alike.

use model::shop::incidents::{Scope, ScopeGrade, Ticket};
use model::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

pub const TITLE: &str = "Incidents";
pub const ABOUT: &str =
    "You get a ticket and a shop's tables. Find the cause in the rows, and deploy its fix.";
pub const UNKNOWN: &str = "There is no incident, case or seed at this address. Choose one of these.";
pub const NO_SCRIPT: &str = "An incident needs JavaScript.";
pub const HINT: &str = "Hint";
pub const ANOTHER_CASE: &str = "Another case: another cause";
pub const SAME_TICKET: &str = "The same complaint, with another cause";
pub const LOADING: &str = "The shop is taking its orders\u{2026}";
pub const TRY_AGAIN: &str = "Try again";
pub const TABLES: &str = "Tables";
pub const FILTER: &str = "Filter by order id or text";
pub const NO_ROWS: &str = "No rows";
pub const NO_MATCH: &str = "No row matches the filter";
pub const QUESTION: &str = "What happened?";
pub const RULES: &str = "The same fault then happens again, and the tables decide whether your fix helped.";
pub const DEPLOYING: &str = "Deploying the fix. The same fault happens again\u{2026}";
pub const HELPED: &str = "helped";
pub const DID_NOT_HELP: &str = "did not help";
pub const SOLVED: &str = "Solved";
pub const NOT_SOLVED: &str = "Not solved";
pub const SECOND_STRIKE: &str = "The rows after the second fault";
pub const DECIDING_ROWS: &str = "The deciding rows";
pub const QUEUE: &str = "Which events wait in the dead-letter queue?";
pub const QUEUE_NOTE: &str = "Before the redrive, the queue had these events, including the one that tested your fix. A real queue belongs to the broker, so read it with the broker's tools.";
pub const QUEUE_ALERT: &str = "Alert on any dead letter.";
pub const REDRIVEN: &str = "The redrive was also the repair";
pub const REDRIVEN_NOTE: &str = "A redriven event can arrive after newer events of its order. This one was the last; otherwise you need a version check.";
pub const LOOK_ALIKES: &str = "Look-alikes: ";
pub const QUERY: &str = "Query the rows with SQL";
pub const YOUR_QUERY: &str = "Your query";
pub const QUERY_RULES: &str =
    "Your query reads a SQLite copy of the tables above, from the time of the ticket. Ctrl+Enter runs it.";
pub const COLUMNS: &str = "Columns";
pub const OF_BROKER: &str = ", copied from the broker";
pub const RUN: &str = "Run";
pub const RUNNING: &str = "Running\u{2026}";
pub const RESULT: &str = "Result";
pub const SCOPE: &str = "Who else was hit?";
pub const CHECK: &str = "Check my answer";
pub const REVEAL: &str = "Show the answer";
pub const REFERENCE: &str = "One right answer";
pub const PLAY_AGAIN: &str = "Play again: same cause, other rows";

/// The query with which the editor opens. It uses only what the ticket says.
pub fn first_query(scope: Scope, ticket: &Ticket) -> String {
    match scope {
        Scope::Products => format!("select * from stock\nwhere product = '{}';", ticket.product),
        _ => format!("select * from orders\nwhere id = {};", ticket.order_id),
    }
}

pub fn row_count(count: usize) -> String {
    if count == 1 { "1 row".to_owned() } else { format!("{count} rows") }
}

pub const fn scope_task(scope: Scope) -> &'static str {
    match scope {
        Scope::Products => {
            "Your fix stops only new damage. Select every `product` that this fault has hit, including the ticket's. A cancelled order may have returned its unit. Your query must also work in a second shop."
        }
        _ => {
            "Your fix stops only new damage. Select the `id` or `order_id` of every order that this fault has hit, including the ticket's. Your query must also work in a second shop."
        }
    }
}

/// The grade of a query. `surplus_exists` says whether its surplus value names a row of the learner's shop.
pub fn scope_verdict(scope: Scope, grade: &ScopeGrade, tries: u32, surplus_exists: bool) -> String {
    // A customer whose request was retried has two orders, and counts once.
    let (row, value, hit) = match scope {
        Scope::Products => ("product", "a product", "products"),
        _ => ("order", "an order id", "customers"),
    };
    let ScopeGrade { victims, missed, .. } = grade;
    let mistake = match &grade.surplus {
        None if grade.is_right() => {
            return format!(
                "Right at try {tries}: {victims} {hit} were hit. Your query also works in a second shop."
            );
        }
        None => format!("misses {missed} of the {victims} {hit} that were hit"),
        Some(name) if surplus_exists || grade.is_other_seed => {
            format!("names {row} {name}, which was not hit")
        }
        Some(name) => format!("returns \u{201c}{name}\u{201d}, which is not {value} of this shop"),
    };
    if grade.is_other_seed {
        return format!(
            "Right in this shop only. In a second shop with the same fault, your query {mistake}. Describe the damage, not particular rows."
        );
    }
    format!("Not yet. Your query {mistake}.")
}

pub fn not_in_editor(table: &str) -> String {
    format!("This check does not run in your editor: only the shop's own database has `{table}`.")
}

pub fn once_for_each(row: &str, count: u64) -> String {
    format!("The SQL below repairs one {row}. It ran once for each of the {count} {row}s.")
}

pub fn solved_at(tries: u32) -> String {
    format!("{SOLVED} at try {tries}")
}

/// Says what a table holds, and which part of the shop writes it.
pub fn about_table(table: &str) -> &'static str {
    match table {
        ORDERS => {
            "An order for one unit is placed, paid and shipped, or cancelled if it fails. The order service commits each status, and then publishes it as an event. Each checkout has its own key."
        }
        SHIPMENTS => {
            "A row is a parcel, which the consumer sends when it gets the event \u{201c}shipped\u{201d}. An event's id is its order and its version."
        }
        VIEW => "The status that the customer sees. The consumer writes it for each event that it handles.",
        STOCK => {
            "The units that were supplied, and the amount that the shop thinks is left. Each new order takes one."
        }
        _ => "The events that the broker has set aside after their last delivery.",
    }
}

pub fn case(number: usize) -> String {
    format!("Case {number}")
}

pub fn origin(store: &str) -> String {
    format!(
        "Recorded from a real shop on {store}, with an injected fault. Each fix runs alone, on a new shop with the same orders."
    )
}

pub fn not_opened(reason: &str) -> String {
    format!("The incident did not open. {reason}")
}

pub fn not_graded(reason: &str) -> String {
    format!("Your fix was not graded. {reason} Deploy it again.")
}

pub fn verdict(solved_at_try: Option<u32>, deployed: &str, report: &str) -> String {
    format!("{}. {deployed}, {report}.", solved_at_try.map_or_else(|| NOT_SOLVED.to_owned(), solved_at))
}

pub fn scene(title: &str) -> String {
    format!("Watch the scene: {title}")
}

pub fn named(title: &str) -> String {
    format!("Incident: {title}")
}

/// The incident that has a symptom's look-alikes, and the way to tell their causes apart.
pub fn look_alikes(symptom: &str) -> Option<(&'static str, &'static str)> {
    Some(match symptom {
        "two-orders" => (
            "two-parcels",
            "A redelivered event also sends two parcels, but for one order. A retried request leaves two orders with one key.",
        ),
        "shipped-twice" => (
            "two-parcels",
            "A retried request also ships twice, but leaves two orders with one key. A second delivery leaves one order with two shipments.",
        ),
        "job-ran-twice" | "slow-job-twice" => (
            "two-parcels",
            "A retried request can queue the job twice, under two message IDs. In a redelivery, both runs have the same ID.",
        ),
        "status-went-back" => (
            "still-paid",
            "A lost event and a dead letter also leave an old status. Only after a late event has the same consumer made the newer event's other effects, such as its parcel.",
        ),
        "event-never-sent" => (
            "still-paid",
            "Look in the dead-letter queue first. And if only the status is old, while the same consumer made the event's other effects, a late event overwrote it.",
        ),
        "poison-message" => (
            "still-paid",
            "Once such a message is set aside, its order looks like one with a lost event. A lost event is not in the dead-letter queue.",
        ),
        "oversold" | "overwritten" => (
            "wrong-count",
            "A lost update between two sales leaves the stock too high. If it is too low, look for a cancelled order that kept its unit.",
        ),
        "paid-not-shipped" => (
            "wrong-count",
            "A missing compensation can also leave the stock too low, beside a cancelled order. If it is too high, look for a lost update.",
        ),
        _ => return None,
    })
}
