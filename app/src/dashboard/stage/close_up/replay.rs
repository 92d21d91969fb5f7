//! Draws an order's three retained events on their second way from the outbox, with the view and the parcels.

use model::shop::Protection;
use model::spec::names::{OUTBOX, SHIPMENTS, VIEW};

use super::CloseUp;
use super::grid::{Cell, Grid, Size};
use super::order::{self, select_main};
use super::shapes::Sheet;
use crate::dashboard::stage::labels::REPAIRED;
use crate::dashboard::stage::labels::{APPLIED, CONSUMER, SHIPS_AGAIN};
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;
use crate::dashboard::text::many;

pub const INTO_CONSUMERS: CloseUp = CloseUp {
    zones: &[Zone::Outbox, Zone::Consumers, Zone::Results],
    select: select_main,
    draw: |scene, picture| draw(scene, picture, false),
};
pub const INTO_VIEW: CloseUp =
    CloseUp { draw: |scene, picture| draw(scene, picture, true), ..INTO_CONSUMERS };

/// The copy of an event that the replay has made, if it has come that far.
pub fn replayed(picture: &Picture, order: u64, version: u8) -> Option<&EventChip> {
    let began = picture.replay_seq?;
    picture.copies(order, version).find(|chip| chip.since_seq > began)
}

fn draw(scene: &Scene, picture: &Picture, is_view_only: bool) -> Vec<Sprite> {
    let mut sheet = Sheet::default();
    let [outbox, _, handler, gate, _, tables] = Grid::WHOLE.columns([
        Size::CHIP.titled(),
        Size::ARROW,
        Size::LABEL.titled(),
        Size::GATE,
        Size::ARROW,
        Size::TABLE.titled(),
    ]);
    let [events, _, foot] = Grid::WHOLE.rows([Size::TWO_TRAILS.titled(), Size::GAP, Size::TRAIL.titled()]);
    let rows = events.split(LAST_VERSION.into());
    let (view, shipments) = (tables.at(events), tables.at(foot));
    let (title, has_gate, gate_name) = match (is_view_only, scene.protections.is_on(Protection::Dedup)) {
        (true, _) => ("view handler", true, sentences::VERSION_GATE),
        (false, true) => (CONSUMER, true, sentences::INBOX_GATE),
        (false, false) => (CONSUMER, false, sentences::NO_INBOX),
    };
    // Only the consumer reaches the shipments.
    let reach = if is_view_only { events } else { events.to(foot) };
    sheet.table(outbox.at(events), Tone::Plain, OUTBOX);
    sheet.part(handler.to(gate).at(reach), title);
    sheet.gate(gate.at(reach), rows[0], has_gate, gate_name);
    if scene.is_unplayed(picture) {
        for (version, &row) in (1..=LAST_VERSION).zip(&rows) {
            sheet.plan(
                &[(outbox.at(row), &sentences::event_text(version)), (handler.at(row), "replay")],
                gate.at(row).centre(),
            );
        }
        sheet.no_rows(view);
        sheet.mark(view.below(), Tone::Plain, "will be stale");
        sheet.no_rows(shipments);
    }

    let order = scene.main_order().unwrap_or_default();
    draw_tables(&mut sheet, picture, order, view, shipments);
    for (version, row) in (1..=LAST_VERSION).zip(rows) {
        let Some(stored) = picture.event(order, version) else { continue };
        let (name, start, handling) = (stored.name().chip(false), outbox.at(row), handler.at(row));
        sheet.imprint(start, order, &name);
        let Some(chip) = replayed(picture, order, version) else { continue };
        let cell = match chip.place {
            Place::Applied => {
                sheet.trail(Tone::Good, start.exit(), tables.at(row).entry());
                sheet.mark(handling, Tone::Good, APPLIED);
                view
            }
            Place::Dropped(_) | Place::Ignored(_) => {
                sheet.dashed_trail(Tone::Plain, start.exit(), gate.at(row).centre());
                sheet.note(
                    handling.below(),
                    Tone::Plain,
                    if is_view_only { "not newer" } else { sentences::DROPPED },
                );
                handling
            }
            place if place.is_in_broker() => start,
            _ => handling,
        };
        sheet.event(cell, chip, &name);
        if chip.shipment.is_some() {
            sheet.trail(Tone::Bad, handler.at(foot).centre(), shipments.entry());
            sheet.mark(handler.at(foot), Tone::Bad, SHIPS_AGAIN);
        }
    }
    sheet.sprites
}

fn draw_tables(sheet: &mut Sheet, picture: &Picture, order: u64, view: Cell, shipments: Cell) {
    let parcels = picture.tables.shipments_of(order);
    let tone = if parcels > 1 { Tone::Bad } else { Tone::Plain };
    sheet.table(shipments, tone, SHIPMENTS);
    if parcels > 0 {
        sheet.mark(shipments, tone.max(Tone::Good), &many(parcels as u64, "parcel", "parcels"));
    }

    sheet.table(view, Tone::Plain, VIEW);
    order::view_row(sheet, view, picture, order, false);
    let has_ended = replayed(picture, order, LAST_VERSION).is_some_and(|chip| chip.place.is_handled());
    match (picture.tables.view_of(order).is_some_and(|row| row.is_wrong()), has_ended) {
        (true, false) => sheet.mark(view.below(), Tone::Bad, "stale"),
        (true, true) => sheet.mark(view.below(), Tone::Bad, "still stale"),
        (false, true) => sheet.mark(view.below(), Tone::Good, REPAIRED),
        (false, false) => {}
    }
}
