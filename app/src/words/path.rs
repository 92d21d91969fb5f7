//! Holds the texts that lead along the learning path.

pub mod summary;

pub const TRAIL: &str = "Learning path";
pub const LESSON: &str = "Lesson";
pub const CHALLENGE: &str = "Challenge";
pub const EXERCISE: &str = "Exercise";
pub const SCENE: &str = "Scene";
pub const EXTRA: &str = "Extra";
pub const SKIP: &str = "Skip";
pub const AT_THE_END: &str = "Next: the summary";
pub const TO_SUMMARY: &str = "See the summary";
pub const ANSWER_AGAIN: &str = "Answer again";
pub const DEEPER: &str = "Go deeper";
pub const DEEPER_ABOUT: &str =
    "These questions are optional. They add more cases, and look closer at the ones above.";

/// The scenes on the path, each with its introduction, which is marked up like a lesson's paragraph.
pub const SCENES: [(&str, &str); 2] = [
    (
        "read-your-write",
        "A view is written after the commit, so for a moment it lacks the newest order. This is *eventual \
         consistency*: nothing is lost, and the view catches up. To *read your own writes*, wait for their \
         version, answer from the write, or read the source.",
    ),
    (
        "replay",
        "A fix stops new damage, but wrong rows stay wrong. If you have kept the events, a *replay* can \
         rebuild a view from them. Take care where you send them: these consumers also ship parcels, and \
         their *inbox* has seen every event.",
    ),
];

/// A topic's position on the path. A teacher's own exercises follow the last topic.
pub fn topic(number: usize, all: usize) -> String {
    if number > all { super::lesson::MORE_EXERCISES.to_owned() } else { format!("Topic {number} of {all}") }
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
