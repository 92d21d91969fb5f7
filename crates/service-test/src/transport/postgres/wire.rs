//! Splits PostgreSQL's wire protocol into frames, and parses the fields that the proxy needs.

mod messages;
pub(crate) mod values;

use bytes::{BufMut, Bytes, BytesMut};
pub(crate) use messages::{ClientMessage, ServerMessage};

use crate::limits::FRAME_BYTES_MAX;

/// The size of a frame's header: a one-byte tag and a four-byte length.
const HEADER_BYTES: usize = 5;

/// One message of PostgreSQL's wire protocol, including its header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame(Bytes);

/// The length of a frame is impossible, or above the limit.
#[derive(Debug, PartialEq, Eq)]
pub struct BadLength;

impl Frame {
    pub fn new(tag: u8, body: &[u8]) -> Self {
        let mut bytes = BytesMut::with_capacity(HEADER_BYTES + body.len());
        bytes.put_u8(tag);
        bytes.put_u32(body.len() as u32 + 4);
        bytes.put_slice(body);
        Self(bytes.freeze())
    }

    pub fn query(sql: &str) -> Self {
        ClientMessage::Query.frame(&[sql.as_bytes(), b"\0"].concat())
    }

    pub fn error(severity: &str, code: &str, message: &str) -> Self {
        let fields = format!("S{severity}\0V{severity}\0C{code}\0M{}\0\0", message.replace('\0', ""));
        ServerMessage::ErrorResponse.frame(fields.as_bytes())
    }

    /// Takes the first frame from `buffer`, if it is whole.
    pub fn take(buffer: &mut BytesMut) -> Result<Option<Self>, BadLength> {
        let Some(&[_, a, b, c, d]) = buffer.first_chunk() else { return Ok(None) };
        let length = u32::from_be_bytes([a, b, c, d]) as usize;
        if !(4..=FRAME_BYTES_MAX).contains(&length) {
            return Err(BadLength);
        }
        Ok((buffer.len() > length).then(|| Self(buffer.split_to(length + 1).freeze())))
    }

    pub(crate) fn take_all(buffer: &mut BytesMut) -> Result<Vec<Self>, BadLength> {
        std::iter::from_fn(|| Self::take(buffer).transpose()).collect()
    }

    /// The message type of a frame that a client sent.
    pub fn request(&self) -> ClientMessage {
        ClientMessage::of(self.0[0])
    }

    /// The message type of a frame that the server sent.
    pub fn reply(&self) -> ServerMessage {
        ServerMessage::of(self.0[0])
    }

    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    pub fn fields(&self) -> Fields<'_> {
        Fields(&self.0[HEADER_BYTES..])
    }

    /// The SQLSTATE of an error or a notice.
    pub fn code(&self) -> String {
        self.error_field(b'C')
    }

    pub fn message(&self) -> String {
        self.error_field(b'M')
    }

    fn error_field(&self, tag: u8) -> String {
        let field = self.0[HEADER_BYTES..].split(|byte| *byte == 0).find(|field| field.first() == Some(&tag));
        field.map(|field| String::from_utf8_lossy(&field[1..]).into_owned()).unwrap_or_default()
    }
}

impl From<Frame> for Bytes {
    fn from(frame: Frame) -> Self {
        frame.0
    }
}

/// A cursor over a frame's body. Each method returns `None` if too few bytes remain.
pub struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    pub fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    pub fn u16(&mut self) -> Option<u16> {
        Some(u16::from_be_bytes(self.bytes(2)?.try_into().ok()?))
    }

    pub fn u32(&mut self) -> Option<u32> {
        Some(u32::from_be_bytes(self.bytes(4)?.try_into().ok()?))
    }

    pub fn string(&mut self) -> Option<String> {
        let bytes = self.bytes(self.0.iter().position(|byte| *byte == 0)? + 1)?;
        Some(String::from_utf8_lossy(&bytes[..bytes.len() - 1]).into_owned())
    }

    /// Reads a 16-bit count, and then that many items.
    pub fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.u16()?).map(|_| item(self)).collect()
    }

    /// Reads a length-prefixed parameter or column value. The inner `None` is SQL NULL.
    pub fn value(&mut self) -> Option<Option<&'a [u8]>> {
        match self.u32()? {
            u32::MAX => Some(None),
            length => self.bytes(length as usize).map(Some),
        }
    }
}

/// A column of a RowDescription.
#[derive(Debug, Clone)]
pub(crate) struct Column {
    pub name: String,
    pub type_oid: u32,
    pub is_binary: bool,
}

pub(crate) fn columns(description: &Frame) -> Vec<Column> {
    let column = |fields: &mut Fields<'_>| {
        let (name, _table) = (fields.string()?, fields.bytes(6)?);
        let (type_oid, _size) = (fields.u32()?, fields.bytes(6)?);
        Some(Column { name, type_oid, is_binary: fields.u16()? == 1 })
    };
    description.fields().list(column).unwrap_or_default()
}

/// A parsed Bind message, which supplies the parameters of a prepared statement.
pub(crate) struct Bind<'a> {
    pub portal: String,
    pub statement: String,
    pub formats: Vec<u16>,
    pub parameters: Vec<Option<&'a [u8]>>,
    pub result_formats: Vec<u16>,
}

impl<'a> Bind<'a> {
    pub(crate) fn read(frame: &'a Frame) -> Option<Self> {
        let mut fields = frame.fields();
        Some(Self {
            portal: fields.string()?,
            statement: fields.string()?,
            formats: fields.list(Fields::u16)?,
            parameters: fields.list(Fields::value)?,
            result_formats: fields.list(Fields::u16)?,
        })
    }
}

/// Whether the value at `index` is binary. A single format applies to all values.
pub(crate) fn is_binary(formats: &[u16], index: usize) -> bool {
    formats.get(if formats.len() == 1 { 0 } else { index }) == Some(&1)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn frames_survive_any_splitting(sent in vec((any::<u8>(), vec(any::<u8>(), 0..40)), 0..8), chunk in 1..30_usize) {
            let sent = sent.iter().map(|(tag, body)| Frame::new(*tag, body)).collect::<Vec<_>>();
            let (stream, mut buffer, mut read) = (sent.iter().flat_map(Frame::bytes).copied().collect::<Vec<u8>>(), BytesMut::new(), Vec::new());
            for piece in stream.chunks(chunk) {
                buffer.extend_from_slice(piece);
                read.extend(std::iter::from_fn(|| Frame::take(&mut buffer).unwrap()));
            }
            prop_assert_eq!(read, sent);
            prop_assert!(buffer.is_empty());
        }

        #[test]
        fn no_byte_of_garbage_is_lost(stream in vec(prop_oneof![4 => Just(0_u8), 2 => 0..24_u8, 1 => any::<u8>()], 0..120)) {
            let (mut buffer, mut read) = (BytesMut::from(&stream[..]), Vec::new());
            while let Ok(Some(frame)) = Frame::take(&mut buffer) {
                drop((Bind::read(&frame), columns(&frame), frame.message()));
                read.extend_from_slice(frame.bytes());
            }
            prop_assert_eq!([&read[..], &buffer[..]].concat(), stream);
        }
    }

    #[test]
    fn impossible_lengths_are_refused() {
        for header in [b"Q\0\0\0\x03", b"Q\xff\xff\xff\xff"] {
            assert_eq!(Frame::take(&mut BytesMut::from(&header[..])), Err(BadLength));
        }
    }
}
