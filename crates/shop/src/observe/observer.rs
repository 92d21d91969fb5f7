//! Reads a shop's journal into the counters, flow, traces and evidence that the feed shows.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::journal::recorder::{QUEUE_MAX, Recorder};
use model::journal::event::Entry;
use model::shop::{Action, Counters, Latency, NoticeKind};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

use crate::observe::evidence::EvidenceLog;
use crate::observe::flow::{Flow, counted_step};
use crate::observe::meter::{Meter, NoticeDraft};
use crate::observe::results::Results;
use crate::observe::tally::Tally;
use crate::observe::timings::Timings;
use crate::observe::tracer::Tracer;
use crate::state::feed::Feed;

/// Entries are read in batches this far apart: waking for each would cost more than reading it.
const READ_EVERY: Duration = Duration::from_millis(2);

/// Reads one shop's journal, and owns what is made of its entries.
///
/// A shop runs without end, so the journal is not stored. An entry is dropped once it has been read, unless a result
/// or the evidence log keeps it.
pub(crate) struct Observer {
    recorder: Recorder,
    meter: Mutex<Meter>,
    timings: Mutex<Timings>,
    /// `None` unless a comparison measures this shop.
    tally: Mutex<Option<Tally>>,
    flow: Mutex<Flow>,
    tracer: Mutex<Tracer>,
    evidence: Mutex<EvidenceLog>,
    /// The last entry that the meter, the tracer and the evidence log have seen.
    last_read: watch::Sender<u64>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Observer {
    pub(crate) fn new(recorder: Recorder, results: Arc<Results>, feed: Arc<Feed>) -> Self {
        let flow = Flow::new(feed.clone(), recorder.elapsed_us());
        Self {
            recorder,
            meter: Mutex::default(),
            timings: Mutex::default(),
            tally: Mutex::default(),
            flow: Mutex::new(flow),
            tracer: Mutex::default(),
            evidence: Mutex::default(),
            last_read: watch::Sender::default(),
            results,
            feed,
        }
    }

    /// The time on the journal's clock.
    pub(crate) fn now_us(&self) -> u64 {
        self.recorder.elapsed_us()
    }

    /// Counts something that has no entry of its own.
    pub(crate) fn count(&self, raise: impl FnOnce(&mut Counters)) {
        raise(&mut self.meter.lock().counters);
    }

    /// Counts an order that was refused before it could write an entry.
    pub(crate) fn count_refusal(&self) {
        self.count(|counters| counters.refused += 1);
        self.results.count_failure();
    }

    /// Announces a trigger, and starts its result and its traces. Returns the trigger's number.
    pub(crate) fn begin_trigger(&self, action: &Action, announcement: String) -> u64 {
        let number = self.feed.notice_with_id(NoticeKind::Trigger, action.kind(), announcement);
        self.results.begin(number, action);
        let mut tracer = self.tracer.lock();
        tracer.begin(number, action, self.recorder.last_seq());
        tracer.prune(|action| self.results.is_ongoing(action));
        self.feed.wake();
        number
    }

    pub(crate) fn counters(&self) -> Counters {
        self.meter.lock().counters
    }

    pub(crate) fn latency(&self) -> Latency {
        self.timings.lock().response(self.now_us())
    }

    pub(crate) fn handling(&self, relay_poll_ms: Option<u64>) -> Option<Latency> {
        self.timings.lock().handling(self.now_us(), relay_poll_ms)
    }

    pub(crate) fn evidence(&self) -> MutexGuard<'_, EvidenceLog> {
        self.evidence.lock()
    }

    pub(crate) fn tally(&self) -> MutexGuard<'_, Option<Tally>> {
        self.tally.lock()
    }

    pub(crate) fn flow(&self) -> MutexGuard<'_, Flow> {
        self.flow.lock()
    }

    /// The tracer, after it has learned of the orders that joined a trigger.
    pub(crate) fn tracer(&self) -> MutexGuard<'_, Tracer> {
        let mut tracer = self.tracer.lock();
        for (action, order) in self.results.take_joined() {
            tracer.follow(action, order, self.evidence().entries(order));
        }
        tracer
    }

    /// Waits until counters and evidence have every entry written so far.
    pub(crate) async fn catch_up(&self) {
        let written = self.recorder.last_seq();
        let _ = self.last_read.subscribe().wait_for(|read| *read >= written).await.map(drop);
    }

    /// Adds entries to the counters, the timings and the flow, and returns the notices that they deserve.
    fn measure(&self, entries: &[Entry]) -> Vec<NoticeDraft> {
        let mut flow = self.flow();
        let mut meter = self.meter.lock();
        let mut timings = self.timings.lock();
        let mut tally = self.tally();
        let mut notices = Vec::new();
        for entry in entries {
            let handling_us = timings.see(entry);
            if let Some(tally) = tally.as_mut() {
                tally.see(entry, handling_us);
            }
            let before = meter.counters;
            notices.extend(meter.see(entry, |order| self.results.is_left_to_random_faults(order)));
            flow.see(entry, counted_step(&before, &meter.counters));
        }
        notices
    }

    /// Shows entries to the tracer, and then moves them into the evidence log.
    fn trace_and_keep(&self, entries: &mut Vec<Entry>) {
        let wants_background = self.feed.has_trace_watchers();
        let mut tracer = self.tracer();
        for entry in entries.iter() {
            tracer.see(entry, wants_background);
        }
        // The tracer stays locked. An order that joins a trigger gets its earlier entries from the evidence log, and
        // its later ones from the loop above. If it could join between the two loops, its trace would miss this batch.
        let mut evidence = self.evidence();
        for entry in entries.drain(..) {
            evidence.see(entry);
        }
    }

    /// Reads the entries for as long as the shop runs.
    pub(crate) async fn read(self: Arc<Self>, mut journal: mpsc::Receiver<Entry>) {
        let mut entries = Vec::new();
        while journal.recv_many(&mut entries, QUEUE_MAX).await > 0 {
            let last_seq = entries.last().map_or(0, |entry| entry.seq);
            let notices = self.measure(&entries);
            self.results.count(&entries);
            self.trace_and_keep(&mut entries);
            for NoticeDraft { kind, name, text } in notices {
                self.feed.notice(kind, name, text);
            }
            self.last_read.send_replace(last_seq);
            sleep(READ_EVERY).await;
        }
    }
}
