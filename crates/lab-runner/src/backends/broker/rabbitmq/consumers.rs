//! Keeps each consumer connected to RabbitMQ, and holds its deliveries until the shop settles them.
//!
//! A consumer has one connection. It subscribes to the shared queue, and to the queue of each partition that it owns. A
//! partition's queue changes hands only when its old subscriber has settled all its messages or lost its connection.
//! A consumer that has to leave cancels its subscriptions and settles its messages first, because each message that is
//! requeued loses one of its few deliveries.

use std::collections::{BTreeSet, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::stream::{BoxStream, SelectAll};
use futures::{StreamExt, stream};
use lapin::Acker;
use lapin::options::{BasicAckOptions, BasicCancelOptions, BasicConsumeOptions, BasicQosOptions};
use lapin::types::FieldTable;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::sleep;

use super::link::{Link, Server};
use super::topology::{Queue, Topology, decode, header};
use crate::backends::broker::Delivery;
use crate::backends::broker::standing::{CONSUMERS_MAX, Owners, delivery};
use crate::backends::store::BackendError;

/// The unacknowledged messages of a partition's queue. More than one lets a later event overtake a requeued one.
const PARTITION_PREFETCH: u16 = 8;
/// The same for each consumer of the shared queue. With more, events would wait behind a slow consumer.
const SHARED_PREFETCH: u16 = 1;
/// How often a consumer looks at its subscriptions, and tries a server that is down.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// How long a crashed consumer stays away.
const RESTART: Duration = Duration::from_secs(1);

pub(super) struct Consumers {
    server: Server,
    topology: Topology,
    state: Mutex<State>,
    /// Wakes the consumers' loops.
    changed: Notify,
    arrivals: Arc<Notify>,
}

struct State {
    sessions: Vec<Session>,
    owners: Owners,
    is_cut: bool,
    /// Numbers the deliveries, in their field `generation`.
    received: u64,
}

/// One consumer's connection, and what it holds. All of it is lost with the connection.
#[derive(Default)]
struct Session {
    link: Option<Arc<Link>>,
    away_until: Option<Instant>,
    /// The partitions whose queues may still send it messages.
    partitions: BTreeSet<u64>,
    prefetched: VecDeque<Unacknowledged>,
    taken: Vec<Unacknowledged>,
}

struct Unacknowledged {
    queue: Queue,
    delivery: Delivery,
    acker: Acker,
}

/// A subscription's next message; `None` when it has ended.
type Arrival = (Queue, Option<lapin::Result<lapin::message::Delivery>>);

impl Session {
    fn is_empty(&self) -> bool {
        self.prefetched.is_empty() && self.taken.is_empty()
    }

    fn holds(&self, queue: Queue) -> usize {
        self.prefetched.iter().chain(&self.taken).filter(|it| it.queue == queue).count()
    }
}

impl State {
    fn session(&mut self, consumer: u64) -> &mut Session {
        let index = usize::try_from(consumer).unwrap_or(0) % self.sessions.len();
        &mut self.sessions[index]
    }

    fn may_connect(&mut self, consumer: u64) -> bool {
        let is_away = self.session(consumer).away_until.is_some_and(|until| Instant::now() < until);
        !self.is_cut && !is_away && self.owners.is_member(consumer) && !self.owners.is_stalled(consumer)
    }

    /// Claims the partitions that the consumer owns and that no consumer has.
    fn claim(&mut self, consumer: u64, partitions: u64) -> Vec<u64> {
        let is_free = |partition: &u64| {
            let has = |it: &Session| {
                it.partitions.contains(partition) || it.holds(Queue::Partition(*partition)) > 0
            };
            self.owners.owner(*partition) == Some(consumer) && !self.sessions.iter().any(has)
        };
        let free: Vec<u64> = (0..partitions).filter(is_free).collect();
        self.session(consumer).partitions.extend(&free);
        free
    }
}

impl Consumers {
    pub(super) fn new(server: Server, topology: Topology, arrivals: Arc<Notify>) -> Self {
        let sessions = (0..CONSUMERS_MAX).map(|_| Session::default()).collect();
        let state =
            State { sessions, owners: Owners::new(topology.partitions()), is_cut: false, received: 0 };
        Self { server, topology, state: Mutex::new(state), changed: Notify::new(), arrivals }
    }

    /// Runs all consumers, and never returns.
    pub(super) async fn run_all(&self) {
        futures::future::join_all((0..CONSUMERS_MAX).map(|consumer| self.run(consumer))).await;
    }

    async fn run(&self, consumer: u64) {
        loop {
            if self.state.lock().may_connect(consumer)
                && let Err(error) = self.connect_and_receive(consumer).await
            {
                tracing::debug!(%error, consumer, "a consumer lost RabbitMQ");
                self.disconnect(consumer, None);
            }
            sleep(LOOK_EVERY).await;
        }
    }

    async fn connect_and_receive(&self, consumer: u64) -> Result<(), BackendError> {
        let name = format!("{} consumer-{}", self.topology.exchange, consumer + 1);
        let link = Arc::new(self.server.connect(&name).await?);
        self.state.lock().session(consumer).link = Some(link.clone());
        let (mut arrivals, mut subscribed) = (SelectAll::new(), BTreeSet::from([Queue::Shared]));
        arrivals.push(self.subscribe(&link, Queue::Shared).await?);
        loop {
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            let (claimed, given_up) = {
                let mut state = self.state.lock();
                if state.session(consumer).link.is_none() {
                    return Ok(());
                }
                // In a cut, the ack of the message in hand still goes out.
                let is_cut_off = state.is_cut && state.session(consumer).taken.is_empty();
                if is_cut_off || arrivals.is_empty() && state.session(consumer).is_empty() {
                    *state.session(consumer) = Session::default();
                    break;
                }
                let stays = state.owners.is_member(consumer) && subscribed.contains(&Queue::Shared);
                let is_given_up = |queue: &Queue| match queue {
                    Queue::Partition(partition) if stays => state.owners.owner(*partition) != Some(consumer),
                    _ => !stays,
                };
                let given_up: Vec<Queue> = subscribed.extract_if(.., is_given_up).collect();
                (if stays { state.claim(consumer, self.topology.partitions()) } else { Vec::new() }, given_up)
            };
            for partition in claimed {
                arrivals.push(self.subscribe(&link, Queue::Partition(partition)).await?);
                subscribed.insert(Queue::Partition(partition));
            }
            for queue in given_up {
                let tag = queue.routing_key().into();
                self.server.call(link.channel.basic_cancel(tag, BasicCancelOptions::default())).await?;
            }
            tokio::select! {
                Some(arrival) = arrivals.next() => match arrival {
                    (queue, Some(message)) => self.receive(consumer, queue, message).await?,
                    (queue, None) if subscribed.contains(&queue) => {
                        return Err(self.server.error("has cancelled a subscription"));
                    }
                    (queue, None) => {
                        self.state.lock().session(consumer).partitions.retain(|it| Queue::Partition(*it) != queue);
                    }
                },
                () = changed => {}
                () = sleep(LOOK_EVERY) => {}
            }
        }
        link.close().await;
        Ok(())
    }

    async fn subscribe(
        &self,
        link: &Link,
        queue: Queue,
    ) -> Result<BoxStream<'static, Arrival>, BackendError> {
        let prefetch = if queue == Queue::Shared { SHARED_PREFETCH } else { PARTITION_PREFETCH };
        self.server.call(link.channel.basic_qos(prefetch, BasicQosOptions::default())).await?;
        let (name, tag) = (self.topology.name(queue).into(), queue.routing_key().into());
        let request =
            link.channel.basic_consume(name, tag, BasicConsumeOptions::default(), FieldTable::default());
        let messages = self.server.call(request).await?.map(Some).chain(stream::iter([None]));
        Ok(messages.map(move |message| (queue, message)).boxed())
    }

    async fn receive(
        &self,
        consumer: u64,
        queue: Queue,
        received: lapin::Result<lapin::message::Delivery>,
    ) -> Result<(), BackendError> {
        let received = self.server.call(std::future::ready(received)).await?;
        let Some((message, place)) = decode(&received) else {
            tracing::warn!("a message that the shop did not publish was dropped from its queue");
            return self.server.call(received.acker.ack(BasicAckOptions::default())).await.map(drop);
        };
        let earlier = header(&received, "x-delivery-count").unwrap_or(0).max(received.redelivered.into());
        let mut state = self.state.lock();
        state.received += 1;
        let delivery = Delivery { generation: state.received, ..delivery(message, place, earlier + 1) };
        let session = state.session(consumer);
        if session.link.is_some() {
            session.prefetched.push_back(Unacknowledged { queue, delivery, acker: received.acker });
            self.arrivals.notify_waiters();
        }
        Ok(())
    }

    /// Drops a consumer's connection. RabbitMQ requeues what it had.
    fn disconnect(&self, consumer: u64, away_until: Option<Instant>) {
        let mut state = self.state.lock();
        let away_until = away_until.or(state.session(consumer).away_until);
        let session =
            std::mem::replace(state.session(consumer), Session { away_until, ..Session::default() });
        session.link.inspect(|link| link.break_off());
        self.changed.notify_waiters();
    }

    pub(super) fn is_ready(&self, consumer: u64) -> bool {
        !self.state.lock().session(consumer).prefetched.is_empty()
    }

    pub(super) fn take(&self, consumer: u64) -> Option<Delivery> {
        let mut state = self.state.lock();
        let session = state.session(consumer);
        let next = session.prefetched.pop_front()?;
        let delivery = next.delivery.clone();
        session.taken.push(next);
        Some(delivery)
    }

    /// The consumer's handle for settling a delivery; `None` if its connection has ended.
    pub(crate) fn acker(&self, is_meant: impl Fn(&Delivery) -> bool) -> Option<Acker> {
        let state = self.state.lock();
        let mut taken = state.sessions.iter().flat_map(|session| &session.taken);
        taken.find(|it| is_meant(&it.delivery)).map(|it| it.acker.clone())
    }

    /// Forgets a delivery that was settled.
    pub(super) fn forget(&self, is_meant: impl Fn(&Delivery) -> bool) {
        for session in &mut self.state.lock().sessions {
            session.taken.retain(|it| !is_meant(&it.delivery));
        }
    }

    /// Kills the consumer that has a delivery.
    pub(super) fn crash(&self, is_meant: impl Fn(&Delivery) -> bool) {
        let has_it = |session: &Session| session.taken.iter().any(|it| is_meant(&it.delivery));
        let consumer = self.state.lock().sessions.iter().position(has_it);
        if let Some(consumer) = consumer {
            self.disconnect(consumer as u64, Some(Instant::now() + RESTART));
        }
    }

    pub(super) fn stall(&self, consumer: u64, delivery: &Delivery) {
        self.state.lock().owners.stall(consumer, delivery, Duration::ZERO);
        self.disconnect(consumer, None);
    }

    pub(crate) fn rejoin(&self, consumer: u64) {
        self.state.lock().owners.rejoin(consumer);
        self.changed.notify_waiters();
    }

    pub(super) fn set_count(&self, consumers: u64) {
        self.state.lock().owners.set_consumers(consumers);
        self.changed.notify_waiters();
    }

    pub(crate) fn set_cut(&self, is_cut: bool) {
        self.state.lock().is_cut = is_cut;
        self.changed.notify_waiters();
    }

    pub(super) fn is_cut(&self) -> bool {
        self.state.lock().is_cut
    }

    pub(super) fn unacknowledged(&self, queue: Queue) -> u64 {
        self.state.lock().sessions.iter().map(|session| session.holds(queue) as u64).sum()
    }

    /// The consumer that subscribes to a partition's queue.
    pub(crate) fn subscriber(&self, partition: u64) -> Option<usize> {
        self.state.lock().sessions.iter().position(|session| session.partitions.contains(&partition))
    }

    /// Closes all connections, once the loops have ended.
    pub(super) async fn close(&self) {
        let links: Vec<_> =
            self.state.lock().sessions.iter_mut().filter_map(|it| std::mem::take(it).link).collect();
        futures::future::join_all(links.iter().map(|link| link.close())).await;
    }
}
