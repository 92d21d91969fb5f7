//! Shows on stderr how far a test is: as a bar in a terminal, and as a line now and then in a pipe or a log.

use std::pin::pin;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use service_test_cli::report;
use sql_check::Progress;
use text::sanitize;
use tokio::time::{Instant, interval_at};

use crate::cli::warn;

const REDRAW_EVERY: Duration = Duration::from_millis(120);
const LINE_EVERY: Duration = Duration::from_secs(10);
const BAR: &str = "{spinner} {prefix} [{bar:24}] {msg}, {elapsed}";

#[derive(Clone)]
pub(super) struct Display(ProgressBar);

impl Display {
    pub(super) fn new(file: &str) -> Self {
        let style = ProgressStyle::with_template(BAR).unwrap_or_else(|_| ProgressStyle::default_bar());
        let bar = ProgressBar::new(1).with_style(style.progress_chars("=> "));
        Self(bar.with_prefix(sanitize(file)).with_message("setting up"))
    }

    pub(super) fn update(&self, progress: Progress) {
        self.0.set_length(progress.runs + progress.pending);
        self.0.set_position(progress.runs);
        self.0.set_message(report::progress(progress));
    }

    pub(super) fn notice(&self, text: &str) {
        self.0.suspend(|| warn(text));
    }

    /// The bar is erased at the end.
    pub(crate) async fn show_during<T>(&self, work: impl Future<Output = T>) -> T {
        self.0.enable_steady_tick(REDRAW_EVERY);
        let (began, mut work) = (Instant::now(), pin!(work));
        let mut lines = interval_at(began + LINE_EVERY, LINE_EVERY);
        let result = loop {
            tokio::select! {
                result = &mut work => break result,
                _ = lines.tick(), if self.0.is_hidden() => {
                    warn(&format!("{}: {}, after {} s", self.0.prefix(), self.0.message(), began.elapsed().as_secs()));
                }
            }
        };
        self.0.finish_and_clear();
        result
    }
}
