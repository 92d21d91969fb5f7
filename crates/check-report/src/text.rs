//! Shows a result's values and steps, and finds what pasting does to users' SQL.

pub mod transcript;

mod pasted;
mod spaces;

pub use pasted::paste_mistake;
pub use spaces::plain_spaces_outside;
pub use text::clip_to;
use text::{clip, one_line};

/// A value of a result, short and on one line.
pub fn value(cell: Option<&str>) -> String {
    cell.map_or("NULL".into(), |text| clip(&one_line(&visible(text))))
}

/// A text as it is, or in quotes if it is empty or has only white space.
pub fn visible(text: &str) -> String {
    if text.trim().is_empty() { format!("'{}'", text.escape_debug()) } else { text.to_owned() }
}

/// A row as `column = value` pairs.
pub fn row(columns: &[String], cells: &[Option<String>]) -> String {
    let pair = |(column, cell): (&String, &Option<String>)| {
        format!("{} = {}", one_line(column), value(cell.as_deref()))
    };
    columns.iter().zip(cells).map(pair).collect::<Vec<_>>().join(", ")
}
