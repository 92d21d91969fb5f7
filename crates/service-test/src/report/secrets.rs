//! Masks secrets in what a test reports.
//!
//! - A known value is masked wherever it appears: also escaped for JSON, SQL or a URL, and also if it was cut off.
//!   A name with the same spelling stays readable: see [`namesakes`].
//! - A random-looking token that a process sends to `{{outside}}` is masked by its source: see [`origins`].
//! - Any other is masked by its shape, by the name before it, or by the name of its column.
//! - A value that a run produced gets a number, so that a reader can tell which are equal.

mod literals;
mod names;
mod namesakes;
mod origins;
mod shapes;
mod sources;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, Range};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde_json::Value as Json;
use sql_check::{Ending, Step};
use text::{clip_to, one_line};

use self::origins::Origins;
use crate::limits::{SECRETS_LEARNED_MAX, TEXT_CHARACTERS_MAX};
use crate::step::commands::{Command, Key};
use crate::step::rows::RowChange;
use crate::step::{self, Fault, Reply, Statement, StepBody};
use crate::transport::http::Response;

const MASK: &str = "***";
/// The character that marks the end of a truncated text.
const ELLIPSIS: char = '…';
/// The minimum length of a secret that is masked by value. Shorter ones would match ordinary words.
const SECRET_BYTES_MIN: usize = 5;
/// The length from which a captured or configured value counts as a secret regardless of its name.
const UNNAMED_BYTES_MIN: usize = 12;
/// A secret's prefix of this length is masked too, since a process may truncate it without an ellipsis.
const PREFIX_BYTES: usize = 32;
/// Default passwords that are never masked: they hide nothing, and masking them would garble SQL.
const WELL_KNOWN: [&str; 8] =
    ["password", "postgres", "postgresql", "secret", "token", "admin", "false", "localhost"];
const RESERVED_IN_URL: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

#[derive(Debug, Clone, Default)]
pub(crate) struct Secrets {
    /// Maps each encoding of each secret (plain, JSON, SQL, URL) to its mask.
    known: BTreeMap<String, Mask>,
    /// The secrets that are also the name of a table, a program or a queue.
    namesakes: BTreeSet<String>,
    /// The highest number given to a `Mask::Numbered` so far.
    numbered: usize,
    origins: Origins,
}

/// The placeholder shown instead of a secret: `***`, `***1` or `{{name}}`.
#[derive(Debug, Clone)]
enum Mask {
    Plain,
    Numbered(usize),
    Capture(String),
}

impl Mask {
    fn text(&self) -> String {
        match self {
            Self::Plain => MASK.to_owned(),
            Self::Numbered(number) => format!("{MASK}{number}"),
            Self::Capture(name) => format!("{{{{{name}}}}}"),
        }
    }
}

impl Secrets {
    pub(crate) fn add(&mut self, value: &str) {
        self.insert(value, &Mask::Plain);
    }

    /// Stops masking a value that has turned out to be no secret.
    pub(crate) fn forget(&mut self, value: &str) {
        self.known.remove(value);
    }

    /// Registers a captured value if it looks secret. It is masked as `{{name}}`, so readers can follow it.
    pub(crate) fn add_capture(&mut self, name: &str, value: &Json) {
        let is_secret = |text: &&str| names::is_suspect(name) || text.len() >= UNNAMED_BYTES_MIN;
        if let Some(text) = value.as_str().filter(is_secret) {
            self.insert(text, &Mask::Capture(name.to_owned()));
        }
    }

    fn insert(&mut self, value: &str, mask: &Mask) {
        if !is_maskable(value) {
            return;
        }
        let in_json = Json::from(value).to_string();
        let spellings = [
            value.to_owned(),
            one_line(value),
            in_json[1..in_json.len() - 1].to_owned(),
            value.replace('\'', "''"),
            form_urlencoded::byte_serialize(value.as_bytes()).collect(),
            utf8_percent_encode(value, RESERVED_IN_URL).to_string(),
        ];
        let spellings = spellings.into_iter().filter(|spelling| is_maskable(spelling));
        self.known.extend(spellings.map(|spelling| (spelling, mask.clone())));
    }

    /// Adds the secrets of `other`. A secret that both know keeps the mask that it has in `self`.
    pub(crate) fn extend(&mut self, other: &Self) {
        self.namesakes.extend(other.namesakes.iter().cloned());
        let mut renumbered = BTreeMap::new();
        for (spelling, mask) in &other.known {
            if self.known.contains_key(spelling) {
                continue;
            }
            let mask = match mask {
                Mask::Numbered(number) => {
                    renumbered.entry(number).or_insert_with(|| self.next_number()).clone()
                }
                other => other.clone(),
            };
            self.known.insert(spelling.clone(), mask);
        }
    }

    fn next_number(&mut self) -> Mask {
        self.numbered += 1;
        Mask::Numbered(self.numbered)
    }

    /// Registers the secrets found in the bodies, statements, results and row changes of a run.
    pub(crate) fn learn(&mut self, steps: &step::Steps) {
        self.learn_names(steps);
        for step in steps {
            let attempt = step.outage().map(step::Outage::attempt);
            let body = attempt.as_ref().unwrap_or(&step.body);
            match body {
                StepBody::Request(http)
                | StepBody::Call(http)
                | StepBody::ServiceCall(http)
                | StepBody::Fault(Fault::LostCall(http)) => {
                    self.learn_text(&http.target);
                    self.learn_text(&http.body);
                }
                StepBody::Response(Reply::Answered { body, .. })
                | StepBody::ServiceAnswer(_, Reply::Answered { body, .. })
                | StepBody::Fault(Fault::LostResponse(Reply::Answered { body, .. }))
                | StepBody::Notification { payload: body, .. } => self.learn_text(body),
                StepBody::Broker(step) => {
                    if let Some(body) = &step.body {
                        self.learn_text(&String::from_utf8_lossy(body));
                    }
                }
                StepBody::Command(command) => self.learn_command(command),
                StepBody::Statement(statement) => {
                    self.learn_rows(&statement.columns.raw, &statement.rows);
                    self.learn_selected_setting(statement);
                    self.learn_changes(&statement.changes);
                    self.learn_text(&statement.sql);
                }
                StepBody::Fault(Fault::Expire(changes) | Fault::TimePasses(changes, _)) => {
                    self.learn_changes(changes)
                }
                StepBody::Response(_)
                | StepBody::ServiceAnswer(..)
                | StepBody::Fault(
                    Fault::Crash { .. }
                    | Fault::LostResponse(_)
                    | Fault::LostAnswer(_)
                    | Fault::Outage(_)
                    | Fault::CdcCrash,
                ) => {}
            }
            self.learn_origins(body);
        }
    }

    /// Registers Redis values stored under a secret-like key or field, and tokens embedded in keys.
    fn learn_command(&mut self, command: &Command) {
        for (name, value) in &command.values {
            let (Ok(name), Ok(value)) = (str::from_utf8(name), str::from_utf8(value)) else { continue };
            // Check every segment of the key: in `reset_token:ann`, the last one only names the owner.
            let is_in_group =
                value.len() >= UNNAMED_BYTES_MIN && name.split(':').any(|part| names::is_secret(part, value));
            if name.len() <= TEXT_CHARACTERS_MAX && (is_in_group || names::is_secret(name, value)) {
                self.learn_value(&clip_to(value, TEXT_CHARACTERS_MAX));
            }
        }
        for key in command.keys.iter().map(Key::to_string) {
            for (name, part) in key.split(':').zip(key.split(':').skip(1)) {
                if part.len() >= UNNAMED_BYTES_MIN && names::is_secret(name, part) {
                    self.learn_value(part);
                }
            }
        }
        self.learn_text(&command.text);
        if let Some(reply) = &command.reply {
            self.learn_text(reply);
        }
    }

    /// Registers the result of a query like `select value from setting where name = 'smtp_password'`.
    fn learn_selected_setting(&mut self, statement: &Statement) {
        let literals = || statement.sql.split('\'').skip(1).step_by(2);
        for value in
            statement.rows.iter().flat_map(|row| cells(&statement.columns.raw, &row.raw, names::holds_values))
        {
            if literals().any(|name| names::is_secret_setting(name, value)) {
                self.learn_value(value);
            }
        }
    }

    /// Registers the values of columns with secret-like names, and of name/value rows with such a name.
    pub(crate) fn learn_rows(&mut self, columns: &[String], rows: &[impl AsRef<[Option<String>]>]) {
        for row in rows.iter().filter(|_| columns.iter().any(|column| names::holds_values(column))) {
            for value in cells(columns, row.as_ref(), names::holds_values) {
                if cells(columns, row.as_ref(), names::holds_names)
                    .any(|name| names::is_secret_setting(name, value))
                {
                    self.learn_value(value);
                }
            }
        }
        for (index, column) in columns.iter().enumerate().filter(|(_, column)| names::kind(column).is_some())
        {
            let values = rows.iter().filter_map(|row| row.as_ref().get(index)?.as_deref());
            for value in values.filter(|value| names::is_secret(column, value)) {
                self.learn_value(value);
            }
        }
    }

    /// Registers the cookies that a response sets as secrets, except short ones such as a language.
    pub(crate) fn learn_cookies(&mut self, response: &Response) {
        for (name, value) in response.cookies() {
            if value.len() >= UNNAMED_BYTES_MIN || names::is_suspect(name) {
                self.learn_value(&percent_decode_str(value).decode_utf8_lossy());
                self.learn_value(value);
            }
        }
    }

    fn learn_changes(&mut self, changes: &[RowChange]) {
        for change in changes {
            let table = &change.table;
            let columns: Vec<_> =
                table.columns.iter().map(|column| names::of_column(&table.name, &column.name)).collect();
            self.learn_rows(&columns, change.old.as_slice());
            self.learn_rows(&columns, change.new.as_slice());
        }
    }

    fn learn_text(&mut self, text: &str) {
        // A value with spaces is probably a message, as in `"password": "is too short"`.
        for value in values_by_shape(text).filter(|value| !value.contains(' ')) {
            self.learn_value(&value);
        }
    }

    fn learn_value(&mut self, value: &str) {
        let value = value.trim_end_matches(ELLIPSIS);
        if is_maskable(value) && !self.known.contains_key(value) && self.numbered < SECRETS_LEARNED_MAX {
            let mask = self.next_number();
            self.insert(value, &mask);
        }
    }

    /// Replaces every secret in `text` with its mask. Idempotent.
    pub(crate) fn mask(&self, text: &mut String) {
        let known = text.char_indices().filter_map(|(start, _)| self.known_at(text, start));
        let unknown = shapes::find(text).into_iter().chain(self.origins.find_sent(text));
        let mut found: Vec<_> = known.chain(unknown.map(|span| (span, &Mask::Plain))).collect();
        if found.is_empty() {
            return;
        }
        // The sort is stable, so a known value keeps its own mask.
        found.sort_by_key(|(span, _)| (span.start, Reverse(span.end)));
        let mut masked = String::new();
        let mut end = 0;
        for (span, mask) in found {
            if span.start >= end {
                masked.extend([&text[end..span.start], &mask.text()]);
            }
            end = end.max(span.end);
        }
        *text = masked + &text[end..];
    }

    /// The byte range and the mask of the longest known secret that starts at offset `start`.
    fn known_at(&self, text: &str, start: usize) -> Option<(Range<usize>, &Mask)> {
        let is_of_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let starts_word = !text[..start].ends_with(is_of_word);
        let rest = &text[start..];
        let head = rest[..rest.ceil_char_boundary(SECRET_BYTES_MIN)].split(ELLIPSIS).next()?;
        if head.is_empty() || head.len() < SECRET_BYTES_MIN && !starts_word {
            return None;
        }
        let from_head = self.known.range::<str, _>((Bound::Included(head), Bound::Unbounded));
        let matches =
            from_head.take_while(|(secret, _)| secret.starts_with(head)).filter_map(|(secret, mask)| {
                let common = secret.bytes().zip(rest.bytes()).take_while(|(own, other)| own == other).count();
                let (common, after) = rest.split_at(rest.floor_char_boundary(common));
                let is_whole = common.len() == secret.len();
                let is_in_word = is_wordlike(secret) && (!starts_word || after.starts_with(is_of_word));
                let is_name = self.namesakes.contains(secret) && !namesakes::is_value(&text[..start], after);
                let is_cut = after.starts_with(ELLIPSIS) || common.len() >= PREFIX_BYTES;
                // A truncated value may be the prefix of several secrets, so its mask gets no number.
                let mask = if is_whole || matches!(mask, Mask::Capture(_)) && common.len() >= PREFIX_BYTES {
                    mask
                } else {
                    &Mask::Plain
                };
                ((is_whole || is_cut) && !is_in_word && !is_name).then_some((
                    start..start + common.len(),
                    is_whole,
                    mask,
                ))
            });
        matches.max_by_key(|(span, is_whole, _)| (span.end, *is_whole)).map(|(span, _, mask)| (span, mask))
    }

    /// Masks a value of a column, wholly if the column has a secret's name. `table` may be empty.
    pub(crate) fn mask_cell(&self, table: &str, column: &str, cell: &mut String) {
        if names::is_secret(&names::of_column(table, column), cell) {
            if !shapes::is_masked(cell) {
                *cell = self.known.get(cell.trim_end_matches(ELLIPSIS)).unwrap_or(&Mask::Plain).text();
            }
        } else {
            self.mask(cell);
        }
    }

    fn mask_rows(&self, table: &str, columns: &[String], rows: &mut [Vec<Option<String>>]) {
        for (index, cell) in rows.iter_mut().flat_map(|row| row.iter_mut().enumerate()) {
            if let Some(cell) = cell {
                self.mask_cell(table, columns.get(index).map_or("", String::as_str), cell);
            }
        }
    }

    pub(crate) fn mask_step(&self, step: &mut Step) {
        self.mask(&mut step.sql);
        self.mask_rows("", &step.columns, &mut step.rows);
        if let Some(error) = &mut step.error {
            self.mask(&mut error.message);
        }
    }

    pub(crate) fn mask_ending(&self, ending: &mut Ending) {
        let expected = ending.serial.iter_mut().flat_map(|serial| &mut serial.expected);
        for table in ending.tables.iter_mut().chain(expected) {
            self.mask_rows(&table.name, &table.columns, &mut table.rows);
        }
        for invariant in &mut ending.invariants {
            self.mask(&mut invariant.returned);
        }
    }
}

/// Whether a variable or an option with this name holds a secret, as `SMTP_PASSWORD` and `--api-key` do.
pub fn is_named_secret(name: &str, value: &str) -> bool {
    names::is_secret_variable(name, value)
}

/// The byte ranges of `text` that have a secret's shape, or follow a secret's name. They may overlap.
pub fn find_secrets(text: &str) -> Vec<Range<usize>> {
    shapes::find(text)
}

/// The non-NULL cells of `row` whose column name satisfies `is_wanted`.
fn cells<'a>(
    columns: &'a [String],
    row: &'a [Option<String>],
    is_wanted: fn(&str) -> bool,
) -> impl Iterator<Item = &'a str> {
    columns
        .iter()
        .zip(row)
        .filter(move |(column, _)| is_wanted(column))
        .filter_map(|(_, cell)| cell.as_deref())
}

fn is_maskable(value: &str) -> bool {
    value.len() >= SECRET_BYTES_MIN && !WELL_KNOWN.iter().any(|word| word.eq_ignore_ascii_case(value))
}

/// Whether a secret is a short word or number. Such a secret is not masked inside a longer word.
fn is_wordlike(secret: &str) -> bool {
    let is_word = secret.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_number = secret.bytes().all(|byte| byte.is_ascii_digit());
    secret.len() < UNNAMED_BYTES_MIN && (is_word || is_number)
}

/// The values in `text` that look like secrets, each both percent-decoded and as written.
fn values_by_shape(text: &str) -> impl Iterator<Item = String> {
    shapes::find(text).into_iter().flat_map(|span| {
        let written = &text[span];
        [percent_decode_str(written).decode_utf8_lossy().into_owned(), written.to_owned()]
    })
}

#[cfg(test)]
mod tests;
