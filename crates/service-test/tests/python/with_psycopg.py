"""A service with the driver psycopg. It opens a connection for each request, and asks for results in binary format."""

import json
import os
import threading
from collections.abc import Callable

import psycopg
from driver import VALUES, Reply, parameters_of, serve


def run_statements(conn: psycopg.Connection, statements: list[str], isolation: str | None = None) -> int:
    if isolation:
        conn.autocommit = False
        conn.isolation_level = psycopg.IsolationLevel[isolation.upper().replace(" ", "_")]
    try:
        is_done = all(conn.execute(sql, parameters_of(sql), binary=True).fetchall() for sql in statements)
        conn.commit()
    except psycopg.errors.SerializationFailure:
        conn.rollback()
        return 409
    return 201 if is_done else 409


def sqlstate(action: Callable[[], object]) -> str | None:
    try:
        action()
    except psycopg.Error as error:
        return error.sqlstate
    return None


def cancelled(conn: psycopg.Connection) -> str | None:
    ended = threading.Event()

    def cancel() -> None:
        # A request that arrives before the statement has no effect.
        while not ended.wait(0.05):
            conn.cancel_safe()

    canceller = threading.Thread(target=cancel)
    canceller.start()
    state = sqlstate(lambda: conn.execute("select pg_sleep(60) from note"))
    ended.set()
    canceller.join()
    return state


def tour(conn: psycopg.Connection) -> dict[str, object]:
    insert = "insert into note values ($1, 'text') returning id"
    cursor = conn.cursor()
    seen: dict[str, object] = {}
    seen["inserted"] = conn.execute(insert, [1], prepare=True).fetchall()
    seen["duplicate"] = sqlstate(lambda: conn.execute(insert, [1], prepare=True))
    seen["deferred"] = sqlstate(lambda: conn.execute("insert into note values ($1, 'orphan', $2)", [9, 99]))
    seen["syntax"] = sqlstate(lambda: conn.execute("selec $1", [1]))
    seen["many"] = sqlstate(lambda: cursor.executemany(insert, [[5], [6]]))
    seen["manyFailed"] = sqlstate(lambda: cursor.executemany(insert, [[7], [5], [10]]))
    with conn.pipeline():
        results = [conn.execute(insert, [11]), conn.execute("select count(*) from note where id > $1", [0])]
        seen["pipelined"] = [result.fetchall() for result in results]
    cursor.execute("insert into note values (2, 'two'); select count(*) from note")
    seen["several"] = [cursor.statusmessage, cursor.nextset(), cursor.fetchall()]
    seen["severalFailed"] = sqlstate(lambda: conn.execute("insert into note values (8, 'undone'); select 1 / 0"))
    with cursor.copy("copy note (id, body) from stdin") as copy:
        copy.write("3\tthree\n4\tfour\n")
    with cursor.copy("copy (select * from note order by id) to stdout") as copy:
        seen["copied"] = b"".join(copy).decode()
    with conn.transaction():
        conn.execute(insert, [12])
        with conn.transaction(force_rollback=True):
            conn.execute(insert, [13])
    seen["cancelled"] = cancelled(conn)
    return seen


def answer(path: str, body: str) -> Reply:
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, cursor_factory=psycopg.RawCursor) as conn:
        if path == "/tour":
            return 200, tour(conn)
        if path == "/values":
            conn.execute(body, VALUES, binary=True)
            return 201, {}
        return run_statements(conn, **json.loads(body)), {}


serve(answer)
