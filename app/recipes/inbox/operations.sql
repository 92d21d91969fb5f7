-- Run each statement separately: CONCURRENTLY fails in a call with several.

-- Create this index once, outside a transaction. If the build fails, start again
-- at the DROP. A failed build leaves an invalid index under that name.
drop index concurrently if exists inbox_by_age;
create index concurrently inbox_by_age
on inbox (consumer, processed_at);

-- Prune on a timer. Repeat this, committing each batch, until it deletes no row.
-- Keep an ID for as long as its message can come again: add up the producer's
-- retries, the broker's retention and the time in a dead-letter queue.
-- After that, a replay from an archive applies the message a second time.
with batch as materialized (
  select message_id from inbox
  where consumer = 'billing' and processed_at < now() - interval '30 days'
  order by processed_at limit 1000
  for update skip locked
)
delete from inbox
where consumer = 'billing' and message_id = any(array(select message_id from batch));
