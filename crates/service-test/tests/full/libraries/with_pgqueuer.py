"""The deposits on pgqueuer, with its default options. ../test_sampled_libraries.py has the roles."""

import asyncio
import sys

import asyncpg
from deposits import apply_deposit
from pgqueuer import AsyncpgDriver, Job, PgQueuer, Queries


async def work() -> None:
    queuer = PgQueuer(AsyncpgDriver(await asyncpg.connect()))

    @queuer.entrypoint("apply")
    async def apply(job: Job) -> None:
        await asyncio.to_thread(apply_deposit, int(job.payload or b""))

    await queuer.run()


async def set_up(jobs: int) -> None:
    queries = Queries(AsyncpgDriver(await asyncpg.connect()))
    await queries.install()
    for number in range(1, jobs + 1):
        await queries.enqueue("apply", str(number).encode())


asyncio.run(work() if sys.argv[1] == "work" else set_up(int(sys.argv[2])))
