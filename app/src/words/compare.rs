//! Texts for the comparison page.

use model::journal::metrics::Metrics;
use model::spec::FieldError;

use super::NAME;
use super::units::duration;

/// The error for an unknown lab.
pub fn no_lab(lab: &str) -> String {
    format!("There is no lab \"{lab}\" here.")
}

/// The error for a strategy that the scenario does not have.
pub fn no_strategy(name: &str) -> FieldError {
    let message = format!("There is no strategy \"{name}\" here; choose among those below.");
    FieldError { field: "strategies".into(), message }
}

/// The page's title, for its tab.
pub fn titled(lab: &str) -> String {
    format!("{lab}, side by side \u{b7} {NAME}")
}

/// Follows the lab's title in the heading.
pub const SIDE_BY_SIDE: &str = ", side by side";

/// The scenario of all runs, below the heading.
pub fn scenario(title: &str) -> String {
    format!("{title}. ")
}

/// The introduction.
pub const ABOUT: &str = "Real runs with the same data, seed and faults. Only the strategy differs.";
pub(crate) const NOT_RUN: &str = "Press Run for its verdict.";
pub(crate) const NOT_CRASHED: &str = "Never reached the crash.";
#[cfg(feature = "ssr")]
pub(crate) const ONLY_THIS_RUN: &str = "Not guaranteed: another run can break it.";
#[cfg(feature = "ssr")]
pub(crate) const NO_GUARANTEE: &str = "Not guaranteed with these settings.";
pub(crate) const ONLY_ON_SQLITE: &str = "Only on SQLite: it can break on PostgreSQL.";
pub(crate) const TO_LANES: &str = "Too many steps for labels: see the lanes below";

/// The finding of an invariant, as a sentence.
pub(crate) fn found(finding: &str) -> String {
    format!("Found: {finding}.")
}

/// Shown below a run in which the injected crash did not happen.
pub const SPARED: &str = "No crash here: no actor reached the step with the crash.";
/// The accessible name of the form.
pub const FORM: &str = "What to compare";
/// The heading of the shared settings.
pub const SAME_FOR_ALL: &str = "Shared settings: scenario, workload, schedule";
/// The link to the full form.
pub const CHANGE_WORKLOAD: &str = "Change the workload in the workbench";
/// The heading of the strategies; the limit follows.
pub const STRATEGIES_AT_MOST: &str = "Strategies, at most ";
/// Starts all runs.
pub const RUN_ALL: &str = "Run all with this seed";
/// The error if no strategy is chosen.
pub const CHOOSE_ONE: &str = "Not started. Choose at least one strategy.";

/// Follows an error about a parameter.
pub const WORKLOAD_ELSEWHERE: &str = " Change the workload under \u{201c}Shared settings\u{201d}.";

/// The error for runs in the address that the server does not have.
pub fn gone(missing: usize) -> String {
    format!("This server does not have {missing} of the runs in the address. Run them again.")
}

/// The accessible name of the clock's controls.
pub const CLOCK: &str = "One clock for all runs";
/// The button that plays all runs.
pub const PLAY_ALL: &str = "Play all";
/// The accessible name of the slider.
pub const MOMENT: &str = "Run time";

/// Jumps to the end.
pub const SHOW_END: &str = "Show the end";

/// The clock's position.
pub fn clock(at_us: u64, end_us: u64) -> String {
    format!("{} of {}", duration(at_us), duration(end_us))
}

/// Shown before the first comparison.
pub const EMPTY: &str =
    "Choose strategies and press \u{201c}Run all with this seed\u{201d}. Each strategy gets a diagram here.";
/// The link to a run's page.
pub const OWN_PAGE: &str = "Open this run";

/// The note below a diagram: the database, the duration, and what the axis measures.
pub fn extent(store: &str, elapsed_us: u64, is_by_entry: bool) -> String {
    let width = if is_by_entry { " The diagram\u{2019}s axis counts entries, not time." } else { "" };
    format!("On {store}, {} in total.{width}", duration(elapsed_us))
}

/// Shown if the form has changed since the runs.
pub const OLD_RUNS: &str = "These runs used earlier settings. Run again to apply the current ones.";

/// The heading of the results.
pub const RESULTS: &str = "Results";
/// The heading of the invariants.
pub const VERDICTS: &str = "Verdict";
/// The heading of the metrics.
pub const ALL_METRICS: &str = "Metrics";
/// The heading of the first differences between runs.
pub const DIVERGENCES: &str = "Where the runs diverge";
/// Explains a divergence.
pub const DIVERGENCES_ABOUT: &str = "The first action in which two runs differ. Until then, both wrote the same rows \
    and returned the same responses, possibly to different actors.";

/// An accessible name that includes the strategy.
pub fn named(what: &str, strategy: &str) -> String {
    format!("{what}: {strategy}")
}

/// Highlights the two diverging entries.
pub const MARK_IT: &str = "Mark it in the diagrams";
/// The label of the choice of scale.
pub const SCALE: &str = "Scale";
/// One scale for all runs, or one for each.
pub const SCALES: [&str; 2] = ["One scale", "Fit each"];
/// The clock's step buttons.
pub const STEPS: [&str; 2] = ["Step back", "Step forward"];
/// Describes a run that has ended where another continues.
pub const NOTHING_MORE: &str = "nothing more.";
/// Follows a write that both runs make, but only one commits.
pub const FATES: [&str; 2] = [" It will be committed.", " It will be rolled back."];
/// Shown for an invariant that does not apply to the run.
pub const NOT_JUDGED: &str = "not checked";
/// Shown for an invariant that holds because there was no data to check.
pub const NOTHING_TO_JUDGE: &str = "no rows";

/// Shown for an invariant that held although the strategy has a counterexample.
pub const HELD_THIS_TIME: &str = "held this time";
/// Shown instead if the run lacked a condition of that counterexample.
pub const TAKES_MORE: &str = "held; the fault that breaks it was absent";

/// Completed operations out of all.
pub fn done(done: u64, all: u64) -> String {
    format!("{done} of {all}")
}

/// The note below the metrics.
pub const METRICS: &str = "Scheduled runs use virtual time, which compares the strategies but does not \
    measure the database. The interleaving is the same only while the steps are the same: waits and retries add \
    steps.";

/// The heading of the throughput plot.
pub const SWEEP: &str = "Throughput against contention";
/// Explains the plot.
pub const SWEEP_ABOUT: &str = "Runs each strategy live with 1, 2, 4, 8 and 16 concurrent workers. A flat line \
    means that more workers add no throughput. A dashed line violated an invariant. A solid line proves nothing: \
    there is enough stock here, so nothing can be oversold.";
/// Opens the method.
pub const SWEEP_HOW: &str = "How it is measured";
/// The method and its limits.
pub const SWEEP_WORTH: &str = "The workload is fixed: six purchases per worker, or 100 events shared by the \
    consumers, with no unprotected writer and no injected faults. Short runs report the median of three. Times \
    are wall-clock times on this machine under its current load, so use them to compare, not as a benchmark. \
    Throughput counts completed operations only; latency includes those that gave up.";
/// Starts the measurement.
pub const MEASURE: &str = "Measure";
/// The y axis of the throughput plot.
pub const SWEEP_UP: &str = "completed per second";

/// The y axis of the latency plot.
pub const SWEEP_LATENCY: &str = "p95 latency (ms)";
/// The y axis of the violations plot.
pub const SWEEP_BREACHES: &str = "invariant violations";
/// The y axis of the plot of failed purchases.
pub const SWEEP_GAVE_UP: &str = "purchases that gave up despite enough stock";

/// The progress of the measurement.
pub fn measuring(strategy: &str, number: usize, all: usize) -> String {
    format!("Measuring {number} of {all}: {strategy}")
}

/// The text alternative of a plot.
pub fn plotted(up: &str, lines: &str) -> String {
    format!("{up}: {lines}")
}

/// The x axis; `who` names the workers.
pub fn sweep_along(who: &str) -> String {
    format!("{who} at the same time")
}

/// The name of a line whose runs violated an invariant.
pub fn broke(strategy: &str) -> String {
    format!("{strategy} (broke)")
}

/// A metric's label.
pub const ANSWERED_WITHIN: &str = "p95 latency";

/// The p95 latency, or a dash if no operation returned.
pub fn answered_within(metrics: &Metrics) -> String {
    let is_answered = metrics.operations_per_second > 0.0 || metrics.p99_us > 0;
    if is_answered { duration(metrics.p95_us) } else { "\u{2013}".to_owned() }
}
