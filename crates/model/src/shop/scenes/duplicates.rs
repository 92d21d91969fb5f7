//! Defines the scenes about requests and events that come twice.

use super::Ending::{Broken, Intact};
use super::{ON, SceneSpec, SideSpec, side};
use crate::shop::{Action, Dedup, Protections, Requests};

pub(super) const NO_INBOX: Protections = Protections { dedup: Dedup::None, ..ON };
const NO_KEY: Protections = Protections { requests: Requests::None, ..ON };

pub(super) static RETRIED_REQUEST: SceneSpec = SceneSpec {
    name: "retried-request",
    title: "A retried request",
    about: "A customer who gets no response cannot know whether the order was placed, and retries.",
    lesson: "another-service",
    recipe: Some("idempotency-keys"),
    has_twin: true,
    button: "Lose a response",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The retry has the same key, but the service does not check it.",
            ..side("Key ignored", NO_KEY, &[Action::LoseResponse {}], Broken)
        },
        SideSpec {
            reason: "The key commits with the order, so a retry finds it and gets the stored response.",
            cost: Some("one more row for each request, and the client must repeat its key."),
            ..side("Idempotency key", ON, &[Action::LoseResponse {}], Intact)
        },
    ],
};

pub(super) static SECOND_DELIVERY: SceneSpec = SceneSpec {
    name: "second-delivery",
    title: "A second delivery",
    about: "A broker delivers an event again if it is not sure that it was handled.",
    lesson: "once-more",
    recipe: Some("inbox"),
    has_twin: true,
    button: "Deliver twice",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The consumer keeps no record of its events, so it ships for each delivery.",
            ..side("No inbox", NO_INBOX, &[Action::Duplicate {}], Broken)
        },
        SideSpec {
            reason: "The event's id commits with the shipment, so both exist or neither.",
            cost: Some("one more row for each event, until you delete it."),
            ..side("Inbox", ON, &[Action::Duplicate {}], Intact)
        },
    ],
};
