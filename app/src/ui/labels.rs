//! Holds the labels that several features share.

use model::journal::verdict::Ruling;

/// The product.
pub const NAME: &str = "Interleave";

/// Capitalises the first letter.
pub fn capital(mut words: String) -> String {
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
pub const NO_SCRIPT: &str = "Starting a run needs JavaScript, because a plain link must not start one. \
    Without it you can choose settings, read finished runs, and start runs from the command line: interleave run \
    SPEC.json";
/// The heading for an unknown lab.
pub const NO_SUCH_LAB: &str = "No such lab";
/// The label of the run button during a run.
pub const RUNNING: &str = "Running";

/// Why no run was started.
pub fn not_started(why: &str) -> String {
    format!("Not started. {why}")
}

/// Pauses a replay.
pub const PAUSE: &str = "Pause";
/// Shows the previous page of a list.
pub const EARLIER: &str = "Earlier";
/// Shows the next page of a list.
pub const LATER: &str = "Later";

/// A reference to an entry within a sentence.
pub fn cited(seq: u64) -> String {
    format!("#{seq}")
}

/// The label of the scenario.
pub const SCENARIO: &str = "Scenario";
/// The label of the strategy.
pub const STRATEGY: &str = "Strategy";
/// The label of the database.
pub const DATABASE: &str = "Database";
/// The label of the broker.
pub const BROKER: &str = "Broker";
/// The label of the lock service.
pub const LOCK_SERVICE: &str = "Lock service";
/// The label of the schedule.
pub const ORDER: &str = "Schedule";
/// The label of the playback speed.
pub const PACE: &str = "Speed";
/// The label of the random seed.
pub const SEED: &str = "Seed";

/// The heading of a run's settings.
pub const ASKED: &str = "Settings";
/// The heading of a run's explanation.
pub const EXPLANATION: &str = "Explanation";
/// The heading of the guarantees in an explanation.
pub const GUARANTEED: &str = "Guarantees";

/// The number of writes that found their row changed.
pub const CONFLICTS: &str = "Conflicts";
/// The number of attempts after the first.
pub const RETRIES: &str = "Retries";
/// The number of statements in failed attempts.
pub const WASTED: &str = "Wasted statements";
/// The number of lock waits.
pub const LOCK_WAITS: &str = "Lock waits";
/// The duration of the run.
pub const FIRST_TO_LAST: &str = "Total time";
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
