//! `{{redis_url}}`: a proxy to a temporary Redis, which holds each command until the scheduler releases it.
//!
//! - Redis never blocks here, so we call it synchronously, and no operation is ever seen running.
//! - Commands, scripts and EXEC are scheduled. Handshakes, PING, SCRIPT LOAD and queuing in MULTI are not.
//! - A blocking pop waits in the proxy, and is offered to the scheduler while one of its keys exists.
//! - No key expires in real time: see [`keyspace`].
//! - A command that cannot be scheduled is reported by name, and makes the test inconclusive.

mod aging;
mod connection;
mod keyspace;
mod libraries;
mod link;
mod queues;
mod request;
#[cfg(test)]
pub(crate) mod scripted;
mod scripts;
mod server;
mod values;
mod wire;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use connection::Connection;
pub(crate) use connection::Role;
pub(crate) use server::Server;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use wire::Decoder;

use super::{Event, Reporter};
use crate::limits::REDIS_BACKLOG_MAX;
use crate::process::is_of_our_user;

/// The interval between checks whether a blocking pop should time out.
const LOOK_PAUSE: Duration = Duration::from_millis(250);

/// Proxies one Redis connection. If it `is_known` to come from a process under test, any password works.
pub(crate) async fn serve(
    client: TcpStream,
    reporter: Reporter,
    server: Rc<Server>,
    role: Role,
    is_known: bool,
) {
    let (Ok(source), Ok(destination)) = (client.peer_addr(), client.local_addr()) else { return };
    let is_trusted = Box::new(move || is_known || is_of_our_user(source, destination));
    let (to_client, mut replies) = mpsc::channel(REDIS_BACKLOG_MAX);
    let id = reporter.new_channel();
    let Some(connection) =
        Connection::open(id, reporter.origin.process, role, &server, to_client, is_trusted)
    else {
        return;
    };
    // The scheduler owns the connection. When it drops it, the queue closes, and so does the socket.
    let connection = Rc::new(RefCell::new(connection));
    let weak = Rc::downgrade(&connection);
    server.register(&connection);
    reporter.send(Event::Opened(id, connection)).await;

    let (mut reader, mut writer) = client.into_split();
    let writing = async {
        while let Some(reply) = replies.recv().await {
            // Ignore write errors, so that commands sent before a disconnect still take effect.
            drop(writer.write_all(&reply).await);
        }
    };
    let reading = async {
        let (mut buffer, mut decoder) = (BytesMut::new(), Decoder::default());
        while matches!(reader.read_buf(&mut buffer).await, Ok(1..))
            && let Ok(commands) = decoder.take_commands(&mut buffer)
        {
            weak.upgrade().inspect(|connection| connection.borrow_mut().receive(commands));
            reporter.send(Event::Changed(id)).await;
        }
        weak.upgrade().inspect(|connection| connection.borrow_mut().note_departure());
        reporter.send(Event::Changed(id)).await;
        std::future::pending().await
    };
    let timing = async {
        loop {
            tokio::time::sleep(LOOK_PAUSE).await;
            if weak.upgrade().and_then(|connection| connection.borrow_mut().time_out_noise()).is_some() {
                reporter.send(Event::Changed(id)).await;
            }
        }
    };
    tokio::select! {
        () = timing => {}
        () = writing => {}
        () = reading => {}
    }
}
