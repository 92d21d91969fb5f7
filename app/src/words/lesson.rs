//! Texts for the learning path and for the runs within a lesson.

/// The page's title.
pub const TITLE: &str = "Learn";
/// The introduction.
pub const ABOUT: &str = "Each topic builds on the last. In its lesson you play a scene, and predict \
    real runs. In its challenges you cause the bug, or prevent it. In its exercises you write the fix. \
    You can skip any page, and extras do not count.";
/// Opens the first lesson.
pub const BEGIN: &str = "Start";
/// Opens the step at which the learner stopped.
pub(crate) const CONTINUE: &str = "Continue";
/// Marks a lesson whose main questions are answered.
pub const IS_DONE: &str = "Done";
/// Precedes the steps that follow a lesson on the path.
pub(crate) const THEN: &str = "Then:";
/// Precedes the steps of a topic that the path leaves out.
pub(crate) const EXTRA: &str = "Extra:";
/// The heading of a teacher's own exercises.
pub(crate) const MORE_EXERCISES: &str = "More exercises";
/// Clears the stored progress.
pub const FORGET: &str = "Reset my progress";
/// Starts the run without a prediction.
pub const UNKNOWN: &str = "Just run it";
/// The hint below an unanswered question.
pub const ANSWER_TO_RUN: &str = "Your answer plays the rest.";
/// The accessible name of the answers.
pub const ANSWERS: &str = "What will happen? Your answer plays the rest.";
/// Shown while the run starts.
pub const STARTING: &str = "Waiting for the recording.";
/// Shown while the run plays.
pub const WATCH: &str = "Watch it happen.";
/// Jumps to the end of the run.
pub const SKIP: &str = "Show the end";
/// Opens the text that follows the run.
pub const AFTER: &str = "Explanation";
/// The link to the run's page.
pub const STEP_THROUGH: &str = "Step through this run";
/// The link to the workbench with the run's settings.
pub const WORKBENCH: &str = "Change the settings";
/// The heading of the links at the end.
pub const ONWARD: &str = "Next steps";
/// The heading for an unknown lesson.
pub const NO_LESSON: &str = "No such lesson";
/// The explanation for an unknown lesson.
pub const NO_LESSON_WHY: &str = "There is no lesson with this name. See the list of all lessons.";
/// The note at the end of a lesson.
pub const HOW: &str = "The statements of each question run on the real database that it names. The \
    interleaving and the faults are fixed, so every run has the same result. Time is virtual, the broker is a \
    small embedded log, and lost responses and outages are simulated.";

/// The strategy and the database of a question's run.
pub fn played(strategy: &str, store: &str) -> String {
    format!("{strategy}, on {store}")
}

/// Shown instead of the picture if the server lacks the run's database.
pub fn lacks(store: &str) -> String {
    format!(
        "This run needs {store}, which this server does not have. You can still answer: our tests confirm the result on {store}. To see the run, install {store} and restart the server, or connect one with `--engine postgres=URL`."
    )
}

/// The note on a teacher's question whose engine is missing.
pub(crate) fn untested(engine: &str) -> String {
    format!(
        "This run needs {engine}, which is missing here. You can still answer, but the marked answer is untested."
    )
}

/// The number of finished steps of the path.
pub(crate) fn finished_of(done: usize, all: usize) -> String {
    format!("{done} of {all} done")
}

/// The number of finished lessons, after the count of everything.
pub fn done_of(done: usize, all: usize) -> String {
    format!("{done} of {all} lessons")
}

/// The feedback on an answer. `said` is the user's answer, if any; `right` is the correct one.
pub fn answered(said: Option<&str>, right: &str) -> String {
    match said {
        None => format!("The answer is: {right}."),
        Some(said) if said == right => format!("You were right: {right}."),
        Some(said) => {
            format!("Not this time. You said \u{201c}{said}\u{201d}; the run says \u{201c}{right}\u{201d}.")
        }
    }
}

/// The link to the related challenge.
pub fn challenge(title: &str) -> String {
    format!("Do it yourself: {title}")
}

/// The link to the lab.
pub fn lab(title: &str) -> String {
    format!("Open the lab: {title}")
}

/// An exercise's title, with its database unless that is the built-in one.
pub(crate) fn exercise_title(title: &str, database: &str) -> String {
    if database == "SQLite" { title.to_owned() } else { format!("{title} ({database})") }
}
