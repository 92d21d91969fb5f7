-- Never prune the outbox: every row in it is an event that has not been sent.
-- An alert fires when its query returns a row. Adjust the limits to your traffic.

-- Alert on the oldest row. The relay is down or too slow, or the broker
-- always rejects an event of its batch. That need not be the oldest one,
-- so have `publish` log the key of each event that fails.
select now() - created_at as age
from (select * from outbox order by id limit 1) oldest
where created_at < now() - interval '1 minute';

-- Alert on dead tuples. Each sent event leaves one, and polls get slower until
-- vacuum has removed them. Allow for the events of a few minutes.
select n_dead_tup, last_autovacuum from pg_stat_user_tables
where relid = 'outbox'::regclass and n_dead_tup > 100000;

-- Alert on the oldest transaction. It can keep vacuum from removing dead tuples.
-- Without the role pg_monitor, this misses the sessions of other users.
-- If it finds none, look at pg_prepared_xacts and at standbys' feedback.
select pid, application_name, state, now() - xact_start as age
from pg_stat_activity
where backend_type = 'client backend'
  and (backend_xid is not null or backend_xmin is not null)
  and xact_start < now() - interval '5 minutes'
order by xact_start;

-- Only if you must replay more than the broker keeps: archive each event when it
-- is written. A copy that fails then rejects its request, and nothing is published.
-- The relay never reads this table, so delete from it what you no longer need.
create table outbox_archive (like outbox, primary key (id));
create function archive_event() returns trigger language plpgsql as $$
begin
  insert into outbox_archive (id, event_id, key, payload, headers, created_at)
  values (new.id, new.event_id, new.key, new.payload, new.headers, new.created_at);
  return null;
end $$;
create trigger archive_event after insert on outbox
for each row execute function archive_event();
