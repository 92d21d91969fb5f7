//! Runs Compare locks on the page's shop, and shows it in a dialog while it grows.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::comparison::Comparison;
use model::spec::catalog::EngineCard;

use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::cost_bars::{cost_bars, sentences};
use crate::dashboard::stage::change;
use crate::dashboard::state::{LiveStatus, ShopConnection};
use crate::dashboard::testids;
use crate::platform::browser::sleep;
use crate::platform::reactive::{flag, piece_when, text};
use crate::ui::widgets::{self, Button};

const POLL_EVERY_MS: u32 = 250;
/// The page gives up after this many polls: about five minutes.
const POLLS_MAX: u32 = 1_200;
/// While another comparison runs, the page asks for its turn this often, and this many times.
const TRY_EVERY_MS: u32 = 2_000;
const TRIES_MAX: u32 = 30;
/// The status with which the server refuses a second comparison.
const TOO_MANY_REQUESTS: u16 = 429;

/// The page's latest comparison. Copies share it.
#[derive(Clone, Copy)]
pub struct Costs {
    connection: ShopConnection,
    status: LiveStatus,
    comparison: RwSignal<Comparison>,
    /// The shop that the comparison was started on.
    shop: StoredValue<Option<String>>,
    has_postgres: bool,
    /// Whether the user has chosen PostgreSQL over the shop's SQLite.
    wants_postgres: RwSignal<bool>,
}

impl Costs {
    pub fn new(connection: ShopConnection, status: LiveStatus, engines: &[EngineCard]) -> Self {
        Self {
            connection,
            status,
            comparison: RwSignal::default(),
            shop: StoredValue::default(),
            has_postgres: engines.iter().any(|card| card.name == "postgres" && card.available),
            wants_postgres: RwSignal::default(),
        }
    }

    /// Renders the button that opens the dialog. It also measures, unless this shop has a comparison to show.
    pub fn button(self) -> AnyView {
        Button::new(testids::COMPARE, "Compare locks").enabled(self.connection.control_flag()).on_press(
            move || {
                let has_failed = self.comparison.with_untracked(|it| it.error.is_some());
                if has_failed || self.shop.get_value() != self.connection.id.get_untracked() {
                    self.wants_postgres.set(false);
                    self.measure();
                }
                widgets::open(testids::COMPARE_DIALOG);
            },
        )
    }

    pub fn dialog(self) -> AnyView {
        let Self { connection, status, comparison, .. } = self;
        let can_repeat = move || flag(move || connection.can_control() && comparison.with(|it| it.finished));
        let method =
            move || status.versions.with(|names| comparison.with(|it| sentences::method(it, &names.locks)));
        let offers_postgres =
            move || self.has_postgres && status.is_on_sqlite() && !self.wants_postgres.get();
        let on_postgres = move || {
            Button::new("compare-on-postgres", "Measure on PostgreSQL")
                .primary()
                .enabled(can_repeat())
                .on_press(move || {
                    self.wants_postgres.set(true);
                    self.measure();
                })
        };
        let body = view! {
            {cost_bars(comparison.into())}
            <div class="dash-method">
                <p class="quiet">{text(method)}</p>
                {piece_when(offers_postgres, on_postgres)}
                {Button::new(testids::COMPARE_AGAIN, sentences::AGAIN).enabled(can_repeat()).on_press(move || self.measure())}
            </div>
        };
        widgets::dialog(testids::COMPARE_DIALOG, text(|| sentences::QUESTION), body.into_any())
    }

    fn measure(self) {
        let Some(id) = self.connection.id.get_untracked() else { return };
        self.shop.set_value(Some(id.clone()));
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
        self.shop.with_value(|shop| shop.as_deref() == Some(id))
    }

    async fn start(self, id: &str) -> Result<Comparison, Failure> {
        if self.wants_postgres.get_untracked() {
            shops::compare_on_postgres(id).await
        } else {
            shops::compare(id).await
        }
    }

    /// Starts a comparison once the server has no other.
    async fn start_in_turn(self, id: &str) -> Result<Comparison, Failure> {
        for _ in 1..TRIES_MAX {
            match self.start(id).await {
                Err(failure) if failure.status == TOO_MANY_REQUESTS => sleep(TRY_EVERY_MS).await,
                started => return started,
            }
        }
        self.start(id).await
    }

    /// Starts a comparison, and shows its rows until it ends or one of another shop replaces it.
    async fn follow(self, id: &str) -> Result<(), Failure> {
        let number = self.start_in_turn(id).await?.id;
        for _ in 0..POLLS_MAX {
            sleep(POLL_EVERY_MS).await;
            match shops::comparison(id, number).await {
                _ if !self.is_about(id) => return Ok(()),
                Err(failure) if failure.is_temporary() => {}
                latest => change(self.comparison, latest?),
            }
            if self.comparison.with_untracked(|it| it.finished) {
                return Ok(());
            }
        }
        Err(Failure::new(sentences::TOO_SLOW.to_owned()))
    }
}
