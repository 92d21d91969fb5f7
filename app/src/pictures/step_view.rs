//! Shows a run step by step: the program with its cursors, a lane for each session, and the rows beside them.
//!
//! The playground, exercises, challenges, the projector and `interleave test` all use it. It holds no state and handles
//! no event, so it also renders to a page without scripts. Its style is `style/parts/step-view.css`.

mod headline;
mod lanes;
mod program;
mod rows;
mod trace;

use leptos::prelude::*;

pub use self::headline::{Headline, headline, with_code};
pub use self::lanes::{Layout, colour};
pub use self::program::Program;
pub use self::rows::{Cell, Grid, Rows};
pub(crate) use self::trace::outcome;
pub use self::trace::{Kind, Line, State, Trace};

use crate::ui::units::count;

/// The steps of one run.
#[component]
pub fn StepView(
    /// The steps so far.
    trace: Trace,
    /// Names the steps for screen readers.
    label: &'static str,
    /// The test id of the steps, which are left out until there is one.
    testid: &'static str,
    /// The test id of the marks on the steps that caused the violation.
    #[prop(default = "sql-mark")]
    mark_testid: &'static str,
    /// The code that the sessions run, if it is known.
    #[prop(optional_no_strip)]
    program: Option<Program>,
    /// The tables after the last step, if they are known.
    #[prop(optional_no_strip)]
    rows: Option<Rows>,
    /// Lanes, or one list.
    #[prop(optional)]
    layout: Layout,
    /// Stands in the place of the steps until there is one.
    #[prop(optional)]
    invitation: &'static str,
) -> impl IntoView {
    let program = program.map(|program| program.view(&trace.lanes));
    let steps = if trace.lines.is_empty() {
        view! { <p class="step-invitation">{invitation}</p> }.into_any()
    } else {
        lanes::view(&trace, layout, lanes::Names { label, testid, mark_testid })
    };
    let lanes = trace.lanes.len().to_string();
    view! {
        <div class="step-view" data-lanes=lanes>
            <div class="step-panes">
                {program}
                <div class="step-steps">{steps}</div>
                {rows.map(Rows::view)}
            </div>
        </div>
    }
    .into_any()
}

/// Stands for folded steps.
pub(crate) fn folded(steps: usize) -> String {
    format!("\u{2026} {}", count(steps as u64, "more step", "more steps"))
}

/// The heading of the rows at the end of a run.
pub const FINAL_ROWS: &str = "Final rows";

/// The latest step, for screen readers and manual mode.
pub(crate) fn step_summary(number: usize, session: &str, sql: &str, outcome: &str) -> String {
    let sql: String = sql.chars().take(200).collect();
    let arrow = if outcome.is_empty() { "" } else { " \u{2192} " };
    format!("Step {number}, {session}: {sql}{arrow}{outcome}")
}

/// A statement that is blocked.
pub fn waits(blockers: &[String]) -> String {
    if blockers.is_empty() {
        "waits for a lock".to_owned()
    } else {
        format!("waits for {}", blockers.join(", "))
    }
}
