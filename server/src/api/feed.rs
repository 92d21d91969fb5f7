//! `GET /runs/{id}/feed`: streams a run's journal over a websocket.
//!
//! The server sends `hello`, the entries in order without gaps or repeats, and `bye`. A client that was disconnected
//! resumes from the last seq that it has. A finished run is streamed the same way.

mod batch;
mod offers;
pub(super) mod socket;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::ws::{WebSocketUpgrade, close_code};
use axum::http::{HeaderMap, Method};
use axum::response::Response;
use axum::routing::get;
use futures::{Stream, StreamExt, stream};
use lab_runner::{Feed, FeedError, Lines};
use model::journal::wire::{CloseReason, Frame, PROTOCOL};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

use self::batch::{Batch, FRAME_BYTES_MAX};
use self::offers::Offers;
use self::socket::{DeliveryOptions, Disconnect, FeedSocket, SILENCE_MAX};
use super::journal::{AFTER, SEQ_MAX};
use super::query::Pairs;
use super::{RunId, runs};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;
use crate::support::limits::FEEDS_MAX;

/// The maximum size of a client message, in bytes. Clients send only requests for more entries.
pub(super) const CLIENT_MESSAGE_BYTES_MAX: usize = 1_024;
/// The minimum time between two frames, unless the client is catching up. A display draws no faster.
const FRAME_INTERVAL: Duration = Duration::from_millis(33);
/// The values of `format`.
const FORMATS: &[&str] = &["json", BINARY];
/// Each frame is the same JSON, compressed on its own with zstd, in a binary message.
const BINARY: &str = "binary";

/// The values of `turns`, which sets the flow control.
const TURNS: &[&str] = &["sent", ASKED];
/// The client requests each frame of entries.
const ASKED: &str = "asked";

/// The values of `offers`, which says which runs send offers.
const OFFERS: &[&str] = &["scheduled", ALL];
/// Live runs also send offers.
const ALL: &str = "all";

/// `GET /runs/{id}/feed`.
pub(super) const FEED: Call = Call {
    id: "openFeed",
    method: Method::GET,
    path: "/api/v1/runs/{id}/feed",
    summary: "Stream a run's journal over a websocket",
    text: "The server sends `hello`, then the entries in order without gaps or repeats, then `bye`. The \
           verdict is the last entry. The `code` of `bye` says why the feed ended: `complete` (all entries \
           were sent), `forgotten` (the run was deleted or evicted), or `stopping` and `broken` (reconnect \
           later for the rest). A scheduled run in progress also sends `offer` frames with the manual \
           actions that are possible now, each after the entries that led to it. To resume after a \
           disconnect, pass the last received seq as `after`. A finished run is streamed the same way.",
    query: &[
        AFTER,
        Parameter {
            name: "format",
            text: "`json` sends text messages. `binary` sends the same JSON, with each message compressed \
                   by zstd.",
            takes: ParameterType::Name(FORMATS),
        },
        Parameter {
            name: "offers",
            text: "`all` also sends offers for a live run: whether it can be paused, and which outages can \
                   be injected.",
            takes: ParameterType::Name(OFFERS),
        },
        Parameter {
            name: "turns",
            text: "Flow control. `sent` sends entries as soon as they exist. With `asked`, the client \
                   requests each frame of entries after the first by sending any message, and is \
                   disconnected if it stops requesting. For a run in progress, these frames start small and \
                   grow.",
            takes: ParameterType::Name(TURNS),
        },
    ],
    body: None,
    answers: &[SuccessResponse {
        status: 101,
        text: "The websocket is open; each message is a frame. Close codes: 1000 at the end of the feed, 1001 when the server \
               stops, 1002 for a protocol error, 1007 for invalid UTF-8, 1008 for a silent client, 1009 for a message that \
               is too long, and 1011 when the journal fails.",
        headers: &[],
        content: Some(Content {
            media: "application/json",
            schema: Some("Frame"),
            example: Some(super::examples::FRAME),
        }),
    }],
    refusals: &["bad-query", "no-such-run", "after-end", "not-a-websocket", "feeds-taken"],
    limits: &[
        Limit {
            name: "seconds of client silence",
            max: SILENCE_MAX.as_secs(),
            text: "The server pings every 20 seconds; websocket libraries reply automatically. A client \
                   that does not read for 20 seconds is also disconnected, and can resume with `after`.",
        },
        Limit {
            name: "open feeds",
            max: FEEDS_MAX as u64,
            text: "Further feeds are rejected with feeds-taken.",
        },
        Limit {
            name: "bytes in a frame of several entries",
            max: FRAME_BYTES_MAX as u64,
            text: "An entry is never split, so a larger entry gets its own frame. The first entry contains \
                   the spec and can reach 4 MB with a long recorded schedule. Raise your client's message \
                   size limit if needed.",
        },
        Limit {
            name: "bytes in a message from the client",
            max: CLIENT_MESSAGE_BYTES_MAX as u64,
            text: "A longer message closes the feed. The content of messages is ignored; see `turns`.",
        },
    ],
    handler: || get(open),
};

/// Opens the feed, starting after `after`.
pub(super) async fn open(
    State(state): State<AppState>,
    RunId(id): RunId,
    mut query: Pairs,
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Response, ApiError> {
    let after = query.number("after", 0..=SEQ_MAX, 0);
    let is_binary = query.name("format", FORMATS) == BINARY;
    let offers_for_all = query.name("offers", OFFERS) == ALL;
    let is_asked = query.name("turns", TURNS) == ASKED;
    query.end()?;
    let upgrade = upgrade.map_err(|rejection| ApiError::NotAWebsocket(rejection.body_text()))?;
    let run = runs::find(&state, id).await?;
    runs::check_after(&state, &run, after).await?;
    let permit = permit(&state, &headers)?;
    let feed = state.lab.feed(&run.id, after).await?.ok_or_else(|| ApiError::NoSuchRun(run.id.clone()))?;
    let offers = state.lab.offers(&run.id).filter(|_| offers_for_all || run.spec.is_scheduled());
    let offers = Offers::new(offers);
    let (stop, metrics) = (state.stop.clone(), Arc::clone(&state.metrics));
    Ok(upgrade.max_message_size(CLIENT_MESSAGE_BYTES_MAX).on_upgrade(async move |socket| {
        let _permit = permit;
        let mut socket = FeedSocket::new(socket, metrics, DeliveryOptions { is_binary, is_asked });
        let result = match stream_run(&mut socket, run.id, Sources { feed, offers, seq: after }, stop).await {
            Err(Disconnect::Closed) => socket.hang_up().await,
            result => result,
        };
        if let Err(cut) = result {
            tracing::debug!("a feed was cut: {cut:?}");
        }
    }))
}

/// Takes one of the permits that all feeds share; when none is left, the teacher takes a reserved one.
pub(super) fn permit(state: &AppState, headers: &HeaderMap) -> Result<OwnedSemaphorePermit, ApiError> {
    let mut pools =
        std::iter::once(&state.feeds).chain(state.is_teacher(headers).then_some(&state.teachers_feeds));
    pools.find_map(|feeds| Arc::clone(feeds).try_acquire_owned().ok()).ok_or(ApiError::FeedsTaken(FEEDS_MAX))
}

/// One client's sources: the entries after `seq`, and offers.
struct Sources {
    feed: Feed,
    offers: Offers,
    seq: u64,
}

async fn stream_run(
    socket: &mut FeedSocket,
    run: String,
    sources: Sources,
    stop: CancellationToken,
) -> Result<(), Disconnect> {
    socket.send_json(&Frame::Hello { protocol: PROTOCOL, run, state: sources.feed.state() }).await?;
    let Sources { feed, offers, seq } = sources;
    let batch =
        if socket.is_asked() && !feed.state().is_over() { Batch::growing() } else { Batch::default() };
    let code = tokio::select! {
        code = relay(socket, batches(feed), batch, offers, seq) => code?,
        () = stop.cancelled() => CloseReason::Stopping,
    };
    socket.send_json(&Frame::Bye { code, reason: reason(code).into() }).await?;
    let closing = match code {
        CloseReason::Complete | CloseReason::Forgotten => close_code::NORMAL,
        CloseReason::Stopping => close_code::AWAY,
        CloseReason::Broken => close_code::ERROR,
    };
    socket.close(closing).await
}

/// Returns the reason text of the `bye` frame.
fn reason(code: CloseReason) -> &'static str {
    match code {
        CloseReason::Complete => "the run has finished",
        CloseReason::Forgotten => "the run was deleted before all of its entries were sent",
        CloseReason::Stopping => "the server is stopping",
        CloseReason::Broken => "the journal cannot be read or written; see the server log",
    }
}

/// Forwards entries until there are no more, and returns why the feed ended.
///
/// All available entries go into one frame, and then the loop sleeps briefly. Waking up for each commit of the journal
/// would cost more than all other work of a feed.
async fn relay(
    socket: &mut FeedSocket,
    batches: impl Stream<Item = Result<Lines, FeedError>>,
    mut batch: Batch,
    mut offers: Offers,
    mut seq: u64,
) -> Result<CloseReason, Disconnect> {
    let mut batches = pin!(batches);
    let mut next_read_at = Instant::now();
    loop {
        tokio::select! {
            received = socket.listen() => received?,
            offer = offers.next(seq), if batch.is_empty() => socket.send_json(&Frame::Offer { offer }).await?,
            next = async { sleep_until(next_read_at).await; batches.next().await }, if socket.may_send() => match next {
                Some(Ok(entries)) => {
                    for entry in entries.iter() {
                        if !batch.has_room_for(entry) {
                            socket.send_when_ready(batch.take()).await?;
                        }
                        batch.push(entry);
                    }
                    seq = entries.last_seq();
                    if !entries.has_more() && !batch.is_empty() {
                        socket.send_when_ready(batch.take()).await?;
                        next_read_at = Instant::now() + FRAME_INTERVAL;
                    }
                }
                ended => {
                    // Entries remain here only if the feed was cut short.
                    if !batch.is_empty() {
                        socket.send_when_ready(batch.take()).await?;
                    }
                    return Ok(parting(ended.and_then(Result::err)));
                }
            }
        }
    }
}

/// The code of the `bye` frame.
fn parting(cut: Option<FeedError>) -> CloseReason {
    match cut {
        None => CloseReason::Complete,
        Some(FeedError::Forgotten) => CloseReason::Forgotten,
        Some(FeedError::Broken(error)) => {
            tracing::error!("a feed failed: {error}");
            CloseReason::Broken
        }
    }
}

/// Wraps the feed in a stream, which makes waiting for the next item cancel safe.
fn batches(feed: Feed) -> impl Stream<Item = Result<Lines, FeedError>> {
    stream::unfold(feed, |mut feed| async move { feed.next().await.transpose().map(|batch| (batch, feed)) })
}
