//! Keeps the released texts that no page uses. Each module belongs to the module of its name in [`crate::words`].

pub mod dashboard;
#[doc(hidden)]
pub mod reading;

#[doc(hidden)]
pub mod client {
    #[deprecated = "no page uses this text"]
    pub const NO_BROWSER: &str = "no browser";

    #[deprecated = "no page uses this text"]
    pub fn no_browser(for_what: &str) -> String {
        format!("no browser for {for_what}")
    }
}

#[doc(hidden)]
pub mod home {
    #[deprecated = "no page uses this text"]
    pub const LESSONS: &str = "Lessons: predict a run, then watch it";
    #[deprecated = "no page uses this text"]
    pub const CHALLENGES: &str = "Challenges: cause a bug, or prevent one";
    #[deprecated = "no page uses this text"]
    pub const RUNS: &str = "Recent runs";
    #[deprecated = "no page uses this text"]
    pub const CLASSIC: &str = "Plays the bug step by step.";
}

#[doc(hidden)]
pub mod lesson {
    #[deprecated = "no page uses this text"]
    pub const AGAIN: &str = "Start again";
    #[deprecated = "no page uses this text"]
    pub const UNDECIDED: &str = "The run matches none of the answers. Step through it to see why.";
    #[deprecated = "no page uses this text"]
    pub const ALL: &str = "All lessons";

    #[deprecated = "no page uses this text"]
    pub fn place(place: usize, all: usize, lab: &str) -> String {
        format!("Lesson {place} of {all}, {lab}")
    }

    #[deprecated = "no page uses this text"]
    pub fn next(title: &str) -> String {
        format!("Next: {title}")
    }
}

#[doc(hidden)]
pub mod transcript {
    #[deprecated = "no page uses this text"]
    pub fn comment(step: &str) -> String {
        format!("-- {step}")
    }
}

#[doc(hidden)]
pub mod units {
    #[deprecated = "no page uses this text"]
    pub fn decimal(number: f64) -> String {
        let tenths = (number * 10.0).round_ties_even() as i64;
        format!("{:.1}", tenths as f64 / 10.0)
    }

    #[deprecated = "no page uses this text"]
    pub fn whole(number: f64) -> String {
        (number.round_ties_even() as i64).to_string()
    }
}

#[doc(hidden)]
pub mod workbench {
    use crate::words::workbench::NEXT;

    #[deprecated = "no page uses this text"]
    pub fn next(title: &str) -> String {
        format!("{NEXT}{title}")
    }
}
