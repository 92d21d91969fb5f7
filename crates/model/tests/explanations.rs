//! Tests of the explanations of recorded runs, in one binary so that they link once.

#[path = "stories/causes.rs"]
mod causes;
#[path = "stories/duplicates.rs"]
mod duplicates;
#[path = "stories/explained.rs"]
mod explained;
#[path = "stories/faults.rs"]
mod faults;
#[path = "stories/fixes.rs"]
mod fixes;
#[path = "stories/guarantees.rs"]
mod guarantees;
#[path = "stories/protections.rs"]
mod protections;
#[path = "stories/recorded.rs"]
mod recorded;
#[path = "stories/sentences.rs"]
mod sentences;
#[path = "stories/without_fault.rs"]
mod without_fault;
