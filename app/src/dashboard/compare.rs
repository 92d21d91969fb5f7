//! Shows Compare: a question, its settings, and a row for each value, measured in scratch shops.
//!
//! The style is `style/pages/dashboard-compare.css`.

mod clicker;
mod draft;
mod following;
mod form;
mod report;
mod rows;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::comparison::{Comparison, QUESTIONS, Question};
use model::spec::catalog::EngineCard;

pub(super) use self::draft::{Draft, KEYS};
pub(crate) use self::report::{OVERLOADED, method};
use super::stage::change;
use super::stage::triggers::Concern;
use super::state::Shop;
use super::testids;
use crate::client::shops;
use crate::client::transport::Failure;
use crate::platform::browser::sleep;
use crate::platform::reactive::{Each, effect, piece_when, press, text};
use crate::routes::address::{self, Pairs};
use crate::ui::widgets::{self, Button};

const POLL_EVERY_MS: u32 = 250;
/// The page gives up after this many polls. The server gives up sooner.
const POLLS_MAX: u32 = 1_200;
/// While another comparison runs, the page asks for its turn this often, and this many times.
const TRY_EVERY_MS: u32 = 1_000;
const TRIES_MAX: u32 = 60;
/// The status with which the server refuses a second comparison.
const TOO_MANY_REQUESTS: u16 = 429;

/// The dialog's state. Copies share it.
#[derive(Clone, Copy)]
pub struct Compare {
    shop: Shop,
    draft: RwSignal<Draft>,
    /// The error in the address, until the user changes the draft.
    fault: RwSignal<Option<String>>,
    is_open: RwSignal<bool>,
    /// The latest comparison, as far as it has come.
    comparison: RwSignal<Option<Comparison>>,
    /// Rises with each press of Measure or Cancel, which ends the task of the press before.
    presses: StoredValue<u64>,
    has_postgres: bool,
}

impl Compare {
    /// Reads the address. A link opens the dialog, and never measures.
    pub fn new(shop: Shop, engines: &[EngineCard]) -> Self {
        let (store, query) =
            (shop.status.setup.with_untracked(|setup| setup.engine.store.clone()), address::query());
        let asked = Draft::read(&query, &store);
        Self {
            shop,
            is_open: RwSignal::new(asked.is_some()),
            fault: RwSignal::new(asked.clone().and_then(Result::err)),
            draft: RwSignal::new(
                asked.and_then(Result::ok).unwrap_or_else(|| Draft::of(&QUESTIONS[0], store)),
            ),
            comparison: RwSignal::default(),
            presses: StoredValue::default(),
            has_postgres: engines.iter().any(|card| card.name == "postgres" && card.available),
        }
    }

    /// The dialog's part of the address (tracked).
    pub fn pairs(self) -> Pairs {
        if self.is_open.get() { self.draft.with(Draft::pairs) } else { Pairs::new() }
    }

    /// Renders the links to the questions of one card.
    pub fn links(self, concern: Concern) -> AnyView {
        let link = |question: &'static Question| {
            let open = move || {
                if self.draft.with_untracked(|draft| {
                    draft.plan.question != question.name || self.comparison.with_untracked(Option::is_none)
                }) {
                    self.draft.set(Draft::of(
                        question,
                        self.shop.status.setup.with_untracked(|it| it.engine.store.clone()),
                    ));
                }
                self.is_open.set(true);
            };
            let link =
                Button::new(&format!("compare-{}", question.name), question.label).class("link-button");
            view! { <span title=question.title>{link.on_press(open)}</span> }
        };
        let own = QUESTIONS.iter().filter(|question| Concern::of(question.subject) == concern);
        view! { <p class="console-compare">"Compare:"{own.map(link).each()}</p> }.into_any()
    }

    pub fn dialog(self) -> AnyView {
        effect(move || {
            // For a link, the dialog may be in the document only once the shop has started.
            self.shop.connection.phase.track();
            if self.is_open.get() {
                request_animation_frame(|| widgets::open(testids::COMPARE_DIALOG));
            }
        });
        // A failure belongs to the shop that met it.
        effect(move || {
            self.shop.connection.id.track();
            if self.comparison.with_untracked(|it| it.as_ref().is_some_and(|it| it.error.is_some())) {
                self.comparison.set(None);
            }
        });
        let tab = move |question: &'static Question| {
            let is_chosen =
                text(move || self.draft.with(|draft| draft.plan.question == question.name).to_string());
            let choose = press(move || {
                self.cancel();
                self.edit(|draft| *draft = Draft::of(question, draft.store.clone()));
            });
            view! {
                <button type="button" class="button" aria-pressed=is_chosen data-testid=format!("question-{}", question.name) on:click=choose>
                    {question.label}
                </button>
            }
        };
        let body = move || {
            view! {
                <div class="compare-questions" role="group" aria-label="Questions">{QUESTIONS.iter().map(tab).each()}</div>
                <div class="compare-body">{form::show(self)}{rows::show(self)}</div>
            }
        };
        let title = text(move || self.draft.with(|draft| draft.plan.asks().title));
        let body = piece_when(move || self.is_open.get(), move || untrack(body));
        widgets::dialog_with_end(testids::COMPARE_DIALOG, title, body.into_any(), move || {
            self.cancel();
            self.is_open.set(false);
        })
    }

    fn edit(self, edit: impl FnOnce(&mut Draft)) {
        change(self.fault, None);
        self.draft.update(edit);
    }

    fn is_running(self) -> bool {
        self.comparison.with(|it| it.as_ref().is_some_and(|it| !it.finished))
    }

    /// Ends the running comparison, whose task then tells the server.
    fn cancel(self) {
        if untrack(|| self.is_running()) {
            self.presses.update_value(|presses| *presses += 1);
            self.comparison.set(None);
        }
    }

    fn measure(self) {
        let Some(id) = self.shop.connection.id.get_untracked() else { return };
        let Draft { plan, store } = self.draft.get_untracked();
        self.presses.update_value(|presses| *presses += 1);
        let (own, waiting) = (self.presses.get_value(), Comparison { plan, store, ..Comparison::default() });
        self.comparison.set(Some(waiting.clone()));
        spawn_local(async move {
            let is_current = || self.presses.get_value() == own;
            if let Err(failure) = self.follow(&id, &waiting, is_current).await
                && is_current()
            {
                self.comparison.set(Some(Comparison {
                    finished: true,
                    error: Some(failure.detail),
                    ..waiting
                }));
            }
        });
    }

    /// Starts a comparison once the server has no other, and shows its rows until it ends or is cancelled.
    async fn follow(
        self,
        id: &str,
        wanted: &Comparison,
        is_current: impl Fn() -> bool,
    ) -> Result<(), Failure> {
        let mut tries = 1;
        let number = loop {
            match shops::compare(id, &wanted.plan.request(), &wanted.store).await {
                Err(failure) if failure.status == TOO_MANY_REQUESTS && tries < TRIES_MAX => {
                    sleep(TRY_EVERY_MS).await
                }
                started => break started?.id,
            }
            if !is_current() {
                return Ok(());
            }
            tries += 1;
        };
        for _ in 0..POLLS_MAX {
            sleep(POLL_EVERY_MS).await;
            match shops::comparison(id, number).await {
                _ if !is_current() => return shops::cancel_comparison(id, number).await,
                Err(failure) if failure.is_missing() => {
                    return Err(Failure::new("The shop has stopped, and its comparison with it.".into()));
                }
                Err(failure) if failure.is_temporary() && untrack(|| self.shop.connection.is_running()) => {}
                latest => change(self.comparison, Some(latest?)),
            }
            if !untrack(|| self.is_running()) {
                return Ok(());
            }
        }
        Err(Failure::new("The comparison did not end in time.".into()))
    }
}
