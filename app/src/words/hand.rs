//! Texts for manual mode: each actor's state, its next step and the schedule's actions.

use lab::event::Tray;
use lab::fold::Wait;
use lab::hand::{Stand, TrayAct};
use lab::spec::HardshipKind;

use super::units::duration;

/// Over the buttons of a run by hand.
pub const TITLE: &str = "Who moves next?";
/// Over the buttons of a run that is paused.
pub const PAUSED: &str = "Paused before the next move";

/// In a run by hand whose first moves were replayed.
pub fn replayed(moves: usize) -> String {
    let moves = if moves == 1 { "move was".to_owned() } else { format!("{moves} moves were") };
    format!("A fresh run on a fresh database: its first {moves} replayed.")
}

/// What to try in a run by hand: invariants that can break here, each with its premises; and those that can break with other
/// settings.
pub fn aim(here: &[(String, String)], elsewhere: &[(String, String)]) -> String {
    let named = |breaches: &[(String, String)]| {
        let each = |(place, (title, premises)): (usize, &(String, String))| {
            // What holds for the next one as well is said behind the last.
            let is_said = breaches.get(place + 1).is_some_and(|(_, next)| next == premises);
            // One word, as in the table of anomalies, says no more than that it breaks.
            let premises =
                if is_said || !premises.contains(' ') { String::new() } else { format!(" ({premises})") };
            format!("\u{201c}{title}\u{201d}{premises}")
        };
        breaches.iter().enumerate().map(each).collect::<Vec<_>>().join(" or ")
    };
    match (here, elsewhere) {
        ([], []) => {
            "Your aim: break an invariant. With these very settings no way is on record: try it all the same."
                .to_owned()
        }
        ([], others) => format!(
            "Your aim: break an invariant. With these very settings no way is on record: try it all the same. It is known to break with others: {}.",
            named(others)
        ),
        (here, _) => format!("Your aim: break {}. The verdict tells whether you did.", named(here)),
    }
}

/// After the aim, where leases come from a lock service and nothing is to strike their holders.
pub const LIVES_ON: &str = " Here a holder that is not chosen keeps its lease: its client goes on sending signs of life. \
    To lose it, it must stand still: name one of its steps in the form's list of standstills.";
/// Why a run was not played anew.
pub const NOT_HEARD: &str =
    "The last moves have not reached this page yet. Try again when they are in the picture.";
/// While a move takes long.
pub const AWAITED: &str =
    "The move is being made. A lock service may take a whole lease to notice a silence.";

/// After a run by hand: whether its aim was reached. `broken` are the titles of the invariants that broke.
pub fn reached(broken: &[String]) -> String {
    match broken {
        [] => "Everything held: your aim was to break something. Take over from any moment and try another order.".to_owned(),
        broken => format!("You did it: you broke \u{201c}{}\u{201d}.", broken.join("\u{201d} and \u{201c}")),
    }
}

/// The buttons of the schedule.
pub const TOOLS: &str = "The schedule's own moves";
/// In a run by hand: the schedule makes one move.
pub const SEED_ONCE: &str = "Let chance move once";
/// In a run by hand: the schedule makes all others.
pub const SEED_GOES_ON: &str = "Let chance go on";
/// In a run that is paused: one move.
pub const ONE_STEP: &str = "One step";
/// In a run that is paused: all others.
pub const GO_ON: &str = "Go on";
/// Takes the last move back.
pub const STEP_BACK: &str = "Step back";
/// What that does.
pub const STEP_BACK_HELP: &str = "The same run again on a fresh database, without its last move";
/// Lets the actor that is pressed next die before its step.
pub const KILL: &str = "Crash the next one";
/// Of an actor that cannot be pressed for that.
pub const AT_NO_STEP: &str = "stands before no step, so it cannot crash now";
/// Of an actor that has called somebody: to choose it lets its time run out.
pub const AWAITS_ANSWER: &str = "waits for its answer; press to let it give up waiting";
/// The same where its time does not run yet.
pub const AWAITS: &str = "waits for its answer";
/// Of one that waits between two tries.
pub const TRIES_AGAIN: &str = "got no answer; press to let it try again now";

/// Takes away the crash that is set for an actor's next step.
pub fn spare(actor: &str) -> String {
    format!("Spare {actor} this crash")
}

/// What a step does: `read stock sku-001`.
pub fn step(step: &str, about: Option<&str>) -> String {
    let label = step.split('#').next().unwrap_or(step);
    let with = |verb: &str| about.map_or_else(|| verb.to_owned(), |about| format!("{verb} {about}"));
    // The verb says which table it is.
    let of =
        |verb: &str| format!("{verb} {}", about.and_then(|about| about.rsplit(' ').next()).unwrap_or("it"));
    match label {
        "begin" => "begin a transaction".to_owned(),
        "commit" => "commit".to_owned(),
        "rollback" => "roll back".to_owned(),
        "lock" => with("take the lock"),
        "look" => with("look at"),
        "order" | "outbox" => with("write"),
        "receive" => "receive the next message".to_owned(),
        "ack" => with("acknowledge"),
        "claim" => format!("read what waits in the {}", about.unwrap_or("outbox")),
        "reserve" => of("reserve the goods for"),
        "pay" => of("take the money for"),
        "refund" => of("give back the money for"),
        "log" => of("log the progress of"),
        "remember" => of("remember the id"),
        "ship" => "write the shipment".to_owned(),
        "charge" => "write the charge".to_owned(),
        "mark" => with("mark as sent:"),
        "acquire" => with("ask for the lease of"),
        "release" => with("give back the lease of"),
        "call" => with("call the payment provider"),
        "answer" => with("take the answer"),
        "request" => about.map_or_else(|| "make its request".to_owned(), |about| format!("ask for {about}")),
        "accept" => "take up the next request".to_owned(),
        "respond" => with("answer"),
        "key" => with("look at and claim the key"),
        "fence" => with("raise the fence of"),
        other => with(other),
    }
}

/// What is asked for at an actor's next step, behind what the step does.
pub fn trouble(kind: HardshipKind) -> String {
    let what = match kind {
        HardshipKind::Crash => "crash here",
        HardshipKind::LostAnswer => "its answer will be lost",
        HardshipKind::LateAnswer => "its answer will be late",
        HardshipKind::LostConfirm => "its confirmation will be lost",
        HardshipKind::Poison => "nobody will be able to read it",
        _ => "an outage begins here",
    };
    format!(" \u{2013} {what}")
}

/// Where an actor stands, in one line.
pub fn stand(stand: &Stand) -> String {
    match stand {
        Stand::AtStep { step: next, about, .. } => step(next, about.as_deref()),
        Stand::Waits { lock, by, .. } if by.is_empty() => format!("waits for {lock}"),
        Stand::Waits { lock, by, .. } => format!("waits for {lock}, held by {}", by.join(", ")),
        Stand::Queued { lock, behind, .. } => format!("queued behind {behind} for {lock}"),
        Stand::Asleep { is_silent: true, .. } => {
            "stands still, or is gone; press to let it come back".to_owned()
        }
        Stand::Asleep { .. } => "takes its time; press for its next step".to_owned(),
        Stand::Resting { until_us: Some(_) } => {
            "rests; press to let time pass until it looks for work".to_owned()
        }
        Stand::Resting { until_us: None } => "has nothing to do yet".to_owned(),
        Stand::Done => "is done".to_owned(),
    }
}

/// Where an actor stands that was refused a lease and will ask again.
pub fn asks_again(wait: &Wait, until_us: u64) -> String {
    let Wait { holder, awaited, .. } = wait;
    let awaited = awaited.as_ref().map(ToString::to_string).unwrap_or_default();
    format!(
        "waits for {awaited}, held by {holder}, and asks again at {}, or when you choose it",
        duration(until_us)
    )
}

/// What the hand did to a message on its way.
pub fn on_tray(moved: &Tray) -> String {
    let Tray { act, card, before, again_at_us, .. } = moved;
    match (act, before) {
        (TrayAct::Hold, _) => match again_at_us {
            Some(until_us) => format!("holds {card} back until {}.", duration(*until_us)),
            None => format!("keeps {card} until it is released."),
        },
        (TrayAct::Release, _) => format!("lets {card} go on."),
        (TrayAct::Put, Some(before)) => format!("moves {card}: it comes just before {before} now."),
        (TrayAct::Put, None) => format!("moves {card} behind all others."),
        (TrayAct::Double, _) => format!("will deliver {card} once more."),
        (TrayAct::Drop, _) => match again_at_us {
            Some(at_us) => {
                format!("loses {card}; the broker hands it out again at {}.", duration(*at_us))
            }
            None => format!("loses {card}, a copy that the broker knows nothing of."),
        },
        (TrayAct::LoseAck, _) => format!("will lose the next acknowledgement of {card}."),
        (TrayAct::Redrive, _) => format!("redrives {card}."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_told_in_plain_words() {
        assert_eq!(step("read#1", Some("stock sku-001")), "read stock sku-001");
        assert_eq!(step("begin#2", None), "begin a transaction");
        assert_eq!(step("ack#1", Some("order-1")), "acknowledge order-1");
        assert_eq!(step("pay#1", Some("payments order-1")), "take the money for order-1");
        assert_eq!(step("claim#1", Some("buffer")), "read what waits in the buffer");
        assert_eq!(step("wave#1", None), "wave");
    }
}
