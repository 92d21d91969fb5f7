-- Run each statement separately: CONCURRENTLY fails in a call with several.
-- An alert fires when its query returns a row. Adjust the limits to your traffic.

-- Create these indexes once, outside a transaction. If a build fails, start again
-- at the DROP. A failed build leaves an invalid index under that name.
drop index concurrently if exists finished_keys;
create index concurrently finished_keys
on idempotency_keys (locked_until) where response is not null;
drop index concurrently if exists unfinished_keys;
create index concurrently unfinished_keys
on idempotency_keys (created_at) where response is null;

-- Prune on a timer. Repeat this, committing each batch, until it deletes no row.
-- Keep a key for longer than any client retries, and tell clients that limit:
-- a later retry charges again. The time counts from the key's last claim.
-- Never prune a key without a response, because its card may have been charged.
with batch as materialized (
  select customer, key from idempotency_keys
  where response is not null and locked_until < now() - interval '30 days'
  order by locked_until limit 1000
  for update skip locked
)
delete from idempotency_keys held using batch
where held.customer = batch.customer and held.key = batch.key;

-- Alert on old keys without a response. Find each charge in the provider's records,
-- and store its outcome as the handler does. After 23 hours no retry takes a key
-- over, so its client gets 409 until you have done that.
select customer, key, provider_key, now() - created_at as age
from idempotency_keys
where response is null and created_at < now() - interval '1 hour'
order by created_at limit 100;
