//! Runs Compare locks on the page's system, and shows it in a dialog while it grows.

use lab::shop::comparison::Comparison;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::state::{Shop, change};
use super::testids;
use crate::client::systems;
use crate::client::transport::Failure;
use crate::parts::cost_bars::cost_bars;
use crate::parts::widgets::{self, Button};
use crate::platform::browser::sleep;
use crate::platform::reactive::{flag, text};
use crate::words::dashboard::costs as words;

const POLL_EVERY_MS: u32 = 250;
/// The page gives up after this many polls: about five minutes.
const POLLS_MAX: u32 = 1_200;

/// The page's latest comparison. Copies share it.
#[derive(Clone, Copy)]
pub struct Costs {
    shop: Shop,
    comparison: RwSignal<Comparison>,
    /// The system that the comparison was started on.
    system: StoredValue<Option<String>>,
}

impl Costs {
    pub fn new(shop: Shop) -> Self {
        Self { shop, comparison: RwSignal::default(), system: StoredValue::default() }
    }

    /// Renders the button that opens the dialog. It also measures, unless this system has a comparison to show.
    pub fn button(self) -> AnyView {
        Button::new(testids::COMPARE, words::TITLE).enabled(self.shop.control_flag()).on_press(move || {
            let has_failed = self.comparison.with_untracked(|it| it.error.is_some());
            if has_failed || self.system.get_value() != self.shop.id.get_untracked() {
                self.measure();
            }
            widgets::open(testids::COMPARE_DIALOG);
        })
    }

    pub fn dialog(self) -> AnyView {
        let Self { shop, comparison, .. } = self;
        let can_repeat = flag(move || shop.can_control() && comparison.with(|it| it.finished));
        let body = view! {
            {cost_bars(comparison.into())}
            <div class="dash-method">
                <p class="quiet">{text(move || shop.versions.with(|names| words::method(&names.store, &names.locks)))}</p>
                {Button::new(testids::COMPARE_AGAIN, words::AGAIN).enabled(can_repeat).on_press(move || self.measure())}
            </div>
        };
        widgets::dialog(testids::COMPARE_DIALOG, text(|| words::QUESTION), body.into_any())
    }

    fn measure(self) {
        let Some(id) = self.shop.id.get_untracked() else { return };
        self.system.set_value(Some(id.clone()));
        self.comparison.set(Comparison::default());
        spawn_local(async move {
            if let Err(failure) = self.follow(&id).await
                && self.is_about(&id)
            {
                self.comparison.update(|it| (it.finished, it.error) = (true, Some(failure.detail)));
            }
        });
    }

    fn is_about(self, id: &str) -> bool {
        self.system.with_value(|system| system.as_deref() == Some(id))
    }

    /// Starts a comparison, and shows its rows until it ends or one of another system replaces it.
    async fn follow(self, id: &str) -> Result<(), Failure> {
        let number = systems::compare(id).await?.id;
        for _ in 0..POLLS_MAX {
            sleep(POLL_EVERY_MS).await;
            match systems::comparison(id, number).await {
                _ if !self.is_about(id) => return Ok(()),
                Err(failure) if failure.is_temporary() => {}
                latest => change(self.comparison, latest?),
            }
            if self.comparison.with_untracked(|it| it.finished) {
                return Ok(());
            }
        }
        Err(Failure::new(words::TOO_SLOW.to_owned()))
    }
}
