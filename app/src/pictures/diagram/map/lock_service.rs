//! Draws the lock service on the map, with the lease holders it knows and the nodes that are cut off.

use model::journal::event::OutageTarget;
use model::spec::RAFT;
use model::view::fold::FoldedRun;

use super::Frame;
use super::text::{body_text, title};
use crate::pictures::diagram::labels::lease;
use crate::pictures::diagram::shape::{Fill, Ink, Shape};

/// The radius of a node, and the distance from one node to the next.
const NODE_R: f64 = 5.0;
const NODE_PX: f64 = 16.0;
/// The minimum width of a box that shows nodes beside its name.
const NODES_WIDTH_MIN: f64 = 110.0;

/// Returns the index of the lock service's box, which follows those of the lanes, if it is used.
pub(super) fn place(folded: &FoldedRun) -> Option<usize> {
    folded.leases.is_used.then_some(folded.lanes.len())
}

/// Draws the lock service's box.
pub(super) fn draw(folded: &FoldedRun, frame: Frame, out: &mut Vec<Shape>) {
    let Frame { x, y, w, h, is_compact, .. } = frame;
    out.push(Shape::Bar { x, y, w, h, ink: Ink::Paper, fill: Fill::Solid });
    out.push(Shape::Bar { x, y, w, h, ink: Ink::Transaction, fill: Fill::Outline });
    title(frame, lock_service(&folded.leases.service), out);
    let nodes =
        OutageTarget::ALL.into_iter().filter_map(|port| Some((port.node()?, folded.outage(port).is_some())));
    let nodes: Vec<(u64, bool)> = nodes.filter(|_| folded.leases.service == RAFT).collect();
    for (number, is_cut) in nodes.iter().filter(|_| w >= NODES_WIDTH_MIN) {
        let at = (x + w - NODE_PX * (nodes.len() as u64 + 1 - number) as f64, y + NODE_PX);
        if *is_cut {
            out.extend(Shape::cross(at, NODE_R, Ink::Trouble));
        } else {
            out.push(Shape::Circle { at, r: NODE_R, ink: Ink::Transaction, fill: Fill::Solid });
        }
    }
    if is_compact {
        return;
    }
    let holder = |lane: usize| Some((folded.lanes[lane].name.as_str(), folded.token(lane)?));
    let holders: Vec<(&str, u64)> = folded.leases.holders().filter_map(holder).collect();
    let cut: Vec<u64> = nodes.iter().filter(|(_, is_cut)| *is_cut).map(|(number, _)| *number).collect();
    let is_in_doubt = folded.leases.holders().any(|lane| folded.is_in_doubt(lane));
    body_text(frame, &leases(&holders, is_in_doubt, &cut), Ink::Text, out);
}

/// The lock service's title, from its name in a spec.
fn lock_service(name: &str) -> &'static str {
    match name {
        "raft" => "Raft",
        "zookeeper" => "ZooKeeper",
        _ => "lease table",
    }
}

/// The lock service's state: the holders with their tokens, whether a lease may have expired, and the partitioned
/// nodes.
fn leases(holders: &[(&str, u64)], is_in_doubt: bool, cut: &[u64]) -> String {
    let held = match holders {
        [] => "no lease is held".to_owned(),
        [(holder, token)] if is_in_doubt => format!("{holder} may have lost {}", lease(*token)),
        [(holder, token)] => format!("{holder} has {}", lease(*token)),
        _ => format!("{} leases are held", holders.len()),
    };
    match cut {
        [] => held,
        [node] => format!("{held}; node {node} cut off"),
        _ => format!("{held}; {} nodes cut off", cut.len()),
    }
}
