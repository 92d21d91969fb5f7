//! Tests of the explanations of recorded runs, in one binary so that they link once.

#[path = "stories/again.rs"]
mod again;
#[path = "stories/causes.rs"]
mod causes;
#[path = "stories/cures.rs"]
mod cures;
#[path = "stories/explained.rs"]
mod explained;
#[path = "stories/forms.rs"]
mod forms;
#[path = "stories/held.rs"]
mod held;
#[path = "stories/promises.rs"]
mod promises;
#[path = "stories/recorded.rs"]
mod recorded;
#[path = "stories/silent.rs"]
mod silent;
#[path = "stories/without.rs"]
mod without;
