//! Shows a buyer who reads the view right after ordering.

use model::shop::{Action, ActionResult, ReadOutcome, StepKind, Trigger};

use super::TriggerView;
use crate::dashboard::stage::close_up::read_back::{IN_OUTAGE, WITH_LAG};
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::verdicts::first_order;

pub const READ_BACK: TriggerView = TriggerView {
    trigger: Trigger::ReadBack,
    label: "Read back",
    button: None,
    fault: |result| format!("{} is read before its event is handled", first_order(result)),
    success: answer,
    script,
};

fn answer(result: &ActionResult) -> Option<String> {
    let order = first_order(result);
    Some(match result.read? {
        ReadOutcome::Found => format!("The buyer sees {order}"),
        ReadOutcome::TimedOut => format!("No wrong answer, but the buyer cannot see {order}"),
        _ => format!("The buyer placed {order}, and did not find it"),
    })
}

fn script(action: &Action) -> Script {
    let opening = Tone::Plain.says("An order", "A buyer orders. An event takes the order to the view.");
    let script = Script { tell, shot: |_| Shot::CloseUp(&WITH_LAG), ..Script::new(opening) };
    match action {
        Action::ReadBack { outage: true, .. } => Script {
            opening: Tone::Plain.says("An order", "A buyer orders while the broker is down."),
            shot: |_| Shot::CloseUp(&IN_OUTAGE),
            ..script
        },
        _ => script,
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    Some(match cue.step.kind {
        StepKind::ViewMissed => Tone::Bad.says(
            "Not there",
            "The buyer was told \u{201c}placed\u{201d}, but the view has no such order yet.",
        ),
        StepKind::ViewAwaited => {
            Tone::Plain.says("The read waits", "The read asks for version 1, and waits for it.")
        }
        StepKind::ViewFound => {
            Tone::Good.says("Found", "The view has version 1, so the read returns the order.")
        }
        StepKind::ViewTimedOut => {
            Tone::Plain.says("Time limit", "The event cannot arrive. The read gives up, and answers 503.")
        }
        StepKind::Applied if cue.before.read.as_ref()?.kind == StepKind::ViewMissed => {
            Tone::Bad.says("Too late", "The view catches up, but the buyer has already seen an empty list.")
        }
        _ => return None,
    })
}
