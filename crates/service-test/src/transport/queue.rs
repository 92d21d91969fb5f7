//! Socket I/O for the proxy, with send queues and backpressure.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::io;
use std::rc::Rc;
use std::task::{Poll, ready};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use sqlx_core::net::Socket;
use tokio::sync::mpsc;

use crate::limits::BACKLOG_BYTES_MAX;

const READ_BYTES: usize = 16 * 1024;
/// How long a reader sleeps before it checks again whether a full queue has room.
const FULL_PAUSE: Duration = Duration::from_millis(1);

/// Bytes on their way to one socket. The socket closes when every clone is dropped.
#[derive(Clone)]
pub(crate) struct SendQueue {
    messages: mpsc::UnboundedSender<Bytes>,
    backlog: Backlog,
}

/// The number of unsent bytes in a [`SendQueue`]. Above the limit, the proxy stops reading from their source.
#[derive(Clone, Default)]
pub(crate) struct Backlog(Rc<Cell<usize>>);

/// The receiving end of a [`SendQueue`].
pub(crate) struct Unsent {
    messages: mpsc::UnboundedReceiver<Bytes>,
    backlog: Backlog,
}

impl SendQueue {
    pub(crate) fn new() -> (Self, Unsent) {
        let (sender, receiver) = mpsc::unbounded_channel();
        let backlog = Backlog::default();
        (Self { messages: sender, backlog: backlog.clone() }, Unsent { messages: receiver, backlog })
    }

    pub(crate) fn send(&self, message: impl Into<Bytes>) {
        let message = message.into();
        self.backlog.0.update(|bytes| bytes + message.len());
        // Sending fails only if the socket has closed, and then the bytes can be discarded.
        drop(self.messages.send(message));
    }

    pub(crate) fn backlog(&self) -> Backlog {
        self.backlog.clone()
    }
}

impl Backlog {
    pub(crate) fn is_full(&self) -> bool {
        self.0.get() > BACKLOG_BYTES_MAX
    }
}

/// A socket that one task reads and writes at once.
pub(crate) struct Duplex(RefCell<Box<dyn Socket>>);

impl Duplex {
    pub(crate) fn new(socket: Box<dyn Socket>) -> Self {
        Self(RefCell::new(socket))
    }

    /// Adds the next bytes to `buffer`, and tells whether there were any.
    pub(crate) async fn read(&self, buffer: &mut BytesMut) -> bool {
        let read = poll_fn(|context| {
            let mut socket = self.0.borrow_mut();
            let mut chunk = [0; READ_BYTES];
            loop {
                match socket.try_read(&mut &mut chunk[..]) {
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                        ready!(socket.poll_read_ready(context))?;
                    }
                    read => {
                        return Poll::Ready(read.inspect(|count| buffer.extend_from_slice(&chunk[..*count])));
                    }
                }
            }
        });
        matches!(read.await, Ok(1..))
    }

    /// Reads like [`Self::read`], but first waits until `is_full` returns false.
    pub(crate) async fn read_unless(&self, is_full: impl Fn() -> bool, buffer: &mut BytesMut) -> bool {
        while is_full() {
            tokio::time::sleep(FULL_PAUSE).await;
        }
        self.read(buffer).await
    }

    pub(crate) async fn write(&self, mut bytes: &[u8]) -> io::Result<()> {
        poll_fn(|context| {
            let mut socket = self.0.borrow_mut();
            while !bytes.is_empty() {
                match socket.try_write(bytes) {
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                        ready!(socket.poll_write_ready(context))?;
                    }
                    written => bytes = &bytes[written?..],
                }
            }
            socket.poll_flush(context)
        })
        .await
    }

    /// Writes queued bytes until the queue is dropped. After a write error, discards them instead.
    pub(crate) async fn write_all(&self, mut unsent: Unsent) {
        let mut batch = Vec::new();
        let mut is_open = true;
        while unsent.messages.recv_many(&mut batch, usize::MAX).await > 0 {
            let bytes = batch.concat();
            batch.clear();
            is_open = is_open && self.write(&bytes).await.is_ok();
            unsent.backlog.0.update(|backlog| backlog - bytes.len());
        }
    }
}
