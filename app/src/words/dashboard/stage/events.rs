//! Holds the stage's sentences about events, from the outbox to the tables.

use super::Tone::{Bad, Good, Plain};
use super::{Caption, EventName, quoted};

pub fn kept() -> Caption {
    Good.says(
        "The outbox fills",
        "The broker is cut off. Orders still commit, and their events wait in the outbox.",
    )
    .running()
}

pub fn held_up() -> Caption {
    Plain.says("Waiting for the broker", "The events wait in the outbox until you restore the broker.")
}

pub fn draining() -> Caption {
    Good.says("The outbox drains", "The broker is back. The relay drains the outbox, oldest event first.")
        .running()
}

pub fn lost_in_outage(event: EventName) -> Caption {
    Bad.says("An event is lost", format!("The broker is cut off. The order commits, but {event} is lost."))
        .running()
}

pub fn still_lost() -> Caption {
    Bad.says("Still lost", "The broker is back, but nothing remembers the events that were lost.")
}

pub fn arrived_after_all(event: EventName) -> Caption {
    Plain.says(
        "It arrives after all",
        format!("The broker did not confirm {event}, but had stored it: it arrives after all."),
    )
}

pub fn lost_in_crash(event: EventName) -> Caption {
    Bad.says(
        "Crash: event lost",
        format!("The service crashes between its commit and its publish: {event} is lost."),
    )
}

pub fn safe_in_crash(event: EventName) -> Caption {
    Good.says(
        "Crash: nothing lost",
        format!("The service crashes, but its commit has put {event} into the outbox."),
    )
}

pub fn relay_crash(event: EventName) -> Caption {
    Plain.says(
        "The relay crashes",
        format!("The relay crashes before it marks {event} as sent, so it sends it again."),
    )
}

pub fn consumer_crash(event: EventName) -> Caption {
    Plain.says(
        "The consumer crashes",
        format!("The consumer crashes before its ack, so the broker sends {event} again."),
    )
}

pub fn doubled(event: EventName) -> Caption {
    Plain.says("An event is duplicated", format!("The network duplicates {event}."))
}

pub fn given_back(event: EventName) -> Caption {
    Plain.says(
        "An event comes again",
        format!("The consumer gives {event} back after handling it, so it comes again."),
    )
}

pub fn dropped(event: EventName) -> Caption {
    Good.says(
        "The inbox drops the copy",
        format!("{event} comes a second time. The inbox knows its id, and drops it."),
    )
}

pub fn shipped_twice(event: EventName) -> Caption {
    Bad.says("A second parcel", format!("{event} comes a second time, and the order ships twice."))
}

pub fn repeat_ignored(event: EventName) -> Caption {
    Good.says(
        "The copy is ignored",
        format!("{event} comes a second time. Its version keeps it out of the view."),
    )
}

pub fn delayed(event: EventName) -> Caption {
    Plain.says("An event is delayed", format!("{event} is delayed on its way."))
}

pub fn overtakes(event: EventName) -> Caption {
    Plain.says("The next overtakes it", format!("{event} overtakes {}.", quoted(event.version - 1)))
}

pub fn late_ignored(event: EventName) -> Caption {
    Good.says(
        "The late one is ignored",
        format!("{event} comes late. The version check keeps it out of the view."),
    )
}

pub fn went_back(event: EventName, newer: EventName) -> Caption {
    Bad.says(
        "The view goes back",
        format!("{event} comes late, and overwrites {} in the view.", newer.quoted()),
    )
}

pub fn stalls(event: EventName) -> Caption {
    Plain.says("A consumer stalls", format!("A consumer receives {event}, and stalls."))
}

pub fn in_order(event: EventName) -> Caption {
    Good.says(
        "The order is kept",
        format!("{event} waited for the slow consumer, so the events kept their order."),
    )
}

pub fn taken_over(event: EventName) -> Caption {
    Plain.says("Another takes over", format!("The stalled consumer has timed out. Another one gets {event}."))
}

pub fn wakes_up(event: EventName) -> Caption {
    Plain.says("The first wakes up", format!("The stalled consumer wakes up, and goes on with {event}."))
}

pub fn behind(event: EventName, partition: u8) -> Caption {
    Plain.says("An event waits", format!("{event} waits in partition {partition}, whose consumer is behind."))
}

pub fn key_moved(event: EventName, partition: u8) -> Caption {
    Plain.says(
        "The key moves",
        format!("A new partition moves the key: {event} goes to partition {partition}."),
    )
}

pub fn buffered(event: EventName, missing: u8) -> Caption {
    Plain
        .says("Early: buffered", format!("{event} came early. It waits in the buffer for version {missing}."))
}

pub fn gap_closed(event: EventName) -> Caption {
    Plain.says("The gap closes", format!("{event}, the missing version {}, is applied.", event.version))
}

pub fn left_buffer(event: EventName) -> Caption {
    Good.says("All applied in order", format!("{event} came early, and leaves the buffer in its turn."))
}

pub fn blocked(event: EventName, missing: u8) -> Caption {
    Plain.says(
        "The order is blocked",
        format!("The buffer's cost: {event} is stuck until you redrive {}.", quoted(missing)),
    )
}

pub fn unreadable(event: EventName) -> Caption {
    Plain.says("Unreadable", format!("The consumer cannot read {event}, and gives it back."))
}

pub fn dead_letter(event: EventName) -> Caption {
    Plain.says("A dead letter", format!("{event} fails in every delivery, and becomes a dead letter."))
}

pub fn set_aside(dead: EventName, other: u64) -> Caption {
    Plain
        .says(
            "The others go on",
            format!("{dead} stays in the dead-letter queue, while order {other} is shipped."),
        )
        .about(dead.order)
}

pub fn relayed(event: EventName) -> Caption {
    Good.says(
        "The relay sends it",
        format!("The crash lost nothing: the relay has published {event} from the outbox."),
    )
}

pub fn never_shipped(order: u64) -> Caption {
    Bad.says(
        "No parcel",
        format!("Order {order} is stored as shipped, but its event is lost, so no parcel leaves."),
    )
}

pub fn redriven(event: EventName) -> Caption {
    Good.says("Applied at last", format!("A redrive publishes {event} again, and it can be read now."))
}

pub fn applied(event: EventName) -> Caption {
    Plain.says("Applied", format!("{event} is applied: the view says {}.", event.status()))
}

pub fn audited(damage: &str) -> Caption {
    Bad.says("The audit", format!("{damage}."))
}

pub fn repaired() -> Caption {
    Good.says("After the repair", "The table is shown after the repair. The arrows show how it went wrong.")
}
