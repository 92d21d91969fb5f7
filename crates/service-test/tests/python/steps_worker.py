"""A worker that runs the steps in START, and then those in JOB: at intervals, or after each notification on CHANNEL."""

import os

import steps


def drain() -> None:
    while steps.try_job():
        pass


def listen(channel: str) -> None:
    with steps.connect() as listener:
        listener.execute(f"listen {channel}")
        steps.run(steps.steps_in("AFTER_LISTEN"), {})
        if os.environ.get("CATCHES_UP") == "true":
            drain()
        for _ in listener.notifies():
            drain()


steps.run(steps.steps_in("START"), {})
if "CHANNEL" in os.environ:
    listen(os.environ["CHANNEL"])
else:
    steps.poll()
