//! Decides whether the next run needs new processes. No I/O.
//!
//! A reset restores rows, keys and messages, but not a process's memory. So the processes are restarted after a run that
//! has left them in no known state, and before each run once they have been seen to remember.

#[derive(Clone, Default)]
pub struct Restarts {
    is_requested: bool,
    cause: Option<String>,
    /// Something has run since the state was saved.
    is_used: bool,
    /// No process has started since the last warm-up run.
    is_warm: bool,
    /// A run has made a move since all processes were last stopped.
    pub has_had_work: bool,
}

impl Restarts {
    /// Asks for new processes for the next run.
    pub fn request(&mut self) {
        self.is_requested = true;
    }

    /// With a cause, asks for new processes for every run. Without one, ends that.
    pub fn set_cause(&mut self, cause: Option<String>) {
        self.cause = cause;
    }

    /// Why every run gets new processes, if it does.
    pub fn cause(&self) -> Option<&str> {
        self.cause.as_deref()
    }

    pub(super) fn is_due(&self) -> bool {
        self.is_requested || self.cause.is_some() && self.is_used
    }

    /// Whether the state differs from the saved one.
    pub(super) fn is_used(&self) -> bool {
        self.is_used
    }

    pub(super) fn note_use(&mut self) {
        self.is_used = true;
    }

    /// Says that the present state has just been saved.
    pub(super) fn note_save(&mut self) {
        self.is_requested = false;
        self.is_used = false;
    }

    pub(super) fn note_reset(&mut self) {
        self.is_requested = false;
    }

    pub fn set_warm(&mut self, is_warm: bool) {
        self.is_warm = is_warm;
    }

    /// Whether the next run would be the first of some process.
    pub fn is_cold(&self) -> bool {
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
