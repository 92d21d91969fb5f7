//! Tells the user of a finding at once, since confirming it takes longer than finding it did.

use std::time::Duration;

use super::shown::secrets_of;
use crate::analysis::explain::summarize;
use crate::judge::Judged;
use crate::run::record::Record;
use crate::{Notify, Options};

pub(super) struct Announcer {
    notify: Option<Notify>,
    /// The violated invariants that the user was last told about, to avoid repeating the notice.
    last: Vec<String>,
}

impl Announcer {
    pub(super) fn new(options: &Options) -> Self {
        Self { notify: options.on_notice.clone(), last: Vec::new() }
    }

    /// Announces a new, unconfirmed violation. `grace` is how long the test will wait for late work.
    pub(super) fn announce(&mut self, judged: &Judged, serial: Option<&Record>, grace: Option<Duration>) {
        let is_new = std::mem::replace(&mut self.last, judged.ending.broken()) != self.last;
        let Some(notify) = self.notify.as_ref().filter(|_| is_new) else { return };
        let mut secrets = secrets_of(&judged.record);
        secrets.learn(serial.map(Record::steps).unwrap_or_default());
        let headline = summarize(&judged.evidence(serial), None, &|text| secrets.mask(text)).headline;
        let wait = grace.map(|time| {
            format!(" It waits {} s for any late work; settle_ms sets that time.", time.as_secs_f32())
        });
        notify(&format!(
            "Unconfirmed: {headline}. The test now checks that this repeats and lasts.{}",
            wait.unwrap_or_default()
        ));
    }
}
