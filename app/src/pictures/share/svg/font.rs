//! Measures text and breaks it into lines, which SVG does not do by itself.

use crate::pictures::share::prose::{self, Span};

/// The advances of Atkinson Hyperlegible Next from the space to the tilde, in hundredths of an em, rounded up.
const REGULAR: [u8; 95] = [
    28, 29, 31, 66, 60, 92, 74, 16, 30, 30, 49, 61, 21, 37, 21, 39, 65, 41, 55, 58, 62, 59, 60, 51, 62, 60,
    21, 21, 56, 63, 56, 48, 78, 63, 62, 65, 67, 57, 56, 70, 70, 40, 52, 64, 55, 83, 70, 72, 60, 73, 62, 60,
    56, 69, 60, 86, 63, 58, 61, 32, 39, 35, 56, 38, 25, 53, 57, 49, 57, 54, 32, 56, 55, 26, 25, 50, 27, 85,
    55, 55, 57, 58, 35, 48, 33, 54, 47, 69, 49, 45, 46, 35, 24, 35, 56,
];
const BOLD: [u8; 95] = [
    32, 31, 39, 77, 61, 97, 73, 22, 34, 34, 49, 60, 28, 38, 28, 44, 66, 45, 58, 60, 63, 61, 63, 54, 63, 58,
    28, 28, 57, 62, 57, 55, 79, 68, 65, 66, 69, 60, 57, 72, 71, 43, 57, 67, 56, 86, 72, 75, 63, 76, 65, 61,
    61, 69, 65, 89, 69, 65, 62, 34, 44, 35, 59, 40, 29, 56, 60, 52, 60, 57, 37, 60, 58, 30, 26, 56, 32, 89,
    58, 58, 60, 60, 38, 51, 38, 57, 53, 74, 54, 53, 51, 39, 26, 39, 54,
];
/// The advance of every character of JetBrains Mono, in em.
const CODE_ADVANCE: f64 = 0.6;
/// Code is set smaller than the text around it, because its letters are taller.
pub(super) const CODE_SCALE: f64 = 0.92;
const ELLIPSIS: char = '\u{2026}';

/// The size of a text in pixels, its weight and its colour.
#[derive(Debug, Clone, Copy)]
pub(super) struct Font {
    pub size: f64,
    pub is_bold: bool,
    pub colour: &'static str,
}

/// One line of text.
pub(super) type TextLine = Vec<Span>;

/// A character, and whether it is code.
type Letter = (char, bool);

/// A text without code, as one line.
pub(super) fn plain(text: &str) -> TextLine {
    vec![Span { text: prose::line(text), is_code: false }]
}

impl Font {
    pub const fn regular(size: f64, colour: &'static str) -> Self {
        Self { size, is_bold: false, colour }
    }

    pub const fn bold(size: f64, colour: &'static str) -> Self {
        Self { size, is_bold: true, colour }
    }

    pub fn width(self, line: &[Span]) -> f64 {
        letters(line).into_iter().map(|letter| self.advance(letter)).sum()
    }

    /// This font, made smaller if the lines would be wider than `width`.
    pub fn shrunk_to(self, lines: &[TextLine], width: f64) -> Self {
        let widest = lines.iter().map(|line| self.width(line)).fold(width, f64::max);
        Self { size: self.size * width / widest, ..self }
    }

    /// Breaks a text at spaces, and a word that is wider than a line anywhere. Beyond `lines_max`, it ends with an ellipsis.
    pub fn wrap(self, text: &[Span], width: f64, lines_max: usize) -> Vec<TextLine> {
        let letters = letters(text);
        let mut rest = letters.as_slice();
        let mut lines = Vec::new();
        while !rest.is_empty() {
            let fitting = self.fitting(rest, width);
            if fitting == rest.len() {
                lines.push(spans(rest));
                break;
            }
            if lines.len() + 1 >= lines_max {
                let kept = self.fitting(rest, width - self.advance((ELLIPSIS, false)));
                lines.push(spans(&[&rest[..kept], &[(ELLIPSIS, false)]].concat()));
                break;
            }
            let (line, later) = split_line(rest, fitting);
            lines.push(spans(line));
            rest = later;
        }
        lines
    }

    /// The number of letters that fit a width; at least one.
    fn fitting(self, letters: &[Letter], width: f64) -> usize {
        let mut used = 0.0;
        let overflows = |letter: &Letter| {
            used += self.advance(*letter);
            used > width
        };
        letters.iter().position(overflows).unwrap_or(letters.len()).max(1)
    }

    /// The fonts have little beyond Latin-1. Other characters come from the reader's system, and get generous room.
    fn advance(self, (character, is_code): Letter) -> f64 {
        let table = if self.is_bold { &BOLD } else { &REGULAR };
        let ems = match character {
            ' '..='\u{ff}' if is_code => CODE_ADVANCE * CODE_SCALE,
            ' '..='~' => f64::from(table[character as usize - ' ' as usize]) / 100.0,
            '\u{2018}'..='\u{201e}' | '\u{2013}' | '\u{2212}' | '\u{b7}' => 0.6,
            ..='\u{52f}' if character.is_lowercase() => 0.72,
            ..='\u{25ff}' => 1.0,
            _ => 1.25,
        };
        ems * self.size
    }
}

/// Leaves at most `fitting` letters on the line: up to a space, or else up to a part of a name, or else that many.
fn split_line(letters: &[Letter], fitting: usize) -> (&[Letter], &[Letter]) {
    let last_space = letters[..=fitting].iter().rposition(|(character, _)| *character == ' ');
    match last_space {
        Some(at) if at > 0 => (&letters[..at], &letters[at + 1..]),
        _ => {
            let joint =
                letters[..fitting].iter().rposition(|(character, _)| matches!(character, '-' | '_' | '/'));
            letters.split_at(joint.map_or(fitting, |at| at + 1))
        }
    }
}

fn letters(line: &[Span]) -> Vec<Letter> {
    line.iter().flat_map(|span| span.text.chars().map(|character| (character, span.is_code))).collect()
}

fn spans(letters: &[Letter]) -> TextLine {
    let span = |stretch: &[Letter]| Span {
        text: stretch.iter().map(|(character, _)| character).collect(),
        is_code: stretch[0].1,
    };
    letters.chunk_by(|one, next| one.1 == next.1).map(span).collect()
}
