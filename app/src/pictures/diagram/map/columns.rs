//! Assigns the map's boxes to columns and chooses the column headings.

use model::journal::event::OutageTarget;
use model::spec::names::{DEAD_LETTERS, OUTBOX};
use model::view::fold::{FoldedRun, Lane, LaneKind, PROVIDER};

use super::{boxes, lock_service};
use crate::pictures::diagram::labels;
use crate::pictures::diagram::picture::DiagramOptions;
use crate::pictures::diagram::shape::{Anchor, Ink, Point, Shape};
use crate::pictures::outage_labels;

/// The columns from left to right.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Column {
    /// Clients and publishers.
    Clients,
    /// Services.
    Services,
    /// The tables that publishers write, including the outbox.
    Outbox,
    /// Relays.
    Relays,
    /// Partitions and the dead-letter queue.
    Broker,
    /// Consumers.
    Consumers,
    /// Stored data.
    Storage,
    /// The payment provider. It shares the last column, but is not part of the database.
    Provider,
    /// The lock service, which also shares the last column.
    LockService,
}

impl Column {
    const ALL: [Self; 7] = [
        Self::Clients,
        Self::Services,
        Self::Outbox,
        Self::Relays,
        Self::Broker,
        Self::Consumers,
        Self::Storage,
    ];

    /// Returns the shop whose outage makes this column unreachable.
    pub(super) fn port(self) -> Option<OutageTarget> {
        match self {
            Self::Outbox | Self::Storage => Some(OutageTarget::Database),
            Self::Broker => Some(OutageTarget::Broker),
            _ => None,
        }
    }

    /// Returns the column's heading, which also says if it is unreachable.
    pub(super) fn head(self, at: Point, folded: &FoldedRun, look: &DiagramOptions) -> Shape {
        let words = match self {
            Self::Clients => "clients",
            Self::Services => "services",
            Self::Outbox | Self::Storage => "database",
            Self::Provider => "external",
            Self::LockService => "lock service",
            Self::Relays => "senders",
            Self::Broker if look.shares_queue => labels::SHARED_QUEUE,
            Self::Broker => "broker",
            Self::Consumers => "consumers",
        };
        let (words, ink) = match self.port().and_then(|port| folded.outage(port)) {
            Some(outage) => (outage_labels::is_down(words, outage.manner), Ink::Trouble),
            None => (words.into(), Ink::Faint),
        };
        Shape::Text { at, words, ink, anchor: Anchor::Start, large: false }
    }
}

/// The column of each lane. A table or row follows the actor that touched it first.
fn columns(folded: &FoldedRun) -> Vec<Column> {
    let of_actor = |name: &str| match name.trim_end_matches(|letter: char| letter.is_ascii_digit()) {
        "service-" => Column::Services,
        "relay" | "relay-" => Column::Relays,
        "consumer-" | "warehouse" | "operator" => Column::Consumers,
        _ => Column::Clients,
    };
    let columns: Vec<Option<Column>> = folded
        .lanes
        .iter()
        .map(|lane| match (lane.kind, lane.name.as_str()) {
            (LaneKind::Actor, name) => Some(of_actor(name)),
            (_, OUTBOX) => Some(Column::Outbox),
            (_, DEAD_LETTERS) => Some(Column::Broker),
            (_, name) if boxes::is_partition(name) => Some(Column::Broker),
            _ => None,
        })
        .collect();
    let has_broker = columns.contains(&Some(Column::Broker)) || columns.contains(&Some(Column::Consumers));
    let of_row = |lane: &Lane| {
        let first = lane.touched_by.and_then(|by| columns[by]);
        let is_client = matches!(first, Some(Column::Clients | Column::Services));
        if is_client && has_broker { Column::Outbox } else { Column::Storage }
    };
    folded.lanes.iter().zip(&columns).map(|(lane, column)| column.unwrap_or_else(|| of_row(lane))).collect()
}

/// The lanes of each column, from left to right. An empty column is reserved if an actor will need it, so that the others
/// do not move later.
pub(super) fn grouped(folded: &FoldedRun) -> Vec<(Column, Vec<usize>)> {
    let columns = columns(folded);
    let has = |column| columns.contains(&column);
    let is_needed = |column| match column {
        Column::Outbox => has(Column::Services) || has(Column::Relays),
        Column::Broker => has(Column::Consumers),
        Column::Storage => true,
        _ => false,
    };
    let provider = folded.lane(PROVIDER);
    let lanes = |column| {
        let others = (0..columns.len()).filter(|&lane| columns[lane] == column && Some(lane) != provider);
        let outside = provider.into_iter().chain(lock_service::place(folded));
        others.chain(outside.filter(|_| column == Column::Storage)).collect::<Vec<_>>()
    };
    let all = Column::ALL.into_iter().map(|column| (column, lanes(column)));
    all.filter(|(column, lanes)| !lanes.is_empty() || is_needed(*column)).collect()
}
