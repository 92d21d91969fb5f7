//! The state that all handlers share.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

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
use crate::class::ballot::Ballot;
use crate::class::file::ClassFile;
use crate::class::follow::Lead;
use crate::class::roster::Roster;
use crate::class::talk::Talk;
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
    /// The credentials, if the server is shared.
    pub share: Option<Arc<Share>>,
    /// The talk, if one is loaded.
    pub talk: Option<Arc<Talk>>,
    /// The number of the stop that the presenter opened last, or 0 before the first.
    pub talk_stop: Arc<AtomicUsize>,
    /// The page that following screens show.
    pub lead: Arc<Lead>,
    /// The class's questions and votes.
    pub ballot: Arc<Ballot>,
    /// The guests, their work, and what the teacher asks of them.
    pub room: Arc<Roster>,
    /// Where the class or the talk is kept.
    pub class_file: Option<Arc<ClassFile>>,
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
    /// The sample runs for the pages' diagrams.
    pub samples: Arc<Samples>,
    /// Cancelled when the server must stop. Without it, an open websocket would keep the server running for ever.
    pub stop: CancellationToken,
}

impl AppState {
    /// The state of a server that listens on `address`.
    pub fn new(
        lab: LabRunner,
        address: SocketAddr,
        site: Site,
        class: Class,
        stop: CancellationToken,
    ) -> Self {
        let share = class.share.map(Arc::new);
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
            talk: class.talk.map(Arc::new),
            talk_stop: Arc::default(),
            lead: Arc::default(),
            ballot: Arc::default(),
            room: Arc::default(),
            class_file: None,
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
