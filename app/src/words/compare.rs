//! Texts for the comparison page.

use lab::price::Price;
use lab::spec::Fault;

use super::NAME;
use super::units::duration;

/// Where the address names a lab that is not here.
pub fn no_lab(lab: &str) -> String {
    format!("There is no lab \"{lab}\" here.")
}

/// Where the address names a strategy that the scenario does not have.
pub fn no_strategy(name: &str) -> Fault {
    let message = format!("There is no strategy \"{name}\" here; choose among those below.");
    Fault { field: "strategies".into(), message }
}

/// The page's title, for its tab.
pub fn titled(lab: &str) -> String {
    format!("{lab}, side by side \u{b7} {NAME}")
}

/// Ends the heading, which begins with the lab's title.
pub const SIDE_BY_SIDE: &str = ", side by side";

/// Below it: the scenario of all runs.
pub fn scenario(title: &str) -> String {
    format!("{title}. ")
}

/// What is meant by side by side.
pub const ABOUT: &str = "The same rows, the same seed, the same hardships in store, which strike whoever comes to their steps: only the strategy differs. Each is a real run of its own, on a database of its own; one clock moves all pictures.";
/// Under the picture of a run in which the crash that was asked for did not come.
pub const SPARED: &str = "Nobody crashed here: nobody came to the step at which the crash was set.";
/// The form.
pub const FORM: &str = "What to compare";
/// Over what all of them are asked.
pub const SAME_FOR_ALL: &str = "The same for all: scenario, workload, order";
/// To where the rest of the form is.
pub const CHANGE_WORKLOAD: &str = "Change the workload in the workbench";
/// Over the strategies, before the most of them that can be chosen.
pub const STRATEGIES_AT_MOST: &str = "Strategies, at most ";
/// The button.
pub const RUN_ALL: &str = "Run all on this seed";
/// Where no strategy is chosen.
pub const CHOOSE_ONE: &str = "Not started. Choose at least one strategy.";

/// After a refusal that names a knob.
pub const WORKLOAD_ELSEWHERE: &str = " The workload is changed under \u{201c}The same for all\u{201d}.";

/// Where the address names runs that the server does not have.
pub fn gone(missing: usize) -> String {
    format!("Of the runs in the address, the server lacks {missing}. Run them again.")
}

/// The clock and its buttons.
pub const CLOCK: &str = "One clock for all runs";
/// The button that plays all runs.
pub const PLAY_ALL: &str = "Play all";
/// The slider.
pub const MOMENT: &str = "Moment of the run time";

/// All of it at once.
pub const SHOW_END: &str = "Show the end";

/// Where the clock stands.
pub fn clock(at_us: u64, end_us: u64) -> String {
    format!("{} of {}", duration(at_us), duration(end_us))
}

/// Before anything was compared.
pub const EMPTY: &str = "Choose strategies and press \u{201c}Run all on this seed\u{201d}: each gets a picture here, and one clock moves them together.";
/// To the page of one of the runs.
pub const OWN_PAGE: &str = "Its own page";

/// Below a run's picture: on which database it ran, how long it took, and whether the picture shows that.
pub fn extent(store: &str, elapsed_us: u64, is_by_entry: bool) -> String {
    let width = if is_by_entry { " The picture\u{2019}s width counts entries, not time." } else { "" };
    format!("On {store}, {} from first to last.{width}", duration(elapsed_us))
}

/// Above the pictures, where the form says something else by now.
pub const OLD_RUNS: &str = "These runs are of earlier settings. Run again to see what the form says now.";

/// Over the table of outcomes.
pub const CAME_OUT: &str = "What came out";
/// Over its table of invariants.
pub const VERDICTS: &str = "Verdict";
/// Over its table of figures.
pub const PRICES: &str = "Price";
/// Over the places where the runs differ first.
pub const PARTINGS: &str = "Where they part";
/// What such a place is.
pub const PARTINGS_ABOUT: &str = "The first deed in which two runs differ. Before it both had written the same rows and given the same answers, though perhaps to other actors.";

/// For whoever does not see beside which strategy something stands.
pub fn named(what: &str, strategy: &str) -> String {
    format!("{what}: {strategy}")
}

/// Puts rings around these two entries.
pub const MARK_IT: &str = "Mark it in the pictures";
/// How far the axis of each picture reaches.
pub const SCALE: &str = "Scale";
/// As far as the longest run, or as its own.
pub const SCALES: [&str; 2] = ["One scale", "Fit each"];
/// The clock's steps.
pub const STEPS: [&str; 2] = ["One moment back", "One moment on"];
/// What a run did that is over where another one goes on.
pub const NOTHING_MORE: &str = "nothing more.";
/// After a write that is the same in both runs: what becomes of it, kept or not.
pub const FATES: [&str; 2] = [" It will stay.", " It will be taken back."];
/// In the cell of an invariant that the run was not judged by.
pub const NOT_JUDGED: &str = "not judged";
/// In place of a ruling that holds because there was nothing that could have broken it.
pub const NOTHING_TO_JUDGE: &str = "no rows";

/// In place of a ruling that holds under a strategy that is known to break it.
pub const HELD_THIS_TIME: &str = "held this time";
/// The same where the run lacked something that it takes.
pub const TAKES_MORE: &str = "held, without what breaks it";

/// How many were done, of all.
pub fn done(done: u64, all: u64) -> String {
    format!("{done} of {all}")
}

/// Under the table of outcomes.
pub const PRICE: &str = "In a scheduled run time is virtual: it compares the strategies on one schedule and is no speed of the engine. The order of steps is the same only for as long as the steps are: who waits or tries again takes more.";

/// Over the plot of throughput.
pub const SWEEP: &str = "Throughput against contention";
/// What is measured.
pub const SWEEP_ABOUT: &str = "Runs each strategy above live, with 1, 2, 4, 8 and 16 at work at the same time. Where a line stays level, more hands get no more done. A dashed line broke an invariant, however fast it was. A solid one proves nothing: the stock is enough for all here, so nothing can be oversold.";
/// Over the rest.
pub const SWEEP_HOW: &str = "How it is measured";
/// What it is worth.
pub const SWEEP_WORTH: &str = "With a workload of its own: six purchases each or a hundred events for all consumers, without an outsider and without trouble at named steps. Of runs that are over quickly, the middle one of three counts. Real time on this machine, beside whatever else it does: a comparison, no benchmark. Only what was carried out counts as throughput. The time to an answer counts those who gave up, too.";
/// The button.
pub const MEASURE: &str = "Measure";
/// What the plot counts upwards.
pub const SWEEP_UP: &str = "carried out in a second";

/// What the plot of waiting counts upwards.
pub const SWEEP_LATENCY: &str = "ms within which 95 of 100 were answered or handled";
/// What the plot of breaches counts upwards.
pub const SWEEP_BREACHES: &str = "times that an invariant was broken";
/// What the fourth one counts.
pub const SWEEP_GAVE_UP: &str = "purchases given up, though there was enough for all";

/// While a strategy is measured.
pub fn measuring(strategy: &str, number: usize, all: usize) -> String {
    format!("Measuring {number} of {all}: {strategy}")
}

/// A plot for those who cannot see it: what it counts, and its lines.
pub fn plotted(up: &str, lines: &str) -> String {
    format!("{up}: {lines}")
}

/// What the plot counts to the right; `who` are those who ask.
pub fn sweep_along(who: &str) -> String {
    format!("{who} at the same time")
}

/// The name of a line whose runs broke an invariant.
pub fn broke(strategy: &str) -> String {
    format!("{strategy} (broke)")
}

/// A figure: within which time nineteen of twenty were answered.
pub const ANSWERED_WITHIN: &str = "Answered within, p95";

/// That time; a dash where nobody was answered.
pub fn answered_within(price: &Price) -> String {
    let is_answered = price.operations_per_second > 0.0 || price.p99_us > 0;
    if is_answered { duration(price.p95_us) } else { "\u{2013}".to_owned() }
}
