//! Draws "paid" and "shipped" side by side, from their partitions through their consumers to the view.
//!
//! The event that a consumer handles first has the first row. If it is early, that row ends in the buffer.

use model::shop::{BUFFER, Ordering, StepKind, TraceStep, ViewChange};
use model::spec::names::VIEW;

use super::CloseUp;
use super::grid::{Cell, Column, Grid, Row, Size};
use super::order::{self, Route, select_main};
use super::shapes::Sheet;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;
use crate::dashboard::text::{self, many};

const KAFKA_REMAINDER: &str = "This shop divides the hashes into ranges. Kafka by default takes the remainder, hash\u{a0}%\u{a0}partitions, so a new partition moves most keys.";

pub const DELAY: CloseUp = CloseUp {
    zones: &[Zone::Broker, Zone::Consumers, Zone::Results],
    select: select_main,
    draw: |scene, picture| draw(scene, picture, Cause::Delay),
};
pub const STALL: CloseUp = CloseUp { draw: |scene, picture| draw(scene, picture, Cause::Stall), ..DELAY };
pub const NEW_PARTITION: CloseUp =
    CloseUp { draw: |scene, picture| draw(scene, picture, Cause::NewPartition), ..DELAY };

/// The versions of the two trails.
const VERSIONS: [u8; 2] = [LAST_VERSION - 1, LAST_VERSION];

/// The fault that holds "paid" up.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    Delay,
    Stall,
    NewPartition,
}

/// One picture's stations and rows.
struct Way<'a> {
    scene: &'a Scene,
    picture: &'a Picture,
    cause: Cause,
    order: u64,
    broker: Column,
    consumer: Column,
    gate: Column,
    table: Column,
    view: Cell,
    /// The table above the view, if "shipped" waits there.
    buffer: Option<Cell>,
    /// The room between the buffer and the view.
    release: Cell,
    /// The rows of the [`VERSIONS`].
    rows: [Row; 2],
    both: Row,
}

fn draw(scene: &Scene, picture: &Picture, cause: Cause) -> Vec<Sprite> {
    let (mut sheet, mut grid, ordering) = (Sheet::default(), Grid::BELOW_STRIP, scene.protections.ordering);
    let is_partitioned = cause == Cause::Stall && scene.has_keys();
    let order = scene.main_order().unwrap_or_default();
    // Until the trace shows the order, the protections predict it.
    let is_overtaken = is_overtaken(scene, order).unwrap_or(!is_partitioned);
    let has_buffer = ordering == Ordering::Buffer && is_overtaken;
    let shows_others = is_partitioned && !has_buffer;
    if cause == Cause::NewPartition {
        let (rest, footnote) = grid.with_footnote();
        sheet.note(footnote, Tone::Plain, KAFKA_REMAINDER);
        grid = rest;
    }
    let [key, broker, _, consumer, gate, _, table] = grid.columns([
        Size::NOTES.when(cause == Cause::NewPartition),
        Size::TABLE.titled(),
        Size::GAP,
        Size::LABEL.titled(),
        Size::GATE,
        Size::ARROW,
        Size::TABLE.titled(),
    ]);
    let [first, between, second, _, foot] = grid.rows([
        Size::TRAIL.titled(),
        if has_buffer { Size::LINE.titled() } else { Size::GAP },
        if (cause == Cause::Delay || is_partitioned) && !has_buffer {
            Size::TRAIL
        } else {
            Size::TRAIL.titled()
        },
        Size::GAP.when(shows_others),
        Size::LINE.titled().when(shows_others),
    ]);
    let both = first.to(second);
    let (buffer, release) = (has_buffer.then(|| table.at(first)), table.at(between));
    let view = table.at(if has_buffer { second } else { both });
    let rows = if is_overtaken { [second, first] } else { [first, second] };
    let way = Way {
        scene,
        picture,
        cause,
        order,
        broker,
        consumer,
        gate,
        table,
        view,
        buffer,
        release,
        rows,
        both,
    };

    order::commits(&mut sheet, scene, picture, order);
    if cause == Cause::NewPartition {
        way.partitions(&mut sheet, key);
    } else {
        way.queue(&mut sheet);
    }
    way.consumers(&mut sheet);
    // The way into the buffer does not pass the check.
    let first_checked = if has_buffer { between } else { first };
    sheet.gate(
        gate.at(first_checked.to(second)),
        first_checked,
        ordering != Ordering::LastWriteWins,
        sentences::version_gate(scene.protections),
    );
    if let Some(buffer) = buffer {
        sheet.table(buffer, Tone::Good, BUFFER);
    }
    if shows_others {
        way.other_partitions(&mut sheet, foot);
    }
    if scene.is_unplayed(picture) {
        way.premise(&mut sheet, key);
    }
    way.view(&mut sheet);
    for (version, row) in VERSIONS.into_iter().zip(rows) {
        if let Some(chip) = picture.event(order, version) {
            way.event(&mut sheet, row, chip);
            way.wait(&mut sheet, row, chip);
        }
    }
    sheet.sprites
}

/// Whether "shipped" was applied or buffered before "paid" was applied; `None` until one of these happens.
fn is_overtaken(scene: &Scene, order: u64) -> Option<bool> {
    let trace = scene.traces.iter().find(|trace| trace.order_id == order)?;
    trace.steps.iter().find_map(|step| match step.view {
        Some(change) if VERSIONS.contains(&change.to) => Some(change.to == LAST_VERSION),
        _ => (step.kind == StepKind::Buffered && step.version == Some(LAST_VERSION)).then_some(true),
    })
}

impl Way<'_> {
    fn premise(&self, sheet: &mut Sheet, key: Column) {
        for (version, row) in VERSIONS.into_iter().zip(self.rows) {
            sheet.plan(&[(self.broker.at(row), &sentences::event_text(version))], self.gate.at(row).centre());
        }
        let [paid, shipped] = self.rows;
        let fault = if self.cause == Cause::Stall { "will stall" } else { "will be late" };
        sheet.mark(self.consumer.at(paid), Tone::Plain, fault);
        if self.cause == Cause::NewPartition {
            sheet.plan(&[(key.at(paid), "its key")], self.broker.at(paid).entry());
            sheet.plan(&[(key.at(shipped), "key moved")], self.broker.at(shipped).entry());
        }
        sheet.no_rows(self.view);
        if let Some(buffer) = self.buffer {
            sheet.no_rows(buffer);
        }
    }

    /// Draws the rest of the topic, whose consumers do not wait for the one that stalls.
    fn other_partitions(&self, sheet: &mut Sheet, row: Row) {
        let (lane, consumer) = (self.broker.at(row), self.consumer.at(row));
        sheet.lane(lane, Tone::Plain, &other_partitions_text(self.scene.partitions.saturating_sub(1)));
        sheet.part(self.consumer.to(self.gate).at(row), "other consumers");
        sheet.plan(&[(lane, "other keys"), (consumer, "not held up")], self.gate.at(row).exit());
    }

    /// The order's first step of a kind, even if it is not played yet, so that a box keeps its name.
    fn step(&self, kind: StepKind, version: Option<u8>) -> Option<&TraceStep> {
        let trace = self.scene.traces.iter().find(|trace| trace.order_id == self.order)?;
        trace.steps.iter().find(|step| step.kind == kind && (version.is_none() || step.version == version))
    }

    fn partition_of(&self, version: u8) -> Option<u8> {
        self.step(StepKind::Published, Some(version))?.partition
    }

    fn queue(&self, sheet: &mut Sheet) {
        let title = match self.cause {
            Cause::Stall if self.scene.has_keys() => "the order's partition",
            Cause::Stall if self.scene.is_always_partitioned => "any partition",
            Cause::Stall => sentences::SHARED_QUEUE,
            Cause::Delay | Cause::NewPartition => labels::BROKER,
        };
        sheet.lane(self.broker.at(self.both), Tone::Plain, title);
    }

    /// Draws the partition of each event, and the range of hashes that led the key there.
    fn partitions(&self, sheet: &mut Sheet, key: Column) {
        let added = self.step(StepKind::PartitionAdded, None);
        for ((version, row), is_after) in VERSIONS.into_iter().zip(self.rows).zip([false, true]) {
            let partition = self.partition_of(version);
            let is_new =
                is_after && (partition.is_none() || partition == added.and_then(|step| step.partition));
            sheet.lane(self.broker.at(row), Tone::Plain, &partition_text(partition, is_new));
            let is_shown = self.picture.has(self.order, version, |place| !place.is_unpublished());
            if let Some((added, partition)) = added.zip(partition).filter(|_| is_shown && is_new == is_after)
                && let Some((hash, count_before)) = added.key_hash.zip(added.partition)
            {
                let count = count_before + u8::from(is_after);
                sheet.note(key.at(row).above(), Tone::Plain, &partitions_text(count, is_after));
                sheet.station(key.at(row), &key_hash(hash));
                sheet.note(key.at(row).below(), Tone::Plain, &hash_range(partition, count));
            }
        }
    }

    /// Draws one consumer, or one for each event. Until both are delivered, the routing decides.
    fn consumers(&self, sheet: &mut Sheet) {
        let numbers = VERSIONS.map(|version| self.step(StepKind::Delivered, Some(version))?.consumer);
        let are_two = match (self.cause, numbers) {
            (Cause::Stall, [Some(one), Some(other)]) => one != other,
            (Cause::Stall, _) => !self.scene.has_keys(),
            _ => return sheet.part(self.consumer.to(self.gate).at(self.both), "consumers"),
        };
        let rows = if are_two { self.rows.to_vec() } else { vec![self.both] };
        for (row, number) in rows.into_iter().zip(numbers) {
            sheet.part(
                self.consumer.to(self.gate).at(row),
                &number.map_or_else(|| labels::CONSUMER.to_owned(), text::consumer),
            );
        }
    }

    /// Draws the order's row, with the versions that it has had.
    fn view(&self, sheet: &mut Sheet) {
        let is_wrong = self.picture.tables.view_of(self.order).is_some_and(|view| view.is_wrong());
        let tone = if is_wrong { Tone::Bad } else { Tone::Plain };
        sheet.table(self.view, tone, VIEW);
        order::view_row(sheet, self.view, self.picture, self.order, true);
        let written =
            self.picture.events.iter().filter(|chip| chip.order == self.order && chip.view.is_some());
        let mut written: Vec<_> = written.collect();
        written.sort_by_key(|chip| chip.since_seq);
        if self.picture.repaired.views.contains(&self.order) {
            sheet.repaired(self.view.below());
        } else if written.len() > 1 {
            let versions = written.iter().map(|chip| version_text(chip.version));
            sheet.note(self.view.below(), tone, &labels::history(versions));
        }
    }

    /// The event of the other trail.
    fn rival(&self, chip: &EventChip) -> Option<&EventChip> {
        self.picture.event(self.order, VERSIONS.into_iter().find(|version| *version != chip.version)?)
    }

    fn event(&self, sheet: &mut Sheet, row: Row, chip: &EventChip) {
        let (broker, consumer, name) = (self.broker.at(row), self.consumer.at(row), chip.name().chip(true));
        // The buffer has room for one chip. "paid" is early only if "placed" was held up too.
        let used_buffer = chip.version == LAST_VERSION && chip.has_taken(StepKind::Buffered);
        if let Some(buffer) = self.buffer.filter(|_| used_buffer) {
            return self.buffered_event(sheet, row, chip, buffer);
        }
        Route { broker, consumer, written: self.view }.chip(sheet, chip, &name);
        let is_second = self.buffer.is_some()
            || self.rival(chip).is_some_and(|it| it.view.is_some() && it.since_seq < chip.since_seq);
        match (chip.place, chip.view) {
            (Place::Applied, Some(change)) => {
                let tone = if change.to < change.from { Tone::Bad } else { Tone::Good };
                sheet.trail(tone, broker.centre(), self.table.at(row).entry());
                sheet.mark(consumer, tone, &view_write(is_second, change));
            }
            (Place::Ignored(_), _) => {
                sheet.trail(Tone::Plain, broker.centre(), self.gate.at(row).centre());
                sheet.mark(consumer.below(), Tone::Good, "2nd: older, ignored");
            }
            _ if chip.has_taken(StepKind::Delivered) => {
                sheet.trail(Tone::Plain, broker.centre(), consumer.centre())
            }
            _ => {}
        }
    }

    /// Draws an early event's way into the buffer, and from there into the view.
    fn buffered_event(&self, sheet: &mut Sheet, row: Row, chip: &EventChip, buffer: Cell) {
        let (broker, consumer) = (self.broker.at(row), self.consumer.at(row));
        Route { broker, consumer: buffer, written: self.view }.chip(sheet, chip, &chip.name().chip(true));
        sheet.trail(Tone::Plain, broker.centre(), buffer.entry());
        sheet.mark(consumer, Tone::Plain, "1st: too early");
        if chip.place == Place::Applied {
            sheet.imprint(buffer, self.order, &waited_in_buffer(chip.version));
            sheet.trail(Tone::Good, buffer.bottom(), self.view.top());
            sheet.mark(self.release, Tone::Good, "3rd: v3 applied");
        } else {
            let reached = self.picture.tables.view_of(self.order).map_or(0, |view| view.version);
            sheet.mark(self.release, Tone::Plain, &gap(reached + 1, chip.version));
        }
    }

    /// Says what has held an event up.
    fn wait(&self, sheet: &mut Sheet, row: Row, chip: &EventChip) {
        let (in_broker, is_earlier) = (self.broker.at(row).below(), chip.version < LAST_VERSION);
        let seq = |kind, version| self.step(kind, Some(version)).map_or(u64::MAX, |step| step.seq);
        let (published, delivered) =
            (seq(StepKind::Published, chip.version), seq(StepKind::Delivered, chip.version));
        let has_waited = match self.cause {
            Cause::Stall => {
                !is_earlier && (published..=delivered).contains(&seq(StepKind::Stalled, VERSIONS[0]))
            }
            Cause::NewPartition => is_earlier && delivered >= seq(StepKind::Published, LAST_VERSION),
            Cause::Delay => false,
        };
        if chip.has_taken(StepKind::Delayed) {
            sheet.mark(in_broker, Tone::Plain, sentences::DELAYED);
        } else if has_waited && !chip.place.is_unpublished() {
            sheet.mark(
                in_broker,
                Tone::Plain,
                if chip.place.is_in_broker() { sentences::WAITS } else { labels::WAITED },
            );
        }
        // The journal records a stall only at its end.
        let at_consumer = self.consumer.at(row);
        if self.cause == Cause::Stall && is_earlier && chip.last == StepKind::Delivered {
            sheet.mark(at_consumer.above(), Tone::Plain, sentences::STALLS);
        } else if chip.has_taken(StepKind::Stalled) {
            sheet.mark(at_consumer.above(), Tone::Plain, "stalled");
        }
    }
}

/// A version of an order.
fn version_text(version: u8) -> String {
    format!("v{version}")
}

/// The first or the second of two writes to the view.
fn view_write(is_second: bool, ViewChange { from, to, .. }: ViewChange) -> String {
    let turn = if is_second { "2nd" } else { "1st" };
    if to < from { format!("{turn}: overwrites v{from}") } else { format!("{turn}: v{to} applied") }
}

/// The state of an event in the buffer, while the view needs the version `next`.
fn gap(next: u8, buffered: u8) -> String {
    if next < buffered {
        crate::dashboard::stage::sentences::missing(next)
    } else {
        format!("v{buffered} is next")
    }
}

/// The note that an event leaves in the buffer.
fn waited_in_buffer(version: u8) -> String {
    format!("v{version} waited")
}

/// The title of a partition, whose number is known once it has an event.
fn partition_text(number: Option<u8>, is_new: bool) -> String {
    let name = number.map_or_else(
        || "partition".to_owned(),
        |number| crate::dashboard::stage::sentences::partition(number.into()),
    );
    if is_new { format!("new {name}") } else { name }
}

/// The size of the topic, before or after it has grown.
fn partitions_text(count: u8, is_after: bool) -> String {
    format!("{}: {count} ranges", if is_after { "now" } else { "before" })
}

/// The partitions in which the drawn order has no event.
fn other_partitions_text(count: u8) -> String {
    many(count.into(), "other partition", "other partitions")
}

/// The hash of an order's key, from 0 to 99.
fn key_hash(hash: u8) -> String {
    format!("key hash {hash}")
}

/// The hashes of one of `count` partitions, which divide the range from 0 to 99 evenly.
fn hash_range(partition: u8, count: u8) -> String {
    let (partition, count) = (u32::from(partition), u32::from(count.max(1)));
    format!("is in {}\u{2013}{}", 100 * partition / count, (100 * (partition + 1)).div_ceil(count) - 1)
}
