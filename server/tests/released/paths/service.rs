//! Imports the public paths that `service` had in a release. Each block is one module.

const _: () = { use service::{Bound, ChangeKind, ChangedCell, ChangedRow, Details, EXIT_INVARIANT, FILE_BYTES_MAX, Flow,
    FlowChange, FlowEvent, FlowNode, Live, Method, Move, NodeKind, Options, Output, Replayed, Request, RunPlan,
    STATUSES_INVARIANT, STATUS_INVARIANT, Setups, StepKind, StepRole, Stepped, Stepper, Summary, SummaryLine, TestFile,
    Tested, Trigger, TriggerKind, Update, Watched, test}; };
const _: () = { use service::{STUCK_INVARIANT, can_guard}; };
