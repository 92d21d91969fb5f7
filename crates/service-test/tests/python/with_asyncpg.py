"""A service with the driver asyncpg, which prepares each statement and uses the binary format."""

import asyncio
import contextlib
import io
import json
import os
import random
import threading
from collections.abc import Awaitable

import asyncpg
from driver import VALUES, Reply, parameters_of, serve


async def run_statements(conn: asyncpg.Connection, statements: list[str], isolation: str | None = None) -> int:
    try:
        async with conn.transaction(isolation=isolation.replace(" ", "_")) if isolation else contextlib.nullcontext():
            for sql in statements:
                if not await conn.fetch(sql, *parameters_of(sql)):
                    return 409
    except asyncpg.SerializationError:
        return 409
    return 201


async def sqlstate(action: Awaitable[object]) -> str | None:
    try:
        await action
    except asyncpg.PostgresError as error:
        return str(error.sqlstate)
    return None


async def tour(conn: asyncpg.Connection) -> dict[str, object]:
    insert = "insert into note values ($1, 'text') returning id"
    seen: dict[str, object] = {}
    seen["inserted"] = await conn.fetchval(insert, 1)
    seen["duplicate"] = await sqlstate(conn.execute(insert, 1))
    seen["deferred"] = await sqlstate(conn.execute("insert into note values ($1, 'orphan', $2)", 9, 99))
    seen["syntax"] = await sqlstate(conn.execute("selec $1", 1))
    seen["many"] = await sqlstate(conn.executemany(insert, [[5], [6]]))
    seen["manyFailed"] = await sqlstate(conn.executemany(insert, [[7], [5], [10]]))
    seen["several"] = await conn.execute("insert into note values (2, 'two'); select count(*) from note")
    seen["severalFailed"] = await sqlstate(conn.execute("insert into note values (8, 'undone'); select 1 / 0"))
    # For an array of an enum, asyncpg sends type queries between Parse and Bind.
    seen["enums"] = await conn.fetchval("select $1::size[] from stock", ["small", "large"])
    await conn.copy_records_to_table("note", columns=["id", "body"], records=[(3, "three"), (4, "four")])
    copied = io.BytesIO()
    await conn.copy_from_query("select * from note order by id", output=copied)
    seen["copied"] = copied.getvalue().decode()
    async with conn.transaction():
        seen["cursor"] = [row["id"] async for row in conn.cursor("select id from note order by id", prefetch=2)]
    # At its timeout asyncpg sends a CancelRequest, and the next statement waits until that has worked.
    with contextlib.suppress(TimeoutError):
        await conn.execute("select pg_sleep(60) from note", timeout=0.5)
    seen["afterCancel"] = await conn.fetchval("select count(*) from note")
    return seen


async def side_by_side(statements: list[str], **_: object) -> Reply:
    """Prepares and runs a statement with 1 and with 2, each on a connection that chance picks."""

    async def run(conn: asyncpg.Connection, value: int) -> None:
        await (await conn.prepare(statements[0])).fetch(value)

    async with pool.acquire() as one, pool.acquire() as other:
        runs = map(run, (one, other), random.sample((1, 2), 2), strict=False)
        return 201, {"states": await asyncio.gather(*map(sqlstate, runs))}


async def answer(path: str, body: str) -> Reply:
    if path == "/side-by-side":
        return await side_by_side(**json.loads(body))
    async with pool.acquire() as conn:
        if path == "/tour":
            return 200, await tour(conn)
        if path == "/values":
            await conn.fetch(body, *VALUES)
            return 201, {}
        return await run_statements(conn, **json.loads(body)), {}


loop = asyncio.new_event_loop()
pool = loop.run_until_complete(asyncpg.create_pool(os.environ["DATABASE_URL"], min_size=1, loop=loop))
threading.Thread(target=loop.run_forever, daemon=True).start()
serve(lambda path, body: asyncio.run_coroutine_threadsafe(answer(path, body), loop).result())
