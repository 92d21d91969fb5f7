//! Shows the home page's live shop: the flow under random faults, the switch Inbox, and the orders that shipped twice.
//!
//! The shop runs only while a visitor looks at it. It becomes theirs when they open it on the dashboard.

use std::time::Duration;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{AnomalyKind, Protection, Traffic};

use super::switches;
use crate::client::shops;
use crate::dashboard::setup::{PageRequest, Setup};
use crate::dashboard::stage::change;
use crate::dashboard::stage::flow::{self, Host};
use crate::dashboard::state::{Phase, Shop, storage};
use crate::dashboard::{PAGE, session};
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, text};
use crate::routes::address::encode;
use crate::ui::units::count;
use crate::ui::widgets::Button;

/// The shop stops after this long without a sign of the visitor.
const IDLE_AFTER: Duration = Duration::from_secs(90);
/// The pause before a server that does not answer is asked again.
const RETRY_MS: u32 = 2_000;
const SIGNS_OF_LIFE: [&str; 5] = ["pointermove", "pointerdown", "keydown", "scroll", "visibilitychange"];
const PICTURE: &str =
    "Real orders and their events move through an outbox, a broker and four consumers, to the tables.";

/// Renders the main button, the switch with its count, and the flow.
pub fn show() -> AnyView {
    let setup = Setup { traffic: Traffic { random_faults: true, ..Traffic::DEFAULT }, ..Setup::default() };
    let shop = Shop::new(&PageRequest { setup, ..PageRequest::default() });
    let Shop { connection, status, measurements, commands, .. } = shop;
    let (is_paused, is_watched) = (RwSignal::new(false), is_watched());
    run_while(shop, Memo::new(move |_| is_watched.get() && !is_paused.get()));
    let twice = move || measurements.damage.get().count(&[AnomalyKind::DoubleShipments]);
    let sentence = move || match (connection.phase.get(), status.is_on(Protection::Dedup), twice()) {
        (Phase::Waiting, ..) => "Paused. A new shop starts when you go on.",
        (_, true, 0) => "Some events arrive twice. Switch the inbox off, and see what it prevents.",
        (_, true, _) => "The inbox drops the copies again. The parcels that were sent stay sent.",
        (_, false, 0) => "Watch the table of shipments.",
        (_, false, _) => "Each copy now ships its order again. Switch the inbox on to stop that.",
    };
    let host = Host {
        is_shown: true.into(),
        is_paused: Signal::derive(move || connection.phase.get() != Phase::Live),
        follow: Callback::new(drop),
        flip: Callback::new(drop),
        open: Callback::new(drop),
    };
    let address = move || [PAGE, &encode(&status.setup.get().pairs())].concat();
    let label = text(move || match connection.phase.get() {
        Phase::Waiting | Phase::Gone(_) => "Open a new shop",
        _ => "Open this shop",
    });
    let pause = Button::changing("home-pause", text(move || if is_paused.get() { "Go on" } else { "Pause" }));
    view! {
        <a class="button primary home-open" href=text(address) data-testid=crate::testids::OPEN_DASHBOARD on:click=move |event| keep(shop, &event, untrack(address))>
            {label}
        </a>
        <section class="home-shop panel" aria-label="A live shop" data-testid="home-shop" data-phase=text(move || connection.phase.with(Phase::name))>
            <div class="home-try" class:is-damaged=flag(move || twice() > 0)>
                {switches::switch(status, measurements, commands, Protection::Dedup)}
                <b data-testid="damage-duplicates" data-count=text(move || twice().to_string())>
                    {text(move || format!("{} shipped twice", count(twice(), "order", "orders")))}
                </b>
                <p role="status" data-testid="home-sentence">{text(move || connection.problem.get().unwrap_or_else(|| sentence().to_owned()))}</p>
                {pause.class("link-button").on_press(move || is_paused.update(|it| *it = !*it))}
            </div>
            <div role="img" aria-label=PICTURE>
                <div inert>{flow::picture(shop.flow, host, text(move || twice().to_string()))}</div>
            </div>
            <p class="quiet">"Live on this server: every mark is a real order or event, on SQLite. The faults are injected."</p>
        </section>
    }
    .into_any()
}

/// Whether the page is visible, and its visitor was active lately.
fn is_watched() -> RwSignal<bool> {
    let (is_watched, timer) = (RwSignal::new(false), StoredValue::new(None::<TimeoutHandle>));
    let notice = move || {
        change(is_watched, !document().hidden());
        timer.get_value().inspect(TimeoutHandle::clear);
        timer.set_value(set_timeout_with_handle(move || is_watched.set(false), IDLE_AFTER).ok());
    };
    effect(move || {
        untrack(notice);
        for event in SIGNS_OF_LIFE {
            let _ = window_event_listener_untyped(event, move |_| notice());
        }
    });
    is_watched
}

/// Starts a shop whenever one is wanted. The server stops it once its feed is closed.
fn run_while(shop: Shop, is_wanted: Memo<bool>) {
    let (connection, has_run) = (shop.connection, StoredValue::new(false));
    let start = move || {
        connection.leave();
        connection.begin_start();
        has_run.set_value(false);
        let (generation, setup) = (connection.generation(), shop.status.setup.get_untracked());
        spawn_local(async move {
            while connection.generation() == generation {
                match shops::create_preview(&setup.settings()).await {
                    _ if connection.generation() != generation => {}
                    Ok(status) => {
                        connection.dismiss_problem();
                        return session::follow(shop, status, true).await;
                    }
                    // The server may be restarting. An idle visitor ends the wait.
                    Err(failure) if failure.status == 0 => {
                        connection.report_problem(failure.detail);
                        browser::sleep(RETRY_MS).await;
                    }
                    Err(failure) => return connection.end(failure.detail),
                }
            }
        });
    };
    effect(move || if is_wanted.get() { untrack(start) } else { connection.leave() });
    effect(move || match connection.phase.get() {
        Phase::Live => has_run.set_value(true),
        // The server has restarted.
        Phase::Gone(_) if has_run.get_value() => untrack(start),
        // Websockets do not get through.
        Phase::Reconnecting if !has_run.get_value() => {
            connection.leave();
            connection.end(String::new());
        }
        _ => {}
    });
}

/// Makes the shop this tab's, and opens it. If it has stopped, the address starts a new shop with the same settings.
fn keep(shop: Shop, event: &web_sys::MouseEvent, address: String) {
    if event.ctrl_key() || event.meta_key() || event.shift_key() {
        return;
    }
    event.prevent_default();
    let running =
        if untrack(|| shop.connection.is_running()) { shop.connection.id.get_untracked() } else { None };
    spawn_local(async move {
        // The tab's older shop is given up in any case, or the address would overwrite its settings.
        browser::remove_text(storage::SHOP);
        browser::remove_from_tab(storage::TAB_SHOP);
        if let Some(id) = running
            && shops::keep(&id).await.is_ok()
        {
            storage::set(storage::SHOP, &id);
            browser::save_in_tab(storage::TAB_SHOP, &id);
        }
        browser::navigate(&address);
    });
}
