//! Tells the result of a test for Share and for `--markdown`. Its texts come from the report, which has masked them.

use app::pictures::share::{self, Story, WrongRows};
use app::playground::labels as words;
use app::playground::story::{fix_paragraph, opening};
use service_test::{Stepped, Summary, Tested, Watched};
use service_test_cli::{FileResult, report};
use sql_check::Verdict;

use super::html::lanes::{self, Lanes};
use super::html::{self, timeline};
use super::ui::card;
use crate::cli::markdown;

/// The result of one test file, or why there is none.
pub(super) fn of_file(file: &FileResult) -> Story {
    match &file.result {
        Ok(tested) => of_search(tested),
        Err(untested) => markdown::no_result(&untested.sentence),
    }
}

/// The verdict of a search, with its counterexample.
pub(super) fn of_search(tested: &Tested) -> Story {
    let violation = report::violation(tested);
    let mut story = opening(verdict(tested.report.verdict), html::title(tested), violation.as_ref());
    if violation.is_none() {
        story.values = Some(html::no_violation(tested));
    }
    add_run(&mut story, &html::lanes_of(tested), tested.details.summary.as_ref(), true);
    story.notes.extend(html::reservations(tested));
    story.engines.push(tested.report.server.clone());
    story
}

/// One run of `--ui`, which a trigger or the user's own steps have made.
pub(super) fn of_run(run: &Watched) -> Story {
    let Stepped { played, details, .. } = &run.stepped;
    let mut story = match played.verdict {
        Some(Verdict::Broken) => {
            opening(share::Verdict::Broken, words::BROKEN, card::violation(&run.stepped).as_ref())
        }
        // One run that passes proves nothing, so it is not told as a success.
        Some(Verdict::Holds | Verdict::Undecided) => {
            let card::Side { verdict, sentences, .. } = card::Side::of(run);
            Story { headline: verdict, notes: sentences, ..Story::default() }
        }
        None => Story { headline: words::UNFINISHED.to_owned(), ..Story::default() },
    };
    add_run(&mut story, &Lanes::of(&run.stepped), details.summary.as_ref(), played.verdict.is_some());
    story.engines.push(played.database.title().to_owned());
    story
}

fn verdict(verdict: Verdict) -> share::Verdict {
    match verdict {
        Verdict::Broken => share::Verdict::Broken,
        Verdict::Holds => share::Verdict::Holds,
        Verdict::Undecided => share::Verdict::Open,
    }
}

/// Adds the steps, and for a violation its cause, its fix and its rows.
fn add_run(story: &mut Story, lanes: &Lanes<'_>, summary: Option<&Summary>, has_ended: bool) {
    story.timeline = timeline::of(lanes, summary, has_ended).unwrap_or_default();
    let Some(summary) = summary else { return };
    story.cause.push(summary.cause.as_deref().unwrap_or(report::NO_CAUSE).to_owned());
    story.fix.extend(summary.fix.as_deref().map(fix_paragraph));
    let rows = lanes::rows(String::new(), &summary.rows);
    for table in rows.grids.iter().map(WrongRows::from) {
        // Rows without a key have the same title, and so share a table.
        let is_alike = |other: &&mut WrongRows| other.table == table.table && other.columns == table.columns;
        match story.wrong_rows.iter_mut().find(is_alike) {
            Some(other) => other.rows.extend(table.rows),
            None => story.wrong_rows.push(table),
        }
    }
    story.notes.extend(rows.notes);
    story.notes.extend(summary.notes.iter().cloned());
}
