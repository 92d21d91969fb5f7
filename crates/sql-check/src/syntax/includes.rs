//! `\i FILE`: reads the files that a script includes.
//!
//! Each file is appended to the script's text under a line `-- @file NAME`. So the script's own lines keep their numbers,
//! and the text parses again without the files, as in a journal.

use std::collections::HashMap;
use std::ops::Range;

use super::normalize;
use super::tokens::{Class, Token};
use crate::ScriptError;
use crate::failure::{Place, clip};

/// Files that one script may include. A project may have a migration in each.
const FILES_MAX: usize = 2_000;
/// How deep includes may be nested.
const DEPTH_MAX: usize = 8;
/// Tokens after all includes are in place. A file that is included many times could multiply them.
const TOKENS_MAX: usize = 4_000_000;
/// The length of a line that includes a file, and of a file's name.
const NAME_BYTES_MAX: usize = 1_024;
const HEADER: &str = "-- @file ";

/// An included file within a script's text.
#[derive(Debug)]
pub(super) struct File {
    name: String,
    /// Its lines in the text. The first is its header.
    lines: Range<usize>,
    /// The line of the script that includes it, directly or through other files.
    included_at: usize,
}

/// The file that a line includes, relative to the script's folder. `within` is the file that has the line.
fn target(line: &str, within: &str) -> Option<String> {
    if line.len() > NAME_BYTES_MAX || within.len() > NAME_BYTES_MAX {
        return None;
    }
    let (command, name) = line.trim().strip_prefix('\\')?.split_once(char::is_whitespace)?;
    if !["i", "ir", "include", "include_relative"].contains(&command) {
        return None;
    }
    let name =
        name.split(" --").next().unwrap_or(name).trim().trim_end_matches(';').trim_matches(['\'', '"']);
    Some(match within.rsplit_once('/') {
        Some((folder, _)) if !name.starts_with('/') => format!("{folder}/{name}"),
        _ => name.to_owned(),
    })
}

/// Appends every file that the text includes and does not yet contain.
pub(super) fn append(
    mut text: String,
    bytes_max: usize,
    mut read: impl FnMut(&str) -> Result<String, String>,
) -> Result<String, ScriptError> {
    let mut names: Vec<String> = files(&text).into_iter().map(|file| file.name).collect();
    let (mut start, mut number, mut within) = (0, 0, String::new());
    while let Some(line) = text.get(start..).and_then(|rest| rest.split_inclusive('\n').next()) {
        (start, number) = (start + line.len(), number + 1);
        if let Some(name) = line.strip_prefix(HEADER) {
            within = name.trim().to_owned();
        }
        let Some(name) = target(line, &within).filter(|name| !names.contains(name)) else { continue };
        let contents = match read(&name) {
            _ if names.len() == FILES_MAX => Err(format!("the limit is {FILES_MAX} files")),
            Ok(contents) if text.len() + contents.len() > bytes_max => {
                Err(format!("the script would be larger than the limit of {} MiB", bytes_max >> 20))
            }
            Ok(contents) => normalize(&contents, bytes_max).map_err(|error| error.to_string()),
            Err(cause) => Err(cause),
        };
        let contents = contents.map_err(|cause| {
            let error = Place { line: number, column: 1 }
                .error(format!("{} cannot be included: {cause}", clip(&name)));
            locate(&files(&text), error)
        })?;
        text.extend(["\n", HEADER, &name, "\n", &contents]);
        names.push(name);
    }
    Ok(text)
}

/// The files that a text contains.
pub(super) fn files(text: &str) -> Vec<File> {
    let (mut files, mut included_at) = (Vec::<File>::new(), HashMap::new());
    for (number, line) in (1..).zip(text.lines()) {
        if let Some(name) = line.strip_prefix(HEADER).map(str::trim) {
            // Without an include, the line is a comment.
            if let Some(&included_at) = included_at.get(name) {
                files.push(File { name: name.to_owned(), lines: number..number, included_at });
            }
        }
        let (within, at) = files.last().map_or(("", number), |file| (&file.name, file.included_at));
        if let Some(name) = target(line, within) {
            included_at.entry(name).or_insert(at);
        }
        if let Some(file) = files.last_mut() {
            file.lines.end = number + 1;
        }
    }
    files
}

/// Moves an error in an included file to the script's line that includes it, and names the file and its line.
pub(super) fn locate(files: &[File], error: ScriptError) -> ScriptError {
    match files.iter().find(|file| file.lines.contains(&error.line)) {
        Some(File { name, lines, included_at }) => Place { line: *included_at, column: 1 }.error(format!(
            "in {}, line {}: {}",
            clip(name),
            error.line - lines.start,
            error.message
        )),
        None => error,
    }
}

/// The script's own tokens, with those of each included file in place of its `\i`.
pub(super) fn splice(
    text: &str,
    tokens: Vec<Token>,
    files: &[File],
    bytes_max: usize,
) -> Result<Vec<Token>, ScriptError> {
    let end = files.first().map_or(usize::MAX, |file| file.lines.start);
    let mut splicer = Splicer { text, tokens: &tokens, files, spliced: Vec::new(), bytes_left: bytes_max };
    splicer.add(0..end, "", 0)?;
    Ok(splicer.spliced)
}

struct Splicer<'a> {
    text: &'a str,
    tokens: &'a [Token],
    files: &'a [File],
    spliced: Vec<Token>,
    /// What further includes may add.
    bytes_left: usize,
}

impl Splicer<'_> {
    fn add(&mut self, lines: Range<usize>, within: &str, depth: usize) -> Result<(), ScriptError> {
        let index = |line: usize| self.tokens.partition_point(|token| token.place.line < line);
        let mut tokens = self.tokens[index(lines.start)..index(lines.end)].iter().peekable();
        while let Some(token) = tokens.next() {
            let line = || {
                let rest = &self.text[token.range.start..];
                rest[..rest.ceil_char_boundary(rest.len().min(NAME_BYTES_MAX + 1))]
                    .lines()
                    .next()
                    .unwrap_or_default()
            };
            let Some(name) = token.is("\\").then(|| target(line(), within)).flatten() else {
                self.spliced.push(token.clone());
                continue;
            };
            let file = self.files.iter().find(|file| file.name == name).ok_or_else(|| {
                token
                    .place
                    .error("\\i works only on the command line, on a line of its own; paste the file here")
            })?;
            let included =
                &self.tokens[index(file.lines.start + 1).min(index(file.lines.end))..index(file.lines.end)];
            let bytes = included
                .first()
                .zip(included.last())
                .map_or(0, |(first, last)| last.range.end - first.range.start);
            if depth == DEPTH_MAX || self.spliced.len() > TOKENS_MAX || bytes > self.bytes_left {
                let name = clip(&name);
                return Err(token
                    .place
                    .error(format!("{name} is included too often; does it include itself?")));
            }
            self.bytes_left -= bytes;
            while tokens.next_if(|next| next.place.line == token.place.line).is_some() {}
            // No statement continues into another file.
            let end = Token { class: Class::Other, text: ";".into(), ..token.clone() };
            self.spliced.push(end.clone());
            self.add(file.lines.start + 1..file.lines.end, &name, depth + 1)?;
            self.spliced.push(end);
        }
        Ok(())
    }
}
