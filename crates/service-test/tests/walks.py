"""Plays a walk that a real broker has made on the stand-in, and demands the same trace and verdict.

A walk is one run of two copies of python/walker.py with at most one fault. full/real_brokers.py makes walks.
"""

import functools
import json
import re
import tomllib
from collections.abc import Callable
from dataclasses import dataclass, field

from consumers import WALLET, credit
from harness import TESTS, Case, Table, python
from stepping import Played, stepper_for

RECORDED = TESTS / "recorded"
WORKERS = (1, 2)
# As in `choices` of the JSON report: an actor's first step is its index, and a fault adds its code.
FAULT_CHOICES = {"expire": 9600, "crash": 9800}
# Such a step is two choices: the statement, and its implicit commit.
WRITES = ("write", "add", "add once", "overwrite")


@dataclass
class Scenario:
    # See python/walker.py.
    script: dict[str, list[str]]
    # The invariant's balance. The messages credit 1, 10 and 100.
    balance: int
    messages: int = 2
    # Of each Kafka topic.
    partitions: int = 1

    def invariant(self) -> str:
        return f"select balance = {self.balance} from wallet"

    def bodies(self) -> list[Table]:
        return [credit(number) for number in range(1, self.messages + 1)]

    def topics(self) -> list[str]:
        return sorted({key.split()[0] for key in self.script})


SCENARIOS = {
    "rabbitmq": {
        "ack last": Scenario({"credits": ["read", "write", "ack"]}, balance=11),
        "ack first": Scenario({"credits": ["ack", "add"]}, balance=111, messages=3),
        "inbox": Scenario({"credits": ["add once", "ack"]}, balance=111, messages=3),
        "requeue": Scenario(
            {"credits m3": ["overwrite", "ack"], "credits": ["requeue"], "credits again": ["overwrite", "ack"]},
            balance=100,
            messages=3,
        ),
        "dead letter": Scenario({"credits": ["read", "reject"], "dead": ["add", "ack"]}, balance=11),
        "topic exchange": Scenario(
            {
                "credits m1": ["publish wallet.credited", "ack"],
                "credits m2": ["publish wallet.was.debited", "publish a.b.credited", "ack"],
                "audit": ["add", "ack"],
            },
            balance=11,
        ),
    },
    "kafka": {
        "one partition": Scenario({"credits": ["read", "write", "commit"]}, balance=11),
        "two partitions": Scenario({"credits": ["read", "write", "commit"]}, balance=111, messages=3, partitions=2),
        "commit first": Scenario({"credits": ["commit", "add"]}, balance=111, messages=3, partitions=2),
        "overwrite": Scenario({"credits": ["overwrite", "commit"]}, balance=100, messages=3),
        "inbox": Scenario({"credits": ["add once", "commit"]}, balance=111, messages=3, partitions=3),
        "second topic": Scenario({"credits": ["publish audit", "commit"], "audit": ["add", "commit"]}, balance=11),
    },
}


@dataclass
class Walk:
    scenario: str
    # `WORKER receive SOURCE`, `WORKER step STEP`, `WORKER expire` or `WORKER crash`.
    moves: list[str] = field(default_factory=list)
    # Before each move, the deliveries that the broker could make, each as `WORKER:SOURCE`.
    deliveries: list[str] = field(default_factory=list)
    # What each worker has observed, as `WORKER LINE`, worker by worker.
    trace: list[str] = field(default_factory=list)
    balance: int = 0
    verdict: str = ""


def recorded(broker: str) -> list[Walk]:
    return [Walk(**walk) for walk in tomllib.loads((RECORDED / f"{broker}.toml").read_text())["walk"]]


def file_for(broker: str, scenario: Scenario) -> Table:
    bodies = list(enumerate(scenario.bodies()))
    if broker == "kafka":
        env = {"KAFKA_BROKERS": "{{kafka_brokers}}"}
        work: Table = {
            "topic": [{"name": topic, "partitions": scenario.partitions} for topic in scenario.topics()],
            "message": [
                {"topic": "credits", "partition": index % scenario.partitions, "json": body, "deliveries": 1}
                for index, body in bodies
            ],
        }
    else:
        env = {"AMQP_URL": "{{amqp_url}}"}
        work = {"message": [{"queue": "credits", "json": body, "deliveries": 1} for _, body in bodies]}
    env["SCRIPT"] = json.dumps(scenario.script)
    return work | {
        "faults": ["expire", "crash"],
        "worker": [{"name": "walker", "command": python("python/walker.py"), "copies": len(WORKERS), "env": env}],
        "setup": {"sql": WALLET},
        "invariant": [{"name": "the rule", "sql": scenario.invariant()}],
    }


def deliveries_of(played: Played) -> dict[str, int]:
    """The first choice for each `WORKER:SOURCE`. A later one stands for a message that was prefetched earlier.

    An offer to a busy worker is left out: it asks whether the client runs two handlers at once, and ours does not.
    """
    busy = {offer.actor for offer in played.offers if not offer.text.startswith("receive")}
    deliveries: dict[str, int] = {}
    for offer in played.offers:
        source = re.match(r"receives .*? from ([\w/]+)", offer.text)
        if source and offer.actor not in busy:
            deliveries.setdefault(f"{offer.actor.removeprefix('walker-')}:{source[1]}", offer.choice)
    return deliveries


def trace_of(played: Played) -> list[str]:
    """A stand-in's offsets start higher in each run, so they are counted from the least in their partition."""
    lines = [
        f"{worker} {line.removeprefix('> ')}"
        for worker in WORKERS
        for line in played.output.get(f"walker-{worker}", "").splitlines()
        if line.startswith("> ")
    ]
    place = re.compile(r"(\S+) at (\d+)$")
    places = [(found[1], int(found[2])) for found in map(place.search, lines) if found]

    def from_zero(found: re.Match[str]) -> str:
        first = min(offset for partition, offset in places if partition == found[1])
        return f"{found[1]} at {int(found[2]) - first}"

    return [place.sub(from_zero, line) for line in lines]


def expected_trace(walk: Walk, shown: list[str]) -> list[str]:
    """A worker that ends with a write owes the broker nothing, so the page may be made before its last line is read."""
    expected = []
    for worker in WORKERS:
        lines = [line for line in walk.trace if line.startswith(f"{worker} ")]
        ends_with_a_write = bool(lines) and lines[-1].removeprefix(f"{worker} ").partition(":")[0] in WRITES
        is_one_short = sum(line.startswith(f"{worker} ") for line in shown) == len(lines) - 1
        expected += lines[:-1] if ends_with_a_write and is_one_short else lines
    return expected


class WalkCase(Case):
    maxDiff = None

    def assert_same_on_stand_in(self, broker: str, walks: list[Walk]) -> None:
        """The walks have one scenario."""
        with stepper_for(self, file_for(broker, SCENARIOS[broker][walks[0].scenario])) as stepper:
            offered_after = functools.cache(lambda *choices: deliveries_of(stepper.play(list(choices))))
            for number, walk in enumerate(walks):
                with self.subTest(moves=walk.moves):
                    played = stepper.play(self.choices_for(walk, number % len(walk.moves), offered_after))
                    trace = trace_of(played)
                    self.assertEqual(trace, expected_trace(walk, trace))
                    self.assertEqual(played.verdict, walk.verdict, played.offers)
                    self.assertEqual(int(played.cells.get("wallet", ["1", "0"])[1]), walk.balance)

    def choices_for(self, walk: Walk, probe: int, offered_after: Callable[..., dict[str, int]]) -> list[int]:
        """Each look at the offers costs a run. They are compared where a worker has several, or else before one move."""
        moves = [move.split(maxsplit=2) for move in walk.moves]
        probes = [
            index
            for index, (worker, action, *_) in enumerate(moves)
            if action == "receive" and walk.deliveries[index].count(f"{worker}:") > 1
        ]
        choices: list[int] = []
        for index, (worker, action, *what) in enumerate(moves):
            choice = WORKERS.index(int(worker)) + FAULT_CHOICES.get(action, 0)
            if index in (probes or [probe]):
                offered = offered_after(*choices)
                self.assertEqual(sorted(offered), walk.deliveries[index].split(), f"before move {index + 1}")
                if action == "receive":
                    choice = offered[f"{worker}:{what[0]}"]
            choices += [choice, choice] if action == "step" and what[0] in WRITES else [choice]
        return choices
