//! Fits text into the map's boxes by wrapping or truncating it.

use super::Frame;
use crate::pictures::diagram::picture::{clip, squeeze};
use crate::pictures::diagram::shape::{Anchor, Ink, Shape, TYPE_PX};

/// The approximate width of a character of a name, in normal and in large type.
const LETTERS_PX: [f64; 2] = [7.2, 8.6];
/// The amount by which the characters below a name are narrower.
const SMALLER_PX: f64 = 0.8;
/// The margin between a box's side and its text.
const MARGIN_PX: f64 = 8.0;
/// The smallest right margin that is accepted to avoid truncating a text.
const MARGIN_MIN_PX: f64 = 3.0;

/// Returns the number of characters of any name that fit into a box.
pub(super) fn letters(frame: Frame) -> usize {
    ((frame.w - 2.0 * MARGIN_PX) / LETTERS_PX[usize::from(frame.is_large)]) as usize
}

/// Returns the number of small characters that fit into a box.
pub(super) fn small_letters(frame: Frame) -> usize {
    ((frame.w - 2.0 * MARGIN_PX) / (LETTERS_PX[usize::from(frame.is_large)] - SMALLER_PX)) as usize
}

/// Draws a box's name.
pub(super) fn title(frame: Frame, name: &str, out: &mut Vec<Shape>) {
    let down = if frame.is_compact { frame.h / 2.0 + 4.0 } else { 20.0 };
    let words = squeeze(name, if fits(frame, name, true) { name.len() } else { letters(frame) });
    let at = (frame.x + MARGIN_PX, frame.y + down);
    out.push(Shape::Text { at, words, ink: Ink::Text, anchor: Anchor::Start, large: true });
}

/// Draws a box's text, wrapped onto a second line if needed.
pub(super) fn body_text(frame: Frame, words: &str, ink: Ink, out: &mut Vec<Shape>) {
    let room = small_letters(frame);
    let broken = words
        .char_indices()
        .nth(room)
        .and_then(|(end, _)| words[..end].rsplit_once(' ').or(words.split_once(' ')));
    let Some((first, _)) = broken else { return line(frame, words, frame.h * 0.68, ink, out) };
    line(frame, first, frame.h * 0.6, ink, out);
    line(frame, words[first.len()..].trim_start(), frame.h * 0.86, ink, out);
}

/// Draws the bottom line of a box.
pub(super) fn below(frame: Frame, text: &str, out: &mut Vec<Shape>) {
    line(frame, text, frame.h - 8.0, Ink::Faint, out);
}

/// Draws a line of text, `down` pixels below the top of a box.
pub(super) fn line(frame: Frame, text: &str, down: f64, ink: Ink, out: &mut Vec<Shape>) {
    let words = clip(text, if fits(frame, text, false) { text.len() } else { small_letters(frame) });
    let at = (frame.x + MARGIN_PX, frame.y + down);
    out.push(Shape::Text { at, words, ink, anchor: Anchor::Start, large: false });
}

/// Whether this exact text fits into a box. The server also draws maps and has no font to measure with, so the widths
/// (in em) are those of the page's typeface as Chromium measures it.
fn fits(frame: Frame, words: &str, is_name: bool) -> bool {
    let width = |letter: u8| match letter {
        b'i' | b'j' | b'l' | b' ' | b'.' | b':' | b',' => 0.28,
        b'f' | b'r' | b't' | b'-' => 0.37,
        b'm' | b'w' => 0.8,
        _ => 0.56,
    };
    let type_px = f64::from(TYPE_PX[usize::from(frame.is_large)][usize::from(is_name)]);
    words.bytes().map(width).sum::<f64>() * type_px <= frame.w - MARGIN_PX - MARGIN_MIN_PX
}
