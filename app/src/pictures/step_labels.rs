//! Describes an actor's state and next step, for manual mode, challenges and a run's sentences.

use model::journal::event::InFlightAction;
use model::journal::manual::{ActorState, InFlightActionKind};
use model::spec::FaultKind;
use model::view::fold::Wait;

use crate::ui::units::duration;

/// The note for a manual run that began by replaying steps.
pub fn replayed(moves: usize) -> String {
    let moves = if moves == 1 { "step was".to_owned() } else { format!("{moves} steps were") };
    format!("This is a new run on a fresh database. Its first {moves} replayed.")
}

/// The goal of a manual run. `here` lists the invariants that can break with these settings and `elsewhere` those that
/// need other settings, each with its conditions.
pub fn aim(here: &[(String, String)], elsewhere: &[(String, String)]) -> String {
    let named = |breaches: &[(String, String)]| {
        let each = |(place, (title, premises)): (usize, &(String, String))| {
            // A condition that several invariants share is given once, after the last.
            let is_repeated = breaches.get(place + 1).is_some_and(|(_, next)| next == premises);
            // A one-word condition, as in the table of anomalies, adds nothing.
            let premises =
                if is_repeated || !premises.contains(' ') { String::new() } else { format!(" ({premises})") };
            format!("\u{201c}{title}\u{201d}{premises}")
        };
        breaches.iter().enumerate().map(each).collect::<Vec<_>>().join(" or ")
    };
    match (here, elsewhere) {
        ([], []) => {
            "Goal: break an invariant. No counterexample is known for these settings, but you can try."
                .to_owned()
        }
        ([], others) => format!(
            "Goal: break an invariant. No counterexample is known for these settings. With other settings you can break: {}.",
            named(others)
        ),
        (here, _) => format!("Goal: break {}.", named(here)),
    }
}

/// The state of a caller; choosing it lets the call time out.
pub const AWAITS_ANSWER: &str = "waits for a response; press to time out";
/// The state of a caller whose timeout has not started.
pub const AWAITS: &str = "waits for a response";
/// The state of an actor between two attempts.
pub const TRIES_AGAIN: &str = "got no response; press to retry now";

/// Removes the crash before an actor's next step.
pub fn spare(actor: &str) -> String {
    format!("Cancel the crash of {actor}")
}

/// Describes a step, such as `read stock sku-001`.
pub fn step(step: &str, about: Option<&str>) -> String {
    let label = step.split('#').next().unwrap_or(step);
    let with = |verb: &str| about.map_or_else(|| verb.to_owned(), |about| format!("{verb} {about}"));
    // The verb implies the table.
    let of =
        |verb: &str| format!("{verb} {}", about.and_then(|about| about.rsplit(' ').next()).unwrap_or("it"));
    match label {
        "begin" => "begin a transaction".to_owned(),
        "commit" => "commit".to_owned(),
        "rollback" => "roll back".to_owned(),
        "lock" => with("take the lock"),
        "look" => with("look up"),
        "order" | "outbox" => with("write"),
        "receive" => "receive the next message".to_owned(),
        "ack" => with("acknowledge"),
        "claim" => format!("read pending rows from the {}", about.unwrap_or("outbox")),
        "reserve" => of("reserve stock for"),
        "pay" => of("take the payment for"),
        "refund" => of("refund"),
        "log" => of("log the progress of"),
        "remember" => of("record the id"),
        "ship" => "write the shipment".to_owned(),
        "charge" => "write the charge".to_owned(),
        "mark" => with("mark as sent:"),
        "acquire" => with("acquire the lease on"),
        "release" => with("release the lease on"),
        "call" => with("call the payment provider"),
        "answer" => with("receive the response"),
        "request" => about.map_or_else(|| "send its request".to_owned(), |about| format!("request {about}")),
        "accept" => "accept the next request".to_owned(),
        "respond" => with("respond"),
        "key" => with("check and claim the key"),
        "fence" => with("raise the fencing token of"),
        other => with(other),
    }
}

/// The fault that is injected at an actor's next step; follows the step's description.
pub fn trouble(kind: FaultKind) -> String {
    let what = match kind {
        FaultKind::Crash => "crash here",
        FaultKind::LostAnswer => "its response will be lost",
        FaultKind::LateAnswer => "its response will be late",
        FaultKind::LostConfirm => "its confirm will be lost",
        FaultKind::FailedSend => "the send will fail",
        FaultKind::Poison => "the message will be poisoned",
        _ => "an outage begins here",
    };
    format!(" \u{2013} {what}")
}

/// An actor's state in one line.
pub fn stand(stand: &ActorState) -> String {
    match stand {
        ActorState::AtStep { step: next, about, .. } => step(next, about.as_deref()),
        ActorState::Waits { lock, by, .. } if by.is_empty() => format!("waits for {lock}"),
        ActorState::Waits { lock, by, .. } => format!("waits for {lock}, held by {}", by.join(", ")),
        ActorState::Queued { lock, behind, .. } => format!("queued behind {behind} for {lock}"),
        ActorState::Asleep { is_silent: true, .. } => {
            "is paused or unreachable; press to resume it".to_owned()
        }
        ActorState::Asleep { .. } => "is sleeping; press for its next step".to_owned(),
        ActorState::Resting { until_us: Some(_) } => "is idle; press to advance to its next poll".to_owned(),
        ActorState::Resting { until_us: None } => "has nothing to do yet".to_owned(),
        ActorState::Done => "is done".to_owned(),
    }
}

/// The state of an actor that was refused a lease and will retry.
pub fn asks_again(wait: &Wait, until_us: u64) -> String {
    let Wait { holder, awaited, .. } = wait;
    let awaited = awaited.as_ref().map(ToString::to_string).unwrap_or_default();
    format!(
        "waits for {awaited}, held by {holder}, and retries at {}, or when you choose it",
        duration(until_us)
    )
}

/// Describes the user's action on an in-flight message.
pub fn in_flight(moved: &InFlightAction) -> String {
    let InFlightAction { act, card, before, again_at_us, .. } = moved;
    match (act, before) {
        (InFlightActionKind::Hold, _) => match again_at_us {
            Some(until_us) => format!("delays {card} until {}.", duration(*until_us)),
            None => format!("holds {card} until it is released."),
        },
        (InFlightActionKind::Release, _) => format!("releases {card}."),
        (InFlightActionKind::Put, Some(before)) => format!("moves {card} ahead of {before}."),
        (InFlightActionKind::Put, None) => format!("moves {card} behind all others."),
        (InFlightActionKind::Double, _) => format!("duplicates {card}."),
        (InFlightActionKind::Drop, _) => match again_at_us {
            Some(at_us) => {
                format!("drops {card}; the broker redelivers it at {}.", duration(*at_us))
            }
            None => format!("drops {card}, a duplicate made by the network."),
        },
        (InFlightActionKind::LoseAck, _) => format!("will drop the next ack of {card}."),
        (InFlightActionKind::Redrive, _) => format!("redrives {card}."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_are_described_in_plain_words() {
        assert_eq!(step("read#1", Some("stock sku-001")), "read stock sku-001");
        assert_eq!(step("begin#2", None), "begin a transaction");
        assert_eq!(step("ack#1", Some("order-1")), "acknowledge order-1");
        assert_eq!(step("pay#1", Some("payments order-1")), "take the payment for order-1");
        assert_eq!(step("claim#1", Some("buffer")), "read pending rows from the buffer");
        assert_eq!(step("wave#1", None), "wave");
    }
}
