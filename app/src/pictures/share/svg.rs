//! Lays out the shared image from top to bottom: headline, values, timeline, cause and fix, and its origin.

mod canvas;
mod font;
mod key;
mod lanes;
mod marks;

use self::canvas::{Anchor, Area, BAD, BAD_GROUND, Canvas, GOOD, GOOD_GROUND, QUIET, SUNKEN, TEXT};
use self::font::Font;
use super::prose::{self, Span};
use super::{QuotedStep, Story, Verdict};

/// The least width of the content, in pixels. A wider timeline widens it.
const WIDTH_MIN: f64 = 880.0;
const MARGIN: f64 = 40.0;
/// Beyond this width the text grows with the image, which a document will shrink to its own width.
const PLAIN_TEXT_WIDTH_MAX: f64 = 1_100.0;
const TEXT_SCALE_MAX: f64 = 1.6;
/// The most lines of a paragraph, and of a quoted statement.
const LINES_MAX: usize = 30;
const STATEMENT_LINES_MAX: usize = 12;
/// The most paragraphs of the notes, of the cause and of the fix.
const PARAGRAPHS_MAX: usize = 12;
const LEADING: f64 = 1.4;

/// Paragraphs and pictures below each other.
struct Column {
    canvas: Canvas,
    width: f64,
    height: f64,
    /// Multiplies the sizes of fonts and gaps.
    scale: f64,
}

/// A column on a tinted ground.
struct Card {
    content: Column,
    ground: &'static str,
}

pub(super) fn document(story: &Story) -> String {
    let picture = (!story.timeline.moments.is_empty()).then(|| lanes::draw(&story.timeline, WIDTH_MIN));
    let width = picture.as_ref().map_or(WIDTH_MIN, |picture| picture.width);
    let mut page = Column::new(width, (width / PLAIN_TEXT_WIDTH_MAX).clamp(1.0, TEXT_SCALE_MAX));
    let (colour, _) = colours(story.verdict);

    page.paragraph(&prose::spans(&story.headline), Font::bold(28.0, colour), LINES_MAX);
    if let Some(values) = &story.values {
        page.paragraph(&prose::spans(values), Font::regular(19.0, TEXT), LINES_MAX);
    }
    if let Some(picture) = &picture {
        page.gap(16.0);
        page.append(&picture.canvas, picture.height);
    }
    for note in story.all_notes().take(PARAGRAPHS_MAX) {
        page.gap(4.0);
        page.paragraph(&prose::spans(note), Font::regular(14.0, QUIET), LINES_MAX);
    }
    append_cards(&mut page, story);
    page.gap(16.0);
    page.paragraph(&font::plain(&story.origin()), Font::regular(13.0, QUIET), LINES_MAX);

    let mut image = Canvas::default();
    let size = Area { left: 0.0, top: 0.0, width: width + 2.0 * MARGIN, height: page.height + 1.5 * MARGIN };
    image.rectangle(Area { height: 6.0, ..size }, 0.0, colour, None);
    image.place(MARGIN, 0.85 * MARGIN, &page.canvas);
    image.into_document(size.width, size.height, &prose::line(&story.headline))
}

/// A verdict's colour, and its ground.
const fn colours(verdict: Verdict) -> (&'static str, &'static str) {
    match verdict {
        Verdict::Broken => (BAD, BAD_GROUND),
        Verdict::Holds => (GOOD, GOOD_GROUND),
        Verdict::Open => (TEXT, SUNKEN),
    }
}

/// Puts the cause and the fix side by side. One that is alone takes the whole width.
fn append_cards(page: &mut Column, story: &Story) {
    let steps = story.quoted_steps();
    let has_cause = !story.cause.is_empty() || !steps.is_empty();
    let has_fix = !story.fix.is_empty();
    let padding = 18.0 * page.scale;
    // Statements need more room than the sentence of a fix.
    let cause_share = if steps.is_empty() { 0.5 } else { 0.62 };
    let inner_width = |share: f64| match has_cause && has_fix {
        true => share * (page.width - padding) - 2.0 * padding,
        false => page.width - 2.0 * padding,
    };

    let mut cards = Vec::new();
    if has_cause {
        let (colour, ground) = colours(story.verdict);
        let mut content = Column::new(inner_width(cause_share), page.scale);
        content.section(story.cause_heading(), colour, &story.cause);
        steps.iter().for_each(|step| content.quoted_step(step, colour));
        cards.push(Card { content, ground });
    }
    if has_fix {
        let mut content = Column::new(inner_width(1.0 - cause_share), page.scale);
        content.section("Fix", GOOD, &story.fix);
        cards.push(Card { content, ground: GOOD_GROUND });
    }
    let Some(tallest) = cards.iter().map(|card| card.content.height).reduce(f64::max) else { return };

    let height = tallest + 1.6 * padding;
    let mut row = Canvas::default();
    let mut left = 0.0;
    for Card { content, ground } in cards {
        let width = content.width + 2.0 * padding;
        row.rectangle(Area { left, top: 0.0, width, height }, 8.0, ground, None);
        row.place(left + padding, 0.8 * padding, &content.canvas);
        left += width + padding;
    }
    page.gap(18.0);
    page.append(&row, height);
}

impl Column {
    fn new(width: f64, scale: f64) -> Self {
        Self { canvas: Canvas::default(), width, height: 0.0, scale }
    }

    fn gap(&mut self, height: f64) {
        self.height += height * self.scale;
    }

    fn append(&mut self, picture: &Canvas, height: f64) {
        self.canvas.place(0.0, self.height, picture);
        self.height += height;
    }

    fn paragraph(&mut self, text: &[Span], font: Font, lines_max: usize) {
        let font = Font { size: font.size * self.scale, ..font };
        let leading = LEADING * font.size;
        for line in font.wrap(text, self.width, lines_max) {
            self.canvas.text(0.0, self.height + leading / 2.0, Anchor::Start, font, &line);
            self.height += leading;
        }
    }

    fn section(&mut self, heading: &str, colour: &'static str, paragraphs: &[String]) {
        self.paragraph(&font::plain(heading), Font::bold(17.0, colour), 1);
        for paragraph in paragraphs.iter().take(PARAGRAPHS_MAX) {
            self.gap(5.0);
            self.paragraph(&prose::spans(paragraph), Font::regular(17.0, TEXT), LINES_MAX);
        }
    }

    fn quoted_step(&mut self, QuotedStep { title, code, result }: &QuotedStep, colour: &'static str) {
        let mut statement = vec![Span { text: prose::line(code), is_code: true }];
        if !result.is_empty() {
            statement.push(Span { text: format!(" \u{2192} {}", prose::line(result)), is_code: false });
        }
        self.gap(8.0);
        self.paragraph(&font::plain(title), Font::bold(14.0, colour), 1);
        self.paragraph(&statement, Font::regular(14.0, TEXT), STATEMENT_LINES_MAX);
    }
}
