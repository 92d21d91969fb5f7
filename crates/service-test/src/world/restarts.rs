//! Decides whether the processes must be restarted before the next run. No I/O.
//!
//! A reset restores rows, keys and messages, but not process memory. So processes are restarted after a run
//! that left them in an unknown state, and before every run once they are seen to keep state in memory.

#[derive(Clone, Default)]
pub(crate) struct Restarts {
    is_requested: bool,
    cause: Option<String>,
    /// Whether the processes have done any work since the state was saved.
    is_used: bool,
    /// No process has started since the last warm-up run.
    is_warm: bool,
    /// Whether a run has scheduled any work since all processes were last stopped.
    pub has_had_work: bool,
}

impl Restarts {
    /// Requests a restart of all processes before the next run.
    pub(crate) fn request(&mut self) {
        self.is_requested = true;
    }

    /// Sets the reason to restart the processes before every run. `None` turns those restarts off.
    pub(crate) fn set_cause(&mut self, cause: Option<String>) {
        self.cause = cause;
    }

    /// The reason why the processes are restarted before every run. `None` if they are not.
    pub(crate) fn cause(&self) -> Option<&str> {
        self.cause.as_deref()
    }

    pub(super) fn is_due(&self) -> bool {
        self.is_requested || self.cause.is_some() && self.is_used
    }

    /// Whether the processes have run since the state was saved, so that it may need restoring.
    pub(super) fn is_used(&self) -> bool {
        self.is_used
    }

    pub(super) fn note_use(&mut self) {
        self.is_used = true;
    }

    /// Records that the state was just saved, so that neither a restart nor a restore is due.
    pub(super) fn note_save(&mut self) {
        self.is_requested = false;
        self.is_used = false;
    }

    pub(super) fn note_reset(&mut self) {
        self.is_requested = false;
    }

    pub(crate) fn set_warm(&mut self, is_warm: bool) {
        self.is_warm = is_warm;
    }

    /// Whether the next run would use a freshly started process that has had no warm-up run.
    pub(crate) fn is_cold(&self) -> bool {
        !self.is_warm || self.is_requested
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_lasts_for_one_reset() {
        let mut restarts = Restarts::default();
        restarts.set_warm(true);
        restarts.request();
        assert!(restarts.is_due() && restarts.is_cold());
        restarts.note_reset();
        assert!(!restarts.is_due() && !restarts.is_cold());
    }

    #[test]
    fn processes_that_remember_are_restarted_unless_nothing_has_run() {
        let mut restarts = Restarts::default();
        restarts.set_cause(Some("they count".into()));
        assert!(!restarts.is_due());
        restarts.note_use();
        assert!(restarts.is_due());
    }
}
