//! Shortens users' SQL and values for a message or a transcript.

mod pasted;
mod spaces;

pub use pasted::paste_mistake;
pub use spaces::plain_spaces_outside;

/// Characters of a name or a value in a message.
const CHARACTERS_MAX: usize = 60;

/// Shortens a user's text for a message.
pub fn clip(text: &str) -> String {
    clip_to(text, CHARACTERS_MAX)
}

/// The first characters of a text, with an ellipsis if there are more.
pub fn clip_to(text: &str, characters_max: usize) -> String {
    match text.char_indices().nth(characters_max) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// A text without line breaks and tabs.
pub fn one_line(text: &str) -> String {
    text.lines().map(str::trim).collect::<Vec<_>>().join(" ").replace('\t', " ")
}

/// A value of a result, short and on one line.
pub fn value(cell: Option<&str>) -> String {
    cell.map_or("NULL".into(), |text| clip(&one_line(text)))
}

/// A row as `column = value` pairs.
pub fn row(columns: &[String], cells: &[Option<String>]) -> String {
    let pair = |(column, cell): (&String, &Option<String>)| {
        format!("{} = {}", one_line(column), value(cell.as_deref()))
    };
    columns.iter().zip(cells).map(pair).collect::<Vec<_>>().join(", ")
}
