//! Holds the texts of a race by hand.

use model::shop::{BuyerState, BuyerStep, Race, RaceEvent, StepKind, Stock, StockRow};

use super::protections::stock_name;
use crate::dashboard::stage::labels;

pub(crate) const HOLD: &str = "Hold writes";
pub(crate) const AGAIN: &str = "Start again";

/// The stock rows that the buyers have committed, oldest first.
pub fn commits(race: &Race) -> Vec<StockRow> {
    let commits = race.events.iter().filter(|event| event.step.kind == StepKind::Committed);
    commits.filter_map(|event| event.step.stock).collect()
}

fn has_event(race: &Race, buyer: u64, kind: StepKind) -> bool {
    race.events.iter().any(|event| event.buyer == buyer && event.step.kind == kind)
}

/// Whether the protection has made a buyer wait or retry.
pub fn have_met(race: &Race) -> bool {
    race.events.iter().any(|event| matches!(event.step.kind, StepKind::Waited | StepKind::Conflict))
}

/// Whether some order of the steps loses an update.
pub fn can_break(race: &Race) -> bool {
    race.stock == Stock::None || race.stock == Stock::Mutex && race.replicas > 1
}

/// The title of a buyer's box.
pub fn lane(buyer: u64, replicas: u64) -> String {
    if replicas > 1 { format!("Buyer {buyer}, on server {buyer}") } else { format!("Buyer {buyer}") }
}

/// A choice of the number of replicas.
pub fn servers(count: u64) -> String {
    super::many(count, "server", "servers")
}

/// The name of what a buyer passes before its read.
pub const fn gate(stock: Stock) -> Option<&'static str> {
    match stock {
        Stock::Mutex => Some(labels::MUTEX),
        Stock::SingleWriter => Some("queue"),
        Stock::RowLock | Stock::DistributedLock | Stock::UnfencedLock => Some(labels::LOCK),
        Stock::None | Stock::Optimistic | Stock::AtomicUpdate => None,
    }
}

/// The label of a buyer's button.
pub fn button(race: &Race, number: u64) -> String {
    let Some(buyer) = race.buyer(number) else { return "Not held".into() };
    let label = match (buyer.state, buyer.next) {
        (BuyerState::Waiting, _) => return format!("Waits for buyer\u{a0}{}", Race::rival(number)),
        (_, None) => "Done",
        (_, Some(BuyerStep::Write)) => "Write and commit",
        _ if has_event(race, number, StepKind::Conflict) => "Read again",
        _ if race.stock == Stock::SingleWriter => "Queue and read",
        _ if gate(race.stock).is_some() => "Lock and read",
        _ => "Read",
    };
    label.into()
}

/// An entry in the list of steps.
pub fn step(RaceEvent { buyer, step, .. }: &RaceEvent) -> String {
    let verb = match step.kind {
        StepKind::Waited => "waits",
        StepKind::Read => "reads",
        StepKind::Conflict => "has a conflict",
        _ => "writes",
    };
    format!("Buyer {buyer} {verb}")
}

/// The label of the button that repeats a broken order.
pub fn repeat_with(stock: Stock) -> String {
    format!("Same steps with the fix: {}", stock_name(stock).to_lowercase())
}

/// The audit's verdict, or the reason why the race has none.
pub fn verdict(race: &Race) -> Option<String> {
    if race.interruption.is_some() {
        return race.interruption.clone();
    }
    let written = commits(race);
    let (sold, fall) = (written.len(), race.units.cast_signed() - written.last()?.amount);
    Some(match race.lost_updates? {
        0 if can_break(race) => "No update was lost, but that was luck.".into(),
        0 => format!("No update was lost: {sold} sold, and the stock fell by {fall}."),
        _ => format!("An update was lost: {sold} sold, but the stock fell by {fall}."),
    })
}

/// The sentence about the latest step, or under the verdict.
pub fn caption(race: &Race) -> String {
    let sentence = match race.stock {
        _ if race.interruption.is_some() => "Both buyers were left to finish on their own.",
        _ if race.lost_updates != Some(0) => return latest_step(race),
        _ if can_break(race) => {
            "One buyer finished before the other began. Let both read before either writes."
        }
        Stock::UnfencedLock => {
            "The lease cannot expire in this race. When it does, this lock loses an update."
        }
        Stock::AtomicUpdate => "One statement reads and writes, so no step can come between.",
        Stock::Mutex => "Both buyers share one mutex, but only while there is one server.",
        _ if !have_met(race) => {
            "The buyers never met. Let both begin before either writes, to see the protection work."
        }
        Stock::Optimistic => {
            "The write with the old version changed no row, and the retry read the new amount."
        }
        Stock::None | Stock::RowLock | Stock::DistributedLock | Stock::SingleWriter => {
            "The second buyer had to wait, and so read the new amount."
        }
    };
    sentence.into()
}

fn latest_step(race: &Race) -> String {
    let Some(RaceEvent { buyer, step, .. }) = race.events.last() else {
        return format!(
            "{} units, two buyers. Can you order their steps so that an update is lost?",
            race.units
        );
    };
    let (rival, amount) = (Race::rival(*buyer), step.stock.map_or(0, |row| row.amount));
    let is_rival_reading =
        has_event(race, rival, StepKind::Read) && !has_event(race, rival, StepKind::Committed);
    match (step.kind, gate(race.stock)) {
        (StepKind::Waited, Some(lock)) if race.stock != Stock::SingleWriter => {
            format!("Buyer {buyer} waits, because buyer {rival} holds the {lock}.")
        }
        (StepKind::Waited, _) => format!("Buyer {buyer} waits in the writer's queue, behind buyer {rival}."),
        (StepKind::Read, _) if has_event(race, *buyer, StepKind::Waited) => {
            format!("Buyer {rival} committed. Now buyer {buyer} gets its turn, and reads {amount}.")
        }
        (StepKind::Read, Some(_)) if is_rival_reading => {
            format!("Buyer {buyer} reads {amount} too, because its server has a mutex of its own.")
        }
        (StepKind::Read, _) if is_rival_reading => format!("Buyer {buyer} reads {amount} too."),
        (StepKind::Read, _) => format!("Buyer {buyer} reads {amount}."),
        (StepKind::Conflict, _) => {
            format!("Buyer {buyer}'s write changed no row, because buyer {rival} was first.")
        }
        _ if step.overwrote.is_some() => format!("Buyer {buyer} wrote {amount} over buyer {rival}'s update."),
        _ if is_rival_reading => {
            format!("Buyer {buyer} commits {amount}. The amount that buyer {rival} read is now outdated.")
        }
        _ => format!("Buyer {buyer} commits {amount}."),
    }
}

/// The ways in which a running race differs from a shop that runs freely.
pub const fn note(race: &Race) -> &'static str {
    match race.stock {
        _ if !race.is_running() => "",
        Stock::RowLock if race.pauses_traffic => {
            "SQLite locks the whole database, so background orders pause. PostgreSQL locks only the row."
        }
        Stock::SingleWriter => "Other products share this writer, so background orders avoid them.",
        Stock::RowLock | Stock::DistributedLock | Stock::UnfencedLock => {
            "Take your time: no lease or lock wait runs out in this race."
        }
        Stock::None | Stock::Optimistic | Stock::AtomicUpdate | Stock::Mutex => "",
    }
}
