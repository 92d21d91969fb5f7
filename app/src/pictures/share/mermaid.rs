//! Writes a timeline as a Mermaid sequence diagram, with the same chips as its picture.
//!
//! Lanes and levels are participants. A chip that receives a message is an arrow, and any other chip is a note.
//! Users' text stands only in labels, never in a participant's id, so that no name can be taken for a keyword.

use std::fmt::Write;

use super::{numbers_of, prose};
use crate::pictures::timeline::geometry::{Geometry, Look, PlacedBand, PlacedLevel};
use crate::pictures::timeline::{Action, Moment, Timeline};

/// The ground of the cause. It is translucent, so that it also suits a dark page.
const CAUSE_GROUND: &str = "rgba(230, 90, 20, 0.2)";
/// The most characters of a participant's name or of a value. Mermaid refuses a diagram of over 50,000.
const NAME_CHARACTERS_MAX: usize = 40;

pub(super) fn diagram(timeline: &Timeline) -> String {
    let geometry = Geometry::of(timeline);
    let mut lines = Vec::new();
    for lane in 0..timeline.lanes.len() {
        lines.push(format!("participant {} as {}", lane_id(lane), name(&timeline.lane_name(lane))));
    }
    for (index, PlacedLevel { level, .. }) in geometry.levels.iter().enumerate() {
        let column =
            if level.column.is_empty() { String::new() } else { format!("<br/>{}", name(&level.column)) };
        lines.push(format!("participant {} as {}{column}", level_id(index), name(&level.name)));
    }
    lines.extend(values(&geometry, None));
    for (index, placed) in geometry.layout.chips.iter().enumerate() {
        lines.extend(band_starts(&geometry, index, true));
        let step = std::iter::once(step(timeline, &geometry, index)).chain(values(&geometry, Some(index)));
        if placed.chip.is_cause {
            lines.push(format!("rect {CAUSE_GROUND}"));
            lines.extend(step.map(|line| format!("    {line}")));
            lines.push("end".to_owned());
        } else {
            lines.extend(step);
        }
        lines.extend(band_starts(&geometry, index, false));
        lines.extend(band_ends(&geometry, index));
    }
    lines.iter().fold("sequenceDiagram\n".to_owned(), |text, line| text + "    " + line + "\n")
}

fn lane_id(lane: usize) -> String {
    format!("A{}", lane + 1)
}

fn level_id(level: usize) -> String {
    format!("V{}", level + 1)
}

/// The arrow or the note of one chip.
fn step(timeline: &Timeline, geometry: &Geometry<'_>, index: usize) -> String {
    let chips = &geometry.layout.chips;
    let chip = &chips[index].chip;
    let numbers = numbers_of(timeline, chip);
    let numbers = if numbers.is_empty() { numbers } else { format!("[{numbers}] ") };
    let bolt = if chip.look == Look::Fault { "\u{26a1} " } else { "" };
    // The label of an `Action::Uncommitted` is its caller's, which may say so itself.
    let is_write = |moment: &Moment| matches!(moment.action, Action::Write(_));
    let is_open =
        chip.look == Look::Uncommitted && timeline.moments[chip.moments.clone()].iter().any(is_write);
    let open = if is_open { " (not committed yet)" } else { "" };
    let text = label(&format!("{numbers}{bolt}{}{open}", chip.label));
    let lane = lane_id(chip.lane);
    match geometry.arrows.iter().find(|arrow| arrow.to == index && !arrow.is_undo) {
        Some(arrow) => {
            let line = if arrow.is_repeat { "-->>" } else { "->>" };
            format!("{}{line}{lane}: {text}", lane_id(chips[arrow.from].chip.lane))
        }
        None if chip.look == Look::Gap => {
            format!("Note over {},{}: {text}", lane_id(0), lane_id(timeline.lanes.len().saturating_sub(1)))
        }
        None => format!("Note over {lane}: {text}"),
    }
}

/// The values that the levels take at a chip, or without one at the start.
fn values(geometry: &Geometry<'_>, chip: Option<usize>) -> Vec<String> {
    let mut notes = Vec::new();
    for (index, PlacedLevel { level, plateaus, .. }) in geometry.levels.iter().enumerate() {
        let Some(at) = plateaus.iter().position(|plateau| plateau.chip == chip) else { continue };
        let mut note = format!("Note over {}: {}", level_id(index), name(plateaus[at].value));
        if let (Some(anomaly), true) = (&level.anomaly, at + 1 == plateaus.len()) {
            let _ = write!(note, " (wrong: {})", name(anomaly));
        }
        notes.push(note);
    }
    notes
}

/// The leases, pauses and outages that begin before a chip, or else with it.
fn band_starts(geometry: &Geometry<'_>, chip: usize, is_before: bool) -> Vec<String> {
    let starts =
        |placed: &&PlacedBand<'_>| *placed.chips.start() == chip && placed.band.begins_earlier == is_before;
    geometry.bands.iter().filter(starts).map(|placed| band_note(placed, "from here", None)).collect()
}

fn band_ends(geometry: &Geometry<'_>, chip: usize) -> Vec<String> {
    let ends = |placed: &&PlacedBand<'_>| *placed.chips.end() == chip && placed.band.last.is_some();
    geometry.bands.iter().filter(ends).map(|placed| band_note(placed, "until here", placed.ending)).collect()
}

fn band_note(PlacedBand { band, .. }: &PlacedBand<'_>, edge: &str, ending: Option<&str>) -> String {
    let ending = ending.map(|ending| format!(" ({ending})")).unwrap_or_default();
    format!("Note right of {}: {}", lane_id(band.lane), label(&format!("{edge}: {}{ending}", band.label)))
}

fn name(text: &str) -> String {
    label(&check_report::text::clip_to(text, NAME_CHARACTERS_MAX))
}

/// Writes each character that is not known to be harmless as one of Mermaid's entities, such as `#59;`.
fn label(text: &str) -> String {
    let text = prose::line(text);
    if text.is_empty() {
        return "#160;".to_owned();
    }
    let mut escaped = String::new();
    for (at, character) in text.char_indices() {
        let is_harmless = match character {
            ' ' | '.' | ',' | '\'' | '(' | ')' | '[' | ']' | '=' | '+' | '-' | '/' | '_' | '?' | '!' => true,
            // Dashes, quotation marks, the ellipsis, the minus and the bolt.
            '\u{2013}'..='\u{2026}' | '\u{2212}' | '\u{26a1}' => true,
            // Mermaid takes "wrap:" for an option, and "style:#" for a colour.
            ':' => text[at + 1..].starts_with(' ') && !text[..at].to_lowercase().ends_with("wrap"),
            _ => character.is_alphanumeric(),
        };
        if is_harmless {
            escaped.push(character);
        } else {
            let _ = write!(escaped, "#{};", u32::from(character));
        }
    }
    escaped
}
