//! Defines the scenes about a view that is late or wrong.

use super::Ending::{Broken, Intact};
use super::{ON, SceneSpec, SideSpec, side};
use crate::shop::{Action, Dedup, Ordering, Protections, ReplayTarget};

const LAST_WRITE_WINS: Protections = Protections { ordering: Ordering::LastWriteWins, ..ON };
const NO_INBOX: Protections = Protections { dedup: Dedup::None, ..LAST_WRITE_WINS };

const INTO_CONSUMERS: &[Action] =
    &[Action::Reorder {}, Action::Replay { into: ReplayTarget::Consumers, order_id: None }];
const INTO_VIEW: &[Action] =
    &[Action::Reorder {}, Action::Replay { into: ReplayTarget::View, order_id: None }];

pub(super) static READ_YOUR_WRITE: SceneSpec = SceneSpec {
    name: "read-your-write",
    title: "Where is my order?",
    about: "A buyer orders, and opens \u{201c}My orders\u{201d} at once. That list is a view, which events update.",
    lesson: "relay",
    recipe: None,
    has_twin: false,
    button: "Order and read",
    path: &[0, 1, 2],
    sides: &[
        SideSpec {
            reason: "This is eventual consistency: the view is right only once its events have arrived. No row stays wrong.",
            ..side("Plain read", ON, &[Action::ReadBack { wait: false, outage: false }], Broken)
        },
        SideSpec {
            reason: "The read names the version that the buyer wrote, and waits until the view has it.",
            cost: Some("the read is as slow as the consumer's lag."),
            ..side("Waiting read", ON, &[Action::ReadBack { wait: true, outage: false }], Intact)
        },
        SideSpec {
            reason: "The version cannot arrive, so the read fails instead of giving an old answer.",
            cost: Some(
                "reads now depend on the broker. Two alternatives do not: show the order from the write's response, or read the source, the table orders.",
            ),
            ..side("In an outage", ON, &[Action::ReadBack { wait: true, outage: true }], Intact)
        },
    ],
};

pub(super) static REPLAY: SceneSpec = SceneSpec {
    name: "replay",
    title: "Replaying events",
    about: "A late event has left a view stale. The outbox still has the events, so you deliver them again.",
    lesson: "once-more",
    recipe: Some("inbox"),
    has_twin: false,
    button: "Replay the events",
    path: &[0, 1, 2],
    sides: &[
        SideSpec {
            reason: "The inbox cannot tell a replay from a duplicate, so it drops every event.",
            ..side("Inbox", LAST_WRITE_WINS, INTO_CONSUMERS, Broken)
        },
        SideSpec {
            reason: "The consumer repeats all its effects. The view is repaired, and the order ships again.",
            ..side("No inbox", NO_INBOX, INTO_CONSUMERS, Broken)
        },
        SideSpec {
            reason: "A handler that only writes the view can run any number of times.",
            cost: Some("you must retain the events, and keep the view's code apart from other effects."),
            ..side("View only", LAST_WRITE_WINS, INTO_VIEW, Intact)
        },
    ],
};
