//! Holds the texts of the console's first screen: its cards, the audit's verdict and the random faults.

use model::shop::{Anomalies, AnomalyKind, Metric, Protection, Stock};

use super::integrity::{WHY, anomaly_count, problems};
use super::{flow, many, texts};

texts! {
    WRITES = "Concurrent writes";
    OUTBOX = "Outbox";
    ORDERING = "Order of messages";
    DUPLICATES = "Duplicates";
    TO_SCENES = "Open the scenes that explain this";
    TO_CHART = "Show in the large chart below";
    BEHIND_BROKER = "Partitions keep order, but a retry can still arrive late.";
    PER_SECOND = "/s";
    NO_DATA = "no data";

    CONFLICTS = "conflicts";
    RETRIES = "retries";
    LOCK_WAITS = "lock waits";
    UNSENT = "unsent events";
    IGNORED = "ignored";
    BUFFERED = "buffered";
    EVENTS = "events";
    REQUESTS = "requests";
    WRONG = "wrong";
    LOST_PER_SECOND = "events lost/s";
    LATE_IGNORED = "late events ignored";
    DROPPED = "copies dropped";
    REPLAYED = "responses replayed";

    RANDOM_FAULTS = "Random faults";
    RANDOM_FAULTS_HELP = "Gives background orders simulated contention, duplicates, reorderings, lost responses and short broker outages.";
    START_RANDOM_FAULTS = "Start random faults";
    NEEDS_TRAFFIC = "Random faults affect background orders, so they need some traffic.";
    START_TRAFFIC = "Start the traffic";
    OUTAGE_AT_SCALE = "Watch hundreds of events drain";

    AUDIT_CLEAN = "Audit: no wrong rows";
    AUDIT_UNKNOWN = "Audit: no data";

    MORE = "More faults and protections";
    MORE_WRITES = "Locks and sagas";
    MORE_OUTBOX = "Traffic and the relay";
    MORE_ORDERING = "Partitions and gaps";
    MORE_SHOP = "Other faults, and all switches";
}

/// The words after a card's number.
pub const fn unit(metric: Metric) -> &'static str {
    match metric {
        Metric::Conflicts => "conflicts/s",
        Metric::Retries => "retries/s",
        Metric::Outbox => UNSENT,
        Metric::Stale => LATE_IGNORED,
        Metric::Duplicates => DROPPED,
        _ => metric.name(),
    }
}

/// The word below a number of anomalies.
pub const fn anomalies(count: u64) -> &'static str {
    if count == 1 { "anomaly" } else { "anomalies" }
}

/// The open damage of one kind. Lost events are counted by their orders.
pub fn open_count(kind: AnomalyKind, count: u64) -> String {
    match kind {
        AnomalyKind::LostEvents => many(count, "order with lost events", "orders with lost events"),
        _ => anomaly_count(kind, count),
    }
}

/// The open damage of a card: each kind that has any, or else none of its first kind.
pub fn damage(open: &Anomalies, kinds: &[AnomalyKind]) -> Vec<String> {
    let mut shown: Vec<AnomalyKind> = kinds.iter().copied().filter(|kind| open.of(*kind) > 0).collect();
    if shown.is_empty() {
        shown.extend(kinds.first());
    }
    shown.into_iter().map(|kind| open_count(kind, open.of(kind))).collect()
}

/// The audit's verdict while there is open damage.
pub fn ask_why(open: &Anomalies) -> String {
    match damage(open, AnomalyKind::ALL).as_slice() {
        [only] => format!("{only} \u{b7} {WHY}"),
        _ => format!("{} \u{b7} {WHY}", problems(open.total())),
    }
}

/// The audit's verdict while it cannot judge the orders of dead letters.
pub fn awaits_redrive(letters: u64) -> String {
    format!("Audit: {}", many(letters, "dead letter waits", "dead letters wait"))
}

/// Lists the anomalies that have no wrong row now; empty if there are none.
pub fn closed(repaired: &Anomalies, harmless: &Anomalies) -> String {
    let harmless_count = |kind: AnomalyKind, count: u64| match kind {
        AnomalyKind::LostEvents => format!("{} in orders that are now correct", anomaly_count(kind, count)),
        _ => format!("{} with no wrong row left", anomaly_count(kind, count)),
    };
    let sentences =
        [list("Repaired", repaired, anomaly_count), list("Not counted above", harmless, harmless_count)];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// A sentence with each kind that has any anomalies.
fn list(heading: &str, totals: &Anomalies, describe: fn(AnomalyKind, u64) -> String) -> Option<String> {
    let kinds = AnomalyKind::ALL.iter().filter(|kind| totals.of(**kind) > 0);
    let counts: Vec<String> = kinds.map(|kind| describe(*kind, totals.of(*kind))).collect();
    (!counts.is_empty()).then(|| format!("{heading}: {}.", counts.join(", ")))
}

/// Says that a protection is off or unsafe, and for how long if that is known.
pub fn unprotected(protection: Protection, stock: Stock, duration_ms: Option<u64>) -> String {
    let state = match (protection, stock) {
        (Protection::Stock, Stock::None) => flow::stock_name(stock).to_owned(),
        (Protection::Stock, _) => return format!("{}: unsafe", flow::stock_name(stock)),
        _ => format!("{} off", flow::switch_name(protection)),
    };
    match duration_ms.map(|ms| ms / 1_000) {
        None => state,
        Some(seconds @ ..120) => format!("{state} for {seconds} s"),
        Some(seconds) => format!("{state} for {} min", seconds / 60),
    }
}
