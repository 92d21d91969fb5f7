//! The result card: the verdict on one run, and after an edit the verdict on the same run before it.

use app::pictures::step_view::headline;
use app::playground::labels as words;
use app::ui::result_side::Outcome;
use service_test::{FlowChange, Stepped, Summary, Watched};
use service_test_cli::report;
use sql_check::{Verdict, Violation};
use text::counted;

use crate::cli::exit::Failure;

/// Changed rows that a side lists.
const ROWS_MAX: usize = 4;
pub(super) const LOST: &str = "A message is lost, and no invariant notices";

pub(super) struct Card {
    pub title: String,
    pub before: Option<Side>,
    /// None while the run is being made.
    pub now: Option<Side>,
}

/// In its texts, code stands between backticks.
#[derive(Clone)]
pub(in crate::cli::test) struct Side {
    pub outcome: Outcome,
    pub verdict: String,
    /// The values and the cause, or why the run cannot be judged.
    pub sentences: Vec<String>,
    pub fix: Option<String>,
    pub recipe: Option<String>,
    pub scene: Option<String>,
    pub rows: Vec<String>,
    /// Its crash lost a message, although no invariant broke.
    pub has_loss: bool,
}

impl Side {
    pub(in crate::cli::test) fn of(run: &Watched) -> Self {
        let mut side = match run.stepped.played.verdict {
            Some(Verdict::Broken) => Self::broken(run),
            Some(Verdict::Holds) => run.loss.as_deref().map_or_else(|| Self::intact(run), Self::lost),
            Some(Verdict::Undecided) | None => {
                let doubts = run
                    .doubts
                    .iter()
                    .map(|doubt| format!("Doubt: {}.", first_line(doubt).trim_end_matches('.')));
                Self::new(Outcome::Undecided, "This run cannot be judged".into(), doubts.collect())
            }
        };
        if !side.has_loss
            && run.stepped.details.summary.as_ref().is_none_or(|summary| summary.cause.is_none())
        {
            side.sentences.extend(run.loss.iter().map(|loss| format!("A message is lost: {loss}")));
        }
        side.sentences.extend(run.unlisted_fault.map(|fault| {
            format!("The search does not try this fault. For that, add `\"{fault}\"` to `faults` in the test file.")
        }));
        side
    }

    pub(crate) fn of_failure(failure: &Failure) -> Self {
        Self::new(Outcome::Undecided, "No result".into(), vec![first_line(&failure.sentence).to_owned()])
    }

    /// A run that passes is a success only once the search holds: an edit may only have moved the bug. `search` is none
    /// while it runs, and has no verdict if it failed.
    pub(crate) fn beside(&self, search: Option<Option<Verdict>>) -> Self {
        let (outcome, rest) = match (self.outcome, search) {
            (Outcome::Intact, None) => (Outcome::Waiting, "The search is still trying other runs."),
            (Outcome::Intact, Some(Some(Verdict::Broken))) => {
                (Outcome::Undecided, "The search has found another that breaks.")
            }
            (Outcome::Intact, Some(Some(Verdict::Undecided) | None)) => {
                (Outcome::Undecided, "The search has no verdict.")
            }
            _ => return self.clone(),
        };
        Self { outcome, verdict: format!("{}. {rest}", self.verdict), ..self.clone() }
    }

    fn new(outcome: Outcome, verdict: String, sentences: Vec<String>) -> Self {
        Self {
            outcome,
            verdict,
            sentences,
            fix: None,
            recipe: None,
            scene: None,
            rows: Vec::new(),
            has_loss: false,
        }
    }

    pub(super) fn waiting(text: &str) -> Self {
        Self::new(Outcome::Waiting, text.into(), Vec::new())
    }

    fn lost(loss: &str) -> Self {
        Self { has_loss: true, ..Self::new(Outcome::Undecided, LOST.into(), vec![loss.to_owned()]) }
    }

    fn broken(run: &Watched) -> Self {
        let violation = violation(&run.stepped);
        let verdict = headline(words::BROKEN, violation.as_ref());
        let mut sentences: Vec<String> = violation.iter().flat_map(Violation::details).cloned().collect();
        let Some(Summary { cause, fix, recipe, scene, rows, .. }) = &run.stepped.details.summary else {
            return Self::new(Outcome::Broken, verdict, sentences);
        };
        sentences.extend(cause.clone());
        let rows = rows.iter().take(ROWS_MAX).map(ToString::to_string).collect();
        Self {
            rows,
            fix: fix.clone(),
            recipe: recipe.clone(),
            scene: scene.clone(),
            ..Self::new(Outcome::Broken, verdict, sentences)
        }
    }

    fn intact(run: &Watched) -> Self {
        let dropped =
            run.flow.events.iter().filter(|event| event.change == FlowChange::DroppedDuplicate).count();
        let verdict = match dropped {
            0 => "No violation in this run".to_owned(),
            _ => format!("No violation in this run; {} dropped", counted(dropped, "duplicate")),
        };
        Self::new(Outcome::Intact, verdict, Vec::new())
    }
}

/// What a run has broken, once it has ended.
pub(in crate::cli::test) fn violation(Stepped { played, details, .. }: &Stepped) -> Option<Violation> {
    let ending = played.interleaving.ending.as_ref()?;
    report::violation_of_run(ending, played.explanation.as_ref(), details.summary.as_ref())
}

/// The other lines are a program's output.
fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default()
}
