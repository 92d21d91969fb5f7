//! Defines the scenes that only a lesson shows.

use super::Ending::{Broken, Intact};
use super::duplicates::NO_INBOX;
use super::{ON, SceneSpec, SideSpec, side};
use crate::shop::{Action, Compensation, Process, Protections};

const UNPROTECTED: Protections = Protections { compensation: Compensation::Saga, ..Protections::OFF };
const STALL: &[Action] = &[Action::Rebalance {}];
const CRASH: &[Action] = &[Action::Crash { target: Process::Consumer }];
/// In place of presses: a lab's run, which the lesson's file defines.
const LAB_RUN: &[Action] = &[];

/// A scene without an address or texts of its own.
const fn scene(lesson: &'static str, button: &'static str, sides: &'static [SideSpec]) -> SceneSpec {
    SceneSpec {
        name: lesson,
        title: button,
        about: "",
        lesson,
        recipe: None,
        has_twin: false,
        button,
        path: &[0, 1],
        sides,
    }
}

pub(super) static ALL: [SceneSpec; 4] = [
    scene(
        "ack-timeout",
        "Stall a consumer",
        &[side("No inbox", NO_INBOX, STALL, Broken), side("Inbox", ON, STALL, Intact)],
    ),
    scene(
        "whole-way",
        "Crash a consumer",
        &[side("No protections", UNPROTECTED, CRASH, Broken), side("All protections", ON, CRASH, Intact)],
    ),
    scene(
        "two-rows",
        "Two tellers transfer",
        &[side("In turn", ON, LAB_RUN, Intact), side("At the same time", ON, LAB_RUN, Broken)],
    ),
    scene(
        "levels",
        "Run both sessions",
        &[side("Read uncommitted", ON, LAB_RUN, Broken), side("Serializable", ON, LAB_RUN, Intact)],
    ),
];
