//! Holds the labels that several features share.

use model::journal::verdict::Ruling;

/// The product.
pub const NAME: &str = "Interleave";

/// Capitalises the first letter.
pub(crate) fn capital(mut words: String) -> String {
    if let Some(first) = words.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    words
}

/// A page's title, for its tab.
pub fn titled(title: &str) -> String {
    format!("{title} \u{b7} {NAME}")
}

/// Shown without JavaScript.
pub(crate) const NO_SCRIPT: &str = "Starting a run needs JavaScript, because a plain link must not start one. \
    Without it you can choose settings, read finished runs, and start runs from the command line: interleave run \
    SPEC.json";
/// The heading for an unknown lab.
pub(crate) const NO_SUCH_LAB: &str = "No such lab";
/// The label of the run button during a run.
pub(crate) const RUNNING: &str = "Running";

/// Why no run was started.
pub(crate) fn not_started(why: &str) -> String {
    format!("Not started. {why}")
}

/// Shows only a run's verdict and its picture, in large type.
pub(crate) const PRESENT: &str = "Present";
/// Leaves that view.
pub(crate) const END_PRESENTATION: &str = "End presentation";

/// Pauses a replay.
pub(crate) const PAUSE: &str = "Pause";
/// Shows the previous page of a list.
pub(crate) const EARLIER: &str = "Earlier";
/// Shows the next page of a list.
pub(crate) const LATER: &str = "Later";

/// A reference to an entry within a sentence.
pub(crate) fn cited(seq: u64) -> String {
    format!("#{seq}")
}

/// The label of the scenario.
pub(crate) const SCENARIO: &str = "Scenario";
/// The label of the strategy.
pub(crate) const STRATEGY: &str = "Strategy";
/// The label of the database.
pub(crate) const DATABASE: &str = "Database";
/// The label of the broker.
pub(crate) const BROKER: &str = "Broker";
/// The label of the lock service.
pub(crate) const LOCK_SERVICE: &str = "Lock service";
/// The label of the schedule.
pub const ORDER: &str = "Schedule";
/// The label of the playback speed.
pub(crate) const PACE: &str = "Speed";
/// The label of the random seed.
pub(crate) const SEED: &str = "Seed";

/// The heading of a run's settings.
pub(crate) const ASKED: &str = "Settings";
/// The heading of a run's explanation.
pub const EXPLANATION: &str = "Explanation";
/// The heading of the guarantees in an explanation.
pub(crate) const GUARANTEED: &str = "Guarantees";

/// The number of writes that found their row changed.
pub(crate) const CONFLICTS: &str = "Conflicts";
/// The number of attempts after the first.
pub(crate) const RETRIES: &str = "Retries";
/// The number of statements in failed attempts.
pub(crate) const WASTED: &str = "Wasted statements";
/// The number of lock waits.
pub(crate) const LOCK_WAITS: &str = "Lock waits";
/// The duration of the run.
pub(crate) const FIRST_TO_LAST: &str = "Total time";
/// The number of crashes.
pub const CRASHES: &str = "Crashes";

/// The name of a ruling, which is also the value of `data-ruling`.
pub fn ruling(ruling: Ruling) -> &'static str {
    match ruling {
        Ruling::Holds => "holds",
        Ruling::Broken => "broken",
        Ruling::Undecided => "undecided",
    }
}
