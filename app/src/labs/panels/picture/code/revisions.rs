//! Maps the line numbers of a journal to today's revision of its strategy's file.

use std::collections::BTreeMap;

use model::journal::source::SourceId;

/// The number of lines by which the functions have moved down since a run; none if they have changed, or if the run does
/// not identify them. `header` has the `raw` fields of the run's first entry.
pub fn line_shift(header: &BTreeMap<String, String>, today: SourceId) -> Option<i64> {
    let then = SourceId::parse(header.get(SourceId::KEY)?)?;
    (then.hash == today.hash).then(|| i64::from(today.first_line) - i64::from(then.first_line))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = "//! Buys.\n\npub async fn buy() {\n    // Reads.\n    read();\n}\n";

    fn shift(key: &str, value: &str, today: SourceId) -> Option<i64> {
        line_shift(&BTreeMap::from([(key.to_owned(), value.to_owned())]), today)
    }

    #[test]
    fn lines_follow_their_functions_until_those_change() {
        let after_edit =
            |old, new| shift(SourceId::KEY, "b51b0b60:3", SourceId::of(&SOURCE.replace(old, new)));
        assert_eq!(SourceId::of(SOURCE).to_string(), "b51b0b60:3");
        assert_eq!(after_edit("Reads.", "Reads the stock."), Some(0));
        assert_eq!(after_edit("Buys.", "Buys\n//! a unit."), Some(1));
        assert_eq!(after_edit("//! Buys.\n\n", ""), Some(-2));
        assert_eq!(after_edit("Reads.", "Reads\n    // the stock."), None);
        assert_eq!(after_edit("read()", "lock()"), None);
        assert_eq!(shift(SourceId::KEY, "damaged", SourceId::of(SOURCE)), None);
        assert_eq!(line_shift(&BTreeMap::new(), SourceId::of(SOURCE)), None);
    }
}
