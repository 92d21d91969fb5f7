//! Fits text into the map's boxes by wrapping or truncating it.

use super::Frame;
use crate::stage::picture::{clip, squeeze};
use crate::stage::shape::{Anchor, Ink, Shape, TYPE_PX};

/// A rough width of one letter of a name, and in large type.
const LETTERS_PX: [f64; 2] = [7.2, 8.6];
/// How much narrower the letters below a name are.
const SMALLER_PX: f64 = 0.8;
/// From the side of a box to its words.
const MARGIN_PX: f64 = 8.0;
/// What is left of that on the right, rather than cut them.
const MARGIN_MIN_PX: f64 = 3.0;

/// How many letters of a name a box has room for, whichever they are.
pub(super) fn letters(frame: Frame) -> usize {
    ((frame.w - 2.0 * MARGIN_PX) / LETTERS_PX[usize::from(frame.is_large)]) as usize
}

/// The same of small ones.
pub(super) fn small_letters(frame: Frame) -> usize {
    ((frame.w - 2.0 * MARGIN_PX) / (LETTERS_PX[usize::from(frame.is_large)] - SMALLER_PX)) as usize
}

/// The name of a box.
pub(super) fn title(frame: Frame, name: &str, out: &mut Vec<Shape>) {
    let down = if frame.is_crowd { frame.h / 2.0 + 4.0 } else { 20.0 };
    let words = squeeze(name, if fits(frame, name, true) { name.len() } else { letters(frame) });
    let at = (frame.x + MARGIN_PX, frame.y + down);
    out.push(Shape::Text { at, words, ink: Ink::Text, anchor: Anchor::Start, large: true });
}

/// What a box says, in a second line where one has no room for it.
pub(super) fn said(frame: Frame, words: &str, ink: Ink, out: &mut Vec<Shape>) {
    let room = small_letters(frame);
    let broken = words
        .char_indices()
        .nth(room)
        .and_then(|(end, _)| words[..end].rsplit_once(' ').or(words.split_once(' ')));
    let Some((first, _)) = broken else { return line(frame, words, frame.h * 0.68, ink, out) };
    line(frame, first, frame.h * 0.6, ink, out);
    line(frame, words[first.len()..].trim_start(), frame.h * 0.86, ink, out);
}

/// The last line of a box.
pub(super) fn below(frame: Frame, said: &str, out: &mut Vec<Shape>) {
    line(frame, said, frame.h - 8.0, Ink::Faint, out);
}

/// A line so far `down` from the top of a box.
pub(super) fn line(frame: Frame, said: &str, down: f64, ink: Ink, out: &mut Vec<Shape>) {
    let words = clip(said, if fits(frame, said, false) { said.len() } else { small_letters(frame) });
    let at = (frame.x + MARGIN_PX, frame.y + down);
    out.push(Shape::Text { at, words, ink, anchor: Anchor::Start, large: false });
}

/// Whether these very letters fit into a box. The server draws maps, too, and has no font to measure with: the widths, in sizes
/// of type, are those of the page's typeface as Chromium measures it.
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
