//! Draws the boxes and gauges of a system's flow, for a system under `interleave test`.
//!
//! Their style is `style/pages/dashboard-flow.css`.

use leptos::prelude::*;

use crate::platform::reactive::{Each, Live, attribute, text};

/// What is wrong with a part of a system, and the words on its badge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trouble {
    /// It does not work.
    Down(&'static str),
    /// It works, but late.
    Behind(&'static str),
    /// Nothing passes through it.
    Unused(&'static str),
}

impl Trouble {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Down(_) => "down",
            Self::Behind(_) => "behind",
            Self::Unused(_) => "unused",
        }
    }

    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Down(label) | Self::Behind(label) | Self::Unused(label) => label,
        }
    }
}

/// The box of one part of a system. `name` ends its test id.
pub fn node(name: &str, title: String, trouble: Live<Option<Trouble>>, content: AnyView) -> AnyView {
    let badge = {
        let trouble = trouble.clone();
        text(move || trouble().map_or("", Trouble::label))
    };
    view! {
        <div class="dash-node" data-testid=format!("node-{name}") data-state=attribute(move || trouble().map(Trouble::name))>
            <h3>{title}</h3>
            <span class="dash-badge">{badge}</span>
            {content}
        </div>
    }
    .into_any()
}

/// A number with its unit.
pub fn figure(value: Live<String>, unit: &'static str) -> AnyView {
    view! { <p class="dash-figure"><b>{value}</b>" "{unit}</p> }.into_any()
}

/// Fills a box from the bottom. It is half full at `half`.
pub fn level(depth: Live<u64>, half: u64) -> AnyView {
    view! { <span class="dash-level" style=text(move || fill(depth(), half))></span> }.into_any()
}

/// A small gauge for each partition. `label` describes them all, and `short` stands before them.
pub fn partitions(short: &'static str, label: &'static str, lags: Vec<Live<u64>>, half: u64) -> AnyView {
    let partition = |lag: Live<u64>| {
        let shown = lag.clone();
        view! { <li style=text(move || fill(lag(), half))>{text(move || shown().to_string())}</li> }
    };
    view! {
        <div class="dash-lag dash-figure" title=label>
            <span aria-hidden="true">{short}</span>
            <ol class="dash-partitions" aria-label=label>{lags.into_iter().map(partition).each()}</ol>
        </div>
    }
    .into_any()
}

/// The style of a bar that is half full at `half`. It never quite fills, so that any backlog is seen to grow.
fn fill(level: u64, half: u64) -> String {
    format!("--fill:{}%", level * 100 / (level + half).max(1))
}
