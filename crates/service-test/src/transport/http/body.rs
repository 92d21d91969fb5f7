//! Encodes the body of a request.

use serde_json::Value as Json;

use crate::file::template::{Variables, fill, fill_json};
use crate::file::{Body, Content, Part};

/// The multipart boundary. A constant, so that every run sends the same bytes.
const BOUNDARY: &str = "interleave-7d1c40e9b35a4f68";

#[derive(Default)]
pub(super) struct Encoded {
    pub content_type: Option<String>,
    pub bytes: Vec<u8>,
    /// A short text that transcripts show instead of a multipart body.
    pub summary: Option<String>,
}

pub(super) fn encode(body: &Body, variables: &Variables) -> Encoded {
    let (content_type, text) = match body {
        Body::None => return Encoded::default(),
        Body::Multipart(parts) => return multipart(parts, variables),
        Body::Json(json) => ("application/json", fill_json(json, variables).to_string()),
        Body::Form(fields) => {
            let fields = fields.iter().map(|(name, value)| (name, fill(value, variables)));
            let text = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
            ("application/x-www-form-urlencoded", text)
        }
        Body::Text(text) => {
            let text = fill(text, variables);
            let is_json = serde_json::from_str::<Json>(&text).is_ok();
            (if is_json { "application/json" } else { "text/plain" }, text)
        }
    };
    Encoded { content_type: Some(content_type.into()), bytes: text.into_bytes(), summary: None }
}

fn multipart(parts: &[Part], variables: &Variables) -> Encoded {
    // Escape quotes and line breaks in field and file names, as browsers do.
    let quoted = |text: &str| {
        let text = fill(text, variables).replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A");
        format!("\"{text}\"")
    };
    let mut bytes = Vec::new();
    let mut summary = Vec::new();
    for part in parts {
        let mut head = format!("--{BOUNDARY}\r\nContent-Disposition: form-data; name={}", quoted(&part.name));
        if let Some(filename) = &part.filename {
            head += &format!("; filename={}", quoted(filename));
        }
        if let Some(content_type) = &part.content_type {
            head += &format!("\r\nContent-Type: {}", fill(content_type, variables));
        }
        let content = match &part.content {
            Content::Text(text) => fill(text, variables).into_bytes(),
            Content::Bytes(bytes) => bytes.to_vec(),
        };
        let shown = match &part.filename {
            Some(filename) => format!("@{}", fill(filename, variables)),
            None => String::from_utf8_lossy(&content).into_owned(),
        };
        summary.push(format!("{}={shown}", fill(&part.name, variables)));
        bytes.extend([head.as_bytes(), b"\r\n\r\n", &content, b"\r\n"].concat());
    }
    bytes.extend(format!("--{BOUNDARY}--\r\n").into_bytes());
    let content_type = Some(format!("multipart/form-data; boundary={BOUNDARY}"));
    Encoded { content_type, bytes, summary: Some(summary.join("&")) }
}
