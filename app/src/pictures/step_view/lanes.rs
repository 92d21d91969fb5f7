//! Draws a trace as a table with one column for each session, or as a list.

use leptos::prelude::*;

use super::trace::{Kind, Line, State, Trace};
use crate::platform::reactive::Each;

/// The id of the last line, if the trace marks its latest step.
const LATEST: &str = "step-latest";
/// The style sheet has this many colours for sessions.
const COLOURS: usize = 4;

/// How the steps are arranged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Layout {
    /// A column for each session.
    #[default]
    Lanes,
    /// One list.
    Transcript,
}

#[derive(Clone, Copy)]
pub(super) struct Names {
    pub label: &'static str,
    pub testid: &'static str,
    pub mark_testid: &'static str,
}

/// The value of `data-lane` for the session at this index.
pub fn colour(lane: usize) -> String {
    (lane % COLOURS).to_string()
}

pub(super) fn view(trace: &Trace, layout: Layout, names: Names) -> AnyView {
    let Names { label, testid, mark_testid } = names;
    let row = |(index, line): (usize, &Line)| {
        let current = (trace.marks_latest && line.is_latest).then_some("step");
        let id = (trace.marks_latest && index + 1 == trace.lines.len()).then_some(LATEST);
        let (number, step) = (line.number.clone(), step(line, mark_testid));
        if layout == Layout::Lanes {
            let cells = cells(trace, index, step);
            return view! { <tr id=id aria-current=current><td class="sql-number">{number}</td>{cells}</tr> }
                .into_any();
        }
        let session = line.lane.and_then(|lane| trace.lanes.get(lane)).cloned();
        view! {
            <li id=id data-lane=line.lane.map(colour) aria-current=current>
                <span class="sql-number">{number}</span>
                <b class="sql-session">{session}</b>
                {step}
            </li>
        }
        .into_any()
    };
    let rows = trace.lines.iter().enumerate().map(row).each();
    if layout == Layout::Transcript {
        return view! { <ol class="sql-transcript" data-testid=testid aria-label=label>{rows}</ol> }
            .into_any();
    }
    let head = |(lane, name): (usize, &String)| {
        view! { <th scope="col" class="sql-session" data-lane=colour(lane)>{name.clone()}</th> }
    };
    let heads = trace.lanes.iter().enumerate().map(head).each();
    view! {
        <table class="sql-lanes" data-testid=testid aria-label=label>
            <thead><tr><th scope="col" class="sql-number">"Step"</th>{heads}</tr></thead>
            <tbody>{rows}</tbody>
        </table>
    }
    .into_any()
}

/// The cells of the line at `index`. A line without a lane spans all of them.
fn cells(trace: &Trace, index: usize, step: AnyView) -> Vec<AnyView> {
    let line = &trace.lines[index];
    let Some(own) = line.lane.filter(|lane| *lane < trace.lanes.len()) else {
        let all = trace.lanes.len().max(1).to_string();
        return vec![view! { <td colspan=all>{step}</td> }.into_any()];
    };
    let mut step = Some(step);
    let cell = |(lane, name): (usize, &String)| {
        let content = if lane == own { step.take() } else { None };
        let session = content.is_some().then(|| name.clone());
        let waiting = line.waiting.contains(&lane).then_some("true");
        let ended = trace.has_ended_before(lane, index).then_some("true");
        view! { <td data-lane=colour(lane) data-session=session data-waiting=waiting data-ended=ended>{content}</td> }
    };
    trace.lanes.iter().enumerate().map(cell).each()
}

fn step(line: &Line, mark_testid: &'static str) -> AnyView {
    let statement = |fragments: &Vec<(&'static str, String)>| {
        let fragment =
            |(class, text): &(&'static str, String)| view! { <span class=*class>{text.clone()}</span> };
        view! { <code>{fragments.iter().map(fragment).each()}</code> }
    };
    let (code, sentence) = (line.code.iter().map(statement).each(), line.sentence.clone());
    if line.kind == Kind::Folded {
        return if code.is_empty() {
            view! { <p class="step-folded">{sentence}</p> }.into_any()
        } else {
            view! { <details class="step-folded"><summary>{sentence}</summary>{code}</details> }.into_any()
        };
    }
    let paragraphs = |class: &'static str, texts: &[String]| {
        texts.iter().map(|text| view! { <p class=class>{text.clone()}</p> }).each()
    };
    let mark = line.is_cause.then(|| view! { <span class="sql-mark" data-testid=mark_testid>"cause"</span> });
    let (kind, label) = match line.kind {
        Kind::Request => ("request", Some("request")),
        Kind::Response => ("response", Some("response")),
        Kind::Call => ("call", None),
        Kind::Fault => ("fault", None),
        Kind::Plain | Kind::Folded => ("statement", None),
    };
    let state = match line.state {
        State::Done => "done",
        State::Waits => "waits",
        State::Failed => "error",
    };
    let label = label.map(|label| view! { <span class="step-kind">{label}</span> });
    let sentence = sentence.map(|sentence| view! { <span class="step-sentence">{sentence}</span> });
    let tag = line.tag.clone().map(|tag| view! { <span class="sql-tag">{tag}</span> });
    let (results, changes) =
        (paragraphs("sql-outcome", &line.results), paragraphs("step-change", &line.changes));
    view! { <div class="sql-step" data-kind=kind data-outcome=state>{mark}{label}{sentence}{code}{tag}{results}{changes}</div> }
        .into_any()
}
