# Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
import hashlib
import json
from collections.abc import Callable

from psycopg import Connection
from psycopg.types.json import Jsonb

Response = dict[str, int | str]

# Charges once for each key. Returns None if declined; raises if unsure.
Charge = Callable[[str, int], str | None]


def pay(
    conn: Connection,  # opened with autocommit=True
    customer: str,
    key: str,
    amount: int,
    charge: Charge,
) -> Response:
    """Handles POST /payments. `key` is the client's Idempotency-Key header."""
    request = json.dumps(["POST /payments", amount], separators=(",", ":"))
    fingerprint = hashlib.sha256(request.encode()).hexdigest()

    # Claim a new key, or take over the same request from an attempt that died.
    # The provider may forget its key after 24 hours, so stop an hour before that.
    claim = conn.execute(
        """insert into idempotency_keys as held (customer, key, fingerprint, locked_until)
           values (%s, %s, %s, now() + interval '30 seconds')
           on conflict (customer, key) do update set locked_until = excluded.locked_until
           where held.response is null and held.locked_until <= now()
             and held.fingerprint = excluded.fingerprint
             and held.created_at > now() - interval '23 hours'
           returning provider_key""",
        (customer, key, fingerprint),
    ).fetchone()

    if claim is not None:
        # Every attempt sends the same key, so a takeover does not charge again.
        charge_id = charge(str(claim[0]), amount)
        response: Response = (
            {"status": 201, "chargeId": charge_id} if charge_id else {"status": 402}
        )
        with conn.transaction():
            # At a stricter level, error 40001 would leave the charge unrecorded.
            conn.execute("""set transaction isolation level read committed""")
            # A slow attempt and its successor can both get here. The first one wins.
            finished = conn.execute(
                """update idempotency_keys set response = %s
                   where customer = %s and key = %s and response is null""",
                (Jsonb(response), customer, key),
            )
            if finished.rowcount == 1 and charge_id:
                conn.execute(
                    """insert into payments (customer, amount, charge_id)
                       values (%s, %s, %s)""",
                    (customer, amount, charge_id),
                )

    stored = conn.execute(
        """select fingerprint, response from idempotency_keys
           where customer = %s and key = %s""",
        (customer, key),
    ).fetchone()
    if stored is not None and stored[0] != fingerprint:
        return {"status": 422}
    if stored is None or stored[1] is None:
        return {"status": 409}
    return dict(stored[1])
