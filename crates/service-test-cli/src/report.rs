//! The text that `test` prints. The other reports share its sentences.

mod full;
mod lanes;
#[cfg(test)]
pub(crate) mod samples;
mod short;
#[cfg(test)]
mod tests;
mod violation;

use service_test::{Method, Replayed, Tested};
use sql_check::{Progress, Verdict};
use text::{clip_middle, clip_to, counted, one_line};

pub use self::violation::{violation, violation_of_run};
use crate::FileResult;

const CHANGED_TABLES: &str = "Final rows of the tables that changed";
/// Stands in place of the cause of a violation.
pub const NO_CAUSE: &str = "No single cause was established.";
/// Where `interleave serve` has the recipes unless it is given another address.
const RECIPES: &str = "http://127.0.0.1:3000/recipes";
/// The address of a scene on the same server, up to the scene's name.
pub const SCENE: &str = "http://127.0.0.1:3000/dashboard?scene=";
const PREEMPTION: &str = "A preemption is a switch away from a session that could have gone on.";
/// Characters that are kept at each end of a long step. An ORM lists all columns before the condition and the values.
const STEP_ENDS: (usize, usize) = (160, 400);
const DOUBT_CHARACTERS_MAX: usize = 600;

/// How much a report shows, and what its last line needs.
#[derive(Debug, Clone, Copy, Default)]
pub struct Style<'a> {
    /// Show every step, the tables and the output.
    pub verbose: bool,
    /// The test file, as the user named it.
    pub file: &'a str,
    /// The file that holds the run.
    pub saved_to: Option<&'a str>,
}

/// The whole report of one test file.
pub fn text(tested: &Tested, style: &Style) -> String {
    let mut text = format!("{}: {}\n", word(tested.report.verdict), headline(tested));
    text.extend(answer(tested).into_iter().map(|line| line + "\n"));
    text += &match &tested.details.summary {
        Some(summary) if !style.verbose => short::body(tested, summary),
        _ => full::body(tested, style.verbose),
    };
    text.extend(repetition(tested, style).map(|line| line + "\n"));
    text
}

/// The verdict as the reports write it.
pub fn word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Holds => "holds",
        Verdict::Broken => "broken",
        Verdict::Undecided => "undecided",
    }
}

/// What follows the verdict in the first line.
pub fn headline(tested: &Tested) -> String {
    let mut result = result(tested);
    result.extend(tested.caveats.iter().map(|caveat| format!(" {caveat}")));
    match tested.connections_unwatched && tested.report.counterexample.is_empty() {
        true => format!("{result} Connections to other servers were not watched."),
        false => result,
    }
}

fn result(tested: &Tested) -> String {
    let report = &tested.report;
    let runs = counted(report.runs, "run");
    let assumed = match &tested.report.assumptions[..] {
        [] => String::new(),
        names => format!(", assuming {}", names.join(" and ")),
    };
    let broken_name = || violation(tested).map(|violation| violation.name).unwrap_or_default();
    match (report.verdict, &tested.report.unfinished) {
        (Verdict::Broken, _) => broken_name(),
        _ if !tested.is_confirmed => format!("unconfirmed: {}", broken_name()),
        (Verdict::Holds, _) if tested.replay.is_some() => {
            format!("no violation in this one run{assumed}. No other order was tried.")
        }
        (Verdict::Holds, _) => {
            let cover = if tested.report.runs == 1 { "covers" } else { "cover" };
            format!("no violation in {runs}, which {cover} every order with {}{assumed}.", tested.bound)
        }
        (Verdict::Undecided, _) if tested.method == Method::Sampling => {
            format!(
                "no violation in {}{assumed}, but sampling cannot prove that the service holds.",
                counted(report.runs, "sampled run")
            )
        }
        (Verdict::Undecided, Some(unfinished)) => {
            let reason = unfinished.reason.trim_end_matches('.');
            format!("no violation in {runs}{assumed}; incomplete, because {reason}.")
        }
        (Verdict::Undecided, None) if report.runs == 0 => "no run that could be judged.".to_owned(),
        (Verdict::Undecided, None) => {
            format!(
                "no confirmed violation in {runs}{assumed}, but that does not prove that the service holds."
            )
        }
    }
}

/// The lines that follow the first if there is a violation: the values, the cause and the fix.
fn answer(tested: &Tested) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(violation) = violation(tested) {
        lines.extend(violation.details().cloned());
    }
    let Some(summary) = &tested.details.summary else { return lines };
    let reasons = Vec::from_iter(leading_doubt(tested).into_iter().chain(summary.cause.clone()));
    if reasons.is_empty() {
        lines.push(NO_CAUSE.to_owned());
    }
    lines.extend(reasons);
    lines.extend(summary.fix.as_ref().map(|fix| format!("Fix: {fix}")));
    lines.extend(
        summary
            .recipe
            .as_ref()
            .map(|name| format!("Recipe: run `interleave serve` and open {RECIPES}/{name}")),
    );
    let how = if summary.recipe.is_some() { "" } else { "run `interleave serve` and open " };
    lines.extend(summary.scene.as_ref().map(|name| format!("Scene: {how}{SCENE}{name}")));
    lines
}

/// Why a violation is unconfirmed. The reason has the remedy, so it comes before any cause.
fn leading_doubt(tested: &Tested) -> Option<String> {
    tested.details.summary.as_ref().filter(|_| !tested.is_confirmed)?;
    let doubt = doubts(tested).into_iter().next()?;
    Some(clip_to(&one_line(&format!("See the test file's {doubt}")), DOUBT_CHARACTERS_MAX))
}

/// How to run the counterexample again.
pub fn repetition(tested: &Tested, style: &Style) -> Option<String> {
    let file = shell_word(style.file);
    match style.saved_to {
        _ if tested.report.counterexample.is_empty() => None,
        Some(run) => Some(format!(
            "Repeat it, with the same --engine: interleave test {file} --replay {}",
            shell_word(run)
        )),
        None if tested.saved_run.is_none() || tested.replay.is_some() => None,
        None => {
            Some(format!("To repeat it, save it: interleave test {file} --save FILE, and then --replay FILE"))
        }
    }
}

fn shell_word(path: &str) -> String {
    let path = one_line(path);
    let is_plain = |letter: char| letter.is_alphanumeric() || "_-./+@".contains(letter);
    if path.chars().all(is_plain) { path } else { format!("'{}'", path.replace('\'', r"'\''")) }
}

/// How far a replay or a search without a violation came.
pub fn coverage(tested: &Tested) -> Vec<String> {
    if let Some(Replayed { followed, choices, .. }) = tested.replay {
        let saved = counted(choices, "saved choice");
        return vec![match followed < choices {
            true => format!("The replay followed {followed} of {saved}; the service then took other steps."),
            false => format!("The replay followed all {saved}."),
        }];
    }
    match (tested.report.verdict, &tested.report.unfinished) {
        (Verdict::Holds, _) => vec![format!("{PREEMPTION} --preemptions raises the bound.")],
        (Verdict::Undecided, Some(unfinished)) if tested.is_confirmed => {
            unfinished.coverage().into_iter().collect()
        }
        (Verdict::Undecided, Some(unfinished)) => {
            vec![format!("The test is incomplete, because {}.", unfinished.reason.trim_end_matches('.'))]
        }
        _ => Vec::new(),
    }
}

/// Further findings, and warnings.
pub fn remarks(tested: &Tested) -> Vec<String> {
    let findings = tested.also_broken.iter().map(|sentence| format!("Also broken: {sentence}"));
    findings.chain(tested.warnings.iter().map(|sentence| format!("Warning: {sentence}"))).collect()
}

/// The reasons not to trust the result, each with its line of the test file.
pub fn doubts(tested: &Tested) -> Vec<String> {
    let doubts = tested.report.doubts.iter().map(|doubt| {
        let message = without_colours(doubt.message.trim_end());
        let stop = if message.contains('\n') || message.ends_with(['.', '?']) { "" } else { "." };
        format!("line {}: {message}{stop}", doubt.line)
    });
    doubts.collect()
}

/// What the verdict does not cover, and what the search took.
pub fn notes(tested: &Tested) -> Vec<String> {
    let report = &tested.report;
    let ignored = (!report.ignored_columns.is_empty()).then(|| {
        let columns = report.ignored_columns.join(", ");
        format!("Left out, because they hold new ids or values that differ from run to run: {columns}.")
    });
    ignored.into_iter().chain(report.notes.iter().cloned()).chain([effort(tested)]).collect()
}

fn effort(tested: &Tested) -> String {
    let report = &tested.report;
    let seconds = |milliseconds: u64| milliseconds as f64 / 1000.0;
    let bursts = match report.stress_runs {
        0 => String::new(),
        count => format!(" and {}", counted(count, "burst")),
    };
    format!(
        "{}{bursts} on {} took {:.1} s, with {:.1} s of setup.",
        counted(report.runs, "run"),
        report.server,
        seconds(tested.total_ms),
        seconds(tested.setup_ms)
    )
}

/// How far a running search is.
pub fn progress(Progress { runs, pending, .. }: Progress) -> String {
    match (runs, pending) {
        (0, _) => "making the first run".into(),
        (_, 0) => format!("{}, making the last checks", counted(runs, "run")),
        _ => format!("{}, at least {pending} to go", counted(runs, "run")),
    }
}

/// One line for each file, and the totals.
pub fn summary(files: &[FileResult]) -> String {
    let lines = files.iter().map(|file| format!("{:<9}  {}\n", file.word(), file.file));
    format!("{}{}\n", lines.collect::<String>(), totals(files))
}

/// How many files have each verdict.
pub fn totals(files: &[FileResult]) -> String {
    let labels =
        [("broken", "broken"), ("error", "not tested"), ("undecided", "undecided"), ("holds", "held")];
    let counts = labels.into_iter().filter_map(|(word, label)| {
        let count = files.iter().filter(|file| file.word() == word).count();
        (count > 0).then(|| format!("{count} {label}"))
    });
    format!("{}: {}.", counted(files.len(), "file"), counts.collect::<Vec<_>>().join(", "))
}

/// A step's text on one line, without the middle if it is long.
pub fn shortened(text: &str) -> String {
    let (head, tail) = STEP_ENDS;
    clip_middle(&one_line(text), head, tail)
}

/// Removes a terminal's colour codes and carriage returns from a program's output.
pub fn without_colours(text: &str) -> String {
    let mut pieces = text.split("\u{1b}[");
    let start = pieces.next().unwrap_or_default();
    let rest = pieces.map(|piece| {
        let end = piece.trim_start_matches(|character: char| character.is_ascii_digit() || character == ';');
        end.strip_prefix(|character: char| character.is_ascii_alphabetic()).unwrap_or(piece)
    });
    std::iter::once(start).chain(rest).collect::<String>().replace('\r', "")
}
