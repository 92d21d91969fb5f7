//! Shows the customer's view: a nickname and a button that places a real order.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{CUSTOMER_CHARS_MAX, OrderPlaced, OrderRequest};
use serde::{Deserialize, Serialize};

use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::setup::SHOP_KEY;
use crate::dashboard::state::{LiveStatus, Phase, Shop, ShopConnection, storage};
use crate::dashboard::text::{self, NO_SCRIPT, NO_TEACHER};
use crate::dashboard::{PAGE, banners, sale, session, testids};
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, piece_when, text};
use crate::ui::widgets::Button;

const SHOP: &str = "Shop";
/// The receipt if a reload or a broken connection came before the shop's response.
const NO_RESPONSE: &str = "No response came. Your order may have been placed.";

/// Renders the customer's view.
pub fn page(shop: Shop) -> AnyView {
    let dashboard = move || match shop.connection.named_shop.get() {
        Some(id) => format!("{PAGE}?{SHOP_KEY}={id}"),
        None if session::is_shared() => banners::teacher_address(),
        None => PAGE.to_owned(),
    };
    let intro = move || {
        if shop.connection.phase.get() == Phase::Waiting {
            NO_TEACHER
        } else {
            "Each press places a real order."
        }
    };
    view! {
        <div class="dash-customer" data-testid=testids::DASHBOARD data-phase=text(move || shop.connection.phase.with(Phase::name))>
            <div class="dash-head"><h1>{SHOP}</h1>{banners::badge(shop.connection, shop.status, shop.measurements)}</div>
            <p class="dash-banner dash-no-script">{NO_SCRIPT}</p>
            {banners::gone(shop, false)}
            <p class="quiet">{text(intro)}</p>
            {form(shop.connection, shop.status)}
            {piece_when(move || shop.status.sale.with(Option::is_some), move || sale::board(shop.status, shop.measurements, false.into()))}
            <a href=text(dashboard)>"Watch the dashboard"</a>
        </div>
    }
    .into_any()
}

/// The result of the last order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Receipt {
    shop: String,
    /// The flash sale's product and opening time, if the order was for one. Products' names repeat after a reset.
    ticket: Option<(String, u64)>,
    is_placed: bool,
    sentence: String,
    /// The order, for as long as the page cannot know whether the shop has placed it.
    #[serde(default)]
    unanswered: Option<KeyedOrder>,
}

/// An order with its idempotency key. A retry must repeat both, or the shop would place a second order or refuse it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct KeyedOrder {
    key: String,
    order: OrderRequest,
}

impl Receipt {
    /// This receipt once its request has ended.
    fn after(self, response: Result<OrderPlaced, Failure>) -> Self {
        match response {
            Ok(placed) => {
                let sentence = placed_text(&placed, self.ticket.is_some());
                Self { is_placed: true, sentence, unanswered: None, ..self }
            }
            Err(failure) if failure.status == 0 => self,
            // The order may still be placed, or an earlier request with its key may have been.
            Err(failure) if failure.is_temporary() => Self { sentence: failure.detail, ..self },
            Err(failure) => Self { sentence: failure.detail, unanswered: None, ..self },
        }
    }

    fn store(&self) {
        storage::set(storage::RECEIPT, &serde_json::to_string(self).unwrap_or_default());
    }
}

/// Renders the nickname field, the Buy button and the receipt.
pub fn form(connection: ShopConnection, status: LiveStatus) -> AnyView {
    let nickname = RwSignal::new(storage::get(storage::NICKNAME).unwrap_or_default());
    let (is_busy, last) = (RwSignal::new(false), RwSignal::new(None::<Receipt>));
    let ticket =
        move || status.sale.with(|sale| sale.as_ref().map(|sale| (sale.product.clone(), sale.opens_at_ms)));
    let load =
        move || last.set(storage::get(storage::RECEIPT).and_then(|json| serde_json::from_str(&json).ok()));
    effect(load);
    // Another tab of this browser has bought.
    effect(move || _ = window_event_listener_untyped("storage", move |_| load()));
    let is_current = move |receipt: &Receipt| {
        receipt.ticket == ticket() && Some(&receipt.shop) == connection.id.get().as_ref()
    };
    let receipt = move || last.get().filter(is_current);
    // One ticket each, so that the number of orders is the number of people.
    let has_ticket = move || receipt().is_some_and(|receipt| receipt.is_placed && receipt.ticket.is_some());
    let buy = move || {
        let (Some(id), ticket) = (connection.id.get_untracked(), untrack(ticket)) else { return };
        let name = nickname.get_untracked().trim().to_owned();
        storage::set(storage::NICKNAME, &name);
        let product = ticket.clone().map(|(product, _)| product);
        let request = untrack(receipt).and_then(|receipt| receipt.unanswered).unwrap_or_else(|| KeyedOrder {
            key: browser::random_id(),
            order: OrderRequest { product, customer: (!name.is_empty()).then_some(name) },
        });
        is_busy.set(true);
        let waiting = Receipt {
            shop: id.clone(),
            ticket,
            is_placed: false,
            sentence: NO_RESPONSE.to_owned(),
            unanswered: Some(request.clone()),
        };
        waiting.store();
        spawn_local(async move {
            let receipt = waiting.after(shops::order_once(&id, &request.order, &request.key).await);
            receipt.store();
            last.try_set(Some(receipt));
            is_busy.try_set(false);
        });
    };
    let announced = sale::class_fact(status, "data-awaits-sale");
    let awaits_sale = move || announced.with(Option::is_some) && status.sale.with(Option::is_none);
    let label = text(move || match sale::countdown(status) {
        _ if is_busy.get() => "Paying\u{2026}".to_owned(),
        _ if has_ticket() => "Bought".to_owned(),
        _ if awaits_sale() => "Not open yet".to_owned(),
        0 => text::BUY.to_owned(),
        seconds => seconds.to_string(),
    });
    let is_open = move || connection.is_running() && !awaits_sale() && sale::countdown(status) == 0;
    let can_buy = flag(move || is_open() && !is_busy.get() && !has_ticket());
    let tone = move || if receipt().is_some_and(|receipt| receipt.is_placed) { "good" } else { "bad" };
    view! {
        <div class="dash-buy">
            <label for=testids::NICKNAME>"Nickname"</label>
            <input
                type="text"
                id=testids::NICKNAME
                data-testid=testids::NICKNAME
                autocomplete="nickname"
                maxlength=CUSTOMER_CHARS_MAX.to_string()
                value=nickname.get_untracked()
                disabled=cfg!(feature = "ssr")
                on:input=move |event| nickname.set(event_target_value(&event))
            />
            {Button::changing(testids::BUY, label).primary().enabled(can_buy).on_press(buy)}
            <p role="status" data-testid=testids::RECEIPT data-tone=text(tone)>
                {text(move || receipt().map(|receipt| receipt.sentence).unwrap_or_default())}
            </p>
        </div>
    }
    .into_any()
}

/// The receipt.
fn placed_text(order: &OrderPlaced, is_ticket: bool) -> String {
    if is_ticket {
        format!("You got a ticket: order {}.", order.id)
    } else {
        format!("Order {} placed: {}.", order.id, order.product)
    }
}
