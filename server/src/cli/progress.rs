//! Shows the progress of a long command on stderr, if that is a terminal.

use std::pin::pin;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use lab_runner::LabRunner;

const REDRAW_EVERY: Duration = Duration::from_millis(100);
const WITH_LIMIT: &str = "{msg} [{bar:30}] {pos} of at most {len} runs, {elapsed}";
const WITHOUT_LIMIT: &str = "{msg} {spinner} {pos} runs, {elapsed}";
const OF_STEPS: &str = "{msg:22} [{bar:30}] {pos} of {len}, {elapsed}";

/// Returns a bar whose length, position and message the caller sets.
pub(super) fn of_steps() -> ProgressBar {
    let style = ProgressStyle::with_template(OF_STEPS).unwrap_or_else(|_| ProgressStyle::default_bar());
    let bar = ProgressBar::new(0).with_style(style.progress_chars("=> "));
    bar.enable_steady_tick(REDRAW_EVERY);
    bar
}

/// Awaits `work`, and meanwhile counts the runs that end in `lab`. The bar is erased at the end.
pub(super) async fn show<T>(
    lab: &LabRunner,
    label: &str,
    runs_max: Option<u64>,
    work: impl Future<Output = T>,
) -> T {
    let template = if runs_max.is_some() { WITH_LIMIT } else { WITHOUT_LIMIT };
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    let bar = runs_max.map_or_else(ProgressBar::no_length, ProgressBar::new);
    let bar = bar.with_style(style.progress_chars("=> ")).with_message(label.to_owned());
    let (before, mut work) = (lab.headless_runs(), pin!(work));
    loop {
        tokio::select! {
            result = &mut work => return result,
            () = tokio::time::sleep(REDRAW_EVERY) => {
                bar.set_position(lab.headless_runs() - before);
                bar.tick();
            }
        }
    }
}
