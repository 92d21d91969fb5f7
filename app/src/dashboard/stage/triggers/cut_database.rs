//! Shows the requests that fail while the database is cut off, and the work that goes on afterwards.

use model::shop::{Action, Link, StepKind, Trigger};

use super::{Group, TriggerButton, TriggerView};
use crate::dashboard::stage::overview::STOCK_LINES;
use crate::dashboard::stage::script::Script;
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::verdicts::outage;

pub const CUT_DATABASE: TriggerView = TriggerView {
    trigger: Trigger::CutDatabase,
    label: "Cut database",
    button: Some(TriggerButton {
        action: &Action::Cut { target: Link::Database },
        group: Group::Menu,
        key: None,
        help: |_| "Closes the connections to PostgreSQL until you restore them.",
    }),
    fault: |result| outage(result, Link::Database),
    success: |_| None,
    script: |_| script(),
};

pub const RESTORE_DATABASE: TriggerView = TriggerView {
    trigger: Trigger::RestoreDatabase,
    label: "Restore database",
    button: None,
    fault: |result| outage(result, Link::Database),
    success: |_| None,
    script: |_| restore(),
};

fn script() -> Script {
    Script {
        tell: |cue| (cue.step.kind == StepKind::Failed).then(no_database),
        ..Script::new(Tone::Plain.says("Database cut", "The database is cut off."))
    }
}

fn restore() -> Script {
    Script {
        drawn_max: STOCK_LINES,
        ..Script::new(
            Tone::Plain.says("Database back", "The database is back. Any order that was under way goes on."),
        )
    }
}

fn no_database() -> Caption {
    Tone::Plain
        .says("Orders fail", "The database is cut off, so new orders fail. They write nothing.")
        .running()
}
