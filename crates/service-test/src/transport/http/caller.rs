//! Detects that an HTTP client has disconnected, which hyper misses after a `Connection: close` request.

use std::io::ErrorKind;
use std::net::TcpStream;
use std::rc::{Rc, Weak};

/// A duplicate of a socket, for detecting a disconnect. Drop it with the original, or the socket stays open.
pub(crate) struct Watch(Option<Rc<TcpStream>>);

#[derive(Clone)]
pub(crate) struct Caller(Option<Weak<TcpStream>>);

impl Watch {
    pub(crate) fn of(stream: &tokio::net::TcpStream) -> Self {
        Self(socket2::SockRef::from(stream).try_clone().ok().map(|socket| Rc::new(socket.into())))
    }

    pub(crate) fn caller(&self) -> Caller {
        Caller(self.0.as_ref().map(Rc::downgrade))
    }
}

impl Caller {
    pub(crate) fn has_hung_up(&self) -> bool {
        let is_closed = |stream: Rc<TcpStream>| match stream.peek(&mut [0]) {
            Ok(length) => length == 0,
            Err(error) => error.kind() != ErrorKind::WouldBlock,
        };
        self.0.as_ref().is_some_and(|stream| stream.upgrade().is_none_or(is_closed))
    }
}
