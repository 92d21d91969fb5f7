//! Places the chips, labels and rows of a picture. The result is plain data, which the server and the browser both draw.

use lab::shop::{Process, Routing, StepKind};

use super::layout::{Layout, Point, REQUEST_LINES, Spot, TABLE_ROWS, point_style};
use super::moments::is_stalling;
use super::picture::{EventChip, Picture, Place, Request, Tables};
use super::scene::{Scene, Subject};
use crate::words::dashboard::stage as words;

/// The style sheet has this many colours for orders.
const HUES: u64 = 6;
/// With at most this many requests, each gets three lines: a failed attempt, the wait, and the next attempt.
const ROOMY_REQUESTS_MAX: usize = 2;

/// The looks of a sprite, as its class.
const GOOD: &str = "shop-mark is-good";
const BAD: &str = "shop-mark is-bad";
const WAITING: &str = "shop-mark is-waiting";
const NOTE: &str = "shop-note";
const RETRY: &str = "shop-note is-retry";

/// One element that moves or changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sprite {
    /// The same from one picture to the next.
    pub key: String,
    pub class: String,
    pub text: String,
    /// In the wide and in the narrow layout.
    pub at: [Point; 2],
    /// Where it comes from when it first appears.
    pub origin: Option<[Point; 2]>,
    /// The order that it stands for.
    pub order: Option<u64>,
    /// For a chip, its place and for an event its version.
    pub chip: Option<(&'static str, Option<u8>)>,
}

fn points(spot: Spot) -> [Point; 2] {
    Layout::BOTH.map(|layout| layout.point(spot))
}

impl Sprite {
    fn new(key: String, class: &str, text: impl Into<String>, spot: Spot) -> Self {
        Self {
            key,
            class: class.to_owned(),
            text: text.into(),
            at: points(spot),
            origin: None,
            order: None,
            chip: None,
        }
    }

    fn with_class(mut self, class: &str, is_wanted: bool) -> Self {
        if is_wanted {
            self.class = [self.class.as_str(), class].join(" ");
        }
        self
    }

    /// Gives it the colour of an order.
    fn of_order(self, order: u64) -> Self {
        Self { order: Some(order), ..self.with_class(&format!("hue-{}", order % HUES), true) }
    }

    fn beside(mut self, is_below: bool) -> Self {
        for (point, layout) in self.at.iter_mut().zip(Layout::BOTH) {
            let (right, down) = layout.label_offset(is_below);
            *point = (point.0 + right, point.1 + down);
        }
        self
    }

    pub fn style(&self) -> String {
        point_style(self.at)
    }

    /// The order and version of an event that the user can deliver.
    pub fn held(&self) -> Option<(u64, u8)> {
        let (_, version) = self.chip.filter(|(place, _)| *place == Place::Held.name())?;
        self.order.zip(version)
    }
}

/// The sprites of one picture of a scene.
pub fn sprites(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let mut sprites = Vec::new();
    stock(&picture.tables, &mut sprites);
    let shown = &picture.requests[picture.requests.len().saturating_sub(REQUEST_LINES)..];
    let is_roomy = shown.len().max(scene.traces.len()) <= ROOMY_REQUESTS_MAX
        && scene.order_count <= ROOMY_REQUESTS_MAX as u64;
    for (index, request) in shown.iter().enumerate() {
        // Its version is not that of the row on the stage.
        let other_product = Request { read: None, ..request.clone() };
        let request = if request.product == picture.tables.product { request } else { &other_product };
        if is_roomy {
            roomy_request(request, index * REQUEST_LINES / ROOMY_REQUESTS_MAX, &mut sprites);
        } else {
            compact_request(request, index, &mut sprites);
        }
    }
    // In manual mode, what a gate stopped before the last switch would contradict that gate.
    let is_cleared = |chip: &&EventChip| {
        scene.subject == Subject::Manual
            && chip.since_seq <= scene.played_seq
            && matches!(chip.place, Place::Dropped(_) | Place::Ignored(_))
    };
    for chip in picture.events.iter().filter(|chip| !is_cleared(chip)) {
        event(scene, picture, chip, &mut sprites);
    }
    rows(scene, &picture.tables, &mut sprites);
    if let Some((process, consumer)) = picture.crashed {
        let spot = match process {
            Process::Service => Spot::ServiceExit,
            Process::Relay => Spot::Relay,
            Process::Consumer => Spot::Consumer(consumer),
        };
        let mark = Sprite::new("crash".into(), BAD, words::CRASH, spot);
        sprites.push(if process == Process::Service { mark } else { mark.beside(false) });
    }
    sprites
}

fn stock(tables: &Tables, sprites: &mut Vec<Sprite>) {
    let part = |name: &str, text: String| {
        let sprite = Sprite::new(name.to_owned(), &format!("shop-stock-{name}"), text, Spot::StockRow);
        sprite.with_class("is-wrong", tables.has_lost_update)
    };
    sprites.push(part("row", String::new()));
    sprites.push(part("title", words::stock(&tables.product)));
    if let Some(row) = tables.stock {
        sprites.push(part("amount", words::left(row.amount)));
        sprites.push(part("version", words::version(row.version)));
    }
    if tables.has_lost_update {
        sprites.push(part("damage", words::LOST_UPDATE.to_owned()));
    }
}

fn request_chip(request: &Request, line: usize) -> Sprite {
    let (place, spot) =
        if request.is_writing { ("stock", Spot::AtStockRow) } else { ("service", Spot::Request(line)) };
    // A repeated request has no number of its own, unless it becomes an order.
    let shown = request.repeats.filter(|_| !request.is_second_order).unwrap_or(request.order);
    let chip = Sprite::new(
        format!("request-{}", request.order),
        "shop-chip is-request",
        words::number_of(shown),
        spot,
    );
    let chip = chip.of_order(shown).with_class("is-copy", request.repeats.is_some());
    Sprite { origin: Some(points(Spot::Customer(line))), chip: Some((place, None)), ..chip }
}

fn request_mark(request: &Request, line: usize) -> Option<Sprite> {
    let (class, text) = match request.last {
        StepKind::Committed if request.has_overwritten => (BAD, words::OVERWRITES),
        StepKind::Committed if request.is_second_order => (BAD, words::SECOND_ORDER),
        StepKind::Committed | StepKind::ResponseLost => (GOOD, words::COMMITS),
        StepKind::Replayed => (GOOD, words::REPLAYED),
        StepKind::Conflict => (BAD, words::CONFLICT),
        StepKind::Waited => (WAITING, words::WAITS),
        StepKind::SoldOut => (WAITING, words::SOLD_OUT),
        StepKind::Failed => (BAD, words::FAILED),
        _ => return None,
    };
    let key = format!("mark-{}-{}", request.order, text.len());
    Some(Sprite::new(key, class, text, Spot::RequestMark(line)).with_class("is-right", true))
}

fn request_note(request: &Request, line: usize) -> Option<Sprite> {
    let text = match request.repeats {
        Some(_) => words::SAME_KEY.to_owned(),
        None if request.has_waited => words::waited(request.read?),
        None => words::read(request.read?),
    };
    Some(Sprite::new(format!("note-{}-{line}", request.order), NOTE, text, Spot::RequestNote(line)))
}

fn roomy_request(request: &Request, first_line: usize, sprites: &mut Vec<Sprite>) {
    let (order, mut line) = (request.order, first_line);
    let key = |name: &str| format!("{name}-{order}");
    if request.retries > 0 && request.has_conflicted && !request.has_waited {
        let failed = Request { last: StepKind::Conflict, read: request.stale_read, ..request.clone() };
        sprites.push(Sprite::new(
            key("ghost"),
            "shop-chip is-request is-ghost",
            words::number_of(order),
            Spot::Request(line),
        ));
        sprites.extend(request_note(&failed, line));
        sprites.extend(request_mark(&failed, line).map(|mark| Sprite { key: key("failed"), ..mark }));
        sprites.push(Sprite::new(key("arrow"), "shop-retry-arrow", "", Spot::Request(line + 1)));
        sprites.push(Sprite::new(
            key("retry"),
            RETRY,
            words::retry(request.wait_ms),
            Spot::RequestNote(line + 1),
        ));
        line += 2;
    }
    sprites.push(request_chip(request, line));
    sprites.extend(request_note(request, line));
    sprites.extend(request_mark(request, line));
    if request.last == StepKind::ResponseLost && line == first_line {
        let lost = Sprite::new(key("response"), BAD, words::RESPONSE_LOST, Spot::RequestMark(line + 1));
        sprites.push(lost.with_class("is-right", true));
    }
}

fn compact_request(request: &Request, line: usize, sprites: &mut Vec<Sprite>) {
    sprites.push(request_chip(request, line));
    if request.retries > 0 && !request.has_waited {
        let key = format!("retry-{}", request.order);
        let note = Sprite::new(key, RETRY, words::retries(request.retries), Spot::RequestNote(line));
        sprites.push(note.with_class("has-sign", true));
    } else {
        sprites.extend(request_note(request, line));
    }
    sprites.extend(request_mark(request, line));
}

fn event(scene: &Scene, picture: &Picture, chip: &EventChip, sprites: &mut Vec<Sprite>) {
    let key = format!("event-{}-{}-{}", chip.order, chip.version, chip.copy);
    let spot = event_spot(scene, picture, chip);
    let sprite = Sprite::new(key.clone(), "shop-chip", words::event(chip.order, chip.version), spot);
    let sprite = sprite.of_order(chip.order).with_class("is-copy", chip.copy > 0);
    let origin = (chip.copy == 0).then(|| points(Spot::ServiceExit));
    sprites.push(Sprite { origin, chip: Some((chip.place.name(), Some(chip.version))), ..sprite });

    let is_newest =
        picture.events.iter().all(|other| other.place != chip.place || other.since_seq <= chip.since_seq);
    let label = |class, text, spot| Sprite::new(format!("{key}-{}", chip.place.name()), class, text, spot);
    sprites.extend(match chip.place {
        Place::Lost if is_newest => Some(label(BAD, words::LOST, spot).beside(false)),
        Place::Delayed(_) => Some(label(WAITING, words::DELAYED, spot).with_class("is-left-of-chip", true)),
        Place::DeadLetter if is_newest => {
            Some(label(BAD, words::DEAD_LETTER, spot).with_class("is-left-of-chip", true))
        }
        Place::Partition(_) if chip.last == StepKind::Rejected => {
            Some(label(BAD, words::UNREADABLE, spot).beside(false))
        }
        Place::Partition(_) if chip.copy > 0 => Some(label(WAITING, words::COPY, spot).beside(false)),
        Place::Consumer(_)
            if chip.last == StepKind::Delivered
                && is_stalling(scene.subject, chip.version)
                && chip.copy == 0 =>
        {
            Some(label(WAITING, words::STALLS, spot).beside(false))
        }
        Place::Dropped(consumer) if is_newest => {
            Some(label(GOOD, words::DROPPED, Spot::BetweenGates(consumer)))
        }
        Place::Ignored(_) if is_newest => {
            let text =
                if chip.last == StepKind::LateIgnored { words::IGNORED } else { words::REPEAT_IGNORED };
            Some(label(GOOD, text, spot).beside(true).with_class("is-at-gate", true))
        }
        _ => None,
    });
}

fn event_spot(scene: &Scene, picture: &Picture, chip: &EventChip) -> Spot {
    let is_shared = scene.protections.routing == Routing::SharedQueue && !scene.is_always_partitioned;
    let lane = |lane| Some(lane).filter(|_| !is_shared);
    let is_beside = |other: &EventChip| match (other.place, chip.place) {
        (Place::Partition(one), Place::Partition(other)) => lane(one) == lane(other),
        (one, other) => one == other,
    };
    let ahead =
        picture.events.iter().filter(|other| is_beside(other) && other.since_seq < chip.since_seq).count();
    match chip.place {
        Place::Sending => Spot::Sending(ahead),
        Place::Outbox => Spot::Outbox(ahead),
        Place::AtRelay => Spot::AtRelay,
        Place::Lost => Spot::Floor(ahead),
        Place::Partition(partition) => Spot::Lane(lane(partition), ahead),
        Place::Delayed(partition) => Spot::Delayed(lane(partition)),
        Place::Held => {
            let row = scene.traces.iter().position(|trace| trace.order_id == chip.order).unwrap_or(0);
            Spot::Held(row, usize::from(chip.version.saturating_sub(1)))
        }
        Place::DeadLetter => Spot::DeadLetter,
        Place::Consumer(consumer) => Spot::Consumer(consumer),
        Place::AtInbox(consumer) => Spot::AtInbox(consumer),
        Place::AtVersionCheck(consumer) | Place::Ignored(consumer) => Spot::BetweenGates(consumer),
        Place::Dropped(consumer) => Spot::Dropped(consumer),
        // A copy that only shipped again goes to that row. Each comes to rest behind its row.
        Place::Applied => {
            let tables = &picture.tables;
            let shipment =
                tables.shipments.iter().position(|row| row.order == chip.order).filter(|_| chip.copy > 0);
            let view = tables.views.iter().position(|row| row.order == chip.order).unwrap_or(0);
            shipment.map_or(Spot::View(view), Spot::Shipment)
        }
    }
}

fn rows(scene: &Scene, tables: &Tables, sprites: &mut Vec<Sprite>) {
    let row = |key: String, order: u64, text: String, spot, is_wrong| {
        let is_earlier = scene.traces.iter().all(|trace| trace.order_id != order);
        Sprite::new(key, "shop-row", text, spot)
            .of_order(order)
            .with_class("is-earlier", is_earlier)
            .with_class("is-wrong", is_wrong)
    };
    for (index, view) in tables.views.iter().take(TABLE_ROWS).enumerate() {
        let text = words::event(view.order, view.version);
        sprites.push(row(
            format!("view-{}", view.order),
            view.order,
            text,
            Spot::View(index),
            view.is_wrong(),
        ));
    }
    for (index, shipment) in tables.shipments.iter().take(TABLE_ROWS).enumerate() {
        let count = tables.shipments_of(shipment.order);
        let nth = tables.shipments[index..].iter().filter(|other| other.order == shipment.order).count();
        let (key, text) = (format!("shipment-{}", shipment.id), words::shipment(shipment.order, nth, count));
        sprites.push(row(key, shipment.order, text, Spot::Shipment(index), count > 1));
    }
}
