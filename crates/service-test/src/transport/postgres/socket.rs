//! Opens one proxied connection, and moves its frames between the two sockets and its channel.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::{Rc, Weak};
use std::time::Duration;

use bytes::BytesMut;
use sql_check::external::{Connector, Upstream};
use tokio::net::TcpStream;

use super::Proxy;
use super::admission::admit;
use super::connection::{Connection, Link};
use super::login::{Parameters, Refusal, Startup, log_in, refuse};
use super::notifications::Notifications;
use super::wire::{ClientMessage, Frame, ServerMessage};
use crate::limits::CONNECTIONS_MAX;
use crate::step::hash;
use crate::step::ids::ChannelId;
use crate::transport::queue::{Backlog, Duplex, SendQueue};
use crate::transport::{Event, Reporter, server_at};

const LOGIN_TIMEOUT: Duration = Duration::from_secs(40);
const LOGGED_IN: [u8; 4] = [0; 4];

/// The scratch database to which a client's connection is forwarded.
pub(crate) struct Route {
    pub connector: Connector,
    pub proxy: Rc<Proxy>,
    /// Whether the test file assigns this database to the client, rather than it being the default.
    pub is_declared: bool,
}

/// Proxies one connection until it closes. `route` picks the scratch database for the requested name, and
/// `first` supplies the password and cancel keys. `asked` is the original destination of a connection that
/// the guard redirected, which needs no password.
pub(crate) async fn serve(
    mut client: TcpStream,
    reporter: Reporter,
    first: Rc<Proxy>,
    route: impl FnOnce(&str) -> Route,
    asked: Option<SocketAddr>,
) {
    reporter.send(Event::Connecting).await;
    let password = asked.is_none().then_some(first.password.as_str());
    let opened = async {
        let (parameters, setting) = accept(&mut client, &reporter, &first, password).await?;
        let name = parameters.iter().find(|(name, _)| name == "database").map_or("", |(_, value)| value);
        let route = route(name);
        let asked_database = if route.is_declared { 0 } else { hash((name, setting, asked.map(server_at))) };
        match route.connector.open(&parameters).await {
            Ok(server) => Ok((server, parameters, route, asked_database)),
            Err(failure) => Err(refuse(&mut client, "08004", &failure.to_string()).await),
        }
    };
    match opened.await {
        Ok((server, parameters, Route { connector, proxy, .. }, asked_database)) => {
            let pid = server.pid;
            relay(client, server, parameters, Context { reporter, connector, proxy, asked_database }).await;
            first.secrets.borrow_mut().remove(&pid);
        }
        Err(refusal) => {
            let place = asked.map(|address| format!(" It had asked for {address}.")).unwrap_or_default();
            reporter.send(Event::Connected { refusal: refusal.map(|cause| cause + &place) }).await;
        }
    }
}

async fn accept(
    client: &mut TcpStream,
    reporter: &Reporter,
    proxy: &Proxy,
    password: Option<&str>,
) -> Result<(Parameters, String), Refusal> {
    let startup = tokio::time::timeout(LOGIN_TIMEOUT, log_in(client, password)).await;
    let login = match startup.unwrap_or(Err(None))? {
        Startup::Login(parameters, setting) => (parameters, setting),
        Startup::Cancel { pid, secret } => {
            if proxy.secrets.borrow().get(&pid) == Some(&secret) {
                reporter.send(Event::Cancel(pid)).await;
            }
            return Err(None);
        }
    };
    if proxy.secrets.borrow().len() >= CONNECTIONS_MAX {
        let cause = format!("The service opens more than the limit of {CONNECTIONS_MAX} connections.");
        return Err(refuse(client, "53300", &cause).await);
    }
    Ok(login)
}

fn greet(to_client: &SendQueue, server: &Upstream, secret: u32) {
    to_client.send(ServerMessage::Authentication.frame(&LOGGED_IN));
    for (name, value) in &server.settings {
        to_client.send(ServerMessage::ParameterStatus.frame(format!("{name}\0{value}\0").as_bytes()));
    }
    to_client.send(
        ServerMessage::BackendKeyData.frame(&[server.pid.to_be_bytes(), secret.to_be_bytes()].concat()),
    );
    to_client.send(ServerMessage::ReadyForQuery.frame(b"I"));
}

struct Context {
    reporter: Reporter,
    connector: Connector,
    proxy: Rc<Proxy>,
    asked_database: u64,
}

async fn relay(client: TcpStream, server: Upstream, parameters: Parameters, context: Context) {
    let Context { reporter, connector, proxy, asked_database } = context;
    let (to_client, for_client) = SendQueue::new();
    let (to_server, for_server) = SendQueue::new();
    let secret = uuid::Uuid::new_v4().as_fields().0;
    proxy.secrets.borrow_mut().insert(server.pid, secret);
    greet(&to_client, &server, secret);

    let (client_backlog, server_backlog) = (to_client.backlog(), to_server.backlog());
    let id = reporter.new_channel();
    let link =
        Link { id, pid: server.pid, parameters: parameters.into(), asked_database, to_client, to_server };
    let connection = Rc::new(RefCell::new(Connection::new(link, Rc::clone(&proxy))));
    // The scheduler owns the connection. When it drops it, the queues close, and so do the sockets.
    let reader = Reader { id, connection: Rc::downgrade(&connection), reporter, connector, proxy };
    reader.reporter.send(Event::Opened(id, connection)).await;
    reader.reporter.send(Event::Connected { refusal: None }).await;

    let (client, server) = (Duplex::new(Box::new(client)), Duplex::new(server.socket));
    let writing = async { tokio::join!(client.write_all(for_client), server.write_all(for_server)) };
    let reading = async {
        tokio::join!(
            reader.read_client(&client, server_backlog),
            reader.read_server(&server, client_backlog)
        );
        std::future::pending().await
    };
    // Poll the writer first: a TLS write may buffer incoming bytes without waking the reader.
    tokio::select! {
        biased;
        _ = writing => {}
        () = reading => {}
    }
}

struct Reader {
    id: ChannelId,
    connection: Weak<RefCell<Connection>>,
    reporter: Reporter,
    connector: Connector,
    proxy: Rc<Proxy>,
}

impl Reader {
    async fn update(&self, change: impl FnOnce(&mut Connection)) {
        if let Some(connection) = self.connection.upgrade() {
            change(&mut connection.borrow_mut());
        }
        self.reporter.send(Event::Changed(self.id)).await;
    }

    async fn read_client(&self, client: &Duplex, server_backlog: Backlog) {
        let has_full_inbox =
            || self.connection.upgrade().is_some_and(|connection| connection.borrow().is_full());
        let mut buffer = BytesMut::new();
        while client.read_unless(|| has_full_inbox() || server_backlog.is_full(), &mut buffer).await
            && let Ok(frames) = Frame::take_all(&mut buffer)
        {
            let mut admitted = Vec::new();
            for frame in frames {
                admitted.push(admit(frame, &self.connector, &self.proxy).await);
            }
            self.update(|connection| connection.receive_from_client(admitted)).await;
        }
        self.update(|connection| connection.receive_from_client(vec![ClientMessage::Terminate.frame(&[])]))
            .await;
    }

    async fn read_server(&self, server: &Duplex, client_backlog: Backlog) {
        let mut buffer = BytesMut::new();
        while server.read_unless(|| client_backlog.is_full(), &mut buffer).await
            && let Ok(frames) = Frame::take_all(&mut buffer)
        {
            let (notifications, replies): (Vec<_>, Vec<_>) =
                frames.into_iter().partition(|frame| frame.reply() == ServerMessage::NotificationResponse);
            if !notifications.is_empty() {
                self.hold_notifications(notifications).await;
            }
            self.update(|connection| connection.receive_from_server(replies)).await;
        }
        self.update(Connection::close).await;
    }

    /// Holds NOTIFY messages in a separate channel, since the connection may also be holding a statement.
    async fn hold_notifications(&self, frames: Vec<Frame>) {
        let Some(connection) = self.connection.upgrade() else { return };
        let known = connection.borrow().notifications.upgrade();
        let event = match known {
            Some(notifications) => {
                notifications.borrow_mut().add(frames);
                Event::Changed(notifications.borrow().id)
            }
            None => {
                let id = self.reporter.new_channel();
                let notifications =
                    Rc::new(RefCell::new(Notifications::new(id, Weak::clone(&self.connection))));
                notifications.borrow_mut().add(frames);
                connection.borrow_mut().notifications = Rc::downgrade(&notifications);
                Event::Opened(id, notifications)
            }
        };
        drop(connection);
        self.reporter.send(event).await;
    }
}
