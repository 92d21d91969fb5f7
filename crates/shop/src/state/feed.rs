//! Keeps a shop's recent samples, notices and evidence, and sends them to its watchers.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::shop::{
    AuditSummary, Evidence, FlowFrame, Frame, FrameDetails, Notice, NoticeKind, Sample, Status, TraceFrame,
};
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::Notify;
use tokio::sync::broadcast::{self, error::RecvError};

use crate::state::clock::Clock;

/// How far back samples reach.
const HISTORY_MS: u64 = 5 * 60 * 1_000;
/// A snapshot has every stored sample of this last stretch, and one a second before it.
const DETAILED_MS: u64 = 60 * 1_000;
/// Samples closer together than this are sent but not stored.
const STORED_EVERY_MS: u64 = 180;
/// The newest notices of each kind that are kept; the same for the evidence of anomalies.
const NOTICES_MAX: usize = 100;
/// A watcher that is this many frames behind gets a new snapshot.
const FRAMES_BEHIND_MAX: usize = 256;

/// A shop's recent samples, notices and evidence, and the channel to its watchers.
pub(crate) struct Feed {
    pub clock: Clock,
    history: Mutex<History>,
    /// Asks for the next sample to be sent early.
    pub changed: Notify,
    /// Each watcher of traces holds a clone.
    trace_watchers: Arc<()>,
    /// Each watcher of the flow holds a clone.
    flow_watchers: Arc<()>,
}

/// One message of the feed, as JSON.
#[derive(Clone)]
struct Message {
    json: Arc<str>,
    channel: Channel,
}

/// The watchers that a message is for.
#[derive(Clone, Copy)]
enum Channel {
    All,
    Traces,
    Flow,
}

/// The frames that a watcher wants besides samples and notices.
#[derive(Clone, Copy, Default)]
pub(crate) struct Wanted {
    pub traces: bool,
    pub flow: bool,
}

struct History {
    /// `None` once the shop has stopped.
    frames: Option<broadcast::Sender<Message>>,
    /// The last frame of a shop that has stopped.
    last_frame: Option<Arc<str>>,
    samples: VecDeque<Sample>,
    notices: BTreeMap<NoticeKind, VecDeque<Notice>>,
    evidence: VecDeque<Evidence>,
    last_notice: u64,
    /// The audit's summary in the last sample that had one.
    audit: Option<AuditSummary>,
}

fn json(frame: &impl Serialize) -> Arc<str> {
    serde_json::to_string(frame).unwrap_or_default().into()
}

fn push_bounded<T>(queue: &mut VecDeque<T>, item: T) {
    if queue.len() >= NOTICES_MAX {
        queue.pop_front();
    }
    queue.push_back(item);
}

impl History {
    fn send(&self, frame: impl FnOnce() -> Frame) {
        self.broadcast(|| Message { json: json(&frame()), channel: Channel::All });
    }

    fn broadcast(&self, message: impl FnOnce() -> Message) {
        if let Some(frames) = &self.frames
            && frames.receiver_count() > 0
        {
            // It fails only if the last watcher has just left.
            let _ = frames.send(message());
        }
    }

    fn notice(&mut self, at_ms: u64, kind: NoticeKind, name: &str, text: String) -> u64 {
        self.last_notice += 1;
        let notice = Notice { id: self.last_notice, at_ms, kind, name: name.to_owned(), text };
        self.send(|| Frame::Event(notice.clone()));
        push_bounded(self.notices.entry(kind).or_default(), notice);
        self.last_notice
    }

    fn snapshot(&self, (status, details): (Status, FrameDetails)) -> Frame {
        let detailed_from = status.sample.at_ms.saturating_sub(DETAILED_MS);
        let mut samples: Vec<Sample> = self.samples.iter().cloned().collect();
        samples.dedup_by(|next, kept| next.at_ms < detailed_from && next.at_ms / 1_000 == kept.at_ms / 1_000);
        let mut events: Vec<Notice> = self.notices.values().flatten().cloned().collect();
        events.sort_by_key(|notice| notice.id);
        Frame::Snapshot { status: Box::new(status), samples, events, details: Box::new(details) }
    }
}

impl Feed {
    pub(crate) fn new() -> Self {
        let history = History {
            frames: Some(broadcast::Sender::new(FRAMES_BEHIND_MAX)),
            last_frame: None,
            samples: VecDeque::new(),
            notices: BTreeMap::new(),
            evidence: VecDeque::new(),
            last_notice: 0,
            audit: None,
        };
        Self {
            clock: Clock::start(),
            history: Mutex::new(history),
            changed: Notify::new(),
            trace_watchers: Arc::default(),
            flow_watchers: Arc::default(),
        }
    }

    /// Has the next sample sent early.
    pub(crate) fn wake(&self) {
        self.changed.notify_one();
    }

    /// Milliseconds since the shop was created.
    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    pub(crate) fn has_watchers(&self) -> bool {
        self.history.lock().frames.as_ref().is_some_and(|frames| frames.receiver_count() > 0)
    }

    pub(crate) fn has_trace_watchers(&self) -> bool {
        Arc::strong_count(&self.trace_watchers) > 1
    }

    pub(crate) fn has_flow_watchers(&self) -> bool {
        Arc::strong_count(&self.flow_watchers) > 1
    }

    pub(crate) fn send_flow(&self, frame: &FlowFrame) {
        let message = Message { json: json(frame), channel: Channel::Flow };
        self.history.lock().broadcast(|| message);
    }

    /// Sends steps to the watchers of traces. They are not kept, so a watcher who joins later gets no backlog.
    pub(crate) fn send_traces(&self, frames: &[TraceFrame]) {
        if self.has_trace_watchers() {
            for frame in frames {
                let message = Message { json: json(frame), channel: Channel::Traces };
                self.history.lock().broadcast(|| message);
            }
        }
    }

    /// Publishes the current status. It is read under the feed's lock, so that samples never go back.
    pub(crate) fn sample(&self, status: impl FnOnce() -> (Status, FrameDetails)) {
        let mut history = self.history.lock();
        let (status, mut details) = status();
        // The audit's summary is sent only when it has changed.
        if details.audit == history.audit {
            details.audit = None;
        } else {
            history.audit.clone_from(&details.audit);
        }
        let at_ms = status.sample.at_ms;
        if history.samples.back().is_none_or(|last| at_ms >= last.at_ms + STORED_EVERY_MS) {
            history.samples.push_back(status.sample.clone());
        }
        while history.samples.pop_front_if(|first| first.at_ms + HISTORY_MS < at_ms).is_some() {}
        history.send(|| Frame::Sample { status: Box::new(status), details: Box::new(details) });
    }

    pub(crate) fn notice(&self, kind: NoticeKind, name: &str, text: String) {
        self.notice_with_id(kind, name, text);
    }

    /// Sends and keeps a notice, and returns its id.
    pub(crate) fn notice_with_id(&self, kind: NoticeKind, name: &str, text: String) -> u64 {
        self.history.lock().notice(self.now_ms(), kind, name, text)
    }

    /// Announces an anomaly, and keeps its evidence under the notice's id, which it returns.
    pub(crate) fn anomaly(&self, mut evidence: Evidence) -> u64 {
        let mut history = self.history.lock();
        let id =
            history.notice(self.now_ms(), NoticeKind::Anomaly, evidence.kind.name(), evidence.text.clone());
        evidence.id = id;
        push_bounded(&mut history.evidence, evidence);
        id
    }

    pub(crate) fn evidence(&self, id: u64) -> Option<Evidence> {
        self.history.lock().evidence.iter().find(|evidence| evidence.id == id).cloned()
    }

    /// The id of the oldest evidence that is still kept.
    pub(crate) fn oldest_evidence(&self) -> Option<u64> {
        self.history.lock().evidence.front().map(|evidence| evidence.id)
    }

    /// Clears the history, after a reset.
    pub(crate) fn restart(&self, status: impl FnOnce() -> (Status, FrameDetails)) {
        let mut history = self.history.lock();
        history.samples.clear();
        history.notices.clear();
        history.evidence.clear();
        history.audit = None;
        history.send(|| history.snapshot(status()));
    }

    /// Sends the last frame.
    pub(crate) fn end(&self, reason: &str) {
        let mut history = self.history.lock();
        let frame = Frame::Stopped { reason: reason.to_owned() };
        history.last_frame = Some(json(&frame));
        history.send(|| frame);
        history.frames = None;
    }

    /// Asks the shop to produce the optional frames, which it does only while a watcher wants them.
    pub(crate) fn register(&self, wanted: Wanted) -> Interest {
        let mut interest = Interest { traces: None, flow: None };
        if wanted.traces {
            interest.traces = Some(self.trace_watchers.clone());
        }
        if wanted.flow {
            interest.flow = Some(self.flow_watchers.clone());
        }
        interest
    }

    /// Subscribes a watcher. Its snapshot is taken under the feed's lock, so that it misses no frame after it.
    pub(crate) fn join(&self, status: impl FnOnce() -> (Status, FrameDetails)) -> Subscription {
        let mut history = self.history.lock();
        // The snapshot may have a summary that no sample had, so the next sample must send its own.
        history.audit = None;
        if let Some(last_frame) = &history.last_frame {
            return Subscription { first: Some(last_frame.clone()), frames: None };
        }
        let snapshot = history.snapshot(status());
        let frames = history.frames.as_ref().map(broadcast::Sender::subscribe);
        drop(history);
        Subscription { first: Some(json(&snapshot)), frames }
    }
}

/// Counts among the watchers of traces, of the flow or of both, until it is dropped.
pub(crate) struct Interest {
    traces: Option<Arc<()>>,
    flow: Option<Arc<()>>,
}

impl Interest {
    pub(crate) fn wanted(&self) -> Wanted {
        Wanted { traces: self.traces.is_some(), flow: self.flow.is_some() }
    }
}

/// The frames that are on their way to one watcher.
pub(crate) struct Subscription {
    /// The snapshot, until the watcher has taken it.
    first: Option<Arc<str>>,
    /// `None` if the shop had already stopped when the watcher joined.
    frames: Option<broadcast::Receiver<Message>>,
}

/// The watcher was too slow and has missed frames, so it needs a new snapshot.
pub(crate) struct FellBehind;

impl Subscription {
    /// The next wanted frame as JSON; `None` after the shop has stopped. It is cancel-safe.
    pub(crate) async fn next(&mut self, wanted: Wanted) -> Result<Option<Arc<str>>, FellBehind> {
        if let Some(first) = self.first.take() {
            return Ok(Some(first));
        }
        let Some(frames) = &mut self.frames else { return Ok(None) };
        loop {
            match frames.recv().await {
                Ok(Message { channel: Channel::Traces, .. }) if !wanted.traces => {}
                Ok(Message { channel: Channel::Flow, .. }) if !wanted.flow => {}
                Ok(Message { json, .. }) => return Ok(Some(json)),
                Err(RecvError::Closed) => return Ok(None),
                Err(RecvError::Lagged(_)) => return Err(FellBehind),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_anomalies_pushes_no_marker_out_of_the_snapshot() {
        let feed = Feed::new();
        let markers = [NoticeKind::Trigger, NoticeKind::Switch, NoticeKind::Fault];
        let flood = [NoticeKind::Anomaly, NoticeKind::Prevented].repeat(10 * NOTICES_MAX);
        for kind in markers.into_iter().chain(flood) {
            feed.notice(kind, "name", String::new());
        }
        let snapshot = feed.history.lock().snapshot((Status::new(String::new()), FrameDetails::default()));
        let Frame::Snapshot { events, .. } = snapshot else { panic!("no snapshot") };
        assert_eq!(events.iter().take(3).map(|notice| notice.kind).collect::<Vec<_>>(), markers);
    }
}
