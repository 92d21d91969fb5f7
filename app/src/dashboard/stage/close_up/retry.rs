//! Draws a request whose response is lost, and its retry, which places a second order or finds its key.

use model::shop::{Protection, StepKind};
use model::spec::names::ORDERS;

use super::grid::{Grid, Size};
use super::shapes::Sheet;
use super::{CloseUp, select_requests};
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::Picture;
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

const REQUEST: &str = "request";

pub const RETRY: CloseUp =
    CloseUp { zones: &[Zone::Customers, Zone::Service], select: select_requests, draw };

/// The table of the idempotency keys.
const REQUESTS: &str = "requests";

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, has_keys) = (Sheet::default(), scene.protections.is_on(Protection::Requests));
    let [customer, network, service, _, tables] = Grid::WHOLE.columns([
        Size::CHIP.titled(),
        Size::LABEL,
        Size::LABEL.titled(),
        Size::ARROW,
        Size::TABLE.titled(),
    ]);
    let [first, lost, _, second, answered] =
        Grid::WHOLE.rows([Size::TRAIL.titled(), Size::LINE, Size::GAP, Size::TRAIL.titled(), Size::LINE]);
    let attempts = [(first, lost), (second, answered)];
    sheet.part(customer.at(first.to(answered)), "customer");
    sheet.part(service.at(first.to(answered)), labels::SERVICE);
    // A switch between the two requests can let the retry through, whose row then needs the room.
    let shows_keys = has_keys && picture.sold() < attempts.len();
    sheet.table(tables.at(first.to(if shows_keys { lost } else { answered })), Tone::Plain, ORDERS);
    if shows_keys {
        sheet.table(tables.at(second.to(answered)), Tone::Good, REQUESTS);
        if let Some(placed) = picture.requests.first().filter(|request| request.wrote.is_some()) {
            sheet.row(tables.at(second), REQUESTS.to_owned(), placed.order, &stored_key(placed.order), false);
        }
    }
    if scene.is_unplayed(picture) {
        sheet.plan(&[(customer.at(first), REQUEST)], service.at(first).centre());
        sheet.plan(&[(service.at(lost), "response")], network.at(lost).centre());
        sheet.mark(network.at(lost), Tone::Plain, "will be lost");
        sheet.plan(&[(customer.at(second), sentences::RETRY)], service.at(second).centre());
        sheet.no_rows(tables.at(first));
        if shows_keys {
            sheet.no_rows(tables.at(second));
        }
    }
    for (request, (row, back)) in picture.requests.iter().zip(attempts) {
        let (start, inside, stored) = (customer.at(row), service.at(row), tables.at(row));
        // A repeated request has no number of its own, unless it becomes an order.
        let order = request.repeats.filter(|_| !request.is_second_order).unwrap_or(request.order);
        let is_retry = request.repeats.is_some();
        let chip = Sprite::request(order, "service", start.centre()).with_class("is-copy", is_retry);
        let text = if is_retry { sentences::RETRY } else { REQUEST }.to_owned();
        sheet.put(start, Sprite { key: format!("request-{}", request.order), text, ..chip });
        sheet.station(network.at(row), &purchase(&request.product, is_retry));

        let (tone, outcome) = match request.last {
            StepKind::Replayed => (Tone::Good, "key is known"),
            _ if request.is_second_order => (Tone::Bad, "key ignored: second order"),
            _ if request.wrote.is_some() => {
                (Tone::Good, if has_keys { "commits with its key" } else { sentences::COMMITS })
            }
            last => {
                sheet.trail(Tone::Plain, start.centre(), inside.entry());
                if request.has_ended() {
                    sheet.mark(inside, Tone::Plain, labels::refusal(last));
                }
                continue;
            }
        };
        sheet.trail(tone, start.centre(), stored.entry());
        sheet.mark(inside, tone, outcome);
        if request.wrote.is_some() {
            let text = labels::order_for(order, &request.product);
            sheet.row(stored, format!("order-{order}"), order, &text, request.is_second_order);
        }
        let response = network.at(back);
        if request.last == StepKind::ResponseLost {
            sheet.dashed_trail(Tone::Bad, service.at(back).centre(), response.centre());
            sheet.mark(response, Tone::Bad, sentences::RESPONSE_LOST);
        } else if is_retry {
            sheet.dashed_trail(Tone::Plain, service.at(back).centre(), response.entry());
            sheet.station(response, &response_text(order));
        }
    }
    sheet.sprites
}

/// A request on its way to the service. It has a key whether or not the service checks keys.
fn purchase(product: &str, is_retry: bool) -> String {
    format!("1 {product}, {} key", if is_retry { "same" } else { "new" })
}

/// The response that reaches a customer.
fn response_text(order: u64) -> String {
    format!("response: #{order}")
}

/// The row of an idempotency key.
fn stored_key(order: u64) -> String {
    format!("key of #{order}")
}
