//! Texts for the list of challenges and for a challenge's goal and result.

use model::teaching::challenge::{Challenge, ChallengeResult, Goal, Means};

use super::units::count;

/// The page's title.
pub const TITLE: &str = "Challenges";
/// The introduction.
pub const ABOUT: &str = "Short tasks in teaching order. In some you cause a bug, in others you \
    prevent one. Every step runs on a real database, and your solution is checked against the run's journal. \
    Your progress is stored in this browser.";
/// Opens the hint.
pub const HINT: &str = "Hint";
/// Marks a solved challenge.
pub const IS_SOLVED: &str = "Solved";
/// Clears the stored progress.
pub const FORGET: &str = "Reset my progress";
/// Focuses the field of the first stage.
pub const OTHER_STAGES: &str = "Choose again";

/// The number of solved challenges.
pub fn solved_of(solved: usize, all: usize) -> String {
    format!("{solved} of {all} solved")
}

/// The goal, given the invariant's title.
pub fn aim(challenge: &Challenge, invariant: &str) -> String {
    match challenge.goal {
        Goal::Break => format!("Break the invariant \u{201c}{invariant}\u{201d}."),
        Goal::Keep => format!("Make \u{201c}{invariant}\u{201d} hold, and every other invariant too."),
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

/// The error for an unknown challenge.
pub fn unknown(name: &str) -> String {
    format!("There is no challenge named \u{201c}{name}\u{201d}.")
}
