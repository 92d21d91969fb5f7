//! Starts and steps a race by hand, undoes a step, and repeats its order of steps with a fix.

use std::time::Duration;

use leptos::prelude::*;
use model::shop::{Action, BuyerState, Race, Stock};

use crate::dashboard::state::Shop;
use crate::platform::reactive::effect;

/// The time to read one step of a repeat.
const REPEATED_STEP: Duration = Duration::from_millis(1_300);
/// A step that the shop never reports holds up a clicker for this long, in milliseconds.
const REPORT_MS_MAX: f64 = 5_000.0;
/// An undo that the shop has not completed after this long shows the race as it is.
const UNDO_MAX: Duration = Duration::from_secs(15);

/// A race's number, and the number of its steps.
type Progress = (u64, usize);

/// A real transaction cannot be undone, so an undo takes the earlier steps again in a new race.
#[derive(Clone)]
struct Undo {
    /// The race that stays on the screen meanwhile.
    shown: Race,
    /// The buyer of each step that the new race takes.
    steps: Vec<u64>,
    /// The number of those steps that the shop has been asked for.
    sent: usize,
}

/// The race that a page shows. Copies share it.
#[derive(Clone, Copy)]
pub struct RaceControl {
    pub shop: Shop,
    /// The shop's race, unless the user has left it.
    pub race: Memo<Option<Race>>,
    /// The number of the race that the user has left.
    left: RwSignal<Option<u64>>,
    /// The race whose order of steps the next one repeats.
    repeated: StoredValue<Option<Race>>,
    /// The broken race that came before the shown one with the fix.
    before_fix: StoredValue<Option<Race>>,
    undo: RwSignal<Option<Undo>>,
    /// The race's progress at the latest request to the shop, and the time of that request in milliseconds.
    requested: StoredValue<Option<(Progress, f64)>>,
}

impl RaceControl {
    pub fn new(shop: Shop) -> Self {
        let left = RwSignal::new(None);
        let undo = RwSignal::new(None::<Undo>);
        let race = Memo::new(move |_| {
            let shown = undo.get().map(|undo| undo.shown).or_else(|| shop.results.race.get());
            shown.filter(|race| left.get() != Some(race.action))
        });
        let control = Self {
            shop,
            race,
            left,
            repeated: StoredValue::default(),
            before_fix: StoredValue::default(),
            undo,
            requested: StoredValue::default(),
        };
        effect(move || {
            if let Some(race) = shop.results.race.get() {
                untrack(|| control.continue_undo(&race));
            }
        });
        effect(move || match shop.results.race.get() {
            Some(race) => set_timeout(move || control.continue_repeat(&race), REPEATED_STEP),
            None => left.set(None),
        });
        control
    }

    pub fn is_shown(self) -> bool {
        self.race.with(Option::is_some)
    }

    /// Reads the race, or gives the default if none is shown (tracked).
    pub fn read<T: Default>(self, read: impl FnOnce(&Race) -> T) -> T {
        self.race.with(|race| race.as_ref().map(read).unwrap_or_default())
    }

    pub fn can_step(self, buyer: u64) -> bool {
        let is_undoing = self.undo.with(Option::is_some);
        self.shop.connection.can_control() && !is_undoing && self.read(|race| is_ready(race, buyer))
    }

    /// Whether the shop has yet to report the latest press. The buyers take turns by the reported steps, so a clicker's
    /// early press would step the same buyer again.
    pub fn is_busy(self) -> bool {
        let is_open = |(progress, at_ms): (Progress, f64)| {
            progress == self.progress() && js_sys::Date::now() - at_ms < REPORT_MS_MAX
        };
        self.undo.with(Option::is_some) || self.requested.get_value().is_some_and(is_open)
    }

    /// Takes a step for the user, who thereby takes over from a repeat.
    pub fn step(self, buyer: u64) {
        if untrack(|| self.can_step(buyer)) {
            self.repeated.set_value(None);
            self.request(Action::Step { buyer });
        }
    }

    /// Takes a clicker's step: the buyers take turns, which is the order that breaks.
    pub fn step_in_turn(self) {
        let last = untrack(|| self.read(|race| race.steps.last().copied())).unwrap_or(2);
        let rival = Race::rival(last);
        self.step(if untrack(|| self.can_step(rival)) { rival } else { last });
    }

    pub fn finish(self) {
        self.undo.set(None);
        self.repeated.set_value(None);
        if untrack(|| self.read(Race::is_running)) {
            self.shop.commands.act(Action::Release {});
        }
    }

    /// Ends the running race, changes the shop, and starts a new race.
    pub fn start_after(self, change: impl FnOnce(Shop)) {
        self.finish();
        self.before_fix.set_value(None);
        change(self.shop);
        self.request(Action::HoldWrites {});
    }

    pub fn start(self) {
        self.start_after(|_| ());
    }

    pub fn start_with(self, stock: Stock) {
        self.start_after(|shop| {
            shop.commands.set_protections(shop.commands.expected_setup().protections.with_stock(stock).into())
        });
    }

    /// Starts a race with the fix, from which an undo returns to the end of the shown race.
    pub fn start_with_fix(self, stock: Stock) {
        self.start_with(stock);
        self.before_fix.set_value(self.race.get_untracked());
    }

    pub fn repeat_with(self, stock: Stock) {
        self.start_with_fix(stock);
        self.repeated.set_value(self.race.get_untracked());
    }

    pub fn can_undo(self) -> bool {
        let has_past =
            self.read(|race| !race.steps.is_empty()) || self.before_fix.with_value(Option::is_some);
        has_past && self.shop.connection.can_control()
    }

    /// Returns to the position before the latest step.
    pub fn undo(self) {
        let Some(shown) = self.race.get_untracked() else { return };
        let (stock, steps, before_fix) = match (shown.steps.split_last(), self.before_fix.get_value()) {
            (Some((_, earlier)), before_fix) => (shown.stock, earlier.to_vec(), before_fix),
            (None, Some(broken)) => (broken.stock, broken.steps, None),
            (None, None) => return,
        };
        self.start_with(stock);
        self.before_fix.set_value(before_fix);
        let action = shown.action;
        self.undo.set(Some(Undo { shown, steps, sent: 0 }));
        let give_up = move || {
            if self.undo.try_get_untracked().flatten().is_some_and(|undo| undo.shown.action == action) {
                self.undo.set(None);
            }
        };
        set_timeout(give_up, UNDO_MAX);
    }

    /// Stops showing the current race.
    pub fn hide(self) {
        self.undo.set(None);
        self.repeated.set_value(None);
        self.left.set(self.shop.results.race.with_untracked(|race| race.as_ref().map(|race| race.action)));
    }

    fn progress(self) -> Progress {
        untrack(|| self.read(|race| (race.action, race.steps.len())))
    }

    fn request(self, action: Action) {
        self.requested.set_value(Some((self.progress(), js_sys::Date::now())));
        self.shop.commands.act(action);
    }

    fn continue_undo(self, reported: &Race) {
        let Some(undo) = self.undo.get().filter(|undo| undo.shown.action < reported.action) else { return };
        let taken = reported.steps.len();
        match undo.steps.get(taken) {
            Some(&buyer) if reported.is_running() => {
                if undo.sent == taken && is_ready(reported, buyer) {
                    self.undo.set(Some(Undo { sent: taken + 1, ..undo }));
                    self.shop.commands.act(Action::Step { buyer });
                }
            }
            _ => self.undo.set(None),
        }
    }

    fn continue_repeat(self, seen: &Race) {
        let Some(earlier) = self.repeated.get_value().filter(|earlier| earlier.action < seen.action) else {
            return;
        };
        if self.race.with_untracked(|race| race.as_ref() == Some(seen)) {
            match next_in_repeat(&earlier.steps, seen) {
                Some(buyer) => self.shop.commands.act(Action::Step { buyer }),
                None => self.repeated.set_value(None),
            }
        }
    }
}

fn is_ready(race: &Race, buyer: u64) -> bool {
    race.buyer(buyer).is_some_and(|buyer| buyer.state == BuyerState::Ready)
}

/// The buyer of the first planned step that is still open and can be taken. After the plan, a retry is finished.
fn next_in_repeat(plan: &[u64], race: &Race) -> Option<u64> {
    let mut open = plan.to_vec();
    for taken in &race.steps {
        if let Some(index) = open.iter().position(|planned| planned == taken) {
            open.remove(index);
        }
    }
    open.into_iter().chain([1, 2]).find(|buyer| is_ready(race, *buyer))
}

#[cfg(test)]
mod tests {
    use model::shop::Buyer;
    use model::shop::BuyerState::{Done, Ready, Waiting};

    use super::*;

    #[test]
    fn a_repeat_postpones_a_waiting_buyer_and_finishes_a_retry() {
        let next = |taken: &[u64], first, second| {
            let mut race = Race::new(1, "console".into(), 10, Stock::RowLock, 1);
            race.steps = taken.to_vec();
            race.buyers = vec![
                Buyer { buyer: 1, order_id: 1, next: None, state: first },
                Buyer { buyer: 2, order_id: 2, next: None, state: second },
            ];
            next_in_repeat(&[1, 2, 2, 1], &race)
        };
        assert_eq!(next(&[1, 2], Ready, Ready), Some(2));
        assert_eq!(next(&[1, 2], Ready, Waiting), Some(1));
        assert_eq!(next(&[1, 2, 1], Done, Ready), Some(2));
        assert_eq!(next(&[1, 2, 2, 1], Ready, Done), Some(1));
        assert_eq!(next(&[1, 2, 2, 1], Done, Done), None);
    }
}
