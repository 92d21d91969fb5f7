//! Words what a run has broken. The terminal, the pages and Share all begin with these lines.

use text::{clip_to, counted, one_line};

use crate::{DEADLOCK_INVARIANT, ERROR_INVARIANT, Ending, Explanation, SERIAL_INVARIANT};

const NAME_CHARACTERS_MAX: usize = 200;
const VALUES_CHARACTERS_MAX: usize = 400;
/// The most invariants that "Also broken" names.
const OTHERS_MAX: usize = 3;

/// The first lines of a report on a broken run. Each text is one line, and code stands between backticks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// What follows "Broken:": the name of the first broken invariant.
    pub name: String,
    /// What that invariant found, such as ``"`count(*)` is 2, expected 1"``.
    pub values: Option<String>,
    /// A sentence on the other broken invariants.
    pub also_broken: Option<String>,
}

/// One invariant that a run has broken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokenInvariant {
    /// The name that the user gave it. The reader has never seen the name of a built-in invariant, so for
    /// such an invariant this says what went wrong.
    pub name: String,
    /// What it found.
    pub values: Option<String>,
}

impl Violation {
    /// None if the run has broken nothing.
    pub fn of(ending: &Ending, explanation: Option<&Explanation>) -> Option<Self> {
        let broken = |name: &String| BrokenInvariant::of(name, ending, explanation);
        Self::new(&Vec::from_iter(ending.broken().iter().map(broken)))
    }

    /// The first of `broken` is the headline.
    pub fn new(broken: &[BrokenInvariant]) -> Option<Self> {
        let (first, others) = broken.split_first()?;
        Some(Self {
            name: first.short_name(),
            values: first.short_values(),
            also_broken: also_broken(others),
        })
    }

    /// The lines that follow the headline.
    pub fn details(&self) -> impl Iterator<Item = &String> {
        self.values.iter().chain(&self.also_broken)
    }
}

impl BrokenInvariant {
    /// The invariant with this name, which is one of [`Ending::broken`].
    pub fn of(name: &str, ending: &Ending, explanation: Option<&Explanation>) -> Self {
        let result = ending.invariants.iter().find(|result| result.name == name && !result.holds());
        let returned = result.map_or("false", |result| &result.returned);
        match name {
            SERIAL_INVARIANT => Self { name: "no serial order gives these final rows".into(), values: None },
            ERROR_INVARIANT => Self {
                name: format!("a session ends with {returned}"),
                values: Some("This error does not occur when the sessions run one after another".into()),
            },
            DEADLOCK_INVARIANT => Self {
                name: "transactions deadlock".into(),
                values: Some(format!("One of them gets {returned}")),
            },
            _ => {
                let found = explanation.and_then(|explanation| explanation.value_of(name));
                let values = found.map_or_else(|| format!("Its query returned {returned}"), plain_values);
                Self { name: name.to_owned(), values: Some(values) }
            }
        }
    }

    fn short_name(&self) -> String {
        clip_to(&one_line(&self.name), NAME_CHARACTERS_MAX)
    }

    fn short_values(&self) -> Option<String> {
        self.values.as_ref().map(|values| clip_to(&one_line(values), VALUES_CHARACTERS_MAX))
    }
}

fn also_broken(others: &[BrokenInvariant]) -> Option<String> {
    if others.is_empty() {
        return None;
    }
    let describe = |invariant: &BrokenInvariant| match invariant.short_values() {
        Some(values) => format!("{} ({values})", invariant.short_name()),
        None => invariant.short_name(),
    };
    let mut named: Vec<String> = others.iter().take(OTHERS_MAX).map(describe).collect();
    if others.len() > OTHERS_MAX {
        named.push(format!("and {}", counted(others.len() - OTHERS_MAX, "more invariant")));
    }
    Some(format!("Also broken: {}.", named.join("; ")))
}

/// An invariant's values as a line of their own, without the subquery behind the expected value. The subquery
/// behind the found value stays, because nothing else says what was counted.
fn plain_values(found: &str) -> String {
    let is_query = |code: &&str| code.to_lowercase().replace(' ', "").contains("(select");
    let mut plain = match found.strip_prefix("it found ") {
        Some(row) => format!("Its query found {row}"),
        None => found.to_owned(),
    };
    for query in found.split('`').skip(1).step_by(2).filter(is_query) {
        plain = plain.replace(&format!(" (`{query}`)"), "");
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{InvariantResult, InvariantValue};

    fn ending(results: &[(&str, &str)]) -> Ending {
        let result = |&(name, returned): &(&str, &str)| InvariantResult {
            name: name.into(),
            returned: returned.into(),
        };
        Ending { invariants: results.iter().map(result).collect(), ..Ending::default() }
    }

    #[test]
    fn the_first_broken_invariant_is_the_headline_and_its_values_follow() {
        let found = "`count(*)` is 2, expected 1 (`(select count(*) from orders)`)";
        let values = vec![InvariantValue { invariant: "Ann gets one e-mail".into(), found: found.into() }];
        let explanation = Explanation { values, ..Explanation::default() };
        let ending =
            ending(&[("Ann pays", "true"), ("Ann gets one e-mail", "false"), ("it\nships", "no row")]);
        let expected = Violation {
            name: "Ann gets one e-mail".into(),
            values: Some("`count(*)` is 2, expected 1".into()),
            also_broken: Some("Also broken: it ships (Its query returned no row).".into()),
        };
        assert_eq!(Violation::of(&ending, Some(&explanation)), Some(expected));
    }

    #[test]
    fn a_run_that_holds_has_no_violation() {
        assert_eq!(Violation::of(&ending(&[("Ann pays", "true")]), None), None);
    }

    #[test]
    fn a_built_in_invariant_says_what_went_wrong() {
        let violation =
            Violation::of(&ending(&[(ERROR_INVARIANT, "an error: deadlock detected (40P01)")]), None);
        assert_eq!(violation.unwrap().name, "a session ends with an error: deadlock detected (40P01)");
    }

    #[test]
    fn invariants_beyond_the_limit_are_counted() {
        let broken =
            ["a", "b", "c", "d", "e", "f"].map(|name| BrokenInvariant { name: name.into(), values: None });
        let also_broken = Violation::new(&broken).unwrap().also_broken;
        assert_eq!(also_broken.unwrap(), "Also broken: b; c; d; and 2 more invariants.");
    }
}
