//! Keeps connections free for the teacher: a request that waits holds one, so guests may have only so many in progress.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use http_body_util::BodyExt;
use tokio::sync::Semaphore;

use super::connections::CONNECTIONS_MAX;
use super::problem::ApiError;
use super::share::{Role, Share};

/// The connections that guests' requests cannot hold.
const RESERVED_CONNECTIONS: usize = 32;
/// Requests of all guests together that are in progress, whichever queue they wait in.
const GUEST_REQUESTS_MAX: usize = CONNECTIONS_MAX - RESERVED_CONNECTIONS;

#[derive(Clone)]
pub(crate) struct GuestQuota {
    share: Option<Arc<Share>>,
    free: Arc<Semaphore>,
}

impl GuestQuota {
    pub(crate) fn new(share: Option<Arc<Share>>) -> Self {
        Self { share, free: Arc::new(Semaphore::new(GUEST_REQUESTS_MAX)) }
    }
}

/// Refuses a guest's request beyond the quota. Its connection is then idle, and can be closed for a new one.
pub(crate) async fn enforce(State(quota): State<GuestQuota>, request: Request, next: Next) -> Response {
    let is_guest = quota.share.is_some_and(|share| share.guest(request.headers()) == Role::Joined);
    if !is_guest {
        return next.run(request).await;
    }
    let Ok(permit) = quota.free.try_acquire_owned() else {
        let sentence = "Too many requests of guests are waiting; try again in a few seconds.";
        return ApiError::QueueFull(sentence.into()).into_response();
    };
    // A response that is streamed holds its connection too.
    let keep_permit = move |error: axum::Error| {
        let _until_the_end = &permit;
        error
    };
    next.run(request).await.map(|body| Body::new(body.map_err(keep_permit)))
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::http::StatusCode;
    use axum::middleware::from_fn_with_state;
    use axum::routing::get;
    use futures::poll;
    use tower::ServiceExt;

    use super::*;
    use crate::http::share::JOIN;

    #[tokio::test]
    async fn waiting_guests_leave_room_for_others() {
        let share = Arc::new(Share::new(Vec::new()));
        let router = Router::new()
            .route("/", get(async || "here"))
            .route("/wait", get(std::future::pending::<()>))
            .layer(from_fn_with_state(GuestQuota::new(Some(Arc::clone(&share))), enforce));
        let send = |path: &str, code: &str| {
            router.clone().oneshot(Request::get(path).header(JOIN, code).body(Body::empty()).unwrap())
        };
        let mut waiting = Vec::new();
        for _ in 0..GUEST_REQUESTS_MAX {
            let mut request = Box::pin(send("/wait", share.code()));
            assert!(poll!(&mut request).is_pending());
            waiting.push(request);
        }
        assert_eq!(send("/", share.code()).await.unwrap().status(), StatusCode::TOO_MANY_REQUESTS);
        assert_eq!(send("/", "").await.unwrap().status(), StatusCode::OK);
        waiting.pop();
        assert_eq!(send("/", share.code()).await.unwrap().status(), StatusCode::OK);
    }
}
