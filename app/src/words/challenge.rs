//! Texts for the list of challenges and for a challenge on the workbench.

use lab::teaching::challenge::{Challenge, ChallengeResult, Goal, Means};

use super::units::count;

/// The page's title.
pub const TITLE: &str = "Challenges";
/// The introduction.
pub const ABOUT: &str = "Short tasks in teaching order. In some you cause a bug, in others you \
    prevent one. Every step runs on a real database, and your solution is checked against the run's journal. \
    Your progress is stored in this browser.";
/// The link to the list.
pub const ALL: &str = "All challenges";
/// Opens the hint.
pub const HINT: &str = "Hint";
/// Shows the fields that the challenge has already set.
pub const SETTINGS: &str = "All settings";
/// Marks a solved challenge.
pub const IS_SOLVED: &str = "Solved";
/// Clears the stored progress.
pub const FORGET: &str = "Reset my progress";
/// Focuses the strategy field.
pub const ANOTHER_STRATEGY: &str = "Choose another strategy";
/// Focuses the field of the first stage.
pub const OTHER_STAGES: &str = "Choose again";
/// Restarts the challenge.
pub const ANEW: &str = "Try again from the start";
/// Restarts a challenge that asks for a crash.
pub const ANOTHER_CRASH: &str = "Choose another crash";

/// Restarts a challenge that asks for process pauses.
pub const OTHER_PAUSES: &str = "Choose other pauses";

/// The number of solved challenges.
pub fn solved_of(solved: usize, all: usize) -> String {
    format!("{solved} of {all} solved")
}

/// The heading of a challenge on the workbench.
pub fn heading(number: usize, all: usize, title: &str) -> String {
    format!("Challenge {number} of {all}: {title}")
}

/// The goal, given the invariant's title.
pub fn aim(challenge: &Challenge, invariant: &str) -> String {
    match challenge.goal {
        Goal::Break => format!("Break the invariant \u{201c}{invariant}\u{201d}."),
        Goal::Keep => format!("Make \u{201c}{invariant}\u{201d} hold, and every other invariant too."),
    }
}

/// Says what the user may change.
pub fn means(challenge: &Challenge) -> String {
    let allowance = |one, many| count(challenge.most, one, many);
    match challenge.means {
        Means::Order => "Press Run, then choose which actor takes each step.".to_owned(),
        Means::Crash => {
            format!(
                "You have {}. Press Run to see the steps, then choose one.",
                allowance("crash", "crashes")
            )
        }
        Means::Pause => {
            format!(
                "You have {}. Press Run to see the steps, then choose where to pause a process.",
                allowance("pause", "pauses")
            )
        }
        Means::Strategy => "Choose another strategy, and press Run.".to_owned(),
        Means::Stages => "Choose how each stage is protected, and press Run.".to_owned(),
    }
}

/// The result of a run. `titled` returns an invariant's title; `found` is the check's finding for the challenge's
/// invariant.
pub fn outcome(
    challenge: &Challenge,
    outcome: &ChallengeResult,
    found: &str,
    titled: impl Fn(&str) -> String,
) -> String {
    let own = titled(&challenge.invariant);
    match (outcome, challenge.goal) {
        (ChallengeResult::Solved, Goal::Break) => format!("Solved. \u{201c}{own}\u{201d} is broken: {found}."),
        (ChallengeResult::Solved, Goal::Keep) => {
            "Solved. Every invariant held, and no counterexample is known for these faults. Other faults may still break it."
                .to_owned()
        }
        (ChallengeResult::Held, _) => format!("Not yet: \u{201c}{own}\u{201d} holds in this run."),
        (ChallengeResult::Broke(invariant), _) => {
            format!("Not yet: \u{201c}{}\u{201d} is broken.", titled(invariant))
        }
        (ChallengeResult::Undecided, _) => "Not yet: the journal of this run is not enough to decide.".to_owned(),
        (ChallengeResult::TooMany, _) => match challenge.means {
            Means::Pause => {
                format!("Too many: you may use {}.", count(challenge.most, "pause", "pauses"))
            }
            _ => format!("Too many: you may use {}.", count(challenge.most, "crash", "crashes")),
        },
        (ChallengeResult::Changed(fields), _) => {
            format!("You changed the setup. Reset these fields: {}.", fields.join(", "))
        }
        (ChallengeResult::NotStruck, Goal::Break) => {
            "Not yet: this challenge needs a crash or a pause, and none happened. If you named a step, no actor reached it.".to_owned()
        }
        (ChallengeResult::NotStruck, Goal::Keep) => {
            "Not yet: every invariant held, but no actor reached the step with the crash, so nothing was tested.".to_owned()
        }
        (ChallengeResult::Lucky(premises), _) if challenge.means == Means::Stages => format!(
            "It held this time, but these choices have a known counterexample ({premises}). Which stage is too weak?"
        ),
        (ChallengeResult::Lucky(premises), _) => format!(
            "It held this time, but this strategy has a known counterexample ({premises}). Find a safer one."
        ),
    }
}

/// Names another fault under which the chosen strategy is known to fail.
pub fn caveat(premises: &str) -> String {
    format!(" For example: {premises}.")
}

/// Shown if the strategy needs other settings than the challenge has.
pub const NOT_FOR_THIS: &str =
    "This strategy does not apply to the settings of this challenge. Choose another strategy.";

/// Opens the challenge's description in manual mode.
pub const SITUATION: &str = "The setup";

/// The link to the next challenge.
pub fn next(title: &str) -> String {
    format!("Next: {title}")
}

/// Shown after the last challenge.
pub const LAST: &str = "That was the last challenge.";

/// The error for an unknown challenge.
pub fn unknown(name: &str) -> String {
    format!("There is no challenge named \u{201c}{name}\u{201d}.")
}
