//! Renders the page of `--ui`: its document, and the parts of it that the websocket replaces.

mod card;
mod flow;
mod manual;
mod search;
mod steps;
mod toolbar;

use std::collections::BTreeMap;
use std::sync::Arc;

use app::frame::Brand;
use app::pictures::share;
use leptos::nonce::Nonce;
use leptos::prelude::*;

use super::screen::{Command, Focus, Listed, Phase, Screen};
use crate::cli::test::html::{self, render};

const SCRIPT: &str = include_str!("page.js");
/// What the page adds to the style of the HTML report.
const STYLE: &str = concat!(
    include_str!("../../../../../style/fonts.css"),
    include_str!("../../../../../style/parts/icon.css"),
    include_str!("../../../../../style/pages/frame.css"),
    include_str!("../../../../../style/pages/dashboard.css"),
    include_str!("../../../../../style/pages/dashboard-flow.css"),
    include_str!("../../../../../style/pages/dashboard-panels.css"),
    include_str!("style.css"),
);

/// The HTML of the page's parts, by the ids of their elements.
pub(super) type Frame = BTreeMap<&'static str, Arc<str>>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Header,
    Head,
    Progress,
    Toolbar,
    Picture,
    Flow,
    Card,
    Status,
    Notes,
    Body,
}

impl Part {
    pub(super) const ALL: [Self; 10] = [
        Self::Header,
        Self::Head,
        Self::Progress,
        Self::Toolbar,
        Self::Picture,
        Self::Flow,
        Self::Card,
        Self::Status,
        Self::Notes,
        Self::Body,
    ];

    const fn id(self) -> &'static str {
        match self {
            Self::Header => "files",
            Self::Head => "head",
            Self::Progress => "progress",
            Self::Toolbar => "toolbar",
            Self::Picture => "picture",
            Self::Flow => "flow",
            Self::Card => "card",
            Self::Status => "status",
            Self::Notes => "notes",
            Self::Body => "body",
        }
    }

    fn view(self, screen: &Screen) -> AnyView {
        match (self, &screen.focus) {
            (Self::Header, _) => files(screen),
            (Self::Head, _) => head(screen),
            (Self::Progress, _) => search::progress(screen),
            (Self::Toolbar, _) => toolbar::view(screen),
            (Self::Picture, _) => steps::picture(screen),
            (Self::Flow, _) => flow::view(screen),
            (Self::Card | Self::Notes, Focus::Manual(_)) => ().into_any(),
            (Self::Card, _) => card::view(screen),
            (Self::Notes, _) => search::notes(screen),
            (Self::Status, Focus::Manual(manual)) => manual::status(screen, manual),
            (Self::Status, _) => search::status(screen),
            (Self::Body, Focus::Manual(manual)) => manual::body(screen, manual),
            (Self::Body, Focus::Run(playback)) => steps::of_run(playback),
            (Self::Body, Focus::Search) => steps::of_search(screen),
        }
    }
}

pub(super) fn frame(screen: &Screen, parts: &[Part]) -> Frame {
    parts.iter().map(|part| (part.id(), render(part.view(screen)).into())).collect()
}

/// The whole page. It has the current parts, so that it can be read without its script.
pub(super) fn document(title: &str, frame: &Frame, nonce: &Nonce) -> String {
    let html = |part: Part| frame.get(part.id()).map(ToString::to_string).unwrap_or_default();
    let part = |part: Part, class: &'static str| {
        view! { <div id=part.id() class=class inner_html=html(part)></div> }.into_any()
    };
    let body = view! {
        <header class="site-header">
            <a class="skip-link" href="#main">{app::frame::SKIP}</a>
            <div class="site-bar">
                <Brand href="./" tabindex=Some("-1") />
                <nav class="site-nav live-files" aria-label="Test files" id=Part::Header.id() inner_html=html(Part::Header)></nav>
            </div>
        </header>
        <main id="main" class="test live" tabindex="-1">
            <noscript><p class="sql-note">"The buttons need JavaScript. Reload the page to see the latest result."</p></noscript>
            <p class="sql-note" id="offline" role="alert" hidden>
                "The connection to Interleave is lost, so this page is out of date. If you started it again, open the new address."
            </p>
            <div class="live-top">
                {part(Part::Head, "dash-head")}
                <div id=Part::Progress.id() class="sql-row test-progress" data-testid="test-progress" inner_html=html(Part::Progress)></div>
                {part(Part::Toolbar, "live-toolbar")}
            </div>
            <section class="live-result" id="result" tabindex="-1" aria-label="Result">
                <div id=Part::Status.id() role="status" inner_html=html(Part::Status)></div>
                {part(Part::Notes, "live-notes")}
            </section>
            <div id=Part::Card.id() class="live-part" aria-live="polite" inner_html=html(Part::Card)></div>
            {part(Part::Picture, "live-part")}
            {part(Part::Flow, "live-part")}
            <section class="panel live-body" aria-label="Steps">{part(Part::Body, "sql-result")}</section>
        </main>
        <footer class="site-footer">
            <p>"Your processes run on a scratch database, and a broker is a stand-in. Each run is made at full speed, and then shown slowly."</p>
        </footer>
        <script type="module" nonce=nonce.to_string() inner_html=SCRIPT></script>
        {share::standalone_script(Some(nonce.to_string()))}
    };
    // The fonts lie below the token, like everything else.
    html::document_of(title, Some(nonce), &STYLE.replace("\"/fonts/", "\"fonts/"), body.into_any())
}

fn files(screen: &Screen) -> AnyView {
    let tab = |(index, file): (usize, &Listed)| {
        let current = (index == screen.selected).then_some("true");
        let tone = current.and(screen.reservation()).map(|_| "warning");
        view! {
            <button
                type="button"
                id=format!("test-file-{index}")
                data-testid=format!("test-file-{index}")
                data-verdict=file.verdict
                data-tone=tone
                data-command=json(&Command::Select(index))
                aria-current=current
            >
                {file.name.clone()}" "<b>{file.verdict.unwrap_or("…")}</b>
            </button>
        }
    };
    screen.files.iter().enumerate().map(tab).collect_view().into_any()
}

fn head(screen: &Screen) -> AnyView {
    let (phase, label, tone) = match screen.phase {
        Phase::Starting => ("starting", "Starting", None),
        Phase::Live => ("live", "Live", None),
        Phase::Stopped => ("stopped", "Not running", Some("bad")),
    };
    view! {
        <h1>"Your system"</h1>
        <span class="dash-status" data-testid="test-phase" data-phase=phase data-tone=tone>{label}</span>
    }
    .into_any()
}

fn json(command: &Command) -> String {
    serde_json::json!(command).to_string()
}

/// Without a command it is disabled, but can keep the focus.
fn button(id: &str, label: &str, command: Option<Command>, is_primary: bool) -> AnyView {
    let class = if is_primary { "button primary" } else { "button" };
    let disabled = command.is_none().then_some("true");
    let command = command.as_ref().map(json);
    view! {
        <button type="button" class=class id=id.to_owned() data-testid=id.to_owned() data-command=command aria-disabled=disabled>
            {label.to_owned()}
        </button>
    }
    .into_any()
}
