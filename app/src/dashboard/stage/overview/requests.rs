//! Draws the requests in the order service, below the stock row of each.

use model::shop::StepKind;

use crate::parts::shop_stage::layout::{Focus, Plan, REQUEST_LINES, Spot, nth};
use crate::parts::shop_stage::picture::{Picture, Request, StockLine};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::sprite::{Sprite, stock_card};
use crate::words::dashboard::stage::{self as words, Tone};

/// The most stock rows that are drawn, and so the most requests for different products.
pub const STOCK_LINES: usize = 3;
/// With at most this many requests, each gets three lines: a failed attempt, the wait, and the next attempt.
const ROOMY_REQUESTS_MAX: usize = 2;

/// Draws the lines of requests.
struct Lines {
    plan: Plan,
    /// Whether the requests are for several products.
    is_mixed: bool,
    sprites: Vec<Sprite>,
}

pub fn draw(scene: &Scene, plan: Plan, picture: &Picture) -> Vec<Sprite> {
    let (all, stock) = (&picture.requests, &picture.tables.stock);
    let room = if stock.len() > STOCK_LINES { STOCK_LINES } else { REQUEST_LINES };
    let shown = &all[all.len().saturating_sub(room)..];
    if plan.focus == Focus::Delivery {
        return shown.iter().enumerate().map(|(line, request)| chip(plan, request, line)).collect();
    }
    let is_ordered =
        |line: &&StockLine| shown.is_empty() || shown.iter().any(|request| request.product == line.product);
    let sprites = stock_rows(plan, &stock.iter().filter(is_ordered).collect::<Vec<_>>());
    let mut lines =
        Lines { plan, is_mixed: shown.iter().any(|request| request.product != shown[0].product), sprites };
    let count = scene.order_count().max(scene.traces.len() as u64);
    for (index, request) in shown.iter().enumerate() {
        if count <= ROOMY_REQUESTS_MAX as u64 {
            lines.roomy(request, index * REQUEST_LINES / ROOMY_REQUESTS_MAX);
        } else {
            lines.compact(request, index);
        }
    }
    let undrawn = count - scene.traces.len().min(room) as u64;
    if undrawn > 0 && !shown.is_empty() {
        lines.sprites.push(Sprite::note(&words::more(undrawn), plan.point(Spot::MoreRequests)));
    }
    lines.sprites
}

fn stock_rows(plan: Plan, rows: &[&StockLine]) -> Vec<Sprite> {
    let at = plan.point(Spot::StockRow);
    if rows.len() <= 1 {
        let version = rows.first().map(|only| words::version(only.row.version));
        return stock_card(rows.first().copied(), &version.unwrap_or_default(), at);
    }
    let mut sprites = vec![Sprite::new("shop-stock-row", "", at)];
    for (index, line) in rows.iter().enumerate() {
        let down = 16 * nth(index, STOCK_LINES) - 8 * nth(rows.len() - 1, STOCK_LINES);
        let text = words::stock_line(&line.product, line.row.amount);
        let sprite = Sprite::new("shop-stock-line", &text, at.moved((0, down), (0, down)));
        sprites.push(sprite.with_class("is-wrong", line.has_lost_update));
    }
    sprites
}

fn chip(plan: Plan, request: &Request, line: usize) -> Sprite {
    let (place, spot) =
        if request.is_writing { ("stock", Spot::AtStockRow) } else { ("service", Spot::Request(line)) };
    // A repeated request has no number of its own, unless it becomes an order.
    let shown = request.repeats.filter(|_| !request.is_second_order).unwrap_or(request.order);
    Sprite { key: format!("request-{}", request.order), ..Sprite::request(shown, place, plan.point(spot)) }
        .with_class("is-copy", request.repeats.is_some())
        .coming_from(plan.point(Spot::Customer(line)))
}

impl Lines {
    fn mark(&mut self, tone: Tone, text: &str, line: usize) {
        self.sprites.push(
            Sprite::mark(tone, text, self.plan.point(Spot::RequestMark(line))).with_class("is-right", true),
        );
    }

    fn outcome(&mut self, request: &Request, line: usize) {
        let (tone, text) = match request.last {
            _ if request.has_overwritten => (Tone::Bad, words::OVERWRITES),
            _ if request.is_second_order => (Tone::Bad, words::SECOND_ORDER),
            StepKind::Committed | StepKind::ResponseLost => (Tone::Good, words::COMMITS),
            StepKind::Replayed => (Tone::Good, words::REPLAYED),
            StepKind::Conflict => (Tone::Bad, words::CONFLICT),
            StepKind::Waited => (Tone::Plain, words::WAITS_FOR_LOCK),
            StepKind::Queued if request.ahead > 0 => (Tone::Plain, words::WAITS),
            StepKind::Paused => (Tone::Plain, words::PAUSED),
            StepKind::Declined => (Tone::Plain, words::DECLINED),
            StepKind::SoldOut => (Tone::Plain, words::SOLD_OUT),
            StepKind::Failed => (Tone::Bad, words::FAILED),
            _ => return,
        };
        self.mark(tone, text, line);
    }

    fn note(&mut self, request: &Request, line: usize) {
        let text = match request.read {
            _ if request.repeats.is_some() => words::SAME_KEY.to_owned(),
            _ if self.is_mixed => request.product.clone(),
            Some(row) if request.has_waited => words::waited(row.version),
            Some(row) => words::read(row.version),
            None => return,
        };
        self.sprites.push(Sprite::note(&text, self.plan.point(Spot::RequestNote(line))));
    }

    fn roomy(&mut self, request: &Request, first_line: usize) {
        let (plan, mut line) = (self.plan, first_line);
        if request.retries > 0 && request.has_conflicted && !request.has_waited {
            self.note(&Request { read: request.stale_read, ..request.clone() }, line);
            self.mark(Tone::Bad, words::CONFLICT, line);
            self.sprites.extend([
                Sprite::new(
                    "shop-chip is-request is-ghost",
                    &words::number_of(request.order),
                    plan.point(Spot::Request(line)),
                ),
                Sprite::new("shop-retry-arrow", "", plan.point(Spot::Request(line + 1))),
                Sprite::new(
                    "shop-note is-retry",
                    &words::retry(request.wait_ms),
                    plan.point(Spot::RequestNote(line + 1)),
                ),
            ]);
            line += 2;
        }
        self.sprites.push(chip(plan, request, line));
        self.note(request, line);
        self.outcome(request, line);
        if request.last == StepKind::ResponseLost {
            self.mark(Tone::Bad, words::RESPONSE_LOST, first_line + 1);
        }
    }

    fn compact(&mut self, request: &Request, line: usize) {
        self.sprites.push(chip(self.plan, request, line));
        if request.retries > 0 && !request.has_waited && !self.is_mixed {
            let at = self.plan.point(Spot::RequestNote(line));
            self.sprites.push(Sprite::new(
                "shop-note is-retry has-sign",
                &words::retries(request.retries),
                at,
            ));
        } else {
            self.note(request, line);
        }
        self.outcome(request, line);
    }
}
