//! Compiles the two parsers of `service-test` alone. They are private there, and the rest would take minutes to instrument.

#![expect(dead_code, unused_imports, reason = "the targets only parse")]

// They take only these few items from `sql-check`.
extern crate self as sql_check;
pub use check_report::{ScriptError, ScriptError as Failure, text};

mod external {
    /// Leaves SQL as it is, because the targets of `sql-check` cover its tokenizer.
    pub fn plain_spaces(sql: &str) -> String {
        sql.to_owned()
    }
}

#[path = "../../src"]
mod service {
    pub mod file;
    pub mod limits;
}

#[path = "../../src/step"]
mod step {
    mod actors;
    pub mod ids;
    mod methods;
    pub mod rows;
    pub mod times;

    pub(crate) use actors::{AFTER, Actor, ActorKind, BACKGROUND};
    pub(crate) use methods::only_reads;
}

#[path = "../../src/transport/postgres"]
mod postgres {
    pub mod wire;
}

use std::path::Path;

use bytes::BytesMut;
use file::TestFile;
use limits::TEXT_CHARACTERS_MAX;
use postgres::wire::{Bind, Frame, columns, values};
use service::{file, limits};

/// Any text is read as a test file, or refused at one of its lines.
pub fn read_file(text: &str) {
    if let Err(error) = TestFile::parse(text, Path::new(""), |_| Ok(String::new())) {
        assert!((1..=text.matches('\n').count() + 1).contains(&error.line) && !error.message.is_empty());
    }
}

/// Any bytes are split into frames without loss, and any value can be shown.
pub fn read_frames(stream: &[u8]) {
    let (mut buffer, mut read) = (BytesMut::from(stream), Vec::new());
    while let Ok(Some(frame)) = Frame::take(&mut buffer) {
        drop((Bind::read(&frame), columns(&frame), frame.message()));
        let mut fields = frame.fields();
        if let Some(type_oid) = fields.u16() {
            assert!(values::text(fields.0, type_oid.into(), true).chars().count() <= TEXT_CHARACTERS_MAX + 1);
            values::literal(Some(fields.0), type_oid.into(), false);
        }
        read.extend_from_slice(frame.bytes());
    }
    assert_eq!([&read[..], &buffer[..]].concat(), stream);
}
