-- Above READ COMMITTED, start again after SQLSTATE 40001.

-- Claim a new key, or take over the same request from an attempt that died.
-- The provider may forget its key after 24 hours, so stop an hour before that.
-- This commits on its own. No row: skip to the last statement.
insert into idempotency_keys as held (customer, key, fingerprint, locked_until)
values (:customer, :key, :fingerprint, now() + interval '30 seconds')
on conflict (customer, key) do update set locked_until = excluded.locked_until
where held.response is null and held.locked_until <= now()
  and held.fingerprint = excluded.fingerprint
  and held.created_at > now() - interval '23 hours'
returning provider_key;

-- Call the provider with provider_key, then store the outcome.
begin;
-- At a stricter level, error 40001 would leave the charge unrecorded.
set transaction isolation level read committed;
update idempotency_keys set response = :response
where customer = :customer and key = :key and response is null;

-- Only if that updated a row, and the card was charged:
insert into payments (customer, amount, charge_id)
values (:customer, :amount, :charge_id);
commit;

-- Another fingerprint: 422. No response yet: 409. Otherwise, the response.
select fingerprint, response from idempotency_keys
where customer = :customer and key = :key;
