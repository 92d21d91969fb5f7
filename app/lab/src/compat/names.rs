//! Maps released names to the items' current names.
//!
//! Each module is named after the module that re-exports its contents: `a_b` belongs to `crate::a::b`.

pub mod checks_mail {
    pub use crate::checks::mail::MessageHistory as Mail;
    pub use crate::checks::mail::ObservedFault as Trouble;
    pub use crate::checks::mail::OrderChange as Happened;
    pub use crate::checks::mail::RecordWrite as Stored;
    pub use crate::checks::mail::RepeatEvidence as Again;
    pub use crate::checks::mail::SlotChange as Slot;
}

pub mod journal_event {
    pub use crate::journal::event::InFlightAction as Tray;
    pub use crate::journal::event::OperationKind as Asked;
    pub use crate::journal::event::OutageMode as Manner;
    pub use crate::journal::event::OutageTarget as Port;
}

pub mod journal_hand {
    pub use crate::journal::hand::ActiveOutage as Down;
    pub use crate::journal::hand::ActorState as Stand;
    pub use crate::journal::hand::ActorStatus as Standing;
    pub use crate::journal::hand::InFlightActionKind as TrayAct;
    pub use crate::journal::hand::InFlightMessage as Card;
    pub use crate::journal::hand::InFlightMove as TrayMove;
    pub use crate::journal::hand::InFlightPosition as CardAt;
    pub use crate::journal::hand::MANUAL_OUTAGE_S_MAX as BY_HAND_OUTAGE_S_MAX;
    pub use crate::journal::hand::ManualMove as HandMove;
    pub use crate::journal::hand::MoveAction as Deed;
    pub use crate::journal::hand::OutageMove as CutMove;
}

pub mod journal_price {
    pub use crate::journal::price::Metrics as Price;
}

pub mod journal_wire {
    pub use crate::journal::wire::CloseReason as Parting;
    pub use crate::journal::wire::RunState as State;
    pub use crate::journal::wire::ViewState as Look;
}

pub mod search_explore {
    pub use crate::search::explore::ExploredInterleaving as Order;
}

pub mod search_matrix {
    pub use crate::search::matrix::CrashPointCollector as Places;
    pub use crate::search::matrix::CrashResult as Point;
    pub use crate::search::matrix::without_crashes as calm;
}

pub mod search_sweep {
    pub use crate::search::sweep::SweepPoint as Swept;
}

pub mod search_what_if {
    pub use crate::search::what_if::faults_at as hardships_at;
}

pub mod spec {
    pub use crate::spec::DATABASE_OUTAGE_SETTING as DATABASE_OUTAGE_KNOB;
    pub use crate::spec::DURATION_MS_MAX as LASTS_MS_MAX;
    pub use crate::spec::DURATION_SEPARATOR as LASTING;
    pub use crate::spec::FaultKind as HardshipKind;
    pub use crate::spec::FieldError as Fault;
    pub use crate::spec::FieldErrors as Faults;
    pub use crate::spec::INJECTED_FAULTS_MAX as HARDSHIPS_MAX;
    pub use crate::spec::InjectedFault as Hardship;
}

pub mod spec_catalog {
    pub use crate::spec::catalog::Guarantee as Promise;
    pub use crate::spec::catalog::GuaranteeValue as PromiseValue;
    pub use crate::spec::catalog::Setting as Knob;
    pub use crate::spec::catalog::SettingOption as KnobWord;
}

pub mod spec_dice {
    pub use crate::spec::dice::NamedRng as Dice;
}

pub mod spec_names {
    pub use crate::spec::names::CONDITIONS_NOT_MET as TAKES_MORE;
    pub use crate::spec::names::MACHINE_DOWN_LABEL as UNNOTICED;
    pub use crate::spec::names::PAUSED_LABEL as STANDS_STILL;
    pub use crate::spec::names::REPEAT_SEPARATOR as TAKEN_UP_AGAIN;
}

pub mod story {
    pub use crate::story::Explainer as Teller;
    pub use crate::story::GuaranteeCheck as Pledge;
    pub use crate::story::GuaranteeOutcome as Kept;
    pub use crate::story::ProtectionMarker as Saved;
    pub use crate::story::SUGGESTIONS_MAX as STEPS_MAX;
    pub use crate::story::SentenceKind as Kind;
    pub use crate::story::Suggestion as Step;
    pub use crate::story::explain as tell;
}

pub mod teaching_challenge {
    pub use crate::teaching::challenge::ChallengeResult as Outcome;
}

pub mod teaching_lesson {
    pub use crate::spec::catalog::lesson::LessonAnswer as Answer;
    pub use crate::spec::catalog::lesson::LessonPart as Part;
}

pub mod view_flow {
    pub use crate::view::flow::Channel as Way;
    pub use crate::view::flow::FLOW_ENTRIES_MAX as DEEDS_MAX;
    pub use crate::view::flow::HopEntry as Deed;
    pub use crate::view::flow::WriteOutcome as Fate;
}

pub mod view_fold {
    pub use crate::view::fold::ActorActivity as Doing;
    pub use crate::view::fold::OutboxRowStatus as Standing;
    pub use crate::view::fold::QueuedMessage as Lying;
}

pub mod view_tables {
    pub use crate::view::tables::is_rolled_back as is_taken_back;
}
