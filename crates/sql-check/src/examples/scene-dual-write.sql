-- Dual write
-- The event exists only in memory between the commit and the publish.
-- @database sqlite
-- Check your edits on PostgreSQL too, because SQLite's single writer hides some races.

-- @setup
create table orders (id int primary key, status text not null, version int not null);
create table outbox (id text not null, state text not null);
create table crash (shipped_orders int not null, events int not null);
-- A table stands for the broker.
-- @external-table broker
create table broker (id text not null);
insert into orders values (1, 'paid', 2);

-- @session service
begin;
update orders set status = 'shipped', version = 3
  where id = 1 and version < 3 and status <> 'cancelled';
commit;
-- Publish only after the order's commit: a rollback cannot take an event back.
insert into broker values ('order-1.3');

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select (select count(*) from orders where status = 'shipped') as shipped_orders, count(*) as events
  from (select id from broker union select id from outbox where state = 'waits') as sent \gset
\if :shipped_orders <> :events
  insert into crash values (:shipped_orders, :events);
\endif

-- @invariant a crash leaves both the new status and its event, or neither
select not exists (select shipped_orders, events from crash);
