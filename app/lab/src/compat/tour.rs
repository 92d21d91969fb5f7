//! Keeps the released list of the tour's stops.

use crate::shop::{Action, Dedup, Link, Ordering, Protections, Publishing, Stock, TourStop};

const fn stop(protections: Protections, trigger: Action) -> TourStop {
    TourStop { protections, trigger, adds_order: false }
}

const ON: Protections = Protections::ON;
/// Two orders are the smallest conflict.
const BURST: Action = Action::Burst { clients: Some(2) };
const CUT: Action = Action::Cut { target: Link::Broker };

/// The tour's four faults, each without its protection and then with it. They go through the shop from left to right.
#[deprecated = "use `lab::shop::scenes::TOUR`"]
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
