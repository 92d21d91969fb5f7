//! Writes the elements of an SVG, in the colours of the page's light theme.
//!
//! Styles are attributes, because editors and sanitizers drop a style sheet. This is the one place that writes text.

use std::fmt::Write;

use super::font::{CODE_SCALE, Font, TextLine};
use crate::pictures::share::prose::Span;

pub(super) const PAPER: &str = "#ffffff";
pub(super) const SUNKEN: &str = "#f5f3ee";
pub(super) const TEXT: &str = "#1d1f21";
pub(super) const QUIET: &str = "#55595e";
pub(super) const LINE: &str = "#dcd8ce";
pub(super) const EDGE: &str = "#85817a";
pub(super) const GOOD: &str = "#00694a";
pub(super) const GOOD_GROUND: &str = "#e6f4ee";
pub(super) const BAD: &str = "#a63c00";
pub(super) const BAD_GROUND: &str = "#fbece3";
pub(super) const STEP_GROUND: &str = "#e8edf3";
pub(super) const LEVEL: &str = "#173a57";
pub(super) const MESSAGE: &str = "#6a4c9c";
pub(super) const MESSAGE_GROUND: &str = "#e4dfed";
pub(super) const WAIT: &str = "#6f4e00";
pub(super) const WAIT_GROUND: &str = "#f1e8cf";
pub(super) const LEASE: &str = "#0b5394";
pub(super) const LEASE_GROUND: &str = "#f4f8fb";
pub(super) const OUTAGE_GROUND: &str = "#fdf6f1";

const TEXT_FAMILY: &str = "'Atkinson Hyperlegible Next',Helvetica,Arial,sans-serif";
const CODE_FAMILY: &str = "'JetBrains Mono',Menlo,Consolas,monospace";
/// The distance from the middle of a line to its baseline, in em.
const BASELINE: f64 = 0.34;

/// A rectangle, in pixels.
#[derive(Debug, Clone, Copy)]
pub(super) struct Area {
    pub left: f64,
    pub top: f64,
    pub width: f64,
    pub height: f64,
}

/// The pen of a line or a border.
#[derive(Debug, Clone, Copy)]
pub(super) struct Stroke {
    pub colour: &'static str,
    pub width: f64,
    /// The value of `stroke-dasharray`.
    pub dashes: &'static str,
}

/// Which point of a text its `x` names.
#[derive(Debug, Clone, Copy)]
pub(super) enum Anchor {
    Start,
    Middle,
}

/// Elements, of which the later cover the earlier.
#[derive(Default)]
pub(super) struct Canvas {
    elements: String,
}

impl Area {
    pub fn around(x: f64, y: f64, width: f64, height: f64) -> Self {
        Self { left: x - width / 2.0, top: y - height / 2.0, width, height }
    }
}

impl Stroke {
    pub const fn solid(colour: &'static str, width: f64) -> Self {
        Self { colour, width, dashes: "none" }
    }

    fn attributes(self) -> String {
        format!(
            r#" stroke="{}" stroke-width="{}" stroke-dasharray="{}""#,
            self.colour, self.width, self.dashes
        )
    }
}

impl Canvas {
    pub fn rectangle(&mut self, area: Area, radius: f64, fill: &str, border: Option<Stroke>) {
        let Area { left, top, width, height } = area;
        let border = border.map(Stroke::attributes).unwrap_or_default();
        let _ = writeln!(
            self.elements,
            r#"<rect x="{left:.1}" y="{top:.1}" width="{width:.1}" height="{height:.1}" rx="{radius}" fill="{fill}"{border}/>"#
        );
    }

    pub fn line(&mut self, path: &str, stroke: Stroke) {
        let _ = writeln!(self.elements, r#"<path d="{path}" fill="none"{}/>"#, stroke.attributes());
    }

    pub fn shape(&mut self, path: &str, fill: &str) {
        let _ = writeln!(self.elements, r#"<path d="{path}" fill="{fill}"/>"#);
    }

    /// Writes one line, whose middle is at the height `y`.
    pub fn text(&mut self, x: f64, y: f64, anchor: Anchor, font: Font, line: &[Span]) {
        let Font { size, is_bold, colour } = font;
        let baseline = y + BASELINE * size;
        let weight = if is_bold { r#" font-weight="700""# } else { "" };
        let anchor = match anchor {
            Anchor::Start => "",
            Anchor::Middle => r#" text-anchor="middle""#,
        };
        let content: String = line.iter().map(|span| span_markup(span, size)).collect();
        let _ = writeln!(
            self.elements,
            r#"<text x="{x:.1}" y="{baseline:.1}" font-size="{size:.1}" fill="{colour}"{weight}{anchor}>{content}</text>"#
        );
    }

    /// Writes lines close together, as a block whose middle is at the height `y`.
    pub fn label(&mut self, x: f64, y: f64, anchor: Anchor, font: Font, lines: &[TextLine]) {
        let leading = 1.12 * font.size;
        let first = y - leading * (lines.len() as f64 - 1.0) / 2.0;
        for (index, line) in lines.iter().enumerate() {
            self.text(x, first + leading * index as f64, anchor, font, line);
        }
    }

    /// Draws another canvas, with its origin at this point.
    pub fn place(&mut self, left: f64, top: f64, other: &Self) {
        let _ = writeln!(
            self.elements,
            "<g transform=\"translate({left:.1} {top:.1})\">\n{}</g>",
            other.elements
        );
    }

    /// The whole document. The script puts the fonts into its `<defs>`.
    pub fn into_document(self, width: f64, height: f64, title: &str) -> String {
        let title = html_escape::encode_text(title);
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width:.0}" height="{height:.0}" viewBox="0 0 {width:.0} {height:.0}" role="img" font-family="{TEXT_FAMILY}" text-rendering="geometricPrecision">
<title>{title}</title>
<defs></defs>
<rect width="100%" height="100%" fill="{PAPER}"/>
{}</svg>
"#,
            self.elements
        )
    }
}

fn span_markup(Span { text, is_code }: &Span, size: f64) -> String {
    let text = html_escape::encode_text(text);
    if !is_code {
        return text.into_owned();
    }
    // With its ligatures, the font would draw `>=` and `<>` as signs that SQL does not have.
    format!(
        r#"<tspan font-family="{CODE_FAMILY}" font-size="{:.1}" style="font-variant-ligatures:none">{text}</tspan>"#,
        CODE_SCALE * size
    )
}
