"""Measures `interleave test` on the example shop, and exits with 1 if a target is missed. targets.sh starts it."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tomli_w
import tomllib
from unscheduled import POSTGRES, Shop, Table, database

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "examples"
BUGS = ["oversell", "out-of-order", "double-charge", "dual-write"]
RUNS_MAX = 20
SLOWDOWN_MAX = 3
LARGE_SCHEMA_SLOWDOWN_MAX = 2
TABLES = 100
BURSTS = 60
# Counts do not depend on the load, so these tries run side by side. Times are measured alone.
TRIES_AT_ONCE = 4
TIMED_TRIES_MAX = 3
WARM_UP, SERIAL_ROUNDS = 50, 200


def load(language: str, bug: str) -> Table:
    """The example's test file, without its build."""
    file = tomllib.loads((EXAMPLES / language / f"{bug}.toml").read_text())
    file["setup"].pop("command", None)
    return file


def search(language: str, file: Table, *flags: str) -> Table:
    """Returns the report, with the whole command's `seconds`."""
    folder = EXAMPLES / language
    service = file["service"] | {"command": f"cd '{folder}' && exec {file['service']['command']}"}
    setup = file["setup"] | {"sql_file": str(folder / file["setup"]["sql_file"])}
    with tempfile.NamedTemporaryFile(suffix=".toml", buffering=0) as copy:
        copy.write(tomli_w.dumps(file | {"service": service, "setup": setup}).encode())
        command = [arguments.program, "test", copy.name, "--engine", f"postgres={POSTGRES}", "--json", *flags]
        began = time.perf_counter()
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
    if ended.returncode not in (0, 1, 3):
        sys.exit(ended.stderr)
    return {**json.loads(ended.stdout), "seconds": time.perf_counter() - began}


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


def compare_with_frontrun() -> None:
    ours = [search("python", load("python", "oversell")) for _ in range(timed_tries)]
    theirs = []
    with database((EXAMPLES / "schema.sql").read_text()) as url:
        env = {**os.environ, "DATABASE_URL": url, "PYTHONPATH": str(EXAMPLES / "python")}
        for _ in range(timed_tries):
            began = time.perf_counter()
            output = subprocess.check_output(["frontrun", "python", HERE / "with_frontrun.py"], env=env)
            theirs.append({**json.loads(output.splitlines()[-1]), "seconds": time.perf_counter() - began})
    print(f"\nThe Python oversell, from the command's start to its end (median of {timed_tries})")
    found = [sum(report["verdict"] == "broken" for report in ours), sum(report["found"] for report in theirs)]
    for name, reports, count in zip(["interleave", "frontrun"], [ours, theirs], found, strict=True):
        seconds, runs = (statistics.median(report[key] for report in reports) for key in ["seconds", "runs"])
        print(f"{name:<11}{seconds:.2f} s, {runs:g} runs, found in {count} of {timed_tries}", flush=True)


def run_ms(file: Table) -> float:
    reports = [search("typescript", file, "--no-reduce", "--preemptions", "4") for _ in range(timed_tries)]
    if any(report["verdict"] != "holds" for report in reports):
        sys.exit(f"the timed search did not hold: {reports}")
    return float(statistics.median(report["search_ms"] / report["runs"] for report in reports))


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


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("program", help="the path of interleave")
parser.add_argument("tries", type=int, nargs="?", default=20, help="searches for each bug")
arguments = parser.parse_args()
if arguments.tries < 1:
    parser.error("tries must be at least 1")
timed_tries = min(arguments.tries, TIMED_TRIES_MAX)

subprocess.run(["npm", "run", "--silent", "build"], cwd=EXAMPLES / "typescript", check=True)
print(f"{'shop':<11}{'bug':<15}{f'found within {RUNS_MAX} runs':<22}{'most runs':<11}plain bursts that show it")
met = [finds_bug(language, bug) for language in ["typescript", "python"] for bug in BUGS]
compare_with_frontrun()
met.append(is_fast())
sys.exit(not all(met))
