//! Writes a story as Markdown, in which users' text stays text.

use super::prose::{self, Span};
use super::{QuotedStep, Story, WrongRows, mermaid};

/// The most rows of one table.
const ROWS_MAX: usize = 20;

pub(super) fn document(story: &Story) -> String {
    let mut blocks = vec![format!("## {}", paragraph(&story.headline))];
    blocks.extend(story.values.as_deref().map(paragraph));
    if !story.timeline.moments.is_empty() {
        blocks.push(format!("```mermaid\n{}```", mermaid::diagram(&story.timeline)));
    }
    blocks.extend(story.all_notes().map(paragraph));
    blocks.extend(section(story.cause_heading(), &story.cause));
    blocks.push(Vec::from_iter(story.quoted_steps().iter().map(list_item)).join("\n"));
    blocks.extend(section("Fix", &story.fix));
    blocks.extend(story.wrong_rows.iter().flat_map(table));
    if !story.engines.is_empty() || story.link.is_some() {
        blocks.push(origin(story));
    }
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n") + "\n"
}

/// The paragraphs, of which the first begins with the heading.
fn section(heading: &str, paragraphs: &[String]) -> Vec<String> {
    let mut blocks: Vec<String> = paragraphs.iter().map(|text| paragraph(text)).collect();
    if let Some(first) = blocks.first_mut() {
        *first = format!("**{heading}:** {first}");
    }
    blocks
}

fn list_item(QuotedStep { title, code, result }: &QuotedStep) -> String {
    let item = format!("- {}: {}", plain(title), code_span(&prose::line(code)));
    if result.is_empty() { item } else { format!("{item} \u{2192} {}", plain(result)) }
}

fn table(WrongRows { table, columns, rows }: &WrongRows) -> Vec<String> {
    if columns.is_empty() || rows.is_empty() {
        return Vec::new();
    }
    let row = |cells: &[String]| {
        let cells = Vec::from_iter(cells.iter().map(|cell| escape(&prose::line(cell))));
        format!("| {} |", cells.join(" | "))
    };
    let mut lines = vec![row(columns), format!("|{}", "---|".repeat(columns.len()))];
    lines.extend(rows.iter().take(ROWS_MAX).map(|cells| row(cells)));
    let mut title = format!("**Rows:** {}", plain(table));
    if rows.len() > ROWS_MAX {
        title += &format!(" (the first {ROWS_MAX} of {})", rows.len());
    }
    vec![title, lines.join("\n")]
}

/// Names the engines, and links to the run.
fn origin(story: &Story) -> String {
    let mut sentence = escape(&prose::line(&story.origin()));
    if let Some(link) = &story.link {
        sentence += &format!(" [Open the run](<{}>)", destination(link));
    }
    sentence
}

/// Percent-encodes what would end a link's destination.
fn destination(link: &str) -> String {
    let encode = |byte: u8| match byte {
        b'<' | b'>' | b'\\' | b'`' => format!("%{byte:02X}"),
        _ if byte.is_ascii_graphic() => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    link.bytes().map(encode).collect()
}

/// A text in which backticks mark code.
fn paragraph(text: &str) -> String {
    let write = |Span { text, is_code }| if is_code { code_span(&text) } else { escape(&text) };
    without_block_marker(prose::spans(text).into_iter().map(write).collect())
}

/// A text without code.
fn plain(text: &str) -> String {
    without_block_marker(escape(&prose::line(text)))
}

/// Encloses code in more backticks than it has in a row.
fn code_span(code: &str) -> String {
    let longest_run = code.split(|character| character != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest_run + 1);
    let padding = if longest_run > 0 { " " } else { "" };
    format!("{fence}{padding}{code}{padding}{fence}")
}

/// Escapes the characters that mean something within a line, in CommonMark or on GitHub.
fn escape(text: &str) -> String {
    let mut escaped = String::new();
    for (at, character) in text.char_indices() {
        let is_markup = match character {
            '\\' | '`' | '*' | '[' | ']' | '<' | '>' | '|' | '#' | '&' | '~' | '$' => true,
            // Within a word, as in `order_id`, an underscore is no emphasis.
            '_' => {
                !(text[..at].ends_with(char::is_alphanumeric)
                    && text[at + 1..].starts_with(char::is_alphanumeric))
            }
            _ => false,
        };
        if is_markup {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

/// Keeps a line that begins like `- ` or `1. ` from becoming a list or a rule.
fn without_block_marker(mut line: String) -> String {
    let digits = line.bytes().take_while(u8::is_ascii_digit).count();
    let markers: &[char] = if digits == 0 { &['-', '+', '='] } else { &['.', ')'] };
    if line[digits..].starts_with(markers) {
        line.insert(digits, '\\');
    }
    line
}
