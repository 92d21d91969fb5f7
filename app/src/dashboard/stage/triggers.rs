//! Lists how the page shows each trigger. A trigger's file has its button, its sentences and its picture.

mod add_partition;
mod burst;
mod crash;
mod cut_broker;
mod cut_database;
mod decline_payment;
mod duplicate;
mod hold;
mod hot_key;
mod lose_response;
mod overload;
mod pause_holder;
mod poison;
mod read_back;
mod rebalance;
mod reorder;
mod replay;
mod slow_consumer;
mod upkeep;

use model::shop::{Action, ActionResult, AnomalyKind, Protection, Trigger};

use super::script::{Script, Subject};
use super::sentences::{Caption, Tone};
use crate::dashboard::text::many;
use crate::dashboard::text::verdicts::{self, OrdersState};

/// The registry. The compiler checks that it has every trigger, in their order.
pub static ALL: [TriggerView; Trigger::ALL.len()] = [
    burst::BURST,
    lose_response::LOSE_RESPONSE,
    overload::SPIKE,
    hot_key::HOT_KEY,
    pause_holder::PAUSE_HOLDER,
    decline_payment::DECLINE_PAYMENT,
    crash::CRASH_SERVICE,
    cut_broker::CUT_BROKER,
    cut_broker::RESTORE_BROKER,
    slow_consumer::SLOW_CONSUMER,
    overload::CARRIER_DOWN,
    add_partition::ADD_PARTITION,
    duplicate::DUPLICATE,
    reorder::REORDER,
    rebalance::REBALANCE,
    crash::CRASH_RELAY,
    crash::CRASH_CONSUMER,
    cut_database::CUT_DATABASE,
    cut_database::RESTORE_DATABASE,
    poison::POISON,
    poison::REDRIVE,
    replay::REPAIR,
    replay::REPLAY,
    read_back::READ_BACK,
    upkeep::RESTOCK,
    burst::FLASH_SALE,
    upkeep::END_SALE,
    upkeep::RESET,
    burst::HOLD_WRITES,
    burst::STEP,
    hold::HOLD_DECLINED,
    hold::HOLD,
    hold::DELIVER,
    hold::RELEASE,
];

const _: () = {
    let mut index = 0;
    while index < ALL.len() {
        assert!(ALL[index].trigger as usize == index, "list the triggers in the order of `Trigger`");
        index += 1;
    }
};

/// The page's side of one trigger.
pub struct TriggerView {
    trigger: Trigger,
    pub label: &'static str,
    /// The button in the dashboard's row; `None` if another control sends the trigger.
    pub button: Option<TriggerButton>,
    /// The fault that the trigger injects, for the title of its result.
    fault: fn(&ActionResult) -> String,
    /// The verdict on a result without anomalies, if the trigger has a better one than the general verdict.
    success: fn(&ActionResult) -> Option<String>,
    script: fn(&Action) -> Script,
}

/// A trigger's button on the dashboard.
pub struct TriggerButton {
    pub action: &'static Action,
    pub group: Group,
    /// The key that presses the button.
    pub key: Option<&'static str>,
    /// Describes the trigger as it works on the broker with this name.
    pub help: fn(&str) -> &'static str,
}

/// The place of a trigger's button on the console.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Group {
    Card(Concern),
    /// The card's lower half, under the first screen.
    Below(Concern),
    Menu,
}

/// The subject of one of the console's four cards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Concern {
    Writes,
    Outbox,
    Ordering,
    Duplicates,
}

impl Concern {
    pub const fn of(protection: Protection) -> Self {
        match protection {
            Protection::Publishing => Self::Outbox,
            Protection::Ordering | Protection::Routing => Self::Ordering,
            Protection::Dedup | Protection::Requests => Self::Duplicates,
            Protection::Stock | Protection::Compensation => Self::Writes,
        }
    }
}

pub fn of(action: &Action) -> &'static TriggerView {
    &ALL[action.trigger() as usize]
}

pub fn all_buttons() -> impl Iterator<Item = &'static TriggerButton> {
    ALL.iter().filter_map(|view| view.button.as_ref())
}

/// The action of the button whose trigger has this name.
pub fn named(wanted: &str) -> Option<Action> {
    all_buttons().map(|button| button.action).find(|action| action.trigger().name() == wanted).cloned()
}

/// The title of a result: its trigger, and the fault that was injected.
pub fn title(result: &ActionResult) -> String {
    let view = of(&result.trigger);
    format!("{}: {}", view.label, (view.fault)(result))
}

/// The fate of a trigger's orders, in a few words.
pub fn headline(result: &ActionResult) -> (OrdersState, String) {
    verdicts::headline(result, of(&result.trigger).success)
}

/// The [`headline`], followed by what the protections did.
pub fn verdict(result: &ActionResult) -> (OrdersState, String) {
    let (outcome, sentence) = headline(result);
    let parts: Vec<String> = std::iter::once(sentence).chain(counted(result)).collect();
    (outcome, parts.join("; "))
}

/// The script of a trigger.
pub fn script(action: &Action) -> Script {
    (of(action).script)(action)
}

/// The script of a scene's side: that of its first press, unless that only prepares a replay.
pub fn script_of_side(presses: &[Action]) -> Script {
    presses
        .last()
        .and_then(replay::after_late_event)
        .unwrap_or_else(|| presses.first().map_or_else(idle, script))
}

/// The script of the empty stage.
pub fn idle() -> Script {
    Script { subject: Subject::Background, ..Script::new(idle_text()) }
}

/// The script of an order that the user follows out of the flow.
pub fn background(order: u64) -> Script {
    Script {
        opening: background_text(order),
        tell: |cue| {
            burst::tell_contention(cue).or_else(|| lose_response::tell(cue)).or_else(|| reorder::tell(cue))
        },
        ..idle()
    }
}

/// Counts the work of the protections for these orders, and the orders that failed.
fn counted(result: &ActionResult) -> impl Iterator<Item = String> {
    let counters = result.counters;
    let is_race = result.trigger.description().anomalies.contains(&AnomalyKind::Oversold);
    let refused =
        if is_race { ("order refused", "orders refused") } else { ("order failed", "orders failed") };
    let counts = [
        (counters.refused.saturating_sub(counters.gave_up), refused),
        (counters.gave_up, ("order out of attempts", "orders out of attempts")),
        (if is_race { counters.conflicts } else { 0 }, ("conflict caught", "conflicts caught")),
        (counters.requests_replayed, ("response replayed", "responses replayed")),
        (counters.duplicates_dropped, ("duplicate dropped", "duplicates dropped")),
        (counters.stale_events_ignored, ("late event ignored", "late events ignored")),
        (counters.writes_fenced, ("write fenced", "writes fenced")),
        (counters.events_buffered, ("early event buffered", "early events buffered")),
    ];
    // While one order is on its way, the counts would only flicker.
    let is_shown = (result.settled || result.ongoing) && result.error.is_none();
    counts
        .into_iter()
        .filter(move |(total, _)| is_shown && *total > 0)
        .map(|(total, (one, all))| many(total, one, all))
}

fn idle_text() -> Caption {
    Tone::Plain.says("Ready", "Press a trigger, or start the tour.")
}

fn background_text(order: u64) -> Caption {
    Tone::Plain.says("An order", format!("Order {order} arrives. The stage follows it through the shop."))
}
