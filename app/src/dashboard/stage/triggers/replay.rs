//! Shows retained events that are delivered again, and a repair.

use model::shop::{Action, ReplayTarget, StepKind, Trigger};

use super::TriggerView;
use crate::dashboard::stage::close_up::replay::{INTO_CONSUMERS, INTO_VIEW, replayed};
use crate::dashboard::stage::picture::{LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::repairs;
use crate::dashboard::text::verdicts::view_says;

pub const REPLAY: TriggerView = TriggerView {
    trigger: Trigger::Replay,
    label: "Replay",
    button: None,
    fault: |_| "retained events are delivered again".to_owned(),
    success: view_says,
    script,
};

pub const REPAIR: TriggerView = TriggerView {
    trigger: Trigger::Repair,
    label: repairs::REPAIR,
    button: None,
    fault: |_| "wrong rows are put right".to_owned(),
    success: repairs::changes,
    // The orders' traces show the old damage, and no statement of the repair.
    script: |_| Script {
        drawn_max: 0,
        ..Script::new(Tone::Plain.says("Repair", "A repair changes only the rows that are wrong."))
    },
};

fn script(action: &Action) -> Script {
    Script {
        begins_at: |_, step| matches!(step.kind, StepKind::ReplayBegan | StepKind::Failed),
        ..Script::new(Tone::Plain.says(
            "Replay",
            match action {
                Action::Replay { into: ReplayTarget::View, .. } => {
                    "Retained events are written into the view again."
                }
                _ => "Retained events are delivered to the consumers again.",
            },
        ))
    }
}

/// The script of a scene's side that first leaves a view stale, and then presses `action`, if that is a replay.
pub fn after_late_event(action: &Action) -> Option<Script> {
    let Action::Replay { into, .. } = action else { return None };
    let opening = Tone::Plain
        .says("A stale view", "An order ships, and a late \u{201c}paid\u{201d} overwrites its view.");
    let script = Script { opening, tell, ending, shot: |_| Shot::CloseUp(&INTO_CONSUMERS), ..script(action) };
    Some(if *into == ReplayTarget::View {
        Script { shot: |_| Shot::CloseUp(&INTO_VIEW), ..script }
    } else {
        script
    })
}

/// One sentence covers all three events. The usual ones would praise the inbox for dropping them.
fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let caption = Tone::Plain.says("Replay", "The order's three events are replayed from the outbox.");
    cue.after.replay_seq.map(|_| Caption { is_running: true, ..caption })
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let last = replayed(picture, scene.main_order()?, LAST_VERSION)?;
    Some(match last.place {
        Place::Dropped(_) => {
            Tone::Bad.says("All dropped", "The inbox knows every id, so nothing reaches the view.")
        }
        Place::Applied if last.shipment.is_some() => {
            Tone::Bad.says("A second parcel", "The replay repairs the view, and sends a second parcel.")
        }
        Place::Applied => {
            Tone::Good.says("Repaired", "The replay repairs the view, and ships nothing again.")
        }
        _ => return None,
    })
}
