//! A blocking connection to our Redis server.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use bytes::BytesMut;

use super::wire::{Decoder, Value, Words};

/// How long to wait for a reply from Redis. Only a script stuck in a loop should take this long.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);
const READ_BYTES: usize = 16 * 1024;

pub(super) struct Link {
    socket: TcpStream,
    buffer: BytesMut,
    decoder: Decoder,
    /// The RESP3 push messages that arrived while we were waiting for a reply.
    pub pushed: Vec<Value>,
}

impl Link {
    pub(super) fn open(port: u16) -> io::Result<Self> {
        let socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(REPLY_TIMEOUT))?;
        socket.set_write_timeout(Some(REPLY_TIMEOUT))?;
        Ok(Self { socket, buffer: BytesMut::new(), decoder: Decoder::default(), pushed: Vec::new() })
    }

    pub(super) fn send(&mut self, commands: &[Words]) -> io::Result<()> {
        let mut bytes = BytesMut::new();
        for words in commands.iter() {
            Value::command(words).write(&mut bytes);
        }
        self.socket.write_all(&bytes)
    }

    pub(super) fn read(&mut self) -> io::Result<Value> {
        let mut piece = [0; READ_BYTES];
        loop {
            if let Some(value) = self.decoder.take(&mut self.buffer)? {
                return Ok(value);
            }
            match self.socket.read(&mut piece) {
                Ok(0) => return Err(io::Error::other("it closed the connection")),
                Ok(count) => self.buffer.extend_from_slice(&piece[..count]),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    let seconds = REPLY_TIMEOUT.as_secs();
                    return Err(io::Error::other(format!(
                        "it was silent for {seconds} s; check for a script that loops"
                    )));
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Reads the next command reply, and sets aside any push messages before it.
    pub(super) fn reply(&mut self) -> io::Result<Value> {
        loop {
            match self.read()? {
                push if push.is_push() => self.pushed.push(push),
                reply => return Ok(reply),
            }
        }
    }

    pub(super) fn call(&mut self, words: Words) -> io::Result<Value> {
        self.send(&[words])?;
        self.reply()
    }

    /// Runs a command, and turns an error reply from Redis into an `Err`.
    pub(super) fn require(&mut self, words: Words) -> io::Result<Value> {
        succeeded(self.call(words)?)
    }
}

pub(super) fn succeeded(reply: Value) -> io::Result<Value> {
    if reply.is_error() { Err(io::Error::other(reply.to_string())) } else { Ok(reply) }
}
