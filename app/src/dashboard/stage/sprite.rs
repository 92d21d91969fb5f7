//! Defines the elements that a picture is drawn with. They are plain data, which the server and the browser both draw.

use super::layout::{Area, Both, Point};
use super::picture::{EventChip, Place, StockLine};
use super::sentences::{self, Tone};

/// The style sheet has this many colours for orders.
const HUES: u64 = 6;

/// What a chip stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Chip {
    /// The value of `data-place`.
    pub place: &'static str,
    /// The version of an event; `None` for a request.
    pub version: Option<u8>,
}

/// One element that moves or changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sprite {
    /// The same from one picture to the next.
    pub key: String,
    pub class: String,
    pub text: String,
    pub at: Both<Point>,
    /// The size of a box, the room of a text, or the way from a stroke's tail to its head.
    pub size: Option<Both<Point>>,
    /// The distance from `at`, downwards, in half lines of text.
    pub line: i8,
    /// Where the sprite comes from when it first appears.
    pub origin: Option<Both<Point>>,
    /// The order that the sprite stands for.
    pub order: Option<u64>,
    pub chip: Option<Chip>,
}

impl Sprite {
    /// A sprite that stays in its place, which therefore serves as its key.
    pub fn new(class: &str, text: &str, at: Both<Point>) -> Self {
        Self {
            key: format!("{class}-{}-{}", at.wide.x, at.wide.y),
            class: class.to_owned(),
            text: text.to_owned(),
            at,
            size: None,
            line: 0,
            origin: None,
            order: None,
            chip: None,
        }
    }

    /// Quiet text that begins at a point.
    pub fn note(text: &str, at: Both<Point>) -> Self {
        Self::new("shop-note", text, at)
    }

    /// Text that is centred on a point.
    pub fn label(tone: Tone, text: &str, at: Both<Point>) -> Self {
        Self::new("shop-label", text, at).toned(tone)
    }

    /// A word on a coloured ground.
    pub fn mark(tone: Tone, text: &str, at: Both<Point>) -> Self {
        Self::new("shop-mark", text, at).toned(tone)
    }

    /// A rectangle with a title.
    pub fn boxed(class: &str, title: &str, area: Both<Area>) -> Self {
        Self {
            size: Some(area.size()),
            ..Self::new(class, title, area.corner()).with_class("shop-box", true)
        }
    }

    /// A straight line.
    pub fn stroke(class: &str, tail: Both<Point>, head: Both<Point>) -> Self {
        let way = head.moved((-tail.wide.x, -tail.wide.y), (-tail.narrow.x, -tail.narrow.y));
        Self { size: Some(way), ..Self::new(class, "", tail) }
    }

    /// The chip of an order's request.
    pub fn request(order: u64, place: &'static str, at: Both<Point>) -> Self {
        let sprite = Self::new("shop-chip is-request", &sentences::number_of(order), at).of_order(order);
        Self { key: format!("request-{order}"), chip: Some(Chip { place, version: None }), ..sprite }
    }

    /// The chip of an event.
    pub fn event(event: &EventChip, text: &str, at: Both<Point>) -> Self {
        Self {
            key: format!("event-{}-{}-{}", event.order, event.version, event.copy),
            chip: Some(Chip { place: event.place.name(), version: Some(event.version) }),
            ..Self::new("shop-chip", text, at).of_order(event.order).with_class("is-copy", event.copy > 0)
        }
    }

    pub fn with_class(mut self, class: &str, is_wanted: bool) -> Self {
        if is_wanted {
            self.class = [self.class.as_str(), class].join(" ");
        }
        self
    }

    pub fn toned(self, tone: Tone) -> Self {
        self.with_class("is-good", tone == Tone::Good).with_class("is-bad", tone == Tone::Bad)
    }

    /// Gives the sprite the colour of an order.
    pub fn of_order(self, order: u64) -> Self {
        Self { order: Some(order), ..self.with_class(&format!("hue-{}", order % HUES), true) }
    }

    pub fn coming_from(self, origin: Both<Point>) -> Self {
        Self { origin: Some(origin), ..self }
    }

    pub fn style(&self) -> String {
        let size = self.size.map(Both::size_style).unwrap_or_default();
        format!("{}{size}--lines:{};", self.at.position_style(), self.line)
    }

    /// Whether the user can deliver this event.
    pub fn is_held(&self) -> bool {
        self.chip.is_some_and(|chip| chip.place == Place::Held.name())
    }
}

/// Draws a stock row around a point. `detail` stands beside the amount.
pub fn stock_card(stock: Option<&StockLine>, detail: &str, at: Both<Point>) -> Vec<Sprite> {
    let damage = stock.filter(|stock| stock.has_lost_update).map(|_| sentences::LOST_UPDATE);
    let part = |name: &str, text: &str| {
        Sprite::new(&format!("shop-stock-{name}"), text, at).with_class("is-wrong", damage.is_some())
    };
    let title = sentences::stock(stock.map_or("", |stock| &stock.product));
    let mut sprites = vec![part("row", ""), part("title", &title)];
    if let Some(stock) = stock {
        sprites.extend([part("amount", &sentences::left(stock.row.amount)), part("version", detail)]);
    }
    sprites.extend(damage.map(|damage| part("damage", damage)));
    sprites
}
