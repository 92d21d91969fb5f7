//! Draws the shapes of which all close-ups are composed: box, lane, gate, table and trail, with their chips and labels.

use super::grid::{Cell, Row};
use crate::dashboard::stage::labels::REPAIRED;
use crate::dashboard::stage::layout::{Both, Point};
use crate::dashboard::stage::picture::{EventChip, StockLine};
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

/// The stock row with which the shop begins a scene. A browser test compares it with a played one.
const STARTING_PRODUCT: &str = "console";
const STARTING_AMOUNT: i64 = 10;

/// A close-up that is being drawn.
#[derive(Default)]
pub struct Sheet {
    pub sprites: Vec<Sprite>,
}

impl Sheet {
    /// Adds a sprite on a cell's line of text, no wider than the cell.
    pub fn put(&mut self, cell: Cell, sprite: Sprite) {
        self.sprites.push(Sprite { size: Some(cell.frame().size()), line: cell.line, ..sprite });
    }

    fn text(&mut self, cell: Cell, class: &str, tone: Tone, text: &str) {
        let sprite = Sprite::new(class, text, cell.centre()).toned(tone);
        self.put(cell, Sprite { key: format!("{}-{}", sprite.key, cell.line), ..sprite });
    }

    /// A box for a process, such as a server or a consumer.
    pub fn part(&mut self, cell: Cell, title: &str) {
        self.sprites.push(Sprite::boxed("is-part", "", cell.frame()));
        // The title is a sprite of its own, so that trails pass behind it.
        self.put(cell, Sprite::new("shop-title", title, cell.frame().corner()));
    }

    /// A box in which orders or events queue.
    pub fn lane(&mut self, cell: Cell, tone: Tone, title: &str) {
        self.sprites.push(Sprite::boxed("is-lane", title, cell.frame()).toned(tone));
    }

    pub fn table(&mut self, cell: Cell, tone: Tone, name: &str) {
        self.sprites.push(Sprite::boxed("is-table", name, cell.frame()).toned(tone));
    }

    /// A table's row that belongs to an order.
    pub fn row(&mut self, cell: Cell, key: String, order: u64, text: &str, is_wrong: bool) {
        let row =
            Sprite::new("shop-row", text, cell.centre()).of_order(order).with_class("is-wrong", is_wrong);
        self.put(cell, Sprite { key, ..row });
    }

    /// The table `stock` with one product's amount. `damage` turns it red.
    pub fn stock(&mut self, cell: Cell, stock: Option<&StockLine>, detail: &str, damage: Option<&str>) {
        let tone = if damage.is_some() { Tone::Bad } else { Tone::Plain };
        self.table(cell, tone, &sentences::stock(stock.map_or("", |stock| &stock.product)));
        if let Some(stock) = stock {
            self.text(cell.above(), "shop-amount", tone, &sentences::left(stock.row.amount));
            self.note(cell, Tone::Plain, detail);
        }
        if let Some(damage) = damage {
            self.mark(cell.below(), tone, damage);
        }
    }

    /// The table `stock` of an unplayed scene.
    pub fn starting_stock(&mut self, cell: Cell) {
        self.table(cell, Tone::Plain, &sentences::stock(STARTING_PRODUCT));
        self.text(cell.above(), "shop-amount", Tone::Plain, &sentences::left(STARTING_AMOUNT));
        self.note(cell, Tone::Plain, "at the start");
    }

    /// The table `stock` with the amount that a repair has written.
    pub fn repaired_stock(&mut self, cell: Cell, product: &str, amount: i64, detail: &str) {
        self.table(cell, Tone::Good, &sentences::stock(product));
        self.text(cell.above(), "shop-amount", Tone::Good, &sentences::left(amount));
        self.note(cell, Tone::Plain, detail);
        self.repaired(cell.below());
    }

    /// The mark beside a row that a repair has written.
    pub fn repaired(&mut self, cell: Cell) {
        self.mark(cell, Tone::Good, REPAIRED);
    }

    /// The note in a table with which a scene begins empty.
    pub fn no_rows(&mut self, cell: Cell) {
        self.note(cell, Tone::Plain, "no rows yet");
    }

    /// A step of an unplayed scene.
    pub fn planned(&mut self, cell: Cell, text: &str) {
        self.text(cell, "shop-station is-planned", Tone::Plain, text);
    }

    /// The steps of an unplayed scene, on a dashed trail from the first of them to `head`.
    pub fn plan(&mut self, steps: &[(Cell, &str)], head: Both<Point>) {
        if let Some((first, _)) = steps.first() {
            self.dashed_trail(Tone::Plain, first.centre(), head);
        }
        for (cell, text) in steps {
            self.planned(*cell, text);
        }
    }

    /// A protection, as a bar across the trails that it guards. One that is switched off is only dotted.
    pub fn gate(&mut self, cell: Cell, first_trail: Row, is_on: bool, name: &str) {
        let tone = if is_on { Tone::Good } else { Tone::Plain };
        self.sprites.extend([
            Sprite::stroke("shop-bar", cell.below_title(), cell.bottom()).toned(tone),
            Sprite::label(tone, name, cell.gate_name(first_trail)).with_class("is-gate-name", true),
        ]);
    }

    /// An arrow along a row or a column, for the way that a chip has come.
    pub fn trail(&mut self, tone: Tone, tail: Both<Point>, head: Both<Point>) {
        self.sprites.push(Sprite::stroke("shop-trail", tail, head).toned(tone));
    }

    /// The trail of a retry, a copy or a response.
    pub fn dashed_trail(&mut self, tone: Tone, tail: Both<Point>, head: Both<Point>) {
        self.sprites.push(Sprite::stroke("shop-trail is-dashed", tail, head).toned(tone));
    }

    /// An outcome or a wait, on a coloured ground.
    pub fn mark(&mut self, cell: Cell, tone: Tone, text: &str) {
        self.text(cell, "shop-mark", tone, text);
    }

    /// An ordinary step or a small process on a trail.
    pub fn station(&mut self, cell: Cell, text: &str) {
        self.text(cell, "shop-station", Tone::Plain, text);
    }

    pub fn note(&mut self, cell: Cell, tone: Tone, text: &str) {
        self.text(cell, "shop-label", tone, text);
    }

    /// The chip of a request. `place` is its `data-place`.
    pub fn request(&mut self, cell: Cell, order: u64, place: &'static str, text: &str) {
        let chip = Sprite::request(order, place, cell.centre()).coming_from(cell.entry());
        self.put(cell, Sprite { text: text.to_owned(), ..chip });
    }

    /// The chip of an event.
    pub fn event(&mut self, cell: Cell, chip: &EventChip, text: &str) {
        self.put(cell, Sprite::event(chip, text, cell.centre()));
    }

    /// The outline that a chip leaves where it has been.
    pub fn imprint(&mut self, cell: Cell, order: u64, text: &str) {
        let sprite = Sprite::new("shop-chip is-imprint", text, cell.centre()).of_order(order);
        self.put(cell, Sprite { key: format!("{}-{}", sprite.key, cell.line), ..sprite });
    }
}
