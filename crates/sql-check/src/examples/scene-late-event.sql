-- Last write wins
-- The consumer writes each event into the view, even an older one.
-- @database postgres
-- This script needs PostgreSQL, whose xmin names the transaction that wrote a row.

-- @setup
create table order_view (order_id int primary key, status text, version int);
create table crash (missing int not null);
-- A table stands for the broker.
-- @external-table broker
create table broker (consumer int primary key, status text, version int, acked bool default false);
insert into broker values (0, 'paid', 2), (1, 'shipped', 3);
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
  where acked and version > (select version from order_view) \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant once all events are acknowledged, the view has the latest status
select status = 'shipped' or exists (select 1 from broker where not acked) from order_view;

-- @invariant all events are acknowledged
select acknowledged = 2
  from (select count(*) as acknowledged from broker where acked) as totals;

-- @invariant a crash loses no acknowledged event
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant nothing is acknowledged before the commit, because a broker cannot roll back
select sent_before_commit = 0
  from (select count(*) as sent_before_commit from broker join order_view using (version)
    where acked and broker.xmin::text::bigint <= order_view.xmin::text::bigint) as totals;
