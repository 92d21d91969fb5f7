//! Asks the shop for plays, one request at a time, and says which of its reports answer the latest press.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{PlayState, ScenePlay, SceneRequest};

use super::recorded;
use crate::dashboard::state::{Results, ShopConnection};
use crate::platform::reactive::effect;

/// The requests of one page. Copies share them.
#[derive(Clone, Copy)]
pub struct Requests {
    connection: ShopConnection,
    results: Results,
    state: RwSignal<State>,
}

#[derive(Default)]
struct State {
    /// The latest press, until it is sent. A newer one replaces it.
    waiting: Option<SceneRequest>,
    is_sending: bool,
    submitted: u64,
    /// The shop's generation, and the answer to the last request that was sent to it.
    answer: Option<(u64, ScenePlay)>,
}

impl Requests {
    pub fn new(connection: ShopConnection, results: Results) -> Self {
        let requests = Self { connection, results, state: RwSignal::default() };
        effect(move || {
            if connection.can_control()
                && requests.state.with(|state| state.waiting.is_some() && !state.is_sending)
            {
                spawn_local(requests.send());
            }
        });
        requests
    }

    /// Sends a request as soon as the shop runs and the request before it has its answer.
    pub fn submit(self, request: SceneRequest) {
        self.state.update(|state| {
            state.waiting = Some(request);
            state.submitted += 1;
        });
    }

    /// The number of requests that have been submitted.
    pub fn count(self) -> u64 {
        self.state.with_untracked(|state| state.submitted)
    }

    /// The newest report of the latest play (tracked); `None` while a press has no answer.
    pub fn report(self) -> Option<ScenePlay> {
        let reported = self.results.play.get();
        self.state.with(|state| {
            if state.is_sending || state.waiting.is_some() && self.connection.is_owner.get() {
                return None;
            }
            let answer =
                state.answer.as_ref().filter(|(generation, _)| *generation == self.connection.generation());
            match answer {
                Some((_, answer)) => {
                    reported.filter(|play| play.number >= answer.number).or_else(|| Some(answer.clone()))
                }
                None => reported,
            }
        })
    }

    async fn send(self) {
        let taken = self.state.try_update(|state| {
            let request = state.waiting.take_if(|_| !state.is_sending)?;
            state.is_sending = true;
            Some(request)
        });
        let Some(request) = taken.flatten() else { return };
        let (id, generation) =
            (self.connection.id.get_untracked().unwrap_or_default(), self.connection.generation());
        let answer = recorded::play(&id, &request).await.unwrap_or_else(|failure| {
            // No report of an earlier play may replace the error.
            let mut failed =
                ScenePlay::new(u64::MAX, &request.scene, request.side.unwrap_or(0), PlayState::Failed);
            failed.error = Some(failure.detail);
            failed
        });
        self.state.update(|state| (state.is_sending, state.answer) = (false, Some((generation, answer))));
    }
}
