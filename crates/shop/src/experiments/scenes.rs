//! Keeps a shop's current play of a scene. The latest request wins, and an earlier play can no longer report.

mod player;

use std::sync::Arc;
use std::time::Duration;

use model::shop::scenes::{SceneSpec, SideSpec};
use model::shop::{Engines, PlayState, ScenePlay, SceneRequest, Traffic};
use parking_lot::Mutex;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::instance::running::{Instance, Preset};
use crate::state::error::ShopError;
use crate::state::validation;

pub(super) use self::player::SideRunner;

/// The lease in a scene whose viewer waits for a lease to expire.
pub(super) const SCENE_LEASE_MS: u64 = 800;
/// A play fails if its reset takes longer. New topics on a busy Kafka need the most time.
const PREPARE_MAX: Duration = Duration::from_secs(45);

/// The plays of one shop.
#[derive(Default)]
pub(crate) struct Plays {
    /// The feed's lock may be held while this one is taken.
    current: Mutex<Option<CurrentPlay>>,
    /// Locked while a play prepares the shop.
    preparing: tokio::sync::Mutex<()>,
}

struct CurrentPlay {
    play: ScenePlay,
    signals: Signals,
    /// Whether the feed has not yet sent the latest change.
    is_unsent: bool,
}

#[derive(Clone, Default)]
struct Signals {
    /// Fires when the play is replaced or interrupted.
    cancelled: CancellationToken,
    /// Fires once the play no longer resets or switches the shop.
    prepared: CancellationToken,
}

impl Plays {
    pub(crate) fn current(&self) -> Option<ScenePlay> {
        self.current.lock().as_ref().map(|current| current.play.clone())
    }

    /// The current play, if it has changed since the last call.
    pub(crate) fn take_unsent(&self) -> Option<ScenePlay> {
        let mut current = self.current.lock();
        let current = current.as_mut()?;
        if !current.is_unsent {
            return None;
        }
        current.is_unsent = false;
        Some(current.play.clone())
    }

    /// Opens the requested side of a scene on the shop, unless the shop's engines cannot play it.
    pub(crate) fn open(
        self: &Arc<Self>,
        shop: &Arc<Instance>,
        request: &SceneRequest,
    ) -> Result<ScenePlay, ShopError> {
        let (scene, index) = validation::scene(request)?;
        let side = &scene.sides[index];
        let traffic = traffic_of(side);
        for press in side.presses {
            if let Some(need) = press.needs(side.protections, &traffic, shop.engines()) {
                return Err(ShopError::NotNow(need.reason.into()));
            }
        }
        let state = if request.play { PlayState::Playing } else { PlayState::Ready };
        let play = self.start(shop.clone(), scene, index, state);
        shop.feed().wake();
        Ok(play)
    }

    /// Replaces the current play with one of this side, which must exist, and runs it in the background.
    fn start(
        self: &Arc<Self>,
        shop: Arc<Instance>,
        scene: &'static SceneSpec,
        side: usize,
        state: PlayState,
    ) -> ScenePlay {
        let mut current = self.current.lock();
        let mut number = 1;
        if let Some(earlier) = current.take() {
            earlier.signals.cancelled.cancel();
            number = earlier.play.number + 1;
        }
        let play = ScenePlay::new(number, scene.name, side, state);
        let signals = Signals::default();
        *current = Some(CurrentPlay { play: play.clone(), signals: signals.clone(), is_unsent: true });
        tokio::spawn(run(self.clone(), shop, scene, play.clone(), signals));
        play
    }

    /// Fails a play in progress, because a caller is about to change its shop. Returns once the shop is prepared.
    pub(crate) async fn interrupt(&self, change: &str) {
        let prepared = {
            let mut current = self.current.lock();
            let Some(CurrentPlay { play, signals, is_unsent }) = current.as_mut() else { return };
            if play.state == PlayState::Playing {
                signals.cancelled.cancel();
                fail(play, format!("The scene was interrupted by {change} from outside. Play it again."));
                *is_unsent = true;
            }
            signals.prepared.clone()
        };
        prepared.cancelled().await;
    }

    /// Stores the progress of a play, unless it was cancelled. Returns whether anything has changed.
    fn report(&self, play: &ScenePlay, signals: &Signals) -> bool {
        let mut current = self.current.lock();
        let Some(current) = current.as_mut() else { return false };
        if signals.cancelled.is_cancelled() || current.play == *play {
            return false;
        }
        current.play = play.clone();
        current.is_unsent = true;
        true
    }
}

fn fail(play: &mut ScenePlay, reason: String) {
    play.state = PlayState::Failed;
    play.error = Some(reason);
}

fn traffic_of(side: &SideSpec) -> Traffic {
    Traffic::DEFAULT.with(side.settings().traffic)
}

/// The settings with which a shop on these engines plays a side.
fn preset_of(side: &SideSpec, engines: &Engines) -> Preset {
    let waits_for_expiry = side.presses.iter().any(|press| press.description().expires_lease());
    // Only the lease table can shorten its leases. A lock service keeps the duration with which it was started.
    let can_shorten = engines.locks == model::spec::LEASE_TABLE;
    let lease_ms = if waits_for_expiry && can_shorten { Some(SCENE_LEASE_MS) } else { None };
    Preset { protections: side.protections, traffic: traffic_of(side), lease_ms }
}

/// Prepares the shop for a play, and plays it if that was asked for.
async fn run(
    plays: Arc<Plays>,
    shop: Arc<Instance>,
    scene: &SceneSpec,
    mut play: ScenePlay,
    signals: Signals,
) {
    let side = &scene.sides[play.side];
    let report = |play: &ScenePlay| {
        if plays.report(play, &signals) {
            shop.feed().wake();
        }
    };
    let mut preparing = Box::pin(async {
        let _prepared = signals.prepared.drop_guard_ref();
        let _turn = signals.cancelled.run_until_cancelled(plays.preparing.lock()).await?;
        // The turn may have come at the same moment as a newer play.
        if signals.cancelled.is_cancelled() {
            return None;
        }
        Some(shop.prepare(preset_of(side, shop.engines())).await)
    });
    let Ok(prepared) = timeout(PREPARE_MAX, &mut preparing).await else {
        let seconds = PREPARE_MAX.as_secs();
        fail(&mut play, format!("The shop was not reset within {seconds} s. An engine may be down."));
        report(&play);
        // A reset is never cancelled, because half of one would leave no shop.
        drop(preparing.await);
        return;
    };
    let Some(parts) = prepared else { return };
    let playing = async {
        let parts = parts?;
        if play.state == PlayState::Playing {
            let mut player = SideRunner::new(parts, |results, traces| {
                play.results = results.to_vec();
                play.traces = traces.to_vec();
                play.traces.retain(|trace| !trace.steps.is_empty());
                report(&play);
            });
            player.play(side).await?;
            play.code = Some(player.conclude(scene, side).await?);
            play.state = PlayState::Ended;
        }
        Ok::<_, ShopError>(())
    };
    if let Some(Err(error)) = signals.cancelled.run_until_cancelled(playing).await {
        fail(&mut play, error.to_string());
    }
    report(&play);
}
