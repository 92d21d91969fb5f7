//! Draws one side of a result card, for the dashboard's shop and for a shop under `interleave test`.
//!
//! Its style is `style/pages/dashboard-panels.css`.

use leptos::prelude::*;

use crate::ui::icon::{Icon, Sign};

/// What became of the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// It is wrong.
    Broken,
    /// It is right.
    Intact,
    /// The work has not ended.
    Waiting,
    /// It cannot be judged.
    Undecided,
}

/// A verdict on one run or trigger.
#[component]
pub fn ResultSide(
    /// The test id.
    testid: &'static str,
    /// What tells it from the other side.
    title: String,
    /// It selects the colour and the icon.
    outcome: Outcome,
    /// Whether it is the newer side.
    is_latest: bool,
    /// The verdict in one sentence.
    verdict: AnyView,
    /// A button beside the verdict.
    #[prop(optional_no_strip)]
    button: Option<AnyView>,
    /// The evidence below the verdict.
    evidence: AnyView,
) -> impl IntoView {
    let (name, icon) = match outcome {
        Outcome::Broken => ("broken", Icon::Cross),
        Outcome::Intact => ("intact", Icon::Tick),
        Outcome::Waiting => ("waiting", Icon::Pause),
        Outcome::Undecided => ("undecided", Icon::Question),
    };
    view! {
        <div class="dash-side" class:is-latest=is_latest data-testid=testid data-outcome=name>
            <h3>{title}</h3>
            <div class="dash-verdict"><Sign icon /><p>{verdict}</p>{button}</div>
            {evidence}
        </div>
    }
    .into_any()
}
