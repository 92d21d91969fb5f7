//! Shows the wait-for graph at the current position of the replay, as arrows and as sentences.

use std::f64::consts::TAU;

use leptos::prelude::*;
use model::journal::event::{Lock, Text};
use model::view::fold::{Awaited, Wait, Waits};

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, piece, text};
use crate::testids;

/// With more actors than this, the waits are only listed as text.
const NODES_MAX: usize = 10;
/// The size of the drawing, in its own units.
const WIDTH: f64 = 360.0;
const HEIGHT_OF_TWO: f64 = 90.0;
const HEIGHT: f64 = 240.0;
/// Half the size of an actor's box.
const NODE: (f64, f64) = (44.0, 16.0);

/// The wait-for graph at the shown position.
#[component]
pub fn WaitGraph(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let moment = move || replay.deadlock_just_now().map_or_else(|| replay.moment(), |seq| seq as usize);
    let waits = Memo::new(move |_| {
        replay.with_folded_at(moment(), |folded| folded.waits.clone()).unwrap_or_default()
    });
    let drawn = piece(move || waits.with(graph));
    view! {
        <section class="wait-graph" aria-labelledby="waits-title" data-testid=testids::WAIT_GRAPH>
            <h3 id="waits-title">{text(move || replay.titled_at("Wait-for graph", moment()))}</h3>
            {drawn}
        </section>
    }
}

fn graph(waits: &Waits) -> AnyView {
    let arrows = waits.arrows();
    if arrows.is_empty() {
        return view! { <p class="quiet">"No actor is waiting for a lock or a lease."</p> }.into_any();
    }
    let circle = waits.circle();
    let deadlock_note = (!circle.is_empty()).then(|| {
        let sentence = deadlock(&circle.join(", "), waits.victim().is_some());
        view! { <p class="deadlock" role="alert">{sentence}</p> }
    });
    let names = names(&arrows);
    let drawing = (names.len() <= NODES_MAX).then(|| drawing(&arrows, &names, &circle));
    let sentences = arrows.iter().map(|arrow| {
        let testid = format!("wait-{}-{}", arrow.waiter, arrow.holder);
        view! { <li data-testid=testid>{wait(arrow)}</li> }
    });
    view! {
        {deadlock_note}
        {drawing}
        <ul class="waits">{sentences.each()}</ul>
    }
    .into_any()
}

/// The actors in the order in which the arrows name them, each waiter before its holder.
fn names(arrows: &[Wait]) -> Vec<Text> {
    let mut names: Vec<Text> = Vec::new();
    for arrow in arrows {
        for name in [&arrow.waiter, &arrow.holder] {
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
    }
    names
}

fn drawing(arrows: &[Wait], names: &[Text], circle: &[Text]) -> AnyView {
    let places = places(names.len());
    let place = |name: &Text| names.iter().position(|other| other == name).map(|at| places[at]);
    let lines = arrows.iter().filter_map(|arrow| {
        let in_cycle = circle.contains(&arrow.waiter) && circle.contains(&arrow.holder);
        // Two actors that wait for each other get parallel arrows.
        let is_mutual =
            arrows.iter().any(|other| other.waiter == arrow.holder && other.holder == arrow.waiter);
        Some(line(arrow, place(&arrow.waiter)?, place(&arrow.holder)?, in_cycle, is_mutual))
    });
    let nodes = names.iter().zip(&places).map(|(name, at)| node(name, *at, circle.contains(name)));
    let height = if names.len() == 2 { HEIGHT_OF_TWO } else { HEIGHT };
    let label = arrows.iter().map(wait).collect::<Vec<_>>().join(" ");
    view! {
        <svg viewBox=format!("0 0 {WIDTH:.0} {height:.0}") role="img" aria-label=label>
            {lines.each()}
            {nodes.each()}
        </svg>
    }
    .into_any()
}

/// Returns the positions of the nodes: two side by side, or more on an ellipse.
fn places(count: usize) -> Vec<(f64, f64)> {
    if count == 2 {
        let y = HEIGHT_OF_TWO / 2.0;
        return vec![(NODE.0 + 2.0, y), (WIDTH - NODE.0 - 2.0, y)];
    }
    let (rx, ry) = (WIDTH / 2.0 - NODE.0 - 2.0, HEIGHT / 2.0 - NODE.1 - 2.0);
    (0..count)
        .map(|place| TAU * place as f64 / count as f64)
        .map(|angle| (WIDTH / 2.0 - rx * angle.cos(), HEIGHT / 2.0 - ry * angle.sin()))
        .collect()
}

fn node(name: &str, (x, y): (f64, f64), in_cycle: bool) -> AnyView {
    let class = if in_cycle { "node in-circle" } else { "node" };
    view! {
        <g class=class>
            <rect
                x=coordinate(x - NODE.0)
                y=coordinate(y - NODE.1)
                width=coordinate(2.0 * NODE.0)
                height=coordinate(2.0 * NODE.1)
                rx="6"
            ></rect>
            <text x=coordinate(x) y=coordinate(y + 4.5) text-anchor="middle">{name.to_owned()}</text>
        </g>
    }
    .into_any()
}

fn line(arrow: &Wait, from: (f64, f64), to: (f64, f64), in_cycle: bool, is_mutual: bool) -> AnyView {
    let (dx, dy) = (to.0 - from.0, to.1 - from.1);
    let length = dx.hypot(dy).max(1.0);
    let (ux, uy) = (dx / length, dy / length);
    let aside = if is_mutual { 10.0 } else { 0.0 };
    let shift = |(x, y): (f64, f64)| (x - uy * aside, y + ux * aside);
    let (gap_from, gap_to) = (edge(ux, uy), edge(ux, uy) + 4.0);
    let start = shift((from.0 + ux * gap_from, from.1 + uy * gap_from));
    let end = shift((to.0 - ux * gap_to, to.1 - uy * gap_to));
    let (bx, by) = (end.0 - ux * 10.0, end.1 - uy * 10.0);
    let (wx, wy) = (-uy * 5.0, ux * 5.0);
    let [tail, tip, left, right] =
        [start, end, (bx + wx, by + wy), (bx - wx, by - wy)].map(|(x, y)| format!("{x:.1} {y:.1}"));
    let path = format!("M{tail}L{tip}M{left}L{tip}L{right}");
    let words = arrow.awaited.as_ref().map(awaited).unwrap_or_default();
    let middle =
        ((start.0 + end.0) / 2.0, (start.1 + end.1) / 2.0 + if aside > 0.0 { 12.0 * ux - 2.0 } else { -7.0 });
    let class = match (in_cycle, arrow.is_queued) {
        (true, _) => "arrow in-circle",
        (false, true) => "arrow is-queued",
        (false, false) => "arrow",
    };
    view! {
        <g class=class>
            <path d=path></path>
            <text x=coordinate(middle.0) y=coordinate(middle.1) text-anchor="middle">{words}</text>
        </g>
    }
    .into_any()
}

fn coordinate(value: f64) -> String {
    format!("{value:.1}")
}

/// Returns the distance from the centre of an actor's box to its edge in this direction.
fn edge(ux: f64, uy: f64) -> f64 {
    let (across, down) = (NODE.0 / ux.abs().max(1e-6), NODE.1 / uy.abs().max(1e-6));
    across.min(down)
}

/// Describes a deadlock, and whether the database resolved it.
fn deadlock(actors: &str, is_broken: bool) -> String {
    let end = if is_broken { " The database aborted one of them." } else { "" };
    format!("Deadlock: {actors} wait for each other.{end}")
}

/// The awaited lock or lease, short enough for an arrow's label.
fn awaited(awaited: &Awaited) -> String {
    match awaited {
        Awaited::Lock(Lock::Row { row } | Lock::Key { row }) => row.to_string(),
        Awaited::Lock(Lock::Unit { of }) => format!("a unit of {}", of.key),
        Awaited::Lock(Lock::Database) => "write lock".to_owned(),
        Awaited::Lock(Lock::Advisory { name }) => name.to_string(),
        Awaited::Lock(Lock::OpenTransactions) => "open transactions".to_owned(),
        Awaited::Lease(_) => "lease".to_owned(),
    }
}

/// An arrow of the wait-for graph as a sentence.
fn wait(wait: &Wait) -> String {
    let Wait { waiter, holder, .. } = wait;
    match &wait.awaited {
        Some(awaited) if wait.is_queued => format!("{waiter} is queued behind {holder} for {awaited}."),
        // PostgreSQL also reports the waiters that are ahead in the queue.
        Some(Awaited::Lock(lock)) => format!("{waiter} waits for {lock}, behind {holder}."),
        Some(awaited) => format!("{waiter} waits for {awaited}, held by {holder}."),
        None => format!("{waiter} was refused: it would have waited for {holder}."),
    }
}
