-- Inbox
-- The event's id commits with the shipment, so both exist or neither.
-- @database sqlite
-- Check your edits on PostgreSQL too, because SQLite's single writer hides some races.

-- @setup
create table shipments (order_id int not null, event text not null);
create table inbox (id text primary key);
create table crash (missing int not null);
-- A table stands for the broker, which misses the first acknowledgement and delivers again.
-- @external-table broker
create table broker (id text primary key, order_id int not null, acked bool not null);
insert into broker values ('order-1.3', 1, false);

-- @session consumer x2
select id, order_id from broker \gset
begin;
insert into inbox (id) values (:id) on conflict (id) do nothing;
\if :ROW_COUNT = 1
  insert into shipments (order_id, event) values (:order_id, :id);
\endif
commit;
-- Acknowledge only after the commit, or a crash loses the event.
update broker set acked = true where id = :id;

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select 1 as missing where not exists (select 1 from shipments)
  and not exists (select 1 from broker where not acked and id not in (select id from inbox)) \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant the order does not ship twice
select parcels <= 1
  from (select count(*) as parcels from shipments) as totals;

-- @invariant the order ships
select parcels > 0
  from (select count(*) as parcels from shipments) as totals;

-- @invariant after a crash, the order has shipped or a redelivery will ship it
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;
