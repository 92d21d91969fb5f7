//! Reads and writes RESP2 and RESP3, the protocols of Redis.

use std::fmt;
use std::io;

use bytes::{BufMut, Bytes, BytesMut};

use crate::limits::{REDIS_NESTING_MAX, REDIS_VALUE_BYTES_MAX};

const SIMPLE: u8 = b'+';
const ERROR: u8 = b'-';
const INTEGER: u8 = b':';
const BULK: u8 = b'$';
const ARRAY: u8 = b'*';
const NULL: u8 = b'_';
const BOOLEAN: u8 = b'#';
const DOUBLE: u8 = b',';
const BIG_NUMBER: u8 = b'(';
const BULK_ERROR: u8 = b'!';
const VERBATIM: u8 = b'=';
const MAP: u8 = b'%';
const SET: u8 = b'~';
const PUSH: u8 = b'>';
const END: &[u8] = b"\r\n";
/// The length of a null in RESP2.
const NO_LENGTH: &[u8] = b"-1";

/// A command's name and its arguments. It is never empty.
pub(super) type Words = Vec<Bytes>;

/// A RESP value. Each variant keeps its type byte, so that the value is encoded exactly as it was read.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Value {
    Line(u8, Bytes),
    Blob(u8, Bytes),
    /// An array, set, push or map. A map's keys and values alternate.
    List(u8, Vec<Value>),
}

impl Value {
    pub(super) fn ok() -> Self {
        Self::Line(SIMPLE, "OK".into())
    }

    pub(super) fn error(message: &str) -> Self {
        Self::Line(ERROR, format!("ERR {}", message.replace(['\r', '\n'], " ")).into())
    }

    pub(super) fn integer(number: u128) -> Self {
        Self::Line(INTEGER, number.to_string().into())
    }

    pub(super) fn command(words: &[Bytes]) -> Self {
        Self::List(ARRAY, words.iter().map(|word| Self::Blob(BULK, word.clone())).collect())
    }

    pub(super) fn is_error(&self) -> bool {
        matches!(self, Self::Line(ERROR, _) | Self::Blob(BULK_ERROR, _))
    }

    pub(crate) fn is_push(&self) -> bool {
        matches!(self, Self::List(PUSH, _))
    }

    fn is_null(&self) -> bool {
        matches!(self, Self::Line(NULL | BULK | ARRAY, _))
    }

    /// The payload of a string, number or error. Empty for a list or a null.
    pub(super) fn bytes(&self) -> Bytes {
        match self {
            Self::Line(_, bytes) | Self::Blob(_, bytes) if !self.is_null() => bytes.clone(),
            _ => Bytes::new(),
        }
    }

    /// The elements of an array, set, push or map. Empty for any other value.
    pub(super) fn items(&self) -> &[Self] {
        match self {
            Self::List(_, items) => items,
            _ => &[],
        }
    }

    pub(super) fn encode(&self) -> Bytes {
        let mut buffer = BytesMut::new();
        self.write(&mut buffer);
        buffer.freeze()
    }

    pub(super) fn write(&self, buffer: &mut BytesMut) {
        let mut line = |tag: u8, text: &[u8]| {
            buffer.put_u8(tag);
            buffer.put_slice(text);
            buffer.put_slice(END);
        };
        match self {
            Self::Line(tag, text) => line(*tag, text),
            Self::Blob(tag, bytes) => {
                line(*tag, bytes.len().to_string().as_bytes());
                buffer.put_slice(bytes);
                buffer.put_slice(END);
            }
            Self::List(tag, items) => {
                let count = if *tag == MAP { items.len() / 2 } else { items.len() };
                line(*tag, count.to_string().as_bytes());
                for item in items.iter() {
                    item.write(buffer);
                }
            }
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            _ if self.is_null() => formatter.write_str("nil"),
            Self::Line(_, bytes) | Self::Blob(_, bytes) => formatter.write_str(&shown(bytes)),
            Self::List(_, items) => {
                write!(formatter, "[{}]", items.iter().map(Self::to_string).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

/// Formats bytes for display: printable text as it is, and binary data as its size.
pub(super) fn shown(bytes: &[u8]) -> String {
    match str::from_utf8(bytes) {
        Ok("") => "\"\"".into(),
        Ok(text) if !text.contains(|letter: char| letter.is_control() && !letter.is_whitespace()) => {
            text.into()
        }
        _ => format!("({} bytes)", bytes.len()),
    }
}

pub(super) fn number<T: std::str::FromStr>(bytes: &[u8]) -> Option<T> {
    str::from_utf8(bytes).ok()?.parse().ok()
}

pub(super) fn words(words: &[&str]) -> Words {
    words.iter().map(|word| Bytes::copy_from_slice(word.as_bytes())).collect()
}

fn invalid(cause: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, cause)
}

/// An incremental RESP parser, for input that arrives in arbitrary chunks.
#[derive(Default)]
pub(super) struct Decoder {
    /// The stack of lists whose items have not all arrived, innermost last.
    open: Vec<OpenList>,
    /// The number of bytes consumed for the incomplete value, to enforce the size limit.
    taken: usize,
}

struct OpenList {
    tag: u8,
    length: usize,
    items: Vec<Value>,
}

impl Decoder {
    /// Consumes the next RESP value from `buffer`. `None` until all of it has arrived.
    pub(super) fn take(&mut self, buffer: &mut BytesMut) -> io::Result<Option<Value>> {
        loop {
            let before = buffer.len();
            let item = self.take_item(buffer)?;
            self.taken += before - buffer.len();
            if self.taken + buffer.len() > REDIS_VALUE_BYTES_MAX {
                return Err(invalid("a value is too large"));
            } else if buffer.len() == before {
                return Ok(None);
            } else if let Some(whole) = item.and_then(|item| self.close_lists(item)) {
                self.taken = 0;
                return Ok(Some(whole));
            }
        }
    }

    pub(crate) fn take_commands(&mut self, buffer: &mut BytesMut) -> io::Result<Vec<Words>> {
        let mut commands = Vec::new();
        while let Some(value) = self.take(buffer)? {
            let items = value.items();
            if items.is_empty() || !items.iter().all(|item| matches!(item, Value::Blob(BULK, _))) {
                return Err(invalid("a command is no array of strings"));
            }
            commands.push(items.iter().map(Value::bytes).collect());
        }
        Ok(commands)
    }

    /// Consumes one scalar or list header. `None` if input is missing, or if a non-empty list was opened.
    fn take_item(&mut self, buffer: &mut BytesMut) -> io::Result<Option<Value>> {
        let Some(end) = buffer.windows(END.len()).position(|pair| pair == END) else { return Ok(None) };
        let (&tag, text) = buffer[..end].split_first().ok_or_else(|| invalid("a line is empty"))?;
        let header = end + END.len();
        let is_line = matches!(tag, SIMPLE | ERROR | INTEGER | NULL | BOOLEAN | DOUBLE | BIG_NUMBER);
        if is_line || matches!(tag, BULK | ARRAY) && text == NO_LENGTH {
            return Ok(Some(Value::Line(tag, buffer.split_to(header).freeze().slice(1..end))));
        }
        let length = number::<usize>(text).filter(|length| *length <= REDIS_VALUE_BYTES_MAX);
        match (tag, length.ok_or_else(|| invalid("a length is not valid"))?) {
            (BULK | BULK_ERROR | VERBATIM, length) => {
                match buffer.get(header + length..header + length + END.len()) {
                    None => Ok(None),
                    Some(END) => {
                        let bytes = buffer.split_to(header + length + END.len()).freeze();
                        Ok(Some(Value::Blob(tag, bytes.slice(header..header + length))))
                    }
                    Some(_) => Err(invalid("a string is longer than its length")),
                }
            }
            (ARRAY | MAP | SET | PUSH, length) if self.open.len() < REDIS_NESTING_MAX => {
                drop(buffer.split_to(header));
                if length == 0 {
                    return Ok(Some(Value::List(tag, Vec::new())));
                }
                let length = if tag == MAP { 2 * length } else { length };
                self.open.push(OpenList { tag, length, items: Vec::new() });
                Ok(None)
            }
            _ => Err(invalid("a type is unknown, or nested too deeply")),
        }
    }

    /// Adds an item to the open lists, and returns the outermost value if that is whole.
    fn close_lists(&mut self, mut item: Value) -> Option<Value> {
        while let Some(OpenList { tag, length, mut items }) = self.open.pop() {
            items.push(item);
            if items.len() < length {
                self.open.push(OpenList { tag, length, items });
                return None;
            }
            item = Value::List(tag, items);
        }
        Some(item)
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;

    fn value() -> impl Strategy<Value = Value> {
        let lines = select(vec![SIMPLE, ERROR, INTEGER, NULL, BOOLEAN, DOUBLE, BIG_NUMBER]);
        let leaf = prop_oneof![
            (lines, "[ -~]{0,8}").prop_map(|(tag, text)| Value::Line(tag, text.into())),
            select(vec![BULK, ARRAY]).prop_map(|tag| Value::Line(tag, NO_LENGTH.into())),
            (select(vec![BULK, BULK_ERROR, VERBATIM]), vec(select(b"\r\n$1\xff".to_vec()), 0..8))
                .prop_map(|(tag, bytes)| Value::Blob(tag, bytes.into())),
        ];
        leaf.prop_recursive(4, 32, 4, |inner| {
            (select(vec![ARRAY, MAP, SET, PUSH]), vec(inner, 0..5)).prop_map(|(tag, mut items)| {
                items.truncate(if tag == MAP { items.len() / 2 * 2 } else { items.len() });
                Value::List(tag, items)
            })
        })
    }

    proptest! {
        #[test]
        fn values_survive_being_cut_anywhere(values in vec(value(), 0..4), size in 1..20_usize) {
            let stream = values.iter().flat_map(Value::encode).collect::<Vec<_>>();
            let (mut decoder, mut buffer, mut read) = (Decoder::default(), BytesMut::new(), Vec::new());
            for piece in stream.chunks(size) {
                buffer.put_slice(piece);
                while let Some(value) = decoder.take(&mut buffer).unwrap() {
                    read.push(value);
                }
            }
            prop_assert_eq!(read, values);
            prop_assert!(buffer.is_empty());
        }

        #[test]
        fn noise_gives_an_error_or_commands_with_a_name(noise in "([*$%+_][-0-9]{0,2}\r\n|a|\r\n){0,12}") {
            let commands = Decoder::default().take_commands(&mut BytesMut::from(noise.as_bytes()));
            prop_assert!(commands.unwrap_or_default().iter().all(|words| !words.is_empty()));
        }
    }

    #[test]
    fn deep_nesting_and_huge_lengths_are_refused() {
        for stream in ["*1\r\n".repeat(REDIS_NESTING_MAX + 1), "$99999999999\r\n".into()] {
            assert!(Decoder::default().take(&mut BytesMut::from(stream.as_bytes())).is_err());
        }
    }
}
