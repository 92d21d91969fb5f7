//! Starts and steps a race by hand, and repeats its order of steps with a fix.

use std::time::Duration;

use leptos::prelude::*;
use model::shop::{Action, BuyerState, Race, Stock};

use crate::dashboard::state::Shop;
use crate::platform::reactive::effect;

/// The time to read one step of a repeat.
const REPEATED_STEP: Duration = Duration::from_millis(1_300);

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
}

impl RaceControl {
    pub fn new(shop: Shop) -> Self {
        let left = RwSignal::new(None);
        let race = Memo::new(move |_| shop.results.race.get().filter(|race| left.get() != Some(race.action)));
        let control = Self { shop, race, left, repeated: StoredValue::default() };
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
        self.shop.connection.can_control() && self.read(|race| is_ready(race, buyer))
    }

    /// Takes a step for the user, who thereby takes over from a repeat.
    pub fn step(self, buyer: u64) {
        if untrack(|| self.can_step(buyer)) {
            self.repeated.set_value(None);
            self.shop.commands.act(Action::Step { buyer });
        }
    }

    /// Takes a clicker's step: the buyers take turns, which is the order that breaks.
    pub fn step_in_turn(self) {
        let last = untrack(|| self.read(|race| race.steps.last().copied())).unwrap_or(2);
        let rival = Race::rival(last);
        self.step(if untrack(|| self.can_step(rival)) { rival } else { last });
    }

    pub fn finish(self) {
        self.repeated.set_value(None);
        if untrack(|| self.read(Race::is_running)) {
            self.shop.commands.act(Action::Release {});
        }
    }

    /// Ends the running race, changes the shop, and starts a new race.
    pub fn start_after(self, change: impl FnOnce(Shop)) {
        self.finish();
        change(self.shop);
        self.shop.commands.act(Action::HoldWrites {});
    }

    pub fn start(self) {
        self.start_after(|_| ());
    }

    pub fn start_with(self, stock: Stock) {
        self.start_after(|shop| {
            shop.commands.set_protections(shop.commands.expected_setup().protections.with_stock(stock).into())
        });
    }

    pub fn repeat_with(self, stock: Stock) {
        self.start_with(stock);
        self.repeated.set_value(self.race.get_untracked());
    }

    /// Stops showing the current race.
    pub fn hide(self) {
        self.repeated.set_value(None);
        self.left.set(self.shop.results.race.with_untracked(|race| race.as_ref().map(|race| race.action)));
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
