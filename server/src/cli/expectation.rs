//! Compares a verdict with `--expect` to choose the exit code.

use model::journal::verdict::{Judgement, Ruling, Verdict};

use super::exit::{Exit, Failure};

/// The outcome that `--expect` asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Expectation {
    /// Every invariant holds.
    Holds,
    /// Some invariant breaks.
    Breaks,
    /// This invariant breaks.
    BreaksOn(String),
}

/// The outcome of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// Everything holds.
    Holds,
    /// Something is broken, and the journal proves it.
    Breaks,
    /// The journal does not decide it.
    Undecided,
}

impl Expectation {
    /// Reads `--expect`.
    pub(super) fn read(text: &str) -> Result<Self, Failure> {
        match text.split_once(':') {
            None if text == "holds" => Ok(Self::Holds),
            None if text == "breaks" => Ok(Self::Breaks),
            Some(("breaks", invariant)) => Ok(Self::BreaksOn(invariant.to_owned())),
            _ => {
                Err(Failure::usage(format!("--expect is {text:?}; write holds, breaks or breaks:INVARIANT.")))
            }
        }
    }

    /// Rejects an invariant that the scenario does not check.
    pub(super) fn check(&self, judged: &[String]) -> Result<(), Failure> {
        match self {
            Self::BreaksOn(invariant) if !judged.contains(invariant) => Err(Failure::usage(format!(
                "--expect names {invariant:?}; the invariants of this scenario are {}.",
                judged.join(", ")
            ))),
            _ => Ok(()),
        }
    }

    /// The exit code for a verdict. `is_incomplete` means that the run did not finish.
    pub(super) fn exit(&self, verdict: &Verdict, is_incomplete: bool) -> Exit {
        let (outcome, wanted) = match self {
            Self::Holds => (Outcome::of(verdict, is_incomplete), Outcome::Holds),
            Self::Breaks => (Outcome::of(verdict, is_incomplete), Outcome::Breaks),
            Self::BreaksOn(invariant) => (Outcome::on(verdict.on(invariant), is_incomplete), Outcome::Breaks),
        };
        match outcome {
            outcome if outcome == wanted => Exit::Fine,
            Outcome::Undecided => Exit::Undecided,
            _ => Exit::Not,
        }
    }
}

impl Outcome {
    /// An incomplete journal can prove a violation. Any other outcome needs the whole journal.
    pub(super) fn of(verdict: &Verdict, is_incomplete: bool) -> Self {
        let outcomes: Vec<Self> =
            verdict.judgements.iter().map(|one| Self::on(Some(one), is_incomplete)).collect();
        if outcomes.contains(&Self::Breaks) {
            return Self::Breaks;
        }
        if is_incomplete || outcomes.is_empty() || outcomes.contains(&Self::Undecided) {
            Self::Undecided
        } else {
            Self::Holds
        }
    }

    fn on(judgement: Option<&Judgement>, is_incomplete: bool) -> Self {
        match judgement.map(|judgement| judgement.ruling) {
            Some(Ruling::Broken) => Self::Breaks,
            Some(Ruling::Holds) if !is_incomplete => Self::Holds,
            _ => Self::Undecided,
        }
    }

    /// The name in the output.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Breaks => "breaks",
            Self::Undecided => "undecided",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(rulings: &[Ruling]) -> Verdict {
        let judgement = |(index, ruling): (usize, &Ruling)| Judgement {
            invariant: format!("rule-{index}"),
            ruling: *ruling,
            expected: String::new(),
            found: String::new(),
            count: 0,
            evidence: Vec::new(),
        };
        Verdict { judgements: rulings.iter().enumerate().map(judgement).collect(), ..Verdict::default() }
    }

    fn check(expect: &str, rulings: &[Ruling], is_incomplete: bool, exit: Exit) {
        let expectation = Expectation::read(expect).unwrap();
        assert_eq!(
            expectation.exit(&verdict(rulings), is_incomplete),
            exit,
            "{expect} {rulings:?} {is_incomplete}"
        );
    }

    #[test]
    fn exit_code_follows_the_expectation() {
        use Ruling::{Broken, Holds, Undecided};
        check("holds", &[Holds, Holds], false, Exit::Fine);
        check("holds", &[Holds, Broken], false, Exit::Not);
        check("breaks", &[Holds, Broken], false, Exit::Fine);
        check("breaks", &[Holds, Holds], false, Exit::Not);
        check("breaks:rule-1", &[Holds, Broken], false, Exit::Fine);
        check("breaks:rule-0", &[Holds, Broken], false, Exit::Not);
        check("holds", &[Holds, Undecided], false, Exit::Undecided);
        check("breaks", &[Holds, Undecided], false, Exit::Undecided);
    }

    #[test]
    fn incomplete_journal_proves_only_violations() {
        check("holds", &[Ruling::Holds], true, Exit::Undecided);
        check("breaks", &[Ruling::Broken], true, Exit::Fine);
        check("holds", &[], false, Exit::Undecided);
    }

    #[test]
    fn impossible_expectation_is_rejected() {
        assert!(Expectation::read("burns").is_err());
        let judged = ["no-oversell".to_owned()];
        assert!(Expectation::read("breaks:no-overshoot").unwrap().check(&judged).is_err());
        assert!(Expectation::read("breaks:no-oversell").unwrap().check(&judged).is_ok());
    }
}
