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

/// A fix of `interleave test` is worded to follow "Fix:", and stands by itself in a story.
pub fn fix_paragraph(advice: &str) -> String {
    let mut paragraph = advice.to_owned();
    if let Some(first) = paragraph.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    paragraph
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
        for grid in shown.rows().iter().flat_map(|rows| &rows.grids) {
            if grid.rows.is_empty() {
                story.notes.push(format!("The table `{}` is empty at the end.", grid.name));
            } else {
                story.wrong_rows.push(final_rows(grid));
            }
        }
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
