//! Starts a delivery by hand, sends its events one at a time, and repeats their order on another side of the scene.
//!
//! Each attempt opens its side anew, which resets the shop and ends the hold before it. The page then follows the hold's
//! result in the feed, so a watcher sees the same deliveries.

use std::collections::VecDeque;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::scenes::SceneSpec;
use model::shop::{Action, ActionResult, HeldEvent, PlayState};

use super::record::{Ending, PAID, PLACED, Record, SHIPPED};
use crate::client::shops;
use crate::dashboard::scene::playback::{Playback, UNCONFIRMED};
use crate::dashboard::scene::route::Stop;
use crate::dashboard::stage::change;
use crate::platform::browser;
use crate::platform::reactive::effect;
use crate::platform::static_site::StaticSite;
use crate::routes::address;

/// Opens a scene as a delivery by hand.
pub const DELIVER_KEY: &str = "deliver";
/// More deliveries than these do not fit the timeline.
const DELIVERIES_MAX: usize = 8;
/// The time to read one delivery of a repeat.
const REPEATED_STEP_MS: u32 = 900;

/// An attempt that this page has started.
#[derive(Clone, Default, PartialEq)]
struct Attempt {
    /// The number of the page's request that opened the side. Any later request ends the attempt.
    request: u64,
    /// The shop's generation, once the hold has been sent to it.
    held_on: Option<u64>,
    /// The number of the hold's result, once the shop has answered.
    action: Option<u64>,
    /// The versions that are still to be delivered.
    waiting: VecDeque<u8>,
    /// The versions that have been asked for, including the waiting ones.
    asked: Vec<u8>,
    /// The side whose deliveries this attempt has repeated, and their number. An undo of the repeat returns there.
    origin: Option<(Stop, usize)>,
    /// Whether the waiting versions are those of a repeat, which leaves time to read each.
    is_repeat: bool,
    is_sending: bool,
}

/// The delivery that a page shows. Copies share it.
#[derive(Clone, Copy)]
pub struct DeliveryControl {
    pub playback: Playback,
    attempt: RwSignal<Option<Attempt>>,
    record: RwSignal<Option<Record>>,
}

/// The order in which a scene's own trigger delivers the events; `None` if the scene is about something else.
fn own_order(scene: &SceneSpec) -> Option<&'static [u8]> {
    match scene.sides.first()?.presses {
        [Action::Reorder {}] => Some(&[PLACED, SHIPPED, PAID]),
        [Action::Duplicate {}] => Some(&[PLACED, PAID, SHIPPED, SHIPPED]),
        _ => None,
    }
}

impl DeliveryControl {
    pub fn new(playback: Playback, first: Stop) -> Self {
        let is_asked = address::initial_value(DELIVER_KEY).is_some_and(|value| value != "0")
            && own_order(first.scene).is_some()
            && StaticSite::current().is_none();
        let attempt = RwSignal::new(is_asked.then(Attempt::default));
        let control = Self { playback, attempt, record: RwSignal::default() };
        let (connection, mut is_opening) = (playback.shop.connection, is_asked);
        effect(move || {
            let (is_confirmed, is_running) = (control.play() != UNCONFIRMED, connection.is_running());
            let Some(current) = attempt.get().filter(|_| is_running) else { return };
            let is_other_shop = current.held_on.is_some_and(|held| held != connection.generation());
            if !connection.can_control() || is_opening && playback.stop.get().scene != first.scene {
                is_opening = false;
                attempt.set(None);
            } else if is_opening || is_other_shop {
                // The page opens its scene on a new shop first, which would end the attempt.
                if is_confirmed {
                    is_opening = false;
                    control.start();
                }
            } else if current.request != playback.request_count() || playback.state() != PlayState::Ready {
                attempt.set(None);
            } else if is_confirmed && !current.is_sending {
                control.send_next(&current);
            }
        });
        effect(move || match control.hold() {
            Some(_) => spawn_local(control.load()),
            None => change(control.record, None),
        });
        effect(move || {
            let handle = window_event_listener_untyped("pagehide", move |_| control.release_on_leaving());
            on_cleanup(move || handle.remove());
        });
        control
    }

    pub fn is_offered(self) -> bool {
        own_order(self.playback.stop.get().scene).is_some()
    }

    pub fn is_shown(self) -> bool {
        self.attempt.with(Option::is_some) || self.hold().is_some()
    }

    /// Reads the record, or gives the default before there is one (tracked).
    pub fn read<T: Default>(self, read: impl FnOnce(&Record) -> T) -> T {
        self.record.with(|record| record.as_ref().map(read).unwrap_or_default())
    }

    /// The order's rows, while each event has been handled and no delivery waits (tracked).
    pub fn ending(self) -> Option<Ending> {
        let is_waiting = self.attempt.get().is_some_and(|attempt| !attempt.waiting.is_empty());
        let hold = self.hold().filter(|hold| hold.ongoing && !is_waiting)?;
        self.read(|record| record.ending(&hold))
    }

    /// Whether the hold has ended without the user, as it does after some idle minutes.
    pub fn is_released(self) -> bool {
        self.hold().is_some_and(|hold| !hold.ongoing)
    }

    pub fn is_repeating(self) -> bool {
        self.attempt.get().is_some_and(|attempt| attempt.is_repeat && !attempt.waiting.is_empty())
    }

    pub fn is_full(self) -> bool {
        self.asked().len() >= DELIVERIES_MAX
    }

    pub fn can_deliver(self) -> bool {
        let is_own = self.playback.shop.connection.can_control() && self.attempt.with(Option::is_some);
        is_own
            && self.read(Record::is_filled)
            && !(self.is_released() || self.is_repeating() || self.is_full())
    }

    /// The scene's last side, which has its fix.
    pub fn fixed_side(self) -> Stop {
        let scene = self.playback.stop.get().scene;
        Stop { scene, index: scene.sides.len() - 1 }
    }

    pub fn is_fixed(self) -> bool {
        self.playback.stop.get() == self.fixed_side()
    }

    pub fn is_about_copies(self) -> bool {
        matches!(self.playback.stop.get().side().presses, [Action::Duplicate {}])
    }

    /// Whether the deliveries have the fault that the scene's fix is for.
    pub fn has_met_fault(self) -> bool {
        if self.is_about_copies() {
            self.read(Record::order).iter().filter(|version| **version == SHIPPED).count() > 1
        } else {
            self.read(Record::is_reordered)
        }
    }

    /// The first delivery of the scene's own order that has not been asked for.
    pub fn suggestion(self) -> Option<u8> {
        let mut open = own_order(self.playback.stop.get().scene)?.to_vec();
        for version in self.asked() {
            if let Some(index) = open.iter().position(|other| *other == version) {
                open.remove(index);
            }
        }
        open.first().copied()
    }

    pub fn start(self) {
        self.begin(self.playback.stop.get_untracked(), Attempt::default());
    }

    /// Delivers a new order's events in the same order, on this side.
    pub fn repeat_on(self, stop: Stop) {
        let asked = untrack(|| self.asked());
        let origin = Some((self.playback.stop.get_untracked(), asked.len()));
        self.begin(stop, Attempt { asked, origin, is_repeat: true, ..Attempt::default() });
    }

    pub fn can_undo(self) -> bool {
        !self.asked().is_empty()
    }

    /// Returns to the position before the latest delivery or repeat. A handled event cannot be taken back, so a new
    /// order gets the earlier deliveries.
    pub fn undo(self) {
        let Some(Attempt { mut asked, origin, .. }) = self.attempt.get_untracked() else { return };
        match origin {
            Some((stop, repeated)) if repeated == asked.len() => {
                self.begin(stop, Attempt { asked, ..Attempt::default() });
            }
            _ => {
                asked.pop();
                self.begin(
                    self.playback.stop.get_untracked(),
                    Attempt { asked, origin, ..Attempt::default() },
                );
            }
        }
    }

    /// Queues a delivery. The event stays held, so that it can come again.
    pub fn deliver(self, version: u8) {
        if untrack(|| self.can_deliver()) {
            self.update(|attempt| {
                attempt.is_repeat = false;
                attempt.asked.push(version);
                attempt.waiting.push_back(version);
            });
        }
    }

    /// Opens a side for an attempt, whose asked versions are all still to be delivered.
    fn begin(self, stop: Stop, attempt: Attempt) {
        let connection = self.playback.shop.connection;
        if untrack(|| connection.can_control()) {
            connection.dismiss_problem();
            self.playback.open_side(stop);
            let waiting = VecDeque::from(attempt.asked.clone());
            self.attempt.set(Some(Attempt { request: self.playback.request_count(), waiting, ..attempt }));
        }
    }

    fn asked(self) -> Vec<u8> {
        self.attempt.get().map(|attempt| attempt.asked).unwrap_or_default()
    }

    fn play(self) -> u64 {
        self.playback.play.with(|play| play.number)
    }

    fn update(self, edit: impl FnOnce(&mut Attempt)) {
        self.attempt.update(|attempt| {
            if let Some(attempt) = attempt {
                edit(attempt);
            }
        });
    }

    /// The result of the hold that is shown (tracked): the owner's own, or for a watcher the shop's latest.
    fn hold(self) -> Option<ActionResult> {
        let (shop, side) = (self.playback.shop, self.playback.stop.get().side());
        let is_watcher = !shop.connection.is_owner.get() || shop.connection.is_follower;
        let own = self.attempt.get().and_then(|attempt| attempt.action);
        let is_open = self.is_offered() && self.playback.state() == PlayState::Ready;
        let is_shown = |result: &&ActionResult| {
            result.trigger == (Action::Hold {})
                && (Some(result.action) == own || is_watcher && result.protections == side.protections)
        };
        shop.results.recent.with(|all| all.iter().rfind(is_shown).filter(|_| is_open).cloned())
    }

    /// Sends the hold, or else the first waiting delivery.
    fn send_next(self, attempt: &Attempt) {
        let order = self.read(|record| record.is_filled().then_some(record.trace.order_id));
        let action = match order.zip(attempt.waiting.front()) {
            _ if attempt.held_on.is_none() => Action::Hold {},
            Some((order, &version)) => {
                Action::Deliver { event: HeldEvent::new(order, version.into()).event, keep: true }
            }
            None => return,
        };
        let generation = self.playback.shop.connection.generation();
        self.update(|attempt| (attempt.is_sending, attempt.held_on) = (true, Some(generation)));
        spawn_local(self.send(action, attempt.request, attempt.is_repeat));
    }

    async fn send(self, action: Action, request: u64, is_repeat: bool) {
        let (connection, is_hold) = (self.playback.shop.connection, action == (Action::Hold {}));
        let is_current = || self.playback.request_count() == request;
        if is_repeat && !is_hold {
            browser::sleep(REPEATED_STEP_MS).await;
        }
        let Some(id) = connection.id.get_untracked().filter(|_| is_current()) else { return };
        let answer = shops::trigger(&id, &action).await;
        self.load().await;
        match answer {
            _ if !is_current() => {}
            Ok(number) => self.update(|attempt| {
                (attempt.is_sending, attempt.action) = (false, Some(number));
                if !is_hold {
                    attempt.waiting.pop_front();
                }
            }),
            Err(failure) => {
                connection.report_problem(failure.detail);
                let delivered = untrack(|| self.read(Record::order));
                self.update(|attempt| {
                    (attempt.is_sending, attempt.asked) = (false, delivered);
                    attempt.waiting.clear();
                });
            }
        }
    }

    /// Fetches the trace of the hold's order. An answer that a newer one has overtaken is dropped.
    async fn load(self) {
        let connection = self.playback.shop.connection;
        let subject =
            || untrack(|| self.hold().and_then(|it| Some((self.play(), it.action, *it.orders.first()?))));
        let (Some(id), Some(asked @ (_, action, order))) = (connection.id.get_untracked(), subject()) else {
            return;
        };
        let answer = shops::trace(&id, order).await;
        let known =
            untrack(|| self.read(|record| (record.action == action).then_some(record.trace.steps.len())));
        match answer {
            _ if subject() != Some(asked) => {}
            Ok(trace) if known < Some(trace.steps.len()) => self.record.set(Some(Record { action, trace })),
            // A trace is missing while its shop is being reset.
            Err(failure) if !failure.is_missing() => connection.report_problem(failure.detail),
            _ => {}
        }
    }

    fn release_on_leaving(self) {
        let has_held = self.attempt.get_untracked().is_some_and(|attempt| attempt.held_on.is_some());
        if let Some(id) = self.playback.shop.connection.id.get_untracked().filter(|_| has_held) {
            shops::act_on_leaving(&id, &Action::Release {});
        }
    }
}
