//! The state that all handlers share.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::http::HeaderMap;
use lab_runner::LabRunner;
use shop::Shops;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::api::many_runs::SearchQueue;
use crate::api::metrics::Metrics;
use crate::api::rate_limit::RateLimiter;
use crate::api::scripts::runner::Runner;
use crate::api::shops::owners::Owners;
use crate::class::Class;
use crate::exercises::Library;
use crate::http::guard::Hosts;
use crate::http::share::{Role, Share};
use crate::pages::samples::Samples;
use crate::pages::site::Site;
use crate::support::engines::Engines;
use crate::support::limits::{FEEDS_MAX, TEACHERS_FEEDS_MAX, WAITING_MAX};

/// The server's shared parts; cheap to clone.
#[derive(Clone)]
pub struct AppState {
    /// The engine.
    pub lab: LabRunner,
    /// The dashboard's shops.
    pub shops: Shops,
    /// The owner of each shop.
    pub owners: Owners,
    /// Runs users' SQL scripts; on SQLite only, unless it is replaced.
    pub scripts: Arc<Runner>,
    /// The exercises; the built-in ones, unless it is replaced.
    pub exercises: Arc<Library>,
    /// The address that the server listens on, with its real port.
    pub address: SocketAddr,
    /// The static files.
    pub site: Arc<Site>,
    /// The host names that the server accepts.
    pub hosts: Arc<Hosts>,
    /// The class's credentials, by which every request is checked; none unless the server is shared.
    pub share: Option<Arc<Share>>,
    /// The talk, the guests and their votes.
    pub(crate) class: Arc<Class>,
    /// The rate limit of each session.
    pub rate_limiter: Arc<RateLimiter>,
    /// The queue of requests that need many runs: matrices and explorations.
    pub trials: Arc<SearchQueue>,
    /// One permit for each websocket that may still be opened.
    pub feeds: Arc<Semaphore>,
    /// The permits reserved for the teacher when `feeds` has none left.
    pub teachers_feeds: Arc<Semaphore>,
    /// One permit for each further request that may wait for a run to end.
    pub waiting: Arc<Semaphore>,
    /// The counters for Prometheus.
    pub metrics: Arc<Metrics>,
    /// The sample runs for the pages' pictures.
    pub samples: Arc<Samples>,
    /// Cancelled when the server must stop. Without it, an open websocket would keep the server running for ever.
    pub stop: CancellationToken,
}

impl AppState {
    /// The state of a server that listens on `address`.
    pub(crate) fn new(
        lab: LabRunner,
        address: SocketAddr,
        site: Site,
        class: Class,
        stop: CancellationToken,
    ) -> Self {
        let share = class.share();
        Self {
            shops: Shops::new(lab.clone()),
            owners: Owners::default(),
            scripts: Arc::new(Runner::new(Engines::default(), stop.clone())),
            exercises: Arc::default(),
            lab,
            address,
            site: Arc::new(site),
            hosts: Arc::new(Hosts::of(address, share.clone())),
            share,
            class: Arc::new(class),
            rate_limiter: Arc::default(),
            trials: Arc::default(),
            feeds: Arc::new(Semaphore::new(FEEDS_MAX)),
            teachers_feeds: Arc::new(Semaphore::new(TEACHERS_FEEDS_MAX)),
            waiting: Arc::new(Semaphore::new(WAITING_MAX)),
            metrics: Arc::default(),
            samples: Arc::default(),
            stop,
        }
    }

    /// Whether the server is shared and the request comes from the teacher.
    pub(crate) fn is_teacher(&self, headers: &HeaderMap) -> bool {
        self.share.as_ref().is_some_and(|share| share.guest(headers) == Role::Teacher)
    }
}
