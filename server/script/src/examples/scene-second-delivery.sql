-- No inbox
-- The consumer keeps no record of its events, so it ships for each delivery.
-- @database sqlite

-- @setup
create table shipments (order_id int not null, event text not null);
create table inbox (id text primary key);
create table crash (missing int not null);
-- A table stands for the broker, which delivers an event until it is acknowledged.
create table broker (id text primary key, order_id int not null);
insert into broker values ('order-1.3', 1);

-- @session consumer x2
select id, order_id from broker \gset
\if :id is not null
  begin;
  insert into shipments (order_id, event) values (:order_id, :id);
  commit;
  delete from broker where id = :id; -- the acknowledgement
\endif

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select 1 as missing where not exists (select 1 from shipments)
  and not exists (select 1 from broker where id not in (select id from inbox)) \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant the order ships once
select count(*) = 1 from shipments;

-- @invariant after a crash, the order has shipped or a redelivery will ship it
select count(*) = 0 from crash;
