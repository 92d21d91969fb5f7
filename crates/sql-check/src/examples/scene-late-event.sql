-- Last write wins
-- The consumer writes each event into the view, even an older one.
-- @database sqlite
-- Check your edits on PostgreSQL too, because SQLite's single writer hides some races.

-- @setup
create table order_view (order_id int primary key, status text, version int);
create table crash (missing int not null);
-- A table stands for the broker.
-- @external-table broker
create table broker (consumer int primary key, status text, version int, acked bool not null);
insert into broker values (0, 'paid', 2, false), (1, 'shipped', 3, false);
insert into order_view values (1, 'placed', 1);

-- @session consumer x2
select status, version from broker where consumer = :client_id \gset
begin;
insert into order_view (order_id, status, version) values (1, :status, :version)
  on conflict (order_id) do update
  set status = excluded.status, version = excluded.version;
commit;
-- Acknowledge only after the commit, or a crash loses the event.
update broker set acked = true where consumer = :client_id;

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select count(*) as missing from broker
  where acked and (select status from order_view) = 'placed' \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant once all events are acknowledged, the view has the latest status
select not exists (select status, 'shipped' as expected from order_view
  where status <> 'shipped' and not exists (select 1 from broker where not acked));

-- @invariant all events are acknowledged
select acknowledged = 2
  from (select count(*) as acknowledged from broker where acked) as totals;

-- @invariant a crash leaves no acknowledged event with an unchanged view
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;
