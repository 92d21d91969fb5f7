//! Wraps a feed's websocket with pings, send timeouts and detection of dead clients.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, Utf8Bytes, WebSocket, close_code};
use serde::Serialize;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, timeout};

use crate::api::metrics::Metrics;

/// The ping interval; proxies close idle connections.
const PING_EVERY: Duration = Duration::from_secs(20);
/// A client that is silent for this long is disconnected.
pub(in crate::api) const SILENCE_MAX: Duration = Duration::from_secs(50);
/// The time limit for sending one frame. A slower client is disconnected, and can resume later.
const SEND_MAX: Duration = Duration::from_secs(20);
/// The fastest of zstd's usual levels, because each frame is compressed once per client.
const ZSTD_LEVEL: i32 = 1;
/// The time limit for the closing handshake.
const CLOSE_MAX: Duration = Duration::from_secs(2);

/// The reason why a feed's connection ended.
#[derive(Debug)]
pub(in crate::api) enum Disconnect {
    /// The client sent a close frame.
    Closed,
    /// The connection failed.
    Gone,
    /// The client does not read.
    Slow,
    /// The client does not answer.
    Silent,
}

/// The close code and reason for a message that could not be read (RFC 6455, section 7.4.1).
///
/// axum does not export the type of the underlying error, so its text is matched. Black-box tests cover each case.
fn rejection(error: &axum::Error) -> (u16, &'static str) {
    let text = error.to_string();
    if text.starts_with("Space limit exceeded") {
        (close_code::SIZE, "the message is too long")
    } else if text.starts_with("UTF-8") {
        (close_code::INVALID, "the text is not valid UTF-8")
    } else {
        (close_code::PROTOCOL, "the frame violates the websocket protocol")
    }
}

/// The client's delivery options.
#[derive(Debug, Clone, Copy)]
pub(in crate::api) struct DeliveryOptions {
    /// Whether frames are compressed.
    pub is_binary: bool,
    /// Whether the client requests each frame of entries.
    pub is_asked: bool,
}

/// A feed's websocket.
pub(in crate::api) struct FeedSocket {
    socket: WebSocket,
    pings: Interval,
    last_message_at: Instant,
    metrics: Arc<Metrics>,
    options: DeliveryOptions,
    /// Whether the client has sent a message since the last frame of entries.
    is_ready: bool,
}

impl FeedSocket {
    /// Wraps a new connection.
    pub(in crate::api) fn new(socket: WebSocket, metrics: Arc<Metrics>, options: DeliveryOptions) -> Self {
        let now = Instant::now();
        let mut pings = interval_at(now + PING_EVERY, PING_EVERY);
        pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self { socket, pings, last_message_at: now, metrics, options, is_ready: true }
    }

    /// Serialises a frame and sends it.
    pub(in crate::api) async fn send_json(&mut self, frame: &impl Serialize) -> Result<(), Disconnect> {
        let text = serde_json::to_string(frame).map_err(|_| Disconnect::Gone)?;
        self.send(text).await
    }

    /// Sends a frame that is already serialised.
    pub(in crate::api) async fn send(&mut self, text: String) -> Result<(), Disconnect> {
        let bytes = text.len();
        let message = if self.options.is_binary {
            let packed = zstd::bulk::compress(text.as_bytes(), ZSTD_LEVEL).map_err(|_| Disconnect::Gone)?;
            Message::Binary(packed.into())
        } else {
            Message::Text(text.into())
        };
        self.send_message(message).await?;
        self.metrics.frame_sent(bytes);
        Ok(())
    }

    /// Whether the client asks for each frame with entries.
    pub(in crate::api) fn is_asked(&self) -> bool {
        self.options.is_asked
    }

    /// Whether the client is ready for entries.
    pub(in crate::api) fn may_send(&self) -> bool {
        self.is_ready || !self.options.is_asked
    }

    /// Sends a frame with entries, as soon as the client is ready for it.
    pub(in crate::api) async fn send_when_ready(&mut self, text: String) -> Result<(), Disconnect> {
        while !self.may_send() {
            self.listen().await?;
        }
        self.is_ready = false;
        self.send(text).await
    }

    /// Handles one incoming message or sends one ping. Cancel safe.
    pub(in crate::api) async fn listen(&mut self) -> Result<(), Disconnect> {
        self.listen_for_text().await.map(drop)
    }

    /// Like [`Self::listen`], but returns the incoming message if it is a text.
    pub(in crate::api) async fn listen_for_text(&mut self) -> Result<Option<Utf8Bytes>, Disconnect> {
        tokio::select! {
            message = self.socket.recv() => match message {
                // With flow control, a client that answers pings but requests no entries counts as
                // silent; otherwise its feed would never end.
                Some(Ok(Message::Close(_))) => Err(Disconnect::Closed),
                Some(Err(error)) => {
                    // If the connection itself broke, this send fails too.
                    let (code, reason) = rejection(&error);
                    self.send_close(code, reason).await.and(Err(Disconnect::Gone))
                }
                None => Err(Disconnect::Gone),
                Some(Ok(message)) => {
                    self.is_ready |= matches!(message, Message::Text(_) | Message::Binary(_));
                    if self.may_send() {
                        self.last_message_at = Instant::now();
                    }
                    Ok(if let Message::Text(text) = message { Some(text) } else { None })
                }
            },
            _ = self.pings.tick() => {
                if self.last_message_at.elapsed() > SILENCE_MAX {
                    return self.send_close(close_code::POLICY, "the client was silent for too long").await.and(Err(Disconnect::Silent));
                }
                self.send_message(Message::Ping(Default::default())).await.map(|()| None)
            }
        }
    }

    /// Sends a close frame and waits for the client to disconnect, so that it receives the last frame.
    pub(in crate::api) async fn close(&mut self, code: u16) -> Result<(), Disconnect> {
        self.send_close(code, "").await?;
        self.hang_up().await
    }

    /// Reads until the connection ends, which also sends the reply to a client's close frame.
    pub(in crate::api) async fn hang_up(&mut self) -> Result<(), Disconnect> {
        let hung_up = async { while let Some(Ok(_)) = self.socket.recv().await {} };
        timeout(CLOSE_MAX, hung_up).await.map_err(|_| Disconnect::Slow)
    }

    async fn send_close(&mut self, code: u16, reason: &'static str) -> Result<(), Disconnect> {
        self.send_message(Message::Close(Some(CloseFrame { code, reason: reason.into() }))).await
    }

    async fn send_message(&mut self, message: Message) -> Result<(), Disconnect> {
        match timeout(SEND_MAX, self.socket.send(message)).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) => Err(Disconnect::Gone),
            Err(_) => Err(Disconnect::Slow),
        }
    }
}
