"""Hand-written outbox relays and job queues, each bug beside its fix."""

from harness import Table
from scripted import (
    ADD,
    COUNTER,
    Step,
    Steps,
    call,
    need,
    one,
    scripted,
    transaction,
    two,
    worker,
)

OUTBOX = "create table outbox (id serial primary key, is_sent bool not null default false);"
ADD_EVENT = "insert into outbox default values"
NEXT_EVENT = "select id from outbox where not is_sent order by id limit 1"
MARK_SENT = "update outbox set is_sent = true where id = %(id)s"
MARKS_FIRST: Steps = [
    need(f"update outbox set is_sent = true where id = ({NEXT_EVENT} for update skip locked) returning id"),
    call(),
]
TAKES_NO_LOCK: Steps = [need(NEXT_EVENT), call(), MARK_SENT]
PUBLISHES_FIRST: Steps = transaction(need(f"{NEXT_EVENT} for update skip locked"), call(), MARK_SENT)
ALL_PUBLISHED = "select count(distinct body) = (select count(*) from outbox) from interleave.calls"
PUBLISHED_ONCE = f"select ({ALL_PUBLISHED}) and count(*) = count(distinct body) from interleave.calls"

JOBS = f"""{COUNTER}
create table job (id serial primary key, state text not null default 'new', leased_until timestamptz);"""
ADD_JOB = "insert into job default values;"
LEASE = need("""
update job set leased_until = now() + interval '30 seconds'
where id = (select id from job where state = 'new' and (leased_until is null or leased_until < now())
            order by id limit 1 for update skip locked)
returning id""")
CLAIM = need("""
update job set state = 'running', leased_until = now() + interval '30 seconds'
where id = (select id from job where state = 'new' order by id limit 1 for update skip locked)
returning id""")
REAP = "update job set state = 'new' where state = 'running' and leased_until < now()"
FINISH = transaction(ADD, "update job set state = 'done' where id = %(id)s")
FINISH_ONCE = transaction(need("update job set state = 'done' where id = %(id)s and state <> 'done' returning id"), ADD)
EACH_JOB_COUNTED = "select n = (select count(*) from job) from counter"


def relayed(relay: Steps, invariant: str | None = ALL_PUBLISHED, copies: int = 1, **keys: object) -> Table:
    """One request adds an event, and a worker publishes it."""
    add_event = "insert into outbox values (1) on conflict do nothing"
    return scripted(one(add_event), sql=OUTBOX, invariant=invariant, worker=[worker(relay, copies=copies)], **keys)


def queued(*workers: Table, jobs: int = 1, invariant: str | None = EACH_JOB_COUNTED, **keys: object) -> Table:
    """A file with only workers, whose jobs the setup adds."""
    return scripted(sql=JOBS + jobs * ADD_JOB, invariant=invariant, worker=workers, **keys)


def followed_by_cursor(*before_insert: Step) -> Table:
    """Two requests add events, and a worker publishes those after the last id that it has seen."""
    sql = f"{OUTBOX} create table position (last_id int); insert into position values (0)"
    follow: Steps = [
        need("select id from outbox where id > (select last_id from position) order by id limit 1"),
        call(),
        "update position set last_id = %(id)s",
    ]
    writers = two(*transaction(*before_insert, ADD_EVENT))
    return scripted(writers, sql=sql, invariant=ALL_PUBLISHED, worker=[worker(follow)])
