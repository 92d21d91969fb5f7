//! Renders the steps of a run while it is shown and when it has ended, and those of the search.

use app::pictures::share;
use app::pictures::timeline::Timeline;
use leptos::prelude::*;
use service_test::{NodeKind, Watched};
use text::counted;

use super::button;
use crate::cli::test::html::lanes::Lanes;
use crate::cli::test::html::{self, summary, timeline};
use crate::cli::test::story;
use crate::cli::test::ui::screen::{Command, Focus, Playback, Screen};

/// While a run is being shown, only its latest lines are drawn. A longer run that has ended is folded.
const LINES_MAX: usize = 120;

/// The timeline of the run on the page with its heading, or the heading alone if its steps are columns.
pub(super) fn picture(screen: &Screen) -> AnyView {
    let (subject, title, button, timeline) = match &screen.focus {
        Focus::Search => match screen.result() {
            Some(Ok(tested)) if !tested.report.counterexample.is_empty() => {
                let rewind = screen.counterexample.as_ref().map(|_| rewind());
                ("search", "The counterexample".to_owned(), rewind, html::timeline_of(tested))
            }
            _ => return ().into_any(),
        },
        Focus::Run(playback @ Playback { run: Some(run), .. }) => {
            let timeline = timeline(run, playback.shown);
            match playback.ended() {
                Some(_) => (
                    "run",
                    format!("A run of {}", counted(playback.steps(), "step")),
                    Some(rewind()),
                    timeline,
                ),
                None => {
                    let skip = button("test-skip", "Skip to the end", Some(Command::Skip), false);
                    ("run", format!("Step {}", playback.shown.min(playback.steps())), Some(skip), timeline)
                }
            }
        }
        Focus::Run(_) | Focus::Manual(_) => return ().into_any(),
    };
    view! {
        <section class="panel" aria-labelledby="picture-title" data-of=subject>
            <div class="dash-panel-head">
                <h2 id="picture-title">{title}</h2>
                <div class="sql-row">{button}{share(screen)}</div>
            </div>
            {timeline.map(html::picture)}
        </section>
    }
    .into_any()
}

/// A run is shared once all of it has been shown.
fn share(screen: &Screen) -> Option<AnyView> {
    let story = match &screen.focus {
        Focus::Search => story::of_search(screen.result()?.as_ref().ok()?),
        Focus::Run(playback) => story::of_run(playback.ended()?),
        Focus::Manual(_) => return None,
    };
    Some(share::prepared(&story))
}

/// The timeline of the first `shown` steps. One more than all of them shows the verdict too.
/// A system with a broker has one from its first step.
pub(super) fn timeline(Watched { stepped, flow, .. }: &Watched, shown: usize) -> Option<Timeline> {
    let has_broker = flow.nodes.iter().any(|node| matches!(node.kind, NodeKind::Queue | NodeKind::Topic));
    let all = Some(Lanes::of(stepped)).filter(|lanes| has_broker || timeline::is_needed(lanes))?;
    let has_ended = stepped.played.verdict.is_some() && shown > all.steps.len();
    let explanation = all.explanation.filter(|_| has_ended);
    let lanes = Lanes { steps: &all.steps[..shown.min(all.steps.len())], explanation, ..all };
    timeline::of(&lanes, stepped.details.summary.as_ref(), has_ended)
}

pub(super) fn of_search(screen: &Screen) -> AnyView {
    match screen.result() {
        Some(Ok(tested)) => html::details(tested),
        _ => view! { <p class="dash-invitation quiet">"The steps of a run appear here."</p> }.into_any(),
    }
}

pub(super) fn of_run(playback: &Playback) -> AnyView {
    if let Some(run) = playback.ended() {
        return ended(run);
    }
    let Some(run) = &playback.run else {
        return view! { <p class="dash-invitation quiet">"Running…"</p> }.into_any();
    };
    let shown = playback.shown.min(playback.steps());
    let all = Lanes::of(&run.stepped);
    let mut trace = Lanes { steps: &all.steps[..shown], explanation: None, ..all }.trace().marking_latest();
    trace.lines.drain(..trace.lines.len().saturating_sub(LINES_MAX));
    view! {
        <div class="live-steps" id="playing" tabindex="0" role="group" aria-label="The steps so far">
            {html::steps(trace, "test-lanes", None)}
        </div>
    }
    .into_any()
}

fn rewind() -> AnyView {
    button("test-rewind", "Watch it", Some(Command::Rewind), false)
}

fn ended(run: &Watched) -> AnyView {
    let (details, lanes) = (&run.stepped.details, Lanes::of(&run.stepped));
    let ending = run.stepped.played.interleaving.ending.as_ref().map(|ending| lanes.ending(ending));
    let output = html::output(&details.output);
    if details.summary.is_none() && lanes.steps.len() <= LINES_MAX {
        return view! { {html::steps(lanes.trace(), "test-lanes", ending)}{output} }.into_any();
    }
    let short = details.summary.as_ref().map(|short| summary::steps(short, &details.changes));
    view! { {short}{html::all_steps(&lanes, ending)}{output} }.into_any()
}
