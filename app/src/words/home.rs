//! Texts for the home page.

use super::NAME;

/// The page's title, for its tab.
pub fn titled() -> String {
    format!("{NAME}: see and fix data integrity bugs")
}

/// The heading.
pub const PRODUCT: &str = "Break data on purpose, then fix it.";
/// The introduction.
pub const PRODUCT_MORE: &str = "Real orders meet races, duplicates and outages on a real database.";
/// The button to the first scene.
pub(crate) const OPEN_SCENES: &str = "Try it yourself";
/// The button to the shop under random faults.
pub(crate) const OPEN_RANDOM_FAULTS: &str = "Watch random faults";
/// The button to the full dashboard.
pub(crate) const OPEN_DASHBOARD: &str = "All controls";

/// The heading of a static site's animation.
pub(crate) const ANIMATION: &str = "The live dashboard under random faults";
pub(crate) const ANIMATION_SHOWS: &str = "Orders and events move through an outbox, a broker and four consumers. \
    When the inbox is switched off, duplicates get through and orders ship twice.";
pub(crate) const ANIMATION_IS_RECORDED: &str =
    "This is a recording. The live shop needs Interleave on your machine.";

/// Describes the section Dashboard.
pub(crate) const DASHBOARD: &str =
    "Inject faults into a running shop, switch its protections, and deliver its messages by hand.";
pub(crate) const WATCH_FIRST: &str = "Switch a protection off, and its curve turns red.";
pub(crate) const WATCH_LINK: &str = "Watch the shop under random faults";

/// Describes the section Learn.
pub(crate) const LEARN: &str =
    "Learn the essentials in an hour, or go deeper with lessons, labs and challenges.";
pub(crate) const TEACH: &str = "Teach a team in 90 minutes with `--playlist workshop`.";
pub(crate) const TEACH_LINK: &str = "Try the exercises";

/// Describes the section Your code.
pub(crate) const CHECK: &str = "`interleave test` finds the races in your own services, unchanged.";
pub(crate) const OWN_LINK: &str = "Test a service";

/// The heading of the labs.
pub const LABS: &str = "Labs";

/// The failure that a lab's picture shows, in one sentence.
pub(crate) fn failure_of(lab: &str) -> Option<&'static str> {
    Some(match lab {
        "concurrency" => "Two buyers read the same stock, and both get the last unit.",
        "messages" => "An old event is applied last, and overwrites the newer state.",
        "duplicates" => "A message is delivered again, and the customer pays twice.",
        "outbox" => "A service crashes after its commit, and the event is never sent.",
        "whole" => "A retry and two crashes turn one purchase into two orders and two parcels.",
        _ => return None,
    })
}

/// Plays a lab's typical failure.
pub const BREAK_IT: &str = "Break it";
/// Replaces [`BREAK_IT`] while the run starts.
pub const STARTING: &str = "Starting";
/// Starts the run in manual mode.
pub const MANUAL: &str = "Step manually";
/// The link to the lab.
pub const WORKBENCH: &str = "Open the lab";

/// The caption of a run that the server made at startup.
pub const SAMPLE: &str = "A real run on this server.";
/// The caption of a user's run.
pub const LATEST: &str = "The latest run.";
/// Shown until there is a run to draw.
pub const NO_PICTURE: &str = "Press \u{201c}Break it\u{201d} to draw a run here.";
