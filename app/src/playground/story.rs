//! Tells a script's run for Share. The playground, the exercises and `interleave check --markdown` use it.

use check_report::{Report, Verdict, Violation};

use super::labels;
use super::results::{self, Banner};
use super::shown::Shown;
use crate::pictures::share::{self, Story, WrongRows};
use crate::pictures::step_view::{Grid, Kind, Trace, headline};

/// The result of a search.
pub fn of_report(report: Report) -> Story {
    of_script(&Shown::from(report))
}

/// A story's first lines: the verdict with the invariant's name, and below it the values.
pub fn opening(verdict: share::Verdict, title: &str, violation: Option<&Violation>) -> Story {
    let details: Vec<&str> = violation.into_iter().flat_map(Violation::details).map(String::as_str).collect();
    let values = (!details.is_empty()).then(|| details.join(". "));
    Story { verdict, headline: headline(title, violation), values, ..Story::default() }
}

pub(crate) fn of_script(shown: &Shown) -> Story {
    let mut trace = shown.trace(shown.interleaving.steps.len());
    // The session that stands for a crash has no lane unless it finds something, and its read is nobody's step.
    trace.lines.retain(|line| line.lane.is_some() || line.kind == Kind::Fault);
    tell(shown, &trace)
}

pub(crate) fn of_exercise(shown: &Shown) -> Story {
    tell(shown, &Trace::of_exercise(&shown.sessions, &shown.interleaving.steps, shown.cause()))
}

fn tell(shown: &Shown, trace: &Trace) -> Story {
    let Banner { title, violation, mut sentences, cause, .. } = results::of_report(shown);
    let verdict = match shown.verdict {
        Some(Verdict::Broken) => share::Verdict::Broken,
        // If a script holds and still has a cause, that explains an error, and not what protected the rows.
        Some(Verdict::Holds) if cause.is_none() => share::Verdict::Holds,
        _ => share::Verdict::Open,
    };
    let title = if shown.verdict.is_some() { title } else { labels::UNFINISHED };
    let mut story = opening(verdict, title, violation.as_ref());
    if violation.is_none() && !sentences.is_empty() {
        story.values = Some(sentences.remove(0));
    }
    story.timeline = share::timeline_of_table(trace, &shown.interleaving.steps);
    story.timeline.is_unfinished = shown.verdict.is_none();
    story.notes = sentences;
    story.cause.extend(cause);
    if verdict == share::Verdict::Broken {
        story.wrong_rows = shown.rows().iter().flat_map(|rows| &rows.grids).map(final_rows).collect();
    }
    story.engines.push(match &shown.search {
        Some(report) => report.server.clone(),
        None => labels::database(&shown.database).to_owned(),
    });
    story
}

/// An invariant does not say which rows are wrong, so a story has each table that the run wrote.
fn final_rows(grid: &Grid) -> WrongRows {
    let part = if grid.has_more { "some of its final rows" } else { "all its final rows" };
    WrongRows { table: format!("{} ({part})", grid.name), ..grid.into() }
}
