//! Reads and discards the rest of a request body after an early response.
//!
//! Otherwise the client would see a broken pipe instead of the error, or its next request would get no response. Beyond
//! a size and time limit, the response closes the connection instead.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::Request;
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use futures::StreamExt;
use parking_lot::Mutex;
use tokio::time::timeout;

/// The maximum number of bytes to discard.
const BYTES_MAX: usize = 32 * 1024 * 1024;
/// The time limit for discarding a body.
const TIME_MAX: Duration = Duration::from_secs(5);

/// The slot that receives a body that was not read to its end.
type UnreadSlot = Arc<Mutex<Option<Body>>>;

/// A body that is handed back for draining when the handler drops it.
struct ReturnedOnDrop {
    body: Body,
    unread: UnreadSlot,
}

impl HttpBody for ReturnedOnDrop {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<http_body::Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> http_body::SizeHint {
        self.body.size_hint()
    }
}

impl Drop for ReturnedOnDrop {
    fn drop(&mut self) {
        if !self.body.is_end_stream() {
            let body = std::mem::take(&mut self.body);
            *self.unread.lock() = Some(body);
        }
    }
}

/// Runs the handler and drains the rest of the request body.
pub(crate) async fn drain(request: Request, next: Next) -> Response {
    if request.body().is_end_stream() {
        return next.run(request).await;
    }
    let expects_continue = request.headers().contains_key(header::EXPECT);
    let unread = UnreadSlot::default();
    let slot = Arc::clone(&unread);
    let mut response = next.run(request.map(|body| Body::new(ReturnedOnDrop { body, unread: slot }))).await;
    let body = unread.lock().take();
    // A client that sent `Expect: 100-continue` has not sent the body.
    if let Some(body) = body
        && (expects_continue || !timeout(TIME_MAX, discard(body)).await.unwrap_or_default())
    {
        response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

/// Discards a body. Returns whether it ended within [`BYTES_MAX`].
async fn discard(body: Body) -> bool {
    let mut chunks = body.into_data_stream();
    let mut discarded = 0;
    while let Some(chunk) = chunks.next().await {
        discarded += chunk.map_or(BYTES_MAX, |chunk| chunk.len());
        if discarded >= BYTES_MAX {
            return false;
        }
    }
    true
}
