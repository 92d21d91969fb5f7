//! Wraps a request body with a deadline, and tracks whether it is still arriving.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Bytes, HttpBody};
use http_body::{Frame, SizeHint};
use hyper::body::Incoming;
use tokio::time::{Sleep, sleep};
use tokio_util::task::task_tracker::TaskTrackerToken;

/// A request body with a deadline.
pub(super) struct TimedBody {
    body: Incoming,
    within: Duration,
    late: Pin<Box<Sleep>>,
    /// Held until the body's last byte has arrived.
    in_progress: Option<TaskTrackerToken>,
}

impl TimedBody {
    /// Wraps a body that must arrive within this time from now.
    pub(super) fn new(body: Incoming, within: Duration, in_progress: TaskTrackerToken) -> Self {
        let in_progress = (!body.is_end_stream()).then_some(in_progress);
        Self { body, within, late: Box::pin(sleep(within)), in_progress }
    }
}

impl HttpBody for TimedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let this = self.get_mut();
        let Poll::Ready(frame) = Pin::new(&mut this.body).poll_frame(context) else {
            let seconds = this.within.as_secs();
            let late = |()| Some(Err(axum::Error::new(format!("it did not arrive within {seconds} s"))));
            return this.late.as_mut().poll(context).map(late);
        };
        if frame.is_none() || this.body.is_end_stream() {
            this.in_progress = None;
        }
        Poll::Ready(frame.map(|frame| frame.map_err(axum::Error::new)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
