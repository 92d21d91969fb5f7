//! Reads and validates a journal in JSON Lines from a file or stdin.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use lab::event::{Entry, Event};

use super::exit::Failure;
use super::{is_stdin, shown, warn};

/// The longest line that is read.
const LINE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Reads a journal entry by entry. A line that is not the next entry is named by its number; a last one that was cut off is
/// left out, and that is said. Editors and shells leave empty lines behind the last entry, which count for nothing.
pub(super) fn read(path: &Path, mut each: impl FnMut(Entry)) -> Result<(), Failure> {
    let shown = shown(path);
    let opened: io::Result<Box<dyn Read>> = match is_stdin(path) {
        true => Ok(Box::new(io::stdin())),
        false => File::open(path).map(|file| Box::new(file) as Box<dyn Read>),
    };
    let opened = opened.map_err(|error| Failure::usage(format!("{shown} cannot be read: {error}.")))?;
    let mut reader = BufReader::new(opened);
    let (mut line, mut is_judged) = (Vec::new(), false);
    for number in 1_u64.. {
        line.clear();
        let read = reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line);
        let broken =
            |error: io::Error| Failure::usage(format!("{shown}, line {number} cannot be read: {error}."));
        read.map_err(broken)?;
        if line.is_empty() {
            return if number > 1 { Ok(()) } else { Err(Failure::usage(empty(&shown))) };
        }
        if number > 1 && line.trim_ascii().is_empty() {
            return if is_blank(&mut reader).map_err(broken)? {
                Ok(())
            } else {
                Err(Failure::usage(format!("{shown}, line {number} is empty, and more entries follow.")))
            };
        }
        if number > 1 && is_cut(&line) {
            warn(&format!(
                "{shown} was cut off in its line {number}; the {} entries before it count.",
                number - 1
            ));
            return Ok(());
        }
        let fault = |fault: String| Failure::usage(format!("{shown}, line {number}: {fault}"));
        let entry = entry(&line, number).map_err(fault)?;
        if std::mem::replace(&mut is_judged, matches!(entry.event, Event::Verdict(_))) {
            return Err(fault("a journal ends with its verdict, and this entry comes after it.".into()));
        }
        each(entry);
    }
    Ok(())
}

/// Whether nothing but empty lines is left.
fn is_blank(reader: &mut impl BufRead) -> io::Result<bool> {
    loop {
        let left = reader.fill_buf()?;
        if left.is_empty() || !left.trim_ascii().is_empty() {
            return Ok(left.is_empty());
        }
        let blank = left.len();
        reader.consume(blank);
    }
}

/// Whether the file ends in the middle of this line. One that is too long has an end that was not read.
fn is_cut(line: &[u8]) -> bool {
    let is_all = (line.len() as u64) < LINE_BYTES_MAX;
    is_all
        && !line.ends_with(b"\n")
        && serde_json::from_slice::<Entry>(line).is_err_and(|error| error.is_eof())
}

fn empty(shown: &str) -> String {
    format!("{shown} is empty; `interleave run SPEC --journal FILE` writes a journal.")
}

fn entry(line: &[u8], number: u64) -> Result<Entry, String> {
    if line.len() as u64 >= LINE_BYTES_MAX {
        return Err(format!("the line is longer than {LINE_BYTES_MAX} bytes."));
    }
    let entry: Entry = serde_json::from_slice(line)
        // The place inside the line is told, the line's number is ours.
        .map_err(|error| {
            format!("this is no entry of a journal: {}.", error.to_string().replace("line 1 ", ""))
        })?;
    if entry.seq != number {
        let why = if entry.seq < number {
            "a file holds one journal, each entry once"
        } else {
            "something is missing"
        };
        return Err(format!("the entry has the seq {}, but {number} comes next; {why}.", entry.seq));
    }
    if number == 1 && !matches!(entry.event, Event::Header(_)) {
        return Err(format!("a journal begins with its header, not with {}.", entry.event.name()));
    }
    Ok(entry)
}
