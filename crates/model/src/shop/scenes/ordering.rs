//! Defines the scenes about the order of messages.

use super::Ending::{Broken, Intact};
use super::{ON, SceneSpec, SideSpec, side};
use crate::shop::{Action, Ordering, Protections, Routing};

const LAST_WRITE_WINS: Protections = Protections { ordering: Ordering::LastWriteWins, ..ON };
const SHARED_QUEUE: Protections = Protections { routing: Routing::SharedQueue, ..ON };
const UNORDERED: Protections = Protections { ordering: Ordering::LastWriteWins, ..SHARED_QUEUE };
const BUFFERED: Protections = Protections { ordering: Ordering::Buffer, ..SHARED_QUEUE };

pub(super) static LATE_EVENT: SceneSpec = SceneSpec {
    name: "late-event",
    title: "A late event",
    about: "An order is placed, paid and shipped. The event \u{201c}paid\u{201d} arrives last.",
    lesson: "out-of-order",
    recipe: Some("version-check"),
    has_twin: true,
    button: "Swap two events",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The consumer writes each event into the view, even an older one.",
            ..side("Last write wins", UNORDERED, &[Action::Reorder {}], Broken)
        },
        SideSpec {
            reason: "The view takes only a higher version, so it never goes back.",
            cost: Some("late events are skipped, so each event must carry the whole state."),
            ..side("Version check", SHARED_QUEUE, &[Action::Reorder {}], Intact)
        },
    ],
};

pub(super) static GAP: SceneSpec = SceneSpec {
    name: "gap",
    title: "A gap in the versions",
    about: "Version 3 arrives before version 2. The consumer can skip the gap, or wait.",
    lesson: "out-of-order",
    recipe: Some("early-events"),
    has_twin: true,
    button: "Swap two events",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The view jumps to version 3. That is right here, because each event has the whole state.",
            cost: Some("version 2 is never applied. An event such as \u{201c}add 5\u{201d} would be lost."),
            ..side("Skip the gap", SHARED_QUEUE, &[Action::Reorder {}], Intact)
        },
        SideSpec {
            reason: "An early event waits in a table until the version before it is applied.",
            cost: Some("one missing event holds up all later events of its order."),
            ..side("Buffer", BUFFERED, &[Action::Reorder {}], Intact)
        },
    ],
};

pub(super) static PARTITIONING: SceneSpec = SceneSpec {
    name: "partitioning",
    title: "One key, one partition",
    about: "Several consumers work side by side, and one of them is slow.",
    lesson: "in-line",
    recipe: None,
    has_twin: false,
    button: "Stall a consumer",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "Any free consumer takes the next event, so the events of one order race.",
            ..side("Shared queue", UNORDERED, &[Action::SlowConsumer {}], Broken)
        },
        SideSpec {
            reason: "The order's id picks the partition, whose consumer handles one event at a time.",
            cost: Some("a slow event holds up every order in its partition."),
            ..side("Partition by key", LAST_WRITE_WINS, &[Action::SlowConsumer {}], Intact)
        },
    ],
};

pub(super) static NEW_PARTITION: SceneSpec = SceneSpec {
    name: "new-partition",
    title: "A new partition",
    about: "A hash of the key picks the partition. With one more partition, keys move.",
    lesson: "kafka",
    recipe: Some("version-check"),
    has_twin: false,
    button: "Add a partition",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "A broker keeps the order only within a partition, and this key is in two.",
            ..side("Last write wins", LAST_WRITE_WINS, &[Action::AddPartition {}], Broken)
        },
        SideSpec {
            reason: "The view takes only a higher version, whichever partition it comes from.",
            cost: Some("late events are skipped. If each one matters, drain the topic first."),
            ..side("Version check", ON, &[Action::AddPartition {}], Intact)
        },
    ],
};

pub(super) static DEAD_LETTER: SceneSpec = SceneSpec {
    name: "dead-letter",
    title: "A dead letter",
    about: "One event fails in every delivery. It must not block the others for ever.",
    lesson: "dead-letters",
    recipe: None,
    has_twin: false,
    button: "Send a bad event",
    path: &[0, 1],
    sides: &[
        SideSpec {
            adds_order: true,
            reason: "After its last delivery the event is set aside, and other events go on.",
            cost: Some("its order stays unfinished. Alert on the dead-letter queue."),
            ..side("Leave it", ON, &[Action::Poison {}], Intact)
        },
        SideSpec {
            adds_order: true,
            reason: "Once the consumer is fixed, a redrive publishes the event again.",
            cost: Some("the event comes late, perhaps after newer events of its order."),
            ..side("Redrive it", ON, &[Action::Poison {}, Action::Redrive {}], Intact)
        },
    ],
};
