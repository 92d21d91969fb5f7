# Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
from collections.abc import Callable

from psycopg import Connection

# Takes a step, an order and a key, and calls the step's service: True if done,
# False if refused. Raises if unsure.
# The service must act once for each key, and repeat its first answer.
Call = Callable[[str, str, str], bool]

# The next state after each step. Shipping cannot be undone, so it is last.
STEPS = {
    "reserve": {"done": "charge", "refused": "cancelled"},
    "charge": {"done": "ship", "refused": "release"},
    "ship": {"done": "completed", "refused": "refund"},
    # Compensations, in reverse order.
    "refund": {"done": "release", "refused": "needs-attention"},
    "release": {"done": "cancelled", "refused": "needs-attention"},
}

# Every `conn` is opened with autocommit=True.


def run(conn: Connection, order_id: str, call: Call) -> str:
    """Starts or resumes an order's saga, and returns how it ended."""
    conn.execute(
        """insert into sagas (order_id, state) values (%s, 'reserve')
           on conflict do nothing""",
        (order_id,),
    )
    while True:
        # A service may forget a key after 24 hours, so a person must finish an old step.
        saga = conn.execute(
            """select case
                 when state not in ('completed', 'cancelled')
                   and updated_at < now() - interval '23 hours' then 'needs-attention'
                 else state
               end as state
               from sagas where order_id = %s""",
            (order_id,),
        ).fetchone()
        if saga is None:
            raise LookupError("the saga was deleted")
        state: str = saga[0]
        if state not in STEPS:
            return state

        # A timeout raises and leaves the state, so the step is retried with this key.
        key = order_id + ":" + state
        is_done = call(state, order_id, key)

        # If another coordinator has moved on, this changes nothing.
        conn.execute(
            """update sagas set state = %s, updated_at = now()
               where order_id = %s and state = %s""",
            (STEPS[state]["done" if is_done else "refused"], order_id, state),
        )


def stalled(conn: Connection) -> list[str]:
    """The sagas that have stopped half way. Call `run` for each, on a timer."""
    rows = conn.execute(
        """select order_id from sagas
           where state not in ('completed', 'cancelled', 'needs-attention')
             and updated_at < now() - interval '1 minute'"""
    )
    return [order_id for (order_id,) in rows]
