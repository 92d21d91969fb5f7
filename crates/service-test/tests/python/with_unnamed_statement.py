"""A worker that polls as Go's lib/pq does: it prepares the unnamed statement, and binds it in the next round trip."""

import time

import psycopg

database = psycopg.connect(autocommit=True)
while True:
    with database.transaction():
        database.pgconn.prepare(b"", b"select id from job where state = 'new' limit $1 for update skip locked")
        jobs = database.pgconn.exec_prepared(b"", [b"1"])
        assert not jobs.error_message, jobs.error_message
        if jobs.ntuples:
            database.execute("update job set state = 'done'")
            database.execute("update counter set n = n + 1")
    time.sleep(0.02)
