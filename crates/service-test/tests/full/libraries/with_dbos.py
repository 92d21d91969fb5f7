"""The deposits on DBOS, with its default options. ../test_sampled_libraries.py has the roles."""

import os
import sys
import threading

from dbos import DBOS, DBOSClient
from deposits import apply_deposit

URL = os.environ["DATABASE_URL"]

DBOS(config={"name": "billing", "system_database_url": URL})


@DBOS.step()
def apply_step(deposit: int) -> None:
    apply_deposit(deposit)


@DBOS.workflow(name="apply")
def apply(deposit: int) -> None:
    apply_step(deposit)


DBOS.launch()
match sys.argv[1:]:
    case ["work"]:
        DBOS.register_queue("deposits")
        threading.Event().wait()
    case ["set-up", jobs]:
        DBOS.destroy()
        client = DBOSClient(system_database_url=URL)
        for number in range(1, int(jobs) + 1):
            client.enqueue({"workflow_name": "apply", "queue_name": "deposits"}, number)
        client.destroy()
