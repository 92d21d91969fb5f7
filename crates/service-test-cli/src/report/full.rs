//! The report without folding: that of `--verbose`, and that of a test without a violation.

use service_test::{Output, Tested};
use sql_check::text::transcript::{errors, invariants, steps, tables};
use sql_check::{Ending, Explanation, Step, Table};
use text::counted;

use super::{CHANGED_TABLES, coverage, doubts, notes, remarks, shortened, without_colours};

/// The last lines of each process's output that are printed. `--json` has more.
const OUTPUT_LINES_SHOWN: usize = 30;

/// What follows the answer.
pub(super) fn body(tested: &Tested, is_verbose: bool) -> String {
    let report = &tested.report;
    let explanation = tested.report.explanation.as_ref();
    let has_steps = !report.counterexample.is_empty();
    let mut text: String = coverage(tested).into_iter().map(|sentence| sentence + "\n").collect();
    if has_steps && !tested.report.doubts.is_empty() {
        text += "Read the counterexample with care:\n";
    }
    text.extend(doubts(tested).iter().map(|doubt| format!("  {}\n", doubt.replace('\n', "\n    "))));
    text.extend(remarks(tested).into_iter().map(|remark| remark + "\n"));
    if has_steps {
        let cause = explanation.and_then(|explanation| explanation.cause.as_ref());
        let short =
            report.counterexample.iter().map(|step| Step { sql: shortened(&step.sql), ..step.clone() });
        text += &steps(&report.sessions, &short.collect::<Vec<_>>(), cause);
    }
    text.extend(report.ending.iter().map(|ending| final_state(ending, explanation)));
    text.extend(tested.details.output.iter().map(output));
    if is_verbose {
        text += &errors(report);
    }
    text.push('\n');
    text.extend(notes(tested).into_iter().map(|note| note + "\n"));
    text
}

fn final_state(ending: &Ending, explanation: Option<&Explanation>) -> String {
    let section = |title: &str, all: &[Table]| tables(title, all.iter().collect());
    let mut text = section(CHANGED_TABLES, &ending.tables);
    text.extend(ending.serial.iter().map(|serial| section("After a serial order", &serial.expected)));
    text + &invariants(ending, explanation)
}

fn output(output: &Output) -> String {
    let printed = without_colours(&output.text);
    let lines: Vec<&str> = printed.trim_end().lines().collect();
    if lines.is_empty() {
        return String::new();
    }
    let skipped = lines.len().saturating_sub(OUTPUT_LINES_SHOWN);
    let mut text = format!("\nOutput of the service ({}):\n", output.process);
    if skipped > 0 {
        text += &format!("  ({} left out)\n", counted(skipped, "earlier line"));
    }
    text.extend(lines[skipped..].iter().map(|line| format!("  {line}\n")));
    text
}
