//! Lets people take a run with them: as an image, as an SVG file, or as Markdown with a Mermaid sequence diagram.
//!
//! A page describes its run as a [`Story`]. The SVG and the Markdown are pure functions of it, so the server and the
//! browser write the same. `share/share.js` makes the image from the SVG, and hands the result to the user.

mod control;
mod markdown;
mod mermaid;
mod prose;
#[cfg(feature = "ssr")]
mod script;
mod svg;
mod table;
#[cfg(test)]
mod tests;

pub use self::control::{control, control_with_link, prepared};
#[cfg(feature = "ssr")]
pub use self::script::{page_script, script_source, standalone_script};
pub use self::table::timeline_of_table;
use super::timeline::geometry::{Chip, step_numbers};
use super::timeline::{Moment, Timeline};

/// The most steps of a cause that are quoted with their statements.
const QUOTED_STEPS_MAX: usize = 6;

/// A run, told for a reader who does not have the page.
///
/// Backticks mark code in the headline, the values, the notes, the cause and the fix. Everything else is plain text.
/// The caller masks secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Story {
    /// Selects the headline's colour, and the heading of the cause.
    pub verdict: Verdict,
    /// The verdict with the invariant's name, as in "Broken: Ann gets one e-mail".
    pub headline: String,
    /// What was found, as in "`count(*)` is 2, expected 1".
    pub values: Option<String>,
    /// The steps. A timeline without moments is not drawn.
    pub timeline: Timeline,
    /// The small print below the timeline, such as the bounds of a search.
    pub notes: Vec<String>,
    /// The paragraphs that say why the run broke, or what protected it.
    pub cause: Vec<String>,
    /// The paragraphs that say what to change.
    pub fix: Vec<String>,
    /// The rows that show the damage. Only the Markdown has them.
    pub wrong_rows: Vec<WrongRows>,
    /// The database, the broker and the lock service, each with its version if that is known.
    pub engines: Vec<String>,
    /// The address of the run. A page in a browser may give a path.
    pub link: Option<String>,
}

/// How a story ends.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Verdict {
    /// An invariant is broken.
    Broken,
    /// All invariants hold.
    Holds,
    /// The run is unfinished or undecided.
    #[default]
    Open,
}

/// The wrong rows of one table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WrongRows {
    /// The table's name.
    pub table: String,
    /// The names of its columns.
    pub columns: Vec<String>,
    /// For each row, a value for each column.
    pub rows: Vec<Vec<String>>,
}

/// A step of the cause, with the statements that its chip has no room for.
struct QuotedStep {
    /// The step's number and its actor.
    title: String,
    code: String,
    /// The rows that it returned or changed, or its error.
    result: String,
}

impl Story {
    /// Draws the story as a standalone SVG document. It names its fonts, which the script embeds.
    pub fn svg(&self) -> String {
        svg::document(self)
    }

    /// Writes the story as Markdown, under a heading of the second level.
    pub fn markdown(&self) -> String {
        markdown::document(self)
    }

    const fn cause_heading(&self) -> &'static str {
        match self.verdict {
            Verdict::Broken => "Cause",
            Verdict::Holds => "Why it holds",
            Verdict::Open => "What happened",
        }
    }

    /// What the timeline leaves out, and the story's own notes.
    fn all_notes(&self) -> impl Iterator<Item = &str> {
        self.timeline.omission.iter().chain(&self.notes).map(String::as_str)
    }

    /// Says where the story comes from.
    fn origin(&self) -> String {
        if self.engines.is_empty() {
            return "Run with Interleave.".to_owned();
        }
        format!("Run with Interleave on {}.", self.engines.join(", "))
    }

    /// The last steps of the cause that have statements.
    fn quoted_steps(&self) -> Vec<QuotedStep> {
        let has_code = |moment: &&Moment| moment.line.is_cause && !moment.line.code.is_empty();
        let marked = self.timeline.moments.iter().filter(has_code);
        let mut steps: Vec<QuotedStep> =
            marked.rev().take(QUOTED_STEPS_MAX).map(|moment| self.quote(moment)).collect();
        steps.reverse();
        steps
    }

    fn quote(&self, Moment { lane, line, .. }: &Moment) -> QuotedStep {
        let actor = self.timeline.lane_name(*lane);
        let statements = line.code.iter().map(|fragments| {
            let statement: String = fragments.iter().map(|(_, text)| text.as_str()).collect();
            statement.trim().trim_end_matches(';').to_owned()
        });
        let results = line.results.iter().chain(&line.changes).map(String::as_str);
        QuotedStep {
            title: if line.number.is_empty() { actor } else { format!("Step {}, {actor}", line.number) },
            code: Vec::from_iter(statements).join("; "),
            result: Vec::from_iter(results).join("; "),
        }
    }
}

/// The numbers of a chip's steps, as in "5" or "5–6". A fold has none, because its label counts its steps.
fn numbers_of(timeline: &Timeline, chip: &Chip) -> String {
    match step_numbers(&timeline.moments[chip.moments.clone()]).as_slice() {
        _ if chip.look.is_fold() => String::new(),
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first, .., last] => format!("{first}\u{2013}{last}"),
    }
}
