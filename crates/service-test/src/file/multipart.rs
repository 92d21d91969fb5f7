//! Reads the fields and files of a `multipart` body.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use bytes::Bytes;
use sql_check::ScriptError;
use text::clip;

use super::table::{Table, Value};
use crate::limits::BODY_BYTES_MAX;

/// MIME types by file extension, as a browser would send them. Upload handlers often validate the type.
const TYPES: [(&str, &str); 12] = [
    ("csv", "text/csv"),
    ("gif", "image/gif"),
    ("html", "text/html"),
    ("jpeg", "image/jpeg"),
    ("jpg", "image/jpeg"),
    ("json", "application/json"),
    ("pdf", "application/pdf"),
    ("png", "image/png"),
    ("svg", "image/svg+xml"),
    ("txt", "text/plain"),
    ("webp", "image/webp"),
    ("zip", "application/zip"),
];

#[derive(Clone)]
pub(crate) struct Part {
    pub name: String,
    /// The file name if this part is a file upload. May contain `{{name}}` placeholders.
    pub filename: Option<String>,
    pub content_type: Option<String>,
    pub content: Content,
}

#[derive(Clone)]
pub(crate) enum Content {
    /// Inline text, which may contain `{{name}}` placeholders.
    Text(String),
    Bytes(Bytes),
}

/// Parses a request's `multipart` table. An array value produces one part per element.
pub(super) fn parse(request: &Table<'_>) -> Result<Vec<Part>, ScriptError> {
    let fields = request.pairs("multipart")?;
    fields.iter().flat_map(Value::one_or_more).map(|value| part(&value)).collect()
}

fn part(value: &Value<'_>) -> Result<Part, ScriptError> {
    let name = value.key.to_owned();
    if !value.is_table() {
        return Ok(Part {
            name,
            filename: None,
            content_type: None,
            content: Content::Text(value.scalar()?),
        });
    }
    let table = value.table("a file of multipart", &["path", "text", "filename", "type"])?;
    let (content, default_filename) = match (table.get("path"), table.get("text")) {
        (Some(path), None) => {
            let given = path.located()?.text;
            let bytes = read(&table.folder().join(&given))
                .map_err(|error| path.error(format!("{} cannot be used: {error}", clip(&given))))?;
            (Content::Bytes(bytes), given.rsplit('/').next().unwrap_or_default().to_owned())
        }
        (None, Some(text)) => (Content::Text(text.string()?.to_owned()), name.clone()),
        _ => return Err(table.error("a file of multipart needs either path or text".into())),
    };
    let filename = table.string("filename")?.map_or(default_filename, str::to_owned);
    let content_type = match table.get("type") {
        Some(given) if given.string()?.contains(char::is_control) => {
            return Err(given.expected("one line, such as \"image/png\""));
        }
        Some(given) => given.string()?,
        None => type_of(&filename),
    };
    Ok(Part { name, filename: Some(filename), content_type: Some(content_type.to_owned()), content })
}

fn type_of(filename: &str) -> &'static str {
    let ending = filename.rsplit_once('.').map_or("", |(_, ending)| ending);
    let known = TYPES.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(ending));
    known.map_or("application/octet-stream", |(_, content_type)| content_type)
}

fn read(path: &Path) -> io::Result<Bytes> {
    // Check the file type first, because opening a named pipe blocks until it has a writer.
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    let mut bytes = Vec::new();
    File::open(path)?.take(BODY_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > BODY_BYTES_MAX {
        return Err(io::Error::other(format!("it is larger than the limit of {BODY_BYTES_MAX} bytes")));
    }
    Ok(bytes.into())
}
