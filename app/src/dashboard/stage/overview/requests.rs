//! Draws the requests in the order service, below the stock row of each.

use model::shop::StepKind;

use crate::dashboard::stage::layout::{Focus, Plan, REQUEST_LINES, Spot, nth};
use crate::dashboard::stage::picture::{Picture, Request, StockLine};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::{Sprite, stock_card};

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
        lines.sprites.push(Sprite::note(&sentences::more(undrawn), plan.point(Spot::MoreRequests)));
    }
    lines.sprites
}

fn stock_rows(plan: Plan, rows: &[&StockLine]) -> Vec<Sprite> {
    let at = plan.point(Spot::StockRow);
    if rows.len() <= 1 {
        let version = rows.first().map(|only| sentences::version(only.row.version));
        return stock_card(rows.first().copied(), &version.unwrap_or_default(), at);
    }
    let mut sprites = vec![Sprite::new("shop-stock-row", "", at)];
    for (index, line) in rows.iter().enumerate() {
        let down = 16 * nth(index, STOCK_LINES) - 8 * nth(rows.len() - 1, STOCK_LINES);
        let text = stock_line(&line.product, line.row.amount);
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
            _ if request.has_overwritten => (Tone::Bad, sentences::OVERWRITES),
            _ if request.is_second_order => (Tone::Bad, "second order"),
            StepKind::Committed | StepKind::ResponseLost => (Tone::Good, sentences::COMMITS),
            StepKind::Replayed => (Tone::Good, "replayed"),
            StepKind::Conflict => (Tone::Bad, sentences::CONFLICT),
            StepKind::Waited => (Tone::Plain, sentences::WAITS_FOR_LOCK),
            StepKind::Queued if request.ahead > 0 => (Tone::Plain, sentences::WAITS),
            StepKind::Paused => (Tone::Plain, sentences::PAUSED),
            StepKind::Declined => (Tone::Plain, sentences::DECLINED),
            StepKind::SoldOut => (Tone::Plain, sentences::SOLD_OUT),
            StepKind::Failed => (Tone::Bad, sentences::FAILED),
            _ => return,
        };
        self.mark(tone, text, line);
    }

    fn note(&mut self, request: &Request, line: usize) {
        let text = match request.read {
            _ if request.repeats.is_some() => "same key".to_owned(),
            _ if self.is_mixed => request.product.clone(),
            Some(row) if request.has_waited => waited(row.version),
            Some(row) => read_text(row.version),
            None => return,
        };
        self.sprites.push(Sprite::note(&text, self.plan.point(Spot::RequestNote(line))));
    }

    fn roomy(&mut self, request: &Request, first_line: usize) {
        let (plan, mut line) = (self.plan, first_line);
        if request.retries > 0 && request.has_conflicted && !request.has_waited {
            self.note(&Request { read: request.stale_read, ..request.clone() }, line);
            self.mark(Tone::Bad, sentences::CONFLICT, line);
            self.sprites.extend([
                Sprite::new(
                    "shop-chip is-request is-ghost",
                    &sentences::number_of(request.order),
                    plan.point(Spot::Request(line)),
                ),
                Sprite::new("shop-retry-arrow", "", plan.point(Spot::Request(line + 1))),
                Sprite::new(
                    "shop-note is-retry",
                    &retry(request.wait_ms),
                    plan.point(Spot::RequestNote(line + 1)),
                ),
            ]);
            line += 2;
        }
        self.sprites.push(chip(plan, request, line));
        self.note(request, line);
        self.outcome(request, line);
        if request.last == StepKind::ResponseLost {
            self.mark(Tone::Bad, sentences::RESPONSE_LOST, first_line + 1);
        }
    }

    fn compact(&mut self, request: &Request, line: usize) {
        self.sprites.push(chip(self.plan, request, line));
        if request.retries > 0 && !request.has_waited && !self.is_mixed {
            let at = self.plan.point(Spot::RequestNote(line));
            self.sprites.push(Sprite::new(
                "shop-note is-retry has-sign",
                &sentences::retries(request.retries),
                at,
            ));
        } else {
            self.note(request, line);
        }
        self.outcome(request, line);
    }
}

/// One of several stock rows.
fn stock_line(product: &str, amount: i64) -> String {
    format!("{product}: {}", sentences::left(amount))
}

/// The stock version that a request has read.
fn read_text(version: i64) -> String {
    format!("read v{version}")
}

/// The same for a request that has waited for a lock.
fn waited(version: i64) -> String {
    format!("waited, v{version}")
}

/// The wait before a retry.
fn retry(wait_ms: u32) -> String {
    format!("retry after {wait_ms} ms")
}
