-- Outbox
-- The event commits with the order as a row, and a relay publishes that row.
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
insert into outbox values ('order-2.1', 'waits');

-- @session service x2
begin;
update orders set status = 'shipped', version = 3
  where id = 1 and version < 3 and status <> 'cancelled';
\if :ROW_COUNT = 1
  insert into outbox (id, state) values ('order-1.3', 'waits');
\endif
commit;

-- @session relay
select id from outbox where state = 'waits' order by id limit 1 \gset
\if :id is not null
  -- Publish only after the order's commit: a rollback cannot take an event back.
  insert into broker values (:id);
  update outbox set state = 'sent' where id in (:id);
\endif

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select (select count(*) from orders where status = 'shipped') as shipped_orders, count(*) as events
  from (select id from broker union select id from outbox where state = 'waits') as sent
  where id = 'order-1.3' \gset
\if :shipped_orders <> :events
  insert into crash values (:shipped_orders, :events);
\endif

-- @invariant a crash leaves both the new status and its event, or neither
select not exists (select shipped_orders, events from crash);

-- @invariant the order ships
select status = 'shipped' from orders;

-- @invariant a repeated request adds no second event
select outbox_rows <= 1
  from (select count(*) as outbox_rows from outbox where id = 'order-1.3') as totals;
