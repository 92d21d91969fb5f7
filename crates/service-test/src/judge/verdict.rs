//! The one function that makes a verdict, and the evidence that it needs.
//!
//! | verdict | needs |
//! |---|---|
//! | `broken` | a violation that happened again, that was still there at rest, and that nothing excuses |
//! | `holds` | every run that was asked for, no violation, and no doubt |
//!
//! Anything else is `undecided`, and so is a test in whose runs the guard has refused a connection. Sampling never
//! has every run, so it never says `holds`.

use std::time::Duration;

use sql_check::Verdict;

use crate::report::doubt::{Doubt, Doubts};

pub(crate) struct Evidence<'a> {
    pub violation: Option<&'a Violation>,
    /// The search made every planned run, and its final checks.
    pub is_complete: bool,
    pub doubts: &'a [Doubt],
}

/// The evidence on a run that broke the test, which decides between `broken` and `undecided`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Violation {
    /// The violation was reproduced, or the user chose this exact run.
    pub is_repeatable: bool,
    pub ending: Ending,
    /// Reasons why the tester may have caused the violation, or why later work may still repair it.
    pub excuses: Doubts,
    /// How long we waited for background work to repair the violation. `None` if it got only a brief wait.
    pub waited: Option<Duration>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Ending {
    /// Work that repairs the violation may still be in flight.
    #[default]
    InMotion,
    /// The violation persisted after the processes were given time to finish their background work.
    AtRest,
    /// A request failed or a process ended, which nothing later can repair.
    Final,
}

impl Violation {
    /// The reasons why this violation may be a false positive. For a 5xx or an exit, which nothing can
    /// repair, only those that may have caused it count.
    pub(crate) fn doubts(&self) -> impl Iterator<Item = &Doubt> {
        self.excuses.iter().filter(|doubt| self.ending != Ending::Final || doubt.reason.may_cause_failures())
    }

    pub(crate) fn is_proven(&self) -> bool {
        self.is_repeatable && self.ending != Ending::InMotion && self.doubts().next().is_none()
    }
}

pub(crate) fn verdict(evidence: &Evidence<'_>) -> Verdict {
    match evidence.violation {
        _ if evidence.doubts.iter().any(|doubt| doubt.reason.is_refusal()) => Verdict::Undecided,
        Some(violation) if violation.is_proven() => Verdict::Broken,
        None if evidence.is_complete && evidence.doubts.is_empty() => Verdict::Holds,
        _ => Verdict::Undecided,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::doubt::Reason;
    use crate::step::ids::LineNumber;

    fn verdict_on(is_repeatable: bool, ending: Ending, excuse: Option<Reason>) -> Verdict {
        let mut violation = Violation { is_repeatable, ending, ..Violation::default() };
        violation.excuses.extend(excuse.map(|reason| reason.at(LineNumber::FIRST)));
        verdict(&Evidence { violation: Some(&violation), is_complete: true, doubts: &[] })
    }

    #[test]
    fn broken_needs_a_repeat_rest_and_no_excuse() {
        let unfinished = Reason::WorkLeftUnfinished { table: "job".into() };
        assert_eq!(verdict_on(true, Ending::AtRest, None), Verdict::Broken);
        assert_eq!(verdict_on(false, Ending::AtRest, None), Verdict::Undecided);
        assert_eq!(verdict_on(true, Ending::InMotion, None), Verdict::Undecided);
        assert_eq!(verdict_on(true, Ending::AtRest, Some(unfinished.clone())), Verdict::Undecided);
        assert_eq!(verdict_on(true, Ending::Final, Some(unfinished)), Verdict::Broken);
        assert_eq!(verdict_on(true, Ending::Final, Some(Reason::MadeUpReply)), Verdict::Undecided);
    }

    #[test]
    fn a_refused_connection_leaves_even_a_proven_violation_undecided() {
        let violation = Violation { is_repeatable: true, ending: Ending::Final, ..Violation::default() };
        let doubts = [Reason::ConnectionRefused { connections: String::new() }.at(LineNumber::FIRST)];
        let evidence = Evidence { violation: Some(&violation), is_complete: true, doubts: &doubts };
        assert_eq!(verdict(&evidence), Verdict::Undecided);
    }

    #[test]
    fn holds_needs_every_run_and_no_doubt() {
        let without_violation =
            |is_complete, doubts| verdict(&Evidence { violation: None, is_complete, doubts });
        let doubts = [Reason::NoEffect.at(LineNumber::FIRST)];
        assert_eq!(without_violation(true, &[]), Verdict::Holds);
        assert_eq!(without_violation(false, &[]), Verdict::Undecided);
        assert_eq!(without_violation(true, &doubts), Verdict::Undecided);
    }
}
