//! Tests of the explanations of recorded runs, in one binary so that they link once.

#[path = "explanations/causes.rs"]
mod causes;
#[path = "explanations/duplicates.rs"]
mod duplicates;
#[path = "explanations/explained.rs"]
mod explained;
#[path = "explanations/faults.rs"]
mod faults;
#[path = "explanations/fixes.rs"]
mod fixes;
#[path = "explanations/guarantees.rs"]
mod guarantees;
#[path = "explanations/protections.rs"]
mod protections;
#[path = "explanations/recorded.rs"]
mod recorded;
#[path = "explanations/sentences.rs"]
mod sentences;
#[path = "explanations/without_fault.rs"]
mod without_fault;
