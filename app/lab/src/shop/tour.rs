//! Lists the scenes of the tour, which the dashboard plays live and the home page plays from a recording.

use serde::{Deserialize, Serialize};

use super::{Action, Dedup, Link, Ordering, Protections, Publishing, Stock, Trace};

/// One scene of the tour.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TourStop {
    /// The switches during the scene.
    pub protections: Protections,
    /// The scene's trigger.
    pub trigger: Action,
    /// Whether a second order follows the trigger's, so that a backlog is seen without background traffic.
    pub adds_order: bool,
}

const fn stop(protections: Protections, trigger: Action) -> TourStop {
    TourStop { protections, trigger, adds_order: false }
}

const ON: Protections = Protections::ON;
/// Two orders are the smallest conflict.
const BURST: Action = Action::Burst { clients: Some(2) };
const CUT: Action = Action::Cut { target: Link::Broker };

/// The tour's four faults, each without its protection and then with it. They go through the shop from left to right.
pub const TOUR: [&[TourStop]; 4] = [
    &[stop(Protections { stock: Stock::None, ..ON }, BURST), stop(ON, BURST)],
    &[
        stop(Protections { publishing: Publishing::AfterCommit, ..ON }, CUT),
        TourStop { protections: ON, trigger: CUT, adds_order: true },
        stop(ON, Action::Restore { target: Link::Broker }),
    ],
    &[stop(Protections { dedup: Dedup::None, ..ON }, Action::Duplicate {}), stop(ON, Action::Duplicate {})],
    &[
        stop(Protections { ordering: Ordering::LastWriteWins, ..ON }, Action::Reorder {}),
        stop(ON, Action::Reorder {}),
    ],
];

/// The traces of each stop of the [`TOUR`], as they were at its end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TourRecording {
    /// One list of traces for each stop.
    pub stops: Vec<Vec<Trace>>,
}
