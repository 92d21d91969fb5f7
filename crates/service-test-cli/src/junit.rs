//! `--junit`: the results as JUnit XML, with one test case for each file.

use service_test::Tested;
use text::{one_line, sanitize};

use crate::{FileResult, report};

/// A broken file is a `failure`. One that is undecided or could not be tested is an `error`, so that it does not pass.
pub fn document(files: &[FileResult]) -> String {
    let count = |element| files.iter().filter(|file| problem(file) == Some(element)).count();
    let (tests, failures, errors) = (files.len(), count("failure"), count("error"));
    let time: f64 = files.iter().map(|file| file.duration.as_secs_f64()).sum();
    let totals = format!(
        r#"name="interleave" tests="{tests}" failures="{failures}" errors="{errors}" time="{time:.3}""#
    );
    let cases: String = files.iter().map(case).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {totals}>\n  <testsuite {totals} skipped=\"0\">\n\
         {cases}  </testsuite>\n</testsuites>\n"
    )
}

fn problem(file: &FileResult) -> Option<&'static str> {
    match file.word() {
        "holds" => None,
        "broken" => Some("failure"),
        _ => Some("error"),
    }
}

fn case(file: &FileResult) -> String {
    let (message, report) = match &file.result {
        Ok(tested) => (message(tested), report::text(tested, &file.style())),
        Err(untested) => {
            (untested.sentence.lines().next().unwrap_or_default().to_owned(), untested.sentence.clone())
        }
    };
    let (name, message, report) = (xml(&one_line(&file.file)), xml(&one_line(&message)), xml(&report));
    let content = match problem(file) {
        Some(element) => {
            format!(r#"<{element} type="{}" message="{message}">{report}</{element}>"#, file.word())
        }
        None => format!("<system-out>{report}</system-out>"),
    };
    let time = file.duration.as_secs_f64();
    format!(
        "    <testcase classname=\"interleave\" name=\"{name}\" file=\"{name}\" time=\"{time:.3}\">\n      {content}\n    \
         </testcase>\n"
    )
}

/// A CI system lists this line by itself, so it has the values too.
fn message(tested: &Tested) -> String {
    let headline = report::headline(tested);
    match report::violation(tested).and_then(|violation| violation.values) {
        Some(values) => format!("{headline}: {values}"),
        None => headline,
    }
}

/// XML 1.0 has no way to write most control characters, U+FFFE or U+FFFF.
fn xml(text: &str) -> String {
    html_escape::encode_quoted_attribute(&sanitize(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}"))
        .into_owned()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::Untested;
    use crate::report::samples;

    #[test]
    fn failure_has_the_short_report() {
        let document = document(&[samples::file_result(samples::lost_update())]);
        assert!(
            document
                .contains(r#"<failure type="broken" message="every sold lamp is allocated: `allocated` is 1, expected 2 (lost update)">"#)
        );
        assert!(
            document.contains("… 41 statements") && document.contains("--replay stock.run"),
            "{document}"
        );
    }

    #[test]
    fn users_text_cannot_break_the_xml() {
        let hostile = "</error><a b=\"c\">&]]>\0\u{1b}\u{ffff}\nsecond line";
        let file = FileResult {
            file: hostile.into(),
            result: Err(Untested { sentence: hostile.into(), was_interrupted: false }),
            duration: Duration::ZERO,
            saved_to: None,
        };
        let document = document(&[file]);
        assert!(!document.contains(['\0', '\u{1b}', '\u{ffff}']) && !document.contains("]]>"), "{document}");
        assert_eq!(
            (document.matches("</error>").count(), document.matches('<').count()),
            (1, 9),
            "{document}"
        );
        assert!(document.contains(r#"tests="1" failures="0" errors="1""#), "{document}");
    }
}
