"""Makes seeded random walks on a real RabbitMQ or Kafka, with the client that the stand-in gets.

A walk chooses among the moves that the real broker allows at each point, and records what the client observes.
As a program, it writes the walks in ../recorded again.
"""

import contextlib
import dataclasses
import itertools
import json
import os
import random
import socket
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import psycopg
import tomli_w
from consumers import WALLET
from harness import POSTGRES, TESTS, wait_until
from kafka import (
    ConsumerRebalanceListener,
    KafkaAdminClient,
    KafkaConsumer,
    KafkaProducer,
    TopicPartition,
)
from kafka.admin import MemberToRemove
from kafka.coordinator.assignors.range import RangePartitionAssignor
from kafka.coordinator.base import MemberState
from kafka.errors import RetriableError
from kafka.protocol.consumer.metadata import ConsumerProtocolAssignment
from python.walker import AmqpWalker, KafkaWalker, Walker, open_channel
from scripted import query
from walks import RECORDED, SCENARIOS, WORKERS, Scenario, Walk

FAULTS = (None, "crash", "expire", "expire")
# The chance that the walk's fault strikes at a point where it can.
FAULT_CHANCE = 0.3
MOVES_MAX = 100
SEEDS_MAX = 60
RECORDED_SCENARIOS = {"rabbitmq": "ack last", "kafka": "one partition"}
RECORDED_WALKS = 6
BROKER_SECONDS_MAX = 30
POLL_MS = 5
HEARTBEAT_MS = 20


@contextlib.contextmanager
def throwaway(broker: str) -> Iterator[str]:
    """Yields the address of a real broker. It starts one unless the tests run under its script already."""
    variable = f"INTERLEAVE_TEST_{broker.upper()}"
    if variable in os.environ:
        yield os.environ[variable]
        return
    script = TESTS.parents[1] / f"test-support/throwaway-{broker}.sh"
    command = [str(script), "sh", "-c", f"echo ${variable}; cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout
        address = server.stdout.readline().strip()
        assert address, f"{broker} did not start"
        yield address


@contextlib.contextmanager
def scratch_database() -> Iterator[str]:
    name = f"walks_{uuid.uuid4().hex}"
    query(POSTGRES, f"create database {name}")
    try:
        yield urlsplit(POSTGRES)._replace(path=name).geturl()
    finally:
        query(POSTGRES, f"drop database {name} with (force)")


def soon(condition: Callable[[], object], what: str) -> None:
    wait_until(condition, what, BROKER_SECONDS_MAX)


class RealRun:
    """Two walkers on a real broker, with queues or topics of their own."""

    def __init__(self, address: str, database: str, scenario: Scenario, seed: int) -> None:
        self.address = address
        self.database = database
        self.scenario = scenario
        self.random = random.Random(seed)
        self.prefix = f"{uuid.uuid4().hex}-"
        self.cleanup = contextlib.ExitStack()
        self.lines: dict[int, list[str]] = {worker: [] for worker in WORKERS}
        self.walkers: dict[int, Walker] = {}

    def walk(self, name: str) -> Walk:
        walk = Walk(name)
        fault = self.random.choice(FAULTS)
        with self.cleanup, psycopg.connect(self.database, autocommit=True) as database:
            database.execute(f"drop table if exists wallet, inbox; {WALLET}")
            self.prepare()
            for _ in range(MOVES_MAX):
                deliveries = sorted(self.deliveries())
                busy = [worker for worker in WORKERS if self.is_busy(worker)]
                if not deliveries and not busy:
                    break
                victims = [worker for worker in busy if fault == "crash" or fault and self.has_lease(worker)]
                if victims and self.random.random() < FAULT_CHANCE:
                    move = f"{self.random.choice(victims)} {fault}"
                    fault = None
                else:
                    moves = [f"{worker} receive {source}" for worker, source in deliveries if self.can(worker, source)]
                    moves += [f"{worker} step {self.walkers[worker].steps[0]}" for worker in busy]
                    move = self.random.choice(moves)
                walk.moves.append(move)
                walk.deliveries.append(" ".join(f"{worker}:{source}" for worker, source in deliveries))
                worker, action, *what = move.split(maxsplit=2)
                getattr(self, action)(int(worker), *what)
            else:
                raise AssertionError(f"the walk does not end: {walk.moves}")
            [(walk.balance,)] = database.execute("select balance from wallet")
            [(holds,)] = database.execute(self.scenario.invariant())
        walk.verdict = "holds" if holds else "broken"
        walk.trace = [f"{worker} {line}" for worker in WORKERS for line in self.lines[worker]]
        return walk

    def new_walker(self, kind: type[Walker], worker: int) -> Walker:
        walker = kind(self.scenario.script, self.database, self.lines[worker].append, self.prefix)
        self.cleanup.callback(walker.database.close)
        self.walkers[worker] = walker
        return walker

    def is_busy(self, worker: int) -> bool:
        return bool(self.walkers[worker].steps)

    def idle(self) -> list[int]:
        return [worker for worker in WORKERS if not self.is_busy(worker)]

    def prepare(self) -> None:
        """Starts the walkers, and publishes the scenario's messages."""
        raise NotImplementedError

    def deliveries(self) -> set[tuple[int, str]]:
        """The workers and sources for which the broker has a message."""
        raise NotImplementedError

    def can(self, worker: int, source: str) -> bool:
        """Whether this one of the deliveries can be made now."""
        return True

    def has_lease(self, worker: int) -> bool:
        raise NotImplementedError


class Link:
    """Relays one connection. After `cut`, the broker has lost it, and the client is not told."""

    def __init__(self, url: str) -> None:
        broker = urlsplit(url)
        self.upstream = socket.create_connection((broker.hostname, broker.port))
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = url.replace(f":{broker.port}", f":{self.listener.getsockname()[1]}")
        self.is_cut = False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with self.listener:
            self.client, _ = self.listener.accept()
        threading.Thread(target=self.copy, args=(self.upstream, self.client), daemon=True).start()
        self.copy(self.client, self.upstream)

    def copy(self, source: socket.socket, target: socket.socket) -> None:
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not self.is_cut:
                    target.sendall(data)

    def cut(self) -> None:
        self.is_cut = True
        self.upstream.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        for end in (self.upstream, self.client):
            with contextlib.suppress(OSError), end:
                end.shutdown(socket.SHUT_RDWR)


class RabbitRun(RealRun):
    """A walker consumes only from a `receive` until one message has come, so the broker has no choice to make."""

    def prepare(self) -> None:
        self.links: dict[int, Link] = {}
        # The queue of the message that a worker has not settled.
        self.held: dict[int, str] = {}
        self.observer = open_channel(self.address)
        self.cleanup.callback(self.observer.connection.close)
        self.observer.confirm_delivery()
        for worker in WORKERS:
            self.start(worker)
        self.walkers[WORKERS[0]].declare()
        for queue in self.scenario.topics():
            self.cleanup.callback(self.observer.queue_delete, self.prefix + queue)
        for body in self.scenario.bodies():
            self.observer.basic_publish("", f"{self.prefix}credits", json.dumps(body))

    def start(self, worker: int) -> None:
        walker = self.new_walker(AmqpWalker, worker)
        walker.connect_publisher(self.address)
        self.cleanup.callback(walker.publisher.connection.close)
        self.connect(worker)

    def connect(self, worker: int) -> None:
        link = self.links[worker] = Link(self.address)
        self.walkers[worker].connect(link.url)
        self.cleanup.callback(self.disconnect, link, self.walkers[worker].channel.connection)

    @staticmethod
    def disconnect(link: Link, connection: object) -> None:
        link.close()
        with contextlib.suppress(Exception):
            connection.close()

    def ready(self, queue: str) -> int:
        return self.observer.queue_declare(self.prefix + queue, passive=True).method.message_count

    def deliveries(self) -> set[tuple[int, str]]:
        queues = [queue for queue in self.scenario.topics() if self.ready(queue)]
        return {(worker, queue) for worker in self.idle() for queue in queues}

    def has_lease(self, worker: int) -> bool:
        return worker in self.held

    def receive(self, worker: int, queue: str) -> None:
        if self.links[worker].is_cut:
            self.connect(worker)
        walker = self.walkers[worker]
        tag = walker.consume(queue, then=lambda: None)
        deadline = time.monotonic() + BROKER_SECONDS_MAX
        while not walker.steps:
            assert time.monotonic() < deadline, f"nothing came from {queue}"
            walker.channel.connection.process_data_events(time_limit=1)
        walker.channel.basic_cancel(tag)
        self.held[worker] = queue

    def step(self, worker: int, step: str) -> None:
        walker = self.walkers[worker]
        walker.step()
        if step in ("ack", "requeue", "reject") and worker in self.held:
            # An ack has no answer. This has, and takes the same way to the queue.
            walker.channel.queue_declare(self.prefix + self.held.pop(worker), passive=True)

    def expire(self, worker: int) -> None:
        queue = self.held.pop(worker, None)
        before = self.ready(queue) if queue else 0
        self.links[worker].cut()
        if queue:
            soon(lambda: self.ready(queue) > before, "the message was requeued")

    def crash(self, worker: int) -> None:
        self.expire(worker)
        self.start(worker)


class PauseAssigned(ConsumerRebalanceListener):
    def __init__(self, walker: KafkaWalker) -> None:
        self.walker = walker
        self.has_joined = False

    def on_partitions_revoked(self, revoked: object) -> None:
        pass

    def on_partitions_assigned(self, assigned: set[TopicPartition]) -> None:
        self.walker.consumer.pause(*assigned)
        self.has_joined = True


class KafkaRun(RealRun):
    """The walkers are members of one group. Their assignor asks the walk, and a partition is paused until a `receive`."""

    def prepare(self) -> None:
        self.admin = self.cleanup.enter_context(KafkaAdminClient(bootstrap_servers=self.address))
        self.group = f"{self.prefix}billing"
        soon(self.has_coordinator, "the group had a coordinator")
        topics = [self.prefix + topic for topic in self.scenario.topics()]
        count = self.scenario.partitions
        self.admin.create_topics({topic: {"num_partitions": count} for topic in topics}, wait_for_metadata=True)
        self.partitions = {
            f"{topic.removeprefix(self.prefix)}/{index}": TopicPartition(topic, index)
            for topic in topics
            for index in range(count)
        }
        self.owners: dict[str, int] = {}
        # Those whose owner has received from them. Any other could as well have been assigned to the other worker.
        self.begun: set[str] = set()
        self.positions: dict[str, int] = {}
        self.members: set[int] = set()
        # A member that has expired could join again. A walk never makes that move, and leaves the rest to its peer.
        self.expired: set[int] = set()
        self.is_stable = False
        self.listeners: dict[int, PauseAssigned] = {}
        for worker in WORKERS:
            self.start(worker)
        with KafkaProducer(bootstrap_servers=self.address) as producer:
            for index, body in enumerate(self.scenario.bodies()):
                producer.send(f"{self.prefix}credits", json.dumps(body).encode(), partition=index % count).get()

    def idle(self) -> list[int]:
        return [worker for worker in super().idle() if worker not in self.expired]

    def has_coordinator(self) -> bool:
        """A new broker creates its topic of offsets when the first group asks for it."""
        with contextlib.suppress(RetriableError):
            return bool(self.admin.list_group_offsets({self.group: None}))
        return False

    def start(self, worker: int) -> None:
        run = self

        class Assignor(RangePartitionAssignor):
            @classmethod
            def assign(cls, cluster: object, members: list) -> dict[str, ConsumerProtocolAssignment]:
                return {member.member_id: run.assignment(member.member_id) for member in members}

        walker = self.new_walker(KafkaWalker, worker)
        walker.connect(
            self.address,
            client_id=str(worker),
            partition_assignment_strategy=[Assignor],
            heartbeat_interval_ms=HEARTBEAT_MS,
            fetch_max_wait_ms=POLL_MS,
            retry_backoff_ms=POLL_MS,
        )
        self.cleanup.callback(walker.consumer.close)
        if walker.producer:
            self.cleanup.callback(walker.producer.close)
        # A member that learns of partitions after it has joined would start another rebalance.
        walker.consumer.topics()
        self.listeners[worker] = PauseAssigned(walker)
        walker.consumer.subscribe(walker.topics, listener=self.listeners[worker])

    def assignment(self, member: str) -> ConsumerProtocolAssignment:
        """A member's id starts with its client's."""
        owned: dict[str, list[int]] = {}
        for source, worker in self.owners.items():
            if member.startswith(f"{worker}-"):
                owned.setdefault(self.partitions[source].topic, []).append(self.partitions[source].partition)
        return ConsumerProtocolAssignment(0, sorted(owned.items()), b"")

    def deliveries(self) -> set[tuple[int, str]]:
        ends = self.walkers[WORKERS[0]].consumer.end_offsets(list(self.partitions.values()))
        committed = self.admin.list_group_offsets({self.group: None})[self.group]
        found = set()
        for source, partition in self.partitions.items():
            if source in self.begun:
                workers = {self.owners[source]}
                position = self.positions[source]
            else:
                workers = set(WORKERS)
                position = committed[partition].offset if partition in committed else 0
            if position < ends[partition]:
                found |= {(worker, source) for worker in self.idle() if worker in workers}
        return found

    def can(self, worker: int, source: str) -> bool:
        """A rebalance waits for each member's next poll."""
        is_stable = self.is_stable or not any(map(self.is_busy, self.members))
        return is_stable and self.owners.get(source, worker) == worker

    def has_lease(self, worker: int) -> bool:
        return True

    def rebalance(self) -> None:
        joining = self.idle()
        for source in self.partitions:
            self.owners.setdefault(source, self.random.choice(joining))
        for worker in joining:
            self.listeners[worker].has_joined = False

        consumers = [self.walkers[worker].consumer for worker in joining]

        def has_settled() -> bool:
            groups = [consumer.group_metadata() for consumer in consumers]
            states = {(group.generation_id, group.state) for group in groups}
            is_stable = states == {(groups[0].generation_id, MemberState.STABLE)}
            return is_stable and all(self.listeners[worker].has_joined for worker in joining)

        def join(consumer: KafkaConsumer) -> None:
            # The group's half of poll(). A poll() with a short timeout would abandon its join, and start another.
            soon(lambda: consumer._coordinator.poll(BROKER_SECONDS_MAX * 1000) and has_settled(), "the rebalance ended")

        with ThreadPoolExecutor() as threads:
            list(threads.map(join, consumers))
        self.members = set(joining)
        self.is_stable = True

    def receive(self, worker: int, source: str) -> None:
        self.owners.setdefault(source, worker)
        if not self.is_stable:
            self.rebalance()
        walker, partition = self.walkers[worker], self.partitions[source]
        walker.consumer.resume(partition)
        soon(lambda: walker.poll(POLL_MS), f"a message came from {source}")
        walker.consumer.pause(partition)
        self.begun.add(source)
        self.positions[source] = walker.consumer.position(partition)

    def step(self, worker: int, step: str) -> None:
        self.walkers[worker].step()

    def expire(self, worker: int) -> None:
        """Removes the member, as the end of its session or of max.poll.interval.ms does."""
        member = self.walkers[worker].consumer.group_metadata().member_id
        self.admin.remove_group_members(self.group, [MemberToRemove(member_id=member)])
        self.owners = {source: owner for source, owner in self.owners.items() if owner != worker}
        self.begun &= set(self.owners)
        self.members.discard(worker)
        self.expired.add(worker)
        self.is_stable = False

    def crash(self, worker: int) -> None:
        self.expire(worker)
        self.walkers[worker].consumer.close(autocommit=False)
        self.expired.remove(worker)
        self.start(worker)


def distinct_walks(broker: str, address: str, scenario: str) -> Iterator[Walk]:
    kind = {"rabbitmq": RabbitRun, "kafka": KafkaRun}[broker]
    seen = set()
    with scratch_database() as database:
        for seed in range(SEEDS_MAX):
            walk = kind(address, database, SCENARIOS[broker][scenario], seed).walk(scenario)
            if tuple(walk.moves) not in seen:
                seen.add(tuple(walk.moves))
                yield walk


def record(broker: str) -> None:
    with throwaway(broker) as address:
        walks = list(itertools.islice(distinct_walks(broker, address, RECORDED_SCENARIOS[broker]), RECORDED_WALKS))
    header = f"# Walks on the server of throwaway-{broker}.sh, written by full/real_brokers.py.\n\n"
    (RECORDED / f"{broker}.toml").write_text(header + tomli_w.dumps({"walk": list(map(dataclasses.asdict, walks))}))


if __name__ == "__main__":
    for name in SCENARIOS:
        record(name)
