//! Texts for the list of challenges and for a challenge on the workbench.

use lab::challenge::{Challenge, Goal, Means, Outcome};

use super::units::count;

/// The page's title.
pub const TITLE: &str = "Challenges";
/// What it is about.
pub const ABOUT: &str = "Small situations in teaching order. In some you break something, in others you keep it whole. \
    Every move runs on a real database, and whether you did it is read off the record of your run. What you have solved is \
    kept in this browser alone.";
/// To the page, from elsewhere.
pub const ALL: &str = "All challenges";
/// Before a challenge's hint.
pub const HINT: &str = "A hint";
/// Opens the form's fields that are given and need not be touched.
pub const SETTINGS: &str = "All settings";
/// Beside one that is solved.
pub const IS_SOLVED: &str = "Solved";
/// Begins a challenge.
pub const TAKE: &str = "Take it";
/// Begins one that is solved.
pub const TAKE_AGAIN: &str = "Once more";
/// Forgets what was solved.
pub const FORGET: &str = "Forget what I have solved";
/// Leads to the field that is free.
pub const ANOTHER_STRATEGY: &str = "Choose another strategy";
/// The same where each stage is free.
pub const OTHER_STAGES: &str = "Choose again";
/// Begins the same challenge anew.
pub const ANEW: &str = "Try again from the start";
/// The same where a crash is to be found.
pub const ANOTHER_CRASH: &str = "Choose another crash";

/// The same for standstills.
pub const ANOTHER_STANDSTILL: &str = "Choose standstills anew";

/// How many are solved.
pub fn solved_of(solved: usize, all: usize) -> String {
    format!("{solved} of {all} solved")
}

/// Over a challenge on the workbench.
pub fn heading(place: usize, all: usize, title: &str) -> String {
    format!("Challenge {place} of {all}: {title}")
}

/// What to reach, by the invariant's title.
pub fn aim(challenge: &Challenge, invariant: &str) -> String {
    match challenge.goal {
        Goal::Break => format!("Break the promise \u{201c}{invariant}\u{201d}."),
        Goal::Keep => format!("Keep the promise \u{201c}{invariant}\u{201d}, and every other one."),
    }
}

/// What may be changed for it.
pub fn means(challenge: &Challenge) -> String {
    let so_many = |one, many| count(challenge.most, one, many);
    match challenge.means {
        Means::Order => "Press Run, and say who moves next.".to_owned(),
        Means::Crash => {
            format!("You have {}. Press Run to see the steps, then choose one.", so_many("crash", "crashes"))
        }
        Means::Pause => {
            format!(
                "You have {}. Press Run to see the steps, then choose where somebody stands still.",
                so_many("standstill", "standstills")
            )
        }
        Means::Strategy => "Choose another strategy, and press Run.".to_owned(),
        Means::Stages => "Choose how each stage is protected, and press Run.".to_owned(),
    }
}

/// What a run says about a challenge; `titled` gives an invariant's title, `found` what was found of the challenge's own.
pub fn outcome(
    challenge: &Challenge,
    outcome: &Outcome,
    found: &str,
    titled: impl Fn(&str) -> String,
) -> String {
    let own = titled(&challenge.invariant);
    match (outcome, challenge.goal) {
        (Outcome::Solved, Goal::Break) => format!("Solved. \u{201c}{own}\u{201d} is broken: {found}."),
        (Outcome::Solved, Goal::Keep) => {
            "Solved. Everything held, and the promise table knows no run in which this trouble breaks it here; other trouble may."
                .to_owned()
        }
        (Outcome::Held, _) => format!("Not yet: \u{201c}{own}\u{201d} holds in this run."),
        (Outcome::Broke(invariant), _) => {
            format!("Not yet: \u{201c}{}\u{201d} is broken.", titled(invariant))
        }
        (Outcome::Undecided, _) => "Not yet: the record of this run does not say enough.".to_owned(),
        (Outcome::TooMany, _) => match challenge.means {
            Means::Pause => {
                format!("Too many: you may use {}.", count(challenge.most, "standstill", "standstills"))
            }
            _ => format!("Too many: you may use {}.", count(challenge.most, "crash", "crashes")),
        },
        (Outcome::Changed(fields), _) => {
            format!("You changed the situation: set {} back to what was given.", fields.join(", "))
        }
        (Outcome::NotStruck, Goal::Break) => {
            "Not yet: nobody crashed or stood still, and that is how it is to be broken here. If you named a step, nobody took it.".to_owned()
        }
        (Outcome::NotStruck, Goal::Keep) => {
            "Not yet: everything held, but the crash never came, because nobody took that step. Nothing was put to the test.".to_owned()
        }
        (Outcome::Lucky(premises), _) if challenge.means == Means::Stages => format!(
            "It held this time, but the promise table has a run in which these choices break ({premises}). Which stage \
             is the weak one?"
        ),
        (Outcome::Lucky(premises), _) => format!(
            "It held this time, but the promise table has a run in which this strategy breaks ({premises}). Find a \
             sounder one."
        ),
    }
}

/// By which other trouble a strategy that kept its promises here is known to break one.
pub fn caveat(premises: &str) -> String {
    format!(" For instance \u{2013} {premises}.")
}

/// Where the chosen strategy needs other settings than those that are given.
pub const NOT_FOR_THIS: &str =
    "This strategy is made for another situation than this one. Choose another strategy.";

/// Over what is given, beside the moves.
pub const SITUATION: &str = "The situation";

/// To the next challenge.
pub fn next(title: &str) -> String {
    format!("Next: {title}")
}

/// After the last one.
pub const LAST: &str = "That was the last one.";

/// Where the address names a challenge that is not here.
pub fn unknown(name: &str) -> String {
    format!("There is no challenge of the name \u{201c}{name}\u{201d}.")
}
