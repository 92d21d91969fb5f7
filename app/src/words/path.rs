//! Holds the texts that lead along the learning path.

pub const TRAIL: &str = "Learning path";
pub const LESSON: &str = "Lesson";
pub const CHALLENGE: &str = "Challenge";
pub const EXERCISE: &str = "Exercise";
pub const AT_THE_END: &str = "Next: see your progress";
pub const DEEPER: &str = "Go deeper";
pub const DEEPER_ABOUT: &str =
    "These questions are optional. They add more cases, and look closer at the ones above.";

/// A topic's position on the path.
pub fn topic(number: usize, all: usize) -> String {
    format!("Topic {number} of {all}")
}

/// The button that leads to the next step.
pub fn next(kind: &str, title: &str) -> String {
    format!("Next {}: {title}", kind.to_lowercase())
}

/// A quiet link to the next item of the same list.
pub fn skip_to(title: &str) -> String {
    format!("Skip to: {title}")
}

/// The home page's link to the step at which the learner stopped.
pub fn resume(title: &str) -> String {
    format!("Continue: {title}")
}
