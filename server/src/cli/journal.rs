//! Reads and validates a journal from a file or stdin.

mod split;

use std::path::Path;

use model::journal::event::{Entry, Event};
use serde_json::Value;
use text::EncodingError;
use text::clip;

use self::split::{OBJECT_BYTES_MAX, Objects};
use super::exit::Failure;
use super::shown;
use super::single_line::warn;

/// The maximum number of characters shown of a parser's error, which may list every event type or repeat a long value.
const ERROR_CHARS_MAX: usize = 160;

/// Calls `each` with every entry. An incomplete last entry is skipped with a warning.
pub(super) fn read(path: &Path, mut each: impl FnMut(Entry)) -> Result<(), Failure> {
    let shown = shown(path);
    let stream = text::file::stream(path).map_err(|error| Failure::usage(format!("{shown} {error}.")))?;
    let (mut objects, mut object) = (Objects::new(stream), Vec::new());
    let (mut newer, mut has_verdict) = (None, false);
    for seq in 1_u64.. {
        let line = objects.read_next(&mut object);
        let line = line.map_err(|error| {
            Failure::usage(format!("{shown}, line {} cannot be read: {error}.", objects.line))
        })?;
        let Some(line) = line else {
            let empty =
                format!("{shown} is empty. Write a journal with `interleave run SPEC --journal FILE`.");
            return if seq > 1 { Ok(()) } else { Err(Failure::usage(empty)) };
        };
        let invalid = |problem: String| Failure::usage(format!("{shown}, line {line}: {problem}"));
        if seq == 1 {
            newer = check_version(&object).map_err(|problem| Failure::usage(format!("{shown} {problem}")))?;
            newer.iter().for_each(|newer| warn(&format!("{shown} is from {newer}.")));
        }
        let entry: Entry = match serde_json::from_slice(&object) {
            Ok(entry) => entry,
            Err(error) if error.is_eof() && object.len() >= OBJECT_BYTES_MAX => {
                return Err(invalid(format!("the entry is longer than {OBJECT_BYTES_MAX} bytes.")));
            }
            Err(error) if error.is_eof() && seq > 1 => {
                warn(&format!(
                    "{shown} was cut off in its line {line}; the {} entries before it are used.",
                    seq - 1
                ));
                return Ok(());
            }
            Err(_) if text::decode(&object).is_err() => {
                return Err(Failure::usage(format!("{shown} {}.", EncodingError { line })));
            }
            Err(error) => return Err(invalid(explain(&error, newer.as_deref()))),
        };
        check_position(&entry, seq, has_verdict).map_err(invalid)?;
        has_verdict = matches!(entry.event, Event::Verdict(_));
        each(entry);
    }
    Ok(())
}

/// Rejects a header with another spec version, and names the version that wrote it if that is newer than this one.
///
/// It reads untyped JSON, because a newer header may have another shape.
fn check_version(header: &[u8]) -> Result<Option<String>, String> {
    let header: Value = serde_json::from_slice(header).unwrap_or_default();
    let text = |field: &str| header["event"][field].as_str().unwrap_or_default();
    let numbers =
        |version: &str| version.split(['.', '-']).map_while(|part| part.parse().ok()).collect::<Vec<u64>>();
    let newer = format!(
        "a newer version of Interleave ({}, catalog {})",
        clip(text("program")),
        clip(text("catalog"))
    );
    let known = model::spec::VERSION;
    match header["event"]["spec"]["version"].as_u64() {
        Some(found) if found > known => Err(format!(
            "is from {newer}: its spec has version {found}, and must be {known} here. Upgrade to read it."
        )),
        Some(found) if found < known => Err(format!("has a spec of version {found}; it must be {known}.")),
        _ => {
            let is_newer = numbers(text("program")) > numbers(env!("CARGO_PKG_VERSION"))
                || numbers(text("catalog")) > numbers(lab_runner::content::catalog::VERSION);
            Ok(is_newer.then_some(newer))
        }
    }
}

/// Explains why an object is not a journal entry.
fn explain(error: &serde_json::Error, newer: Option<&str>) -> String {
    if let Some(newer) = newer.filter(|_| error.is_data()) {
        return format!("this entry is from {newer}. Upgrade to read it.");
    }
    // The parser counts lines from the start of the entry.
    let error: String = error.to_string().replace("line 1 ", "").chars().take(ERROR_CHARS_MAX).collect();
    format!("this is not a journal entry: {error}.")
}

fn check_position(entry: &Entry, seq: u64, is_after_verdict: bool) -> Result<(), String> {
    if entry.seq != seq {
        let why = if entry.seq < seq {
            "a file must hold one journal, without repeats"
        } else {
            "entries are missing"
        };
        return Err(format!("the entry has seq {}, but {seq} comes next: {why}.", entry.seq));
    }
    if seq == 1 && !matches!(entry.event, Event::Header(_)) {
        return Err(format!("a journal begins with its header, not with {}.", entry.event.name()));
    }
    if is_after_verdict {
        return Err("a journal ends with its verdict, and this entry comes after it.".into());
    }
    Ok(())
}
