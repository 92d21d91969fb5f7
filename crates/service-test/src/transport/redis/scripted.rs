//! A client of the Redis proxy without a socket, for scripted processes.

use std::cell::RefCell;
use std::rc::Rc;

use tokio::sync::mpsc;

use super::wire::words;
use super::{Connection, Role, Server};
use crate::transport::{Event, Reporter};

/// Sends one command on a connection of its own, and returns the last line of the reply.
pub(crate) async fn call_redis(server: &Rc<Server>, reporter: &Reporter, command: &str) -> Option<String> {
    let (to_client, mut replies) = mpsc::channel(1);
    let (id, process) = (reporter.new_channel(), reporter.origin.process);
    let mut connection = Connection::open(id, process, Role::Worker, server, to_client, Box::new(|| true))?;
    connection.receive(vec![words(&command.split(' ').collect::<Vec<_>>())]);
    let connection = Rc::new(RefCell::new(connection));
    server.register(&connection);
    reporter.send(Event::Opened(id, connection.clone())).await;

    let reply = replies.recv().await?;
    connection.borrow_mut().note_departure();
    reporter.send(Event::Changed(id)).await;
    String::from_utf8_lossy(&reply).lines().last().map(str::to_owned)
}
