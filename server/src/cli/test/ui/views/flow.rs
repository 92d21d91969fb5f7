//! Draws the flow of the user's system, as it is after the steps that the page shows.
//!
//! The parts form a tree from left to right. A link that does not fit into the tree is named in the box that it leads to.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use ::text::counted;
use app::pictures::system_flow::{self, Trouble, figure};
use app::platform::reactive::{Live, text};
use leptos::prelude::*;
use service_test::{Flow, FlowChange, FlowNode, NodeKind, Watched};

use crate::cli::test::ui::screen::{Focus, Screen};

/// The backlog at which a gauge is drawn half full.
const HALF_FULL: u64 = 1;
const PARTITIONS_SHOWN_MAX: usize = 6;
const HINT: &str = "Drawn from what your processes were seen to read, write and publish.";

/// A flow at one moment of its run.
struct Picture<'a> {
    flow: &'a Flow,
    /// How many steps have been made; none without a run.
    steps: Option<usize>,
    /// The events that are new in this picture, by their number of steps.
    latest: Range<usize>,
}

pub(super) fn view(screen: &Screen) -> AnyView {
    let picture = picture(screen);
    let (parents, mut depth) = (parents(&picture.flow.nodes), 1);
    for node in 0..parents.len() {
        depth = depth.max(std::iter::successors(Some(node), |node| parents[*node]).count());
    }
    let content = match picture.flow.nodes.is_empty() {
        true => view! { <p class="dash-invitation quiet">"The flow appears once your system has run."</p> }
            .into_any(),
        false => picture.branches(&parents, None),
    };
    view! {
        <section class="dash-flow live-flow panel" aria-labelledby="flow-title" data-testid="test-flow" style=format!("--depth:{depth}")>
            <div class="dash-panel-head"><h2 id="flow-title">"Flow"</h2><p class="dash-hint quiet">{HINT}</p></div>
            <div class="live-tree" id="tree" tabindex="0" role="group" aria-label="The parts of your system">{content}</div>
        </section>
    }
    .into_any()
}

fn picture(screen: &Screen) -> Picture<'_> {
    let length = |run: &Watched| run.stepped.played.interleaving.steps.len();
    let (run, shown, shown_before) = match &screen.focus {
        Focus::Search => (screen.counterexample.as_deref(), usize::MAX, usize::MAX),
        Focus::Run(playback) => (playback.run.as_deref(), playback.shown, playback.shown_before),
        Focus::Manual(manual) => {
            let before = manual.run.as_deref().map_or(0, |run| length(run).saturating_sub(1));
            (manual.run.as_deref(), usize::MAX, before)
        }
    };
    let Some(run) = run else { return Picture { flow: &screen.parts, steps: None, latest: 0..0 } };
    let steps = shown.min(length(run));
    Picture { flow: &run.flow, steps: Some(steps), latest: shown_before.saturating_add(1)..steps + 1 }
}

/// For each node, the one that it is drawn after. The nearest source counts.
fn parents(nodes: &[FlowNode]) -> Vec<Option<usize>> {
    let (mut parents, mut is_placed) = (vec![None; nodes.len()], vec![false; nodes.len()]);
    let without_source = (0..nodes.len()).filter(|node| nodes[*node].sources.is_empty());
    for root in without_source.chain(0..nodes.len()) {
        if std::mem::replace(&mut is_placed[root], true) {
            continue;
        }
        let mut queue = VecDeque::from([root]);
        while let Some(parent) = queue.pop_front() {
            for child in 0..nodes.len() {
                if !is_placed[child] && nodes[child].sources.contains(&parent) {
                    is_placed[child] = true;
                    parents[child] = Some(parent);
                    queue.push_back(child);
                }
            }
        }
    }
    parents
}

impl Picture<'_> {
    /// What has happened at a node so far.
    fn changes(&self, node: usize) -> impl Iterator<Item = (usize, &FlowChange)> {
        let events = self
            .flow
            .events
            .iter()
            .filter(move |event| event.node == node && Some(event.steps) <= self.steps);
        events.map(|event| (event.steps, &event.change))
    }

    fn count(&self, node: usize, change: &FlowChange) -> u64 {
        self.changes(node).filter(|(_, other)| *other == change).count() as u64
    }

    fn is_new(&self, node: usize, change: &FlowChange) -> bool {
        self.changes(node).any(|(steps, other)| other == change && self.latest.contains(&steps))
    }

    fn backlog(&self, node: usize, partition: usize) -> Live<u64> {
        let (queued, taken) = (FlowChange::Queued(partition), FlowChange::Taken(partition));
        let backlog = self.count(node, &queued).saturating_sub(self.count(node, &taken));
        Arc::new(move || backlog)
    }

    fn branches(&self, parents: &[Option<usize>], parent: Option<usize>) -> AnyView {
        let children = Vec::from_iter((0..parents.len()).filter(|node| parents[*node] == parent));
        let branch = |node: &usize| view! { <li>{self.stage(*node, parent)}{self.branches(parents, Some(*node))}</li> };
        (!children.is_empty())
            .then(|| view! { <ul>{children.iter().map(branch).collect_view()}</ul> })
            .into_any()
    }

    fn stage(&self, index: usize, parent: Option<usize>) -> AnyView {
        let node = &self.flow.nodes[index];
        let name = full_name(node);
        let has_copies = node.copies > 1 && matches!(node.kind, NodeKind::Clients | NodeKind::Process);
        let copies = if has_copies { format!(" ×{}", node.copies) } else { String::new() };
        let others = node.sources.iter().filter(|source| Some(**source) != parent);
        let others = Vec::from_iter(others.map(|source| full_name(&self.flow.nodes[*source]))).join(", ");
        let others =
            (!others.is_empty()).then(|| view! { <p class="dash-figure">{format!("← {others}")}</p> });
        let content =
            view! { {self.gauge(index)}{self.tables(index)}{others}{self.counts(index)} }.into_any();
        let dot = self.is_new(index, &FlowChange::Arrival).then(|| view! { <i></i> });
        let wire = parent.map(|_| view! { <div class="dash-wire" aria-hidden="true">{dot}</div> });
        let trouble = self.trouble(index);
        let active = self.is_new(index, &FlowChange::Step).then_some("true");
        let kind = if node.kind == NodeKind::Process { "process" } else { "other" };
        view! {
            <div class="live-stage" data-kind=kind data-active=active>
                {wire}{system_flow::node(&name.replace(' ', "-"), format!("{name}{copies}"), Arc::new(move || trouble), content)}
            </div>
        }
        .into_any()
    }

    fn gauge(&self, index: usize) -> Option<AnyView> {
        let node = &self.flow.nodes[index];
        let number = |count: u64, unit| figure(text(move || count.to_string()), unit);
        let backlog = self.backlog(index, 0);
        Some(match node.kind {
            NodeKind::Clients => number(self.count(index, &FlowChange::Step), "sent"),
            NodeKind::Jobs | NodeKind::Queue => {
                view! { {system_flow::level(backlog.clone(), HALF_FULL)}{number(backlog(), "waiting")} }
                    .into_any()
            }
            NodeKind::Log => number(backlog(), "inserted"),
            NodeKind::Topic => {
                let lags = (0..node.copies.min(PARTITIONS_SHOWN_MAX))
                    .map(|partition| self.backlog(index, partition));
                system_flow::partitions(
                    "lag",
                    "Records that a consumer has yet to get, by partition",
                    lags.collect(),
                    HALF_FULL,
                )
            }
            NodeKind::Outside => number(self.count(index, &FlowChange::Arrival), "received"),
            NodeKind::Process | NodeKind::Redis => return None,
        })
    }

    fn tables(&self, index: usize) -> Option<AnyView> {
        let table = |name: &String| {
            let write = FlowChange::Write(name.clone());
            let rows = Some(self.count(index, &write)).filter(|rows| *rows > 0);
            let title = rows.map(|rows| format!("{} written", counted(rows, "row")));
            let rows = rows.map(|rows| view! { " "<b>{rows.to_string()}</b> });
            let active = self.is_new(index, &write).then_some("true");
            view! { <li class="dash-table" title=title data-active=active>{name.clone()}{rows}</li> }
        };
        let tables = &self.flow.nodes[index].tables;
        let items = tables.iter().map(table).collect_view();
        (!tables.is_empty()).then(|| {
            view! { <ul class="dash-tables" aria-label="Tables that it writes">{items}</ul> }.into_any()
        })
    }

    fn counts(&self, index: usize) -> Option<AnyView> {
        let kinds = [
            (FlowChange::Conflict, "conflict", "conflicts"),
            (FlowChange::Retry, "retry", "retries"),
            (FlowChange::Redelivery, "redelivery", "redeliveries"),
            (FlowChange::DroppedDuplicate, "duplicate dropped", "duplicates dropped"),
        ];
        let phrase = |(change, one, many): (FlowChange, &str, &str)| match self.count(index, &change) {
            0 => None,
            1 => Some(format!("1 {one}")),
            count => Some(format!("{count} {many}")),
        };
        let phrases = Vec::from_iter(kinds.into_iter().filter_map(phrase)).join(", ");
        (!phrases.is_empty()).then(|| view! { <p class="live-counts">{phrases}</p> }.into_any())
    }

    /// A fault stays marked for the rest of its run, but its process is down only until its next step.
    fn trouble(&self, index: usize) -> Option<Trouble> {
        let last = |change: FlowChange| {
            self.changes(index).filter(|(_, other)| **other == change).map(|(at, _)| at).max()
        };
        match last(FlowChange::Crash) {
            Some(crash) if Some(crash) < last(FlowChange::Step) => Some(Trouble::Behind("Restarted")),
            Some(_) => Some(Trouble::Down("Crashed")),
            None => last(FlowChange::Expiry).map(|_| Trouble::Behind("Expired")),
        }
    }
}

/// A topic and a table often have the same name.
fn full_name(node: &FlowNode) -> String {
    let kind = match node.kind {
        NodeKind::Jobs | NodeKind::Log => "table ",
        NodeKind::Queue => "queue ",
        NodeKind::Topic => "topic ",
        NodeKind::Clients | NodeKind::Process | NodeKind::Redis | NodeKind::Outside => "",
    };
    format!("{kind}{}", node.name)
}
