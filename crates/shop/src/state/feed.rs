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

use crate::host::audience::Viewer;
use crate::host::shop::Shop;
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
        if let Some(frames) = self.frames.as_ref().filter(|frames| frames.receiver_count() > 0) {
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

    /// The same for a caller that needs the notice's id.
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

    /// The first frame for a watcher, and a receiver of all that follow it.
    fn join(
        &self,
        status: impl FnOnce() -> (Status, FrameDetails),
    ) -> (Arc<str>, Option<broadcast::Receiver<Message>>) {
        let mut history = self.history.lock();
        // The snapshot may have a summary that no sample had, so the next sample must send its own.
        history.audit = None;
        if let Some(last_frame) = &history.last_frame {
            return (last_frame.clone(), None);
        }
        let (snapshot, frames) =
            (history.snapshot(status()), history.frames.as_ref().map(|it| it.subscribe()));
        drop(history);
        (json(&snapshot), frames)
    }
}

/// One client of a shop's feed. The shop runs on while it has a watcher.
pub struct Watcher {
    shop: Shop,
    first: Option<Arc<str>>,
    frames: Option<broadcast::Receiver<Message>>,
    /// `None` if it does not want traces.
    trace_watcher: Option<Arc<()>>,
    /// `None` if it does not want the flow.
    flow_watcher: Option<Arc<()>>,
    /// `None` while the client is a hidden page.
    viewer: Option<Viewer>,
}

impl Watcher {
    pub(crate) fn new(shop: Shop, wanted: Wanted) -> Self {
        let trace_watcher = wanted.traces.then(|| shop.feed().trace_watchers.clone());
        let flow_watcher = wanted.flow.then(|| shop.feed().flow_watchers.clone());
        let join = || shop.feed().join(|| shop.snapshot());
        let (first, frames) =
            if wanted.flow { shop.parts().observer().flow().between_frames(join) } else { join() };
        if wanted.traces {
            shop.resend_ongoing_traces();
        }
        let viewer = Some(shop.audience().join());
        Self { shop, first: Some(first), frames, trace_watcher, flow_watcher, viewer }
    }

    /// Notes that the client is a page, and whether it is on the screen. From then on, the shop's traffic pauses
    /// while all its pages are hidden or closed, unless it has another watcher or gets requests.
    pub fn set_page_visible(&mut self, is_visible: bool) {
        let audience = self.shop.audience();
        audience.note_page();
        self.viewer = is_visible.then(|| audience.join());
        self.shop.feed().wake();
    }

    /// The next [`Frame`] as JSON, a snapshot first; `None` after the shop has stopped. It is cancel-safe.
    ///
    /// A watcher of traces also gets [`TraceFrame`]s, and one of the flow [`FlowFrame`]s.
    pub async fn next(&mut self) -> Option<Arc<str>> {
        let wanted = Wanted { traces: self.trace_watcher.is_some(), flow: self.flow_watcher.is_some() };
        while self.first.is_none() {
            match self.frames.as_mut()?.recv().await {
                Ok(Message { channel: Channel::Traces, .. }) if !wanted.traces => {}
                Ok(Message { channel: Channel::Flow, .. }) if !wanted.flow => {}
                Ok(Message { json, .. }) => return Some(json),
                Err(RecvError::Closed) => return None,
                Err(RecvError::Lagged(_)) => {
                    *self = Self { viewer: self.viewer.take(), ..Self::new(self.shop.clone(), wanted) };
                }
            }
        }
        self.first.take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_anomalies_pushes_no_marker_out_of_the_snapshot() {
        let (feed, markers) = (Feed::new(), [NoticeKind::Trigger, NoticeKind::Switch, NoticeKind::Fault]);
        let flood = [NoticeKind::Anomaly, NoticeKind::Prevented].repeat(10 * NOTICES_MAX);
        for kind in markers.into_iter().chain(flood) {
            feed.notice(kind, "name", String::new());
        }
        let snapshot = feed.history.lock().snapshot((Status::new(String::new()), FrameDetails::default()));
        let Frame::Snapshot { events, .. } = snapshot else { panic!("no snapshot") };
        assert_eq!(events.iter().take(3).map(|notice| notice.kind).collect::<Vec<_>>(), markers);
    }
}
