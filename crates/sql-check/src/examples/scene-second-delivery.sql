-- No inbox
-- The consumer keeps no record of its events, so it ships for each delivery.
-- @database postgres
-- This script needs PostgreSQL, whose xmin names the transaction that wrote a row.

-- @setup
create table shipments (order_id int not null, event text not null);
create table inbox (id text primary key);
create table crash (missing int not null);
-- A table stands for the broker, which delivers an event until it is acknowledged.
-- @external-table broker
create table broker (id text primary key, order_id int not null, acked bool not null);
insert into broker values ('order-1.3', 1, false);

-- @session consumer x2
select id, order_id from broker where not acked \gset
\if :id is not null
  begin;
  insert into shipments (order_id, event) values (:order_id, :id);
  commit;
  -- Acknowledge only after the commit, or a crash loses the event.
  update broker set acked = true where id = :id;
\endif

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select 1 as missing where not exists (select 1 from shipments)
  and not exists (select 1 from broker where not acked and id not in (select id from inbox)) \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant the order ships once
select parcels = 1
  from (select count(*) as parcels from shipments) as totals;

-- @invariant after a crash, the order has shipped or a redelivery will ship it
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant nothing is acknowledged before the commit, because a broker cannot roll back
select sent_after_commit = 1
  from (select count(*) as sent_after_commit from broker
    where not exists (select 1 from shipments where shipments.xmin = broker.xmin)) as totals;
