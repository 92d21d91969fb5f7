//! Shows the presenter's comparison on a following screen.

use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Compare, POLL_EVERY_MS, POLLS_MAX};
use crate::client::shops;
use crate::dashboard::stage::change;
use crate::platform::browser::sleep;

impl Compare {
    /// The number of the comparison in the open dialog, once the server has started it (tracked).
    pub fn number(self) -> Option<u64> {
        if !self.is_open.get() {
            return None;
        }
        self.comparison.with(|comparison| comparison.as_ref().map(|it| it.id)).filter(|number| *number > 0)
    }

    /// Shows the rows of the presenter's comparison with this number, until it ends or another is watched.
    pub fn watch(self, number: Option<u64>) {
        self.presses.update_value(|presses| *presses += 1);
        let own_press = self.presses.get_value();
        let Some((id, number)) = self.shop.connection.named_shop.get_untracked().zip(number) else {
            return change(self.comparison, None);
        };
        spawn_local(async move {
            for _ in 0..POLLS_MAX {
                match shops::comparison(&id, number).await {
                    _ if self.presses.get_value() != own_press => return,
                    Err(failure) if failure.is_temporary() => {}
                    latest => {
                        change(self.comparison, latest.ok());
                        if !untrack(|| self.is_running()) {
                            return;
                        }
                    }
                }
                sleep(POLL_EVERY_MS).await;
            }
        });
    }
}
