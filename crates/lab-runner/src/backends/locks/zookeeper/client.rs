//! Runs one actor's ZooKeeper session on its own thread, so that a process pause also stops its heartbeats.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc as std_mpsc};
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::sync::{mpsc, oneshot};
use zookeeper_client::{Acls, Client, CreateMode, Error as ClientError};

use super::lost;
use crate::backends::locks::{AcquireResult, LockClient, ReleaseResult};
use crate::backends::store::BackendError;

/// The name of a lock request's node, before its sequence number.
const PREFIX: &str = "ask-";
/// An actor sends one command and waits for its answer.
const COMMANDS_MAX: usize = 1;
/// The most expired sessions that one request replaces before the service counts as lost.
const SESSIONS_MAX: usize = 3;
/// How long a client retries after it loses its server: longer than a leader election, but not so long that the run
/// seems to hang.
const SILENCE_MAX: Duration = Duration::from_secs(12);
/// The pause before a retry.
const RETRY_AFTER: Duration = Duration::from_millis(100);
/// The pause between two checks of whether a session has expired.
const POLL_EVERY: Duration = Duration::from_millis(10);
/// The longest that the servers may take to end a session; their own default limit is 40 s.
const EXPIRY_MAX: Duration = Duration::from_secs(60);

/// The servers, the run's folder and the session timeout of a client.
pub(super) struct SessionConfig {
    pub cluster: String,
    pub folder: String,
    pub lease: Duration,
    /// Set when any client of the run has to repeat a request.
    pub was_interrupted: Arc<AtomicBool>,
}

/// An actor's handle to its session thread.
pub(super) struct ZooKeeperClient {
    commands: mpsc::Sender<Command>,
    observer: Client,
    /// The node of the actor's last lock request.
    node: Option<String>,
    /// Dropping this resumes the paused thread.
    resume: Option<std_mpsc::Sender<()>>,
}

enum Command {
    Ask { name: String, reply: oneshot::Sender<Result<QueuePosition, BackendError>> },
    GiveBack { reply: oneshot::Sender<Result<bool, BackendError>> },
    Pause { until: std_mpsc::Receiver<()>, stopped: oneshot::Sender<()> },
}

/// A request's node, and its fencing token if it holds the lock.
struct QueuePosition {
    node: String,
    token: Option<i64>,
}

impl ZooKeeperClient {
    pub(super) fn start(actor: &str, config: SessionConfig, observer: Client) -> Result<Self, BackendError> {
        let (commands, inbox) = mpsc::channel(COMMANDS_MAX);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| BackendError::Broken(format!("no runtime: {error}")))?;
        std::thread::Builder::new()
            .name(format!("zookeeper {actor}"))
            .spawn(move || {
                runtime.block_on(Session { config, inbox, client: None, request_node: None }.serve())
            })
            .map_err(|error| BackendError::Broken(format!("no thread: {error}")))?;
        Ok(Self { commands, observer, node: None, resume: None })
    }

    async fn request<T>(
        &self,
        command: impl FnOnce(oneshot::Sender<T>) -> Command,
    ) -> Result<T, BackendError> {
        let (reply, answer) = oneshot::channel();
        let gone = || BackendError::Lost("the ZooKeeper client is gone".into());
        self.commands.send(command(reply)).await.map_err(|_| gone())?;
        answer.await.map_err(|_| gone())
    }

    /// Waits until the servers have expired the session, which deletes its node.
    async fn until_expired(&self, node: &str) -> Result<(), BackendError> {
        let polling = async {
            loop {
                // The observer's server may lag behind the leader, and not have the node yet.
                let read = async {
                    self.observer.sync(node).await?;
                    self.observer.check_stat(node).await
                };
                match read.await {
                    Ok(None) => return Ok(()),
                    // No server answers during a leader election.
                    Ok(Some(_)) => tokio::time::sleep(POLL_EVERY).await,
                    Err(error) if is_unanswered(&error) => tokio::time::sleep(POLL_EVERY).await,
                    Err(error) => return Err(lost(error)),
                }
            }
        };
        tokio::time::timeout(EXPIRY_MAX, polling).await.unwrap_or_else(|_| {
            Err(BackendError::Lost(format!("ZooKeeper kept a silent session for {} s", EXPIRY_MAX.as_secs())))
        })
    }
}

impl LockClient for ZooKeeperClient {
    fn ask<'a>(&'a mut self, name: &'a str) -> BoxFuture<'a, Result<AcquireResult, BackendError>> {
        Box::pin(async move {
            let position = self.request(|reply| Command::Ask { name: name.to_owned(), reply }).await??;
            self.node = Some(position.node);
            Ok(position.token.map_or(AcquireResult::InLine, AcquireResult::Granted))
        })
    }

    fn give_back(&mut self) -> BoxFuture<'_, Result<ReleaseResult, BackendError>> {
        Box::pin(async move {
            self.node = None;
            let was_held = self.request(|reply| Command::GiveBack { reply }).await??;
            Ok(if was_held { ReleaseResult::Held } else { ReleaseResult::Gone })
        })
    }

    fn stand_still(&mut self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            let (resume, until) = std_mpsc::channel();
            self.request(|stopped| Command::Pause { until, stopped }).await?;
            self.resume = Some(resume);
            match self.node.take() {
                Some(node) => self.until_expired(&node).await,
                None => Ok(()),
            }
        })
    }

    fn go_on(&mut self) {
        self.resume = None;
    }
}

/// The state of the session thread.
struct Session {
    config: SessionConfig,
    inbox: mpsc::Receiver<Command>,
    client: Option<Client>,
    /// The node of the current lock request, and its sequence number.
    request_node: Option<(String, i64)>,
}

impl Session {
    async fn serve(mut self) {
        while let Some(command) = self.inbox.recv().await {
            match command {
                Command::Ask { name, reply } => drop(reply.send(with_timeout(self.ask(&name)).await)),
                Command::GiveBack { reply } => drop(reply.send(with_timeout(self.give_back()).await)),
                Command::Pause { until, stopped } => {
                    let _ = stopped.send(());
                    // Blocking the thread also stops the heartbeats, which run on it.
                    let _ = until.recv();
                }
            }
        }
    }

    async fn ask(&mut self, name: &str) -> Result<QueuePosition, BackendError> {
        let folder = format!("{}/{}", self.config.folder, name.replace([' ', '/'], "-"));
        let mut sessions = 0;
        while sessions < SESSIONS_MAX {
            match self.enqueue(&folder).await {
                Err(error) if is_unanswered(&error) => {
                    // The request's outcome is unknown. A new session leaves no node of the old one in the queue, and
                    // joins at its end.
                    (self.client, self.request_node) = (None, None);
                    tokio::time::sleep(RETRY_AFTER).await;
                }
                Err(ClientError::SessionExpired | ClientError::NoNode) => {
                    // The session's nodes are gone. A new session joins the queue at its end.
                    sessions += 1;
                    (self.client, self.request_node) = (None, None);
                }
                answer => return answer.map_err(lost),
            }
            self.config.was_interrupted.store(true, Ordering::Relaxed);
        }
        Err(BackendError::Lost("ZooKeeper ended every session at once".into()))
    }

    async fn enqueue(&mut self, folder: &str) -> Result<QueuePosition, ClientError> {
        let client = match self.client.take() {
            Some(client) => client,
            None => {
                let connector = Client::connector().with_session_timeout(self.config.lease);
                connector.connect(&self.config.cluster).await?
            }
        };
        let client = self.client.insert(client);
        let (node, number) = match self.request_node.take() {
            Some(request_node) => request_node,
            None => create_node(client, folder).await?,
        };
        let queue = client.list_children(folder).await?;
        let numbers: Vec<i64> = queue.iter().filter_map(|name| number_of(name)).collect();
        if !numbers.contains(&number) {
            return Err(ClientError::NoNode);
        }
        let is_first = numbers.iter().all(|other| *other >= number);
        self.request_node = Some((node.clone(), number));
        // Sequence numbers start at 0, and a row's fence starts at 0 too.
        Ok(QueuePosition { node, token: is_first.then_some(number + 1) })
    }

    async fn give_back(&mut self) -> Result<bool, BackendError> {
        let (Some(client), Some((node, _))) = (&self.client, self.request_node.take()) else {
            return Ok(false);
        };
        let mut was_unanswered = false;
        loop {
            match client.delete(&node, None).await {
                Ok(()) => return Ok(true),
                // The earlier delete succeeded but its response was lost, and the session is still alive.
                Err(ClientError::NoNode) if was_unanswered => return Ok(true),
                Err(error) if is_unanswered(&error) => {
                    was_unanswered = true;
                    self.config.was_interrupted.store(true, Ordering::Relaxed);
                    tokio::time::sleep(RETRY_AFTER).await;
                }
                Err(ClientError::SessionExpired | ClientError::NoNode) => {
                    self.client = None;
                    return Ok(false);
                }
                Err(error) => return Err(lost(error)),
            }
        }
    }
}

/// Limits the wait for the servers' response.
async fn with_timeout<T>(request: impl Future<Output = Result<T, BackendError>>) -> Result<T, BackendError> {
    tokio::time::timeout(SILENCE_MAX, request).await.unwrap_or_else(|_| {
        Err(BackendError::Lost(format!("ZooKeeper has not answered for {} s; if it is up, its maxClientCnxns may be too low: each actor has a connection", SILENCE_MAX.as_secs())))
    })
}

/// Whether a request went unanswered, so that its outcome is unknown. The client has no specific error for a silent
/// server or a failed socket, which can be the first thing that it notices after a process pause.
fn is_unanswered(error: &ClientError) -> bool {
    matches!(error, ClientError::ConnectionLoss | ClientError::Timeout | ClientError::Custom(_))
}

async fn create_node(client: &Client, folder: &str) -> Result<(String, i64), ClientError> {
    client.mkdir(folder, &CreateMode::Persistent.with_acls(Acls::anyone_all())).await?;
    let options = CreateMode::EphemeralSequential.with_acls(Acls::anyone_all());
    let prefix = format!("{folder}/{PREFIX}");
    let (_, number) = client.create(&prefix, &[], &options).await?;
    Ok((format!("{prefix}{number}"), number.into_i64()))
}

fn number_of(name: &str) -> Option<i64> {
    name.strip_prefix(PREFIX)?.parse().ok()
}
