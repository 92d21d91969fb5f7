-- Run each statement separately: CONCURRENTLY fails in a call with several.
-- An alert fires when its query returns a row. Adjust the limits to your traffic.

-- Create this index once, outside a transaction. If the build fails, start again
-- at the DROP. A failed build leaves an invalid index under that name.
drop index concurrently if exists sagas_needing_attention;
create index concurrently sagas_needing_attention
on sagas (updated_at) where state = 'needs-attention';

-- Alert on sagas that need attention. A person must finish their compensation.
select order_id, now() - updated_at as age from sagas
where state = 'needs-attention'
order by updated_at limit 100;

-- Alert on sagas that stay stalled. The timer is down, or a service does not answer.
-- After 23 hours the handler no longer repeats a step. Find its outcome in the
-- service's records, and store the next state as the handler does.
select order_id, state, now() - updated_at as age from sagas
where state not in ('completed', 'cancelled', 'needs-attention')
  and updated_at < now() - interval '15 minutes'
order by updated_at limit 100;
