//! Lays out a short transcript. Each actor's steps are indented to its lane, and may run on into the lanes to the right.

use service_test::{StepKind, Summary, SummaryLine};
use text::{clip_to, split_line};

pub(super) const WIDTH: usize = 110;
const MARK: &str = " ▶  ";
const MARGIN: &str = "    ";
/// The indentation of the last lane.
const INDENT_MAX: usize = 42;
/// Rows for one step.
const HEIGHT_MAX: usize = 4;
/// What the rows of a step after its first start with.
const CONTINUATION: &str = "  ";

/// At most `rows_max` rows, if that leaves one for each line. Rows to spare go to the steps of the cause first.
pub(super) fn rows(summary: &Summary, rows_max: usize) -> Vec<String> {
    let lane_width = INDENT_MAX / summary.lanes.len().saturating_sub(1).max(1);
    let room = |line: &SummaryLine| (WIDTH - MARGIN.len()).saturating_sub(line.lane * lane_width);
    let mut texts: Vec<Vec<String>> = summary.lines.iter().map(|line| fitted(line, room(line), 1)).collect();
    let mut spare = rows_max.saturating_sub(1 + texts.len());
    for is_marked in [true, false] {
        for height in 2..=HEIGHT_MAX {
            for (line, text) in summary.lines.iter().zip(&mut texts) {
                let is_worth_it =
                    height == 2 && is_worth_a_row(line) || height == 3 && line.outcome.is_some();
                let may_grow = line.is_marked == is_marked && (is_marked || is_worth_it);
                if may_grow && spare > 0 {
                    let taller = fitted(line, room(line), text.len() + 1);
                    spare -= taller.len().saturating_sub(text.len());
                    *text = taller;
                }
            }
        }
    }

    let mut heading = MARGIN.to_owned();
    for (lane, name) in summary.lanes.iter().enumerate() {
        let is_last = lane + 1 == summary.lanes.len();
        let name = if is_last { name.clone() } else { without_middle(name, lane_width.saturating_sub(1)) };
        heading = format!("{heading:0$}{name}", MARGIN.len() + lane * lane_width);
    }
    let mut rows = vec![heading];
    let mut previous: Option<&SummaryLine> = None;
    for (line, text) in summary.lines.iter().zip(texts) {
        let start = MARGIN.len() + line.lane * lane_width;
        let shares_row = text.len() == 1 && previous.is_some_and(|previous| are_alike(previous, line));
        for (index, piece) in text.iter().enumerate() {
            let margin = if line.is_marked && index == 0 { MARK } else { MARGIN };
            let left = rows.pop_if(|row| shares_row && row.chars().count() + 2 <= start);
            rows.push(format!("{:start$}{piece}", left.as_deref().unwrap_or(margin)));
        }
        previous = (text.len() == 1).then_some(line);
    }
    rows
}

/// Bodies of requests and responses are cut instead.
fn is_worth_a_row(line: &SummaryLine) -> bool {
    line.outcome.is_some() || matches!(line.kind, Some(StepKind::Statement | StepKind::Fault))
}

/// Requests, responses and folded steps may stand side by side, since their order does not matter to the reader.
fn are_alike(one: &SummaryLine, other: &SummaryLine) -> bool {
    let is_frame = matches!(one.kind, None | Some(StepKind::Request | StepKind::Response));
    is_frame && one.kind == other.kind && !one.is_marked && !other.is_marked
}

/// A line in at most `height` rows. If it is too long, it loses its origin and then the middle of its text.
fn fitted(line: &SummaryLine, width: usize, height: usize) -> Vec<String> {
    let room = width.saturating_sub(CONTINUATION.len()).max(1);
    let outcome = line.outcome.as_ref().map(|outcome| format!("→ {outcome}"));
    let origin = line.origin.as_ref().map(|origin| format!("({origin})"));
    let whole: Vec<&str> =
        [&line.text].into_iter().chain(&outcome).chain(&origin).map(String::as_str).collect();
    let rows = wrapped(&whole, room);
    if rows.len() <= height {
        return rows;
    }
    match outcome {
        None if height == 1 && !is_worth_a_row(line) => vec![without_end(&line.text, width)],
        None if height == 1 => vec![without_middle(&line.text, width)],
        Some(outcome) if height == 1 => {
            let outcome = without_middle(&outcome, width / 2);
            let text = without_middle(&line.text, width.saturating_sub(outcome.chars().count() + 2));
            vec![format!("{text}  {outcome}")]
        }
        _ => {
            let outcome = outcome.map(|outcome| without_middle(&outcome, room));
            let mut shortened = (1..=room * height).rev().map(|length| {
                let text = without_middle(&line.text, length);
                wrapped(&[&text].into_iter().chain(&outcome).map(String::as_str).collect::<Vec<_>>(), room)
            });
            shortened.find(|rows| rows.len() <= height).unwrap_or_default()
        }
    }
}

/// A part starts a new row unless it fits whole. It breaks at spaces where it can.
fn wrapped(parts: &[&str], room: usize) -> Vec<String> {
    let mut rows: Vec<String> = Vec::new();
    for part in parts {
        if let Some(row) = rows.last_mut().filter(|row| row.chars().count() + part.chars().count() <= room) {
            *row += &format!("  {part}");
            continue;
        }
        let mut rest = *part;
        while !rest.is_empty() {
            let row;
            (row, rest) = split_line(rest, room);
            rows.push(format!("{}{row}", if rows.is_empty() { "" } else { CONTINUATION }));
        }
    }
    rows
}

fn without_end(text: &str, width: usize) -> String {
    if text.chars().count() <= width {
        return text.to_owned();
    }
    clip_to(text, width.saturating_sub(1))
}

fn without_middle(text: &str, width: usize) -> String {
    let length = text.chars().count();
    if length <= width {
        return text.to_owned();
    }
    let tail = width.saturating_sub(1) / 2;
    let head = width.saturating_sub(1) - tail;
    text.chars().take(head).chain(['…']).chain(text.chars().skip(length - tail)).collect()
}
