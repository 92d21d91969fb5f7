-- Dual write
-- The event exists only in memory between the commit and the publish.
-- @database postgres
-- This script needs PostgreSQL, whose xmin names the transaction that wrote a row.

-- @setup
create table orders (id int primary key, status text not null, version int not null);
create table outbox (id text not null, state text not null);
create table crash (missing int not null);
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
select (select count(*) from orders where status = 'shipped') - count(*) as missing
  from (select id from broker union select id from outbox where state = 'waits') as events \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant a crash leaves both the new status and its event, or neither
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant nothing is published before the commit, because a broker cannot roll back
select sent_before_commit = 0
  from (select count(*) as sent_before_commit from broker, orders where broker.xmin = orders.xmin) as totals;
