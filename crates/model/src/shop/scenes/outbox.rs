//! Defines the scenes about the way from a commit to the broker.

use super::Ending::{Broken, Intact};
use super::duplicates::NO_INBOX;
use super::{ON, SceneSpec, SideSpec, side};
use crate::shop::{Action, Link, Process, Protections, Publishing};

const NO_OUTBOX: Protections = Protections { publishing: Publishing::AfterCommit, ..ON };
const OUTAGE: &[Action] = &[Action::Cut { target: Link::Broker }, Action::Restore { target: Link::Broker }];

pub(super) static DUAL_WRITE: SceneSpec = SceneSpec {
    name: "dual-write",
    title: "A crash after the commit",
    about: "A service commits an order, and crashes before it publishes the event.",
    lesson: "two-systems",
    recipe: Some("outbox"),
    has_twin: true,
    button: "Crash the service",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "The event exists only in memory between the commit and the publish.",
            ..side("Dual write", NO_OUTBOX, &[Action::Crash { target: Process::Service }], Broken)
        },
        SideSpec {
            reason: "The event commits with the order as a row, and a relay publishes that row.",
            cost: Some("one more row for each event, a relay to run, and a short delay."),
            ..side("Outbox", ON, &[Action::Crash { target: Process::Service }], Intact)
        },
    ],
};

pub(super) static BROKER_OUTAGE: SceneSpec = SceneSpec {
    name: "broker-outage",
    title: "A broker outage",
    about: "The broker cannot be reached for a while, and customers go on ordering.",
    lesson: "relay",
    recipe: Some("outbox"),
    has_twin: false,
    button: "Cut the broker",
    path: &[0, 1],
    sides: &[
        SideSpec {
            adds_order: true,
            reason: "The order has committed when the publish fails, and nothing stores its event.",
            ..side("No outbox", NO_OUTBOX, OUTAGE, Broken)
        },
        SideSpec {
            adds_order: true,
            reason: "A row stays unsent until the broker confirms it, so the relay catches up.",
            cost: Some("events arrive late. Alert on the age of the oldest unsent row."),
            ..side("Outbox and relay", ON, OUTAGE, Intact)
        },
    ],
};

pub(super) static RELAY_CRASH: SceneSpec = SceneSpec {
    name: "relay-crash",
    title: "The relay crashes",
    about: "The relay publishes a row of the outbox, and crashes before it marks the row as sent.",
    lesson: "relay",
    recipe: Some("inbox"),
    has_twin: false,
    button: "Crash the relay",
    path: &[0, 1],
    sides: &[
        SideSpec {
            reason: "An outbox publishes at least once, and this consumer ships for each copy.",
            ..side("No inbox", NO_INBOX, &[Action::Crash { target: Process::Relay }], Broken)
        },
        SideSpec {
            reason: "Both copies have the row's id, so the inbox drops the second.",
            cost: Some("every consumer behind an outbox must handle duplicates."),
            ..side("Inbox", ON, &[Action::Crash { target: Process::Relay }], Intact)
        },
    ],
};
