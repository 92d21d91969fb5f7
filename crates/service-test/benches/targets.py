"""Measures `interleave test` beside its baselines, and exits with 1 if a target is missed. targets.sh starts it."""

import argparse
import contextlib
import json
import os
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import consumers
import queues
import scripted
import tomli_w
from development import free_port
from harness import (
    IN_STOCK,
    SAFE_SALE,
    WITHOUT_SECCOMP,
    file_of,
    node,
    post,
    python,
    session,
)
from unscheduled import POSTGRES, Shop, Table, database

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "examples"
LANGUAGES = ["typescript", "python"]
BUGS = ["oversell", "out-of-order", "double-charge", "dual-write"]
RUNS_MAX = 20
WORKER_RUNS_MAX = 50
SLOWDOWN_MAX = 2
LARGE_SCHEMA_SLOWDOWN_MAX = 2
TABLES = 100
SEEDED_ROWS = 100_000
SEEDED_SLOWDOWN_MAX = 2
CACHED_SHARE_MAX = 1 / 3
MIGRATIONS = 300
OUTBOX_RUN_MS_MAX = 50
QUEUE_SECONDS_MAX = 60
CONSUMER_RUN_MS_MAX = 100
CONSUMER_SECONDS_MAX = 120
JVMS = 3
START_SLOWDOWN_MAX = 2
GUARD_SLOWDOWN_MAX = 1.05
GUARD_RUNS = 60
BUSY_LOOPS = 4
BURSTS = 60
# Counts do not depend on the load, so these tries run side by side. Times are measured alone.
TRIES_AT_ONCE = 4
TIMED_TRIES_MAX = 3
EVERY_ORDER = ("--no-reduce", "--preemptions", "4")
WARM_UP, SERIAL_ROUNDS = 50, 200


def load(language: str, bug: str) -> Table:
    """The example's test file, without its build."""
    file = tomllib.loads((EXAMPLES / language / f"{bug}.toml").read_text())
    file["setup"].pop("command", None)
    return file


def search_in(folder: Path, file: Table, *flags: str) -> Table:
    """Returns the report, with the whole command's `seconds`, and `shown_after` for those until an unconfirmed finding.

    The setup's cache is in the folder too.
    """
    path = folder / "test.toml"
    path.write_text(tomli_w.dumps(file))
    command = [os.environ["INTERLEAVE_BIN"], "test", str(path), "--engine", f"postgres={POSTGRES}", "--json", *flags]
    if "--no-guard" in flags:
        command = WITHOUT_SECCOMP + command
    env = {**os.environ, "XDG_CACHE_HOME": str(folder / "caches")}
    began = time.perf_counter()
    with (
        (folder / "report.json").open("w") as output,
        subprocess.Popen(command, env=env, stdout=output, stderr=subprocess.PIPE, text=True) as program,
    ):
        notices = [(time.perf_counter() - began, line) for line in program.stderr or []]
    times = {
        "seconds": time.perf_counter() - began,
        "shown_after": next((seconds for seconds, line in notices if "Unconfirmed:" in line), None),
    }
    if program.returncode not in (0, 1, 3):
        sys.exit("".join(line for _, line in notices))
    return {**json.loads((folder / "report.json").read_text()), **times}


def search_file(file: Table, *flags: str) -> Table:
    with tempfile.TemporaryDirectory() as folder:
        return search_in(Path(folder), file, *flags)


def search(language: str, file: Table, *flags: str) -> Table:
    folder = EXAMPLES / language
    service = file["service"] | {"command": f"cd '{folder}' && exec {file['service']['command']}"}
    setup = file["setup"] | {"sql_file": str(folder / file["setup"]["sql_file"])}
    return search_file(file | {"service": service, "setup": setup}, *flags)


def median_run_ms(make_report: Callable[[], Table]) -> float:
    reports = [make_report() for _ in range(timed_tries)]
    if any(report["verdict"] != "holds" for report in reports):
        sys.exit(f"the timed search did not hold: {reports}")
    return float(statistics.median(report["search_ms"] / report["runs"] for report in reports))


def finds_bug(language: str, bug: str) -> bool:
    file = load(language, bug)
    with ThreadPoolExecutor(TRIES_AT_ONCE) as threads:
        tries = [threads.submit(search, language, file, "--max-runs", str(RUNS_MAX)) for _ in range(arguments.tries)]
    runs = [report["runs"] for report in (each.result() for each in tries) if report["verdict"] == "broken"]
    with Shop(EXAMPLES / language, file) as shop:
        shop.start()
        # The first burst opens the connections.
        bursts = [shop.burst_breaks() for _ in range(1 + BURSTS)][1:]
    found = f"{len(runs)} of {arguments.tries}"
    print(f"{language:<11}{bug:<15}{found:<22}{max(runs, default='-'):<11}{sum(bursts)} of {BURSTS}", flush=True)
    return len(runs) == arguments.tries


def finds_bugs() -> bool:
    print(f"\n{'shop':<11}{'bug':<15}{f'found within {RUNS_MAX} runs':<22}{'most runs':<11}plain bursts that show it")
    met = [finds_bug(language, bug) for language in LANGUAGES for bug in BUGS]
    return all(met)


def is_as_fast_as_frontrun() -> bool:
    ours = [search("python", load("python", "oversell")) for _ in range(timed_tries)]
    shown = statistics.median(report["shown_after"] for report in ours)
    theirs = []
    with database((EXAMPLES / "schema.sql").read_text()) as url:
        env = {**os.environ, "DATABASE_URL": url, "PYTHONPATH": str(EXAMPLES / "python")}
        for _ in range(timed_tries):
            began = time.perf_counter()
            output = subprocess.check_output(["frontrun", "python", HERE / "with_frontrun.py"], env=env)
            theirs.append({**json.loads(output.splitlines()[-1]), "seconds": time.perf_counter() - began})
    print(f"\nThe Python oversell, from the command's start to its end (median of {timed_tries})")
    found = [sum(report["verdict"] == "broken" for report in ours), sum(report["found"] for report in theirs)]
    medians = []
    for name, reports, count in zip(["interleave", "frontrun"], [ours, theirs], found, strict=True):
        seconds, runs = (statistics.median(report[key] for report in reports) for key in ["seconds", "runs"])
        print(f"{name:<11}{seconds:.2f} s, {runs:g} runs, found in {count} of {timed_tries}", flush=True)
        medians.append(seconds)
    print(f"interleave shows the finding as unconfirmed after {shown:.2f} s (target: the time of frontrun)")
    return bool(found[0] == timed_tries and shown <= medians[1])


def run_ms(file: Table) -> float:
    return median_run_ms(lambda: search("typescript", file, *EVERY_ORDER))


def is_fast() -> bool:
    # With two lamps, both requests send all their statements in every run.
    file = load("typescript", "oversell")
    file["setup"]["sql"] = "insert into stock values ('lamp', 2);"
    file["invariant"] = [{"sql": "select count(*) = 2 from orders"}]
    with Shop(EXAMPLES / "typescript", file) as shop:
        shop.start()
        serial = statistics.mean([shop.serial_ms() for _ in range(WARM_UP + SERIAL_ROUNDS)][WARM_UP:])
    small = run_ms(file)
    # Each further table has an index and rows, and every tenth refers to a table that the runs write.
    for number in range(TABLES - (EXAMPLES / "schema.sql").read_text().count("create table")):
        reference = "references orders" if number % 10 == 0 else ""
        file["setup"]["sql"] += f"""
            create table other_{number} (id serial primary key, order_id text {reference}, name text unique);
            insert into other_{number} (name) select generate_series(1, 20);"""
    large = run_ms(file)
    print(f"\nTwo orders in the TypeScript shop (median of {timed_tries} searches)")
    print(f"one after another, without us  {serial:6.2f} ms")
    print(
        f"one run                        {small:6.2f} ms  {small / serial:.1f} times (target: {SLOWDOWN_MAX}), {1000 / small:.0f} runs a second"
    )
    print(
        f"one run with {TABLES} tables        {large:6.2f} ms  {large / small:.1f} times (target: {LARGE_SCHEMA_SLOWDOWN_MAX})"
    )
    return small <= SLOWDOWN_MAX * serial and large <= LARGE_SCHEMA_SLOWDOWN_MAX * small


def seeded(rows: int) -> Table:
    sql = f"""{scripted.COUNTER}
        create table purchase (id bigserial primary key, counter int references counter, note text);
        create index on purchase (counter);
        insert into purchase (counter, note) select 1, md5(number::text) from generate_series(1, {rows}) number;
        analyze"""
    buyers = scripted.two(scripted.READ, scripted.ADD, "insert into purchase (counter, note) values (1, 'new')")
    return scripted.scripted(buyers, sql=sql)


def ignores_seeded_rows() -> bool:
    empty = median_run_ms(lambda: search_file(seeded(0), *EVERY_ORDER))
    full = median_run_ms(lambda: search_file(seeded(SEEDED_ROWS), *EVERY_ORDER))
    print(f"\nOne run that inserts into a table (median of {timed_tries} searches)")
    print(f"without rows       {empty:6.2f} ms")
    print(f"with {SEEDED_ROWS:,} rows  {full:6.2f} ms  {full / empty:.1f} times (target: {SEEDED_SLOWDOWN_MAX})")
    return full <= SEEDED_SLOWDOWN_MAX * empty


def setups_around_an_edit() -> tuple[int, int]:
    """Milliseconds until the first run, for a first command and for one with an edited request."""
    # As a migration tool does, each migration gets a process and a connection of its own.
    setup = {"command": 'for file in migrations/*; do psql --quiet --file "$file"; done', "cache": ["migrations/**"]}
    with tempfile.TemporaryDirectory() as name:
        migrations = Path(name) / "migrations"
        migrations.mkdir()
        (migrations / "0000.sql").write_text(scripted.COUNTER + "create table wide (id serial primary key)")
        for number in range(1, MIGRATIONS):
            (migrations / f"{number:04}.sql").write_text(f"alter table wide add column column{number} text")
        first = search_in(Path(name), scripted.scripted(scripted.two(scripted.READ, scripted.WRITE), setup=setup))
        second = search_in(Path(name), scripted.scripted(scripted.two(scripted.ADD), setup=setup))
    return first["setup_ms"], second["setup_ms"]


def gains_from_the_cache() -> bool:
    tries = [setups_around_an_edit() for _ in range(timed_tries)]
    first, second = (statistics.median(times) for times in zip(*tries, strict=True))
    print(f"\nUntil the first run, with {MIGRATIONS} migrations (median of {timed_tries})")
    print(f"first command   {first:6.0f} ms")
    print(f"after an edit   {second:6.0f} ms  {second / first:.2f} of it (target: {CACHED_SHARE_MAX:.2f})")
    return bool(second <= CACHED_SHARE_MAX * first)


def runs_an_outbox_fast() -> bool:
    writers = scripted.two(queues.ADD_EVENT)
    relays = [scripted.worker(queues.PUBLISHES_FIRST, copies=2)]
    file = scripted.scripted(writers, sql=queues.OUTBOX, invariant=queues.PUBLISHED_ONCE, worker=relays)
    milliseconds = median_run_ms(lambda: search_file(file))
    print(f"\nOne run of two requests and two relays: {milliseconds:.1f} ms (target: {OUTBOX_RUN_MS_MAX})")
    return milliseconds <= OUTBOX_RUN_MS_MAX


def clears_two_workers() -> bool:
    faults = ["expire", "crash"]
    relays = [scripted.worker(queues.PUBLISHES_FIRST, copies=2)]
    events = f"{queues.OUTBOX} {queues.ADD_EVENT}; {queues.ADD_EVENT}"
    leasing = scripted.worker([queues.LEASE, *queues.FINISH_ONCE], copies=2)
    files = {
        "outbox": scripted.scripted(sql=events, invariant=queues.ALL_PUBLISHED, worker=relays, faults=faults),
        "leased jobs": queues.queued(leasing, jobs=2, faults=faults),
    }
    print(f"\nTwo workers and two jobs, with expire and crash (target: holds within {QUEUE_SECONDS_MAX} s)")
    met = []
    for name, file in files.items():
        report = search_file(file)
        print(f"{name:<13}{report['verdict']}, {report['runs']} runs, {report['seconds']:.1f} s", flush=True)
        met.append(report["verdict"] == "holds" and report["seconds"] <= QUEUE_SECONDS_MAX)
    return all(met)


def two_consumers(client: str, env: dict[str, str], destination: str, faults: list[str]) -> Table:
    """Two copies with an inbox handle two messages. On Kafka each message has a partition of its own."""
    env = env | {"HANDLER": "add once", "PYTHONPATH": str(HERE.parent / "tests/python")}
    return {
        "faults": faults,
        "worker": [{"command": python(f"python/with_{client}.py"), "copies": 2, "env": env}],
        "setup": {"sql": consumers.WALLET},
        "topic": [{"name": "credits", "partitions": 2}] if destination == "topic" else [],
        "message": [{destination: "credits", "json": consumers.credit(number)} for number in (1, 2)],
    } | consumers.balance_is(11)


def clears_two_consumers() -> bool:
    clients = [("pika", consumers.AMQP, "queue"), ("kafka_python", consumers.KAFKA, "topic"), ("boto3", consumers.SQS, "queue")]
    print(f"\nTwo consumers and two messages (targets: {CONSUMER_RUN_MS_MAX} ms a run; holds within {CONSUMER_SECONDS_MAX} s)")
    met = []
    for client, env, destination in clients:
        milliseconds = median_run_ms(partial(search_file, two_consumers(client, env, destination, [])))
        report = search_file(two_consumers(client, env, destination, ["expire", "crash"]))
        with_faults = f"{report['verdict']}, {report['runs']} runs, {report['seconds']:.1f} s"
        print(f"{client:<14}{milliseconds:.1f} ms a run; with expire and crash: {with_faults}", flush=True)
        is_cleared = report["verdict"] == "holds" and report["seconds"] <= CONSUMER_SECONDS_MAX
        met.append(is_cleared and milliseconds <= CONSUMER_RUN_MS_MAX)
    return all(met)


def own_start_seconds(command: list[str]) -> float:
    """Starts the JVMs side by side, without a broker, until each says that it has started."""
    env = {**os.environ, "LOGGING_LEVEL_BILLING": "info", "KAFKA_BROKERS": f"127.0.0.1:{free_port()}"}
    env |= {"PGHOST": "127.0.0.1", "PGPORT": str(free_port()), "PGDATABASE": "shop", "PGUSER": "shop", "PGPASSWORD": ""}
    began = time.perf_counter()
    with contextlib.ExitStack() as stack:
        programs = [
            stack.enter_context(subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True))
            for _ in range(JVMS)
        ]
        for program in programs:
            stack.callback(program.kill)
        if not all(any("Started Billing" in line for line in program.stdout or []) for program in programs):
            sys.exit("a JVM did not start")
        return time.perf_counter() - began


def starts_jvms_once() -> bool:
    subprocess.run(["mvn", "--batch-mode", "--quiet", "compile"], cwd=consumers.CLIENTS / "spring", check=True)
    built = consumers.CLIENTS / "dist/spring"
    command = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
    command += ["-cp", f"{built}/classes:{built}/dependency/*", "billing.Billing"]
    worker = {"command": shlex.join(command), "copies": JVMS, "env": consumers.KAFKA, "start_seconds": 120}
    message = {"topic": "credits", "json": consumers.credit(1)}
    file = {"worker": [worker], "setup": {"sql": consumers.WALLET}, "message": [message]} | consumers.balance_is(1)
    own = statistics.median(own_start_seconds(command) for _ in range(timed_tries))
    setup = statistics.median(search_file(file)["setup_ms"] / 1000 for _ in range(timed_tries))
    print(f"\n{JVMS} consumers with Spring Kafka (median of {timed_tries})")
    print(f"their own start      {own:5.1f} s")
    print(f"until the first run  {setup:5.1f} s  {setup / own:.1f} times (target: {START_SLOWDOWN_MAX})")
    return bool(setup <= START_SLOWDOWN_MAX * own)


@contextlib.contextmanager
def busy_loops() -> Iterator[None]:
    with contextlib.ExitStack() as loops:
        for _ in range(BUSY_LOOPS):
            loop = loops.enter_context(subprocess.Popen([sys.executable, "-c", "while True: pass"]))
            loops.callback(loop.kill)
        yield


def is_always_broken(name: str, make_report: Callable[[], Table]) -> bool:
    runs = [
        report["runs"] for report in (make_report() for _ in range(arguments.tries)) if report["verdict"] == "broken"
    ]
    print(f"{name:<28}{f'{len(runs)} of {arguments.tries}':<11}{max(runs, default='-')}", flush=True)
    return len(runs) == arguments.tries


def finds_bugs_on_a_busy_machine() -> bool:
    leasing = scripted.worker([queues.LEASE, *queues.FINISH], copies=2)
    planted = {
        "relay marks first": queues.relayed(queues.MARKS_FIRST, faults=["crash"]),
        "relays take no lock": queues.relayed(queues.TAKES_NO_LOCK, queues.PUBLISHED_ONCE, copies=2),
        "lease expires": queues.queued(leasing, faults=["expire"]),
        "cursor skips a commit": queues.followed_by_cursor(),
    }
    searches = {
        f"{language} {bug}": partial(search, language, load(language, bug)) for language in LANGUAGES for bug in BUGS
    }
    searches |= {name: partial(search_file, file, "--max-runs", str(WORKER_RUNS_MAX)) for name, file in planted.items()}
    print(f"\n{f'beside {BUSY_LOOPS} busy loops':<28}{'broken':<11}most runs")
    with busy_loops():
        met = [is_always_broken(name, make_report) for name, make_report in searches.items()]
    return all(met)


def guard_slowdown(name: str, guarded: Table, unguarded: Table) -> float:
    """Each round has both searches, which take turns to be first."""

    def milliseconds(is_guarded: bool) -> float:
        flags = [*EVERY_ORDER, "--max-runs", str(GUARD_RUNS)]
        report = search_file(guarded, *flags) if is_guarded else search_file(unguarded, *flags, "--no-guard")
        if report["verdict"] == "broken" or any("only watched" in note for note in report["notes"]) == is_guarded:
            sys.exit(f"the timed search is not the one that was meant: {report}")
        return float(report["search_ms"] / report["runs"])

    orders = [(number % 2 == 0, number % 2 == 1) for number in range(arguments.tries)]
    rounds = [{is_guarded: milliseconds(is_guarded) for is_guarded in order} for order in orders]
    ratios = [times[True] / times[False] for times in rounds]
    base, ratio = statistics.median(times[False] for times in rounds), statistics.median(ratios)
    print(f"{name:<42}{base:6.1f} ms   {ratio:.2f} times ({min(ratios):.2f} to {max(ratios):.2f})", flush=True)
    return ratio


def guards_cheaply() -> bool:
    folder = EXAMPLES / "events"
    events = tomllib.loads((folder / "double-charge.toml").read_text())
    setup = tomllib.loads((folder / events.pop("extends")).read_text())["setup"]
    subprocess.run(setup.pop("command"), shell=True, cwd=folder, check=True)
    events["setup"] = setup | {"sql_file": str(folder / setup["sql_file"])}
    for process in [events["service"], *events["worker"]]:
        process["command"] = f"cd '{folder}' && export SHOP=solution && exec {process['command']}"

    sales = session(post(IN_STOCK, *SAFE_SALE, isolation="read committed"), copies=3)
    connecting = file_of(sales, service={"command": node("pg"), "env": {"POOL_USES": "1"}})
    own_address = f"DATABASE_URL=postgres://shop@127.0.0.1:{free_port()}/shop {node('pg')}"
    redirected = connecting | {"service": connecting["service"] | {"command": own_address}}
    print(f"\nOne run without the guard, and the slowdown with it (median of {arguments.tries} rounds)")
    slowdowns = [
        guard_slowdown("examples/events", events, events),
        guard_slowdown("a connection for each request", connecting, connecting),
        guard_slowdown("the same, to an address that is redirected", redirected, connecting),
    ]
    return max(slowdowns) <= GUARD_SLOWDOWN_MAX


TARGETS = {
    "bugs": finds_bugs,
    "frontrun": is_as_fast_as_frontrun,
    "run": is_fast,
    "seeded": ignores_seeded_rows,
    "cache": gains_from_the_cache,
    "outbox": runs_an_outbox_fast,
    "workers": clears_two_workers,
    "consumers": clears_two_consumers,
    "jvms": starts_jvms_once,
    "guard": guards_cheaply,
    "busy": finds_bugs_on_a_busy_machine,
}

parser = argparse.ArgumentParser(prog="targets.sh PROGRAM", description=__doc__)
parser.add_argument("tries", type=int, nargs="?", default=20, help="searches for each bug")
parser.add_argument("--only", nargs="+", choices=TARGETS, default=list(TARGETS), help="the targets to measure")
arguments = parser.parse_args()
if arguments.tries < 1:
    parser.error("tries must be at least 1")
timed_tries = min(arguments.tries, TIMED_TRIES_MAX)

if {"bugs", "run", "busy"} & set(arguments.only):
    subprocess.run(["npm", "run", "--silent", "build"], cwd=EXAMPLES / "typescript", check=True)
missed = [name for name in arguments.only if not TARGETS[name]()]
sys.exit(f"\nMissed: {', '.join(missed)}" if missed else 0)
